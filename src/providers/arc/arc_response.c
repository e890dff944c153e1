/*
 * arc_response.c - parses a response of a cluster endpoint (AWS JSON 1.0), and explains its errors.
 *
 * Rules: AWS answers a wrong signature with the text that was signed, which holds the session token. That message is dropped.
 * See:   tests/fuzz/fuzz_providers_arc.c; botocore's model of route53-recovery-cluster, version 2019-12-02
 */
#include "arc.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"

#define RETRY_MOST_S 3600
#define ARN_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789:/_-"

static const struct json_field fields[] = {
    {"RoutingControlArn", JSON_AS_TEXT(struct arc_response, arn)},
    {"RoutingControlState", JSON_AS_TEXT(struct arc_response, state)},
    {"message", JSON_AS_TEXT(struct arc_response, message)},
    {"Message", JSON_AS_TEXT(struct arc_response, message)},
    {"retryAfterSeconds", JSON_AS_I64(struct arc_response, retry_s)},
    {0},
};

void arc_parse_response(struct json_span body, struct arc_response *out)
{
    char type[256] = "";
    *out = (struct arc_response){.is_object = false};
    out->is_object = json_is_valid(body) && json_decode(body, fields, out);
    out->retry_s = out->retry_s < 0 ? 0 : out->retry_s > RETRY_MOST_S ? RETRY_MOST_S : out->retry_s;
    /* The code may have a namespace before it and a URL after it: "namespace#Code:http://…". */
    (void)json_get_text(body, "__type", type, sizeof(type));
    type[strcspn(type, ":")] = '\0';
    const char *hash = strrchr(type, '#');
    text_copy(out->code, sizeof(out->code), hash != NULL ? hash + 1 : type);
}

/* The ARN of a safety rule within a message; its length, or 0. */
static int find_rule(const char *message, const char **out)
{
    for (const char *arn = strstr(message, "arn:"); arn != NULL; arn = strstr(arn + 1, "arn:")) {
        size_t length = strspn(arn, ARN_CHARACTERS);
        if (memmem(arn, length, "/safetyrule/", strlen("/safetyrule/")) != NULL) {
            *out = arn;
            return (int)length;
        }
    }
    return 0;
}

void arc_explain(const struct arc_response *response, char *out, size_t bytes)
{
    const char *code = response->code;
    const char *message = response->message;
    const char *rule = NULL;
    int length = find_rule(message, &rule);
    if (strstr(code, "Signature") != NULL) {
        (void)snprintf(out, bytes,
                       "%s: check the secret, the endpoint's `aws_region` and this machine's clock",
                       code);
    } else if (length > 0) {
        (void)snprintf(
            out, bytes,
            "a safety rule forbids the change, and farshore never overrides one; satisfy "
            "or override it in ARC, then retry: %.*s",
            length, rule);
    } else if (strcmp(code, "ConflictException") == 0) {
        (void)snprintf(out, bytes,
                       "%s: a safety rule, which farshore never overrides, or another update "
                       "prevents the change: %s",
                       code, message);
    } else {
        (void)snprintf(out, bytes, "%s%s%s", code,
                       code[0] != '\0' && message[0] != '\0' ? ": " : "", message);
    }
    (void)text_drop_partial(out);
}

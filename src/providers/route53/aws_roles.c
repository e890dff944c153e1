/*
 * aws_roles.c - temporary AWS credentials over HTTP: web identity, container role and instance role.
 *
 * Rules: STS is reached as the provider's API is, with its proxy and CA file. The container and instance
 *        endpoints are local, and are never reached through a proxy. There is no fallback to IMDSv1.
 * See:   tests/doubles/aws.py
 */
#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "aws.h"
#include "aws_credentials.h"
#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/net/nats_secret.h"
#include "providers/provider_http.h"

#define STS_TIMEOUT_NS (10 * NS_PER_S)
#define LOCAL_TIMEOUT_NS (5 * NS_PER_S)
#define LOWER_AND_DIGITS "abcdefghijklmnopqrstuvwxyz0123456789"
#define ROLE_NAME_BYTES LOWER_AND_DIGITS "ABCDEFGHIJKLMNOPQRSTUVWXYZ+=,.@_-"
#define ROLES_PATH "/latest/meta-data/iam/security-credentials/"

static bool consists_of(const char *text, const char *bytes)
{
    return text[0] != '\0' && text[strspn(text, bytes)] == '\0';
}

/* Fetching credentials changes nothing, so it is retried. Source: botocore's _retry.json and retries/standard.py */
static const struct provider_retry retry = {
    .is_allowed = true,
    .codes = (const char *const[]){"<Code>IDPCommunicationError<", "<Code>Throttl",
                                   "<Code>RequestThrottled", "<Code>RequestLimitExceeded<",
                                   "<Code>RequestTimeout", NULL},
    .includes_429 = true};

/* ST_OK if there is a response, whatever its status. what: the endpoint, for err. */
static enum fs_status call(const struct provider *provider, const char *what,
                           struct http_call_request request, struct http_call_answer *answer,
                           unsigned *attempts, struct err *err)
{
    request.most_bytes = AWS_REPLY_BYTES;
    request.has_secret_answer = true;
    TRY(provider_call(provider, request, &retry, answer, attempts, err));
    return answer->outcome != HTTP_ANSWERED
               ? err_set(err, ST_TIMEOUT, "%s: %s", what, answer->reason)
               : ST_OK;
}

/* The error for a response without credentials. why: its own text, or "". */
static enum fs_status fail_response(const char *what, const struct http_call_answer *answer,
                                    unsigned attempts, const char *why, struct err *err)
{
    char text[ERR_TEXT_BYTES];
    (void)snprintf(text, sizeof(text), "HTTP %d%s%.400s", answer->status,
                   why[0] != '\0' ? ": " : "", why);
    return provider_is_transient(answer, &retry)
               ? provider_fail_transient(what, attempts, text, err)
               : err_set(err, ST_REFUSED, "%s: %s", what, text);
}

/* A request to a local endpoint, which must answer with 200. header: NULL none. */
static enum fs_status call_local(const struct provider *provider, const char *what,
                                 const char *method, const struct strbuf *url,
                                 const struct http_header *header, struct http_call_answer *answer,
                                 struct err *err)
{
    const struct http_call_request request = {.method = method,
                                              .url = url->text,
                                              .headers = header,
                                              .header_count = header != NULL ? 1 : 0,
                                              .timeout_ns = LOCAL_TIMEOUT_NS};
    unsigned attempts = 0;
    TRY(strbuf_check(url, err));
    TRY(call(provider, what, request, answer, &attempts, err));
    return answer->status != 200 ? fail_response(what, answer, attempts, "", err) : ST_OK;
}

/* ---- web identity ---- */

enum fs_status aws_put_sts_url(struct strbuf *out, const char *region, struct err *err)
{
    const char *variable = aws_endpoint_variable("AWS_ENDPOINT_URL_STS");
    if (variable != NULL) {
        strbuf_put(out, aws_env(variable));
    } else if (consists_of(region, LOWER_AND_DIGITS "-")) {
        strbuf_printf(out, "https://sts.%s.%s/", region, aws_partition_of_region(region)->domain);
    } else {
        return err_set(err, ST_INVALID, "the AWS region is not a name such as eu-central-1");
    }
    return ST_OK;
}

static enum fs_status call_sts(const struct provider *provider, const struct strbuf *url,
                               const struct strbuf *body, const char *web_token,
                               struct provider_credentials *out, struct err *err)
{
    static const struct http_header type = {"Content-Type", "application/x-www-form-urlencoded"};
    AUTO(http_call_end) struct http_call_answer answer = {.status = 0};
    struct err why = {0};
    const struct http_call_request request = {.method = "POST",
                                              .url = url->text,
                                              .ca_file = provider->options.ca_file,
                                              .uses_proxy = true,
                                              .headers = &type,
                                              .header_count = 1,
                                              .body = body->text,
                                              .body_bytes = body->length,
                                              .timeout_ns = STS_TIMEOUT_NS};
    unsigned attempts = 0;
    if (url->has_failed || body->has_failed) {
        return err_no_memory(err);
    }
    TRY(call(provider, "STS", request, &answer, &attempts, err));
    if (aws_parse_sts(answer.body.text, answer.body.length, web_token, out, &why) != ST_OK) {
        TRY(fail_response("STS", &answer, attempts, why.text, err));
    }
    return ST_OK;
}

enum fs_status aws_fetch_web_identity(const struct provider *provider,
                                      const struct aws_web_identity *identity,
                                      struct provider_credentials *out, struct err *err)
{
    if (identity->role_arn == NULL) {
        return err_set(err, ST_INVALID, "a token file is set, but no AWS_ROLE_ARN or role_arn");
    }
    const char *region = identity->region != NULL
                             ? identity->region
                             : aws_partition_of(&provider->options)->route53_region;
    SECRET_BUF(token);
    TEXT_BUF(url);
    SECRET_BUF(body);
    TRY(nats_secret_read(&token, identity->token_file, err));
    TRY(aws_put_sts_url(&url, region, err));
    const struct sigv4_pair form[] = {
        {"Action", "AssumeRoleWithWebIdentity"},
        {"Version", "2011-06-15"},
        {"RoleArn", identity->role_arn},
        {"RoleSessionName", identity->session_name != NULL ? identity->session_name : "farshore"},
        {"WebIdentityToken", token.text}};
    sigv4_put_query(&body, form, ARRAY_COUNT(form));
    return call_sts(provider, &url, &body, token.text, out, err);
}

/* ---- container role ---- */

/* Plain HTTP may carry the authorization token only to this host or to the ECS and EKS agents. */
static bool is_container_url(const char *url)
{
    static const char *const hosts[] = {"169.254.170.2", "169.254.170.23", "[fd00:ec2::23]",
                                        "localhost", "[::1]"};
    char host[64] = "";
    struct in_addr address;
    if (strncmp(url, "http://", 7) != 0) {
        return strncmp(url, "https://", 8) == 0;
    }
    const char *begin = url + 7;
    size_t length = begin[0] == '[' ? strcspn(begin, "]") + 1 : strcspn(begin, ":/?#");
    if (length >= sizeof(host) || length > strlen(begin) ||
        memchr(begin, '@', strcspn(begin, "/?#")) != NULL ||
        strchr(":/?#", begin[length]) == NULL) {
        return false;
    }
    memcpy(host, begin, length);
    for (size_t i = 0; i < ARRAY_COUNT(hosts); i++) {
        if (strcmp(host, hosts[i]) == 0) {
            return true;
        }
    }
    return inet_pton(AF_INET, host, &address) == 1 && ntohl(address.s_addr) >> 24 == 127;
}

enum fs_status aws_put_container_url(struct strbuf *out, struct err *err)
{
    const char *relative = aws_env("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
    const char *full = aws_env("AWS_CONTAINER_CREDENTIALS_FULL_URI");
    if (relative != NULL && relative[0] != '/') {
        return err_set(err, ST_INVALID, "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI must begin with /");
    }
    if (relative != NULL) {
        strbuf_put_parts(out, (const char *const[]){"http://169.254.170.2", relative, NULL});
        return ST_OK;
    }
    if (full == NULL) {
        return err_set(err, ST_NOT_FOUND,
                       "neither AWS_CONTAINER_CREDENTIALS_RELATIVE_URI nor "
                       "AWS_CONTAINER_CREDENTIALS_FULL_URI is set: the task or pod has no role");
    }
    if (!is_container_url(full)) {
        return err_set(err, ST_INVALID,
                       "AWS_CONTAINER_CREDENTIALS_FULL_URI must use https, a loopback address, or "
                       "the address of the ECS or EKS agent");
    }
    strbuf_put(out, full);
    return ST_OK;
}

enum fs_status aws_fetch_container(const struct provider *provider,
                                   struct provider_credentials *out, struct err *err)
{
    AUTO(http_call_end) struct http_call_answer answer = {.status = 0};
    const char *token_file = aws_env("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
    TEXT_BUF(url);
    SECRET_BUF(token);
    TRY(aws_put_container_url(&url, err));
    if (token_file != NULL) {
        TRY(nats_secret_read(&token, token_file, err));
    }
    const struct http_header header = {
        "Authorization",
        token_file != NULL ? token.text : aws_env("AWS_CONTAINER_AUTHORIZATION_TOKEN")};
    TRY(call_local(provider, "the credentials endpoint", "GET", &url,
                   header.value != NULL ? &header : NULL, &answer, err));
    return aws_parse_json(answer.body.text, answer.body.length, false, out, err);
}

/* ---- instance role ---- */

enum fs_status aws_put_instance_url(struct strbuf *out, struct err *err)
{
    const char *url = aws_env("AWS_EC2_METADATA_SERVICE_ENDPOINT");
    if (aws_env_is("AWS_EC2_METADATA_DISABLED", "true")) {
        return err_set(err, ST_REFUSED, "AWS_EC2_METADATA_DISABLED is true");
    }
    if (url == NULL) {
        url = aws_env_is("AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE", "ipv6")
                  ? "http://[fd00:ec2::254]"
                  : "http://169.254.169.254";
    }
    size_t length = strlen(url);
    strbuf_put_bytes(out, url, url[length - 1] == '/' ? length - 1 : length);
    return ST_OK;
}

/* url: the endpoint; the path is appended to it. */
static enum fs_status fetch_role(const struct provider *provider, struct strbuf *url,
                                 const char *session, struct provider_credentials *out,
                                 struct err *err)
{
    const struct http_header header = {"X-aws-ec2-metadata-token", session};
    AUTO(http_call_end) struct http_call_answer answer = {.status = 0};
    struct err why = {0};
    strbuf_put(url, ROLES_PATH);
    enum fs_status status = call_local(provider, "IMDS", "GET", url, &header, &answer, &why);
    if (status == ST_OK) {
        status = nats_secret_trim(&answer.body, &why);
    }
    if (answer.status == 404 ||
        (status == ST_OK &&
         (answer.body.length == 0 || !consists_of(answer.body.text, ROLE_NAME_BYTES)))) {
        status = err_set(err, ST_REFUSED, "IMDS names no role: attach an instance profile");
    } else if (status != ST_OK) {
        (void)err_set(err, status, "%s", why.text);
    } else {
        strbuf_put(url, answer.body.text);
        TRY(call_local(provider, "IMDS", "GET", url, &header, &answer, err));
    }
    TRY(status);
    return aws_parse_json(answer.body.text, answer.body.length, false, out, err);
}

enum fs_status aws_fetch_instance(const struct provider *provider, struct provider_credentials *out,
                                  struct err *err)
{
    static const struct http_header ttl = {"X-aws-ec2-metadata-token-ttl-seconds", "60"};
    AUTO(http_call_end) struct http_call_answer session = {.status = 0};
    TEXT_BUF(url);
    TEXT_BUF(token_url);
    TRY(aws_put_instance_url(&url, err));
    strbuf_put_parts(&token_url, (const char *const[]){url.text, "/latest/api/token", NULL});
    TRY(call_local(provider, "IMDSv2 token (a container needs a hop limit of 2)", "PUT", &token_url,
                   &ttl, &session, err));
    return fetch_role(provider, &url, session.body.text, out, err);
}

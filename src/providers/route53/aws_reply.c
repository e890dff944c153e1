/*
 * aws_reply.c - parse the credentials that a process, a metadata endpoint or STS returns.
 *
 * Rules: no error quotes a value. Expat's buffers hold the secret, so they are wiped when they are freed.
 * See:   tests/unit/providers/route53/test_aws.c; tests/fuzz/fuzz_providers_aws.c
 */
#include <expat.h>
#include <stdlib.h>
#include <string.h>

#include "aws_credentials.h"
#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/redact.h"
#include "farshore/base/system.h"
#include "farshore/core/util/json.h"

#define SECRET_MOST_BYTES 256

static bool is_visible(const struct strbuf *value)
{
    for (size_t i = 0; i < value->length; i++) {
        if ((unsigned char)value->text[i] <= ' ' || (unsigned char)value->text[i] > '~') {
            return false;
        }
    }
    return true;
}

enum fs_status aws_check_credentials(const struct provider_credentials *credentials,
                                     struct err *err)
{
    if (credentials->key_id.length == 0 || credentials->secret.length == 0) {
        return err_set(err, ST_INVALID, "the %s is missing",
                       credentials->key_id.length == 0 ? "access key id" : "secret access key");
    }
    if (!is_visible(&credentials->key_id) || !is_visible(&credentials->secret) ||
        !is_visible(&credentials->token)) {
        return err_set(err, ST_INVALID,
                       "the key, secret or token contains white space or is not ASCII");
    }
    return credentials->secret.length > SECRET_MOST_BYTES
               ? err_set(err, ST_INVALID, "the secret access key is too long for an AWS key")
               : ST_OK;
}

/* The members of a reply, under their names in JSON and XML. */
struct fields {
    struct provider_credentials *credentials;
    struct strbuf expiration, code, message;
};

static void fields_begin(struct fields *fields, struct provider_credentials *credentials)
{
    fields->credentials = credentials;
    strbuf_init(&fields->expiration, alloc_wiped());
    strbuf_init(&fields->code, alloc_wiped());
    strbuf_init(&fields->message, alloc_wiped());
}

static void fields_end(struct fields *fields)
{
    strbuf_destroy(&fields->expiration);
    strbuf_destroy(&fields->code);
    strbuf_destroy(&fields->message);
}

/* The emptied buffer for a name; NULL if it is not kept. */
static struct strbuf *field_named(struct fields *fields, const char *name)
{
    const struct {
        const char *name;
        struct strbuf *value;
    } rows[] = {{"AccessKeyId", &fields->credentials->key_id},
                {"SecretAccessKey", &fields->credentials->secret},
                {"SessionToken", &fields->credentials->token},
                {"Token", &fields->credentials->token},
                {"Expiration", &fields->expiration},
                {"Code", &fields->code},
                {"Message", &fields->message}};
    for (size_t i = 0; i < ARRAY_COUNT(rows); i++) {
        if (strcmp(rows[i].name, name) == 0) {
            strbuf_reset(rows[i].value);
            return rows[i].value;
        }
    }
    return NULL;
}

/* RFC 3339, and what helpers also print: a space for the T, and an offset without its colon. */
static bool parse_time(const struct strbuf *value, int64_t *out_ns)
{
    char text[48] = "";
    size_t length = value->length;
    if (length < 20 || length + 2 > sizeof(text)) {
        return false;
    }
    memcpy(text, value->text, length);
    text[10] = text[10] == ' ' ? 'T' : text[10];
    if (text[length - 5] == '+' || text[length - 5] == '-') {
        memmove(text + length - 1, text + length - 2, 2);
        text[length++ - 2] = ':';
    }
    return time_parse_rfc3339(text, length, out_ns) && *out_ns > 0;
}

static enum fs_status check_fields(const struct fields *fields, const char *known, struct err *err)
{
    struct provider_credentials *credentials = fields->credentials;
    if (credentials->key_id.length == 0 && fields->code.length > 0) {
        char code[REDACT_BYTES];
        char message[REDACT_BYTES];
        const char *const secrets[] = {known, credentials->secret.text, credentials->token.text,
                                       NULL};
        redact_text(code, fields->code.text, fields->code.length, secrets);
        redact_text(message, fields->message.text, fields->message.length, secrets);
        return err_set(err, ST_REFUSED, "%s%s%s", code, message[0] != '\0' ? ": " : "", message);
    }
    if (fields->expiration.length > 0 &&
        !parse_time(&fields->expiration, &credentials->expires_ns)) {
        return err_set(err, ST_INVALID, "Expiration is not a time such as 2030-01-31T12:00:00Z");
    }
    return aws_check_credentials(credentials, err);
}

/* ---- JSON ---- */

/* Returns false if the text is no JSON object. */
static bool read_object(struct json_reader *in, struct fields *fields, int64_t *version)
{
    char name[32];
    if (json_next(in) != JSON_OBJECT) {
        return false;
    }
    while (json_key(in)) {
        (void)json_token_text(in, name, sizeof(name));
        struct strbuf *value = field_named(fields, name);
        enum json_token token = json_next(in);
        if (token == JSON_NUMBER && strcmp(name, "Version") == 0) {
            (void)json_token_i64(in, version);
        } else if (token != JSON_STRING) {
            (void)json_skip_rest(in, token);
        } else if (value != NULL && strbuf_reserve(value, in->token_length + 1)) {
            value->length = json_token_exact(in, value->text);
            value->text[value->length] = '\0';
        }
    }
    return json_next(in) == JSON_END;
}

enum fs_status aws_parse_json(const char *text, size_t length, bool is_process,
                              struct provider_credentials *out, struct err *err)
{
    struct json_reader in;
    AUTO(fields_end) struct fields fields = {0};
    int64_t version = 0;
    fields_begin(&fields, out);
    json_begin(&in, text, length);
    if (!read_object(&in, &fields, &version)) {
        return err_set(err, ST_INVALID,
                       "expected a JSON object with AccessKeyId and SecretAccessKey");
    } else if (is_process && version != 1) {
        return err_set(err, ST_INVALID, "expected \"Version\": 1 in the JSON");
    } else {
        TRY(check_fields(&fields, "", err));
    }
    return ST_OK;
}

/* ---- XML ---- */

static void wiped_free(void *memory)
{
    if (memory != NULL) {
        explicit_bzero(memory, system_heap_block_bytes(memory));
    }
    free(memory);
}

static void *wiped_realloc(void *memory, size_t bytes)
{
    void *moved = malloc(bytes);
    if (moved != NULL && memory != NULL) {
        size_t old_bytes = system_heap_block_bytes(memory);
        memcpy(moved, memory, old_bytes < bytes ? old_bytes : bytes);
        wiped_free(memory);
    }
    return moved;
}

struct xml_reader {
    XML_Parser parser;
    struct fields fields;
    struct strbuf *value; /* of the open element; NULL: it is not kept */
};

static void on_start(void *context, const XML_Char *name, const XML_Char **)
{
    struct xml_reader *reader = context;
    reader->value = field_named(&reader->fields, name);
}

static void on_end(void *context, const XML_Char *)
{
    struct xml_reader *reader = context;
    reader->value = NULL;
}

static void on_text(void *context, const XML_Char *text, int length)
{
    struct xml_reader *reader = context;
    if (reader->value != NULL) {
        strbuf_put_bytes(reader->value, text, (size_t)length);
    }
}

/* STS sends no DTD, and entities could expand without limit. */
static void on_doctype(void *context, const XML_Char *, const XML_Char *, const XML_Char *, int)
{
    struct xml_reader *reader = context;
    (void)XML_StopParser(reader->parser, XML_FALSE);
}

enum fs_status aws_parse_sts(const char *text, size_t length, const char *web_token,
                             struct provider_credentials *out, struct err *err)
{
    static const XML_Memory_Handling_Suite memory = {malloc, wiped_realloc, wiped_free};
    struct xml_reader reader = {.parser = XML_ParserCreate_MM(NULL, &memory, NULL)};
    if (reader.parser == NULL) {
        return err_no_memory(err);
    }
    fields_begin(&reader.fields, out);
    XML_SetUserData(reader.parser, &reader);
    XML_SetElementHandler(reader.parser, on_start, on_end);
    XML_SetCharacterDataHandler(reader.parser, on_text);
    XML_SetStartDoctypeDeclHandler(reader.parser, on_doctype);
    enum fs_status status =
        length <= AWS_REPLY_BYTES && XML_Parse(reader.parser, text, (int)length, 1) == XML_STATUS_OK
            ? check_fields(&reader.fields, web_token, err)
            : err_set(err, ST_INVALID, "the response is not STS's XML");
    XML_ParserFree(reader.parser);
    fields_end(&reader.fields);
    return status;
}

/*
 * nats_context_value.c - expand and resolve the fields of a nats CLI context.
 *
 * Source: jsm.go 0.5, natscontext: expandHomedir(), resolveLiteral() and resolver_*.go.
 */
#include "nats_context_value.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "farshore/net/nats_secret.h"

#define SCHEME_CHARS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+-."

/* What follows the prefix; NULL when the value does not start with it. */
static const char *after(const char *value, const char *prefix)
{
    return strncasecmp(value, prefix, strlen(prefix)) == 0 ? value + strlen(prefix) : NULL;
}

bool context_value_is_reference(const char *value)
{
    size_t scheme = strspn(value, SCHEME_CHARS);
    return after(value, "data:") != NULL ||
           (scheme > 1 && after(value + scheme, "://") != NULL && after(value, "file://") == NULL);
}

/* Append the variable whose name follows a $. Returns how many bytes of name were used. */
static size_t put_variable(struct strbuf *out, const char *name, bool needs_braces)
{
    char key[128];
    bool has_braces = name[0] == '{';
    size_t start = has_braces ? 1 : 0;
    size_t end = start;
    while (isalnum((unsigned char)name[end]) || name[end] == '_') {
        end++;
    }
    if (end == start || end - start >= sizeof(key) ||
        (has_braces ? name[end] != '}' : needs_braces)) {
        strbuf_put_char(out, '$');
        return 0;
    }
    memcpy(key, name + start, end - start);
    key[end - start] = '\0';
    const char *value = getenv(key);
    strbuf_put(out, value == NULL ? "" : value);
    return end + (has_braces ? 1 : 0);
}

static void put_path(struct strbuf *out, const char *value)
{
    const char *text = after(value, "file://");
    text = text != NULL ? text : value;
    if (text[0] == '~' && (text[1] == '/' || text[1] == '\0')) {
        (void)put_variable(out, "HOME", false);
        text++;
    }
    for (; *text != '\0'; text++) {
        if (*text == '$') {
            text += put_variable(out, text + 1, false);
        } else {
            strbuf_put_char(out, *text);
        }
    }
}

/* A $ before an @ of the same URL is part of a password. */
static void put_urls(struct strbuf *out, const char *text)
{
    for (; *text != '\0'; text++) {
        if (*text == '$') {
            text += put_variable(out, text + 1, text[strcspn(text, "@, ")] == '@');
        } else {
            strbuf_put_char(out, *text);
        }
    }
}

static enum fs_status put_file(struct strbuf *out, const char *value, struct err *err)
{
    struct err cause = {0};
    SECRET_BUF(path);
    put_path(&path, value);
    enum fs_status status = nats_secret_read(out, path.text, &cause);
    return status == ST_OK ? ST_OK
                           : err_set(err, status == ST_INVALID ? status : ST_IO, "%s", cause.text);
}

static enum fs_status put_secret(struct strbuf *out, const char *value, struct err *err)
{
    const char *variable = after(value, "env://");
    const char *data = after(value, "data:") != NULL ? strstr(value, ";base64,") : NULL;
    if (after(value, "op://") != NULL || after(value, "nsc://") != NULL) {
        return err_set(err, ST_UNSUPPORTED,
                       "%s is not supported; use a file or env://, or a login with creds_command "
                       "or password_command",
                       after(value, "op://") != NULL ? "op://" : "nsc://");
    }
    if (after(value, "file://") != NULL) {
        return put_file(out, value, err);
    }
    if (variable != NULL) {
        const char *text = getenv(variable);
        if (text == NULL || text[0] == '\0') {
            return err_set(err, ST_AGAIN, "$%s is not set", nats_secret_name(variable));
        }
        strbuf_put(out, text);
    } else if (data != NULL) {
        data += strlen(";base64,");
        if (!nats_secret_decode(out, data, strlen(data)) || strlen(out->text) != out->length) {
            return err_set(err, ST_INVALID, "the embedded value is not base64 of UTF-8 text");
        }
    } else {
        strbuf_put(out, value);
        return ST_OK;
    }
    return nats_secret_trim(out, err);
}

enum fs_status context_value_put(struct strbuf *out, const char *value, enum context_kind kind,
                                 struct err *err)
{
    switch (kind) {
    case CONTEXT_TEXT:
        strbuf_put(out, value);
        break;
    case CONTEXT_URLS:
        put_urls(out, value);
        break;
    case CONTEXT_PATH:
        if (context_value_is_reference(value)) {
            return err_set(err, ST_UNSUPPORTED, "only a path or file:// is supported here");
        }
        put_path(out, value);
        break;
    case CONTEXT_SECRET:
        return put_secret(out, value, err);
    }
    return ST_OK;
}

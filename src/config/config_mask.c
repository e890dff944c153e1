/*
 * config_mask.c - hide what may be a secret in a value that is printed.
 *
 * See: config_mask.h; tests/e2e/test_config_secrets.py
 */
#include "config_mask.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "farshore/base/array.h"
#include "farshore/base/assert.h"
#include "farshore/base/text.h"
#include "farshore/net/nats_secret.h"

#define TOKEN_WITH_DIGITS_LEAST 12 /* the last group of a UUID */
#define TOKEN_LEAST 20

/* As strcspn(), for a text that ends at `end`. */
static const char *find_any(const char *at, const char *end, const char *set)
{
    while (at < end && (*at == '\0' || strchr(set, *at) == NULL)) {
        at++;
    }
    return at;
}

bool config_mask_has_token(const char *at, const char *end)
{
    size_t run = 0;
    bool has_digit = false;
    for (; at < end; at++) {
        run = isalnum((unsigned char)*at) ? run + 1 : 0;
        has_digit = run > 0 && (has_digit || isdigit((unsigned char)*at));
        if (run >= (has_digit ? TOKEN_WITH_DIGITS_LEAST : TOKEN_LEAST)) {
            return true;
        }
    }
    return false;
}

/* The start of a port that is no number, and so may be a password; else NULL. */
static const char *find_bad_port(const char *host, const char *end)
{
    end = find_any(host, end, "/?#");
    const char *colon =
        find_any(host < end && *host == '[' ? find_any(host, end, "]") : host, end, ":");
    for (const char *at = colon; at < end; at++) {
        if (at > colon && !isdigit((unsigned char)*at)) {
            return colon + 1;
        }
    }
    return NULL;
}

static void put_range(struct strbuf *out, const char *at, const char *end)
{
    strbuf_put_bytes(out, at, (size_t)(end - at));
}

/* Append a URL from its host on. In one that is_wrong, any @ ends a login, and a port may be a password. */
static void put_url(struct strbuf *out, const char *host, const char *end, bool is_wrong)
{
    FS_ASSERT(host <= end);
    const char *path = find_any(host, end, "/?#");
    const char *login_end = memrchr(host, '@', (size_t)((is_wrong ? end : path) - host));
    if (login_end != NULL) {
        strbuf_put(out, CONFIG_MASK);
        if (find_any(host, login_end, "?#") < login_end) {
            return; /* what follows the @ may be the rest of a query */
        }
        host = login_end;
        path = find_any(host, end, "/?#");
    }
    const char *hidden = is_wrong ? find_bad_port(host, end) : NULL;
    for (const char *at = path; hidden == NULL && at < end;) {
        const char *next = find_any(at + 1, end, "/?#");
        hidden = *at != '/' || config_mask_has_token(at + 1, next) ? at + 1 : NULL;
        at = next;
    }
    put_range(out, host, hidden != NULL ? hidden : end);
    strbuf_put(out, hidden != NULL && hidden < end ? CONFIG_MASK : "");
}

void config_mask_urls(struct strbuf *out, const char *text)
{
    for (const char *mark = strstr(text, "://"); mark != NULL; mark = strstr(text, "://")) {
        const char *host = mark + 3;
        const char *end = host + strcspn(host, " \"");
        put_range(out, text, host);
        put_url(out, host, end, false);
        text = end;
    }
    strbuf_put(out, text);
}

static bool may_lack_scheme(enum config_kind kind)
{
    return kind == KIND_NATS_URL || kind == KIND_WEB_URL || kind == KIND_PROVIDER_URL ||
           kind == KIND_HOST_PORT || kind == KIND_ADDRESS || kind == KIND_RESOLVER;
}

void config_mask_value(enum config_kind kind, const char *text, size_t length, char *out,
                       size_t out_bytes)
{
    const char *end = text + length;
    const char *mark = memmem(text, length, "://", 3);
    bool has_scheme = mark != NULL && find_any(text, mark, ":=@?\n") == mark;
    SECRET_BUF(masked);
    if (has_scheme || may_lack_scheme(kind)) {
        put_range(&masked, text, has_scheme ? mark + 3 : text);
        put_url(&masked, has_scheme ? mark + 3 : text, end, true);
    } else {
        /* "Authorization: Bearer …" or "TOKEN=…" as a name, or a PEM key as a path */
        const char *cut = find_any(text, end, kind == KIND_NAME ? ":=\n" : "\n");
        put_range(&masked, text, cut < end ? cut + 1 : end);
        strbuf_put(&masked, cut + 1 < end ? CONFIG_MASK : "");
    }
    bool is_key = kind == KIND_PATH && nats_secret_name(masked.text) != masked.text;
    (void)text_clean(out, out_bytes, is_key ? CONFIG_MASK : masked.text,
                     is_key ? strlen(CONFIG_MASK) : masked.length);
}

bool config_mask_is_secret_name(const char *name, size_t length)
{
    static const char *const words[] = {"authorization", "cookie",  "password", "secret",
                                        "token",         "api-key", "api_key",  "apikey"};
    for (size_t i = 0; i < ARRAY_COUNT(words); i++) {
        size_t count = strlen(words[i]);
        if (length >= count && strncasecmp(name + length - count, words[i], count) == 0) {
            return true;
        }
    }
    return false;
}

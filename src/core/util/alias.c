/*
 * alias.c - see alias.h.
 *
 * Rules: nothing but printable ASCII without blanks: sets of values are joined by blanks, and shown as they are.
 * See:   docs/reference/dns-providers.md "Route 53"; tests/unit/core/util/test_alias.c
 */
#include "farshore/core/util/alias.h"

#include <string.h>

static bool is_zone(const char *text, size_t length)
{
    for (size_t i = 0; i < length; i++) {
        if ((text[i] < 'A' || text[i] > 'Z') && (text[i] < '0' || text[i] > '9')) {
            return false;
        }
    }
    return length > 0;
}

static bool is_name(const char *text, size_t length)
{
    for (size_t i = 0; i < length; i++) {
        if (text[i] <= ' ' || text[i] > '~' || text[i] == '/') {
            return false;
        }
    }
    return length > 0;
}

const char *alias_name(const char *value, size_t length)
{
    size_t begin = sizeof(ALIAS_WORD) - 1;
    if (length <= begin || memcmp(value, ALIAS_WORD, begin) != 0) {
        return NULL;
    }
    const char *slash = memchr(value + begin, '/', length - begin);
    bool is_alias = slash != NULL && is_zone(value + begin, (size_t)(slash - value) - begin) &&
                    is_name(slash + 1, (size_t)(value + length - slash) - 1);
    return is_alias ? slash + 1 : NULL;
}

bool alias_is(const char *value)
{
    return value != NULL && alias_name(value, strlen(value)) != NULL;
}

bool alias_put(struct strbuf *out, const char *value, size_t length)
{
    const char *name = alias_name(value, length);
    if (name == NULL) {
        return false;
    }
    strbuf_put_bytes(out, value, (size_t)(name - value));
    for (const char *at = name; at < value + length; at++) {
        strbuf_put_char(out, *at >= 'A' && *at <= 'Z' ? (char)(*at - 'A' + 'a') : *at);
    }
    strbuf_put(out, value[length - 1] == '.' ? "" : ".");
    return true;
}

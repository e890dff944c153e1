/*
 * stream_ref.c - match and split the stream names that an operator types.
 *
 * See:   include/farshore/core/util/stream_ref.h; tests/unit/core/util/test_stream_ref.c
 */
#include "farshore/core/util/stream_ref.h"

#include <string.h>

#include "farshore/base/text.h"

#define UTF8_MOST 4 /* bytes of one character */

static bool is_account(const char *ref, size_t length, const char *account)
{
    return account != NULL && strlen(account) == length && memcmp(ref, account, length) == 0;
}

bool stream_ref_matches(const char *ref, const char *account, const char *account_key,
                        const char *stream)
{
    const char *slash = strrchr(ref, '/');
    if (slash == NULL) {
        return text_equal(ref, stream);
    }
    size_t length = (size_t)(slash - ref);
    return text_equal(slash + 1, stream) &&
           (is_account(ref, length, account) || is_account(ref, length, account_key));
}

bool stream_name_is_intact(const char *name)
{
    /* A name that cleaning made too long was cut, perhaps before its first \xNN. */
    static const char ellipsis[] = "\xe2\x80\xa6";
    size_t length = strlen(name);
    bool is_cut = length + UTF8_MOST >= STREAM_NAME_BYTES &&
                  strcmp(name + length - strlen(ellipsis), ellipsis) == 0;
    return strchr(name, '\\') == NULL && !is_cut;
}

char *stream_ref_next(char **rest, const char *separators)
{
    char *ref = *rest;
    if (ref == NULL) {
        return NULL;
    }
    char *from = ref;
    char *to = ref;
    while (*from != '\0' && strchr(separators, *from) == NULL) {
        if (from[0] == '\\' && from[1] != '\0' &&
            (from[1] == '\\' || strchr(separators, from[1]) != NULL)) {
            from++;
        }
        *to++ = *from++;
    }
    *rest = *from != '\0' ? from + 1 : NULL;
    *to = '\0';
    return ref;
}

void stream_ref_put(struct strbuf *out, const char *ref)
{
    for (; *ref != '\0'; ref++) {
        if (*ref == ',' || *ref == '\\') {
            strbuf_put_char(out, '\\');
        }
        strbuf_put_char(out, *ref);
    }
}

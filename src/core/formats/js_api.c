/*
 * js_api.c - build and parse the subjects of the JetStream API.
 *
 * See:   include/farshore/core/formats/js_api.h; tests/unit/core/formats/test_js_api.c
 */
#include "farshore/core/formats/js_api.h"

#include <string.h>

#include "core/util/line.h"

const char *js_subject_join(char out[JS_SUBJECT_BYTES], const char *prefix,
                            const char *const *names)
{
    line_set(out, JS_SUBJECT_BYTES, prefix);
    for (size_t i = 0; names[i] != NULL; i++) {
        LINE_ADD(out, JS_SUBJECT_BYTES, i > 0 ? "." : "", names[i]);
    }
    return out;
}

const char *js_subject_after(const char *subject, const char *prefix)
{
    size_t length = strlen(prefix);
    return subject != NULL && strncmp(subject, prefix, length) == 0 ? subject + length : NULL;
}

bool js_subject_stream(const char *subject, const char *const *prefixes,
                       char out[STREAM_NAME_BYTES])
{
    for (; *prefixes != NULL; prefixes++) {
        const char *names = js_subject_after(subject, *prefixes);
        if (names != NULL) {
            size_t length = strcspn(names, ".");
            length = length < STREAM_NAME_BYTES ? length : STREAM_NAME_BYTES - 1;
            memcpy(out, names, length);
            out[length] = '\0';
            return true;
        }
    }
    return false;
}

bool js_subject_is_of_servers(const char *subject)
{
    return js_subject_after(subject, JS_PREFIX) != NULL ||
           js_subject_after(subject, SYS_PREFIX) != NULL;
}

/*
 * custom_placeholders.c - replace {to} and the other placeholders in the texts of a custom step.
 *
 * See: tests/unit/core/plan/custom/test_custom_plan.c
 */
#include "farshore/core/plan/custom_placeholders.h"

#include <string.h>

static const char *const words[PLACEHOLDERS] = {"{run}", "{verb}", "{from}", "{to}", "{step}"};

enum placeholder placeholder_at(const char *text)
{
    enum placeholder found = PLACEHOLDER_RUN;
    while (found < PLACEHOLDERS && strncmp(text, words[found], strlen(words[found])) != 0) {
        found++;
    }
    return found;
}

void placeholders_fill(const char *text, const char *const values[PLACEHOLDERS], struct strbuf *out)
{
    while (*text != '\0') {
        enum placeholder found = placeholder_at(text);
        if (found < PLACEHOLDERS && values[found] != NULL) {
            strbuf_put(out, values[found]);
            text += strlen(words[found]);
        } else {
            strbuf_put_char(out, *text++);
        }
    }
}

/*
 * custom_placeholders.h - replace {to} and the other placeholders in the texts of a custom step.
 */
#ifndef FARSHORE_CORE_CUSTOM_PLACEHOLDERS_H
#define FARSHORE_CORE_CUSTOM_PLACEHOLDERS_H

#include "farshore/base/strbuf.h"

enum placeholder {
    PLACEHOLDER_RUN,
    PLACEHOLDER_VERB,
    PLACEHOLDER_FROM,
    PLACEHOLDER_TO,
    PLACEHOLDER_STEP,
    PLACEHOLDERS,
};

/* The placeholder that the text begins with, or PLACEHOLDERS if there is none. */
enum placeholder placeholder_at(const char *text);

/*
 * Append the text with its placeholders replaced. A placeholder whose value is NULL is left
 * unchanged, as are other words in braces: they may be JSON, or the program's own template syntax.
 */
void placeholders_fill(const char *text, const char *const values[PLACEHOLDERS],
                       struct strbuf *out);

#endif

/*
 * config_steps_mask.h - hide what may be a secret in the literal texts of a custom step. Thread: any.
 */
#ifndef FARSHORE_CONFIG_CONFIG_STEPS_MASK_H
#define FARSHORE_CONFIG_CONFIG_STEPS_MASK_H

#include "farshore/base/strbuf.h"

/* What was hidden. In both lists, each text ends with a zero byte. */
struct step_hidden {
    struct strbuf compared; /* for the digest: a short credential is empty here */
    struct strbuf secrets;  /* those that the step's output must not show */
    bool has_credential;    /* one is named or formed like a credential */
};

void step_hidden_init(struct step_hidden *hidden);
void step_hidden_destroy(struct step_hidden *hidden);

/*
 * Append a text with "…" in place of a URL's login, query values, fragment and tokens in its path, and of
 * each value that is named like a secret. Placeholders and ${NAME} stay. Masking it again changes nothing.
 *
 * before  the argument before this one in a command; else "".
 * hidden  may be NULL.
 */
void step_mask_text(struct strbuf *out, const char *text, const char *before,
                    struct step_hidden *hidden);

/* The same for the value of a header or a variable, which may be a token as a whole. */
void step_mask_value(struct strbuf *out, const char *text, const char *name,
                     struct step_hidden *hidden);

#endif

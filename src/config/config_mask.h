/*
 * config_mask.h - which parts of a configuration's values may be printed.
 *
 * People paste secrets where a name, a path or a public URL belongs, and paste the output of
 * `config check` and `config show` into tickets. Thread: any.
 */
#ifndef FARSHORE_CONFIG_CONFIG_MASK_H
#define FARSHORE_CONFIG_CONFIG_MASK_H

#include <stddef.h>

#include "farshore/base/strbuf.h"
#include "farshore/config/config_schema.h"

#define CONFIG_MASK "…"

/* Tokens, unlike names, have long runs of letters and digits. */
bool config_mask_has_token(const char *at, const char *end);

/*
 * Append a text. In each of its URLs, "…" replaces the login, the query, the fragment, and the path from
 * a segment that looks like a token. A valid URL stays valid, and masking it again changes nothing.
 */
void config_mask_urls(struct strbuf *out, const char *text);

/* A wrong value for a message: masked, clean and cut to fit. */
void config_mask_value(enum config_kind kind, const char *text, size_t length, char *out,
                       size_t out_bytes);

/* Does the name of a header, a variable or an option end in a word such as "token"? */
bool config_mask_is_secret_name(const char *name, size_t length);

#endif

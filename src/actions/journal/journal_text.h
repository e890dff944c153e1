/*
 * journal_text.h - copy strings out of a journal's JSON, into blocks that are freed together.
 */
#ifndef FARSHORE_ACTIONS_JOURNAL_TEXT_H
#define FARSHORE_ACTIONS_JOURNAL_TEXT_H

#include "farshore/core/util/json.h"

/*
 * Copy the next JSON value if it is a string. Any other value is skipped and gives NULL. Without
 * memory, the result is NULL and the reader has failed.
 *
 * is_raw  copy byte for byte, as for a request; otherwise apply text_clean().
 * blocks  the list that owns the memory; initially NULL.
 */
const char *journal_text(struct json_reader *in, bool is_raw, void **blocks);

/* As journal_text(), for the key or string that was just read. */
const char *journal_token(struct json_reader *in, bool is_raw, void **blocks);

/* Copy length bytes verbatim. NULL without memory. */
const char *journal_keep(const char *text, size_t length, void **blocks);

void journal_texts_free(void *blocks);

#endif

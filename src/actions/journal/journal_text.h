/*
 * journal_text.h - texts of a journal, taken out of their JSON and kept until all are freed.
 */
#ifndef FARSHORE_ACTIONS_JOURNAL_TEXT_H
#define FARSHORE_ACTIONS_JOURNAL_TEXT_H

#include <stdbool.h>

#include "farshore/core/json.h"

/*
 * The text that follows a key; NULL when it is none (it is passed over), or without memory: then the
 * reader has failed.
 *
 * is_raw  a request: byte for byte as it was written. Else what text_clean() makes of it.
 * blocks  begins as NULL; takes the memory.
 */
const char *journal_text(struct json_reader *in, bool is_raw, void **blocks);

/* The same of the key or string that was just read. */
const char *journal_token(struct json_reader *in, bool is_raw, void **blocks);

/* So many bytes as they are; NULL without memory. */
const char *journal_keep(const char *text, size_t length, void **blocks);

void journal_texts_free(void *blocks);

#endif

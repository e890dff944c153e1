/*
 * stream_ref.h - how an operator names a stream: "STREAM" or "ACCOUNT/STREAM".
 *
 * ACCOUNT is the account's name or its key. Servers refuse a stream name that contains a slash, a
 * backslash or a dot, so the last slash ends the account, whatever the account's name contains.
 *
 * In a list, references are separated by commas. "\," is a comma inside a name, "\\" a backslash.
 */
#ifndef FARSHORE_CORE_STREAM_REF_H
#define FARSHORE_CORE_STREAM_REF_H

#include "farshore/base/strbuf.h"

#define STREAM_NAME_BYTES 256 /* servers accept names of up to 255 bytes */
#define STREAM_REF_BYTES 512  /* an account, a slash and a stream */

/* Does the reference name this stream? Any of account, account_key and stream may be NULL. */
bool stream_ref_matches(const char *ref, const char *account, const char *account_key,
                        const char *stream);

/*
 * Is this stream or consumer name still what the server reported? Control, bidi and zero-width
 * characters are replaced with \xNN at ingest, and a request with such a name would miss its target.
 */
bool stream_name_is_intact(const char *name);

/*
 * Cut the next reference off a list, in place, and remove its escapes.
 *
 * rest        the list; moved past the reference, and set to NULL after the last one.
 * separators  the characters that end a reference; a backslash before one makes it literal.
 * Returns     the reference, which may be empty; NULL when *rest is NULL.
 */
char *stream_ref_next(char **rest, const char *separators);

/* Append a reference as an element of a comma-separated list, without the separator. */
void stream_ref_put(struct strbuf *out, const char *ref);

#endif

/*
 * nats_secret.h - text that holds a secret: reading it, and keeping it out of messages.
 *
 * Give these functions a strbuf of alloc_wiped(). Any thread.
 */
#ifndef FARSHORE_NET_NATS_SECRET_H
#define FARSHORE_NET_NATS_SECRET_H

#include <stddef.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"

#define NATS_SECRET_BYTES (64 * 1024)

/*
 * Read a regular text file into an empty buffer, trimmed as by nats_secret_trim().
 *
 * Returns  ST_OK; ST_NOT_FOUND; ST_IO; ST_REFUSED when it is no regular file; ST_INVALID when it
 *          has NATS_SECRET_BYTES or more, or a zero byte. err starts with the path.
 */
enum fs_status nats_secret_read(struct strbuf *out, const char *path, struct err *err);

/* text_file_decode(), and then remove the trailing line ends. */
enum fs_status nats_secret_trim(struct strbuf *text, struct err *err);

/* Append decoded base64 or base64url, padded or not. False when the text is neither. */
bool nats_secret_decode(struct strbuf *out, const char *text, size_t length);

/*
 * A path or a variable's name for a message: the name itself, or a placeholder when it looks like
 * a seed, a JWT or a key that was pasted where its file belongs.
 */
const char *nats_secret_name(const char *name);

/* Overwrite and free a text. NULL is fine. */
void nats_secret_free(const char *text);

#endif

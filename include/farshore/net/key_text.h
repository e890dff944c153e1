/*
 * key_text.h - the text form of NATS keys and seeds: base32 of the bytes and their CRC-16.
 *
 * Source: the nkeys specification (github.com/nats-io/nkeys).
 */
#ifndef FARSHORE_NET_KEY_TEXT_H
#define FARSHORE_NET_KEY_TEXT_H

#include <stddef.h>
#include <stdint.h>

/* The length of the text for count bytes, without the NUL. */
#define KEY_TEXT_LENGTH(count) ((((count) + 2) * 8 + 4) / 5)

/* out has room for KEY_TEXT_LENGTH(count) characters and the NUL. */
void key_text_encode(char *out, const uint8_t *bytes, size_t count);

/*
 * Read count bytes from the first KEY_TEXT_LENGTH(count) characters of text. Returns false when the
 * text ends earlier, is not base32, or has a wrong checksum.
 */
bool key_text_decode(uint8_t *out, size_t count, const char *text);

#endif

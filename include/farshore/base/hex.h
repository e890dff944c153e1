/*
 * hex.h - bytes and integers as hexadecimal digits. Thread: any.
 */
#ifndef FARSHORE_BASE_HEX_H
#define FARSHORE_BASE_HEX_H

#include <stddef.h>
#include <stdint.h>

#define HEX_DIGITS "0123456789abcdef"

/* Write two lower-case digits for each byte, and a NUL. */
void hex_print(char *out, const void *bytes, size_t count);

/* Read exactly `count` digits of either case, at most 16. It stops at any other byte, such as a NUL. */
bool hex_parse(const char *text, size_t count, uint64_t *out);

#endif

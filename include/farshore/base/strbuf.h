/*
 * strbuf.h - a growable string.
 *
 * The text is always NUL-terminated and never NULL; strbuf_destroy() frees it. A failed allocation
 * sets has_failed and drops what did not fit, so callers check once at the end.
 */
#ifndef FARSHORE_BASE_STRBUF_H
#define FARSHORE_BASE_STRBUF_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/alloc.h"
#include "farshore/base/err.h"
#include "farshore/base/text.h"

struct strbuf {
    const struct fs_alloc *alloc;
    char *text;
    size_t length;
    size_t capacity; /* bytes allocated; 0 while text points at the shared empty string */
    bool has_failed;
};

void strbuf_init(struct strbuf *buf, const struct fs_alloc *alloc);
void strbuf_destroy(struct strbuf *buf);

/* An empty buffer, which has allocated nothing yet. */
struct strbuf strbuf_make(const struct fs_alloc *alloc);

/* Declare an empty buffer that its scope destroys: in an allocator, on the heap, or for a secret. */
#define TEXT_BUF_IN(name, alloc) AUTO(strbuf_destroy) struct strbuf name = strbuf_make(alloc)
#define TEXT_BUF(name) TEXT_BUF_IN(name, alloc_heap())
#define SECRET_BUF(name) TEXT_BUF_IN(name, alloc_wiped())

/* ST_NO_MEMORY if the buffer has dropped something, else ST_OK. */
enum fs_status strbuf_check(const struct strbuf *buf, struct err *err);

/* Empty it and keep its memory. */
void strbuf_reset(struct strbuf *buf);

/* Make room for more_bytes beyond the length; false sets has_failed. */
bool strbuf_reserve(struct strbuf *buf, size_t more_bytes);

void strbuf_put(struct strbuf *buf, const char *text);
/* Append each string of an array that ends with NULL. */
void strbuf_put_parts(struct strbuf *buf, const char *const *parts);
#define STRBUF_PUT(buf, ...) strbuf_put_parts((buf), TEXT_PARTS(__VA_ARGS__))
void strbuf_put_bytes(struct strbuf *buf, const char *bytes, size_t count);
void strbuf_put_char(struct strbuf *buf, char c);
void strbuf_put_u64(struct strbuf *buf, uint64_t value);
void strbuf_put_i64(struct strbuf *buf, int64_t value);

/* A JSON string with its quotes; text must be UTF-8 (what text_clean() returns). NULL prints null.
 */
void strbuf_put_json(struct strbuf *buf, const char *text);

/*
 * One word of a POSIX shell command: as it is when no shell would interpret any of it, else in single
 * quotes.
 */
void strbuf_put_shell(struct strbuf *buf, const char *text);

void strbuf_printf(struct strbuf *buf, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

#endif

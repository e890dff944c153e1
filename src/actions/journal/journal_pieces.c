/*
 * journal_pieces.c - see include/farshore/actions/journal_pieces.h.
 *
 * Rules: a line counts if it continues the chain. Only a `resume` line may continue it from an earlier
 *        point, and then replaces what followed there: its process had the lock, and had not seen those lines.
 * See:   tests/unit/actions/journal/test_journal.c
 */
#include "farshore/actions/journal_pieces.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/core/util/json_decode.h"
#include "journal_line.h"

#define LINE_START "{\"n\":"

void journal_pieces_begin(struct journal_pieces *pieces)
{
    *pieces = (struct journal_pieces){0};
    strbuf_init(&pieces->text, alloc_heap());
    strbuf_init(&pieces->rest, alloc_heap());
}

void journal_pieces_end(struct journal_pieces *pieces)
{
    strbuf_destroy(&pieces->text);
    strbuf_destroy(&pieces->rest);
    free(pieces->ends);
}

/* True if the line's hash continues the chain after the first `before` lines. */
static bool follows(const struct journal_pieces *pieces, size_t before, const char *line,
                    size_t length)
{
    char chain[JOURNAL_HASH_BYTES] = JOURNAL_CHAIN_START;
    if (before > 0) { /* a line ends with the hash, a quote, a brace and a line feed */
        memcpy(chain, pieces->text.text + pieces->ends[before - 1] - 3 - (sizeof(chain) - 1),
               sizeof(chain) - 1);
    }
    return journal_check_seal(chain, line, length);
}

static void append(struct journal_pieces *pieces, size_t before, const char *line, size_t length)
{
    if (before == pieces->capacity) {
        size_t capacity = 2 * pieces->capacity + 64;
        size_t *ends = realloc(pieces->ends, capacity * sizeof(*ends));
        if (ends == NULL) {
            pieces->text.has_failed = true;
            return;
        }
        pieces->ends = ends;
        pieces->capacity = capacity;
    }
    pieces->text.length = before > 0 ? pieces->ends[before - 1] : 0;
    strbuf_put_bytes(&pieces->text, line, length);
    strbuf_put_char(&pieces->text, '\n');
    pieces->ends[before] = pieces->text.length;
    pieces->count = before + 1;
}

static bool has_line(const struct journal_pieces *pieces, size_t before, const char *line,
                     size_t length)
{
    size_t start = before > 0 ? pieces->ends[before - 1] : 0;
    return pieces->ends[before] - start == length + 1 &&
           memcmp(pieces->text.text + start, line, length) == 0;
}

static void add_line(struct journal_pieces *pieces, const char *line, size_t length)
{
    struct json_span json = json_span(line, length);
    uint64_t number = json_u64(json, "n");
    if (pieces->text.has_failed || number == 0 || number - 1 > pieces->count) {
        return;
    }
    size_t before = (size_t)number - 1;
    bool is_new = before == pieces->count ||
                  (json_is_text(json, "kind", "resume") && !has_line(pieces, before, line, length));
    if (is_new && follows(pieces, before, line, length)) {
        append(pieces, before, line, length);
    }
}

void journal_pieces_add(struct journal_pieces *pieces, const char *piece, size_t length)
{
    struct strbuf *rest = &pieces->rest;
    if (length >= strlen(LINE_START) && memcmp(piece, LINE_START, strlen(LINE_START)) == 0) {
        strbuf_reset(rest); /* a new line starts, so drop a partial one whose sender died */
    }
    for (const char *feed = NULL; length > 0 && (feed = memchr(piece, '\n', length)) != NULL;) {
        size_t count = (size_t)(feed - piece);
        strbuf_put_bytes(rest, piece, count);
        add_line(pieces, rest->text, rest->length);
        pieces->text.has_failed = pieces->text.has_failed || rest->has_failed;
        strbuf_reset(rest);
        piece = feed + 1;
        length -= count + 1;
    }
    strbuf_put_bytes(rest, piece, length);
}

/*
 * marks.c - the set of marked streams.
 *
 * See: tests/unit/ui/screen/test_list_keys.c
 */
#include "marks.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/base/hash.h"
#include "farshore/base/text.h"
#include "farshore/core/util/stream_ref.h"

#include "state.h"

#define REF_BYTES_MOST (ACTION_WORDS_BYTES - UI_LINE_BYTES) /* a typed line may follow the list */

static uint64_t key_of(const char *account, const char *stream)
{
    return hash_finish(hash_text(hash_text(HASH_SEED, account), stream));
}

/* Sets *at to the key's position, or to where it would be inserted. */
static bool find(const struct stream_marks *marks, uint64_t key, size_t *at)
{
    size_t end = marks->count;

    for (*at = 0; *at < end;) {
        size_t middle = *at + (end - *at) / 2;
        if (marks->rows[middle].key < key) {
            *at = middle + 1;
        } else {
            end = middle;
        }
    }
    return *at < marks->count && marks->rows[*at].key == key;
}

static void remove_at(struct stream_marks *marks, size_t at)
{
    char *ref = marks->rows[at].ref;

    if (ref != NULL) {
        size_t bytes = strlen(ref) + 1;
        marks->ref_bytes -= bytes;
        alloc_release(marks->alloc, ref, bytes);
    }
    marks->count--;
    memmove(&marks->rows[at], &marks->rows[at + 1], (marks->count - at) * sizeof(marks->rows[0]));
}

static bool insert_at(struct stream_marks *marks, size_t at, uint64_t key)
{
    if (marks->count == ACTION_STREAMS_MOST) {
        return false;
    }
    memmove(&marks->rows[at + 1], &marks->rows[at], (marks->count - at) * sizeof(marks->rows[0]));
    marks->rows[at] = (struct marked_stream){.key = key};
    marks->count++;
    return true;
}

void marks_init(struct stream_marks *marks, const struct fs_alloc *alloc)
{
    marks->alloc = alloc;
    marks->count = marks->ref_bytes = 0;
}

void marks_clear(struct stream_marks *marks)
{
    while (marks->count > 0) {
        remove_at(marks, marks->count - 1);
    }
}

bool marks_has(const struct stream_marks *marks, const char *account, const char *stream)
{
    size_t at;

    return marks != NULL && marks->count > 0 && stream != NULL &&
           find(marks, key_of(account, stream), &at);
}

/* NULL if the list has no space for it, or out of memory. */
static char *make_ref(struct stream_marks *marks, const char *account, const char *stream)
{
    char *ref = NULL;

    TEXT_BUF_IN(text, marks->alloc);
    stream_ref_put(&text, account);
    strbuf_put_char(&text, '/');
    stream_ref_put(&text, stream);
    if (!text.has_failed && marks->ref_bytes + text.length + 1 <= REF_BYTES_MOST) {
        ref = alloc_zeroed(marks->alloc, text.length + 1, 1);
    }
    if (ref != NULL) {
        memcpy(ref, text.text, text.length + 1);
        marks->ref_bytes += text.length + 1;
    }
    return ref;
}

bool marks_set(struct stream_marks *marks, const char *account, const char *stream)
{
    uint64_t key = key_of(account, stream);
    size_t at;

    if (find(marks, key, &at)) {
        return true;
    }
    if (!insert_at(marks, at, key)) {
        return false;
    }
    marks->rows[at].ref = make_ref(marks, account, stream);
    if (marks->rows[at].ref == NULL) {
        remove_at(marks, at);
        return false;
    }
    return true;
}

void marks_remove(struct stream_marks *marks, const char *account, const char *stream)
{
    size_t at;

    if (find(marks, key_of(account, stream), &at)) {
        remove_at(marks, at);
    }
}

bool marks_set_key(struct stream_marks *marks, uint64_t key)
{
    size_t at;

    return find(marks, key, &at) || insert_at(marks, at, key);
}

bool marks_put(const struct stream_marks *marks, struct strbuf *out)
{
    const char *refs[ACTION_STREAMS_MOST];

    for (size_t i = 0; i < marks->count; i++) {
        refs[i] = marks->rows[i].ref;
        if (refs[i] == NULL) {
            return false;
        }
    }
    qsort((void *)refs, marks->count, sizeof(refs[0]), text_compare_items);
    for (size_t i = 0; i < marks->count; i++) {
        STRBUF_PUT(out, i > 0 ? "," : "", refs[i]);
    }
    return true;
}

/*
 * fuzz_core_edit.c - edits of any bytes: refused, or nothing but the named members changed.
 *
 * How:   the input is a config. Each set of edits is made once and then again on the result, which
 *        must not change it; every other member is held against the input, byte for byte.
 */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/core/formats/lifted_limits.h"
#include "farshore/core/formats/overrides.h"
#include "farshore/core/formats/reduced_mirror.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/json.h"
#include "farshore/core/util/json_decode.h"

/* Any note may be read, and a restored mirror no longer counts as reduced. */
static void reduce_and_restore(struct json_span config)
{
    struct strbuf reduced, restored;
    strbuf_init(&reduced, alloc_heap());
    strbuf_init(&restored, alloc_heap());
    FS_ASSERT(reduced_read_full(config) >= 0);
    if (reduced_put(config, 1, &reduced, NULL) == ST_OK &&
        reduced_restore(json_span_buf(&reduced), &restored, NULL) == ST_OK) {
        FS_ASSERT(reduced_read_full(json_span_buf(&restored)) == 0);
    }
    strbuf_destroy(&restored);
    strbuf_destroy(&reduced);
}

/* Whatever the record of overrides holds, the reverted config is valid JSON. */
static void review_overrides(struct json_span report)
{
    const struct stream_info info = stream_info_of(report);
    struct overrides_review review;
    if (overrides_review(&info, alloc_heap(), &review)) {
        FS_ASSERT(json_is_valid(json_span_buf(&review.config)));
    }
    overrides_review_end(&review);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const struct edit sets[][3] = {
    {{"subjects", "[\"_FENCED.A.>\"]"}, {"absent", NULL}, {"also_absent", NULL}},
    {{"mirror", NULL}, {"subjects", "[\"a.>\"]"}, {"mirror_direct", "false"}},
    {{"name", NULL}, {"subjects", NULL}, {"mirror", NULL}},
    {{"", "{}"}, {"a", "9223372036854775807"}, {"duplicate_window", "120000000000"}},
};

static bool is_edited(const struct json_reader *in, const struct edit edits[3])
{
    return json_key_is(in, edits[0].name) || json_key_is(in, edits[1].name) ||
           json_key_is(in, edits[2].name);
}

/* The next member that no edit names: its text from the key's quote to the value's end. */
static bool next_other(struct json_reader *in, const struct edit edits[3], const char **bytes,
                       size_t *count)
{
    while (json_key(in)) {
        const char *value = NULL;
        size_t value_bytes = 0;
        const char *key = in->token - 1;
        bool is_other = !is_edited(in, edits);
        FS_ASSERT(json_read_raw(in, &value, &value_bytes));
        if (is_other) {
            *bytes = key;
            *count = (size_t)(value - key) + value_bytes;
            return true;
        }
    }
    FS_ASSERT(!in->has_failed);
    return false;
}

static void others_are_equal(const char *text, size_t size, const struct strbuf *out,
                             const struct edit edits[3])
{
    struct json_reader before;
    struct json_reader after;
    json_begin(&before, text, size);
    json_begin(&after, out->text, out->length);
    FS_ASSERT(json_next(&before) == JSON_OBJECT && json_next(&after) == JSON_OBJECT);
    const char *old = NULL;
    const char *new = NULL;
    size_t old_bytes = 0;
    size_t new_bytes = 0;
    while (next_other(&before, edits, &old, &old_bytes)) {
        FS_ASSERT(next_other(&after, edits, &new, &new_bytes));
        FS_ASSERT(old_bytes == new_bytes && memcmp(old, new, old_bytes) == 0);
    }
    FS_ASSERT(!next_other(&after, edits, &new, &new_bytes));
}

static void edits_are_there(const struct strbuf *out, const struct edit edits[3])
{
    for (size_t i = 0; i < 3; i++) {
        struct json_span value = json_member(json_span_buf(out), edits[i].name);
        bool is_there = value.length > 0;
        FS_ASSERT(is_there == (edits[i].value != NULL));
        FS_ASSERT(!is_there || (value.length == strlen(edits[i].value) &&
                                memcmp(value.text, edits[i].value, value.length) == 0));
    }
}

/* Any note may be read, and a config whose limits were lifted here has none that deletes messages. */
static void lift_and_restore(struct json_span config)
{
    struct lifted note;
    struct strbuf lifted, restored;
    strbuf_init(&lifted, alloc_heap());
    strbuf_init(&restored, alloc_heap());
    bool had_note = lifted_read(config, &note);
    if (lifted_put(config, 1, 0, &lifted, NULL) == ST_OK) {
        config = json_span_buf(&lifted);
        FS_ASSERT(had_note || json_u64(config, "max_msgs") == 0);
    }
    (void)lifted_restore(config, 0, &restored);
    strbuf_destroy(&restored);
    strbuf_destroy(&lifted);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const char *text = (const char *)data;
    lift_and_restore(json_span(text, size));
    reduce_and_restore(json_span(text, size));
    review_overrides(json_span(text, size));
    for (size_t i = 0; i < sizeof(sets) / sizeof(sets[0]); i++) {
        struct strbuf once;
        struct strbuf twice;
        strbuf_init(&once, alloc_heap());
        strbuf_init(&twice, alloc_heap());
        enum fs_status status = edit_object(text, size, sets[i], 3, &once, NULL);
        FS_ASSERT(status == ST_OK || (status == ST_INVALID && once.length == 0));
        if (status == ST_OK) {
            edits_are_there(&once, sets[i]);
            others_are_equal(text, size, &once, sets[i]);
            FS_ASSERT(edit_object(once.text, once.length, sets[i], 3, &twice, NULL) == ST_OK);
            FS_ASSERT(once.length == twice.length &&
                      memcmp(once.text, twice.text, once.length) == 0);
        }
        strbuf_destroy(&once);
        strbuf_destroy(&twice);
    }
    return 0;
}

/*
 * fuzz_core_json_decode.c - tables and path lookup over any bytes.
 *
 * Rules: a table accepts exactly the objects that the reader accepts, spans stay inside the input,
 *        and text comes out clean.
 */
#include <stdint.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/text.h"
#include "farshore/core/util/json_decode.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct target {
    bool flag, has_object;
    int64_t number, count;
    uint64_t seq;
    char text[8], name[8];
    struct json_span span;
};

static void read_nested(struct json_reader *in, void *target);

static void read_nothing(struct json_reader *in, void *target)
{
    (void)in;
    (void)target;
}

static const struct json_field fields[] = {
    {"b", JSON_AS_BOOL(struct target, flag)},
    {"i", JSON_AS_I64(struct target, number)},
    {"u", JSON_AS_U64(struct target, seq)},
    {"t", JSON_AS_TEXT(struct target, text)},
    {"n", JSON_AS_NAME(struct target, name)},
    {"at", JSON_AS_TIME(struct target, number)},
    {"d", JSON_AS_DURATION(struct target, number)},
    {"s", JSON_AS_SPAN(struct target, span)},
    {"c", JSON_AS_COUNT(struct target, count)},
    {"o", JSON_AS_OBJECT(fields), JSON_SEEN(struct target, has_object)},
    {"e", JSON_AS_EACH(read_nested)},
    {"m", JSON_AS_MAP(read_nested)},
    {"x", JSON_AS_EACH(read_nothing)},
    {0},
};

static void read_nested(struct json_reader *in, void *target)
{
    (void)json_read_object(in, fields, target);
}

static void check_inside(struct json_span part, struct json_span whole)
{
    FS_ASSERT(part.length == 0 ||
              (part.text >= whole.text && part.text + part.length <= whole.text + whole.length &&
               json_is_valid(part)));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct json_span input = json_span((const char *)data, size);
    struct target got = {0};
    struct json_reader in;
    json_begin(&in, input.text, input.length);
    bool is_object = json_enter_object(&in) && json_skip_rest(&in, JSON_OBJECT);
    FS_ASSERT(json_decode(input, fields, &got) == is_object);
    FS_ASSERT(!json_decode_strict(input, fields, &got) || is_object);
    FS_ASSERT(text_is_clean(got.text, strlen(got.text)));
    FS_ASSERT(text_is_clean(got.name, strlen(got.name)));
    check_inside(got.span, input);
    check_inside(json_get(input, "o.o.s"), input);
    for (struct json_list list = json_list(input, "e"); json_list_next(&list);) {
        check_inside(list.item, input);
        (void)json_is_text(list.item, "t", "a>b");
    }
    return 0;
}

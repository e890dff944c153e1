/*
 * small_json.c - write a small JSON object in one expression.
 *
 * See: tests/unit/core/util/test_small_json.c
 */
#include "farshore/core/util/small_json.h"

#include "farshore/base/assert.h"

void json_add_items(struct json_out *out, const struct json_item *items)
{
    for (const struct json_item *item = items; item->kind != JSON_ITEM_END; item++) {
        switch (item->kind) {
        case JSON_ITEM_END:
        case JSON_ITEM_OMITTED:
            break;
        case JSON_ITEM_TEXT:
            json_text(out, item->key, item->as.text);
            break;
        case JSON_ITEM_RAW:
            if (item->as.text != NULL) {
                json_raw(out, item->key, item->as.text);
            }
            break;
        case JSON_ITEM_SPAN:
            json_raw_span(out, item->key, item->as.span);
            break;
        case JSON_ITEM_INT:
            json_int(out, item->key, item->as.i64);
            break;
        case JSON_ITEM_UINT:
            json_uint(out, item->key, item->as.u64);
            break;
        case JSON_ITEM_OBJECT:
        case JSON_ITEM_ARRAY:
            json_open(out, item->key, item->kind == JSON_ITEM_OBJECT ? '{' : '[');
            json_add_items(out, item->as.items);
            json_close(out, item->kind == JSON_ITEM_OBJECT ? '}' : ']');
            break;
        }
    }
}

void json_put_object(struct strbuf *buf, const struct json_item *items)
{
    struct json_out out = json_out_object(buf);
    json_add_items(&out, items);
    json_close(&out, '}');
}

static void *refuse_to_grow(void *, void *, size_t, size_t)
{
    return NULL;
}

const char *json_print_object(char *out, size_t out_bytes, const struct json_item *items)
{
    static const struct fs_alloc fixed = {.resize = refuse_to_grow};
    FS_ASSERT(out_bytes >= 2);
    struct strbuf buf = {.alloc = &fixed, .text = out, .capacity = out_bytes};
    json_put_object(&buf, items);
    if (buf.has_failed) {
        out[1] = '\0';
    }
    return out;
}

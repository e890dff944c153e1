/*
 * small_json.h - write a small JSON object in one expression.
 *
 *   request.body = JSON_BODY(JSON_UINT("seq", seq));
 *   JSON_PUT(&buf, JSON_TEXT("name", name), JSON_NESTED("placement", JSON_TEXT("cluster", region)),
 *            JSON_IF(is_sealed, JSON_BOOL("sealed", true)));
 *
 * It is a shorthand for json_out.h, and writes the same bytes: members in order, no white space,
 * texts escaped and integers exact. Use json_out.h itself where members come from a loop, and a
 * string literal where nothing varies.
 * Thread: any. Memory: the caller's.
 */
#ifndef FARSHORE_CORE_SMALL_JSON_H
#define FARSHORE_CORE_SMALL_JSON_H

#include "farshore/core/util/json_out.h"

enum json_item_kind {
    JSON_ITEM_END,
    JSON_ITEM_OMITTED,
    JSON_ITEM_TEXT,
    JSON_ITEM_RAW,
    JSON_ITEM_SPAN,
    JSON_ITEM_INT,
    JSON_ITEM_UINT,
    JSON_ITEM_OBJECT,
    JSON_ITEM_ARRAY,
};

/* A member of an object, or with a NULL key an element of an array. It borrows all its parts. */
struct json_item {
    enum json_item_kind kind;
    const char *key;
    union {
        const char *text;
        struct json_span span;
        int64_t i64;
        uint64_t u64;
        const struct json_item *items;
    } as;
};

#define JSON_ITEM(kind, key, ...) ((struct json_item){JSON_ITEM_##kind, (key), {__VA_ARGS__}})
#define JSON_ITEMS(...) ((const struct json_item[]){__VA_ARGS__, JSON_ITEM(END, NULL, 0)})

#define JSON_TEXT(key, value) JSON_ITEM(TEXT, key, .text = (value)) /* NULL is written as null */
#define JSON_INT(key, value) JSON_ITEM(INT, key, .i64 = (value))
#define JSON_UINT(key, value) JSON_ITEM(UINT, key, .u64 = (value))
#define JSON_BOOL(key, value) JSON_RAW(key, (value) ? "true" : "false")

/* A value that is JSON already, byte for byte. JSON_RAW() omits the member if that is NULL. */
#define JSON_RAW(key, value) JSON_ITEM(RAW, key, .text = (value))
#define JSON_SPAN(key, value) JSON_ITEM(SPAN, key, .span = (value))

#define JSON_NESTED(key, ...) JSON_ITEM(OBJECT, key, .items = JSON_ITEMS(__VA_ARGS__))
#define JSON_LIST(key, ...) JSON_ITEM(ARRAY, key, .items = JSON_ITEMS(__VA_ARGS__))

/* The item is only evaluated and written if the condition holds. */
#define JSON_IF(condition, item) ((condition) ? (item) : JSON_ITEM(OMITTED, NULL, 0))

/* Write the items into the object or array that is open. */
void json_add_items(struct json_out *out, const struct json_item *items);
#define JSON_ADD(out, ...) json_add_items((out), JSON_ITEMS(__VA_ARGS__))

/* Append an object of any size. Check buf->has_failed afterwards. */
void json_put_object(struct strbuf *buf, const struct json_item *items);
#define JSON_PUT(buf, ...) json_put_object((buf), JSON_ITEMS(__VA_ARGS__))

/*
 * Write an object into an array of at least 2 bytes, and return the array.
 *
 * An object that does not fit becomes "{". No server accepts that, whereas an empty body, or one
 * that lacks a filter, could purge a whole stream.
 */
const char *json_print_object(char *out, size_t out_bytes, const struct json_item *items);
#define JSON_PRINT(array, ...) json_print_object((array), sizeof(array), JSON_ITEMS(__VA_ARGS__))

/* The same for numbers and a few names, in a buffer that lasts until the enclosing block ends. */
#define JSON_BODY_BYTES 1024
#define JSON_BODY(...)                                                                             \
    json_print_object((char[JSON_BODY_BYTES]){0}, JSON_BODY_BYTES, JSON_ITEMS(__VA_ARGS__))

#endif

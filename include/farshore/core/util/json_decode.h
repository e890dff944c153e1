/*
 * json_decode.h - read JSON into C values: one member by its path, or a whole object by a table.
 *
 * One or two members:
 *
 *   struct json_span info = json_span_buf(&reply.body);
 *   if (json_has(info, "config.mirror") && json_get_u64(info, "state.last_seq", &seq)) ...
 *
 * A whole object, in one pass:
 *
 *   static const struct json_field peer_fields[] = {
 *       {"name", JSON_AS_TEXT(struct peer, name)},
 *       {"lag", JSON_AS_I64(struct peer, lag), JSON_SEEN(struct peer, has_lag)},
 *       {"raft", JSON_AS_MEMBERS({"term", JSON_AS_U64(struct peer, term)})},
 *       {0},
 *   };
 *   bool is_read = json_decode(info, peer_fields, &peer);
 *
 * Both accept any bytes. Keys are compared after unescaping, integers are exact, and text is
 * cleaned (base/text.h). A missing member, or one of another type, leaves the output as it was.
 * Thread: any. Memory: none; spans point into the input.
 */
#ifndef FARSHORE_CORE_JSON_DECODE_H
#define FARSHORE_CORE_JSON_DECODE_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/strbuf.h"
#include "farshore/core/util/json.h"

/* ---- spans ---- */

/* The bytes of one JSON value, not NUL-terminated. A missing value is {NULL, 0}. */
struct json_span {
    const char *text;
    size_t length;
};

struct json_span json_span(const char *text, size_t length);
struct json_span json_span_text(const char *text); /* NULL is a missing value */
struct json_span json_span_buf(const struct strbuf *buf);

/* A reader that is before the value. */
struct json_reader json_reader(struct json_span value);

/* Is the span exactly one well-formed value, with nothing but white space around it? */
bool json_is_valid(struct json_span value);

/* ---- lookup: a path is member names joined by dots, and "" is the value itself ---- */

/* The value at a path. Of two members with one name it is the first. */
struct json_span json_get(struct json_span from, const char *path);

/* The same for one member whose name may contain dots, such as a metadata key. */
struct json_span json_member(struct json_span object, const char *name);

/* Is there a value at the path? null counts as one. */
bool json_has(struct json_span from, const char *path);

/* The first token of the value: JSON_OBJECT, JSON_STRING, JSON_NULL...; JSON_ERROR if missing. */
enum json_token json_type(struct json_span from, const char *path);

bool json_is_true(struct json_span from, const char *path);

/* Is the value a string that equals text after unescaping? */
bool json_is_text(struct json_span from, const char *path, const char *text);

/* These return false when the value is missing or of another type. */
bool json_get_u64(struct json_span from, const char *path, uint64_t *out);
bool json_get_i64(struct json_span from, const char *path, int64_t *out);
bool json_get_time(struct json_span from, const char *path, int64_t *out_ns); /* RFC 3339 */

/* Also false when the text does not fit; out then holds as much as does. */
bool json_get_text(struct json_span from, const char *path, char *out, size_t out_bytes);

/* The number, or 0 when there is none. */
uint64_t json_u64(struct json_span from, const char *path);

/*
 * The elements of the array at a path; none when it is no array.
 *
 *   for (struct json_list peers = json_list(info, "cluster.replicas"); json_list_object(&peers);) {
 *       current += json_is_true(peers.item, "current");
 *   }
 */
struct json_list {
    struct json_reader in; /* has_failed: the array is missing or malformed */
    struct json_span item;
};

struct json_list json_list(struct json_span from, const char *path);

/* Move to the next element; to the next object; to the next string. False at the end. */
bool json_list_next(struct json_list *list);
bool json_list_object(struct json_list *list);
bool json_list_string(struct json_list *list);

/* ---- tables ---- */

enum json_field_kind {
    JSON_FIELD_IGNORED,
    JSON_FIELD_BOOL,
    JSON_FIELD_I64,
    JSON_FIELD_U64,
    JSON_FIELD_TEXT,
    JSON_FIELD_NAME,
    JSON_FIELD_TIME,
    JSON_FIELD_DURATION,
    JSON_FIELD_SPAN,
    JSON_FIELD_COUNT,
    JSON_FIELD_OBJECT,
    JSON_FIELD_EACH,
    JSON_FIELD_MAP,
    JSON_FIELD_CALL,
};

/*
 * One row of a table: the key, one JSON_AS_*(), and optionally JSON_SEEN() and JSON_IN().
 *
 * The last row has no key and says what happens to all other members: {0} skips them,
 * {JSON_ALSO(table)} looks them up in another table, {JSON_AS_CALL(read)} hands them to a function.
 */
struct json_field {
    const char *key;
    enum json_field_kind kind;
    size_t offset, bytes; /* of the struct's member */
    size_t seen;          /* offset of the presence flag plus one; 0 none */
    const struct json_field *fields;
    /* The reader is before the value. Read all of it, or none of it: then it is skipped. */
    void (*read)(struct json_reader *in, void *target);
};

/* offsetof() that does not compile unless the member has the type that `pointer` points to. */
/* NOLINTBEGIN(bugprone-macro-parentheses): types and member names cannot be parenthesised */
#define JSON_OFFSET(type, member, pointer)                                                         \
    _Generic(&((type *)NULL)->member, pointer: offsetof(type, member))
#define JSON_SCALAR(as, type, member, pointer)                                                     \
    .kind = (as), .offset = JSON_OFFSET(type, member, pointer)
#define JSON_CHARS(as, type, member)                                                               \
    JSON_SCALAR(as, type, member, char (*)[sizeof(((type *)NULL)->member)]),                       \
        .bytes = sizeof(((type *)NULL)->member)
/* NOLINTEND(bugprone-macro-parentheses) */

#define JSON_AS_BOOL(type, member) JSON_SCALAR(JSON_FIELD_BOOL, type, member, bool *)
#define JSON_AS_I64(type, member) JSON_SCALAR(JSON_FIELD_I64, type, member, int64_t *)
#define JSON_AS_U64(type, member) JSON_SCALAR(JSON_FIELD_U64, type, member, uint64_t *)

/* Into a char array, cut to fit. A NAME that was cut ends in an ellipsis. */
#define JSON_AS_TEXT(type, member) JSON_CHARS(JSON_FIELD_TEXT, type, member)
#define JSON_AS_NAME(type, member) JSON_CHARS(JSON_FIELD_NAME, type, member)

/* An RFC 3339 time, or a Go duration such as "1m30s", into nanoseconds. */
#define JSON_AS_TIME(type, member) JSON_SCALAR(JSON_FIELD_TIME, type, member, int64_t *)
#define JSON_AS_DURATION(type, member) JSON_SCALAR(JSON_FIELD_DURATION, type, member, int64_t *)

/* Any value, unparsed: for a stream's config, or for what depends on a later member. */
#define JSON_AS_SPAN(type, member) JSON_SCALAR(JSON_FIELD_SPAN, type, member, struct json_span *)

/* The number of elements of an array. */
#define JSON_AS_COUNT(type, member) JSON_SCALAR(JSON_FIELD_COUNT, type, member, int64_t *)

/* A nested object, into the same struct: by another table, or by rows written in place. */
#define JSON_AS_OBJECT(table) .kind = JSON_FIELD_OBJECT, .fields = (table)
#define JSON_AS_MEMBERS(...) JSON_AS_OBJECT(((const struct json_field[]){__VA_ARGS__, {0}}))

/*
 * Call a function for each element of an array; for each member of an object; for the value. With
 * MAP and CALL the key is the reader's current token (json_token_text()).
 */
#define JSON_AS_EACH(function) .kind = JSON_FIELD_EACH, .read = (function)
#define JSON_AS_MAP(function) .kind = JSON_FIELD_MAP, .read = (function)
#define JSON_AS_CALL(function) .kind = JSON_FIELD_CALL, .read = (function)

/* With OBJECT, EACH, MAP or CALL: the target is this member, and not the whole struct. */
#define JSON_IN(type, member) .offset = offsetof(type, member)

/* Set a flag when the member is there and of the right type. Without JSON_AS_*(): of any type. */
#define JSON_SEEN(type, member) .seen = (JSON_OFFSET(type, member, bool *) + 1)

#define JSON_ALSO(table) .fields = (table)

/*
 * Decode an object into target, which the caller has filled with defaults. Members are stored in the
 * order of the text, so of two with one name the last one counts.
 *
 * Returns  false when the value is no object or is malformed; what came before the error is stored.
 */
bool json_decode(struct json_span object, const struct json_field *fields, void *target);

/* The same for our own formats: a listed member of the wrong type is an error, at any depth. */
bool json_decode_strict(struct json_span object, const struct json_field *fields, void *target);

/* json_decode() for the reader's next value. One that is no object is skipped. */
bool json_read_object(struct json_reader *in, const struct json_field *fields, void *target);

/* The same for the remaining members of an object that the reader has entered. */
bool json_read_members(struct json_reader *in, const struct json_field *fields, void *target);

/* The reader's next value as a span; missing when it is malformed. */
struct json_span json_read_span(struct json_reader *in);

/* Has the array at that path this string? */
bool json_lists_text(struct json_span from, const char *path, const char *text);

#endif

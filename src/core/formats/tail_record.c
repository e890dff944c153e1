/*
 * tail_record.c - read and write the record of a deleted origin's unreplicated messages.
 *
 * See:   include/farshore/core/tail_record.h; tests/unit/core/parse/test_tail_record.c
 */
#include "farshore/core/tail_record.h"

#include "farshore/core/edit.h"
#include "farshore/core/json_out.h"

#define RECORD_BYTES 1024
#define SEQ_MOST (UINT64_C(1) << 62) /* so that no sum of two members overflows */

bool tail_record_parse(struct json_span object, struct tail_record *out)
{
    static const struct json_field fields[] = {
        {"after_seq", JSON_AS_U64(struct tail_record, after_seq)},
        {"lost_at_least", JSON_AS_U64(struct tail_record, lost_at_least)},
        {"origin_created", JSON_AS_TIME(struct tail_record, origin_created_ns)},
        {"gates", JSON_AS_BOOL(struct tail_record, has_gates)},
        {"reconciled", JSON_AS_BOOL(struct tail_record, is_reconciled)},
        {"imported", JSON_AS_BOOL(struct tail_record, is_imported)},
        {"imported_seq", JSON_AS_U64(struct tail_record, imported_seq)},
        {"mirrored_first", JSON_AS_U64(struct tail_record, mirrored_first)},
        {"mirrored_last", JSON_AS_U64(struct tail_record, mirrored_last)},
        {0}};
    *out = (struct tail_record){0};
    if (json_has(object, "after_seq") && json_decode_strict(object, fields, out) &&
        (out->after_seq | out->lost_at_least | out->imported_seq | out->mirrored_first |
         out->mirrored_last) < SEQ_MOST) {
        return true;
    }
    *out = (struct tail_record){0};
    return false;
}

bool tail_record_read(struct json_span mirror_config, struct tail_record *out)
{
    char text[RECORD_BYTES];
    struct json_span value = json_member(json_get(mirror_config, "metadata"), TAIL_RECORD_KEY);
    bool is_there = json_get_text(value, "", text, sizeof(text));
    return tail_record_parse(json_span_text(is_there ? text : NULL), out);
}

void tail_record_put(const struct tail_record *record, struct strbuf *out)
{
    struct json_out json = json_out_object(out);
    json_uint(&json, "after_seq", record->after_seq);
    json_uint(&json, "lost_at_least", record->lost_at_least);
    if (record->origin_created_ns > 0) {
        json_time(&json, "origin_created", record->origin_created_ns);
    }
    json_bool(&json, "gates", record->has_gates);
    if (record->is_reconciled) {
        json_bool(&json, "reconciled", true);
    }
    if (record->is_imported) {
        json_bool(&json, "imported", true);
    }
    if (record->imported_seq > 0) {
        json_uint(&json, "imported_seq", record->imported_seq);
    }
    if (record->mirrored_last > 0) {
        json_uint(&json, "mirrored_first", record->mirrored_first);
        json_uint(&json, "mirrored_last", record->mirrored_last);
    }
    json_close(&json, '}');
}

enum fs_status tail_record_store(const struct tail_record *record, struct json_span mirror_config,
                                 struct strbuf *out, struct err *err)
{
    struct strbuf text, quoted;
    strbuf_init(&text, out->alloc);
    strbuf_init(&quoted, out->alloc);
    tail_record_put(record, &text);
    strbuf_put_json(&quoted, text.text);
    const struct edit edits[] = {
        {"_nats.ver", NULL}, {"_nats.level", NULL}, {TAIL_RECORD_KEY, quoted.text}};
    enum fs_status status =
        text.has_failed || quoted.has_failed
            ? err_set(err, ST_NO_MEMORY, "out of memory")
            : edit_metadata(mirror_config.text, mirror_config.length, edits, 3, out, err);
    strbuf_destroy(&quoted);
    strbuf_destroy(&text);
    return status;
}

bool tail_record_covers(const struct tail_record *record, uint64_t seq)
{
    return seq != 0 && (seq <= record->imported_seq ||
                        (seq >= record->mirrored_first && seq <= record->mirrored_last));
}

static uint64_t larger(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

void tail_record_add_import(struct tail_record *record, uint64_t last_seq, bool is_whole)
{
    record->has_gates = true;
    record->is_imported = record->is_imported || is_whole;
    record->imported_seq = larger(record->imported_seq, last_seq);
}

void tail_record_add_mirrored(struct tail_record *record, uint64_t first_seq, uint64_t last_seq)
{
    if (last_seq >= first_seq) {
        bool is_earlier = record->mirrored_last == 0 || first_seq < record->mirrored_first;
        record->mirrored_first = is_earlier ? first_seq : record->mirrored_first;
        record->mirrored_last = larger(record->mirrored_last, last_seq);
    }
}

uint64_t tail_record_missing(const struct tail_record *record)
{
    uint64_t done = larger(record->after_seq, record->imported_seq);
    uint64_t last = larger(record->after_seq + record->lost_at_least, record->mirrored_last);
    uint64_t first = larger(record->mirrored_first, done + 1);
    uint64_t mirrored = record->mirrored_last >= first ? record->mirrored_last - first + 1 : 0;
    return last > done ? last - done - mirrored : 0;
}

bool tail_record_awaits_import(const struct tail_record *record)
{
    return record->has_gates && !record->is_imported;
}

/*
 * tail_record.c - read and write the record of a deleted origin's unreplicated messages.
 *
 * See:   include/farshore/core/formats/tail_record.h; tests/unit/core/formats/test_tail_record.c
 */
#include "farshore/core/formats/tail_record.h"

#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/hash.h"
#include "farshore/base/text.h"
#include "farshore/core/util/edit.h"

#define RECORD_BYTES 2048
#define SEQ_MOST (UINT64_C(1) << 62) /* so that no sum of two members overflows */

static uint64_t larger(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static uint64_t smaller(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

/* ---- gaps ---- */

void tail_gaps_add(struct tail_gaps *gaps, struct tail_gap gap)
{
    struct tail_gap *rows = gaps->rows;
    if (gap.first > gap.last) {
        return;
    }
    if (gaps->count == TAIL_GAPS_MOST) {
        size_t at = 1;
        for (size_t i = 2; i < gaps->count; i++) {
            at = rows[i].first - rows[i - 1].last < rows[at].first - rows[at - 1].last ? i : at;
        }
        rows[at - 1] = (struct tail_gap){rows[at - 1].first, rows[at].last, true};
        memmove(&rows[at], &rows[at + 1], (--gaps->count - at) * sizeof(*rows));
    }
    rows[gaps->count++] = gap;
}

void tail_gaps_put(const struct tail_gaps *gaps, struct json_out *out)
{
    if (gaps->is_open) {
        json_bool(out, "open_ended", true);
    }
    json_open(out, "gaps", '[');
    for (size_t i = 0; i < gaps->count; i++) {
        json_open(out, NULL, '{');
        json_uint(out, "first", gaps->rows[i].first);
        json_uint(out, "last", gaps->rows[i].last);
        if (gaps->rows[i].is_unknown) {
            json_bool(out, "unknown", true);
        }
        json_close(out, '}');
    }
    json_close(out, ']');
}

bool tail_gaps_read(struct json_span object, struct tail_gaps *out)
{
    uint64_t last = 0;
    *out = (struct tail_gaps){.is_open = json_is_true(object, "open_ended")};
    for (struct json_list list = json_list(object, "gaps"); json_list_next(&list);) {
        const struct tail_gap gap = {json_u64(list.item, "first"), json_u64(list.item, "last"),
                                     json_is_true(list.item, "unknown")};
        if (gap.first <= last || gap.last < gap.first || gap.last >= SEQ_MOST) {
            return false;
        }
        tail_gaps_add(out, gap);
        last = gap.last;
    }
    return true;
}

bool tail_read_range(struct json_span pair, uint64_t *first, uint64_t *last)
{
    struct json_list list = json_list(pair, "");
    return json_list_next(&list) && json_get_u64(list.item, "", first) && json_list_next(&list) &&
           json_get_u64(list.item, "", last);
}

/* ---- replicas ---- */

static uint32_t hash_server(const char *name)
{
    return (uint32_t)hash_finish(hash_text(HASH_SEED, name)) | 1;
}

static uint32_t hash_id(uint64_t id)
{
    return id != 0 ? (uint32_t)(id ^ id >> 32) | 1 : 0;
}

/* A watcher's folder has both names, and an export only the id. */
static void add_replica(struct tail_record *record, struct tail_replica replica)
{
    size_t kept = 0;
    for (size_t i = 0; i < record->read_count; i++) {
        const struct tail_replica other = record->read[i];
        if ((other.id != 0 && other.id == replica.id) ||
            (other.server != 0 && other.server == replica.server)) {
            replica.id = replica.id != 0 ? replica.id : other.id;
            replica.server = replica.server != 0 ? replica.server : other.server;
        } else {
            record->read[kept++] = other;
        }
    }
    record->read_count = kept;
    if (kept < TAIL_REPLICAS_MOST && (replica.id | replica.server) != 0) {
        record->read[record->read_count++] = replica;
    }
}

uint64_t tail_record_add_replicas(struct tail_record *record, struct json_span folders)
{
    struct tail_record exported = {0};
    uint64_t unnamed = 0; /* an older export may be of any replica that was read in another way */
    for (struct json_list list = json_list(folders, ""); json_list_object(&list);) {
        char server[STREAM_NAME_BYTES];
        int64_t written_ns = 0;
        uint64_t id = json_u64(list.item, "id");
        bool is_watched = json_get_text(list.item, "server", server, sizeof(server));
        const struct tail_replica replica = {hash_id(id), is_watched ? hash_server(server) : 0};
        record->replicas = larger(record->replicas, json_u64(list.item, "replicas"));
        if (json_get_time(list.item, "written", &written_ns) && written_ns > record->written_ns) {
            record->written_ns = written_ns;
        }
        if (!json_is_true(list.item, "incomplete") && !json_has(list.item, "read_until")) {
            add_replica(record, replica);
            add_replica(&exported, is_watched ? (struct tail_replica){0} : replica);
            unnamed += !is_watched && id == 0 ? 1 : 0;
        }
    }
    uint64_t count = larger(record->read_count, exported.read_count + unnamed);
    record->is_imported = record->is_imported || (count > 0 && count >= record->replicas);
    return record->is_imported ? larger(count, record->replicas) : count;
}

bool tail_record_has_server(const struct tail_record *record, const char *server)
{
    for (size_t i = 0; i < record->read_count; i++) {
        if (record->read[i].server == hash_server(server)) {
            return true;
        }
    }
    return false;
}

bool tail_record_has_folder(const struct tail_record *record, const char *server, uint64_t id,
                            uint64_t last_seq)
{
    /* The record has one id for each server, whose other folders have the same replica's messages. */
    bool is_read = record->origin_created_ns > 0 && record->gaps.count == 0 &&
                   (record->is_drained || tail_record_has_server(record, server));
    for (size_t i = 0; i < record->read_count && id != 0; i++) {
        is_read = is_read || record->read[i].id == hash_id(id);
    }
    return is_read && record->has_earlier &&
           last_seq <= larger(record->imported_seq, record->after_seq);
}

/* ---- the stored form ---- */

bool tail_record_parse(struct json_span object, struct tail_record *out)
{
    static const struct json_field fields[] = {
        {"after_seq", JSON_AS_U64(struct tail_record, after_seq)},
        {"gap_seq", JSON_AS_U64(struct tail_record, gap_seq)},
        {"given_up_until", JSON_AS_U64(struct tail_record, given_up_until)},
        {"origin_first_seq", JSON_AS_U64(struct tail_record, origin_first_seq)},
        {"mirror_first_seq", JSON_AS_U64(struct tail_record, mirror_first_seq)},
        {"holes", JSON_AS_U64(struct tail_record, holes)},
        {"lost_at_least", JSON_AS_U64(struct tail_record, lost_at_least)},
        {"origin_created", JSON_AS_TIME(struct tail_record, origin_created_ns)},
        {"gates", JSON_AS_BOOL(struct tail_record, has_gates)},
        {"has_earlier", JSON_AS_BOOL(struct tail_record, has_earlier)},
        {"drained", JSON_AS_BOOL(struct tail_record, is_drained)},
        {"reconciled", JSON_AS_BOOL(struct tail_record, is_reconciled)},
        {"imported", JSON_AS_BOOL(struct tail_record, is_imported)},
        {"left_out", JSON_AS_BOOL(struct tail_record, has_left_out)},
        {"imported_seq", JSON_AS_U64(struct tail_record, imported_seq)},
        {"mirrored_first", JSON_AS_U64(struct tail_record, mirrored_first)},
        {"mirrored_last", JSON_AS_U64(struct tail_record, mirrored_last)},
        {"copies_from", JSON_AS_U64(struct tail_record, copies_from)},
        {"replicas", JSON_AS_U64(struct tail_record, replicas)},
        {"written", JSON_AS_TIME(struct tail_record, written_ns)},
        {0}};
    *out = (struct tail_record){0};
    if (json_has(object, "after_seq") && json_decode_strict(object, fields, out) &&
        (out->after_seq | out->lost_at_least | out->imported_seq | out->mirrored_first |
         out->mirrored_last) < SEQ_MOST &&
        tail_gaps_read(object, &out->gaps)) {
        for (struct json_list list = json_list(object, "read"); json_list_object(&list);) {
            add_replica(out, (struct tail_replica){(uint32_t)json_u64(list.item, "id"),
                                                   (uint32_t)json_u64(list.item, "server")});
        }
        return true;
    }
    *out = (struct tail_record){0};
    return false;
}

static bool read_key(struct json_span mirror_config, const char *key, struct tail_record *out)
{
    char text[RECORD_BYTES];
    struct json_span value = json_member(json_get(mirror_config, "metadata"), key);
    bool is_there = json_get_text(value, "", text, sizeof(text));
    return tail_record_parse(json_span_text(is_there ? text : NULL), out);
}

bool tail_record_read(struct json_span mirror_config, struct tail_record *out)
{
    return read_key(mirror_config, TAIL_RECORD_KEY, out);
}

bool tail_record_read_any(struct json_span mirror_config, struct tail_record *out)
{
    if (tail_record_read(mirror_config, out)) {
        return true;
    }
    bool is_late = read_key(mirror_config, TAIL_RECORD_LATE_KEY, out);
    out->is_late = is_late;
    return is_late;
}

static void put_replicas(const struct tail_record *record, struct json_out *json)
{
    json_uint(json, "replicas", record->replicas);
    json_open(json, "read", '[');
    for (size_t i = 0; i < record->read_count; i++) {
        json_open(json, NULL, '{');
        json_uint(json, "id", record->read[i].id);
        json_uint(json, "server", record->read[i].server);
        json_close(json, '}');
    }
    json_close(json, ']');
}

void tail_record_put(const struct tail_record *record, struct strbuf *out)
{
    struct json_out json = json_out_object(out);
    json_uint(&json, "after_seq", record->after_seq);
    json_uint(&json, "lost_at_least", record->lost_at_least);
    if (record->gap_seq > 0) {
        json_uint(&json, "gap_seq", record->gap_seq);
    }
    if (record->given_up_until > 0) {
        json_uint(&json, "given_up_until", record->given_up_until);
    }
    if (record->mirror_first_seq > 0) {
        json_uint(&json, "origin_first_seq", record->origin_first_seq);
        json_uint(&json, "mirror_first_seq", record->mirror_first_seq);
        json_uint(&json, "holes", record->holes);
    }
    if (record->origin_created_ns > 0) {
        json_time(&json, "origin_created", record->origin_created_ns);
    }
    json_bool(&json, "gates", record->has_gates);
    if (record->has_earlier) {
        json_bool(&json, "has_earlier", true);
    }
    if (record->is_drained) {
        json_bool(&json, "drained", true);
    }
    if (record->is_reconciled) {
        json_bool(&json, "reconciled", true);
    }
    if (record->is_imported) {
        json_bool(&json, "imported", true);
    }
    if (record->has_left_out) {
        json_bool(&json, "left_out", true);
    }
    if (record->imported_seq > 0) {
        json_uint(&json, "imported_seq", record->imported_seq);
    }
    if (record->mirrored_last > 0) {
        json_uint(&json, "mirrored_first", record->mirrored_first);
        json_uint(&json, "mirrored_last", record->mirrored_last);
    }
    if (record->copies_from > 0) {
        json_uint(&json, "copies_from", record->copies_from);
    }
    if (record->written_ns > 0) {
        json_time(&json, "written", record->written_ns);
    }
    if (record->gaps.count > 0 || record->gaps.is_open) {
        tail_gaps_put(&record->gaps, &json);
    }
    if (record->replicas > 0) {
        put_replicas(record, &json);
    }
    json_close(&json, '}');
}

enum fs_status tail_record_store(const struct tail_record *record, struct json_span mirror_config,
                                 struct strbuf *out, struct err *err)
{
    TEXT_BUF_IN(text, out->alloc);
    TEXT_BUF_IN(quoted, out->alloc);
    tail_record_put(record, &text);
    strbuf_put_json(&quoted, text.text);
    const struct edit edits[] = {{"_nats.ver", NULL},
                                 {"_nats.level", NULL},
                                 {TAIL_RECORD_KEY, record->is_late ? NULL : quoted.text},
                                 {TAIL_RECORD_LATE_KEY, record->is_late ? quoted.text : NULL}};
    return text.has_failed || quoted.has_failed
               ? err_no_memory(err)
               : edit_metadata(mirror_config.text, mirror_config.length, edits, ARRAY_COUNT(edits),
                               out, err);
}

enum fs_status tail_record_close(struct json_span mirror_config, struct strbuf *out,
                                 struct err *err)
{
    static const struct edit edits[] = {{TAIL_RECORD_KEY, NULL}, {TAIL_RECORD_LATE_KEY, NULL}};
    struct tail_record record;
    if (!tail_record_read_any(mirror_config, &record) || tail_record_state(&record) == TAIL_WHOLE) {
        return edit_metadata(mirror_config.text, mirror_config.length, edits, ARRAY_COUNT(edits),
                             out, err);
    }
    record.is_late = true;
    return tail_record_store(&record, mirror_config, out, err);
}

/* ---- what was read ---- */

uint64_t tail_record_needed_after(const struct tail_record *record)
{
    return record->origin_first_seq > 0 ? smaller(record->origin_first_seq - 1, record->after_seq)
                                        : record->after_seq;
}

void tail_record_note_start(struct tail_record *record, uint64_t first_seq, uint64_t holes)
{
    record->mirror_first_seq =
        first_seq > record->mirror_first_seq ? first_seq : record->mirror_first_seq;
    if (record->origin_first_seq == 0 || record->mirror_first_seq <= record->origin_first_seq) {
        record->origin_first_seq = record->mirror_first_seq = 0;
        return;
    }
    record->holes = holes;
    record->has_earlier = false;
}

bool tail_record_covers(const struct tail_record *record, uint64_t seq)
{
    bool is_imported = seq <= record->imported_seq;
    for (size_t i = 0; i < record->gaps.count; i++) {
        const struct tail_gap *gap = &record->gaps.rows[i];
        is_imported = is_imported && (seq < gap->first || seq > gap->last);
    }
    return seq != 0 &&
           (is_imported || (seq >= record->mirrored_first && seq <= record->mirrored_last));
}

/* The gap at this index; after the last one, all that follows last_seq. */
static struct tail_gap lack_at(const struct tail_gaps *gaps, size_t index, uint64_t last_seq)
{
    return gaps != NULL && index < gaps->count ? gaps->rows[index]
                                               : (struct tail_gap){last_seq + 1, UINT64_MAX, false};
}

void tail_record_add_import(struct tail_record *record, uint64_t last_seq,
                            const struct tail_gaps *gaps)
{
    struct tail_gaps left = {0}, own = {0};
    uint64_t end = larger(record->imported_seq, last_seq);
    for (size_t i = 0; gaps != NULL && i < gaps->count; i++) {
        struct tail_gap gap = gaps->rows[i];
        gap.last = smaller(gap.last, last_seq);
        tail_gaps_add(&own, gap);
    }
    for (size_t i = 0; i <= record->gaps.count; i++) {
        const struct tail_gap a = lack_at(&record->gaps, i, record->imported_seq);
        for (size_t k = 0; k <= own.count; k++) {
            const struct tail_gap b = lack_at(&own, k, last_seq);
            tail_gaps_add(&left,
                          (struct tail_gap){larger(larger(a.first, b.first), record->after_seq + 1),
                                            smaller(smaller(a.last, b.last), end),
                                            a.is_unknown || b.is_unknown});
        }
    }
    record->has_gates = true;
    left.is_open =
        gaps != NULL && gaps->is_open && (record->imported_seq == 0 || record->gaps.is_open);
    record->gaps = left;
    record->imported_seq = end;
}

void tail_record_add_mirrored(struct tail_record *record, uint64_t first_seq, uint64_t last_seq)
{
    if (last_seq >= first_seq) {
        bool is_earlier = record->mirrored_last == 0 || first_seq < record->mirrored_first;
        record->mirrored_first = is_earlier ? first_seq : record->mirrored_first;
        record->mirrored_last = larger(record->mirrored_last, last_seq);
    }
}

/* How many of these sequences the tail mirror did not have. */
static uint64_t count_unmirrored(const struct tail_record *record, uint64_t first, uint64_t last)
{
    uint64_t from = larger(first, record->mirrored_first),
             to = smaller(last, record->mirrored_last);
    return last < first ? 0 : last - first + 1 - (to >= from ? to - from + 1 : 0);
}

static uint64_t count_gaps(const struct tail_record *record, bool is_unknown)
{
    uint64_t count = 0;
    for (size_t i = 0; i < record->gaps.count; i++) {
        const struct tail_gap *gap = &record->gaps.rows[i];
        count +=
            gap->is_unknown == is_unknown ? count_unmirrored(record, gap->first, gap->last) : 0;
    }
    return count;
}

uint64_t tail_record_missing(const struct tail_record *record)
{
    uint64_t done = larger(record->after_seq, record->imported_seq);
    uint64_t last = larger(record->after_seq + record->lost_at_least, record->mirrored_last);
    return count_unmirrored(record, done + 1, last) + count_gaps(record, false);
}

uint64_t tail_record_unknown(const struct tail_record *record)
{
    return count_gaps(record, true);
}

bool tail_record_is_open(const struct tail_record *record)
{
    return record->gaps.is_open && record->mirrored_last == 0;
}

enum tail_state tail_record_state(const struct tail_record *record)
{
    return tail_record_awaits_import(record) ? TAIL_AWAITS_FOLDERS
           : tail_record_missing(record) + tail_record_unknown(record) > 0 ||
                   tail_record_is_open(record)
               ? TAIL_SHORT
               : TAIL_WHOLE;
}

bool tail_record_awaits_import(const struct tail_record *record)
{
    return record->has_gates && !record->is_imported;
}

bool tail_refused_name(const char *stream, char out[STREAM_NAME_BYTES])
{
    size_t length = strlen(TAIL_REFUSED_PREFIX);
    text_copy(out, STREAM_NAME_BYTES, TAIL_REFUSED_PREFIX);
    text_copy(out + length, STREAM_NAME_BYTES - length, stream);
    return length + strlen(stream) < STREAM_NAME_BYTES;
}

bool tail_is_refused_name(const char *name)
{
    return strncmp(name, TAIL_REFUSED_PREFIX, strlen(TAIL_REFUSED_PREFIX)) == 0;
}

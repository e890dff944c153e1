/*
 * entry.c - the index entry behind each frame, written and read.
 *
 * See:   docs/RECORDING.md section 3; tests/unit/record/read/test_recording.c
 */
#include "entry.h"

#include <string.h>

#include "farshore/core/json.h"

uint32_t entry_u32(const unsigned char bytes[4])
{
    return (uint32_t)bytes[0] | (uint32_t)bytes[1] << 8 | (uint32_t)bytes[2] << 16 |
           (uint32_t)bytes[3] << 24;
}

static void put_u32(struct strbuf *out, uint32_t value)
{
    const char bytes[4] = {(char)(value & 255), (char)(value >> 8 & 255), (char)(value >> 16 & 255),
                           (char)(value >> 24)};
    strbuf_put_bytes(out, bytes, sizeof(bytes));
}

static void put_key(struct strbuf *out, const char *key)
{
    strbuf_put(out, ",\"");
    strbuf_put(out, key);
    strbuf_put(out, "\":");
}

static void put_u64(struct strbuf *out, const char *key, uint64_t value)
{
    put_key(out, key);
    strbuf_put_u64(out, value);
}

static void put_i64(struct strbuf *out, const char *key, int64_t value)
{
    put_key(out, key);
    strbuf_put_i64(out, value);
}

static void put_bool(struct strbuf *out, const char *key, bool value)
{
    put_key(out, key);
    strbuf_put(out, value ? "true" : "false");
}

static void put_text(const struct entry *entry, struct strbuf *out)
{
    strbuf_put(out, "{\"frame\":");
    strbuf_put_u64(out, entry->number);
    put_i64(out, "offset", entry->offset);
    put_i64(out, "bytes", entry->bytes);
    put_key(out, "sha256");
    strbuf_put_json(out, entry->sha256);
    put_bool(out, "snapshot", entry->has_snapshot);
    put_u64(out, "snapshot_frame", entry->snapshot_frame);
    if (entry->is_cut) {
        put_bool(out, "cut", true);
    }
    put_u64(out, "first_seq", entry->first_seq);
    put_u64(out, "last_seq", entry->last_seq);
    put_i64(out, "first_mono_ns", entry->first_mono_ns);
    put_i64(out, "last_mono_ns", entry->last_mono_ns);
    put_i64(out, "first_at_ns", entry->first_at_ns);
    put_i64(out, "last_at_ns", entry->last_at_ns);
    put_u64(out, "events", entry->events);
    put_key(out, "incidents");
    strbuf_put_bytes(out, entry->incidents, entry->incidents_bytes);
    put_u64(out, "incidents_more", entry->incidents_more);
    if (entry->summary != NULL) {
        put_key(out, "summary");
        strbuf_put_bytes(out, entry->summary, entry->summary_bytes);
    }
    strbuf_put(out, "}\n");
}

void entry_write(const struct entry *entry, struct strbuf *out)
{
    struct strbuf text;
    strbuf_init(&text, out->alloc);
    put_text(entry, &text);
    put_u32(out, ENTRY_MAGIC);
    put_u32(out, (uint32_t)(text.length + ENTRY_TAIL_BYTES));
    strbuf_put_bytes(out, text.text, text.length);
    put_u32(out, (uint32_t)(ENTRY_HEAD_BYTES + text.length + ENTRY_TAIL_BYTES));
    put_u32(out, ENTRY_END);
    out->has_failed = out->has_failed || text.has_failed;
    strbuf_destroy(&text);
}

/* ---- reading ---- */

static bool read_number(struct json_reader *in, struct entry *out, bool *is_read)
{
    const struct {
        const char *name;
        uint64_t *value;
    } positive[] = {{"frame", &out->number},        {"snapshot_frame", &out->snapshot_frame},
                    {"first_seq", &out->first_seq}, {"last_seq", &out->last_seq},
                    {"events", &out->events},       {"incidents_more", &out->incidents_more}};
    const struct {
        const char *name;
        int64_t *value;
    } any[] = {{"offset", &out->offset},
               {"bytes", &out->bytes},
               {"first_mono_ns", &out->first_mono_ns},
               {"last_mono_ns", &out->last_mono_ns},
               {"first_at_ns", &out->first_at_ns},
               {"last_at_ns", &out->last_at_ns}};
    for (size_t i = 0; i < sizeof(positive) / sizeof(positive[0]); i++) {
        if (json_key_is(in, positive[i].name)) {
            *is_read = json_read_u64(in, positive[i].value);
            return true;
        }
    }
    for (size_t i = 0; i < sizeof(any) / sizeof(any[0]); i++) {
        if (json_key_is(in, any[i].name)) {
            *is_read = json_read_i64(in, any[i].value);
            return true;
        }
    }
    return false;
}

static bool read_other(struct json_reader *in, struct entry *out)
{
    if (json_key_is(in, "sha256")) {
        return json_read_text(in, out->sha256, sizeof(out->sha256));
    }
    if (json_key_is(in, "snapshot")) {
        return json_read_bool(in, &out->has_snapshot);
    }
    if (json_key_is(in, "cut")) {
        return json_read_bool(in, &out->is_cut);
    }
    if (json_key_is(in, "incidents")) {
        return json_read_raw(in, &out->incidents, &out->incidents_bytes);
    }
    if (json_key_is(in, "summary")) {
        return json_read_raw(in, &out->summary, &out->summary_bytes);
    }
    return json_skip(in);
}

bool entry_read(const char *text, size_t length, struct entry *out)
{
    struct json_reader in;
    bool is_good = true;
    memset(out, 0, sizeof(*out));
    out->bytes = -1;
    json_begin(&in, text, length);
    if (json_next(&in) != JSON_OBJECT) {
        return false;
    }
    while (is_good && json_key(&in)) {
        bool is_read = false;
        is_good = read_number(&in, out, &is_read) ? is_read : read_other(&in, out);
    }
    return is_good && !in.has_failed && out->bytes > 0 && out->offset >= 0;
}

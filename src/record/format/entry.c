/*
 * entry.c - write and read the index entry that follows each frame.
 *
 * See:   docs/develop/stored-formats.md "Recording"; tests/unit/record/read/test_recording.c
 */
#include "entry.h"

#include "farshore/core/util/json_out.h"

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

static void put_text(const struct entry *entry, struct strbuf *text)
{
    struct json_out out = json_out_object(text);
    json_uint(&out, "frame", entry->number);
    json_int(&out, "offset", entry->offset);
    json_int(&out, "bytes", entry->bytes);
    json_text(&out, "sha256", entry->sha256);
    json_bool(&out, "snapshot", entry->has_snapshot);
    json_uint(&out, "snapshot_frame", entry->snapshot_frame);
    if (entry->is_cut) {
        json_bool(&out, "cut", true);
    }
    json_uint(&out, "first_seq", entry->first_seq);
    json_uint(&out, "last_seq", entry->last_seq);
    json_int(&out, "first_mono_ns", entry->first_mono_ns);
    json_int(&out, "last_mono_ns", entry->last_mono_ns);
    json_int(&out, "first_at_ns", entry->first_at_ns);
    json_int(&out, "last_at_ns", entry->last_at_ns);
    json_uint(&out, "events", entry->events);
    json_raw_span(&out, "incidents", entry->incidents);
    json_uint(&out, "incidents_more", entry->incidents_more);
    if (entry->summary.text != NULL) {
        json_raw_span(&out, "summary", entry->summary);
    }
    json_close(&out, '}');
    strbuf_put_char(text, '\n');
}

void entry_write(const struct entry *entry, struct strbuf *out)
{
    TEXT_BUF_IN(text, out->alloc);
    put_text(entry, &text);
    put_u32(out, ENTRY_MAGIC);
    put_u32(out, (uint32_t)(text.length + ENTRY_TAIL_BYTES));
    strbuf_put_bytes(out, text.text, text.length);
    put_u32(out, (uint32_t)(ENTRY_HEAD_BYTES + text.length + ENTRY_TAIL_BYTES));
    put_u32(out, ENTRY_END);
    out->has_failed = out->has_failed || text.has_failed;
}

/* ---- reading ---- */

static const struct json_field entry_fields[] = {
    {"frame", JSON_AS_U64(struct entry, number)},
    {"offset", JSON_AS_I64(struct entry, offset)},
    {"bytes", JSON_AS_I64(struct entry, bytes)},
    {"sha256", JSON_AS_TEXT(struct entry, sha256)},
    {"snapshot", JSON_AS_BOOL(struct entry, has_snapshot)},
    {"snapshot_frame", JSON_AS_U64(struct entry, snapshot_frame)},
    {"cut", JSON_AS_BOOL(struct entry, is_cut)},
    {"first_seq", JSON_AS_U64(struct entry, first_seq)},
    {"last_seq", JSON_AS_U64(struct entry, last_seq)},
    {"first_mono_ns", JSON_AS_I64(struct entry, first_mono_ns)},
    {"last_mono_ns", JSON_AS_I64(struct entry, last_mono_ns)},
    {"first_at_ns", JSON_AS_I64(struct entry, first_at_ns)},
    {"last_at_ns", JSON_AS_I64(struct entry, last_at_ns)},
    {"events", JSON_AS_U64(struct entry, events)},
    {"incidents", JSON_AS_SPAN(struct entry, incidents)},
    {"incidents_more", JSON_AS_U64(struct entry, incidents_more)},
    {"summary", JSON_AS_SPAN(struct entry, summary)},
    {0},
};

bool entry_read(const char *text, size_t length, struct entry *out)
{
    *out = (struct entry){.bytes = -1};
    return json_decode_strict(json_span(text, length), entry_fields, out) && out->bytes > 0 &&
           out->offset >= 0;
}

static const struct json_field incident_fields[] = {
    {"seq", JSON_AS_U64(struct entry_incident, seq)},
    {"mono_ns", JSON_AS_I64(struct entry_incident, mono_ns)},
    {"at_ns", JSON_AS_I64(struct entry_incident, at_ns)},
    {"type", JSON_AS_TEXT(struct entry_incident, type)},
    {"kind", JSON_AS_TEXT(struct entry_incident, kind)},
    {"text", JSON_AS_TEXT(struct entry_incident, text)},
    {0},
};

bool entry_read_incident(struct json_span object, struct entry_incident *out)
{
    *out = (struct entry_incident){0};
    return json_decode(object, incident_fields, out);
}

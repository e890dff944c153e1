/*
 * delta_write.c - events to lines that leave out what has not changed.
 *
 * How:   changed fields become members, and numbers that changed by whole steps become deltas
 *        ("moves"). An event without members joins the run of its type.
 * Rules: a line of members always has the type, keys and reporter, so it is readable on its own.
 * See:   docs/develop/stored-formats.md "Recording"; tests/unit/core/codec/test_event_delta.c
 */
#include <stdckdint.h>
#include <string.h>

#include "delta_impl.h"
#include "farshore/core/events/event_delta.h"

#define AFTER_MOST_MS 1000000
#define RUN_BYTES 65536 /* maximum length of a run */

struct draft {
    struct delta_pair pair;
    uint64_t members; /* one bit a field that must be written */
    bool has_seq, has_mono, has_at;
    int64_t after_ms;            /* since the event before; 0 with has_mono */
    int64_t moves[DELTA_FIELDS]; /* in steps, of the fields that have them */
    size_t move_count;           /* up to the last that is not 0 */
};

/* The field's change since the record, in steps. False if it cannot be expressed in steps. */
static bool steps_between(const struct delta_record *record, const struct event *event,
                          const struct event_info *info, size_t field, int64_t *out)
{
    const struct event_field *row = &info->fields[field];
    int64_t now = 0;
    int64_t apart = 0;
    if (record == NULL || row->step == 0 || (record->unkept >> field & 1) != 0) {
        return false;
    }
    int64_t before = (int64_t)delta_expected(record, row, event->mono_ns);
    memcpy(&now, (const char *)event + row->offset, sizeof(now));
    bool is_far = row->kind == FIELD_U64 && (before < 0) != (now < 0);
    if (is_far || ckd_sub(&apart, now, before) || apart % row->step != 0) {
        return false;
    }
    *out = apart / row->step;
    return true;
}

static void draft_stamps(const struct event_delta *delta, const struct event *event,
                         struct draft *draft)
{
    uint64_t passed_ns = (uint64_t)event->mono_ns - (uint64_t)delta->mono_ns;
    bool is_after = passed_ns % DELTA_MS == 0 && passed_ns / DELTA_MS <= AFTER_MOST_MS;
    draft->has_seq = !delta->has_stamps || event->seq != delta->seq + 1;
    draft->has_mono = !delta->has_stamps || !is_after;
    draft->has_at = !delta->has_stamps || delta_apart(event->at_ns, event->mono_ns) !=
                                              delta_apart(delta->at_ns, delta->mono_ns);
    draft->after_ms = draft->has_mono ? 0 : (int64_t)(passed_ns / DELTA_MS);
}

static void draft_event(const struct event_delta *delta, const struct event *event,
                        struct draft *draft)
{
    const struct event_info *info = event_info(event->type);
    size_t count = 0;
    draft->pair = delta_find(delta, event);
    draft_stamps(delta, event, draft);
    for (size_t i = 0; i < info->field_count; i++) {
        const struct event_field *field = &info->fields[i];
        const struct delta_record *record = delta_record_of(&draft->pair, field);
        bool is_key = field->part == FIELD_KEY || field->part == FIELD_TELLER;
        bool agrees = !is_key && !field->is_clock && record != NULL &&
                      delta_record_agrees(record, event, info, i);
        bool is_implied = agrees || (is_key && draft->pair.own != NULL) ||
                          steps_between(record, event, info, i, &draft->moves[count]);
        draft->pair.agreed |= agrees ? UINT64_C(1) << i : 0;
        draft->members |= is_implied ? 0 : UINT64_C(1) << i;
        count += field->step != 0 ? 1 : 0;
    }
    while (count > 0 && draft->moves[count - 1] == 0) {
        count--;
    }
    draft->move_count = count;
}

static void put_moves(struct strbuf *out, const struct draft *draft)
{
    for (size_t i = 0; i < draft->move_count; i++) {
        strbuf_put_char(out, i > 0 ? ',' : '[');
        strbuf_put_i64(out, draft->moves[i]);
    }
    strbuf_put_char(out, ']');
}

/* ---- a line of members ---- */

static void put_members(const struct event *event, const struct draft *draft, struct strbuf *out)
{
    const struct event_info *info = event_info(event->type);
    strbuf_put(out, "{\"type\":\"");
    strbuf_put(out, info->name);
    strbuf_put_char(out, '"');
    if (draft->has_seq) {
        codec_put_key(out, "seq");
        strbuf_put_u64(out, event->seq);
    }
    if (draft->has_mono) {
        codec_put_key(out, "mono_ns");
        strbuf_put_i64(out, event->mono_ns);
    }
    if (draft->after_ms > 0) {
        codec_put_key(out, "after_ms");
        strbuf_put_i64(out, draft->after_ms);
    }
    if (draft->has_at) {
        codec_put_key(out, "at_ns");
        strbuf_put_i64(out, event->at_ns);
    }
    for (size_t i = 0; i < info->field_count; i++) {
        const struct event_field *field = &info->fields[i];
        bool is_key = field->part == FIELD_KEY || field->part == FIELD_TELLER;
        if (is_key || (draft->members >> i & 1) != 0) {
            codec_put_field(out, event, field);
        }
    }
    if (draft->move_count > 0) {
        codec_put_key(out, "by");
        put_moves(out, draft);
    }
    strbuf_put(out, "}\n");
}

/* ---- a run ---- */

static bool is_of_run(const struct draft *draft)
{
    return draft->pair.own != NULL && draft->pair.own->number != 0 && draft->members == 0 &&
           !draft->has_seq && !draft->has_mono && !draft->has_at;
}

/* Begin an element of the run. */
static struct strbuf *begin_element(struct strbuf *run)
{
    if (run->text[run->length - 1] != '[') {
        strbuf_put_char(run, ',');
    }
    return run;
}

static void put_in_run(struct event_delta *delta, const struct event *event,
                       const struct draft *draft, struct strbuf *lines)
{
    struct strbuf *run = &delta->run;
    bool is_expected = delta->last != NULL && delta->last->next == draft->pair.own;
    if (run->length > 0 && (delta->run_type != event->type || run->length > RUN_BYTES)) {
        event_delta_end(delta, lines);
    }
    if (run->length == 0) {
        strbuf_put(run, "{\"type\":\"");
        strbuf_put(run, event_info(event->type)->name);
        strbuf_put(run, "\",\"of\":[");
        delta->run_type = event->type;
    }
    if (draft->after_ms > 0) {
        strbuf_put_i64(begin_element(run), -draft->after_ms);
    }
    if (!is_expected) {
        strbuf_put_u64(begin_element(run), draft->pair.own->number);
    }
    begin_element(run);
    if (draft->move_count > 0) {
        put_moves(run, draft);
    } else {
        strbuf_put_char(run, '0');
    }
}

void event_delta_end(struct event_delta *delta, struct strbuf *lines)
{
    if (delta->run.length > 0) {
        strbuf_put_bytes(lines, delta->run.text, delta->run.length);
        strbuf_put(lines, "]}\n");
        lines->has_failed = lines->has_failed || delta->run.has_failed;
        strbuf_reset(&delta->run);
    }
}

void event_delta_write(struct event_delta *delta, const struct event *event, struct strbuf *lines)
{
    struct draft draft = {.members = 0};
    draft_event(delta, event, &draft);
    if (is_of_run(&draft)) {
        put_in_run(delta, event, &draft, lines);
    } else {
        event_delta_end(delta, lines);
        put_members(event, &draft, lines);
    }
    if (delta_store(delta, event, &draft.pair) != ST_OK) {
        lines->has_failed = true; /* a reader would number kinds that we do not have */
    }
}

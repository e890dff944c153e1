/*
 * snapshot_write.c - a model as JSON lines.
 *
 * How:   walks the tables of all sources; nothing here knows a row.
 * See:   farshore/core/events/snapshot.h; snapshot_read.c
 */
#include "farshore/core/events/snapshot.h"

#include <string.h>

#include "farshore/base/number.h"
#include "farshore/core/problems/problem.h"
#include "source.h"

static void put_number(struct strbuf *out, const struct state_field *field, const char *at)
{
    int64_t number = state_number(field->kind, at);
    bool is_none = (field->kind == STATE_ROW && number == ROW_NONE) ||
                   (field->kind == STATE_TIME && number == NEVER);
    if (is_none) {
        strbuf_put(out, "null");
    } else if (field->kind == STATE_BOOL) {
        strbuf_put(out, number != 0 ? "true" : "false");
    } else if (field->kind == STATE_WORD) {
        strbuf_put_json(out, name_of(field->names, (unsigned)number));
    } else if (field->kind == STATE_U64) {
        strbuf_put_u64(out, (uint64_t)number);
    } else {
        strbuf_put_i64(out, number);
    }
}

static void put_chars(struct strbuf *out, const struct state_field *field, const char *at)
{
    char text[PROBLEM_TEXT_BYTES + 1]; /* the longest such column */
    size_t length = strnlen(at, field->count);
    length = length < sizeof(text) ? length : sizeof(text) - 1;
    memcpy(text, at, length);
    text[length] = '\0';
    strbuf_put_json(out, text);
}

/* [breaks, time, sequence, then steps of both]. Histories are most of a snapshot, so each is one append. */
static void put_history(struct strbuf *out, const struct history *history)
{
    char text[(2 * HISTORY_SAMPLES + 1) * (NUMBER_TEXT_BYTES + 1)];
    text[0] = '[';
    size_t used = 1 + number_print_u64(text + 1, history->breaks);
    int64_t mono_ns = 0;
    uint64_t seq = 0;
    for (uint16_t i = 0; i < history->count && i < HISTORY_SAMPLES; i++) {
        const struct history_sample *sample = &history->samples[i];
        text[used++] = ',';
        used += number_print_i64(text + used, sample->mono_ns - mono_ns);
        text[used++] = ',';
        used += number_print_u64(text + used, sample->seq - seq);
        mono_ns = sample->mono_ns;
        seq = sample->seq;
    }
    text[used++] = ']';
    strbuf_put_bytes(out, text, used);
}

/* The same for the trends, which are arrays of STATE_NUMBER. */
static void put_numbers(struct strbuf *out, const uint32_t *numbers, size_t count)
{
    char text[512];
    size_t used = 0;
    for (size_t i = 0; i < count; i++) {
        text[used++] = i == 0 ? '[' : ',';
        used += number_print_u64(text + used, numbers[i]);
        if (i + 1 == count || used + NUMBER_TEXT_BYTES >= sizeof(text)) {
            strbuf_put_bytes(out, text, used);
            used = 0;
        }
    }
    strbuf_put_char(out, ']');
}

static void put_field(struct strbuf *out, const struct state_field *field, const char *at)
{
    strbuf_put(out, ",\"");
    strbuf_put(out, field->name);
    strbuf_put(out, "\":");
    if (field->kind == STATE_TEXT || field->kind == STATE_RAW) {
        strbuf_put_json(out, state_text(at));
    } else if (field->kind == STATE_CHARS) {
        put_chars(out, field, at);
    } else if (field->kind == STATE_HISTORY) {
        put_history(out, (const void *)at);
    } else if (field->count == 1) {
        put_number(out, field, at);
    } else if (field->kind == STATE_NUMBER) {
        put_numbers(out, (const void *)at, field->count);
    } else {
        for (size_t i = 0; i < field->count; i++) {
            strbuf_put_char(out, i == 0 ? '[' : ',');
            put_number(out, field, at + i * state_element_bytes(field->kind));
        }
        strbuf_put_char(out, ']');
    }
}

static bool put_row(void *context, const struct state_table *table, uint32_t parent, uint32_t row,
                    const void *bytes)
{
    struct strbuf *out = context;
    strbuf_put(out, "{\"type\":\"state\",\"of\":\"");
    strbuf_put(out, table->name);
    strbuf_put_char(out, '"');
    if (!state_grows(table)) {
        strbuf_put(out, ",\"row\":"); /* of tables that do not grow */
        strbuf_put_u64(out, row);
    }
    if (parent != 0) {
        strbuf_put(out, ",\"in\":");
        strbuf_put_u64(out, parent);
    }
    for (size_t i = 0; i < table->field_count; i++) {
        const char *at = (const char *)bytes + table->fields[i].offset;
        if (!state_is_default(&table->fields[i], at)) {
            put_field(out, &table->fields[i], at);
        }
    }
    strbuf_put(out, "}\n");
    return !out->has_failed;
}

void snapshot_write(const struct model *model, struct strbuf *out)
{
    for (uint32_t id = 0; sources_table(id) != NULL; id++) {
        state_walk(model, sources_table(id), put_row, out);
    }
}

/*
 * snapshot_read.c - read JSON lines into a model.
 *
 * Why:   recordings are untrusted input.
 * How:   each line appends one row to its table, which is indexed at once. References to other rows
 *        are checked at the end.
 * Rules: row numbers are below their table's count, sums of times cannot overflow, enums and small
 *        numbers are in range, and chains of rows end.
 * See:   farshore/core/events/snapshot.h; tests/fuzz/fuzz_core_model.c
 */
#include "farshore/core/events/snapshot.h"

#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/problems/problem.h"
#include "farshore/core/util/json.h"
#include "farshore/core/util/wide.h"
#include "source.h"

/* Times are clamped so that their sums cannot overflow. */
static bool take_signed(const struct json_reader *in, enum json_token token,
                        const struct state_field *field, char *at)
{
    int64_t number = NEVER;
    bool is_time = field->kind == STATE_TIME;
    if (!(is_time && token == JSON_NULL)) {
        if (token != JSON_NUMBER || !json_token_i64(in, &number)) {
            return false;
        }
        number = is_time ? wide_clamp(number, -MONO_MAX_NS, MONO_MAX_NS) : number;
    }
    memcpy(at, &number, sizeof(number));
    return true;
}

static bool take_positive(const struct json_reader *in, enum json_token token,
                          const struct state_field *field, char *at)
{
    uint64_t number = ROW_NONE;
    bool is_row = field->kind == STATE_ROW;
    if (!(is_row && token == JSON_NULL) &&
        (token != JSON_NUMBER || !json_token_u64(in, &number) || (is_row && number == ROW_NONE))) {
        return false;
    }
    if (field->kind == STATE_U64) {
        memcpy(at, &number, sizeof(number));
        return true;
    }
    if (number > UINT32_MAX || (!is_row && field->limit != 0 && number >= field->limit)) {
        return false;
    }
    uint32_t small = (uint32_t)number;
    uint8_t byte = (uint8_t)number;
    memcpy(at, field->kind == STATE_BYTE ? (const void *)&byte : &small,
           state_element_bytes(field->kind));
    return true;
}

static bool take_word(const struct json_reader *in, enum json_token token,
                      const struct state_field *field, char *at)
{
    char word[64];
    unsigned value = 0;
    if (token != JSON_STRING || json_token_text(in, word, sizeof(word)) >= sizeof(word) ||
        !name_value(field->names, word, &value)) {
        return false;
    }
    memcpy(at, &value, sizeof(value));
    return true;
}

static bool take_element(const struct json_reader *in, enum json_token token,
                         const struct state_field *field, char *at)
{
    bool is_true = token == JSON_TRUE;
    if (field->kind == STATE_BOOL) {
        memcpy(at, &is_true, sizeof(is_true));
        return is_true || token == JSON_FALSE;
    }
    if (field->kind == STATE_WORD) {
        return take_word(in, token, field, at);
    }
    return field->kind == STATE_TIME || field->kind == STATE_I64
               ? take_signed(in, token, field, at)
               : take_positive(in, token, field, at);
}

static bool take_array(struct json_reader *in, const struct state_field *field, char *at)
{
    enum json_token token;
    size_t count = 0;
    if (!json_enter_array(in)) {
        return false;
    }
    bool is_good = true;
    while (json_element(in, &token)) {
        is_good = is_good && count < field->count &&
                  take_element(in, token, field, at + count * state_element_bytes(field->kind));
        count++;
        if (!json_skip_rest(in, token)) {
            return false;
        }
    }
    return is_good && count == field->count;
}

static bool take_text(struct model *model, struct json_reader *in, const struct state_field *field,
                      char *at)
{
    char *slot = NULL;
    size_t bytes = in->length - in->at + 1; /* cleaning may lengthen: \xNN for a byte */
    bytes = bytes < RAW_MAX_BYTES ? bytes * 4 : (size_t)RAW_MAX_BYTES * 4;
    char *text = alloc_zeroed(model->alloc, bytes, 1);
    bool is_good = text != NULL && json_read_text(in, text, bytes);
    memcpy(&slot, at, sizeof(slot));
    if (is_good && field->kind == STATE_RAW) {
        model_set_raw(model, &slot, text);
    } else if (is_good) {
        model_set_text(model, &slot, text);
    }
    memcpy(at, &slot, sizeof(slot));
    alloc_release(model->alloc, text, bytes);
    return is_good && slot != NULL;
}

static bool take_chars(struct json_reader *in, const struct state_field *field, char *at)
{
    char text[PROBLEM_TEXT_BYTES + 1]; /* the longest such column */
    if (!json_read_text(in, text, sizeof(text))) {
        return false;
    }
    size_t length = strlen(text);
    memcpy(at, text, length < field->count ? length : field->count);
    return true;
}

static bool add_sample(struct model *model, struct history *history, int64_t mono_ns, uint64_t seq)
{
    if (history->count == HISTORY_SAMPLES) {
        return false;
    }
    uint32_t capacity = history->capacity;
    if (!model_make_room(model, (void **)&history->samples, history->count, &capacity,
                         sizeof(*history->samples))) {
        return false;
    }
    history->capacity = (uint16_t)capacity;
    history->samples[history->count++] = (struct history_sample){.mono_ns = mono_ns, .seq = seq};
    return true;
}

/* Times and sequences never fall. */
static bool take_samples(struct model *model, struct json_reader *in, struct history *history)
{
    enum json_token token;
    int64_t mono_ns = 0;
    uint64_t seq = 0;
    bool is_good = true;
    for (size_t i = 0; json_element(in, &token); i++) {
        int64_t step_ns = 0;
        uint64_t step = 0;
        if (i == 0) {
            is_good = json_token_u64(in, &history->breaks);
        } else if (i % 2 == 1) {
            is_good = is_good && json_token_i64(in, &step_ns) && step_ns <= MONO_MAX_NS &&
                      step_ns >= (i == 1 ? -MONO_MAX_NS : 0);
            mono_ns = is_good ? wide_clamp(mono_ns + step_ns, -MONO_MAX_NS, MONO_MAX_NS) : mono_ns;
        } else {
            is_good = is_good && json_token_u64(in, &step) && step <= UINT64_MAX - seq;
            seq += is_good ? step : 0;
            is_good = is_good && add_sample(model, history, mono_ns, seq);
        }
        if (!json_skip_rest(in, token)) {
            return false;
        }
    }
    return is_good && !in->has_failed;
}

static bool take_field(struct model *model, struct json_reader *in, const struct state_field *field,
                       char *row)
{
    char *at = row + field->offset;
    if (field->kind == STATE_TEXT || field->kind == STATE_RAW) {
        return take_text(model, in, field, at);
    }
    if (field->kind == STATE_CHARS) {
        return take_chars(in, field, at);
    }
    if (field->kind == STATE_HISTORY) {
        struct history *history = (void *)at;
        return history->count == 0 && json_enter_array(in) && take_samples(model, in, history);
    }
    if (field->count > 1) {
        return take_array(in, field, at);
    }
    enum json_token token = json_next(in);
    bool is_good = take_element(in, token, field, at);
    return json_skip_rest(in, token) && is_good;
}

static const struct state_field *find_field(const struct json_reader *in,
                                            const struct state_table *table)
{
    for (size_t i = 0; i < table->field_count; i++) {
        if (json_key_is(in, table->fields[i].name)) {
            return &table->fields[i];
        }
    }
    return NULL;
}

/* The table and row that a line describes. */
struct row_address {
    char table[32];
    uint64_t row, parent;
};

static bool read_address(const char *line, size_t length, struct row_address *out)
{
    struct json_reader in;
    memset(out, 0, sizeof(*out));
    json_begin(&in, line, length);
    if (json_next(&in) != JSON_OBJECT) {
        return false;
    }
    while (json_key(&in)) {
        if (json_key_is(&in, "of")) {
            json_read_text(&in, out->table, sizeof(out->table));
        } else if (json_key_is(&in, "row")) {
            json_read_u64(&in, &out->row);
        } else if (json_key_is(&in, "in")) {
            json_read_u64(&in, &out->parent);
        } else {
            json_skip(&in);
        }
    }
    return !in.has_failed && json_next(&in) == JSON_END;
}

static const struct state_table *table_of(const char *name)
{
    const struct state_table *table = sources_table(0);
    while (table != NULL && !text_equal(table->name, name)) {
        table = sources_table(table->id + 1);
    }
    return table;
}

/* The row to fill: a new one, or an existing one of a fixed table. */
static enum fs_status open_row(struct model *model, const struct state_table *table,
                               const struct row_address *row_address, char **row, struct err *err)
{
    if (row_address->parent >= state_parents(model, table)) {
        return err_set(err, ST_INVALID, "snapshot table %s: no such parent row", table->name);
    }
    uint32_t parent = (uint32_t)row_address->parent;
    if (!state_grows(table)) {
        if (row_address->row >= state_count(model, table, parent)) {
            return err_set(err, ST_INVALID, "snapshot table %s: no such row", table->name);
        }
        *row = state_row(model, table, parent, (uint32_t)row_address->row);
        state_clear_row(model, table, *row); /* what the line leaves out is 0 */
        return ST_OK;
    }
    *row = state_add(model, table, parent);
    return *row != NULL
               ? ST_OK
               : err_set(err, ST_FULL, "snapshot table %s: more rows than the limits allow",
                         table->name);
}

static enum fs_status fill_row(struct model *model, const struct state_table *table,
                               const char *line, size_t length, char *row, struct err *err)
{
    struct json_reader in;
    json_begin(&in, line, length);
    json_next(&in);
    while (json_key(&in)) {
        const struct state_field *field = find_field(&in, table);
        if (field == NULL) {
            json_skip(&in);
        } else if (!take_field(model, &in, field, row)) {
            return err_set(err, ST_INVALID, "snapshot table %s: %s has an invalid value",
                           table->name, field->name);
        }
    }
    return ST_OK;
}

enum fs_status snapshot_read_line(struct model *model, const char *line, size_t length,
                                  struct err *err)
{
    struct row_address row_address;
    char *row = NULL;
    if (!read_address(line, length, &row_address)) {
        return err_set(err, ST_INVALID, "a snapshot line is not a JSON object");
    }
    const struct state_table *table = table_of(row_address.table);
    if (table == NULL) {
        return ST_OK;
    }
    TRY(open_row(model, table, &row_address, &row, err));
    if (row == NULL) {
        return ST_OK;
    }
    enum fs_status status = fill_row(model, table, line, length, row, err);
    /* Adopt a rejected row too, so that its strings have exactly one owner. */
    bool is_adopted = table->adopt == NULL || table->adopt(model, state_count(model, table, 0) - 1);
    TRY(status);
    if (!is_adopted) {
        return err_set(err, ST_INVALID, "snapshot table %s: a row is unnamed or duplicated",
                       table->name);
    }
    return ST_OK;
}

static bool are_references_good(void *context, const struct state_table *table, uint32_t, uint32_t,
                                const void *bytes)
{
    for (size_t i = 0; i < table->field_count; i++) {
        const struct state_field *field = &table->fields[i];
        if (field->kind != STATE_ROW) {
            continue;
        }
        int64_t number = state_number(STATE_ROW, (const char *)bytes + field->offset);
        /* A row that is free or gone has 0 for what it does not refer to. */
        if (number != ROW_NONE && number != 0 && number >= state_count(context, field->target, 0)) {
            return false;
        }
    }
    return true;
}

/* Check the invariants that events preserve, so that no other file has to validate a row number. */
static bool is_consistent(struct model *model)
{
    for (uint32_t id = 0; sources_table(id) != NULL; id++) {
        if (!state_walk(model, sources_table(id), are_references_good, model)) {
            return false;
        }
    }
    for (const struct source *const *source = sources; *source != NULL; source++) {
        if ((*source)->check != NULL && !(*source)->check(model)) {
            return false;
        }
    }
    for (const struct source *const *source = sources; *source != NULL; source++) {
        if ((*source)->derive != NULL) {
            (*source)->derive(model);
        }
    }
    return true;
}

enum fs_status snapshot_read_end(struct model *model, struct err *err)
{
    model->transition_floor = model->transition_count;
    return is_consistent(model) ? ST_OK
                                : err_set(err, ST_INVALID, "the snapshot refers to missing rows");
}

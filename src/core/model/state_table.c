/*
 * state_table.c - count, find, add, walk and free the rows of any table by its description.
 */
#include "state_table.h"

#include <string.h>

#include "model_impl.h"

/* A member of the model, or of the parent row, that holds the table's array. */
static void *owner_member(struct model *model, const struct state_table *table, uint32_t parent,
                          size_t offset)
{
    char *owner =
        table->parent != NULL ? state_row(model, table->parent, 0, parent) : (void *)model;
    return owner + offset;
}

/* For functions that only read through the rows that they find. */
static struct model *unconst(const struct model *model)
{
    return (struct model *)(uintptr_t)model;
}

uint32_t state_parents(const struct model *model, const struct state_table *table)
{
    if (table->parent_count != 0) {
        return table->parent_count;
    }
    return table->parent != NULL ? state_count(model, table->parent, 0) : 1;
}

uint32_t state_count(const struct model *model, const struct state_table *table, uint32_t parent)
{
    if (!table->is_array) {
        return table->count(model, parent);
    }
    return *(const uint32_t *)owner_member(unconst(model), table, parent, table->count_at);
}

void *state_row(struct model *model, const struct state_table *table, uint32_t parent, uint32_t row)
{
    if (table->row != NULL) {
        return table->row(model, parent, row);
    }
    char *rows = NULL;
    memcpy(&rows, owner_member(model, table, parent, table->rows_at), sizeof(rows));
    return rows + row * table->row_bytes;
}

bool state_grows(const struct state_table *table)
{
    return table->is_array || table->add != NULL;
}

void *state_add(struct model *model, const struct state_table *table, uint32_t parent)
{
    if (table->add != NULL) {
        return table->add(model, parent);
    }
    uint32_t most = table->most;
    if (table->most_at != 0) {
        memcpy(&most, (const char *)model + table->most_at, sizeof(most));
    }
    uint32_t *count = owner_member(model, table, parent, table->count_at);
    if (*count >= most ||
        !model_make_room(model, owner_member(model, table, parent, table->rows_at), *count,
                         owner_member(model, table, parent, table->capacity_at),
                         table->row_bytes)) {
        return NULL;
    }
    return memset(state_row(model, table, parent, (*count)++), 0, table->row_bytes);
}

void state_clear_row(struct model *model, const struct state_table *table, void *row)
{
    for (size_t i = 0; i < table->field_count; i++) {
        const struct state_field *field = &table->fields[i];
        void *at = (char *)row + field->offset;
        if (field->kind == STATE_TEXT) {
            model_free_text(model, at);
        } else if (field->kind == STATE_RAW) {
            model_set_raw(model, at, NULL);
        } else if (field->kind == STATE_HISTORY) {
            history_destroy(at, model->alloc);
        }
        memset(at, 0, field->count * state_element_bytes(field->kind));
    }
}

void state_free(struct model *model, const struct state_table *table)
{
    for (uint32_t parent = 0; parent < state_parents(model, table); parent++) {
        for (uint32_t row = 0; row < state_count(model, table, parent); row++) {
            state_clear_row(model, table, state_row(model, table, parent, row));
        }
        if (table->is_array) {
            const uint32_t *capacity = owner_member(model, table, parent, table->capacity_at);
            void *rows = NULL;
            memcpy(&rows, owner_member(model, table, parent, table->rows_at), sizeof(rows));
            alloc_release(model->alloc, rows, *capacity * table->row_bytes);
        }
    }
}

bool state_walk(const struct model *model, const struct state_table *table, state_visit *visit,
                void *context)
{
    for (uint32_t parent = 0; parent < state_parents(model, table); parent++) {
        uint32_t count = state_count(model, table, parent);
        for (uint32_t row = 0; row < count; row++) {
            if (!visit(context, table, parent, row,
                       state_row(unconst(model), table, parent, row))) {
                return false;
            }
        }
    }
    return true;
}

static const size_t element_bytes[] = {
    [STATE_BOOL] = sizeof(bool),       [STATE_BYTE] = sizeof(uint8_t),
    [STATE_NUMBER] = sizeof(uint32_t), [STATE_ROW] = sizeof(uint32_t),
    [STATE_I64] = sizeof(int64_t),     [STATE_TIME] = sizeof(int64_t),
    [STATE_U64] = sizeof(uint64_t),    [STATE_WORD] = sizeof(unsigned),
    [STATE_TEXT] = sizeof(char *),     [STATE_RAW] = sizeof(char *),
    [STATE_CHARS] = sizeof(char),      [STATE_HISTORY] = sizeof(struct history),
};

size_t state_element_bytes(enum state_kind kind)
{
    return element_bytes[kind];
}

int64_t state_number(enum state_kind kind, const void *at)
{
    uint32_t number = 0;
    int64_t wide = 0;
    if (element_bytes[kind] == sizeof(wide)) {
        memcpy(&wide, at, sizeof(wide));
        return wide;
    }
    if (kind == STATE_BOOL || kind == STATE_BYTE || kind == STATE_CHARS) {
        return *(const uint8_t *)at;
    }
    memcpy(&number, at, sizeof(number));
    return number;
}

const char *state_text(const void *at)
{
    const char *text = NULL;
    memcpy(&text, at, sizeof(text));
    return text;
}

bool state_is_default(const struct state_field *field, const char *at)
{
    if (field->kind == STATE_TEXT || field->kind == STATE_RAW) {
        return state_text(at) == NULL;
    }
    if (field->kind == STATE_CHARS) {
        return at[0] == '\0';
    }
    if (field->kind == STATE_HISTORY) {
        return ((const struct history *)(const void *)at)->count == 0;
    }
    size_t bytes = state_element_bytes(field->kind);
    for (size_t i = 0; i < field->count; i++) {
        if (state_number(field->kind, at + i * bytes) != 0) {
            return false;
        }
    }
    return true;
}

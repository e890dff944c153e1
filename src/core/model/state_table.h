/*
 * state_table.h - a table of the model, described as data.
 *
 * The snapshot, the digest and model_destroy() walk these descriptions, so a member that has a line
 * here is stored, hashed and freed. What can be derived (indices, orders, capacities) has no line
 * and is rebuilt by the table's adopt hook. Each table belongs to a source (core/events/source.h).
 *
 * Ids, names, keys, the order of fields and the names of enum values are stored in recordings and
 * never change. ROW_NONE and NEVER are written as null.
 */
#ifndef FARSHORE_CORE_STATE_TABLE_H
#define FARSHORE_CORE_STATE_TABLE_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/formats/names.h"

struct model;
struct state_table;

enum state_kind {
    STATE_BOOL,
    STATE_BYTE,    /* uint8_t below limit */
    STATE_NUMBER,  /* uint32_t below limit; limit 0: any */
    STATE_ROW,     /* uint32_t, a row of the table `target`, or ROW_NONE */
    STATE_I64,     /* as it is */
    STATE_TIME,    /* int64_t, a monotonic time or a length, or NEVER */
    STATE_U64,     /* as it is */
    STATE_WORD,    /* an enumeration */
    STATE_TEXT,    /* char *, NULL is absent */
    STATE_RAW,     /* char *, counted in raw_bytes */
    STATE_CHARS,   /* char[count], up to its NUL if it has one; a text's last NUL is not counted */
    STATE_HISTORY, /* struct history */
};

struct state_field {
    const char *name; /* key in JSON */
    enum state_kind kind;
    uint16_t count;  /* of an array; else 1 */
    bool is_derived; /* never in the digest: it says what other columns do */
    bool is_added;   /* left out of the digest while it is 0 or absent: older digests stay valid */
    uint32_t offset;
    uint32_t limit;
    const struct name_table *names;
    const struct state_table *target;
};

struct state_table {
    uint32_t id; /* hashed, and orders a snapshot; a new table takes the next */
    const char *name;
    const struct state_table *parent; /* each of its rows owns such a table; NULL: the model does */
    const struct state_field *fields;
    size_t field_count;
    size_t row_bytes;

    /* Rows in a growing array: where the owner has its pointer, count and capacity. */
    bool is_array;
    size_t rows_at, count_at, capacity_at;
    uint32_t most;  /* rows of one owner, */
    size_t most_at; /* or where struct model has that limit */

    /* Rows that are stored in another way. Without an array and add(), their number is fixed. */
    uint32_t (*count)(const struct model *model, uint32_t parent);
    void *(*row)(struct model *model, uint32_t parent, uint32_t row);
    void *(*add)(struct model *model, uint32_t parent);
    uint32_t parent_count; /* 0: the rows of `parent` */

    /* Validate a row that a snapshot added, and rebuild what is derived from it. May be NULL. */
    bool (*adopt)(struct model *model, uint32_t row);
};

/* How many owners the table has now, and how many rows one of them has. */
uint32_t state_parents(const struct model *model, const struct state_table *table);
uint32_t state_count(const struct model *model, const struct state_table *table, uint32_t parent);

/* An existing row. */
void *state_row(struct model *model, const struct state_table *table, uint32_t parent,
                uint32_t row);

bool state_grows(const struct state_table *table);

/* Append a zeroed row; NULL at the table's limit, or (counted) without memory. */
void *state_add(struct model *model, const struct state_table *table, uint32_t parent);

/* Free the texts and histories of a row, and zero all of its fields. */
void state_clear_row(struct model *model, const struct state_table *table, void *row);

/* Clear all rows and free the arrays. Tables that these rows own must be freed first. */
void state_free(struct model *model, const struct state_table *table);

/* Visit the rows of all owners in order, until a visit returns false. */
typedef bool state_visit(void *context, const struct state_table *table, uint32_t parent,
                         uint32_t row, const void *bytes);
bool state_walk(const struct model *model, const struct state_table *table, state_visit *visit,
                void *context);

size_t state_element_bytes(enum state_kind kind);

/* A number of any kind as an integer (a uint64_t by its bits); the text of STATE_TEXT, STATE_RAW. */
int64_t state_number(enum state_kind kind, const void *at);
const char *state_text(const void *at);

/* Is the field at `at` 0, false, empty or absent? */
bool state_is_default(const struct state_field *field, const char *at);

#endif

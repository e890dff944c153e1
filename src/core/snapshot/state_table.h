/*
 * state_table.h - the model's state as data: which tables, which fields of their rows.
 *
 * The digest and the snapshot walk these tables, so that what one of them knows the other knows
 * too. Adding a member to a row means adding one line there; a test finds what has none. What
 * follows from the rest (indices, orders, capacities, sums) has none and is made anew.
 *
 * A row number that is ROW_NONE and a time that is NEVER stand as null in a snapshot. Words of
 * enumerations are kept for ever: recordings hold them.
 */
#ifndef FARSHORE_CORE_STATE_TABLE_H
#define FARSHORE_CORE_STATE_TABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/core/names.h"

struct model;

enum state_kind {
    STATE_BOOL,
    STATE_BYTE,    /* uint8_t below limit */
    STATE_NUMBER,  /* uint32_t below limit; limit 0: any */
    STATE_ROW,     /* uint32_t, a row of table `limit`, or ROW_NONE */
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
    uint16_t count; /* of an array; else 1 */
    bool is_added; /* a text that is no part of the digest while absent: older digests stay valid */
    uint32_t offset;
    uint32_t limit;
    const struct name_table *names;
};

enum state_of {
    STATE_MODEL,
    STATE_REGION,
    STATE_LINK,
    STATE_SERVER,
    STATE_GATEWAY, /* in a server */
    STATE_CLAIM,
    STATE_PEER, /* in a claim; CLAIMS: of those that are being filled in */
    STATE_STREAM,
    STATE_MIRROR,
    STATE_SHOWN,
    STATE_PROBE,
    STATE_WRITE,
    STATE_SPLIT,
    STATE_SPLIT_ENTRY, /* in a split */
    STATE_CONSUMER,
    STATE_LOG, /* oldest first */
    STATE_RUN,
    STATE_STEP, /* in a run */
    STATE_HOLDER,
    STATE_DNS_RECORD,
    STATE_DNS_TARGET, /* in a record */
    STATE_DNS_ANSWER, /* in a record */
    STATE_ACCOUNT,
    STATE_TABLES,
};

struct state_list {
    const struct state_field *fields;
    size_t count;
};

struct state_table {
    const char *name;
    enum state_of parent; /* STATE_TABLES: none, and the parent's row is 0 */
    uint32_t (*count)(const struct model *model, uint32_t parent);
    /* An existing row. */
    void *(*row)(struct model *model, uint32_t parent, uint32_t row);
    /* One more zeroed row; NULL when there is no room. NULL itself: there are always count rows. */
    void *(*add)(struct model *model, uint32_t parent);
    /* Make what follows from a row that was read; false when it cannot be. NULL: nothing. */
    bool (*adopt)(struct model *model, uint32_t row);
};

extern const struct state_table state_tables[STATE_TABLES];

const struct state_list *state_fields(enum state_of of);

/* How many rows a table may have, and how many parents its rows have now. */
uint32_t state_most(const struct model *model, enum state_of of);
uint32_t state_parents(const struct model *model, enum state_of of);

/* Rows of all parents in order, until the visit returns false. */
typedef bool state_visit(void *context, struct model *model, enum state_of of, uint32_t parent,
                         uint32_t row, const void *bytes);
void state_walk(const struct model *model, enum state_of of, state_visit *visit, void *context);

size_t state_element_bytes(enum state_kind kind);

/* A number of any kind as an integer (a uint64_t by its bits); the text of STATE_TEXT, STATE_RAW.
 */
int64_t state_number(enum state_kind kind, const void *at);
const char *state_text(const void *at);

#endif

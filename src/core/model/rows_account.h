/*
 * rows_account.h - the accounts whose name differs from their key, as in operator mode.
 *
 * Stream rows hold an account's display name (farshore/core/view_account.h).
 */
#ifndef FARSHORE_CORE_ROWS_ACCOUNT_H
#define FARSHORE_CORE_ROWS_ACCOUNT_H

#include <stdbool.h>
#include <stdint.h>

struct event;
struct model;

struct account_row {
    char *key;
    char *name;        /* the first one that was reported for the key */
    bool is_ambiguous; /* another key has the same name */
};

struct account_table {
    struct account_row *rows; /* sorted by key */
    uint32_t count, capacity;
};

/* Learn the event's account. Returns the event, or a copy of it with the account's display name. */
const struct event *accounts_take(struct model *model, const struct event *event,
                                  struct event *copy);

/* Is a row that a snapshot added complete, and in order? */
bool account_adopt(struct model *model, uint32_t row);
void accounts_destroy(struct model *model);

/* Give an account's streams another display name (stream_rows.c). */
void streams_rename_account(struct model *model, const char *from, const char *to);

#endif

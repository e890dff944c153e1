/*
 * gate_record.h - whose record of replaced origins (core/formats/replaced.h) counts.
 *
 * A stream's name is unique only within its account, so any account can have a stream with the
 * journal's name and any metadata. Only the journal in the account that holds the lock is farshore's.
 *
 * Source  docs/reference/gates.md "Whose record counts"
 */
#ifndef FARSHORE_GATE_GATE_RECORD_H
#define FARSHORE_GATE_GATE_RECORD_H

#include "farshore/core/formats/replaced.h"

struct gate_record {
    char *account; /* its key */
    char *entries; /* "" if it has none */
};

/* The journals that one source shows. Zero it first. An account may have several, one of each replica. */
struct gate_records {
    struct gate_record *rows;
    size_t count;
    bool has_failed; /* memory ran out */
};

/* Both texts are copied. */
void gate_records_add(struct gate_records *records, const char *account, struct json_span entries);
void gate_records_drop(struct gate_records *records, const char *account);
void gate_records_end(struct gate_records *records);

/*
 * The key of the account whose journal counts, borrowed from the records. NULL means doubt: no journal
 * is in the configured account, or none is configured and several accounts have one.
 *
 * configured  gate.lock_account; may be NULL, and so may `more`.
 */
const char *gate_record_account(const char *configured, const struct gate_records *records,
                                const struct gate_records *more);

/* Does a journal of this account have the entry? With NULL: does any journal? */
bool gate_records_list(const struct gate_records *records, const char *account,
                       struct replaced_entry entry);

/* The same, for an entry that the same account's journal in `earlier` lacks. */
bool gate_records_list_newly(const struct gate_records *records, const struct gate_records *earlier,
                             const char *account, struct replaced_entry entry);

#endif

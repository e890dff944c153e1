/*
 * gate_record.c - keep each account's journal apart, and choose the one that counts.
 *
 * See: gate_record.h; tests/unit/gate/test_gate.c
 */
#include "farshore/gate/gate_record.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/base/array.h"

void gate_records_add(struct gate_records *records, const char *account, struct json_span entries)
{
    struct gate_record *rows = reallocarray(records->rows, records->count + 1, sizeof(*rows));
    if (rows == NULL) {
        records->has_failed = true;
        return;
    }
    records->rows = rows;
    const struct gate_record row = {
        strdup(account), strndup(entries.length > 0 ? entries.text : "", entries.length)};
    if (row.account == NULL || row.entries == NULL) {
        free(row.account);
        free(row.entries);
        records->has_failed = true;
        return;
    }
    rows[records->count++] = row;
}

/* NULL drops all. */
void gate_records_drop(struct gate_records *records, const char *account)
{
    size_t left = 0;
    for (size_t i = 0; i < records->count; i++) {
        struct gate_record row = records->rows[i];
        if (account == NULL || strcmp(row.account, account) == 0) {
            free(row.account);
            free(row.entries);
        } else {
            records->rows[left++] = row;
        }
    }
    records->count = left;
}

void gate_records_end(struct gate_records *records)
{
    gate_records_drop(records, NULL);
    free(records->rows);
    *records = (struct gate_records){0};
}

const char *gate_record_account(const char *configured, const struct gate_records *records,
                                const struct gate_records *more)
{
    const struct gate_records *sources[] = {records, more};
    const char *found = NULL;
    for (size_t s = 0; s < ARRAY_COUNT(sources) && sources[s] != NULL; s++) {
        for (size_t i = 0; i < sources[s]->count; i++) {
            const char *account = sources[s]->rows[i].account;
            if (configured != NULL && strcmp(account, configured) != 0) {
                continue;
            }
            if (found != NULL && strcmp(account, found) != 0) {
                return NULL;
            }
            found = account;
        }
    }
    return found;
}

static bool lists(const struct gate_record *row, const char *account, struct replaced_entry entry)
{
    return (account == NULL || strcmp(row->account, account) == 0) &&
           replaced_has(json_span_text(row->entries), entry);
}

bool gate_records_list(const struct gate_records *records, const char *account,
                       struct replaced_entry entry)
{
    for (size_t i = 0; i < records->count; i++) {
        if (lists(&records->rows[i], account, entry)) {
            return true;
        }
    }
    return false;
}

bool gate_records_list_newly(const struct gate_records *records, const struct gate_records *earlier,
                             const char *account, struct replaced_entry entry)
{
    for (size_t i = 0; i < records->count; i++) {
        const struct gate_record *row = &records->rows[i];
        if (lists(row, account, entry) && !gate_records_list(earlier, row->account, entry)) {
            return true;
        }
    }
    return false;
}

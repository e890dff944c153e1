/*
 * account_rows.c - the rows of accounts, sorted by key: from a key to its display name, and back.
 *
 * See: core/events/source_accounts.c
 */
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/views/view_account.h"
#include "model_impl.h"

/* The index of the key, or of the row before which it belongs. */
static uint32_t position_of(const struct account_table *table, const char *key)
{
    uint32_t low = 0, high = table->count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (strcmp(table->rows[middle].key, key) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static const struct account_row *find_key(const struct account_table *table, const char *key)
{
    uint32_t at = position_of(table, key);
    return at < table->count && strcmp(table->rows[at].key, key) == 0 ? &table->rows[at] : NULL;
}

const char *view_account_name(const struct model *model, const char *key)
{
    const struct account_row *row = key != NULL ? find_key(&model->accounts, key) : NULL;
    return row != NULL && !row->is_ambiguous ? row->name : key;
}

const char *view_account_key(const struct model *model, const char *name)
{
    for (uint32_t i = 0; name != NULL && i < model->accounts.count; i++) {
        const struct account_row *row = &model->accounts.rows[i];
        if (!row->is_ambiguous && strcmp(row->name, name) == 0) {
            return row->key;
        }
    }
    return name;
}

bool account_has_expired(const struct model *model, const struct account_row *row)
{
    return row->expires_at_ns > 0 && row->expires_at_ns < model->at_ns;
}

struct usage_row *account_find_usage(const struct account_table *table, const char *key)
{
    for (uint32_t i = 0; i < table->usage_count; i++) {
        if (text_equal(table->usages[i].key, key)) {
            return &table->usages[i];
        }
    }
    return NULL;
}

/* Show every known account of this name by its key. False when there is none. */
static bool mark_ambiguous(struct model *model, const char *name)
{
    bool is_taken = false;
    for (uint32_t i = 0; i < model->accounts.count; i++) {
        struct account_row *row = &model->accounts.rows[i];
        if (strcmp(row->name, name) != 0) {
            continue;
        }
        if (!row->is_ambiguous) {
            row->is_ambiguous = true;
            streams_rename_account(model, row->name, row->key);
            NOTE(model, SEV_INFO, "several accounts are named ", name,
                 ": they are shown by their keys");
        }
        is_taken = true;
    }
    return is_taken;
}

void account_add(struct model *model, const char *key, const char *name)
{
    struct account_table *table = &model->accounts;
    struct account_row row = {0};
    if (find_key(table, key) != NULL) {
        return;
    }
    if (table->count >= model->limits.streams || !model_is_name(key) || !model_is_name(name) ||
        !model_make_room(model, (void **)&table->rows, table->count, &table->capacity,
                         sizeof(*table->rows))) {
        return; /* it is shown by its key */
    }
    model_set_text(model, &row.key, key);
    model_set_text(model, &row.name, name);
    if (row.key == NULL || row.name == NULL) {
        model_free_text(model, &row.key);
        model_free_text(model, &row.name);
        return;
    }
    row.is_ambiguous = mark_ambiguous(model, name);
    uint32_t at = position_of(table, key);
    memmove(&table->rows[at + 1], &table->rows[at], (table->count - at) * sizeof(row));
    table->rows[at] = row;
    table->count++;
    if (!row.is_ambiguous) {
        streams_rename_account(model, key, name); /* a server reported it without a name before */
    }
}

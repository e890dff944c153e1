/*
 * apply_account.c - identify accounts by key, and give each a unique display name.
 *
 * Why:   in operator mode JSZ reports an account's name and key, advisories only its key, and nothing
 *        keeps two accounts from having one name.
 * How:   every event that names an account passes through here before it is applied, and gets the
 *        display name of its key. All other tables can then compare names.
 * Rules: display names do not depend on the order of events, so that every process shows the same.
 * See:   include/farshore/core/view_account.h; tests/unit/core/apply/test_model_accounts.c
 */
#include "farshore/core/view_account.h"

#include <string.h>

#include "core/model/model_impl.h"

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

static void add_account(struct model *model, const char *key, const char *name)
{
    struct account_table *table = &model->accounts;
    struct account_row row = {0};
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

/* The event's `account` member, and its key; NULL for an event that names no account. */
static const char **account_of(struct event *event, const char **key)
{
#define ACCOUNT_OF(member) (*key = event->u.member.account_key, &event->u.member.account)
    enum event_type type = event->type;
    return type == EVT_STREAM          ? ACCOUNT_OF(stream)
           : type == EVT_MIRROR        ? ACCOUNT_OF(mirror)
           : type == EVT_STREAM_CONFIG ? ACCOUNT_OF(stream_config)
           : type == EVT_PAST_STREAM   ? ACCOUNT_OF(past_stream)
           : type == EVT_CONSUMER      ? ACCOUNT_OF(consumer)
           : type == EVT_STREAM_END    ? ACCOUNT_OF(stream_end)
           : type == EVT_ADVISORY      ? &event->u.advisory.account
                                       : NULL;
#undef ACCOUNT_OF
}

const struct event *accounts_take(struct model *model, const struct event *event,
                                  struct event *copy)
{
    const char *key = NULL;
    *copy = *event;
    const char **account = account_of(copy, &key);
    if (account == NULL || *account == NULL) {
        return event;
    }
    if (key != NULL && strcmp(key, *account) != 0 && find_key(&model->accounts, key) == NULL) {
        add_account(model, key, *account);
    }
    *account = view_account_name(model, key != NULL ? key : *account);
    return copy;
}

bool account_adopt(struct model *model, uint32_t row)
{
    const struct account_row *rows = model->accounts.rows;
    return model_is_name(rows[row].key) && model_is_name(rows[row].name) &&
           (row == 0 ||
            (rows[row - 1].key != NULL && strcmp(rows[row - 1].key, rows[row].key) < 0));
}

void accounts_destroy(struct model *model)
{
    struct account_table *table = &model->accounts;
    for (uint32_t i = 0; i < table->count; i++) {
        model_free_text(model, &table->rows[i].key);
        model_free_text(model, &table->rows[i].name);
    }
    alloc_release(model->alloc, table->rows, table->capacity * sizeof(*table->rows));
}

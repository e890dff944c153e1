/*
 * source_accounts.c - identify accounts by key, and give each a unique display name.
 *
 * Why:   in operator mode JSZ reports an account's name and key, advisories only its key, and nothing
 *        keeps two accounts from having one name.
 * How:   every event that names an account passes through here before it is applied, and gets the
 *        display name of its key. All other tables can then compare names.
 * Rules: display names do not depend on the order of events, so that every process shows the same.
 * See:   include/farshore/core/views/view_account.h; tests/unit/core/sources/test_model_accounts.c
 */
#include <string.h>

#include "farshore/core/views/view_account.h"
#include "source.h"

const struct event *accounts_take(struct model *model, const struct event *event,
                                  struct event *copy)
{
    const struct event_info *info = event_info(event->type);
    const char *name =
        info->account_at != 0 ? state_text((const char *)event + info->account_at) : NULL;
    if (name == NULL) {
        return event;
    }
    const char *key =
        info->account_key_at != 0 ? state_text((const char *)event + info->account_key_at) : NULL;
    if (key != NULL && strcmp(key, name) != 0) {
        account_add(model, key, name);
    }
    name = view_account_name(model, key != NULL ? key : name);
    *copy = *event;
    memcpy((char *)copy + info->account_at, &name, sizeof(name));
    return copy;
}

static bool account_adopt(struct model *model, uint32_t row)
{
    const struct account_row *rows = model->accounts.rows;
    return model_is_name(rows[row].key) && model_is_name(rows[row].name) &&
           (row == 0 ||
            (rows[row - 1].key != NULL && strcmp(rows[row - 1].key, rows[row].key) < 0));
}

#define ROW struct account_row
static const struct state_field account_columns[] = {
    COLUMN("key", key, STATE_TEXT),
    COLUMN("name", name, STATE_TEXT),
    COLUMN("is_ambiguous", is_ambiguous, STATE_BOOL),
};
#undef ROW

static const struct state_table account_table = {
    .id = 22,
    .name = "account",
    FIELDS(account_columns),
    ARRAY(struct model, accounts.rows, accounts.count, accounts.capacity),
    LIMIT(limits.streams),
    .adopt = account_adopt,
};

const struct source source_accounts = {
    TABLES(&account_table),
};

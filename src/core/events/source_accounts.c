/*
 * source_accounts.c - identify accounts by key, give each a unique display name, and store their usage.
 *
 * Why:   in operator mode JSZ reports an account's name and key, advisories only its key, and nothing
 *        keeps two accounts from having one name.
 * How:   every event that names an account passes through here before it is applied, and gets the
 *        display name of its key. All other tables can then compare names.
 * Rules: display names do not depend on the order of events, so that every process shows the same.
 * See:   include/farshore/core/views/view_account.h; tests/unit/core/events/test_model_accounts.c
 */
#include <string.h>

#include "farshore/core/util/wide.h"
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

static void apply_usage(struct model *model, const struct event *any)
{
    const struct evt_account_usage *event = &any->u.account_usage;
    struct account_table *table = &model->accounts;
    if (!model_is_name(event->account_key) || event->raw == NULL) {
        return;
    }
    int64_t mono_ns = model->mono_ns - wide_clamp(event->age_ns, 0, MONO_MAX_NS / 2);
    struct usage_row *row = account_find_usage(table, event->account_key);
    if (row == NULL && table->usage_count < model->limits.streams &&
        model_make_room(model, (void **)&table->usages, table->usage_count, &table->usage_capacity,
                        sizeof(*row))) {
        row = &table->usages[table->usage_count++];
        *row = (struct usage_row){.mono_ns = mono_ns};
        model_set_text(model, &row->key, event->account_key);
    }
    if (row != NULL && mono_ns >= row->mono_ns) {
        row->mono_ns = mono_ns;
        model_set_raw(model, &row->raw, event->raw);
    }
}

static const struct event_field usage_fields[] = {
    KEY_TEXT("account_key", account_usage.account_key),
    I64("age_ns", account_usage.age_ns, UNIT_NS),
    TEXT("raw", account_usage.raw),
};

static const struct event_info events[] = {
    {.type = EVT_ACCOUNT_USAGE,
     .name = "account_usage",
     BODY(account_usage),
     FIELDS(usage_fields),
     .apply = apply_usage,
     .is_apart = true},
};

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

#define ROW struct usage_row
static const struct state_field usage_columns[] = {
    COLUMN("key", key, STATE_TEXT),
    COLUMN("raw", raw, STATE_RAW),
    COLUMN("sample_mono_ns", mono_ns, STATE_TIME),
};
#undef ROW

static const struct state_table usage_table = {
    .id = 52,
    .name = "account_usage",
    FIELDS(usage_columns),
    ARRAY(struct model, accounts.usages, accounts.usage_count, accounts.usage_capacity),
    LIMIT(limits.streams),
};

const struct source source_accounts = {
    EVENTS(events),
    TABLES(&account_table, &usage_table),
};

/*
 * source_accounts.c - identify accounts by key, give each a unique display name, and store their usage and expiry.
 *
 * Why:   in operator mode JSZ reports an account's name and key, advisories only its key, and nothing
 *        keeps two accounts from having one name.
 * How:   every event that names an account passes through here before it is applied, and gets the
 *        display name of its key. All other tables can then compare names.
 * Rules: display names do not depend on the order of events, so that every process shows the same.
 * See:   include/farshore/core/views/view_account.h; tests/unit/core/events/test_model_accounts.c
 */
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_account.h"
#include "farshore/core/views/view_topology.h"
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

static struct usage_row *take_usage(struct model *model, const char *key)
{
    struct account_table *table = &model->accounts;
    struct usage_row *row = model_is_name(key) ? account_find_usage(table, key) : NULL;
    if (row == NULL && model_is_name(key) && table->usage_count < model->limits.streams &&
        model_make_room(model, (void **)&table->usages, table->usage_count, &table->usage_capacity,
                        sizeof(*row))) {
        row = &table->usages[table->usage_count++];
        *row = (struct usage_row){.mono_ns = NEVER, .tiers_mono_ns = NEVER};
        model_set_text(model, &row->key, key);
    }
    return row;
}

/* Views need the tiers for each stream, so the reply is parsed once. */
static void read_tiers(struct usage_row *row)
{
    for (int i = 0; i < ACCOUNT_TIERS; i++) {
        const struct account_tier tier = account_tier_of(json_span_text(row->raw), i + 1);
        row->is_tiered = tier.is_tiered;
        for (int is_in_memory = 0; is_in_memory < 2; is_in_memory++) {
            int64_t limit =
                wide_scale(tier.limit_bytes[is_in_memory], tier.is_tiered ? i + 1 : 1, 1);
            int64_t used = wide_minus(limit, wide_count(tier.free_bytes[is_in_memory]));
            row->tiers[i][is_in_memory] = (struct storage_use){used, limit};
        }
    }
    row->tiers_mono_ns = row->mono_ns;
}

static void apply_usage(struct model *model, const struct event *any)
{
    const struct evt_account_usage *event = &any->u.account_usage;
    struct usage_row *row = event->raw != NULL ? take_usage(model, event->account_key) : NULL;
    int64_t mono_ns = model->mono_ns - wide_clamp(event->age_ns, 0, MONO_MAX_NS / 2);
    if (row == NULL || mono_ns < row->mono_ns) {
        return;
    }
    row->mono_ns = mono_ns;
    model_set_raw(model, &row->raw, event->raw);
    if (mono_ns >= row->tiers_mono_ns) {
        read_tiers(row);
    }
}

/* A server that has just started has not heard of all usage yet, so a round's highest report counts. */
static void apply_storage(struct model *model, const struct event *any)
{
    const struct evt_account_storage *event = &any->u.account_storage;
    const struct storage_use file = {wide_count(event->file_bytes),
                                     wide_count(event->file_limit_bytes)};
    const struct storage_use memory = {wide_count(event->memory_bytes),
                                       wide_count(event->memory_limit_bytes)};
    struct usage_row *row =
        model_is_across_domains(model) ? NULL : take_usage(model, event->account_key);
    if (row == NULL ||
        (model_age(model, row->tiers_mono_ns) < 2 * model->interval_ns &&
         (file.bytes < row->tiers[0][0].bytes || memory.bytes < row->tiers[0][1].bytes))) {
        return;
    }
    for (int i = 0; i < ACCOUNT_TIERS; i++) {
        row->tiers[i][0] = file;
        row->tiers[i][1] = memory;
    }
    row->is_tiered = false;
    row->tiers_mono_ns = model->mono_ns;
}

/* A server that has missed an update still reports the older JWT. */
static void apply_expiry(struct model *model, const struct event *any)
{
    const struct evt_account_expiry *event = &any->u.account_expiry;
    for (uint32_t i = 0; i < model->accounts.count; i++) {
        struct account_row *row = &model->accounts.rows[i];
        if (text_equal(row->key, event->account_key) && event->issued_at_ns >= row->issued_at_ns) {
            row->issued_at_ns = event->issued_at_ns;
            row->expires_at_ns = wide_count(event->expires_at_ns);
        }
    }
}

static const struct event_field storage_fields[] = {
    KEY_TEXT("account_key", account_storage.account_key),
    MOVES("file_bytes", account_storage.file_bytes, UNIT_BYTES, 1),
    I64("file_limit_bytes", account_storage.file_limit_bytes, UNIT_BYTES),
    MOVES("memory_bytes", account_storage.memory_bytes, UNIT_BYTES, 1),
    I64("memory_limit_bytes", account_storage.memory_limit_bytes, UNIT_BYTES),
};

static const struct event_field expiry_fields[] = {
    KEY_TEXT("account_key", account_expiry.account_key),
    I64("issued_at_ns", account_expiry.issued_at_ns, UNIT_UTC_NS),
    I64("expires_at_ns", account_expiry.expires_at_ns, UNIT_UTC_NS),
};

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
    {.type = EVT_ACCOUNT_STORAGE,
     .name = "account_storage",
     BODY(account_storage),
     FIELDS(storage_fields),
     .apply = apply_storage,
     .is_apart = true},
    {.type = EVT_ACCOUNT_EXPIRY,
     .name = "account_expiry",
     BODY(account_expiry),
     FIELDS(expiry_fields),
     .apply = apply_expiry,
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
    COLUMN_ADDED("issued_at_ns", issued_at_ns, STATE_I64),
    COLUMN_ADDED("expires_at_ns", expires_at_ns, STATE_I64),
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
    COLUMN_DERIVED("is_tiered", is_tiered, STATE_BOOL),
    COLUMN_OF("tiers", tiers, STATE_I64, .count = sizeof(((ROW *)NULL)->tiers) / sizeof(int64_t),
              .is_added = true, .is_derived = true),
    COLUMN_DERIVED("tiers_mono_ns", tiers_mono_ns, STATE_TIME),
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

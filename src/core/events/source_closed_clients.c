/*
 * source_closed_clients.c - clients whose logins were refused, or that were disconnected as slow consumers.
 *
 * Rules: a row outlasts the longest pause between a crashing pod's starts, so that its attempts add up. In a
 *        full table, a new name replaces the one that has been quiet longest.
 * See:   src/feeds/monitor/feed_closed.c; tests/unit/core/views/test_evidence.c
 */
#include "farshore/base/text.h"
#include "farshore/core/util/wide.h"
#include "source.h"

#define CLIENTS_MOST 64
#define FORGET_NS (6 * NS_PER_MINUTE)

static struct closed_client_row *take_row(struct model *model,
                                          const struct evt_closed_client *event)
{
    struct closed_client_table *table = &model->closed_clients;
    struct closed_client_row *oldest = table->rows;
    for (uint32_t i = 0; i < table->count; i++) {
        struct closed_client_row *row = &table->rows[i];
        if (row->is_slow == event->is_slow && text_equal(row->name, event->name) &&
            text_equal(row->account_key, event->account_key)) {
            return row;
        }
        oldest = row->mono_ns < oldest->mono_ns ? row : oldest;
    }
    if (table->count < CLIENTS_MOST) {
        if (!model_make_room(model, (void **)&table->rows, table->count, &table->capacity,
                             sizeof(*oldest))) {
            return NULL;
        }
        oldest = &table->rows[table->count++];
        *oldest = (struct closed_client_row){0};
    }
    oldest->count = 0;
    oldest->is_slow = event->is_slow;
    model_set_text(model, &oldest->account_key, event->account_key);
    model_set_text(model, &oldest->name, event->name);
    return oldest;
}

static void apply_closed(struct model *model, const struct event *any)
{
    const struct evt_closed_client *event = &any->u.closed_client;
    struct closed_client_row *row = model_is_name(event->name) ? take_row(model, event) : NULL;
    if (row == NULL) {
        return;
    }
    int64_t before = model_age(model, row->mono_ns) < FORGET_NS ? row->count : 0;
    row->count = wide_add(before, wide_count(event->count));
    row->mono_ns = model->mono_ns;
    model_set_text(model, &row->reason, event->reason);
}

static const struct event_field fields[] = {
    KEY_TEXT("account_key", closed_client.account_key), KEY_TEXT("name", closed_client.name),
    KEY_BOOL("is_slow", closed_client.is_slow),         TEXT("reason", closed_client.reason),
    I64("count", closed_client.count, UNIT_COUNT),
};

static const struct event_info events[] = {
    {.type = EVT_CLOSED_CLIENT,
     .name = "closed_client",
     BODY(closed_client),
     FIELDS(fields),
     .apply = apply_closed,
     .is_apart = true},
};

#define ROW struct closed_client_row
static const struct state_field columns[] = {
    COLUMN("account_key", account_key, STATE_TEXT),
    COLUMN("name", name, STATE_TEXT),
    COLUMN("is_slow", is_slow, STATE_BOOL),
    COLUMN("reason", reason, STATE_TEXT),
    COLUMN("count", count, STATE_I64),
    COLUMN("last_mono_ns", mono_ns, STATE_TIME),
};
#undef ROW

static const struct state_table table = {
    .id = 54,
    .name = "closed_client",
    FIELDS(columns),
    ARRAY(struct model, closed_clients.rows, closed_clients.count, closed_clients.capacity),
    .most = CLIENTS_MOST,
};

const struct source source_closed_clients = {
    EVENTS(events),
    TABLES(&table),
};

/*
 * source_applications.c - the clients of each region, and what another process knows about applications.
 *
 * Rules: a handover's parts may arrive in any order, and more than once. Of two samples the later one
 *        counts. The observer's times of the run's end and of each return replace this process's, so
 *        that all screens agree.
 * See:   core/health/applications.c draws the conclusions; tests/unit/core/harm/test_applications.c
 */
#include <string.h>

#include "core/health/applications.h"
#include "farshore/core/wide.h"
#include "source.h"
#include "stream_identity.h"

#define OUTDATED_NS (30 * NS_PER_MINUTE)

static const struct state_table move_table;

static struct application_move_row *start_tracking(struct model *model)
{
    struct application_tables *tables = &model->applications;
    return tables->move_count > 0 ? &tables->moves[0] : state_add(model, &move_table, 0);
}

static void take_baseline(struct application_counts *counts, int64_t at_ns, bool is_partial)
{
    if (at_ns > 0) {
        counts->is_known = true;
        counts->before_at_ns = at_ns;
        counts->is_partial = is_partial;
    }
}

static void apply_applications(struct model *model, const struct event *any)
{
    const struct evt_applications *event = &any->u.applications;
    struct application_move_row *move = start_tracking(model);
    if (move == NULL || !applications_begin_move(model, event->run, event->from, event->to,
                                                 wide_count(event->begun_at_ns))) {
        return;
    }
    if ((event->is_done || !move->is_done) && event->ended_at_ns > 0) {
        move->ended_at_ns = event->ended_at_ns;
        move->is_done = event->is_done;
    }
    take_baseline(&move->consumers, event->consumers_at_ns, false);
    take_baseline(&move->clients, event->clients_at_ns, event->is_partial);
    applications_evaluate(model);
}

static void apply_client(struct model *model, const struct event *any)
{
    applications_note_client(model, &any->u.client);
}

static void apply_readers(struct model *model, const struct event *any)
{
    const struct evt_readers *event = &any->u.readers;
    if (!identity_is_foreign(model, event->server, event->account, event->stream)) {
        applications_note_readers(model, event);
    }
}

static void apply_list(struct model *model, const struct event *any)
{
    const struct evt_application_list *event = &any->u.application_list;
    if (event->listed_at_ns <= 0) {
        applications_note_list(model, model_find_region(model, event->cluster), event->is_consumers,
                               event->is_partial);
        applications_evaluate(model);
        return;
    }
    struct application_list_row *list =
        application_list_take(model, event->cluster, event->is_consumers);
    if (list == NULL) {
        return;
    }
    if (event->listed_at_ns > list->at_ns) {
        list->at_ns = event->listed_at_ns;
        list->is_partial = event->is_partial;
    }
    if (event->first_at_ns > 0 &&
        (list->first_at_ns == 0 || event->first_at_ns < list->first_at_ns)) {
        list->first_at_ns = event->first_at_ns;
    }
}

static uint32_t bounded(int64_t count)
{
    return (uint32_t)wide_clamp(count, 0, INT32_MAX);
}

/* The bucket keeps what a dead observer wrote last, while the healthy region's own lists have moved on. */
static bool is_outdated(const struct model *model, const struct evt_past_application *event)
{
    uint32_t region = model_find_region(model, event->cluster);
    const struct application_list_row *list =
        application_list_find(model, event->cluster, event->stream != NULL);
    return region != ROW_NONE && model->regions[region].verdict <= VERDICT_DEGRADED &&
           list != NULL && list->at_ns > wide_add(event->usual_at_ns, OUTDATED_NS);
}

static void apply_past(struct model *model, const struct event *any)
{
    const struct evt_past_application *event = &any->u.past_application;
    const struct application_move_row *move = start_tracking(model);
    struct application_row *row =
        application_take(model, (struct application_key){event->cluster, event->account_key,
                                                         event->stream, event->name});
    if (row == NULL || move == NULL) {
        return;
    }
    if (event->seen_at_ns >= row->seen_at_ns) {
        row->seen_at_ns = event->seen_at_ns;
        row->count = bounded(event->count);
    }
    if (!is_outdated(model, event) &&
        (event->usual_at_ns > row->usual_at_ns || bounded(event->usual) > row->usual)) {
        row->usual = bounded(event->usual);
        row->usual_at_ns = event->usual_at_ns;
    }
    row->has_waited = row->has_waited || event->has_waited;
    if (event->run == NULL || (move->run != NULL && strcmp(event->run, move->run) < 0)) {
        return;
    }
    uint64_t id = applications_move_id(event->run);
    if (row->move != id || event->back_at_ns > 0) {
        row->back_at_ns = wide_count(event->back_at_ns);
    }
    row->move = id;
    row->before = bounded(event->before);
}

/* ---- event types ---- */

static const struct event_field applications_fields[] = {
    TEXT("run", applications.run),
    TEXT("from", applications.from),
    TEXT("to", applications.to),
    I64("begun_at_ns", applications.begun_at_ns, UNIT_UTC_NS),
    I64("ended_at_ns", applications.ended_at_ns, UNIT_UTC_NS),
    BOOL("is_done", applications.is_done),
    I64("consumers_at_ns", applications.consumers_at_ns, UNIT_UTC_NS),
    I64("clients_at_ns", applications.clients_at_ns, UNIT_UTC_NS),
    BOOL("is_partial", applications.is_partial),
};

static const struct event_field client_fields[] = {
    KEY_TEXT("cluster", client.cluster),
    KEY_TEXT("account_key", client.account_key),
    KEY_TEXT("name", client.name),
    I64("count", client.count, UNIT_COUNT),
    I64("settled", client.settled, UNIT_COUNT),
};

static const struct event_field readers_fields[] = {
    KEY_TEXT("server", readers.server),          KEY_TEXT("account", readers.account),
    TEXT("account_key", readers.account_key),    KEY_TEXT("stream", readers.stream),
    KEY_TEXT("source", readers.source),          I64("count", readers.count, UNIT_COUNT),
    I64("settled", readers.settled, UNIT_COUNT),
};

static const struct event_field list_fields[] = {
    KEY_TEXT("cluster", application_list.cluster),
    KEY_BOOL("is_consumers", application_list.is_consumers),
    BOOL("is_partial", application_list.is_partial),
    I64("listed_at_ns", application_list.listed_at_ns, UNIT_UTC_NS),
    I64("first_at_ns", application_list.first_at_ns, UNIT_UTC_NS),
};

static const struct event_field past_fields[] = {
    KEY_TEXT("cluster", past_application.cluster),
    KEY_TEXT("account_key", past_application.account_key),
    KEY_TEXT("stream", past_application.stream),
    KEY_TEXT("name", past_application.name),
    I64("count", past_application.count, UNIT_COUNT),
    I64("seen_at_ns", past_application.seen_at_ns, UNIT_UTC_NS),
    I64("usual", past_application.usual, UNIT_COUNT),
    I64("usual_at_ns", past_application.usual_at_ns, UNIT_UTC_NS),
    BOOL("has_waited", past_application.has_waited),
    TEXT("run", past_application.run),
    I64("before", past_application.before, UNIT_COUNT),
    I64("back_at_ns", past_application.back_at_ns, UNIT_UTC_NS),
};

static const struct event_info events[] = {
    {.type = EVT_APPLICATIONS,
     .name = "applications",
     BODY(applications),
     FIELDS(applications_fields),
     .apply = apply_applications,
     .is_apart = true},
    {.type = EVT_CLIENT,
     .name = "client",
     BODY(client),
     FIELDS(client_fields),
     .apply = apply_client,
     .is_apart = true},
    {.type = EVT_READERS,
     .name = "readers",
     BODY(readers),
     FIELDS(readers_fields),
     .apply = apply_readers,
     HAS_ACCOUNT(readers),
     .is_apart = true},
    {.type = EVT_APPLICATION_LIST,
     .name = "application_list",
     BODY(application_list),
     FIELDS(list_fields),
     .apply = apply_list,
     .is_apart = true},
    {.type = EVT_PAST_APPLICATION,
     .name = "past_application",
     BODY(past_application),
     FIELDS(past_fields),
     .apply = apply_past,
     .is_apart = true},
};

/* ---- tables ---- */

#define ROW struct application_move_row
/* NOLINTBEGIN(bugprone-macro-parentheses): a member's name cannot be in parentheses */
#define COUNTS(key, member)                                                                        \
    COLUMN(key "_is_known", member.is_known, STATE_BOOL),                                          \
        COLUMN(key "_before_at_ns", member.before_at_ns, STATE_I64),                               \
        COLUMN(key "_before", member.before, STATE_NUMBER),                                        \
        COLUMN(key "_back", member.back, STATE_NUMBER),                                            \
        COLUMN(key "_missing", member.missing, STATE_NUMBER),                                      \
        COLUMN(key "_unknown", member.unknown, STATE_NUMBER),                                      \
        COLUMN(key "_excused", member.excused, STATE_NUMBER),                                      \
        COLUMN(key "_fewer", member.fewer, STATE_NUMBER),                                          \
        COLUMN(key "_last_at_ns", member.last_at_ns, STATE_I64),                                   \
        COLUMN(key "_is_partial", member.is_partial, STATE_BOOL)
/* NOLINTEND(bugprone-macro-parentheses) */
static const struct state_field move_columns[] = {
    COLUMN("run", run, STATE_TEXT),
    COLUMN("from", from, STATE_TEXT),
    COLUMN("to", to, STATE_TEXT),
    COLUMN("id", id, STATE_U64),
    COLUMN("begun_at_ns", begun_at_ns, STATE_I64),
    COLUMN("ended_at_ns", ended_at_ns, STATE_I64),
    COLUMN("is_done", is_done, STATE_BOOL),
    COLUMN("is_shown", is_shown, STATE_BOOL),
    COUNTS("consumers", consumers),
    COUNTS("clients", clients),
    COLUMN("working_at_ns", working_at_ns, STATE_I64),
    COLUMN_ADDED("is_logged", is_logged, STATE_BOOL),
};
#undef ROW

static const struct state_table move_table = {
    .id = 44,
    .name = "application_move",
    FIELDS(move_columns),
    ARRAY(struct model, applications.moves, applications.move_count, applications.move_capacity),
    .most = 1,
};

#define ROW struct application_list_row
static const struct state_field list_columns[] = {
    COLUMN("region", region, STATE_TEXT),          COLUMN("is_consumers", is_consumers, STATE_BOOL),
    COLUMN("is_partial", is_partial, STATE_BOOL),  COLUMN("at_ns", at_ns, STATE_I64),
    COLUMN("first_at_ns", first_at_ns, STATE_I64),
};
#undef ROW

static const struct state_table list_table = {
    .id = 45,
    .name = "application_list",
    FIELDS(list_columns),
    ARRAY(struct model, applications.lists, applications.list_count, applications.list_capacity),
    .most = APPLICATION_LISTS_MOST,
};

#define ROW struct application_row
static const struct state_field application_columns[] = {
    COLUMN("region", region, STATE_TEXT),         COLUMN("account_key", account_key, STATE_TEXT),
    COLUMN("stream", stream, STATE_TEXT),         COLUMN("name", name, STATE_TEXT),
    COLUMN("count", count, STATE_NUMBER),         COLUMN("usual", usual, STATE_NUMBER),
    COLUMN("seen_at_ns", seen_at_ns, STATE_I64),  COLUMN("usual_at_ns", usual_at_ns, STATE_I64),
    COLUMN("has_waited", has_waited, STATE_BOOL), COLUMN("move", move, STATE_U64),
    COLUMN("before", before, STATE_NUMBER),       COLUMN("back_at_ns", back_at_ns, STATE_I64),
};
#undef ROW

static const struct state_table application_table = {
    .id = 46,
    .name = "application",
    FIELDS(application_columns),
    ARRAY(struct model, applications.rows, applications.count, applications.capacity),
    .most = APPLICATIONS_MOST,
    .adopt = application_adopt,
};

static void destroy(struct model *model)
{
    index_destroy(&model->applications.index, model->alloc);
}

const struct source source_applications = {
    EVENTS(events),
    TABLES(&move_table, &list_table, &application_table),
    .sweep = applications_evaluate,
    .destroy = destroy,
};

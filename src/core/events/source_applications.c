/*
 * source_applications.c - the clients and edges of each region, and what another process knows about applications.
 *
 * Rules: a handover's parts may arrive in any order, and more than once. Of two samples the later one
 *        counts. The observer's times of the run's end and of each return replace this process's, so
 *        that all screens agree.
 * See:   core/health/consumers/applications.c draws the conclusions; tests/unit/core/health/consumers/test_applications.c
 */
#include <string.h>

#include "core/health/consumers/applications.h"
#include "core/health/regions/edges.h"
#include "farshore/core/util/wide.h"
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
    take_baseline(&move->counts[APPLICATION_CONSUMER], event->consumers_at_ns, false);
    take_baseline(&move->counts[APPLICATION_CLIENT], event->clients_at_ns, event->is_partial);
    take_baseline(&move->counts[APPLICATION_EDGE], event->edges_at_ns, event->lacks_edges);
    take_baseline(&move->counts[APPLICATION_EDGE_COPY], event->copies_at_ns, false);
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

static void apply_edge(struct model *model, const struct event *any)
{
    edges_note_edge(model, &any->u.edge);
}

static void apply_edge_copies(struct model *model, const struct event *any)
{
    edges_note_copies(model, &any->u.edge_copies);
}

static void take_list(struct model *model, const struct evt_application_list *event,
                      enum application_kind kind)
{
    if (event->listed_at_ns <= 0) {
        applications_note_list(model, model_find_region(model, event->cluster), kind,
                               event->is_partial);
        applications_evaluate(model);
        return;
    }
    struct application_list_row *list = application_list_take(model, event->cluster, kind);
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

static void apply_list(struct model *model, const struct event *any)
{
    const struct evt_application_list *event = &any->u.application_list;
    take_list(model, event, event->is_consumers ? APPLICATION_CONSUMER : APPLICATION_CLIENT);
}

static void apply_edge_list(struct model *model, const struct event *any)
{
    const struct evt_application_list *event = &any->u.edge_list.list;
    edges_date_totals(model);
    take_list(model, event, event->is_consumers ? APPLICATION_EDGE_COPY : APPLICATION_EDGE);
}

static uint32_t bounded(int64_t count)
{
    return (uint32_t)wide_clamp(count, 0, INT32_MAX);
}

/* The bucket keeps what a dead observer wrote last, while the healthy region's own lists have moved on. */
static bool is_outdated(const struct model *model, const struct evt_past_application *event,
                        enum application_kind kind)
{
    uint32_t region = model_find_region(model, event->cluster);
    const struct application_list_row *list = application_list_find(
        model, event->cluster, kind == APPLICATION_EDGE_COPY ? APPLICATION_EDGE : kind);
    return region != ROW_NONE && model->regions[region].verdict <= VERDICT_DEGRADED &&
           list != NULL && list->at_ns > wide_add(event->usual_at_ns, OUTDATED_NS);
}

/* Returns the row; NULL without one. */
static struct application_row *take_past(struct model *model,
                                         const struct evt_past_application *event)
{
    const struct application_move_row *move = start_tracking(model);
    struct application_row *row =
        application_take(model, (struct application_key){event->cluster, event->account_key,
                                                         event->stream, event->name});
    if (row == NULL || move == NULL) {
        return NULL;
    }
    if (event->seen_at_ns >= row->seen_at_ns) {
        row->seen_at_ns = event->seen_at_ns;
        row->count = bounded(event->count);
    }
    if (!is_outdated(model, event, application_kind_of(row)) &&
        (event->usual_at_ns > row->usual_at_ns || bounded(event->usual) > row->usual)) {
        row->usual = bounded(event->usual);
        row->usual_at_ns = event->usual_at_ns;
    }
    row->has_waited = row->has_waited || event->has_waited;
    if (event->run == NULL || (move->run != NULL && strcmp(event->run, move->run) < 0)) {
        return row;
    }
    uint64_t id = applications_move_id(event->run);
    if (row->move != id || event->back_at_ns > 0) {
        row->back_at_ns = wide_count(event->back_at_ns);
    }
    row->move = id;
    row->before = bounded(event->before);
    return row;
}

static void apply_past(struct model *model, const struct event *any)
{
    (void)take_past(model, &any->u.past_application);
}

static void apply_past_edge(struct model *model, const struct event *any)
{
    const struct evt_past_edge *event = &any->u.past_edge;
    struct application_row *row = take_past(model, &event->row);
    if (row == NULL) {
        return;
    }
    if (event->first_at_ns > 0 &&
        (row->first_at_ns == 0 || event->first_at_ns < row->first_at_ns)) {
        row->first_at_ns = event->first_at_ns;
    }
    if (row->usual_at_ns == event->row.usual_at_ns) {
        model_set_text(model, &row->mirrors, event->mirrors);
        model_set_text(model, &row->sources, event->sources);
    }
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
    I64("edges_at_ns", applications.edges_at_ns, UNIT_UTC_NS),
    I64("copies_at_ns", applications.copies_at_ns, UNIT_UTC_NS),
    BOOL("lacks_edges", applications.lacks_edges),
};

static const struct event_field client_fields[] = {
    KEY_TEXT("cluster", client.cluster),
    KEY_TEXT("account_key", client.account_key),
    KEY_TEXT("name", client.name),
    I64("count", client.count, UNIT_COUNT),
    I64("settled", client.settled, UNIT_COUNT),
    BOOL("may_lack_timer", client.may_lack_timer),
};

static const struct event_field readers_fields[] = {
    KEY_TEXT("server", readers.server),          KEY_TEXT("account", readers.account),
    TEXT("account_key", readers.account_key),    KEY_TEXT("stream", readers.stream),
    KEY_TEXT("source", readers.source),          I64("count", readers.count, UNIT_COUNT),
    I64("settled", readers.settled, UNIT_COUNT), BOOL("are_ephemeral", readers.are_ephemeral),
};

/* NOLINTBEGIN(bugprone-macro-parentheses): a member's name cannot be in parentheses */
#define LIST_FIELDS(body)                                                                          \
    KEY_TEXT("cluster", body.cluster), KEY_BOOL("is_consumers", body.is_consumers),                \
        BOOL("is_partial", body.is_partial), I64("listed_at_ns", body.listed_at_ns, UNIT_UTC_NS),  \
        I64("first_at_ns", body.first_at_ns, UNIT_UTC_NS)

#define PAST_FIELDS(body)                                                                          \
    KEY_TEXT("cluster", body.cluster), KEY_TEXT("account_key", body.account_key),                  \
        KEY_TEXT("stream", body.stream), KEY_TEXT("name", body.name),                              \
        I64("count", body.count, UNIT_COUNT), I64("seen_at_ns", body.seen_at_ns, UNIT_UTC_NS),     \
        I64("usual", body.usual, UNIT_COUNT), I64("usual_at_ns", body.usual_at_ns, UNIT_UTC_NS),   \
        BOOL("has_waited", body.has_waited), TEXT("run", body.run),                                \
        I64("before", body.before, UNIT_COUNT), I64("back_at_ns", body.back_at_ns, UNIT_UTC_NS)
/* NOLINTEND(bugprone-macro-parentheses) */

static const struct event_field list_fields[] = {LIST_FIELDS(application_list)};
static const struct event_field past_fields[] = {PAST_FIELDS(past_application)};
static const struct event_field edge_list_fields[] = {LIST_FIELDS(edge_list.list)};

static const struct event_field edge_fields[] = {
    KEY_TEXT("cluster", edge.cluster),
    KEY_TEXT("account_key", edge.account_key),
    KEY_TEXT("name", edge.name),
    I64("count", edge.count, UNIT_COUNT),
};

static const struct event_field edge_copies_fields[] = {
    KEY_TEXT("cluster", edge_copies.cluster),     KEY_TEXT("account", edge_copies.account),
    TEXT("account_key", edge_copies.account_key), KEY_TEXT("stream", edge_copies.stream),
    I64("count", edge_copies.count, UNIT_COUNT),  I64("settled", edge_copies.settled, UNIT_COUNT),
    TEXT("mirrors", edge_copies.mirrors),         TEXT("sources", edge_copies.sources),
};

static const struct event_field past_edge_fields[] = {
    PAST_FIELDS(past_edge.row),
    I64("first_at_ns", past_edge.first_at_ns, UNIT_UTC_NS),
    TEXT("mirrors", past_edge.mirrors),
    TEXT("sources", past_edge.sources),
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
    {.type = EVT_EDGE,
     .name = "edge",
     BODY(edge),
     FIELDS(edge_fields),
     .apply = apply_edge,
     .is_apart = true},
    {.type = EVT_EDGE_COPIES,
     .name = "edge_copies",
     BODY(edge_copies),
     FIELDS(edge_copies_fields),
     .apply = apply_edge_copies,
     HAS_ACCOUNT(edge_copies),
     .is_apart = true},
    {.type = EVT_EDGE_LIST,
     .name = "edge_list",
     BODY(edge_list),
     FIELDS(edge_list_fields),
     .apply = apply_edge_list,
     .is_apart = true},
    {.type = EVT_PAST_EDGE,
     .name = "past_edge",
     BODY(past_edge),
     FIELDS(past_edge_fields),
     .apply = apply_past_edge,
     .is_apart = true},
};

/* ---- tables ---- */

#define ROW struct application_move_row
/* NOLINTBEGIN(bugprone-macro-parentheses): a member's name cannot be in parentheses */
#define COUNTS(column, key, member)                                                                \
    column(key "_is_known", member.is_known, STATE_BOOL),                                          \
        column(key "_before_at_ns", member.before_at_ns, STATE_I64),                               \
        column(key "_before", member.before, STATE_NUMBER),                                        \
        column(key "_back", member.back, STATE_NUMBER),                                            \
        column(key "_missing", member.missing, STATE_NUMBER),                                      \
        column(key "_unknown", member.unknown, STATE_NUMBER),                                      \
        column(key "_excused", member.excused, STATE_NUMBER),                                      \
        column(key "_fewer", member.fewer, STATE_NUMBER),                                          \
        column(key "_last_at_ns", member.last_at_ns, STATE_I64),                                   \
        column(key "_is_partial", member.is_partial, STATE_BOOL)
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
    COUNTS(COLUMN, "consumers", counts[APPLICATION_CONSUMER]),
    COUNTS(COLUMN, "clients", counts[APPLICATION_CLIENT]),
    COLUMN("working_at_ns", working_at_ns, STATE_I64),
    COLUMN_ADDED("is_logged", is_logged, STATE_BOOL),
    COUNTS(COLUMN_ADDED, "edges", counts[APPLICATION_EDGE]),
    COUNTS(COLUMN_ADDED, "copies", counts[APPLICATION_EDGE_COPY]),
    COLUMN_ADDED("edge_at_ns", edge_at_ns, STATE_I64),
    COLUMN_ADDED("down_at_ns", down_at_ns, STATE_I64),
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
    COLUMN("region", region, STATE_TEXT),
    COLUMN("is_consumers", is_consumers, STATE_BOOL),
    COLUMN("is_partial", is_partial, STATE_BOOL),
    COLUMN("at_ns", at_ns, STATE_I64),
    COLUMN("first_at_ns", first_at_ns, STATE_I64),
    COLUMN_ADDED("is_of_edges", is_of_edges, STATE_BOOL),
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
    COLUMN("region", region, STATE_TEXT),
    COLUMN("account_key", account_key, STATE_TEXT),
    COLUMN("stream", stream, STATE_TEXT),
    COLUMN("name", name, STATE_TEXT),
    COLUMN("count", count, STATE_NUMBER),
    COLUMN("usual", usual, STATE_NUMBER),
    COLUMN("seen_at_ns", seen_at_ns, STATE_I64),
    COLUMN("usual_at_ns", usual_at_ns, STATE_I64),
    COLUMN("has_waited", has_waited, STATE_BOOL),
    COLUMN("move", move, STATE_U64),
    COLUMN("before", before, STATE_NUMBER),
    COLUMN("back_at_ns", back_at_ns, STATE_I64),
    COLUMN_ADDED("first_at_ns", first_at_ns, STATE_I64),
    COLUMN_ADDED("mirrors", mirrors, STATE_TEXT),
    COLUMN_ADDED("sources", sources, STATE_TEXT),
    COLUMN_ADDED("may_lack_timer", may_lack_timer, STATE_BOOL),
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

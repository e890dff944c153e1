/*
 * source_account_api.c - what an account sees of the meta group and of the routes between regions.
 *
 * Only the meta leader responds to STREAM.NAMES, so a response implies a quorum. Servers also
 * report "no leader" during an election, so the quorum counts as lost only when that lasts.
 *
 * See:   core/health/regions/witness_streams.c; tests/unit/core/health/test_account_api.c
 */
#include "core/health/regions/witness_impl.h"
#include "farshore/base/text.h"
#include "farshore/core/util/wide.h"
#include "source.h"

#define REACHES_MOST (CONTACT_REGIONS * (CONTACT_REGIONS + 1))

static enum tri quorum_of(const struct model *model, const struct account_api_row *row)
{
    int64_t fresh_ns = MISSES * model->interval_ns;
    if (row->leaderless_mono_ns != NEVER) {
        bool is_lasting = row->refused_mono_ns - row->leaderless_mono_ns >= LEADERLESS_NS &&
                          witness_is_within(model, row->refused_mono_ns, 2 * fresh_ns);
        return is_lasting ? TRI_NO : TRI_UNKNOWN;
    }
    return witness_is_within(model, witness_since_refill(model, row->leader_mono_ns), fresh_ns)
               ? TRI_YES
               : TRI_UNKNOWN;
}

static void evaluate_quorum(struct model *model)
{
    if (model_has_system_account(model)) {
        return;
    }
    enum tri before = model->meta.has_quorum;
    model->meta.has_quorum = quorum_of(model, model->account_api.state);
    if (model->meta.has_quorum == before) {
        return;
    }
    if (model->meta.has_quorum == TRI_YES) {
        CHANGE(model, SEV_INFO, "the JetStream meta leader responds");
    } else if (model->meta.has_quorum == TRI_NO) {
        CHANGE(model, SEV_CRIT, "JetStream has no meta leader: streams cannot be changed");
    } else {
        CHANGE(model, SEV_WARN, "the JetStream meta leader does not respond");
    }
}

static struct account_api_row *take_state(struct model *model)
{
    struct account_api_tables *tables = &model->account_api;
    if (tables->state_count == 0) {
        if (!model_make_room(model, (void **)&tables->state, 0, &tables->state_capacity,
                             sizeof(*tables->state))) {
            return NULL;
        }
        tables->state[tables->state_count++] = (struct account_api_row){
            .leader_mono_ns = NEVER, .leaderless_mono_ns = NEVER, .refused_mono_ns = NEVER};
        model->link_count = 0; /* the links that the configured regions imply cannot be seen */
    }
    return tables->state;
}

static void apply_account_api(struct model *model, const struct event *any)
{
    const struct evt_account_api *event = &any->u.account_api;
    struct account_api_row *row = take_state(model);
    if (row == NULL) {
        return;
    }
    if (event->has_leader) {
        row->leader_mono_ns = model->mono_ns;
        row->leaderless_mono_ns = NEVER;
    } else if (event->is_leaderless) {
        row->refused_mono_ns = model->mono_ns;
        if (row->leaderless_mono_ns == NEVER) {
            row->leaderless_mono_ns = model->mono_ns;
        }
    }
    if (event->problem != NULL && !text_equal(event->problem, row->problem)) {
        CHANGE(model, SEV_WARN, event->problem);
    }
    model_set_text(model, &row->problem, event->problem);
    evaluate_quorum(model);
}

static struct reach_row *take_reach(struct model *model, uint32_t region, uint32_t via)
{
    struct account_api_tables *tables = &model->account_api;
    const struct reach_row *found = model_find_reach(model, region, via);
    if (found != NULL) {
        return &tables->reaches[found - tables->reaches];
    }
    if (tables->reach_count == REACHES_MOST ||
        !model_make_room(model, (void **)&tables->reaches, tables->reach_count,
                         &tables->reach_capacity, sizeof(*tables->reaches))) {
        return NULL;
    }
    struct reach_row *row = &tables->reaches[tables->reach_count++];
    *row = (struct reach_row){
        .region = region, .via = via, .response_mono_ns = NEVER, .failing_mono_ns = NEVER};
    return row;
}

static void apply_reach(struct model *model, const struct event *any)
{
    const struct evt_reach *event = &any->u.reach;
    uint32_t region = model_region(model, event->region);
    uint32_t via = model_find_region(model, event->via);
    if (region == ROW_NONE || via == region || (via == ROW_NONE && event->via != NULL)) {
        return;
    }
    struct reach_row *row = take_reach(model, region, via);
    if (row == NULL) {
        return;
    }
    row->requests = wide_count(event->requests);
    row->responses = wide_count(event->responses);
    row->offline = wide_count(event->offline);
    row->mono_ns = model->mono_ns;
    row->response_mono_ns = row->responses > 0 ? model->mono_ns : row->response_mono_ns;
    if (row->responses >= row->requests) {
        row->failing_mono_ns = NEVER;
    } else if (witness_since_refill(model, row->failing_mono_ns) == NEVER) {
        row->failing_mono_ns = model->mono_ns;
    }
}

static const struct event_field account_api_fields[] = {
    BOOL("has_leader", account_api.has_leader),
    BOOL("is_leaderless", account_api.is_leaderless),
    TEXT("problem", account_api.problem),
};

static const struct event_field reach_fields[] = {
    KEY_TEXT("region", reach.region),
    KEY_TEXT("via", reach.via),
    I64("requests", reach.requests, UNIT_COUNT),
    I64("responses", reach.responses, UNIT_COUNT),
    I64("offline", reach.offline, UNIT_COUNT),
};

static const struct event_info events[] = {
    {.type = EVT_ACCOUNT_API,
     .name = "account_api",
     BODY(account_api),
     FIELDS(account_api_fields),
     .apply = apply_account_api,
     .is_apart = true},
    {.type = EVT_REACH,
     .name = "reach",
     BODY(reach),
     FIELDS(reach_fields),
     .apply = apply_reach,
     .is_apart = true},
};

#define ROW struct account_api_row
static const struct state_field state_columns[] = {
    COLUMN("leader_mono_ns", leader_mono_ns, STATE_TIME),
    COLUMN("leaderless_mono_ns", leaderless_mono_ns, STATE_TIME),
    COLUMN("refused_mono_ns", refused_mono_ns, STATE_TIME),
    COLUMN("problem", problem, STATE_TEXT),
};
#undef ROW

static const struct state_table state_table = {
    .id = 23,
    .name = "account_api",
    FIELDS(state_columns),
    ARRAY(struct model, account_api.state, account_api.state_count, account_api.state_capacity),
    .most = 1,
};

#define ROW struct reach_row
static const struct state_field reach_columns[] = {
    COLUMN_REF("region", region, region_table),
    COLUMN_REF("via", via, region_table),
    COLUMN("requests", requests, STATE_I64),
    COLUMN("responses", responses, STATE_I64),
    COLUMN("offline", offline, STATE_I64),
    COLUMN("sample_mono_ns", mono_ns, STATE_TIME),
    COLUMN("response_mono_ns", response_mono_ns, STATE_TIME),
    COLUMN("failing_mono_ns", failing_mono_ns, STATE_TIME),
};
#undef ROW

static const struct state_table reach_table = {
    .id = 24,
    .name = "reach",
    FIELDS(reach_columns),
    ARRAY(struct model, account_api.reaches, account_api.reach_count, account_api.reach_capacity),
    .most = REACHES_MOST,
};

/* A duration is worked out from the two reports. */
static bool check(const struct model *model)
{
    const struct account_api_row *row = model->account_api.state;
    return model_has_system_account(model) || row->leaderless_mono_ns == NEVER ||
           row->refused_mono_ns != NEVER;
}

const struct source source_account_api = {
    EVENTS(events),
    TABLES(&state_table, &reach_table),
    .tick = evaluate_quorum,
    .check = check,
};

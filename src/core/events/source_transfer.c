/*
 * source_transfer.c - adds up what the gateway connections of one region send to another.
 *
 * Both ends report each connection, so only the sender's counters are used. They start at 0 with
 * each connection, which is recognized by its age.
 *
 * See: core/views/view_transfer.c; tests/unit/core/views/test_transfer.c
 */
#include "core/model/rows_transfer.h"
#include "farshore/core/util/wide.h"
#include "source.h"

#define AGE_JITTER_NS (3 * NS_PER_S) /* ages are rounded to seconds, and replies are delayed */

static void apply_cost(struct model *model, const struct event *any)
{
    struct transfer_tables *tables = &model->transfer;
    if (tables->cost_count == 0) {
        if (!model_make_room(model, (void **)&tables->cost, 0, &tables->cost_capacity,
                             sizeof(*tables->cost))) {
            return;
        }
        tables->cost[tables->cost_count++] = (struct cost_row){0};
    }
    tables->cost->per_gb_micros = any->u.cost.per_gb_micros;
    model_set_text(model, &tables->cost->currency, any->u.cost.currency);
}

static struct transfer_row *find_row(struct model *model, uint32_t from, uint32_t to)
{
    for (uint32_t i = 0; i < model->transfer.count; i++) {
        if (model->transfer.rows[i].from == from && model->transfer.rows[i].to == to) {
            return &model->transfer.rows[i];
        }
    }
    return NULL;
}

static struct transfer_row *take_row(struct model *model, uint32_t from, uint32_t to)
{
    struct transfer_tables *tables = &model->transfer;
    struct transfer_row *row = find_row(model, from, to);
    if (row != NULL || tables->count >= model->link_limit ||
        !model_make_room(model, (void **)&tables->rows, tables->count, &tables->capacity,
                         sizeof(*tables->rows))) {
        return row;
    }
    /* Keep the order of the regions, so that every process lists the directions alike. */
    for (row = &tables->rows[tables->count++];
         row > tables->rows && (row[-1].from > from || (row[-1].from == from && row[-1].to > to));
         row--) {
        row[0] = row[-1];
    }
    *row = (struct transfer_row){
        .from = from, .to = to, .first_mono_ns = model->mono_ns, .youngest_ns = MONO_MAX_NS};
    return row;
}

static void add_sent(struct transfer_row *row, int64_t msgs, int64_t bytes)
{
    row->msgs = wide_add(row->msgs, msgs);
    row->bytes = wide_add(row->bytes, bytes);
}

/* The first report of a server's connection. */
static void count_first(const struct model *model, struct transfer_row *row,
                        const struct gateway_counters *now)
{
    int64_t watched_ns = now->mono_ns - row->first_mono_ns;
    if (now->uptime_ns < watched_ns) {
        add_sent(row, now->msgs, now->bytes);
    } else if (watched_ns <= MISSES * model->interval_ns) {
        int64_t age_ns = now->uptime_ns - watched_ns;
        row->earlier_msgs = wide_add(row->earlier_msgs, now->msgs);
        row->earlier_bytes = wide_add(row->earlier_bytes, now->bytes);
        row->oldest_ns = wide_later(row->oldest_ns, age_ns);
        row->youngest_ns = age_ns < row->youngest_ns ? age_ns : row->youngest_ns;
    } else {
        /* Its totals may include what was counted before the server was forgotten. */
        row->missed_ns = watched_ns;
        row->youngest_ns = 0;
    }
}

/* Was the connection made after the previous report? A new one may already have sent more. */
static bool is_new_connection(const struct gateway_counters *before,
                              const struct gateway_counters *now, bool has_decreased)
{
    int64_t younger_ns = before->uptime_ns + (now->mono_ns - before->mono_ns) - now->uptime_ns;
    return younger_ns >= before->uptime_ns / 2 && (has_decreased || younger_ns > AGE_JITTER_NS);
}

void transfer_count(struct model *model, uint32_t from, struct gateway_row *gateway,
                    const struct evt_gateway *event)
{
    bool is_countable =
        model->transfer.cost_count > 0 && event->uptime_ns >= 0 && event->uptime_ns <= MONO_MAX_NS;
    struct transfer_row *row = is_countable ? take_row(model, from, gateway->remote) : NULL;
    if (row == NULL) {
        return;
    }
    const struct gateway_counters *before = &gateway->counted;
    struct gateway_counters now = {.msgs = wide_count(event->msgs),
                                   .bytes = wide_count(event->bytes),
                                   .uptime_ns = event->uptime_ns,
                                   .mono_ns = model->mono_ns,
                                   .is_set = true};
    bool has_decreased = now.msgs < before->msgs || now.bytes < before->bytes;
    if (!before->is_set) {
        count_first(model, row, &now);
    } else if (is_new_connection(before, &now, has_decreased)) {
        add_sent(row, now.msgs, now.bytes);
    } else if (!has_decreased) {
        add_sent(row, now.msgs - before->msgs, now.bytes - before->bytes);
    } else if (now.uptime_ns <= before->uptime_ns) {
        return; /* a later reply has overtaken this one */
    }
    gateway->counted = now;
    row->last_mono_ns = model->mono_ns;
}

static void apply_gateway_tls(struct model *model, const struct event *any)
{
    const struct evt_gateway_tls *event = &any->u.gateway_tls;
    uint32_t server = model_find_server(model, event->server);
    struct transfer_row *row = server == ROW_NONE
                                   ? NULL
                                   : find_row(model, model->servers[server].region,
                                              model_find_region(model, event->remote));
    if (row != NULL) {
        model_set_text(model, &row->tls_version, event->version);
    }
}

static const struct event_field cost_fields[] = {
    I64("per_gb_micros", cost.per_gb_micros, UNIT_COUNT),
    TEXT("currency", cost.currency),
};

static const struct event_field gateway_tls_fields[] = {
    KEY_TEXT("server", gateway_tls.server),
    TEXT("cluster", gateway_tls.cluster),
    KEY_TEXT("remote", gateway_tls.remote),
    TEXT("version", gateway_tls.version),
};

static const struct event_info events[] = {
    {.type = EVT_COST,
     .name = "cost",
     BODY(cost),
     FIELDS(cost_fields),
     .apply = apply_cost,
     .is_apart = true},
    {.type = EVT_GATEWAY_TLS,
     .name = "gateway_tls",
     BODY(gateway_tls),
     FIELDS(gateway_tls_fields),
     .apply = apply_gateway_tls,
     .is_apart = true},
};

#define ROW struct cost_row
static const struct state_field cost_columns[] = {
    COLUMN("per_gb_micros", per_gb_micros, STATE_I64),
    COLUMN("currency", currency, STATE_TEXT),
};
#undef ROW

static const struct state_table cost_table = {
    .id = 41,
    .name = "cost",
    FIELDS(cost_columns),
    ARRAY(struct model, transfer.cost, transfer.cost_count, transfer.cost_capacity),
    .most = 1,
};

#define ROW struct transfer_row
static const struct state_field transfer_columns[] = {
    COLUMN_REF("from", from, region_table),
    COLUMN_REF("to", to, region_table),
    COLUMN("first_mono_ns", first_mono_ns, STATE_TIME),
    COLUMN("last_mono_ns", last_mono_ns, STATE_TIME),
    COLUMN("msgs", msgs, STATE_I64),
    COLUMN("bytes", bytes, STATE_I64),
    COLUMN("earlier_msgs", earlier_msgs, STATE_I64),
    COLUMN("earlier_bytes", earlier_bytes, STATE_I64),
    COLUMN("oldest_ns", oldest_ns, STATE_TIME),
    COLUMN("youngest_ns", youngest_ns, STATE_TIME),
    COLUMN("missed_ns", missed_ns, STATE_TIME),
    COLUMN("tls_version", tls_version, STATE_TEXT),
};
#undef ROW

static const struct state_table transfer_table = {
    .id = 42,
    .name = "transfer",
    FIELDS(transfer_columns),
    ARRAY(struct model, transfer.rows, transfer.count, transfer.capacity),
    LIMIT(link_limit),
};

static bool is_time(int64_t ns)
{
    return ns >= 0 && ns <= MONO_MAX_NS;
}

static bool are_counters_valid(const struct server_row *server)
{
    for (uint32_t i = 0; i < server->gateway_count; i++) {
        const struct gateway_counters *counted = &server->gateways[i].counted;
        if (counted->msgs < 0 || counted->bytes < 0 || !is_time(counted->uptime_ns) ||
            !is_time(counted->mono_ns)) {
            return false;
        }
    }
    return true;
}

/* Differences of these numbers must not overflow. */
static bool check(const struct model *model)
{
    for (uint32_t i = 0; i < model->transfer.count; i++) {
        const struct transfer_row *row = &model->transfer.rows[i];
        if (row->from >= model->region_count || row->to >= model->region_count ||
            !is_time(row->first_mono_ns) || !is_time(row->last_mono_ns) ||
            !is_time(row->oldest_ns) || !is_time(row->youngest_ns) || row->msgs < 0 ||
            row->bytes < 0 || row->earlier_msgs < 0 || row->earlier_bytes < 0) {
            return false;
        }
    }
    for (uint32_t i = 0; i < model->server_count; i++) {
        if (!are_counters_valid(&model->servers[i])) {
            return false;
        }
    }
    return true;
}

const struct source source_transfer = {
    EVENTS(events),
    TABLES(&cost_table, &transfer_table),
    .check = check,
};

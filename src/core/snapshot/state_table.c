/*
 * state_table.c - the tables of a model: how many rows, where they lie, how one more is made.
 *
 * Rules: rows go in their order, which the events alone decide; the log goes oldest first, so that
 *        where its ring stands does not matter. What follows from a row (its place in an index) is
 *        made by adopt.
 */
#include "state_table.h"

#include <string.h>

#include "state_fields.h"

/* ---- counts and rows ---- */

static uint32_t count_one(const struct model *model, uint32_t parent)
{
    (void)model;
    (void)parent;
    return 1;
}

static void *row_model(struct model *model, uint32_t parent, uint32_t row)
{
    (void)parent;
    (void)row;
    return model;
}

/* Tables that are plain arrays of the model. */
#define ARRAY(name, rows, row_count, capacity)                                                     \
    static uint32_t count_##name(const struct model *model, uint32_t parent)                       \
    {                                                                                              \
        (void)parent;                                                                              \
        return model->row_count;                                                                   \
    }                                                                                              \
    static void *row_##name(struct model *model, uint32_t parent, uint32_t row)                    \
    {                                                                                              \
        (void)parent;                                                                              \
        return &model->rows[row];                                                                  \
    }                                                                                              \
    static void *add_##name(struct model *model, uint32_t parent)                                  \
    {                                                                                              \
        (void)parent;                                                                              \
        if (!model_make_room(model, (void **)&model->rows, model->row_count, &model->capacity,     \
                             sizeof(*model->rows))) {                                              \
            return NULL;                                                                           \
        }                                                                                          \
        void *row = &model->rows[model->row_count++];                                              \
        memset(row, 0, sizeof(*model->rows));                                                      \
        return row;                                                                                \
    }

ARRAY(regions, regions, region_count, region_capacity)
ARRAY(links, links, link_count, link_capacity)
ARRAY(servers, servers, server_count, server_capacity)
ARRAY(streams, streams, stream_count, stream_capacity)
ARRAY(mirrors, mirrors, mirror_count, mirror_capacity)
ARRAY(shown, shown, shown_count, shown_capacity)
ARRAY(probes, probes, probe_count, probe_capacity)
ARRAY(writes, writes, write_count, write_capacity)
ARRAY(splits, splits, split_count, split_capacity)
ARRAY(consumers, consumers, consumer_count, consumer_capacity)
ARRAY(runs, runs, run_count, run_capacity)
ARRAY(holders, holders, holder_count, holder_capacity)
ARRAY(dns, dns, dns_count, dns_capacity)
ARRAY(accounts, accounts.rows, accounts.count, accounts.capacity)

static uint32_t count_gateways(const struct model *model, uint32_t parent)
{
    return model->servers[parent].gateway_count;
}

static void *row_gateway(struct model *model, uint32_t parent, uint32_t row)
{
    return &model->servers[parent].gateways[row];
}

static void *add_gateway(struct model *model, uint32_t parent)
{
    struct server_row *server = &model->servers[parent];
    if (server->gateway_count >= model->limits.regions ||
        !model_make_room(model, (void **)&server->gateways, server->gateway_count,
                         &server->gateway_capacity, sizeof(*server->gateways))) {
        return NULL;
    }
    struct gateway_row *row = &server->gateways[server->gateway_count++];
    memset(row, 0, sizeof(*row));
    return row;
}

static uint32_t count_claims(const struct model *model, uint32_t parent)
{
    (void)model;
    (void)parent;
    return CLAIMS;
}

static void *row_claim(struct model *model, uint32_t parent, uint32_t row)
{
    (void)parent;
    return &model->meta.claims[row];
}

/* What is left of a filling that is nobody's is no state. */
static uint32_t count_peers(const struct model *model, uint32_t parent)
{
    const struct filling *filling = &model->meta.filling;
    if (parent == CLAIMS) {
        return filling->server != ROW_NONE ? filling->peer_count : 0;
    }
    return model->meta.claims[parent].peer_count;
}

static void *row_peer(struct model *model, uint32_t parent, uint32_t row)
{
    return parent == CLAIMS ? &model->meta.filling.peers[row]
                            : &model->meta.claims[parent].peers[row];
}

static void *add_peer(struct model *model, uint32_t parent)
{
    bool is_filling = parent == CLAIMS;
    struct claim *claim = &model->meta.claims[is_filling ? 0 : parent];
    struct peer_row **peers = is_filling ? &model->meta.filling.peers : &claim->peers;
    uint32_t *count = is_filling ? &model->meta.filling.peer_count : &claim->peer_count;
    uint32_t *capacity = is_filling ? &model->meta.filling.peer_capacity : &claim->peer_capacity;
    uint32_t before = *capacity;
    if (*count >= model->limits.servers ||
        !model_make_room(model, (void **)peers, *count, capacity, sizeof(**peers))) {
        return NULL;
    }
    memset(*peers + before, 0, (*capacity - before) * sizeof(**peers));
    return &(*peers)[(*count)++];
}

static uint32_t count_split_entries(const struct model *model, uint32_t parent)
{
    return model->splits[parent].count;
}

static void *row_split_entry(struct model *model, uint32_t parent, uint32_t row)
{
    return &model->splits[parent].entries[row];
}

static uint32_t count_steps(const struct model *model, uint32_t parent)
{
    return model->runs[parent].step_count;
}

static void *row_step(struct model *model, uint32_t parent, uint32_t row)
{
    return &model->runs[parent].steps[row];
}

static void *add_step(struct model *model, uint32_t parent)
{
    struct run_row *run = &model->runs[parent];
    if (run->step_count >= RUN_STEPS_MOST ||
        !model_make_room(model, (void **)&run->steps, run->step_count, &run->step_capacity,
                         sizeof(*run->steps))) {
        return NULL;
    }
    struct run_step_row *row = &run->steps[run->step_count++];
    memset(row, 0, sizeof(*row));
    return row;
}

static uint32_t count_dns_targets(const struct model *model, uint32_t parent)
{
    return model->dns[parent].target_count;
}

static void *row_dns_target(struct model *model, uint32_t parent, uint32_t row)
{
    return &model->dns[parent].targets[row];
}

static void *add_dns_target(struct model *model, uint32_t parent)
{
    void *row = dns_add_target(model, &model->dns[parent]);
    return row != NULL ? memset(row, 0, sizeof(struct dns_target_row)) : NULL;
}

static uint32_t count_dns_answers(const struct model *model, uint32_t parent)
{
    return model->dns[parent].answer_count;
}

static void *row_dns_answer(struct model *model, uint32_t parent, uint32_t row)
{
    return &model->dns[parent].answers[row];
}

static void *add_dns_answer(struct model *model, uint32_t parent)
{
    void *row = dns_add_answer(model, &model->dns[parent]);
    return row != NULL ? memset(row, 0, sizeof(struct dns_answer_row)) : NULL;
}

static uint32_t count_log(const struct model *model, uint32_t parent)
{
    (void)parent;
    return model->log_count;
}

static void *row_log(struct model *model, uint32_t parent, uint32_t row)
{
    (void)parent;
    bool is_full = model->log_count == model->limits.log_lines;
    uint32_t first = is_full ? model->log_next : 0;
    return &model->log[(first + row) % model->log_count];
}

static void *add_log(struct model *model, uint32_t parent)
{
    (void)parent;
    struct change_row *row =
        model->log_count < model->limits.log_lines ? change_next_row(model) : NULL;
    if (row != NULL) {
        memset(row, 0, sizeof(*row));
    }
    return row;
}

/* ---- what follows from a row ---- */

static bool adopt_region(struct model *model, uint32_t row)
{
    return model_is_name(model->regions[row].name);
}

static bool adopt_probe(struct model *model, uint32_t row)
{
    return model_is_name(model->probes[row].name);
}

static bool adopt_run(struct model *model, uint32_t row)
{
    return model_is_name(model->runs[row].run);
}

static bool adopt_dns(struct model *model, uint32_t row)
{
    return model_is_name(model->dns[row].name) && model_is_name(model->dns[row].type);
}

static bool adopt_write(struct model *model, uint32_t row)
{
    return model->writes[row].subject != NULL;
}

const struct state_table state_tables[STATE_TABLES] = {
    [STATE_MODEL] = {"model", STATE_TABLES, count_one, row_model, NULL, NULL},
    [STATE_REGION] = {"region", STATE_TABLES, count_regions, row_regions, add_regions,
                      adopt_region},
    [STATE_LINK] = {"link", STATE_TABLES, count_links, row_links, add_links, NULL},
    [STATE_SERVER] = {"server", STATE_TABLES, count_servers, row_servers, add_servers,
                      server_adopt},
    [STATE_GATEWAY] = {"gateway", STATE_SERVER, count_gateways, row_gateway, add_gateway, NULL},
    [STATE_CLAIM] = {"claim", STATE_TABLES, count_claims, row_claim, NULL, NULL},
    [STATE_PEER] = {"peer", STATE_CLAIM, count_peers, row_peer, add_peer, NULL},
    [STATE_STREAM] = {"stream", STATE_TABLES, count_streams, row_streams, add_streams,
                      stream_adopt},
    [STATE_MIRROR] = {"mirror", STATE_TABLES, count_mirrors, row_mirrors, add_mirrors, NULL},
    [STATE_SHOWN] = {"shown", STATE_TABLES, count_shown, row_shown, add_shown, NULL},
    [STATE_PROBE] = {"probe", STATE_TABLES, count_probes, row_probes, add_probes, adopt_probe},
    [STATE_WRITE] = {"write", STATE_TABLES, count_writes, row_writes, add_writes, adopt_write},
    [STATE_SPLIT] = {"split", STATE_TABLES, count_splits, row_splits, add_splits, NULL},
    [STATE_SPLIT_ENTRY] = {"split_entry", STATE_SPLIT, count_split_entries, row_split_entry, NULL,
                           NULL},
    [STATE_CONSUMER] = {"consumer", STATE_TABLES, count_consumers, row_consumers, add_consumers,
                        consumer_adopt},
    [STATE_LOG] = {"log", STATE_TABLES, count_log, row_log, add_log, NULL},
    [STATE_RUN] = {"run", STATE_TABLES, count_runs, row_runs, add_runs, adopt_run},
    [STATE_STEP] = {"step", STATE_RUN, count_steps, row_step, add_step, NULL},
    [STATE_HOLDER] = {"holder", STATE_TABLES, count_holders, row_holders, add_holders, NULL},
    [STATE_DNS_RECORD] = {"dns_record", STATE_TABLES, count_dns, row_dns, add_dns, adopt_dns},
    [STATE_DNS_TARGET] = {"dns_target", STATE_DNS_RECORD, count_dns_targets, row_dns_target,
                          add_dns_target, NULL},
    [STATE_DNS_ANSWER] = {"dns_answer", STATE_DNS_RECORD, count_dns_answers, row_dns_answer,
                          add_dns_answer, NULL},
    [STATE_ACCOUNT] = {"account", STATE_TABLES, count_accounts, row_accounts, add_accounts,
                       account_adopt},
};

const struct state_list *state_fields(enum state_of of)
{
    return of == STATE_ACCOUNT      ? &state_list_account
           : of >= STATE_DNS_RECORD ? &state_lists_dns[of - STATE_DNS_RECORD]
           : of >= STATE_RUN        ? &state_lists_run[of - STATE_RUN]
           : of >= STATE_STREAM     ? &state_lists_streams[of - STATE_STREAM]
                                    : &state_lists_network[of];
}

uint32_t state_most(const struct model *model, enum state_of of)
{
    const struct model_limits *limits = &model->limits;
    const uint32_t most[STATE_TABLES] = {
        [STATE_REGION] = limits->regions,
        [STATE_LINK] = limits->regions * limits->regions,
        [STATE_SERVER] = limits->servers,
        [STATE_STREAM] = limits->streams,
        [STATE_MIRROR] = limits->mirrors,
        [STATE_SHOWN] = limits->mirrors,
        [STATE_PROBE] = PROBES_MOST,
        [STATE_WRITE] = WRITES_MOST,
        [STATE_SPLIT] = SPLITS_MOST,
        [STATE_CONSUMER] = CONSUMERS_MOST,
        [STATE_RUN] = RUN_PLACES,
        [STATE_HOLDER] = 1,
        [STATE_DNS_RECORD] = limits->dns_records,
        [STATE_ACCOUNT] = limits->streams,
    };
    return most[of] != 0 ? most[of] : UINT32_MAX; /* add() knows */
}

uint32_t state_parents(const struct model *model, enum state_of of)
{
    enum state_of parent = state_tables[of].parent;
    if (parent == STATE_TABLES) {
        return 1;
    }
    return state_tables[parent].count(model, 0) + (of == STATE_PEER ? 1 : 0);
}

/* ---- for all that walk ---- */

void state_walk(const struct model *model, enum state_of of, state_visit *visit, void *context)
{
    /* The walk gives rows to read; nobody writes through them. */
    struct model *rows = (struct model *)(uintptr_t)model;
    for (uint32_t parent = 0; parent < state_parents(model, of); parent++) {
        uint32_t count = state_tables[of].count(model, parent);
        for (uint32_t row = 0; row < count; row++) {
            if (!visit(context, rows, of, parent, row, state_tables[of].row(rows, parent, row))) {
                return;
            }
        }
    }
}

static const size_t element_bytes[] = {
    [STATE_BOOL] = sizeof(bool),       [STATE_BYTE] = sizeof(uint8_t),
    [STATE_NUMBER] = sizeof(uint32_t), [STATE_ROW] = sizeof(uint32_t),
    [STATE_I64] = sizeof(int64_t),     [STATE_TIME] = sizeof(int64_t),
    [STATE_U64] = sizeof(uint64_t),    [STATE_WORD] = sizeof(unsigned),
    [STATE_TEXT] = sizeof(char *),     [STATE_RAW] = sizeof(char *),
    [STATE_CHARS] = sizeof(char),      [STATE_HISTORY] = sizeof(struct history),
};

size_t state_element_bytes(enum state_kind kind)
{
    return element_bytes[kind];
}

int64_t state_number(enum state_kind kind, const void *at)
{
    uint32_t number = 0;
    int64_t wide = 0;
    if (element_bytes[kind] == sizeof(wide)) {
        memcpy(&wide, at, sizeof(wide));
        return wide;
    }
    memcpy(&number, at, element_bytes[kind]);
    return kind == STATE_BOOL || kind == STATE_BYTE ? *(const uint8_t *)at : number;
}

const char *state_text(const void *at)
{
    const char *text = NULL;
    memcpy(&text, at, sizeof(text));
    return text;
}

/*
 * server_rows.c - the rows of servers: found and added by name, and listed by region and name.
 *
 * See: core/events/source_servers.c fills them; core/events/forget.c frees them
 */
#include <string.h>

#include "core/util/line.h"
#include "core/util/versions.h"
#include "farshore/base/hash.h"
#include "farshore/core/formats/meta_members.h"
#include "farshore/core/formats/replaced.h"
#include "model_impl.h"

struct server_key {
    const struct model *model;
    const char *name;
    uint32_t domain; /* ROW_NONE: any */
};

static bool match_server(const void *context, uint32_t row)
{
    const struct server_key *key = context;
    const struct server_row *server = &key->model->servers[row];
    return strcmp(server->name, key->name) == 0 &&
           (key->domain == ROW_NONE || server->domain == key->domain);
}

static uint64_t hash_name(const char *name)
{
    return hash_finish(hash_text(HASH_SEED, name));
}

uint32_t server_find_in(const struct model *model, uint32_t domain, const char *name)
{
    if (name == NULL) {
        return ROW_NONE;
    }
    struct server_key key = {.model = model, .name = name, .domain = domain};
    return index_find(&model->server_index, hash_name(name), match_server, &key);
}

uint32_t model_find_server(const struct model *model, const char *name)
{
    uint32_t found = server_find_in(model, model_domain(model, model->event_region), name);
    return found != ROW_NONE ? found : server_find_in(model, ROW_NONE, name);
}

/* Keep server_order sorted by region, then name. There is room for one more. */
static void insert_in_order(struct model *model, uint32_t server)
{
    const struct server_row *row = &model->servers[server];
    uint32_t at = model->server_order_count++;
    for (; at > 0; at--) {
        const struct server_row *other = &model->servers[model->server_order[at - 1]];
        if (other->region < row->region ||
            (other->region == row->region && strcmp(other->name, row->name) < 0)) {
            break;
        }
        model->server_order[at] = model->server_order[at - 1];
    }
    model->server_order[at] = server;
}

static void begin_server(const struct model *model, struct server_row *row, uint32_t region)
{
    row->next_free = ROW_NONE;
    row->region = region;
    row->domain = model_domain(model, region);
    row->last_mono_ns = NEVER;
    row->past_mono_ns = NEVER;
    row->reply_mono_ns = NEVER;
    row->own_mono_ns = NEVER;
    row->bye_mono_ns = NEVER;
    row->rtt_mono_ns = NEVER;
    row->stats_mono_ns = NEVER;
    row->push_mono_ns = NEVER;
    row->gateways_mono_ns = NEVER;
    row->streams_mono_ns = NEVER;
    row->streams_prev_mono_ns = NEVER;
    row->leads_mono_ns = NEVER;
    row->leads_prev_mono_ns = NEVER;
    row->meta_mono_ns = NEVER;
    row->moved_mono_ns = NEVER;
    row->state = SERVER_UNKNOWN;
    model_begin_since(model, &row->since);
}

uint32_t server_take(struct model *model, const char *name, const char *cluster)
{
    uint32_t domain = model_domain(model, model_find_region(model, cluster));
    uint32_t found = server_find_in(model, domain, name);
    if (found != ROW_NONE || name == NULL || name[0] == '\0') {
        return found;
    }
    if (model_is_api_endpoint(name) == model_has_system_account(model)) {
        return ROW_NONE; /* handed over by a process in the other monitoring mode */
    }
    uint32_t region = model_region(model, cluster);
    if (region == ROW_NONE) {
        return ROW_NONE;
    }
    bool has_free = model->free_server != ROW_NONE;
    if ((!has_free && model->server_count >= model->limits.servers) || !model_is_name(name)) {
        model->overflow.servers++;
        return ROW_NONE;
    }
    if (!model_make_room(model, (void **)&model->server_order, model->server_order_count,
                         &model->server_order_capacity, sizeof(*model->server_order)) ||
        (!has_free && !model_make_room(model, (void **)&model->servers, model->server_count,
                                       &model->server_capacity, sizeof(*model->servers)))) {
        return ROW_NONE;
    }
    uint32_t server = has_free ? model->free_server : model->server_count;
    struct server_row *row = &model->servers[server];
    uint32_t next_free = has_free ? row->next_free : ROW_NONE;
    memset(row, 0, sizeof(*row));
    row->region = ROW_NONE;
    row->next_free = next_free; /* keep the free list intact if this fails */
    model_set_text(model, &row->name, name);
    if (row->name == NULL) {
        return ROW_NONE;
    }
    if (!index_add(&model->server_index, model->alloc, hash_name(name), server)) {
        model->overflow.memory++;
        model_free_text(model, &row->name);
        return ROW_NONE;
    }
    model->free_server = next_free;
    model->server_count += has_free ? 0 : 1;
    begin_server(model, row, region);
    insert_in_order(model, server);
    return server;
}

bool server_adopt(struct model *model, uint32_t server)
{
    const char *name = model->servers[server].name;
    if (name == NULL) {
        return true;
    }
    if (!model_is_name(name) || model->servers[server].region >= model->region_count ||
        server_find_in(model, model->servers[server].domain, name) != ROW_NONE ||
        !model_make_room(model, (void **)&model->server_order, model->server_order_count,
                         &model->server_order_capacity, sizeof(*model->server_order)) ||
        !index_add(&model->server_index, model->alloc, hash_name(name), server)) {
        return false;
    }
    insert_in_order(model, server);
    return true;
}

void server_move(struct model *model, uint32_t server, uint32_t region)
{
    struct server_row *row = &model->servers[server];
    uint32_t at = 0;
    while (model->server_order[at] != server) {
        at++;
    }
    model->server_order_count--;
    memmove(model->server_order + at, model->server_order + at + 1,
            (model->server_order_count - at) * sizeof(*model->server_order));
    row->region = region;
    row->gateway_count = 0;
    insert_in_order(model, server);
}

const struct gateway_row *server_outbound(const struct server_row *row, uint32_t remote)
{
    for (uint32_t i = 0; i < row->gateway_count; i++) {
        if (row->gateways[i].remote == remote && row->gateways[i].is_up) {
            return &row->gateways[i];
        }
    }
    return NULL;
}

struct gateway_row *server_take_gateway(struct model *model, struct server_row *row,
                                        uint32_t remote)
{
    for (uint32_t i = 0; i < row->gateway_count; i++) {
        if (row->gateways[i].remote == remote) {
            return &row->gateways[i];
        }
    }
    if (!model_make_room(model, (void **)&row->gateways, row->gateway_count, &row->gateway_capacity,
                         sizeof(*row->gateways))) {
        return NULL;
    }
    struct gateway_row *gateway = &row->gateways[row->gateway_count++];
    memset(gateway, 0, sizeof(*gateway));
    gateway->remote = remote;
    gateway->rtt_ns = -1;
    gateway->rtt_mono_ns = NEVER;
    gateway->mono_ns = NEVER;
    gateway->in_msgs = -1;
    gateway->in_mono_ns = NEVER;
    gateway->received_mono_ns = NEVER;
    gateway->prev_mono_ns = NEVER;
    return gateway;
}

/* ---- versions ---- */

static bool is_counted(const struct server_row *row, uint32_t skip)
{
    return row->name != NULL && row->region != skip && row->has_jetstream &&
           row->state == SERVER_UP;
}

struct tally {
    uint32_t from, before, unknown;
};

static struct tally tally_versions(const struct model *model, uint32_t skip,
                                   const struct version *least)
{
    struct tally tally = {0};
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        struct version version;
        if (!is_counted(row, skip)) {
            continue;
        }
        if (!version_parse(row->version, &version)) {
            tally.unknown++;
        } else if (version_compare(&version, least) >= 0) {
            tally.from++;
        } else {
            tally.before++;
        }
    }
    return tally;
}

enum tri versions_all_from(const struct model *model, uint32_t skip, int64_t major, int64_t minor,
                           int64_t patch)
{
    struct version least = {major, minor, patch};
    struct tally tally = tally_versions(model, skip, &least);
    return tally.before > 0 ? TRI_NO : tally.unknown > 0 || tally.from == 0 ? TRI_UNKNOWN : TRI_YES;
}

enum tri versions_any_from(const struct model *model, uint32_t skip, int64_t major, int64_t minor,
                           int64_t patch)
{
    struct version least = {major, minor, patch};
    struct tally tally = tally_versions(model, skip, &least);
    return tally.from > 0 ? TRI_YES : tally.unknown > 0 || tally.before == 0 ? TRI_UNKNOWN : TRI_NO;
}

struct version_span versions_span(const struct model *model, uint32_t region)
{
    struct version_span span = {0};
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        struct version version;
        if (!is_counted(row, ROW_NONE) || (region != ROW_NONE && row->region != region) ||
            !version_parse(row->version, &version)) {
            continue;
        }
        if (span.known == 0 || version_compare(&version, &span.oldest) < 0) {
            span.oldest = version;
            span.oldest_text = row->version;
        }
        if (span.known++ == 0 || version_compare(&version, &span.newest) > 0) {
            span.newest = version;
            span.newest_text = row->version;
        }
    }
    return span;
}

bool versions_are_mixed(const struct model *model)
{
    const struct version_span span = versions_span(model, ROW_NONE);
    return !version_is_same_minor(&span.oldest, &span.newest);
}

void versions_add_upgrade(const struct model *model, char out[VERSION_UPGRADE_BYTES])
{
    enum {
        NAMES_MOST = 3
    };
    const struct version newest = versions_span(model, ROW_NONE).newest;
    int64_t count = 0;
    for (uint32_t i = 0; i < model->region_count; i++) {
        const struct version_span own = versions_span(model, i);
        if (own.known > 0 && !version_is_same_minor(&own.oldest, &newest) && count++ < NAMES_MOST) {
            LINE_ADD(out, VERSION_UPGRADE_BYTES, count > 1 ? " and " : "", model->regions[i].name);
        }
    }
    if (count > NAMES_MOST) {
        line_add(out, VERSION_UPGRADE_BYTES, " and ");
        line_count(out, VERSION_UPGRADE_BYTES, count - NAMES_MOST);
        line_add(out, VERSION_UPGRADE_BYTES, " more");
    }
    line_add(out, VERSION_UPGRADE_BYTES, " to nats-server ");
    line_count(out, VERSION_UPGRADE_BYTES, newest.major);
    line_add(out, VERSION_UPGRADE_BYTES, ".");
    line_count(out, VERSION_UPGRADE_BYTES, newest.minor);
}

/* ---- a number each five seconds, for differences against a minute ago ---- */

void series_add(struct series *series, int64_t mono_ns, int64_t value)
{
    int64_t step = mono_ns / STEP_NS;
    if (series->count == 0 || step - series->step >= SERIES) {
        series->values[SERIES - 1] = value;
        series->step = step;
        series->count = 1;
        return;
    }
    int64_t previous = series->values[SERIES - 1];
    for (; series->step < step; series->step++) {
        memmove(series->values, series->values + 1, (SERIES - 1) * sizeof(series->values[0]));
        series->values[SERIES - 1] = previous;
        series->count += series->count < SERIES ? 1 : 0;
    }
    series->values[SERIES - 1] = value;
}

int64_t series_delta(const struct series *series)
{
    return series->count == SERIES ? series->values[SERIES - 1] - series->values[0] : 0;
}

void versions_range(const struct model *model, const char **lowest, const char **highest)
{
    struct version low = {0}, high = {0}, version;
    *lowest = *highest = NULL;
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->name == NULL || !row->has_jetstream || !version_parse(row->version, &version)) {
            continue;
        }
        if (*lowest == NULL || version_compare(&version, &low) < 0) {
            low = version;
            *lowest = row->version;
        }
        if (*highest == NULL || version_compare(&version, &high) > 0) {
            high = version;
            *highest = row->version;
        }
    }
}

uint32_t server_find_removed(const struct model *model)
{
    for (uint32_t i = 0; i < model->server_count; i++) {
        if (model->servers[i].removed_in != NULL) {
            return i;
        }
    }
    return ROW_NONE;
}

static bool has_other_journal(const struct model *model, const char *account)
{
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (text_equal(row->stream, REPLACED_STREAM) && !text_equal(row->account, account)) {
            return true;
        }
    }
    return false;
}

/* Any account can create a stream of the journal's name, so a doubtful record adds no server. */
void server_note_removed(struct model *model, const char *account, const char *record)
{
    struct removed_server removed;
    bool is_valid = removed_server_read(record, &removed) &&
                    model_find_region(model, removed.region) != ROW_NONE;
    uint32_t server = !is_valid ? ROW_NONE
                      : has_other_journal(model, account)
                          ? model_find_server(model, removed.server)
                          : server_take(model, removed.server, removed.region);
    for (uint32_t i = 0; i < model->server_count; i++) {
        struct server_row *row = &model->servers[i];
        if (i == server) {
            model_set_text(model, &row->removed_in, account);
            row->removed_at_ns = removed.at_ns;
            row->has_jetstream = true;
        } else if (text_equal(row->removed_in, account)) {
            model_free_text(model, &row->removed_in);
        }
    }
}

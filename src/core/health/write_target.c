/*
 * write_target.c - see include/farshore/core/health/write_target.h.
 *
 * Rules: MQTT clients are assumed until the servers have shown that there are none.
 * See:   tests/unit/core/health/test_write_target.c
 */
#include "farshore/core/health/write_target.h"

#include "core/health/regions/edges.h"
#include "core/util/versions.h"
#include "farshore/core/formats/mqtt.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/formats/write_probe_header.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_account.h"
#include "farshore/core/views/view_topology.h"
#include "judge.h"

static enum tri do_servers_trace(const struct model *model)
{
    const char *oldest = versions_span(model, ROW_NONE).oldest_text;
    if (oldest == NULL) {
        return TRI_UNKNOWN;
    }
    return write_probe_version_traces(oldest) ? TRI_YES : TRI_NO;
}

/* Only the observer lists the edges. Across domains every process sees who else is connected. */
static bool may_have_edges(const struct model *model, const struct server_row *server,
                           const char *account)
{
    const struct region_row *region = &model->regions[server->region];
    if (!region->wiring.is_known || !region->wiring.has_leaf_nodes) {
        return !region->wiring.is_known;
    }
    const struct application_list_row *list =
        application_list_find(model, region->name, APPLICATION_EDGE);
    if (list != NULL && !list->is_partial) {
        return edges_total(model, region->name, view_account_key(model, account)) != NULL;
    }
    return server->wiring.lists == 0 || server->wiring.has_unknown_peers ||
           !model_is_across_domains(model);
}

static bool may_reach_mqtt(const struct model *model, const char *account)
{
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *server = &model->servers[i];
        if (server->name == NULL || server->state != SERVER_UP || server->region == ROW_NONE) {
            continue;
        }
        if ((server->has_jetstream && !server_has_listed(server)) ||
            may_have_edges(model, server, account)) {
            return true;
        }
    }
    return mqtt_count_streams(model, account) > 0;
}

static bool is_server_full(const struct model *model, const struct stream_row *row,
                           bool is_in_memory)
{
    if (!row->is_from_leader || row->sample_server == ROW_NONE) {
        return false;
    }
    const struct server_row *server = &model->servers[row->sample_server];
    const struct storage_use *use = &server->storage[is_in_memory];
    return server->state == SERVER_UP && use->limit_bytes > 0 && use->bytes > use->limit_bytes;
}

struct write_target write_target_of(const struct model *model, const char *region,
                                    const char *account, const char *stream)
{
    struct write_target target = {.servers_trace = do_servers_trace(model),
                                  .may_reach_mqtt = may_reach_mqtt(model, account)};
    uint32_t at = model_find_stream_in(model, model_find_region(model, region), account, stream);
    if (at == ROW_NONE || model->streams[at].raw_config == NULL) {
        return target;
    }
    const struct stream_config config = stream_config_of_text(model->streams[at].raw_config);
    target.is_silent = config.no_ack;
    target.replicas = wide_clamp(wide_signed(config.num_replicas), 1, INT8_MAX);
    target.is_in_memory = config.is_in_memory;
    target.is_server_full = is_server_full(model, &model->streams[at], config.is_in_memory);
    return target;
}

/*
 * stream_quorum.c - see stream_quorum.h.
 *
 * Facts: a replica that has met a write error stops, often again after a restart. A moving stream has
 *        members in both regions, and may need both for its quorum.
 * Rules: a missing leader alone proves nothing, because the stream may be in an election.
 * See:   tests/unit/core/health/test_stream_quorum.c
 */
#include "stream_quorum.h"

#include <string.h>

#include "core/health/recovery/moved.h"
#include "core/model/wiring.h"
#include "farshore/base/text.h"
#include "judge.h"

struct members {
    uint32_t count, silent;          /* silent: by the leader's report */
    uint32_t foreign;                /* outside the region of the row */
    uint32_t unseen;                 /* on servers that the model knows at most by name */
    uint32_t present;                /* on servers of regions that respond */
    uint32_t absent_region;          /* a silent region that has one of them; ROW_NONE */
    const struct server_row *absent; /* the server of a silent one; NULL */
};

constexpr int64_t JOINED_NS =
    30 * NS_PER_S; /* by then a server that has started reaches its peers */

bool region_has_silent_gateway(const struct model *model, uint32_t region)
{
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *server = &model->servers[i];
        for (uint32_t g = 0; server->name != NULL && g < server->gateway_count; g++) {
            const struct gateway_row *gateway = &server->gateways[g];
            if (server->state == SERVER_UP && gateway->remote == region && gateway->is_up &&
                gateway->is_peer_silent) {
                return true;
            }
        }
    }
    return false;
}

/* A slow server misses the leader's heartbeats too, but it is also late for everyone else. */
static bool responds_promptly(const struct model *model, const struct server_row *server)
{
    return server->state == SERVER_UP && server->late.count == 0 && !server->is_disabled &&
           model->at_ns - JOINED_NS > server->start_ns;
}

static void count_member(const struct model *model, const struct stream_row *row, const char *text,
                         size_t length, struct members *out)
{
    char member[NAME_MAX_BYTES];
    text_copy(member, length < sizeof(member) ? length + 1 : sizeof(member), text);
    const char *name = strchr(member, ':');
    uint32_t server = name != NULL ? server_find_in(model, row->domain, name + 1) : ROW_NONE;
    out->count++;
    out->unseen += server == ROW_NONE || !model->servers[server].has_jetstream;
    out->foreign += server != ROW_NONE && model->servers[server].region != row->region;
    bool is_silent = strncmp(member, "silent:", 7) == 0 || strncmp(member, "offline:", 8) == 0;
    out->silent += is_silent;
    if (is_silent && server != ROW_NONE) {
        out->absent = &model->servers[server];
    }
    if (server != ROW_NONE && judge_answers(model, model->servers[server].region)) {
        out->present++;
    } else if (server != ROW_NONE) {
        out->absent_region = model->servers[server].region;
    }
}

/* From the text of evt_stream.raft. */
static struct members members_of(const struct model *model, const struct stream_row *row)
{
    struct members out = {.absent_region = ROW_NONE};
    for (const char *at = row->raft != NULL ? row->raft : ""; *at != '\0';) {
        size_t length = strcspn(at, " ");
        count_member(model, row, at, length, &out);
        at += length + (at[length] == ' ' ? 1 : 0);
    }
    return out;
}

static bool is_fresh(const struct model *model, const struct stream_row *row, int64_t mono_ns)
{
    return model_age(model, mono_ns) <= MISSES * judge_streams_interval(model, row->region);
}

bool stream_has_leader(const struct model *model, const struct stream_row *row)
{
    return row->is_from_leader && !row->is_past && is_fresh(model, row, row->sample_mono_ns);
}

bool stream_has_working_mirror(const struct model *model, const struct stream_row *row)
{
    for (uint32_t m = row->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        const struct stream_row *mirror = &model->streams[model->mirrors[m].stream];
        if (mirror->region != row->region && stream_has_leader(model, mirror)) {
            return true;
        }
    }
    return false;
}

const char *stream_broken_by(const struct model *model, const struct stream_row *row)
{
    if (row->stuck_server == NULL || !is_fresh(model, row, row->stuck_mono_ns)) {
        return NULL;
    }
    const struct members members = members_of(model, row);
    bool has_quorum = row->is_from_leader && is_fresh(model, row, row->sample_mono_ns) &&
                      2 * members.silent < members.count;
    return has_quorum ? NULL : row->stuck_server;
}

bool stream_is_led_alone(const struct model *model, const struct stream_row *row)
{
    /* This is asked of every stream, and few have a silent member. */
    if (row->raft == NULL ||
        (strstr(row->raft, "silent:") == NULL && strstr(row->raft, "offline:") == NULL)) {
        return false;
    }
    const struct members members = members_of(model, row);
    return stream_has_leader(model, row) && 2 * members.silent > members.count;
}

const char *stream_find_cut_off(const struct model *model, const struct stream_row *row)
{
    const struct members members = members_of(model, row);
    if (!stream_has_leader(model, row) || members.silent == 0) {
        return NULL;
    }
    if (members.absent != NULL && responds_promptly(model, members.absent)) {
        return members.absent->name;
    }
    return !region_has_silent_gateway(model, row->region) ? NULL
           : members.absent != NULL                       ? members.absent->name
                                                          : "a silent server";
}

bool stream_has_one_replica(const struct stream_row *row)
{
    uint64_t replicas = 0;
    return json_get_u64(json_span_text(row->raw_config), "num_replicas", &replicas) &&
           replicas <= 1;
}

static bool is_live_origin(const struct model *model, const struct stream_row *row)
{
    return row->account != NULL && row->region != ROW_NONE && row->mirror == ROW_NONE &&
           row->gone_mono_ns == NEVER && judge_answers(model, row->region) &&
           !wiring_is_stretched(model) && !wiring_has_several_jetstreams(model);
}

static bool is_any_region_silent(const struct model *model)
{
    for (uint32_t i = 0; i < model->region_count; i++) {
        if (!judge_answers(model, i)) {
            return true;
        }
    }
    return false;
}

uint32_t stream_sent_to(const struct model *model, const struct stream_row *row)
{
    char cluster[NAME_MAX_BYTES];
    uint32_t region = is_live_origin(model, row) && is_any_region_silent(model) &&
                              json_get_text(json_span_text(row->raw_config), "placement.cluster",
                                            cluster, sizeof(cluster))
                          ? model_find_region(model, cluster)
                          : ROW_NONE;
    return region != ROW_NONE && !judge_answers(model, region) ? region : ROW_NONE;
}

/* A move adds and removes members one by one, so their number alone may not show it. */
static bool is_moving(uint64_t replicas, const struct members *members)
{
    return members->count > (replicas > 0 ? replicas : 1) || members->absent_region != ROW_NONE;
}

bool stream_is_settled(const struct model *model, const struct stream_row *row)
{
    const struct members members = members_of(model, row);
    uint64_t replicas = json_u64(json_span_text(row->raw_config), "num_replicas");
    return row->is_from_leader && !is_moving(replicas, &members);
}

bool stream_has_foreign_member(const struct model *model, const struct stream_row *row)
{
    return members_of(model, row).foreign > 0 && !wiring_is_stretched(model);
}

uint32_t stream_count_unseen_members(const struct model *model, const struct stream_row *row)
{
    return row != NULL && model_has_system_account(model) ? members_of(model, row).unseen : 0;
}

uint32_t stream_stranded_by(const struct model *model, const struct stream_row *row)
{
    if (row->is_from_leader || row->is_past || row->raft == NULL || row->replicas == 0 ||
        !is_live_origin(model, row)) {
        return ROW_NONE;
    }
    const struct members members = members_of(model, row);
    if (!is_moving(row->replicas, &members) || 2 * members.present > members.count) {
        return ROW_NONE;
    }
    /* This process may never have seen the dead servers. */
    uint32_t region =
        members.absent_region != ROW_NONE ? members.absent_region : moved_former_region(model, row);
    return region != ROW_NONE && !judge_answers(model, region) ? region : ROW_NONE;
}

uint32_t stream_fails_with(const struct model *model, const struct stream_row *row)
{
    uint32_t silent = stream_stranded_by(model, row);
    return silent != ROW_NONE ? silent : row->region;
}

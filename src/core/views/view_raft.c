/*
 * view_raft.c - the members and the state of each Raft group.
 *
 * How:   the meta groups have the first ids, and each stream's row the ones after them. A stream's members
 *        are the text of evt_stream.raft, and a meta group's are the peers of its leader's claim.
 * See:   tests/unit/ui/panels/test_list_pages.c
 */
#include "farshore/core/views/view_raft.h"

#include <string.h>

#include "core/health/judge.h"
#include "core/model/wiring.h"
#include "farshore/base/array.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_topology.h"

/* What farshore's own polls say. The servers of a region that it cannot see may be alive. */
static enum raft_member_state polled_state(const struct model *model, uint32_t server)
{
    if (server == ROW_NONE || model->servers[server].state == SERVER_UNKNOWN) {
        return MEMBER_UNKNOWN;
    }
    const struct server_row *row = &model->servers[server];
    const struct region_row *region = &model->regions[row->region];
    if (row->state == SERVER_UP && !judge_is_dying(region)) {
        return row->is_disabled ? MEMBER_OFFLINE : MEMBER_RESPONDING;
    }
    bool is_seen = region->verdict == VERDICT_OK || region->verdict == VERDICT_DEGRADED;
    bool is_lost = region->verdict == VERDICT_DOWN || region->said.is_downable;
    return is_seen || is_lost || row->has_shut_down ? MEMBER_OFFLINE : MEMBER_UNKNOWN;
}

static const char *region_of(const struct model *model, uint32_t server)
{
    return server != ROW_NONE ? model->regions[model->servers[server].region].name : NULL;
}

/* ---- meta groups ---- */

static uint32_t meta_groups(const struct model *model)
{
    size_t domains = view_domains(model);
    return domains > 0 ? (uint32_t)domains : 1;
}

static struct domain_view read_meta(const struct model *model, uint32_t id)
{
    struct domain_view domain;
    struct meta_view meta;
    if (view_domains(model) > 0) {
        view_domain(model, id, &domain);
        return domain;
    }
    view_meta(model, &meta);
    return (struct domain_view){.is_standalone = meta.is_absent,
                                .leader = meta.leader,
                                .size = meta.size.number,
                                .quorum = meta.quorum.number,
                                .has_quorum = meta.has_quorum};
}

static uint32_t domain_number(const struct model *model, const struct domain_view *meta)
{
    return meta->region != NULL ? model_domain(model, model_find_region(model, meta->region)) : 0;
}

/* NULL: the group has no leader with a quorum. */
static const struct claim *find_claim(const struct model *model, const struct domain_view *meta)
{
    uint32_t leader = meta->leader != NULL
                          ? server_find_in(model, domain_number(model, meta), meta->leader)
                          : ROW_NONE;
    for (size_t i = 0; i < CLAIMS && leader != ROW_NONE; i++) {
        if (model->meta.claims[i].server == leader) {
            return &model->meta.claims[i];
        }
    }
    return NULL;
}

static enum raft_member_state peer_state(const struct peer_row *peer)
{
    return peer->is_offline                                            ? MEMBER_OFFLINE
           : peer->active_ns <= 0 || peer->active_ns >= RAFT_SILENT_NS ? MEMBER_SILENT
           : peer->lag >= RAFT_LAG_LEAST                               ? MEMBER_BEHIND
                                                                       : MEMBER_CURRENT;
}

static void visit_meta(const struct model *model, uint32_t id, raft_member_visit *visit,
                       void *context)
{
    const struct domain_view meta = read_meta(model, id);
    const struct claim *claim = find_claim(model, &meta);
    struct raft_member member;
    for (uint32_t i = 0; i < model->server_order_count; i++) {
        uint32_t server = model->server_order[i];
        const struct server_row *row = &model->servers[server];
        if (claim != NULL ? server == claim->server
                          : row->has_jetstream && row->domain == domain_number(model, &meta) &&
                                judge_is_member(model, server) != TRI_NO) {
            member = (struct raft_member){.region = region_of(model, server)};
            member.state = claim != NULL ? MEMBER_LEADER : polled_state(model, server);
            text_copy(member.name, sizeof(member.name), row->name);
            visit(context, &member);
        }
    }
    for (uint32_t i = 0; claim != NULL && i < claim->peer_count; i++) {
        const struct peer_row *peer = &claim->peers[i];
        member = (struct raft_member){.region = region_of(model, peer->server),
                                      .state = peer_state(peer)};
        member.lag = member.state == MEMBER_BEHIND ? peer->lag : 0;
        text_copy(member.name, sizeof(member.name), peer->name);
        visit(context, &member);
    }
}

/* ---- groups of streams ---- */

static bool is_recent(const struct model *model, const struct stream_row *row)
{
    return !row->is_past && !judge_is_dying(&model->regions[row->region]) &&
           model_age(model, row->sample_mono_ns) <=
               MISSES * judge_streams_interval(model, row->region);
}

static void read_reported_state(const char *word, size_t length, struct raft_member *out)
{
    static const char *const words[] = {[MEMBER_LEADER] = "leader",
                                        [MEMBER_CURRENT] = "current",
                                        [MEMBER_SILENT] = "silent",
                                        [MEMBER_OFFLINE] = "offline"};
    uint64_t lag = 0;
    out->state = number_parse_u64(word, length, &lag) ? MEMBER_BEHIND : MEMBER_UNKNOWN;
    out->lag = wide_signed(lag);
    for (size_t i = 0; i < ARRAY_COUNT(words); i++) {
        if (words[i] != NULL && strlen(words[i]) == length && memcmp(words[i], word, length) == 0) {
            out->state = (enum raft_member_state)i;
        }
    }
}

/* wants_regions: look up each member's region, which counting them does not need. */
static void visit_stream(const struct model *model, const struct stream_row *row,
                         bool wants_regions, raft_member_visit *visit, void *context)
{
    bool is_reported = row->is_from_leader && is_recent(model, row);
    for (const char *at = row->raft != NULL ? row->raft : ""; *at != '\0';) {
        struct raft_member member = {.lag = 0};
        size_t state_bytes = strcspn(at, ": ");
        const char *name = at + state_bytes + (at[state_bytes] == ':' ? 1 : 0);
        size_t name_bytes = strcspn(name, " ");
        text_copy(member.name, name_bytes < RAFT_NAME_BYTES ? name_bytes + 1 : RAFT_NAME_BYTES,
                  name);
        uint32_t server = wants_regions || !is_reported
                              ? server_find_in(model, row->domain, member.name)
                              : ROW_NONE;
        member.region = region_of(model, server);
        if (is_reported) {
            read_reported_state(at, state_bytes, &member);
        } else {
            member.state = polled_state(model, server);
        }
        visit(context, &member);
        at = name + name_bytes + (name[name_bytes] == ' ' ? 1 : 0);
    }
}

/* ---- any group ---- */

uint32_t view_raft_ids(const struct model *model)
{
    return meta_groups(model) + model->stream_count;
}

void view_raft_members(const struct model *model, uint32_t id, raft_member_visit *visit,
                       void *context)
{
    uint32_t metas = meta_groups(model);
    if (id < metas) {
        visit_meta(model, id, visit, context);
    } else {
        visit_stream(model, &model->streams[id - metas], true, visit, context);
    }
}

static void count_member(void *context, const struct raft_member *member)
{
    struct raft_group *group = context;
    bool is_away = member->state == MEMBER_OFFLINE || member->state == MEMBER_SILENT;
    group->size++;
    group->unknown += member->state == MEMBER_UNKNOWN ? 1 : 0;
    group->online += !is_away && member->state != MEMBER_UNKNOWN ? 1 : 0;
    if (member->state == MEMBER_LEADER) {
        text_copy(group->leader, sizeof(group->leader), member->name);
        group->region = group->region != NULL ? group->region : member->region;
    }
    if (member->state == MEMBER_CURRENT || member->state == MEMBER_BEHIND) {
        group->lag = wide_later(group->lag, member->lag);
    }
}

static enum raft_state state_with_leader(const struct raft_group *group)
{
    return group->online < group->size ? RAFT_DEGRADED : group->lag > 0 ? RAFT_BEHIND : RAFT_OK;
}

static bool read_meta_group(const struct model *model, struct raft_group *out)
{
    const struct domain_view meta = read_meta(model, out->id);
    const struct claim *claim = find_claim(model, &meta);
    visit_meta(model, out->id, count_member, out);
    out->unknown += meta.size > out->size ? meta.size - out->size : 0;
    out->size = meta.size;
    out->quorum = meta.quorum;
    out->domain = meta.name != NULL ? meta.name : meta.region;
    out->age_ns = claim != NULL ? wide_count(model->mono_ns - claim->mono_ns) : -1;
    out->state = meta.has_quorum == TRI_NO ? RAFT_NO_QUORUM
                 : claim != NULL           ? state_with_leader(out)
                                           : RAFT_UNKNOWN;
    return !meta.is_standalone;
}

static bool read_stream_group(const struct model *model, const struct stream_row *row,
                              struct raft_group *out)
{
    if (row->account == NULL || row->region == ROW_NONE || row->gone_mono_ns != NEVER ||
        row->sample_mono_ns == NEVER || (row->raft == NULL && row->replicas <= 1)) {
        return false;
    }
    out->account = row->account;
    out->stream = row->stream;
    out->region = model->regions[row->region].name;
    out->age_ns = wide_count(model->mono_ns - row->sample_mono_ns);
    visit_stream(model, row, false, count_member, out);
    if (row->raft == NULL) {
        out->size = out->unknown = row->replicas;
    }
    out->quorum = out->size / 2 + 1;
    out->state = out->online + out->unknown < out->quorum        ? RAFT_NO_QUORUM
                 : out->leader[0] != '\0'                        ? state_with_leader(out)
                 : !row->is_from_leader && is_recent(model, row) ? RAFT_NO_LEADER
                                                                 : RAFT_UNKNOWN;
    return true;
}

bool view_raft_group(const struct model *model, uint32_t id, struct raft_group *out)
{
    uint32_t metas = meta_groups(model);
    *out = (struct raft_group){.id = id, .lag = -1, .age_ns = -1};
    return id < metas ? read_meta_group(model, out)
                      : read_stream_group(model, &model->streams[id - metas], out);
}

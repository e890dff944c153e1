/*
 * view_relief.c - see view_relief.h.
 *
 * See: tests/unit/core/plan/mirrors/test_plan_relieve.c
 */
#include "farshore/core/views/view_relief.h"

#include "core/health/regions/slow_servers.h"
#include "core/model/model_impl.h"
#include "farshore/base/text.h"

struct search {
    const char *server;
    bool is_member;
    char *successor;
    bool takes_last; /* every other stream does, which spreads the leaders */
};

static uint32_t group_of(const struct model *model, size_t index)
{
    return view_raft_ids(model) - model->stream_count + (uint32_t)index;
}

static void find_member(void *context, const struct raft_member *member)
{
    struct search *search = context;
    search->is_member = search->is_member || text_equal(member->name, search->server);
}

enum relief view_relief(const struct model *model, size_t index, const char *server)
{
    const struct stream_row *row = &model->streams[index];
    uint32_t id = group_of(model, index);
    struct search search = {.server = server};
    struct raft_group group;
    if (row->account == NULL || row->gone_mono_ns != NEVER) {
        return RELIEF_NO_REPLICA;
    }
    if (!view_raft_group(model, id, &group)) {
        return text_equal(row->sole_server, server) ? RELIEF_ONE_REPLICA : RELIEF_NO_REPLICA;
    }
    view_raft_members(model, id, find_member, &search);
    if (!search.is_member) {
        return RELIEF_NO_REPLICA;
    }
    return group.state == RAFT_NO_QUORUM ? RELIEF_NO_QUORUM : RELIEF_POSSIBLE;
}

static void find_successor(void *context, const struct raft_member *member)
{
    struct search *search = context;
    bool is_healthy = member->state == MEMBER_LEADER || member->state == MEMBER_CURRENT ||
                      member->state == MEMBER_BEHIND || member->state == MEMBER_RESPONDING;
    if (is_healthy && member->region != NULL && !text_equal(member->name, search->server) &&
        (search->successor[0] == '\0' || search->takes_last)) {
        text_copy(search->successor, RAFT_NAME_BYTES, member->name);
    }
}

bool view_relief_successor(const struct model *model, size_t index, const char *server,
                           char out[RAFT_NAME_BYTES])
{
    struct search search = {.server = server, .successor = out, .takes_last = index % 2 == 1};
    out[0] = '\0';
    view_raft_members(model, group_of(model, index), find_successor, &search);
    return out[0] != '\0';
}

bool view_relief_helps(const struct model *model, uint32_t server)
{
    for (uint32_t i = 0; i < model->stream_count; i++) {
        if (server_last_led(&model->servers[server], &model->streams[i]) &&
            view_relief(model, i, model->servers[server].name) == RELIEF_POSSIBLE) {
            return true;
        }
    }
    return false;
}

/*
 * view_relief.c - see view_relief.h.
 *
 * See: tests/unit/core/plan/mirrors/test_plan_relieve.c
 */
#include "farshore/core/views/view_relief.h"

#include "core/health/regions/slow_servers.h"
#include "core/model/model_impl.h"
#include "farshore/base/text.h"
#include "farshore/core/views/view_raft.h"

struct search {
    const char *server;
    bool is_member;
};

static void find_member(void *context, const struct raft_member *member)
{
    struct search *search = context;
    search->is_member = search->is_member || text_equal(member->name, search->server);
}

enum relief view_relief(const struct model *model, size_t index, const char *server)
{
    const struct stream_row *row = &model->streams[index];
    uint32_t id = view_raft_ids(model) - model->stream_count + (uint32_t)index;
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

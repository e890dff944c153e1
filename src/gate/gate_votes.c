/*
 * gate_votes.c - count the servers that agree on a stream, and those that have not replied.
 *
 * How: only a meta leader lists the meta group's members, and not their regions. So a region's size
 *      is the largest of three counts: its servers that reply, those that have a stream in the local
 *      meta state, and the replicas of any one of its streams.
 * See: gate_votes.h; tests/unit/gate/test_gate.c
 */
#include "gate_votes.h"

#include <string.h>

struct turnout {
    int64_t replied, silent;
};

static struct turnout count_region(const struct gate_store *store,
                                   const struct gate_replies *replies, const char *region)
{
    int64_t replied = 0, size = gate_store_count_servers(store, region);
    for (size_t i = 0; i < replies->server_count; i++) {
        const struct gate_server *server = &replies->servers[i];
        if (strcmp(server->region, region) == 0) {
            replied++;
            size = server->most_replicas > size ? server->most_replicas : size;
        }
    }
    return (struct turnout){.replied = replied, .silent = size > replied ? size - replied : 0};
}

enum gate_support gate_count_votes(const struct gate_store *store,
                                   const struct gate_replies *replies,
                                   const struct gate_replica *replica)
{
    if (!replica->is_elsewhere) {
        return GATE_OUTVOTED;
    }
    size_t count = 0;
    const struct gate_replica *rows =
        gate_find(replies->replicas, replies->replica_count, sizeof(*rows), replica->name, &count);
    int64_t votes = 0, needed = replica->replicas / 2 + 1;
    for (size_t i = 0; i < count; i++) {
        votes += rows[i].is_elsewhere && rows[i].version == replica->version ? 1 : 0;
    }
    struct turnout turnout = count_region(store, replies, replica->region);
    if (votes + turnout.silent < needed) {
        return GATE_OUTVOTED;
    }
    return votes >= needed && turnout.replied > turnout.silent ? GATE_CONFIRMED : GATE_UNCONFIRMED;
}

bool gate_own_region_runs(const struct gate_store *store, const struct gate_replies *replies)
{
    struct turnout turnout = count_region(store, replies, replies->region);
    return turnout.replied > 0 && turnout.replied >= turnout.silent;
}

bool gate_replies_show_other_region(const struct gate_replies *replies)
{
    for (size_t i = 0; i < replies->server_count; i++) {
        const char *leader = replies->servers[i].leader;
        if (leader[0] != '\0' && !text_equal(leader, replies->name) &&
            gate_replies_find(replies, leader) == NULL) {
            return true;
        }
    }
    return gate_replies_count_others(replies) > 0;
}

bool gate_replies_supersede(const struct gate_store *store, const struct gate_replies *replies,
                            const struct gate_replies *earlier)
{
    for (size_t i = 0; i < earlier->server_count; i++) {
        const struct gate_server *server = &earlier->servers[i];
        struct turnout turnout = count_region(store, replies, server->region);
        if (strcmp(server->region, replies->region) != 0 && turnout.replied <= turnout.silent &&
            gate_replies_find(replies, server->name) == NULL) {
            return false;
        }
    }
    return true;
}

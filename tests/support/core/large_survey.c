/*
 * large_survey.c - see large_survey.h.
 */
#include "large_survey.h"

#include <stdio.h>

#include "farshore/base/duration.h"
#include "farshore/core/guards/forecast.h"

static struct ready_stream *add_stream(struct ready_facts *facts, const struct large_stream *stream,
                                       bool is_mirror)
{
    struct ready_stream *row = ready_add_stream(facts);
    char subjects[LARGE_NAME_BYTES + 8];

    (void)snprintf(subjects, sizeof(subjects), "%s.>", stream->name);
    row->account = stream->account;
    row->name = is_mirror ? stream->mirror : stream->name;
    row->region = is_mirror ? LARGE_STANDBY : LARGE_PRIMARY;
    row->leader = is_mirror ? "nats-prod-" LARGE_STANDBY "-0" : "nats-prod-" LARGE_PRIMARY "-0";
    row->is_leader = row->has_config = true;
    row->subjects = is_mirror ? NULL : ready_text(facts, subjects);
    row->origin = is_mirror ? stream->name : NULL;
    row->retention = "limits";
    row->storage = "file";
    row->replicas = row->peers = 3;
    row->first_seq = 1;
    row->last_seq = is_mirror ? stream->mirrored : stream->seq;
    row->msgs = (int64_t)row->last_seq;
    row->bytes = row->msgs * LARGE_MESSAGE_BYTES;
    return row;
}

static void add_region(struct ready_facts *facts, const char *name, enum region_role role)
{
    const int64_t servers = role == ROLE_ARBITER ? 1 : 3;

    *ready_add_region(facts) = (struct ready_region){
        .name = name, .role = role, .servers = servers, .listed = servers, .is_own_link_up = true};
    for (int i = 0; i < servers; i++) {
        struct ready_server *row = ready_add_server(facts);
        char server[LARGE_NAME_BYTES];
        (void)snprintf(server, sizeof(server), "nats-prod-%s-%d", name, i);
        row->name = ready_text(facts, server);
        row->region = row->cluster = name;
        row->version = "2.15.2";
        row->has_jetstream = row->has_store = row->has_clock = row->has_listed = true;
        row->offset_ns = row->error_ns = NS_PER_MS;
        row->space[0] = (struct server_space){.limit_bytes = LARGE_STORE_BYTES};
    }
}

/* What farshore itself needs is all there. */
static void add_own_parts(struct ready_facts *facts, const struct large_world *world)
{
    static const char *const own[] = {LARGE_OWN_STREAMS};

    for (size_t i = 0; i < sizeof(own) / sizeof(own[0]); i++) {
        struct ready_stream *row = add_stream(facts, &world->streams[0], true);
        row->name = own[i];
        row->origin = NULL;
    }
    for (size_t i = 0; i < world->facts.room.usage_count; i++) {
        const struct plan_usage *usage = &world->facts.room.usages[i];
        struct ready_login *login = ready_add_login(facts);
        *ready_add_account(facts) =
            (struct ready_account){usage->account, LARGE_STANDBY, 0, -1, usage->raw};
        login->region = LARGE_STANDBY;
        login->kind = READY_LOGIN_APP;
        login->state = READY_LOGIN_WORKS;
        login->user = "ana";
        login->account = usage->account;
        login->has_permissions = true;
    }
    *ready_add_place(facts) = (struct ready_place){
        .purpose = "journal", .path = "/var/lib/farshore", .free_bytes = LARGE_STORE_BYTES};
}

void large_survey(struct large_world *world, struct ready_facts *facts, struct ready_report *out)
{
    struct plan_request request = large_request(VERB_FAILOVER);
    struct plan_facts queried = *large_facts(world);

    ready_facts_begin(facts, alloc_heap());
    facts->mono_ns = world->mono_ns;
    facts->lag_warn_ns = 180 * NS_PER_S;
    facts->stream_rto_ns = 300 * NS_PER_S;
    facts->keeps_names = true;
    add_region(facts, LARGE_PRIMARY, ROLE_PRIMARY);
    add_region(facts, LARGE_STANDBY, ROLE_STANDBY);
    add_region(facts, LARGE_ARBITER, ROLE_ARBITER);
    for (size_t i = 0; i < LARGE_STREAMS; i++) {
        (void)add_stream(facts, &world->streams[i], false);
        (void)add_stream(facts, &world->streams[i], true);
    }
    add_own_parts(facts, world);
    ready_facts_settle(facts);
    request.assumes_death = queried.is_dry = true;
    forecast_make(world->model, &queried, &request, facts);
    ready_evaluate(world->model, facts, alloc_heap(), out);
}

/*
 * test_killed_plans.c - whatever step a run dies at, new plans lead to working streams, and no step
 * deletes a message's only copy unless its plan said so.
 *
 * A seed generates streams, and takes them through a failover and the way back, or through
 * switchovers. Runs die at random requests. Applications write all the time, mirrors lag, and the
 * dead region returns. Some applications also disturb their streams, which may stop a run for them,
 * but must lose nothing. sim_servers.c keeps the ledger, and a failure prints the seed's story.
 *
 * Usage: actions_killed_plans [FIRST_SEED COUNT]
 */
#include "support/cmocka_all.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/actions/move_store.h"
#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/model/strategy.h"
#include "farshore/core/util/edit.h"
#include "support/actions/sim_run.h"
#include "support/core/world.h"

#define KILLS_MOST 6    /* for each verb */
#define SWAPPED_KINDS 5 /* the first ones, which can exchange roles with their mirrors */
#define CONSUMER "{\"durable_name\":\"c0\"}"
#define LIMITS "\"retention\":\"limits\""
#define WINDOW ",\"duplicate_window\":120000000000"

static const struct kind {
    const char *prefix;
    const char *subject;  /* up to the name */
    const char *members;  /* of the origin's config */
    const char *mirrored; /* and of the mirror's */
} kinds[] = {
    {"", "s.", LIMITS, LIMITS},
    {"", "s.", LIMITS ",\"storage\":\"memory\"", LIMITS},
    {"", "s.", LIMITS ",\"deny_delete\":true,\"deny_purge\":true", LIMITS},
    {"", "s.", LIMITS ",\"max_msgs\":9", LIMITS ",\"max_msgs\":9"},
    {"", "s.", LIMITS ",\"max_msgs_per_subject\":2", LIMITS ",\"max_msgs_per_subject\":2"},
    {"", "s.", LIMITS ",\"max_msgs\":9", LIMITS},
    {"", "s.", LIMITS ",\"allow_msg_counter\":true", LIMITS},
    {"", "s.", "\"retention\":\"workqueue\"", LIMITS},
    {"", "s.", "\"retention\":\"interest\"", LIMITS},
    {"KV_", "$KV.", LIMITS ",\"max_msgs_per_subject\":1,\"allow_rollup_hdrs\":true",
     LIMITS ",\"max_msgs_per_subject\":1,\"allow_rollup_hdrs\":true"},
    {"OBJ_", "$O.", LIMITS ",\"allow_rollup_hdrs\":true", LIMITS ",\"allow_rollup_hdrs\":true"},
};

/* DO_SETUP is in no plan here, so its applications never disturb. */
static const enum plan_kind moments[] = {DO_SETUP,  DO_SETUP,  DO_SETUP,      DO_ERASE,
                                         DO_ERASE,  DO_DRAIN,  DO_PROMOTE,    DO_REMOVE,
                                         DO_REMOVE, DO_REMOVE, DO_RENEW_TAIL, DO_END_COPY};

static struct application {
    enum plan_kind disturbs_at; /* once, before such a step of its streams */
    char config[SIM_CONFIG_BYTES], mirror[SIM_NAME_BYTES];
    char *record; /* of its unfinished move */
    bool has_disturbed, is_idle;
    bool has_written_late; /* before a REMOVE, which a new plan must get past */
} applications[SIM_APPLICATIONS];

static struct world world;
static int64_t max_gap, silent_ns;
static bool keeps_names, is_failing_over;
static uint64_t first_seed = 1, seed_count = 150;
static unsigned ran[PLAN_KINDS], planned_from[LIFE_STATES];

static struct application *application_of(const char *stream)
{
    return &applications[sim_owner(stream) - sim.applications];
}

/* The stream that accepts the writes after the verb, or the other one. */
static struct sim_stream *find_side(const struct application *application, bool is_successor)
{
    const struct sim_application *owner = &sim.applications[application - applications];
    return sim_find(is_successor == keeps_names ? owner->name : application->mirror);
}

static struct sim_stream *any_stream(void)
{
    unsigned count = 0;
    struct sim_stream *chosen = NULL;
    for (struct sim_stream *stream = sim.streams; stream < sim.streams + SIM_STREAMS; stream++) {
        chosen = stream->name[0] != '\0' && sim_one_in(++count) ? stream : chosen;
    }
    return chosen;
}

/* ---- the deployment ---- */

static void create_application(unsigned number, size_t kind_count)
{
    struct sim_application *owner = &sim.applications[number];
    struct application *application = &applications[number];
    const struct kind *kind = &kinds[test_random_below(&sim.random, kind_count)];
    char config[SIM_CONFIG_BYTES], tail[STREAM_NAME_BYTES];
    *application = (struct application){
        .disturbs_at = moments[test_random_below(&sim.random, ARRAY_COUNT(moments))]};
    (void)snprintf(owner->name, sizeof(owner->name), "%sZ%u", kind->prefix, number);
    (void)snprintf(application->mirror, SIM_NAME_BYTES, "%sZ%u_MIRROR", kind->prefix, number);
    (void)snprintf(config, sizeof(config),
                   "{\"name\":\"%s\",\"subjects\":[\"%sZ%u.>\"],\"num_replicas\":3,"
                   "\"placement\":{\"cluster\":\"rg1\"},%s" WINDOW "}",
                   owner->name, kind->subject, number, kind->members);
    sim_note("%s", config);
    text_copy(application->config, sizeof(application->config), config);
    struct sim_stream *origin = sim_create(owner->name, SIM_PRIMARY, config);
    origin->consumers = origin->view.removes_acked || sim_one_in(2) ? 1 : 0;
    if (origin->view.removes_acked && sim_one_in(3)) { /* only a queue's move deletes its mirror */
        application->disturbs_at = DO_DELETE_MIRROR;
    }
    owner->max_msgs = origin->view.max_msgs;
    owner->max_per_subject = origin->view.max_msgs_per_subject;
    (void)snprintf(config, sizeof(config),
                   "{\"name\":\"%s\",\"mirror\":{\"name\":\"%s\"},\"num_replicas\":3,"
                   "\"placement\":{\"cluster\":\"rg2\"},%s}",
                   application->mirror, owner->name, kind->mirrored);
    sim_create(application->mirror, SIM_STANDBY, config);
    if (keeps_names && sim_one_in(2) && tail_mirror_name(owner->name, tail)) {
        (void)snprintf(config, sizeof(config),
                       "{\"name\":\"%s\",\"sources\":[{\"name\":\"%s\"}],\"max_bytes\":1200}", tail,
                       owner->name);
        sim_create(tail, SIM_PRIMARY, config);
    }
}

/* Each stream that accepts writes gets up to so many. */
static void write_to_all(unsigned most)
{
    for (struct sim_stream *stream = sim.streams; stream < sim.streams + SIM_STREAMS; stream++) {
        bool is_used = sim_accepts_writes(stream) && !application_of(stream->name)->is_idle;
        for (uint64_t left = is_used ? test_random_below(&sim.random, most + 1) : 0; left > 0;
             left--) {
            sim_publish(stream);
        }
    }
}

static void replicate_all(unsigned most)
{
    for (struct sim_stream *stream = sim.streams; stream < sim.streams + SIM_STREAMS; stream++) {
        sim_replicate(stream, most);
    }
}

/* A burst of writes, while some mirrors copy nothing for 3 s. */
static void fall_behind(void)
{
    for (struct sim_stream *stream = sim.streams; stream < sim.streams + SIM_STREAMS; stream++) {
        stream->stalled_until_ns = sim_one_in(2) ? sim.now_ns + 3 * NS_PER_S : 0;
    }
    write_to_all(2);
}

/* What the applications and the mirrors do between any two requests. */
static void go_on(void)
{
    struct sim_stream *stream = any_stream();
    if (sim_accepts_writes(stream) && stream->view.removes_acked && sim_one_in(3)) {
        sim_consume(stream);
    } else if (sim_accepts_writes(stream) && !application_of(stream->name)->is_idle &&
               (stream->has_stale_replica || sim_one_in(3))) {
        sim_publish(stream);
    }
    if (sim_one_in(3)) {
        replicate_all(1);
    }
}

/* ---- what the observer sees ---- */

static void post_consumer(const struct sim_stream *stream, unsigned server)
{
    struct event event = {.type = EVT_CONSUMER,
                          .u.consumer = {.server = world_server_name(server),
                                         .cluster = world_region_name(server),
                                         .account = "APP",
                                         .stream = stream->name,
                                         .consumer = "c0",
                                         .is_leader = true,
                                         .raw = CONSUMER}};
    if (stream->view.removes_acked && stream->last_seq > 0) {
        event.u.consumer.ack_seq = event.u.consumer.delivered_seq = sim_first_seq(stream) - 1;
    }
    world_post(&world, &event);
}

static void post_config(const struct sim_stream *stream, unsigned server, const char *origin)
{
    char retention[SIM_NAME_BYTES] = "limits", subjects[2 * SIM_NAME_BYTES] = "";
    struct json_list list = json_list(stream->view.subjects, "");
    bool has_subjects =
        json_list_string(&list) && json_get_text(list.item, "", subjects, sizeof(subjects));
    (void)json_get_text(stream->view.raw, "retention", retention, sizeof(retention));
    struct event event = {
        .type = EVT_STREAM_CONFIG,
        .u.stream_config = {.server = world_server_name(server),
                            .cluster = world_region_name(server),
                            .account = "APP",
                            .stream = stream->name,
                            .subjects = has_subjects ? subjects : NULL,
                            .origin = origin,
                            .retention = retention,
                            .storage = stream->view.is_in_memory ? "memory" : "file",
                            .replicas = 3,
                            .sources =
                                stream->view.has_sources ? tail_mirror_origin(stream->name) : NULL,
                            .raw = stream->config}};
    world_post(&world, &event);
}

static void post_stream(const struct sim_stream *stream)
{
    unsigned server = stream->place == SIM_PRIMARY ? 0 : 3;
    char origin[SIM_NAME_BYTES];
    bool is_mirror = json_get_text(stream->view.mirror.name, "", origin, sizeof(origin));
    struct event event = world_stream("APP", stream->name, server, stream->last_seq);
    event.u.stream.msgs = stream->count;
    event.u.stream.bytes = (int64_t)stream->count * SIM_MESSAGE_BYTES;
    event.u.stream.first_seq = sim_first_seq(stream);
    event.u.stream.last_ts_ns = sim_time_of(stream, stream->count - 1);
    event.u.stream.created_ns = stream->created_ns;
    world_post(&world, &event);
    if (is_mirror) {
        bool is_linked = sim_find(origin) != NULL && sim_responds(sim_find(origin));
        event = world_mirror("APP", stream->name, origin, is_linked ? WORLD_MS : silent_ns);
        event.u.mirror.server = world_server_name(server);
        event.u.mirror.cluster = world_region_name(server);
        world_post(&world, &event);
    }
    post_config(stream, server, is_mirror ? origin : NULL);
    if ((stream->consumers & 1) != 0) {
        post_consumer(stream, server);
    }
}

/* The servers that respond report all their streams, once a second. */
static void observe(unsigned seconds)
{
    if (sim.now_ns > world.at_ns) {
        world.at_ns = sim.now_ns;
    }
    for (; seconds > 0; seconds--) {
        world_second(&world);
        silent_ns = sim.primary == SIM_UP ? 0 : silent_ns + NS_PER_S;
        for (size_t i = 0; i < SIM_STREAMS; i++) {
            if (sim_responds(&sim.streams[i])) {
                post_stream(&sim.streams[i]);
            }
        }
        for (unsigned server = 0; server < WORLD_SERVERS; server++) {
            struct event list = {.type = EVT_STREAMS,
                                 .u.streams = {.server = world_server_name(server),
                                               .cluster = world_region_name(server),
                                               .is_complete = true,
                                               .has_config = true,
                                               .has_consumers = true}};
            if (world.is_alive[server]) {
                world_post(&world, &list);
            }
        }
        world_tick(&world);
    }
    sim.now_ns = world.at_ns;
}

static void set_primary(enum sim_health health)
{
    sim.primary = health;
    world.is_alive[0] = world.is_alive[1] = world.is_alive[2] = health == SIM_UP;
    world_conn(&world, "rg1", health == SIM_UP ? CONN_UP : CONN_LOST);
    observe(health == SIM_UP ? 5 : 20);
}

/* ---- what goes wrong between two steps ---- */

/* Guards stop a failover if its origins could accept writes again, so only fenced ones return. */
static void change_primary(enum sim_health health)
{
    for (size_t i = 0; i < SIM_APPLICATIONS; i++) {
        const struct sim_stream *origin = sim_find(sim.applications[i].name);
        if (origin != NULL && origin->place == SIM_PRIMARY && origin->view.is_open &&
            !applications[i].has_disturbed) {
            return;
        }
    }
    sim.primary = health;
    sim_note("  rg1 is %s", (const char *[]){"up", "cut off", "dead"}[sim.primary]);
}

/* A client declares a fenced stream or a mirror with a new subject, which overlaps no other. */
static void declare(struct sim_stream *stream)
{
    struct strbuf config;
    const struct edit edits[] = {{"subjects", "[\"new.>\"]"}, {"mirror", NULL}};
    strbuf_init(&config, alloc_heap());
    (void)edit_object(stream->config, strlen(stream->config), edits, ARRAY_COUNT(edits), &config,
                      NULL);
    sim_configure(stream, config.text);
    strbuf_destroy(&config);
    sim_publish(stream);
}

static bool keeps_all(const struct sim_stream *stream)
{
    const struct stream_config own = stream_config_of_text(application_of(stream->name)->config);
    return !own.removes_acked && own.max_msgs == 0 && own.max_msgs_per_subject == 0;
}

/* Returns true if the stream is as before, but for one more message. */
static bool disturb_fenced(struct sim_stream *stream)
{
    uint64_t choice = test_random_below(&sim.random, 4);
    sim_note("  %s %s", stream->name,
             (const char *[]){"gets a consumer", "loses its fence", "gets a late write",
                              "has a replica without the fence"}[choice]);
    if (choice == 0) {
        stream->consumers |= 2;
    } else if (choice == 1) {
        declare(stream);
    } else {
        stream->has_stale_replica = true;
        if (choice == 2) {
            sim_publish(stream);
            stream->has_stale_replica = false;
        }
    }
    return choice == 2;
}

/* The stream restarts empty. One that keeps all its messages may also be refilled beyond its old end,
 * which only a comparison of the messages shows. */
static void wipe(struct sim_stream *stream)
{
    const struct sim_application *owner = sim_owner(stream->name);
    uint64_t end = stream->last_seq;
    bool is_refilled = is_failing_over && keeps_all(stream) && end <= owner->count && sim_one_in(2);
    sim_note("  %s loses its messages%s", stream->name, is_refilled ? ", and gets others" : "");
    sim_wipe(stream);
    for (uint64_t seq = 0; is_refilled && seq <= end; seq++) {
        sim_publish(stream);
    }
    application_of(stream->name)->is_idle = true;
}

static void disturb_successor(const struct plan_step *step, struct sim_stream *successor)
{
    /* A demote without names, which has a snapshot for a greater loss. A partial mirror leaves this.
     * Under a limit, it cannot be told from a message that the limit has dropped. */
    if (step->kind == DO_REMOVE && plan_step_value(step, PLAN_SUCCESSOR_SEQ) != NULL) {
        if (successor->count > 2 && keeps_all(successor)) {
            sim_note("  %s loses an old message", successor->name);
            sim_remove(successor, 1);
        }
        return;
    }
    sim.lacks_quorum = step->kind == DO_REMOVE && sim_one_in(4);
    if (sim.lacks_quorum) {
        return;
    }
    wipe(successor);
    if (sim_one_in(3)) {
        sim_note("  and is deleted");
        sim_wipe(successor);
        *successor = (struct sim_stream){0};
    }
}

/* Disturb the stream that a step is about to delete, or the one that should replace it. */
static void disturb(const struct plan_step *step)
{
    const struct sim_application *owner = sim_owner(step->id);
    struct application *application = owner != NULL ? application_of(step->id) : NULL;
    if (application == NULL || application->disturbs_at != step->kind ||
        application->has_disturbed) {
        return;
    }
    struct sim_stream *successor = find_side(application, true);
    struct sim_stream *stream =
        step->kind == DO_PROMOTE ? find_side(application, false) : sim_find(step->stream);
    if (step->kind == DO_ERASE) {
        change_primary(SIM_UP);
    }
    if (stream == NULL || !sim_responds(stream)) {
        return;
    }
    if (successor != NULL && successor != stream && sim_accepts_writes(successor) &&
        sim_one_in(2)) {
        disturb_successor(step, successor);
    } else if (stream->view.is_fenced) {
        bool is_late = disturb_fenced(stream);
        application->has_written_late = is_late && step->kind == DO_REMOVE;
    } else if (stream->view.is_mirror && !is_failing_over) {
        sim_note("  a client promotes %s", stream->name);
        declare(stream);
    } else {
        return;
    }
    application->has_disturbed = true;
    if (step->kind == DO_ERASE && sim_one_in(2)) {
        change_primary(SIM_DEAD);
    }
}

/* ---- plans ---- */

static enum stream_role role_of(const struct sim_stream *stream)
{
    if (stream == NULL) {
        return STREAM_IS_ABSENT;
    }
    return sim_responds(stream) || stream->view.is_fenced
               ? stream_role_of(&strategy_names_kept, stream->view.raw)
               : STREAM_IS_DEAD;
}

/* From the truth, and not from what the planner was told. */
static enum life_state state_of(size_t number)
{
    bool is_successor_first = keeps_names || !is_failing_over;
    const struct sim_stream *origin = find_side(&applications[number], is_successor_first);
    const struct sim_stream *mirror = find_side(&applications[number], !is_successor_first);
    bool are_together = origin != NULL && mirror != NULL && origin->place == mirror->place;
    return life_state_of(&(struct life_evidence){role_of(origin), role_of(mirror),
                                                 are_together ? FACT_ONE_REGION : 0});
}

/* Without names, a move also queries the configs and consumers of the streams. Both lists are sorted. */
static void query_streams(struct plan_facts *facts)
{
    static struct plan_original configs[2 * SIM_APPLICATIONS];
    static struct plan_consumer consumers[4 * SIM_APPLICATIONS];
    facts->configs = configs;
    facts->consumers = consumers;
    for (size_t i = 0; i < ARRAY_COUNT(configs); i++) {
        const struct sim_stream *stream = find_side(&applications[i / 2], i % 2 == 1);
        if (stream == NULL || !sim_responds(stream)) {
            continue;
        }
        configs[facts->config_count++] =
            (struct plan_original){.account = "APP", .stream = stream->name, .raw = stream->config};
        consumers[facts->consumer_count++] =
            (struct plan_consumer){.account = "APP", .stream = stream->name};
        if ((stream->consumers & 1) != 0) {
            consumers[facts->consumer_count++] = (struct plan_consumer){
                .account = "APP", .stream = stream->name, .consumer = "c0", .raw = CONSUMER};
        }
    }
}

/* From the model, and from the unfinished moves as the product queries them. */
static struct plan *make_plan(enum plan_verb verb, const char *to)
{
    struct plan_move moves[SIM_APPLICATIONS];
    struct move_pair pairs[SIM_APPLICATIONS];
    struct plan_facts facts = {.is_dry = true, .moves.rows = moves};
    if (!keeps_names) {
        query_streams(&facts);
    }
    observe(3);
    sim.on_request = NULL;
    for (size_t i = 0; i < SIM_APPLICATIONS; i++) {
        struct plan_move *move = &moves[facts.moves.count];
        struct move_pair *pair = &pairs[facts.moves.count];
        move->record = applications[i].record;
        if (move->record != NULL && move_read_head(json_span_text(move->record), &move->head)) {
            *pair = (struct move_pair){.stream = move->head.stream, .mirror = move->head.mirror};
            move_pairs_query(NULL, pair, 1);
            move->stream = pair->stream_now;
            move->mirror = pair->mirror_now;
            facts.moves.count++;
        }
    }
    sim.on_request = go_on;
    const struct plan_request request = {
        .verb = verb, .keeps_names = keeps_names, .to = to, .max_sequence_gap = max_gap};
    struct plan *plan = plan_make(world.model, &facts, &request, alloc_heap());
    assert_false(plan->has_failed);
    move_pairs_end(pairs, facts.moves.count);
    sim_note("plan %s: %s", name_of(&names_plan_verb, verb), plan->lack != NULL ? plan->lack : "");
    return plan;
}

/* A run stores its records before its first step. */
static void accept_plan(const struct plan *plan)
{
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        struct application *application = application_of(stream->origin);
        sim_note(" %s is %s. %s", stream->origin, life_info(stream->state)->name,
                 stream->lack != NULL ? stream->lack : "");
        sim_require(stream->lack == NULL || application->has_disturbed, "STUCK: no plan for %s",
                    stream->origin);
        planned_from[stream->state]++;
        sim_owner(stream->origin)->stated_loss = stream->naming.unrecoverable;
        if (stream->record != NULL && stream->lack == NULL) {
            free(application->record);
            application->record = strdup(stream->record);
        }
    }
}

/* A run that has come to its end has left each stream where the table of states says. */
static void finish_run(const struct sim_run *run)
{
    const struct plan *plan = run->plan;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        struct application *application = application_of(stream->origin);
        enum life_state state = state_of((size_t)(application - applications));
        enum life_state goal = life_path(plan->strategy, plan->verb, stream->state).end;
        if (!application->has_disturbed) {
            sim_require(state == goal, "STUCK: %s is %s, and not %s", stream->origin,
                        life_info(state)->name, life_info(goal)->name);
            free(application->record);
            application->record = NULL;
        }
    }
}

/* ---- runs ---- */

/* While the delete may wait in the meta log, the successor loses its messages. */
static void end_quorum_loss(const struct plan_step *step)
{
    sim_note("  the meta group had no quorum");
    wipe(sim_find(step->expect));
    sim_regain_quorum();
}

/* A move never leaves messages in one region, so its temporary mirror outlasts the real one's lag. */
static bool take_step(struct sim_run *run, size_t index)
{
    const struct plan_step *step = &run->plan->steps[index];
    if (step->kind != DO_END_COPY || application_of(step->id)->has_disturbed ||
        sim_find(step->stream) == NULL) {
        return sim_run_step(run, index);
    }
    const struct sim_stream *origin = sim_find(step->expect);
    uint64_t goal = origin->count > 0 ? origin->messages[origin->count - 1].seq : 0;
    bool is_done = sim_run_step(run, index);
    sim_require(sim_find(step->stream) != NULL || sim_first_seq(origin) > goal ||
                    sim_find(application_of(step->id)->mirror)->last_seq >= goal,
                "LOST: the other region's copy of message %" PRIu64 " of %s", goal, origin->name);
    return is_done;
}

/* False if the run has died, or has stopped for a cut-off region. */
static bool take_steps(struct sim_run *run, bool may_fail)
{
    bool is_whole = true;
    uint64_t left = may_fail ? test_random_below(&sim.random, run->plan->step_count + 4) : UINT_MAX;
    memset(run->is_lane_stopped, 0, sizeof(run->is_lane_stopped));
    for (size_t index = sim_run_choose(run); index != RUN_NONE; index = sim_run_choose(run)) {
        const struct plan_step *step = &run->plan->steps[index];
        if (may_fail && is_failing_over && sim_one_in(step->kind == DO_ERASE ? 2 : 12)) {
            change_primary((enum sim_health)test_random_below(&sim.random, SIM_DEAD + 1));
        }
        if (sim_one_in(step->kind == DO_FENCE || step->kind == DO_END_COPY ? 2 : 20)) {
            fall_behind();
        }
        disturb(step);
        go_on();
        bool dies = left-- == 0;
        sim.changes_left = dies ? (unsigned)test_random_below(&sim.random, 3) : UINT_MAX;
        run->is_done[index] = take_step(run, index) && !dies;
        run->is_lane_stopped[run->graph.nodes[index].lane] = !run->is_done[index];
        ran[step->kind]++;
        if (sim.lacks_quorum) {
            end_quorum_loss(step);
        }
        if (dies) {
            sim_note("  the run dies");
            return false;
        }
        is_whole = is_whole && (run->is_done[index] || sim.primary != SIM_CUT_OFF);
    }
    return is_whole;
}

/* Only the machine that has the snapshot can go on. Other snapshots are no longer of use. */
static bool needs_resume(void)
{
    bool is_needed = false;
    for (size_t i = 0; i < SIM_APPLICATIONS; i++) {
        is_needed = is_needed || state_of(i) == LIFE_IN_SNAPSHOT;
    }
    return is_needed;
}

static void discard_snapshots(void)
{
    for (struct sim_stream *stream = sim.streams; stream < sim.streams + SIM_STREAMS; stream++) {
        if (stream->place == SIM_DISK) {
            *stream = (struct sim_stream){0};
        }
    }
}

static bool has_stopped_lane(const struct sim_run *run)
{
    return memchr(run->is_lane_stopped, true, sizeof(run->is_lane_stopped)) != NULL;
}

static unsigned count_late_writers(void)
{
    unsigned count = 0;
    for (size_t i = 0; i < SIM_APPLICATIONS; i++) {
        count += applications[i].has_written_late;
    }
    return count;
}

/* Plan and run until a run comes to its end. One that died is resumed, or replaced by a new plan. */
static void carry_out(enum plan_verb verb, const char *to)
{
    is_failing_over = verb == VERB_FAILOVER || verb == VERB_CONSUMERS;
    unsigned kills = (unsigned)test_random_below(&sim.random, KILLS_MOST + 1);
    unsigned tries = 0, late_writers = 0;
    for (bool has_ended = false; !has_ended;) {
        struct sim_run run;
        struct plan *plan = make_plan(verb, to);
        accept_plan(plan);
        sim_run_begin(&run, plan);
        do {
            has_ended = take_steps(&run, kills > 0);
            kills -= kills > 0;
            sim.primary = is_failing_over ? SIM_DEAD : SIM_UP;
        } while (!has_ended && (needs_resume() || sim_one_in(4)));
        if (has_ended) {
            finish_run(&run);
        }
        /* The operator plans once more for the streams that have stopped a run. */
        if (has_ended && count_late_writers() > late_writers) {
            late_writers = count_late_writers();
            tries = 0;
        }
        has_ended = has_ended && (!has_stopped_lane(&run) || tries++ > 0);
        discard_snapshots();
        sim_run_end(&run);
        plan_destroy(plan);
    }
}

static void expect_working(enum life_state goal, enum sim_place place)
{
    for (size_t i = 0; i < SIM_APPLICATIONS; i++) {
        const struct sim_stream *origin = find_side(&applications[i], true);
        sim_require((applications[i].has_disturbed && !applications[i].has_written_late) ||
                        (state_of(i) == goal && life_is(goal, LIFE_WRITABLE) &&
                         origin->place == place && sim_accepts_writes(origin)),
                    "STUCK: %s is %s", sim.applications[i].name, life_info(state_of(i))->name);
    }
}

/* An owner whose stream stops a run deletes it and its copies, so that the next verb can be planned. */
static void retire_disturbed(void)
{
    for (struct sim_stream *stream = sim.streams; stream < sim.streams + SIM_STREAMS; stream++) {
        if (stream->name[0] != '\0' && application_of(stream->name)->has_disturbed) {
            free(application_of(stream->name)->record);
            application_of(stream->name)->record = NULL;
            application_of(stream->name)->has_written_late = false;
            *stream = (struct sim_stream){0};
        }
    }
}

/* ---- stories ---- */

static void begin(uint64_t seed, bool with_names, size_t kind_count)
{
    keeps_names = with_names;
    world_begin(&world, 7);
    world.leader = 6;
    world_seconds(&world, 5);
    sim_begin(seed, world.at_ns);
    sim.on_request = go_on;
    max_gap = sim_one_in(2) ? 100000 : 0;
    for (unsigned i = 0; i < SIM_APPLICATIONS; i++) {
        create_application(i, kind_count);
        if (sim_find(sim.applications[i].name)->view.removes_acked) {
            world.version = "2.14.3"; /* on later servers, a mirrored queue does not move */
        }
    }
    for (int second = 0; second < 4; second++) {
        write_to_all(4);
        replicate_all(SIM_MESSAGES);
        observe(1);
    }
}

static void end(void)
{
    for (size_t i = 0; i < SIM_APPLICATIONS; i++) {
        free(applications[i].record);
    }
    sim_end();
    world_end(&world);
}

static void fail_over(void)
{
    write_to_all(4); /* which the mirrors lack */
    observe(1);
    set_primary(SIM_DEAD);
    carry_out(VERB_FAILOVER, NULL);
}

static void a_failover_and_a_failback_survive_any_kill(void **state)
{
    (void)state;
    for (uint64_t seed = first_seed; seed < first_seed + seed_count; seed++) {
        begin(seed, true, ARRAY_COUNT(kinds));
        fail_over();
        expect_working(LIFE_UNPROTECTED, SIM_STANDBY);
        retire_disturbed();
        set_primary(SIM_UP);
        write_to_all(16); /* more than a tail mirror holds */
        replicate_all(SIM_MESSAGES);
        carry_out(VERB_FAILBACK, NULL);
        expect_working(LIFE_PROTECTED, SIM_PRIMARY);
        end();
    }
}

static void switchovers_survive_any_kill(void **state)
{
    (void)state;
    for (uint64_t seed = first_seed; seed < first_seed + seed_count / 3; seed++) {
        begin(seed, true, ARRAY_COUNT(kinds));
        carry_out(VERB_SWITCHOVER, "rg2");
        expect_working(LIFE_PROTECTED, SIM_STANDBY);
        retire_disturbed();
        carry_out(VERB_SWITCHOVER, "rg1");
        expect_working(LIFE_PROTECTED, SIM_PRIMARY);
        end();
    }
}

static void moves_without_names_survive_any_kill(void **state)
{
    (void)state;
    for (uint64_t seed = first_seed; seed < first_seed + seed_count; seed++) {
        begin(seed, false, SWAPPED_KINDS);
        if (seed % 2 == 0) {
            fail_over();
            carry_out(VERB_CONSUMERS, NULL); /* for a run that died after its last promotion */
            expect_working(LIFE_PROMOTED, SIM_STANDBY);
            retire_disturbed();
            set_primary(SIM_UP);
        }
        carry_out(seed % 2 == 0 ? VERB_DEMOTE : VERB_SWITCHOVER, seed % 2 == 0 ? NULL : "rg2");
        expect_working(LIFE_PROTECTED, SIM_STANDBY);
        end();
    }
}

static void the_seeds_have_reached_each_state_and_each_delete(void **state)
{
    static const enum life_state states[] = {LIFE_DOWN,        LIFE_PROMOTED,    LIFE_ERASED,
                                             LIFE_COPYING,     LIFE_SWAPPED,     LIFE_MOVING,
                                             LIFE_REMIRRORING, LIFE_UNPROTECTED, LIFE_PROTECTED};
    static const enum plan_kind deletes[] = {DO_ERASE,      DO_REMOVE,        DO_DELETE,
                                             DO_RENEW_TAIL, DO_DELETE_MIRROR, DO_END_COPY};
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(states); i++) {
        if (planned_from[states[i]] == 0) {
            fail_msg("no plan began with a stream that is %s", life_info(states[i])->name);
        }
    }
    for (size_t i = 0; i < ARRAY_COUNT(deletes); i++) {
        if (ran[deletes[i]] == 0) {
            fail_msg("no run had a step %s", name_of(&names_plan_kind, deletes[i]));
        }
    }
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_failover_and_a_failback_survive_any_kill),
        cmocka_unit_test(switchovers_survive_any_kill),
        cmocka_unit_test(moves_without_names_survive_any_kill),
        cmocka_unit_test(the_seeds_have_reached_each_state_and_each_delete),
    };
    if (argc == 3) {
        first_seed = strtoull(argv[1], NULL, 10);
        seed_count = strtoull(argv[2], NULL, 10);
    }
    return cmocka_run_group_tests(tests, NULL, NULL);
}

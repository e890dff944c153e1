/*
 * test_step_relocate.c - a stream move is started once, awaited, and cancelled only when that is safe.
 *
 * The linker gives us the servers and the clock (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "actions/steps/step.h"
#include "actions/streams/move_space.h"
#include "farshore/base/clock.h"
#include "farshore/core/plan/relocate.h"

#define INFO(placed, cluster)                                                                      \
    "{\"config\":{\"num_replicas\":1,\"placement\":{\"cluster\":\"" placed "\"}},"                 \
    "\"state\":{\"messages\":1000,\"bytes\":1024000},\"cluster\":{" cluster "}}"
#define EAST "\"name\":\"east\",\"leader\":\"e\""
#define WEST "\"name\":\"west\",\"leader\":\"w\""
#define PEER(lag) ",\"replicas\":[{\"current\":false,\"lag\":" #lag "}]"
#define AT_HOME INFO("east", EAST)
#define COPYING(lag) INFO("west", EAST PEER(lag))
#define HANDED_OVER INFO("west", WEST PEER(0))
#define ARRIVED INFO("west", WEST)
#define CANCELLED INFO("west", EAST)
#define LEADERLESS INFO("west", "\"name\":\"east\"" PEER(5))
#define SILENT ""
#define MOVE "$JS.API.STREAM.UPDATE.A {\"num_replicas\":1,\"placement\":{\"cluster\":\"west\"}}\n"
#define CANCEL "$JS.API.ACCOUNT.STREAM.CANCEL_MOVE.KEY.A"

static struct world {
    int64_t now_ns, sent_ns, run_begun_ns;
    const char *const *infos; /* one for each 2 s; the last one stays */
    const char *account;      /* its JetStream usage */
    const char *consumers;    /* the reply to CONSUMER.LIST */
    const char *watcher;      /* the report of west's watcher */
    int server_limit, reserved;
    struct move_space *space;
    struct move_claim *other; /* the claim of another move, which ends after a minute */
    const char *configured;   /* PLAN_CONFIGURED_NS */
    const char *declared;     /* RELOCATE_DECLARED */
    const char *old_servers;  /* RELOCATE_OLD_SERVERS */
    const char *body;         /* of the step, if not the usual one */
    int origin_in_west;       /* A mirrors O, of which so many replies say that */
    int crossed;              /* so many moves are refused, because the retention has changed */
    bool is_lock_lost, is_east_down;
    bool is_detached;     /* both servers list the stream without a placement */
    bool arrives_damaged; /* the step fails, although the stream is at its goal */
    bool is_unconfirmed;  /* no change gets a reply */
    bool has_full_server; /* in west, which replies before the other one */
    int timed_gathers;    /* requests to all servers that only their timeout ends */
    int early_warnings;   /* of the consumer limit, before the move was sent */
    char sent[4096], progress[1024];
    struct err err;
} world;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
int64_t __wrap_clock_mono_ns(void);
int __wrap_nanosleep(const struct timespec *time, struct timespec *rest);
enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err);
enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err);

int64_t __wrap_clock_mono_ns(void)
{
    return world.now_ns;
}

int __wrap_nanosleep(const struct timespec *time, struct timespec *rest)
{
    (void)time;
    (void)rest;
    world.now_ns += 2 * NS_PER_S;
    if (world.other != NULL && world.now_ns >= NS_PER_MINUTE) {
        move_space_release(world.space, world.other);
        move_space_count_stream(world.space, -1);
        world.other = NULL;
    }
    world.infos += world.infos[1] != NULL ? 1 : 0;
    return 0;
}

enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    (void)api;
    (void)err;
    api_reply_end(reply);
    strbuf_init(&reply->body, alloc_heap());
    reply->outcome = OUTCOME_OK;
    if (strcmp(request->subject, "farshore.gate.status") == 0) {
        strbuf_put(&reply->body, world.watcher);
    } else if (request->is_gathered && world.is_detached) {
        for (int i = 0; i < 2; i++) {
            strbuf_put(
                &reply->body,
                "{\"data\":{\"account_details\":[{\"name\":\"APP\",\"id\":\"KEY\","
                "\"stream_detail\":[{\"name\":\"A\",\"config\":{\"num_replicas\":1}}]}]}}\n");
        }
    } else if (request->is_gathered && request->reply_count == 1 && world.has_full_server) {
        strbuf_put(&reply->body, "{\"server\":{\"cluster\":\"west\"},\"data\":{\"storage\":9,"
                                 "\"config\":{\"max_storage\":9}}}\n");
    } else if (request->is_gathered) {
        world.timed_gathers += request->reply_count == 0 ? 1 : 0;
        strbuf_printf(
            &reply->body,
            "{\"server\":{\"cluster\":\"%s\"},\"data\":{\"config\":{\"max_storage\":"
            "9000000}}}\n{\"server\":{\"name\":\"w\",\"cluster\":\"west\"},\"data\":{\"storage\":"
            "500000,\"reserved_storage\":%llu,\"config\":{\"max_storage\":%d}}}\n",
            world.is_east_down ? "arbiter" : "east", (unsigned long long)world.reserved,
            world.server_limit);
    } else if (strcmp(request->subject, "$JS.API.STREAM.INFO.O") == 0) {
        strbuf_put(&reply->body, world.origin_in_west-- > 0 ? INFO("east", WEST) : AT_HOME);
    } else if (strcmp(request->subject, "$JS.API.CONSUMER.NAMES.A") == 0) {
        strbuf_put(&reply->body, "{\"consumers\":[\"FARSHORE_MOVE_7\",\"worker\"]}");
    } else if (strcmp(request->subject, "$JS.API.CONSUMER.LIST.A") == 0) {
        strbuf_printf(&reply->body, "{\"consumers\":[%s]}",
                      world.consumers != NULL ? world.consumers : "");
    } else {
        bool is_account = strcmp(request->subject, "$JS.API.INFO") == 0;
        strbuf_put(&reply->body, is_account ? world.account : world.infos[0]);
        reply->outcome = reply->body.length > 0 ? OUTCOME_OK : OUTCOME_UNKNOWN;
    }
    return ST_OK;
}

enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err)
{
    (void)api;
    (void)right;
    if (world.is_lock_lost && request->is_system) {
        return err_set(err, ST_TIMEOUT, "the lock does not respond");
    }
    if (world.infos[0][0] == '\0' && request->is_seen == NULL && !request->is_unanswered) {
        return err_set(err, ST_TIMEOUT, "the stream cannot be read first"); /* as in api_drop.c */
    }
    if (request->body != NULL && strstr(request->body, "\"num_replicas\":2") != NULL) {
        world.is_detached = false;
    }
    world.sent_ns = world.now_ns;
    size_t length = strlen(world.sent);
    (void)snprintf(world.sent + length, sizeof(world.sent) - length, "%s %s\n", request->subject,
                   request->body != NULL ? request->body : "");
    bool is_crossed = request->body != NULL && strstr(request->body, "west") != NULL &&
                      world.crossed > 0 && world.crossed--;
    api_reply_end(reply);
    *reply = is_crossed ? (struct api_reply){.outcome = OUTCOME_REFUSED, .code = 10123}
                        : (struct api_reply){.outcome = world.is_unconfirmed ? OUTCOME_UNKNOWN
                                                                             : OUTCOME_OK};
    return ST_OK;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static void note_progress(void *listener, const char *text)
{
    (void)listener;
    world.early_warnings += strstr(text, "max_consumers") != NULL && world.sent[0] == '\0';
    (void)snprintf(world.progress, sizeof(world.progress), "%s", text);
}

static enum fs_status run(const char *const *infos)
{
    struct plan_step step = {
        .kind = DO_MOVE,
        .account = "APP",
        .account_key = "KEY",
        .stream = "A",
        .subject = "$JS.API.STREAM.UPDATE.A",
        .expect = "west",
        .values = {{PLAN_SOURCE, "\"east\""}, {PLAN_CONFIGURED_NS, world.configured}},
        .value_count = world.configured != NULL ? 2 : 1};
    if (world.old_servers != NULL) {
        step.values[step.value_count++] =
            (struct plan_value){RELOCATE_OLD_SERVERS, world.old_servers};
    }
    if (world.origin_in_west > 0) {
        step.values[step.value_count++] = (struct plan_value){RELOCATE_APART_FROM, "\"O\""};
    }
    if (world.watcher != NULL) {
        step.values[step.value_count++] = (struct plan_value){RELOCATE_WATCHERS, "1"};
    }
    if (world.declared != NULL) {
        step.values[step.value_count++] = (struct plan_value){RELOCATE_DECLARED, world.declared};
    }
    struct step_ctx ctx = {.step = &step,
                           .body = world.body != NULL ? world.body
                                                      : "{\"placement\":{\"cluster\":\"west\"}}",
                           .space = world.space,
                           .run_begun_ns = world.run_begun_ns,
                           .on_status = note_progress};
    struct api_reply reply = {0};
    world.infos = infos;
    world.err = (struct err){0};
    world.sent[0] = '\0';
    assert_int_not_equal(step_ops_move.check(&ctx), STEP_CHECK_YES);
    enum fs_status status = step_ops_move.execute(&ctx, &reply, &world.err);
    assert_int_equal(step_ops_move.check(&ctx) == STEP_CHECK_YES,
                     status == ST_OK || world.arrives_damaged);
    api_reply_end(&reply);
    return status;
}
#define RUN(...) run((const char *const[]){__VA_ARGS__, NULL})

static int begin(void **state)
{
    (void)state;
    world = (struct world){.account = "{\"limits\":{\"max_storage\":-1}}", .server_limit = 2000000};
    return 0;
}

static void one_stale_reply_about_the_origin_does_not_stop_its_mirror(void **state)
{
    (void)state;
    world.origin_in_west = 1;
    assert_int_equal(RUN(AT_HOME, AT_HOME, ARRIVED), ST_OK);
    world.origin_in_west = 100;
    assert_int_equal(RUN(AT_HOME), ST_REFUSED);
    assert_non_null(strstr(world.err.text, "O goes back to west"));
    assert_string_equal(world.sent, "");
}

static void a_move_is_sent_once_and_reports_its_progress(void **state)
{
    (void)state;
    assert_int_equal(RUN(AT_HOME, COPYING(900), COPYING(500), ARRIVED), ST_OK);
    assert_string_equal(world.sent, MOVE);
    assert_non_null(strstr(world.progress, "500.0 KiB of 1000.0 KiB, 200.0 KiB/s, 2s left"));
}

static void a_move_in_progress_is_only_awaited(void **state)
{
    (void)state;
    assert_int_equal(RUN(COPYING(900), HANDED_OVER, ARRIVED), ST_OK);
    assert_string_equal(world.sent, "");
}

static void a_cancelled_move_is_started_again(void **state)
{
    (void)state;
    assert_int_equal(RUN(CANCELLED, ARRIVED), ST_OK);
    assert_string_equal(world.sent, "$JS.API.STREAM.UPDATE.A {\"num_replicas\":1}\n" MOVE);
    assert_int_equal(RUN(INFO("west", "\"name\":\"east\""), ARRIVED), ST_OK); /* without a leader */
}

#define UNPLACED(config, cluster) "{\"config\":{" config "},\"cluster\":{" cluster "}}"
#define R1 "\"num_replicas\":1"
#define UPDATE(config) "$JS.API.STREAM.UPDATE.A {" config "}\n"
#define DESIRING ",\"desired\":{}" PEER(0)

static void a_stream_arrives_although_an_application_has_removed_its_placement(void **state)
{
    (void)state;
    assert_int_equal(RUN(AT_HOME, UNPLACED(R1, EAST DESIRING), UNPLACED(R1, WEST)), ST_OK);
    assert_string_equal(world.sent, MOVE);
}

static void a_placement_that_the_owner_does_not_declare_is_removed(void **state)
{
    (void)state;
    world.declared = "{}";
    assert_int_equal(RUN(UNPLACED(R1, EAST), COPYING(9), COPYING(8), ARRIVED, UNPLACED(R1, WEST)),
                     ST_OK);
    assert_string_equal(world.sent, MOVE UPDATE(R1));
    assert_int_equal(RUN(INFO("west", EAST DESIRING), UNPLACED(R1, WEST)), ST_OK);
    assert_string_equal(world.sent, UPDATE(R1));
}

#define WAITING(type, lag)                                                                         \
    INFO("west", EAST ",\"desired\":{\"status\":{\"type\":\"" type "\"}}" PEER(lag))
#define BLOCKED WAITING("blocked", 0)

/* MOVE is also the unchanged config of a moving stream. */
static void a_leader_that_waits_for_a_consumer_is_woken_a_few_times(void **state)
{
    (void)state;
    assert_int_equal(RUN(AT_HOME, BLOCKED, ARRIVED), ST_OK);
    assert_string_equal(world.sent, MOVE MOVE);
    assert_int_equal(RUN(BLOCKED, BLOCKED, BLOCKED, BLOCKED, BLOCKED, BLOCKED, BLOCKED, ARRIVED),
                     ST_OK);
    assert_string_equal(world.sent, MOVE MOVE MOVE);
}

static void a_leader_that_is_still_copying_is_not_woken(void **state)
{
    (void)state;
    assert_int_equal(RUN(AT_HOME, WAITING("blocked", 9), WAITING("blocked", 5),
                         WAITING("catchup", 0), WAITING("catchup", 0), ARRIVED),
                     ST_OK);
    assert_string_equal(world.sent, MOVE);
}

static void a_move_that_another_client_keeps_undoing_names_that_cause(void **state)
{
    (void)state;
    assert_int_equal(RUN(AT_HOME), ST_REFUSED);
    assert_string_equal(world.sent, MOVE MOVE MOVE MOVE MOVE);
    assert_non_null(strstr(world.err.text, "another client keeps setting its placement to east"));
}

static void the_retention_is_changed_again_if_an_application_has_restored_it(void **state)
{
    (void)state;
#define LIMITS "\"retention\":\"limits\""
#define TO_WEST "\"placement\":{\"cluster\":\"west\"}"
    world.body = "{" TO_WEST "," LIMITS "}";
    world.crossed = 1;
    const char *interest = UNPLACED("\"retention\":\"interest\"", EAST);
    assert_int_equal(RUN(interest, interest, ARRIVED), ST_OK);
    assert_string_equal(world.sent, UPDATE(LIMITS) UPDATE(LIMITS "," TO_WEST) UPDATE(LIMITS)
                                        UPDATE(LIMITS "," TO_WEST));
}

static void anchors_keep_an_interest_stream_until_a_new_replica_leads(void **state)
{
    (void)state;
    world.body = "{" TO_WEST "," LIMITS "}";
    world.old_servers = "3";
    assert_int_equal(RUN(COPYING(900)), ST_REFUSED);
    assert_non_null(strstr(world.sent, "CREATE.A.FARSHORE_MOVE_12 "));
    assert_null(strstr(world.sent, "DELETE"));
    assert_int_equal(RUN(HANDED_OVER, ARRIVED), ST_OK);
    assert_string_equal(world.sent, "$JS.API.CONSUMER.DELETE.A.FARSHORE_MOVE_7 \n");
}

static void a_move_without_room_for_anchors_warns_first_and_goes_on(void **state)
{
    (void)state;
    world.body = "{" TO_WEST "," LIMITS "}";
    world.old_servers = "3";
    world.account = "{\"limits\":{\"max_consumers\":12}}";
    assert_int_equal(RUN(AT_HOME, ARRIVED), ST_OK);
    assert_int_equal(world.early_warnings, 0);
    assert_int_equal(
        RUN("{\"config\":{},\"state\":{\"consumer_count\":1},\"cluster\":{" EAST "}}", ARRIVED),
        ST_OK);
    assert_int_equal(world.early_warnings, 1);
    assert_int_equal(RUN(UNPLACED("\"max_consumers\":11", EAST), ARRIVED), ST_OK);
    assert_int_equal(world.early_warnings, 2);
}

static void a_move_without_a_leader_is_cancelled(void **state)
{
    (void)state;
    world.is_east_down = true;
    assert_int_equal(RUN(AT_HOME, LEADERLESS, LEADERLESS, COPYING(5), ARRIVED), ST_OK);
    assert_int_equal(RUN(AT_HOME, COPYING(900), LEADERLESS), ST_REFUSED);
    assert_string_equal(world.sent, MOVE CANCEL " \n");
    assert_non_null(strstr(world.err.text, "was cancelled"));
}

static void a_move_that_keeps_losing_its_leader_is_awaited(void **state)
{
    (void)state;
    const char *infos[153] = {AT_HOME}; /* five minutes */
    for (size_t i = 1; i <= 150; i++) {
        infos[i] = i % 3 == 1 ? COPYING(0) : LEADERLESS;
    }
    infos[151] = ARRIVED;
    assert_int_equal(run(infos), ST_OK);
    assert_string_equal(world.sent, MOVE);
}

static void an_old_leader_that_does_not_hand_over_steps_down(void **state)
{
    (void)state;
#define COPIED COPYING(0), COPYING(0), COPYING(0), COPYING(0)
    assert_int_equal(RUN(AT_HOME, COPIED, COPIED, COPIED, COPIED, ARRIVED), ST_OK);
    assert_string_equal(world.sent, MOVE "$JS.API.STREAM.LEADER.STEPDOWN.A \n");
}

static void it_is_not_cancelled_after_a_new_replica_has_led(void **state)
{
    (void)state;
    world.is_east_down = true;
    assert_int_equal(RUN(AT_HOME, HANDED_OVER, LEADERLESS), ST_REFUSED);
    assert_string_equal(world.sent, MOVE);
    assert_non_null(strstr(world.err.text, "at the risk of its newest writes"));
}

static void without_the_lock_the_operator_gets_the_request(void **state)
{
    (void)state;
    world.is_lock_lost = world.is_east_down = true;
    assert_int_equal(RUN(AT_HOME, LEADERLESS), ST_REFUSED);
    assert_non_null(strstr(world.err.text, "nats request '" CANCEL "' ''"));
}

static void a_stalled_move_stops_the_run_and_goes_on(void **state)
{
    (void)state;
    assert_int_equal(RUN(AT_HOME, COPYING(900)), ST_REFUSED);
    assert_string_equal(world.sent, MOVE);
    assert_non_null(strstr(world.err.text, "nothing was copied"));
}

/* Six minutes of a move in which each poll finds ten more messages, and `gain` fewer to copy. */
static enum fs_status run_with_publishers(int lag, int gain)
{
    static char texts[180][256];
    const char *infos[183] = {AT_HOME};
    for (int i = 0; i < 180; i++) {
        (void)snprintf(texts[i], sizeof(texts[i]),
                       "{\"config\":{\"num_replicas\":1,\"placement\":{\"cluster\":\"west\"}},"
                       "\"state\":{\"messages\":%d},\"cluster\":{" WEST
                       ",\"replicas\":[{\"lag\":%d}]}}",
                       5000 + 10 * i, lag - gain * i);
        infos[i + 1] = texts[i];
    }
    infos[181] = ARRIVED;
    return run(infos);
}

static void new_messages_are_not_progress_of_a_stalled_move(void **state)
{
    (void)state;
    assert_int_equal(run_with_publishers(1, 0), ST_REFUSED);
    assert_non_null(strstr(world.err.text, "keeps its old replicas"));
    assert_int_equal(run_with_publishers(4000, -1), ST_OK); /* it still copies the old messages */
    assert_int_equal(run_with_publishers(200, 1), ST_OK);   /* it catches up with the new ones */
}

static void a_stream_above_its_own_limit_is_not_moved(void **state)
{
    (void)state;
    assert_int_equal(RUN("{\"config\":{\"discard\":\"new\",\"max_bytes\":400},"
                         "\"state\":{\"bytes\":400},\"cluster\":{" EAST "}}"),
                     ST_REFUSED);
    assert_string_equal(world.sent, "");
    assert_non_null(strstr(world.err.text, "would refuse the excess"));
}

static void a_stream_that_arrives_empty_stops_the_run(void **state)
{
    (void)state;
#define HOLDING(placed, cluster, state)                                                            \
    "{\"config\":{\"retention\":\"limits\",\"placement\":{\"cluster\":\"" placed "\"}},"           \
    "\"state\":{" state ",\"last_seq\":9},\"cluster\":{" cluster "}}"
    const struct plan_step step = {
        .kind = DO_MOVE, .stream = "A", .subject = "S", .expect = "west"};
    struct step_ctx ctx = {.step = &step, .body = "{}"};
    struct api_reply reply = {0};
    world.infos = (const char *const[]){HOLDING("east", EAST, "\"messages\":9,\"first_seq\":1"),
                                        HOLDING("west", WEST, "\"first_seq\":10"), NULL};
    assert_int_equal(step_ops_move.execute(&ctx, &reply, &world.err), ST_REFUSED);
    assert_non_null(strstr(world.err.text, "HAS LOST THE 9 MESSAGES"));
    api_reply_end(&reply);
}

static void a_stream_that_arrives_with_only_newer_messages_stops_the_run(void **state)
{
    (void)state;
#define ONE_REPLICA(placed, cluster, state)                                                        \
    "{\"config\":{\"retention\":\"limits\"," R1 ",\"placement\":{\"cluster\":\"" placed "\"}},"    \
    "\"state\":{" state "},\"cluster\":{" cluster "}}"
#define OLD "\"messages\":9,\"first_seq\":1,\"last_seq\":9"
#define NEWER "\"messages\":1,\"first_seq\":10,\"last_seq\":10"
    world.arrives_damaged = true;
    assert_int_equal(RUN(ONE_REPLICA("east", EAST, OLD), ONE_REPLICA("west", EAST PEER(0), OLD),
                         ONE_REPLICA("west", WEST, NEWER)),
                     ST_REFUSED);
    assert_non_null(strstr(world.err.text, "HAS LOST THE 9 MESSAGES"));
}

static void an_empty_stream_whose_sequence_goes_back_stops_the_run(void **state)
{
    (void)state;
    world.arrives_damaged = true;
    assert_int_equal(RUN(ONE_REPLICA("east", EAST, "\"last_seq\":9"),
                         ONE_REPLICA("west", WEST, "\"last_seq\":2")),
                     ST_REFUSED);
    assert_non_null(strstr(world.err.text, "from 9 TO 2"));
}

#define R2 "\"num_replicas\":2"
#define CURRENT ",\"replicas\":[{\"current\":true}]"
#define DOUBLED(cluster) UNPLACED(R2, cluster CURRENT)
#define THRICE(info) info, info, info

/* Such a stream does not respond, so the update must not depend on a STREAM.INFO. */
static void a_stream_that_an_update_has_detached_is_repaired(void **state)
{
    (void)state;
    world.old_servers = "1";
    world.is_detached = true;
    assert_int_equal(RUN(COPYING(9), SILENT, DOUBLED(WEST), DOUBLED(WEST), UNPLACED(R1, WEST)),
                     ST_OK);
    assert_string_equal(world.sent, UPDATE(R2) UPDATE(R1));
    world.is_detached = true; /* while no run was watching */
    assert_int_equal(RUN(SILENT, DOUBLED(WEST), DOUBLED(WEST), UNPLACED(R1, WEST)), ST_OK);
    assert_string_equal(world.sent, UPDATE(R2) UPDATE(R1));
}

static void a_second_replica_that_appears_during_the_wait_is_removed(void **state)
{
    (void)state;
    world.old_servers = "1";
    assert_int_equal(RUN(COPYING(9), THRICE(DOUBLED(WEST)), UNPLACED(R1, WEST)), ST_OK);
    assert_string_equal(world.sent, UPDATE(R1));
}

static void a_move_whose_old_leader_keeps_returning_is_ended(void **state)
{
    (void)state;
#define ROUND COPYING(0), LEADERLESS, LEADERLESS
    world.old_servers = "1";
    assert_int_equal(RUN(ROUND, ROUND, ROUND, COPYING(0), DOUBLED(WEST), DOUBLED(WEST), ARRIVED),
                     ST_OK);
    assert_string_equal(world.sent, UPDATE(R2 "," TO_WEST) UPDATE(R1));
    assert_int_equal(RUN(ROUND, ROUND, COPYING(0), HANDED_OVER, ARRIVED), ST_OK);
    assert_string_equal(world.sent, "");
}

static void no_client_is_blamed_without_evidence(void **state)
{
    (void)state;
    world.old_servers = "1";
    assert_int_equal(RUN(AT_HOME), ST_REFUSED); /* the metadata key was set, and is gone */
    assert_non_null(strstr(world.err.text, "another client keeps updating it"));
    world.is_unconfirmed = true;
    assert_int_equal(RUN(AT_HOME), ST_TIMEOUT);
    assert_null(strstr(world.err.text, "client"));
    assert_int_equal(RUN(DOUBLED(EAST), LEADERLESS), ST_REFUSED);
    assert_null(strstr(world.err.text, "client"));
}

static void nothing_is_sent_without_space(void **state)
{
    (void)state;
    world.server_limit = 1500000;
    assert_int_equal(RUN(AT_HOME), ST_REFUSED);
    assert_non_null(strstr(world.err.text, "1 responded, and 0 have"));
    assert_string_equal(world.sent, "");
    world.server_limit = 2000000;
    world.account = "{\"storage\":1024000,\"limits\":{\"max_storage\":2000000}}";
    assert_int_equal(RUN(AT_HOME), ST_REFUSED);
    world.account =
        "{\"tiers\":{\"R1\":{\"storage\":1024000,\"limits\":{\"max_storage\":2000000}}}}";
    assert_int_equal(RUN(AT_HOME), ST_REFUSED);
    assert_non_null(strstr(world.err.text, "raise the limit"));
    assert_string_equal(world.sent, "");
}

static void a_move_is_not_cancelled_while_both_regions_are_up(void **state)
{
    (void)state;
    assert_int_equal(RUN(AT_HOME, COPYING(900), LEADERLESS), ST_REFUSED);
    assert_string_equal(world.sent, MOVE);
    assert_non_null(strstr(world.err.text, "--resume waits for it"));
}

static void all_servers_are_awaited_only_if_the_first_ones_lack_the_space(void **state)
{
    (void)state;
    assert_int_equal(RUN(AT_HOME, ARRIVED), ST_OK);
    assert_int_equal(world.timed_gathers, 0);
    world.has_full_server = true;
    assert_int_equal(RUN(AT_HOME, ARRIVED), ST_OK);
    assert_int_equal(world.timed_gathers, 1);
}

static void reserved_space_is_not_free(void **state)
{
    (void)state;
    world.reserved = 1000000;
    assert_int_equal(RUN(AT_HOME), ST_REFUSED);
    assert_string_equal(world.sent, "");
}

static void a_move_needs_the_disk_space_that_a_watcher_reports(void **state)
{
    (void)state;
    world.watcher = "{\"server\":\"w\",\"free_bytes\":1000000}\n";
    assert_int_equal(RUN(AT_HOME), ST_REFUSED);
    assert_string_equal(world.sent, "");
    world.watcher = "{\"server\":\"w\",\"free_bytes\":1100000}\n";
    assert_int_equal(RUN(AT_HOME, ARRIVED), ST_OK);
    world.watcher = "{\"server\":\"w\"}\n"; /* of 0.4.0 */
    assert_int_equal(RUN(AT_HOME, ARRIVED), ST_OK);
}

static void a_reservation_below_zero_takes_no_space(void **state)
{
    (void)state;
    world.reserved = -8;
    assert_int_equal(RUN(AT_HOME, ARRIVED), ST_OK);
}

static void a_move_waits_for_the_space_that_another_one_has_claimed(void **state)
{
    static const struct move_need others[] = {{"west", "OTHER", false, 1000000, 0},
                                              {"east", "KEY", false, 0, 1000000}};
    for (size_t i = 0; i < 2; i++) {
        const char *infos[40] = {0};
        struct move_space space;
        (void)begin(state);
        world.account = "{\"limits\":{\"max_storage\":2000000}}";
        move_space_init(world.space = &space, 0);
        move_space_count_stream(&space, 2);
        assert_true(move_space_claim(&space, 0, &others[i], -1, -1, &world.other));
        for (size_t k = 0; k < 39; k++) {
            infos[k] = k < 33 ? AT_HOME : ARRIVED;
        }
        assert_int_equal(run(infos), ST_OK);
        assert_string_equal(world.sent, MOVE);
        assert_true(world.sent_ns >= NS_PER_MINUTE);

        /* A reading from before a release does not have that move's bytes yet. */
        struct move_claim *claim = NULL;
        assert_false(move_space_claim(&space, 0, &others[i], 1500000, 1500000, &claim));
        /* A move that has stalled keeps its claim, and nothing is left to wait for. */
        assert_true(move_space_claim(&space, move_space_mark(&space), &others[i], 1500000, 1500000,
                                     &claim));
        assert_int_equal(RUN(AT_HOME), ST_REFUSED);
        assert_non_null(strstr(world.err.text, "still moving"));
        move_space_end(&space);
    }
}

static void the_wait_for_compaction_is_served_once_even_if_the_servers_clock_is_ahead(void **state)
{
#define R3 "{\"config\":{\"num_replicas\":3},\"cluster\":{" EAST "}}"
    char configured[32];
    struct move_space space;
    (void)state;
    (void)snprintf(configured, sizeof(configured), "%lld",
                   (long long)clock_wall_ns() + 60 * NS_PER_MINUTE);
    world.configured = configured;
    move_space_init(world.space = &space, 0);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(RUN(R3), ST_TIMEOUT); /* after the wait: west has one server */
        assert_in_range(world.now_ns / NS_PER_S, 185, 187);
    }
    move_space_end(&space);
}

#define CONSUMER(name, config, rest) "{\"name\":\"" name "\",\"config\":{" config "}," rest "}"
#define ORDERED "\"ack_policy\":\"none\",\"num_replicas\":1"
#define IN(cluster) "\"cluster\":{" cluster "}"
#define DESIRED INFO("west", WEST ",\"desired\":{}" PEER(0))

static void ordered_consumers_on_old_replicas_are_deleted(void **state)
{
    (void)state;
    world.consumers = CONSUMER("idle", ORDERED, IN(EAST)) "," CONSUMER(
        "slow", ORDERED, "\"num_pending\":9," IN(EAST));
    assert_int_equal(RUN(HANDED_OVER, HANDED_OVER, HANDED_OVER, ARRIVED), ST_OK);
    assert_string_equal(world.sent,
                        "$JS.API.CONSUMER.DELETE.A.idle \n$JS.API.CONSUMER.DELETE.A.slow \n");
    assert_int_equal(RUN(COPYING(9), COPYING(8), COPYING(7), HANDED_OVER, ARRIVED), ST_OK);
    assert_string_equal(world.sent, "");
    assert_int_equal(RUN(DESIRED, DESIRED, DESIRED, ARRIVED), ST_OK);
    assert_string_equal(world.sent, "");
}

static void other_consumers_are_kept_and_named(void **state)
{
    (void)state;
    static const struct {
        const char *consumer;
        bool is_named;
    } cases[] = {
        {CONSUMER("c", ORDERED, IN(WEST)), false},
        {CONSUMER("c", ORDERED, IN("")), false},
        {CONSUMER("c", ORDERED, IN(EAST PEER(0))), false},
        {CONSUMER("c", ORDERED ",\"durable_name\":\"c\"", IN(EAST)), true},
        {CONSUMER("c", "\"ack_policy\":\"explicit\",\"num_replicas\":1", IN(EAST)), true},
        {CONSUMER("c", "\"ack_policy\":\"none\",\"num_replicas\":0", IN(EAST)), true},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        world.consumers = cases[i].consumer;
        assert_int_equal(RUN(HANDED_OVER), ST_REFUSED);
        assert_string_equal(world.sent, "");
        assert_non_null(strstr(world.err.text, cases[i].is_named
                                                   ? "a consumer is in east, such as c. "
                                                   : "a consumer is in east. "));
    }
}

#define QUEUE(placed, cluster)                                                                     \
    "{\"config\":{\"retention\":\"workqueue\",\"num_replicas\":1,\"placement\":{\"cluster\":"      \
    "\"" placed "\"}},"                                                                            \
    "\"state\":{\"messages\":1000,\"bytes\":1024000},\"cluster\":{" cluster "}}"

/* An earlier run may have deleted the mirror just before it died. */
static void a_queue_moves_only_when_a_deleted_mirrors_consumer_must_have_expired(void **state)
{
    const char *const queue[] = {QUEUE("east", EAST), QUEUE("east", EAST), QUEUE("east", EAST),
                                 QUEUE("east", EAST), QUEUE("east", EAST), QUEUE("east", EAST),
                                 QUEUE("east", EAST), QUEUE("west", WEST), NULL};
    world.run_begun_ns = world.now_ns = NS_PER_S;
    assert_int_equal(run(queue), ST_OK);
    assert_true(world.sent_ns >= (1 + PLAN_LINGER_S) * NS_PER_S);
    begin(state);
    world.run_begun_ns = world.now_ns = NS_PER_S;
    assert_int_equal(run((const char *const[]){AT_HOME, ARRIVED, NULL}), ST_OK);
    assert_int_equal(world.sent_ns, NS_PER_S);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_queue_moves_only_when_a_deleted_mirrors_consumer_must_have_expired,
                               begin),
        cmocka_unit_test_setup(a_move_is_sent_once_and_reports_its_progress, begin),
        cmocka_unit_test_setup(one_stale_reply_about_the_origin_does_not_stop_its_mirror, begin),
        cmocka_unit_test_setup(a_move_in_progress_is_only_awaited, begin),
        cmocka_unit_test_setup(a_cancelled_move_is_started_again, begin),
        cmocka_unit_test_setup(a_stream_arrives_although_an_application_has_removed_its_placement,
                               begin),
        cmocka_unit_test_setup(a_placement_that_the_owner_does_not_declare_is_removed, begin),
        cmocka_unit_test_setup(a_move_that_another_client_keeps_undoing_names_that_cause, begin),
        cmocka_unit_test_setup(the_retention_is_changed_again_if_an_application_has_restored_it,
                               begin),
        cmocka_unit_test_setup(anchors_keep_an_interest_stream_until_a_new_replica_leads, begin),
        cmocka_unit_test_setup(a_move_without_room_for_anchors_warns_first_and_goes_on, begin),
        cmocka_unit_test_setup(a_move_without_a_leader_is_cancelled, begin),
        cmocka_unit_test_setup(a_move_that_keeps_losing_its_leader_is_awaited, begin),
        cmocka_unit_test_setup(an_old_leader_that_does_not_hand_over_steps_down, begin),
        cmocka_unit_test_setup(it_is_not_cancelled_after_a_new_replica_has_led, begin),
        cmocka_unit_test_setup(without_the_lock_the_operator_gets_the_request, begin),
        cmocka_unit_test_setup(a_stalled_move_stops_the_run_and_goes_on, begin),
        cmocka_unit_test_setup(new_messages_are_not_progress_of_a_stalled_move, begin),
        cmocka_unit_test_setup(a_stream_above_its_own_limit_is_not_moved, begin),
        cmocka_unit_test_setup(a_stream_that_arrives_empty_stops_the_run, begin),
        cmocka_unit_test_setup(ordered_consumers_on_old_replicas_are_deleted, begin),
        cmocka_unit_test_setup(other_consumers_are_kept_and_named, begin),
        cmocka_unit_test_setup(a_move_is_not_cancelled_while_both_regions_are_up, begin),
        cmocka_unit_test_setup(a_leader_that_waits_for_a_consumer_is_woken_a_few_times, begin),
        cmocka_unit_test_setup(a_leader_that_is_still_copying_is_not_woken, begin),
        cmocka_unit_test_setup(all_servers_are_awaited_only_if_the_first_ones_lack_the_space,
                               begin),
        cmocka_unit_test_setup(reserved_space_is_not_free, begin),
        cmocka_unit_test_setup(a_move_needs_the_disk_space_that_a_watcher_reports, begin),
        cmocka_unit_test_setup(a_reservation_below_zero_takes_no_space, begin),
        cmocka_unit_test(a_move_waits_for_the_space_that_another_one_has_claimed),
        cmocka_unit_test_setup(
            the_wait_for_compaction_is_served_once_even_if_the_servers_clock_is_ahead, begin),
        cmocka_unit_test_setup(nothing_is_sent_without_space, begin),
        cmocka_unit_test_setup(a_stream_that_arrives_with_only_newer_messages_stops_the_run, begin),
        cmocka_unit_test_setup(an_empty_stream_whose_sequence_goes_back_stops_the_run, begin),
        cmocka_unit_test_setup(a_stream_that_an_update_has_detached_is_repaired, begin),
        cmocka_unit_test_setup(a_second_replica_that_appears_during_the_wait_is_removed, begin),
        cmocka_unit_test_setup(a_move_whose_old_leader_keeps_returning_is_ended, begin),
        cmocka_unit_test_setup(no_client_is_blamed_without_evidence, begin),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

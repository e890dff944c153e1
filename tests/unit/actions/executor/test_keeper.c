/*
 * test_keeper.c - what a keeper sends while others act and a region returns, on a clock of its own.
 *
 * The linker gives us its questions and its requests (CMakeLists.txt): behind them stands a small world
 * of three servers and one or two streams, to which things happen at their seconds.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "farshore/actions/keeper.h"
#include "farshore/actions/lock.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"

#define OWN 5 /* the epoch of the run whose fences are kept */
#define SERVERS 3
#define STREAMS 2
#define END 1063 /* of A when the region died, what lay in logs included */
#define DEATH "2026-11-23T03:12:40"
#define RETURN "2026-11-23T05:12:44"
#define AWAY_NS INT64_C(1795403600000000000) /* 03:13:20 */

struct happening {
    int at_s;
    const char *run; /* takes the lock; "" gives it back; NULL: something else happens */
    const char *unfenced;
    const char *rebuilt; /* as a mirror of its successor */
    const char *deleted; /* and created again elsewhere, with its own subjects */
    bool is_beat;        /* the lock's holder renews it */
    bool is_namesake;    /* api_change() finds a later stream from now on */
    int behind_s;        /* so long the region's servers have not caught up with the meta group */
    int alive;           /* so many servers of the region return, and know nothing */
    int max_age;         /* of both streams, set by somebody: those that live hear of it */
    int sleep_s;         /* so long the machine sleeps */
    bool is_full;        /* the disk */
    int strays;          /* of A: written as soon as the region lives */
    int mute_s;          /* so long no leader of A tells its messages */
};

static struct world {
    int64_t now_ns, slept_ns;
    const struct happening *next; /* at_s 0 ends them */
    const char *run;
    uint64_t revision, epoch;
    bool is_held, is_full, has_trouble;
    bool is_fenced[STREAMS];         /* as the meta group has it */
    bool is_shown[SERVERS][STREAMS]; /* as the region's servers have it */
    int max_age[SERVERS][STREAMS];   /* one digit each */
    bool is_mirror[STREAMS], is_namesake;
    int64_t behind_until_ns;
    int alive;
    int strays;
    int64_t mute_until_ns;
    int sent[STREAMS], queried[STREAMS];
    int64_t first_ns[STREAMS]; /* when the first was sent */
} world;

static const char *const names[STREAMS] = {"A", "B"};

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
const char *__wrap_api_route_to(struct api *api, const char *region);
int64_t __wrap_clock_mono_ns(void);
int64_t __wrap_clock_suspended_ns(void);
int __wrap_nanosleep(const struct timespec *time, struct timespec *rest);
enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err);
enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err);

const char *__wrap_journal_error(struct journal *journal);

int64_t __wrap_clock_mono_ns(void)
{
    return world.now_ns;
}

int64_t __wrap_clock_suspended_ns(void)
{
    return world.slept_ns;
}

static void put_lock(struct strbuf *out)
{
    strbuf_printf(out, "{\"is_held\":%s,\"operator\":\"o\",\"host\":\"h\",\"run\":\"%s\",",
                  world.is_held ? "true" : "false", world.run);
    strbuf_printf(out, "\"holding\":\"1\",\"epoch\":%d}", (int)world.epoch);
}

static void put_servers(struct strbuf *out)
{
    for (int i = 0; i < world.alive; i++) {
        strbuf_printf(out, "{\"server\":{\"name\":\"a%d\",\"cluster\":\"rg1\"},\"data\":{", i);
        strbuf_put(out, "\"account_details\":[{\"name\":\"APP\",\"stream_detail\":[");
        for (int k = 0; k < STREAMS; k++) {
            strbuf_printf(out, "%s{\"name\":\"%s\",\"config\":{", k == 0 ? "" : ",", names[k]);
            if (world.is_mirror[k]) {
                strbuf_put(out, "\"mirror\":{\"name\":\"M\"}}}");
            } else {
                strbuf_printf(out, "\"subjects\":[\"%s%s.>\"],\"max_age\":%d},",
                              world.is_shown[i][k] ? "_FENCED." : "own.", names[k],
                              world.max_age[i][k]);
                int strays = k == 0 ? world.strays : 0;
                strbuf_printf(out, "\"state\":{\"last_seq\":%d,\"last_ts\":\"%s.5Z\"}}",
                              END + strays, strays > 0 ? RETURN : DEATH);
            }
        }
        strbuf_put(out, "]}]}}\n");
    }
}

static void put_names(struct strbuf *out, const char *body)
{
    bool is_parked = strstr(body, "_FENCED.") != NULL;
    strbuf_put(out, "{\"streams\":[");
    for (int i = 0; i < STREAMS; i++) {
        bool is_asked = strstr(body, i == 0 ? ".A." : ".B.") != NULL;
        world.queried[i] += is_asked ? 1 : 0;
        if (is_asked && !world.is_mirror[i] && is_parked == world.is_fenced[i]) {
            strbuf_put_json(out, names[i]);
        }
    }
    strbuf_put(out, "]}");
}

/* Message END - 1 is deleted. */
static void put_message(struct api_reply *reply, const char *body)
{
    int seq = 0;
    assert_int_equal(sscanf(body, "{\"seq\":%d,", &seq), 1);
    seq += seq == END - 1 ? 1 : 0;
    if (world.now_ns < world.mute_until_ns) {
        reply->outcome = OUTCOME_UNKNOWN;
        return;
    }
    if (seq > END + world.strays) {
        reply->outcome = OUTCOME_REFUSED;
        reply->code = 10037;
        return;
    }
    strbuf_printf(&reply->body, "{\"message\":{\"seq\":%d,\"time\":\"%s.%dZ\"}}", seq,
                  seq > END ? RETURN : DEATH, seq > END ? 2 : 1);
}

const char *__wrap_api_route_to(struct api *api, const char *region)
{
    (void)api;
    return region;
}

enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    (void)api;
    (void)err;
    api_reply_end(reply);
    strbuf_init(&reply->body, alloc_heap());
    if (strstr(request->subject, "DIRECT.GET") != NULL) {
        reply->stored_seq = world.revision;
        put_lock(&reply->body);
    } else if (strstr(request->subject, "STREAM.MSG.GET.A") != NULL) {
        put_message(reply, request->body);
    } else if (strstr(request->subject, "STREAM.NAMES") != NULL) {
        put_names(&reply->body, request->body);
    } else if (request->body == NULL || strstr(request->body, "leader_only") != NULL) {
        strbuf_put(&reply->body, "{\"server\":{\"name\":\"b\"},\"data\":{\"meta_cluster\":{");
        strbuf_put(&reply->body, "\"leader\":\"b\",\"cluster_size\":1,\"replicas\":[");
        for (int i = 0; i < world.alive; i++) {
            strbuf_printf(&reply->body, "%s{\"name\":\"a%d\",\"current\":%s}", i > 0 ? "," : "", i,
                          world.now_ns < world.behind_until_ns ? "false" : "true");
        }
        strbuf_put(&reply->body, "]}}}\n");
    } else {
        struct json_span body = json_span_text(request->body);
        /* Without a limit, servers list only the first 1,024 accounts. */
        assert_true(!json_has(body, "accounts") || json_u64(body, "limit") > 1024);
        put_servers(&reply->body);
    }
    return ST_OK;
}

/* Whoever lives hears of it. */
enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err)
{
    (void)api;
    reply->is_namesake = world.is_namesake;
    if (world.is_namesake) {
        return ST_REFUSED;
    }
    world.has_trouble = world.has_trouble || world.is_full;
    enum fs_status status = world.has_trouble ? ST_IO : lock_check(right->lock, err);
    int i = strcmp(request->subject, "update.A") == 0 ? 0 : 1;
    if (status == ST_OK) {
        world.first_ns[i] = world.sent[i]++ == 0 ? world.now_ns : world.first_ns[i];
        world.is_fenced[i] = true;
        for (int k = 0; k < world.alive; k++) {
            world.is_shown[k][i] = true;
            world.max_age[k][i] = strstr(request->body, "\"max_age\":")[10] - '0';
        }
    }
    return status;
}

const char *__wrap_journal_error(struct journal *journal)
{
    (void)journal;
    return world.has_trouble ? "cannot reserve disk space" : NULL;
}

static void happen(const struct happening *what)
{
    if (what->run != NULL) {
        world.revision++;
        world.is_held = what->run[0] != '\0';
        world.epoch = world.is_held ? world.revision : world.epoch;
        world.run = world.is_held ? what->run : world.run;
    }
    for (int i = 0; i < STREAMS && what->unfenced != NULL; i++) {
        world.is_fenced[i] = world.is_fenced[i] && strcmp(what->unfenced, names[i]) != 0;
    }
    for (int i = 0; i < STREAMS && what->deleted != NULL; i++) {
        world.is_fenced[i] = world.is_fenced[i] && strcmp(what->deleted, names[i]) != 0;
    }
    world.revision += what->is_beat ? 1 : 0;
    world.is_namesake = world.is_namesake || what->is_namesake;
    world.behind_until_ns += what->behind_s > 0 ? world.now_ns + what->behind_s * NS_PER_S : 0;
    for (int i = 0; i < STREAMS && what->rebuilt != NULL; i++) {
        world.is_mirror[i] = world.is_mirror[i] || strcmp(what->rebuilt, names[i]) == 0;
    }
    for (int i = 0; i < SERVERS * STREAMS; i++) {
        int *max_age = &world.max_age[i / STREAMS][i % STREAMS];
        *max_age = i / STREAMS >= world.alive ? 1 : what->max_age > 0 ? what->max_age : *max_age;
    }
    world.alive = what->alive > 0 ? what->alive : world.alive;
    world.is_full = what->is_full;
    world.strays += what->strays;
    world.mute_until_ns =
        what->mute_s > 0 ? world.now_ns + what->mute_s * NS_PER_S : world.mute_until_ns;
    world.slept_ns += what->sleep_s * NS_PER_S;
}

int __wrap_nanosleep(const struct timespec *time, struct timespec *rest)
{
    (void)rest;
    world.now_ns += time->tv_sec * NS_PER_S + time->tv_nsec;
    while (world.next->at_s != 0 && world.now_ns >= world.next->at_s * NS_PER_S) {
        happen(world.next++);
    }
    return 0;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static bool is_over(void *context)
{
    (void)context;
    return world.now_ns > 300 * NS_PER_S;
}

static char text[ERR_TEXT_BYTES]; /* why it ended */
static struct evt_stream_end found;
static int found_count;

static void found_end(void *context, const struct evt_stream_end *end)
{
    (void)context;
    found = *end;
    found_count++;
}

/* Keep the fences of both streams, or of A alone, while that happens. */
static enum keeper_end keep(size_t count, const struct happening *happenings)
{
    struct lock *lock = NULL;
    const struct lock_options locking = {.operator_ = "o", .host = "h", .run = "1-failover-a"};
    const struct plan_step fences[STREAMS] = {
        {.kind = DO_FENCE,
         .id = "fence.A",
         .region = "rg2",
         .account = "APP",
         .stream = "A",
         .expect = "A",
         .subject = "update.A",
         .body = "{\"subjects\":[\"_FENCED.A.>\"],\"num_replicas\":3,\"max_age\":1}",
         .undo_body = "{\"subjects\":[\"own.A.>\"]}"},
        {.kind = DO_FENCE,
         .id = "fence.B",
         .region = "rg2",
         .account = "APP",
         .stream = "B",
         .expect = "B",
         .subject = "update.B",
         .body = "{\"subjects\":[\"_FENCED.B.>\"],\"num_replicas\":3,\"max_age\":1}",
         .undo_body = "{\"subjects\":[\"own.B.>\"]}"},
    };
    world = (struct world){.now_ns = 1,
                           .next = happenings,
                           .run = "1-failover-a",
                           .revision = OWN,
                           .epoch = OWN,
                           .is_fenced = {true, true}};
    assert_int_equal(lock_follow(&lock, &locking, OWN, NULL), ST_OK);
    const struct api_right right = {.lock = lock};
    const struct keeper_options options = {.right = &right,
                                           .fences = fences,
                                           .fence_count = count,
                                           .region = "rg1",
                                           .away_ns = AWAY_NS,
                                           .found_end = found_end,
                                           .is_over = is_over};
    found_count = 0;
    enum keeper_end end = keeper_work(&options, text);
    lock_leave(lock);
    return end;
}

static void a_region_that_returns_is_fenced_again(void **state)
{
    const struct happening happenings[] = {{.at_s = 9, .alive = 3}, {0}};
    (void)state;
    assert_int_equal(keep(2, happenings), KEEPER_DONE);
    assert_true(world.sent[0] > 0 && world.sent[1] > 0);
}

/* Some messages lay in the logs of all servers when they died: they are not among those. */
static void where_a_stream_ended_is_told_by_its_messages_times(void **state)
{
    const struct happening happenings[] = {{.at_s = 9, .alive = 3, .strays = 7}, {0}};
    (void)state;
    assert_int_equal(keep(2, happenings), KEEPER_DONE);
    assert_int_equal(found_count, 1);
    assert_string_equal(found.stream, "A");
    assert_int_equal(found.before_seq, END);
    assert_int_equal(found.after_seq, END + 1);
    assert_true(found.before_ns < AWAY_NS && AWAY_NS < found.after_ns);
}

static void a_leader_that_does_not_tell_yet_is_asked_again(void **state)
{
    const struct happening soon[] = {{.at_s = 9, .alive = 3, .strays = 7, .mute_s = 20}, {0}};
    const struct happening never[] = {{.at_s = 9, .alive = 3, .strays = 7, .mute_s = 2000}, {0}};
    (void)state;
    assert_int_equal(keep(2, soon), KEEPER_DONE);
    assert_int_equal(found_count, 1);
    assert_int_equal(keep(2, never), KEEPER_DONE);
    assert_int_equal(found_count, 0);
    assert_string_equal(text, "every server of rg1 has applied the fence; the number of "
                              "split-brain writes is unknown for 1 stream");
}

/* The third server was away alone, and tells the limit of then. */
static void limits_that_were_raised_since_are_not_set_back(void **state)
{
    const struct happening happenings[] = {
        {.at_s = 9, .alive = 2}, {.at_s = 60, .max_age = 7}, {.at_s = 150, .alive = 3}, {0}};
    (void)state;
    assert_int_equal(keep(2, happenings), KEEPER_DONE);
    assert_true(world.now_ns > 150 * NS_PER_S);
    for (int i = 0; i < SERVERS; i++) {
        assert_int_equal(world.max_age[i][0], 7);
        assert_int_equal(world.max_age[i][1], 7);
    }
}

/* Who set them wrote the old subjects, too. */
static void nor_are_those_that_came_with_the_old_subjects(void **state)
{
    const struct happening happenings[] = {
        {.at_s = 9, .alive = 3, .max_age = 7}, {.at_s = 9, .max_age = 7}, {0}};
    (void)state;
    assert_int_equal(keep(2, happenings), KEEPER_DONE);
    assert_int_equal(world.max_age[0][0], 7);
}

static void a_failover_of_other_streams_leaves_it_at_work(void **state)
{
    const struct happening happenings[] = {
        {.at_s = 3, .run = "2-failover-b"}, {.at_s = 6, .run = ""}, {.at_s = 9, .alive = 3}, {0}};
    (void)state;
    assert_int_equal(keep(1, happenings), KEEPER_DONE);
    assert_true(world.sent[0] > 0);
}

static void unfence_takes_only_its_own_streams_from_it(void **state)
{
    const struct happening happenings[] = {{.at_s = 3, .run = "2-unfence-b"},
                                           {.at_s = 4, .alive = 3},
                                           {.at_s = 5, .unfenced = "B"},
                                           {.at_s = 8, .run = ""},
                                           {0}};
    (void)state;
    assert_int_equal(keep(2, happenings), KEEPER_DONE);
    assert_true(world.sent[0] > 0);
    assert_int_equal(world.sent[1], 0);
    assert_true(world.first_ns[0] >= 8 * NS_PER_S); /* never beside it */
}

static void it_ends_when_all_was_taken_back(void **state)
{
    const struct happening happenings[] = {{.at_s = 3, .run = "2-unfence-b"},
                                           {.at_s = 5, .unfenced = "A"},
                                           {.at_s = 8, .run = ""},
                                           {0}};
    (void)state;
    assert_int_equal(keep(1, happenings), KEEPER_TAKEN);
    assert_int_equal(world.sent[0], 0);
}

static void an_unfence_that_died_is_waited_for_no_longer_than_its_lock(void **state)
{
    const struct happening happenings[] = {
        {.at_s = 3, .run = "2-unfence-b"}, {.at_s = 4, .alive = 3}, {0}};
    (void)state;
    assert_int_equal(keep(1, happenings), KEEPER_DONE);
    assert_true(world.first_ns[0] >= 17 * NS_PER_S && world.first_ns[0] < 22 * NS_PER_S);
}

/* Of the runs in between it sees the last one alone. */
static void who_was_away_asks_what_is_left(void **state)
{
    const struct happening happenings[] = {
        {.at_s = 3, .sleep_s = 3600}, {.at_s = 3, .run = "2-unfence-b"},
        {.at_s = 3, .unfenced = "B"}, {.at_s = 3, .run = "3-consumers-b"},
        {.at_s = 3, .alive = 3},      {0}};
    (void)state;
    assert_int_equal(keep(2, happenings), KEEPER_DONE);
    assert_true(world.sent[0] > 0);
    assert_int_equal(world.sent[1], 0);
}

static void a_stream_that_became_a_mirror_stays_one(void **state)
{
    const struct happening happenings[] = {
        {.at_s = 3, .rebuilt = "A"}, {.at_s = 9, .alive = 3}, {0}};
    (void)state;
    assert_int_equal(keep(2, happenings), KEEPER_DONE);
    assert_int_equal(world.sent[0], 0);
    assert_true(world.sent[1] > 0);
}

/* The run is silent for longer than its lock lasts, and then deletes the origin. */
static void it_ends_when_a_paused_run_wakes_and_deletes_the_origin(void **state)
{
    const struct happening happenings[] = {{.at_s = 3, .run = "2-failover_reclaim-b"},
                                           {.at_s = 30, .is_beat = true, .deleted = "A"},
                                           {.at_s = 32, .run = ""},
                                           {0}};
    (void)state;
    assert_int_equal(keep(1, happenings), KEEPER_TAKEN);
    assert_true(world.now_ns < 40 * NS_PER_S);
}

static void a_stale_copy_makes_it_fence_no_namesake(void **state)
{
    const struct happening deleted[] = {{.at_s = 3, .deleted = "A"}, {.at_s = 9, .alive = 3}, {0}};
    const struct happening fenced_too[] = {{.at_s = 9, .alive = 3, .is_namesake = true}, {0}};
    (void)state;
    assert_int_equal(keep(2, deleted), KEEPER_DONE);
    assert_int_equal(world.sent[0], 0);
    assert_true(world.sent[1] > 0);
    assert_int_equal(keep(2, fenced_too), KEEPER_TAKEN);
}

/* The limit was raised during the outage, and the servers learn of it when they catch up. */
static void it_sends_no_config_of_servers_that_are_behind(void **state)
{
    const struct happening happenings[] = {
        {.at_s = 9, .alive = 3, .behind_s = 6}, {.at_s = 15, .max_age = 7}, {0}};
    (void)state;
    assert_int_equal(keep(1, happenings), KEEPER_DONE);
    assert_true(world.first_ns[0] >= 15 * NS_PER_S);
    assert_int_equal(world.max_age[0][0], 7);
}

/* Its journal takes nothing any more, also when there is room again. */
static void it_does_not_outlive_its_journal(void **state)
{
    const struct happening happenings[] = {
        {.at_s = 3, .alive = 3, .is_full = true}, {.at_s = 60, .is_full = false}, {0}};
    (void)state;
    assert_int_equal(keep(1, happenings), KEEPER_ENDED);
    assert_string_equal(text, "cannot reserve disk space");
    assert_true(world.now_ns < 60 * NS_PER_S);
}

static void while_the_region_is_away_one_remaining_fence_ends_the_queries(void **state)
{
    const struct happening happenings[] = {
        {.at_s = 5, .run = "2-reclaim-b"}, {.at_s = 9, .run = ""}, {0}};
    (void)state;
    assert_int_equal(keep(2, happenings), KEEPER_ENDED);
    assert_true(world.queried[1] > 0);
    assert_int_equal(world.queried[0], 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(while_the_region_is_away_one_remaining_fence_ends_the_queries),
        cmocka_unit_test(a_region_that_returns_is_fenced_again),
        cmocka_unit_test(where_a_stream_ended_is_told_by_its_messages_times),
        cmocka_unit_test(a_leader_that_does_not_tell_yet_is_asked_again),
        cmocka_unit_test(limits_that_were_raised_since_are_not_set_back),
        cmocka_unit_test(nor_are_those_that_came_with_the_old_subjects),
        cmocka_unit_test(a_failover_of_other_streams_leaves_it_at_work),
        cmocka_unit_test(unfence_takes_only_its_own_streams_from_it),
        cmocka_unit_test(it_ends_when_all_was_taken_back),
        cmocka_unit_test(an_unfence_that_died_is_waited_for_no_longer_than_its_lock),
        cmocka_unit_test(who_was_away_asks_what_is_left),
        cmocka_unit_test(a_stream_that_became_a_mirror_stays_one),
        cmocka_unit_test(it_ends_when_a_paused_run_wakes_and_deletes_the_origin),
        cmocka_unit_test(a_stale_copy_makes_it_fence_no_namesake),
        cmocka_unit_test(it_sends_no_config_of_servers_that_are_behind),
        cmocka_unit_test(it_does_not_outlive_its_journal),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

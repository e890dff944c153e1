/*
 * test_run_history_successors.c - a later process finds a run that began before the lock bucket, and its promotions.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/clock.h"
#include "farshore/session/bus.h"
#include "farshore/session/run_history.h"
#include "support/core/unseen_world.h"

#define HERE "2026-11-01T12:00:00.000Z" /* when the lock bucket was created */

static char folder[64];
static char paths[2][160];
static size_t path_count;

/* A run whose first line names no cluster. heir_seq NULL: an observer saw the origin. */
static void write_run(const char *run, const char *id, const char *stream, const char *heir_seq)
{
    const struct plan_step steps[] = {{.kind = DO_SETUP, .id = "setup"},
                                      {.kind = DO_PROMOTE,
                                       .id = id,
                                       .account = "APP",
                                       .stream = stream,
                                       .values = {{PLAN_SUCCESSOR_SEQ, heir_seq}},
                                       .value_count = heir_seq != NULL ? 1 : 0}};
    const struct journal_head head = {.run = run, .verb = "failover", .from = "rg1", .to = "rg2"};
    struct journal *journal = NULL;
    assert_int_equal(journal_begin(&journal, folder, &head, steps, 2, NULL), ST_OK);
    assert_int_equal(journal_value(journal, "setup", PAST_CLUSTER_VALUE, "\"" HERE "\"", NULL),
                     ST_OK);
    assert_int_equal(journal_outcome(journal, id, &(struct journal_answer){0}, NULL), ST_OK);
    (void)snprintf(paths[path_count++], sizeof(paths[0]), "%s", journal_path(journal));
    journal_close(journal);
}

static int begin(void **state)
{
    (void)state;
    (void)snprintf(folder, sizeof(folder), "/tmp/farshore-heirs-XXXXXX");
    assert_non_null(mkdtemp(folder));
    unseen_world_begin(2);
    write_run("20261123T010000Z-failover-0001", "promote.APP/MAIL", "MAIL_MIRROR", "42");
    return 0;
}

static int end(void **state)
{
    while (path_count > 0) {
        (void)unlink(paths[--path_count]);
    }
    (void)rmdir(folder);
    return plan_world_end(state);
}

static void count_heir(void *context, const struct event *event)
{
    if (event->type == EVT_PAST_STREAM) {
        assert_string_equal(event->u.past_stream.stream, "MAIL");
        assert_string_equal(event->u.past_stream.successor, "MAIL_MIRROR");
        assert_int_equal(event->u.past_stream.successor_seq, 42);
        (*(unsigned *)context)++;
    }
}

/* How many successors are published, where the promoted stream was created then. */
static unsigned published(const char *cluster, int64_t created_ns)
{
    struct plan_past past;
    struct bus bus;
    unsigned count = 0;
    struct event event = world_stream("APP", "MAIL_MIRROR", 3, 50);
    event.u.stream.created_ns = created_ns;
    world_post(&world, &event);
    bus_init(&bus, world.model, NULL);
    assert_int_equal(
        bus_add_sink(&bus, (struct event_sink){.put = count_heir, .context = &count}, NULL), ST_OK);
    plan_past_read(folder, cluster, &past);
    plan_past_publish_successors(&past, &bus);
    plan_past_publish_successors(&past, &bus);
    plan_past_end(&past);
    return count;
}

static void a_promotion_is_published_once_and_only_on_its_own_servers(void **state)
{
    (void)state;
    assert_int_equal(published("2026-11-02T12:00:00.000Z", 1), 0);
    assert_int_equal(published(HERE, 1), 1);
}

static void a_stream_that_was_created_after_the_run_is_no_successor(void **state)
{
    (void)state;
    assert_int_equal(published(HERE, clock_wall_ns() + 3600 * NS_PER_S), 0);
}

static void a_later_move_of_the_stream_supersedes_the_run(void **state)
{
    (void)state;
    write_run("20261123T020000Z-failover-0002", "promote.MAIL_MIRROR", "MAIL", NULL);
    assert_int_equal(published(HERE, 1), 0);
}

/* MAIL_MIRROR is no mirror yet, as between the last promotion and the end of such a run. */
static void a_failover_that_gave_the_name_back_leaves_no_successor(void **state)
{
    const struct plan_step steps[] = {
        {.kind = DO_SETUP, .id = "setup"},
        {.kind = DO_PROMOTE,
         .id = "promote.MAIL",
         .account = "APP",
         .stream = "MAIL_MIRROR",
         .values = {{PLAN_SUCCESSOR_SEQ, "42"}},
         .value_count = 1},
        {.kind = DO_PROMOTE, .id = "promote.MAIL_MIRROR", .account = "APP", .stream = "MAIL"}};
    const struct journal_head head = {
        .run = "20261123T020000Z-failover-0002", .verb = "failover", .from = "rg1", .to = "rg2"};
    struct journal *journal = NULL;
    (void)state;
    assert_int_equal(journal_begin(&journal, folder, &head, steps, 3, NULL), ST_OK);
    assert_int_equal(journal_value(journal, "setup", PAST_CLUSTER_VALUE, "\"" HERE "\"", NULL),
                     ST_OK);
    for (size_t i = 1; i < 3; i++) {
        assert_int_equal(journal_outcome(journal, steps[i].id, &(struct journal_answer){0}, NULL),
                         ST_OK);
    }
    (void)snprintf(paths[path_count++], sizeof(paths[0]), "%s", journal_path(journal));
    journal_close(journal);
    assert_int_equal(published(HERE, 1), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_promotion_is_published_once_and_only_on_its_own_servers,
                                        begin, end),
        cmocka_unit_test_setup_teardown(a_stream_that_was_created_after_the_run_is_no_successor,
                                        begin, end),
        cmocka_unit_test_setup_teardown(a_later_move_of_the_stream_supersedes_the_run, begin, end),
        cmocka_unit_test_setup_teardown(a_failover_that_gave_the_name_back_leaves_no_successor,
                                        begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

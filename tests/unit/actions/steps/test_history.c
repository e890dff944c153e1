/*
 * test_history.c - has a successor what its origin had when it was taken over?
 *
 * The linker gives us both streams (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include <inttypes.h>
#include <string.h>
#include <time.h>

#include "actions/steps/step.h"
#include "actions/streams/stream_reader.h"
#include "support/server_time.h"

/* A stream without holes but those that are counted. */
struct side {
    uint64_t first, last, lost; /* lost: of those up to HEIR_SEQ */
    uint64_t later_lost;        /* of those behind it */
    uint64_t behind;            /* what the replica lacks that counts them */
    uint64_t subjects;
    const char *config, *first_ts;
};

#define HEIR_SEQ "1000"
#define PLAIN "\"subjects\":[\"a.>\"],\"retention\":\"limits\""

static struct side sides[2]; /* the origin's, the successor's */

static uint64_t count_from(const struct side *side, uint64_t first)
{
    uint64_t begin = first > side->first ? first : side->first;
    uint64_t all = begin <= side->last ? side->last - begin + 1 : 0;
    uint64_t lost = side->later_lost + (begin <= 1000 ? side->lost : 0);
    return all > lost ? all - lost : 0;
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err);
enum fs_status __wrap_stream_reader_count(struct api *api, const struct stream_range *range,
                                          uint64_t *out, struct err *err);
int __wrap_nanosleep(const struct timespec *time, struct timespec *rest);

enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    const struct side *side = &sides[strstr(request->subject, "INFO.M") != NULL ? 1 : 0];
    (void)api;
    (void)err;
    strbuf_init(&reply->body, alloc_heap());
    reply->outcome = OUTCOME_OK;
    strbuf_printf(&reply->body,
                  "{\"config\":{%s},\"state\":{\"messages\":%" PRIu64
                  ",\"bytes\":1000,\"first_seq\":%" PRIu64
                  ",\"first_ts\":\"%s\",\"last_seq\":%" PRIu64 ",\"num_subjects\":%" PRIu64 "}}",
                  side->config != NULL ? side->config : PLAIN, count_from(side, 1), side->first,
                  side->first_ts != NULL ? side->first_ts : "2100-01-01T00:00:00Z", side->last,
                  side->subjects);
    return ST_OK;
}

enum fs_status __wrap_stream_reader_count(struct api *api, const struct stream_range *range,
                                          uint64_t *out, struct err *err)
{
    (void)api;
    (void)err;
    struct side side = sides[range->stream[0] == 'M' ? 1 : 0];
    side.last -= side.behind;
    *out = count_from(&side, range->first);
    return ST_OK;
}

int __wrap_nanosleep(const struct timespec *time, struct timespec *rest)
{
    (void)time;
    (void)rest;
    return 0;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static enum fs_status check(struct side origin, struct side heir)
{
    const struct plan_step step = {.kind = DO_REMOVE,
                                   .id = "remove.A",
                                   .stream = "A",
                                   .expect = "M",
                                   .account = "APP",
                                   .values = {{PLAN_SUCCESSOR_SEQ, HEIR_SEQ}},
                                   .value_count = 1};
    struct step_ctx ctx = {.step = &step};
    struct err err = {0};
    sides[0] = origin;
    sides[1] = heir;
    enum fs_status status = step_check_history(&ctx, &err);
    assert_int_equal(strstr(err.text, "the mirror was partial") != NULL, status == ST_REFUSED);
    return status;
}

static void one_that_has_all_is_whole(void **state)
{
    (void)state;
    const struct side origin = {.first = 1, .last = 1100};
    assert_int_equal(check(origin, (struct side){.first = 1, .last = 5000}), ST_OK);
    assert_int_equal(check(origin, (struct side){.first = 1, .last = 1000}), ST_OK);
    assert_int_equal(check(origin, (struct side){.first = 1, .last = 5000, .later_lost = 70}),
                     ST_OK);
    const struct side thinned = {.first = 201, .last = 1100, .lost = 7};
    assert_int_equal(check(thinned, (struct side){.first = 1, .last = 5000}), ST_OK);
}

static void one_of_a_part_is_refused(void **state)
{
    (void)state;
    const struct side origin = {.first = 1, .last = 1100};
    assert_int_equal(check(origin, (struct side){.first = 1, .last = 5000, .lost = 1}), ST_REFUSED);
    assert_int_equal(check(origin, (struct side){.first = 501, .last = 5000}), ST_REFUSED);
    assert_int_equal(check(origin, (struct side){.first = 1001, .last = 1000}), ST_REFUSED);
}

/* Servers have any replica count. */
static void an_origin_is_not_as_small_as_a_replica_that_is_behind(void **state)
{
    (void)state;
    const struct side origin = {.first = 1, .last = 1000, .behind = 600};
    assert_int_equal(check(origin, (struct side){.first = 501, .last = 5000}), ST_REFUSED);
}

static void what_limits_dropped_is_not_missed(void **state)
{
    (void)state;
    const struct side origin = {.first = 1, .last = 1000};
    assert_int_equal(
        check(origin,
              (struct side){.first = 501, .last = 1500, .config = PLAIN ",\"max_msgs\":1000"}),
        ST_OK);
    assert_int_equal(check(origin, (struct side){.first = 501,
                                                 .last = 1500,
                                                 .config = PLAIN ",\"max_age\":3600000000000",
                                                 .first_ts = "2020-01-01T00:00:00Z"}),
                     ST_OK);
    assert_int_equal(check(origin, (struct side){.first = 501,
                                                 .last = 1500,
                                                 .config = PLAIN ",\"max_age\":3600000000000"}),
                     ST_REFUSED);
}

/* Of a bucket of keys old values go with each write. */
static void where_values_are_replaced_their_subjects_count(void **state)
{
    (void)state;
    const struct side origin = {.first = 1, .last = 1000, .subjects = 100};
    struct side heir = {.first = 1,
                        .last = 5000,
                        .lost = 900,
                        .subjects = 100,
                        .config = PLAIN ",\"max_msgs_per_subject\":1"};
    assert_int_equal(check(origin, heir), ST_OK);
    heir.subjects = 60;
    assert_int_equal(check(origin, heir), ST_REFUSED);
}

/* Its limit is far above what a key's history is: nothing replaces anything. */
static void of_a_log_with_a_limit_the_messages_count(void **state)
{
    (void)state;
    const struct side origin = {.first = 1, .last = 1000, .subjects = 3};
    struct side heir = {.first = 1,
                        .last = 1050,
                        .lost = 50,
                        .subjects = 3,
                        .config = PLAIN ",\"max_msgs_per_subject\":100000"};
    assert_int_equal(check(origin, heir), ST_OK); /* fifty were pushed out at most */
    heir.lost = 51;
    assert_int_equal(check(origin, heir), ST_REFUSED);
    heir.lost = 1;
    heir.last = 101000; /* a gap in the sequences, and no new message */
    heir.later_lost = 100000;
    assert_int_equal(check(origin, heir), ST_REFUSED);
    heir.lost = 0;
    assert_int_equal(check(origin, heir), ST_OK);
    heir.subjects = 2;
    assert_int_equal(check(origin, heir), ST_REFUSED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_that_has_all_is_whole),
        cmocka_unit_test(one_of_a_part_is_refused),
        cmocka_unit_test(an_origin_is_not_as_small_as_a_replica_that_is_behind),
        cmocka_unit_test(what_limits_dropped_is_not_missed),
        cmocka_unit_test(where_values_are_replaced_their_subjects_count),
        cmocka_unit_test(of_a_log_with_a_limit_the_messages_count),
    };
    server_time_is_local();
    return cmocka_run_group_tests(tests, NULL, NULL);
}

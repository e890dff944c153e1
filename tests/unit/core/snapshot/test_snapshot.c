/*
 * test_snapshot.c - a model that was written and read again is the same, now and from then on.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "core/model/model_impl.h"
#include "farshore/core/events/event_table.h"
#include "farshore/core/events/snapshot.h"
#include "support/core/world.h"

#include "support/random.h"

#define RUNS 60
#define EVENTS 1500
#define TAIL 400

static struct world world;

static const struct model_limits small = {.regions = 4,
                                          .servers = 8,
                                          .streams = 12,
                                          .mirrors = 6,
                                          .log_lines = 16,
                                          .dns_records = 2,
                                          .dns_answers = 3};

static enum fs_status read_lines(struct model *model, const char *text, struct err *err)
{
    enum fs_status status = ST_OK;
    while (status == ST_OK && *text != '\0') {
        size_t length = strcspn(text, "\n");
        status = snapshot_read_line(model, text, length, err);
        text += length + (text[length] == '\n' ? 1 : 0);
    }
    return status == ST_OK ? snapshot_read_end(model, err) : status;
}

static struct model *copy_with(const struct model *model, const struct fs_alloc *alloc,
                               const struct model_limits *limits)
{
    struct strbuf lines;
    struct err err = {0};
    strbuf_init(&lines, alloc_heap());
    snapshot_write(model, &lines);
    assert_false(lines.has_failed);
    struct model *copy = model_create(alloc, limits);
    if (copy != NULL && read_lines(copy, lines.text, &err) != ST_OK) {
        model_destroy(copy);
        copy = NULL;
    }
    strbuf_destroy(&lines);
    return copy;
}

/* The first line that differs says more than two digests. */
static void assert_same(const struct model *a, const struct model *b)
{
    struct strbuf left;
    struct strbuf right;
    strbuf_init(&left, alloc_heap());
    strbuf_init(&right, alloc_heap());
    snapshot_write(a, &left);
    snapshot_write(b, &right);
    for (size_t at = 0; strcmp(left.text, right.text) != 0;) {
        size_t length = strcspn(left.text + at, "\n");
        if (strncmp(left.text + at, right.text + at, length + 1) != 0) {
            fail_msg("%.*s\n%.*s", (int)length, left.text + at, (int)length + 9, right.text + at);
        }
        at += length + 1;
    }
    strbuf_destroy(&left);
    strbuf_destroy(&right);
    assert_true(model_digest(a) == model_digest(b));
}

/* ---- any events ---- */

static void fill_any(struct event *event, struct test_random *random)
{
    static const char *const words[] = {NULL,     "rg1",  "rg2",      "rg3", "rg1-n1", "rg2-n1",
                                        "rg3-n1", "ACME", "MIRROR_1", "APP", "x.\"y\""};
    const struct event_info *info = event_info(event->type);
    for (size_t i = 0; i < info->field_count; i++) {
        const struct event_field *field = &info->fields[i];
        char *at = (char *)event + field->offset;
        int64_t number = (int64_t)(test_random_wide(random) >> 4) - 2;
        bool flag = test_random_below(random, 2) == 0;
        size_t word = test_random_below(random, sizeof(words) / sizeof(words[0]));
        unsigned value = field->kind == FIELD_ENUM
                             ? (unsigned)test_random_below(random, field->names->count)
                             : 0;
        if (field->kind == FIELD_BOOL) {
            memcpy(at, &flag, sizeof(flag));
        } else if (field->kind == FIELD_ENUM) {
            memcpy(at, &value, sizeof(value));
        } else if (field->kind == FIELD_TEXT) {
            memcpy(at, &words[word], sizeof(words[word]));
        } else {
            memcpy(at, &number, sizeof(number));
        }
    }
}

static struct event any_event(struct test_random *random, int64_t *mono_ns)
{
    struct event event = {.type = (enum event_type)test_random_below(random, EVENT_TYPES)};
    fill_any(&event, random);
    *mono_ns += (int64_t)test_random_below(random, 400) * NS_PER_MS;
    event.mono_ns = *mono_ns;
    event.at_ns = *mono_ns + INT64_C(1700000000000000000);
    return event;
}

static void any_model_is_the_same_after_its_snapshot_and_stays_so(void **state)
{
    (void)state;
    for (unsigned run = 0; run < RUNS; run++) {
        struct test_random random = {.state = run};
        const struct model_limits *limits = run % 2 == 0 ? &small : NULL;
        struct model *model = model_create(alloc_heap(), limits);
        int64_t mono_ns = NS_PER_S;
        uint64_t events = test_random_below(&random, EVENTS);
        for (uint64_t i = 0; i < events; i++) {
            struct event event = any_event(&random, &mono_ns);
            model_apply(model, &event);
        }
        struct model *copy = copy_with(model, alloc_heap(), limits);
        assert_non_null(copy);
        assert_same(model, copy);
        for (unsigned i = 0; i < TAIL; i++) {
            struct event event = any_event(&random, &mono_ns);
            model_apply(model, &event);
            model_apply(copy, &event);
            if (i % 40 == 0) {
                assert_same(model, copy);
            }
        }
        assert_same(model, copy);
        model_destroy(copy);
        model_destroy(model);
    }
}

/* ---- a life of a super-cluster ---- */

static struct model *follower;

static void follow(void *context, const struct event *event)
{
    (void)context;
    if (follower != NULL) {
        model_apply(follower, event);
    }
}

static void play_second(struct world *play, struct test_random *random, uint64_t *seq)
{
    unsigned server = (unsigned)test_random_below(random, play->servers);
    if (test_random_below(random, 9) == 0) {
        play->is_alive[server] = !play->is_alive[server];
        play->run[server]++;
        play->leader = play->is_alive[6] ? 6 : -1;
    }
    world_second(play);
    *seq += test_random_below(random, 50);
    struct event origin = world_stream("APP", "EVENTS", 0, *seq);
    struct event copy = world_stream("APP", "EVENTS_MIRROR", 3, *seq - *seq / 10);
    struct event mirror = world_mirror("APP", "EVENTS_MIRROR", "EVENTS", NS_PER_S / 2);
    world_post(play, &origin);
    world_post(play, &copy);
    world_post(play, &mirror);
}

static void assert_same_screen(const struct model *a, const struct model *b)
{
    assert_int_equal(view_changes(a), view_changes(b));
    for (size_t i = 0; i < view_changes(a); i++) {
        struct change_view left;
        struct change_view right;
        view_change(a, i, &left);
        view_change(b, i, &right);
        assert_string_equal(left.text, right.text);
        assert_true(left.at_ns == right.at_ns);
    }
    assert_int_equal(view_mirrors(a), view_mirrors(b));
    for (size_t i = 0; i < view_mirrors(a); i++) {
        struct mirror_view left;
        struct mirror_view right;
        view_mirror(a, i, &left);
        view_mirror(b, i, &right);
        assert_true(left.loss.high == right.loss.high && left.loss.low == right.loss.low);
    }
}

static void a_life_goes_on_from_any_of_its_snapshots(void **state)
{
    (void)state;
    struct test_random random = {.state = 7};
    uint64_t seq = 100;
    world_begin(&world, 7);
    world.also = (struct event_sink){NULL, follow};
    world.leader = 6;
    for (unsigned i = 0; i < 40; i++) {
        for (unsigned s = 0; s < 20; s++) {
            play_second(&world, &random, &seq);
        }
        if (follower != NULL) {
            assert_same(world.model, follower);
            assert_same_screen(follower, world.model);
        }
        model_destroy(follower);
        follower = copy_with(world.model, alloc_heap(), NULL);
        assert_non_null(follower);
    }
    model_destroy(follower);
    follower = NULL;
    world_end(&world);
}

static void reading_a_snapshot_survives_every_failed_allocation(void **state)
{
    (void)state;
    struct test_random random = {.state = 11};
    uint64_t seq = 100;
    world_begin(&world, 7);
    for (unsigned s = 0; s < 30; s++) {
        play_second(&world, &random, &seq);
    }
    struct counting_alloc counting;
    counting_begin(&counting);
    struct model *whole = copy_with(world.model, &counting.alloc, NULL);
    assert_non_null(whole);
    model_destroy(whole);
    assert_int_equal(counting.bytes, 0);
    uint64_t calls = counting.calls;
    for (uint64_t fail_at = 1; fail_at < calls; fail_at += 3) {
        counting_begin(&counting);
        counting.fail_at = fail_at;
        model_destroy(copy_with(world.model, &counting.alloc, NULL));
        assert_int_equal(counting.bytes, 0);
    }
    world_end(&world);
}

/* ---- lines that nobody wrote ---- */

static void assert_refused(const char *lines)
{
    struct err err = {0};
    struct model *model = model_create(alloc_heap(), &small);
    if (read_lines(model, lines, &err) == ST_OK) {
        fail_msg("taken: %s", lines);
    }
    assert_true(err.text[0] != '\0');
    model_destroy(model);
}

#define STATE(of, rest) "{\"type\":\"state\",\"of\":\"" of "\"" rest "}\n"
#define RG1 STATE("region", ",\"name\":\"rg1\"")
#define STREAM_S                                                                                   \
    STATE("stream", ",\"account\":\"A\",\"stream\":\"S\",\"mirror\":null,\"first_mirror\":null")

static void what_refers_to_rows_that_are_not_there_is_refused(void **state)
{
    (void)state;
    assert_refused(STATE("link", ",\"from\":3,\"to\":4"));
    assert_refused(RG1 STATE("region", ",\"name\":\"rg2\",\"via\":9"));
    assert_refused(STATE("server", ",\"name\":\"n1\",\"region\":2"));
    assert_refused(STATE("gateway", ",\"in\":7"));
    assert_refused(STATE("shown", ",\"mirror\":5"));
    assert_refused(STREAM_S STATE("mirror", ",\"stream\":0,\"origin\":0"));
    assert_refused(STATE("consumer", ",\"name\":\"agents\",\"stream\":0"));
    assert_refused(STATE("claim", ",\"row\":77"));
    assert_refused(STATE("model", ",\"row\":0,\"leader\":2"));
}

static void chains_that_do_not_end_are_refused(void **state)
{
    (void)state;
    assert_refused(
        STATE("stream", ",\"account\":\"A\",\"stream\":\"S\",\"mirror\":0,\"first_mirror\":0")
            STATE("mirror", ",\"stream\":0,\"origin\":0,\"sibling\":0"));
    assert_refused(STATE("model", ",\"row\":0,\"free_server\":0,\"free_stream\":null")
                       STATE("server", ",\"next_free\":0"));
}

static void values_of_a_wrong_kind_are_refused(void **state)
{
    (void)state;
    assert_refused("no json\n");
    assert_refused(STATE("region", ",\"name\":\"rg1\",\"verdict\":\"FINE\""));
    assert_refused(STATE("region", ",\"name\":\"rg1\",\"flap_next\":8"));
    assert_refused(STATE("region", ",\"name\":\"rg1\",\"flaps\":[1,2]"));
    assert_refused(STATE("region", ""));
    assert_refused(RG1 RG1 STATE("server", ",\"name\":\"n\"") STATE("server", ",\"name\":\"n\""));
    assert_refused(STATE("stream", ",\"account\":\"A\",\"stream\":\"S\",\"history\":[0,5,1,-2,1]"));
    assert_refused(RG1 RG1 RG1 RG1 RG1);
}

static void what_a_newer_program_wrote_is_passed_over(void **state)
{
    (void)state;
    struct err err = {0};
    struct model *model = model_create(alloc_heap(), &small);
    assert_int_equal(read_lines(model,
                                STATE("weather", ",\"sun\":true")
                                    STATE("region", ",\"name\":\"rg1\",\"mood\":[{\"a\":1}]"),
                                &err),
                     ST_OK);
    assert_int_equal(view_regions(model), 1);
    model_destroy(model);
}

static void a_text_that_is_read_anew_is_counted_once(void **state)
{
    (void)state;
    struct model *model = model_create(alloc_heap(), &small);
    static const char line[] = STATE("model", ",\"accept_loss\":\"A.B\"");
    static const char empty[] = STATE("model", "");
    for (int i = 0; i < 3; i++) {
        assert_int_equal(snapshot_read_line(model, line, sizeof(line) - 2, NULL), ST_OK);
        assert_int_equal(model->raw_bytes, sizeof("A.B"));
    }
    assert_int_equal(snapshot_read_line(model, empty, sizeof(empty) - 2, NULL), ST_OK);
    assert_int_equal(model->raw_bytes, 0);
    model_destroy(model);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(any_model_is_the_same_after_its_snapshot_and_stays_so),
        cmocka_unit_test(a_life_goes_on_from_any_of_its_snapshots),
        cmocka_unit_test(reading_a_snapshot_survives_every_failed_allocation),
        cmocka_unit_test(what_refers_to_rows_that_are_not_there_is_refused),
        cmocka_unit_test(chains_that_do_not_end_are_refused),
        cmocka_unit_test(values_of_a_wrong_kind_are_refused),
        cmocka_unit_test(what_a_newer_program_wrote_is_passed_over),
        cmocka_unit_test(a_text_that_is_read_anew_is_counted_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/*
 * test_probe_subject.c - the subject that is probed: derived, kept through a fence and a promotion.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/formats/move.h"
#include "farshore/core/health/view_subjects.h"
#include "support/core/world.h"

static struct world world;

static void derives(const char *subjects, const char *wanted)
{
    char subject[SUBJECT_BYTES] = "";
    assert_int_equal(subject_of_probe(subjects, subject), SUBJECT_KNOWN);
    assert_string_equal(subject, wanted);
}

static void reserves(const char *subjects, const char *wanted)
{
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    move_put_reserving(json_span_text(subjects), "M", &text);
    assert_string_equal(text.text, wanted);
    assert_true(subject_is_reserving(text.text, text.length));
    assert_true(subject_is_parking(text.text, text.length));
    strbuf_destroy(&text);
}

static void a_reserving_subject_fills_the_first_wildcard_subject(void **state)
{
    (void)state;
    reserves("[\"orders.new\",\"orders.*.\\u003e\"]", "orders._FENCED_._FENCED_");
    reserves("[\"$KV.CFG.>\"]", "$KV.CFG._FENCED_");
    reserves("[\"orders.new\"]", "_FENCED_.M");
    assert_false(subject_is_reserving("_FENCED.M.>", 11));
    assert_false(subject_is_parking("a.x_FENCED_", 11));
}

static void wildcards_become_the_token(void **state)
{
    (void)state;
    derives("agentese.>", "agentese.farshore-probe");
    derives("a.*.b", "a.farshore-probe.b");
    derives("*.*.>", "farshore-probe.farshore-probe.farshore-probe");
    derives(">", "farshore-probe");
    derives("orders", "orders");
    derives("a.>b.x*", "a.>b.x*"); /* no wildcards: they are not tokens of their own */
    derives("first.> second.>", "first.farshore-probe");
}

static void parking_subjects_are_passed_over(void **state)
{
    char subject[SUBJECT_BYTES];
    (void)state;
    derives("_FENCED.A.> a.>", "a.farshore-probe");
    assert_int_equal(subject_of_probe("_FENCED.A.>", subject), SUBJECT_PARKED);
    assert_int_equal(subject_of_probe(NULL, subject), SUBJECT_UNSEEN);
    assert_int_equal(subject_of_probe("", subject), SUBJECT_UNSEEN);
}

static void what_is_not_the_subject_itself_is_unfit(void **state)
{
    char subject[SUBJECT_BYTES];
    char text[SUBJECT_BYTES + 8];
    (void)state;
    assert_int_equal(subject_of_probe("a.\\x1b.>", subject), SUBJECT_UNFIT);
    assert_int_equal(subject_of_probe("a.\xe2\x80\xa6", subject), SUBJECT_UNFIT);
    assert_int_equal(subject_of_probe("a..b", subject), SUBJECT_UNFIT);
    assert_int_equal(subject_of_probe(".", subject), SUBJECT_UNFIT);
    memset(text, 'x', sizeof(text));
    text[SUBJECT_BYTES] = '\0';
    assert_int_equal(subject_of_probe(text, subject), SUBJECT_UNFIT);
    text[SUBJECT_BYTES - 1] = '\0';
    derives(text, text);
}

/* ---- in the model ---- */

static void config(const char *stream, const char *server, const char *subjects, const char *origin)
{
    struct event event = {.type = EVT_STREAM_CONFIG};
    event.u.stream_config = (struct evt_stream_config){.server = server,
                                                       .cluster = "rg1",
                                                       .account = "APP",
                                                       .stream = stream,
                                                       .subjects = subjects,
                                                       .origin = origin};
    world_post(&world, &event);
}

static struct subject_view only(void)
{
    struct subject_view rows[4];
    assert_int_equal(view_subjects(world.model, NULL, rows, 4), 1);
    return rows[0];
}

static void begin(void)
{
    world_begin(&world, 7);
    world_round(&world);
    struct event event = world_stream("APP", "AGENTESE", 0, 10);
    world_post(&world, &event);
    config("AGENTESE", "rg1-n1", "agentese.>", NULL); /* before its mirror is known */
    event = world_stream("APP", "AGENTESE_MIRROR", 3, 10);
    world_post(&world, &event);
}

static void mirrored(void)
{
    config("AGENTESE_MIRROR", "rg2-n1", NULL, "AGENTESE");
}

static void only_origins_are_probed_and_their_earlier_config_counts(void **state)
{
    (void)state;
    begin();
    uint64_t before = view_subjects_revision(world.model);
    assert_int_equal(view_subjects(world.model, NULL, NULL, 0), 0);
    mirrored();
    assert_true(view_subjects_revision(world.model) > before);
    struct subject_view row = only();
    assert_string_equal(row.account, "APP");
    assert_string_equal(row.stream, "AGENTESE");
    assert_string_equal(row.region, "rg1");
    assert_string_equal(row.subject, "agentese.farshore-probe");
    before = view_subjects_revision(world.model);
    config("AGENTESE", "rg1-n2", "agentese.>", NULL);
    mirrored();
    assert_true(view_subjects_revision(world.model) == before);
    world_end(&world);
}

static void a_fence_leaves_the_subject_as_it_was(void **state)
{
    (void)state;
    begin();
    mirrored();
    uint64_t before = view_subjects_revision(world.model);
    config("AGENTESE", "rg1-n1", "_FENCED.AGENTESE.>", NULL);
    assert_string_equal(only().subject, "agentese.farshore-probe");
    assert_true(view_subjects_revision(world.model) == before);
    world_end(&world);
}

static void a_promotion_leaves_the_subject_as_it_was(void **state)
{
    (void)state;
    begin();
    mirrored();
    config("AGENTESE", "rg1-n1", "_FENCED.AGENTESE.>", NULL);
    config("AGENTESE_MIRROR", "rg2-n1", "agentese.>", NULL);
    assert_int_equal(view_mirrors(world.model), 0);
    assert_string_equal(only().subject, "agentese.farshore-probe");
    /* the old origin becomes a mirror of it: the promoted stream names the subject now */
    config("AGENTESE", "rg1-n1", NULL, "AGENTESE_MIRROR");
    assert_string_equal(only().subject, "agentese.farshore-probe");
    assert_string_equal(only().stream, "AGENTESE_MIRROR");
    world_end(&world);
}

static void a_fence_from_before_is_said(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world_round(&world);
    mirrored();
    assert_int_equal(view_subjects(world.model, NULL, NULL, 0), 0); /* nothing was seen yet */
    config("AGENTESE", "rg1-n1", "_FENCED.AGENTESE.>", NULL);
    assert_null(only().subject);
    assert_int_equal(only().lack, SUBJECT_PARKED);
    config("AGENTESE", "rg1-n1", "agentese.>", NULL);
    assert_string_equal(only().subject, "agentese.farshore-probe");
    assert_int_equal(only().lack, SUBJECT_KNOWN);
    world_end(&world);
}

static void only_the_leader_changes_a_subject(void **state)
{
    (void)state;
    begin();
    mirrored();
    config("AGENTESE", "rg1-n3", "other.>", NULL); /* came back with an old config */
    assert_string_equal(only().subject, "agentese.farshore-probe");
    config("AGENTESE", "rg1-n1", "other.>", NULL);
    assert_string_equal(only().subject, "other.farshore-probe");
    world_end(&world);
}

static void the_temporary_subjects_of_a_run_are_never_probed(void **state)
{
    (void)state;
    begin();
    mirrored();
    config("AGENTESE", "rg1-n1", "_RESTORED.AGENTESE.fill.>", NULL);
    assert_string_equal(only().subject, "agentese.farshore-probe");
    config("AGENTESE", "rg1-n1", "$KV.AGENTESE.>", NULL);
    assert_null(only().subject);
    for (size_t i = 0; i < 3; i++) {
        config("AGENTESE", "rg1-n1",
               (const char *[]){"_RESTORED.AGENTESE.>", "_SOURCING.AGENTESE", "_HELD.X.7"}[i],
               NULL);
        assert_null(only().subject);
    }
    world_end(&world);
}

static void one_subject_of_two_streams_is_listed_once_and_all_are_counted(void **state)
{
    (void)state;
    begin();
    mirrored();
    config("ORDERS", "rg1-n1", "orders.>", NULL);
    config("ORDERS_MIRROR", "rg2-n1", NULL, "ORDERS");
    config("TWIN", "rg1-n1", "agentese.>", NULL);
    config("TWIN_MIRROR", "rg2-n1", NULL, "TWIN");
    struct subject_view rows[4];
    assert_int_equal(view_subjects(world.model, NULL, rows, 4), 2);
    assert_string_equal(rows[0].subject, "agentese.farshore-probe");
    assert_string_equal(rows[1].subject, "orders.farshore-probe");
    assert_int_equal(view_subjects(world.model, NULL, rows, 1), 2);
    world_end(&world);
}

/* Mirrored streams S0, S1, ... whose subjects are the same in every account. */
static void add_streams(const char *account, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        const char name[] = {'S', (char)('0' + i), '\0'};
        const char copy[] = {'M', (char)('0' + i), '\0'};
        struct event event = world_stream(account, name, 0, 10);
        world_post(&world, &event);
        event = world_stream(account, copy, 3, 10);
        world_post(&world, &event);
        event = world_mirror(account, copy, name, 100 * WORLD_MS);
        world_post(&world, &event);
        event = (struct event){.type = EVT_STREAM_CONFIG};
        event.u.stream_config = (struct evt_stream_config){.server = "rg1-n1",
                                                           .cluster = "rg1",
                                                           .account = account,
                                                           .stream = name,
                                                           .subjects = name};
        world_post(&world, &event);
    }
}

static size_t share(const struct subject_view *rows, size_t count, const char *account)
{
    size_t found = 0;
    for (size_t i = 0; i < count; i++) {
        found += strcmp(rows[i].account, account) == 0 ? 1 : 0;
    }
    return found;
}

static bool is_not_of(const void *account, const struct subject_view *row)
{
    return strcmp(row->account, account) != 0;
}

static void accounts_share_the_limit_equally(void **state)
{
    (void)state;
    struct subject_view rows[7];
    world_begin(&world, 7);
    world_round(&world);
    add_streams("FIRST", 9);
    add_streams("SMALL", 1);
    add_streams("LAST", 8);
    assert_int_equal(view_subjects(world.model, NULL, rows, 7), 18);
    assert_int_equal(share(rows, 7, "FIRST"), 3);
    assert_int_equal(share(rows, 7, "SMALL"), 1);
    assert_int_equal(share(rows, 7, "LAST"), 3);
    assert_int_equal(
        view_subjects(world.model, &(struct subject_filter){is_not_of, "LAST"}, rows, 7), 10);
    assert_int_equal(share(rows, 7, "FIRST"), 6);
    world_end(&world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(wildcards_become_the_token),
        cmocka_unit_test(a_reserving_subject_fills_the_first_wildcard_subject),
        cmocka_unit_test(accounts_share_the_limit_equally),
        cmocka_unit_test(parking_subjects_are_passed_over),
        cmocka_unit_test(what_is_not_the_subject_itself_is_unfit),
        cmocka_unit_test(only_origins_are_probed_and_their_earlier_config_counts),
        cmocka_unit_test(a_fence_leaves_the_subject_as_it_was),
        cmocka_unit_test(a_promotion_leaves_the_subject_as_it_was),
        cmocka_unit_test(a_fence_from_before_is_said),
        cmocka_unit_test(only_the_leader_changes_a_subject),
        cmocka_unit_test(the_temporary_subjects_of_a_run_are_never_probed),
        cmocka_unit_test(one_subject_of_two_streams_is_listed_once_and_all_are_counted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

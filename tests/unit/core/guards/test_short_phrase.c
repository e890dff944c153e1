/*
 * test_short_phrase.c - the short phrase stays short, and confirms only the risks that it was made for.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/guards/guard_accepted.h"
#include "farshore/core/guards/short_phrase.h"
#include "support/core/plan_world.h"

#define STREAMS 2000

static struct plan_stream streams[STREAMS];
static char names[STREAMS][64];
static struct plan plan;
static struct guard_finding rows[(3 * STREAMS) + 8];
static struct guard_report report;
static char phrase[256];

static struct guard_finding *add(const char *guard, enum guard_state state, const char *stream)
{
    struct guard_finding *row = &rows[report.count++];
    *row = (struct guard_finding){.state = state,
                                  .is_waivable = true,
                                  .text = "",
                                  .reason = {"kind", stream != NULL ? "APP" : NULL, stream}};
    text_copy(row->id, sizeof(row->id), guard);
    return row;
}

/* A failover of many streams whose phrase has not been typed yet. */
static int begin(void **state)
{
    (void)state;
    for (int i = 0; i < STREAMS; i++) {
        (void)snprintf(names[i], sizeof(names[i]), "customer-identity-verification-events-%d", i);
    }
    plan = (struct plan){
        .verb = VERB_FAILOVER, .to = "aws-eu-central-1", .streams = streams, .stream_count = 201};
    report = (struct guard_report){.alloc = alloc_heap(), .rows = rows};
    add("G11", GUARD_STOP, NULL)->is_waivable = false;
    return 0;
}

static int end(void **state)
{
    (void)state;
    report.rows = NULL; /* the test owns them */
    guard_report_end(&report);
    return 0;
}

static const char *make_phrase(enum guard_state worst)
{
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    short_phrase(&plan, &report, worst, &text);
    text_copy(phrase, sizeof(phrase), text.text);
    strbuf_destroy(&text);
    return phrase;
}

static bool confirms(const char *typed)
{
    short_phrase_confirm(&plan, &report, typed, NULL);
    return guard_first_obstacle(&report) == NULL;
}

static void without_warnings_it_is_the_long_phrase(void **state)
{
    (void)state;
    assert_string_equal(make_phrase(GUARD_WARN), "failover aws-eu-central-1 201");
}

static void a_warning_about_no_stream_needs_no_digest(void **state)
{
    (void)state;
    add("G22", GUARD_WARN, NULL);
    assert_false(confirms("failover aws-eu-central-1 201"));
    assert_true(confirms("failover aws-eu-central-1 201 accept standby"));
    assert_int_equal(report.worst, GUARD_GO);
}

static void three_risks_of_thousands_of_streams_fit_in_80_characters(void **state)
{
    static const char *const guards[] = {"G23", "G25", "G33"};
    static const char start[] =
        "failover aws-eu-central-1 2000 accept redelivery,consumers,unrecoverable ";
    (void)state;
    plan.stream_count = STREAMS;
    for (int i = 0; i < 3 * STREAMS; i++) {
        add(guards[i / STREAMS], GUARD_WARN, names[i % STREAMS]);
    }
    assert_memory_equal(make_phrase(GUARD_WARN), start, strlen(start));
    assert_in_range(strlen(phrase), strlen(start) + 1, 80);
    assert_true(confirms(phrase));
}

static void an_unknown_loss_is_named_once(void **state)
{
    (void)state;
    plan.loss.unknown = 1;
    assert_string_equal(make_phrase(GUARD_WARN), "failover aws-eu-central-1 201 accept-unknown");
    add("G4", GUARD_WARN, NULL);
    assert_string_equal(make_phrase(GUARD_WARN),
                        "failover aws-eu-central-1 201 accept unknown-loss");
}

static void it_covers_no_other_stream_account_or_reason(void **state)
{
    (void)state;
    struct guard_finding *row = add("G33", GUARD_WARN, names[0]);
    const struct guard_reason shown = row->reason;
    const struct guard_reason others[] = {
        {"kind", "APP", names[1]}, {"kind", "OTHER", names[0]}, {"other", "APP", names[0]}};
    (void)make_phrase(GUARD_WARN);
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
        row->reason = others[i];
        assert_false(confirms(phrase));
    }
    row->reason = shown;
    add("G33", GUARD_WARN, names[1]);
    assert_false(confirms(phrase));
    assert_non_null(strstr(rows[0].text, "other risks than the phrase names"));
    report.count--;
    assert_true(confirms(phrase));
}

static void the_order_and_repetition_of_findings_do_not_matter(void **state)
{
    (void)state;
    add("G25", GUARD_WARN, names[0]);
    add("G25", GUARD_WARN, names[1]);
    (void)make_phrase(GUARD_WARN);
    report.count = 1;
    add("G25", GUARD_WARN, names[1]);
    add("G25", GUARD_WARN, names[0]);
    add("G25", GUARD_WARN, names[0]);
    assert_true(confirms(phrase));
}

static void it_waives_no_stop(void **state)
{
    (void)state;
    struct guard_finding *stop = add("G23:JOBS", GUARD_STOP, "JOBS");
    assert_false(confirms(make_phrase(GUARD_STOP)));
    assert_false(confirms(make_phrase(GUARD_WARN)));
    rows[0].state = GUARD_STOP;
    stop->is_waived = true; /* by --waive */
    assert_false(confirms("failover aws-eu-central-1 201"));
    assert_true(confirms(make_phrase(GUARD_STOP)));
}

static void a_run_keeps_the_warning_waived_until_it_becomes_a_stop(void **state)
{
    struct guard_accepted accepted = {.alloc = alloc_heap()};
    plan_world_begin("2.15.2", 7);
    struct guard_finding *row = add("G23:JOBS", GUARD_WARN, "JOBS");
    assert_true(confirms(make_phrase(GUARD_WARN)));
    guard_accepted_add(&accepted, world.model, &report);

    row->is_waived = row->is_waived_by_phrase = false; /* as a step's evaluation reports it */
    guard_accepted_keep_risks(&accepted, world.model, &report);
    assert_true(row->is_waived);

    row->is_waived = false;
    row->state = GUARD_STOP;
    const struct guard_finding *other = add("G23:OTHER", GUARD_WARN, "OTHER");
    guard_accepted_keep_risks(&accepted, world.model, &report);
    assert_false(row->is_waived || other->is_waived);
    guard_accepted_end(&accepted);
    plan_world_end(state);
}

static void an_earlier_phrase_counts_if_it_has_accepted_every_present_risk(void **state)
{
    (void)state;
    TEXT_BUF(risks);
    add("G23", GUARD_WARN, names[0]);
    add("G33", GUARD_WARN, names[1]);
    const char *earlier = make_phrase(GUARD_WARN);
    short_phrase_put_risks(&plan, &report, GUARD_WARN, &risks);
    report.count--;
    assert_false(short_phrase_confirms(&plan, &report, earlier, NULL));
    assert_true(short_phrase_confirms(&plan, &report, earlier, risks.text));
    plan.deployment = "prod";
    assert_false(short_phrase_confirms(&plan, &report, earlier, risks.text));
    plan.deployment = NULL;
    add("G33", GUARD_WARN, names[2]);
    assert_false(short_phrase_confirms(&plan, &report, earlier, risks.text));
    report.count--;
    short_phrase_confirm(&plan, &report, earlier, risks.text);
    assert_null(guard_first_obstacle(&report));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    static const struct CMUnitTest tests[] = {
        TEST(without_warnings_it_is_the_long_phrase),
        TEST(a_warning_about_no_stream_needs_no_digest),
        TEST(three_risks_of_thousands_of_streams_fit_in_80_characters),
        TEST(an_unknown_loss_is_named_once),
        TEST(it_covers_no_other_stream_account_or_reason),
        TEST(the_order_and_repetition_of_findings_do_not_matter),
        TEST(it_waives_no_stop),
        TEST(an_earlier_phrase_counts_if_it_has_accepted_every_present_risk),
        TEST(a_run_keeps_the_warning_waived_until_it_becomes_a_stop),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

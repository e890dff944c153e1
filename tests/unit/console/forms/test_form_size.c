/*
 * test_form_size.c - a plan's form is short enough to be read at once, at any size of deployment.
 */
#include "support/cmocka_all.h"

#include <ctype.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/core/guards/short_phrase.h"
#include "farshore/ui/ui.h"

#include "console/forms/plan_form.h"
#include "support/core/dns_world.h"
#include "support/core/large_world.h"

#define DEMO_WORDS_MOST 93

static struct ui_form form;
static struct strbuf screen;

static void fill_form(const struct plan *plan, struct guard_report *report, enum plan_page page)
{
    struct strbuf phrase;
    strbuf_init(&phrase, alloc_heap());
    short_phrase(plan, report, GUARD_WARN, &phrase);
    short_phrase_confirm(plan, report, phrase.text, NULL);
    plan_form(plan, report, phrase.text, page, &form);
    strbuf_destroy(&phrase);
}

/* The form as drawn, from its title to the end of its buttons' row. */
static const char *draw(const struct model *model, int cols, int rows)
{
    const struct ui_options options = {.is_ascii = true};
    struct ui *ui;
    assert_int_equal(ui_create(&options, &ui, NULL), ST_OK);
    ui_resize(ui, cols, rows);
    ui_open_form(ui, &form, "");
    (void)ui_draw(ui, model);
    strbuf_reset(&screen);
    ui_dump(ui, &screen);
    ui_destroy(ui);
    char *buttons = strstr(screen.text, "[[ Cancel ]]");
    assert_non_null(buttons);
    buttons[strcspn(buttons, "\n")] = '\0';
    return strstr(screen.text, "\n+- ");
}

/* Whatever stands between spaces and has a letter or a digit. */
static unsigned count_words(const char *text)
{
    unsigned count = 0;
    bool is_counted = false;
    for (; *text != '\0'; text++) {
        count += isalnum((unsigned char)*text) && !is_counted ? 1 : 0;
        is_counted =
            (is_counted || isalnum((unsigned char)*text)) && !isspace((unsigned char)*text);
    }
    return count;
}

static void expect_none_of(const char *text, const char *const *parts, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (strstr(text, parts[i]) != NULL) {
            fail_msg("\"%s\" is in%s", parts[i], text);
        }
    }
}

/* Like `farshore lab --keep-names`: gates, DNS, consumers, and streams that are placed in rg1. */
static void the_demo_s_failover_has_at_most_93_plain_words(void **state)
{
    static const char *const jargon[] = {"fence", "promot",  "origin ", "reclaim",
                                         "gate",  "watcher", "probe",   "placement",
                                         "(G",    "meta",    "mirror"};
    static const struct server_store stores[] = {
        {.cluster = "rg2", .space = {{.limit_bytes = INT64_C(1) << 40}}},
        {.cluster = "rg2", .space = {{.limit_bytes = INT64_C(1) << 40}}},
        {.cluster = "rg2", .space = {{.limit_bytes = INT64_C(1) << 40}}}};
    static const struct plan_usage usage = {
        "APP", "{\"memory\":0,\"storage\":0,\"streams\":4,\"consumers\":2,\"limits\":{"
               "\"max_memory\":-1,\"max_storage\":-1,\"max_streams\":-1,\"max_consumers\":-1}}"};
    const struct plan_request request = {
        .verb = VERB_FAILOVER, .keeps_names = true, .max_sequence_gap = 100000};
    struct guard_report report;
    dns_world_begin_mirrored();
    world.has_gate[0] = world.has_gate[1] = world.has_gate[2] = TRI_YES;
    plan_world_config("EVENTS", "rg1-n1", NULL, "events.*",
                      "{\"name\":\"EVENTS\",\"subjects\":[\"events.*\"],\"retention\":\"limits\","
                      "\"placement\":{\"cluster\":\"rg1\"}}");
    plan_world_second();
    plan_world_kill(false);
    const struct plan_facts facts = {
        .is_armed = true,
        .armed_left_ns = 30 * NS_PER_MINUTE,
        .reason = "INC-1042",
        .lock = {.state = LOCK_FREE},
        .journal = {.is_writable = TRI_YES, .is_recorded = TRI_YES, .free_bytes = 1 << 30},
        .last_run = {.age_ns = -1},
        .room = {{stores, ARRAY_COUNT(stores)}, &usage, 1},
        .records = dns_facts.records,
        .record_count = dns_facts.record_count};
    struct plan *plan = plan_make(world.model, &facts, &request, alloc_heap());
    guard_evaluate(world.model, &facts, plan, GUARD_ALL, alloc_heap(), &report);
    fill_form(plan, &report, PLAN_PAGE_SUMMARY);
    const char *text = draw(world.model, 120, 36);
    assert_non_null(strstr(text, "recoverable if rg1 returns with them on disk"));
    assert_non_null(strstr(text, "noted"));
    assert_in_range(count_words(text), 60, DEMO_WORDS_MOST);
    expect_none_of(text, jargon, ARRAY_COUNT(jargon));
    guard_report_end(&report);
    plan_destroy(plan);
    (void)plan_world_end(state);
}

/* Turn the first passed finding of a guard into a warning about one stream. */
static void warn(struct guard_report *report, const char *id, const char *kind,
                 const struct plan_stream *stream)
{
    uint32_t at = 0;
    while (at < report->count && strcmp(report->rows[at].id, id) != 0) {
        at++;
    }
    assert_true(at < report->count);
    struct guard_finding *row = &report->rows[at];
    row->state = GUARD_WARN;
    row->check = GUARD_CHECKED;
    row->is_waivable = true;
    row->reason = (struct guard_reason){kind, stream->account, stream->origin};
}

static void three_warnings_of_200_streams_fit_80x24(void **state)
{
    struct large_world *large = large_begin();
    struct guard_report report;
    (void)state;
    large_kill(large);
    struct plan *plan = large_plan(large, VERB_FAILOVER);
    guard_evaluate(large->model, &large->facts, plan, GUARD_ALL, alloc_heap(), &report);
    warn(&report, "G4", "no-mirror", &plan->streams[3]);
    warn(&report, "G25", "unknown-floors", &plan->streams[4]);
    fill_form(plan, &report, PLAN_PAGE_SUMMARY);
    const char *text = draw(large->model, 80, 24);
    assert_non_null(strstr(text, "3 warned"));
    assert_non_null(strstr(text, "200 streams: up to"));
    assert_non_null(strstr(text, plan->streams[3].origin));
    assert_non_null(strstr(text, plan->streams[4].origin));
    assert_null(strstr(text, "PgDn"));
    guard_report_end(&report);
    plan_destroy(plan);
    large_end(large);
}

static void expect_no_shell_advice(struct large_world *large)
{
    static const char *const shell[] = {" --", "`farshore run", "`farshore plan switchover",
                                        "0us", "+ unknown",     "{"};
    for (size_t i = 0; i < VERBS_WITH_FORM; i++) {
        struct plan *plan = large_plan(large, verb_with_form(i));
        struct guard_report report;
        guard_evaluate(large->model, &large->facts, plan, GUARD_ALL, alloc_heap(), &report);
        for (enum plan_page page = PLAN_PAGE_SUMMARY; page <= PLAN_PAGE_CHECKS; page++) {
            fill_form(plan, &report, page);
            strbuf_reset(&screen);
            ui_form_report(&form, &screen);
            expect_none_of(screen.text, shell, ARRAY_COUNT(shell));
            assert_true(page != PLAN_PAGE_SUMMARY || form.line_count <= 20);
        }
        guard_report_end(&report);
        plan_destroy(plan);
    }
}

static void no_verb_s_form_is_long_or_advises_a_shell_option(void **state)
{
    struct large_world *large = large_begin();
    (void)state;
    expect_no_shell_advice(large);
    large_kill(large);
    expect_no_shell_advice(large);
    large_end(large);
}

static void a_form_of_chosen_streams_says_what_stays(void **state)
{
    struct large_world *large = large_begin();
    struct plan_request request = large_request(VERB_FAILOVER);
    const char *names[] = {large->streams[0].name, large->streams[1].name};
    struct guard_report report;
    (void)state;
    large_kill(large);
    request.streams = names;
    request.stream_count = 2;
    struct plan *plan = plan_make(large->model, large_facts(large), &request, alloc_heap());
    guard_evaluate(large->model, &large->facts, plan, GUARD_ALL, alloc_heap(), &report);
    fill_form(plan, &report, PLAN_PAGE_SUMMARY);
    assert_non_null(strstr(draw(large->model, 120, 36),
                           "the 2 chosen streams; other streams, DNS and workloads stay"));
    assert_true(large->facts.record_count > 0 && plan->lead_count == 0);
    guard_report_end(&report);
    plan_destroy(plan);
    large_end(large);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_demo_s_failover_has_at_most_93_plain_words),
        cmocka_unit_test(three_warnings_of_200_streams_fit_80x24),
        cmocka_unit_test(no_verb_s_form_is_long_or_advises_a_shell_option),
        cmocka_unit_test(a_form_of_chosen_streams_says_what_stays),
    };
    strbuf_init(&screen, alloc_heap());
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    strbuf_destroy(&screen);
    return failed;
}

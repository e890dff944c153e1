/*
 * test_plan_form.c - what a plan's form says of guards, and the words that it is asked for by.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "console/forms/forms_impl.h"
#include "console/forms/plan_form.h"
#include "core/guards/guard_impl.h"
#include "support/core/plan_world.h"

static struct guard_finding finding(const char *id, enum guard_state state, bool is_waivable)
{
    struct guard_finding out = {.state = state, .is_waivable = is_waivable, .title = "a guard"};
    strcpy(out.id, id);
    out.text = "why it refuses";
    return out;
}

/* A page of the form of a failover with these findings. */
static const struct ui_form *page_of(struct guard_finding *rows, uint32_t count,
                                     enum plan_page page)
{
    static struct ui_form form;
    const struct plan plan = {
        .strategy = &strategy_names_not_kept, .verb = VERB_FAILOVER, .from = "rg1", .to = "rg2"};
    const struct guard_report report = {.rows = rows, .count = count, .worst = GUARD_STOP};
    plan_form(&plan, &report, "failover rg2 2", page, &form);
    return &form;
}

static const struct ui_form *form_of(struct guard_finding *rows, uint32_t count)
{
    return page_of(rows, count, PLAN_PAGE_SUMMARY);
}

/* The lines after This will, You lose, Undo, Names and a blank one. */
static const struct ui_form_line *findings_of(struct guard_finding *rows, uint32_t count)
{
    return form_of(rows, count)->lines + 5;
}

static unsigned count_marks(const struct ui_form *form, const char *mark)
{
    unsigned count = 0;
    for (size_t i = 0; i < form->line_count; i++) {
        count += strcmp(form->lines[i].mark, mark) == 0 ? 1 : 0;
    }
    return count;
}

static void a_stop_that_is_accepted_by_stream_says_how(void **state)
{
    struct guard_finding rows[] = {finding("G23:JOBS", GUARD_STOP, true),
                                   finding("G23:MAILS", GUARD_STOP, true),
                                   finding("G1", GUARD_STOP, false)};
    (void)state;
    assert_string_equal(form_of(rows, 2)->locked,
                        "the check \"a guard\" failed; to accept that, press ESC and type "
                        ":failover waive G23:JOBS,G23:MAILS");
    assert_string_equal(form_of(rows + 2, 1)->locked, "the check \"a guard\" failed");
    rows[0].is_waived = true;
    assert_string_equal(form_of(rows, 1)->locked, "");
}

static void a_stop_shows_its_remedy_with_the_console_s_commands(void **state)
{
    struct guard_finding row = finding("G1", GUARD_STOP, false);
    (void)state;
    strcpy(row.remedy, "Add --assert-death REASON.");
    row.console_remedy = "If {from} is dead, type :{verb} dead REASON.";
    const struct ui_form_line *lines = form_of(&row, 1)->lines;
    assert_string_equal(lines[0].text, "a guard: why it refuses");
    assert_string_equal(lines[1].mark, "What to do");
    assert_string_equal(lines[1].text, "If rg1 is dead, type :failover dead REASON.");
}

static void a_remedy_fits_the_form_that_shows_it(void **state)
{
    static struct ui_form form;
    struct guard_finding row = finding("G23:JOBS", GUARD_STOP, true);
    const struct guard_report report = {.rows = &row, .count = 1, .worst = GUARD_STOP};
    struct plan plan = {
        .strategy = &strategy_names_not_kept, .verb = VERB_PROMOTE, .from = "rg1", .to = "rg2"};
    (void)state;
    row.console_remedy = "Type :{verb} NAME. Or press ^N. Then wait.";
    plan_form(&plan, &report, "promote rg2 2", PLAN_PAGE_SUMMARY, &form);
    assert_string_equal(
        form.lines[1].text,
        "Type :promote NAME. To keep the streams' names, press ESC and type :nats-failover.");
    plan.verb = VERB_FAILOVER;
    plan.is_without_dns = plan.is_without_workloads = true;
    plan_form(&plan, &report, "failover rg2 2", PLAN_PAGE_SUMMARY, &form);
    assert_string_equal(form.lines[1].text, "Type :nats-failover NAME.");
    assert_non_null(strstr(form.locked, ":nats-failover waive G23:JOBS"));
}

static bool is_for_shell(const char *text)
{
    return strstr(text, " --") != NULL || strstr(text, "`farshore plan") != NULL ||
           strstr(text, "`farshore run") != NULL;
}

static void no_guard_sends_the_console_s_user_to_a_shell(void **state)
{
    (void)state;
    for (size_t i = 0; i < guard_count; i++) {
        const struct guard *guard = guard_table[i];
        const char *remedy = guard->console_remedy != NULL ? guard->console_remedy : guard->remedy;
        bool may_name_verbs = guard->stop == NULL && guard->console_remedy == NULL;
        if (remedy != NULL &&
            (may_name_verbs ? strstr(remedy, " --") != NULL : is_for_shell(remedy))) {
            fail_msg("%s: %s", guard->id, remedy);
        }
    }
}

static void stops_with_one_cause_are_shown_once(void **state)
{
    struct guard_finding rows[] = {
        finding("G1", GUARD_STOP, false), finding("G2", GUARD_STOP, false),
        finding("G3", GUARD_STOP, false), finding("G6", GUARD_STOP, false),
        finding("G21", GUARD_STOP, false)};
    (void)state;
    assert_int_equal(count_marks(form_of(rows, 3), "STOP"), 1);
    assert_int_equal(count_marks(form_of(rows + 1, 2), "STOP"), 1);
    assert_int_equal(count_marks(form_of(rows, 4), "STOP"), 2);
    rows[4].text = "no quorum";
    const struct ui_form *form = form_of(rows, 5);
    assert_int_equal(count_marks(form, "STOP"), 2);
    assert_string_equal(form->lines[1].text, "a guard: no quorum");
    assert_string_equal(form->lines[form->line_count - 1].text, "5 failed, 0 passed (^G)");
    assert_int_equal(count_marks(page_of(rows, 5, PLAN_PAGE_CHECKS), "STOP"), 5);
}

static void a_stop_with_another_remedy_has_its_own_line(void **state)
{
    struct guard_finding rows[6];
    (void)state;
    for (size_t i = 0; i < 6; i++) {
        rows[i] = finding("G7", GUARD_STOP, false);
        rows[i].reason = (struct guard_reason){"no-steps", "APP", "X"};
        strcpy(rows[i].remedy, i < 5 ? "Wait." : "Delete its mirror.");
    }
    const struct ui_form_line *lines = form_of(rows, 6)->lines;
    assert_string_equal(lines[0].text, "a guard: why it refuses (and 4 more like it)");
    assert_string_equal(lines[3].text, "Delete its mirror.");
}

static void a_stop_of_many_streams_is_one_plain_line(void **state)
{
    struct guard_finding rows[] = {finding("G29", GUARD_STOP, false),
                                   finding("G29", GUARD_STOP, false)};
    (void)state;
    rows[0].reason = (struct guard_reason){"no-writes", "APP", "A"};
    rows[1].reason = (struct guard_reason){"no-writes", "APP", "B"};
    assert_string_equal(form_of(rows, 2)->lines[0].text,
                        "A, B: writes are not accepted yet where DNS would point");
    assert_string_equal(form_of(rows, 1)->lines[0].text, "a guard: why it refuses");
}

static void only_notes_that_can_lose_messages_stay(void **state)
{
    static const struct {
        const char *id, *kind;
        bool stays;
    } cases[] = {{"G66", "placement", false},   {"G67", "waiting", false},
                 {"G23", "after-floor", false}, {"G66", "raises-limits", true},
                 {"G35", "no-gap", true},       {"G35", NULL, true},
                 {"G37", NULL, true},           {"G37", "detached", true},
                 {"G99", "new", true}};
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct guard_finding row = finding(cases[i].id, GUARD_GO, false);
        row.is_note = true;
        row.reason.kind = cases[i].kind;
        assert_int_equal(count_marks(form_of(&row, 1), "NOTE"), cases[i].stays);
        assert_int_equal(count_marks(page_of(&row, 1, PLAN_PAGE_CHECKS), "NOTE"), 1);
    }
}

static void a_warning_sums_its_streams_unless_one_is_unknown(void **state)
{
    struct guard_finding rows[] = {finding("G33:A", GUARD_WARN, true),
                                   finding("G33:B", GUARD_WARN, true)};
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        rows[i].reason = (struct guard_reason){"no-tail", "APP", i == 0 ? "A" : "B"};
        rows[i].has_risk = rows[i].is_waived = true;
        rows[i].amount = 600;
    }
    assert_string_equal(findings_of(rows, 2)->mark, "WARN");
    assert_string_equal(findings_of(rows, 2)->text,
                        "A, B: up to 1,200 messages lost for good (no tail mirror)");
    rows[1].amount = -1;
    assert_string_equal(findings_of(rows, 2)->text,
                        "A, B: an UNKNOWN number of messages lost for good (no tail mirror)");
}

static void every_kind_of_reason_comes_before_hundreds_of_names(void **state)
{
    static struct guard_finding rows[602];
    static char names[600][16];
    struct strbuf text;
    (void)state;
    for (unsigned i = 0; i < 600; i++) {
        (void)snprintf(names[i], sizeof(names[i]), "STREAM_%03u", i);
        rows[i] = finding("G4", GUARD_WARN, true);
        rows[i].reason =
            (struct guard_reason){i % 2 == 0 ? "no-mirror" : "partial", "APP", names[i]};
    }
    rows[600] = finding("G4", GUARD_WARN, true);
    rows[600].text = "the last reason";
    rows[601] = finding("G14", GUARD_GO, false);
    rows[601].check = GUARD_NOT_CHECKED;
    const struct ui_form_line *lines = findings_of(rows, 602);
    assert_string_equal(lines[0].text,
                        "300 streams: no mirror; writes fail, and ALL messages are left behind");
    assert_string_equal(lines[1].text, "a guard: why it refuses (and 299 more like it)");
    assert_string_equal(lines[2].text, "a guard: the last reason");
    assert_string_equal(lines[3].text, "1 warned, 0 passed, 1 unchecked (^G)");
    strbuf_init(&text, alloc_heap());
    ui_form_report(page_of(rows, 602, PLAN_PAGE_CHECKS), &text);
    for (unsigned i = 0; i < 600; i++) {
        assert_non_null(strstr(text.text, names[i]));
    }
    const char *last = strstr(text.text, "NOT CHECKED  a guard: why it refuses (G14)");
    assert_true(last != NULL && last < strstr(text.text, names[0]));
    strbuf_destroy(&text);
}

static void long_evidence_keeps_its_end(void **state)
{
    struct guard_finding row = finding("G4", GUARD_WARN, true);
    struct strbuf text;
    (void)state;
    strbuf_init(&text, alloc_heap());
    for (unsigned i = 0; i < 60; i++) {
        strbuf_printf(&text, "word%02u ", i);
    }
    row.text = text.text;
    const struct ui_form_line *lines = findings_of(&row, 1);
    assert_string_equal(lines[1].mark, "");
    assert_non_null(strstr(lines[0].text, "word34"));
    assert_memory_equal(lines[1].text, "word35", 6);
    assert_non_null(strstr(lines[1].text, "word59"));
    strbuf_destroy(&text);
}

static void a_guard_that_does_not_apply_is_not_listed(void **state)
{
    struct guard_finding rows[] = {finding("G12", GUARD_GO, false),
                                   finding("G14", GUARD_GO, false)};
    (void)state;
    rows[0].check = GUARD_NOT_APPLICABLE;
    rows[1].check = GUARD_NOT_CHECKED;
    assert_string_equal(findings_of(rows, 2)[0].text, "0 passed, 1 unchecked (^G)");
    const struct ui_form *form = page_of(rows, 2, PLAN_PAGE_CHECKS);
    assert_string_equal(form->lines[0].text, "why it refuses (G14)");
    assert_string_equal(form->locked, "");
    assert_int_equal(form->line_count, 1);
}

static void what_no_plan_can_check_is_not_listed_and_has_not_passed(void **state)
{
    struct guard_finding rows[] = {finding("G14", GUARD_GO, false), finding("G31", GUARD_GO, false),
                                   finding("G31", GUARD_GO, false)};
    (void)state;
    rows[0].check = rows[2].check = GUARD_NOT_CHECKED;
    rows[0].is_uncheckable = rows[2].is_uncheckable = true;
    assert_string_equal(findings_of(rows, 3)[0].text, "0 passed (^G)");
    assert_int_equal(page_of(rows, 3, PLAN_PAGE_CHECKS)->line_count, 1);
}

static void what_comes_home_is_not_done_already(void **state)
{
    static struct ui_form form;
    struct plan_stream stream = {.origin = "JOBS", .mirror = "JOBS_MIRROR", .is_promoted = true};
    const struct plan plan = {.strategy = &strategy_names_not_kept,
                              .verb = VERB_FAILBACK,
                              .from = "rg1",
                              .to = "rg2",
                              .streams = &stream,
                              .stream_count = 1};
    const struct guard_report report = {.count = 0};
    (void)state;
    plan_form(&plan, &report, "failback rg1 1", PLAN_PAGE_STEPS, &form);
    assert_string_equal(form.title, "FAILBACK of rg1 from rg2  1 stream");
    assert_string_equal(form.lines[0].text,
                        "accepts writes again, instead of JOBS_MIRROR; nothing is lost");
}

static void words_name_waivers_a_death_and_streams(void **state)
{
    static struct ask ask;
    (void)state;
    ask_words(&ask, VERB_FAILOVER, NULL, "JOBS,MAILS");
    assert_int_equal(ask.waived_count, 0);
    assert_int_equal(ask.asked.request.stream_count, 2);
    ask_words(&ask, VERB_FAILOVER, NULL, "waive G23:JOBS,G23:MAILS JOBS");
    assert_int_equal(ask.waived_count, 2);
    assert_string_equal(ask.waived[1], "G23:MAILS");
    assert_int_equal(ask.asked.request.stream_count, 1);
    assert_string_equal(ask.asked.streams[0], "JOBS");
    ask_words(&ask, VERB_FAILOVER, NULL, "waive G23:JOBS dead it burnt down");
    assert_int_equal(ask.waived_count, 1);
    assert_string_equal(ask.death, "it burnt down");
    ask_words(&ask, VERB_FAILOVER, NULL, "waive G23:JOBS");
    assert_int_equal(ask.asked.request.stream_count, 0);
    ask_words(&ask, VERB_FAILOVER, NULL, "waive G39 without-kubernetes dead it burnt down");
    assert_true(ask.asked.request.is_without_kubernetes);
    assert_string_equal(ask.death, "it burnt down");
    ask_words(&ask, VERB_FAILBACK, NULL, "skip-finished append-conflicts LATE");
    assert_true(ask.asked.request.skips_finished && ask.asked.request.stream_count == 1);
    ask_words(&ask, VERB_RESTORE, NULL, "nightly");
    assert_string_equal(ask.asked.request.backup, "nightly");
    assert_int_equal(ask.asked.request.stream_count, 0);
    ask_words(&ask, VERB_FAILOVER, NULL, "");
    assert_false(ask.asked.request.is_without_kubernetes);
    assert_int_equal(ask.waived_count, 0);
}

/* As in the sentence: `nudge rg1 2`. */
static void a_region_behind_the_word_chooses_the_way(void **state)
{
    static struct ask ask;
    const struct plan_request *request = &ask.asked.request;
    (void)state;
    plan_world_begin("2.15.2", 7);
    ask_words(&ask, VERB_LEADER, world.model, "rg3");
    assert_string_equal(request->to, "rg3");
    assert_null(request->from);
    assert_int_equal(request->stream_count, 0);
    ask_words(&ask, VERB_FENCE, world.model, "waive G23:JOBS rg2 JOBS,MAILS");
    assert_string_equal(request->from, "rg2"); /* the one that its sentence names */
    assert_null(request->to);
    assert_int_equal(request->stream_count, 2);
    ask_words(&ask, VERB_FAILOVER, world.model, "rg2 dead it burnt down");
    assert_string_equal(request->to, "rg2");
    assert_string_equal(ask.death, "it burnt down");
    ask_words(&ask, VERB_NUDGE, world.model, "rg22");
    assert_null(request->to);
    assert_string_equal(ask.asked.streams[0], "rg22");
    world_end(&world);
}

static void a_nudge_says_who_is_woken(void **state)
{
    static struct ui_form form;
    struct plan_stream mirrors[] = {{.mirror = "JOBS_DR"},
                                    {.mirror = "MAILS_DR", .note = "it follows its origin"}};
    const struct plan plan = {.strategy = &strategy_names_not_kept,
                              .verb = VERB_NUDGE,
                              .from = "rg1",
                              .to = "rg2",
                              .streams = mirrors,
                              .stream_count = 2};
    const struct guard_report report = {0};
    (void)state;
    plan_form(&plan, &report, "nudge rg2 2", PLAN_PAGE_STEPS, &form);
    assert_string_equal(form.title, "NUDGE rg2  2 mirrors checked");
    assert_string_equal(form.lines[0].title, "JOBS_DR");
    assert_string_equal(form.lines[0].text, "not replicating: will be made to reconnect");
    assert_string_equal(form.lines[1].text, "it follows its origin");
    mirrors[0].note = mirrors[1].note;
    mirrors[1].note = NULL;
    plan_form(&plan, &report, "nudge rg2 2", PLAN_PAGE_STEPS, &form);
    assert_string_equal(form.lines[0].title, "MAILS_DR");
}

static void the_title_counts_what_the_phrase_counts(void **state)
{
    static struct ui_form form;
    struct plan_stream streams[] = {
        {.name = "A", .origin = "A", .mirror = "A"},
        {.name = "B", .origin = "B", .mirror = "B", .is_uncounted = true}};
    struct plan plan = {.strategy = &strategy_names_kept,
                        .verb = VERB_SWITCHOVER,
                        .from = "rg1",
                        .to = "rg2",
                        .streams = streams,
                        .stream_count = 2};
    (void)state;
    plan_form(&plan, &(struct guard_report){0}, "switchover rg2 1", PLAN_PAGE_SUMMARY, &form);
    assert_string_equal(form.title, "SWITCHOVER rg1 -> rg2  1 stream");
    plan.lack = "why not";
    plan_form(&plan, &(struct guard_report){0}, "switchover rg2 1", PLAN_PAGE_SUMMARY, &form);
    assert_string_equal(form.title, "SWITCHOVER rg1 -> rg2");
    assert_string_equal(form.label, "");
    assert_string_equal(form.wanted, "");
    assert_string_not_equal(form.locked, "");
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_stop_that_is_accepted_by_stream_says_how),
        cmocka_unit_test(words_name_waivers_a_death_and_streams),
        cmocka_unit_test(a_region_behind_the_word_chooses_the_way),
        cmocka_unit_test(a_nudge_says_who_is_woken),
        cmocka_unit_test(a_stop_shows_its_remedy_with_the_console_s_commands),
        cmocka_unit_test(every_kind_of_reason_comes_before_hundreds_of_names),
        cmocka_unit_test(no_guard_sends_the_console_s_user_to_a_shell),
        cmocka_unit_test(stops_with_one_cause_are_shown_once),
        cmocka_unit_test(a_remedy_fits_the_form_that_shows_it),
        cmocka_unit_test(a_stop_with_another_remedy_has_its_own_line),
        cmocka_unit_test(a_stop_of_many_streams_is_one_plain_line),
        cmocka_unit_test(only_notes_that_can_lose_messages_stay),
        cmocka_unit_test(a_warning_sums_its_streams_unless_one_is_unknown),
        cmocka_unit_test(long_evidence_keeps_its_end),
        cmocka_unit_test(a_guard_that_does_not_apply_is_not_listed),
        cmocka_unit_test(what_no_plan_can_check_is_not_listed_and_has_not_passed),
        cmocka_unit_test(what_comes_home_is_not_done_already),
        cmocka_unit_test(the_title_counts_what_the_phrase_counts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

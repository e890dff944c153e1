/*
 * test_plan_summary.c - what the summary says that a plan does and loses, and the phases of its steps.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/core/formats/plan_phase.h"
#include "farshore/report/plan_out.h"
#include "farshore/report/plan_summary.h"
#include "support/core/plan_world.h"

struct wanted {
    const char *label;
    char text[512];
};

static void keep_row(void *context, const struct summary_row *row)
{
    struct wanted *wanted = context;
    if (strcmp(row->label, wanted->label) == 0) {
        (void)snprintf(wanted->text, sizeof(wanted->text), "%s", row->text);
    }
}

static const char *row_of(const struct plan *plan, const struct guard_report *report,
                          const char *label)
{
    static const struct guard_report none;
    static struct wanted wanted;
    wanted = (struct wanted){.label = label};
    plan_summarize(plan, report != NULL ? report : &none, keep_row, &wanted);
    return wanted.text;
}

static void each_verb_says_what_it_does(void **state)
{
    static const struct {
        enum plan_verb verb;
        bool is_dead;
        const char *will, *lose;
    } cases[] = {
        {VERB_SWITCHOVER, false,
         "move 2 streams and 2 consumers to rg2; DNS is not changed: point clients to rg2 yourself",
         "no messages; each stream rejects writes while it moves"},
        {VERB_LEADER, false, "move the meta leader to rg2", "no messages"},
        {VERB_FENCE, true, "block writes to 2 streams in rg1", "no messages"},
        {VERB_FAILOVER, true,
         "move 2 streams and 2 consumers to rg2; DNS is not changed: point clients to rg2 "
         "yourself",
         "20 messages (up to 28, own estimate), recoverable if rg1 returns with them on disk"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        plan_world_begin("2.15.2", 7);
        if (cases[i].is_dead) {
            plan_world_kill(false);
        }
        struct plan *plan =
            plan_world_make(cases[i].verb, cases[i].is_dead ? NULL : &plan_world_told);
        assert_string_equal(row_of(plan, NULL, "This will"), cases[i].will);
        assert_string_equal(row_of(plan, NULL, "You lose"), cases[i].lose);
        plan_destroy(plan);
        (void)plan_world_end(state);
    }
}

static void it_counts_repeats_and_says_who_gets_a_history_again(void **state)
{
    (void)state;
    struct plan_stream stream = {.name = "LATE", .replays_to = "worker"};
    const struct plan_tail tail = {.name = "LATE", .missing = 60, .repeats = 50};
    struct plan plan = {.strategy = &strategy_names_not_kept,
                        .verb = VERB_RECONCILE,
                        .from = "rg1",
                        .to = "rg2",
                        .streams = &stream,
                        .stream_count = 1,
                        .tails = &tail,
                        .tail_count = 1};
    assert_string_equal(row_of(&plan, NULL, "Consumers"), "repeat up to 50 messages");
    assert_string_equal(row_of(&plan, NULL, "Replays"),
                        "the history of LATE goes to worker again; "
                        "--skip-finished leaves out what folders show as finished by all");
    stream.skips_finished = true;
    plan.skipped = 40;
    assert_string_equal(row_of(&plan, NULL, "Replays"), "");
    assert_string_equal(row_of(&plan, NULL, "Skips"),
                        "up to 40 finished messages; their set-aside folders stay");
}

static void messages_that_only_watchers_have_are_not_all_called_missing(void **state)
{
    (void)state;
    const struct plan_tail tail = {.name = "ORDERS", .missing = 352, .is_unfetched = true};
    const struct plan plan = {.strategy = &strategy_names_not_kept,
                              .verb = VERB_RECONCILE,
                              .from = "rg1",
                              .to = "rg2",
                              .tails = &tail,
                              .tail_count = 1};
    assert_string_equal(row_of(&plan, NULL, "To copy"), "up to 352 messages");
}

static void a_repair_shows_the_count_of_its_phrase(void **state)
{
    struct plan_step step = {.id = "repair.A_MIRROR"};
    struct plan_stream streams[] = {{.name = "A_MIRROR"}, {.name = "B_MIRROR"}};
    struct plan plan = {.strategy = &strategy_names_kept,
                        .verb = VERB_REPAIR,
                        .streams = streams,
                        .stream_count = 2,
                        .steps = &step,
                        .step_count = 1};
    (void)state;
    assert_string_equal(row_of(&plan, NULL, "This will"), "repair 1 of 2 mirrors");
    plan.stream_count = 1;
    assert_string_equal(row_of(&plan, NULL, "This will"), "repair 1 mirror");
}

static void with_kept_names_it_says_what_really_moves(void **state)
{
    struct plan_step steps[] = {{.id = "move.A"}, {.id = "move-mirror.A"}, {.id = "mirror.A"}};
    struct plan plan = {.strategy = &strategy_names_not_kept,
                        .verb = VERB_DEMOTE,
                        .from = "rg1",
                        .to = "rg2",
                        .steps = steps,
                        .step_count = 2};
    (void)state;
    assert_string_equal(row_of(&plan, NULL, "This will"), "move 1 mirror to rg1");
    plan.verb = VERB_SWITCHOVER;
    plan.step_count = 3;
    assert_string_equal(row_of(&plan, NULL, "This will"),
                        "move 1 stream to rg2; DNS is not changed: point "
                        "clients to rg2 yourself");
}

static void a_stream_with_two_kinds_of_steps_is_counted_once(void **state)
{
    struct plan_step steps[] = {{.id = "mirror.A"}, {.id = "promote.A"}, {.id = "move.A"}};
    struct plan_stream stream = {.account = "APP", .origin = "A", .mirror = "A"};
    const struct plan plan = {.strategy = &strategy_domains,
                              .verb = VERB_FAILBACK,
                              .from = "rg1",
                              .to = "rg2",
                              .streams = &stream,
                              .stream_count = 1,
                              .steps = steps,
                              .step_count = 3};
    (void)state;
    assert_non_null(strstr(row_of(&plan, NULL, "This will"), "move 1 stream to rg1;"));
}

static void folders_without_a_proof_are_a_permanent_loss(void **state)
{
    struct plan_step steps[] = {
        {.kind = DO_CLEAR, .id = "clear.n1", .body = "{\"folders\":[{\"messages\":9}]}"},
        {.kind = DO_CLEAR,
         .id = "clear.n2",
         .body = "{\"folders\":[{\"messages\":7,\"unproved\":\"x\"},{\"unproved\":\"x\"}]}"}};
    struct plan plan = {.strategy = &strategy_names_not_kept,
                        .verb = VERB_CLEAR,
                        .from = "rg1",
                        .to = "rg2",
                        .steps = steps,
                        .step_count = 1};
    (void)state;
    assert_string_equal(row_of(&plan, NULL, "You lose"), "no messages");
    plan.step_count = 2;
    assert_string_equal(row_of(&plan, NULL, "You lose"),
                        "PERMANENTLY, any messages that are only in 2 folders; the largest has 7 "
                        "unreplicated messages");
}

static void the_stream_that_loses_most_is_named(void **state)
{
    struct stream_fate fates[] = {
        {.account = "A", .stream = "JOBS", .loss = {.is_known = true, .low = 5, .high = 9}},
        {.account = "A", .stream = "ORDERS", .loss = {.is_known = true, .high = 1560}},
        {.account = "B", .stream = "MAILS", .loss = {.low = 7, .high = -1}}};
    struct plan plan = {.strategy = &strategy_names_not_kept,
                        .verb = VERB_FAILOVER,
                        .from = "rg1",
                        .to = "rg2",
                        .fates = fates,
                        .fate_count = 2,
                        .loss = {.low = 5, .high = 1569}};
    (void)state;
    assert_string_equal(row_of(&plan, NULL, ""), "most in ORDERS: up to 1,560");
    plan.fate_count = 3;
    plan.loss.unknown = 1;
    fates[2].stream = "ORDERS";
    assert_string_equal(row_of(&plan, NULL, ""), "most known in A/ORDERS: up to 1,560");
    fates[2].loss.low = 2000;
    assert_string_equal(row_of(&plan, NULL, ""), "most known in B/ORDERS: at least 2,000");
    plan.fate_count = 1;
    assert_string_equal(row_of(&plan, NULL, ""), "");
}

static void every_step_of_every_verb_has_a_phase(void **state)
{
    static const char *const versions[] = {"2.9.10", "2.15.2"};
    for (unsigned i = 0; i < 8; i++) {
        plan_world_begin(versions[i & 1], 7);
        if ((i & 2) != 0) {
            plan_world_kill(false);
        }
        for (enum plan_verb verb = 0; verb < VERBS; verb++) {
            const struct plan_request request = {
                .verb = verb, .keeps_names = (i & 4) != 0 && verb_has(verb, VERB_TAKES_KEEP_NAMES)};
            struct plan *plan = plan_make(world.model, &plan_world_told, &request, alloc_heap());
            struct phases phases = {0};
            for (uint32_t k = 0; k < plan->step_count; k++) {
                if (phases_add(&phases, plan->steps[k].id) == PHASE_OTHER) {
                    fail_msg("%s has no phase", plan->steps[k].id);
                }
            }
            plan_destroy(plan);
        }
        (void)plan_world_end(state);
    }
}

static void an_unknown_loss_is_never_a_number(void **state)
{
    struct plan plan = {.strategy = &strategy_names_not_kept,
                        .verb = VERB_FAILOVER,
                        .from = "rg1",
                        .to = "rg2",
                        .loss = {.mirrors = 2, .unknown = 2, .high = -1}};
    (void)state;
    assert_string_equal(
        row_of(&plan, NULL, "You lose"),
        "an UNKNOWN number of messages, recoverable if rg1 returns with them on disk");
    plan.loss =
        (struct total_loss_view){.mirrors = 2, .unknown = 1, .bare = 1, .low = 3, .high = 9};
    assert_string_equal(
        row_of(&plan, NULL, "You lose"),
        "at least 3 messages, recoverable if rg1 returns with them on disk; the loss of 1 "
        "stream is UNKNOWN");
}

static void what_a_deleted_origin_takes_with_it_is_permanent(void **state)
{
    struct plan_stream stream = {
        .naming = {.is_reclaimed = true, .has_name = true, .unrecoverable = 312}};
    const struct plan plan = {.strategy = &strategy_names_kept,
                              .verb = VERB_FAILOVER,
                              .from = "rg1",
                              .to = "rg2",
                              .keeps_names = true,
                              .streams = &stream,
                              .stream_count = 1,
                              .loss = {.mirrors = 1, .low = 3, .high = 312}};
    (void)state;
    assert_string_equal(row_of(&plan, NULL, "You lose"), "3 messages (up to 312), all PERMANENTLY");
    stream.naming.unrecoverable = 40;
    assert_string_equal(row_of(&plan, NULL, "You lose"),
                        "3 messages (up to 312), up to 40 of them PERMANENTLY");
    assert_string_equal(row_of(&plan, NULL, "Names"), "kept");
    assert_string_equal(row_of(&plan, NULL, "No undo"), "rg1's old streams are DELETED");
    stream.naming.unrecoverable = -1;
    assert_string_equal(row_of(&plan, NULL, "You lose"),
                        "3 messages (up to 312), possibly all of them PERMANENTLY");
    stream.naming.unrecoverable = 0;
    assert_string_equal(row_of(&plan, NULL, "You lose"),
                        "3 messages (up to 312), recoverable if rg1 returns with them on disk, "
                        "except perhaps the newest");
    stream.naming.tail = PLAN_TAIL_GATE;
    assert_string_equal(row_of(&plan, NULL, "You lose"),
                        "3 messages (up to 312), recoverable if rg1 returns with them on disk");
    assert_non_null(strstr(row_of(&plan, NULL, "You must"), "rg1's frozen or cut-off servers"));
}

static void append_fact(void *context, const struct summary_row *row)
{
    if (row->kind == SUMMARY_FACT) {
        STRBUF_PUT(context, row->label, "|", row->text, "\n");
    }
}

static void expect_facts(const struct plan *plan, const char *part)
{
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    plan_summarize(plan, &(struct guard_report){0}, append_fact, &text);
    if (strstr(text.text, part) == NULL) {
        fail_msg("no \"%s\" in:\n%s", part, text.text);
    }
    strbuf_destroy(&text);
}

static void append_if_alive(void *context, const struct summary_row *row)
{
    if (row->kind == SUMMARY_DETAIL) {
        STRBUF_PUT(context, row->text, "\n");
    }
}

static bool says_if_alive(const struct plan *plan, const char *part)
{
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    plan_summarize(plan, &(struct guard_report){0}, append_if_alive, &text);
    bool has_part = strstr(text.text, part) != NULL;
    strbuf_destroy(&text);
    return has_part;
}

static void it_says_what_a_region_does_that_is_only_cut_off(void **state)
{
    struct plan_stream stream = {.naming = {.is_reclaimed = true, .tail = PLAN_TAIL_GATE}};
    struct plan plan = {.strategy = &strategy_names_kept,
                        .verb = VERB_FAILOVER,
                        .from = "rg1",
                        .to = "rg2",
                        .streams = &stream,
                        .stream_count = 1,
                        .loss = {.mirrors = 1, .high = 312, .may_grow_per_s = 12}};
    (void)state;
    assert_string_equal(
        row_of(&plan, NULL, "You lose"),
        "0 messages (up to 312 so far), recoverable if rg1 returns with them on disk");
    assert_string_equal(row_of(&plan, NULL, "More loss"),
                        "up to 12 messages a second, if rg1 is only cut off");
    assert_true(says_if_alive(&plan, "a lock can have two holders until the network heals"));
    assert_true(says_if_alive(&plan, "without a watcher that returns without a restart"));
    plan.self_fence_ns = 10 * NS_PER_S;
    assert_true(
        says_if_alive(&plan, "stop 10s after they are cut off, provided that their watchers"));
    assert_false(says_if_alive(&plan, "two holders"));
    plan.loss.may_grow_per_s = 0;
    assert_string_equal(row_of(&plan, NULL, "More loss"), "");
}

static void an_origin_that_is_reconciled_first_loses_nothing(void **state)
{
    struct plan_stream streams[] = {
        {.naming = {.is_reclaimed = true, .is_reconciled = true, .unrecoverable = 312}},
        {.naming = {.is_reclaimed = true, .is_reconciled = true, .unrecoverable = 7}}};
    const struct plan plan = {.strategy = &strategy_names_kept,
                              .verb = VERB_RECLAIM,
                              .from = "rg1",
                              .to = "rg2",
                              .streams = streams,
                              .stream_count = 2};
    (void)state;
    assert_string_equal(row_of(&plan, NULL, "You lose"),
                        "no messages: they are copied from each old stream before it is deleted");
    streams[1].naming.is_reconciled = false;
    assert_string_equal(row_of(&plan, NULL, "You lose"),
                        "the unreplicated messages, up to 7 of them PERMANENTLY");
}

static void a_guard_passes_only_if_all_of_its_findings_do(void **state)
{
    struct guard_finding rows[] = {{.id = "G1"},
                                   {.id = "G11"},
                                   {.id = "G12", .check = GUARD_NOT_APPLICABLE},
                                   {.id = "G14", .check = GUARD_NOT_CHECKED, .text = ""},
                                   {.id = "G23"},
                                   {.id = "G23:JOBS", .state = GUARD_WARN, .title = "", .text = ""},
                                   {.id = "G25"},
                                   {.id = "G25"}};
    const struct guard_report report = {.rows = rows, .count = 8};
    const struct plan plan = {
        .strategy = &strategy_names_not_kept, .verb = VERB_FENCE, .from = "rg1", .to = "rg2"};
    (void)state;
    assert_string_equal(row_of(&plan, &report, "Checks"), "1 warned, 2 passed, 1 unchecked");
}

static void a_stream_without_a_mirror_is_no_part_of_the_permanent_loss(void **state)
{
    struct plan_stream streams[] = {
        {.origin = "JOBS", .naming = {.is_reclaimed = true, .unrecoverable = 17}},
        {.origin = "ORDERS", .naming = {.is_reclaimed = true, .unrecoverable = 2}}};
    struct stream_fate fates[] = {
        {.stream = "DEBUG", .action = FATE_LOSE, .loss = {.is_known = true, .low = 77, .high = 79}},
        {.stream = "JOBS", .action = FATE_PROMOTE, .loss = {.is_known = true, .high = 17}},
        {.stream = "ORDERS", .action = FATE_PROMOTE, .loss = {.is_known = true, .high = 40}}};
    const struct plan plan = {.strategy = &strategy_names_kept,
                              .verb = VERB_FAILOVER,
                              .from = "rg1",
                              .to = "rg2",
                              .streams = streams,
                              .stream_count = 2,
                              .fates = fates,
                              .fate_count = 3,
                              .loss = {.mirrors = 2, .bare = 1, .low = 77, .high = 136}};
    (void)state;
    expect_facts(&plan, "You lose|77 messages (up to 136), up to 19 of them PERMANENTLY\n"
                        "|most PERMANENTLY in JOBS: up to 17\n"
                        "|the total includes 77-79 messages of 1 stream without a mirror: they "
                        "stay in rg1, and are lost if it never returns\n");
    streams[0].naming.unrecoverable = -1;
    fates[0].loss.is_known = false;
    expect_facts(&plan, "You lose|77 messages (up to 136), an UNKNOWN number of them PERMANENTLY\n"
                        "|most known PERMANENTLY in ORDERS: up to 2\n"
                        "|the total includes all messages of 1 stream");
}

static void counts_of_streams_add_up_to_that_of_the_phrase(void **state)
{
    struct plan_step steps[] = {{.id = "promote.A"}, {.id = "move.B"}};
    struct plan_stream streams[] = {
        {.name = "A", .origin = "A", .mirror = "A"},
        {.name = "B", .origin = "B", .mirror = "B", .naming = {.is_left = true}}};
    struct plan plan = {.strategy = &strategy_names_not_kept,
                        .verb = VERB_FAILOVER,
                        .from = "rg1",
                        .to = "rg2",
                        .streams = streams,
                        .stream_count = 2,
                        .steps = steps,
                        .step_count = 1};
    (void)state;
    expect_facts(&plan, "This will|move 1 of 2 streams to rg2");
    expect_facts(&plan, "Left out|B: a bucket moves only with its name\n");
    streams[1].naming.is_left = false;
    streams[1].is_unpaired = streams[1].is_uncounted = true;
    plan.verb = VERB_SWITCHOVER;
    plan.step_count = 2;
    expect_facts(&plan, "This will|move 1 stream to rg2");
    expect_facts(&plan, "Also moves|B, which has no mirror yet\n");
    streams[1].is_uncounted = false;
    expect_facts(&plan, "This will|move 2 streams to rg2");
    expect_facts(&plan, "Includes|B, which has no mirror yet\n");
}

static void no_loss_is_promised_beside_a_finding_that_can_lose_messages(void **state)
{
    static const struct {
        struct guard_finding finding;
        const char *lose;
    } cases[] = {
        {{.id = "G37", .is_note = true, .reason = {.kind = "false-acks"}},
         "no messages, except as the NOTE row says"},
        {{.id = "G37:JOBS", .state = GUARD_WARN, .reason = {.kind = "one-replica"}},
         "no messages, except as the WARN row says"},
        {{.id = "G4", .state = GUARD_STOP, .is_waived = true, .reason = {.kind = "filter"}},
         "no messages, except as the WAIVED row says"},
        {{.id = "G37", .is_note = true, .reason = {.kind = "one-region"}}, "no messages"},
        {{.id = "G37", .reason = {.kind = "detached"}}, "no messages"},
    };
    const struct plan plan = {
        .strategy = &strategy_names_kept, .verb = VERB_SWITCHOVER, .from = "rg1", .to = "rg2"};
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct guard_finding finding = cases[i].finding;
        const struct guard_report report = {.rows = &finding, .count = 1};
        finding.title = finding.text = "";
        assert_string_equal(row_of(&plan, &report, "You lose"), cases[i].lose);
    }
}

static void a_move_recovers_nothing_if_the_tail_mirrors_are_empty(void **state)
{
    struct plan_tail tail = {.name = "ORDERS", .messages = 3, .missing = 3};
    struct plan_step steps[] = {{.kind = DO_COPY, .id = "copy.ORDERS", .stream = "ORDERS"},
                                {.kind = DO_MOVE, .id = "move.ORDERS", .stream = "ORDERS"}};
    struct plan_stream stream = {.name = "ORDERS", .origin = "ORDERS", .is_relocated = true};
    const struct plan plan = {.strategy = &strategy_names_kept,
                              .verb = VERB_FAILBACK,
                              .from = "rg2",
                              .to = "rg1",
                              .steps = steps,
                              .step_count = 2,
                              .streams = &stream,
                              .stream_count = 1,
                              .tails = &tail,
                              .tail_count = 1};
    (void)state;
    assert_non_null(strstr(row_of(&plan, NULL, "This will"), "recover any stranded messages"));
    tail.messages = tail.missing = 0;
    assert_null(strstr(row_of(&plan, NULL, "This will"), "stranded"));
    (void)snprintf(tail.why, sizeof(tail.why), "no response");
    assert_non_null(strstr(row_of(&plan, NULL, "This will"), "recover any stranded messages"));
}

static const char *row_of_findings(struct guard_finding *rows, uint32_t count, const char *label)
{
    const struct plan plan = {
        .strategy = &strategy_names_kept, .verb = VERB_FAILOVER, .from = "rg1", .to = "rg2"};
    for (uint32_t i = 0; i < count; i++) {
        rows[i].title = rows[i].text = "";
    }
    return row_of(&plan, &(struct guard_report){.rows = rows, .count = count}, label);
}

static void incomplete_listings_are_noted_but_waiting_readers_are_not(void **state)
{
    struct guard_finding note = {
        .id = "G67", .is_note = true, .reason = {.kind = "copy", .subject = "KV_A"}};
    (void)state;
    assert_non_null(strstr(row_of_findings(&note, 1, "NOTE"), "KV_A: listings"));
    note.reason.kind = "long-copy";
    assert_non_null(strstr(row_of_findings(&note, 1, "NOTE"), "KV_A: listings"));
    note.reason.kind = "waiting";
    assert_string_equal(row_of_findings(&note, 1, "NOTE"), "");
}

static void up_to_three_streams_of_a_finding_are_named(void **state)
{
    static const char *const names[] = {"INVOICE_JOBS", "SHIPPING_JOBS", "MAIL_JOBS", "SMS_JOBS"};
    struct guard_finding rows[4];
    (void)state;
    for (size_t i = 0; i < 4; i++) {
        rows[i] = (struct guard_finding){
            .id = "G37", .is_note = true, .reason = {.kind = "detached", .subject = names[i]}};
    }
    assert_non_null(
        strstr(row_of_findings(rows, 3, "NOTE"), "INVOICE_JOBS, SHIPPING_JOBS, MAIL_JOBS: a"));
    assert_non_null(strstr(row_of_findings(rows, 4, "NOTE"), "4 streams: a"));
}

static void an_accepted_risk_is_not_counted_as_a_warning(void **state)
{
    static const struct accept_entry entry;
    struct guard_finding rows[] = {{.id = "G23", .accepted = &entry},
                                   {.id = "G25", .state = GUARD_WARN},
                                   {.id = "G25", .accepted = &entry}};
    (void)state;
    assert_string_equal(row_of_findings(rows, 3, "Checks"), "1 warned, 1 accepted, 0 passed");
}

static void expect_words(const struct plan_stream *stream, const char *end)
{
    struct strbuf words;
    strbuf_init(&words, alloc_heap());
    plan_naming_words(stream, &words);
    assert_true(words.length >= strlen(end));
    assert_string_equal(words.text + words.length - strlen(end), end);
    strbuf_destroy(&words);
}

static void no_stream_is_promised_messages_that_its_disks_may_lack(void **state)
{
    struct plan_stream stream = {
        .naming = {.is_reclaimed = true, .tail = PLAN_TAIL_GATE, .recoverable = 9}};
    (void)state;
    expect_words(&stream, "(up to 9), except any that were not yet synced at a power cut");
    stream.record = "{\"config\":{\"persist_mode\":\"async\"}}";
    expect_words(&stream, "except any that were not yet written at a crash (persist_mode async)");
    stream.naming.emptied = EMPTY_FOR_LIMIT;
    expect_words(&stream, "up to 9 recoverable after the return, if they are on disk");
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_move_recovers_nothing_if_the_tail_mirrors_are_empty),
        cmocka_unit_test(an_accepted_risk_is_not_counted_as_a_warning),
        cmocka_unit_test(up_to_three_streams_of_a_finding_are_named),
        cmocka_unit_test(incomplete_listings_are_noted_but_waiting_readers_are_not),
        cmocka_unit_test(no_loss_is_promised_beside_a_finding_that_can_lose_messages),
        cmocka_unit_test(each_verb_says_what_it_does),
        cmocka_unit_test(it_counts_repeats_and_says_who_gets_a_history_again),
        cmocka_unit_test(messages_that_only_watchers_have_are_not_all_called_missing),
        cmocka_unit_test(a_repair_shows_the_count_of_its_phrase),
        cmocka_unit_test(with_kept_names_it_says_what_really_moves),
        cmocka_unit_test(a_stream_with_two_kinds_of_steps_is_counted_once),
        cmocka_unit_test(folders_without_a_proof_are_a_permanent_loss),
        cmocka_unit_test(the_stream_that_loses_most_is_named),
        cmocka_unit_test(every_step_of_every_verb_has_a_phase),
        cmocka_unit_test(no_stream_is_promised_messages_that_its_disks_may_lack),
        cmocka_unit_test(an_unknown_loss_is_never_a_number),
        cmocka_unit_test(what_a_deleted_origin_takes_with_it_is_permanent),
        cmocka_unit_test(it_says_what_a_region_does_that_is_only_cut_off),
        cmocka_unit_test(an_origin_that_is_reconciled_first_loses_nothing),
        cmocka_unit_test(a_guard_passes_only_if_all_of_its_findings_do),
        cmocka_unit_test(a_stream_without_a_mirror_is_no_part_of_the_permanent_loss),
        cmocka_unit_test(counts_of_streams_add_up_to_that_of_the_phrase),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

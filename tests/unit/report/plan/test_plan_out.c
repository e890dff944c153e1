/*
 * test_plan_out.c - the printed plan of a failover and of one that is stopped, byte for byte.
 *
 * FS_GOLDEN_UPDATE=1 writes the files anew; say in the commit what a reader now sees.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cjson/cJSON.h>

#include "farshore/report/plan_out.h"
#include "support/core/dns_world.h"

static void compare(const struct strbuf *out, const char *name, const char *ending)
{
    char path[512];
    char *text = calloc(1, 1 << 18);
    bool is_update = getenv("FS_GOLDEN_UPDATE") != NULL;
    (void)snprintf(path, sizeof(path), "%s/%s.%s", FS_GOLDEN_DIR, name, ending);
    FILE *file = fopen(path, is_update ? "w" : "r");
    assert_non_null(text);
    if (file == NULL) {
        fail_msg("%s is missing; FS_GOLDEN_UPDATE=1 writes it", path);
        return;
    }
    if (is_update) {
        assert_int_equal(fwrite(out->text, 1, out->length, file), out->length);
    } else {
        assert_true(fread(text, 1, (1 << 18) - 1, file) > 0);
        assert_string_equal(out->text, text);
    }
    assert_int_equal(fclose(file), 0);
    free(text);
}

static void prints(enum plan_verb verb, const char *name, int code)
{
    struct strbuf out;
    struct guard_report report;
    struct plan_facts facts = {.is_dry = true,
                               .lock = {.state = LOCK_FREE},
                               .journal = {.is_writable = TRI_YES, .free_bytes = 1 << 30},
                               .last_run = {.age_ns = -1}};
    if (verb == VERB_FLIP) {
        facts.records = dns_facts.records;
        facts.record_count = dns_facts.record_count;
    }
    struct plan *plan = plan_world_make(verb, &facts);
    size_t flip = plan_find_step(plan, "flip.main");
    if (flip != SIZE_MAX) {
        plan_show_request(plan, flip,
                          "PATCH https://dns1.example.org/zones/example.org.\n{\"a\":1}");
    }
    guard_evaluate(world.model, &facts, plan, GUARD_ALL, alloc_heap(), &report);
    assert_int_equal(guard_exit_code(plan, &report), code);
    strbuf_init(&out, alloc_heap());
    plan_text(plan, &report, false, &out);
    compare(&out, name, "txt");
    assert_null(strstr(out.text, "$JS.API"));
    strbuf_reset(&out);
    if (plan->lack == NULL) {
        plan_text(plan, &report, true, &out);
        compare(&out, name, "verbose.txt");
    }
    strbuf_reset(&out);
    plan_json(plan, &report, &out);
    cJSON *tree = cJSON_Parse(out.text);
    assert_non_null(tree);
    assert_int_equal(cJSON_GetArraySize(cJSON_GetObjectItem(tree, "steps")), (int)plan->step_count);
    cJSON_Delete(tree);
    strbuf_put_char(&out, '\n');
    compare(&out, name, "json");
    strbuf_destroy(&out);
    guard_report_end(&report);
    plan_destroy(plan);
}

static void each_source_of_a_stream_is_named_and_claims_no_copy(void **state)
{
    (void)state;
    char key[] = "key";
    struct plan_tail_subject subjects[] = {{key, 2, 0, 0}, {key, 2, 2, 0}};
    const struct plan_tail tails[] = {{.name = "KV",
                                       .stream = "KV",
                                       .is_import = true,
                                       .is_continued = true,
                                       .messages = 2,
                                       .missing = 2,
                                       .subjects = subjects,
                                       .subject_count = 1},
                                      {.name = "KV",
                                       .stream = "FARSHORE_TAIL_KV",
                                       .messages = 2,
                                       .there = 2,
                                       .subjects = subjects + 1,
                                       .subject_count = 1,
                                       .recovery = {.awaits_import = true}},
                                      {.name = "JOBS",
                                       .stream = "JOBS",
                                       .is_import = true,
                                       .recovery = {.awaits_import = true, .missing = 3}}};
    struct strbuf out;
    strbuf_init(&out, alloc_heap());
    plan_tails_text(&(struct plan){.tails = tails, .tail_count = 3}, &out);
    assert_string_equal(out.text, "\nTO COPY FROM THE FILES OF KV: 2 of 2 messages\n"
                                  "SUBJECT  MESSAGES  ALREADY HANDLED\n"
                                  "key             2                0\n"
                                  "\nTO COPY FROM THE TAIL MIRROR OF KV: 0 of 2 messages; folders "
                                  "that were not read may have more\n"
                                  "SUBJECT  MESSAGES  COUNTED ABOVE OR HANDLED\n"
                                  "key             2                         2\n"
                                  "\nTO COPY FROM THE FOLDERS OF JOBS: no message was found; 3 or "
                                  "more messages are only in folders that were not read\n");
    strbuf_destroy(&out);
}

static void a_tail_is_printed_by_subject(void **state)
{
    (void)state;
    char first[] = "agentese.\"1\"", second[] = "agentese.2";
    struct plan_tail_subject subjects[] = {{first, 3000, 12, 0}, {second, 412, 0, 0}};
    const struct plan_tail tails[] = {{.account = "APP",
                                       .account_key = "AKEY",
                                       .name = "AGENTESE",
                                       .stream = "AGENTESE",
                                       .successor = "AGENTESE_MIRROR",
                                       .messages = 3419,
                                       .there = 12,
                                       .missing = 3402,
                                       .old = 5,
                                       .by_server = 1200,
                                       .others = 7,
                                       .subjects = subjects,
                                       .subject_count = 2},
                                      {.account = "APP",
                                       .account_key = "AKEY",
                                       .name = "JOBS",
                                       .stream = "JOBS",
                                       .successor = "JOBS_MIRROR",
                                       .why = "nobody answers"}};
    const struct plan plan = {.tails = tails, .tail_count = 2};
    struct strbuf out;
    struct json_out json = {.buf = &out};
    strbuf_init(&out, alloc_heap());
    plan_tails_text(&plan, &out);
    assert_string_equal(out.text,
                        "\nTO COPY FROM AGENTESE: 3,402 of 3,419 messages; 5 skipped (superseded "
                        "by newer messages on "
                        "their subjects); 1,200 skipped (generated by the old region's server)\n"
                        "SUBJECT       MESSAGES  ALREADY HANDLED\n"
                        "agentese.\"1\"     3,000               12\n"
                        "agentese.2         412                0\n"
                        "(others)             7                0\n"
                        "\nTO COPY FROM JOBS: unknown: nobody answers\n");
    strbuf_reset(&out);
    plan_tails_json(&plan, &json);
    assert_string_equal(
        out.text,
        "\"tails\":[{\"account\":\"APP\",\"account_key\":\"AKEY\",\"stream\":\"AGENTESE\","
        "\"successor\":\"AGENTESE_MIRROR\",\"lack\":null,"
        "\"messages\":3419,\"there\":12,\"missing\":3402,\"superseded\":5,\"expired\":0,"
        "\"conflicting\":0,"
        "\"imported\":false,\"lost_at_least\":0,\"unaccounted\":0,\"finished\":0,"
        "\"refused\":false,\"awaits_import\":false,\"by_server\":1200,"
        "\"others\":7,"
        "\"subjects\":[{\"subject\":\"agentese.\\\"1\\\"\",\"messages\":3000,\"there\":12},"
        "{\"subject\":\"agentese.2\",\"messages\":412,\"there\":0}]},"
        "{\"account\":\"APP\",\"account_key\":\"AKEY\",\"stream\":\"JOBS\",\"successor\":\"JOBS_"
        "MIRROR\",\"lack\":\"nobody answers\","
        "\"messages\":null,\"there\":null,\"missing\":null,\"superseded\":null,\"expired\":null,"
        "\"conflicting\":null,"
        "\"imported\":false,\"lost_at_least\":null,\"unaccounted\":null,\"finished\":null,"
        "\"refused\":false,\"awaits_import\":false,"
        "\"by_server\":null,\"others\":null,\"subjects\":[]}]");
    strbuf_destroy(&out);
}

static void a_failover_is_printed_with_every_request(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    plan_world_kill(false);
    prints(VERB_FAILOVER, "failover", 0);
    world_end(&world);
}

static void below_2_12_the_snapshot_is_there(void **state)
{
    (void)state;
    plan_world_begin("2.9.10", 7);
    plan_world_kill(false);
    prints(VERB_FAILOVER, "failover-2.9", 0);
    world_end(&world);
}

static void a_living_region_is_stopped(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    prints(VERB_FENCE, "stopped", 2);
    world_end(&world);
}

static void a_flip_shows_each_record_and_its_request(void **state)
{
    (void)state;
    dns_world_begin();
    dns_records[1].ttl_s = 3600;
    prints(VERB_FLIP, "flip", 1);
    world_end(&world);
}

static void who_sleeps_and_who_is_left_alone_is_said(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    struct event event = world_mirror("APP", "EVENTS_MIRROR", "EVENTS", 30 * NS_PER_S);
    world_post(&world, &event);
    prints(VERB_NUDGE, "nudge", 0);
    prints(VERB_LEADER, "leader", 0);
    world_end(&world);
}

static unsigned count_of(const char *text, const char *part)
{
    unsigned count = 0;
    for (text = strstr(text, part); text != NULL; text = strstr(text + 1, part)) {
        count++;
    }
    return count;
}

static void each_stream_is_listed_and_a_shared_remedy_is_printed_once(void **state)
{
    static struct guard_finding rows[301];
    const struct plan plan = {
        .strategy = &strategy_names_not_kept, .verb = VERB_FAILOVER, .from = "rg1", .to = "rg2"};
    const struct guard_report report = {.rows = rows, .count = 301, .worst = GUARD_WARN};
    struct strbuf out;
    (void)state;
    for (unsigned i = 0; i < 301; i++) {
        rows[i] = (struct guard_finding){.id = "G4",
                                         .title = "Data loss",
                                         .state = GUARD_WARN,
                                         .is_waivable = true,
                                         .reason = {i < 300 ? "no-mirror" : "partial", "APP", "X"},
                                         .text = i < 300 ? "no mirror" : "a partial mirror",
                                         .remedy = "Accept the loss."};
    }
    strbuf_init(&out, alloc_heap());
    plan_text(&plan, &report, true, &out);
    assert_int_equal(count_of(out.text, "  no mirror\n"), 300);
    assert_non_null(strstr(out.text, "\nWHAT TO DO\nWARN  Data loss: Accept the loss. (G4)\n"));
    assert_int_equal(count_of(out.text, "Accept the loss."), 1);
    strbuf_reset(&out);
    plan_text(&plan, &report, false, &out);
    assert_int_equal(count_of(out.text, "no mirror"), 1);
    assert_non_null(strstr(out.text, "WARN         Data loss: a partial mirror\n"));
    assert_null(strstr(out.text, "G4"));
    strbuf_destroy(&out);
}

static void only_the_verbose_text_grows_with_the_streams(void **state)
{
    static struct plan_stream streams[300];
    struct plan plan = {.strategy = &strategy_names_not_kept,
                        .verb = VERB_FAILOVER,
                        .from = "rg1",
                        .to = "rg2",
                        .streams = streams};
    const struct guard_report report = {0};
    struct strbuf few, many;
    (void)state;
    for (unsigned i = 0; i < 300; i++) {
        streams[i] = (struct plan_stream){
            .name = "UNSEEN", .origin = "UNSEEN", .naming.stays_down = "consumer a"};
    }
    strbuf_init(&few, alloc_heap());
    strbuf_init(&many, alloc_heap());
    plan.stream_count = 2;
    plan_text(&plan, &report, false, &few);
    plan.stream_count = 300;
    plan_text(&plan, &report, false, &many);
    assert_int_equal(count_of(many.text, "\n"), count_of(few.text, "\n"));
    plan_text(&plan, &report, true, &many);
    assert_int_equal(count_of(many.text, "\nUNSEEN "), 300);
    strbuf_destroy(&few);
    strbuf_destroy(&many);
}

static void what_cannot_be_planned_is_said(void **state)
{
    (void)state;
    world_begin(&world, 7);
    prints(VERB_PROMOTE, "none", 3);
    world_end(&world);
}

static void a_reconcile_that_leaves_folders_out_is_not_all_clear(void **state)
{
    (void)state;
    struct plan_stream streams[] = {
        {.name = "A", .is_relocated = true, .recovery = {.missing = 62, .awaits_import = true}},
        {.name = "B", .is_relocated = true, .recovery = {.awaits_import = true}},
        {.name = "C", .is_relocated = true, .recovery = {.reads_folders = true}}};
    struct plan_step step = {.id = "import.C", .kind = DO_COPY};
    for (size_t i = 0; i < 3; i++) {
        streams[i].loss.is_known = true;
    }
    const struct plan plan = {.strategy = &strategy_names_not_kept,
                              .verb = VERB_RECONCILE,
                              .from = "rg1",
                              .to = "rg2",
                              .streams = streams,
                              .stream_count = 3,
                              .steps = &step,
                              .step_count = 1};
    struct strbuf out;
    strbuf_init(&out, alloc_heap());
    plan_text(&plan, &(struct guard_report){0}, false, &out);
    assert_non_null(strstr(out.text, "; it LEAVES OUT the files that the gates set aside"));
    assert_non_null(strstr(out.text, "recover any stranded messages in 1 of 3 streams"));
    assert_non_null(strstr(out.text, "until it is imported: at least 62 messages"));
    assert_non_null(strstr(out.text, "with --import"));
    plan_text(&plan, &(struct guard_report){0}, true, &out);
    assert_non_null(strstr(out.text, "needs --import  at least 62"));
    assert_non_null(strstr(out.text, "needs --import      unknown"));
    assert_null(strstr(out.text, "tail mirror"));
    strbuf_destroy(&out);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_tail_is_printed_by_subject),
        cmocka_unit_test(each_source_of_a_stream_is_named_and_claims_no_copy),
        cmocka_unit_test(a_failover_is_printed_with_every_request),
        cmocka_unit_test(below_2_12_the_snapshot_is_there),
        cmocka_unit_test(a_living_region_is_stopped),
        cmocka_unit_test(a_flip_shows_each_record_and_its_request),
        cmocka_unit_test(who_sleeps_and_who_is_left_alone_is_said),
        cmocka_unit_test(each_stream_is_listed_and_a_shared_remedy_is_printed_once),
        cmocka_unit_test(only_the_verbose_text_grows_with_the_streams),
        cmocka_unit_test(a_reconcile_that_leaves_folders_out_is_not_all_clear),
        cmocka_unit_test(what_cannot_be_planned_is_said),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/*
 * test_status.c - the printed status of three situations, byte for byte, and its exit codes.
 *
 * FS_GOLDEN_UPDATE=1 writes the files anew; say in the commit what a reader now sees.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cjson/cJSON.h>

#include "farshore/base/duration.h"
#include "farshore/report/plain_lines.h"
#include "farshore/report/status.h"
#include "support/dns_names.h"
#include "support/report/world.h"

#define LAG_WARN_NS (3 * NS_PER_MINUTE)

static struct strbuf out;

static void compare(const char *name)
{
    char path[512];
    snprintf(path, sizeof(path), "%s/%s", FS_GOLDEN_DIR, name);
    assert_false(out.has_failed);
    if (getenv("FS_GOLDEN_UPDATE") != NULL) {
        FILE *file = fopen(path, "w");
        assert_non_null(file);
        fwrite(out.text, 1, out.length, file);
        fclose(file);
        return;
    }
    FILE *file = fopen(path, "r");
    if (file == NULL) {
        fail_msg("%s is missing; FS_GOLDEN_UPDATE=1 writes it", path);
        return;
    }
    char *text = calloc(1, 1 << 20);
    size_t length = fread(text, 1, (1 << 20) - 1, file);
    fclose(file);
    text[length] = '\0';
    if (strcmp(text, out.text) != 0) {
        print_error("%s differs; this is what is printed now:\n%s\n", name, out.text);
    }
    assert_string_equal(out.text, text);
    free(text);
}

static void put_json(const struct model *model)
{
    struct json_out json = json_out_object(&out);
    status_json(model, LAG_WARN_NS, NULL, &json);
    json_close(&json, '}');
}

static void check_all(const struct world *world, const char *name, enum status_exit code)
{
    char file[64];
    char why[256];
    assert_int_equal(status_evaluate(world->model, LAG_WARN_NS, why, sizeof(why)), code);
    strbuf_init(&out, alloc_heap());
    put_json(world->model);
    cJSON *tree = cJSON_Parse(out.text);
    assert_non_null(tree);
    cJSON_Delete(tree);
    strbuf_put_char(&out, '\n');
    snprintf(file, sizeof(file), "%s.json", name);
    compare(file);
    strbuf_reset(&out);
    status_text(world->model, LAG_WARN_NS, NULL, true, &out);
    snprintf(file, sizeof(file), "%s.txt", name);
    compare(file);
    strbuf_reset(&out);
    status_text(world->model, LAG_WARN_NS, NULL, false, &out);
    snprintf(file, sizeof(file), "%s-brief.txt", name);
    compare(file);
    strbuf_reset(&out);
    status_prometheus(world->model, LAG_WARN_NS, &out);
    snprintf(file, sizeof(file), "%s.prom", name);
    compare(file);
    strbuf_destroy(&out);
}

static void nothing_answers_is_unknown(void **state)
{
    (void)state;
    struct world world;
    world_begin(&world);
    check_all(&world, "empty", STATUS_UNKNOWN);
    world_end(&world);
}

static void all_is_well(void **state)
{
    (void)state;
    struct world world;
    world_begin(&world);
    world_run(&world, 10);
    check_all(&world, "well", STATUS_OK);
    world_end(&world);
}

static void a_congested_link_is_a_warning_and_its_state_stays_up(void **state)
{
    (void)state;
    struct world world;
    char why[256];
    world_begin(&world);
    world_run(&world, 10);
    world.stuck_bytes = 30000000;
    world_run(&world, 16);
    assert_int_equal(status_evaluate(world.model, LAG_WARN_NS, why, sizeof(why)), STATUS_WARNING);
    assert_non_null(strstr(why, "link rg1->rg2 CONGESTED"));
    strbuf_init(&out, alloc_heap());
    status_text(world.model, LAG_WARN_NS, NULL, false, &out);
    put_json(world.model);
    status_prometheus(world.model, LAG_WARN_NS, &out);
    assert_non_null(strstr(out.text, "rg1->rg2  CONGESTED"));
    assert_non_null(strstr(out.text, "\"from\":\"rg1\",\"to\":\"rg2\",\"state\":\"UP\""));
    assert_non_null(strstr(out.text, "\"backlog_ms\":15000,\"congested\":true"));
    assert_non_null(strstr(out.text, "farshore_link_congested{from=\"rg1\",to=\"rg2\"} 1\n"));
    assert_non_null(strstr(out.text, "farshore_link_state{from=\"rg1\",to=\"rg2\"} 1\n"));
    strbuf_destroy(&out);
    world_end(&world);
}

static void a_silent_region_is_a_warning_and_then_critical(void **state)
{
    (void)state;
    struct world world;
    char why[256];
    world_begin(&world);
    world_run(&world, 10);
    world.is_rg1_dead = true;
    world_run(&world, 4);
    assert_int_equal(status_evaluate(world.model, LAG_WARN_NS, why, sizeof(why)), STATUS_WARNING);
    world_run(&world, 16);
    check_all(&world, "down", STATUS_CRITICAL);
    world_end(&world);
}

static void links_that_a_living_region_does_not_tell_are_unknown(void **state)
{
    (void)state;
    struct world world;
    char why[256];
    world_begin(&world);
    world.has_no_links = true;
    world_run(&world, 10);
    assert_int_equal(status_evaluate(world.model, LAG_WARN_NS, why, sizeof(why)), STATUS_UNKNOWN);
    assert_string_equal(why, "link rg2->rg1 UNKNOWN");
    world_end(&world);
}

/* What has happened comes before what is not known. */
static void an_event_is_not_hidden_by_what_is_unknown(void **state)
{
    (void)state;
    struct world world;
    char why[256];
    world_begin(&world);
    world.has_no_links = true;
    world_run(&world, 10);
    world_put(&world, (struct event){.type = EVT_MIRROR,
                                     .u.mirror = {.server = "rg2-n2",
                                                  .cluster = "rg2",
                                                  .account = "APP",
                                                  .stream = "AGENTESE_MIRROR",
                                                  .origin = "AGENTESE",
                                                  .active_ns = 30 * NS_PER_S}});
    assert_int_equal(status_evaluate(world.model, LAG_WARN_NS, why, sizeof(why)), STATUS_WARNING);
    assert_string_equal(why, "mirror AGENTESE_MIRROR STALLED");
    world.is_rg1_dead = true;
    world_run(&world, 4);
    assert_int_equal(status_evaluate(world.model, LAG_WARN_NS, why, sizeof(why)), STATUS_WARNING);
    assert_string_equal(why, "region rg1 SUSPECT");
    world_end(&world);
}

static void a_long_name_keeps_its_end_and_shows_that_it_was_shortened(void **state)
{
    (void)state;
    struct world world;
    char why[256];
    world_begin(&world);
    world_run(&world, 10);
    world_put(&world,
              (struct event){.type = EVT_MIRROR,
                             .u.mirror = {.server = "rg2-n2",
                                          .cluster = "rg2",
                                          .account = "APP",
                                          .stream = "CUSTOMER_NOTIFICATION_DELIVERY_RECEIPTS_"
                                                    "EUROPE_WEST_PRODUCTION_V2_A_MIRROR",
                                          .origin = "AGENTESE",
                                          .active_ns = 30 * NS_PER_S}});
    (void)status_evaluate(world.model, LAG_WARN_NS, why, sizeof(why));
    assert_string_equal(
        why,
        "mirror CUSTOMER_NOTIFICA…DELIVERY_RECEIPTS_EUROPE_WEST_PRODUCTION_V2_A_MIRROR UNKNOWN");
    world_end(&world);
}

static void a_deleted_mirror_is_a_warning_as_long_as_it_is_shown(void **state)
{
    (void)state;
    struct world world;
    char why[256];
    world_begin(&world);
    world_run(&world, 10);
    world.is_mirror_deleted = true;
    world_run(&world, 5);
    assert_int_equal(status_evaluate(world.model, LAG_WARN_NS, why, sizeof(why)), STATUS_WARNING);
    assert_string_equal(why, "stream AGENTESE has no mirror in rg2");
    world_run(&world, 590);
    assert_int_equal(status_evaluate(world.model, LAG_WARN_NS, why, sizeof(why)), STATUS_WARNING);
    world_end(&world);
}

static void put_in_world(void *world, struct event event)
{
    world_put(world, event);
}

static void names_that_lead_users_astray_are_told(void **state)
{
    (void)state;
    struct world world;
    const struct dns_teller teller = {put_in_world, &world};
    char why[256];
    world_begin(&world);
    world_run(&world, 10);
    dns_configure(&teller, "api.example.org.");
    assert_int_equal(status_evaluate(world.model, LAG_WARN_NS, why, sizeof(why)), STATUS_UNKNOWN);
    dns_agree(&teller, "api.example.org.", DNS_OF_RG1, 60);
    assert_int_equal(status_evaluate(world.model, LAG_WARN_NS, why, sizeof(why)), STATUS_OK);
    dns_answer(&teller, "api.example.org.", DNS_ROLE_AUTH, DNS_NS1, DNS_OF_RG2, 60);
    assert_int_equal(status_evaluate(world.model, LAG_WARN_NS, why, sizeof(why)), STATUS_CRITICAL);
    assert_string_equal(why, "DNS api.example.org. points to rg2, which accepts no writes");
    dns_tell_all(&teller);
    check_all(&world, "dns", STATUS_CRITICAL);
    assert_int_equal(status_evaluate(world.model, LAG_WARN_NS, why, sizeof(why)), STATUS_CRITICAL);
    assert_string_equal(why, "DNS api.example.org. points to rg2, which accepts no writes");
    strbuf_init(&out, alloc_heap());
    plain_state_print(world.model, &out);
    assert_non_null(strstr(out.text, " =  dns ws.example.org. A PRIMARY: points to rg1, 2 of 2 "
                                     "name servers, 2 of 2 resolvers; the API has "));
    assert_non_null(strstr(out.text, " !! dns www.payments.eu.example.org. A EMPTY, 1 of 2 "));
    strbuf_destroy(&out);
    world_end(&world);
}

/* A wrong account is the cause; "region rg1 UNKNOWN" is only what follows from it. */
static void a_login_that_no_server_answers_is_the_cause_that_is_said(void **state)
{
    (void)state;
    struct world world;
    char why[256];
    struct strbuf text;
    world_begin(&world);
    world.login_fault = "no server answers its login: it is not of the system account";
    world_run(&world, 10);
    assert_int_equal(status_evaluate(world.model, LAG_WARN_NS, why, sizeof(why)), STATUS_UNKNOWN);
    assert_string_equal(
        why, "nats.view of rg1: no server answers its login: it is not of the system account");
    strbuf_init(&text, alloc_heap());
    status_text(world.model, LAG_WARN_NS, NULL, false, &text);
    assert_non_null(strstr(text.text, "next: fix nats.view of rg1"));
    assert_non_null(strstr(text.text, "my connection to rg2: up (no server answers its login"));
    assert_null(strstr(text.text, "no problems found"));
    strbuf_destroy(&text);
    world_end(&world);
}

static void what_was_lost_is_a_warning_and_said(void **state)
{
    (void)state;
    struct world world;
    char why[256];
    world_begin(&world);
    world_run(&world, 10);
    struct event drop = {.type = EVT_DROP,
                         .seq = world.seq + 1,
                         .mono_ns = world.mono_ns,
                         .at_ns = world.at_ns,
                         .u.drop = {.where = "thread bridge", .count = 3}};
    model_apply(world.model, &drop);
    assert_int_equal(status_evaluate(world.model, LAG_WARN_NS, why, sizeof(why)), STATUS_WARNING);
    assert_non_null(strstr(why, "overflow"));
    strbuf_init(&out, alloc_heap());
    status_text(world.model, LAG_WARN_NS, NULL, false, &out);
    assert_non_null(strstr(out.text, "3 events dropped"));
    strbuf_destroy(&out);
    world_end(&world);
}

static void only_what_is_wrong_has_rows_and_the_rest_is_counted(void **state)
{
    (void)state;
    struct world world;
    char subject[16];
    world_begin(&world);
    world_run(&world, 10);
    for (int i = 0; i < 40; i++) {
        (void)snprintf(subject, sizeof(subject), "%s.%d", i < 30 ? "good" : "bad", i);
        world_put(&world,
                  (struct event){.type = EVT_WRITE,
                                 .u.write = {.via = "rg1",
                                             .subject = subject,
                                             .result = i < 30 ? WRITE_TAKEN : WRITE_TIMEOUT}});
    }
    strbuf_init(&out, alloc_heap());
    status_text(world.model, LAG_WARN_NS, NULL, false, &out);
    assert_null(strstr(out.text, "good."));
    assert_non_null(strstr(out.text, "bad.37"));
    assert_non_null(strstr(out.text, "\nand 2 more like these\n"));
    assert_non_null(strstr(out.text, "30 write probes"));
    strbuf_destroy(&out);
    world_end(&world);
}

static void a_label_is_escaped_in_prometheus(void **state)
{
    (void)state;
    struct world world;
    world_begin(&world);
    strbuf_init(&out, alloc_heap());
    status_prometheus(world.model, LAG_WARN_NS, &out);
    assert_non_null(strstr(out.text, "config=\"prod \\\"east\\\"\""));
    strbuf_destroy(&out);
    world_end(&world);
}

static cJSON *json_of(const struct model *model)
{
    strbuf_init(&out, alloc_heap());
    put_json(model);
    cJSON *tree = cJSON_Parse(out.text);
    assert_non_null(tree);
    strbuf_destroy(&out);
    return tree;
}

static void the_same_subject_in_two_accounts_is_two_rows_and_two_series(void **state)
{
    struct world world;
    (void)state;
    world_begin(&world);
    world_run(&world, 3);
    for (int i = 0; i < 2; i++) {
        world_put(&world, (struct event){.type = EVT_WRITE,
                                         .u.write = {.via = "rg1",
                                                     .subject = "twice.x",
                                                     .result = WRITE_TAKEN,
                                                     .stream = "TWICE",
                                                     .account_key = i == 0 ? "ONE" : "TWO"}});
    }
    strbuf_init(&out, alloc_heap());
    status_text(world.model, LAG_WARN_NS, NULL, true, &out);
    status_prometheus(world.model, LAG_WARN_NS, &out);
    assert_non_null(strstr(out.text, "ONE/twice.x"));
    assert_non_null(strstr(out.text, "TWO/twice.x"));
    assert_non_null(strstr(out.text, "stream=\"TWICE\",account=\"TWO\"}"));
    strbuf_destroy(&out);
    world_end(&world);
}

static void assert_members(const cJSON *object, const char *const *names)
{
    for (size_t i = 0; names[i] != NULL; i++) {
        if (cJSON_GetObjectItemCaseSensitive(object, names[i]) == NULL) {
            fail_msg("%s is missing", names[i]);
        }
    }
}

static void every_documented_member_is_there(void **state)
{
    static const char *const top[] = {"own_link", "regions", "writes", "next", "loss", NULL};
    static const char *const region[] = {
        "witnesses",    "confidence",    "agree",     "of",    "dissent", "change",
        "hold_left_ms", "clear_left_ms", "silent_ms", "fence", NULL};
    static const char *const next[] = {"step",    "region",   "text", "cost",
                                       "left_ms", "severity", NULL};
    static const char *const loss[] = {"mirrors",       "unknown",       "low",    "high",
                                       "growing_per_s", "sample_age_ms", "rpo_ms", NULL};
    static const char *const meta[] = {"advice", "has_rescue", NULL};
    (void)state;
    struct world world;
    world_begin(&world);
    world_run(&world, 10);
    cJSON *tree = json_of(world.model);
    assert_members(tree, top);
    const cJSON *row;
    cJSON_ArrayForEach(row, cJSON_GetObjectItem(tree, "regions"))
    {
        assert_members(row, region);
    }
    assert_members(cJSON_GetObjectItem(tree, "next"), next);
    assert_members(cJSON_GetObjectItem(tree, "loss"), loss);
    assert_members(cJSON_GetObjectItem(tree, "meta"), meta);
    assert_true(
        cJSON_IsArray(cJSON_GetObjectItem(cJSON_GetObjectItem(tree, "own_link"), "controls")));
    cJSON_Delete(tree);
    world_end(&world);
}

static void a_witness_says_who_it_is_and_how_it_knows(void **state)
{
    static const char *const members[] = {"name", "class",       "says",    "age_ms", "detail",
                                          "id",   "life_age_ms", "dissent", NULL};
    (void)state;
    struct world world;
    world_begin(&world);
    world_run(&world, 10);
    world.is_rg1_dead = true;
    world_run(&world, 4);
    cJSON *tree = json_of(world.model);
    const cJSON *region = cJSON_GetArrayItem(cJSON_GetObjectItem(tree, "regions"), 0);
    const cJSON *row;
    size_t silent = 0;
    cJSON_ArrayForEach(row, cJSON_GetObjectItem(region, "witnesses"))
    {
        assert_members(row, members);
        silent += strcmp(cJSON_GetObjectItem(row, "says")->valuestring, "SILENT") == 0;
    }
    assert_true(silent >= 3);
    row = cJSON_GetArrayItem(cJSON_GetObjectItem(region, "witnesses"), 0);
    assert_string_equal(cJSON_GetObjectItem(row, "name")->valuestring, "connection rg1");
    assert_string_equal(cJSON_GetObjectItem(row, "class")->valuestring, "A");
    cJSON_Delete(tree);
    world_end(&world);
}

/* All lines that are due, each ended by a line feed. */
static void say_all(struct plain_verdict *said, const struct model *model, char *text, size_t bytes)
{
    enum severity severity;
    char line[PLAIN_LINE_BYTES];
    text[0] = '\0';
    while (plain_verdict_next(said, model, &severity, line)) {
        size_t used = strlen(text);
        snprintf(text + used, bytes - used, "%s\n", line);
    }
}

static void plain_says_each_verdict_once_and_who_agrees(void **state)
{
    (void)state;
    struct world world;
    struct plain_verdict said = {.has_begun = false};
    static char text[8192];
    world_begin(&world);
    world_run(&world, 10);
    say_all(&said, world.model, text, sizeof(text));
    assert_non_null(strstr(text, "my connection OK: "));
    assert_non_null(strstr(text, "verdict rg1 UNKNOWN -> OK: confidence "));
    say_all(&said, world.model, text, sizeof(text));
    assert_string_equal(text, "");
    world.is_rg1_dead = true;
    world_run(&world, 4);
    say_all(&said, world.model, text, sizeof(text));
    assert_non_null(strstr(text, " -> SUSPECT: confidence "));
    assert_non_null(strstr(text, " signals agree"));
    world_run(&world, 2);
    say_all(&said, world.model, text, sizeof(text));
    assert_null(strstr(text, "verdict"));
    world_end(&world);
}

static void a_stream_beside_its_mirror_is_named_in_every_format(void **state)
{
    (void)state;
    struct world world;
    world_begin(&world);
    world_run(&world, 10);
    world.is_name_kept = true;
    world_run(&world, 10);
    check_all(&world, "alarms", STATUS_WARNING);
    world_end(&world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(nothing_answers_is_unknown),
        cmocka_unit_test(all_is_well),
        cmocka_unit_test(a_congested_link_is_a_warning_and_its_state_stays_up),
        cmocka_unit_test(a_silent_region_is_a_warning_and_then_critical),
        cmocka_unit_test(links_that_a_living_region_does_not_tell_are_unknown),
        cmocka_unit_test(an_event_is_not_hidden_by_what_is_unknown),
        cmocka_unit_test(a_long_name_keeps_its_end_and_shows_that_it_was_shortened),
        cmocka_unit_test(a_deleted_mirror_is_a_warning_as_long_as_it_is_shown),
        cmocka_unit_test(names_that_lead_users_astray_are_told),
        cmocka_unit_test(a_login_that_no_server_answers_is_the_cause_that_is_said),
        cmocka_unit_test(what_was_lost_is_a_warning_and_said),
        cmocka_unit_test(only_what_is_wrong_has_rows_and_the_rest_is_counted),
        cmocka_unit_test(a_label_is_escaped_in_prometheus),
        cmocka_unit_test(the_same_subject_in_two_accounts_is_two_rows_and_two_series),
        cmocka_unit_test(every_documented_member_is_there),
        cmocka_unit_test(a_witness_says_who_it_is_and_how_it_knows),
        cmocka_unit_test(plain_says_each_verdict_once_and_who_agrees),
        cmocka_unit_test(a_stream_beside_its_mirror_is_named_in_every_format),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/*
 * test_guard_dns.c - when users may be led to a region, and when a failover leaves its records alone.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "core/model/model_impl.h"
#include "farshore/base/text.h"
#include "farshore/core/guards/guard.h"
#include "support/core/dns_world.h"
#include "support/dns_names.h"

static struct guard_report report;
static struct plan *plan;

static int end(void **state)
{
    guard_report_end(&report);
    plan_destroy(plan);
    plan = NULL;
    return plan_world_end(state);
}

static void judge_at(enum plan_verb verb, const char *to, const char *step)
{
    const struct plan_request request = {.verb = verb, .to = to};
    guard_report_end(&report);
    plan_destroy(plan);
    plan = plan_make(world.model, &dns_facts, &request, alloc_heap());
    assert_non_null(plan);
    assert_null(plan->lack);
    guard_evaluate(world.model, &dns_facts, plan,
                   step != NULL ? plan_find_step(plan, step) : GUARD_ALL, alloc_heap(), &report);
    assert_false(report.has_failed);
}

static const struct guard_finding *find(const char *id)
{
    for (uint32_t i = 0; i < report.count; i++) {
        if (strcmp(report.rows[i].id, id) == 0) {
            return &report.rows[i];
        }
    }
    return NULL;
}

static bool is_waivable(const char *id)
{
    const struct guard_finding *row = find(id);
    return row != NULL && row->is_waivable;
}

static void assert_result(const char *id, const char *result, const char *part)
{
    for (uint32_t i = 0; i < report.count; i++) {
        const struct guard_finding *row = &report.rows[i];
        if (strcmp(row->id, id) == 0 && text_equal(guard_result_name(row), result) &&
            strstr(row->text, part) != NULL) {
            return;
        }
    }
    fail_msg("%s has no %s with \"%s\"", id, result, part);
}

static void says(const char *id, enum guard_state state, const char *part)
{
    assert_result(id, name_of(&names_guard_state, state), part);
}

static void users_follow_the_writes(void **state)
{
    (void)state;
    dns_world_begin();
    judge_at(VERB_FLIP, "rg2", NULL);
    assert_result("G18", "NOT CHECKED", "external-dns may own api.example.org. and 1 more");
    says("G29", GUARD_GO, "2 streams in rg2 must pass a write probe before DNS changes");
    says("G30", GUARD_GO,
         "2 DNS records change; main is not known to update conditionally, so each record is read "
         "again just "
         "before its change");
    says("G31", GUARD_GO, "www.example.org.: resolvers may cache the old address for 60.0s");
    assert_result("G32", "NOT CHECKED", "2 records have no probe");
}

static void put_event(void *to, struct event event)
{
    world_post(to, &event);
}

static void an_unreported_ttl_is_taken_from_the_servers(void **state)
{
    (void)state;
    dns_world_begin();
    dns_records[0].ttl_s = -1;
    judge_at(VERB_FLIP, "rg2", NULL);
    assert_result("G31", "NOT CHECKED", "api.example.org.: neither main nor an authoritative");
    const struct dns_teller teller = {put_event, &world};
    dns_configure(&teller, "api.example.org.");
    dns_agree(&teller, "api.example.org.", DNS_OF_RG1, 300);
    judge_at(VERB_FLIP, "rg2", NULL);
    says("G31", GUARD_WARN, "api.example.org.: resolvers may cache the old address for 5m");
}

/* Never waivable: they would write into nothing. */
static void nobody_is_led_where_no_stream_takes_writes(void **state)
{
    (void)state;
    dns_world_begin_mirrored();
    judge_at(VERB_FLIP, "rg2", NULL);
    says("G29", GUARD_STOP, "AGENTESE_MIRROR does not accept writes in rg2: it is a mirror there");
    assert_false(is_waivable("G29"));
    judge_at(VERB_FLIP, "rg2", "flip.main");
    says("G29", GUARD_STOP, "does not accept writes");
    plan_world_config("AGENTESE", "rg1-n1", NULL, "_FENCED.AGENTESE.>", PLAN_FENCED);
    static const char *const away[] = {"198.51.100.10"};
    dns_records[0].values = away;
    judge_at(VERB_FLIP, "rg1", NULL);
    says("G29", GUARD_STOP, "AGENTESE does not accept writes in rg1: it is fenced");
}

static void a_failover_promotes_them_first(void **state)
{
    (void)state;
    dns_world_begin_mirrored();
    plan_world_kill(false);
    judge_at(VERB_FAILOVER, NULL, NULL);
    says("G29", GUARD_GO, "2 streams in rg2");
    judge_at(VERB_FAILOVER, NULL, "flip.main");
    says("G29", GUARD_GO, "2 streams in rg2"); /* the step before has seen them take writes */
}

/* A region that came back has nothing that wants writes, until the plan has moved the streams there. */
static void a_failback_brings_them_home_first(void **state)
{
    (void)state;
    dns_world_begin();
    static const char *const away[] = {"198.51.100.10"};
    static const struct plan_original heirs[] = {
        {"APP", "AGENTESE_MIRROR", "{\"name\":\"AGENTESE_MIRROR\",\"subjects\":[\"agentese.>\"]}",
         NULL},
        {"APP", "EVENTS_MIRROR", "{\"name\":\"EVENTS_MIRROR\",\"subjects\":[\"events.*\"]}", NULL}};
    dns_records[0].values = away;
    dns_facts.configs = heirs;
    dns_facts.config_count = 2;
    for (uint32_t i = 0; i < world.model->stream_count; i++) {
        struct stream_row *row = &world.model->streams[i];
        row->wants_probe = row->wants_probe && strstr(row->stream, "_MIRROR") != NULL;
    }
    dns_facts.last_run =
        (struct plan_last_run){.run = "R1", .from = "rg1", .to = "rg2", .age_ns = 600 * NS_PER_S};
    judge_at(VERB_FAILBACK, NULL, NULL);
    says("G29", GUARD_GO, "2 streams in rg1");
    says("G13", GUARD_GO, "R1 finished"); /* the way home is no ping-pong */
}

/* The provider's API may die with the region: its streams are promoted all the same. */
static void a_silent_provider_stops_a_flip_and_no_failover(void **state)
{
    (void)state;
    dns_world_begin();
    dns_records[1].why = "main does not answer";
    judge_at(VERB_FLIP, "rg2", NULL);
    says("G30", GUARD_STOP, "www.example.org.: cannot read the record: main does not answer");
    assert_false(is_waivable("G30"));
    (void)plan_world_end(NULL);
    dns_world_begin_mirrored();
    dns_records[0].why = dns_records[1].why = "main does not answer";
    plan_world_kill(false);
    judge_at(VERB_FAILOVER, NULL, NULL);
    says("G30", GUARD_WARN, "api.example.org.: cannot read the record: main does not answer");
    says("G30", GUARD_WARN, "www.example.org.: cannot read the record: main does not answer");
    assert_true(is_waivable("G30"));
    assert_null(find("G29")); /* nobody is led anywhere */
}

static void long_ttls_and_steered_records_are_said(void **state)
{
    (void)state;
    dns_world_begin();
    dns_records[0].ttl_s = 3600;
    dns_records[0].how = "pool";
    judge_at(VERB_FLIP, "rg2", NULL);
    says("G31", GUARD_WARN,
         "api.example.org.: resolvers may cache the old address for 1h00m; a lower TTL only helps");
    says("G18", GUARD_WARN, "api.example.org.: health checks of main also control this record");
    static const char *const alias[] = {"alias:Z1/rg1.example.net."};
    dns_records[0].values = alias;
    dns_records[0].ttl_s = 0;
    dns_records[1].ttl_s = 0;
    judge_at(VERB_FLIP, "rg2", NULL);
    assert_result("G31", "NOT CHECKED", "api.example.org. is an alias");
}

/* Who leads users to a region that its provider takes for dead leads nobody there. */
static void health_checks_are_heard_before(void **state)
{
    static const struct plan_warning untold[] = {{.text = ""}, {.text = "not told: refused"}};
    static const struct plan_warning unwell[] = {
        {.text = ""}, {.is_unwell = true, .text = "its check says unhealthy"}};
    (void)state;
    dns_world_begin();
    dns_records[0].how = "weighted";
    dns_records[0].doubts = untold;
    judge_at(VERB_FLIP, "rg2", NULL);
    assert_result("G18", "NOT CHECKED", "api.example.org.: not told: refused");
    dns_records[0].how = "pinned"; /* to release it towards the standby leaves it unprotected */
    judge_at(VERB_FLIP, "rg2", NULL);
    says("G18", GUARD_WARN,
         "also control this record and may revert the change; not told: refused");
    dns_records[1].how = "weighted";
    dns_records[1].doubts = unwell;
    judge_at(VERB_FLIP, "rg2", NULL);
    says("G18", GUARD_WARN, "www.example.org.: its check says unhealthy");
    says("G18", GUARD_WARN, "api.example.org.: health checks of main also control this record");
    assert_true(is_waivable("G18"));
}

static void a_pair_that_is_pinned_cannot_be_reverted_by_health_checks(void **state)
{
    (void)state;
    dns_world_begin();
    dns_records[0].how = "failover";
    judge_at(VERB_FLIP, "rg2", NULL);
    says("G18", GUARD_GO, "api.example.org.: the flip pins the failover pair");
    dns_records[0].switch_id = "c1"; /* its SECONDARY has a health check */
    judge_at(VERB_FLIP, "rg2", NULL);
    says("G18", GUARD_WARN, "health checks of main also control this record");
}

static void look_up_owner(const char *name, const char *type, const char *txt_name)
{
    world_post(&world, &(struct event){
                           .type = EVT_DNS_OWNER,
                           .u.dns_owner = {name, type, txt_name, "prod-rg1", "ingress/shop/api"}});
}

static void a_record_that_external_dns_owns_is_a_warning(void **state)
{
    (void)state;
    dns_world_begin();
    look_up_owner("api.example.org.", "A", NULL);
    judge_at(VERB_FLIP, "rg2", NULL);
    assert_result("G18", "NOT CHECKED", "external-dns may own www.example.org.: ");
    look_up_owner("www.example.org.", "CNAME", NULL);
    judge_at(VERB_FLIP, "rg2", NULL);
    assert_result("G18", "GO", "no external-dns TXT record claims them");
    look_up_owner("api.example.org.", "A", "a-api.example.org.");
    judge_at(VERB_FLIP, "rg2", NULL);
    says("G18", GUARD_WARN, "(owner prod-rg1, ingress/shop/api, TXT a-api.example.org.)");
    assert_non_null(strstr(find("G18")->remedy, "scale deployment external-dns --replicas=0"));
    assert_non_null(strstr(find("G18")->remedy, "--waive G18."));
    assert_true(is_waivable("G18"));
    dns_records[0].is_private = true; /* the TXT record was that of a public zone */
    judge_at(VERB_FLIP, "rg2", NULL);
    assert_result("G18", "NOT CHECKED", "external-dns may own api.example.org.: ");
}

static void probe(enum probe_result result, const char *detail)
{
    struct event config = {.type = EVT_PROBE_CONFIG,
                           .u.probe_config = {.region = "rg2",
                                              .name = "api",
                                              .kind = PROBE_HTTP,
                                              .target = "https://api.example.org/healthz",
                                              .pin = "198.51.100.10",
                                              .interval_ns = NS_PER_S}};
    struct event told = {
        .type = EVT_PROBE,
        .u.probe = {.region = "rg2", .name = "api", .result = result, .detail = detail}};
    world_post(&world, &config);
    world_post(&world, &told);
}

static void the_region_is_asked_by_its_public_name_before(void **state)
{
    (void)state;
    dns_world_begin();
    probe(PROBE_HTTP5XX, "503");
    judge_at(VERB_FLIP, "rg2", NULL);
    says("G32", GUARD_WARN, "api.example.org. at 198.51.100.10: ");
    probe(PROBE_OK, NULL);
    judge_at(VERB_FLIP, "rg2", "flip.main");
    says("G32", GUARD_GO, "1 public name responds at a pinned address of rg2");
    assert_result("G32", "NOT CHECKED", "1 record has no probe");
}

static void where_no_record_is_configured_nothing_is_said(void **state)
{
    (void)state;
    dns_world_begin_mirrored();
    dns_facts.record_count = 0;
    plan_world_kill(false);
    judge_at(VERB_FAILOVER, NULL, NULL);
    assert_null(find("G18"));
    assert_null(find("G29"));
    assert_null(find("G30"));
    assert_null(find("G31"));
    assert_null(find("G32"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(users_follow_the_writes, end),
        cmocka_unit_test_teardown(an_unreported_ttl_is_taken_from_the_servers, end),
        cmocka_unit_test_teardown(nobody_is_led_where_no_stream_takes_writes, end),
        cmocka_unit_test_teardown(a_failback_brings_them_home_first, end),
        cmocka_unit_test_teardown(a_pair_that_is_pinned_cannot_be_reverted_by_health_checks, end),
        cmocka_unit_test_teardown(a_failover_promotes_them_first, end),
        cmocka_unit_test_teardown(a_silent_provider_stops_a_flip_and_no_failover, end),
        cmocka_unit_test_teardown(long_ttls_and_steered_records_are_said, end),
        cmocka_unit_test_teardown(health_checks_are_heard_before, end),
        cmocka_unit_test_teardown(a_record_that_external_dns_owns_is_a_warning, end),
        cmocka_unit_test_teardown(the_region_is_asked_by_its_public_name_before, end),
        cmocka_unit_test_teardown(where_no_record_is_configured_nothing_is_said, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

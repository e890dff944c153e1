/*
 * test_large_screens.c - the main screen, each page and each form, with 200 streams and long names.
 *
 * The tests follow one incident, and so depend on their order. With FS_GOLDEN_COLOUR=FOLDER, each
 * screen is also written there with its colours, for `cat` in a terminal of its size.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "console/forms/forms_impl.h"
#include "console/forms/plan_job.h"
#include "farshore/config/config.h"
#include "farshore/core/formats/connections.h"
#include "farshore/ui/connections.h"
#include "support/core/large_survey.h"
#include "support/ui/colour.h"
#include "support/ui/frame.h"
#include "support/ui/golden.h"
#include "ui/screen/ui_impl.h"

#define PHRASE_MOST 80

static struct large_world *world;
static struct plan *failover;
static struct connections connections;
static struct ui_check check; /* with a report, its page is open */
static bool is_wall;

/* The arming form reads these two of the session. */
struct model *__wrap_session_model(struct session *session);
bool __wrap_session_keeps_record(struct session *session, const char *why, size_t why_bytes);

struct model *__wrap_session_model(struct session *session)
{
    (void)session;
    return world->model;
}

bool __wrap_session_keeps_record(struct session *session, const char *why, size_t why_bytes)
{
    (void)session, (void)why, (void)why_bytes;
    return true;
}

/* The screen after these keys, at each size. `shown` is the open form, or NULL. */
static void shoot(const char *name, const char *keys, const struct ui_form *shown)
{
    static const int sizes[][2] = {{80, 24}, {120, 36}, {200, 55}};

    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
        struct ui *ui = NULL;
        struct strbuf text;
        char file[128];

        assert_int_equal(ui_create(&(struct ui_options){.is_wall = is_wall}, &ui, NULL), ST_OK);
        ui_resize(ui, sizes[i][0], sizes[i][1]);
        ui_set_top(ui, &(struct ui_top){.mode = "LIVE", .is_writable = world->facts.is_armed});
        ui_set_connections(ui, &connections);
        if (check.report != NULL) {
            ui_set_check(ui, &check);
            ui_open_check(ui);
        }
        (void)ui_draw(ui, world->model);
        for (const char *key = keys; *key != '\0'; key++) {
            ui_input_bytes(ui, world->model, key, 1);
            (void)ui_draw(ui, world->model);
        }
        if (shown != NULL) {
            ui_open_form(ui, shown, "");
            (void)ui_draw(ui, world->model);
        }
        frame_check(&ui->grid);
        (void)snprintf(file, sizeof(file), "%s-%dx%d", name, sizes[i][0], sizes[i][1]);
        colour_write(ui, file);
        strbuf_init(&text, alloc_heap());
        ui_dump(ui, &text);
        golden_compare(file, &text);
        strbuf_destroy(&text);
        ui_destroy(ui);
    }
}

static void shoot_wall(const char *name)
{
    is_wall = true;
    shoot(name, "", NULL);
    is_wall = false;
}

/* As the console's worker makes the form. The result is valid until the next call; the caller frees its plan. */
static struct plan_job *make_form(enum plan_verb verb)
{
    static const struct tail_progress progress;
    static struct plan_job job;

    job = (struct plan_job){.model = world->model,
                            .request = large_request(verb),
                            .facts = *large_facts(world),
                            .progress = &progress};
    strbuf_init(&job.reasons, alloc_heap());
    strbuf_init(&job.risks, alloc_heap());
    plan_job_run(&job);
    strbuf_destroy(&job.reasons);
    strbuf_destroy(&job.risks);
    assert_non_null(job.plan);
    for (size_t page = 0; page < PLAN_PAGES; page++) {
        job.pages[page].left_ns = -1;
        assert_true(strlen(job.pages[page].wanted) <= PHRASE_MOST);
    }
    return &job;
}

static void shoot_plan(const char *name, enum plan_verb verb)
{
    struct plan_job *job = make_form(verb);
    shoot(name, "", &job->pages[PLAN_PAGE_SUMMARY]);
    plan_destroy(job->plan);
}

static void shoot_run(const char *name, bool lists_steps)
{
    static struct ui_form form;
    struct run_view run;
    assert_true(run_form(world->model, RUN_HERE, lists_steps, &form));
    assert_true(view_run(world->model, RUN_HERE, &run));
    run_form_choices(&run, "", run.state == ACT_RUNNING, false, &form);
    shoot(name, "", &form);
}

static void list_connections(void)
{
    connections.state = CONNECTIONS_POLLING;
    for (connections.count = 0; connections.count < 30; connections.count++) {
        const size_t number = connections.count;
        const int64_t per_s = 90 - 3 * (int64_t)number;
        const struct large_consumer *consumer = &world->consumers[2 * number];
        struct connection *row = &connections.rows[number];

        *row = (struct connection){.region = LARGE_PRIMARY,
                                   .language = "go",
                                   .version = "1.47.0",
                                   .id = 100 + number,
                                   .port = 40000 + (int64_t)number,
                                   .rtt_ns = 400000,
                                   .subscriptions = 3,
                                   .per_s = {per_s, per_s, 420 * per_s, 420 * per_s}};
        (void)snprintf(row->server, sizeof(row->server), "nats-prod-" LARGE_PRIMARY "-%zu",
                       number % 3);
        (void)snprintf(row->account, sizeof(row->account), "%s", consumer->stream->account);
        (void)snprintf(row->name, sizeof(row->name), "%s-7d9f8c6b5-%05zx", consumer->name,
                       0x4f2a1 + 977 * number);
        (void)snprintf(row->ip, sizeof(row->ip), "10.0.1.%zu", 10 + number);
    }
}

static void the_healthy_deployment_has_its_screens(void **state)
{
    (void)state;
    list_connections();
    shoot("main-healthy", "", NULL);
    shoot_wall("wallboard-stalled");
    shoot("main-filtered", "/settlement nl\r", NULL);
    shoot("page-evidence", "e", NULL);
    shoot("page-links", "l", NULL);
    shoot("page-dns", "d", NULL);
    shoot("page-kubernetes", "K", NULL);
    shoot("page-streams", "S", NULL);
    shoot("page-consumers", "C", NULL);
    shoot("page-consumer", "C\r", NULL);
    shoot("page-raft", "R", NULL);
    shoot("page-connections", "N", NULL);
    shoot("page-help", "?", NULL);
}

static void the_checks_have_a_page(void **state)
{
    struct ready_facts facts;
    struct ready_report report;
    (void)state;

    large_survey(world, &facts, &report);
    check.report = &report;
    shoot("page-check", "", NULL);
    check.report = NULL;
    ready_report_end(&report);
    ready_facts_end(&facts);
}

static void arming_has_a_form(void **state)
{
    static const char text[] =
        "version: 1\n"
        "nats: {operator: {sys: {creds_file: /etc/farshore/operator-sys.creds}, app: ["
        "{creds_file: /etc/farshore/customer-platform-prod.creds},"
        "{creds_file: /etc/farshore/payments-prod.creds},"
        "{creds_file: /etc/farshore/logistics-prod.creds}]}}\n"
        "regions:\n"
        "- {name: " LARGE_PRIMARY ", role: primary, nats: {urls: ['tls://a.example.org']}}\n"
        "- {name: " LARGE_STANDBY ", role: standby, nats: {urls: ['tls://b.example.org']}}\n"
        "- {name: " LARGE_ARBITER ", role: arbiter, nats: {urls: ['tls://c.example.org']}}\n";
    static struct config_problems problems;
    static struct config config;
    static struct forms forms = {.host.config = &config};
    (void)state;

    assert_int_equal(config_parse(text, strlen(text), &config, &problems), ST_OK);
    assert_int_equal(unsetenv("SUDO_USER"), 0);
    forms.next = action_by_name("failover");
    arm_fill(&forms);
    shoot("form-arm", "", &forms.shown);
    config_destroy(&config);
}

static void the_verbs_of_a_healthy_day_have_forms(void **state)
{
    (void)state;
    shoot_plan("form-switchover", VERB_SWITCHOVER);
    shoot_plan("form-nudge", VERB_NUDGE);
    shoot_plan("form-leader", VERB_LEADER);
    shoot_plan("form-failover-blocked", VERB_FAILOVER);
}

static void expect_at_every_width(const char *wanted)
{
    struct ui *ui = NULL;

    assert_int_equal(ui_create(&(struct ui_options){.has_one_model = true}, &ui, NULL), ST_OK);
    for (int cols = 80; cols <= 130; cols++) {
        struct strbuf text;
        ui_resize(ui, cols, 24);
        (void)ui_draw(ui, world->model);
        strbuf_init(&text, alloc_heap());
        ui_dump(ui, &text);
        if (strstr(text.text, wanted) == NULL) {
            fail_msg("%d columns lack \"%s\"", cols, wanted);
        }
        strbuf_destroy(&text);
    }
    ui_destroy(ui);
}

static void the_outage_has_its_screens(void **state)
{
    (void)state;
    large_kill(world);
    expect_at_every_width("AT RISK");
    shoot("main-dead", "", NULL);
    shoot("page-evidence-dead", "e", NULL);
    shoot("page-streams-dead", "S", NULL);
    shoot("page-consumers-dead", "C", NULL);
    shoot("page-log", "L", NULL);
    shoot_wall("wallboard-dead");
}

static void the_verbs_of_an_outage_have_forms(void **state)
{
    (void)state;
    shoot_plan("form-fence", VERB_FENCE);
    shoot_plan("form-promote", VERB_PROMOTE);
    shoot_plan("form-flip", VERB_FLIP);
    shoot_plan("form-unfence", VERB_UNFENCE);
    shoot_plan("form-rescue", VERB_RESCUE);
    shoot_plan("form-offline", VERB_OFFLINE);
    shoot_plan("form-scale-without-kubernetes", VERB_SCALE);
    const struct plan_job *job = make_form(VERB_FAILOVER);
    failover = job->plan;
    shoot("form-failover", "", &job->pages[PLAN_PAGE_SUMMARY]);
    shoot("form-failover-checks", "", &job->pages[PLAN_PAGE_CHECKS]);
    shoot("form-failover-steps", "", &job->pages[PLAN_PAGE_STEPS]);
}

static void the_run_has_its_screens(void **state)
{
    (void)state;
    size_t middle =
        plan_find_step(failover, "drain.PAYMENTS_PROD/payments-fraud-screening-audit-de-v1_MIRROR");
    assert_in_range(middle, 1, failover->step_count);
    large_run_until(world, failover, (uint32_t)middle);
    shoot("main-running", "", NULL);
    shoot_wall("wallboard-running");
    shoot("page-streams-running", "S", NULL);
    shoot_run("form-run", false);
    shoot_run("form-run-steps", true);
}

static void the_failed_over_deployment_has_its_screens(void **state)
{
    (void)state;
    large_run_until(world, failover, failover->step_count);
    large_pass(world, 15);
    shoot_run("form-run-done", false);
    shoot("main-failed-over", "", NULL);
    shoot_wall("wallboard-failed-over");
    shoot("page-applications", "a", NULL);
    shoot("page-return", ":return\r", NULL);
    shoot_plan("form-retire", VERB_RETIRE);
    shoot_plan("form-failback-blocked", VERB_FAILBACK);
}

static void the_returned_region_has_its_screens(void **state)
{
    (void)state;
    large_return(world);
    shoot("main-returned", "", NULL);
    shoot_plan("form-reconcile", VERB_RECONCILE);
    shoot_plan("form-demote", VERB_DEMOTE);
    shoot_plan("form-failback", VERB_FAILBACK);
}

/* A second incident, whose failover stops before the streams take their names back. */
static void a_stopped_run_has_its_forms(void **state)
{
    static struct ui_form form;
    struct run_view run;
    (void)state;

    plan_destroy(failover);
    large_end(world);
    world = large_begin();
    large_kill(world);
    const struct plan_job *job = make_form(VERB_FAILOVER);
    failover = job->plan;
    uint32_t first = 0;
    while (!step_kind_has(failover->steps[first].kind, STEP_DELETES_ORIGIN)) {
        first++;
    }
    large_run_until(world, failover, first);
    large_stop_run(world, job->pages[PLAN_PAGE_SUMMARY].wanted);
    shoot_run("form-run-stopped", false);
    assert_true(run_form(world->model, RUN_HERE, false, &form));
    assert_true(view_run(world->model, RUN_HERE, &run));
    run_form_confirm(&run, RUN_KEY_CONTINUE, "", &form);
    assert_in_range(strlen(form.wanted), 1, PHRASE_MOST);
    shoot("form-run-continue", "", &form);
    shoot_plan("form-reclaim", VERB_RECLAIM);
}

static int begin(void **state)
{
    (void)state;
    world = large_begin();
    return 0;
}

static int end(void **state)
{
    (void)state;
    plan_destroy(failover);
    large_end(world);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_healthy_deployment_has_its_screens),
        cmocka_unit_test(the_checks_have_a_page),
        cmocka_unit_test(arming_has_a_form),
        cmocka_unit_test(the_verbs_of_a_healthy_day_have_forms),
        cmocka_unit_test(the_outage_has_its_screens),
        cmocka_unit_test(the_verbs_of_an_outage_have_forms),
        cmocka_unit_test(the_run_has_its_screens),
        cmocka_unit_test(the_failed_over_deployment_has_its_screens),
        cmocka_unit_test(the_returned_region_has_its_screens),
        cmocka_unit_test(a_stopped_run_has_its_forms),
    };
    return cmocka_run_group_tests(tests, begin, end);
}

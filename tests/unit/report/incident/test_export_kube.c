/*
 * test_export_kube.c - Kubernetes in the post-mortem, the JSON and CSV exports, `--plain` and a replay's comparison.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/report/plain_lines.h"
#include "replay/replay_difference.h"
#include "report/incident/export_csv.h"
#include "support/kube_pair.h"
#include "support/report/story.h"
#include "support/ui/golden.h"

static const struct recording_report report = {.verdict = RECORDING_INTACT};
static const struct export_source source = {.file = "incident.frec", .report = &report};

static struct logged story;
static struct kube_feed feed;
static struct strbuf out;

static void put(struct event event)
{
    world_put(&story.world, event);
}

static void run(int seconds)
{
    for (int i = 0; i < seconds; i++) {
        kube_feed_poll(&feed, "rg1", story.world.is_rg1_dead ? KUBE_API_UNREACHABLE : KUBE_API_OK);
        kube_feed_poll(&feed, "rg2", KUBE_API_OK);
        story_run(&story, 1);
    }
}

static void begin_story(void)
{
    story_begin(&story);
    feed = (struct kube_feed){.put = put, .at_ns = model_at_ns(story.world.model)};
    kube_feed_start(&feed);
    run(2);
}

static int start(void **state)
{
    (void)state;
    begin_story();
    strbuf_init(&out, alloc_heap());
    return 0;
}

static int stop(void **state)
{
    (void)state;
    strbuf_destroy(&out);
    story_end(&story);
    return 0;
}

static void kill_and_scale(void)
{
    story_kill(&story);
    run(20);
    kube_feed_workload(&feed, "rg2", "api", 3, 3, "shop/api:1.4.2");
    kube_feed_workload(&feed, "rg2", "worker", 4, 4, "shop/job:2.1");
    run(2);
}

static void expect(const char *part)
{
    if (strstr(out.text, part) == NULL) {
        fail_msg("\"%s\" is missing from:\n%s", part, out.text);
    }
}

static void an_incident_has_the_clusters_at_its_start_and_end(void **state)
{
    struct strbuf section;

    (void)state;
    kill_and_scale();
    story.has_review = false;
    review_end(&story.review, story.world.model);
    export_markdown(&source, &story.review, &out);
    const char *begin = strstr(out.text, "<details><summary>Kubernetes");
    assert_non_null(begin);
    strbuf_init(&section, alloc_heap());
    strbuf_put_bytes(&section, begin, (size_t)(strstr(begin, "\n</details>") - begin));
    golden_compare("kubernetes-section", &section);
    strbuf_destroy(&section);

    strbuf_reset(&out);
    export_json(&source, &story.review, &out);
    struct json_span json = json_span_text(out.text);
    struct json_list incidents = json_list(json, "incidents");
    assert_true(json_list_object(&incidents));
    assert_true(json_is_text(incidents.item, "kubernetes_begin.readiness", "NEEDS SCALE"));
    assert_true(json_is_text(incidents.item, "kubernetes_end.readiness", "READY"));
    struct json_list clusters = json_list(json, "kubernetes.clusters");
    assert_true(json_list_object(&clusters));
    assert_true(json_is_text(clusters.item, "region", "rg1"));
    assert_int_equal(json_u64(clusters.item, "nodes.of"), 3);
}

static void csv_marks_stale_counts_and_leaves_absent_ones_empty(void **state)
{
    (void)state;
    kill_and_scale();
    csv_sample(story.world.model, &out);
    expect(",kubernetes rg1,api,UNREACHABLE,ok\r\n");
    expect(",kubernetes rg1,pods_ready,9,stale\r\n");
    expect(",kubernetes rg2,pods_to_start,0,ok\r\n");
    expect(",kubernetes rg2,apps,,unknown\r\n");
    expect(",kubernetes rg2,readiness,READY,ok\r\n");
}

static void plain_prints_each_change_of_readiness_once(void **state)
{
    struct plain_lines lines = {0};

    (void)state;
    plain_lines_print(&lines, story.world.model, &out);
    expect("=  kubernetes standby rg2 NEEDS SCALE: 6 pods to start");
    plain_state_print(story.world.model, &out);
    expect("kubernetes rg1: 3/3 nodes");
    strbuf_reset(&out);
    run(2);
    plain_lines_print(&lines, story.world.model, &out);
    assert_null(strstr(out.text, "kubernetes"));
    kube_feed_delete(&feed, "rg2", KUBE_DEPLOYMENT, "web");
    run(2);
    plain_lines_print(&lines, story.world.model, &out);
    expect(".  kubernetes rg2: Deployment shop/web was deleted\n");
    expect("!! kubernetes standby rg2 NOT READY: 1 workload missing");
}

static void a_comparison_of_two_moments_lists_what_changed(void **state)
{
    static struct logged earlier;
    struct replay_list list = {0};

    (void)state;
    earlier = story;
    begin_story();
    kill_and_scale();
    replay_difference(earlier.world.model, story.world.model, &list);
    for (size_t i = 0; i < list.count; i++) {
        strbuf_printf(&out, "%s\n", list.lines[i].text);
    }
    expect("NEEDS SCALE -> READY\n");
    expect("-> 9/9 pods ready");
    assert_null(strstr(out.text, "rg2 Nodes"));
    replay_list_destroy(&list);
    story_end(&earlier);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(an_incident_has_the_clusters_at_its_start_and_end, start,
                                        stop),
        cmocka_unit_test_setup_teardown(csv_marks_stale_counts_and_leaves_absent_ones_empty, start,
                                        stop),
        cmocka_unit_test_setup_teardown(plain_prints_each_change_of_readiness_once, start, stop),
        cmocka_unit_test_setup_teardown(a_comparison_of_two_moments_lists_what_changed, start,
                                        stop),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

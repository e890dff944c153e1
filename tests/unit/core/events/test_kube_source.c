/*
 * test_kube_source.c - how lists and objects enter the model, its snapshots and a handover.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/core/events/event_codec.h"
#include "farshore/core/events/handover.h"
#include "farshore/core/events/snapshot.h"
#include "support/core/clusters_world.h"

static struct world world;

static int begin(void **state)
{
    (void)state;
    world_begin(&world, 7);
    clusters_begin(&world);
    return 0;
}

static int end(void **state)
{
    (void)state;
    world_end(&world);
    return 0;
}

static struct kube_list_view deployments(const struct world *of)
{
    return view_kube_list(of->model, view_kube_region(of->model, "rg1"), KUBE_DEPLOYMENT);
}

/* "api=3 web=2 " */
static const char *replicas_in_rg1(const struct world *of)
{
    static char text[256];
    const struct kube_ref *ref = NULL;
    size_t length = 0;
    text[0] = '\0';
    for (size_t at = 0; (ref = view_kube_next(of->model, view_kube_region(of->model, "rg1"),
                                              KUBE_DEPLOYMENT, &at)) != NULL;) {
        length += (size_t)snprintf(text + length, sizeof(text) - length, "%s=%d ", ref->name,
                                   (int)((const struct evt_kube_workload *)ref)->replicas);
    }
    return text;
}

static void objects_are_sorted_updated_and_removed(void **state)
{
    (void)state;
    clusters_deploy(&world, "rg1", "cache", 5, 5, "cache:1");
    clusters_deploy(&world, "rg1", "web", 4, 2, "web:1");
    POST(&world, EVT_KUBE_WORKLOAD, kube_workload, .ref = SHOP("rg1", KUBE_STATEFULSET, "api"));
    assert_string_equal(replicas_in_rg1(&world), "api=3 cache=5 web=4 ");
    POST(&world, EVT_KUBE_GONE, kube_gone, SHOP("rg1", KUBE_DEPLOYMENT, "api"));
    POST(&world, EVT_KUBE_GONE, kube_gone, SHOP("rg2", KUBE_DEPLOYMENT, "web"));
    assert_string_equal(replicas_in_rg1(&world), "cache=5 web=4 ");
    assert_non_null(view_kube_find(world.model, 0, KUBE_STATEFULSET, "shop", "api"));
}

static void an_unchanged_list_renews_its_objects_with_one_event(void **state)
{
    (void)state;
    world_pass(&world, 26 * NS_PER_S);
    world_tick(&world);
    assert_int_equal(deployments(&world).trust, TRUST_STALE);
    POST(&world, EVT_KUBE_LIST, kube_list, .region = "rg1", .kind = KUBE_DEPLOYMENT,
         .state = KUBE_LIST_OK, .age_ns = NS_PER_S);
    assert_int_equal(deployments(&world).trust, TRUST_OK);
    assert_int_equal(deployments(&world).age_ns, NS_PER_S);
    assert_string_equal(replicas_in_rg1(&world), "api=3 web=2 ");
}

static void a_failed_list_keeps_its_objects_and_their_age(void **state)
{
    (void)state;
    world_pass(&world, 2 * NS_PER_S);
    clusters_fail(&world, "rg1", KUBE_API_UNREACHABLE);
    assert_int_equal(deployments(&world).trust, TRUST_STALE);
    assert_int_equal(deployments(&world).age_ns, 2 * NS_PER_S);
    assert_string_equal(replicas_in_rg1(&world), "api=3 web=2 ");
    assert_true(world_has_change(&world, "rg1: Kubernetes API server does not respond"));
}

static void a_removed_crd_takes_its_objects_along(void **state)
{
    (void)state;
    clusters_poll(&world, "rg1", false);
    assert_null(view_kube_find(world.model, 0, KUBE_BACKUP, "velero", "b1"));
    assert_non_null(view_kube_find(world.model, 1, KUBE_BACKUP, "velero", "b1"));
}

static void events_without_a_cluster_or_with_a_wrong_kind_are_ignored(void **state)
{
    (void)state;
    clusters_deploy(&world, "rg3", "api", 1, 1, "api:1");
    clusters_deploy(&world, "rg1", NULL, 1, 1, "api:1");
    POST(&world, EVT_KUBE_WORKLOAD, kube_workload, .ref = SHOP("rg1", KUBE_NODE, "x"));
    POST(&world, EVT_KUBE_NODE, kube_node, .ref = SHOP("rg1", KUBE_DEPLOYMENT, "x"));
    POST(&world, EVT_KUBE_GONE, kube_gone, SHOP("rg1", KUBE_KINDS, "api"));
    assert_int_equal(view_kube_region(world.model, "rg3"), KUBE_NO_REGION);
    assert_string_equal(replicas_in_rg1(&world), "api=3 web=2 ");
    assert_int_equal(clusters_view(&world, "rg1").nodes.of, 2);
}

static void objects_beyond_the_limit_are_counted(void **state)
{
    (void)state;
    char name[16];
    for (unsigned i = 0; i < KUBE_OBJECTS_MOST + 1; i++) {
        (void)snprintf(name, sizeof(name), "z%06u", i);
        clusters_deploy(&world, "rg2", name, 0, 0, NULL);
    }
    struct kube_view view = clusters_view(&world, "rg2");
    assert_int_equal(view.workloads.of, KUBE_OBJECTS_MOST);
    assert_int_equal(view.workloads.to_start, 4);
    assert_string_equal(view.summary, "workloads: 3 could not be read or stored");
}

static void the_first_round_ends_when_every_kind_was_tried(void **state)
{
    (void)state;
    struct world fresh;
    world_begin(&fresh, 7);
    assert_null(view_kube_config(fresh.model));
    assert_true(view_kube_is_polled(fresh.model));
    clusters_configure(&fresh, clusters_config());
    clusters_poll(&fresh, "rg1", true);
    POST(&fresh, EVT_KUBE_API, kube_api, .region = "rg2", .state = KUBE_API_OK);
    assert_false(view_kube_is_polled(fresh.model));
    clusters_fail(&fresh, "rg2", KUBE_API_UNREACHABLE);
    assert_true(view_kube_is_polled(fresh.model));
    world_end(&fresh);
}

/* ---- snapshots ---- */

static enum fs_status read_snapshot(const char *line, uint64_t *digest)
{
    struct model *model = model_create(alloc_heap(), NULL);
    enum fs_status status = ST_OK;
    for (size_t length = 0; status == ST_OK && *line != '\0'; line += length + 1) {
        length = strcspn(line, "\n");
        status = snapshot_read_line(model, line, length, NULL);
    }
    status = status == ST_OK ? snapshot_read_end(model, NULL) : status;
    *digest = model_digest(model);
    model_destroy(model);
    return status;
}

static void a_snapshot_restores_the_clusters_unless_its_rows_are_out_of_order(void **state)
{
    (void)state;
    struct strbuf text;
    uint64_t digest = 0;
    strbuf_init(&text, alloc_heap());
    snapshot_write(world.model, &text);
    assert_int_equal(read_snapshot(text.text, &digest), ST_OK);
    assert_true(digest == model_digest(world.model));
    char *name = strstr(text.text, "\"name\":\"api\"");
    assert_non_null(name);
    name[8] = 'z';
    assert_int_equal(read_snapshot(text.text, &digest), ST_INVALID);
    strbuf_destroy(&text);
}

/* ---- the handover ---- */

struct reader {
    struct world world;
    int64_t passed_ns;
};

static void receive(void *context, const struct event *event)
{
    static struct event_texts texts;
    struct reader *reader = context;
    struct event copy;
    struct strbuf line;
    strbuf_init(&line, alloc_heap());
    event_encode(event, &line);
    assert_int_equal(event_decode(line.text, line.length, &copy, &texts, NULL), ST_OK);
    assert_true(hand_over_age(&copy, reader->passed_ns));
    world_post(&reader->world, &copy);
    strbuf_destroy(&line);
}

static void hand_over(struct reader *reader, int64_t passed_ns)
{
    reader->passed_ns = passed_ns;
    hand_over_emit(world.model, HAND_OVER_WORKLOADS, &(struct event_sink){reader, receive});
}

static void begin_reader(struct reader *reader)
{
    world_begin(&reader->world, 7);
    clusters_configure(&reader->world, clusters_config());
    clusters_fail(&reader->world, "rg1", KUBE_API_UNREACHABLE);
}

static void a_process_that_starts_late_inherits_the_planned_replicas(void **state)
{
    (void)state;
    struct reader reader;
    begin_reader(&reader);
    clusters_deploy(&reader.world, "rg2", "api", 0, 0, "api:1");
    clusters_poll(&reader.world, "rg2", true);
    assert_int_equal(clusters_view(&reader.world, "rg2").workloads.to_start, -1);
    hand_over(&reader, 40 * NS_PER_S);
    assert_int_equal(deployments(&reader.world).trust, TRUST_LAST_KNOWN);
    assert_int_equal(deployments(&reader.world).age_ns, 40 * NS_PER_S);
    /* The standby was listed here, so the observer's api=1 and web do not count. */
    struct kube_view standby = clusters_view(&reader.world, "rg2");
    assert_int_equal(standby.workloads.to_start, 3);
    assert_int_equal(standby.workloads.missing_in_standby, 1);
    world_end(&reader.world);
}

static void only_a_newer_handover_replaces_an_older_one(void **state)
{
    (void)state;
    struct reader reader;
    begin_reader(&reader);
    hand_over(&reader, 40 * NS_PER_S);
    POST(&world, EVT_KUBE_GONE, kube_gone, SHOP("rg1", KUBE_DEPLOYMENT, "web"));
    clusters_deploy(&world, "rg1", "new", 7, 7, "new:1");
    hand_over(&reader, 90 * NS_PER_S);
    assert_string_equal(replicas_in_rg1(&reader.world), "api=3 web=2 ");
    hand_over(&reader, 5 * NS_PER_S);
    assert_string_equal(replicas_in_rg1(&reader.world), "api=3 new=7 ");
    world_end(&reader.world);
}

static void a_complete_list_of_our_own_ends_the_inheritance(void **state)
{
    (void)state;
    struct reader reader;
    begin_reader(&reader);
    hand_over(&reader, NS_PER_S);
    clusters_deploy(&reader.world, "rg1", "api", 9, 9, "api:1");
    assert_string_equal(replicas_in_rg1(&reader.world), "api=9 web=2 ");
    clusters_poll(&reader.world, "rg1", true);
    hand_over(&reader, 0);
    assert_string_equal(replicas_in_rg1(&reader.world), "api=9 ");
    assert_int_equal(deployments(&reader.world).trust, TRUST_OK);
    world_end(&reader.world);
}

static void the_bucket_cannot_pose_as_our_own_observation(void **state)
{
    (void)state;
    assert_false(hand_over_age(&(struct event){.type = EVT_KUBE_LIST}, 0));
    assert_false(hand_over_age(&(struct event){.type = EVT_KUBE_WORKLOAD}, 0));
    assert_false(hand_over_age(&(struct event){.type = EVT_KUBE_API}, 0));
}

static void inherited_workloads_of_other_namespaces_are_ignored(void **state)
{
    (void)state;
    struct reader reader;
    begin_reader(&reader);
    POST(&world, EVT_KUBE_WORKLOAD, kube_workload, .ref = {"rg1", KUBE_DEPLOYMENT, "sho", "x"},
         .replicas = 1);
    hand_over(&reader, NS_PER_S);
    assert_string_equal(replicas_in_rg1(&reader.world), "api=3 web=2 ");
    world_end(&reader.world);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(objects_are_sorted_updated_and_removed, begin, end),
        cmocka_unit_test_setup_teardown(an_unchanged_list_renews_its_objects_with_one_event, begin,
                                        end),
        cmocka_unit_test_setup_teardown(a_failed_list_keeps_its_objects_and_their_age, begin, end),
        cmocka_unit_test_setup_teardown(a_removed_crd_takes_its_objects_along, begin, end),
        cmocka_unit_test_setup_teardown(events_without_a_cluster_or_with_a_wrong_kind_are_ignored,
                                        begin, end),
        cmocka_unit_test_setup_teardown(objects_beyond_the_limit_are_counted, begin, end),
        cmocka_unit_test_setup_teardown(the_first_round_ends_when_every_kind_was_tried, begin, end),
        cmocka_unit_test_setup_teardown(
            a_snapshot_restores_the_clusters_unless_its_rows_are_out_of_order, begin, end),
        cmocka_unit_test_setup_teardown(a_process_that_starts_late_inherits_the_planned_replicas,
                                        begin, end),
        cmocka_unit_test_setup_teardown(only_a_newer_handover_replaces_an_older_one, begin, end),
        cmocka_unit_test_setup_teardown(a_complete_list_of_our_own_ends_the_inheritance, begin,
                                        end),
        cmocka_unit_test_setup_teardown(the_bucket_cannot_pose_as_our_own_observation, begin, end),
        cmocka_unit_test_setup_teardown(inherited_workloads_of_other_namespaces_are_ignored, begin,
                                        end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

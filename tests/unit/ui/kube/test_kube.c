/*
 * test_kube.c - Kubernetes in the region boxes, on its page, on the wallboard and in the event log.
 *
 * FS_GOLDEN_UPDATE=1 rewrites the files tests/golden/ui/kube-*.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/core/advice/kube_overview.h"
#include "farshore/ui/saved.h"
#include "support/kube_pair.h"
#include "support/ui/frame.h"
#include "support/ui/golden.h"
#include "support/ui/world.h"
#include "ui/screen/ui_impl.h"

#define PUT(of_type, member, ...) put((struct event){.type = (of_type), .u.member = {__VA_ARGS__}})
#define EXPECT(...) expect_parts((const char *const[]){__VA_ARGS__, NULL})

static struct world world;
static struct kube_feed feed;
static enum kube_api_state apis[2];
static char shown[64 * 1024];

static void put(struct event event)
{
    world_put(&world, event);
}

static void run(int seconds)
{
    for (int i = 0; i < seconds; i++) {
        kube_feed_poll(&feed, "rg1", apis[0]);
        kube_feed_poll(&feed, "rg2", apis[1]);
        world_run(&world, 1);
    }
}

static int start_nats(void **state)
{
    (void)state;
    world_init(&world, 3);
    world_start(&world);
    world_run(&world, 10);
    feed = (struct kube_feed){.put = put, .at_ns = model_at_ns(world.model), .has_operators = true};
    apis[0] = apis[1] = KUBE_API_OK;
    return 0;
}

static int start_both(void **state)
{
    (void)start_nats(state);
    kube_feed_start(&feed);
    run(2);
    return 0;
}

static int stop(void **state)
{
    (void)state;
    world_destroy(&world);
    return 0;
}

static struct ui *open_ui(struct ui_options options, int cols, int rows, const char *keys)
{
    struct ui *ui = NULL;

    assert_int_equal(ui_create(&options, &ui, NULL), ST_OK);
    ui_resize(ui, cols, rows);
    (void)ui_draw(ui, world.model);
    ui_input_bytes(ui, world.model, keys, strlen(keys));
    ui_input_timeout(ui, world.model);
    (void)ui_draw(ui, world.model);
    frame_check(&ui->grid);
    return ui;
}

/* Keep the screen's text, with each run of blanks as one, and close the ui. */
static const char *text_of(struct ui *ui)
{
    struct strbuf text;
    size_t used = 0;

    strbuf_init(&text, alloc_heap());
    ui_dump(ui, &text);
    for (const char *at = text.text; *at != '\0' && used + 1 < sizeof(shown); at++) {
        if (at[0] != ' ' || at[1] != ' ') {
            shown[used++] = *at;
        }
    }
    shown[used] = '\0';
    strbuf_destroy(&text);
    ui_destroy(ui);
    return shown;
}

static const char *show(const char *keys)
{
    return text_of(open_ui((struct ui_options){.is_ascii = true}, 140, 50, keys));
}

static void expect_parts(const char *const *parts)
{
    for (const char *at = shown; *parts != NULL; parts++) {
        at = strstr(at, *parts);
        if (at == NULL) {
            (void)fputs(shown, stderr);
            fail_msg("missing, or out of order: \"%s\"", *parts);
            return;
        }
    }
}

static void expect_readiness(enum kube_readiness readiness, const char *reasons)
{
    struct kube_overview overview;

    assert_true(kube_overview_read(world.model, &overview));
    assert_string_equal(overview.reasons, reasons);
    assert_int_equal(overview.readiness, readiness);
}

static void shoot(const char *name, const char *keys, bool is_wall)
{
    static const int shots[][3] = {{120, 36, true}, {80, 24, true}, {120, 36, false}};

    for (size_t i = 0; i < sizeof(shots) / sizeof(shots[0]); i++) {
        struct ui_options options = {.is_ascii = shots[i][2], .is_wall = is_wall};
        struct ui *ui = open_ui(options, shots[i][0], shots[i][1], keys);
        struct strbuf text;
        char file[128];
        strbuf_init(&text, alloc_heap());
        ui_dump(ui, &text);
        (void)snprintf(file, sizeof(file), "kube-%s-%dx%d-%s", name, shots[i][0], shots[i][1],
                       options.is_ascii ? "ascii" : "utf8");
        golden_compare(file, &text);
        strbuf_destroy(&text);
        ui_destroy(ui);
    }
}

static void break_standby(void)
{
    kube_feed_delete(&feed, "rg2", KUBE_DEPLOYMENT, "worker");
    kube_feed_workload(&feed, "rg2", "web", 2, 2, "proxy:1.2 shop/web:6.9");
    PUT(EVT_KUBE_NODE, kube_node, .ref = {"rg2", KUBE_NODE, NULL, "rg2-node-2"},
        .reason = "KubeletNotReady");
    PUT(EVT_KUBE_SECRET, kube_secret, .ref = {"rg2", KUBE_EXTERNAL_SECRET, "shop", "database"},
        .reason = "SecretSyncedError", .store = "vault");
    PUT(EVT_KUBE_APP, kube_app, .ref = {"rg2", KUBE_APPLICATION, "argocd", "shop"},
        .sync = "OutOfSync", .health = "Healthy", .revision = "91be0d7aa0c3");
    PUT(EVT_KUBE_MANAGED, kube_managed, .ref = {"rg1", KUBE_NACK_STREAM, "shop", "orders"},
        .targets = "ORDERS");
    run(2);
}

static void kill_primary(void)
{
    world_kill(&world, 0);
    apis[0] = KUBE_API_UNREACHABLE;
    run(31);
}

static void healthy_screens_match_their_goldens(void **state)
{
    (void)state;
    shoot("healthy-main", "", false);
    shoot("healthy-page", "K", false);
}

static void the_headline_says_that_the_standby_is_not_ready(void **state)
{
    (void)state;
    assert_null(strstr(show(""), "Kubernetes in rg2"));
    break_standby();
    (void)show("");
    EXPECT("Kubernetes in rg2 is NOT READY", "NEXT");
}

static void a_broken_standby_matches_its_goldens(void **state)
{
    (void)state;
    break_standby();
    shoot("broken-page", "K", false);
    shoot("broken-detail", "K/web\r\r", false);
    shoot("broken-wall", "", true);
}

static void a_dead_primary_matches_its_goldens(void **state)
{
    (void)state;
    kill_primary();
    shoot("down-main", "", false);
    shoot("down-page", "K", false);
    shoot("down-wall", "", true);
    (void)show("e");
    EXPECT("kubernetes rg1 SILENT 1s - A");
}

static void without_kubernetes_no_screen_mentions_it(void **state)
{
    (void)state;
    assert_null(strstr(show(""), "ubernetes"));
    assert_null(strstr(show("?"), "ubernetes"));
    assert_non_null(strstr(show("K"), "Kubernetes is not configured"));
    kube_feed_start(&feed);
    assert_non_null(strstr(show(""), "K kubernetes"));
    assert_non_null(strstr(show("?"), "K kubernetes page:"));
}

static void readiness_follows_the_worst_reason(void **state)
{
    (void)state;
    expect_readiness(KUBE_STANDBY_NEEDS_SCALE,
                     "6 pods to start, 3/3 nodes, 3/3 pods, backup 14m old");
    kube_feed_workload(&feed, "rg2", "worker", 4, 4, "shop/job:2.1");
    kube_feed_workload(&feed, "rg2", "api", 3, 3, "shop/api:1.4.2");
    expect_readiness(KUBE_STANDBY_READY, "3/3 nodes, 9/9 pods, backup 14m old");
    kube_feed_workload(&feed, "rg2", "api", 2, 3, "shop/api:1.4.2");
    expect_readiness(KUBE_STANDBY_AT_RISK, "1 workload short of pods");
    kube_feed_workload(&feed, "rg2", "api", 0, 3, "shop/api:1.4.1");
    expect_readiness(KUBE_STANDBY_NOT_READY, "1 workload down, 1 workload on another image");
    apis[1] = KUBE_API_UNREACHABLE;
    run(1);
    expect_readiness(KUBE_STANDBY_NOT_READY, "API server unreachable");
    apis[1] = KUBE_API_UNAUTHORIZED;
    run(1);
    expect_readiness(KUBE_STANDBY_UNKNOWN, "API server denies access");
}

static void a_standby_is_never_ready_on_missing_or_old_data(void **state)
{
    (void)state;
    kube_feed_start(&feed);
    expect_readiness(KUBE_STANDBY_UNKNOWN, "not listed yet");
    kube_feed_poll(&feed, "rg2", KUBE_API_OK);
    kube_feed_delete(&feed, "rg1", KUBE_DEPLOYMENT, "api");
    kube_feed_delete(&feed, "rg1", KUBE_DEPLOYMENT, "worker");
    expect_readiness(KUBE_STANDBY_UNKNOWN, "primary's workloads never seen");
    run(1);
    PUT(EVT_KUBE_LIST, kube_list, .region = "rg2", .kind = KUBE_EXTERNAL_SECRET,
        .state = KUBE_LIST_FORBIDDEN);
    expect_readiness(KUBE_STANDBY_AT_RISK, "secrets stale");
    (void)show("K");
    EXPECT("OBJECTS", "FORBIDDEN ExternalSecret (list) ok forbidden");
    world_run(&world, 44);
    expect_readiness(KUBE_STANDBY_UNKNOWN, "data is 45s old");
    (void)show("K");
    EXPECT("Nodes 45s ~3/3 ready 45s ~3/3 ready", "~READY Deployment shop/web ~2/2");
}

static void a_restore_step_covers_missing_workloads_only_with_a_backup(void **state)
{
    (void)state;
    feed.restores = true;
    kube_feed_start(&feed);
    run(1);
    kube_feed_delete(&feed, "rg2", KUBE_DEPLOYMENT, "worker");
    expect_readiness(KUBE_STANDBY_NEEDS_RESTORE, "1 workload missing, 2 pods to start");
    PUT(EVT_KUBE_GONE, kube_gone, .ref = {"rg2", KUBE_BACKUP, "velero", "hourly-0248"});
    expect_readiness(KUBE_STANDBY_NOT_READY,
                     "1 workload missing, newest backup not seen, 2 pods to start");
}

static void an_old_backup_is_a_risk_and_is_shown_in_hours(void **state)
{
    (void)state;
    for (int i = 0; i < 2; i++) {
        PUT(EVT_KUBE_BACKUP, kube_backup,
            .ref = {i == 0 ? "rg1" : "rg2", KUBE_BACKUP, "velero", "hourly-0248"},
            .phase = "Completed", .started_at_ns = feed.at_ns - 26 * (60 * NS_PER_MINUTE));
    }
    expect_readiness(KUBE_STANDBY_AT_RISK, "backup 26h old, 6 pods to start");
    (void)show("K");
    EXPECT("OBJECTS", "TOO OLD Backup velero/hourly-0248");
}

static void operators_that_are_not_installed_are_no_fault(void **state)
{
    (void)state;
    feed.has_operators = false;
    kube_feed_start(&feed);
    run(2);
    expect_readiness(KUBE_STANDBY_NEEDS_SCALE, "6 pods to start, 3/3 nodes, 3/3 pods");
    struct ui *ui = open_ui((struct ui_options){0}, 120, 36, "K");
    for (int y = ui->layout.body.y; y < ui->grid.rows; y++) {
        for (int x = 0; x < ui->grid.cols; x++) {
            assert_int_not_equal(grid_cell(&ui->grid, x, y)->role, ROLE_WARN);
            assert_int_not_equal(grid_cell(&ui->grid, x, y)->role, ROLE_CRIT);
        }
    }
    (void)text_of(ui);
    EXPECT("Velero 1s not installed 1s not installed");
    PUT(EVT_KUBE_LIST, kube_list, .region = "rg1", .kind = KUBE_BACKUP,
        .state = KUBE_LIST_FAILED); /* before the health check has failed */
    kill_primary();
    (void)show("K");
    EXPECT("Velero 32s ~not installed 1s not installed");
}

static void after_a_failover_the_regions_keep_their_sides(void **state)
{
    (void)state;
    kill_primary();
    world_promote(&world);
    run(5);
    (void)show("K");
    EXPECT("Can rg1's cluster take the users? NO ", "rg1 now standby", "rg2 now primary");
    kube_feed_delete(&feed, "rg2", KUBE_DEPLOYMENT, "web");
    (void)show("K");
    EXPECT("1 missing, 1 scaled to 0", "MISSING", "SCALED TO 0");
}

static void a_standby_in_the_primarys_cluster_is_not_ready(void **state)
{
    (void)state;
    PUT(EVT_KUBE_API, kube_api, .region = "rg2", .state = KUBE_API_OK,
        .detail = KUBE_SAME_SERVER "rg1: https://k8s");
    expect_readiness(KUBE_STANDBY_NOT_READY, "same cluster as another region");
    (void)show("K");
    EXPECT("same API server as region rg1", "SAME CLUSTER");
}

static void the_filter_belongs_to_the_page(void **state)
{
    (void)state;
    (void)show("/ORDERS\rK");
    EXPECT("OBJECTS 19, worst first -");
    (void)show("K/scaled\r");
    EXPECT("2 of 19, worst first filter: scaled", "shop/api", "shop/worker");
    (void)show("K/nothing\r");
    EXPECT("No row matches the filter.");
    (void)show("K/scaled\rq");
    EXPECT("OBJECTS 19, worst first -");
    assert_null(strstr(show("K/scaled\rK"), "scaled"));
}

static void the_filter_takes_several_words_and_the_rows_can_be_sorted(void **state)
{
    (void)state;
    (void)show("K/scaled !worker\r");
    EXPECT("1 of 19", "shop/api");
    (void)show("Ks");
    EXPECT("OBJECTS 19, by kind", "/readyz", "shop/api", "shop/web", "shop/worker", "rg1-node-1");
}

static void a_row_has_its_name_and_a_kubectl_command(void **state)
{
    struct ui *ui = open_ui((struct ui_options){0}, 140, 50, "K/scaled shop/api\r");
    struct screen screen = ui_screen(ui, world.model);
    struct row_ref ref = {.stream = NULL};
    struct strbuf command;

    (void)state;
    strbuf_init(&command, alloc_heap());
    panel_by_id(PANEL_KUBERNETES)->refer(&screen, 0, &ref);
    panel_by_id(PANEL_KUBERNETES)->command(&screen, 0, &command);
    assert_string_equal(ref.name, "api");
    assert_string_equal(command.text,
                        "kubectl --context=viewer --namespace=shop describe Deployment api");
    strbuf_destroy(&command);
    ui_destroy(ui);
}

static void a_keymap_that_binds_the_key_keeps_it(void **state)
{
    static const char text[] = "bind generic K row-up\nbind page / first\n";
    struct keymap keymap;

    (void)state;
    keymap_init(&keymap);
    assert_int_equal(keymap_parse(&keymap, "mine", text, strlen(text), NULL), ST_OK);
    struct ui_options options = {.is_ascii = true, .keymap = &keymap};
    (void)text_of(open_ui(options, 140, 50, "K"));
    EXPECT("[:kubernetes] Kubernetes", "STREAMS");
    struct ui *ui = open_ui(options, 140, 50, ":kubernetes\r/");
    assert_int_equal(ui->state.page, PAGE_KUBERNETES);
    assert_int_equal(ui->state.prompt.kind, PROMPT_NONE);
    ui_destroy(ui);
}

static void the_selection_follows_its_object_among_5000(void **state)
{
    char name[32];

    (void)state;
    for (int i = 0; i < 5000; i++) {
        (void)snprintf(name, sizeof(name), "zone-%04d", i);
        kube_feed_workload(&feed, "rg1", name, 1, 1, "app:1");
        kube_feed_workload(&feed, "rg2", name, i == 4321 ? 0 : 1, 1, "app:1");
    }
    (void)show("K");
    EXPECT("OBJECTS 5019", "DOWN Deployment shop/zone-4321", "SCALED DOWN", "1-29 of 5019");
    struct ui *ui = open_ui((struct ui_options){.is_ascii = true}, 140, 50, "K\rq");
    kube_feed_workload(&feed, "rg2", "zone-4321", 1, 1, "app:1");
    ui_input_bytes(ui, world.model, "j", 1);
    assert_string_equal(ui->state.selected[PANEL_KUBERNETES].name, "zone-4322");
    kube_feed_delete(&feed, "rg1", KUBE_DEPLOYMENT, "zone-4322");
    kube_feed_delete(&feed, "rg2", KUBE_DEPLOYMENT, "zone-4322");
    ui_input_bytes(ui, world.model, "\r", 1);
    (void)ui_draw(ui, world.model);
    (void)text_of(ui);
    EXPECT("this row no longer exists");
}

static void every_row_has_details_and_is_redrawn_from_a_recording(void **state)
{
    struct strbuf saved;

    (void)state;
    break_standby();
    PUT(EVT_KUBE_RESTORE, kube_restore, .ref = {"rg2", KUBE_RESTORE, "velero", "failover"},
        .phase = "PartiallyFailed", .backup = "hourly-0248", .errors = 2);
    struct ui *ui = open_ui((struct ui_options){0}, 80, 24, "K");
    struct ui *again = open_ui((struct ui_options){0}, 1, 1, "");
    struct screen screen = ui_screen(ui, world.model);
    size_t count = panel_by_id(PANEL_KUBERNETES)->count(&screen);
    assert_int_equal(count, 20);
    strbuf_init(&saved, alloc_heap());
    for (size_t row = 0; row < count; row++) {
        ui_input_bytes(ui, world.model, "\r", 1);
        (void)ui_draw(ui, world.model);
        assert_true(ui->state.has_detail);
        assert_int_equal(selected_row(&screen, PANEL_KUBERNETES), row);
        strbuf_reset(&saved);
        ui_save(ui, &saved);
        assert_int_equal(ui_load(again, saved.text, NULL), ST_OK);
        (void)ui_draw(again, world.model);
        assert_int_equal(ui_hash(again), ui_hash(ui));
        ui_input_bytes(ui, world.model, "qj", 2);
    }
    strbuf_destroy(&saved);
    ui_destroy(again);
    ui_destroy(ui);
}

static void every_size_draws_whole_cells(void **state)
{
    static const int sizes[] = {1, 2, 3, 5, 8, 12, 19, 24, 40, 56, 72, 100};
    char image[400];

    (void)state;
    for (size_t i = 0; i + 3 < sizeof(image); i += 3) {
        memcpy(image + i, "\xe6\xbc\xa2", 4);
    }
    kube_feed_workload(&feed, "rg2", "api", 0, 1, image);
    break_standby();
    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
        for (size_t k = 0; sizes[k] <= 24; k++) {
            ui_destroy(open_ui((struct ui_options){0}, sizes[i], sizes[k], ""));
            ui_destroy(open_ui((struct ui_options){0}, sizes[i], sizes[k], "K\r"));
            ui_destroy(open_ui((struct ui_options){.is_wall = true}, sizes[i], sizes[k], ""));
        }
    }
    (void)text_of(open_ui((struct ui_options){0}, 60, 14, ""));
    EXPECT("rg2", "K8s NOT READY");
}

static void the_log_has_changes_but_not_the_first_list(void **state)
{
    (void)state;
    assert_null(strstr(show("L"), "kubernetes rg"));
    kube_feed_workload(&feed, "rg1", "api", 2, 3, "shop/api:1.4.3");
    assert_null(strstr(show("L"), "kubernetes rg"));
    break_standby();
    kube_feed_workload(&feed, "rg1", "api", 0, 3, "shop/api:1.4.3");
    PUT(EVT_KUBE_BACKUP, kube_backup, .ref = {"rg1", KUBE_BACKUP, "velero", "hourly-0348"},
        .phase = "PartiallyFailed");
    (void)show("L");
    EXPECT("WARN kubernetes rg1: Backup velero/hourly-0348 did not complete: PartiallyFailed",
           "WARN kubernetes rg1: Deployment shop/api has no ready pod",
           "WARN kubernetes rg2: ExternalSecret shop/database is not ready: SecretSyncedError",
           "WARN kubernetes rg2: Node rg2-node-2 is not ready: KubeletNotReady",
           "kubernetes rg2: Deployment shop/worker was deleted");
}

static void a_flood_of_changes_leaves_room_in_the_log(void **state)
{
    uint64_t before = model_lines(world.model);

    (void)state;
    for (int i = 0; i < 1000; i++) {
        kube_feed_workload(&feed, "rg1", "api", i % 2, 3, "shop/api:1.4.2");
    }
    assert_int_equal(model_lines(world.model) - before, 22);
    (void)show("L");
    EXPECT("kubernetes rg1: more objects changed");
    run(61);
    before = model_lines(world.model);
    kube_feed_workload(&feed, "rg1", "api", 0, 3, "shop/api:1.4.2");
    assert_int_equal(model_lines(world.model) - before, 1);
}

#define WITH_NATS(test) cmocka_unit_test_setup_teardown(test, start_nats, stop)
#define WITH_BOTH(test) cmocka_unit_test_setup_teardown(test, start_both, stop)

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH_BOTH(healthy_screens_match_their_goldens),
        WITH_BOTH(the_headline_says_that_the_standby_is_not_ready),
        WITH_BOTH(a_broken_standby_matches_its_goldens),
        WITH_BOTH(a_dead_primary_matches_its_goldens),
        WITH_NATS(without_kubernetes_no_screen_mentions_it),
        WITH_BOTH(readiness_follows_the_worst_reason),
        WITH_NATS(a_standby_is_never_ready_on_missing_or_old_data),
        WITH_NATS(a_restore_step_covers_missing_workloads_only_with_a_backup),
        WITH_BOTH(an_old_backup_is_a_risk_and_is_shown_in_hours),
        WITH_NATS(operators_that_are_not_installed_are_no_fault),
        WITH_BOTH(after_a_failover_the_regions_keep_their_sides),
        WITH_BOTH(a_standby_in_the_primarys_cluster_is_not_ready),
        WITH_BOTH(the_filter_belongs_to_the_page),
        WITH_BOTH(the_filter_takes_several_words_and_the_rows_can_be_sorted),
        WITH_BOTH(a_row_has_its_name_and_a_kubectl_command),
        WITH_BOTH(a_keymap_that_binds_the_key_keeps_it),
        WITH_BOTH(the_selection_follows_its_object_among_5000),
        WITH_BOTH(every_row_has_details_and_is_redrawn_from_a_recording),
        WITH_BOTH(every_size_draws_whole_cells),
        WITH_BOTH(the_log_has_changes_but_not_the_first_list),
        WITH_BOTH(a_flood_of_changes_leaves_room_in_the_log),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

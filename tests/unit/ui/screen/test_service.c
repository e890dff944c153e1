/*
 * test_service.c - the main screen says who is hurt and why, and leads with the worst or busiest streams.
 *
 * FS_GOLDEN_UPDATE=1 writes the files tests/golden/ui/service-* anew, and FS_GOLDEN_COLOUR=FOLDER in colour.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "support/ui/colour.h"
#include "support/ui/frame.h"
#include "support/ui/golden.h"
#include "support/ui/world.h"
#include "ui/screen/ui_impl.h"

#define MIB (INT64_C(1) << 20)
#define IDLE_STREAMS 12

static struct world world;
static struct world_mirror *emails;
static char shown[64 * 1024];
static bool is_wall;

/* What the servers report each second, besides the world's streams. */
static struct {
    int64_t account_bytes; /* of 300 MiB */
    int64_t emails_limit;  /* of messages, with discard: new */
    int64_t pending;       /* of the consumer mailer */
    bool has_worker;
} now;

static void put_emails(void)
{
    char raw[128];

    (void)snprintf(raw, sizeof(raw),
                   "{\"subjects\":[\"mail\"],\"discard\":\"new\",\"max_msgs\":%lld}",
                   (long long)now.emails_limit);
    world_put(&world, (struct event){.type = EVT_STREAM_CONFIG,
                                     .u.stream_config = {.server = "rg1-n1",
                                                         .cluster = "rg1",
                                                         .account = "APP",
                                                         .stream = "EMAILS",
                                                         .subjects = "mail",
                                                         .replicas = 3,
                                                         .raw = raw}});
    world_put(&world, (struct event){.type = EVT_CONSUMER,
                                     .u.consumer = {.server = "rg1-n1",
                                                    .cluster = "rg1",
                                                    .account = "APP",
                                                    .stream = "EMAILS",
                                                    .consumer = "mailer",
                                                    .is_leader = true,
                                                    .created_ns = 1,
                                                    .ack_seq = 100,
                                                    .delivered_seq = 100,
                                                    .deliveries = 100,
                                                    .pending = now.pending,
                                                    .has_pull_request = now.has_worker,
                                                    .raw = "{\"durable_name\":\"mailer\"}"}});
}

static void put_storage(int region)
{
    for (int i = 0; i < WORLD_SERVERS; i++) {
        world_put(&world,
                  (struct event){.type = EVT_STREAMS,
                                 .u.streams = {.server = world_server_name(&world, region, i),
                                               .cluster = region == 0 ? "rg1" : "rg2",
                                               .is_leaders_only = true,
                                               .is_complete = true,
                                               .file_bytes = (400 - 150 * region + 30 * i) * MIB,
                                               .file_limit_bytes = 1024 * MIB}});
    }
}

static void run(int seconds)
{
    for (int s = 0; s < seconds; s++) {
        world_run(&world, 1);
        put_storage(1);
        if (world.is_up[0]) {
            now.pending += now.has_worker ? 0 : emails->rate;
            put_storage(0);
            put_emails();
            world_put(&world, (struct event){.type = EVT_ACCOUNT_STORAGE,
                                             .u.account_storage = {.account_key = "APP",
                                                                   .file_bytes = now.account_bytes,
                                                                   .file_limit_bytes = 300 * MIB}});
        }
    }
}

static struct world_mirror *add_stream(const char *name, const char *mirror, int64_t rate)
{
    struct world_mirror *added = world_add_mirror(&world, name, mirror);

    added->rate = rate;
    added->is_idle = rate == 0;
    return added;
}

static void begin_shop(size_t idle_streams)
{
    static char names[IDLE_STREAMS][2][32];

    world_init(&world, 3);
    world.mirrors = 0;
    add_stream("AUDIT", "AUDIT_MIRROR", 0);
    add_stream("CLICKS", "CLICKS_MIRROR", 2500)->behind = 12;
    emails = add_stream("EMAILS", "EMAILS_MIRROR", 8);
    add_stream("INVOICES", "INVOICES_MIRROR", 3);
    add_stream("ORDERS", "ORDERS_MIRROR", 120);
    for (size_t i = 0; i < idle_streams; i++) {
        (void)snprintf(names[i][0], sizeof(names[i][0]), "YEAR%02zu", i);
        (void)snprintf(names[i][1], sizeof(names[i][1]), "YEAR%02zu_MIRROR", i);
        add_stream(names[i][0], names[i][1], 0);
    }
    now.account_bytes = 100 * MIB;
    now.emails_limit = 10000;
    now.pending = 0;
    now.has_worker = true;
    world_start(&world);
    run(70);
}

static int end_shop(void **state)
{
    (void)state;
    is_wall = false;
    world_destroy(&world);
    return 0;
}

static struct ui *open_ui(int cols, int rows, const char *keys)
{
    struct ui *ui = NULL;

    assert_int_equal(ui_create(&(struct ui_options){.is_wall = is_wall}, &ui, NULL), ST_OK);
    ui_resize(ui, cols, rows);
    (void)ui_draw(ui, world.model);
    for (const char *key = keys; *key != '\0'; key++) {
        ui_input_bytes(ui, world.model, key, 1);
        (void)ui_draw(ui, world.model);
    }
    frame_check(&ui->grid);
    return ui;
}

/* The screen's text, with each run of blanks as one. */
static const char *show(int cols, int rows, const char *keys)
{
    struct ui *ui = open_ui(cols, rows, keys);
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

/* The parts are on the screen that was shown last, in this order. */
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
#define EXPECT(...) expect_parts((const char *const[]){__VA_ARGS__, NULL})

static void shoot(const char *name)
{
    static const int sizes[][2] = {{80, 24}, {120, 36}, {200, 55}};

    for (size_t i = 0; i < ARRAY_COUNT(sizes); i++) {
        struct ui *ui = open_ui(sizes[i][0], sizes[i][1], "");
        struct strbuf text;
        char file[128];

        (void)snprintf(file, sizeof(file), "service-%s-%dx%d-utf8", name, sizes[i][0], sizes[i][1]);
        colour_write(ui, file);
        strbuf_init(&text, alloc_heap());
        ui_dump(ui, &text);
        golden_compare(file, &text);
        strbuf_destroy(&text);
        ui_destroy(ui);
    }
}

static void a_calm_screen_has_storage_and_the_busiest_streams_first(void **state)
{
    (void)state;
    begin_shop(0);
    shoot("calm");
    show(120, 36, "");
    EXPECT("rg1-n1 OK", "39%", "rg2-n1 OK", "24%", "STREAM WRITES IN/s", "AT RISK", "CLICKS ok",
           "ORDERS ok 120", "EMAILS ok 8", "35% 1 ok CAUGHT UP", "INVOICES ok 3", "AUDIT ok 0");
    assert_null(strstr(shown, "PROBLEMS"));
    show(80, 24, "");
    EXPECT("STREAM WRITES IN/s", "MIRROR LAG", "AT RISK");
}

static void idle_streams_fold_until_the_operator_looks_for_one(void **state)
{
    (void)state;
    begin_shop(IDLE_STREAMS);
    show(200, 55, "");
    EXPECT("INVOICES ok", "AUDIT ok", "12 idle, all OK");
    assert_null(strstr(shown, "YEAR"));
    assert_non_null(strstr(show(200, 55, "u"), "YEAR11 ok"));
    assert_non_null(strstr(show(200, 55, "/year\r"), "YEAR11 ok"));
    assert_non_null(strstr(show(200, 55, "G"), ">YEAR11 ok"));
    world.mirror[world.mirrors - 1].rate = 1;
    run(10);
    show(200, 55, "");
    EXPECT("YEAR11 ok 1", "12 idle, all OK");
}

static void a_full_queue_is_first_with_its_cause_at_every_size(void **state)
{
    (void)state;
    begin_shop(IDLE_STREAMS);
    now.has_worker = false;
    run(40);
    now.emails_limit = (int64_t)emails->last_seq;
    emails->rate = 0;
    run(15);
    shoot("full-queue");
    show(120, 36, "");
    EXPECT("PROBLEMS", "stream EMAILS is full", "discard: new", ">EMAILS REFUSED stream full",
           "100%", "mailer: no worker", "CLICKS ok");
    show(80, 24, "");
    EXPECT("PROBLEMS", "stream EMAILS is full", ">EMAILS REFUSED", "no worker");
    show(80, 24, "v");
    EXPECT("writes REFUSED stream full", "100%", "mailer: no worker");
}

static void a_full_account_leaves_no_row_ok_and_its_popup_says_what_to_do(void **state)
{
    (void)state;
    begin_shop(IDLE_STREAMS);
    now.account_bytes = 301 * MIB;
    run(15);
    shoot("full-account");
    show(200, 55, "");
    EXPECT("PROBLEMS", "account APP is full", ">CLICKS REFUSED account full",
           "YEAR11 REFUSED account full");
    show(80, 24, "");
    EXPECT(">CLICKS REFUSED", " more, all need attention");
    assert_null(strstr(shown, "all OK"));
    show(120, 36, "\t\t\r");
    EXPECT("problem account APP is full", "moving helps no", "what to do");
    assert_null(strstr(shown, "[:detail]"));
}

static void small_screens_say_who_is_hurt_and_that_moving_will_not_help(void **state)
{
    (void)state;
    begin_shop(IDLE_STREAMS);
    now.has_worker = false;
    run(40);
    now.account_bytes = 301 * MIB;
    run(15);
    show(80, 24, "");
    EXPECT("17 streams refuse writes", "moving will not help", "NEXT");
    show(200, 55, "");
    EXPECT("Stream CLICKS takes 32 % of that storage, and its mirror 33 %");
    is_wall = true;
    show(80, 24, "");
    EXPECT("account APP is full", "17 streams refuse writes", "moving will not help");
    show(120, 36, "");
    EXPECT("Applications are not served: account APP is full");
}

static void an_incident_that_is_over_gives_way_to_a_new_problem(void **state)
{
    (void)state;
    begin_shop(0);
    world_kill(&world, 1);
    run(30);
    world.is_up[1] = true;
    world_start(&world);
    run(150);
    show(120, 36, "");
    EXPECT("INCIDENT OVER");
    now.account_bytes = 301 * MIB;
    run(15);
    assert_null(strstr(show(120, 36, ""), "INCIDENT"));
}

static void the_writes_of_a_dead_region_are_down_only_after_its_verdict(void **state)
{
    (void)state;
    begin_shop(0);
    world_kill(&world, 0);
    run(6);
    show(120, 36, "");
    EXPECT("rg1 is SUSPECT", "CLICKS unknown");
    run(20);
    shoot("dead");
    show(120, 36, "");
    EXPECT("rg1 is DOWN", "CLICKS DOWN");
}

static void an_empty_stream_without_a_mirror_has_no_messages_at_risk(void **state)
{
    (void)state;
    begin_shop(0);
    world_put(&world, (struct event){.type = EVT_STREAM,
                                     .u.stream = {.server = "rg1-n1",
                                                  .cluster = "rg1",
                                                  .account = "APP",
                                                  .stream = "JOBS",
                                                  .is_leader = true}});
    world_put(&world, (struct event){.type = EVT_STREAM_CONFIG,
                                     .u.stream_config = {.server = "rg1-n1",
                                                         .cluster = "rg1",
                                                         .account = "APP",
                                                         .stream = "JOBS",
                                                         .subjects = "jobs.>",
                                                         .raw = "{\"name\":\"JOBS\"}"}});
    show(120, 36, "");
    EXPECT("JOBS", "no messages");
}

static void a_fenced_stream_is_not_ok(void **state)
{
    (void)state;
    begin_shop(0);
    world_fence(&world);
    show(120, 36, "");
    EXPECT("CLICKS fenced");
}

#define TEST(name) cmocka_unit_test_teardown(name, end_shop)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_calm_screen_has_storage_and_the_busiest_streams_first),
        TEST(idle_streams_fold_until_the_operator_looks_for_one),
        TEST(a_full_queue_is_first_with_its_cause_at_every_size),
        TEST(a_full_account_leaves_no_row_ok_and_its_popup_says_what_to_do),
        TEST(small_screens_say_who_is_hurt_and_that_moving_will_not_help),
        TEST(an_incident_that_is_over_gives_way_to_a_new_problem),
        TEST(the_writes_of_a_dead_region_are_down_only_after_its_verdict),
        TEST(an_empty_stream_without_a_mirror_has_no_messages_at_risk),
        TEST(a_fenced_stream_is_not_ok),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

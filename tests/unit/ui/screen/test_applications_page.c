/*
 * test_applications_page.c - the page of applications.
 *
 * FS_GOLDEN_UPDATE=1 writes the files in tests/golden/ui anew.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/ui/ui.h"
#include "support/core/applications_world.h"
#include "support/ui/golden.h"
#include "ui/widgets/screen.h"

static void draw(int cols, int rows, const char *keys, struct strbuf *out)
{
    struct ui *ui = NULL;
    assert_int_equal(ui_create(&(struct ui_options){.is_ascii = true}, &ui, NULL), ST_OK);
    ui_resize(ui, cols, rows);
    (void)ui_draw(ui, world.model);
    ui_input_bytes(ui, world.model, keys, strlen(keys));
    (void)ui_draw(ui, world.model);
    strbuf_init(out, alloc_heap());
    ui_dump(ui, out);
    ui_destroy(ui);
}

static void expect(const char *keys, const char *text, bool is_shown)
{
    struct strbuf shown;
    draw(80, 24, keys, &shown);
    if ((strstr(shown.text, text) != NULL) != is_shown) {
        fail_msg("\"%s\" in:\n%s", text, shown.text);
    }
    strbuf_destroy(&shown);
}

static void missing_ones_come_first(void **state)
{
    static const int sizes[][2] = {{120, 36}, {80, 24}, {40, 12}};
    (void)state;
    clients[2] = (struct named_clients){.name = "audit-exporter", .counts = {2, 0}};
    pass_with_clients(2);
    kill_rg1();
    fail_over_to_rg2();
    clients[0].counts[1] = 2;
    clients[2].counts[1] = 2;
    pass_with_clients(6);
    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
        struct strbuf shown;
        char file[64];
        draw(sizes[i][0], sizes[i][1], "a", &shown);
        (void)snprintf(file, sizeof(file), "applications-%dx%d-ascii", sizes[i][0], sizes[i][1]);
        golden_compare(file, &shown);
        strbuf_destroy(&shown);
    }
    expect("a/audit\r", "audit-exporter", true);
    expect("a/audit\r", "orders-api", false);
    expect("aG\r", "audit-exporter in account APP", true);
    expect("a\r", "billing in ORDERS, account APP", true);
    expect("aGaa\r", "billing in ORDERS, account APP", true);
}

static void edges_and_their_copies_have_kinds_of_their_own(void **state)
{
    (void)state;
    edges[0] = (struct named_clients){.name = "shop", .counts = {1, 0}};
    copies[0] = (struct evt_edge_copies){.count = 2, .mirrors = "shop/ORDERS"};
    pass_with_clients(4);
    kill_rg1();
    fail_over_to_rg2();
    edges[0].counts[1] = 1;
    copies[1].count = 0;
    pass_with_clients(4);
    expect("a", "1 of 1 edge back", true);
    expect("a/copies\r", "not resumed (shop/ORDERS)", true);
    expect("a/copies\r\r", "Its retries", true);
}

static void expect_command(const char *wanted)
{
    const struct ui_state state = {.page = PAGE_APPLICATIONS};
    const struct mirror_rows mirrors = {.alloc = alloc_heap()};
    const struct screen screen = {.model = world.model, .state = &state, .mirrors = &mirrors};
    struct strbuf command;
    strbuf_init(&command, alloc_heap());
    for (size_t row = 0; row < panel_by_id(PANEL_APPLICATIONS)->count(&screen); row++) {
        panel_by_id(PANEL_APPLICATIONS)->command(&screen, row, &command);
        strbuf_put_char(&command, '\n');
    }
    if (strstr(command.text, wanted) == NULL) {
        fail_msg("no \"%s\" in:\n%s", wanted, command.text);
    }
    strbuf_destroy(&command);
}

static void a_consumers_command_names_the_stream_that_has_it_now(void **state)
{
    (void)state;
    pass_with_clients(2);
    kill_rg1();
    post_move("failover", 10, "rg1", "rg2", ACT_RUNNING);
    promote_mirror(2);
    post_move("failover", 10, "rg1", "rg2", ACT_DONE);
    pass_with_clients(2);
    expect_command("nats consumer info ORDERS_MIRROR billing\n");
    reclaim_name(2);
    expect_command("nats consumer info ORDERS billing\n");
}

static void before_a_move_the_page_explains_itself(void **state)
{
    (void)state;
    expect(":applications\r", "Nothing to compare.", true);
}

static void the_return_page_cuts_no_command_off(void **state)
{
    struct strbuf shown;
    (void)state;
    kill_rg1();
    fail_over_to_rg2();
    draw(44, 200, ":return\r", &shown);
    assert_non_null(strstr(shown.text, "To copy the commands"));
    size_t length = 0;
    for (const char *at = shown.text; *at != '\0'; at++) {
        shown.text[length] = *at;
        length += *at != ' ' && *at != '\n' ? 1 : 0;
    }
    shown.text[length] = '\0';
    assert_non_null(strstr(shown.text, "\"http://$1:8222/healthz?js-meta-only=true\">/dev/null"));
    assert_non_null(strstr(shown.text, "/pods/$1:8222/proxy/jsz?streams=1&acc=APP\")"));
    strbuf_destroy(&shown);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, applications_begin, names_end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_return_page_cuts_no_command_off),
        TEST(missing_ones_come_first),
        TEST(edges_and_their_copies_have_kinds_of_their_own),
        TEST(a_consumers_command_names_the_stream_that_has_it_now),
        TEST(before_a_move_the_page_explains_itself),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

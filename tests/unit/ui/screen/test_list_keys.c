/*
 * test_list_keys.c - the keys that every list has, on a deployment of 200 streams.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/connections.h"
#include "farshore/core/util/stream_ref.h"
#include "farshore/ui/connections.h"
#include "farshore/ui/message.h"
#include "farshore/ui/saved.h"
#include "support/core/large_world.h"
#include "support/ui/frame.h"
#include "support/ui/golden.h"
#include "ui/screen/ui_impl.h"
#include "ui/view/nats_command.h"

#define ESC "\x1b"

static struct large_world *world;
static struct connections connections;
static struct ui *ui;
static struct strbuf shown, words;
static enum action opened;
static char clipboard[8192];
static const struct large_consumer *slow; /* a consumer that falls behind */

enum fs_status __wrap_term_yank(struct term *term, const char *text, struct err *err);

enum fs_status __wrap_term_yank(struct term *term, const char *text, struct err *err)
{
    (void)term, (void)err;
    text_copy(clipboard, sizeof(clipboard), text);
    return ST_OK;
}

static void on_danger(void *context, enum action action, const char *arguments)
{
    (void)context;
    opened = action;
    strbuf_reset(&words);
    strbuf_put(&words, arguments);
}

static const char *draw(struct ui *which)
{
    (void)ui_draw(which, world->model);
    frame_check(&which->grid);
    strbuf_reset(&shown);
    ui_dump(which, &shown);
    return shown.text;
}

static const char *press(const char *keys)
{
    ui->term = (struct term *)clipboard; /* only term_yank() gets it */
    for (; *keys != '\0'; keys++) {
        ui_input_bytes(ui, world->model, keys, 1);
        if (ui_input_timeout_ms(ui) > 0) {
            ui_input_timeout(ui, world->model);
        }
    }
    ui->term = NULL;
    return draw(ui);
}

static void expect(bool is_shown, const char *part)
{
    if ((strstr(shown.text, part) != NULL) != is_shown) {
        fail_msg("%s: \"%s\"\n%s", is_shown ? "missing" : "unexpected", part, shown.text);
    }
}
#define SHOWS(part) expect(true, part)
#define LACKS(part) expect(false, part)

static const char *joined(const char *const *parts)
{
    static char text[1024];

    for (text[0] = '\0'; *parts != NULL; parts++) {
        text_copy(text + strlen(text), sizeof(text) - strlen(text), *parts);
    }
    return text;
}
#define JOINED(...) joined(TEXT_PARTS(__VA_ARGS__))

/* Show only the origin of this stream on the page of streams. */
static void find_stream(const struct large_stream *stream)
{
    (void)press(JOINED("S/origin ", stream->account, "/", stream->name, "\r"));
}

static int begin_world(void **state)
{
    (void)state;
    world = large_begin();
    for (slow = world->consumers; !slow->is_slow;) {
        slow++;
    }
    connections = (struct connections){
        .state = CONNECTIONS_POLLING,
        .count = 2,
        .rows = {{.server = "n 1", .region = "a", .account = "APP", .name = "web", .id = 7},
                 {.server = "n2", .region = "a", .account = "APP", .name = "billing", .id = 9}}};
    strbuf_init(&shown, alloc_heap());
    strbuf_init(&words, alloc_heap());
    return 0;
}

static int end_world(void **state)
{
    (void)state;
    large_end(world);
    strbuf_destroy(&shown);
    strbuf_destroy(&words);
    return 0;
}

static int begin(void **state)
{
    (void)state;
    assert_int_equal(ui_create(&(struct ui_options){.requests.danger = on_danger}, &ui, NULL),
                     ST_OK);
    ui_resize(ui, 160, 40);
    ui_set_connections(ui, &connections);
    clipboard[0] = '\0';
    opened = ACTION_NONE;
    (void)draw(ui);
    return 0;
}

static int end(void **state)
{
    (void)state;
    ui_destroy(ui);
    return 0;
}

/* ---- filter and sort ---- */

static void every_list_has_a_filter_sort_orders_and_names(void **state)
{
    (void)state;
    for (enum ui_page page = PAGE_MAIN + 1; page < UI_PAGES; page++) {
        if (page_list(page) != UI_PANELS && page != PAGE_LINKS) {
            const struct panel *panel = panel_by_id(page_list(page));
            assert_non_null(page_by_id(page)->filter_hint);
            assert_true(panel->refer != NULL && panel->sorts != NULL && panel->sorts[1] != NULL);
        }
    }
}

static void a_filter_stays_on_its_own_list(void **state)
{
    static const char *const pages[] = {"S", "C", "R", "N"};

    (void)state;
    for (size_t i = 0; i < sizeof(pages) / sizeof(pages[0]); i++) {
        (void)press(pages[i]);
        LACKS("filter:");
        (void)press("/no such row\r");
        SHOWS("filter: no such row");
        SHOWS("No row matches the filter.");
    }
    (void)press("N");
    LACKS("filter:");
    (void)press("/fraud\rC");
    SHOWS("filter: no such row");
    (void)press(ESC);
    SHOWS("CONSUMERS  72, worst first");
    (void)press(ESC);
    SHOWS("filter: fraud");
}

static void a_page_without_a_list_says_that_it_has_no_filter(void **state)
{
    (void)state;
    (void)press("e/");
    SHOWS("this page has no list to filter");
    (void)press(":filter x\r");
    assert_string_equal(ui->state.filter, "");
}

static void the_keys_act_on_a_row_that_the_filter_shows(void **state)
{
    (void)state;
    (void)press("Nj/web\ry");
    assert_string_equal(clipboard, "web");
}

static void each_list_has_its_own_sort_order(void **state)
{
    (void)state;
    (void)press("Ny");
    assert_string_equal(clipboard, "web");
    (void)press("sy");
    assert_string_equal(clipboard, "billing");
    SHOWS("CONNECTIONS  2, by name");
    (void)press("C:sort ra\t\r");
    SHOWS("CONSUMERS  72, by rate");
    (void)press(":sort loss\r");
    SHOWS("sort by trouble, name, stream, pending or rate");
    assert_int_equal(ui->state.sort, SORT_TROUBLE);
}

static void released_keymap_lines_win_over_the_new_keys(void **state)
{
    static const char text[] = "bind generic x quit\nbind main v zoom\nbind page s last\n"
                               "bind main <Ctrl-s> filter\nbind page / none\n"
                               "bind page X none\nbind generic D dns\nbind main <F2> promote\n";
    struct keymap keymap;

    (void)state;
    keymap_init(&keymap);
    assert_int_equal(keymap_parse(&keymap, "old", text, sizeof(text) - 1, NULL), ST_OK);
    assert_int_equal(keymap_lookup(&keymap, KEYS_MAIN, "x"), ACTION_QUIT);
    assert_int_equal(keymap_lookup(&keymap, KEYS_MAIN, "v"), ACTION_ZOOM);
    assert_int_equal(keymap_lookup(&keymap, KEYS_PAGE, "s"), ACTION_LAST);
    assert_int_equal(keymap_lookup(&keymap, KEYS_PAGE, "/"), ACTION_NONE);
    assert_string_equal(keymap_key_for(&keymap, KEYS_PAGE, ACTION_FILTER), "<Ctrl-s>");
    assert_int_equal(keymap_lookup(&keymap, KEYS_PAGE, "X"), ACTION_NONE);
    assert_int_equal(keymap_lookup(&keymap, KEYS_PAGE, "D"), action_by_name("dns"));
    assert_int_equal(keymap_lookup(&keymap, KEYS_PAGE, "<F2>"), action_by_name("promote"));
}

static void the_keys_of_verbs_work_on_every_page(void **state)
{
    (void)state;
    for (enum ui_page page = 0; page < UI_PAGES; page++) {
        ui_show_page(ui, page);
        (void)press("D");
        assert_string_equal(action_name(opened), "flip");
        (void)press("X");
        assert_string_equal(action_name(opened), "failover");
    }
    ui_show_page(ui, PAGE_MAIN);
    (void)press("SxvP"); /* in a popup, with a marked stream */
    assert_int_equal(opened, ACTION_NATS_FAILOVER);
    assert_non_null(strchr(words.text, '\n'));
}

/* ---- consumers ---- */

static void consumers_that_fall_behind_come_first_and_are_coloured(void **state)
{
    (void)state;
    const char *heads = strstr(press("C"), "PENDING");
    assert_true(heads != NULL && strstr(heads, "FALLING BEHIND") < strstr(heads, "CAUGHT UP"));
    int y = ui->layout.body.y + 3; /* the second row, which is not selected */
    int warned = 0;
    for (int x = 0; x < ui->cols; x++) {
        warned += grid_cell(&ui->grid, x, y)->role == ROLE_WARN ? 1 : 0;
    }
    assert_true(warned >= (int)strlen("FALLING BEHIND"));
    (void)press("/falling\r");
    SHOWS("8 of 72");
}

static void on_a_narrow_screen_the_last_line_has_the_selected_rows_whole_names(void **state)
{
    (void)state;
    ui_resize(ui, 80, 24);
    (void)press("Cy");
    (void)press("k");
    SHOWS(JOINED(" > ", clipboard));
    SHOWS("BEHIND");
    SHOWS("RATE");
    ui_resize(ui, 64, 24); /* too narrow for both names */
    (void)press("k");
    SHOWS(JOINED(".  ", clipboard));
}

static void the_streams_of_applications_precede_farshores_own(void **state)
{
    (void)state;
    (void)press("S");
    LACKS("FARSHORE_");
    (void)press("/aws-eu-west-1 CUSTOMER\r");
    LACKS("FARSHORE_");
}

static void enter_leads_to_the_consumers_then_to_one_and_esc_leads_back(void **state)
{
    (void)state;
    (void)press("C/stale filter\r");
    find_stream(slow->stream);
    (void)press("\r");
    SHOWS(JOINED("STREAM  ", slow->stream->account, "/", slow->stream->name));
    SHOWS("replicas online");
    SHOWS(slow->name);
    LACKS(" 72");
    (void)press("\r");
    SHOWS(JOINED(slow->name, " on ", slow->stream->name));
    SHOWS("delivery rate");
    (void)press(ESC ESC);
    SHOWS("ALL STREAMS  1 of ");
    (void)press("v");
    SHOWS("replicas online");
    LACKS("FALLING BEHIND");
    (void)press(ESC "\rC");
    SHOWS("CONSUMERS  72, worst first");
}

static void the_main_table_has_the_same_keys(void **state)
{
    const struct large_stream *stream = slow->stream;

    (void)state;
    (void)press(JOINED("/", stream->account, "/", stream->name, "\ry"));
    assert_string_equal(clipboard, stream->name);
    (void)press("Y");
    assert_string_equal(clipboard, JOINED("nats stream info ", stream->name));
    (void)press("xW");
    assert_string_equal(words.text, JOINED(stream->account, "/", stream->name, "\n"));
    (void)press("\r");
    SHOWS("FALLING BEHIND");
    (void)press(ESC "v");
    assert_true(ui->state.page == PAGE_MAIN && ui->state.has_detail);
}

static void the_log_has_a_filter(void **state)
{
    (void)state;
    (void)press("L/stalled\r");
    SHOWS("filter: stalled");
    LACKS("No event matches");
    (void)press("/ !stalled\r");
    SHOWS("No event matches");
}

static void enter_shows_the_details_of_a_stream_without_consumers(void **state)
{
    (void)state;
    (void)press("S/FARSHORE_JOURNAL\r\r");
    assert_true(ui->state.has_detail && ui->state.page == PAGE_STREAMS);
}

/* ---- copy ---- */

static void y_copies_the_whole_name_on_a_narrow_screen_and_in_a_popup(void **state)
{
    (void)state;
    ui_resize(ui, 50, 20);
    find_stream(slow->stream);
    (void)press("y");
    assert_string_equal(clipboard, slow->stream->name);
    (void)press("\r\ry");
    assert_string_equal(clipboard, slow->name);
    (void)press(":yank screen\r");
    assert_non_null(strstr(clipboard, "FALLING BEHIND"));
}

static void capital_y_copies_the_command_of_each_kind_of_row(void **state)
{
    (void)state;
    find_stream(slow->stream);
    (void)press("Y");
    assert_string_equal(clipboard, JOINED("nats stream info ", slow->stream->name));
    SHOWS(JOINED("for account ", slow->stream->account));
    (void)press("\rY");
    assert_string_equal(clipboard,
                        JOINED("nats consumer info ", slow->stream->name, " ", slow->name));
    (void)press("RY");
    assert_string_equal(clipboard, "nats server report jetstream");
    (void)press("NY");
    assert_string_equal(clipboard, "nats server request connections --name='n 1' --filter-cid=7");
}

static void a_name_in_a_command_stays_text(void **state)
{
    (void)state;
    strbuf_reset(&words);
    nats_command(&words, "a;b", "consumer info", TEXT_PARTS("$(id)`id`", "-it's"));
    assert_string_equal(words.text,
                        "nats --js-domain='a;b' consumer info -- '$(id)`id`' '-it'\\''s'");
    strbuf_reset(&words);
    nats_command(&words, NULL, "stream info", TEXT_PARTS("A\\x1bB"));
    assert_string_equal(words.text, "");
}

/* ---- marks ---- */

static size_t count_commas(void)
{
    size_t count = 0;

    for (const char *at = words.text; *at != '\0'; at++) {
        count += *at == ',' ? 1 : 0;
    }
    return count;
}

static void a_verb_gets_the_marked_streams_and_never_the_filtered_ones(void **state)
{
    const struct large_stream *stream = &world->streams[3];

    (void)state;
    (void)press("/fraud\rjW");
    assert_int_equal(opened, action_of_verb(VERB_SWITCHOVER));
    assert_string_equal(words.text, "");
    (void)press(JOINED("S/mirror ", stream->account, "/", stream->mirror, "\rx"));
    SHOWS("1 marked");
    (void)press("S:failover dead it burnt\r");
    assert_string_equal(words.text, JOINED(stream->account, "/", stream->name, "\ndead it burnt"));
    (void)press("A");
    assert_string_equal(words.text, "");
    (void)press("SxSX");
    assert_string_equal(words.text, "");
}

static void all_listed_streams_are_marked_at_once_and_esc_clears_them(void **state)
{
    (void)state;
    (void)press("S/!farshore\r*SX");
    assert_int_equal(count_commas() + 1, LARGE_STREAMS);
    (void)press("S*SX");
    assert_string_equal(words.text, "");
    (void)press("S*S" ESC "X");
    assert_string_equal(words.text, "");
    (void)press("Cx*");
    assert_int_equal(ui->marks.count, 0);
}

static void no_more_streams_are_marked_than_a_form_takes(void **state)
{
    char name[STREAM_NAME_BYTES];

    (void)state;
    for (int width = 8; width <= 255; width += 247) {
        marks_clear(&ui->marks);
        for (int i = 0; i < 2 * ACTION_STREAMS_MOST; i++) {
            (void)snprintf(name, sizeof(name), "%0*d", width, i);
            bool is_marked = marks_set(&ui->marks, "APP", name);
            assert_int_equal(is_marked, marks_has(&ui->marks, "APP", name));
        }
        (void)press("X");
        assert_in_range(ui->marks.count, 400, ACTION_STREAMS_MOST);
        assert_int_equal(count_commas() + 1, ui->marks.count);
    }
    (void)press("Sx");
    SHOWS("1 NOT marked");
}

/* ---- recordings and messages ---- */

static void a_recording_reproduces_filters_sorts_marks_and_a_streams_consumers(void **state)
{
    struct ui *again = NULL;
    struct strbuf saved;

    (void)state;
    assert_int_equal(ui_create(&(struct ui_options){0}, &again, NULL), ST_OK);
    strbuf_init(&saved, alloc_heap());
    const char *steps[] = {"cc", "Ss/payments\r*", ESC,  "ss",          "s",
                           "\r", "s/e\r",          "\r", "\x1b\x1b\x1b"};
    for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
        (void)press(steps[i]);
        strbuf_reset(&saved);
        ui_save(ui, &saved);
        assert_int_equal(ui_load(again, saved.text, NULL), ST_OK);
        (void)draw(again);
        assert_int_equal(ui_hash(again), ui_hash(ui));
        assert_int_equal(again->state.scope.is_set, i >= 5 && i < 8);
        assert_int_equal(again->state.chart_span, SPAN_HOUR);
    }
    strbuf_destroy(&saved);
    ui_destroy(again);
}

static void the_single_filter_of_an_old_recording_applies_to_its_page(void **state)
{
    (void)state;
    assert_int_equal(ui_load(ui,
                             "{\"cols\":120,\"rows\":36,\"page\":\"consumers\",\"focus\":"
                             "\"consumers\",\"sort\":\"lag\",\"filter\":\"fraud\"}",
                             NULL),
                     ST_OK);
    (void)draw(ui);
    SHOWS(" of 72, worst first  filter: fraud");
}

static void a_message_hides_the_key_bar_only_for_seconds(void **state)
{
    (void)state;
    ui_show_message(ui, SEV_INFO, "closed; nothing was sent");
    int64_t left_ns = ui_age_message(ui, NS_PER_MINUTE);
    assert_in_range(left_ns, 2 * NS_PER_S, 5 * NS_PER_S);
    (void)draw(ui);
    LACKS("? help");
    assert_int_equal(ui_age_message(ui, NS_PER_MINUTE + left_ns), -1);
    (void)draw(ui);
    SHOWS("? help");
    LACKS("nothing was sent");
    ui_show_message(ui, SEV_WARN, "cannot arm");
    (void)ui_age_message(ui, 2 * NS_PER_MINUTE);
    (void)ui_age_message(ui, 3 * NS_PER_MINUTE);
    (void)draw(ui);
    SHOWS("? help");
    SHOWS("cannot arm");
    (void)press("j");
    LACKS("cannot arm");
}

static void the_help_has_the_list_keys_and_no_empty_section(void **state)
{
    (void)state;
    ui_resize(ui, 120, 150);
    (void)press("?");
    SHOWS("ON EVERY LIST");
    SHOWS("mark-row");
    LACKS("COMMANDS");
}

static void a_streams_consumers_fit_every_size(void **state)
{
    static const int sizes[][2] = {{80, 24}, {120, 36}, {200, 55}};
    char file[64];

    (void)state;
    find_stream(slow->stream);
    (void)press("\r");
    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
        ui_resize(ui, sizes[i][0], sizes[i][1]);
        (void)draw(ui);
        (void)snprintf(file, sizeof(file), "stream-consumers-%dx%d", sizes[i][0], sizes[i][1]);
        golden_compare(file, &shown);
    }
    for (int size = 1; size < 30; size++) {
        ui_resize(ui, 3 * size, size);
        (void)draw(ui);
    }
}

/* The rest come last, because the region stays dead. */
static void next_ignores_the_marks(void **state)
{
    (void)state;
    large_kill(world);
    (void)press("SxSn");
    assert_int_equal(ui->marks.count, 1);
    assert_int_not_equal(opened, ACTION_NONE);
    assert_null(strchr(words.text, '\n'));
}

static void a_runs_interim_copies_are_listed_only_on_request(void **state)
{
    struct plan *plan = large_plan(world, VERB_FAILOVER);
    const struct large_stream *stream = &world->streams[0];

    (void)state;
    for (uint32_t steps = 1; stream->stage < LARGE_DRAINING; steps += 10) {
        large_run_until(world, plan, steps);
    }
    assert_in_range(stream->stage, LARGE_DRAINING, LARGE_RECLAIMED);
    for (const char *page = "SR"; *page != '\0'; page++) {
        (void)press(JOINED((char[]){*page, '\0'}, "/", stream->account, "/", stream->mirror, "\r"));
        SHOWS("No row matches the filter.");
        SHOWS("The filter \"interim\" shows");
        (void)press("/ interim\ry");
        assert_string_equal(clipboard, stream->mirror);
    }
    plan_destroy(plan);
}

static void the_main_screen_has_the_lag_and_the_slow_consumers_at_every_width(void **state)
{
    (void)state;
    for (int cols = 40; cols <= 200; cols += 4) {
        ui_resize(ui, cols, 36);
        const char *heads = strstr(draw(ui), " MIRROR ");
        assert_non_null(heads);
        heads += strlen(" MIRROR ");
        assert_memory_equal(heads + strspn(heads, " "), "LAG ", 4);
        SHOWS(cols >= 56 ? "8 consumers are behind" : "8 behind");
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_main_screen_has_the_lag_and_the_slow_consumers_at_every_width),
        TEST(every_list_has_a_filter_sort_orders_and_names),
        TEST(a_filter_stays_on_its_own_list),
        TEST(a_page_without_a_list_says_that_it_has_no_filter),
        TEST(the_keys_act_on_a_row_that_the_filter_shows),
        TEST(each_list_has_its_own_sort_order),
        TEST(the_keys_of_verbs_work_on_every_page),
        TEST(released_keymap_lines_win_over_the_new_keys),
        TEST(consumers_that_fall_behind_come_first_and_are_coloured),
        TEST(on_a_narrow_screen_the_last_line_has_the_selected_rows_whole_names),
        TEST(the_streams_of_applications_precede_farshores_own),
        TEST(enter_leads_to_the_consumers_then_to_one_and_esc_leads_back),
        TEST(the_main_table_has_the_same_keys),
        TEST(the_log_has_a_filter),
        TEST(enter_shows_the_details_of_a_stream_without_consumers),
        TEST(y_copies_the_whole_name_on_a_narrow_screen_and_in_a_popup),
        TEST(capital_y_copies_the_command_of_each_kind_of_row),
        TEST(a_name_in_a_command_stays_text),
        TEST(a_verb_gets_the_marked_streams_and_never_the_filtered_ones),
        TEST(all_listed_streams_are_marked_at_once_and_esc_clears_them),
        TEST(no_more_streams_are_marked_than_a_form_takes),
        TEST(a_recording_reproduces_filters_sorts_marks_and_a_streams_consumers),
        TEST(the_single_filter_of_an_old_recording_applies_to_its_page),
        TEST(a_message_hides_the_key_bar_only_for_seconds),
        TEST(the_help_has_the_list_keys_and_no_empty_section),
        TEST(a_streams_consumers_fit_every_size),
        TEST(next_ignores_the_marks),
        TEST(a_runs_interim_copies_are_listed_only_on_request),
    };

    return cmocka_run_group_tests(tests, begin_world, end_world);
}

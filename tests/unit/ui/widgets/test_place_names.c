/*
 * test_place_names.c - servers, regions and links with long names can be told apart at every width.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/ui/ui.h"
#include "support/core/large_world.h"

static struct large_world *world;

/* The caller destroys *out. */
static void draw(int cols, const char *keys, struct strbuf *out)
{
    struct ui *ui = NULL;

    assert_int_equal(ui_create(&(struct ui_options){.is_ascii = true}, &ui, NULL), ST_OK);
    ui_resize(ui, cols, 45);
    (void)ui_draw(ui, world->model);
    ui_input_bytes(ui, world->model, keys, strlen(keys));
    (void)ui_draw(ui, world->model);
    strbuf_init(out, alloc_heap());
    ui_dump(ui, out);
    ui_destroy(ui);
}

/* So many lines have the marker, and their first words all differ. */
static void expect_distinct(int cols, const char *keys, const char *marker, size_t expected)
{
    const char *names[16];
    struct strbuf text;
    size_t count = 0;

    draw(cols, keys, &text);
    for (char *line = strtok(text.text, "\n"); line != NULL; line = strtok(NULL, "\n")) {
        if (strstr(line, marker) == NULL || count == 16) {
            continue;
        }
        line[1 + strcspn(line + 1, " ")] = '\0';
        for (size_t i = 0; i < count; i++) {
            assert_string_not_equal(names[i], line + 1);
        }
        names[count++] = line + 1;
    }
    assert_int_equal(count, expected);
    strbuf_destroy(&text);
}

static void expect_text(int cols, const char *keys, const char *part)
{
    struct strbuf text;

    draw(cols, keys, &text);
    assert_non_null(strstr(text.text, part));
    strbuf_destroy(&text);
}

static void shortened_servers_and_links_differ(void **state)
{
    (void)state;
    for (int cols = 44; cols <= 80; cols += 3) {
        expect_distinct(cols, "\t\tz", " store ", 7);
        expect_distinct(cols, "l", "  OK  ", 6);
    }
}

static void names_are_whole_where_there_is_room(void **state)
{
    (void)state;
    expect_text(80, "\t\tz", "nats-prod-" LARGE_PRIMARY "-2 ");
    expect_text(200, "", "nats-prod-" LARGE_PRIMARY "-2 ");
    expect_text(80, "l", LARGE_PRIMARY "->" LARGE_ARBITER " ");
    expect_text(120, "e", "gateway " LARGE_ARBITER "->" LARGE_PRIMARY " ");
    expect_text(120, "d", "192.0.2.10 " LARGE_PRIMARY " ");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(shortened_servers_and_links_differ),
        cmocka_unit_test(names_are_whole_where_there_is_room),
    };

    world = large_begin();
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    large_end(world);
    return failed;
}

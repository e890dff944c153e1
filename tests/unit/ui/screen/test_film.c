/*
 * test_film.c - frames as bytes: the first one whole, the next ones what changed, nothing for the same.
 */
#include "support/cmocka_all.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/ui/film.h"
#include "farshore/ui/ui.h"
#include "support/ui/world.h"

struct stage {
    struct world *world;
    struct ui *ui;
    struct film *film;
    struct strbuf out;
};

static void begin(struct stage *stage)
{
    struct ui_options options = {.term = NULL};
    struct theme theme;

    theme_init(&theme);
    stage->world = calloc(1, sizeof(*stage->world));
    assert_non_null(stage->world);
    world_init(stage->world, 3);
    world_start(stage->world);
    world_run(stage->world, 5);
    assert_int_equal(ui_create(&options, &stage->ui, NULL), ST_OK);
    assert_int_equal(film_create(&theme, false, &stage->film, NULL), ST_OK);
    strbuf_init(&stage->out, alloc_heap());
}

static void end(struct stage *stage)
{
    film_destroy(stage->film);
    ui_destroy(stage->ui);
    strbuf_destroy(&stage->out);
    world_destroy(stage->world);
    free(stage->world);
}

static size_t shoot(struct stage *stage)
{
    strbuf_reset(&stage->out);
    (void)ui_draw(stage->ui, stage->world->model);
    size_t count = film_put(stage->film, stage->ui, &stage->out);
    assert_int_equal(count, stage->out.length);
    assert_false(stage->out.has_failed);
    return count;
}

static void a_film_tells_only_what_changed(void **state)
{
    struct stage stage;
    (void)state;
    begin(&stage);
    size_t whole = shoot(&stage);
    assert_true(whole > 1000);
    assert_int_equal(shoot(&stage), 0);
    world_run(stage.world, 1);
    size_t changed = shoot(&stage);
    assert_true(changed > 0 && changed < whole / 2);
    end(&stage);
}

static void a_frame_of_another_size_is_whole(void **state)
{
    struct stage stage;
    (void)state;
    begin(&stage);
    (void)shoot(&stage);
    ui_resize(stage.ui, 120, 36);
    assert_true(shoot(&stage) > 2000);
    assert_non_null(strstr(stage.out.text, "rg1"));
    ui_resize(stage.ui, 1, 1);
    assert_true(shoot(&stage) > 0);
    end(&stage);
}

static void a_film_is_utf8_whatever_the_environment_says(void **state)
{
    struct stage stage;
    uint32_t codepoint = 0;
    bool has_wide = false;
    (void)state;
    assert_int_equal(setenv("LC_ALL", "C", 1), 0);
    begin(&stage);
    (void)shoot(&stage);
    for (size_t at = 0; at < stage.out.length;) {
        size_t bytes = text_decode(stage.out.text + at, stage.out.length - at, &codepoint);
        assert_true(bytes > 0);
        has_wide = has_wide || codepoint > 0x7f;
        at += bytes;
    }
    assert_true(has_wide);
    end(&stage);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_film_tells_only_what_changed),
        cmocka_unit_test(a_frame_of_another_size_is_whole),
        cmocka_unit_test(a_film_is_utf8_whatever_the_environment_says),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

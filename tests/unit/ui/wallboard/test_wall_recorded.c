/*
 * test_wall_recorded.c - the wallboard in every recording of the fixtures, which real servers made.
 *
 * Twice a second of each recording, the console and the wallboard are drawn, and their colours compared.
 */
#include "support/cmocka_all.h"

#include <glob.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/record/player.h"

#include "ui/screen/ui_impl.h"

#define STEP_NS (NS_PER_S / 2)

/* What a recording's wallboard must say at some time, and what it must never say. */
static const struct {
    const char *name, *once, *never;
} stories[] = {
    {"/calm.frec", " PROTECTED ", "AT RISK"},
    {"/app-503.frec", "not served: the probe api fails in rg1", "AT RISK"},
    {"/app-down.frec", "not served: the probe api fails in rg1", "AT RISK"},
    {"/blind.frec", "no server has answered", "not served"},
    {"/cut-link.frec", " AT RISK ", "not served"},
    {"/here.frec", "unknown whether applications are served", "not served"},
    {"/kill.frec", "not served: rg1 is DOWN", "served from rg2"},
    {"/one-node.frec", "served from rg1", "not served"},
    {"/partition.frec", "x DOWN x", "not served"},
    {"/two-nodes.frec", "not served: writes are failing on AGENTESE", "served from rg2"},
    {"/0.1.0/failover.frec", "Applications are served from rg2", "fenced, and no mirror"},
};

static size_t frames_of[SEV_CRIT + 1]; /* by the console's severity */
static size_t stories_seen;

static enum severity severity_of_row(const struct ui *ui, int row)
{
    enum theme_role role = grid_cell(&ui->grid, 0, row)->role;

    return role == ROLE_HEADLINE_CRIT      ? SEV_CRIT
           : role == ROLE_HEADLINE_WARN    ? SEV_WARN
           : role == ROLE_HEADLINE_UNKNOWN ? SEV_UNKNOWN
                                           : SEV_OK;
}

/* The second row is the console's headline, and the first of the wallboard's banner. */
static enum severity severity_shown(const struct ui *ui)
{
    assert_in_range(grid_cell(&ui->grid, 0, 1)->role, ROLE_HEADLINE_OK, ROLE_HEADLINE_CRIT);
    return severity_of_row(ui, 1);
}

static enum severity worst_row(const struct ui *ui)
{
    enum severity worst = SEV_OK;

    for (int row = 0; row < ui->grid.rows; row++) {
        worst = severity_of_row(ui, row) > worst ? severity_of_row(ui, row) : worst;
    }
    return worst;
}

static struct ui *open_ui(bool is_wall)
{
    struct ui *ui = NULL;

    assert_int_equal(
        ui_create(&(struct ui_options){.is_ascii = true, .is_wall = is_wall}, &ui, NULL), ST_OK);
    ui_resize(ui, 80, is_wall ? 24 : 4);
    return ui;
}

static void check_story(const char *path, const char *frames)
{
    for (size_t i = 0; i < ARRAY_COUNT(stories); i++) {
        if (strstr(path, stories[i].name) == NULL) {
            continue;
        }
        stories_seen++;
        if (strstr(frames, stories[i].once) == NULL || strstr(frames, stories[i].never) != NULL) {
            fail_msg("%s: expected \"%s\" and never \"%s\"", path, stories[i].once,
                     stories[i].never);
        }
    }
}

static bool has_unintended_stall(const struct model *model)
{
    enum mirror_state state = MIRROR_CAUGHT_UP;
    return view_mirror_warning(model, &state) > 0 && state == MIRROR_STALLED;
}

static void play(const char *path)
{
    struct ui *console = open_ui(false), *wall = open_ui(true);
    struct player *player = NULL;
    struct strbuf frames;
    int64_t next_ns = 0;

    strbuf_init(&frames, alloc_heap());
    assert_int_equal(player_open(path, &player, NULL), ST_OK);
    do {
        if (player_place(player).mono_ns < next_ns) {
            continue;
        }
        next_ns = player_place(player).mono_ns + STEP_NS;
        (void)ui_draw(console, player_model(player));
        (void)ui_draw(wall, player_model(player));
        size_t begin = frames.length;
        ui_dump(wall, &frames);
        if (strstr(frames.text + begin, "Applications are served from") != NULL) {
            assert_int_equal(severity_shown(wall), SEV_OK);
        }
        frames_of[severity_shown(console)]++;
        if (strstr(path, "/cut-link.frec") != NULL && has_unintended_stall(player_model(player))) {
            assert_int_equal(severity_shown(console), SEV_CRIT); /* also beside a DEGRADED region */
        }
        if (worst_row(wall) < severity_shown(console)) {
            fail_msg("%s: the banner is calmer than the headline at event %llu", path,
                     (unsigned long long)player_place(player).seq);
        }
    } while (player_next(player, NULL, NULL) == ST_OK);
    check_story(path, frames.text);
    strbuf_destroy(&frames);
    player_close(player);
    ui_destroy(console);
    ui_destroy(wall);
}

static void the_banner_is_never_calmer_than_the_headline_and_tells_each_story(void **state)
{
    glob_t found;

    (void)state;
    assert_int_equal(glob(FS_FIXTURES "/*/*.frec", 0, NULL, &found), 0);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        play(found.gl_pathv[i]);
    }
    globfree(&found);
    print_message("headlines: %zu OK, %zu unknown, %zu warning, %zu critical\n", frames_of[SEV_OK],
                  frames_of[SEV_UNKNOWN], frames_of[SEV_WARN], frames_of[SEV_CRIT]);
    assert_true(frames_of[SEV_OK] > 100 && frames_of[SEV_WARN] > 100 && frames_of[SEV_CRIT] > 100);
    assert_true(frames_of[SEV_UNKNOWN] > 0);
    assert_int_equal(stories_seen, ARRAY_COUNT(stories));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_banner_is_never_calmer_than_the_headline_and_tells_each_story),
    };

    return cmocka_run_group_tests_name("ui_wall_recorded", tests, NULL, NULL);
}

/*
 * wall.c - composes the wallboard, a read-only screen that answers two questions from across a
 * room: are we serving, and are we protected?
 *
 * How:   read the facts and the answers, compute the layout, then draw each band.
 * Rules: nothing here changes the model or the state. Help never covers the banner.
 * See:   wall_layout.c; tests/golden/ui/wall-*
 */
#include "wall.h"

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "ui/advice/incident_line.h"

#define LATE_NS (250 * NS_PER_MS) /* shortest wallboard stall that is reported */

struct area wall_area(const struct wall *wall, enum wall_band band)
{
    const struct wall_layout *layout = &wall->layout;
    const struct area *root = &wall->screen->root;
    int margin = wall_margin(root->cols);

    return area_part(root, margin, layout->y[band], root->cols - 2 * margin, layout->rows[band]);
}

/* One step per half interval, so that each poll's reply advances it, and nothing else does. */
static char heartbeat_of(const struct screen *screen)
{
    static const char beats[] = {'|', '/', '-', '\\'};
    const struct session_view *session = &screen->session;
    int64_t step_ns = session->interval_ns / 2;

    if (session->data_age_ns < 0 || step_ns <= 0) {
        return beats[0];
    }
    return beats[(uint64_t)((model_mono_ns(screen->model) - session->data_age_ns) / step_ns) %
                 ARRAY_COUNT(beats)];
}

/* The deployment's name on the left, and the signs of life on the right. */
static void draw_header(const struct wall *wall)
{
    const struct screen *screen = wall->screen;
    const struct session_view *session = &screen->session;
    struct area area = wall_area(wall, BAND_HEADER);
    struct line line = line_begin(&area, 0);
    char time[DURATION_TEXT_BYTES] = "--:--:--Z";
    struct wall_text name = {0}, life = {0};

    if (session->late_ns >= LATE_NS) {
        char late[DURATION_TEXT_BYTES];
        (void)duration_print_lag(late, session->late_ns);
        wall_text_add(&life, ROLE_WARN, 3, "screen %s late", late);
    }
    wall_text_add(&life, ROLE_DIM, 4, "? help");
    if (session->data_age_ns < 0) {
        wall_text_add(&life, ROLE_WARN, 2, "no data yet");
    } else {
        char age[DURATION_TEXT_BYTES];
        (void)duration_print_lag(age, session->data_age_ns);
        wall_text_add(&life, wall->facts.has_data ? ROLE_DIM : ROLE_WARN, 2, "data %s old", age);
    }
    wall_text_add(&life, ROLE_TOP, 0, "[%c]", heartbeat_of(screen));
    if (model_at_ns(screen->model) > 0) {
        (void)time_print_clock(time, model_at_ns(screen->model));
    }
    wall_text_add(&life, ROLE_TITLE, 1, "%s", time);
    int life_cols = segments_cols(life.parts, life.count, WALL_GAP, area.grid->is_ascii);
    life_cols = life_cols < area.cols * 2 / 3 ? life_cols : area.cols * 2 / 3;
    struct area left = area_part(&area, 0, 0, area.cols - life_cols - 1, area.rows);
    wall_text_add(&name, ROLE_MODE, 1, "WALLBOARD");
    wall_text_add(&name, ROLE_TITLE, 2, "%s", session->context != NULL ? session->context : "");
    wall_text_draw(&left, &name);
    line_to(&line, area.cols - life_cols);
    wall_text_put(&line, &life, false);
}

static void draw_incident(const struct wall *wall)
{
    struct area area = wall_area(wall, BAND_INCIDENT);

    if (area.rows > 0) {
        area.cols += wall_margin(wall->screen->root.cols); /* the console's width, and its words */
        struct line line = line_begin(&area, 0);
        incident_line_draw(&line, &wall->facts.top.incident);
    }
}

static void draw_help(const struct wall *wall)
{
    static const char *const lines[] = {
        "The wallboard is read-only. To act, open a console: farshore",
        "q quit   t next theme   ? close this help",
        "",
        "SERVING       the region has the streams, and no known fault stops clients",
        "PARTLY, NOT   some, or all, streams or applications fail; IMPAIRED: a warning",
        "UNKNOWN       the signals disagree, or there are too few",
        "PROTECTED     every stream has a current copy in another region",
        "AT RISK       a failover would lose more than moments; NOT READY: it would fail",
        "UNPROTECTED   no other region has a usable copy; NO STANDBY: it is DOWN",
        "CHANGING      a switchover or a failback is replacing the mirrors",
        "",
        "The banner ends with the console's headline, in that line's own colour.",
        "The heartbeat [|] moves when a server replies. If it or the clock stops, the",
        "screen is stale. After 3 missed polls the banner says NO DATA.",
    };
    int top = wall->layout.y[BAND_INCIDENT];
    const struct area *root = &wall->screen->root;
    struct area area = area_part(root, 0, top, root->cols, root->rows - top);

    area_fill(&area, 0, 0, area.cols, area.rows, ROLE_TEXT);
    for (size_t i = 0; i < ARRAY_COUNT(lines); i++) {
        struct line line =
            line_begin(&area, (int)i + (area.rows > (int)ARRAY_COUNT(lines) ? 1 : 0));
        line_to(&line, wall_margin(root->cols));
        line_field(&line, i == 0 ? ROLE_TITLE : ROLE_TEXT, line_left(&line), lines[i]);
    }
}

static void lay_out(struct wall *wall, const struct wall_text *notice)
{
    const struct area *root = &wall->screen->root;
    struct wall_wants wants = {.tiles = wall_tiles(wall),
                               .has_incident = wall->facts.top.incident.region != NULL,
                               .has_kube = wall->facts.top.kube != NULL};

    if (notice->count > 0) {
        wants.notice_rows = wall_text_rows(
            notice->parts[0].text, root->cols - 2 * wall_margin(root->cols), root->grid->is_ascii);
    }
    wall_lists_want(wall, &wants);
    wall_layout_compute(&wall->layout, root->cols, root->rows, &wants);
}

void wall_draw(struct screen *screen)
{
    struct wall wall = {.screen = screen};
    struct wall_text notice = {0};

    view_session(screen->model, &screen->session);
    wall_facts_read(screen, &wall.facts);
    wall_service_read(screen, &wall.facts, &wall.service);
    wall_protection_read(screen, &wall.facts, &wall.protection);
    wall_notice_read(&wall, &notice);
    lay_out(&wall, &notice);

    struct area notice_area = wall_area(&wall, BAND_NOTICE);
    grid_blank(screen->root.grid);
    draw_header(&wall);
    wall_draw_banner(&wall);
    draw_incident(&wall);
    wall_text_draw(&notice_area, &notice);
    wall_draw_protection(&wall);
    wall_draw_regions(&wall);
    wall_draw_tiles(&wall);
    wall_draw_charts(&wall);
    wall_draw_lists(&wall);
    if (screen->state->page == PAGE_HELP) {
        draw_help(&wall);
    }
}

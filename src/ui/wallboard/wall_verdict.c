/*
 * wall_verdict.c - the top of the wallboard: the header with its heartbeat, and the verdicts.
 *
 * How:   the primary and the standby get a half each, other regions a row. Without halves, the
 *        worst region is large. While no server responds, a full-width NO DATA replaces them.
 * Rules: the numbers of a silent region are "?". BLIND and UNKNOWN never look like OK.
 * See:   ARCHITECTURE.md; the screens in tests/golden/ui
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"

#include "ui/widgets/top.h"
#include "wall.h"

#define LATE_NS (250 * NS_PER_MS) /* shortest wallboard stall that is reported */

static enum theme_role big_role(enum severity severity)
{
    return severity == SEV_CRIT   ? ROLE_BIG_CRIT
           : severity == SEV_WARN ? ROLE_BIG_WARN
           : severity == SEV_OK   ? ROLE_BIG_OK
                                  : ROLE_BIG_UNKNOWN;
}

static const char *shown_word(const struct wall_region *region)
{
    return wall_is_moved(region) ? moved_label(region->moved.state)
                                 : verdict_word(region->view.verdict);
}

struct wall_word wall_verdict_word(const struct wall_region *region)
{
    enum verdict verdict = region->view.verdict;
    enum severity severity = wall_severity(region);
    bool is_unreachable = verdict == VERDICT_UNREACHABLE;

    return (struct wall_word){.word = is_unreachable ? "UNREACHABLE" : shown_word(region),
                              .brief = is_unreachable ? "UNREACH" : NULL,
                              .big = big_role(severity),
                              .plain = role_of_severity(severity)};
}

/* ---- the header ---- */

static void data_segment(const struct wall *wall, struct segment *out)
{
    int64_t age_ns = wall->screen->session.data_age_ns;
    char age[DURATION_TEXT_BYTES];
    char text[48] = "no data yet";

    if (age_ns >= 0) {
        (void)duration_print_lag(age, age_ns);
        (void)snprintf(text, sizeof(text), "data %s old", age);
    }
    segment_set(out, wall->facts.has_data ? ROLE_TOP : ROLE_WARN, 3, text);
    segment_set_brief(out, 5, age_ns >= 0 ? age : "no data");
}

void wall_draw_header(const struct wall *wall)
{
    static const char beats[WALL_BEATS] = {'|', '/', '-', '\\'};
    const struct session_view *session = &wall->screen->session;
    bool is_wide = wall->layout.is_wide;
    struct area area = wall_area(wall, BAND_HEADER, -1);
    struct line line = line_begin(&area, 0);
    char clock[DURATION_TEXT_BYTES] = "--:--:--Z";
    char text[96];
    struct segment parts[6];

    segment_set(&parts[0], ROLE_MODE, 6, is_wide ? "WALLBOARD read-only" : "WALLBOARD");
    segment_set(&parts[1], ROLE_TOP, 7, session->context == NULL ? "?" : session->context);
    if (model_at_ns(wall->screen->model) > 0) {
        (void)time_print_clock(clock, model_at_ns(wall->screen->model));
    }
    segment_set(&parts[2], ROLE_TOP, 2, clock);
    data_segment(wall, &parts[3]);
    (void)snprintf(text, sizeof(text), "%s[%c]", area.cols >= 72 ? "heartbeat " : "",
                   beats[wall->facts.beat % WALL_BEATS]);
    segment_set(&parts[4], ROLE_TOP, 0, text);
    text[0] = '\0';
    if (session->late_ns >= LATE_NS) {
        (void)duration_print_lag(clock, session->late_ns);
        (void)snprintf(text, sizeof(text), "screen %s late", clock);
    }
    segment_set(&parts[5], ROLE_WARN, 4, text);
    line_to(&line, area.cols > 20 ? 1 : 0);
    line_segments(&line, parts, 6, is_wide ? 3 : 2);
}

/* ---- a region ---- */

/* "us-east (primary)". */
static void name_text(const struct region_view *view, char *out, size_t out_bytes)
{
    (void)snprintf(out, out_bytes, view->role == ROLE_NONE ? "%s" : "%s (%s)", view->name,
                   name_of(&names_region_role, view->role));
}

/* "12,310", "12,310 (+1,954 in 60s)", "?". */
static void clients_text(const struct wall_region *region, bool is_wide, char *out,
                         size_t out_bytes)
{
    const struct region_view *view = &region->view;
    char count[NUMBER_TEXT_BYTES];
    char delta[NUMBER_TEXT_BYTES];
    bool has_delta = view->clients_delta_60s != 0;

    if (!region->has_responded || view->clients.trust != TRUST_OK) {
        (void)snprintf(out, out_bytes, "?");
        return;
    }
    (void)number_print_grouped(count, view->clients.number);
    (void)number_print_grouped(delta, view->clients_delta_60s);
    const char *sign = view->clients_delta_60s > 0 ? "+" : "";
    if (has_delta && is_wide) {
        (void)snprintf(out, out_bytes, "%s (%s%s in 60s)", count, sign, delta);
    } else {
        (void)snprintf(out, out_bytes, "%s", count);
    }
}

static void healthy_segments(const struct wall_region *region, bool is_wide, struct segment *parts)
{
    char text[SEGMENT_BYTES];
    char clients[96];
    bool is_short = region->view.servers_up < region->view.servers;

    if (!region->has_responded) {
        (void)snprintf(text, sizeof(text), "servers ?");
    } else {
        (void)snprintf(text, sizeof(text), "servers %u/%u", region->view.servers_up,
                       region->view.servers);
    }
    segment_set(&parts[0],
                !region->has_responded ? ROLE_UNKNOWN
                : is_short             ? ROLE_WARN
                                       : ROLE_TEXT,
                1, text);
    clients_text(region, is_wide, clients, sizeof(clients));
    (void)snprintf(text, sizeof(text), "clients %s", clients);
    segment_set(&parts[1], clients[0] == '?' ? ROLE_UNKNOWN : ROLE_TEXT, 2, text);
}

/* Duration, agreement of the signals, countdown and reason. */
static void trouble_segments(const struct wall_region *region, bool is_wide, struct segment *parts)
{
    const struct region_view *view = &region->view;
    bool has_votes = region->verdict.of > 0;
    char clock[DURATION_TEXT_BYTES];
    char text[SEGMENT_BYTES];

    (void)duration_print_clock(clock, view->for_ns < 0 ? 0 : view->for_ns);
    (void)snprintf(text, sizeof(text), "%s%sfor %s",
                   view->verdict == VERDICT_UNREACHABLE ? verdict_word(view->verdict) : "",
                   view->verdict == VERDICT_UNREACHABLE ? " " : "", clock);
    segment_set(&parts[0], ROLE_TEXT, 1, text);
    (void)snprintf(text, sizeof(text), "for %s", clock);
    segment_set_brief(&parts[0], 5, text);
    agreement_text(&region->verdict, !is_wide, text, sizeof(text));
    segment_set(&parts[1], region->verdict.dissent[0] != '\0' ? ROLE_WARN : ROLE_TEXT, 2, text);
    (void)snprintf(text, sizeof(text), "%u/%u signals", region->verdict.agree, region->verdict.of);
    segment_set_brief(&parts[1], 4, has_votes ? text : "");
    countdown_text(&region->verdict, text, sizeof(text));
    segment_set(&parts[2], ROLE_TEXT, 3, text);
    segment_set(&parts[3], ROLE_TEXT, has_votes ? 6 : 2, view->reason);
}

static void put_detail(const struct wall *wall, struct line *line, const struct wall_region *region)
{
    bool is_healthy = region->view.verdict == VERDICT_OK;
    bool is_wide = wall->layout.is_wide;
    struct segment parts[4];

    for (int i = 0; i < 4; i++) {
        segment_set(&parts[i], ROLE_TEXT, 9, "");
    }
    if (is_healthy) {
        healthy_segments(region, is_wide, parts);
    } else {
        trouble_segments(region, is_wide, parts);
    }
    line_segments(line, parts, 4, is_wide ? 3 : 2);
}

/* A region in one row: word, name, and as much of the rest as there is room for. */
static void put_row(const struct wall *wall, struct line *line, const struct wall_region *region)
{
    const struct region_view *view = &region->view;
    bool has_data = wall->facts.has_data;
    enum severity severity = wall_severity(region);
    int64_t for_ns = wall_is_moved(region) ? region->moved.for_ns : view->for_ns;
    char clock[DURATION_TEXT_BYTES];
    char text[SEGMENT_BYTES];
    struct segment parts[4];

    segment_set(&parts[0], role_of_severity(severity), 0, shown_word(region));
    name_text(view, text, sizeof(text));
    segment_set(&parts[1], ROLE_TITLE, 2, text);
    segment_set_brief(&parts[1], 4, view->name);
    (void)duration_print_clock(clock, for_ns < 0 ? 0 : for_ns);
    if (severity != SEV_OK) {
        (void)snprintf(text, sizeof(text), "for %s", clock);
    } else if (region->has_responded) {
        (void)snprintf(text, sizeof(text), "servers %u/%u", view->servers_up, view->servers);
    } else {
        (void)snprintf(text, sizeof(text), "servers ?");
    }
    segment_set(&parts[2], ROLE_TEXT, 3, has_data ? text : "");
    segment_set(&parts[3], ROLE_TEXT, 5, has_data && severity != SEV_OK ? view->reason : "");
    line_segments(line, parts, 4, wall->layout.is_wide ? 2 : 1);
}

static bool is_in_pair(const struct wall *wall, size_t region)
{
    return wall->facts.pair[0] == region || wall->facts.pair[1] == region;
}

/* The remaining regions, worst first. The last row counts those that do not fit. */
static void draw_others(const struct wall *wall)
{
    const struct wall_facts *facts = &wall->facts;
    struct area area = wall_area(wall, BAND_OTHERS, -1);
    size_t hidden = 0;
    int row = 0;

    for (size_t i = 0; i < facts->regions; i++) {
        size_t region = facts->order[i];
        bool is_shown = wall->layout.is_split ? is_in_pair(wall, region)
                                              : facts->has_data && region == facts->worst;
        struct line line = line_begin(&area, row);
        if (is_shown) {
            continue;
        }
        hidden += row >= area.rows ? 1 : 0;
        if (row < area.rows) {
            line_to(&line, wall->layout.is_wide ? 3 : area.cols > 20 ? 1 : 0);
            put_row(wall, &line, &facts->region[region]);
            row++;
        }
    }
    if (hidden > 0 && area.rows > 0) {
        char text[32];
        struct line line = line_begin(&area, area.rows - 1);
        (void)snprintf(text, sizeof(text), area.cols >= 40 ? " +%zu regions" : " +%zu", hidden);
        line_to(&line, area.cols - (int)strlen(text));
        line_put(&line, ROLE_WARN, text);
    }
}

/* ---- halves and headlines ---- */

static void draw_half(const struct wall *wall, int half)
{
    const struct wall_facts *facts = &wall->facts;
    bool is_wide = wall->layout.is_wide;
    size_t index = facts->pair[half];
    struct area names = wall_area(wall, BAND_NAMES, half);
    struct area word = wall_area(wall, BAND_VERDICT, half);
    struct area detail = wall_area(wall, BAND_DETAIL, half);
    struct line line = line_begin(&names, 0);
    char text[SEGMENT_BYTES];

    line_to(&line, is_wide ? 3 : 1);
    if (index >= facts->regions) {
        line = line_begin(names.rows > 0 ? &names : &word, 0);
        line_to(&line, 1);
        line_put(&line, ROLE_UNKNOWN, "no region is known yet");
        return;
    }
    const struct wall_region *region = &facts->region[index];
    name_text(&region->view, text, sizeof(text));
    if (half == 0 && facts->failover.to != NULL) {
        size_t length = strlen(text);
        (void)snprintf(text + length, sizeof(text) - length, " %sfailed over to %.60s",
                       facts->failover.is_partial ? "partly " : "", facts->failover.to);
    }
    line_words(&line, ROLE_TITLE, line_left(&line) - 1, text);
    if (names.rows == 0) { /* no room for big letters: all of it in one row */
        line = line_begin(&word, 0);
        line_to(&line, 1);
        put_row(wall, &line, region);
        return;
    }
    struct wall_word big = wall_verdict_word(region);
    wall_put_word(wall, &word, is_wide ? 3 : 1, &big);
    line = line_begin(&detail, 0);
    line_to(&line, is_wide ? 3 : 1);
    put_detail(wall, &line, region);
}

/* Below a headline: the verdicts of the two halves, or of the worst region, a row each. */
static void draw_pair_rows(const struct wall *wall)
{
    const struct wall_facts *facts = &wall->facts;
    bool is_split = wall->layout.is_split;

    for (int half = 0; half < (is_split ? 2 : 1); half++) {
        struct area detail = wall_area(wall, BAND_DETAIL, is_split ? half : -1);
        struct line line = line_begin(&detail, 0);
        size_t region = is_split          ? facts->pair[half]
                        : facts->has_data ? facts->worst
                                          : SIZE_MAX; /* draw_others() lists them all */
        if (region < facts->regions) {
            line_to(&line, wall->layout.is_wide ? 3 : 1);
            put_row(wall, &line, &facts->region[region]);
        }
    }
}

/* While no server responds: NO DATA, and below it the verdicts without numbers. */
static void draw_no_data(const struct wall *wall)
{
    bool is_wide = wall->layout.is_wide;
    struct area names = wall_area(wall, BAND_NAMES, -1);
    struct area area = wall_area(wall, BAND_VERDICT, -1);
    struct wall_word word = {.word = "NO DATA", .big = ROLE_BIG_UNKNOWN, .plain = ROLE_UNKNOWN};
    struct line line = line_begin(&names, 0);
    int64_t age_ns = wall->screen->session.data_age_ns;
    char age[DURATION_TEXT_BYTES];

    line_to(&line, is_wide ? 3 : 1);
    if (age_ns < 0) {
        line_put(&line, ROLE_TITLE,
                 "no server has answered yet: the state of every region is unknown");
    } else {
        (void)duration_print_age(age, age_ns);
        line_printf(&line, ROLE_TITLE, "no server has answered for %s: all numbers are unknown",
                    age);
    }
    wall_put_word(wall, &area, is_wide ? 3 : 1, &word);
    draw_pair_rows(wall);
}

static const char *moved_meaning(enum moved_state state)
{
    switch (state) {
    case MOVED_SPLIT:
        return "two regions accept the same subjects; keep clients away";
    case MOVED_UNSERVED:
        return "streams are fenced and none is promoted; writes are failing";
    case MOVED_UNREPORTED:
        return "keep clients away until every server confirms the fence";
    case MOVED_STALE:
        return "deleted streams are still served; keep clients away";
    case MOVED_NOTHING:
    case MOVED_AWAY:
    case MOVED_FENCED:
        break;
    }
    return "its streams were failed over";
}

/* A full-width headline for a state that verdicts do not cover. The verdicts go below it. */
static void draw_headline(const struct wall *wall)
{
    const struct moved_problem *moved = &wall->facts.moved;
    const char *state = moved_label(moved->state);
    bool is_wide = wall->layout.is_wide;
    struct area names = wall_area(wall, BAND_NAMES, -1);
    struct area area = wall_area(wall, BAND_VERDICT, -1);
    struct wall_word word = {.word = state,
                             .brief = moved->state == MOVED_SPLIT   ? "SPLIT"
                                      : moved->state == MOVED_STALE ? "STALE"
                                                                    : NULL,
                             .big = ROLE_BIG_CRIT,
                             .plain = ROLE_CRIT};
    struct line line = line_begin(names.rows > 0 ? &names : &area, 0);
    char text[SEGMENT_BYTES];

    if (names.rows == 0) {
        line_printf(&line, ROLE_CRIT, "%s %.60s", state, moved->region);
        return;
    }
    line_to(&line, is_wide ? 3 : 1);
    (void)snprintf(text, sizeof(text), "%s %.60s: %s", state, moved->region,
                   moved_meaning(moved->state));
    line_field(&line, ROLE_CRIT, line_left(&line) - 1, text);
    wall_put_word(wall, &area, is_wide ? 3 : 1, &word);
    draw_pair_rows(wall);
}

/* Without halves: the worst region, or OK if all are healthy. */
static void draw_worst(const struct wall *wall)
{
    const struct wall_facts *facts = &wall->facts;
    struct area names = wall_area(wall, BAND_NAMES, -1);
    struct area area = wall_area(wall, BAND_VERDICT, -1);
    struct area detail = wall_area(wall, BAND_DETAIL, -1);
    struct wall_word word = {.word = "OK", .big = ROLE_BIG_OK, .plain = ROLE_OK};
    struct line line = line_begin(&names, 0);
    char text[SEGMENT_BYTES];

    line_to(&line, 1);
    if (facts->regions == 0) {
        word =
            (struct wall_word){.word = "NO REGION", .big = ROLE_BIG_UNKNOWN, .plain = ROLE_UNKNOWN};
    } else if (facts->worst == SIZE_MAX) {
        line_printf(&line, ROLE_TITLE, "all %zu regions", facts->all_regions);
    } else {
        name_text(&facts->region[facts->worst].view, text, sizeof(text));
        line_field(&line, ROLE_TITLE, line_left(&line) - 1, text);
        word = wall_verdict_word(&facts->region[facts->worst]);
    }
    if (names.rows == 0 && facts->worst != SIZE_MAX) {
        line = line_begin(&area, 0);
        put_row(wall, &line, &facts->region[facts->worst]);
        return;
    }
    wall_put_word(wall, &area, area.cols > 20 ? 2 : 0, &word);
    if (facts->worst != SIZE_MAX) {
        line = line_begin(&detail, 0);
        line_to(&line, 1);
        put_detail(wall, &line, &facts->region[facts->worst]);
    }
}

void wall_draw_verdicts(const struct wall *wall)
{
    const struct wall_facts *facts = &wall->facts;
    struct area notice = wall_area(wall, BAND_NOTICE, -1);
    struct line line = line_begin(&notice, 0);

    if (!facts->has_data) {
        draw_no_data(wall);
    } else if (wall_has_headline(facts)) {
        draw_headline(wall);
    } else if (wall->layout.is_split) {
        draw_half(wall, 0);
        draw_half(wall, 1);
    } else {
        draw_worst(wall);
    }
    draw_others(wall);
    if (notice.rows == 0) {
        return;
    }
    line_to(&line, wall->layout.is_wide ? 3 : 1);
    line_words(&line, role_of_severity(facts->notice_severity), line_left(&line), facts->notice);
}

/*
 * top.c - the top lines, which are never covered: is it live, what is wrong, what to do.
 *
 * Line 1 has the session and this console's own connection, line 2 the headline (top_verdict.c),
 * line 3 the next step (top_next.c). In an incident, line 4 has its stages.
 * Parts that do not fit are dropped by rank, never the verdict.
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/views/view_topology.h"

#include "ui/advice/incident_line.h"
#include "ui/widgets/screen.h"
#include "ui/widgets/top.h"

#define LATE_NS (250 * NS_PER_MS) /* shortest console stall that is reported */

void lost_text(const struct model *model, char *out, size_t out_bytes)
{
    struct model_overflow lost = model_overflow(model);
    const struct {
        const char *name;
        uint64_t count;
    } parts[] = {
        {"queue", lost.queue},     {"regions", lost.regions}, {"servers", lost.servers},
        {"streams", lost.streams}, {"mirrors", lost.mirrors}, {"probes", lost.probes},
        {"dns", lost.dns},         {"texts", lost.texts},     {"memory", lost.memory},
    };
    size_t used = 0;

    out[0] = '\0';
    for (size_t i = 0; i < ARRAY_COUNT(parts); i++) {
        if (parts[i].count > 0 && used < out_bytes) {
            int more =
                snprintf(out + used, out_bytes - used, "%s %llu %s", used == 0 ? "NOT SHOWN:" : ",",
                         (unsigned long long)parts[i].count, parts[i].name);
            used += more > 0 ? (size_t)more : 0;
        }
    }
}

/* "data 0.4s old"; how long ago any server answered. */
static enum theme_role data_text(const struct screen *screen, char *out, size_t out_bytes,
                                 bool is_short)
{
    char age[DURATION_TEXT_BYTES];
    int64_t age_ns = screen->session.data_age_ns;

    if (age_ns < 0) {
        (void)snprintf(out, out_bytes, is_short ? "no data" : "no data yet");
        return ROLE_WARN;
    }
    (void)duration_print_lag(age, age_ns);
    (void)snprintf(out, out_bytes, "data %s old", age);
    return age_ns > 3 * NS_PER_S ? ROLE_WARN : ROLE_TOP;
}

/* "00:07:34", "3d04h". */
static void print_length(char *out, size_t out_bytes, int64_t ns)
{
    int64_t seconds = ns / NS_PER_S;

    if (seconds < 100 * 3600) {
        (void)snprintf(out, out_bytes, "%02lld:%02d:%02d", (long long)(seconds / 3600),
                       (int)(seconds / 60 % 60), (int)(seconds % 60));
    } else {
        (void)duration_print_clock(out, ns);
    }
}

/* "rec ON 00:07:34", "rec ON, 3,553 lost". A failing recorder outranks most other parts. */
static void recording_segment(const struct screen *screen, bool is_short, struct segment *out)
{
    struct recorder_view recorder;
    char detail[DURATION_TEXT_BYTES] = "";
    char text[96];

    view_recorder(screen->model, &recorder);
    bool is_on = recorder.health == RECORDER_ON;
    bool is_failing = recorder.health == RECORDER_FAILING;
    bool has_lost = recorder.lost > 0 && (is_on || (is_failing && !is_short));
    if (has_lost && is_on && !is_short) {
        (void)number_print_grouped(detail, recorder.lost);
    } else if (has_lost) {
        (void)number_print_short(detail, recorder.lost);
    } else if (is_on) {
        print_length(detail, sizeof(detail), recorder.for_ns);
    }
    (void)snprintf(text, sizeof(text), "rec%s%s%s%s%s", is_on && is_short ? "" : " ",
                   is_on && is_short ? "" : name_of(&names_recorder_health, recorder.health),
                   has_lost            ? ", "
                   : detail[0] != '\0' ? " "
                                       : "",
                   detail, has_lost ? " lost" : "");
    segment_set(out, is_failing || has_lost ? ROLE_WARN : ROLE_TOP,
                is_failing ? 1
                : has_lost ? 4
                           : 6,
                text);
}

/* The observer's state. Having no observer is not a warning. */
static void observer_segment(const struct screen *screen, struct segment *out)
{
    char state[48];
    char text[64] = "";
    enum theme_role role = observer_text(screen->model, state, sizeof(state));

    if (strcmp(state, "?") != 0) {
        (void)snprintf(text, sizeof(text), "observer %s",
                       role == ROLE_WARN || strcmp(state, "none") == 0 ? state : "OK");
    }
    segment_set(out, role, role == ROLE_WARN ? 5 : 9, text);
}

/* "my connection: OK"; when it is not, with how many of its checks succeed. */
static void connection_segment(const struct top_facts *facts, struct segment *out)
{
    enum severity severity =
        facts->own_link == VERDICT_BLIND ? SEV_CRIT : severity_of_verdict(facts->own_link);
    bool has_controls = facts->controls > 0;
    char text[64];

    (void)snprintf(text, sizeof(text), "my connection: %s", verdict_word(facts->own_link));
    segment_set(out, role_of_severity(severity), 1, text);
    if (severity != SEV_OK) {
        segment_set_brief(out, 7, text);
        (void)snprintf(out->text, sizeof(out->text), "%s (%u/%u %s)", text,
                       has_controls ? facts->controls_up : facts->connections_up,
                       has_controls ? facts->controls : facts->connections,
                       has_controls ? "checks pass" : "regions connected");
    }
}

/* The parts of the first line, in order. */
enum part {
    PART_CLOCK,
    PART_CONTEXT,
    PART_USER,
    PART_ACCESS,
    PART_RECORDING,
    PART_DATA,
    PART_LOST,
    PART_LATE,
    PART_OBSERVER,
    PART_TOPOLOGY,
    PART_CONNECTION,
    PARTS
};

static void session_segments(const struct screen *screen, bool is_short, struct segment *parts)
{
    const struct session_view *session = &screen->session;
    bool is_writable = screen->top->is_writable;
    enum topology topology = screen->facts->topology;
    char clock[DURATION_TEXT_BYTES] = "--:--:--Z";
    char text[256] = "";

    if (model_at_ns(screen->model) > 0) {
        (void)time_print_clock(clock, model_at_ns(screen->model));
    }
    segment_set(&parts[PART_CLOCK], ROLE_TOP, 2, clock);
    segment_set(&parts[PART_CONTEXT], ROLE_TITLE, 6,
                session->context == NULL ? "" : session->context);
    if (session->operator_name != NULL) {
        (void)snprintf(text, sizeof(text), "%s%s%s", session->operator_name,
                       session->host == NULL ? "" : "@",
                       session->host == NULL ? "" : session->host);
    }
    segment_set(&parts[PART_USER], ROLE_TOP, 8, text);
    segment_set(&parts[PART_ACCESS], is_writable ? ROLE_WRITE : ROLE_READ_ONLY, 0,
                is_writable ? "WRITE" : "READ-ONLY");
    recording_segment(screen, is_short, &parts[PART_RECORDING]);
    enum theme_role role = data_text(screen, text, sizeof(text), is_short);
    segment_set(&parts[PART_DATA], role, role == ROLE_WARN ? 3 : 7, text);
    lost_text(screen->model, text, sizeof(text));
    segment_set(&parts[PART_LOST], ROLE_WARN, 4, text);
    text[0] = '\0';
    if (session->late_ns >= LATE_NS) {
        (void)duration_print_lag(clock, session->late_ns);
        (void)snprintf(text, sizeof(text), "console stalled %s", clock);
    }
    segment_set(&parts[PART_LATE], ROLE_WARN, 5, text);
    observer_segment(screen, &parts[PART_OBSERVER]);
    segment_set(&parts[PART_TOPOLOGY], ROLE_TOP, 10,
                topology == TOPOLOGY_UNKNOWN ? "" : topology_name(topology));
    connection_segment(screen->facts, &parts[PART_CONNECTION]);
}

static void draw_session(const struct screen *screen, int row)
{
    bool is_ascii = screen->root.grid->is_ascii;
    struct line line = line_begin(&screen->root, row);
    struct segment parts[PARTS];

    line_printf(&line, ROLE_MODE, " %s ", screen->top->mode == NULL ? "LIVE" : screen->top->mode);
    line.at++;
    session_segments(screen, screen->root.cols < LAYOUT_WIDE_COLS, parts);
    int gap = segments_fit(parts, PARTS, screen->root.cols < LAYOUT_WIDE_COLS ? 2 : 3, 2,
                           line_left(&line) - 1, is_ascii);
    line_segments(&line, parts, PART_CONNECTION, gap);
    line_to(&line, screen->root.cols - 1 - grid_text_cols(parts[PART_CONNECTION].text, is_ascii));
    line_put(&line, parts[PART_CONNECTION].role, parts[PART_CONNECTION].text);
}

void top_draw(const struct screen *screen)
{
    const struct layout *layout = &screen->layout;
    struct area verdict;

    area_fill(&screen->root, 0, 0, screen->root.cols, layout->top_rows, ROLE_TEXT);
    verdict = top_replay_verdict_area(screen, layout->verdict_row);
    top_verdict_draw(screen->facts, &verdict, layout->verdict_row);
    if (layout->top_rows >= 2 && screen->replay != NULL) {
        top_replay_session(screen, 0);
    } else if (layout->top_rows >= 2) {
        draw_session(screen, 0);
    }
    if (layout->top_rows >= 3 && screen->replay != NULL) {
        top_replay_next(screen, screen->facts, 2);
    } else if (layout->top_rows >= 3) {
        top_next_draw(screen->facts, &screen->root, 2, false);
    }
    if (layout->top_rows >= 4) {
        struct line line = line_begin(&screen->root, 3);
        line_to(&line, 1);
        incident_line_draw(&line, &screen->facts->incident);
    }
}

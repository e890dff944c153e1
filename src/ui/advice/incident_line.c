/*
 * incident_line.c - the incident as one line: the clock, then each stage with its time.
 *
 * How:   a line that is too long first loses the word "next". If it is still too long,
 *        finished stages are dropped, the oldest first, and then those furthest ahead.
 * See:   tests/unit/ui/advice/test_incident_line.c
 */
#include "incident_line.h"

#define PARTS (1 + STAGES)
#define GAP 2

static int rank_of(const struct incident_view *incident, enum stage stage)
{
    enum severity severity = incident_stage_severity(incident, stage);
    return stage == incident->current ? 0
           : severity >= SEV_WARN     ? 2
           : severity == SEV_INFO     ? 3 + (int)stage
                                      : 3 + 2 * STAGES - (int)stage;
}

static void read_parts(const struct incident_view *incident, bool is_short, struct segment *parts)
{
    bool is_late = incident->objective_ns > 0 && incident->elapsed_ns > incident->objective_ns;
    char text[STAGE_TEXT_BYTES];

    incident_print_clock(text, incident, false);
    segment_set(&parts[0], is_late ? ROLE_CRIT : ROLE_TITLE, 1, text);
    incident_print_clock(text, incident, true);
    segment_set_brief(&parts[0], 3 * STAGES + 5, text);
    for (enum stage stage = 0; stage < STAGES; stage++) {
        enum severity severity = incident_stage_severity(incident, stage);
        incident_print_stage(text, incident, stage, is_short);
        segment_set(&parts[1 + stage], severity == SEV_INFO ? ROLE_DIM : role_of_severity(severity),
                    rank_of(incident, stage), text);
    }
}

void incident_line_draw(struct line *line, const struct incident_view *incident)
{
    struct segment parts[PARTS];

    read_parts(incident, false, parts);
    if (segments_cols(parts, PARTS, GAP, line->area.grid->is_ascii) > line_left(line)) {
        read_parts(incident, true, parts);
    }
    (void)segments_fit(parts, PARTS, GAP, GAP, line_left(line), line->area.grid->is_ascii);
    line_segments(line, parts, PARTS, GAP);
}

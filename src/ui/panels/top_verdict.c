/*
 * top_verdict.c - the second top line: is a region down, or is it my own link?
 *
 * Why:   it is the line that is read first and the last one to go.
 * How:   what no verdict tells (two writers of a stream, or none), then the worst region's verdict stand first and
 *        stay; behind them the other regions in trouble, what runs out, the witnesses, our own link and the
 *        confidence, dropped by rank.
 * Rules: a pure function of struct top_facts. While our own link is BLIND that stands first.
 * See:   tests/unit/ui/widgets/test_evidence.c
 */
#include "ui/widgets/top.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#include "ui/view/layout.h"
#include "ui/widgets/dns.h"
#include "ui/widgets/screen.h"

#define OTHERS_MOST 3
#define HAS_ROOM_COLS 60
#define REASON_COLS_LEAST 12
#define GAP_LEAST 2

/* The places of the line, in order. */
enum place {
    PLACE_OTHERS,
    PLACE_LEFT_OUT = PLACE_OTHERS + OTHERS_MOST,
    PLACE_COUNTDOWN,
    PLACE_WITNESSES,
    PLACE_REASON,
    PLACE_OWN_LINK,
    PLACE_CONFIDENCE,
    PLACES
};

static enum theme_role own_link_role(enum verdict verdict)
{
    return verdict == VERDICT_BLIND ? ROLE_CRIT : role_of_severity(severity_of_verdict(verdict));
}

static void own_link_segment(const struct top_facts *facts, bool is_short, struct segment *out)
{
    const char *word = verdict_word(facts->own_link);
    bool has_controls = facts->controls > 0;
    char counts[64];
    char text[128];

    (void)snprintf(counts, sizeof(counts), "%u/%u %s",
                   has_controls ? facts->controls_up : facts->connections_up,
                   has_controls ? facts->controls : facts->connections,
                   has_controls ? "controls" : "connections");
    if (facts->own_link == VERDICT_BLIND) { /* the line begins with it */
        segment_set(out, ROLE_CRIT, 1, counts);
        return;
    }
    (void)snprintf(text, sizeof(text), "MY LINK: %s", word);
    segment_set(out, own_link_role(facts->own_link), 1, text);
    if (!is_short) {
        segment_set_brief(out, 7, text);
        (void)snprintf(out->text, sizeof(out->text), "MY OWN LINK: %s (%s)", word, counts);
    }
}

/* The verdict that is never dropped, in its roles. */
static void put_verdict(struct line *line, const struct region_view *region)
{
    enum severity severity = severity_of_verdict(region->verdict);

    line_severity(line, severity);
    line->at++;
    line_put(line, ROLE_TITLE, region->name);
    line->at++;
    line_put(line, role_of_severity(severity), verdict_word(region->verdict));
    line->at++;
    line_clock(line, ROLE_TEXT, region->for_ns);
}

/* Further regions in trouble, up to `most` by name and the rest counted. */
static void other_segments(const struct top_facts *facts, const struct area *area, size_t most,
                           struct segment *parts)
{
    size_t left_out = facts->trouble - 1;
    char text[SEGMENT_BYTES];
    char clock[DURATION_TEXT_BYTES];

    for (size_t i = 0; i < OTHERS_MOST; i++) {
        const struct region_view *view = &facts->troubled[i + 1];
        if (i >= most || i + 1 >= facts->trouble) {
            continue;
        }
        enum severity severity = severity_of_verdict(view->verdict);
        enum theme_glyph glyph = severity == SEV_CRIT   ? GLYPH_CRIT
                                 : severity == SEV_WARN ? GLYPH_WARN
                                                        : GLYPH_UNKNOWN;
        (void)duration_print_clock(clock, view->for_ns < 0 ? 0 : view->for_ns);
        (void)snprintf(text, sizeof(text), "%s %s %s %s", glyph_text(area, glyph), view->name,
                       verdict_word(view->verdict), clock);
        segment_set(&parts[PLACE_OTHERS + i], role_of_severity(severity), 2, text);
        left_out--;
    }
    if (left_out > 0) {
        (void)snprintf(text, sizeof(text), "+%zu", left_out);
        segment_set(&parts[PLACE_LEFT_OUT], ROLE_WARN, 0, text);
    }
}

/* Do witnesses decide, or is it the reason that tells which half is not well? */
static bool is_doubt(enum verdict verdict)
{
    return verdict >= VERDICT_SUSPECT && verdict <= VERDICT_DOWN;
}

static void trouble_segments(const struct top_facts *facts, bool is_short, struct segment *parts)
{
    const struct verdict_view *verdict = &facts->verdict;
    bool is_in_doubt = is_doubt(facts->troubled[0].verdict);
    const char *sure = name_of(&names_confidence, verdict->confidence);
    int sure_cols = verdict->confidence == CONFIDENCE_MEDIUM ? 3 : 4; /* MED */
    char text[128];

    countdown_text(verdict, text, sizeof(text));
    segment_set(&parts[PLACE_COUNTDOWN], ROLE_TEXT, 3, text);
    text[0] = '\0';
    if (is_in_doubt || verdict->dissent[0] != '\0') { /* else the reason names who it is */
        agreement_text(verdict, is_short, text, sizeof(text));
    }
    segment_set(&parts[PLACE_WITNESSES], verdict->dissent[0] != '\0' ? ROLE_WARN : ROLE_TEXT,
                is_in_doubt ? 4 : 5, text);
    if (text[0] != '\0' && is_short) {
        (void)snprintf(text, sizeof(text), "%u/%u", verdict->agree, verdict->of);
    } else if (text[0] != '\0') {
        agreement_text(verdict, true, text, sizeof(text));
    }
    segment_set_brief(&parts[PLACE_WITNESSES], 6, text);
    if (verdict->confidence != CONFIDENCE_NONE) {
        (void)snprintf(text, sizeof(text), "conf %.*s", sure_cols, sure);
        segment_set(&parts[PLACE_CONFIDENCE], ROLE_TEXT, 5, text);
        if (!is_short) {
            segment_set_brief(&parts[PLACE_CONFIDENCE], 7, text);
            (void)snprintf(text, sizeof(text), "confidence %s", sure);
            text_copy(parts[PLACE_CONFIDENCE].text, SEGMENT_BYTES, text);
        }
    }
}

/* All is well, but maybe not the mirrors, where users are sent, or peers of servers that we never met. */
static void well_segments(const struct top_facts *facts, const struct area *area,
                          struct segment *parts)
{
    const struct meta_view *meta = &facts->meta;
    char trouble[96];
    int64_t silent = meta->size.number - meta->alive.number;
    char text[128];

    if (meta->alive.trust == TRUST_OK && silent > 0) {
        (void)snprintf(text, sizeof(text), "%s  %lld of %lld JetStream peers silent",
                       glyph_text(area, GLYPH_WARN), (long long)silent,
                       (long long)meta->size.number);
        segment_set(&parts[PLACE_COUNTDOWN], ROLE_WARN, 2, text);
    }
    enum severity dns = dns_trouble_text(&facts->dns, trouble, sizeof(trouble));
    if (dns != SEV_OK) {
        (void)snprintf(text, sizeof(text), "%-2s %s",
                       glyph_text(area, dns == SEV_CRIT   ? GLYPH_CRIT
                                        : dns == SEV_WARN ? GLYPH_WARN
                                                          : GLYPH_UNKNOWN),
                       trouble);
        segment_set(&parts[PLACE_OTHERS], role_of_severity(dns), dns == SEV_CRIT ? 1 : 2, text);
    }
    if (facts->mirrors > 0) {
        enum severity severity = severity_of_mirror(facts->mirror_state);
        enum theme_glyph glyph = severity == SEV_CRIT   ? GLYPH_CRIT
                                 : severity == SEV_WARN ? GLYPH_WARN
                                                        : GLYPH_UNKNOWN;
        (void)snprintf(text, sizeof(text), "%-2s %zu %s %s", glyph_text(area, glyph),
                       facts->mirrors, facts->mirrors == 1 ? "mirror" : "mirrors",
                       name_of(&names_mirror_state, facts->mirror_state));
        segment_set(&parts[PLACE_WITNESSES], role_of_severity(severity), 3, text);
    }
}

static void alarm_segment(const struct top_facts *facts, const struct area *area,
                          struct segment *out)
{
    char alarm[ALARM_TEXT_BYTES];
    char text[SEGMENT_BYTES];

    alarms_print_brief(alarm, &facts->alarms);
    if (alarm[0] != '\0') {
        (void)snprintf(text, sizeof(text), "%-2s %.80s", glyph_text(area, GLYPH_WARN), alarm);
        segment_set(out, ROLE_WARN, 1, text);
        (void)snprintf(text, sizeof(text), "%-2s %s", glyph_text(area, GLYPH_WARN),
                       name_of(&names_alarm_kind, facts->alarms.worst));
        segment_set_brief(out, 2, text);
    }
}

/* Is the reason worth more than the long forms of the rest? */
static bool needs_reason(const struct top_facts *facts)
{
    return !is_doubt(facts->troubled[0].verdict) || facts->verdict.of == 0;
}

/* The reason in what is left over: it tells which half, and words cut off are still words. */
static void add_reason(const struct top_facts *facts, const struct area *area,
                       struct segment *parts, int gap, int cols)
{
    const char *reason = facts->troubled[0].reason;
    bool is_ascii = area->grid->is_ascii;
    int left = cols - segments_cols(parts, PLACES, gap, is_ascii) - gap;
    struct segment *out = &parts[PLACE_REASON];
    size_t length;

    if (reason[0] == '\0' || left < REASON_COLS_LEAST) {
        return;
    }
    if (grid_text_cols(reason, is_ascii) <= left) {
        segment_set(out, ROLE_TEXT, 6, reason);
    } else if (needs_reason(facts)) {
        length = words_that_fit(reason, left - 1, is_ascii);
        segment_set(out, ROLE_TEXT, 6, reason);
        (void)strcpy(out->text + length, length > 0 ? glyph_text(area, GLYPH_MORE) : "");
    }
}

static int make_room_for_reason(const struct top_facts *facts, struct segment *parts, int gap,
                                int cols, bool is_ascii)
{
    int wanted = grid_text_cols(facts->troubled[0].reason, is_ascii);

    if (needs_reason(facts) && wanted > 0 && cols - wanted - gap > 20) {
        gap = segments_fit(parts, PLACES, gap, GAP_LEAST, cols - wanted - gap, is_ascii);
    }
    return gap;
}

/* Put the parts; spare columns stand before our own link and before the confidence. */
static void put_parts(struct line *line, const struct segment *parts, int gap, bool is_spread)
{
    bool is_ascii = line->area.grid->is_ascii;
    bool has_confidence = parts[PLACE_CONFIDENCE].text[0] != '\0';
    int spare = line_left(line) - 1 - segments_cols(parts, PLACES, gap, is_ascii);
    int share = !is_spread || spare < 1 ? 0 : has_confidence ? spare / 2 : spare;
    bool is_first = true;

    for (int i = 0; i < PLACES; i++) {
        if (parts[i].text[0] == '\0') {
            continue;
        }
        line->at += is_first ? 0 : gap;
        is_first = false;
        line->at += i == PLACE_OWN_LINK     ? share
                    : i == PLACE_CONFIDENCE ? (is_spread && spare > 0 ? spare - share : 0)
                                            : 0;
        line_put(line, parts[i].role, parts[i].text);
    }
}

static void put_rest(const struct top_facts *facts, struct line *line, bool is_short)
{
    bool is_ascii = line->area.grid->is_ascii;
    bool is_trouble = facts->trouble > 0;
    int gap = is_short ? GAP_LEAST : 3;
    int cols;
    struct segment parts[PLACES];

    line->at += gap;
    cols = line_left(line) - 1;
    for (size_t most = OTHERS_MOST + 1; most-- > 0;) {
        for (int i = 0; i < PLACES; i++) {
            segment_set(&parts[i], ROLE_TEXT, 9, "");
        }
        gap = is_short ? GAP_LEAST : 3;
        own_link_segment(facts, is_short, &parts[PLACE_OWN_LINK]);
        if (!is_trouble) {
            well_segments(facts, &line->area, parts);
            alarm_segment(facts, &line->area, &parts[PLACE_REASON]);
        } else {
            trouble_segments(facts, is_short, parts);
            other_segments(facts, &line->area, most, parts);
            gap = make_room_for_reason(facts, parts, gap, cols, is_ascii);
        }
        gap = segments_fit(parts, PLACES, gap, GAP_LEAST, cols, is_ascii);
        bool is_all_there = true;
        for (size_t i = 0; is_trouble && i < most && i + 1 < facts->trouble; i++) {
            is_all_there = is_all_there && parts[PLACE_OTHERS + i].text[0] != '\0';
        }
        if (is_all_there) {
            break;
        }
    }
    if (is_trouble) {
        add_reason(facts, &line->area, parts, gap, cols);
    }
    put_parts(line, parts, gap, !is_short || !is_trouble);
}

/* No verdict tells it: the region answers, and may well be OK. */
static void put_moved(struct line *line, const struct moved_trouble *moved)
{
    line_severity(line, moved->severity);
    line->at++;
    line_put(line, role_of_severity(moved->severity), name_of(&names_moved_state, moved->state));
    line->at++;
    line_put(line, ROLE_TITLE, moved->region);
    line->at++;
    line_clock(line, ROLE_TEXT, moved->for_ns);
}

void top_verdict_draw(const struct top_facts *facts, const struct area *area, int row)
{
    bool is_short = area->cols < LAYOUT_WIDE_COLS;
    struct line line = line_begin(area, row);

    if (facts->own_link == VERDICT_BLIND) {
        line_put(&line, ROLE_CRIT,
                 area->cols >= HAS_ROOM_COLS ? "!! MY OWN LINK IS BLIND, nothing is concluded"
                                             : "!! MY LINK BLIND");
        line.at += 2;
    }
    bool has_moved =
        facts->moved.severity == SEV_CRIT || (facts->moved.region != NULL && facts->trouble == 0);
    if (has_moved) {
        put_moved(&line, &facts->moved);
        line.at += facts->trouble > 0 ? 2 : 0;
    }
    if (facts->regions == 0) {
        line_put(&line, ROLE_UNKNOWN, "?  no region is known yet");
    } else if (facts->trouble == 0 && !has_moved) {
        line_put(&line, ROLE_OK, "OK ");
        line_printf(&line, ROLE_TITLE, "all %zu regions OK", facts->regions);
        line_put(&line, ROLE_TEXT, " for ");
        line_clock(&line, ROLE_TEXT, facts->well_for_ns);
    } else if (facts->trouble > 0) {
        put_verdict(&line, &facts->troubled[0]);
    }
    put_rest(facts, &line, is_short);
}

/*
 * top_next.c - the third top line: what to do now, what it would lose, and whether the quorum
 * holds.
 *
 * How:   who acts stands first, or the step; loss is shown only while a region is in doubt; then the JetStream
 *        meta group. What does not fit is dropped by rank.
 * Rules: a pure function of struct top_facts. The quorum's warnings stay, also while all is green.
 * See:   tests/unit/ui/widgets/test_evidence.c
 */
#include "ui/widgets/top.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#include "ui/view/layout.h"

#define NARROW_COLS 60

/* The places of the line, in order. */
enum place {
    PLACE_ACTING,
    PLACE_STEP,
    PLACE_COST,
    PLACE_LOSS,
    PLACE_QUORUM,
    PLACE_LEADER,
    PLACE_PEERS,
    PLACES
};

static enum theme_role step_role(const struct step_view *step)
{
    return step->severity == SEV_INFO ? ROLE_TITLE : role_of_severity(step->severity);
}

/* "fence rg1" of "fence rg1, then promote 2 mirrors to rg2": the first thing to do. */
static size_t first_clause(const char *text)
{
    static const char *const ends[] = {": ", ", ", "; ", " ("};
    size_t length = strlen(text);
    for (size_t i = 0; i < sizeof(ends) / sizeof(ends[0]); i++) {
        const char *end = strstr(text, ends[i]);
        length = end != NULL && (size_t)(end - text) < length ? (size_t)(end - text) : length;
    }
    return length;
}

/* The first thing to do without its reason; who waits is told for whom. */
static void step_brief(const struct step_view *step, bool is_narrow, char *out, size_t out_bytes)
{
    size_t length = first_clause(step->text);
    bool is_bare = memchr(step->text, ' ', length) == NULL; /* a verb alone */
    bool is_countdown = step->kind == STEP_WAIT && step->left_ns >= 0;
    bool has_region = step->region != NULL;
    char clock[DURATION_TEXT_BYTES];
    size_t used;

    if (is_narrow && (is_bare || is_countdown)) {
        (void)snprintf(out, out_bytes, "%s%s%.40s", name_of(&names_step_kind, step->kind),
                       has_region ? " " : "", has_region ? step->region : "");
    } else {
        (void)snprintf(out, out_bytes, "%.*s", (int)length, step->text);
    }
    if (step->left_ns >= 0 && (is_narrow || step->kind != STEP_WAIT)) {
        used = strlen(out);
        (void)duration_print_clock(clock, step->left_ns);
        (void)snprintf(out + used, out_bytes - used, " (%s)", clock);
    }
}

/* has_loss: what would be lost stands in the line anyway. */
static void step_segments(const struct step_view *step, int cols, bool has_loss,
                          struct segment *parts)
{
    bool is_short = cols < LAYOUT_WIDE_COLS;
    char brief[96];

    if (step->text[0] == '\0') {
        segment_set(&parts[PLACE_STEP], ROLE_DIM, is_short ? 8 : 4, "? no step is known");
        return;
    }
    segment_set(&parts[PLACE_STEP], step_role(step), step->kind == STEP_NOTHING ? 3 : 0,
                step->text);
    step_brief(step, cols < NARROW_COLS, brief, sizeof(brief));
    if (strlen(brief) < strlen(step->text)) {
        segment_set_brief(&parts[PLACE_STEP], 4, brief);
    }
    if (!has_loss || strstr(step->cost, "lose ") == NULL) {
        segment_set(&parts[PLACE_COST], ROLE_TEXT, 5, step->cost);
    }
}

/* What to know about the quorum, in a long and a short form. */
static void quorum_segment(const struct top_facts *facts, bool is_short, bool has_step,
                           struct segment *out)
{
    const struct quorum_advice *advice = &facts->advice;
    int rank = has_step ? 3 : 0; /* a warning stays, but an action and its loss come first */
    char text[SEGMENT_BYTES];

    if (facts->meta.has_quorum == TRI_NO) {
        segment_set(out, ROLE_CRIT, rank > 0 ? 1 : 0, /* without one nothing can be promoted */
                    is_short ? "!! NO META QUORUM" : "!! META GROUP HAS NO QUORUM");
        segment_set_brief(out, 6, is_short ? "" : "!! NO META QUORUM");
    } else if (facts->topology == TOPOLOGY_SINGLE_CLUSTER) {
        segment_set(out, ROLE_TEXT, 4, "single cluster: no standby");
    } else if (facts->has_domains && (facts->meta.has_quorum == TRI_YES || facts->meta.is_absent)) {
        segment_set(out, ROLE_TEXT, 5, "leaf nodes: no failover");
    } else if (facts->fatal[0] != '\0') {
        (void)snprintf(text, sizeof(text), "!  quorum would NOT survive %s", facts->fatal);
        segment_set(out, ROLE_WARN, rank, text);
        (void)snprintf(text, sizeof(text), "!  quorum needs %s", facts->fatal);
        segment_set_brief(out, has_step ? 4 : 1, text);
    } else if (facts->meta.has_quorum == TRI_UNKNOWN) {
        segment_set(out, ROLE_UNKNOWN, rank,
                    is_short ? "?  quorum unknown" : "?  meta quorum unknown");
    } else if (facts->is_survival_known) {
        segment_set(out, ROLE_OK, 5, is_short ? "quorum OK" : "OK quorum survives any region");
        segment_set_brief(out, 6, is_short ? "" : "quorum OK");
    } else {
        segment_set(out, ROLE_UNKNOWN, rank, "?  would quorum survive a region: unknown");
        segment_set_brief(out, 6, "?  quorum unknown");
    }
    if (advice->text[0] != '\0' && advice->severity >= SEV_WARN && !has_step) {
        /* Up to its semicolon; the evidence page has all of it. */
        (void)snprintf(text, sizeof(text), "%s %.*s", advice->severity == SEV_CRIT ? "!!" : "! ",
                       (int)strcspn(advice->text, ";"), advice->text);
        segment_set_brief(out, 6, out->text);
        text_copy(out->text, sizeof(out->text), text);
        out->role = role_of_severity(advice->severity);
        out->rank = rank;
    }
}

static void meta_segments(const struct meta_view *meta, bool is_short, struct segment *leader,
                          struct segment *peers)
{
    char size[VALUE_TEXT_BYTES];
    char alive[VALUE_TEXT_BYTES];
    char needed[VALUE_TEXT_BYTES];
    char text[256];
    char name[40];
    enum theme_role role;

    text_copy(name, sizeof(name), meta->leader != NULL ? meta->leader : meta->last_leader);
    if (meta->leader != NULL) {
        (void)snprintf(text, sizeof(text), is_short ? "meta %s" : "META leader %s", name);
        segment_set(leader, ROLE_TEXT, 7, text);
    } else if (meta->last_leader != NULL) {
        (void)snprintf(text, sizeof(text), is_short ? "meta ? was %s" : "META leader ? (was %s)",
                       name);
        segment_set(leader, ROLE_UNKNOWN, 7, text);
    } else {
        segment_set(leader, ROLE_UNKNOWN, 7, is_short ? "meta ?" : "META leader ?");
    }
    (void)value_text(size, FORM_COUNT, &meta->size);
    (void)value_text(needed, FORM_COUNT, &meta->quorum);
    role = value_text(alive, FORM_COUNT, &meta->alive);
    (void)snprintf(text, sizeof(text),
                   is_short ? "%s of %s, alive %s" : "quorum %s of %s, alive %s", needed, size,
                   alive);
    segment_set(peers, role, 8, text);
}

/* Who acts stands before what is advised, which is that somebody does it. */
static void acting_segment(const struct acting_view *acting, int cols, struct segment *out)
{
    bool is_warning = acting->severity == SEV_WARN;
    char text[SEGMENT_BYTES];
    char brief[sizeof(out->brief)];

    (void)snprintf(text, sizeof(text), "%s%s", is_warning ? "!  " : "", acting->text);
    (void)snprintf(brief, sizeof(brief), "%s%s", is_warning ? "!  " : "", acting->brief);
    segment_set(out, is_warning ? ROLE_WARN : ROLE_TITLE, 0, cols < NARROW_COLS ? brief : text);
    segment_set_brief(out, acting->is_acting ? 2 : 5, brief);
}

void top_next_draw(const struct top_facts *facts, const struct area *area, int row, bool is_replay)
{
    bool is_short = area->cols < LAYOUT_WIDE_COLS;
    bool has_step = facts->step.text[0] != '\0' && facts->step.kind != STEP_NOTHING;
    struct line line = line_begin(area, row);
    struct segment parts[PLACES];
    char text[160];

    for (int i = 0; i < PLACES; i++) {
        segment_set(&parts[i], ROLE_TEXT, 9, "");
    }
    if (facts->acting.is_acting) {
        line_put(&line, ROLE_TITLE, is_replay ? "ACTING   " : is_short ? ">> " : ">> NOW   ");
    } else {
        line_put(&line, ROLE_TITLE, is_replay ? "ADVISED  " : is_short ? ">> " : ">> NEXT  ");
        step_segments(&facts->step, area->cols, facts->has_loss, parts);
    }
    if (facts->acting.text[0] != '\0') {
        acting_segment(&facts->acting, area->cols, &parts[PLACE_ACTING]);
    }
    if (facts->has_loss) {
        enum theme_role role = total_loss_text(&facts->loss, text, sizeof(text));
        segment_set(&parts[PLACE_LOSS], role, 2, text);
        total_loss_brief(&facts->loss, text, sizeof(text));
        segment_set_brief(&parts[PLACE_LOSS], 3, text);
    }
    quorum_segment(facts, is_short, has_step, &parts[PLACE_QUORUM]);
    if (!facts->has_domains && !facts->meta.is_absent) {
        meta_segments(&facts->meta, is_short, &parts[PLACE_LEADER], &parts[PLACE_PEERS]);
    }
    (void)segments_fit(parts, PLACES, 2, 2, line_left(&line), area->grid->is_ascii);
    line_segments(&line, parts, PLACES, is_short ? 2 : 3);
}

/*
 * top_verdict.c - the headline: what is broken, for how long, and what it costs.
 *
 * Why:   it is the line that is read first and the last one to go.
 * How:   one bar in the colour of the worst thing on it. The worst condition comes first and stays;
 *        the other parts are shortened and dropped by rank.
 *        Regions and the failover have clauses of their own, and every other problem is one part.
 * Rules: a pure function of struct top_facts. A BLIND connection comes before everything else, and a
 *        split brain before any verdict. An outage is only a warning once a failover has covered it.
 * See:   tests/unit/ui/widgets/test_evidence.c
 */
#include "ui/widgets/top.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#include "ui/advice/sentence_fit.h"
#include "ui/widgets/screen.h"

#define PARTS_MOST 16
#define OTHERS_MOST 3
#define GAP 5
#define GAP_LEAST 2
#define MARGIN_COLS_LEAST 24

/* Higher ranks are dropped first. */
enum rank {
    RANK_STAYS,
    RANK_HEAD_BRIEF,
    RANK_URGENT,
    RANK_LOSS,
    RANK_OTHER,
    RANK_SIGNALS,
    RANK_BRIEF,
    RANK_IMPACT,
    RANK_DETAIL,
    RANK_EXTRA,
};

struct headline {
    const struct area *area;
    enum severity severity;
    struct segment parts[PARTS_MOST];
    int count;
    int clause; /* index of the part that is joined with a comma; 0 none */
};

__attribute__((format(printf, 4, 5))) static struct segment *
add(struct headline *out, enum severity severity, enum rank rank, const char *format, ...)
{
    struct segment *part = &out->parts[out->count];
    va_list arguments;

    segment_set(part, ROLE_TEXT, out->count == 0 ? RANK_STAYS : (int)rank, "");
    va_start(arguments, format);
    (void)vsnprintf(part->text, sizeof(part->text), format, arguments);
    va_end(arguments);
    (void)text_drop_partial(part->text);
    out->count += out->count + 1 < PARTS_MOST ? 1 : 0;
    out->severity = severity > out->severity ? severity : out->severity;
    return part;
}

/* "rg1 is DOWN for 00:23", at its shortest "rg1 DOWN 00:23". */
static void add_state(struct headline *out, enum severity severity, enum rank rank,
                      const char *region, const char *word, int64_t for_ns)
{
    char clock[DURATION_TEXT_BYTES];
    char brief[SEGMENT_BYTES];
    bool is_first = out->count == 0;

    (void)duration_print_clock(clock, for_ns < 0 ? 0 : for_ns);
    (void)snprintf(brief, sizeof(brief), "%s %s %s", region, word, clock);
    segment_set_brief(add(out, severity, rank, "%s is %s for %s", region, word, clock),
                      is_first ? RANK_OTHER : RANK_DETAIL, brief);
}

/* Verdicts do not cover these states: the region responds and may be OK. */
static void add_moved(const struct moved_problem *moved, bool is_gated, struct headline *out)
{
    const char *word = moved_label(moved->state);
    const char *meaning = "";
    char clock[DURATION_TEXT_BYTES];

    if (is_gated && moved->state == MOVED_UNREPORTED) {
        (void)add(out, SEV_WARN, RANK_STAYS, "%s is back", moved->region);
        (void)add(out, SEV_OK, RANK_OTHER, "checking that its old streams are set aside");
        return;
    }
    (void)duration_print_clock(clock, moved->for_ns < 0 ? 0 : moved->for_ns);
    switch (moved->state) {
    case MOVED_SPLIT:
        (void)add(out, moved->severity, RANK_STAYS, "%s in %s for %s", word, moved->region, clock);
        meaning = "two regions accept the same writes";
        break;
    case MOVED_UNREPORTED:
        add_state(out, moved->severity, RANK_STAYS, moved->region, word, moved->for_ns);
        meaning = "its old streams may still accept writes";
        break;
    case MOVED_UNSERVED:
        add_state(out, moved->severity, RANK_STAYS, moved->region, word, moved->for_ns);
        meaning = "writes failing: fenced, but not promoted";
        break;
    case MOVED_STALE:
        add_state(out, moved->severity, RANK_STAYS, moved->region, word, moved->for_ns);
        meaning = "a server still serves a deleted stream";
        break;
    case MOVED_FENCED:
    case MOVED_NOTHING:
    case MOVED_AWAY:
        add_state(out, moved->severity, RANK_STAYS, moved->region, word, moved->for_ns);
        break;
    }
    (void)add(out, SEV_OK, RANK_URGENT, "%s", meaning);
}

/* True for verdicts that come from signals. For the others, the reason names the unhealthy part. */
static bool is_signal_verdict(enum verdict verdict)
{
    return verdict >= VERDICT_SUSPECT && verdict <= VERDICT_DOWN;
}

/* The only unhealthy region is DOWN, and another has taken over all its streams, clients and DNS records. */
static bool is_outage_covered(const struct top_facts *facts)
{
    const struct outage_view *outage = &facts->outage;
    const struct incident_view *incident = &facts->incident;
    const struct problem *mirrors = problems_find(&facts->problems, &problem_mirrors);
    enum verdict verdict = facts->troubled[0].verdict;
    enum stage_state applications = incident->stages[STAGE_APPLICATIONS].state;
    bool has_recovered = incident->stages[STAGE_FAILED_OVER].state == STAGE_DONE &&
                         (applications == STAGE_DONE || applications == STAGE_UNKNOWN);

    return facts->trouble == 1 && (verdict == VERDICT_DOWN || verdict == VERDICT_SUSPECT) &&
           text_equal(incident->region, facts->troubled[0].name) &&
           (has_recovered || facts->has_just_failed_over) && outage->failed_over_to != NULL &&
           outage->failing_over_to == NULL && !outage->is_partial && outage->service.down == 0 &&
           !facts->dns.has_no_writes && facts->dns.severity != SEV_CRIT &&
           (mirrors == NULL || mirrors->severity != SEV_CRIT);
}

static void add_worst_region(const struct top_facts *facts, struct headline *out)
{
    const struct region_view *region = &facts->troubled[0];
    const struct verdict_view *verdict = &facts->verdict;
    bool has_signals = is_signal_verdict(region->verdict) && verdict->of > 0;
    char text[128];

    add_state(out, is_outage_covered(facts) ? SEV_WARN : region_alarm(region), RANK_URGENT,
              region->name, verdict_word(region->verdict), region->for_ns);
    out->clause = out->count;
    if (has_signals) {
        agreement_text(verdict, false, text, sizeof(text));
        struct segment *part = add(out, SEV_OK, RANK_SIGNALS, "%s", text);
        agreement_text(verdict, true, text, sizeof(text));
        segment_set_brief(part, RANK_BRIEF, text);
    } else {
        (void)add(out, SEV_OK, RANK_IMPACT, "%s", region->reason);
    }
    countdown_text(verdict, text, sizeof(text));
    (void)add(out, SEV_OK, RANK_OTHER, "%s", text);
    if (has_signals && verdict->confidence != CONFIDENCE_NONE &&
        verdict->confidence != CONFIDENCE_HIGH) {
        (void)add(out, SEV_OK, verdict->confidence == CONFIDENCE_LOW ? RANK_SIGNALS : RANK_EXTRA,
                  "confidence %s", name_of(&names_confidence, verdict->confidence));
    }
}

/* Further regions in trouble: by name where there is room, else counted, and never left out. */
static void add_other_regions(const struct top_facts *facts, struct headline *out)
{
    size_t others = facts->trouble - 1;
    char brief[32];

    if (others == 0) {
        return;
    }
    struct segment *part = add(out, SEV_OK, RANK_STAYS, "%s", "");
    for (size_t i = 1; i <= others && i <= OTHERS_MOST; i++) {
        size_t used = strlen(part->text);
        (void)snprintf(part->text + used, sizeof(part->text) - used, "%s%s %s",
                       i > 1 ? ", " : "also ", facts->troubled[i].name,
                       verdict_word(facts->troubled[i].verdict));
    }
    if (others > OTHERS_MOST) {
        size_t used = strlen(part->text);
        (void)snprintf(part->text + used, sizeof(part->text) - used, ", +%zu",
                       others - OTHERS_MOST);
    }
    (void)snprintf(brief, sizeof(brief), "+%zu more", others);
    segment_set_brief(part, RANK_OTHER, brief);
}

/* Where the streams are, or are going. */
static void add_failover(const struct outage_view *outage, struct headline *out)
{
    if (outage->failing_over_to != NULL) {
        (void)add(out, SEV_WARN, RANK_LOSS, "failing over to %s", outage->failing_over_to);
    } else if (outage->failing_back_to != NULL) {
        (void)add(out, SEV_WARN, RANK_LOSS, "failing back to %s", outage->failing_back_to);
    } else if (outage->switching_to != NULL) {
        (void)add(out, SEV_WARN, RANK_LOSS, "switching over to %s", outage->switching_to);
    } else if (outage->failed_over_to != NULL) {
        char brief[SEGMENT_BYTES];
        (void)snprintf(brief, sizeof(brief), "%sfailed over%s", outage->is_partial ? "partly " : "",
                       outage->is_unprotected && !outage->is_partial ? ", unprotected" : "");
        segment_set_brief(add(out, outage->is_unprotected ? SEV_WARN : SEV_OK, RANK_LOSS,
                              "%sfailed over to %s%s", outage->is_partial ? "partly " : "",
                              outage->failed_over_to,
                              outage->is_unprotected ? ", unprotected" : ""),
                          RANK_OTHER, brief);
    }
}

static void add_stranded(const struct outage_view *outage, struct headline *out)
{
    char text[STRANDED_TEXT_BYTES];

    if (outage->stranded_in != NULL) {
        outage_print_stranded(text, outage, false);
        struct segment *part =
            add(out, SEV_WARN,
                outage->is_partial && outage->failing_over_to == NULL ? RANK_LOSS : RANK_URGENT,
                "%s", text);
        outage_print_stranded(text, outage, true);
        segment_set_brief(part, RANK_SIGNALS, text);
    }
}

/* After a partial failover, this outranks all that is about the streams which have moved. */
static void add_at_risk(const struct top_facts *facts, struct headline *out)
{
    struct total_loss_view loss = facts->loss;
    bool is_partial = facts->outage.is_partial;
    char text[160];

    loss.bare = is_partial ? 0 : loss.bare;
    (void)total_loss_text(&loss, AT_RISK_LABEL, text, sizeof(text));
    struct segment *part = add(out, SEV_OK, is_partial ? RANK_URGENT : RANK_LOSS, "%s", text);
    total_loss_brief(&loss, AT_RISK_LABEL, out->area->cols, text, sizeof(text));
    segment_set_brief(part, strlen(part->text) > 48 ? RANK_DETAIL : RANK_SIGNALS, text);
    if (is_partial && facts->loss.bare > 0) {
        (void)add(out, SEV_OK, RANK_LOSS, "%u stream%s unmirrored", facts->loss.bare,
                  facts->loss.bare == 1 ? "" : "s");
    }
}

/* Who is hurt, and whether to move, outlast the first problem's figures. Those are also in the next lines. */
static void add_harm(const struct problem *problem, struct headline *out)
{
    bool is_futile = problem->moving_helps == TRI_NO;
    char clock[DURATION_TEXT_BYTES];

    if (problem->hurts[0] != '\0') {
        (void)duration_print_clock(clock, problem->for_ns);
        (void)add(out, SEV_OK, is_futile ? RANK_LOSS : RANK_SIGNALS, "%s for %s", problem->hurts,
                  clock);
    }
    if (!is_futile) {
        return;
    }
    (void)add(out, SEV_OK, RANK_LOSS, "moving will not help");
    int rest_cols = segments_cols(out->parts + 1, out->count - 1, GAP_LEAST, false);
    if ((int)strlen(problem->text) + GAP_LEAST + rest_cols < out->area->cols - 1) {
        segment_set_brief(&out->parts[0], RANK_OTHER, problem->text);
    }
}

/* The first part is shortened last, and then never dropped. */
static void add_problem(const struct problem *problem, struct headline *out)
{
    bool is_first = out->count == 0;
    bool is_urgent = problem->severity == SEV_CRIT || (problem->harms & HARMS_SERVICE) != 0;
    char text[PROBLEM_TEXT_BYTES];

    problem_print_title(problem, text);
    segment_set_brief(add(out, problem->severity, is_urgent ? RANK_URGENT : RANK_LOSS, "%s", text),
                      is_first || is_urgent ? RANK_OTHER : RANK_DETAIL,
                      is_first || problem->harms != HARMS_APPLICATION ? problem->brief
                                                                      : problem->state);
    if (is_first && (problem->harms & HARMS_SERVICE) != 0) {
        add_harm(problem, out);
    }
    /* Its name does not explain it, and NEXT is about the failback. */
    if (is_first && problem->kind == &problem_writes_unknown) {
        segment_set_brief(add(out, SEV_OK, RANK_SIGNALS,
                              "writes during the return may be missing: see its details"),
                          RANK_BRIEF, "see its details");
    }
}

bool top_has_own_clause(const struct problem *problem)
{
    const struct problem_kind *kind = problem->kind;

    return (kind == &problem_region && !problem->is_clearing) || kind == &problem_old_region ||
           kind == &problem_quorum || kind == &problem_survival;
}

static bool is_said_elsewhere(const struct top_facts *facts, const struct problem *problem)
{
    return top_has_own_clause(problem) ||
           (problem->kind == &problem_unprotected && facts->outage.is_unprotected);
}

/* Those that hurt applications precede the state of a failover, and the others follow it. */
static void add_problems(const struct top_facts *facts, bool is_urgent, struct headline *out)
{
    const struct problem_list *list = &facts->problems;

    for (const struct problem *one = list->at; one < list->at + list->shown; one++) {
        bool hurts =
            one->severity == SEV_CRIT || (one->harms & (HARMS_SERVICE | HARMS_APPLICATION)) != 0;
        if (hurts == is_urgent && !is_said_elsewhere(facts, one)) {
            add_problem(one, out);
        }
    }
}

/* What fails, where the streams are now, and what a failover would lose. */
static void add_impact(const struct top_facts *facts, struct headline *out)
{
    const struct outage_view *outage = &facts->outage;
    bool has_left_behind = outage->service.left_behind > 0 && outage->failing_over_to == NULL;

    /* Even as an effect, because it decides whether a failover can begin. */
    if (facts->meta.has_quorum == TRI_NO) {
        segment_set_brief(add(out, SEV_CRIT, RANK_URGENT, "JetStream has NO QUORUM"), RANK_BRIEF,
                          "NO QUORUM");
    }
    add_problems(facts, true, out);
    if (facts->alarms.counts[ALARM_UNFINISHED] == 0) {
        add_failover(outage, out);
    }
    if (!has_left_behind && outage->service.in_outage > 0) {
        uint32_t count = outage->service.in_outage;
        segment_set_brief(add(out, SEV_CRIT, RANK_IMPACT, "writes failing on %u stream%s", count,
                              count == 1 ? "" : "s"),
                          RANK_DETAIL, "writes failing");
    }
    add_stranded(outage, out);
    /* During a failover, the figure above covers the promoted streams and all others. */
    if (facts->has_loss && (outage->failing_over_to == NULL || outage->stranded_in == NULL)) {
        add_at_risk(facts, out);
    }
}

static void add_healthy_time(const struct top_facts *facts, struct headline *out)
{
    char clock[DURATION_TEXT_BYTES];
    char brief[48];

    (void)duration_print_clock(clock, facts->healthy_for_ns < 0 ? 0 : facts->healthy_for_ns);
    (void)snprintf(brief, sizeof(brief), "%zu region%s OK", facts->regions,
                   facts->regions == 1 ? "" : "s");
    struct segment *part =
        facts->regions == 1   ? add(out, SEV_OK, RANK_SIGNALS, "the cluster is OK for %s", clock)
        : facts->regions == 2 ? add(out, SEV_OK, RANK_SIGNALS, "both regions are OK for %s", clock)
                              : add(out, SEV_OK, RANK_SIGNALS, "all %zu regions are OK for %s",
                                    facts->regions, clock);
    segment_set_brief(part, RANK_BRIEF, brief);
}

static void add_all_ok(const struct top_facts *facts, struct headline *out)
{
    if (facts->retired != NULL) {
        (void)add(out, SEV_WARN, RANK_STAYS, "%s is RETIRED", facts->retired);
    }
    const struct problem_list *problems = &facts->problems;
    bool is_misleading = problems_worst(problems, HARMS_SERVICE) != NULL ||
                         problems_find(problems, &problem_link_congested) != NULL ||
                         problems_find(problems, &problem_step_failed) != NULL ||
                         (problems->shown > 0 && problems->at[0].kind == &problem_region);
    if (facts->moved.region != NULL || facts->retired != NULL || is_misleading) {
        return;
    }
    if (facts->watched.name == NULL) {
        add_healthy_time(facts, out);
    } else if (out->count == 0 || !facts->acting.is_acting) {
        (void)add(out, SEV_OK, RANK_OTHER, "watching %s", facts->watched.name);
        out->clause = out->count;
        (void)add(out, SEV_OK, RANK_IMPACT, "%s", facts->watched.reason);
    }
    if (out->severity < SEV_WARN && facts->step.severity >= SEV_WARN) {
        out->clause = out->count;
        (void)add(out, facts->step.severity, RANK_LOSS, "but %s",
                  facts->outage.concern != NULL ? facts->outage.concern
                                                : "the deployment needs attention");
    }
}

/* True if other problems explain every region that is not OK. */
static bool are_regions_explained(const struct problem_list *list)
{
    const struct problem *worst = problems_find(list, &problem_region);

    return worst != NULL && worst->hidden_by != NULL;
}

static void compose(const struct top_facts *facts, struct headline *out)
{
    if (facts->own_link == VERDICT_BLIND) {
        segment_set_brief(add(out, SEV_CRIT, RANK_STAYS, "my connection is BLIND"), RANK_HEAD_BRIEF,
                          "BLIND");
        (void)add(out, SEV_OK, RANK_OTHER, "this console reaches nothing; the regions may be fine");
        return;
    }
    if (facts->regions == 0) {
        (void)add(out, SEV_UNKNOWN, RANK_STAYS, "no region is known yet");
        return;
    }
    if (facts->moved.severity == SEV_CRIT || (facts->moved.region != NULL && facts->trouble == 0)) {
        add_moved(&facts->moved, facts->outage.is_gated, out);
    }
    if (facts->trouble > 0 && !are_regions_explained(&facts->problems)) {
        add_worst_region(facts, out);
        add_other_regions(facts, out);
    }
    add_impact(facts, out);
    add_problems(facts, false, out);
    if (facts->trouble == 0) {
        add_all_ok(facts, out);
    }
}

enum theme_role headline_role(enum severity severity)
{
    return severity == SEV_CRIT      ? ROLE_HEADLINE_CRIT
           : severity == SEV_WARN    ? ROLE_HEADLINE_WARN
           : severity == SEV_UNKNOWN ? ROLE_HEADLINE_UNKNOWN
                                     : ROLE_HEADLINE_OK;
}

static void put_parts(struct headline *headline, struct line *line, enum theme_role role,
                      bool is_centred)
{
    struct segment *parts = headline->parts;
    bool is_ascii = line->area.grid->is_ascii;
    int gap = segments_fit(parts, headline->count, GAP, GAP_LEAST, line_left(line), is_ascii);
    int spare = line_left(line) - segments_cols(parts, headline->count, gap, is_ascii);

    line->at += is_centred && spare > 0 ? spare / 2 : 0;
    for (int i = 0; i < headline->count; i++) {
        if (parts[i].text[0] == '\0') {
            continue;
        }
        if (i > 0 && i == headline->clause && parts[i - 1].text[0] != '\0') {
            line_put(line, role, ", ");
        } else if (i > 0) {
            line->at += gap;
        }
        sentence_fit(&line->area, parts[i].text, line_left(line));
        line_put(line, role, parts[i].text);
    }
}

void top_verdict_draw(const struct top_facts *facts, const struct area *area, int row)
{
    struct headline headline = {.area = area, .severity = SEV_OK};
    struct line line = line_begin(area, row);

    compose(facts, &headline);
    enum theme_role role = headline_role(headline.severity);
    area_fill(area, 0, row, area->cols, 1, role);
    line.at = area->cols >= MARGIN_COLS_LEAST ? 1 : 0;
    put_parts(&headline, &line, role, false);
}

enum severity top_verdict_severity(const struct top_facts *facts, const struct area *area)
{
    struct headline headline = {.area = area, .severity = SEV_OK};

    compose(facts, &headline);
    return headline.severity;
}

void top_verdict_centre(const struct top_facts *facts, const struct area *area)
{
    struct headline headline = {.area = area, .severity = SEV_OK};
    struct line line = line_begin(area, 0);

    compose(facts, &headline);
    put_parts(&headline, &line, headline_role(headline.severity), true);
}

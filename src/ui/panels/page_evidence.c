/*
 * page_evidence.c - the evidence page (`e`): everything that the verdicts are based on.
 *
 * How:   a block per region, worst first: verdict, what would change it, fence window, loss and
 *        signals. Then our own link, the write probes and the quorum.
 * Rules: the blocks are pure functions of their input structs; only the page reads the model.
 */
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#include "farshore/core/views/view_topology.h"
#include "ui/advice/advice_words.h"
#include "ui/widgets/evidence.h"
#include "ui/widgets/screen.h"
#include "ui/widgets/top.h"
#include "ui/widgets/topology.h"

#define WIDE_COLS 72

/* Word-wrap a text, starting at `column`. Returns the next row. */
static int put_words(const struct area *area, int y, int column, enum theme_role role,
                     const char *text)
{
    do {
        char part[512];
        int cols = area->cols - column - 1;
        size_t length = cols > 0 ? words_that_fit(text, cols, area->grid->is_ascii) : 0;
        struct line line = line_begin(area, y++);
        line_to(&line, column);
        if (length == 0 || length >= sizeof(part)) {
            line_words(&line, role, cols > 0 ? cols : 0, text);
            return y;
        }
        memcpy(part, text, length);
        part[length] = '\0';
        line_put(&line, role, part);
        text += length;
        text += text[0] == ' ' ? 1 : 0;
    } while (text[0] != '\0');
    return y;
}

/* A label and a text beside it, or below it where there is no room. Returns the next row. */
static int put_field(const struct area *area, int y, const char *label, enum theme_role role,
                     const char *text)
{
    bool is_wide = area->cols >= 40;
    struct line line = line_begin(area, y);

    line_to(&line, 2);
    line_put(&line, ROLE_HEAD, label);
    return put_words(area, y + (is_wide ? 0 : 1), is_wide ? 18 : 3, role, text);
}

static void put_age(struct line *line, const char *label, int cols, int64_t age_ns)
{
    line_put(line, ROLE_DIM, label);
    if (age_ns >= 0) {
        line_age(line, ROLE_TEXT, cols, age_ns);
    } else {
        line_field_right(line, ROLE_NO_VALUE, cols, "never");
    }
}

static int draw_verdict(const struct evidence *evidence, const struct area *area, int y)
{
    const struct region_view *region = &evidence->region;
    struct line line = line_begin(area, y++);
    char text[160];

    line_to(&line, 1);
    line_put(&line, ROLE_TITLE, region->name);
    line.at++;
    line_put(&line, ROLE_DIM, name_of(&names_region_role, region->role));
    line.at += 2;
    line_state(&line, severity_of_verdict(region->verdict), verdict_word(region->verdict));
    line_put(&line, ROLE_TEXT, " for ");
    line_clock(&line, ROLE_TEXT, region->for_ns);
    agreement_text(&evidence->verdict, false, text, sizeof(text));
    if (evidence->verdict.confidence != CONFIDENCE_NONE) {
        size_t used = strlen(text);
        (void)snprintf(text + used, sizeof(text) - used, "%sconfidence %s", used > 0 ? "; " : "",
                       name_of(&names_confidence, evidence->verdict.confidence));
    }
    return text[0] == '\0' ? y : put_field(area, y, "signals", ROLE_TEXT, text);
}

static int draw_fence(const struct evidence *evidence, const struct area *area, int y)
{
    static const char *const words[] = {
        [FENCE_NOT_NEEDED] = "",
        [FENCE_OPEN] = "open: its streams can still be fenced",
        [FENCE_UNCERTAIN] = "uncertain: its servers may already be marked offline",
        [FENCE_CLOSED] = "closed: its servers are known to be offline",
        [FENCE_ALWAYS] = "always open: the servers are older than 2.11.4",
        [FENCE_UNKNOWN] = "unknown",
    };
    enum fence_window window = evidence->fence.window;
    char clock[DURATION_TEXT_BYTES];
    char text[128];

    if (window == FENCE_NOT_NEEDED || window > FENCE_UNKNOWN ||
        (window == FENCE_UNKNOWN && severity_of_verdict(evidence->region.verdict) == SEV_OK)) {
        return y;
    }
    text_copy(text, sizeof(text), words[window]);
    if (window == FENCE_OPEN && evidence->fence.left_ns >= 0) {
        (void)duration_print_clock(clock, evidence->fence.left_ns);
        (void)snprintf(text, sizeof(text), "%s for at least %s", words[window], clock);
    }
    return put_field(area, y, "fence window",
                     window == FENCE_OPEN || window == FENCE_ALWAYS ? ROLE_TEXT : ROLE_WARN, text);
}

static int draw_loss(const struct evidence *evidence, const struct area *area, int y)
{
    const struct total_loss_view *loss = &evidence->loss;
    char text[256];
    char age[DURATION_TEXT_BYTES];
    size_t used;

    if (loss->mirrors == 0) {
        return y;
    }
    enum theme_role role = total_loss_text(loss, AT_RISK_LABEL, text, sizeof(text));
    used = strlen(text);
    if (loss->sample_age_ns >= 0) {
        (void)duration_print_age(age, loss->sample_age_ns);
        (void)snprintf(text + used, sizeof(text) - used, "; sampled up to %s ago", age);
        used = strlen(text);
    }
    if (loss->rpo_ns >= 0) {
        (void)duration_print_lag(age, loss->rpo_ns);
        (void)snprintf(text + used, sizeof(text) - used, "; RPO %s %s",
                       loss->is_rpo_at_least ? "at least" : "at most", age);
    }
    return put_field(area, y, "if promoted now", role, text);
}

static int draw_connection(const struct region_view *region, const struct area *area, int y)
{
    char text[2 * UI_NAME_BYTES];

    (void)snprintf(text, sizeof(text), "%s%s%s; %s%s", name_of(&names_conn_state, region->conn),
                   region->conn_reason == NULL ? "" : ": ",
                   region->conn_reason == NULL ? "" : region->conn_reason,
                   region->via == NULL ? "no responses" : "responses arrive via ",
                   region->via == NULL ? "" : region->via);
    return put_field(area, y, "my connection", region->conn == CONN_UP ? ROLE_TEXT : ROLE_WARN,
                     text);
}

int evidence_region_draw(const struct evidence *evidence, const struct area *area, int y)
{
    char age[DURATION_TEXT_BYTES];

    y = draw_verdict(evidence, area, y);
    y = put_field(area, y, "reason", ROLE_TEXT, evidence->region.reason);
    if (evidence->verdict.change[0] != '\0') {
        y = put_field(area, y, "changes with", ROLE_TEXT, evidence->verdict.change);
    }
    if (evidence->verdict.silent_ns >= 0) {
        (void)duration_print_age(age, evidence->verdict.silent_ns);
        y = put_field(area, y, "silent for", ROLE_WARN, age);
    }
    y = draw_fence(evidence, area, y);
    y = draw_loss(evidence, area, y);
    y = draw_connection(&evidence->region, area, y);
    y = evidence->count > 0 ? evidence_columns_draw(evidence, area, y) : y;
    for (size_t i = 0; i < evidence->count; i++) {
        y = evidence_signal_draw(evidence->witnesses, evidence->count, i, area, y);
    }
    if (evidence->count == 0) {
        y = put_field(area, y, "", ROLE_UNKNOWN, "no signal has a result yet");
    }
    return y + 1;
}

int evidence_own_draw(const struct own_evidence *own, const struct area *area, int y)
{
    struct line line = line_begin(area, y++);
    enum severity severity =
        own->own_link == VERDICT_BLIND ? SEV_CRIT : severity_of_verdict(own->own_link);

    line_to(&line, 1);
    line_put(&line, ROLE_TITLE, "MY CONNECTION");
    line.at += 2;
    line_state(&line, severity, verdict_word(own->own_link));
    for (size_t i = 0; i < own->count; i++) {
        y = evidence_signal_draw(own->controls, own->count, i, area, y);
    }
    if (own->count == 0) {
        y = put_field(area, y, "", ROLE_UNKNOWN,
                      "no check has a result yet; add checks under `controls`");
    }
    return y + 1;
}

int evidence_write_draw(const struct write_view *write, const struct area *area, int y)
{
    struct line line = line_begin(area, y++);
    bool is_taken = write->result == WRITE_TAKEN;
    bool is_known = write->trust != TRUST_UNKNOWN;
    enum theme_role role = !is_known ? ROLE_UNKNOWN : is_taken ? ROLE_OK : ROLE_WARN;
    char rtt[DURATION_TEXT_BYTES];

    line_to(&line, 2);
    line_field(&line, ROLE_TEXT, area->cols >= WIDE_COLS ? 30 : 18, write->subject);
    line_printf(&line, ROLE_DIM, " via %s  ", write->via);
    if (!is_known) {
        line_put(&line, role, "not probed yet");
        return y;
    }
    line_put(&line, write->trust == TRUST_OK ? role : ROLE_STALE,
             name_of(&names_write_result, write->result));
    if (is_taken && write->stream != NULL) {
        line_printf(&line, ROLE_TEXT, " by %s", write->stream);
    }
    if (write->rtt_ns >= 0) {
        (void)duration_print_rtt(rtt, write->rtt_ns);
        line_printf(&line, ROLE_DIM, "  %s", rtt);
    }
    put_age(&line, "  ", 0, write->age_ns);
    if (write->trust != TRUST_OK) {
        line_printf(&line, ROLE_STALE, " old: %s", name_of(&names_trust, write->trust));
    }
    if (write->detail != NULL && !is_taken) {
        line.at += 2;
        line_words(&line, ROLE_DIM, line_left(&line) - 1, write->detail);
    }
    return y;
}

static int draw_writes(const struct screen *screen, const struct area *area, int y)
{
    struct line line = line_begin(area, y++);
    struct write_view write;

    line_to(&line, 1);
    line_put(&line, ROLE_TITLE, "WRITES");
    line_put(&line, ROLE_DIM,
             "  which stream accepts them, tested by a publish that stores nothing");
    for (size_t i = 0; i < view_writes(screen->model); i++) {
        view_write(screen->model, i, &write);
        y = evidence_write_draw(&write, area, y);
    }
    if (view_writes(screen->model) == 0) {
        y = put_field(area, y, "", ROLE_UNKNOWN,
                      "unknown: no `observe` login is configured, or no probe has run yet");
    }
    return y + 1;
}

static int draw_quorum(const struct screen *screen, const struct area *area, int y)
{
    static const char *const rescue[] = {
        [TRI_UNKNOWN] = "unknown whether these servers support it",
        [TRI_NO] = "not available: needs 2.15 on every responding server",
        [TRI_YES] = "available",
    };
    struct quorum_advice advice;
    struct line line = line_begin(area, y++);

    view_quorum_advice(screen->model, &advice);
    line_to(&line, 1);
    line_put(&line, ROLE_TITLE, "QUORUM");
    y = put_field(area, y, "advice", role_of_severity(advice.severity),
                  advice.text[0] == '\0' ? "none" : advice.text);
    return put_field(area, y, "rescue", ROLE_TEXT, rescue[advice.has_rescue]);
}

static int draw_topology(const struct screen *screen, const struct area *area, int y)
{
    struct line line = line_begin(area, y++);

    line_to(&line, 1);
    line_put(&line, ROLE_TITLE, "TOPOLOGY  ");
    line_put(&line, ROLE_TEXT, topology_name(view_topology(screen->model)));
    y = topology_summary_draw(screen->model, area, y);
    return topology_table_draw(screen->model, area, y, INT_MAX);
}

/* The advised step with its full cost, which does not fit in the top line. */
static int draw_step(const struct screen *screen, const struct area *area, int y)
{
    struct next_view step;
    char text[ADVICE_BYTES];

    view_next(screen->model, &step);
    if (step.text[0] == '\0') {
        return y;
    }
    (void)advice_for_console(step.text, NULL, NULL, text, sizeof(text));
    y = put_field(area, y, "NEXT", role_of_severity(step.severity), text);
    if (step.cost[0] != '\0') {
        (void)advice_for_console(step.cost, NULL, NULL, text, sizeof(text));
        y = put_field(area, y, "cost", ROLE_TEXT, text);
    }
    return y + 1;
}

static int evidence_page_draw(const struct screen *screen, const struct area *body, int y)
{
    struct evidence evidence;
    struct own_evidence own;

    y = draw_step(screen, body, y);
    for (int severity = SEV_CRIT; severity >= SEV_OK; severity--) {
        for (size_t i = 0; i < view_regions(screen->model); i++) {
            evidence_read(screen->model, i, &evidence);
            evidence_read_more(screen->model, i, &evidence);
            if (severity_of_verdict(evidence.region.verdict) == (enum severity)severity) {
                y = evidence_region_draw(&evidence, body, y);
            }
        }
    }
    own_evidence_read(screen->model, &own);
    y = evidence_own_draw(&own, body, y);
    y = draw_writes(screen, body, y);
    y = draw_quorum(screen, body, y);
    return draw_topology(screen, body, y + 1);
}

const struct page page_evidence = {
    .name = "evidence",
    .help = "page: the signals that each region's verdict is based on",
    .key = "e",
    .key_rank = 0,
    .title = "EVIDENCE  is it the region or my connection?",
    .draw = evidence_page_draw,
};

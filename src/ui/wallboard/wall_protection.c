/*
 * wall_protection.c - the wallboard's second question: would the messages survive the loss of the
 * region that has them?
 *
 * How:   the rules are tried in order, and the first that applies gives the answer.
 * Rules: PROTECTED needs a bounded loss, and a standby that responds and has nothing against it, and
 *        no STOP in the observer's last check.
 *        Each word has one colour. The figures are those of the console's headline.
 * See:   tests/unit/ui/wallboard/test_wall.c
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"

#include "wall.h"

struct protection_ctx {
    const struct screen *screen;
    const struct wall_facts *facts;
    const struct wall_region *standby; /* that has the copies; NULL none */
    struct total_loss_view loss;
    struct wall_answer *out;
};

/* Returns true, for the rule that has given the answer. */
static bool answer(const struct protection_ctx *ctx, enum severity severity, const char *word)
{
    ctx->out->severity = severity;
    ctx->out->word = word;
    return true;
}

static void add_stranded(const struct protection_ctx *ctx)
{
    char text[STRANDED_TEXT_BYTES];

    if (ctx->facts->top.outage.stranded_in != NULL) {
        outage_print_stranded(text, &ctx->facts->top.outage, false);
        wall_text_add(&ctx->out->text, ROLE_WARN, 0, "%s", text);
        outage_print_stranded(text, &ctx->facts->top.outage, true);
        wall_text_brief(&ctx->out->text, "%s", text);
    }
}

static void add_loss(const struct protection_ctx *ctx, const char *label)
{
    char text[SEGMENT_BYTES];
    enum theme_role role = total_loss_text(&ctx->loss, label, text, sizeof(text));

    wall_text_add(&ctx->out->text, role, 0, "%s", text);
    if (ctx->loss.mirrors > 0) {
        total_loss_brief(&ctx->loss, label, ctx->screen->root.cols, text, sizeof(text));
        wall_text_brief(&ctx->out->text, "%s", text);
    }
}

/* The sign has the messages that are proved missing, if any, and takes the place of the figure's label. */
static bool answer_at_risk(const struct protection_ctx *ctx, int64_t missing)
{
    char number[NUMBER_TEXT_BYTES];

    if (missing > 0) {
        (void)number_print_grouped(number, missing);
        (void)snprintf(ctx->out->sign, sizeof(ctx->out->sign), "%s AT RISK", number);
    }
    return answer(ctx, SEV_WARN, "AT RISK");
}

/* -1 if the number would leave out a stream. */
static int64_t proved_missing(const struct protection_ctx *ctx)
{
    return ctx->loss.unknown == 0 && ctx->loss.bare == 0 && ctx->loss.high >= 0 ? ctx->loss.low
                                                                                : -1;
}

static bool has_no_data(const struct protection_ctx *ctx)
{
    if (ctx->facts->has_data && ctx->facts->home != NULL &&
        ctx->facts->home->view.verdict != VERDICT_BLIND) {
        return false;
    }
    wall_text_add(&ctx->out->text, ROLE_TEXT, 0, "the messages at risk are unknown: no data");
    return answer(ctx, SEV_UNKNOWN, "UNKNOWN");
}

static bool is_failing_over(const struct protection_ctx *ctx)
{
    const struct outage_view *outage = &ctx->facts->top.outage;
    char text[STRANDED_TEXT_BYTES];

    if (outage->failing_over_to == NULL || outage->stranded_in == NULL) {
        return false;
    }
    outage_print_at_risk(text, outage, "", false);
    wall_text_add(&ctx->out->text, ROLE_WARN, 0, "%s", text);
    outage_print_at_risk(text, outage, "", true);
    wall_text_brief(&ctx->out->text, "%s", text);
    wall_text_add(&ctx->out->text, ROLE_TEXT, 1,
                  "these messages had not reached %s when the outage began",
                  outage->failing_over_to);
    return answer_at_risk(ctx, outage->stranded.low);
}

static bool has_failed_over(const struct protection_ctx *ctx)
{
    const struct wall_facts *facts = ctx->facts;
    bool is_copied = facts->top.outage.failed_over_to != NULL ? !facts->top.outage.is_unprotected
                                                              : ctx->loss.mirrors > 0;

    if (!facts->has_failed_over || facts->top.outage.is_partial || is_copied) {
        return false;
    }
    add_stranded(ctx);
    wall_text_add(&ctx->out->text, ROLE_TEXT, 1, "only %s has the streams%s",
                  facts->home->view.name,
                  facts->run.run == NULL ? ", until a failback or a demote" : "");
    wall_text_brief_clause(&ctx->out->text, ",");
    return answer(ctx, SEV_WARN, "UNPROTECTED");
}

/* A planned move deletes and creates mirrors, so its interim copies would be mistaken for the deployment. */
static bool is_moving(const struct protection_ctx *ctx)
{
    const struct wall_facts *facts = ctx->facts;

    if (facts->run.run == NULL || (facts->run.traits & (RUN_MOVES_LIVE | RUN_RETURNS_HOME)) == 0 ||
        facts->top.acting.needs_approval || facts->top.has_loss) {
        return false;
    }
    wall_text_add(&ctx->out->text, ROLE_TEXT, 0,
                  "the %s is replacing the mirrors; the figures return when it ends",
                  facts->run.verb);
    wall_text_brief_clause(&ctx->out->text, ";");
    return answer(ctx, SEV_WARN, "CHANGING");
}

/* The observer's last check has found a STOP, is too old to count, or may hide one. */
static bool is_not_ready(const struct protection_ctx *ctx)
{
    const struct last_check_view *check = &ctx->facts->top.check;

    if (wall_cannot_read_observer(ctx->facts)) {
        wall_text_add(&ctx->out->text, ROLE_TEXT, 0,
                      "the mirrors are healthy, but the observer's check cannot be read");
        wall_text_brief(&ctx->out->text, "cannot read the observer's check");
        return answer(ctx, SEV_UNKNOWN, "UNKNOWN");
    }
    if (!check->is_stop && !check->is_overdue) {
        return false;
    }
    wall_text_add(&ctx->out->text, ROLE_TEXT, 0, "%s", check->text);
    if (!check->is_stop) {
        return answer(ctx, SEV_UNKNOWN, "UNKNOWN");
    }
    wall_text_add(&ctx->out->text, ROLE_TEXT, 1, "STOP %s",
                  check->problem != NULL ? check->problem : "");
    return answer(ctx, SEV_CRIT, "NOT READY");
}

static bool is_stretched(const struct protection_ctx *ctx)
{
    const struct stretch_view *stretch = &ctx->facts->stretch;

    if (ctx->facts->top.topology != TOPOLOGY_STRETCH_CLUSTER) {
        return false;
    }
    bool is_unknown = stretch->severity == SEV_UNKNOWN || stretch->streams == 0;
    wall_text_add(&ctx->out->text, ROLE_TEXT, 0, "%s",
                  stretch->streams == 0         ? "no stream is known"
                  : stretch->trouble[0] != '\0' ? stretch->trouble
                                                : "the streams survive the loss of any one region");
    return is_unknown                      ? answer(ctx, SEV_UNKNOWN, "UNKNOWN")
           : stretch->severity >= SEV_WARN ? answer_at_risk(ctx, -1)
                                           : is_not_ready(ctx) || answer(ctx, SEV_OK, "PROTECTED");
}

static bool is_standby_lost(const struct protection_ctx *ctx)
{
    const struct wall_region *standby = ctx->standby;

    if (standby == NULL) {
        wall_text_add(&ctx->out->text, ROLE_TEXT, 0, "there is no standby region");
        return answer(ctx, SEV_WARN, "UNPROTECTED");
    }
    if (standby->view.verdict == VERDICT_DOWN || standby->view.verdict == VERDICT_RETIRED) {
        wall_text_add(&ctx->out->text, ROLE_TEXT, 0, "the standby %s is %s", standby->view.name,
                      standby->state);
        return standby->severity == SEV_CRIT ? answer(ctx, SEV_CRIT, "NO STANDBY")
                                             : answer(ctx, SEV_WARN, "UNPROTECTED");
    }
    if (standby->has_responded) {
        return false;
    }
    wall_text_add(&ctx->out->text, ROLE_TEXT, 0,
                  "%s does not answer, so the messages at risk are unknown", standby->view.name);
    wall_text_brief_clause(&ctx->out->text, ",");
    return answer(ctx, SEV_UNKNOWN, "UNKNOWN");
}

static bool has_no_mirror(const struct protection_ctx *ctx)
{
    bool is_known = ctx->loss.bare > 0 || ctx->facts->top.alarms.counts[ALARM_UNPROTECTED] > 0;

    if (ctx->loss.mirrors > 0) {
        return false;
    }
    wall_text_add(&ctx->out->text, ROLE_TEXT, 0, "%s",
                  is_known ? "no stream has a mirror in another region" : "no mirror is known");
    return is_known ? answer(ctx, SEV_WARN, "UNPROTECTED") : answer(ctx, SEV_UNKNOWN, "UNKNOWN");
}

/* The console's headline has the figure too: the region of the origins is suspect. */
static bool is_origin_lost(const struct protection_ctx *ctx)
{
    if (!ctx->facts->top.has_loss) {
        return false;
    }
    add_loss(ctx, "");
    add_stranded(ctx);
    wall_text_add(&ctx->out->text, ROLE_TEXT, 1, "a failover leaves these messages behind");
    return answer_at_risk(ctx, proved_missing(ctx));
}

static bool are_streams_unhealthy(const struct protection_ctx *ctx)
{
    const struct top_facts *top = &ctx->facts->top;
    const struct mirror_rows *rows = ctx->screen->mirrors;
    const struct problem *mirrors = problems_find(&top->problems, &problem_mirrors);
    uint32_t unprotected = top->alarms.counts[ALARM_UNPROTECTED];
    enum severity severity = ctx->loss.bare > 0 || unprotected > 0 ? SEV_WARN
                             : proved_missing(ctx) < 0             ? SEV_UNKNOWN
                                                                   : SEV_OK;

    for (size_t i = 0; i < rows->count; i++) {
        const struct mirror_row *row = &rows->rows[i];
        unsigned state = 0; /* a mirror's own state counts below, once it deserves attention */
        if (row->is_trouble && row->severity > severity &&
            !(row->kind == ROW_OF_MIRROR && name_value(&names_mirror_state, row->state, &state))) {
            severity = row->severity;
        }
    }
    if (mirrors != NULL && mirrors->severity > severity) {
        severity = mirrors->severity;
    }
    if (severity < SEV_UNKNOWN) {
        return false;
    }
    add_loss(ctx, severity == SEV_UNKNOWN ? AT_RISK_LABEL : "");
    if (mirrors != NULL) {
        wall_text_add(&ctx->out->text, ROLE_TEXT, 1, "%s", mirrors->text);
    }
    if (unprotected > 0) {
        wall_text_add(&ctx->out->text, ROLE_TEXT, 1, "%u stream%s all copies in one region",
                      unprotected, unprotected == 1 ? " has" : "s have");
    }
    return severity == SEV_UNKNOWN
               ? answer(ctx, SEV_UNKNOWN, "UNKNOWN")
               : answer_at_risk(ctx, unprotected == 0 ? proved_missing(ctx) : -1);
}

/* The copies are current, but a failover to them would fail. */
static bool is_failover_blocked(const struct protection_ctx *ctx)
{
    const struct top_facts *top = &ctx->facts->top;

    if (top->meta.has_quorum == TRI_NO) {
        wall_text_add(&ctx->out->text, ROLE_TEXT, 0,
                      "JetStream has NO QUORUM: no mirror can be promoted");
        return answer(ctx, SEV_CRIT, "NOT READY");
    }
    return is_not_ready(ctx);
}

static bool has_problem(const struct protection_ctx *ctx)
{
    const struct problem *problem = problems_worst(&ctx->facts->top.problems, HARMS_PROTECTION);
    char text[PROBLEM_TEXT_BYTES];

    if (problem == NULL || problem->severity < SEV_WARN) {
        return false;
    }
    problem_print_title(problem, text);
    wall_text_add(&ctx->out->text, ROLE_TEXT, 0, "%s", text);
    wall_text_brief(&ctx->out->text, "%s", problem->brief);
    return answer_at_risk(ctx, -1);
}

static bool is_protected(const struct protection_ctx *ctx)
{
    const struct mirror_rows *rows = ctx->screen->mirrors;
    struct wall_text *text = &ctx->out->text;
    char range[SEGMENT_BYTES] = "";

    if (rows->states[MIRROR_CAUGHT_UP] <
        rows->mirrors) { /* the others' warnings are brief so far */
        wall_text_add(text, ROLE_TEXT, 1, "%zu of %zu mirrors CAUGHT UP",
                      rows->states[MIRROR_CAUGHT_UP], rows->mirrors);
    } else {
        wall_text_add(text, ROLE_TEXT, 1, "%u %s CAUGHT UP in %s", ctx->loss.mirrors,
                      rows->has_sources ? (ctx->loss.mirrors == 1 ? "copy is" : "copies are")
                                        : (ctx->loss.mirrors == 1 ? "mirror is" : "mirrors are"),
                      ctx->standby->view.name);
    }
    if (ctx->loss.low > 0) {
        message_range_print((struct message_range){ctx->loss.low, ctx->loss.low}, range,
                            sizeof(range));
        wall_text_add(text, ROLE_TEXT, 0, "%s not copied yet", range);
    } else {
        wall_text_add(text, ROLE_TEXT, 0, "no message is known to be missing");
        wall_text_brief(text, "none known missing");
    }
    add_stranded(ctx);
    if (ctx->facts->top.check.result != NULL) {
        wall_text_add(text, ROLE_TEXT, 2, "%s", ctx->facts->top.check.text);
    }
    return answer(ctx, SEV_OK, "PROTECTED");
}

/* If the primary's origins were never seen, their mirrors belong to no region, so all count. */
static void read_loss(const struct model *model, const struct wall_facts *facts,
                      struct total_loss_view *out)
{
    *out = facts->top.loss;
    if (facts->top.has_loss || facts->home == NULL) {
        return;
    }
    view_total_loss(model, facts->home->index, out);
    if (out->mirrors == 0 && out->high < 0 && !facts->has_failed_over) {
        view_total_loss(model, SIZE_MAX, out);
    }
}

void wall_protection_read(const struct screen *screen, const struct wall_facts *facts,
                          struct wall_answer *out)
{
    static bool (*const rules[])(const struct protection_ctx *) = {
        has_no_data,           is_failing_over,     has_failed_over, is_moving,
        is_stretched,          is_standby_lost,     has_no_mirror,   is_origin_lost,
        are_streams_unhealthy, is_failover_blocked, has_problem,     is_protected,
    };
    bool is_reversed = facts->has_failed_over && !facts->top.outage.is_partial;
    struct protection_ctx ctx = {
        .screen = screen, .facts = facts, .standby = facts->pair[is_reversed ? 0 : 1], .out = out};

    read_loss(screen->model, facts, &ctx.loss);
    *out = (struct wall_answer){.word = ""};
    for (size_t i = 0; i < ARRAY_COUNT(rules) && !rules[i](&ctx); i++) {
    }
}

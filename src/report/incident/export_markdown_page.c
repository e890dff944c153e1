/*
 * export_markdown_page.c - the first page of a post-mortem, for a reader who reads nothing else.
 *
 * Rules: it has at most 60 lines, whatever the deployment's size, so nothing here lists streams, subjects or runs.
 *        The chart takes up to 16 of them, and the times up to 10 rows.
 * See:   docs/tasks/review.md; tests/unit/report/incident/test_review_story.c
 */
#include "export_markdown.h"

#include "farshore/base/array.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/outcome_counts.h"
#include "farshore/core/formats/plan_phase.h"
#include "farshore/core/plan/verb.h"

#define SERVERS_NAMED 6

/* ---- the summary ---- */

void markdown_missing(const struct export_source *source, const struct review *review,
                      struct strbuf *out)
{
    char count[NUMBER_TEXT_BYTES];
    if (source->lost == 0 || !is_set(review->missing_from)) {
        return;
    }
    (void)number_print_grouped(count, (int64_t)source->lost);
    strbuf_printf(out, "**%s events from ", count);
    markdown_clock(out, review->missing_from);
    strbuf_put(out, " to ");
    markdown_clock(out, review->missing_to);
    strbuf_put(out, " are missing or damaged**: for that period, this page has only the entries of "
                    "the file's index. ");
}

/* The latest run that failed the incident's streams over; NULL if there is none. */
static const struct review_action *last_failover(const struct review *review,
                                                 const struct review_incident *incident)
{
    const struct review_action *found = incident->failover;
    for (size_t i = 0; found != NULL && i < review->action_tally.count; i++) {
        const struct review_action *action = &review->actions[i];
        if (review_is_of(action, incident) && action->state != ACT_REFUSED &&
            verb_name_has(action->verb, VERB_LOSES_MESSAGES)) {
            found = action;
        }
    }
    return found;
}

/* Name the streams that a failover of the incident left out on request. */
static void put_left_out(const struct review *review, const struct review_incident *incident,
                         struct strbuf *out)
{
    for (size_t i = 0; i < review->action_tally.count; i++) {
        const struct review_action *action = &review->actions[i];
        const struct outcome_counts counts = outcome_counts_read(action->counts, action->text);
        if (review_is_of(action, incident) && action->state == ACT_DONE && counts.left_out > 0 &&
            verb_name_has(action->verb, VERB_LOSES_MESSAGES)) {
            strbuf_put(out, action == last_failover(review, incident)
                                ? ", except "
                                : ". An earlier run left out ");
            markdown_text(out, counts.left_out_names);
            return;
        }
    }
}

static void put_problem(const struct review_problem *problem, struct strbuf *out)
{
    const char *const sentences[] = {problem->text, problem->cause, problem->hurts};
    strbuf_put(out, "The problem: ");
    for (size_t i = 0; i < ARRAY_COUNT(sentences); i++) {
        if (sentences[i] != NULL) {
            strbuf_put(out, i > 0 ? ". " : "");
            markdown_text(out, sentences[i]);
        }
    }
}

static void put_region(const struct review *review, const struct review_incident *incident,
                       struct strbuf *out)
{
    const struct review_region *region = &incident->regions[incident->main];
    const struct review_action *failover = last_failover(review, incident);
    strbuf_put(out, "Region ");
    markdown_code(out, region->name);
    strbuf_printf(out, " (%s) was %s", name_of(&names_region_role, region->role),
                  name_of(&names_verdict, region->lasting));
    if (failover != NULL) {
        /* A failover may finish an evacuation whose region has died. */
        bool is_evacuated =
            review_is_evacuated(incident) && text_equal(failover->verb, incident->failover->verb);
        if (failover->state == ACT_DONE) {
            STRBUF_PUT(out, ", and was ", is_evacuated ? "evacuated" : "failed over", " to ");
        } else {
            STRBUF_PUT(out, ". The ", is_evacuated ? "evacuation" : "failover", " to ");
        }
        markdown_code(out, failover->to != NULL ? failover->to : "?");
        strbuf_put(out, failover->state == ACT_DONE ? "" : " did not finish");
        put_left_out(review, incident, out);
    }
}

static void put_servers(const struct review_incident *incident, struct strbuf *out)
{
    size_t count = incident->server_tally.count;
    for (size_t i = 0; i < count && i < SERVERS_NAMED; i++) {
        const struct review_server *server = &incident->servers[i];
        strbuf_put(out, i > 0        ? ", "
                        : count == 1 ? " This server was down: "
                                     : " These servers were down: ");
        markdown_code(out, server->name != NULL ? server->name : "?");
        if (server->outages > 1) {
            strbuf_printf(out, " %u times", server->outages);
        }
        if (is_set(server->last_reply)) {
            strbuf_put(out, " from ");
            markdown_clock(out, server->last_reply);
        }
        if (is_set(server->back)) {
            strbuf_put(out, is_set(server->last_reply) ? " to " : " until ");
            markdown_clock(out, server->back);
        }
    }
    if (count > SERVERS_NAMED) {
        strbuf_printf(out, " and %zu more", count - SERVERS_NAMED);
    }
    strbuf_put(out, count > 0 ? "." : "");
}

static void put_summary(const struct export_source *source, const struct review *review,
                        const struct review_incident *incident, struct strbuf *out)
{
    markdown_missing(source, review, out);
    if (incident->lead != NULL) {
        put_problem(incident->lead, out);
    } else {
        put_region(review, incident, out);
    }
    strbuf_put(out, !is_set(incident->end)
                        ? ". The incident was still open when the recording ended, at "
                    : incident->end.mono_ns == incident->well.mono_ns
                        ? ". All regions were healthy again at "
                        : ". The incident ended at ");
    markdown_clock(out, is_set(incident->end) ? incident->end : review->end);
    strbuf_put(out, ".");
    put_servers(incident, out);
    if (!is_set(incident->end) && review->service.left_behind > 0) {
        strbuf_put(out, " These streams still accepted no writes: ");
        markdown_text(out, review->service.names);
        strbuf_put(out, ".");
    }
    if (incident->basis == FAULT_BEFORE) {
        strbuf_put(out, " The outage began before the recording, so durations are lower bounds.");
    }
    markdown_loss_summary(review, incident, out);
    size_t all = review_count_incidents(review);
    if (all > 1) {
        strbuf_put(out, " The details list ");
        phase_put_count((int64_t)all - 1, "other incident", out);
        strbuf_put(out, ".");
    }
    strbuf_put(out, "\n\n");
}

/* ---- the impact ---- */

struct outage_sum {
    int64_t count, open, older;
    int64_t longest_ns;
    struct instant from, to;
    const char *error; /* of one of them */
};

static struct outage_sum sum_outages(const struct review_incident *incident, bool is_write)
{
    struct outage_sum sum = {0};
    for (size_t i = 0; i < incident->outage_tally.count; i++) {
        const struct review_outage *row = &incident->outages[i];
        if (row->is_write != is_write) {
            continue;
        }
        sum.from =
            sum.count++ == 0 || instant_after(sum.from, row->from) > 0 ? row->from : sum.from;
        if (is_set(row->to) && (!is_set(sum.to) || instant_after(row->to, sum.to) > 0)) {
            sum.to = row->to;
        }
        sum.error = sum.error != NULL ? sum.error : row->error;
        sum.open += is_set(row->to) ? 0 : 1;
        sum.older += row->is_older ? 1 : 0;
        sum.longest_ns = row->out_ns > sum.longest_ns ? row->out_ns : sum.longest_ns;
    }
    return sum;
}

static void put_outages(const struct review *review, const struct outage_sum *sum, const char *noun,
                        struct strbuf *out)
{
    if (sum->count == 0) {
        strbuf_printf(out, "no %s was seen failing for 3 s or longer.", noun);
        return;
    }
    phase_put_count(sum->count, noun, out);
    strbuf_put(out, sum->open > 0 || sum->older > 0 ? " failed for at least **"
                    : sum->count > 1                ? " failed for up to **"
                                                    : " failed for **");
    markdown_length(out, sum->longest_ns);
    strbuf_put(out, sum->open > 0 ? "**, since " : "** in all, between ");
    markdown_clock(out, sum->from);
    if (sum->open > 0) {
        strbuf_printf(out, "; %lld still failed %s", (long long)sum->open,
                      is_set(review->missing_from) ? "when last seen" : "at the end");
    } else {
        strbuf_put(out, " and ");
        markdown_clock(out, sum->to);
    }
    strbuf_put(out, sum->older > 0 ? ", and even before the recording began." : ".");
    if (sum->error != NULL) {
        strbuf_put(out, " A server replied ");
        markdown_code(out, sum->error);
        strbuf_put(out, ".");
    }
}

static void put_left_behind(const struct review *review, const struct review_incident *incident,
                            struct strbuf *out)
{
    const struct review_left_behind *left = &incident->left_behind;
    struct review_time stages[REVIEW_TIMES];
    if (left->count == 0) {
        return;
    }
    STRBUF_PUT(out, " The ", review_move_name(incident), " left ");
    markdown_code(out, left->first);
    if (left->count > 1) {
        strbuf_put(out, " and ");
        phase_put_count(left->count - 1, "more stream", out);
    }
    if (!is_set(left->back)) {
        strbuf_put(out, " behind, which still accepted no writes at the end.");
        return;
    }
    strbuf_put(out, " behind, which accepted no writes until ");
    markdown_clock(out, left->back);
    strbuf_put(out, ", **");
    (void)review_stages(review, incident, stages);
    markdown_length(out, instant_after(left->back, stages[0].when));
    strbuf_put(out, "** after the outage began.");
}

static void put_applications(const struct review *review, const struct review_incident *incident,
                             struct strbuf *out)
{
    const struct review_region *region = &incident->regions[incident->main];
    const struct review_action *failover = last_failover(review, incident);
    strbuf_put(out, "- Applications: ");
    if (failover != NULL && failover->applications != NULL) {
        markdown_text(out, failover->applications);
    } else if (incident->lead != NULL) {
        markdown_text(out, incident->lead->hurts != NULL ? incident->lead->hurts : "unknown");
    } else if (region->clients >= 0) {
        markdown_code(out, region->name);
        strbuf_put(out, " had ");
        phase_put_count(region->shown_clients, "client connection", out);
        strbuf_put(out, " before the fault; whether each came back is unknown");
    } else {
        strbuf_put(out, "unknown, because the recording has no sample of the clients");
    }
    strbuf_put(out, ".\n");
}

/* The longest stall of a run, such as that of a failback long after the outage. */
static void put_stall(const struct review *review, const struct review_incident *incident,
                      struct strbuf *out)
{
    const struct review_action *worst = NULL;
    for (size_t i = 0; i < review->action_tally.count; i++) {
        const struct review_action *action = &review->actions[i];
        if (review_is_of(action, incident) &&
            action->stall.stalled_ns > (worst != NULL ? worst->stall.stalled_ns : 0)) {
            worst = action;
        }
    }
    if (worst != NULL) {
        markdown_stall(worst, out);
    }
}

static void put_impact(const struct review *review, const struct review_incident *incident,
                       struct strbuf *out)
{
    const struct outage_sum writes = sum_outages(incident, true);
    const struct outage_sum probes = sum_outages(incident, false);
    strbuf_put(out, "## Impact\n\n- Writes: ");
    if (review->has_writes) {
        put_outages(review, &writes, "probed subject", out);
    } else {
        strbuf_put(out, "not measured, because the recording has no write probes.");
    }
    put_left_behind(review, incident, out);
    strbuf_put(out, "\n");
    put_stall(review, incident, out);
    put_applications(review, incident, out);
    if (review->has_probes) {
        strbuf_put(out, "- The regions' own endpoints: ");
        put_outages(review, &probes, "probe", out);
        strbuf_put(out, "\n");
    }
    strbuf_put(out, "- " OPEN_MARK "what users noticed; requests, money and error budget.\n\n");
}

/* ---- the times ---- */

static void put_objective(struct strbuf *out, const char *name, int64_t ns,
                          enum objective_result result)
{
    static const char *const words[] = {[OBJECTIVE_NONE] = "not measured",
                                        [OBJECTIVE_OPEN] = "unknown",
                                        [OBJECTIVE_MET] = "met",
                                        [OBJECTIVE_MISSED] = "**missed**"};
    if (name != NULL && ns > 0) {
        strbuf_printf(out, "`%s` ", name);
        markdown_length(out, ns);
        strbuf_printf(out, ": %s", words[result]);
    }
}

static void put_rpo(const struct review *review, const struct review_incident *incident,
                    struct strbuf *out)
{
    struct tally tally;
    struct instant at;
    enum objective_result result = OBJECTIVE_NONE;
    const struct review_loss *rows = markdown_loss_rows(incident, &tally, &at);
    int64_t rpo_ns = review_rpo(review, rows, tally.count, &result);
    bool is_at_least = false;
    for (size_t i = 0; i < tally.count; i++) {
        is_at_least = is_at_least || rows[i].is_rpo_at_least || rows[i].rpo_ns < 0;
    }
    strbuf_put(out, rpo_ns < 0    ? "| mirror lag | | unknown"
                    : is_at_least ? "| mirror lag | | at least "
                                  : "| mirror lag | | ");
    if (rpo_ns >= 0) {
        markdown_length(out, rpo_ns);
    }
    strbuf_put(out, " | ");
    put_objective(out, "rpo", review->rpo_ns, result);
    strbuf_put(out, " | how far the standby was behind |\n");
}

static void put_times(const struct review *review, const struct review_incident *incident,
                      struct strbuf *out)
{
    struct review_time stages[REVIEW_TIMES];
    size_t count = review_stages(review, incident, stages);
    strbuf_put(out,
               "## Times and objectives\n\n"
               "| Stage | At (UTC) | Elapsed | Objective | Meaning |\n|---|---|---|---|---|\n");
    for (size_t i = 0; i < count; i++) {
        const struct review_time *stage = &stages[i];
        strbuf_put(out, "| ");
        markdown_text(out, stage->words);
        strbuf_put(out, " | ");
        markdown_clock(out, stage->when);
        strbuf_printf(out, " | %s | ", stage->after);
        put_objective(out, stage->objective, stage->objective_ns, stage->result);
        strbuf_put(out, " | ");
        markdown_text(out, stage->how);
        strbuf_put(out, " |\n");
    }
    if (incident->lead == NULL) {
        put_rpo(review, incident, out);
    }
    strbuf_put(out, "\n");
}

void markdown_first_page(const struct export_source *source, const struct review *review,
                         const struct review_incident *incident, struct strbuf *out)
{
    char title[REVIEW_TITLE_BYTES];
    review_print_title(incident, title);
    strbuf_put(out, "# Post-mortem: ");
    markdown_text(out, title);
    strbuf_put(out, ", ");
    markdown_date(out, incident->fault);
    if (review->context != NULL) {
        strbuf_put(out, ", deployment ");
        markdown_code(out, review->context);
    }
    strbuf_put(out, "\n\n");
    put_summary(source, review, incident, out);
    markdown_picture(review, incident, out);
    put_impact(review, incident, out);
    put_times(review, incident, out);
    if (incident->lead == NULL) {
        markdown_net_loss(review, incident, out);
    }
    strbuf_put(out,
               "## Causes and actions\n\n"
               "- " OPEN_MARK "what triggered the outage, and what let it become an incident. Name "
               "systems and decisions, not people.\n"
               "- " OPEN_MARK "what will prevent, detect or shorten the next one, each with an "
               "owner and a ticket.\n\n");
}

/*
 * export_json.c - what happened as one JSON object, for other programs.
 *
 * Rules: docs/reference/formats.md "Exports" is the contract: members are added, never renamed. Times are ISO 8601
 *        UTC, lengths are milliseconds, counts are exact; what is unknown or never came is null.
 */
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/guards/guard.h"
#include "farshore/core/guards/short_phrase.h"
#include "farshore/core/util/json_out.h"
#include "farshore/report/export.h"
#include "farshore/report/guard_words.h"
#include "review_impl.h"
#include "review_net_loss.h"
#include "review_recovery.h"
#include "review_times.h"

#define STREAMS_LISTED 200

static size_t count_listed(const struct tally *tally)
{
    return tally->count < STREAMS_LISTED ? tally->count : STREAMS_LISTED;
}

static void put_unlisted(struct json_out *out, const struct tally *tally)
{
    json_int(out, "more", (int64_t)(tally->more + tally->count - count_listed(tally)));
}

static void put_since(struct json_out *out, const char *key, struct instant when,
                      struct instant from)
{
    json_int_or_null(out, key, is_set(when) && is_set(from),
                     (instant_after(when, from)) / NS_PER_MS);
}

static void put_objective(struct json_out *out, const char *key, int64_t ns)
{
    json_int_or_null(out, key, ns > 0, ns / NS_PER_MS);
}

static void put_head(struct json_out *out, const struct export_source *source,
                     const struct review *review)
{
    static const char *const words[] = {[RECORDING_INTACT] = "intact",
                                        [RECORDING_TORN] = "torn",
                                        [RECORDING_BROKEN] = "broken",
                                        [RECORDING_NONE] = "none"};
    json_int(out, "format", 1);
    json_open(out, "recording", '{');
    json_text(out, "file", source->file);
    json_text(out, "version", review->version);
    json_text(out, "mode", review->mode);
    json_text(out, "context", review->context);
    json_text(out, "operator", review->operator_name);
    json_text(out, "host", review->host);
    json_time(out, "from", review->begin.at_ns);
    json_time(out, "to", review->end.at_ns);
    json_int(out, "events", (int64_t)review->events);
    json_int(out, "lost", (int64_t)source->lost);
    json_time(out, "lost_from", review->missing_from.at_ns);
    json_time(out, "lost_to", review->missing_to.at_ns);
    json_text(out, "verified", words[source->report->verdict]);
    json_text(out, "last_sha256",
              source->report->last_sha256[0] != '\0' ? source->report->last_sha256 : NULL);
    json_open(out, "problems", '[');
    for (uint64_t i = 0; i < source->report->problems && i < RECORDING_PROBLEMS; i++) {
        json_text(out, NULL, source->report->problem[i]);
    }
    json_close(out, ']');
    json_close(out, '}');
    json_open(out, "objectives", '{');
    put_objective(out, "api_rto_ms", review->api_rto_ns);
    put_objective(out, "stream_rto_ms", review->stream_rto_ns);
    put_objective(out, "rpo_ms", review->rpo_ns);
    put_objective(out, "lag_warn_ms", review->lag_warn_ns);
    json_close(out, '}');
}

static void put_lines(struct json_out *out, const char *key, const struct review_line *lines,
                      size_t count)
{
    json_open(out, key, '[');
    for (size_t i = 0; i < count; i++) {
        json_open(out, NULL, '{');
        json_time(out, "at", lines[i].when.at_ns);
        json_text(out, "severity", name_of(&names_severity, lines[i].severity));
        json_bool(out, "is_main", lines[i].is_main);
        json_bool(out, "intended", lines[i].is_intended);
        json_text(out, "text", lines[i].text);
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void put_regions(struct json_out *out, const struct review_incident *incident)
{
    json_open(out, "regions", '[');
    for (size_t i = 0; i < incident->region_count; i++) {
        const struct review_region *row = &incident->regions[i];
        json_open(out, NULL, '{');
        json_text(out, "region", row->name);
        json_text(out, "role", name_of(&names_region_role, row->role));
        json_text(out, "worst", name_of(&names_verdict, row->worst));
        json_time(out, "worst_at", row->worst_at.at_ns);
        json_time(out, "doubted_at", row->unhealthy.at_ns);
        json_time(out, "down_at", row->down.at_ns);
        json_time(out, "last_life_at", row->life.at_ns);
        json_time(out, "well_at", row->well.at_ns);
        json_int_or_null(out, "clients_before", row->clients >= 0, row->clients);
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void put_problems(struct json_out *out, const struct review_incident *incident)
{
    json_open(out, "problems", '[');
    for (size_t i = 0; i < incident->problem_tally.count; i++) {
        const struct review_problem *row = &incident->problems[i];
        json_open(out, NULL, '{');
        json_text(out, "kind", row->kind);
        json_text(out, "subject", row->subject);
        json_time(out, "start", row->start.at_ns);
        json_time(out, "end", row->end.at_ns);
        json_bool(out, "failing", row->is_failing);
        json_text(out, "text", row->text);
        json_text(out, "cause", row->cause);
        json_text(out, "hurts", row->hurts);
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void put_times(struct json_out *out, const char *key, const struct review_time *times,
                      size_t count, struct instant from)
{
    json_open(out, key, '{');
    for (size_t i = 0; i < count; i++) {
        json_open(out, times[i].id, '{');
        json_time(out, "at", times[i].when.at_ns);
        put_since(out, "after_ms", times[i].when, from);
        json_text(out, "objective", times[i].objective);
        json_text(out, "result", name_of(&names_objective_result, times[i].result));
        json_text(out, "how", times[i].how);
        json_close(out, '}');
    }
    json_close(out, '}');
}

static void put_outages(struct json_out *out, const struct review_incident *incident)
{
    json_open(out, "outages", '[');
    for (size_t i = 0; i < incident->outage_tally.count; i++) {
        const struct review_outage *row = &incident->outages[i];
        json_open(out, NULL, '{');
        json_text(out, "kind", row->is_write ? "writes" : "probe");
        json_text(out, "name", row->name);
        json_text(out, "region", row->region);
        json_time(out, "from", row->from.at_ns);
        json_time(out, "to", row->to.at_ns);
        json_bool(out, "began_before", row->is_older);
        json_age(out, "out_ms", row->out_ns);
        json_text(out, "stream_before", row->before);
        json_text(out, "stream_after", row->after);
        json_text(out, "error", row->error);
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void put_stream_loss(struct json_out *out, const struct review_loss *row)
{
    json_text(out, "account", row->account);
    json_text(out, "account_key", row->account_key);
    json_text(out, "stream", row->stream);
    json_text(out, "origin", row->origin);
    json_bool(out, "known", row->is_known);
    json_int_or_null(out, "low", row->is_known, row->low);
    json_int_or_null(out, "high", row->is_known && row->high >= 0, row->high);
    json_age(out, "rpo_ms", row->rpo_ns);
    json_bool(out, "rpo_at_least", row->is_rpo_at_least);
}

static void put_loss(struct json_out *out, const struct review *review,
                     const struct review_incident *incident)
{
    enum objective_result result = OBJECTIVE_NONE;
    int64_t rpo_ns = review_rpo(review, incident->losses, incident->loss_tally.count, &result);
    json_open(out, "loss", '{');
    json_time(out, "at", incident->losses_at.at_ns);
    json_age(out, "rpo_ms", rpo_ns);
    json_text(out, "result", name_of(&names_objective_result, result));
    put_unlisted(out, &incident->loss_tally);
    json_open(out, "streams", '[');
    for (size_t i = 0; i < count_listed(&incident->loss_tally); i++) {
        const struct review_loss *row = &incident->losses[i];
        json_open(out, NULL, '{');
        put_stream_loss(out, row);
        json_text(out, "end_state",
                  row->is_there ? name_of(&names_mirror_state, row->state) : NULL);
        json_int_or_null(out, "end_lag", row->is_there && row->lag >= 0, row->lag);
        json_close(out, '}');
    }
    json_close(out, ']');
    json_open(out, "only_old", '[');
    for (size_t i = 0; i < incident->stray_tally.count; i++) {
        const struct review_stray *row = &incident->strays[i];
        json_open(out, NULL, '{');
        json_text(out, "account", row->account);
        json_text(out, "account_key", row->account_key);
        json_text(out, "stream", row->stream);
        json_text(out, "heir", row->successor);
        json_int_or_null(out, "tail", row->tail >= 0, row->tail);
        json_int_or_null(out, "strays", row->strays >= 0, row->strays);
        json_close(out, '}');
    }
    json_close(out, ']');
    json_close(out, '}');
}

static void put_failover(struct json_out *out, const struct review_incident *incident)
{
    const struct failover_loss *loss = &incident->failover_loss;
    if (incident->failover == NULL) {
        json_text(out, "failover", NULL);
        return;
    }
    json_open(out, "failover", '{');
    json_text(out, "run", incident->failover->run);
    json_int_or_null(out, "loss_low", is_set(loss->at), loss->low);
    json_int_or_null(out, "loss_high", is_set(loss->at) && loss->high >= 0, loss->high);
    json_open(out, "streams", '[');
    for (size_t i = 0; i < count_listed(&loss->tally); i++) {
        json_open(out, NULL, '{');
        put_stream_loss(out, &loss->rows[i]);
        json_close(out, '}');
    }
    json_close(out, ']');
    put_unlisted(out, &loss->tally);
    json_close(out, '}');
}

static void put_recovered(struct json_out *out, const struct review *review,
                          const struct review_incident *incident)
{
    struct review_recovery recovery;
    review_recovery(review, incident, &recovery);
    if (recovery.tally.count == 0) {
        review_recovery_free(&recovery);
        json_text(out, "recovered", NULL);
        return;
    }
    json_open(out, "recovered", '{');
    json_int(out, "copied", recovery.copied);
    json_bool(out, "at_least", recovery.uncounted > 0);
    json_open(out, "streams", '[');
    for (size_t i = 0; i < recovery.tally.count; i++) {
        const struct recovered_stream *row = &recovery.streams[i];
        json_open(out, NULL, '{');
        json_text(out, "stream", row->name);
        json_int_or_null(out, "found", row->found >= 0, row->found);
        json_int_or_null(out, "copied", row->copied >= 0, row->copied);
        json_bool(out, "still_missing", row->is_short);
        json_close(out, '}');
    }
    json_close(out, ']');
    json_close(out, '}');
    review_recovery_free(&recovery);
}

static void put_net_loss(struct json_out *out, const struct review *review,
                         const struct review_incident *incident)
{
    struct net_loss loss;
    if (!review_net_loss(review, incident, &loss)) {
        json_text(out, "net_loss", NULL);
        return;
    }
    json_open(out, "net_loss", '{');
    for (enum net_part part = 0; part < NET_PARTS; part++) {
        json_open(out, name_of(&names_net_part, part), '{');
        json_int(out, "low", loss.parts[part].low);
        json_int_or_null(out, "high", loss.parts[part].high >= 0, loss.parts[part].high);
        json_close(out, '}');
    }
    json_bool(out, "final", loss.is_final);
    json_open(out, "caveats", '[');
    for (enum loss_caveat caveat = 0; caveat < LOSS_CAVEATS; caveat++) {
        if (loss.has[caveat]) {
            json_text(out, NULL, name_of(&names_loss_caveat, caveat));
        }
    }
    json_close(out, ']');
    json_close(out, '}');
}

static void put_changes(struct json_out *out, const struct review_incident *incident)
{
    json_open(out, "verdicts", '[');
    for (size_t i = 0; i < incident->change_tally.count; i++) {
        const struct review_change *row = &incident->changes[i];
        json_open(out, NULL, '{');
        json_time(out, "at", row->when.at_ns);
        put_since(out, "after_ms", row->when, incident->fault);
        json_text(out, "region", row->region);
        json_text(out, "before", name_of(&names_verdict, row->before));
        json_text(out, "after", name_of(&names_verdict, row->after));
        json_text(out, "confidence", name_of(&names_confidence, row->confidence));
        json_age(out, "before_for_ms", row->before_for_ns);
        json_bool(out, "intended", row->blip == BLIP_INTENDED);
        json_bool(out, "brief", row->blip == BLIP_BRIEF);
        json_text(out, "witnesses", row->inputs);
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void put_step(struct json_out *out, const struct review_step *step)
{
    json_open(out, NULL, '{');
    json_text(out, "id", step->id);
    json_text(out, "title", step->title);
    json_text(out, "state", name_of(&names_act_step_state, step->state));
    json_time(out, "at", step->when.at_ns);
    json_int_or_null(out, "took_ms", step->took_ns > 0, step->took_ns / NS_PER_MS);
    json_int_or_null(out, "code", step->code != 0, step->code);
    json_text(out, "text", step->text);
    json_close(out, '}');
}

static void put_action(struct json_out *out, const struct review_action *action)
{
    json_open(out, NULL, '{');
    json_text(out, "run", action->run);
    json_text(out, "verb", action->verb);
    json_text(out, "from", action->from);
    json_text(out, "to", action->to);
    json_text(out, "operator", action->operator_name);
    json_text(out, "host", action->host);
    json_text(out, "reason", action->reason);
    json_text(out, "sentence", action->sentence);
    json_time(out, "begin", action->begin.at_ns);
    json_time(out, "end", action->end.at_ns);
    json_text(out, "result", name_of(&names_act_state, action->state));
    json_text(out, "text", action->text);
    json_open(out, "steps", '[');
    for (size_t i = 0; i < action->step_tally.count; i++) {
        put_step(out, &action->steps[i]);
    }
    json_close(out, ']');
    json_int(out, "more", (int64_t)action->step_tally.more);
    json_text(out, "first_failed_step", action->first_failure.id);
    json_time(out, "first_failed_at", action->first_failure.when.at_ns);
    json_int(out, "stalled_streams", action->stall.streams);
    json_int(out, "stalled_ms", action->stall.stalled_ns / NS_PER_MS);
    json_close(out, '}');
}

static void put_waiver(struct json_out *out, const struct review_action *action, const char *id)
{
    json_open(out, NULL, '{');
    json_text(out, "run", action->run);
    json_text(out, "guard", id);
    json_text(out, "reason", action->reason);
    json_close(out, '}');
}

static void put_waivers(struct json_out *out, const struct review_action *action)
{
    struct phrase_risk risk;
    for (const char *list = phrase_risks(action->sentence); phrase_next_risk(&list, &risk);) {
        put_waiver(out, action, risk.guard);
    }
    const char *ids = phrase_waivers(action->sentence);
    while (ids != NULL && *ids != '\0') {
        char id[GUARD_ID_BYTES];
        size_t length = phrase_waiver_bytes(ids);
        text_copy(id, length < sizeof(id) ? length + 1 : sizeof(id), ids);
        put_waiver(out, action, id);
        ids += length + (ids[length] == ',' ? 1 : 0);
    }
}

/* Write an incident's actions and waivers; with NULL, the actions outside any incident. */
static void put_actions(const struct review *review, const struct review_incident *incident,
                        struct json_out *out)
{
    json_open(out, "actions", '[');
    for (size_t i = 0; i < review->action_tally.count; i++) {
        if (review_is_of(&review->actions[i], incident)) {
            put_action(out, &review->actions[i]);
        }
    }
    json_close(out, ']');
    if (incident == NULL) {
        return;
    }
    json_open(out, "waivers", '[');
    for (size_t i = 0; i < review->action_tally.count; i++) {
        if (review_is_of(&review->actions[i], incident)) {
            put_waivers(out, &review->actions[i]);
        }
    }
    json_close(out, ']');
}

static void put_incident(struct json_out *out, const struct review *review,
                         const struct review_incident *incident)
{
    struct review_time times[REVIEW_TIMES];
    json_open(out, NULL, '{');
    json_text(out, "region", incident->regions[incident->main].name);
    json_text(out, "worst",
              name_of(&names_verdict, incident->region_count > 0
                                          ? incident->regions[incident->main].worst
                                          : VERDICT_OK));
    json_time(out, "begin", incident->begin.at_ns);
    json_time(out, "end", incident->end.at_ns);
    json_bool(out, "began_before", incident->is_older);
    json_bool(out, "intended", incident->blip == BLIP_INTENDED);
    json_bool(out, "brief", incident->blip == BLIP_BRIEF);
    put_times(out, "times", times, review_times(review, incident, times), incident->fault);
    size_t stages = review_stages(review, incident, times);
    put_times(out, "stages", times, stages, times[0].when);
    put_regions(out, incident);
    put_problems(out, incident);
    put_outages(out, incident);
    put_loss(out, review, incident);
    put_failover(out, incident);
    put_recovered(out, review, incident);
    put_net_loss(out, review, incident);
    review_kube_json(incident->kube_begin, "kubernetes_begin", out);
    review_kube_json(incident->kube_end, "kubernetes_end", out);
    put_actions(review, incident, out);
    json_open(out, "guards", '[');
    json_close(out, ']');
    put_changes(out, incident);
    put_lines(out, "log", incident->lines, incident->line_tally.count);
    json_int(out, "more",
             (int64_t)(incident->main_tally.more + incident->minor_tally.more +
                       incident->change_tally.more + incident->outage_tally.more +
                       incident->problem_tally.more));
    json_close(out, '}');
}

void export_json(const struct export_source *source, const struct review *review,
                 struct strbuf *buf)
{
    struct json_out json = {.buf = buf};
    struct json_out *out = &json;
    json_open(out, NULL, '{');
    put_head(out, source, review);
    json_open(out, "incidents", '[');
    for (size_t i = 0; i < review->incident_tally.count; i++) {
        if (review->chosen == NULL || review->chosen == &review->incidents[i]) {
            put_incident(out, review, &review->incidents[i]);
        }
    }
    json_close(out, ']');
    review_kube_json(review->kube_end, "kubernetes", out);
    put_actions(review, NULL, out);
    put_lines(out, "marks", review->marks, review->mark_tally.count);
    json_int(out, "more", (int64_t)(review->incident_tally.more + review->mark_tally.more));
    json_close(out, '}');
    strbuf_put_char(buf, '\n');
}

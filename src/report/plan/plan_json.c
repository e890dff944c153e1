/*
 * plan_json.c - a plan's hash, its confirmation, and the plan as one JSON object.
 *
 * Rules: times are integers of milliseconds, counts exact, unknown is null and never 0.
 * See:   docs/reference/formats.md "Plan"; tests/golden/plan
 */
#include "farshore/actions/plan_hash.h"
#include "farshore/core/guards/short_phrase.h"
#include "farshore/core/util/json_out.h"
#include "farshore/report/plan_out.h"
#include "plan_estimate.h"
#include "report/status/status_inventory.h"

#define WAIVERS_MOST 128

void plan_confirm(const struct plan *plan, const struct guard_report *report, struct strbuf *out)
{
    struct plan_waiver waivers[WAIVERS_MOST];
    size_t count = guard_waivable(report, waivers, WAIVERS_MOST);
    plan_phrase(plan, waivers, count < WAIVERS_MOST ? count : WAIVERS_MOST, out);
}

static void put_loss(struct json_out *out, bool is_known, int64_t low, int64_t high)
{
    json_open(out, "loss", '{');
    json_bool(out, "known", is_known);
    json_int_or_null(out, "low", is_known || low > 0, low);
    json_int_or_null(out, "high", is_known && high >= 0, high);
    json_close(out, '}');
}

static void put_streams(struct json_out *out, const struct plan *plan)
{
    json_open(out, "streams", '[');
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        json_open(out, NULL, '{');
        json_text(out, "account", stream->account);
        json_text(out, "account_key", stream->account_key);
        json_text(out, "stream", stream->origin);
        json_text(out, "successor", stream->successor);
        json_bool(out, "promoted", stream->is_promoted);
        json_text(out, "recipe",
                  stream->naming.emptied != EMPTY_NOT_CHOSEN ? "empty"
                  : stream->is_promoted                      ? NULL
                  : stream->is_relocated ? "move"
                                         : name_of(&names_plan_recipe, stream->recipe));
        put_loss(out, stream->loss.is_known, stream->loss.low, stream->loss.high);
        json_int_or_null(out, "holes", stream->holes >= 0, stream->holes);
        json_text(out, "lack", stream->lack);
        if (verb_has(plan->verb, VERB_LOSES_MESSAGES)) {
            plan_naming_json(stream, out);
        }
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void put_mirrors(struct json_out *out, const struct plan *plan)
{
    json_open(out, "mirrors", '[');
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        json_open(out, NULL, '{');
        json_text(out, "account", stream->account);
        json_text(out, "account_key", stream->account_key);
        json_text(out, "stream", stream->mirror);
        json_text(out, "origin", stream->origin);
        if (verb_has(plan->verb, VERB_REPAIRS)) {
            json_text(out, "lack", stream->lack);
        } else {
            json_bool(out, "woken", stream->note == NULL);
        }
        json_text(out, "note", stream->note);
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void put_inventory(struct json_out *out, const struct plan *plan)
{
    if (!verb_has(plan->verb, VERB_LOSES_MESSAGES)) {
        return;
    }
    json_open(out, "inventory", '[');
    for (uint32_t i = 0; i < plan->fate_count; i++) {
        json_open(out, NULL, '{');
        fate_json(&plan->fates[i], out);
        json_close(out, '}');
    }
    json_close(out, ']');
}

/* Only where records are configured. */
static void put_dns_records(struct json_out *out, const struct plan *plan)
{
    if (plan->lead_count == 0) {
        return;
    }
    json_open(out, "dns", '[');
    for (uint32_t i = 0; i < plan->lead_count; i++) {
        const struct plan_lead *lead = &plan->leads[i];
        json_open(out, NULL, '{');
        json_text(out, "name", lead->name);
        json_text(out, "type", lead->type);
        json_text(out, "provider", lead->provider);
        json_raw(out, "before", lead->before != NULL ? lead->before : "null");
        json_raw(out, "after", lead->after != NULL ? lead->after : "null");
        json_int_or_null(out, "ttl", lead->before != NULL && !lead->is_alias && lead->ttl_s >= 0,
                         lead->ttl_s);
        json_bool(out, "there", lead->is_there);
        json_age(out, "age_ms", lead->age_ns);
        json_text(out, "lack", lead->lack);
        if (lead->pins || lead->answering != DNS_PAIR_NONE) {
            bool is_read = lead->answering != DNS_PAIR_NONE;
            json_open(out, "failover", '{');
            json_text(out, "answering",
                      name_of(&names_dns_answering, is_read ? lead->answering : DNS_PAIR_UNKNOWN));
            json_text(out, "text", lead->health);
            json_bool(out, "pins", lead->pins);
            json_close(out, '}');
        }
        if (lead->restore_text != NULL) {
            json_open(out, "restore", '{');
            json_text(out, "run", lead->restore_run);
            json_bool(out, "warning", lead->has_restore_warning);
            json_text(out, "text", lead->restore_text);
            json_close(out, '}');
        }
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void put_reason(struct json_out *out, const struct guard_reason *reason)
{
    json_open(out, "reason", '{');
    json_text(out, "kind", reason->kind);
    json_text(out, "account", reason->account);
    json_text(out, "subject", reason->subject);
    json_close(out, '}');
}

static void put_guards(struct json_out *out, const struct guard_report *report)
{
    static const char *const checks[] = {[GUARD_CHECKED] = "CHECKED",
                                         [GUARD_NOT_CHECKED] = "NOT_CHECKED",
                                         [GUARD_NOT_APPLICABLE] = "NOT_APPLICABLE"};
    json_open(out, "guards", '[');
    for (uint32_t i = 0; i < report->count; i++) {
        const struct guard_finding *row = &report->rows[i];
        json_open(out, NULL, '{');
        json_text(out, "id", row->id);
        json_text(out, "state", name_of(&names_guard_state, row->state));
        json_text(out, "step", row->step);
        json_text(out, "title", row->title);
        json_text(out, "text", row->text);
        json_text(out, "remedy", row->state != GUARD_GO ? row->remedy : NULL);
        json_age(out, "age_ms", row->age_ns);
        json_bool(out, "waivable", row->is_waivable);
        json_bool(out, "waived", row->is_waived);
        json_text_if_any(out, "risk",
                         row->has_risk ? name_of(&names_accept_risk, row->risk) : NULL);
        json_text_if_any(out, "accepted", row->accepted != NULL ? row->accepted->reason : NULL);
        json_text(out, "check", checks[row->check]);
        put_reason(out, &row->reason);
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void put_steps(struct json_out *out, const struct plan *plan)
{
    json_open(out, "steps", '[');
    for (uint32_t i = 0; i < plan->step_count; i++) {
        const struct plan_step *step = &plan->steps[i];
        TEXT_BUF(request);
        if (step->request != NULL) {
            strbuf_put(&request, step->request);
        } else {
            strbuf_put(&request, step->subject != NULL ? step->subject : "");
            strbuf_put(&request, step->body != NULL ? " " : "");
            strbuf_put(&request, step->body != NULL ? step->body : "");
        }
        json_open(out, NULL, '{');
        json_text(out, "id", step->id);
        json_text(out, "title", step->title);
        json_text(out, "request",
                  step->subject != NULL || step->request != NULL ? request.text : NULL);
        json_bool(out, "reversible",
                  step_kind_has(step->kind, STEP_REVERSIBLE) || step->undo != NULL);
        json_text(out, "undo", step->undo);
        json_open(out, "values", '{');
        for (size_t v = 0; v < step->value_count; v++) {
            json_raw(out, step->values[v].name, step->values[v].json);
        }
        json_close(out, '}');
        json_close(out, '}');
        out->buf->has_failed = out->buf->has_failed || request.has_failed;
    }
    json_close(out, ']');
}

void plan_json(const struct plan *plan, const struct guard_report *report, struct strbuf *buf)
{
    char hash[PLAN_HASH_BYTES];
    struct json_out out = {.buf = buf};
    const struct total_loss_view *loss = &plan->loss;
    bool is_there = plan->lack == NULL && !plan->has_failed;
    TEXT_BUF(confirm);
    plan_confirm(plan, report, &confirm);
    plan_hash(plan, hash);
    json_open(&out, NULL, '{');
    json_text(&out, "verb", name_of(&names_plan_verb, plan->verb));
    json_text(&out, "from", plan->from);
    json_text(&out, "to", plan->to);
    json_text(&out, "hash", is_there ? hash : NULL);
    json_time(&out, "expires", is_there ? plan->made_ns + PLAN_EXPIRES_NS : 0);
    json_text(&out, "confirm", is_there ? confirm.text : NULL);
    strbuf_reset(&confirm);
    short_phrase(plan, report, GUARD_WARN, &confirm);
    json_text(&out, "confirm_short", is_there ? confirm.text : NULL);
    json_int(&out, "exit_code", guard_exit_code(plan, report));
    json_text(&out, "lack", plan->lack);
    json_text_if_any(&out, "server", plan->relief.server);
    json_text_if_any(&out, "leaders_staying", plan->relief.stays);
    json_text_if_any(&out, "offered_except", report->offer.except);
    json_text_if_any(&out, "priority_unmatched", plan->unmatched);
    put_loss(&out, loss->unknown == 0 && (loss->mirrors > 0 || loss->high >= 0), loss->low,
             loss->high);
    if (verb_has(plan->verb, VERB_LOSES_MESSAGES)) {
        json_int(&out, "loss_may_grow_per_s", loss->may_grow_per_s);
        json_age(&out, "self_fence_ms", plan->self_fence_ns > 0 ? plan->self_fence_ns : -1);
    }
    if (plan->positions_age_ns > 0) {
        json_age(&out, "positions_age_ms", plan->positions_age_ns);
        json_int(&out, "repeats_estimate", plan->repeats);
    }
    if (plan->skipped > 0) {
        json_int(&out, "skips_at_most", plan->skipped);
    }
    (verb_has(plan->verb, VERB_LISTS_MIRRORS) ? put_mirrors : put_streams)(&out, plan);
    if (verb_has(plan->verb, VERB_REPAIRS)) {
        json_int(&out, "erases", plan->repair.erased);
    }
    put_inventory(&out, plan);
    put_dns_records(&out, plan);
    plan_kube_json(plan, &out);
    plan_estimate_json(plan, &out);
    put_guards(&out, report);
    put_steps(&out, plan);
    plan_moves_json(plan, &out);
    plan_tails_json(plan, &out);
    json_close(&out, '}');
    buf->has_failed = buf->has_failed || confirm.has_failed;
}

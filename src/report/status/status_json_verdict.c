/*
 * status_json_verdict.c - verdicts, witnesses, writes, loss and the next step in `status --json`.
 *
 * Rules: as in status_json.c.
 * See:   docs/STATUS.md; tests/golden/status
 */
#include "status_verdict.h"

#include "farshore/core/advice.h"
#include "farshore/core/view_account.h"
#include "farshore/core/view_coverage.h"
#include "farshore/core/view_kept.h"
#include "farshore/core/witness.h"

static void put_witness(struct json_out *out, const struct witness_view *row)
{
    json_open(out, NULL, '{');
    json_text(out, "name", row->name);
    json_text(out, "class", name_of(&names_witness_class, row->class));
    json_text(out, "says", name_of(&names_witness_says, row->says));
    json_age(out, "age_ms", row->age_ns);
    json_text(out, "detail", row->detail);
    json_text(out, "id", row->id);
    json_age(out, "life_age_ms", row->life_age_ns);
    json_bool(out, "dissent", row->is_dissent);
    json_close(out, '}');
}

void status_json_witnesses(struct json_out *out, const struct model *model, size_t region)
{
    struct witness_view rows[WITNESSES_MOST];
    size_t count = view_witnesses(model, region, rows);
    json_open(out, "witnesses", '[');
    for (size_t i = 0; i < count; i++) {
        put_witness(out, &rows[i]);
    }
    json_close(out, ']');
}

void status_json_controls(struct json_out *out, const struct model *model)
{
    struct witness_view rows[CONTROLS_MOST];
    size_t count = view_controls(model, rows);
    json_open(out, "controls", '[');
    for (size_t i = 0; i < count; i++) {
        put_witness(out, &rows[i]);
    }
    json_close(out, ']');
}

/* The ids of those that contradict the verdict. */
static void put_dissent(struct json_out *out, const struct model *model, size_t region)
{
    struct witness_view rows[WITNESSES_MOST];
    size_t count = view_witnesses(model, region, rows);
    json_open(out, "dissent", '[');
    for (size_t i = 0; i < count; i++) {
        if (rows[i].is_dissent) {
            json_text(out, NULL, rows[i].id);
        }
    }
    json_close(out, ']');
}

static void put_fence(struct json_out *out, const struct model *model, size_t region)
{
    struct fence_view fence;
    view_fence(model, region, &fence);
    json_open(out, "fence", '{');
    json_text(out, "window", name_of(&names_fence_window, fence.window));
    json_age(out, "left_ms", fence.left_ns);
    json_close(out, '}');
}

void status_json_verdict(struct json_out *out, const struct model *model, size_t region)
{
    struct verdict_view row;
    view_verdict(model, region, &row);
    json_text(out, "confidence", name_of(&names_confidence, row.confidence));
    json_int(out, "agree", row.agree);
    json_int(out, "of", row.of);
    put_dissent(out, model, region);
    json_text(out, "change", row.change[0] != '\0' ? row.change : NULL);
    json_age(out, "hold_left_ms", row.hold_left_ns);
    json_age(out, "clear_left_ms", row.clear_left_ns);
    json_age(out, "silent_ms", row.silent_ns);
    put_fence(out, model, region);
}

void status_json_advice(struct json_out *out, const struct model *model)
{
    struct quorum_advice advice;
    view_quorum_advice(model, &advice);
    json_text(out, "advice", advice.text[0] != '\0' ? advice.text : NULL);
    json_tri(out, "has_rescue", advice.has_rescue);
}

void status_json_writes(struct json_out *out, const struct model *model)
{
    json_open(out, "writes", '[');
    for (size_t i = 0; i < view_writes(model); i++) {
        struct write_view row;
        view_write(model, i, &row);
        bool is_known = row.trust != TRUST_UNKNOWN;
        json_open(out, NULL, '{');
        json_text(out, "via", row.via);
        json_text(out, "subject", row.subject);
        json_text(out, "account", row.account);
        json_text(out, "account_key", row.account_key);
        json_text(out, "result", is_known ? name_of(&names_write_result, row.result) : NULL);
        json_text(out, "stream", row.stream);
        json_int_or_null(out, "code", is_known && row.code > 0, row.code);
        json_int_or_null(out, "rtt_us", row.rtt_ns >= 0, row.rtt_ns / 1000);
        json_age(out, "age_ms", row.age_ns);
        json_text(out, "trust", name_of(&names_trust, row.trust));
        json_text(out, "detail", row.detail);
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void put_loss(struct json_out *out, const struct model *model)
{
    struct total_loss_view loss;
    view_total_loss(model, SIZE_MAX, &loss);
    bool is_known = loss.mirrors > loss.unknown;
    json_open(out, "loss", '{');
    json_int(out, "mirrors", loss.mirrors);
    json_int(out, "unknown", loss.unknown);
    json_int_or_null(out, "low", is_known, loss.low);
    json_int_or_null(out, "high", is_known && loss.high >= 0, loss.high);
    json_int_or_null(out, "growing_per_s", is_known, loss.growing_per_s);
    json_age(out, "sample_age_ms", loss.sample_age_ns);
    json_age(out, "rpo_ms", loss.rpo_ns);
    json_bool(out, "rpo_at_least", loss.is_rpo_at_least);
    json_close(out, '}');
}

static void put_coverage(struct json_out *out, const struct model *model)
{
    struct coverage_view coverage;
    view_coverage(model, &coverage);
    json_open(out, "coverage", '{');
    json_bool(out, "known", coverage.is_known);
    json_int(out, "without_mirror", coverage.bare);
    json_text(out, "account", coverage.account);
    json_text(out, "account_key", view_account_key(model, coverage.account));
    json_text(out, "stream", coverage.stream);
    json_close(out, '}');
}

void status_json_next(struct json_out *out, const struct model *model)
{
    struct step_view step;
    view_step(model, &step);
    bool is_known = step.text[0] != '\0';
    json_open(out, "next", '{');
    json_text(out, "step", is_known ? name_of(&names_step_kind, step.kind) : NULL);
    json_text(out, "region", step.region);
    json_text(out, "text", is_known ? step.text : NULL);
    json_text(out, "cost", step.cost[0] != '\0' ? step.cost : NULL);
    json_age(out, "left_ms", step.left_ns);
    json_text(out, "severity", name_of(&names_severity, step.severity));
    json_close(out, '}');
    put_loss(out, model);
    put_coverage(out, model);
}

void status_json_observer(struct json_out *out, const struct model *model)
{
    struct observer_view row;
    view_observer(model, &row);
    json_open(out, "observer", '{');
    json_text(out, "state", name_of(&names_observer_state, row.state));
    json_age(out, "age_ms", row.age_ns);
    json_text(out, "host", row.host);
    json_text(out, "version", row.version);
    json_time(out, "since", row.started_ns);
    json_text(out, "recording",
              row.host != NULL ? name_of(&names_recorder_health, row.recording) : NULL);
    json_text(out, "trouble", row.trouble);
    json_text(out, "standby", row.also);
    json_close(out, '}');
}

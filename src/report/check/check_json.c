/*
 * check_json.c - a readiness report as one JSON object: the documented contract of `check --json`.
 *
 * Rules: times are integers of milliseconds, counts exact, unknown is null and never 0.
 * See:   docs/reference/formats.md "Check"; tests/golden/check
 */
#include "farshore/core/util/json_out.h"
#include "farshore/report/check.h"

static void put_effects(const struct ready_item *item, struct json_out *out)
{
    json_open(out, "effects", '[');
    for (uint32_t i = 0; i < item->effect_count; i++) {
        const struct ready_effect *effect = &item->effects[i];
        json_open(out, NULL, '{');
        json_text(out, "id", effect->id);
        json_int_or_null(out, "messages", effect->messages >= 0, effect->messages);
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void put_check(const struct ready_check *check, struct json_out *out)
{
    json_open(out, NULL, '{');
    json_text(out, "id", check->id);
    json_text(out, "title", check->title);
    json_text(out, "result", name_of(&names_ready_result, check->result));
    json_text(out, "check", check->is_unchecked ? "NOT_CHECKED" : "CHECKED");
    json_text(out, "evidence", check->evidence.text);
    json_text(out, "consequence", check->consequence);
    json_age(out, "age_ms", check->age_ns);
    json_text(out, "remedy", check->remedy.length > 0 ? check->remedy.text : NULL);
    json_bool(out, "waivable", check->is_waivable);
    json_open(out, "items", '[');
    for (uint32_t i = 0; i < check->item_count; i++) {
        const struct ready_item *item = &check->items[i];
        json_open(out, NULL, '{');
        json_text(out, "name", item->name);
        json_text(out, "result", name_of(&names_ready_result, item->result));
        json_text(out, "evidence", item->text);
        if (item->consequence != NULL) {
            json_text(out, "consequence", item->consequence);
        }
        if (item->account_key != NULL) {
            json_text(out, "account", item->account);
            json_text(out, "account_key", item->account_key);
        }
        if (item->effect_count > 0) {
            put_effects(item, out);
        }
        if (item->estimate_ns > 0) {
            json_age(out, "estimate_ms", item->estimate_ns);
        }
        if (item->guard != NULL) {
            json_text(out, "guard", item->guard);
            json_text(out, "title", item->guard_title);
            json_text(out, "kind", item->kind);
            json_text(out, "remedy", item->remedy);
            json_text(out, "accept", item->accept);
            json_bool(out, "accepted", item->is_accepted);
        }
        json_close(out, '}');
    }
    json_close(out, ']');
    json_close(out, '}');
}

static void put_counts(const struct ready_report *report, struct json_out *out)
{
    int64_t counts[4] = {0, 0, 0, 0};
    for (size_t i = 0; i < report->count; i++) {
        counts[report->checks[i].result]++;
    }
    json_open(out, "counts", '{');
    for (unsigned i = 0; i < 4; i++) {
        json_int(out, name_of(&names_ready_result, i), counts[i]);
    }
    json_close(out, '}');
}

void check_json(const struct ready_report *report, const char *context, struct strbuf *out)
{
    struct json_out json = json_out_object(out);
    TEXT_BUF(summary);
    check_summary(report, &summary);
    json_time(&json, "time", report->at_ns);
    json_text(&json, "config", context);
    json_text(&json, "result",
              name_of(&names_ready_result, report->has_failed ? READY_UNKNOWN : report->worst));
    json_int(&json, "exit_code", ready_exit_code(report));
    json_text(&json, "summary", summary.text);
    json_text(&json, "confirm", report->confirm);
    put_counts(report, &json);
    json_open(&json, "checks", '[');
    for (size_t i = 0; i < report->count; i++) {
        put_check(&report->checks[i], &json);
    }
    json_close(&json, ']');
    json_close(&json, '}');
    out->has_failed = out->has_failed || summary.has_failed;
}

/*
 * run_totals.c - count a run's steps by phase, and write and read its totals.
 *
 * See: tests/unit/core/model/test_run_parallel.c; tests/fuzz/fuzz_feeds_run.c
 */
#include "farshore/core/formats/run_totals.h"

#include "farshore/base/text.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/wide.h"

void run_phases_add(struct run_phases *phases, struct counted_step step)
{
    enum phase phase = phases_add(&phases->counted, step.id);
    uint32_t at = 0;
    while (phases->counted.order[at] != phase) {
        at++;
    }
    phases->count = phases->counted.count;
    struct phase_total *row = &phases->rows[at];
    int64_t failed = row->unsure + row->refused;
    bool has_failed = step.state == ACT_STEP_UNSURE || step.state == ACT_STEP_REFUSED;
    if (has_failed && failed < PHASE_FAILED_MOST) {
        row->failed[failed] = step.index;
    }
    bool is_waiting = text_equal(step.text, STEP_AWAITS_LINK);
    if (step.state == ACT_STEP_RUNNING &&
        (row->running++ == 0 || (phases->is_active_waiting[at] && !is_waiting))) {
        row->active = step.index;
        phases->is_active_waiting[at] = is_waiting;
    }
    row->steps++;
    row->done += step.state == ACT_STEP_DONE ? 1 : 0;
    row->unsure += step.state == ACT_STEP_UNSURE ? 1 : 0;
    row->refused += step.state == ACT_STEP_REFUSED ? 1 : 0;
    if (step.since_at_ns > 0 && step.state != ACT_STEP_NOT_STARTED) {
        int64_t at_ns = step.since_at_ns - wide_count(step.took_ns);
        row->begun_at_ns = row->begun_at_ns != 0 ? wide_least(row->begun_at_ns, at_ns) : at_ns;
        row->ended_at_ns = wide_later(row->ended_at_ns, step.since_at_ns);
    }
}

void run_phases_label(struct run_phases *phases, const struct fs_alloc *alloc)
{
    TEXT_BUF_IN(label, alloc);
    for (uint32_t i = 0; i < phases->counted.count; i++) {
        strbuf_reset(&label);
        phase_put_label(&phases->counted, phases->counted.order[i], &label);
        text_copy(phases->rows[i].label, sizeof(phases->rows[i].label), label.text);
    }
}

void run_totals_print(const struct run_totals *totals, const struct run_phases *phases,
                      struct strbuf *out)
{
    struct json_out json = json_out_object(out);
    JSON_ADD(&json, JSON_INT("streams", totals->streams),
             JSON_INT("streams_done", totals->streams_done),
             JSON_INT("ends_at_ns", totals->ends_at_ns), JSON_INT("paused", totals->paused),
             JSON_INT("paused_at_ns", totals->paused_at_ns), JSON_INT("resumed", totals->resumed),
             JSON_INT("median_ns", totals->median_ns), JSON_INT("worst_ns", totals->worst_ns),
             JSON_TEXT("worst", totals->worst));
    json_open(&json, "phases", '[');
    for (const struct phase_total *row = phases->rows; row < phases->rows + phases->count; row++) {
        json_open(&json, NULL, '{');
        JSON_ADD(&json, JSON_TEXT("label", row->label), JSON_INT("steps", row->steps),
                 JSON_INT("done", row->done), JSON_INT("running", row->running),
                 JSON_INT("unsure", row->unsure), JSON_INT("refused", row->refused),
                 JSON_INT("begun_at_ns", row->begun_at_ns),
                 JSON_INT("ended_at_ns", row->ended_at_ns), JSON_INT("active", row->active),
                 JSON_INT("failed_1", row->failed[0]), JSON_INT("failed_2", row->failed[1]),
                 JSON_INT("failed_3", row->failed[2]));
        json_close(&json, '}');
    }
    json_close(&json, ']');
    json_close(&json, '}');
}

static const struct json_field totals_fields[] = {
    {"streams", JSON_AS_I64(struct run_totals, streams)},
    {"streams_done", JSON_AS_I64(struct run_totals, streams_done)},
    {"ends_at_ns", JSON_AS_I64(struct run_totals, ends_at_ns)},
    {"paused", JSON_AS_I64(struct run_totals, paused)},
    {"paused_at_ns", JSON_AS_I64(struct run_totals, paused_at_ns)},
    {"resumed", JSON_AS_I64(struct run_totals, resumed)},
    {"median_ns", JSON_AS_I64(struct run_totals, median_ns)},
    {"worst_ns", JSON_AS_I64(struct run_totals, worst_ns)},
    {"worst", JSON_AS_TEXT(struct run_totals, worst)},
    {0},
};

void run_totals_read(const char *text, struct run_totals *out)
{
    *out = (struct run_totals){0};
    (void)json_decode(json_span_text(text), totals_fields, out);
}

static const struct json_field phase_fields[] = {
    {"label", JSON_AS_TEXT(struct phase_total, label)},
    {"steps", JSON_AS_I64(struct phase_total, steps)},
    {"done", JSON_AS_I64(struct phase_total, done)},
    {"running", JSON_AS_I64(struct phase_total, running)},
    {"unsure", JSON_AS_I64(struct phase_total, unsure)},
    {"refused", JSON_AS_I64(struct phase_total, refused)},
    {"begun_at_ns", JSON_AS_I64(struct phase_total, begun_at_ns)},
    {"ended_at_ns", JSON_AS_I64(struct phase_total, ended_at_ns)},
    {"active", JSON_AS_I64(struct phase_total, active)},
    {"failed_1", JSON_AS_I64(struct phase_total, failed[0])},
    {"failed_2", JSON_AS_I64(struct phase_total, failed[1])},
    {"failed_3", JSON_AS_I64(struct phase_total, failed[2])},
    {0},
};

void run_phases_read(const char *text, struct run_phases *out)
{
    *out = (struct run_phases){0};
    struct json_list rows = json_list(json_span_text(text), "phases");
    while (out->count < PHASES && json_list_object(&rows)) {
        (void)json_decode(rows.item, phase_fields, &out->rows[out->count++]);
    }
}

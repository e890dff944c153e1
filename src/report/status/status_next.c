/*
 * status_next.c - the recommended next step, its cost, and advice about the quorum, in `status`.
 */
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/core/advice/advice.h"
#include "farshore/report/command_out.h"
#include "section.h"

/* Returns false if the step has no command. */
static bool put_command(const struct status_input *in, const struct next_view *step,
                        struct strbuf *out)
{
    char arguments[ADVICE_BYTES];
    next_command(step, arguments);
    if (arguments[0] != '\0') {
        strbuf_printf(out, "farshore %s", arguments);
        command_put_config(in->config_path, out);
    }
    return arguments[0] != '\0';
}

static void put_step(const struct status_input *in, const struct next_view *step,
                     struct strbuf *out)
{
    command_put_advice(in->config_path, step->text, out);
    if (step->run != NULL) { /* the console has a key for it instead */
        strbuf_put(out, ": `");
        (void)put_command(in, step, out);
        strbuf_put_char(out, '`');
    }
}

static void json_next_step(const struct status_input *in, struct json_out *out)
{
    struct next_view step;
    view_next(in->model, &step);
    TEXT_BUF(text);
    bool is_known = step.text[0] != '\0';
    json_open(out, "next", '{');
    json_text(out, "step", is_known ? name_of(&names_next_kind, step.kind) : NULL);
    json_text(out, "region", step.region);
    put_step(in, &step, &text);
    json_text(out, "text", is_known ? text.text : NULL);
    strbuf_reset(&text);
    command_put_advice(in->config_path, step.cost, &text);
    json_text(out, "cost", text.length > 0 ? text.text : NULL);
    json_age(out, "left_ms", step.left_ns);
    json_text(out, "severity", name_of(&names_severity, step.severity));
    strbuf_reset(&text);
    json_text(out, "command", put_command(in, &step, &text) ? text.text : NULL);
    json_close(out, '}');
}

static void print_loss(const struct model *model, struct strbuf *out)
{
    struct total_loss_view loss;
    char low[NUMBER_TEXT_BYTES];
    char high[NUMBER_TEXT_BYTES];
    char age[DURATION_TEXT_BYTES];
    view_total_loss(model, SIZE_MAX, &loss);
    if (loss.mirrors == 0) {
        return;
    }
    strbuf_put(out, "loss if promoted now: ");
    if (loss.unknown < loss.mirrors) {
        number_print_grouped(low, loss.low);
        if (loss.high >= 0) {
            number_print_grouped(high, loss.high);
            strbuf_printf(out, "%s-%s messages", low, high);
        } else {
            strbuf_printf(out, "%s or more messages", low);
        }
        if (loss.growing_per_s > 0) {
            strbuf_printf(out, " +%lld/s", (long long)loss.growing_per_s);
        } else if (loss.may_grow_per_s > 0) {
            strbuf_put(out, " and rising, because the silent region may still accept writes");
        }
    }
    if (loss.unknown > 0) {
        strbuf_printf(out, "%sUNKNOWN for %u of %u %s", loss.unknown < loss.mirrors ? ", " : "",
                      loss.unknown, loss.mirrors,
                      view_mirrors(model) > 0 ? "mirrors" : "sourced streams");
    }
    if (loss.bare > 0) {
        strbuf_printf(out, ", including %u stream%s without a mirror", loss.bare,
                      loss.bare == 1 ? "" : "s");
    }
    if (loss.sample_age_ns >= 0) {
        duration_print_age(age, loss.sample_age_ns);
        strbuf_printf(out, " (oldest sample %s)", age);
    }
    strbuf_put(out, "\n");
}

static void text_next(const struct status_input *in, struct strbuf *out)
{
    const struct model *model = in->model;
    struct next_view step;
    struct quorum_advice advice;
    view_next(model, &step);
    strbuf_put(out, step.text[0] != '\0' ? "next: " : "next: unknown");
    put_step(in, &step, out);
    strbuf_put(out, step.cost[0] != '\0' ? "; " : "");
    command_put_advice(in->config_path, step.cost, out);
    strbuf_put_char(out, '\n');
    if (step.verb != NULL) {
        strbuf_put(out, "how: `");
        (void)put_command(in, &step, out);
        strbuf_put(out, "` previews it, and prints the command that does it\n");
    }
    print_loss(model, out);
    view_quorum_advice(model, &advice);
    if (advice.text[0] != '\0') {
        strbuf_printf(out, "meta group: %s\n", advice.text);
    }
}

static void metrics_next(const struct status_input *in, struct strbuf *out)
{
    const struct model *model = in->model;
    struct next_view step;
    struct quorum_advice advice;
    view_next(model, &step);
    prom_head(out, "farshore_next_step", "The recommended next step", &names_next_kind);
    prom_sample(out, "farshore_next_step", NULL,
                (struct prom_sample){step.text[0] != '\0', false, (int64_t)step.kind});
    view_quorum_advice(model, &advice);
    prom_single(out, "farshore_meta_has_rescue",
                "1 if all responding servers support a rescue of the meta quorum",
                prom_tri(advice.has_rescue));
}

const struct status_section section_next = {
    .json = json_next_step,
    .text = text_next,
    .metrics = metrics_next,
};

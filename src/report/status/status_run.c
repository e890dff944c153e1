/*
 * status_run.c - the lock and the newest runs in `status`.
 */
#include "farshore/core/views/view_run.h"
#include "section.h"

static void put_step(struct json_out *out, const struct model *model, enum run_place place,
                     const struct run_view *run)
{
    struct run_step_view step;
    if (run->current >= run->known) {
        json_text(out, "step", NULL);
        return;
    }
    view_run_step(model, place, run->current, &step);
    json_open(out, "step", '{');
    json_int(out, "number", (int64_t)run->current + 1);
    json_text(out, "id", step.id);
    json_text(out, "title", step.title);
    json_text(out, "state", name_of(&names_act_step_state, step.state));
    json_age(out, "for_ms", step.for_ns);
    json_text(out, "text", step.text);
    json_close(out, '}');
}

static void put_run(struct json_out *out, const struct model *model, enum run_place place)
{
    struct run_view run;
    if (!view_run(model, place, &run)) {
        return;
    }
    json_open(out, NULL, '{');
    json_text(out, "run", run.run);
    json_text(out, "verb", run.verb);
    json_text(out, "from", run.from);
    json_text(out, "to", run.to);
    json_text(out, "operator", run.operator_name);
    json_text(out, "host", run.host);
    json_text(out, "state", name_of(&names_act_state, run.state));
    json_text(out, "text", run.text);
    json_text(out, "reason", run.reason);
    json_time(out, "begun", run.begun_at_ns);
    json_time(out, "since", run.since_at_ns);
    json_age(out, "for_ms", run.for_ns);
    json_age(out, "heard_ms", run.contact_ns);
    json_bool(out, "lost", run.is_lost);
    json_int(out, "steps", run.steps);
    json_int(out, "done", run.done);
    json_int(out, "unsure", run.unsure);
    put_step(out, model, place, &run);
    json_close(out, '}');
}

static void put_approval(struct json_out *out, const struct model *model)
{
    struct approval_view approval;
    if (view_approval(model, &approval)) {
        json_open(out, "approval", '{');
        json_text(out, "run", approval.run);
        json_text(out, "step", approval.step.id);
        json_text(out, "title", approval.step.title);
        json_text(out, "text", approval.step.text);
        json_close(out, '}');
    }
}

static void json_runs(const struct status_input *in, struct json_out *out)
{
    const struct model *model = in->model;
    struct holder_view holder;
    struct acting_view acting;
    view_holder(model, &holder);
    view_acting(model, &acting);
    json_open(out, "lock", '{');
    json_text(out, "state", name_of(&names_lock_state, holder.state));
    json_text(out, "operator", holder.operator_name);
    json_text(out, "host", holder.host);
    json_text(out, "run", holder.run);
    json_age(out, "beat_ms", holder.beat_ns);
    json_text(out, "text", holder.text);
    json_close(out, '}');
    json_text(out, "acting", acting.text[0] != '\0' ? acting.text : NULL);
    json_open(out, "runs", '[');
    put_run(out, model, RUN_HERE);
    put_run(out, model, RUN_ELSEWHERE);
    json_close(out, ']');
    put_approval(out, model);
}

static void text_runs(const struct status_input *in, struct strbuf *out)
{
    struct approval_view approval;
    struct acting_view acting;
    view_acting(in->model, &acting);
    if (acting.text[0] != '\0') {
        strbuf_printf(out, "%s %s\n", acting.is_acting ? "now:" : "open:", acting.text);
    }
    if (view_approval(in->model, &approval)) {
        strbuf_printf(out, "approval: %s\n", approval.step.text);
    }
}

static void metrics_runs(const struct status_input *in, struct strbuf *out)
{
    const struct model *model = in->model;
    struct acting_view acting;
    struct holder_view holder;
    view_acting(model, &acting);
    view_holder(model, &holder);
    bool is_known = acting.is_acting || holder.state == LOCK_FREE;
    prom_single(out, "farshore_acting", "1 while a run is changing the servers, from any machine",
                (struct prom_sample){is_known, false, acting.is_acting ? 1 : 0});
}

const struct status_section section_runs = {
    .json = json_runs,
    .text = text_runs,
    .metrics = metrics_runs,
};

/*
 * plan_kube_out.c - the Kubernetes part of a plan, as a table and as JSON.
 *
 * See: docs/tasks/kubernetes.md; tests/unit/core/plan/kubernetes/test_kube_report.c
 */
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/plan/plan_kube_facts.h"
#include "farshore/core/util/json_out.h"
#include "farshore/report/plan_out.h"
#include "report/format/table.h"

#define ACTION_BYTES 16

/* "scale" of "kube-scale.rg2/shop/api". */
static const char *action_name(const struct kube_action *action, char out[ACTION_BYTES])
{
    const char *name = action->step.id + strlen(KUBE_STEP_PREFIX);
    size_t length = strcspn(name, ".");
    text_copy(out, length < ACTION_BYTES ? length + 1 : ACTION_BYTES, name);
    return out;
}

void plan_kube_text(const struct plan *plan, bool is_verbose, struct strbuf *out)
{
    static const char *const heads[] = {"KUBERNETES", "REGION", "OBJECT", "CHANGE", NULL};
    const struct kube_plan *kube = plan->kube;
    struct table table;
    uint32_t of_kind = 0, hidden = 0;
    if (kube == NULL || kube->action_count == 0) {
        return;
    }
    table_begin(&table, heads);
    for (uint32_t i = 0; i < kube->action_count; i++) {
        const struct kube_action *action = &kube->actions[i];
        char name[ACTION_BYTES];
        of_kind = i > 0 && action[-1].step.kind == action->step.kind ? of_kind + 1 : 0;
        if (!is_verbose && of_kind >= PLAN_SHORT_LIST) {
            hidden++;
            continue;
        }
        table_cell(&table, action_name(action, name));
        table_cell(&table, action->step.region);
        table_cell(&table, action->object);
        table_cell(&table, action->is_left_out ? "LEFT OUT (G39)" : action->change);
    }
    strbuf_put(out, "\n");
    table_end(&table, out);
    if (hidden > 0) {
        strbuf_printf(out, "--verbose lists the other %u.\n", hidden);
    }
}

void plan_kube_json(const struct plan *plan, struct json_out *out)
{
    const struct kube_plan *kube = plan->kube;
    if (kube == NULL) {
        return;
    }
    json_open(out, "kubernetes", '{');
    json_text(out, "region", kube->target.region);
    json_text(out, "backup", kube->backup);
    json_age(out, "backup_age_ms", kube->backup_age_ns);
    json_open(out, "actions", '[');
    for (uint32_t i = 0; i < kube->action_count; i++) {
        const struct kube_action *action = &kube->actions[i];
        char name[ACTION_BYTES];
        json_open(out, NULL, '{');
        json_text(out, "step", action->step.id);
        json_text(out, "action", action_name(action, name));
        json_text(out, "region", action->step.region);
        json_text(out, "object", action->object);
        json_text(out, "change", action->change);
        json_bool(out, "left_out", action->is_left_out);
        json_close(out, '}');
    }
    json_close(out, ']');
    json_close(out, '}');
}

/*
 * view_last_check.c - the observer's last scheduled check, as its heartbeat reports it.
 *
 * See: src/observer/observer_check.c; tests/unit/core/advice/test_answers.c
 */
#include "farshore/core/views/view_last_check.h"

#include "core/model/model_impl.h"
#include "core/util/line.h"
#include "farshore/base/duration.h"
#include "farshore/core/util/wide.h"

static int64_t time_since(const struct model *model, int64_t at_ns)
{
    return at_ns > 0 ? wide_minus(model->at_ns, at_ns) : -1;
}

/* No check runs during an outage, but an observer that died with the region reports no pause. */
static bool is_stale(const struct model *model, const struct last_check_view *check)
{
    for (uint32_t i = 0; i < model->region_count; i++) {
        const struct region_row *region = &model->regions[i];
        if (region->is_configured &&
            (region->verdict == VERDICT_DOWN || region->verdict == VERDICT_PARTITION)) {
            return true;
        }
    }
    return check->paused_ns >= 0;
}

static void put_text(const struct model *model, struct last_check_view *out)
{
    char age[DURATION_TEXT_BYTES];
    if (out->is_overdue && !out->is_stop) {
        (void)duration_print_age(age, out->paused_ns);
        LINE_ADD(out->text, sizeof(out->text), "the scheduled check has been paused for ", age);
    } else if (out->result != NULL && !out->is_stop && is_stale(model, out)) {
        (void)duration_print_age(age, out->age_ns);
        LINE_ADD(out->text, sizeof(out->text), "the last check is stale: it ran ", age,
                 " ago, before an outage or a run");
    } else if (out->result != NULL) {
        (void)duration_print_age(age, out->age_ns);
        LINE_ADD(out->text, sizeof(out->text),
                 out->is_stop           ? "a failover would not work"
                 : out->problem != NULL ? "a failover has warnings"
                                        : "a failover would work",
                 " (checked ", age, " ago)");
    }
}

void view_last_check(const struct model *model, struct last_check_view *out)
{
    const struct observer_row *row = &model->observer;
    *out = (struct last_check_view){.age_ns = time_since(model, row->checked_at_ns),
                                    .paused_ns = time_since(model, row->check_paused_at_ns)};
    out->is_overdue = out->paused_ns > CHECK_PAUSE_MOST_NS;
    if (out->age_ns >= 0) {
        out->problem = row->check_problem;
        out->is_stop = row->is_check_stop;
        out->result = out->is_stop ? "STOP" : out->problem != NULL ? "WARN" : "GO";
    }
    put_text(model, out);
}

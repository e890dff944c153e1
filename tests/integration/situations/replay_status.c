/*
 * replay_status.c - print what `status --watch --json` would have printed during a recording.
 *
 * Usage: replay_status FILE
 *
 * Each line also has `failover`, the guards of a failover that is planned at that moment, and
 * `check`, the report of `check --json`. A recording has no survey and no lock, so only the guards
 * and checks that read the model alone are meaningful.
 */
#include <stdio.h>

#include "farshore/base/duration.h"
#include "farshore/core/guards/forecast.h"
#include "farshore/core/guards/guard.h"
#include "farshore/core/plan/plan.h"
#include "farshore/record/player.h"
#include "farshore/report/check.h"
#include "farshore/report/status.h"

#define LAG_WARN_NS (180 * NS_PER_S) /* as in a lab's configuration */

static const struct plan_facts no_facts = {.is_dry = true};

static void put_failover(const struct model *model, struct json_out *out)
{
    const struct plan_request request = {.verb = VERB_FAILOVER};
    struct plan *plan = plan_make(model, &no_facts, &request, alloc_heap());
    json_open(out, "failover", '[');
    if (plan != NULL && plan->lack == NULL) {
        struct guard_report report;
        guard_evaluate(model, &no_facts, plan, GUARD_ALL, alloc_heap(), &report);
        for (uint32_t i = 0; i < report.count; i++) {
            json_open(out, NULL, '{');
            json_text(out, "id", report.rows[i].id);
            json_text(out, "state", name_of(&names_guard_state, report.rows[i].state));
            json_close(out, '}');
        }
        guard_report_end(&report);
    }
    json_close(out, ']');
    plan_destroy(plan);
}

static void put_check(const struct model *model, int64_t mono_ns, struct json_out *out)
{
    const struct plan_request request = {.verb = VERB_FAILOVER, .assumes_death = true};
    struct ready_facts facts;
    struct ready_report report;
    ready_facts_begin(&facts, alloc_heap());
    facts.mono_ns = mono_ns;
    facts.lag_warn_ns = LAG_WARN_NS;
    ready_facts_settle(&facts);
    forecast_make(model, &no_facts, &request, &facts);
    ready_evaluate(model, &facts, alloc_heap(), &report);
    check_json(&report, "replay", json_out_key(out, "check"));
    ready_report_end(&report);
    ready_facts_end(&facts);
}

static bool print_line(const struct player *player)
{
    const struct model *model = player_model(player);
    struct strbuf line;
    strbuf_init(&line, alloc_heap());
    struct json_out out = json_out_object(&line);
    status_json(model, LAG_WARN_NS, NULL, &out);
    put_failover(model, &out);
    put_check(model, player_place(player).mono_ns, &out);
    json_close(&out, '}');
    bool is_printed = !line.has_failed && puts(line.text) >= 0;
    strbuf_destroy(&line);
    return is_printed;
}

int main(int argc, char **argv)
{
    struct err err = {0};
    struct player *player = NULL;
    uint64_t printed_changes = 0;
    if (argc != 2) {
        return 64;
    }
    enum fs_status status = player_open(argv[1], &player, &err);
    for (; status == ST_OK; status = player_next(player, NULL, &err)) {
        uint64_t changes = model_changes(player_model(player));
        bool is_due = player_event(player)->type == EVT_TICK || changes != printed_changes;
        if (is_due && !print_line(player)) {
            status = err_set(&err, ST_IO, "cannot print a line");
            break;
        }
        printed_changes = changes;
    }
    player_close(player);
    if (status != ST_END) {
        fprintf(stderr, "%s: %s\n", argv[1], err.text);
        return 1;
    }
    return 0;
}

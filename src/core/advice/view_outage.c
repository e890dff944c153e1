/*
 * view_outage.c - what an outage has stopped, and where a failover has moved the streams.
 *
 * Rules: a failover is read from the same situation as the next step, so the two never disagree.
 * See:   tests/unit/ui/screen/test_main_screen.c
 */
#include "farshore/core/advice/view_outage.h"

#include "core/health/judge.h"
#include "core/util/line.h"
#include "next_step.h"
#include "service.h"
#include "topology_advice.h"
#include "unreconciled.h"

static void read_outage(const struct model *model, const struct situation *now,
                        struct outage_view *out)
{
    out->service = now->service;
    for (uint32_t r = 0; r < now->region_count; r++) {
        const struct next_region *region = &now->regions[r];
        if (region->successor == NULL) {
            continue;
        }
        out->failed_over_to = region->successor->name;
        out->is_unprotected = region->successor->serves > 0;
        out->is_gated = region->is_gated;
        for (uint32_t i = 0; i < model->stream_count && !out->is_partial; i++) {
            const struct stream_row *row = &model->streams[i];
            out->is_partial = service_depends_on(row, r) && row->first_mirror != ROW_NONE;
        }
    }
}

/* Returns when the failover in progress began; 0 if there is none. */
static int64_t read_moving(const struct model *model, struct outage_view *out)
{
    int64_t begun_at_ns = 0;
    struct run_view runs[RUN_PLACES];
    view_runs(model, runs);
    for (enum run_place place = RUN_HERE; place < RUN_PLACES; place++) {
        const struct run_view *run = &runs[place];
        if (run->run == NULL || run->state != ACT_RUNNING || run->is_lost || run->is_overdue) {
            continue;
        }
        if ((run->traits & RUN_FAILS_OVER) != 0) {
            out->failing_over_to = run->to;
            begun_at_ns = run->since_at_ns;
        } else if ((run->traits & RUN_RETURNS_HOME) != 0) {
            out->failing_back_to = run->to;
        } else if ((run->traits & RUN_MOVES_LIVE) != 0) {
            out->switching_to = run->to;
        }
    }
    return begun_at_ns;
}

/* Only in an incident: a switchover leaves the same traces for a moment, and no message. */
static void read_stranded(const struct model *model, const struct situation *now, int64_t run_at_ns,
                          struct outage_view *out)
{
    const struct incident_row *incident = incident_shown(model);
    uint32_t region = incident != NULL && incident->ended.mono_ns == NEVER
                          ? model_find_region(model, incident->region)
                          : ROW_NONE;
    if (region >= now->region_count) {
        return;
    }
    if (out->failing_over_to == NULL) {
        out->stranded = unreconciled_count(now, region);
    } else if (!unreconciled_at_risk(model, region, run_at_ns, &out->stranded)) {
        return;
    }
    out->stranded_in = out->stranded.high != 0 ? now->regions[region].name : NULL;
}

static void add_stranded_range(char out[STRANDED_TEXT_BYTES], struct message_range range,
                               bool is_short, const char *unknown)
{
    if (range.low == 0 && range.high < 0) {
        line_add(out, STRANDED_TEXT_BYTES, unknown);
        return;
    }
    if (!is_short) {
        message_range_print(range, out, STRANDED_TEXT_BYTES);
        return;
    }
    line_count(out, STRANDED_TEXT_BYTES, range.low);
    if (range.high < 0) {
        line_add(out, STRANDED_TEXT_BYTES, "+");
    } else if (range.high > range.low) {
        line_add(out, STRANDED_TEXT_BYTES, "-");
        line_count(out, STRANDED_TEXT_BYTES, range.high);
    }
}

void outage_print_at_risk(char out[STRANDED_TEXT_BYTES], const struct outage_view *outage,
                          const char *label, bool is_short)
{
    line_set(out, STRANDED_TEXT_BYTES, label);
    const struct message_range range = outage->stranded;
    if (is_short || range.high <= range.low) {
        add_stranded_range(out, range, is_short, "UNKNOWN");
        return;
    }
    message_range_print((struct message_range){range.low, range.low}, out, STRANDED_TEXT_BYTES);
    line_add(out, STRANDED_TEXT_BYTES, " (up to ");
    line_count(out, STRANDED_TEXT_BYTES, range.high);
    line_add(out, STRANDED_TEXT_BYTES, ")");
}

void outage_print_stranded(char out[STRANDED_TEXT_BYTES], const struct outage_view *outage,
                           bool is_short)
{
    out[0] = '\0';
    if (outage->stranded_in == NULL) {
        return;
    }
    /* Until the run ends, it is not settled which of them are stranded and which are lost. */
    if (outage->failing_over_to != NULL) {
        outage_print_at_risk(out, outage, AT_RISK_LABEL, is_short);
        return;
    }
    add_stranded_range(out, outage->stranded, is_short, "messages may be");
    LINE_ADD(out, STRANDED_TEXT_BYTES, " stranded", is_short ? "" : " in ",
             is_short ? "" : outage->stranded_in);
}

void view_situation(const struct model *model, struct next_view *step, struct alarms_view *alarms,
                    struct outage_view *outage)
{
    struct situation now;

    situation_read_news(model, &now);
    topology_next_step(model, &now, step);
    next_apply_preview(model, step);
    *alarms = now.alarms;
    *outage = (struct outage_view){.concern = now.concern};
    if (step->kind != NEXT_NOTHING || now.acting[0] != '\0') {
        read_outage(model, &now, outage);
        int64_t run_at_ns = read_moving(model, outage);
        read_stranded(model, &now, run_at_ns, outage);
    }
}

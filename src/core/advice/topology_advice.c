/*
 * topology_advice.c - the next step where farshore cannot move streams between the regions.
 *
 * See: tests/unit/core/query/test_topology.c
 */
#include "topology_advice.h"

#include "core/util/line.h"
#include "farshore/core/view.h"
#include "farshore/core/view_stretch.h"
#include "farshore/core/view_topology.h"

static void begin_step(struct step_view *out, enum severity severity, const char *region)
{
    *out = (struct step_view){
        .kind = STEP_WATCH, .severity = severity, .region = region, .left_ns = -1};
}

static void add(struct step_view *out, const char *text)
{
    line_add(out->text, sizeof(out->text), text);
}

static void say_stretch(const struct model *model, const struct situation *now,
                        struct step_view *out)
{
    struct stretch_view stretch;
    view_stretch(model, &stretch);
    if (now->has_quorum == TRI_NO) {
        add(out, "the meta group has no quorum without it; ");
    }
    line_count(out->text, sizeof(out->text), stretch.stopped);
    add(out, " of ");
    line_count(out->text, sizeof(out->text), stretch.streams);
    add(out, " known streams are without a quorum");
}

static void say_down(const struct model *model, const struct situation *now, const char *region,
                     struct step_view *out)
{
    begin_step(out, SEV_CRIT, region);
    add(out, "restore ");
    add(out, region);
    add(out, ": ");
    if (view_topology(model) == TOPOLOGY_STRETCH_CLUSTER) {
        say_stretch(model, now, out);
    } else {
        add(out, now->region_count == 1
                     ? "there is no standby"
                     : "farshore cannot promote mirrors across JetStream domains");
    }
}

static bool is_refused(enum step_kind kind)
{
    return kind != STEP_NOTHING && kind != STEP_WATCH && kind != STEP_WAIT &&
           kind != STEP_RECONNECT && kind != STEP_RESTART && kind != STEP_REPAIR_LINK &&
           kind != STEP_FLIP;
}

void topology_next_step(const struct model *model, struct situation *now, struct step_view *out)
{
    struct meta_view meta;
    struct stretch_view stretch;
    if (view_topology_refusal(model) == NULL) {
        next_step(now, out);
        return;
    }
    for (uint32_t i = 0; i < now->region_count && !now->is_link_blind; i++) {
        if (now->regions[i].verdict == VERDICT_DOWN) {
            say_down(model, now, now->regions[i].name, out);
            return;
        }
    }
    view_meta(model, &meta);
    now->has_quorum = meta.is_absent ? TRI_YES : now->has_quorum;
    now->leader_region = NULL; /* where the meta leader is matters only to a failover */
    next_step(now, out);
    if (out->kind == STEP_NUDGE) {
        begin_step(out, SEV_WARN, out->region);
        out->kind = STEP_WAIT;
        add(out,
            "wait: mirrors are in back-off, and reconnect by themselves within about a minute");
    } else if (is_refused(out->kind)) {
        begin_step(out, out->severity, out->region);
        add(out, "check the streams by hand: farshore cannot move them in this topology");
    }
    view_stretch(model, &stretch);
    if (out->kind == STEP_NOTHING && stretch.severity >= SEV_WARN) {
        begin_step(out, stretch.severity, NULL);
        add(out, stretch.severity == SEV_CRIT ? "restore servers: "
                                              : "spread replicas over three regions: ");
        add(out, stretch.trouble);
    }
}

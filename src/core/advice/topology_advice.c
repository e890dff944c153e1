/*
 * topology_advice.c - the next step where farshore cannot move streams between the regions.
 *
 * See: tests/unit/core/views/test_topology.c
 */
#include "topology_advice.h"

#include "advice_text.h"
#include "core/health/loss/fate_impl.h"
#include "core/health/loss/loss.h"
#include "core/health/sourcing/sourcing.h"
#include "core/util/line.h"
#include "farshore/core/views/view.h"
#include "farshore/core/views/view_sourcing.h"
#include "farshore/core/views/view_stretch.h"
#include "farshore/core/views/view_topology.h"

static void begin_step(struct next_view *out, enum severity severity, const char *region)
{
    *out = (struct next_view){
        .kind = NEXT_WATCH, .severity = severity, .region = region, .left_ns = -1};
}

static void add_stretch_status(const struct model *model, const struct situation *now,
                               struct next_view *out)
{
    struct stretch_view stretch;
    view_stretch(model, &stretch);
    if (now->has_quorum == TRI_NO) {
        SAY(out, "the meta group has lost its quorum; ");
    }
    line_count(out->text, sizeof(out->text), stretch.stopped);
    SAY(out, " of ");
    line_count(out->text, sizeof(out->text), stretch.streams);
    SAY(out, " known streams are without a quorum");
}

static void advise_down(const struct model *model, const struct situation *now, const char *region,
                        struct next_view *out)
{
    begin_step(out, SEV_CRIT, region);
    SAY(out, "restore ", region, ": ");
    if (view_topology(model) == TOPOLOGY_STRETCH_CLUSTER) {
        add_stretch_status(model, now, out);
    } else {
        SAY(out, now->region_count == 1 ? "there is no standby"
                                        : model_strategy(model)->words->no_failover);
    }
}

static bool is_refused(enum next_kind kind)
{
    return kind != NEXT_NOTHING && kind != NEXT_WATCH && kind != NEXT_WAIT &&
           kind != NEXT_RECONNECT && kind != NEXT_RESTART && kind != NEXT_REPAIR_LINK &&
           kind != NEXT_FLIP && kind != NEXT_RELIEVE;
}

static void cost_unreplicated(const struct model *model, const char *from, const char *to,
                              struct next_view *out)
{
    const struct fate_options options = {.from = from, .to = to};
    struct total_loss_view loss;
    struct stream_fate fate;
    loss_begin(&loss);
    for (size_t at = 0; fate_next(model, &options, &at, &fate);) {
        fate_add_loss(&loss, &fate);
    }
    line_count(out->cost, sizeof(out->cost), loss.low);
    if (loss.unknown == 0 && loss.high >= 0) {
        COST(out, "-");
        line_count(out->cost, sizeof(out->cost), loss.high);
    } else {
        COST(out, " or more");
    }
    COST(out, " messages not replicated");
}

static void advise_virtual_down(const struct model *model, const struct situation *now,
                                const struct next_region *dead, const struct next_region *other,
                                struct next_view *out)
{
    begin_step(out, SEV_CRIT, dead->name);
    if (now->has_quorum == TRI_NO) {
        next_text_no_quorum(dead, out);
        return;
    }
    if (now->has_dns && now->are_users_home) {
        SAY(out, "restore ", dead->name, ": DNS points to ", other->name);
    } else if (!now->has_dns) {
        SAY(out, "point the clients to ", other->name, ": no dns.records are configured");
    } else if (now->has_lock == TRI_NO) {
        next_text_no_lock(dead, out);
        return;
    } else {
        out->kind = NEXT_FLIP;
        out->verb = "failover";
        SAY(out, "fail over to ", other->name, ", which only flips DNS",
            dead->role == ROLE_STANDBY ? " (--to " : "",
            dead->role == ROLE_STANDBY ? other->name : "", dead->role == ROLE_STANDBY ? ")" : "");
    }
    cost_unreplicated(model, dead->name, other->name, out);
}

static void advise_stalled_source(const struct model *model, struct next_view *out)
{
    for (size_t i = 0; i < view_sources(model); i++) {
        struct source_view source;
        view_source(model, i, &source);
        if (source.state == MIRROR_STALLED) {
            begin_step(out, SEV_WARN, source.region);
            SAY(out, "check ", source.stream, ": its source ", source.origin, " is STALLED");
            return;
        }
    }
}

static void virtual_next_step(const struct model *model, struct situation *now,
                              struct next_view *out)
{
    const struct role_pair roles = model_roles(model);
    next_step(now, out);
    if (out->severity < SEV_WARN && out->kind != NEXT_WAIT) {
        advise_stalled_source(model, out);
    }
    if (now->is_blind || now->acting[0] != '\0' || roles.primary >= now->region_count ||
        roles.standby >= now->region_count) {
        return;
    }
    bool is_primary = now->regions[roles.primary].verdict == VERDICT_DOWN;
    const struct next_region *dead = &now->regions[is_primary ? roles.primary : roles.standby];
    const struct next_region *other = &now->regions[is_primary ? roles.standby : roles.primary];
    /* The general advice covers records that are still propagating, unknown, or point elsewhere. */
    bool is_dns_clear = !now->has_dns || now->are_users_home || dead->dns_names > 0;
    if (dead->verdict == VERDICT_DOWN && is_dns_clear &&
        (other->verdict == VERDICT_OK || other->verdict == VERDICT_DEGRADED)) {
        advise_virtual_down(model, now, dead, other, out);
    }
}

void topology_next_step(const struct model *model, struct situation *now, struct next_view *out)
{
    struct meta_view meta;
    struct stretch_view stretch;
    view_meta(model, &meta);
    if (meta.is_absent &&
        (model_is_across_domains(model) || view_topology_refusal(model) != NULL)) {
        now->has_quorum = TRI_YES;
    }
    if (view_topology_refusal(model) == NULL) {
        if (sourcing_is_virtual(model)) {
            virtual_next_step(model, now, out);
        } else {
            next_step(now, out);
        }
        return;
    }
    for (uint32_t i = 0; i < now->region_count && !now->is_link_blind; i++) {
        if (now->regions[i].verdict == VERDICT_DOWN) {
            advise_down(model, now, now->regions[i].name, out);
            return;
        }
    }
    if (view_has_mixed_domains(model) && !now->is_blind && now->has_quorum != TRI_NO) {
        begin_step(out, SEV_CRIT, NULL);
        SAY(out, MIXED_DOMAINS_FIX);
        return;
    }
    now->leader_region = NULL; /* where the meta leader is matters only to a failover */
    next_step(now, out);
    if (out->kind == NEXT_NUDGE) {
        begin_step(out, SEV_WARN, out->region);
        out->kind = NEXT_WAIT;
        SAY(out,
            "wait: mirrors are in back-off, and reconnect by themselves within about a minute");
    } else if (is_refused(out->kind)) {
        begin_step(out, out->severity, out->region);
        SAY(out, "check the streams by hand: farshore cannot move them in this topology");
    }
    view_stretch(model, &stretch);
    if (out->kind == NEXT_NOTHING && stretch.severity >= SEV_WARN) {
        begin_step(out, stretch.severity, NULL);
        SAY(out,
            stretch.severity == SEV_CRIT ? "restore servers: "
                                         : "spread replicas over three regions: ",
            stretch.trouble);
    }
}

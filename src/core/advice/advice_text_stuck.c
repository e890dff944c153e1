/*
 * advice_text_stuck.c - advice that names an obstacle, and what clears it.
 *
 * Rules: as in advice_text.c.
 */
#include "advice_text.h"
#include "core/health/judge.h"
#include "core/health/stream_quorum.h"
#include "core/model/model_impl.h"
#include "farshore/base/text.h"
#include "ways.h"

void next_apply_preview(const struct model *model, struct next_view *step)
{
    const struct preview_row *found = model->preview_count > 0 ? model->previews : NULL;
    const char *verb = step->verb != NULL ? step->verb : step->plan;
    char command[ADVICE_BYTES];
    unsigned other = 0;
    next_command(step, command);
    /* A preview's plan has all streams, so its obstacle may be one that this step skips. */
    if (found == NULL || verb == NULL || found->obstacle == NULL || step->skips_others ||
        !text_equal(found->command, command)) {
        return;
    }
    step->text[0] = step->cost[0] = '\0';
    step->fence_at = 0;
    step->is_cost_loss = false;
    step->verb = step->plan = step->server = NULL;
    step->left_ns = -1;
    if (found->instead != NULL && name_value(&names_plan_verb, found->instead, &other)) {
        if (other == VERB_RESCUE) {
            step->verb = name_of(&names_plan_verb, other);
            SAY(step, "rescue the JetStream quorum, then fail over from ", step->region);
            COST(step,
                 "never rescue during a partition; the failover cannot run yet: ", found->obstacle);
            return;
        }
        step->plan = name_of(&names_plan_verb, other);
        next_command(step, command);
        SAY(step, "run `farshore ", command, "`, because ", verb, " cannot run");
        COST(step, found->obstacle);
        return;
    }
    bool is_passing = step->kind == NEXT_NUDGE; /* a mirror reconnects by itself */
    *step = (struct next_view){.kind = is_passing ? NEXT_WAIT : NEXT_WATCH,
                               .severity = step->severity,
                               .region = step->region,
                               .left_ns = -1};
    SAY(step, verb, " cannot run: ", found->obstacle);
    COST(step, found->remedy != NULL ? found->remedy : "");
}

void next_text_obstacle(const struct next_region *region, struct next_view *out)
{
    const struct situation *now = region->now;
    SAY(out, "clear what stopped the resumed run again, at ", now->obstacle.step,
        ", then resume it");
    COST(out, now->obstacle.text);
    out->left_ns = now->obstacle.left_ns;
}

/* Never advise stopping a region unless a failover would bring back a stream that refuses writes. */
static bool can_fail_over(const struct next_region *region)
{
    const struct model *model = region->now->model;
    bool would_help = model == NULL || ways_have_mirror_of_refusing(model);
    return would_help && region->has_origins && !region->is_target_off && !region->is_target_weak;
}

/* Guards refuse to fail over a region that responds. */
static void cost_failing_over(const struct next_region *region, struct next_view *out)
{
    COST(out, "to fail over instead, stop all servers of ", region->name,
         ", then run `farshore plan failover`");
}

void next_text_disabled(const struct next_region *region, struct next_view *out)
{
    const struct model *model = region->now->model;
    uint32_t server = model != NULL ? model_find_server(model, region->disabled_name) : ROW_NONE;
    if (server != ROW_NONE && judge_is_member(model, server) == TRI_NO) {
        SAY(out, "restart ", region->disabled_name,
            " to let it join again, or stop it for good: it was removed from the meta group");
        COST(out, "until then JetStream is disabled there");
        return;
    }
    SAY(out, "free disk space on ");
    next_say_names(out, region->disabled_name, region->disabled);
    SAY(out, ", then restart NATS there: JetStream is disabled");
    if (region->is_target) {
        COST(out, "until then the mirrors there copy nothing, and no failover is possible");
        return;
    }
    COST(out, "until then the replicas there are unavailable");
    if (can_fail_over(region) && region->now->alarms.counts[ALARM_NO_WRITES] > 0) {
        COST(out, "; ");
        cost_failing_over(region, out);
    }
}

void next_text_no_writes(const struct next_region *region, struct next_view *out)
{
    const struct alarms_view *alarms = &region->now->alarms;
    const struct alarm_view *alarm = &alarms->first[ALARM_NO_WRITES];
    if (alarm->server != NULL) {
        SAY(out, "check the disk of ", alarm->server, ", and restart it: ");
    } else {
        SAY(out,
            region->servers_up < region->servers ? "start the missing servers of "
                                                 : "find the cause in the logs of the servers of ",
            region->name, ": ");
    }
    SAY(out, "writes to ");
    next_say_names(out, alarm->stream, alarms->counts[ALARM_NO_WRITES]);
    SAY(out, " are failing");
    if (!next_offer_evacuation(region->now, out) && can_fail_over(region)) {
        cost_failing_over(region, out);
    }
}

void next_text_congested(const struct next_region *region, struct next_view *out)
{
    SAY(out, "find what floods the link from ", region->name, " to ", region->now->congested.to,
        ", such as a new mirror or a moving stream");
    COST(out, "until then requests across it time out, and mirrors lag");
}

void next_text_cancel(const struct next_region *region, struct next_view *out)
{
    out->verb = "failover";
    out->has_from = true;
    SAY(out, "cancel the move of ");
    next_say_names(out, region->misplaced_moves.first, region->misplaced_moves.count);
    SAY(out, " to ", region->name, " with a failover: that region is DOWN");
    COST(out,
         "until then its writes may fail; first stop any application that sets that `placement`");
}

/* No failover helps: the stream has no mirror here, or the region is not DOWN yet. */
void next_text_misplaced(const struct next_region *region, struct next_view *out)
{
    const struct alarms_view *alarms = &region->now->alarms;
    const struct alarm_view *alarm = &alarms->first[ALARM_MISPLACED];
    SAY(out, "start the servers of ", alarm->from, ": ");
    next_say_names(out, alarm->stream, alarms->counts[ALARM_MISPLACED]);
    SAY(out, " was moving, and has no leader without them");
    COST(out, "without a mirror, only `farshore plan failover --create-empty STREAM` restores "
              "its writes sooner, and loses its messages");
}

void next_text_paused(const struct next_region *region, struct next_view *out)
{
    out->plan = region->may_resume ? "unfreeze" : NULL;
    out->has_to = true;
    SAY(out, region->may_resume ? "" : "bring Git in line with the cluster, then ",
        "run `farshore plan unfreeze --to ", region->name, "`: farshore has left ");
    line_count(out->text, ADVICE_BYTES, region->paused);
    SAY(out, region->paused == 1 ? " controller paused" : " controllers paused");
    COST(out, "until then no commit is deployed to ", region->name);
}

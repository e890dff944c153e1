/*
 * advice_text.c - the text of each recommended step: what to do, and what it costs or risks.
 *
 * Rules: write for an operator who has just been paged: the action first, then the name, then the
 *        reason.
 * See:   next_step.c, which chooses the step
 */
#include "advice_text.h"

#include <string.h>

#include "core/health/recovery/unrecovered.h"
#include "core/util/line.h"

#include "core/health/regions/outside_life.h"
#include "farshore/base/duration.h"
#include "farshore/core/util/name_fit.h"
#include "farshore/core/views/state_trouble.h"
#include "farshore/core/views/view_account.h"
#include "farshore/core/views/view_watchers.h"

#define NAME_CHARS_MOST 80 /* of ADVICE_BYTES; a screen shortens a name further if it must */

/* Append a stream's name. A very long one is shortened, so that the rest of the advice still fits. */
static void text_name(struct next_view *out, const char *name)
{
    char fitted[NAME_FIT_BYTES];
    int chars = NAME_CHARS_MOST;
    while (strlen(name_fit(name, NULL, chars, "…", fitted)) > NAME_CHARS_MOST + sizeof("……")) {
        chars /= 2; /* its characters have several bytes */
    }
    SAY(out, fitted);
}

static void text_count(struct next_view *out, int64_t count, const char *one, const char *many)
{
    line_count(out->text, sizeof(out->text), count);
    SAY(out, count == 1 ? one : many);
}

/* Append a text such as "ORDERS and 2 more". */
void next_say_names(struct next_view *out, const char *first, uint32_t count)
{
    text_name(out, first);
    if (count > 1) {
        SAY(out, " and ");
        text_count(out, (int64_t)count - 1, " more", " more");
    }
}

void next_name_stream(const struct situation *now, const char *account, const char *stream,
                      struct next_view *out)
{
    out->account = now->model != NULL && view_has_several_accounts(now->model) ? account : NULL;
    out->stream = stream;
}

void next_name_command(const char *verb, struct next_view *out)
{
    char command[ADVICE_BYTES];
    out->verb = NULL;
    out->plan = verb;
    out->has_from = true;
    next_command(out, command);
    SAY(out, ": `farshore ", command, "`");
}

/* Append a text such as "lose 1,204-1,814 messages (+320/s)". */
static void cost_loss(struct next_view *out, const struct total_loss_view *loss)
{
    bool has_range = loss->unknown < loss->mirrors || loss->mirrors == 0;
    int64_t likely = total_loss_likely(loss);
    out->is_cost_loss = true;
    COST(out, likely >= 0 ? "likely lose " : "lose ");
    if (!has_range) {
        COST(out, "an unknown number of");
    } else if (loss->high >= 0) {
        line_count(out->cost, sizeof(out->cost), loss->low);
        COST(out, "-");
        line_count(out->cost, sizeof(out->cost), likely >= 0 ? likely : loss->high);
    } else {
        line_count(out->cost, sizeof(out->cost), loss->low);
        COST(out, " or more");
    }
    COST(out, " messages");
    if (likely >= 0) {
        COST(out, " (up to ");
        line_count(out->cost, sizeof(out->cost), loss->high);
        COST(out, " and rising if only cut off)");
    } else if (loss->growing_per_s > 0) {
        COST(out, " (+");
        line_count(out->cost, sizeof(out->cost), loss->growing_per_s);
        COST(out, "/s)");
    } else if (loss->may_grow_per_s > 0) {
        COST(out, " and rising, as the region may still be up");
    }
    if (loss->unknown > 0) {
        COST(out, has_range ? ", plus an unknown number on " : " on ");
        line_count(out->cost, sizeof(out->cost), loss->unknown);
        COST(out, " of ");
        line_count(out->cost, sizeof(out->cost), loss->mirrors);
        COST(out, loss->mirrors == 1 ? " mirror" : " mirrors");
    }
    if (loss->bare > 0) {
        COST(out, ", including ");
        line_count(out->cost, sizeof(out->cost), loss->bare);
        COST(out, loss->bare == 1 ? " stream without a mirror: " : " streams without a mirror: ",
             loss->bare_stream, loss->bare == 1 ? "" : ", ...");
    }
}

void next_text_blind(const struct next_region *region, struct next_view *out)
{
    SAY(out,
        region->now->is_link_blind
            ? "fix this machine's network: my connection is down, so no region can be checked"
            : "check this machine's route to NATS: no region responds, but a control probe does");
    COST(out, "meanwhile, run farshore on another machine");
}

void next_text_refilling(const struct next_region *, struct next_view *out)
{
    SAY(out, "wait: this process was suspended, and is polling all regions again");
}

/* The loss is precomputed only for a region that is down. Otherwise this scans all streams. */
static struct total_loss_view region_loss(const struct situation *now,
                                          const struct next_region *region)
{
    struct total_loss_view loss = region->loss;
    if (now->model != NULL && region->verdict != VERDICT_DOWN && region->has_origins) {
        view_total_loss(now->model, (size_t)(region - now->regions), &loss);
    }
    return loss;
}

void next_cost_loss(const struct next_region *region, struct next_view *out)
{
    const struct total_loss_view loss = region_loss(region->now, region);
    cost_loss(out, &loss);
}

void next_text_partition(const struct next_region *region, struct next_view *out)
{
    const struct total_loss_view loss = region_loss(region->now, region);
    SAY(out, "repair the ", region->now->strategy->words->links, " of ", region->name,
        ", and do not fail over: the region is up, but cut off from the others");
    COST(out, "a failover now would cause split brain");
    if (loss.growing_per_s > 0) {
        COST(out, "; unreplicated messages grow by ");
        line_count(out->cost, sizeof(out->cost), loss.growing_per_s);
        COST(out, "/s");
    }
}

void next_text_unreachable(const struct next_region *region, struct next_view *out)
{
    if (region->is_draining) {
        SAY(out, "restart or stop the servers of ", region->name,
            ": they seem to be in lame duck mode, and accept no writes");
        COST(out, "a failover is possible once they have exited");
        return;
    }
    SAY(out, "reconnect to ", region->name,
        ", or check from another machine: the other regions still reach it");
    COST(out, "a failover now would cause split brain");
}

void next_text_flapping(const struct next_region *region, struct next_view *out)
{
    out->left_ns = region->clear_left_ns;
    if (region->has_failed_over && !region->is_lost && region->clear_left_ns > 0) {
        SAY(out, "wait ");
        line_count(out->text, sizeof(out->text), (out->left_ns + NS_PER_S - 1) / NS_PER_S);
        SAY(out, "s: the stops and starts of a return count as flapping; then ", region->name,
            " will be OK if it stays up");
        return;
    }
    SAY(out, "wait until ", region->name, " is stable: the region keeps failing and recovering");
}

void next_text_suspect(const struct next_region *region, struct next_view *out)
{
    if (region->was_apart) {
        const struct strategy_words *words = region->now->strategy->words;
        SAY(out, words->check_cut_off[0], region->name, words->check_cut_off[1]);
        COST(out, words->cut_off_risk);
        return;
    }
    const struct model *model = region->now->model;
    const char *life = model != NULL
                           ? outside_life_of(model, &model->regions[region - region->now->regions])
                           : NULL;
    if (life != NULL) {
        out->plan = region->has_origins ? "failover" : NULL;
        out->has_from = region->has_origins && region->role == ROLE_STANDBY;
        out->is_for_later = true;
        SAY(out, "find out whether the NATS servers of ", region->name, " run: none responds, but ",
            life);
        COST(out, "they may only be cut off",
             region->has_origins ? "; if they are stopped, fail over and assert their death" : "");
        return;
    }
    if (region->hold_left_ns < 0) {
        SAY(out, "wait: ", region->name,
            " does not respond, but too few signals confirm an outage");
        return;
    }
    if (region->now->is_unobserved && region->is_unseen) { /* each `status` starts the hold again */
        out->plan = "failover";
        SAY(out, "run `farshore plan failover`, which waits for the hold: ", region->name,
            " does not respond, and no observer reports");
        out->left_ns = region->hold_left_ns;
        return;
    }
    SAY(out, "wait ");
    line_count(out->text, sizeof(out->text), (region->hold_left_ns + NS_PER_S - 1) / NS_PER_S);
    SAY(out, "s");
    if (region->has_origins && region->target != NULL) {
        SAY(out, ", and meanwhile arm and read the plan");
        out->plan = "failover";
        out->has_from = region->role == ROLE_STANDBY;
        out->is_for_later = true;
    }
    SAY(out, ": ", region->name, " will be declared DOWN unless it responds");
    out->left_ns = region->hold_left_ns;
}

void next_text_no_target(const struct next_region *region, struct next_view *out)
{
    SAY(out, "repair ", region->target != NULL ? region->target : "the standby",
        region->is_target_off    ? " (JetStream is disabled there)"
        : region->is_target_weak ? " (too few of its servers respond)"
                                 : "",
        ": no other region can take over from ", region->name);
}

/* After a failover of some streams, the advice is about the others. */
static void say_fail_over(const struct next_region *region, struct next_view *out)
{
    char name[VIEW_QUALIFIED_BYTES];
    SAY(out, "fail over to ", region->target != NULL ? region->target : "the standby");
    if (region->successor != NULL && region->remaining.count > 0) {
        const char *account =
            view_has_several_accounts(region->now->model) ? region->remaining_account : NULL;
        SAY(out, " (still down: ");
        next_say_names(out, view_qualified(account, region->remaining.first, name),
                       region->remaining.count);
        SAY(out, ")");
    }
}

void next_text_fence(const struct next_region *region, struct next_view *out)
{
    const struct total_loss_view loss = region_loss(region->now, region);
    /* If there is no loss estimate at all, recommend only the fence, which can be undone. But only a failover takes over an unfinished move. */
    bool is_loss_known = loss.unknown - loss.partial < loss.mirrors;
    if ((is_loss_known || region->now->alarms.counts[ALARM_UNFINISHED] > 0) &&
        region->target != NULL) {
        say_fail_over(region, out);
        SAY(out, ", or ");
        out->fence_at = strlen(out->text);
        SAY(out, "fence only");
        out->verb = "failover";
    } else {
        SAY(out, "fence ", region->name, ", then check the loss before a failover");
    }
    COST(out, "a failover would ");
    cost_loss(out, &loss);
    COST(out, "; a fence only blocks writes to ", region->name, ", and can be undone");
    out->left_ns = region->fence.left_ns;
}

void next_text_unknown_loss(const struct next_region *region, struct next_view *out)
{
    const struct total_loss_view loss = region_loss(region->now, region);
    SAY(out, "check the loss on a console that was running before ", region->name,
        " went down: this one never saw its streams");
    COST(out, "a failover would ");
    cost_loss(out, &loss);
}

/* Can only a file give a plan the config of a dead origin? */
static bool needs_file(const struct situation *now)
{
    return now->is_account_only || !strategy_has_verb(now->strategy, VERB_OFFLINE);
}

void next_text_unconfigured(const struct next_region *region, struct next_view *out)
{
    const struct situation *now = region->now;
    const struct total_loss_view loss = region_loss(now, region);
    if (region->outdated > 0) {
        out->plan = "failover";
        SAY(out, "run `farshore plan failover`, which says how to get the current config of ");
        next_say_names(out, region->unconfigured_name, region->unconfigured);
        SAY(out, ": no observer was watching until the outage");
        COST(out, needs_file(now) ? "later changes are lost, unless you add --stream-config FILE"
                  : now->is_unobserved ? "in a shell, start the observer first: without it, each "
                                         "command waits for the hold"
                                       : "the saved config is outdated");
        return;
    }
    if (loss.unknown - loss.partial == loss.mirrors) {
        next_text_unknown_loss(region, out);
        return;
    }
    out->plan = "failover";
    SAY(out, "find the config of ");
    next_say_names(out, region->unconfigured_name, region->unconfigured);
    SAY(out, ": ", now->strategy->words->config_need, ", and this process never saw it");
    COST(out, needs_file(now)
                  ? "pass a saved config with `farshore plan failover --stream-config FILE`"
                  : "`farshore plan failover` gets the config from the meta leader");
}

void next_text_unknown_fence(const struct next_region *region, struct next_view *out)
{
    out->plan = "failover";
    SAY(out, "run `farshore plan failover` to see whether ", region->name,
        " can still be fenced: its servers or the server versions are unknown");
}

void next_text_promote(const struct next_region *region, struct next_view *out)
{
    const struct situation *now = region->now;
    const struct total_loss_view loss = region_loss(now, region);
    enum fence_window window = region->fence.window;
    say_fail_over(region, out);
    if (strategy_is_across_domains(now->strategy)) {
        SAY(out, ": the failover ");
    } else if (region->is_fenced) {
        SAY(out, ": ", region->name, " is already fenced; the failover ");
    } else {
        SAY(out, window == FENCE_ALWAYS ? ", or fence only" : "", ": the failover fences ",
            region->name, ", then ");
    }
    SAY(out, "promotes ");
    text_count(out, loss.mirrors, " mirror", " mirrors");
    COST(out, "a failover would ");
    cost_loss(out, &loss);
    out->verb = "failover";
}

void next_text_failover_with_rescue(const struct next_region *region, struct next_view *out)
{
    const struct total_loss_view loss = region_loss(region->now, region);
    say_fail_over(region, out);
    SAY(out, ": the failover first restores the JetStream quorum");
    COST(out, "a failover would ");
    cost_loss(out, &loss);
    COST(out, "; never fail over during a partition");
    out->verb = "failover";
}

void next_text_keeper(const struct next_region *region, struct next_view *out)
{
    SAY(out, "restart ", region->keeper,
        ", and no other server: it still has the old subjects of ");
    text_name(out, region->kept);
    COST(out, "its peers keep serving; without a restart it accepts writes on the old subjects "
              "once it is leader");
}

void next_text_link(const struct next_region *region, struct next_view *out)
{
    const struct total_loss_view loss = region_loss(region->now, region);
    SAY(out, "repair the ", region->now->strategy->words->link, " between ", region->name, " and ",
        region->target, ": ");
    text_count(out, region->stalled, " mirror is stalled", " mirrors are stalled");
    COST(out, "a failover now would ");
    cost_loss(out, &loss);
}

void next_text_asleep(const struct next_region *region, struct next_view *out)
{
    if (region->is_nudge_futile) {
        out->kind = NEXT_WAIT;
        SAY(out, "wait for mirror ");
        next_say_names(out, region->asleep_name, region->asleep);
        SAY(out, " to reconnect: a mirror in back-off retries within about a minute");
        COST(out, "a nudge needs a mirror with several replicas, and an origin with a leader");
        return;
    }
    SAY(out, "reconnect mirror ");
    next_say_names(out, region->asleep_name, region->asleep);
    out->plan = "nudge";
    SAY(out, " with `farshore plan nudge`: the origin is back, but the mirror is in back-off");
    COST(out, "or wait: a mirror retries by itself within about a minute");
}

void next_text_sick(const struct next_region *region, struct next_view *out)
{
    SAY(out, "check mirror ");
    text_name(out, region->now->sick);
    SAY(out, ": ", region->now->sickness);
    /* A run creates streams again too, and may still need their mirrors. */
    const struct situation *now = region->now;
    if (now->is_sick_replaced && now->acting[0] == '\0' &&
        now->alarms.counts[ALARM_UNFINISHED] == 0) {
        COST(out, "run `farshore setup --mirrors --yes`, which saves and replaces farshore's own "
                  "mirrors; back up and delete any other one first");
    }
}

void next_text_stalled(const struct next_region *region, struct next_view *out)
{
    const struct total_loss_view loss = region_loss(region->now, region);
    if (region->servers > 0 && 2 * region->servers_up <= region->servers) {
        SAY(out, "start the servers of ", region->name,
            ": too few are up for its streams to have leaders");
    } else if (region->is_stalled_copy) {
        SAY(out, "start the observer, or read its log: it copies no jobs into ");
        text_name(out, region->stalled_name);
        SAY(out, region->stalled > 1 ? " and others" : "");
    } else {
        SAY(out, "check mirror ");
        text_name(out, region->stalled_name);
        SAY(out, ": stalled; see its server's log");
    }
    COST(out, "a failover now would ");
    cost_loss(out, &loss);
}

void next_text_unreported(const struct next_region *region, struct next_view *out)
{
    SAY(out, "check mirror ");
    text_name(out, region->unreported_name);
    SAY(out, ": its origin was never seen, so its lag is unknown");
}

void next_text_late(const struct next_region *region, struct next_view *out)
{
    const struct total_loss_view loss = region_loss(region->now, region);
    SAY(out, "watch mirror ");
    next_say_names(out, region->late_name, region->late);
    SAY(out, ": the lag is over the limit");
    COST(out, "a failover now would ");
    cost_loss(out, &loss);
}

void next_text_no_lock(const struct next_region *region, struct next_view *out)
{
    const struct situation *now = region->now;
    if (now->lock_home == NULL || strategy_is_across_domains(now->strategy)) {
        out->plan = region->verdict == VERDICT_DOWN ? "failover" : "unfence";
        SAY(out, "run `farshore plan ", out->plan, "`",
            ": the run creates the missing bucket FARSHORE_LOCK");
        return;
    }
    SAY(out, "create the bucket FARSHORE_LOCK in ",
        region->verdict == VERDICT_DOWN ? region->target : region->name,
        ": a fence or failover needs the lock");
    COST(out, "the old bucket is stored in ", now->lock_home,
         ", which does not respond: delete it first with `nats kv del FARSHORE_LOCK`");
}

void next_text_state_trouble(const struct next_region *region, struct next_view *out)
{
    const char *trouble = view_state_trouble(region->now->model);
    SAY(out, "run `farshore check`: ", trouble != NULL ? trouble : "");
    COST(out, "a failover from here would lack the configs and consumer positions that the "
              "observer saves");
}

void next_text_dead_observer(const struct next_region *region, struct next_view *out)
{
    SAY(out, "restart the observer on ", region->now->dead_observer,
        ": it has stopped saving the state");
    COST(out, "without it, a failover takes longer and redelivers more messages");
}

void next_text_not_ready(const struct next_region *region, struct next_view *out)
{
    const struct last_check_view *check = &region->now->check;
    SAY(out, "run `farshore check`: ", check->text);
    COST(out, check->is_stop && check->problem != NULL ? check->problem : "");
}

void next_text_dead_watcher(const struct next_region *region, struct next_view *out)
{
    char warning[WATCHER_WARNING_BYTES];
    (void)view_watcher_warning(region->now->model, warning);
    SAY(out, "restart `farshore gate watch`: ", warning);
    COST(out, "until then, its links keep what the server deletes, and can fill the disk");
}

void next_text_clearing(const struct next_region *region, struct next_view *out)
{
    int64_t left_s = (region->clear_left_ns + NS_PER_S - 1) / NS_PER_S;
    SAY(out, "wait ");
    line_count(out->text, sizeof(out->text), left_s > 0 ? left_s : 1);
    SAY(out, "s: ", region->name, " is back, and will be OK if it stays healthy");
    out->left_ns = region->clear_left_ns;
}

void next_text_trouble(const struct next_region *region, struct next_view *out)
{
    SAY(out, "repair ", region->name, ": ", region->reason != NULL ? region->reason : "");
    COST(out, region->is_target ? "until then a failover to this region may not be possible" : "");
}

void next_text_silent_peers(const struct next_region *region, struct next_view *out)
{
    SAY(out, "repair the servers that do not respond to the meta leader: ");
    line_count(out->text, sizeof(out->text), region->now->silent_peers);
    SAY(out, " of ");
    line_count(out->text, sizeof(out->text), region->now->size);
    COST(out, "until then the quorum may not survive the loss of a region");
}

void next_text_move(const struct next_region *region, struct next_view *out)
{
    SAY(out, "move the meta leader out of ", region->name,
        ": losing the primary would also force an election");
    out->plan = "leader";
    COST(out, "the move (`farshore plan leader`) pauses JetStream changes for under 1s, and saves "
              "about 5s in "
              "an outage");
}

void next_text_refused_messages(const struct next_region *region, struct next_view *out)
{
    const char *first = "";
    uint32_t count = unrecovered_count_refusing(region->now->model, &first);
    SAY(out, "run `farshore plan reconcile`: refused or conflicting messages of ");
    next_say_names(out, first, count);
    SAY(out, " still wait");
    COST(out, "they are in " TAIL_REFUSED_PREFIX "*, without a mirror: append them, or remove "
              "that stream");
}

void next_text_healthy(const struct next_region *region, struct next_view *out)
{
    SAY(out, "nothing to do");
    if (region->now->model != NULL && unrecovered_has_unread(region->now->model)) {
        COST(out, "but some set-aside folders were never read: until the next failover, "
                  "`farshore plan reconcile` can recover their messages");
    }
}

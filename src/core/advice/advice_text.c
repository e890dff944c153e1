/*
 * advice_text.c - the text of each recommended step: what to do, and what it costs or risks.
 *
 * Rules: write for an operator who has just been paged: the action first, then the name, then the
 *        reason.
 * See:   next_step.c, which chooses the step
 */
#include "advice_text.h"

#include <string.h>

#include "core/util/line.h"
#include "farshore/base/duration.h"

#define NAME_SHOWN 48 /* bytes */

static void text(struct step_view *out, const char *words)
{
    line_add(out->text, sizeof(out->text), words);
}

static void cost(struct step_view *out, const char *words)
{
    line_add(out->cost, sizeof(out->cost), words);
}

/* Append a stream's name, truncated so that the rest of the advice still fits. */
static void text_name(struct step_view *out, const char *name)
{
    char cut[NAME_SHOWN + 1];
    size_t length = strlen(name);
    if (length <= NAME_SHOWN) {
        text(out, name);
        return;
    }
    length = NAME_SHOWN - 3;
    while (length > 0 && ((unsigned char)name[length] & 0xc0) == 0x80) {
        length--; /* do not split a UTF-8 character */
    }
    memcpy(cut, name, length);
    cut[length] = '\0';
    text(out, cut);
    text(out, "...");
}

/* Append a countdown such as "1:43". */
static void text_clock(struct step_view *out, int64_t ns)
{
    char clock[DURATION_TEXT_BYTES];
    duration_print_clock(clock, ns);
    text(out, clock[0] == '0' ? clock + 1 : clock);
}

static void text_count(struct step_view *out, int64_t count, const char *one, const char *many)
{
    line_count(out->text, sizeof(out->text), count);
    text(out, count == 1 ? one : many);
}

/* Append a text such as "ORDERS and 2 more". */
static void text_names(struct step_view *out, const char *first, uint32_t count)
{
    text_name(out, first);
    if (count > 1) {
        text(out, " and ");
        text_count(out, (int64_t)count - 1, " more", " more");
    }
}

/* Append a text such as "lose 1,204-1,814 messages (+320/s)". */
static void cost_loss(struct step_view *out, const struct total_loss_view *loss)
{
    bool has_range = loss->unknown < loss->mirrors || loss->mirrors == 0;
    cost(out, "lose ");
    if (!has_range) {
        cost(out, "an unknown number of");
    } else if (loss->high >= 0) {
        line_count(out->cost, sizeof(out->cost), loss->low);
        cost(out, "-");
        line_count(out->cost, sizeof(out->cost), loss->high);
    } else {
        line_count(out->cost, sizeof(out->cost), loss->low);
        cost(out, " or more");
    }
    cost(out, " messages");
    if (loss->growing_per_s > 0) {
        cost(out, " (+");
        line_count(out->cost, sizeof(out->cost), loss->growing_per_s);
        cost(out, "/s)");
    }
    if (loss->unknown > 0) {
        cost(out, has_range ? ", plus an unknown number on " : " on ");
        line_count(out->cost, sizeof(out->cost), loss->unknown);
        cost(out, " of ");
        line_count(out->cost, sizeof(out->cost), loss->mirrors);
        cost(out, loss->mirrors == 1 ? " mirror" : " mirrors");
    }
    if (loss->bare > 0) {
        cost(out, ", including ");
        line_count(out->cost, sizeof(out->cost), loss->bare);
        cost(out, loss->bare == 1 ? " stream without a mirror: " : " streams without a mirror: ");
        cost(out, loss->bare_stream);
        cost(out, loss->bare == 1 ? "" : ", ...");
    }
}

void step_text_blind(const struct situation *now, const struct step_region *region,
                     struct step_view *out)
{
    (void)region;
    text(out,
         now->is_link_blind
             ? "fix this machine's network: my connection is down, so no region can be checked"
             : "check this machine's route to NATS: no region responds, but a control probe does");
    cost(out, "meanwhile, run farshore on another machine");
}

void step_text_refilling(const struct situation *now, const struct step_region *region,
                         struct step_view *out)
{
    (void)now;
    (void)region;
    text(out, "wait: this process was suspended, and is polling all regions again");
}

/* The loss is precomputed only for a region that is down. Otherwise this scans all streams. */
static struct total_loss_view region_loss(const struct situation *now,
                                          const struct step_region *region)
{
    struct total_loss_view loss = region->loss;
    if (now->model != NULL && region->verdict != VERDICT_DOWN && region->has_origins) {
        view_total_loss(now->model, (size_t)(region - now->regions), &loss);
    }
    return loss;
}

void step_text_partition(const struct situation *now, const struct step_region *region,
                         struct step_view *out)
{
    const struct total_loss_view loss = region_loss(now, region);
    text(out, region->is_domain ? "repair the leaf node link of " : "repair the gateways of ");
    text(out, region->name);
    text(out, ", and do not fail over: the region is up, but cut off from the others");
    cost(out, "a failover now would cause split brain");
    if (loss.growing_per_s > 0) {
        cost(out, "; unreplicated messages grow by ");
        line_count(out->cost, sizeof(out->cost), loss.growing_per_s);
        cost(out, "/s");
    }
}

void step_text_unreachable(const struct situation *now, const struct step_region *region,
                           struct step_view *out)
{
    (void)now;
    if (region->is_draining) {
        text(out, "restart or stop the servers of ");
        text(out, region->name);
        text(out, ": they seem to be in lame duck mode, and accept no writes");
        cost(out, "a failover is possible once they have exited");
        return;
    }
    text(out, "reconnect to ");
    text(out, region->name);
    text(out, ", or check from another machine: the other regions still reach it");
    cost(out, "a failover now would cause split brain");
}

void step_text_flapping(const struct situation *now, const struct step_region *region,
                        struct step_view *out)
{
    (void)now;
    out->left_ns = region->clear_left_ns;
    if (step_region_was_left(region) && !region->is_lost && region->clear_left_ns > 0) {
        text(out, "wait ");
        line_count(out->text, sizeof(out->text), (out->left_ns + NS_PER_S - 1) / NS_PER_S);
        text(out, "s: the stops and starts of a return count as flapping; then ");
        text(out, region->name);
        text(out, " will be OK if it stays up");
        return;
    }
    text(out, "wait until ");
    text(out, region->name);
    text(out, " is stable: the region keeps failing and recovering");
}

void step_text_suspect(const struct situation *now, const struct step_region *region,
                       struct step_view *out)
{
    if (region->was_apart && region->is_domain) {
        text(out, "confirm from outside the link that the servers of ");
        text(out, region->name);
        text(out, " are stopped, or stop them; then fail over with --assert-death");
        cost(out, "a region that is only cut off goes on accepting writes: a failover would cause "
                  "split brain");
        return;
    }
    if (region->was_apart) {
        text(out, "check ");
        text(out, region->name);
        text(out, " from another network: the region was cut off while up, and is now unreachable "
                  "from here too");
        cost(out, "the region may still accept writes: a failover now could cause split brain");
        return;
    }
    if (region->hold_left_ns < 0) {
        text(out, "wait: ");
        text(out, region->name);
        text(out, " does not respond, but too few signals confirm an outage");
        return;
    }
    if (now->dead_observer != NULL && region->is_unseen) { /* each `status` starts the hold again */
        out->plan = "failover";
        text(out, "run `farshore plan failover`, which waits for the hold: ");
        text(out, region->name);
        text(out, " does not respond, and the observer has stopped");
        out->left_ns = region->hold_left_ns;
        return;
    }
    text(out, "wait ");
    line_count(out->text, sizeof(out->text), (region->hold_left_ns + NS_PER_S - 1) / NS_PER_S);
    text(out, "s: ");
    text(out, region->name);
    text(out, " will be declared DOWN unless it responds");
    out->left_ns = region->hold_left_ns;
}

void step_text_no_target(const struct situation *now, const struct step_region *region,
                         struct step_view *out)
{
    (void)now;
    text(out, "repair ");
    text(out, region->target != NULL ? region->target : "the standby");
    text(out, region->is_target_off    ? " (JetStream is disabled there)"
              : region->is_target_weak ? " (too few of its servers respond)"
                                       : "");
    text(out, ": no other region can take over from ");
    text(out, region->name);
}

static void text_peers(const struct situation *now, struct step_view *out)
{
    line_count(out->text, sizeof(out->text), now->alive);
    text(out, " of ");
    line_count(out->text, sizeof(out->text), now->size);
    text(out, " peers up, ");
    line_count(out->text, sizeof(out->text), now->quorum);
    text(out, " needed");
}

void step_text_rescue(const struct situation *now, const struct step_region *region,
                      struct step_view *out)
{
    text(out, "rescue the JetStream quorum, then fail over from ");
    text(out, region->name);
    text(out, ": ");
    text_peers(now, out);
    cost(out, "servers refuse a rescue until the old leader times out, about 17s; never rescue "
              "during a partition");
}

void step_text_no_quorum(const struct situation *now, const struct step_region *region,
                         struct step_view *out)
{
    if (now->is_account_only) {
        text(out, "contact the operator of the servers: JetStream has no meta leader");
        cost(out, "no fence or failover is possible; a rescue needs the system account");
        return;
    }
    text(out, "restore JetStream servers: the meta group has no quorum, ");
    text_peers(now, out);
    cost(out, now->has_rescue == TRI_NO && !region->is_domain
                  ? "no fence or failover is possible; a rescue needs nats-server 2.15"
                  : "until then no stream can be created, changed or failed over");
}

void step_text_no_leader(const struct situation *now, const struct step_region *region,
                         struct step_view *out)
{
    (void)now;
    (void)region;
    text(out, "wait for a JetStream meta leader: the quorum is still unknown");
}

void step_text_fence(const struct situation *now, const struct step_region *region,
                     struct step_view *out)
{
    const struct total_loss_view loss = region_loss(now, region);
    /* If there is no loss estimate at all, recommend only the fence, which can be undone. */
    bool is_loss_known = loss.unknown - loss.partial < loss.mirrors;
    if (is_loss_known && region->target != NULL) {
        text(out, "fail over to ");
        text(out, region->target);
        text(out, ", or fence only (");
        out->verb = "failover";
    } else {
        text(out, "fence ");
        text(out, region->name);
        text(out, ", then check the loss before a failover (");
    }
    text_clock(out, region->fence.left_ns);
    text(out, " left to fence)");
    cost(out, "a failover would ");
    cost_loss(out, &loss);
    cost(out, "; a fence only blocks writes to ");
    cost(out, region->name);
    cost(out, ", and can be undone");
    out->left_ns = region->fence.left_ns;
}

void step_text_unknown_loss(const struct situation *now, const struct step_region *region,
                            struct step_view *out)
{
    const struct total_loss_view loss = region_loss(now, region);
    text(out, "check the loss on a console that was running before ");
    text(out, region->name);
    text(out, " went down: this one never saw its streams");
    cost(out, "a failover would ");
    cost_loss(out, &loss);
}

void step_text_unconfigured(const struct situation *now, const struct step_region *region,
                            struct step_view *out)
{
    const struct total_loss_view loss = region_loss(now, region);
    if (region->outdated > 0) {
        out->plan = "failover";
        text(out, "run `farshore plan failover`: no observer was running at the outage, so the "
                  "config of ");
        text_names(out, region->unconfigured_name, region->unconfigured);
        text(out, " is outdated");
        cost(out, now->is_account_only || region->is_domain
                      ? "later changes are lost, unless you add --stream-config FILE"
                      : "the plan gets the config from the meta leader");
        return;
    }
    if (loss.unknown - loss.partial == loss.mirrors) {
        step_text_unknown_loss(now, region, out);
        return;
    }
    out->plan = "failover";
    text(out, "find the config of ");
    text_names(out, region->unconfigured_name, region->unconfigured);
    text(out, region->is_domain ? ": a failover needs its subjects" : ": a fence needs it");
    text(out, ", and this process never saw it");
    cost(out, now->is_account_only || region->is_domain
                  ? "pass a saved config with `farshore plan failover --stream-config FILE`"
                  : "`farshore plan failover` gets the config from the meta leader");
}

void step_text_unknown_fence(const struct situation *now, const struct step_region *region,
                             struct step_view *out)
{
    (void)now;
    out->plan = "failover";
    text(out, "run `farshore plan failover` to see whether ");
    text(out, region->name);
    text(out, " can still be fenced: its servers or the server versions are unknown");
}

void step_text_promote(const struct situation *now, const struct step_region *region,
                       struct step_view *out)
{
    const struct total_loss_view loss = region_loss(now, region);
    enum fence_window window = region->fence.window;
    bool needs_system_user = !region->is_fenced && now->is_account_only && window == FENCE_CLOSED;
    if (needs_system_user) {
        text(out, "have a system account user reopen and fence ");
        text(out, region->name);
        text(out, ", then ");
    }
    text(out, "fail over to ");
    text(out, region->target != NULL ? region->target : "the standby");
    if (region->is_domain) {
        text(out, ": the failover ");
    } else if (region->is_fenced) {
        text(out, ": ");
        text(out, region->name);
        text(out, " is already fenced; the failover ");
    } else if (needs_system_user) {
        text(out, ", which ");
    } else {
        text(out, window == FENCE_ALWAYS ? ", or fence only" : "");
        text(out, ": the failover fences ");
        text(out, region->name);
        text(out, ", then ");
    }
    text(out, "promotes ");
    text_count(out, loss.mirrors, " mirror", " mirrors");
    cost(out, "a failover would ");
    cost_loss(out, &loss);
    out->verb = "failover";
}

void step_text_disabled(const struct situation *now, const struct step_region *region,
                        struct step_view *out)
{
    (void)now;
    text(out, "free disk space on ");
    text_names(out, region->disabled_name, region->disabled);
    text(out, ", then restart NATS there: JetStream is disabled");
    cost(out, region->is_target
                  ? "until then the mirrors there copy nothing, and no failover is possible"
                  : "until then the streams there are unavailable");
}

void step_text_keeper(const struct situation *now, const struct step_region *region,
                      struct step_view *out)
{
    (void)now;
    text(out, "restart ");
    text(out, region->keeper);
    text(out, ", and no other server: it still has the old subjects of ");
    text_name(out, region->kept);
    cost(out, "its peers keep serving; without a restart it accepts writes on the old subjects "
              "once it is leader");
}

void step_text_link(const struct situation *now, const struct step_region *region,
                    struct step_view *out)
{
    const struct total_loss_view loss = region_loss(now, region);
    text(out,
         region->is_domain ? "repair the leaf node link between " : "repair the gateway between ");
    text(out, region->name);
    text(out, " and ");
    text(out, region->target);
    text(out, ": ");
    text_count(out, region->stalled, " mirror is stalled", " mirrors are stalled");
    cost(out, "a failover now would ");
    cost_loss(out, &loss);
}

void step_text_asleep(const struct situation *now, const struct step_region *region,
                      struct step_view *out)
{
    (void)now;
    text(out, "reconnect mirror ");
    text_names(out, region->asleep_name, region->asleep);
    out->plan = "nudge";
    text(out, " with `farshore plan nudge`: the origin is back, but the mirror is in back-off");
    cost(out, "or wait: a mirror retries by itself within about a minute");
}

void step_text_sick(const struct situation *now, const struct step_region *region,
                    struct step_view *out)
{
    (void)region;
    text(out, "check mirror ");
    text_name(out, now->sick);
    text(out, ": ");
    text(out, now->sickness);
}

void step_text_stalled(const struct situation *now, const struct step_region *region,
                       struct step_view *out)
{
    const struct total_loss_view loss = region_loss(now, region);
    if (region->servers > 0 && 2 * region->servers_up <= region->servers) {
        text(out, "start the servers of ");
        text(out, region->name);
        text(out, ": too few are up for its streams to have leaders");
    } else {
        text(out, "check mirror ");
        text_name(out, region->stalled_name);
        text(out, ": stalled; is its disk full?");
    }
    cost(out, "a failover now would ");
    cost_loss(out, &loss);
}

void step_text_unreported(const struct situation *now, const struct step_region *region,
                          struct step_view *out)
{
    (void)now;
    text(out, "check mirror ");
    text_name(out, region->unreported_name);
    text(out, ": its origin was never seen, so its lag is unknown");
}

void step_text_late(const struct situation *now, const struct step_region *region,
                    struct step_view *out)
{
    const struct total_loss_view loss = region_loss(now, region);
    text(out, "watch mirror ");
    text_names(out, region->late_name, region->late);
    text(out, ": the lag is over the limit");
    cost(out, "a failover now would ");
    cost_loss(out, &loss);
}

void step_text_no_lock(const struct situation *now, const struct step_region *region,
                       struct step_view *out)
{
    if (now->lock_home == NULL || region->is_domain) { /* each domain has a bucket of its own */
        out->plan = region->verdict == VERDICT_DOWN ? "failover" : "unfence";
        LINE_ADD(out->text, ADVICE_BYTES, "run `farshore plan ", out->plan, "`");
        text(out, ": the run creates the missing bucket FARSHORE_LOCK");
        return;
    }
    text(out, "create the bucket FARSHORE_LOCK in ");
    text(out, region->verdict == VERDICT_DOWN ? region->target : region->name);
    text(out, ": a fence or failover needs the lock");
    cost(out, "the old bucket is stored in ");
    cost(out, now->lock_home);
    cost(out, ", which does not respond: delete it first with `nats kv del FARSHORE_LOCK`");
}

void step_text_dead_observer(const struct situation *now, const struct step_region *region,
                             struct step_view *out)
{
    (void)region;
    text(out, "restart the observer on ");
    text(out, now->dead_observer);
    text(out, ": it has stopped saving the state");
    cost(out, "without it, a failover takes longer and redelivers more messages");
}

void step_text_bare(const struct situation *now, const struct step_region *region,
                    struct step_view *out)
{
    text(out, "create a mirror of ");
    text_names(out, now->coverage.stream, now->coverage.bare);
    text(out, " in ");
    text(out, now->coverage.standby);
    text(out, ": a failover from ");
    text(out, region->name);
    text(out, now->coverage.bare > 1 ? " would lose all their messages"
                                     : " would lose all its messages");
    cost(out, "or list streams that may be lost under objectives.accept_loss");
}

void step_text_clearing(const struct situation *now, const struct step_region *region,
                        struct step_view *out)
{
    (void)now;
    int64_t left_s = (region->clear_left_ns + NS_PER_S - 1) / NS_PER_S;
    text(out, "wait ");
    line_count(out->text, sizeof(out->text), left_s > 0 ? left_s : 1);
    text(out, "s: ");
    text(out, region->name);
    text(out, " is back, and will be OK if it stays healthy");
    out->left_ns = region->clear_left_ns;
}

void step_text_trouble(const struct situation *now, const struct step_region *region,
                       struct step_view *out)
{
    (void)now;
    text(out, "repair ");
    text(out, region->name);
    text(out, ": ");
    text(out, region->reason != NULL ? region->reason : "");
    cost(out, region->is_target ? "until then a failover to this region may not be possible" : "");
}

void step_text_move(const struct situation *now, const struct step_region *region,
                    struct step_view *out)
{
    (void)now;
    text(out, "move the meta leader out of ");
    text(out, region->name);
    text(out, ": losing the primary would also force an election");
    out->plan = "leader";
    cost(out, "the move (`farshore plan leader`) pauses JetStream changes for under 1s, and saves "
              "about 5s in "
              "an outage");
}

void step_text_healthy(const struct situation *now, const struct step_region *region,
                       struct step_view *out)
{
    (void)now;
    (void)region;
    text(out, "nothing to do");
}

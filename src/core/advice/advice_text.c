/*
 * advice_text.c - each step in words: what to do, and what it costs or risks.
 *
 * Rules: said to somebody who was asleep a minute ago: the verb first, then the name, then why.
 * See:   next_step.c decides which one is said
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

/* A stream's name, cut where it would leave no room for what is to be done. */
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
        length--; /* not within a character */
    }
    memcpy(cut, name, length);
    cut[length] = '\0';
    text(out, cut);
    text(out, "...");
}

/* 1:43 */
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

/* ORDERS and 2 more */
static void text_names(struct step_view *out, const char *first, uint32_t count)
{
    text_name(out, first);
    if (count > 1) {
        text(out, " and ");
        text_count(out, (int64_t)count - 1, " more", " more");
    }
}

/* lose 1,204..1,814 +320/s, 1 of 3 unknown, including 2 streams without a mirror */
static void cost_loss(struct step_view *out, const struct total_loss_view *loss)
{
    cost(out, "lose ");
    if (loss->unknown < loss->mirrors || loss->mirrors == 0) {
        line_count(out->cost, sizeof(out->cost), loss->low);
        cost(out, "..");
        if (loss->high >= 0) {
            line_count(out->cost, sizeof(out->cost), loss->high);
        } else {
            cost(out, "unknown");
        }
    }
    if (loss->growing_per_s > 0) {
        cost(out, " +");
        line_count(out->cost, sizeof(out->cost), loss->growing_per_s);
        cost(out, "/s");
    }
    if (loss->unknown > 0) {
        cost(out, loss->unknown < loss->mirrors ? ", and of " : "an unknown number, of ");
        line_count(out->cost, sizeof(out->cost), loss->unknown);
        cost(out, " of ");
        line_count(out->cost, sizeof(out->cost), loss->mirrors);
        cost(out, " mirrors");
        cost(out, loss->unknown < loss->mirrors ? " an unknown number" : "");
    }
    if (loss->bare > 0) {
        cost(out, ", including ");
        line_count(out->cost, sizeof(out->cost), loss->bare);
        cost(out, loss->bare == 1 ? " stream without a mirror: " : " streams without a mirror: ");
        cost(out, loss->bare_stream);
        cost(out, loss->bare == 1 ? "" : ", ...");
    }
}

void step_say_blind(const struct situation *now, const struct step_region *region,
                    struct step_view *out)
{
    (void)region;
    text(out, now->is_link_blind
                  ? "reconnect this console: its own link fails, nothing is concluded"
                  : "reconnect this console: it hears no region, though a control answers");
    cost(out, "look from elsewhere meanwhile");
}

void step_say_refilling(const struct situation *now, const struct step_region *region,
                        struct step_view *out)
{
    (void)now;
    (void)region;
    text(out, "wait: this console stood still; everybody is asked anew");
}

void step_say_partition(const struct situation *now, const struct step_region *region,
                        struct step_view *out)
{
    (void)now;
    text(out, "repair the links of ");
    text(out, region->name);
    text(out, " and do not fail over: it lives, cut off from the others");
    cost(out, "a failover now is split brain");
    if (region->loss.growing_per_s > 0) {
        cost(out, "; not copied meanwhile: +");
        line_count(out->cost, sizeof(out->cost), region->loss.growing_per_s);
        cost(out, "/s");
    }
}

void step_say_unreachable(const struct situation *now, const struct step_region *region,
                          struct step_view *out)
{
    (void)now;
    text(out, "reconnect to ");
    text(out, region->name);
    text(out, ", or look from elsewhere: others reach it");
    cost(out, "a failover now is split brain");
}

void step_say_flapping(const struct situation *now, const struct step_region *region,
                       struct step_view *out)
{
    (void)now;
    text(out, "wait until ");
    text(out, region->name);
    text(out, " holds still: it comes and goes");
    out->left_ns = region->clear_left_ns;
}

void step_say_suspect(const struct situation *now, const struct step_region *region,
                      struct step_view *out)
{
    (void)now;
    if (region->was_apart) {
        text(out, "look at ");
        text(out, region->name);
        text(out, " from elsewhere: it was cut off while it lived, and now we do not see it");
        cost(out, "it may live: a failover now may be split brain");
        return;
    }
    if (region->hold_left_ns < 0) {
        text(out, "wait: ");
        text(out, region->name);
        text(out, " is silent, but not to enough witnesses");
        return;
    }
    text(out, "wait ");
    line_count(out->text, sizeof(out->text), (region->hold_left_ns + NS_PER_S - 1) / NS_PER_S);
    text(out, " s for the hold: ");
    text(out, region->name);
    text(out, " may come back");
    out->left_ns = region->hold_left_ns;
}

void step_say_no_target(const struct situation *now, const struct step_region *region,
                        struct step_view *out)
{
    (void)now;
    text(out, "repair ");
    text(out, region->target != NULL ? region->target : "the standby");
    text(out, region->is_target_off    ? " (its JetStream is off)"
              : region->is_target_weak ? " (too few of its servers answer)"
                                       : "");
    text(out, ": nothing else can take over from ");
    text(out, region->name);
}

static void say_peers(const struct situation *now, struct step_view *out)
{
    line_count(out->text, sizeof(out->text), now->alive);
    text(out, " of ");
    line_count(out->text, sizeof(out->text), now->size);
    text(out, " peers, ");
    line_count(out->text, sizeof(out->text), now->quorum);
    text(out, " needed");
}

void step_say_rescue(const struct situation *now, const struct step_region *region,
                     struct step_view *out)
{
    text(out, "rescue the meta group, then fence ");
    text(out, region->name);
    text(out, ": ");
    say_peers(now, out);
    cost(out, "refused until the old leader is forgotten, about 17 s; never in a partition");
}

void step_say_no_quorum(const struct situation *now, const struct step_region *region,
                        struct step_view *out)
{
    (void)region;
    if (now->is_account_only) {
        text(out, "contact the operator of the servers: JetStream has no meta leader");
        cost(out, "nothing can be fenced or promoted; a rescue needs the system account");
        return;
    }
    text(out, "bring JetStream servers back: no meta quorum, ");
    say_peers(now, out);
    cost(out, now->has_rescue == TRI_NO ? "nothing can be fenced or promoted; no rescue before 2.15"
                                        : "nothing can be made, changed or promoted until then");
}

void step_say_no_leader(const struct situation *now, const struct step_region *region,
                        struct step_view *out)
{
    (void)now;
    (void)region;
    text(out, "wait for a JetStream meta leader: whether there is a quorum is not known yet");
}

void step_say_fence(const struct situation *now, const struct step_region *region,
                    struct step_view *out)
{
    (void)now;
    text(out, "fence ");
    text(out, region->name);
    text(out, ": its streams can still be fenced for ");
    text_clock(out, region->fence.left_ns);
    cost(out, "reversible by unfence; promoting then would ");
    cost_loss(out, &region->loss);
    out->left_ns = region->fence.left_ns;
}

void step_say_unknown_loss(const struct situation *now, const struct step_region *region,
                           struct step_view *out)
{
    (void)now;
    text(out, "find out what ");
    text(out, region->name);
    text(out, " held: this console never saw it; look at one that did");
    cost(out, "promoting would ");
    cost_loss(out, &region->loss);
}

void step_say_unconfigured(const struct situation *now, const struct step_region *region,
                           struct step_view *out)
{
    if (region->loss.unknown - region->loss.partial == region->loss.mirrors) {
        step_say_unknown_loss(now, region, out);
        return;
    }
    text(out, "find the config of ");
    text_names(out, region->unconfigured_name, region->unconfigured);
    text(out, ": never seen here, and nothing is fenced without it");
    cost(out, now->is_account_only
                  ? "give `farshore plan failover` a saved one with --stream-config"
                  : "`farshore plan failover` gets it from the meta leader");
}

void step_say_unknown_fence(const struct situation *now, const struct step_region *region,
                            struct step_view *out)
{
    (void)now;
    text(out, "find out whether ");
    text(out, region->name);
    text(out, " can still be fenced: its servers or the others' versions are not known");
}

void step_say_promote(const struct situation *now, const struct step_region *region,
                      struct step_view *out)
{
    if (!region->is_fenced && now->is_account_only) {
        text(out, region->fence.window == FENCE_CLOSED ? "have a system user reopen and fence "
                                                       : "fence ");
        text(out, region->name);
        text(out, ", then ");
    } else if (!region->is_fenced) {
        text(out, region->fence.window == FENCE_CLOSED ? "reopen and fence " : "fence ");
        text(out, region->name);
        text(out, region->fence.window == FENCE_UNCERTAIN ? " (reopen it first if refused)" : "");
        text(out, ", then ");
    }
    text(out, "promote ");
    text_count(out, region->loss.mirrors, " mirror to ", " mirrors to ");
    text(out, region->target);
    if (region->is_fenced) {
        text(out, ": ");
        text(out, region->name);
        text(out, " is fenced");
    }
    cost_loss(out, &region->loss);
}

void step_say_disabled(const struct situation *now, const struct step_region *region,
                       struct step_view *out)
{
    (void)now;
    text(out, "make room on the disk of ");
    text_names(out, region->disabled_name, region->disabled);
    text(out, ", then restart it: JetStream is off");
    cost(out, region->is_target
                  ? "its mirrors copy nothing, and a failover has no target until then"
                  : "its streams do not work until then");
}

void step_say_keeper(const struct situation *now, const struct step_region *region,
                     struct step_view *out)
{
    (void)now;
    text(out, "restart ");
    text(out, region->keeper);
    text(out, " alone: it keeps old subjects of ");
    text_name(out, region->kept);
    cost(out, "its peers go on; left so, it takes writes on them once it leads");
}

void step_say_link(const struct situation *now, const struct step_region *region,
                   struct step_view *out)
{
    (void)now;
    text(out, "repair the link ");
    text(out, region->name);
    text(out, "-");
    text(out, region->target);
    text(out, ": ");
    text_count(out, region->stalled, " mirror copies nothing", " mirrors copy nothing");
    cost(out, "a failover now would ");
    cost_loss(out, &region->loss);
}

void step_say_asleep(const struct situation *now, const struct step_region *region,
                     struct step_view *out)
{
    (void)now;
    text(out, "nudge ");
    text_names(out, region->asleep_name, region->asleep);
    text(out, ": asleep since its origin returned (`farshore run nudge`)");
    cost(out, "or wait: it retries within about a minute");
}

void step_say_sick(const struct situation *now, const struct step_region *region,
                   struct step_view *out)
{
    (void)region;
    text(out, "look at mirror ");
    text_name(out, now->sick);
    text(out, ": ");
    text(out, now->sickness);
}

void step_say_stalled(const struct situation *now, const struct step_region *region,
                      struct step_view *out)
{
    (void)now;
    text(out, "look at mirror ");
    text_name(out, region->stalled_name);
    text(out, ": stalled; is its disk full?");
    cost(out, "a failover now would ");
    cost_loss(out, &region->loss);
}

void step_say_untold(const struct situation *now, const struct step_region *region,
                     struct step_view *out)
{
    (void)now;
    text(out, "look at ");
    text_name(out, region->untold_name);
    text(out, ": whether it is complete cannot be told, its origin was not seen");
}

void step_say_late(const struct situation *now, const struct step_region *region,
                   struct step_view *out)
{
    (void)now;
    text(out, "watch mirror ");
    text_names(out, region->late_name, region->late);
    text(out, ": further behind than allowed");
    cost(out, "a failover now would ");
    cost_loss(out, &region->loss);
}

void step_say_no_lock(const struct situation *now, const struct step_region *region,
                      struct step_view *out)
{
    if (now->lock_home == NULL) {
        text(out, region->verdict == VERDICT_DOWN ? "run `farshore plan failover`"
                                                  : "run `farshore plan unfence`");
        text(out, ": the run creates the missing bucket FARSHORE_LOCK");
        return;
    }
    text(out, "create the bucket FARSHORE_LOCK in ");
    text(out, region->verdict == VERDICT_DOWN ? region->target : region->name);
    text(out, ": without the lock nothing is fenced or promoted");
    cost(out, "the old bucket is stored in ");
    cost(out, now->lock_home);
    cost(out, ", which is silent: delete it first, `nats kv del FARSHORE_LOCK`");
}

void step_say_bare(const struct situation *now, const struct step_region *region,
                   struct step_view *out)
{
    text(out, "mirror ");
    text_names(out, now->coverage.stream, now->coverage.bare);
    text(out, " in ");
    text(out, now->coverage.standby);
    text(out, ": a failover from ");
    text(out, region->name);
    text(out, now->coverage.bare > 1 ? " would lose them whole" : " would lose it whole");
    cost(out, "or list under objectives.accept_loss what may be lost");
}

void step_say_clearing(const struct situation *now, const struct step_region *region,
                       struct step_view *out)
{
    (void)now;
    int64_t left_s = (region->clear_left_ns + NS_PER_S - 1) / NS_PER_S;
    text(out, "wait ");
    line_count(out->text, sizeof(out->text), left_s > 0 ? left_s : 1);
    text(out, " s for the clear time: ");
    text(out, region->name);
    text(out, " is back");
    out->left_ns = region->clear_left_ns;
}

void step_say_trouble(const struct situation *now, const struct step_region *region,
                      struct step_view *out)
{
    (void)now;
    text(out, "repair ");
    text(out, region->name);
    text(out, ": ");
    text(out, region->reason != NULL ? region->reason : "");
    cost(out, region->is_target ? "nothing can take over until then" : "");
}

void step_say_move(const struct situation *now, const struct step_region *region,
                   struct step_view *out)
{
    (void)now;
    text(out, "move the meta leader out of ");
    text(out, region->name);
    text(out, ": with it there, losing the region costs an election too");
    cost(out, "`farshore run leader`: below a second without changes; about 5 s more in an outage "
              "if not");
}

void step_say_well(const struct situation *now, const struct step_region *region,
                   struct step_view *out)
{
    (void)now;
    (void)region;
    text(out, "nothing to do");
}

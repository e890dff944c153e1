/*
 * next_step.c - choose the single recommended next step from a table of rules.
 *
 * Why:   an operator in an incident needs one action, and its cost.
 * How:   the rules are tried in order, each on every region, and the first match wins. Rules that
 *        forbid a failover come before those that recommend one.
 * Rules: whether a command can run is for its plan to say (preview.c). The rules about the verdict,
 *        the quorum and the standby remain, because they also hold back a resume, which has no
 *        preview. No step may depend on unknown data.
 * See:   situation.c; tests/unit/core/advice/test_advice_steps.c has a row for each situation
 */
#include "next_step.h"

#include <string.h>

#include "advice_text.h"
#include "core/health/judge.h"
#include "core/health/recovery/unrecovered.h"
#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/login_refusal.h"
#include "farshore/core/problems/problem_list.h"
#include "farshore/core/views/state_trouble.h"
#include "farshore/core/views/view_watchers.h"
#include "ways.h"

enum rule_trait {
    OF_DEPLOYMENT = 1 << 0,  /* its advice names no region, although it too is tried on each */
    CAUSED_BY_RUNS = 1 << 1, /* a run passes through this state */
    NEVER_DEFERRED = 1 << 2, /* split brain is no normal part of a run, so it is always shown */
};

struct rule {
    enum next_kind kind;
    enum severity severity;
    bool (*fits)(const struct next_region *region);
    void (*describe)(const struct next_region *region, struct next_view *out);
    unsigned traits;
};

bool next_region_is_concerned(const struct next_region *region)
{
    return region->has_origins || region->is_target || region->role == ROLE_PRIMARY ||
           region->serves > 0;
}

static bool has_alarm(const struct next_region *region, enum alarm_kind kind)
{
    return region->now->alarms.counts[kind] > 0 &&
           text_equal(region->now->alarms.first[kind].region, region->name);
}

/* ---- our own link ---- */

static bool fits_blind(const struct next_region *region)
{
    return region->now->is_blind;
}

/* No region responds, but not because of this machine's network. */
static bool fits_blind_by_login(const struct next_region *region)
{
    return region->now->is_blind && login_refusal_of(region->login_fault) != LOGIN_NOT_REFUSED;
}

static bool fits_refilling(const struct next_region *region)
{
    return region->now->is_blind && region->now->is_refilling;
}

/* ---- a region that is back after its streams moved ---- */

/* Other servers have applied the fence, but one server has not. */
static bool fits_stuck(const struct next_region *region)
{
    return region->moved.state == MOVED_SPLIT && region->moved.fenced > 0 && region->keeper != NULL;
}

static bool fits_split(const struct next_region *region)
{
    return region->moved.state == MOVED_SPLIT;
}

static bool fits_split_domain(const struct next_region *region)
{
    return fits_split(region) && strategy_is_across_domains(region->now->strategy);
}

static bool fits_two_writers(const struct next_region *region)
{
    const struct alarm_view *alarm = &region->now->alarms.first[ALARM_TWO_WRITERS];
    return alarm->cause != WRITERS_NO_CAUSE && text_equal(alarm->from, region->name);
}

static bool fits_fenced_accident(const struct next_region *region)
{
    return region->fenced_accident.stream != NULL && region->verdict == VERDICT_OK;
}

static bool fits_in_snapshot(const struct next_region *region)
{
    return region->in_snapshot.stream != NULL && next_region_is_up(region) &&
           region->now->has_quorum == TRI_YES && region->now->has_lock != TRI_NO;
}

/* An evacuated region has died after its last promotion. The failover that finishes that begins with a rescue. */
static bool finishes_with_rescue(const struct situation *now)
{
    const struct alarm_view *alarm = &now->alarms.first[ALARM_UNFINISHED];
    for (size_t i = 0; i < now->region_count; i++) {
        const struct next_region *from = &now->regions[i];
        if (text_equal(from->name, alarm->from) && from->verdict == VERDICT_DOWN &&
            !from->has_origins) {
            return text_equal(alarm->verb, name_of(&names_plan_verb, VERB_EVACUATE)) &&
                   now->has_rescue == TRI_YES;
        }
    }
    return false;
}

static bool fits_unfinished(const struct next_region *region)
{
    const struct situation *now = region->now;
    return now->unfinished.region == region && now->has_lock != TRI_NO &&
           (now->has_quorum == TRI_YES || finishes_with_rescue(now));
}

static bool fits_stale(const struct next_region *region)
{
    return region->moved.state == MOVED_STALE && region->moved.stale > 0;
}

static bool fits_back(const struct next_region *region)
{
    /* STALE lasts until the next tick after the last server has erased its copy. */
    return region->moved.state == MOVED_UNREPORTED || region->moved.state == MOVED_STALE;
}

/* An unfence needs the lock and a quorum, so advice about those comes first. */
static bool fits_unserved_no_lock(const struct next_region *region)
{
    return region->moved.state == MOVED_UNSERVED && region->now->has_lock == TRI_NO;
}

static bool fits_unserved(const struct next_region *region)
{
    return region->moved.state == MOVED_UNSERVED && region->now->has_quorum != TRI_NO;
}

/* Resume a stopped run even if its streams moved: DNS, Kubernetes or custom steps may remain. */
static bool fits_open(const struct next_region *region)
{
    return region->now->open_run != NULL || region->now->open_failover != NULL;
}

static bool fits_parted(const struct next_region *region)
{
    return region->moved.state == MOVED_FENCED && region->moved.streams > 0;
}

static bool fits_waiting(const struct next_region *region)
{
    return fits_parted(region) && has_alarm(region, ALARM_WAITING) &&
           region->verdict == VERDICT_OK &&
           (region->renamed.count > 0 || region->queues.count < region->moved.streams);
}

static bool fits_waiting_reclaim(const struct next_region *region)
{
    return fits_waiting(region) && region->renamed.count > 0;
}

/* A single renamed work queue or interest stream blocks a failback of all streams. */
static bool fits_queue_reclaim(const struct next_region *region)
{
    return fits_parted(region) && region->renamed_queue != NULL && region->now->open_run == NULL;
}

static bool fits_queue_stays(const struct next_region *region)
{
    return fits_parted(region) && region->queues.count >= region->moved.streams;
}

/* Held tail mirrors and set-aside folders outlast a reconcile. Only its run shows one, and only the
 * records show that it read only a part. */
static bool fits_held(const struct next_region *region)
{
    bool is_due = region->held.count + region->set_aside.count > 0 && !region->now->is_reconciled;
    return (is_due || region->unread.count > 0) && next_region_is_up(region);
}

static bool fits_failback(const struct next_region *region)
{
    return region->displaced.count > 0 && region->verdict == VERDICT_OK &&
           next_region_is_up(region->successor);
}

static bool fits_moving_back(const struct next_region *region)
{
    return region->misplaced != NULL;
}

/* Without gates, its servers are started and stopped one by one, which also counts as flapping. */
static bool fits_returning(const struct next_region *region)
{
    return region->has_failed_over && region->servers_up < region->servers &&
           (region->verdict == VERDICT_DEGRADED || region->verdict == VERDICT_FLAPPING) &&
           !region->now->is_reconciled && !region->was_drained;
}

/* ---- what forbids a failover ---- */

static bool fits_partition(const struct next_region *region)
{
    bool is_reported = region->verdict == VERDICT_UNREACHABLE && region->was_apart;
    return (region->verdict == VERDICT_PARTITION || is_reported) &&
           next_region_is_concerned(region);
}

static bool fits_unreachable(const struct next_region *region)
{
    return region->verdict == VERDICT_UNREACHABLE && next_region_is_concerned(region);
}

static bool fits_flapping(const struct next_region *region)
{
    return region->verdict == VERDICT_FLAPPING && next_region_is_concerned(region) &&
           !fits_returning(region);
}

/* True if all its mirrored streams were failed over, so its hold-down timer is irrelevant. */
static bool has_nothing_left(const struct next_region *region)
{
    return region->moved.state == MOVED_AWAY && region->successor != NULL && !region->has_origins;
}

static bool fits_suspect(const struct next_region *region)
{
    return region->verdict == VERDICT_SUSPECT && next_region_is_concerned(region) &&
           !has_nothing_left(region);
}

/* ---- a region that is down ---- */

static bool is_down(const struct next_region *region)
{
    return region->verdict == VERDICT_DOWN && region->has_origins;
}

static bool fits_no_target(const struct next_region *region)
{
    bool is_up = region->target_verdict == VERDICT_OK || region->target_verdict == VERDICT_DEGRADED;
    return is_down(region) && (!is_up || region->is_target_off || region->is_target_weak);
}

static bool fits_rescue(const struct next_region *region)
{
    return is_down(region) && strategy_has_verb(region->now->strategy, VERB_RESCUE) &&
           region->now->has_quorum == TRI_NO && region->now->has_rescue == TRI_YES;
}

static bool fits_down_no_quorum(const struct next_region *region)
{
    return is_down(region) && region->now->has_quorum == TRI_NO;
}

static bool fits_down_no_leader(const struct next_region *region)
{
    return is_down(region) && region->now->has_quorum == TRI_UNKNOWN;
}

/* No run can start without the lock bucket. */
static bool fits_no_lock(const struct next_region *region)
{
    return is_down(region) && region->now->has_lock == TRI_NO;
}

static bool fits_obstacle(const struct next_region *region)
{
    return fits_open(region) && region->now->obstacle.text != NULL;
}

static bool fits_broken(const struct next_region *region)
{
    return region->broken.count > 0;
}

/* Deleting a mirror is safe advice only while its origin works. */
static bool fits_leaderless(const struct next_region *region)
{
    return region->leaderless.count > 0 && region->verdict == VERDICT_OK;
}

/* A new plan would stop at the same mirror as the resume did. */
static bool fits_leaderless_obstacle(const struct next_region *region)
{
    return fits_obstacle(region) && fits_leaderless(region);
}

static bool fits_only_broken(const struct next_region *region)
{
    return is_down(region) && region->is_only_broken;
}

static bool fits_empty_broken(const struct next_region *region)
{
    return fits_only_broken(region) && region->is_broken_empty &&
           strategy_erases_origins(region->now->strategy);
}

static bool fits_cancel(const struct next_region *region)
{
    return region->misplaced_moves.count > 0 && region->now->has_quorum == TRI_YES &&
           region->now->has_lock != TRI_NO;
}

/* A guard stops the fence of a stream whose config is unknown or outdated. */
static bool fits_unconfigured(const struct next_region *region)
{
    return is_down(region) && region->unconfigured > 0;
}

static bool fits_fence(const struct next_region *region)
{
    return is_down(region) && region->fence.window == FENCE_OPEN && !region->is_fenced;
}

static bool fits_unknown_loss(const struct next_region *region)
{
    return is_down(region) && region->loss.unknown - region->loss.partial == region->loss.mirrors &&
           region->now->alarms.counts[ALARM_UNFINISHED] == 0;
}

/* A failover begins with the rescue. Where it needs other advice first, that follows a rescue of its own. */
static bool fits_failover_with_rescue(const struct next_region *region)
{
    return fits_rescue(region) && !fits_no_lock(region) && !fits_open(region) &&
           !fits_only_broken(region) && !fits_unconfigured(region) && !fits_unknown_loss(region);
}

static bool fits_unknown_fence(const struct next_region *region)
{
    return is_down(region) && region->fence.window == FENCE_UNKNOWN && !region->is_fenced;
}

static bool fits_promote(const struct next_region *region)
{
    return is_down(region) && (strategy_is_across_domains(region->now->strategy) ||
                               region->fence.window != FENCE_NOT_NEEDED);
}

/* A region that took over streams is down, and those streams have no mirror to fail over to. */
static bool fits_served(const struct next_region *region)
{
    return region->verdict == VERDICT_DOWN && region->serves > 0;
}

/* The failover is done, and clients have to move to the new region. */
static bool fits_away(const struct next_region *region)
{
    return (region->verdict == VERDICT_DOWN && region->moved.state == MOVED_AWAY &&
            region->successor != NULL) ||
           (region->verdict == VERDICT_SUSPECT && has_nothing_left(region));
}

/* ---- the quorum after a failover ---- */

static bool needs_rescue(const struct next_region *region)
{
    const struct situation *now = region->now;
    return now->has_quorum == TRI_NO && now->has_rescue == TRI_YES && region->has_failed_over &&
           strategy_has_verb(now->strategy, VERB_RESCUE) && next_region_is_up(region->successor);
}

static bool fits_empty_logs(const struct next_region *region)
{
    return needs_rescue(region) && region->has_only_empty_logs;
}

static bool fits_rescue_again(const struct next_region *region)
{
    return needs_rescue(region) && fits_away(region);
}

static bool fits_rescue_ending(const struct next_region *region)
{
    return region->now->rescue.is_alarm && text_equal(region->now->rescue.region, region->name);
}

static bool fits_reclaim(const struct next_region *region)
{
    return fits_away(region) && region->renamed.count + region->buckets.count > 0 &&
           next_region_is_up(region->successor) && region->now->has_quorum == TRI_YES &&
           region->now->has_lock != TRI_NO;
}

static bool fits_retired(const struct next_region *region)
{
    return region->verdict == VERDICT_RETIRED;
}

/* ---- DNS ---- */

static bool can_flip_home(const struct situation *now)
{
    return next_region_is_up(now->dns_home) && now->flip_blocker == NULL &&
           !endpoint_is_failing(&now->home_endpoint);
}

/* DNS points to a region that does not accept writes, and can be flipped to the one that does. */
static bool fits_flip(const struct next_region *region)
{
    return region->dns_names > 0 && can_flip_home(region->now);
}

/* The same, but the endpoint there fails. */
static bool fits_failing_home(const struct next_region *region)
{
    const struct situation *now = region->now;
    return (region->dns_names > 0 || (now->dns_foreign != NULL && region == now->dns_home)) &&
           next_region_is_up(now->dns_home) && now->flip_blocker == NULL &&
           endpoint_is_failing(&now->home_endpoint);
}

static bool fits_failing_home_unserved(const struct next_region *region)
{
    return fits_failing_home(region) &&
           (region->now->has_no_writes || region->verdict == VERDICT_DOWN ||
            text_equal(region->now->flip.failing, region->name));
}

static bool fits_blocked_of_dead(const struct next_region *region)
{
    return region->verdict == VERDICT_DOWN && region->dns_names > 0 &&
           next_region_is_up(region->now->dns_home) && region->now->flip_blocker != NULL;
}

static bool fits_flip_of_dead(const struct next_region *region)
{
    return (region->verdict == VERDICT_DOWN || region->verdict == VERDICT_RETIRED) &&
           fits_flip(region);
}

/*
 * A failover has left streams without a mirror down. They come before the few that it left out, whose
 * obstacle may last. What all the streams need comes first: the quorum, the lock and DNS.
 */
static bool fits_unmirrored(const struct next_region *region)
{
    const struct situation *now = region->now;
    return region->unmirrored > 0 && region->remaining.count <= region->displaced.count &&
           next_region_is_up(region->successor) && now->has_quorum == TRI_YES &&
           now->has_lock != TRI_NO && !now->rescue.is_alarm && !fits_flip_of_dead(region);
}

static bool fits_flip_of_no_writes(const struct next_region *region)
{
    return region->now->has_no_writes && fits_flip(region);
}

/* The provider's health checks took clients away from the region that accepts writes. */
static bool fits_diverted(const struct next_region *region)
{
    return region->now->dns_diverted != NULL && region == region->now->dns_home &&
           next_region_is_up(region);
}

static bool fits_unpinned(const struct next_region *region)
{
    return region->now->dns_unpinned != NULL && region == region->now->dns_home &&
           can_flip_home(region->now);
}

/* The NATS servers of the clients' region respond, its endpoint fails, and the other one's works. */
static bool fits_endpoint(const struct next_region *region)
{
    const struct flip_view *flip = &region->now->flip;
    return text_equal(flip->failing, region->name) && flip->helps == TRI_YES &&
           region->verdict == VERDICT_DEGRADED;
}

/* The clients are served in the standby, so they return only to an endpoint that stays healthy. */
static bool fits_home_clearing(const struct next_region *region)
{
    return fits_flip(region) && region->now->is_home_clearing;
}

/* A DNS record points to an address that belongs to no region. */
static bool fits_foreign(const struct next_region *region)
{
    return region->now->dns_foreign != NULL && can_flip_home(region->now);
}

static bool fits_blocked_foreign(const struct next_region *region)
{
    const struct situation *now = region->now;
    return now->dns_foreign != NULL && next_region_is_up(now->dns_home) &&
           now->flip_blocker != NULL;
}

/* Resolvers still cache the old DNS answer, which will expire by itself. */
static bool fits_spreading(const struct next_region *region)
{
    return region->now->dns_left_ns > 0;
}

static bool fits_nowhere(const struct next_region *region)
{
    return region->now->dns_empty != NULL;
}

/* ---- the regions are up ---- */

static bool fits_no_quorum(const struct next_region *region)
{
    return region->now->has_quorum == TRI_NO;
}

static bool fits_disabled(const struct next_region *region)
{
    return region->disabled > 0;
}

static bool fits_relieve(const struct next_region *region)
{
    return ways_choose(region, WAY_RELIEVE) && region->now->has_lock != TRI_NO;
}

static bool fits_urgent_relieve(const struct next_region *region)
{
    return fits_relieve(region) && region->now->ways.severity == SEV_CRIT;
}

/* With a majority of servers, a repair comes first, and its advice only offers the evacuation. */
static bool fits_evacuate(const struct next_region *region)
{
    return ways_choose(region, WAY_EVACUATE) && 2 * region->servers_up <= region->servers &&
           region->now->ways.severity == SEV_CRIT;
}

static bool fits_problem(const struct next_region *region)
{
    return region->now->problem.kind != NULL;
}

/* Where a move may help, the rule for NO WRITES knows the way out. */
static bool fits_critical_problem(const struct next_region *region)
{
    const struct situation *now = region->now;
    return fits_problem(region) && now->problem.severity == SEV_CRIT &&
           (now->problem.moving_helps == TRI_NO || now->alarms.counts[ALARM_NO_WRITES] == 0);
}

/* Mirrors and verdicts suffer from it too, and must not be blamed. */
static bool fits_service_problem(const struct next_region *region)
{
    return fits_problem(region) && (region->now->problem.harms & HARMS_SERVICE) != 0;
}

static void next_text_problem(const struct next_region *region, struct next_view *out)
{
    const struct problem *problem = &region->now->problem;
    if (problem->remedy[0] != '\0') {
        SAY(out, problem->remedy);
    } else {
        SAY(out, "find the cause: ", problem->text);
    }
    COST(out, problem->cause);
    if (problem->severity == SEV_CRIT && next_offer_evacuation(region->now, out)) {
        return;
    }
    if ((problem->harms & HARMS_SERVICE) != 0 && problem->moving_helps != TRI_UNKNOWN) {
        COST(out, problem->cause[0] != '\0' ? "; " : "", "moving to the standby ",
             problem->moving_helps == TRI_YES ? "would help" : "will not help");
    }
}

static bool fits_no_writes(const struct next_region *region)
{
    return has_alarm(region, ALARM_NO_WRITES);
}

static bool fits_jobs_taken(const struct next_region *region)
{
    return has_alarm(region, ALARM_JOBS_TAKEN) && next_region_is_up(region);
}

static bool fits_wrong_reads(const struct next_region *region)
{
    return has_alarm(region, ALARM_WRONG_READS);
}

static bool fits_keeper(const struct next_region *region)
{
    /* Advise a restart only if all servers are up. Otherwise it could cost a stream its quorum. */
    return region->keeper != NULL && region->servers_up == region->servers &&
           (region->verdict == VERDICT_OK || region->verdict == VERDICT_DEGRADED);
}

static bool is_link_broken(const struct next_region *region)
{
    return region->target_link == LINK_DOWN || region->target_link == LINK_DEGRADED ||
           region->is_way_quiet;
}

static bool fits_link(const struct next_region *region)
{
    return region->stalled > 0 && is_link_broken(region);
}

/* A mirror cannot reach an origin whose only server is dead, however often it is nudged. */
static bool fits_missing_server(const struct next_region *region)
{
    return region->verdict == VERDICT_DEGRADED && region->servers_up < region->servers &&
           region->has_origins && !region->is_starting &&
           (region->asleep + region->stalled > 0 || region->now->sick != NULL);
}

static bool fits_asleep(const struct next_region *region)
{
    return region->asleep > 0 && !region->is_way_quiet;
}

static bool fits_orphaned(const struct next_region *region)
{
    return region->now->orphaned != NULL;
}

static bool fits_stranded(const struct next_region *region)
{
    return text_equal(region->now->stranded.region, region->name) && next_region_is_up(region);
}

static bool fits_sick(const struct next_region *region)
{
    return region->now->sick != NULL;
}

static bool fits_stalled(const struct next_region *region)
{
    return region->stalled > 0;
}

/* A mirror's origin was never seen, so the loss of promoting it is unknown. */
static bool fits_unreported(const struct next_region *region)
{
    return region->unreported > 0;
}

static bool fits_late(const struct next_region *region)
{
    return region->late > 0;
}

/* False if verdict.accept names the problem. It reads the whole list, so test the state first. */
static bool is_listed(const struct next_region *region, const struct problem_kind *kind)
{
    struct problem_list list;
    if (region->now->model == NULL) {
        return true;
    }
    view_problems(region->now->model, &list);
    return problems_find(&list, kind) != NULL;
}

/* A stream that nothing in the standby copies. */
static bool fits_bare(const struct next_region *region)
{
    return region->role == ROLE_PRIMARY && region->now->coverage.bare > 0 &&
           is_listed(region, &problem_no_mirror);
}

static bool fits_tailless(const struct next_region *region)
{
    return region->tailless.count > 0;
}

static bool fits_misplaced(const struct next_region *region)
{
    return has_alarm(region, ALARM_MISPLACED);
}

static bool fits_harm(const struct next_region *region)
{
    return region->now->alarms.all > 0 && alarm_is_of_return(region->now->alarms.worst) &&
           text_equal(region->now->alarms.first[region->now->alarms.worst].region, region->name);
}

static bool fits_unplanned(const struct next_region *region)
{
    return has_alarm(region, ALARM_MOVED);
}

static bool fits_unprotected(const struct next_region *region)
{
    return has_alarm(region, ALARM_UNPROTECTED);
}

/* The region is healthy again, and only the clear time has to elapse. */
static bool fits_clearing(const struct next_region *region)
{
    return region->verdict == VERDICT_DEGRADED && region->clear_left_ns >= 0;
}

/* The region's servers are still starting, one by one. */
static bool fits_starting(const struct next_region *region)
{
    return region->is_starting;
}

static bool fits_trouble(const struct next_region *region)
{
    return region->verdict != VERDICT_OK && region->verdict != VERDICT_UNKNOWN &&
           region->verdict != VERDICT_BLIND;
}

/* A new process may not know the missing server, so its region can still look OK. */
static bool fits_silent_peers(const struct next_region *region)
{
    return region->now->silent_peers > 0;
}

static bool fits_login(const struct next_region *region)
{
    return region->login_fault != NULL;
}

/* A credentials file, variable or context is missing, so waiting will not help. */
static bool fits_no_login(const struct next_region *region)
{
    return login_unreadable_cause(region->conn_fault) != NULL;
}

static bool fits_unjudged(const struct next_region *region)
{
    bool is_leader_missing = region->now->has_jetstream && region->now->has_quorum == TRI_UNKNOWN;
    return region->verdict == VERDICT_UNKNOWN || region->verdict == VERDICT_BLIND ||
           is_leader_missing;
}

static bool fits_state_trouble(const struct next_region *region)
{
    return region->now->model != NULL && view_state_trouble(region->now->model) != NULL &&
           is_listed(region, &problem_observer);
}

static bool fits_dead_observer(const struct next_region *region)
{
    return region->now->dead_observer != NULL && is_listed(region, &problem_observer);
}

static bool fits_dead_watcher(const struct next_region *region)
{
    char warning[WATCHER_WARNING_BYTES];
    return region->now->model != NULL && view_watcher_warning(region->now->model, warning) &&
           is_listed(region, &problem_watchers);
}

static bool fits_paused(const struct next_region *region)
{
    return region->paused > 0;
}

static bool fits_not_ready(const struct next_region *region)
{
    return region->now->check.is_stop || region->now->check.is_overdue;
}

static bool fits_refused_messages(const struct next_region *region)
{
    const char *first = NULL;
    return region == region->now->regions && region->now->model != NULL &&
           unrecovered_count_refusing(region->now->model, &first) > 0;
}

static bool fits_congested(const struct next_region *region)
{
    return text_equal(region->now->congested.from, region->name);
}

static bool fits_move(const struct next_region *region)
{
    return region->role == ROLE_PRIMARY && strategy_has_verb(region->now->strategy, VERB_LEADER) &&
           region->now->leader_region != NULL &&
           strcmp(region->now->leader_region, region->name) == 0 &&
           region->now->survives_primary == TRI_YES;
}

static bool fits_healthy(const struct next_region *)
{
    return true;
}

static const struct rule rules[] = {
    {NEXT_WAIT, SEV_UNKNOWN, fits_refilling, next_text_refilling, OF_DEPLOYMENT},
    {NEXT_RECONNECT, SEV_UNKNOWN, fits_blind_by_login, next_text_login, 0},
    {NEXT_RECONNECT, SEV_UNKNOWN, fits_blind, next_text_blind, OF_DEPLOYMENT},
    {NEXT_FENCE, SEV_CRIT, fits_two_writers, next_text_two_writers, 0},
    {NEXT_RESTART, SEV_CRIT, fits_stuck, next_text_keeper, 0},
    {NEXT_FENCE, SEV_CRIT, fits_split_domain, next_text_fence_returned, 0},
    {NEXT_FENCE, SEV_CRIT, fits_split, next_text_split, NEVER_DEFERRED},
    {NEXT_UNFENCE, SEV_CRIT, fits_in_snapshot, next_text_in_snapshot, 0},
    {NEXT_WATCH, SEV_CRIT, fits_leaderless_obstacle, next_text_leaderless, 0},
    {NEXT_FINISH, SEV_CRIT, fits_unfinished, next_text_unfinished, 0},
    {NEXT_RESCUE, SEV_CRIT, fits_empty_logs, next_text_empty_logs, 0},
    {NEXT_WAIT, SEV_CRIT, fits_stale, next_text_stale, 0},
    {NEXT_WAIT, SEV_CRIT, fits_back, next_text_back, CAUSED_BY_RUNS},
    {NEXT_WATCH, SEV_CRIT, fits_unserved_no_lock, next_text_no_lock, 0},
    {NEXT_UNFENCE, SEV_CRIT, fits_unserved, next_text_unserved, 0},
    {NEXT_REPAIR_LINK, SEV_CRIT, fits_partition, next_text_partition, 0},
    {NEXT_RECONNECT, SEV_CRIT, fits_unreachable, next_text_unreachable, 0},
    {NEXT_WAIT, SEV_WARN, fits_flapping, next_text_flapping, 0},
    {NEXT_WAIT, SEV_WARN, fits_suspect, next_text_suspect, 0},
    {NEXT_WATCH, SEV_CRIT, fits_no_target, next_text_no_target, 0},
    {NEXT_RESCUE, SEV_CRIT, fits_failover_with_rescue, next_text_failover_with_rescue, 0},
    {NEXT_RESCUE, SEV_CRIT, fits_rescue, next_text_rescue, 0},
    {NEXT_WATCH, SEV_CRIT, fits_down_no_quorum, next_text_no_quorum, 0},
    {NEXT_WAIT, SEV_CRIT, fits_down_no_leader, next_text_no_leader, 0},
    {NEXT_WATCH, SEV_CRIT, fits_no_lock, next_text_no_lock, 0},
    {NEXT_WATCH, SEV_CRIT, fits_obstacle, next_text_obstacle, OF_DEPLOYMENT},
    {NEXT_PROMOTE, SEV_CRIT, fits_open, next_text_open, OF_DEPLOYMENT},
    {NEXT_WATCH, SEV_CRIT, fits_unmirrored, next_text_unmirrored, CAUSED_BY_RUNS},
    {NEXT_WATCH, SEV_CRIT, fits_empty_broken, next_text_empty_broken, CAUSED_BY_RUNS},
    {NEXT_WATCH, SEV_CRIT, fits_only_broken, next_text_broken, 0},
    {NEXT_WATCH, SEV_CRIT, fits_unconfigured, next_text_unconfigured, 0},
    {NEXT_FENCE, SEV_CRIT, fits_fence, next_text_fence, 0},
    {NEXT_WATCH, SEV_CRIT, fits_unknown_loss, next_text_unknown_loss, 0},
    {NEXT_WATCH, SEV_CRIT, fits_unknown_fence, next_text_unknown_fence, 0},
    {NEXT_PROMOTE, SEV_CRIT, fits_promote, next_text_promote, 0},
    {NEXT_PROMOTE, SEV_CRIT, fits_cancel, next_text_cancel, 0},
    {NEXT_WATCH, SEV_CRIT, fits_misplaced, next_text_misplaced, CAUSED_BY_RUNS},
    {NEXT_WATCH, SEV_CRIT, fits_served, next_text_served, 0},
    {NEXT_RESCUE, SEV_CRIT, fits_rescue_again, next_text_rescue_again, 0},
    {NEXT_FLIP, SEV_CRIT, fits_flip_of_dead, next_text_flip, 0},
    {NEXT_WATCH, SEV_CRIT, fits_rescue_ending, next_text_rescue_ending, 0},
    {NEXT_WATCH, SEV_CRIT, fits_blocked_of_dead, next_text_flip_blocked, CAUSED_BY_RUNS},
    {NEXT_WATCH, SEV_CRIT, fits_nowhere, next_text_nowhere, OF_DEPLOYMENT},
    {NEXT_WATCH, SEV_CRIT, fits_no_quorum, next_text_no_quorum, OF_DEPLOYMENT},
    {NEXT_RESTART, SEV_CRIT, fits_disabled, next_text_disabled, 0},
    {NEXT_RELIEVE, SEV_CRIT, fits_urgent_relieve, next_text_relieve, 0},
    {NEXT_EVACUATE, SEV_CRIT, fits_evacuate, next_text_evacuate, 0},
    {NEXT_WATCH, SEV_CRIT, fits_critical_problem, next_text_problem,
     OF_DEPLOYMENT | CAUSED_BY_RUNS},
    {NEXT_WATCH, SEV_CRIT, fits_no_writes, next_text_no_writes, CAUSED_BY_RUNS},
    {NEXT_WATCH, SEV_CRIT, fits_diverted, next_text_diverted, CAUSED_BY_RUNS},
    {NEXT_FLIP, SEV_CRIT, fits_flip_of_no_writes, next_text_flip, 0},
    {NEXT_FLIP, SEV_CRIT, fits_endpoint, next_text_endpoint, 0},
    {NEXT_WATCH, SEV_CRIT, fits_failing_home_unserved, next_text_failing_home, CAUSED_BY_RUNS},
    {NEXT_WATCH, SEV_CRIT, fits_jobs_taken, next_text_jobs_taken, CAUSED_BY_RUNS},
    {NEXT_FLIP, SEV_WARN, fits_unpinned, next_text_unpinned, 0},
    {NEXT_WATCH, SEV_WARN, fits_blocked_foreign, next_text_flip_blocked,
     OF_DEPLOYMENT | CAUSED_BY_RUNS},
    {NEXT_FLIP, SEV_WARN, fits_foreign, next_text_foreign, OF_DEPLOYMENT},
    {NEXT_RECLAIM, SEV_WARN, fits_reclaim, next_text_reclaim, 0},
    {NEXT_WATCH, SEV_WARN, fits_moving_back, next_text_moving_back, 0},
    {NEXT_WATCH, SEV_WARN, fits_returning, next_text_returning, 0},
    {NEXT_WAIT, SEV_INFO, fits_spreading, next_text_spreading, OF_DEPLOYMENT},
    {NEXT_WATCH, SEV_WARN, fits_away, next_text_away, CAUSED_BY_RUNS},
    {NEXT_WATCH, SEV_WARN, fits_retired, next_text_retired, CAUSED_BY_RUNS},
    {NEXT_RESTART, SEV_WARN, fits_keeper, next_text_keeper, 0},
    {NEXT_RELIEVE, SEV_WARN, fits_relieve, next_text_relieve, 0},
    {NEXT_WATCH, SEV_WARN, fits_service_problem, next_text_problem, OF_DEPLOYMENT | CAUSED_BY_RUNS},
    {NEXT_WATCH, SEV_WARN, fits_broken, next_text_broken, 0},
    {NEXT_REPAIR_LINK, SEV_WARN, fits_link, next_text_link, 0},
    {NEXT_RECLAIM, SEV_WARN, fits_waiting_reclaim, next_text_waiting, 0},
    {NEXT_FAILBACK, SEV_WARN, fits_waiting, next_text_waiting, 0},
    {NEXT_WATCH, SEV_WARN, fits_missing_server, next_text_trouble, 0},
    {NEXT_WATCH, SEV_WARN, fits_stranded, next_text_stranded, CAUSED_BY_RUNS},
    {NEXT_WATCH, SEV_WARN, fits_wrong_reads, next_text_wrong_reads, CAUSED_BY_RUNS},
    {NEXT_WATCH, SEV_WARN, fits_orphaned, next_text_orphaned, OF_DEPLOYMENT | CAUSED_BY_RUNS},
    {NEXT_NUDGE, SEV_WARN, fits_asleep, next_text_asleep, 0},
    {NEXT_WATCH, SEV_WARN, fits_sick, next_text_sick, OF_DEPLOYMENT | CAUSED_BY_RUNS},
    {NEXT_WATCH, SEV_WARN, fits_stalled, next_text_stalled, CAUSED_BY_RUNS},
    {NEXT_RECONNECT, SEV_UNKNOWN, fits_login, next_text_login, 0},
    {NEXT_RECONNECT, SEV_UNKNOWN, fits_no_login, next_text_no_login, 0},
    {NEXT_WATCH, SEV_WARN, fits_failing_home, next_text_failing_home, CAUSED_BY_RUNS},
    {NEXT_WAIT, SEV_WARN, fits_home_clearing, next_text_home_clearing, 0},
    {NEXT_FLIP, SEV_WARN, fits_flip, next_text_flip, 0},
    {NEXT_WAIT, SEV_WARN, fits_clearing, next_text_clearing, 0},
    {NEXT_RECLAIM, SEV_WARN, fits_queue_reclaim, next_text_queue_reclaim, 0},
    {NEXT_RECONCILE, SEV_WARN, fits_held, next_text_held, 0},
    {NEXT_WATCH, SEV_WARN, fits_queue_stays, next_text_queue_stays, 0},
    {NEXT_RECONCILE, SEV_WARN, fits_fenced_accident, next_text_demote_loser, 0},
    {NEXT_RECONCILE, SEV_WARN, fits_parted, next_text_parted, 0},
    {NEXT_FAILBACK, SEV_WARN, fits_failback, next_text_failback, 0},
    {NEXT_WATCH, SEV_WARN, fits_harm, next_text_harm, 0},
    {NEXT_WAIT, SEV_WARN, fits_starting, next_text_starting, 0},
    {NEXT_WATCH, SEV_WARN, fits_trouble, next_text_trouble, 0},
    {NEXT_WATCH, SEV_WARN, fits_congested, next_text_congested, CAUSED_BY_RUNS},
    {NEXT_WATCH, SEV_WARN, fits_unplanned, next_text_unplanned, 0},
    {NEXT_WATCH, SEV_WARN, fits_unprotected, next_text_unprotected, CAUSED_BY_RUNS},
    {NEXT_WATCH, SEV_WARN, fits_leaderless, next_text_leaderless, CAUSED_BY_RUNS},
    {NEXT_WATCH, SEV_WARN, fits_unreported, next_text_unreported, 0},
    {NEXT_WATCH, SEV_WARN, fits_late, next_text_late, 0},
    {NEXT_WATCH, SEV_WARN, fits_bare, next_text_bare, CAUSED_BY_RUNS},
    {NEXT_WATCH, SEV_WARN, fits_silent_peers, next_text_silent_peers, OF_DEPLOYMENT},
    {NEXT_WAIT, SEV_UNKNOWN, fits_unjudged, next_text_unjudged, 0},
    {NEXT_WATCH, SEV_WARN, fits_state_trouble, next_text_state_trouble, OF_DEPLOYMENT},
    {NEXT_WATCH, SEV_WARN, fits_dead_observer, next_text_dead_observer, OF_DEPLOYMENT},
    {NEXT_WATCH, SEV_WARN, fits_dead_watcher, next_text_dead_watcher, OF_DEPLOYMENT},
    {NEXT_WATCH, SEV_WARN, fits_paused, next_text_paused, CAUSED_BY_RUNS},
    {NEXT_WATCH, SEV_WARN, fits_tailless, next_text_tailless, CAUSED_BY_RUNS},
    {NEXT_WATCH, SEV_WARN, fits_not_ready, next_text_not_ready, OF_DEPLOYMENT | CAUSED_BY_RUNS},
    {NEXT_WATCH, SEV_WARN, fits_problem, next_text_problem, OF_DEPLOYMENT | CAUSED_BY_RUNS},
    {NEXT_NOTHING, SEV_INFO, fits_refused_messages, next_text_refused_messages,
     OF_DEPLOYMENT | CAUSED_BY_RUNS},
    {NEXT_MOVE_LEADER, SEV_INFO, fits_move, next_text_move, 0},
    {NEXT_NOTHING, SEV_OK, fits_healthy, next_text_healthy, OF_DEPLOYMENT},
};

static bool starts_run(enum next_kind kind)
{
    switch (kind) {
    case NEXT_FENCE:
    case NEXT_RESCUE:
    case NEXT_PROMOTE:
    case NEXT_MOVE_LEADER:
    case NEXT_NUDGE:
    case NEXT_UNFENCE:
    case NEXT_RECONCILE:
    case NEXT_FLIP:
    case NEXT_RECLAIM:
    case NEXT_FAILBACK:
    case NEXT_FINISH:
    case NEXT_RELIEVE:
    case NEXT_EVACUATE:
        return true;
    case NEXT_NOTHING:
    case NEXT_WATCH:
    case NEXT_WAIT:
    case NEXT_RECONNECT:
    case NEXT_RESTART:
    case NEXT_REPAIR_LINK:
        break;
    }
    return false;
}

/* Does "wait" replace the rule's advice during a run? */
static bool is_deferred_by_run(const struct rule *rule, const struct situation *now)
{
    if ((rule->traits & NEVER_DEFERRED) != 0) {
        return false;
    }
    return (starts_run(rule->kind) && !now->is_acting_briefly) ||
           (rule->traits & CAUSED_BY_RUNS) != 0;
}

/* The default verb for a step of this kind. The rule's text function may override it. */
static const char *verb_of(const struct rule *rule)
{
    bool is_verb =
        rule->kind == NEXT_FENCE || rule->kind == NEXT_RESCUE || rule->kind == NEXT_UNFENCE ||
        rule->kind == NEXT_RECONCILE || rule->kind == NEXT_FLIP || rule->kind == NEXT_RECLAIM ||
        rule->kind == NEXT_FAILBACK || rule->kind == NEXT_RELIEVE || rule->kind == NEXT_EVACUATE;
    return is_verb ? name_of(&names_next_kind, rule->kind) : NULL;
}

/* What is wrong, for the rules that can apply while every region is OK. */
static const char *concern_of(const struct rule *rule)
{
    static const struct {
        bool (*fits)(const struct next_region *region);
        const char *text;
    } concerns[] = {
        {fits_two_writers, "a stream has two writers"},
        {fits_stuck, "a server still has old subjects"},
        {fits_keeper, "a server still has old subjects"},
        {fits_in_snapshot, "a fenced stream has no mirror"},
        {fits_unfinished, "a move is unfinished"},
        {fits_open, "a run has stopped"},
        {fits_obstacle, "a run has stopped"},
        {fits_no_lock, "the lock's bucket is missing"},
        {fits_cancel, "a stream is being moved"},
        {fits_disabled, "JetStream is disabled on a server"},
        {fits_no_writes, "a stream accepts no writes"},
        {fits_jobs_taken, "a mirror has taken jobs of a work queue"},
        {fits_wrong_reads, "clients read a deleted stream"},
        {fits_diverted, "a DNS health check fails"},
        {fits_unpinned, "a DNS health check fails"},
        {fits_flip, "DNS points to the wrong region"},
        {fits_home_clearing, "DNS points to the standby"},
        {fits_spreading, "resolvers still have the old DNS answer"},
        {fits_broken, "a mirror has no quorum"},
        {fits_leaderless, "a mirror has no leader"},
        {fits_leaderless_obstacle, "a mirror has no leader"},
        {fits_missing_server, "a server is missing"},
        {fits_stranded, "a stream was left in the standby"},
        {fits_orphaned, "a mirror's origin was deleted"},
        {fits_asleep, "a mirror is in back-off"},
        {fits_sick, "a failover could not use a mirror"},
        {fits_stalled, "a mirror is stalled"},
        {fits_unreported, "a mirror's lag is unknown"},
        {fits_late, "a mirror's lag is over the limit"},
        {fits_held, "messages await a reconcile"},
        {fits_fenced_accident, "a mirror was promoted by accident"},
        {fits_silent_peers, "a server does not follow the meta leader"},
        {fits_paused, "automation is still paused"},
        {fits_tailless, "a stream has no tail mirror"},
    };
    for (size_t i = 0; i < ARRAY_COUNT(concerns); i++) {
        if (concerns[i].fits == rule->fits) {
            return concerns[i].text;
        }
    }
    return NULL;
}

static void apply_rule(const struct rule *rule, const struct situation *now,
                       const struct next_region *region, struct next_view *out)
{
    if (now->acting[0] != '\0' && is_deferred_by_run(rule, now)) {
        out->kind = NEXT_WAIT;
        out->severity = now->overdue_verb != NULL ? rule->severity : SEV_INFO;
        next_text_acting(now, out);
        return;
    }
    out->kind = rule->kind;
    out->severity = rule->severity;
    out->verb = verb_of(rule);
    out->region = (rule->traits & OF_DEPLOYMENT) != 0 ? NULL : region->name;
    rule->describe(region, out);
    /* Without --from, a failover starts from the region that is the primary now. */
    if (region->verdict == VERDICT_DOWN && region->role == ROLE_STANDBY && out->region != NULL &&
        text_equal(out->verb != NULL ? out->verb : out->plan, "failover")) {
        out->has_from = true;
    }
}

void next_step(struct situation *now, struct next_view *out)
{
    memset(out, 0, sizeof(*out));
    out->severity = SEV_UNKNOWN;
    out->kind = NEXT_WAIT;
    out->left_ns = -1;
    if (now->region_count == 0) {
        text_copy(out->text, sizeof(out->text), "wait: no region is known yet");
        return;
    }
    for (uint32_t i = 0; i < now->region_count; i++) {
        now->regions[i].now = now;
    }
    for (size_t r = 0; r < ARRAY_COUNT(rules); r++) {
        const struct rule *rule = &rules[r];
        for (uint32_t i = 0; i < now->region_count; i++) {
            const struct next_region *region = &now->regions[i];
            if (rule->fits(region)) {
                apply_rule(rule, now, region, out);
                now->concern = concern_of(rule);
                return;
            }
        }
    }
}

/*
 * advice_text_moved.c - advice for a region whose streams were failed over.
 *
 * Rules: as in advice_text.c. docs/on-call/runbook.md has the full procedure.
 */
#include "advice_text.h"
#include "core/health/judge.h"
#include "core/util/line.h"
#include "core/util/shell_word.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/pair_notes.h"
#include "farshore/core/formats/plan_names.h"
#include "farshore/core/util/wide.h"

static void cost_split_brain_writes(struct next_view *out, const struct moved_view *moved)
{
    if (moved->strays > 0) {
        COST(out, "; split-brain writes so far: ", moved->tail < 0 ? "at most " : "");
        line_count(out->cost, sizeof(out->cost), moved->strays);
    }
}

void next_text_split(const struct next_region *region, struct next_view *out)
{
    bool has_name = region->moved.server != NULL && region->moved.server[0] != '\0';
    SAY(out, "fence ", region->name, " again: SPLIT BRAIN, ",
        has_name ? region->moved.server : "a server", " still has subjects that were failed over");
    bool has_run = region->fence_run != NULL && shell_word_is_plain(region->fence_run);
    COST(out, "keep clients away; the fence watchdog, `farshore keep ",
         has_run ? region->fence_run : "RUN", "`, repeats the fence until every server has it");
    cost_split_brain_writes(out, &region->moved);
}

void next_text_back(const struct next_region *region, struct next_view *out)
{
    out->is_returning = true;
    if (region->is_gated && region->moved.state == MOVED_UNREPORTED) {
        out->severity = SEV_WARN;
        SAY(out,
            region->servers_up < region->servers ? "start the other servers of "
                                                 : "wait for the servers of ",
            region->name, ": not all have confirmed that the old streams are set aside");
        COST(out, "their gates do that before a client can connect");
        return;
    }
    SAY(out, "keep clients away from ", region->name,
        region->servers_up < region->servers ? ", and finish its return" : "");
    if (region->moved.streams == 0 && region->moved.displaced > 0) {
        SAY(out, ": the region is back, but not every server has erased the deleted streams");
        COST(out, "until then reads there may return old data, and writes may be lost");
        return;
    }
    if (region->now->is_account_only) {
        SAY(out, ": the region is back, but not every stream shows the fence yet");
    } else {
        SAY(out, ": the region is back, and ");
        line_count(out->text, sizeof(out->text), region->moved.fenced);
        SAY(out, " of ");
        line_count(out->text, sizeof(out->text), region->servers);
        SAY(out, " servers show the fence");
    }
    COST(out, "writes accepted there now do not reach the promoted streams");
    cost_split_brain_writes(out, &region->moved);
}

void next_text_served(const struct next_region *region, struct next_view *out)
{
    SAY(out, "repair ", region->name, ": the region is DOWN, and has the only copy of ",
        region->served);
    if (region->serves > 1) {
        SAY(out, " and ");
        line_count(out->text, sizeof(out->text), (int64_t)region->serves - 1);
        SAY(out, " more");
    }
    COST(out, "writes are failing; messages written since the failover exist only in that region");
}

void next_text_away(const struct next_region *region, struct next_view *out)
{
    const struct situation *now = region->now;
    char clock[DURATION_TEXT_BYTES];
    char since[24] = "";
    out->plan = "return";
    if (region->successor_at_ns > 0) {
        time_print_clock(clock, region->successor_at_ns);
        clock[sizeof("13:05") - 1] = '\0';
        line_add(since, sizeof(since), " since ");
        line_add(since, sizeof(since), clock);
        line_add(since, sizeof(since), "Z");
    }
    if (now->service.left_behind > 0) {
        SAY(out, "repair ", region->name, " (still down: ", now->service.names,
            "); `farshore plan return` shows how to start its servers");
        COST(out, region->successor->name, " serves the other streams", since,
             now->has_dns ? "" : ": point clients and DNS there");
    } else if (now->are_users_home && now->dns_home == region->successor) {
        SAY(out, "repair ", region->name,
            "; `farshore plan return` shows how to start its servers");
        COST(out, region->successor->name, " serves the streams", since, ", and DNS points there");
    } else {
        SAY(out, now->has_dns ? "point clients to " : "point clients and DNS to ",
            region->successor->name, "; `farshore plan return` shows how to start ", region->name);
        COST(out, region->successor->name, " serves the streams", since, "; repair ", region->name,
             " next");
    }
    if (now->orphaned_region == region &&
        life_next(now->strategy, VERB_PROMOTE, LIFE_ORPHANED) == NULL) {
        SAY(out, "; to create ");
        next_say_names(out, now->orphaned, 1);
        SAY(out, " again, first delete its mirror and its subject in " PAIR_NOTES);
    }
    COST(out, region->successor->serves > 0 ? "; until then there is no standby" : "",
         ADVICE_STOP_FROZEN);
}

void next_text_moving_back(const struct next_region *region, struct next_view *out)
{
    out->plan = "return";
    SAY(out, "cancel the move of ", region->misplaced, " back to ", region->name,
        " (`farshore plan return` shows how): its placement names that region again");
    COST(out, "otherwise the stream moves back by itself as soon as ", region->name, " returns");
}

void next_text_returning(const struct next_region *region, struct next_view *out)
{
    out->is_returning = true;
    SAY(out, "finish the return of ", region->name, ": ");
    line_count(out->text, sizeof(out->text), region->servers_up);
    SAY(out, " of ");
    line_count(out->text, sizeof(out->text), region->servers);
    SAY(out, " servers are up");
    COST(out, "`farshore plan return` shows the progress; reconcile once all servers are up");
}

void next_text_starting(const struct next_region *region, struct next_view *out)
{
    SAY(out, "wait: ", region->name,
        " is coming back: ", region->reason != NULL ? region->reason : "");
}

void next_text_acting(const struct situation *now, struct next_view *out)
{
    if (now->overdue_verb == NULL) {
        SAY(out, "wait: a run is in progress, ", now->acting);
        return;
    }
    out->left_ns = now->overdue_left_ns;
    SAY(out, "wait ");
    line_count(out->text, sizeof(out->text), (out->left_ns + NS_PER_S - 1) / NS_PER_S);
    SAY(out, "s: the ", now->overdue_verb,
        " has stopped reporting, and no run can start until its lock expires");
    COST(out, "its process may have been killed; streams that it fenced accept no writes");
}

static void advise_resume(const struct situation *now, const char *run, struct next_view *out)
{
    const struct run_view *stopped = &now->stopped;
    out->run = run;
    out->verb = NULL;
    if (stopped->except == NULL) {
        SAY(out, stopped->is_lasting ? "remove the cause, and then " : "",
            "resume the stopped run");
        return;
    }
    const char *to = stopped->to;
    out->verb = stopped->verb;
    out->except = stopped->except;
    out->region = stopped->from;
    out->has_from = true;
    run_switch_route(stopped->verb, &out->region, &to);
    SAY(out, "plan the rest of the ", stopped->verb, " without ",
        strlen(stopped->except) < ADVICE_BYTES / 4 ? stopped->except
                                                   : "the streams that stopped it");
}

/* If a run has stopped halfway, advise resuming it and return true. */
static bool advise_open_run(const struct situation *now, struct next_view *out)
{
    if (now->open_run != NULL) {
        advise_resume(now, now->open_run, out);
    }
    return now->open_run != NULL;
}

void next_text_open(const struct next_region *region, struct next_view *out)
{
    const struct situation *now = region->now;
    advise_resume(now, now->open_run != NULL ? now->open_run : now->open_failover, out);
    COST(out,
         now->unopened != NULL ? now->unopened : "until then the streams that the run was moving",
         now->unopened != NULL ? " was restored without its subjects, so its writes are failing"
                               : " may reject writes");
}

void next_text_unfinished(const struct next_region *region, struct next_view *out)
{
    const struct situation *now = region->now;
    const struct alarm_view *alarm = &now->alarms.first[ALARM_UNFINISHED];
    const char *run = now->unfinished.run;
    char text[ALARM_TEXT_BYTES];
    if (run != NULL) {
        advise_resume(now, run, out);
        out->kind = NEXT_PROMOTE;
    } else {
        out->verb = now->unfinished.verb;
        unsigned traits = run_traits_of(out->verb);
        out->kind = (traits & RUN_FULL_FAILOVER) != 0   ? NEXT_PROMOTE
                    : (traits & RUN_ONLY_RECLAIMS) != 0 ? NEXT_RECLAIM
                                                        : NEXT_FINISH;
        SAY(out, "run ", out->verb, text_equal(out->verb, alarm->verb) ? " again" : "",
            ", which plans only what remains");
    }
    alarm_print(text, alarm, now->alarms.counts[ALARM_UNFINISHED] - 1);
    COST(out, text, ": until then its writes, reads and consumers may fail");
}

void next_text_in_snapshot(const struct next_region *region, struct next_view *out)
{
    next_name_stream(region->now, region->in_snapshot.account, region->in_snapshot.stream, out);
    SAY(out, "unfence ");
    next_say_names(out, out->stream, 1);
    next_name_command("unfence", out);
    COST(out, "until then its writes are failing; ", region->name,
         " has all its messages, and a stopped failover has deleted its mirror");
}

void next_text_unserved(const struct next_region *region, struct next_view *out)
{
    if (advise_open_run(region->now, out)) {
        COST(out, "until then writes to the streams that the run fenced are failing");
        return;
    }
    SAY(out, "unfence ", region->name,
        region->moved.streams == 0
            ? ": the region is up, and no mirror was promoted"
            : ": the region is up, and some fenced streams were not failed over");
    COST(out, "until then writes to its fenced streams are failing");
}

/* Append the number of unreplicated and split-brain messages. Unknown is never shown as 0. */
static void text_unrecovered(struct next_view *out, const struct moved_view *moved)
{
    bool is_known = moved->tail >= 0 && moved->strays >= 0;
    int64_t known =
        wide_add(moved->tail > 0 ? moved->tail : 0, moved->strays > 0 ? moved->strays : 0);
    if (known == 0) {
        SAY(out, "an unknown number of messages");
        return;
    }
    line_count(out->text, sizeof(out->text), known);
    SAY(out, is_known ? "" : " or more", known == 1 && is_known ? " message" : " messages");
}

void next_text_parted(const struct next_region *region, struct next_view *out)
{
    if (advise_open_run(region->now, out)) {
        COST(out, "until then the move is incomplete");
        return;
    }
    const struct moved_view *moved = &region->moved;
    out->verb = region->renamed.count > 0 ? "reclaim" : "failback";
    SAY(out,
        region->renamed.count > 0 ? "reclaim the stream names, or fail back to " : "fail back to ",
        region->name);
    if (moved->tail == 0 && moved->strays == 0) {
        SAY(out, ", or demote it to standby: its old streams have no messages to recover");
        COST(out, "until then the promoted streams have no mirror");
        return;
    }
    if (region->now->is_reconciled) { /* `moved` still counts the messages that it has copied */
        SAY(out, ", or demote it to standby: a reconcile is done");
        COST(out, "failback and demote first copy any message that is still missing; delete "
                  "nothing there by hand");
        return;
    }
    SAY(out, ": ");
    text_unrecovered(out, moved);
    /* Only "may": resent messages, and those written while gateways were up, exist in both. */
    SAY(out, " may exist only there");
    COST(out, "failback and demote copy those messages first; delete nothing there by hand");
    cost_split_brain_writes(out, moved);
}

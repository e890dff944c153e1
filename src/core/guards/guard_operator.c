/*
 * guard_operator.c - guards for the lock, arming, waivers, confirmation, earlier runs and the
 * journal.
 *
 * Rules: these guards do no I/O. Their inputs were queried earlier, and are in the facts.
 * See:   guard_impl.h; include/farshore/core/plan/plan_facts.h
 */
#include <string.h>

#include "core/plan/plan_select.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/lock_value.h"
#include "farshore/core/formats/login_refusal.h"
#include "farshore/core/formats/own_names.h"
#include "farshore/core/guards/short_phrase.h"
#include "farshore/core/views/view_account.h"
#include "guard_impl.h"

#define COOLDOWN_NS (3600 * NS_PER_S) /* reversing a run sooner than this needs a waiver */
#define MIN_FREE_BYTES                                                                             \
    (INT64_C(64) << 20) /* free disk space needed for the journal and recording */

static const char *or_unknown(const char *text)
{
    return text != NULL ? text : "?";
}

static void refuse_silent_lock(struct guard_ctx *ctx, const struct plan_lock *lock)
{
    FIND(ctx, GUARD_STOP, 0, "the lock bucket does not respond: ", or_unknown(lock->why));
    if (login_refusal_of(lock->why) == LOGIN_ACCOUNT_FULL) {
        SET_REMEDY(ctx, "Raise the account's connection limit, or wait until 4 minutes after a "
                        "crash. A failover on a machine that saw the dead region alive, such as "
                        "the observer's, releases that region's connections at once.");
    } else if (login_refusal_of(lock->why) == LOGIN_REJECTED) {
        SET_REMEDY(ctx, "Correct the first login under nats.operator.app, which the servers "
                        "refuse. `farshore check` tests every login.");
    } else if (login_refusal_remedy(lock->why) != NULL) {
        SET_REMEDY(ctx, login_refusal_remedy(lock->why));
    }
}

static void check_lock_holder(struct guard_ctx *ctx)
{
    const struct plan_lock *lock = &ctx->facts->lock;
    struct ready_number age;
    switch (lock->state) {
    case LOCK_UNASKED:
        /* A run always queries the lock before a step. A preview may be unable to. */
        FIND(ctx, ctx->step == GUARD_ALL ? GUARD_WARN : GUARD_STOP, -1,
             "the lock was not queried: ",
             lock->why != NULL ? lock->why : "a run acquires it first");
        return;
    case LOCK_MISSING:
        FIND(ctx, GUARD_STOP, 0,
             lock->is_regional ? "no region has a lock stream"
                               : "the lock bucket FARSHORE_LOCK does not exist");
        return;
    case LOCK_SILENT:
        refuse_silent_lock(ctx, lock);
        return;
    case LOCK_OTHERS:
        if (ctx->step == GUARD_ALL && lock_run_is_brief(lock->run)) {
            FIND(ctx, GUARD_GO, lock->age_ns,
                 "the observer holds the lock to create mirrors; the run waits a few seconds");
            return;
        }
        FIND(ctx, GUARD_STOP, lock->age_ns, or_unknown(lock->holder), "@", or_unknown(lock->host),
             " holds the lock for run ", or_unknown(lock->run), ", last seen ",
             lock->age_ns >= 0 ? ready_print_time(&age, lock->age_ns) : "?", " ago");
        return;
    case LOCK_FREE:
    case LOCK_OURS:
        break;
    }
    if (lock->is_changed) {
        FIND(ctx, GUARD_STOP, lock->age_ns, "the lock has expired, or another run has taken it");
        return;
    }
    if (lock->state == LOCK_FREE && ctx->step != GUARD_ALL) {
        FIND(ctx, GUARD_STOP, lock->age_ns, "this run does not hold the lock");
        return;
    }
    if (lock->is_bucket_silent && ctx->step == GUARD_ALL &&
        verb_has(ctx->plan->verb, VERB_NEEDS_DEATH)) {
        FIND(ctx, GUARD_GO, lock->age_ns,
             "the lock is free; the run first restores farshore's state and journal in ",
             ctx->plan->to, " from their copies, without the lines that only ", ctx->plan->from,
             " has");
        guard_set_note(ctx);
        SET_REMEDY(ctx, "Expect the first step only after the hold and the restore. The estimate "
                        "includes neither.");
        return;
    }
    FIND(ctx, GUARD_GO, lock->age_ns,
         lock->state == LOCK_FREE ? "the lock is free" : "this run holds the lock");
}

/* True if one of farshore's own streams is in a region whose death the plan assumes. A region that has a lock
 * stream has their copies too; the check `buckets` verifies that. */
static bool dies_with_region(const struct guard_ctx *ctx, const char *name)
{
    const struct model *model = ctx->model;
    const char *key = ctx->facts->logins.home;
    bool is_there = false, is_elsewhere = false;
    for (uint32_t i = 0; ctx->plan->assumes_death && i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        bool is_regional = own_is_regional_lock(row->stream);
        if ((is_regional || text_equal(row->stream, name)) && row->gone_mono_ns == NEVER &&
            (key == NULL || text_equal(view_account_key(model, row->account), key))) {
            is_there = is_there || row->region == ctx->from;
            is_elsewhere = is_elsewhere || row->region != ctx->from;
        }
    }
    return is_there && !is_elsewhere;
}

/* By day it matters whether the lock outlives the region, and not who holds it. True if reported. */
static bool forecast_lock(struct guard_ctx *ctx)
{
    enum lock_state state = ctx->facts->lock.state;
    if (dies_with_region(ctx, "KV_FARSHORE_LOCK")) {
        FIND(ctx, GUARD_STOP, 0, "the lock bucket would not respond: it is in ", ctx->plan->from);
    } else if (state == LOCK_UNASKED) {
        NOT_CHECKED(ctx, "the lock was not queried");
    } else if (state != LOCK_MISSING && state != LOCK_SILENT) {
        FIND(ctx, GUARD_GO, 0, "the lock bucket responds");
    }
    return guard_has_found(ctx);
}

static void check_lock(struct guard_ctx *ctx)
{
    const struct plan_lock *lock = &ctx->facts->lock;
    if (ctx->plan->assumes_death && forecast_lock(ctx)) {
        return;
    }
    if (lock->state != LOCK_MISSING || ctx->step != GUARD_ALL ||
        plan_find_step(ctx->plan, "setup") == SIZE_MAX) {
        check_lock_holder(ctx);
        return;
    }
    const char *name = ctx->plan->steps[0].region;
    uint32_t region = model_find_region(ctx->model, name);
    if (strategy_is_across_domains(ctx->plan->strategy)) { /* that region itself has reported it */
        FIND(ctx, GUARD_GO, 0, "the bucket FARSHORE_LOCK does not exist in ", name,
             ": the run creates it in each region that responds, then acquires the locks");
    } else if (!lock->is_regional && view_stream_created(ctx->model, "KV_FARSHORE_LOCK") > 0) {
        FIND(ctx, GUARD_STOP, 0,
             "the bucket FARSHORE_LOCK is not in the account of the first operator.app entry");
        SET_REMEDY(ctx, "Put the credentials of the account that has the bucket first in ",
                   "nats.operator.app: every operator must use the same lock.");
    } else if (region == ROW_NONE || !judge_answers(ctx->model, region) ||
               (ctx->plan->assumes_death && region == ctx->from)) {
        FIND(ctx, GUARD_STOP, 0, "the bucket FARSHORE_LOCK does not exist, and the lock region ",
             name, " does not respond");
        SET_REMEDY(ctx, "Set lock.region in the configuration to a region that is up.");
    } else {
        FIND(ctx, GUARD_GO, 0, "the bucket FARSHORE_LOCK does not exist: the run creates it in ",
             name, ", then acquires the lock");
    }
}

const struct guard guard_lock = {
    .id = "G6",
    .title = "Run lock",
    .judge = check_lock,
    .day = {.check = "buckets",
            .remedy =
                "run `farshore setup`, which gives each region a lock in the account of the first "
                "operator.app login, and restore its quorum"},
    .before = STEP_SENDS,
    .retry = GUARD_RETRY_WHILE_LOCK_SILENT,
    .remedy = "Wait until the other run ends; the lock of a dead process expires after 15 s. If "
              "the lock does not respond, restore the quorum of its streams and of the "
              "meta group. `farshore setup` creates a missing bucket.",
    .go = "The lock is free, or this run holds it with an unchanged epoch; or its bucket does not "
          "exist and the run creates it first. A run waits for an observer that creates mirrors.",
    .note =
        "farshore's state and journal have died with the region, and the run restores them first.",
    .warn = "The lock was not queried yet. A run acquires it first.",
    .stop = "Another run holds the lock, this run lost it, its bucket does not respond, or the "
            "bucket is missing and cannot be created.",
};

static void check_arm(struct guard_ctx *ctx)
{
    const struct plan_facts *facts = ctx->facts;
    bool has_reason = facts->reason != NULL && facts->reason[0] != '\0';
    if (facts->is_dry) {
        NOT_APPLICABLE(ctx, "a plan changes nothing; a run requires --reason");
    } else if (!facts->is_armed) {
        FIND(ctx, GUARD_STOP, 0, "the console is read-only: arm it first");
    } else {
        FIND(ctx, has_reason ? GUARD_GO : GUARD_STOP, 0,
             has_reason ? "armed with the reason: " : "no reason was given for this run",
             has_reason ? facts->reason : "");
    }
}

const struct guard guard_arm = {
    .id = "G9",
    .title = "Arming and reason",
    .judge = check_arm,
    .day = {.outlook = OUTLOOK_MOMENTARY},
    .remedy = "Give the run a --reason TEXT. In the console, type :arm first.",
    .console_remedy = "Press ESC and type :arm.",
    .go = "The console is armed, or `run` has a `--reason`.",
    .stop = "The console is read-only, or no reason was given.",
};

/* ---- waivers ---- */

static const struct guard *find_guard(const char *id)
{
    size_t length = 0;
    while (id[length] != '\0' && id[length] != ':') {
        length++;
    }
    return guard_find(id, length);
}

/* Report a waiver whose stream name exists in several accounts. Returns true if so. */
static bool find_ambiguous(struct guard_ctx *ctx, const char *id, const char *clean)
{
    TEXT_BUF_IN(candidates, ctx->report->alloc);
    bool is_ambiguous = plan_put_waiver_candidates(ctx->plan, id, &candidates);
    if (is_ambiguous) {
        FIND(ctx, GUARD_STOP, 0, clean,
             " matches streams in several accounts; name one of: ", candidates.text);
    }
    return is_ambiguous;
}

/* Completes a sentence that begins with the id; NULL if the waiver is valid. guard may be NULL. */
static const char *find_waiver_fault(const struct plan *plan, const struct guard *guard,
                                     const char *id)
{
    bool names_stream = strchr(id, ':') != NULL;
    if (guard == NULL) {
        return " is not a guard";
    }
    if (guard->has_plain_findings && !names_stream) {
        return NULL;
    }
    switch (guard->waiver) {
    case WAIVE_STOP:
        return plan_waived_stream(plan, id) == NULL ? " is waived per stream: write GUARD:STREAM"
                                                    : NULL;
    case WAIVE_WARN:
        return names_stream ? " is waived as a whole: omit the stream name" : NULL;
    case WAIVE_NEVER:
        break;
    }
    return " cannot be waived";
}

static void check_waivers(struct guard_ctx *ctx)
{
    const struct plan_facts *facts = ctx->facts;
    struct ready_number count;
    for (size_t i = 0; i < facts->waiver_count; i++) {
        const char *id = facts->waivers[i].id;
        const struct guard *guard = find_guard(id);
        char clean[GUARD_ID_BYTES];
        text_clean(clean, sizeof(clean), id, strlen(id));
        if (guard != NULL && guard->waiver == WAIVE_STOP && find_ambiguous(ctx, id, clean)) {
            continue;
        }
        const char *why = find_waiver_fault(ctx->plan, guard, id);
        if (why != NULL) {
            FIND(ctx, GUARD_STOP, 0, clean, why);
        }
    }
    if (facts->waiver_count == 0) {
        NOT_APPLICABLE(ctx, "no waivers were given");
    } else if (!guard_has_found(ctx)) {
        FIND(ctx, GUARD_GO, 0, ready_print(&count, (int64_t)facts->waiver_count),
             facts->waiver_count == 1 ? " waiver is valid" : " waivers are valid");
    }
}

const struct guard guard_waivers = {
    .id = "G10",
    .title = "Waivers",
    .judge = check_waivers,
    .day = {.outlook = OUTLOOK_MOMENTARY},
    .remedy = "Remove that waiver, or write it as `farshore plan` prints it.",
    .console_remedy = "Press ESC, and type the command again without that waiver.",
    .go = "Each waiver names a guard that can be waived.",
    .stop = "A waiver names no guard, or one that cannot be waived.",
};

static void check_phrase(struct guard_ctx *ctx)
{
    const struct plan_facts *facts = ctx->facts;
    if (facts->is_dry) {
        NOT_APPLICABLE(ctx, "only a run requires the confirmation phrase");
        return;
    }
    TEXT_BUF_IN(phrase, ctx->report->alloc);
    plan_phrase(ctx->plan, facts->waivers, facts->waiver_count, &phrase);
    bool is_typed = !phrase.has_failed && text_equal(facts->typed, phrase.text);
    bool mentions_waivers = phrase_waivers(facts->typed) != NULL;
    FIND(ctx, is_typed ? GUARD_GO : GUARD_STOP, 0,
         is_typed ? "confirmed with: " : "the confirmation phrase must be: ", phrase.text,
         !is_typed && mentions_waivers && facts->waiver_count == 0
             ? "; each waiver in the phrase also needs --waive"
             : "");
}

const struct guard guard_phrase = {
    .id = "G11",
    .title = "Confirmation phrase",
    .judge = check_phrase,
    .day = {.outlook = OUTLOOK_MOMENTARY},
    .remedy =
        "Give --confirm the phrase exactly as `farshore plan` prints it, with the same waivers.",
    .console_remedy = "Type the phrase exactly as shown.",
    .go = "The confirmation phrase matches the plan's exactly.",
    .stop = "The phrase differs.",
};

static void check_hash(struct guard_ctx *ctx)
{
    const struct plan_facts *facts = ctx->facts;
    if (facts->expected_hash == NULL) {
        NOT_APPLICABLE(ctx, "no --hash was given");
    } else if (facts->hash == NULL || strcmp(facts->hash, facts->expected_hash) != 0) {
        FIND(ctx, GUARD_STOP, 0,
             "the plan has changed and no longer matches --hash: review it again");
    } else {
        FIND(ctx, GUARD_GO, 0, "the plan matches --hash");
    }
}

const struct guard guard_hash = {
    .id = "G12",
    .title = "Plan hash",
    .judge = check_hash,
    .day = {.outlook = OUTLOOK_MOMENTARY},
    .remedy = "Run `farshore plan` again, review what has changed, and use the new hash.",
    .console_remedy = "Press ESC, and open the form again.",
    .go = "The plan has the hash that `--hash` gives.",
    .stop = "The plan has changed since it was shown.",
};

static void check_expiry(struct guard_ctx *ctx)
{
    const struct plan_facts *facts = ctx->facts;
    struct ready_number left;
    if (facts->plan_age_ns > PLAN_EXPIRES_NS) {
        FIND(ctx, GUARD_STOP, facts->plan_age_ns, "the plan is older than 5 minutes");
    } else if (!facts->is_dry && facts->is_armed && facts->armed_left_ns <= 0) {
        FIND(ctx, GUARD_STOP, 0, "the console is no longer armed");
    } else {
        FIND(ctx, GUARD_GO, facts->plan_age_ns, "the plan expires in ",
             ready_print_time(&left, PLAN_EXPIRES_NS - facts->plan_age_ns));
    }
}

const struct guard guard_expiry = {
    .id = "G20",
    .title = "Expiry of plan and arming",
    .judge = check_expiry,
    .day = {.outlook = OUTLOOK_MOMENTARY},
    .remedy = "Create the plan again. In the console, type :arm again.",
    .go = "The plan is less than 5 minutes old, and the console is still armed.",
    .stop = "The plan or the arming has expired.",
};

/* ---- earlier runs, readiness and the journal ---- */

static void check_cooldown(struct guard_ctx *ctx)
{
    const struct plan_last_run *last = &ctx->facts->last_run;
    struct ready_number age;
    if (last->run == NULL) {
        FIND(ctx, GUARD_GO, -1, "no earlier run is known");
        return;
    }
    /* A failback is the normal sequel to a failover, so it does not count as a reversal. A reconcile
     * moves nothing. */
    bool is_reversal = !verb_has(ctx->plan->verb, VERB_RETURNS_HOME) &&
                       ctx->plan->verb != VERB_RECONCILE && last->to != NULL &&
                       text_equal(last->to, ctx->plan->from) && last->age_ns >= 0 &&
                       last->age_ns < COOLDOWN_NS;
    const char *ago = last->age_ns >= 0 ? ready_print_time(&age, last->age_ns) : "?";
    enum guard_state state = last->is_acknowledged ? GUARD_GO : GUARD_WARN;
    if (last->is_unfinished && last->needs_both_regions &&
        verb_has(ctx->plan->verb, VERB_NEEDS_DEATH) && !ctx->plan->assumes_death) {
        FIND(ctx, GUARD_GO, last->age_ns, last->run, " cannot continue without ", ctx->plan->from,
             ", so this run supersedes it");
        guard_set_note(ctx);
        SET_REMEDY(ctx, "Do not resume that run. If it is still running, stop it with Ctrl-C, so "
                        "that it releases the lock.");
        return;
    }
    if (last->is_unfinished && ctx->plan->has_exceptions && text_equal(last->to, ctx->plan->to)) {
        FIND(ctx, GUARD_GO, last->age_ns, last->run, " has stopped, and this run supersedes it");
        guard_set_note(ctx);
        SET_REMEDY(ctx, "Do not resume that run.");
        return;
    }
    if (last->is_unfinished) {
        FIND_REASON(ctx, "unfinished", NULL, last->run, state, last->age_ns, last->run,
                    " is unfinished (last active ", ago, " ago)");
    }
    if (is_reversal && last->needs_both_regions) {
        FIND(ctx, GUARD_GO, last->age_ns, last->run, " moved the streams to ", last->to, " ", ago,
             " ago");
        guard_set_note(ctx);
        SET_REMEDY(ctx, "Make sure that you mean to reverse that move.");
    } else if (is_reversal) {
        FIND_REASON(ctx, "reversal", NULL, last->run, state, last->age_ns, last->run,
                    " went in the opposite direction ", ago, " ago");
        SET_SHELL_REMEDY(ctx, "If you mean to reverse it, accept that with --waive G13.");
        guard_day(ctx)->outlook = OUTLOOK_UNAVOIDABLE;
    }
    if (!guard_has_found(ctx)) {
        FIND(ctx, GUARD_GO, last->age_ns, last->run, " finished ", ago, " ago");
    }
}

const struct guard guard_cooldown = {
    .id = "G13",
    .risk = "rerun",
    .title = "Earlier runs",
    .consequence = "A failover will need a waiver, because an earlier run is unfinished.",
    .judge = check_cooldown,
    .day = {.remedy = "finish the earlier run with `farshore run --resume RUN`, or give it up in "
                      "the console (:run)"},
    .except = VERB_ONLY_ELECTS | VERB_ONLY_FENCES | VERB_ONLY_KUBERNETES | VERB_REPAIRS |
              VERB_ONLY_FLAGS | VERB_ONLY_CLEARS,
    .waiver = WAIVE_WARN,
    .accepts = "a new run despite an unfinished or recent one",
    .remedy = "Finish the earlier run with `farshore run --resume RUN`, or accept a new run with "
              "--waive G13.",
    .console_remedy = "To finish the earlier run, press ESC and type :run.",
    .go = "No run is unfinished, and no run of the last hour went in the opposite direction.",
    .note = "The plan reverses a switchover or failback, or is a failover that supersedes an "
            "unfinished one.",
    .warn = "There is another such run, and it was not acknowledged.",
};

static void check_readiness(struct guard_ctx *ctx)
{
    const struct ready_report *report = ctx->facts->readiness;
    if (report == NULL) {
        UNCHECKABLE(ctx, "a plan does not run the readiness checks: run `farshore check`");
        return;
    }
    for (size_t i = 0; i < report->count; i++) {
        const struct ready_check *check = &report->checks[i];
        if (check->affects_promotion &&
            (check->result == READY_WARN || check->result == READY_STOP)) {
            FIND_REASON(ctx, "failed", NULL, check->id, GUARD_WARN, check->age_ns, check->id, ": ",
                        check->evidence.text);
        }
    }
    if (!guard_has_found(ctx)) {
        FIND(ctx, GUARD_GO, 0, "all readiness checks that affect a promotion passed");
    }
}

const struct guard guard_readiness = {
    .id = "G14",
    .risk = "readiness",
    .title = "Standby readiness",
    .judge = check_readiness,
    .day = {.outlook = OUTLOOK_MOMENTARY},
    .verbs = VERB_LOSES_MESSAGES | VERB_MOVES_LIVE,
    .waiver = WAIVE_WARN,
    .accepts = "that a readiness check failed",
    .remedy = "Correct what `farshore check` reports, or accept it with --waive G14.",
    .console_remedy = "Correct what :check reports.",
    .go = "The checks of `farshore check` for clocks, limits, credentials, placement and versions "
          "passed.",
    .not_checked = "These checks were not run for this plan.",
    .warn = "One of these checks did not pass.",
};

/* Warn if move records cannot be stored: steps then refuse to delete their streams. */
static void find_no_store(struct guard_ctx *ctx)
{
    const char *error = dies_with_region(ctx, "FARSHORE_JOURNAL")
                            ? "the stream FARSHORE_JOURNAL would die with its region"
                            : ctx->facts->moves.error;
    if (error != NULL && ctx->step == GUARD_ALL && guard_will(ctx, STEP_NEEDS_RECORD)) {
        FIND_REASON(ctx, "no-store", NULL, NULL, GUARD_WARN, 0,
                    "the run stops before it deletes a stream unless it can store the streams' "
                    "configs on the servers: ",
                    error);
        SET_SHELL_REMEDY(
            ctx, "Create the stream FARSHORE_JOURNAL with `farshore setup`, or restore its ",
            "quorum. With --waive G15 the run goes as far as it can.");
        guard_day(ctx)->check = "buckets";
        guard_day(ctx)->remedy = "keep the stream FARSHORE_JOURNAL in the standby, with a quorum";
    }
}

static void check_journal(struct guard_ctx *ctx)
{
    const struct plan_journal *journal = &ctx->facts->journal;
    struct ready_number room;
    /* A run never stops halfway for lack of a recording. */
    bool needs_recording = !ctx->facts->is_dry && ctx->step == GUARD_ALL;
    if (journal->is_writable != TRI_YES) {
        FIND(ctx, GUARD_STOP, 0, "the journal cannot be written: ",
             journal->why != NULL ? journal->why : "write access was not tested");
    } else if (journal->free_bytes >= 0 && journal->free_bytes < MIN_FREE_BYTES) {
        FIND(ctx, GUARD_STOP, 0, "the journal cannot be written: its disk is full, free space ",
             ready_print_bytes(&room, journal->free_bytes));
    } else if (needs_recording && journal->is_recorded == TRI_NO) {
        FIND(ctx, GUARD_WARN, 0, "the journal is writable, but the session is not recorded: ",
             or_unknown(journal->unrecorded));
    } else if (journal->free_bytes < 0) {
        FIND(ctx, GUARD_GO, 0, "the journal is writable");
    } else {
        FIND(ctx, GUARD_GO, 0, "the journal is writable, free space ",
             ready_print_bytes(&room, journal->free_bytes));
    }
    find_no_store(ctx);
}

const struct guard guard_journal = {
    .id = "G15",
    .risk = "journal",
    .title = "Journal",
    .judge = check_journal,
    .day =
        {.check = "places",
         .remedy =
             "free disk space in the state directory, or point XDG_STATE_HOME at a writable one"},
    .before = STEP_SENDS,
    .waiver = WAIVE_WARN,
    .accepts = "an incomplete record of this run",
    .remedy = "Free disk space in the state directory, or point XDG_STATE_HOME at a writable one. "
              "If only the recording is missing, accept that with --waive G15.",
    .console_remedy = "Free disk space in the state directory.",
    .go = "The journal is writable, and the session is recorded.",
    .warn = "The session is not recorded; or the plan deletes streams to keep their names, and the "
            "stream FARSHORE_JOURNAL cannot be read.",
    .stop = "The journal cannot be written, or its disk is full.",
};

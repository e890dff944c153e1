/*
 * check_buckets.c - the lock, state and journal buckets, the observer, and the last rehearsal.
 *
 * Why:   a run cannot start without its lock, and a lock in the wrong account excludes no other
 *        run.
 * Rules: the buckets belong to the account of the first operator.app login.
 * See:   docs/reference/checks.md "Checks"
 */
#include <string.h>

#include "core/guards/logins/check_logins.h"
#include "core/util/versions.h"
#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/own_names.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/state_trouble.h"
#include "farshore/core/views/view_kept.h"
#include "farshore/core/views/view_last_check.h"
#include "readiness_impl.h"

#define BEHIND_NS (60 * NS_PER_S)

static const struct bucket {
    const char *stream, *name;
    enum ready_result missing;
    const char *purpose;
} buckets[] = {
    {"KV_FARSHORE_LOCK", "FARSHORE_LOCK", READY_STOP, "holds the lock that every run needs"},
    {"KV_FARSHORE_STATE", "FARSHORE_STATE", READY_WARN, "holds the state that the observer saves"},
    {"FARSHORE_JOURNAL", "FARSHORE_JOURNAL", READY_WARN, "holds the second copy of each journal"},
};

/* Remedies that are given once for all three. */
struct advice {
    bool is_spread; /* a region has a lock stream, so the buckets may be in either */
    bool is_missing;
    const char *listed; /* an account of a later login in which a bucket was found; NULL none */
};

/* The bucket in that account, and one of the same name in another account; NULL none. */
struct found {
    const struct ready_stream *own, *other;
};

static struct found find_bucket(const struct ready_ctx *ctx, const char *region, const char *name,
                                const char *account)
{
    struct found found = {NULL, NULL};
    for (uint32_t i = 0; i < ctx->facts->stream_count; i++) {
        const struct ready_stream *row = &ctx->facts->streams[i];
        if (strcmp(row->name, name) != 0 ||
            !text_equal(row->scope, ready_scope(ctx->facts, region))) {
            continue;
        }
        if (text_equal(row->account, account)) {
            found.own = row;
        } else if (found.other == NULL ||
                   ready_login_in(ctx, ready_acting_region(ctx), row->account) != NULL) {
            found.other = row;
        }
    }
    return found;
}

static void advise_move(struct ready_ctx *ctx, const struct bucket *bucket, const char *region)
{
    ADD_REMEDY(ctx, versions_are_mixed(ctx->model) ? VERSION_BEFORE_MOVE : "",
               "move the bucket: nats stream edit ", bucket->stream, " --cluster ");
    strbuf_put_shell(&ctx->check->remedy, region);
}

/* An origin of the region that could be failed over, if the bucket did not die with it; NULL if none. */
static const char *find_dependent(const struct ready_ctx *ctx, const char *region)
{
    const struct ready_stream *rows = ctx->facts->streams;
    for (uint32_t i = 0; !strategy_is_across_domains(ctx->strategy) && i < ctx->facts->stream_count;
         i++) {
        bool is_there = rows[i].origin == NULL && text_equal(rows[i].region, region);
        for (uint32_t copy = rows[i].first_copy; is_there && copy != 0;
             copy = rows[copy - 1].next_copy) {
            if (rows[copy - 1].region != NULL && !text_equal(rows[copy - 1].region, region)) {
                return rows[i].name;
            }
        }
    }
    return NULL;
}

static void judge_found(struct ready_ctx *ctx, const struct bucket *bucket, const char *region,
                        const struct ready_stream *found, bool is_spread)
{
    region = is_spread && text_equal(found->region, ctx->primary) ? ctx->primary : region;
    if (!text_equal(found->region, region) && text_equal(found->region, ctx->primary)) {
        ITEM(ctx, bucket->missing, bucket->name, "is stored in ", found->region,
             ", the primary, and would be lost with it; the bucket ", bucket->purpose);
        advise_move(ctx, bucket, region);
    } else if (!text_equal(found->region, region)) {
        ITEM(ctx, READY_WARN, bucket->name, "is stored in ",
             found->region != NULL ? found->region : "?", ", not in ", region,
             ", where the lock belongs");
        advise_move(ctx, bucket, region);
    } else if (found->leader == NULL) {
        ITEM(ctx, bucket->missing, bucket->name, "has no leader, so it accepts no writes");
        ADD_REMEDY(ctx, "restore servers until a majority of the replicas of ", bucket->stream,
                   " is up");
    } else if (!is_spread && bucket->missing == READY_STOP && find_dependent(ctx, region) != NULL) {
        ITEM(ctx, READY_WARN, bucket->name, "would be lost with ", region, ", so ",
             find_dependent(ctx, region), " cannot be failed over from there");
        ADD_REMEDY(ctx, "run `farshore setup`, which gives each region a lock and copies");
    } else {
        ITEM(ctx, READY_GO, bucket->name, "in ", region, ", leader ", found->leader);
    }
}

/* A configuration that lists the other account first takes that lock, for the same streams. */
static void warn_of_second_lock(struct ready_ctx *ctx, const struct bucket *bucket,
                                const char *other)
{
    if (bucket->missing != READY_STOP || other == NULL ||
        ready_login_in(ctx, ready_acting_region(ctx), other) == NULL) {
        return;
    }
    ctx->item_account = other;
    ITEM(ctx, READY_WARN, bucket->name, "exists in account ", ready_account_name(ctx, other),
         " too: with two locks, two operators can act at once");
    ADD_REMEDY(ctx,
               "list the same account first in every configuration, and delete the bucket "
               "FARSHORE_LOCK of account ",
               ready_account_name(ctx, other));
}

static void judge_bucket(struct ready_ctx *ctx, const struct bucket *bucket, const char *region,
                         const char *account, struct advice *advice)
{
    const struct found found = find_bucket(ctx, region, bucket->stream, account);
    const char *other = found.other != NULL ? found.other->account : NULL;
    const char *scope = ctx->strategy->scope(region);
    ctx->item_account = account;
    if (found.own != NULL) {
        judge_found(ctx, bucket, region, found.own, advice->is_spread);
        warn_of_second_lock(ctx, bucket, other);
    } else if (account == NULL && other != NULL) {
        ITEM(ctx, READY_UNKNOWN, bucket->name, "exists in account ", ready_account_name(ctx, other),
             ", but the account of the first operator.app login is unknown");
    } else if (!ready_has_region(ctx, region)) {
        ITEM(ctx, READY_UNKNOWN, bucket->name, "not found, but some streams of ", region,
             " are unknown; the bucket ", bucket->purpose);
    } else if (other != NULL) {
        bool is_listed = ready_login_in(ctx, ready_acting_region(ctx), other) != NULL;
        ITEM(ctx, bucket->missing, bucket->name, "missing in account ",
             ready_account_name(ctx, account),
             " (the account of the first login); the one in account ",
             ready_account_name(ctx, other), " is not used; the bucket ", bucket->purpose);
        advice->listed = is_listed ? other : advice->listed;
        advice->is_missing = advice->is_missing || !is_listed;
    } else {
        ITEM(ctx, bucket->missing, bucket->name, "missing", scope != NULL ? " in " : "",
             scope != NULL ? scope : "", "; the bucket ", bucket->purpose);
        advice->is_missing = true;
    }
}

static const struct ready_stream *find_regional(const struct ready_ctx *ctx, const char *prefix,
                                                const char *region, const char *account)
{
    char name[OWN_NAME_BYTES];
    return region != NULL ? find_bucket(ctx, region, own_name(name, prefix, region), account).own
                          : NULL;
}

/* A region's lock stream and its copies, without which it cannot take over from the other one. */
static void judge_regional(struct ready_ctx *ctx, const char *region, const char *account,
                           struct advice *advice)
{
    static const char *const prefixes[ARRAY_COUNT(buckets)] = {OWN_LOCK_STREAM, OWN_STATE_COPY,
                                                               OWN_JOURNAL_COPY};
    for (size_t i = 0; i < ARRAY_COUNT(prefixes) && region != NULL && ready_has_region(ctx, region);
         i++) {
        char name[OWN_NAME_BYTES];
        const struct ready_stream *row = find_regional(ctx, prefixes[i], region, account);
        const struct ready_stream *origin =
            i > 0 ? find_bucket(ctx, region, buckets[i].stream, account).own : NULL;
        (void)own_name(name, prefixes[i], region);
        ctx->item_account = account;
        if (row == NULL) {
            ITEM(ctx, READY_WARN, name, "missing, so a failover to ", region, " may lack the ",
                 i > 0 ? "bucket that " : "lock", i > 0 ? buckets[i].purpose : "");
            advice->is_missing = true;
        } else if (row->leader == NULL) {
            ITEM(ctx, READY_WARN, name, "has no leader, so it accepts no writes");
            ADD_REMEDY(ctx, "restore servers until a majority of the replicas of ", name, " is up");
        } else if (origin != NULL && origin->msgs > 0 &&
                   wide_later(row->last_ns, row->created_ns) < origin->last_ns - BEHIND_NS) {
            ITEM(ctx, READY_WARN, name, "is more than a minute behind ", buckets[i].name);
            ADD_REMEDY(ctx, "if it does not catch up, delete the stream ", name,
                       " and run `farshore setup`");
        }
    }
}

static void judge_spread(struct ready_ctx *ctx, const char *region, const char *account,
                         struct advice *advice)
{
    uint32_t warnings = ready_count(ctx, READY_WARN);
    if (advice->is_spread) {
        judge_regional(ctx, ctx->primary, account, advice);
        judge_regional(ctx, ctx->standby, account, advice);
        EVIDENCE(ctx, ready_count(ctx, READY_WARN) == warnings
                          ? ", with a lock and copies in each region"
                          : ", but a region lacks a working lock or copy");
    } else if (ready_count(ctx, READY_GO) == ARRAY_COUNT(buckets) &&
               (text_equal(region, ctx->primary) || text_equal(region, ctx->standby))) {
        EVIDENCE(ctx, "; run `farshore setup` so that they survive its loss");
    }
}

/* Runs use the first operator.app login; observers and consoles use the first observe login. */
static void judge_first_logins(struct ready_ctx *ctx, const char *account)
{
    static const struct {
        enum ready_login_kind kind;
        const char *key;
    } lists[] = {{READY_LOGIN_APP, "operator.app"}, {READY_LOGIN_OBSERVE, "observe"}};
    for (size_t k = 0; account != NULL && k < ARRAY_COUNT(lists); k++) {
        bool is_wrong = false;
        for (uint32_t i = 0; i < ctx->facts->region_count; i++) {
            char name[READY_NAME_BYTES];
            const char *region = ctx->facts->regions[i].name;
            const struct ready_login *login = ready_first_login(ctx, region, lists[k].kind);
            if (login == NULL || login->account == NULL || text_equal(login->account, account) ||
                ready_is_in_wrong_account(ctx, login)) { /* the check of logins reports that */
                continue;
            }
            is_wrong = true;
            ctx->item_account = login->account;
            ITEM(ctx, READY_WARN, ready_stream_name(name, region, lists[k].key),
                 "starts with a login of account ", ready_account_name(ctx, login->account),
                 ", but runs store the buckets in account ", ready_account_name(ctx, account));
        }
        if (is_wrong) {
            EVIDENCE(ctx, "; nats.", lists[k].key, " starts with another account");
            ADD_REMEDY(ctx, "list a login of account ", ready_account_name(ctx, account),
                       " first under nats.", lists[k].key, " of every region");
        }
    }
}

static void check_buckets(struct ready_ctx *ctx)
{
    const char *region = ready_lock_region(ctx);
    struct advice advice = {0};
    struct ready_number there;
    if (!ready_has_listing(ctx, region)) {
        (void)ready_need_region(ctx, region);
        return;
    }
    ready_note_age(ctx, ctx->facts_age_ns);
    const char *account = ready_own_account(ctx);
    advice.is_spread = find_regional(ctx, OWN_LOCK_STREAM, ctx->primary, account) != NULL ||
                       find_regional(ctx, OWN_LOCK_STREAM, ctx->standby, account) != NULL;
    for (size_t i = 0; i < ARRAY_COUNT(buckets); i++) {
        judge_bucket(ctx, &buckets[i], region, account, &advice);
    }
    uint32_t found = ready_count(ctx, READY_GO);
    const struct ready_stream *state = find_bucket(ctx, region, buckets[1].stream, account).own;
    EVIDENCE(ctx, ready_print(&there, found), " of 3 buckets are in ",
             advice.is_spread && state != NULL ? state->region : region);
    if (strategy_is_across_domains(ctx->strategy) && ctx->primary != NULL) {
        /* A failover works without the primary's buckets, but the way back does not. */
        for (size_t i = 0; i < ARRAY_COUNT(buckets); i++) {
            struct bucket bucket = buckets[i];
            bucket.missing = READY_WARN;
            judge_bucket(ctx, &bucket, ctx->primary, account, &advice);
        }
        EVIDENCE(ctx, ", and ", ready_print(&there, ready_count(ctx, READY_GO) - found),
                 " of 3 in ", ctx->primary);
    } else {
        judge_spread(ctx, region, account, &advice);
    }
    ready_report_unknown(ctx, ", ");
    if (advice.listed != NULL) {
        ADD_REMEDY(ctx, "list the login of account ", ready_account_name(ctx, advice.listed),
                   " first under nats.operator.app and nats.observe");
    }
    if (advice.is_missing) {
        ADD_REMEDY(ctx, "create the missing buckets: `farshore setup`");
    }
    if (advice.listed == NULL) { /* else the two remedies would contradict each other */
        judge_first_logins(ctx, account);
    }
}

const struct ready_check_def ready_check_buckets = {
    .id = "buckets",
    .title = "the lock, state and journal buckets exist",
    .consequence =
        "A failover may lack its lock, its journal, or the saved positions of the consumers.",
    .stop = "If {primary} fails, a failover may not start, because farshore has no working lock.",
    .unknown = COULD_NOT_CHECK("whether its own buckets exist"),
    .run = check_buckets,
};

/* Either fault keeps the news of every other fault from the team. */
static void judge_reporting(struct ready_ctx *ctx, const struct observer_view *observer)
{
    static const struct ready_cause paused = {
        .consequence = "Lost readiness goes unreported, because the observer's scheduled check has "
                       "been paused for over an hour."};
    static const struct ready_cause undelivered = {
        .consequence = "If {primary} fails, the team may not be notified, because a webhook of the "
                       "observer keeps failing."};
    struct last_check_view check;
    struct ready_number pause;
    view_last_check(ctx->model, &check);
    if (check.is_overdue) {
        ready_raise_for(ctx, READY_WARN, paused);
        EVIDENCE(ctx, "; its check has been paused for ",
                 ready_print_time(&pause, check.paused_ns));
        ADD_REMEDY(ctx, "end the outage, or resume or give up the stopped run: `farshore status` "
                        "shows which");
    }
    if (observer->failing_webhook != NULL) {
        ready_raise_for(ctx, READY_WARN, undelivered);
        EVIDENCE(ctx, "; it cannot post to ", observer->failing_webhook);
        ADD_REMEDY(ctx, "run `farshore notify test` on the observer's host, and correct the "
                        "webhook; the warning ends with the observer's next delivery or restart");
    }
}

static void judge_unfed(struct ready_ctx *ctx)
{
    static const struct ready_cause unfed = {
        .consequence =
            "If {primary} fails, the queues lose their new jobs, because no observer copies them.",
        .list = ""};
    for (uint32_t i = 0; i < ctx->facts->stream_count; i++) {
        if (ctx->facts->streams[i].is_queue_copy) {
            ready_raise_for(ctx, READY_STOP, unfed);
            return;
        }
    }
}

/* Without an observer, only a farshore process that saw the region fail can fail it over. */
static void check_observer(struct ready_ctx *ctx)
{
    static const struct ready_cause no_observer = {
        .consequence = "If {primary} fails, a failover may lack the streams' configs and the "
                       "consumers' positions, because no observer saves them.",
        .list = ""};
    static const struct ready_cause broken_file = {
        .consequence = "The observer may fail at its next restart, login or notification, because "
                       "one of its files is broken."};
    struct observer_view observer;
    view_observer(ctx->model, &observer);
    ready_note_age(ctx, observer.age_ns);
    EVIDENCE(ctx, observer.text);
    switch (observer.state) {
    case OBSERVER_ALIVE:
        ready_raise(ctx, observer.severity == SEV_OK ? READY_GO : READY_WARN);
        if (observer.severity != SEV_OK) {
            REMEDY(ctx,
                   "free disk space for the observer's recordings, or change recording.folder");
        }
        if (observer.trouble != NULL && strstr(observer.trouble, STATE_TROUBLE_FILE) != NULL) {
            ready_raise_for(ctx, READY_WARN, broken_file);
            ADD_REMEDY(ctx,
                       "correct that file on the observer's host; the observer needs no restart");
        }
        judge_reporting(ctx, &observer);
        ready_judge_observe_logins(ctx);
        return;
    case OBSERVER_OLD:
        ready_raise(ctx, READY_WARN);
        judge_unfed(ctx);
        REMEDY(ctx, "restart the observer on its host: systemctl restart farshore-observe");
        return;
    case OBSERVER_NONE:
        ready_raise_for(ctx, READY_WARN, no_observer);
        judge_unfed(ctx);
        REMEDY(ctx, "run `farshore observe` as a service outside the primary: `farshore setup "
                    "unit` prints its systemd unit");
        return;
    case OBSERVER_UNKNOWN:
        ready_raise(ctx, READY_UNKNOWN);
        return;
    }
}

const struct ready_check_def ready_check_observer = {
    .id = "observer",
    .title = "an observer saves the state that a failover needs",
    .consequence = "If {primary} fails, the consumers' positions or the outage's recording may be "
                   "missing, because the observer is not working properly.",
    .unknown = COULD_NOT_CHECK("whether an observer is running"),
    .run = check_observer,
};

/* ---- the last rehearsal ---- */

static bool has_state_bucket(const struct ready_ctx *ctx)
{
    return ctx->facts->rehearsal != READY_REHEARSAL_UNASKED;
}

/* It only informs: a deployment that was never rehearsed keeps its exit code. */
static void check_rehearsal(struct ready_ctx *ctx)
{
    const struct canary_result *last = &ctx->facts->last_rehearsal;
    struct ready_number age, gap;
    if (ctx->facts->rehearsal != READY_REHEARSAL_PASSED) {
        ctx->check->is_unchecked = true;
        EVIDENCE(ctx, ctx->facts->rehearsal == READY_REHEARSAL_NEVER
                          ? "never rehearsed; run `farshore drill canary`"
                          : "cannot read the last rehearsal from FARSHORE_STATE");
        return;
    }
    int64_t now_ns = model_at_ns(ctx->model);
    int64_t age_ns = now_ns > last->at_ns ? now_ns - last->at_ns : 0;
    ready_note_age(ctx, age_ns);
    (void)duration_print_age(age.text, age_ns);
    EVIDENCE(ctx, "last passed ", age.text, " ago in account ", last->account,
             ", with a write gap of ", ready_print(&gap, last->gap_ms), " ms");
}

const struct ready_check_def ready_check_rehearsal = {
    .id = "rehearsal",
    .title = "a rehearsal on this deployment has passed",
    .consequence = "A failover on this deployment is untested.",
    .unknown = COULD_NOT_CHECK("when a failover was last rehearsed"),
    .applies = has_state_bucket,
    .run = check_rehearsal,
};

static bool has_read_streams_rehearsal(const struct ready_ctx *ctx)
{
    return ctx->facts->streams_rehearsal != READY_REHEARSAL_UNASKED;
}

static void report_streams_rehearsal(struct ready_ctx *ctx, const struct rehearsal_result *last)
{
    struct ready_number age, passed, failed, skipped, time;
    int64_t now_ns = model_at_ns(ctx->model);
    int64_t age_ns = now_ns > last->at_ns ? now_ns - last->at_ns : 0;
    ready_note_age(ctx, age_ns);
    (void)duration_print_age(age.text, age_ns);
    EVIDENCE(ctx, age.text, " ago: ", ready_print(&passed, last->passed), " passed in ",
             ready_print_time(&time, last->estimate_ms * NS_PER_MS), ", ",
             ready_print(&failed, last->failed), " failed, ", ready_print(&skipped, last->skipped),
             " not rehearsed");
    for (size_t i = 0; i < last->problem_count; i++) {
        const struct rehearsal_problem *problem = &last->problems[i];
        ITEM(ctx, problem->has_failed ? READY_WARN : READY_GO, problem->stream,
             problem->has_failed ? "failed: " : "not rehearsed: ", problem->text);
    }
    ctx->check->is_unchecked = last->failed == 0 && last->skipped > 0;
    if (last->failed > 0) {
        ready_raise(ctx, READY_WARN);
        REMEDY(ctx, "remove the cause, and run `farshore drill streams` again");
    }
}

static void check_rehearsed(struct ready_ctx *ctx)
{
    const struct ready_facts *facts = ctx->facts;
    if (facts->streams_rehearsal == READY_REHEARSAL_PASSED) {
        report_streams_rehearsal(ctx, &facts->last_streams_rehearsal);
    } else {
        ctx->check->is_unchecked = true;
        EVIDENCE(ctx, facts->streams_rehearsal == READY_REHEARSAL_NEVER
                          ? "never rehearsed; run `farshore drill streams`"
                          : "cannot read the last rehearsal from FARSHORE_STATE");
    }
    if (facts->has_rehearsal_streams) {
        EVIDENCE(ctx, "; temporary streams exist: unless a rehearsal is running, run `farshore "
                      "drill streams --clean`");
    }
}

const struct ready_check_def ready_check_rehearsed = {
    .id = "rehearsed",
    .title = "a copy of each stream has failed over in a rehearsal",
    .consequence = "A failover of {streams} is likely to fail, as it did in the last rehearsal.",
    .unknown = COULD_NOT_CHECK("the last rehearsal of the streams"),
    .applies = has_read_streams_rehearsal,
    .run = check_rehearsed,
};

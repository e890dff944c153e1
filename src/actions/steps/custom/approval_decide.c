/*
 * approval_decide.c - the second person's side: find the waiting request, and store a decision on it.
 *
 * Rules: a decision only ever replaces the waiting request that the person was shown. Success is reported
 *        only once the run has acknowledged it. No two machines' clocks decide anything.
 * See:   include/farshore/actions/approval.h; step_approval.c is the run's side
 */
#include <string.h>

#include "approval_impl.h"
#include "farshore/actions/lock.h"
#include "farshore/actions/own_regions.h"
#include "farshore/base/clock.h"
#include "farshore/base/wait.h"

/* Report why a stored request no longer accepts a decision. */
static enum fs_status report_ended(const struct approval_value *value, enum fs_status status,
                                   struct err *err)
{
    TEXT_BUF(text);
    if (value->decision.state == APPROVAL_CLOSED) {
        strbuf_put(&text, "closed without a decision");
    } else {
        approval_put_decision(&value->decision, &text);
    }
    (void)err_set(err, status, "the last request (%.60s of %s) was %.300s", value->step, value->run,
                  text.text);
    return status;
}

/* A run that was killed leaves its request behind. A heartbeat that looks old may be our clock's fault. */
static enum fs_status check_run_alive(struct api *api, const char *region, const char *run,
                                      struct err *err)
{
    struct wait wait = wait_begin_for(WAIT_APPROVAL_READ, 2 * LOCK_BEAT_NS);
    uint64_t first_revision = 0;
    struct lock_view lock;
    do {
        TRY(lock_read(api, region, run, &lock, err));
        first_revision = first_revision == 0 ? lock.revision : first_revision;
        bool is_renewed = lock.age_ns <= 2 * LOCK_BEAT_NS || lock.revision > first_revision;
        if (lock.state == LOCK_OURS && is_renewed) {
            return ST_OK;
        }
    } while ((lock.state == LOCK_OURS || lock.state == LOCK_SILENT) && wait_retry(&wait));
    if (lock.state == LOCK_SILENT) {
        return err_set(err, ST_TIMEOUT, "cannot read the lock: %.300s", lock.why);
    }
    return err_set(err, ST_NOT_FOUND,
                   "%s asked for approval, but no longer renews its lock; resuming it asks again",
                   run);
}

/* Across domains a request is in one region's bucket: find this one, or with NULL the one that matters most. */
static const char *find_region(struct api *api, const char *region,
                               const struct approval_value *request)
{
    const struct own_regions regions = own_regions_responding(api, region);
    struct approval_entry entry;
    struct lock_view lock = {0};
    int64_t newest_ns = -1;
    if (regions.count > 1 && request == NULL) {
        (void)lock_read(api, region, NULL, &lock, NULL);
    }
    region = regions.names[0];
    for (size_t i = 0; i < regions.count && regions.count > 1; i++) {
        const struct approval_key key = {.api = api, .region = regions.names[i]};
        if (approval_key_read(&key, &entry, NULL) != ST_OK) {
            continue;
        }
        if (request != NULL ? approval_is_same_request(&entry.value, request)
                            : entry.is_valid && entry.value.decision.state == APPROVAL_WAITING &&
                                  strcmp(entry.value.run, lock.run) == 0) {
            return key.region;
        }
        if (entry.value.at_ns > newest_ns) {
            newest_ns = entry.value.at_ns;
            region = key.region;
        }
    }
    return region;
}

enum fs_status approval_find(struct api *api, const char *region, struct approval_value *out,
                             struct err *err)
{
    const struct approval_key key = {.api = api, .region = find_region(api, region, NULL)};
    struct wait wait = wait_begin(WAIT_APPROVAL_READ);
    struct approval_entry entry;
    struct lock_view lock;
    enum fs_status status = ST_OK;
    while ((status = approval_key_read(&key, &entry, err)) == ST_TIMEOUT) {
        if (lock_read(api, region, NULL, &lock, NULL) == ST_OK && lock.state == LOCK_MISSING) {
            err_reset(err);
            return err_set(err, ST_NOT_FOUND, "the bucket FARSHORE_LOCK does not exist");
        }
        if (!wait_retry(&wait)) {
            break;
        }
        err_reset(err);
    }
    *out = entry.value;
    TRY(status);
    if (entry.revision == 0) {
        return err_set(err, ST_NOT_FOUND, "no run has asked for approval so far");
    }
    if (!entry.is_valid) {
        return err_set(err, ST_CORRUPT,
                       "the key `approval` of FARSHORE_LOCK is not in a format that this version "
                       "reads: use the same version of farshore as the run");
    }
    return out->decision.state != APPROVAL_WAITING ? report_ended(out, ST_NOT_FOUND, err)
                                                   : check_run_alive(api, region, out->run, err);
}

struct decide_ctx {
    struct approval_key key;
    struct approval_value decided;
    bool may_be_stored;
};

static bool is_same_decision(const struct approval_decision *a, const struct approval_decision *b)
{
    return a->state == b->state && strcmp(a->by, b->by) == 0 && strcmp(a->host, b->host) == 0 &&
           strcmp(a->reason, b->reason) == 0;
}

/* One read, and the write if the request still waits. ST_AGAIN: the outcome is not known yet. */
static enum fs_status advance(struct decide_ctx *ctx, struct err *err)
{
    struct approval_entry entry;
    const struct approval_value *stored = &entry.value;
    enum fs_status status = approval_key_read(&ctx->key, &entry, err);
    if (status != ST_OK) {
        return status == ST_TIMEOUT || ctx->may_be_stored ? ST_AGAIN : status;
    }
    if (!approval_is_same_request(stored, &ctx->decided)) {
        if (!ctx->may_be_stored) {
            return err_set(err, ST_REFUSED, "the request was replaced; review the new one");
        }
        /* The run has passed this step, and already waits at its next approval. */
        bool has_passed = strcmp(stored->run, ctx->decided.run) == 0 &&
                          strcmp(stored->step, ctx->decided.step) != 0 &&
                          stored->done_count > ctx->decided.done_count &&
                          ctx->decided.decision.state != APPROVAL_REJECTED;
        return has_passed ? ST_OK : ST_AGAIN;
    }
    if (stored->decision.state != APPROVAL_WAITING) {
        if (!ctx->may_be_stored || !is_same_decision(&stored->decision, &ctx->decided.decision)) {
            return report_ended(stored, ST_REFUSED, err);
        }
        return stored->is_acknowledged ? ST_OK : ST_AGAIN;
    }
    status = approval_key_write(&ctx->key, &ctx->decided, &entry.revision, err);
    ctx->may_be_stored = ctx->may_be_stored || status == ST_OK || status == ST_TIMEOUT;
    if (status == ST_OK || status == ST_TIMEOUT) {
        return ST_AGAIN;
    }
    return status;
}

enum fs_status approval_decide(struct api *api, const char *region,
                               const struct approval_value *request,
                               const struct approval_decision *decision, const char *typed,
                               struct err *err)
{
    char phrase[APPROVAL_PHRASE_BYTES];
    struct permit *permit = NULL;
    approval_phrase(request, decision->state, phrase);
    const struct permit_grounds grounds = {
        .sentence = phrase, .typed = typed, .reason = decision->reason};
    TRY(approval_check_decision(request, decision, err));
    TRY(permit_make(&permit, &grounds, err));
    struct decide_ctx ctx = {.key = {api, find_region(api, region, request), permit},
                             .decided = *request};
    struct wait wait = wait_begin(WAIT_APPROVAL_ACKNOWLEDGED);
    ctx.decided.decision = *decision;
    ctx.decided.decision.at_ns = clock_wall_ns();
    ctx.decided.is_acknowledged = false;
    enum fs_status status = ST_OK;
    while ((status = advance(&ctx, err)) == ST_AGAIN && wait_retry(&wait)) {
        err_reset(err);
    }
    permit_free(permit);
    if (status != ST_AGAIN || !ctx.may_be_stored) {
        return status == ST_AGAIN ? ST_REFUSED : status; /* err has the last failure */
    }
    err_reset(err);
    return err_set(err, ST_TIMEOUT,
                   "the decision was sent, but %s has not acknowledged it: see `farshore "
                   "status`, or ask the run's operator",
                   request->run);
}

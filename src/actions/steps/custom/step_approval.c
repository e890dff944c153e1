/*
 * step_approval.c - the step that publishes an approval request, keeps the lock, and waits for a decision.
 *
 * How:   the journal's intent is the request, and its answer is the decision. So a rejection or a timeout
 *        leaves the step NOT STARTED, and a resumed run asks again with a new id.
 * Rules: only a decision on this very request counts. A request ends by compare-and-set, so a decision that
 *        the servers accepted first is honoured.
 * See:   approval_decide.c is the other side; tests/unit/actions/steps/custom/test_approval.c
 */
#include <stdlib.h>

#include "actions/client/api_impl.h"
#include "actions/steps/step.h"
#include "approval_impl.h"
#include "farshore/base/clock.h"
#include "farshore/base/text.h"

#define LOCK_CHECK_NS (3 * NS_PER_S)
#define REMINDER_NS NS_PER_MINUTE /* also shows other consoles that the run is alive */

struct approval_wait {
    struct step_ctx *ctx;
    struct approval_key key;
    struct approval_value request;
    struct approval_entry entry; /* as it was read last */
    uint64_t revision;           /* at which the request is stored */
    int64_t timeout_ns;
    struct wait polls; /* for the decision; it begins before the request is published */
};

static bool holds_request(const struct approval_wait *wait)
{
    return wait->entry.is_valid && approval_is_same_request(&wait->entry.value, &wait->request);
}

/* A write without a response is settled by the next read. */
static enum fs_status publish(struct approval_wait *wait, struct err *err)
{
    struct wait attempts = step_wait(wait->ctx, WAIT_APPROVAL_PUBLISHED);
    enum fs_status status = ST_OK;
    do {
        err_reset(err);
        status = approval_key_read(&wait->key, &wait->entry, err);
        wait->revision = wait->entry.revision;
        if (status == ST_OK && !holds_request(wait)) {
            status = approval_key_write(&wait->key, &wait->request, &wait->revision, err);
        }
    } while ((status == ST_AGAIN || status == ST_TIMEOUT) && wait_retry(&attempts));
    return status;
}

/* Read the key. True when it no longer holds the waiting request; an older revision is ignored. */
static bool has_changed(struct approval_wait *wait)
{
    return approval_key_read(&wait->key, &wait->entry, NULL) == ST_OK &&
           wait->entry.revision >= wait->revision &&
           (!holds_request(wait) || wait->entry.value.decision.state != APPROVAL_WAITING);
}

static void remind(const struct approval_wait *wait)
{
    char phrase[APPROVAL_PHRASE_BYTES], deadline[DURATION_TEXT_BYTES];
    approval_phrase(&wait->request, APPROVAL_APPROVED, phrase);
    (void)time_print_clock(deadline, wait->request.expires_at_ns);
    step_show_status(wait->ctx,
                     "a second person must run `farshore approve %s` and type \"%s\" by %s",
                     wait->request.run, phrase, deadline);
}

/* Withdraw the request. True when the key changed first. */
static bool close_request(struct approval_wait *wait)
{
    struct wait attempts = wait_begin(WAIT_APPROVAL_CLOSED);
    wait->request.decision.state = APPROVAL_CLOSED;
    do {
        enum fs_status status =
            approval_key_write(&wait->key, &wait->request, &wait->revision, NULL);
        if (status != ST_AGAIN && status != ST_TIMEOUT) {
            return false;
        }
        if (has_changed(wait)) {
            return wait->entry.value.decision.state != APPROVAL_CLOSED;
        }
    } while (wait_pause(&attempts));
    return false;
}

/* ST_OK: wait->entry is what replaced the waiting request. */
static enum fs_status await_change(struct approval_wait *wait, struct err *err)
{
    char timeout[DURATION_TEXT_BYTES];
    int64_t remind_ns = 0, check_ns = 0;
    for (; !wait_is_over(&wait->polls); (void)wait_pause(&wait->polls)) {
        int64_t now = clock_mono_ns();
        if (now >= remind_ns) {
            remind(wait);
            remind_ns = now + REMINDER_NS;
        }
        if (has_changed(wait)) {
            return ST_OK;
        }
        if (now >= check_ns) {
            struct err why = {0};
            if (api_check_right(&wait->ctx->right, &why) == ST_REFUSED) {
                /* The key belongs to the lock's new holder, so the request is not closed. */
                return err_set(err, ST_REFUSED, "%s", why.text);
            }
            check_ns = now + LOCK_CHECK_NS;
        }
    }
    if (close_request(wait)) {
        return ST_OK;
    }
    (void)duration_print_lag(timeout, wait->timeout_ns);
    return step_is_stopping(wait->ctx)
               ? err_set(err, ST_REFUSED, "the run was stopped while it waited for approval")
               : err_set(err, ST_REFUSED, "no approval within %s; resuming the run asks again",
                         timeout);
}

/* The names are checked against the run's own list, and never against the one that came back. */
static enum fs_status check_decision(const struct approval_wait *wait, struct err *err)
{
    struct err why = {0};
    if (!holds_request(wait)) {
        return err_set(err, ST_REFUSED,
                       "the key `approval` of FARSHORE_LOCK was overwritten with a value that does "
                       "not answer this request; resuming the run asks again");
    }
    return approval_check_decision(&wait->request, &wait->entry.value.decision, &why) == ST_OK
               ? ST_OK
               : err_set(err, ST_REFUSED, "the stored decision is not valid: %.300s", why.text);
}

/* Journal the decision, and only then acknowledge it to the person who waits for that. */
static enum fs_status accept_decision(struct approval_wait *wait, struct api_reply *reply,
                                      struct err *err)
{
    struct approval_value *request = &wait->request;
    request->decision = wait->entry.value.decision;
    request->is_acknowledged = true;
    TEXT_BUF(text);
    approval_value_print(request, &text);
    TRY(strbuf_check(&text, err));
    TRY(journal_value(wait->ctx->right.journal, wait->ctx->step->id, "decision", text.text, err));
    (void)approval_key_write(&wait->key, request, &wait->entry.revision, NULL);
    strbuf_reset(&text);
    approval_put_decision(&request->decision, &text);
    text_copy(reply->text, sizeof(reply->text), text.text);
    reply->outcome = request->decision.state == APPROVAL_REJECTED ? OUTCOME_REFUSED : OUTCOME_OK;
    return ST_OK;
}

static enum fs_status ask_for_decision(struct api_reply *reply, struct approval_wait *wait,
                                       struct err *err)
{
    TRY(publish(wait, err));
    TRY(await_change(wait, err));
    TRY(check_decision(wait, err));
    return accept_decision(wait, reply, err);
}

/* The `send` of api_pass(). Whatever goes wrong, the reply is a refusal that says so. */
static enum fs_status ask_and_wait(void *context, struct api_reply *reply, struct err *)
{
    struct approval_wait *wait = context;
    struct err err = {0};
    wait->polls = step_wait(wait->ctx, WAIT_APPROVAL_DECIDED);
    wait->polls.time.limit_ns = wait->timeout_ns;
    enum fs_status status = ask_for_decision(reply, wait, &err);
    if (status != ST_OK) {
        reply->outcome = OUTCOME_REFUSED;
        text_copy(reply->text, sizeof(reply->text), err.text);
    }
    reply->took_ns = wait_elapsed_ns(&wait->polls);
    return ST_OK;
}

static enum fs_status request_approval(struct step_ctx *ctx, struct api_reply *reply,
                                       struct err *err)
{
    uint64_t timeout_ms = json_u64(json_span_text(ctx->step->body), "timeout_ms");
    if (timeout_ms == 0 || timeout_ms > UINT32_MAX) {
        return err_set(err, ST_INVALID, "the approval step has no valid timeout");
    }
    AUTO_FREE struct approval_wait *wait = calloc(1, sizeof(*wait));
    if (wait == NULL) {
        return err_no_memory(err);
    }
    TEXT_BUF(body);
    wait->ctx = ctx;
    wait->key = (struct approval_key){api_home(ctx->api), ctx->step->region, ctx->right.permit};
    wait->timeout_ns = (int64_t)timeout_ms * NS_PER_MS;
    TRY(approval_request_make(ctx->options, ctx->step, &wait->request, err));
    wait->request.at_ns = clock_wall_ns();
    wait->request.expires_at_ns = wait->request.at_ns + wait->timeout_ns;
    approval_value_print(&wait->request, &body);
    const struct api_passing passing = {.region = ctx->step->region,
                                        .subject = ctx->step->subject,
                                        .body = body.text,
                                        .send = ask_and_wait,
                                        .context = wait};
    TRY(strbuf_check(&body, err));
    return api_pass(&ctx->right, &passing, reply, err);
}

/* There is no check: an approval that an earlier process did not journal is never reused. */
const struct step_ops step_ops_approval = {
    .execute = request_approval,
    .render = step_fill_later,
};

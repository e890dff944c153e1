/*
 * api_gate.c - the gate that every change passes, whether it is a NATS request or not.
 *
 * How:   check the permit and the lock, and journal the intent. Once that is on disk, prove the
 *        stream's identity, and that the request removes no message that it must not. Check the
 *        permit and the lock again, send the request once, and journal its result.
 * See:   include/farshore/actions/api.h; tests/unit/actions/client/test_api.c
 */
#include "api_impl.h"
#include "farshore/actions/lock.h"
#include "farshore/actions/own_regions.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"

enum fs_status api_check_request(const struct api_right *right, const char *subject,
                                 const char *body, struct err *err)
{
    enum fs_status status = subject != NULL
                                ? permit_check_request(right->permit, subject, body, err)
                                : permit_check(right->permit, err);
    if (status == ST_OK && right->journal == NULL) {
        return err_set(err, ST_REFUSED, "cannot change anything without an open journal");
    }
    return status == ST_OK ? lock_check(right->lock, err) : status;
}

enum fs_status api_check_right(const struct api_right *right, struct err *err)
{
    return api_check_request(right, NULL, NULL, err);
}

void api_reach(const struct api_right *right, const char *point)
{
    if (right->reached != NULL) {
        right->reached(right->context, point);
    }
}

static enum fs_status check_passing(const struct api_right *right,
                                    const struct api_passing *passing, struct err *err)
{
    enum fs_status status =
        api_check_request(right, passing->is_nats ? passing->subject : NULL, passing->body, err);
    return status == ST_OK && passing->needs_own_lock
               ? lock_check_in(right->lock, passing->region, err)
               : status;
}

enum fs_status api_pass(const struct api_right *right, const struct api_passing *passing,
                        struct api_reply *reply, struct err *err)
{
    uint64_t number = 0;
    enum fs_status status = check_passing(right, passing, err);
    if (status != ST_OK) {
        return status;
    }
    const struct journal_request intent = {.step = right->step,
                                           .region = passing->region,
                                           .subject = passing->subject,
                                           .body = passing->body,
                                           .epoch = lock_epoch(right->lock)};
    status = journal_intent(right->journal, &intent, &number, err);
    if (status != ST_OK) {
        return status;
    }
    api_reach(right, "intent");
    const char *obstacle = "nothing was sent: the journal's copy did not get the intent";
    reply->is_namesake = false;
    if (right->await_copy != NULL) {
        status = right->await_copy(right->context, right->needs_copy, err);
    }
    if (status == ST_OK && passing->prove != NULL) {
        obstacle = reply->text;
        status = passing->prove(passing->context, reply, err);
    }
    if (status == ST_OK && right->lead != NULL) {
        obstacle = "nothing was sent: the request before it failed";
        status = right->lead(right->lead_context, err);
    }
    if (status == ST_OK) {
        obstacle = "nothing was sent: the lock was lost, or the confirmation is no longer valid";
        status = check_passing(right, passing, err);
    }
    if (status == ST_OK) {
        status = passing->send(passing->context, reply, err);
        api_reach(right, "sent");
    }
    struct journal_answer answer = {.outcome = reply->outcome,
                                    .code = reply->code,
                                    .text = reply->text,
                                    .took_ns = reply->took_ns};
    /* from the checks above, never from send() */
    if (status == ST_REFUSED || status == ST_TIMEOUT) {
        answer = (struct journal_answer){.outcome = OUTCOME_REFUSED, .text = obstacle};
    }
    (void)journal_answer(right->journal, number, &answer, NULL);
    return status;
}

/* ---- NATS requests ---- */

struct request {
    struct api *api;
    const struct api_right *right;
    const struct api_request *request;
};

static enum fs_status prove_request(void *context, struct api_reply *reply, struct err *err)
{
    const struct request *request = context;
    struct err why = {0}, undropped = {0};
    const struct drop *drop = &request->right->drop;
    /* The proof of a purge reads its stream again, and that reply also shows the stream's identity. */
    bool is_purge = js_subject_after(request->request->subject, JS_STREAM_PURGE) != NULL;
    enum fs_status dropping =
        is_purge ? api_prove_drop(request->api, drop, request->request, &undropped) : ST_OK;
    enum fs_status status = api_prove_stream(request->api, request->right, request->request, &why);
    bool is_namesake = status == ST_REFUSED;
    if (status == ST_OK && is_purge) {
        status = dropping;
        why = undropped;
    } else if (status == ST_OK) {
        status = api_prove_drop(request->api, drop, request->request, &why);
    }
    if (status == ST_OK) {
        return ST_OK;
    }
    api_reply_end(reply);
    *reply = (struct api_reply){.outcome = OUTCOME_REFUSED, .is_namesake = is_namesake};
    text_copy(reply->text, sizeof(reply->text), why.text);
    return err_set(err, status, "%s", why.text);
}

static enum fs_status send_request(void *context, struct api_reply *reply, struct err *err)
{
    const struct request *request = context;
    return api_send(request->api, request->request, reply, err);
}

enum fs_status api_change(struct api *api, const struct api_right *right,
                          const struct api_request *request, struct api_reply *reply,
                          struct err *err)
{
    struct request context = {api, right, request};
    const struct api_passing passing = {.region = request->region,
                                        .needs_own_lock = own_regions_are_many(api),
                                        .subject = request->subject,
                                        .body = request->body,
                                        .send = send_request,
                                        .prove = prove_request,
                                        .context = &context,
                                        .is_nats = true};
    return api_pass(right, &passing, reply, err);
}

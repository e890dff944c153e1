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
#include "farshore/base/wait.h"
#include "farshore/core/formats/js_api.h"

enum fs_status api_check_request(const struct api_right *right, const char *subject,
                                 const char *body, struct err *err)
{
    TRY(subject != NULL ? permit_check_request(right->permit, subject, body, err)
                        : permit_check(right->permit, err));
    if (right->journal == NULL) {
        return err_set(err, ST_REFUSED, "cannot change anything without an open journal");
    }
    return lock_check(right->lock, err);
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
    TRY(api_check_request(right, passing->is_nats ? passing->subject : NULL, passing->body, err));
    return passing->needs_own_lock ? lock_check_in(right->lock, passing->region, err) : ST_OK;
}

/* A change on its way through the gate. */
struct change {
    const struct api_right *right;
    const struct api_passing *passing;
    struct api_reply *reply;
    uint64_t number;      /* of its intent; 0 until that is on the disk */
    const char *obstacle; /* the journal's answer if the latest check has failed */
};

/* Journal the intent, and prove that the change may be sent. */
static enum fs_status prepare_change(struct change *change, struct err *err)
{
    const struct api_right *right = change->right;
    const struct api_passing *passing = change->passing;
    uint64_t number = 0;
    TRY(check_passing(right, passing, err));
    const struct journal_request intent = {.step = right->step,
                                           .region = passing->region,
                                           .subject = passing->subject,
                                           .body = passing->body,
                                           .epoch = lock_epoch(right->lock)};
    /* The intent is on the disk before the request leaves. After a crash with the request in
     * flight, the resume finds the step UNSURE, and waits for its effect before it sends again. */
    TRY(journal_intent(right->journal, &intent, &number, err));
    api_reach(right, "intent");
    change->number = number;
    change->obstacle = "nothing was sent: the journal's copy did not get the intent";
    change->reply->is_namesake = false;
    if (right->await_copy != NULL) {
        TRY(right->await_copy(right->context, right->needs_copy, err));
    }
    /* The proof follows the waits for the disk and the copy, so that it is fresh at the send. */
    if (passing->prove != NULL) {
        change->obstacle = change->reply->text;
        TRY(passing->prove(passing->context, change->reply, err));
    }
    return ST_OK;
}

/* It does not touch the journal. */
static enum fs_status send_change(struct change *change, struct err *err)
{
    const struct api_passing *passing = change->passing;
    change->obstacle =
        "nothing was sent: the lock was lost, or the confirmation is no longer valid";
    TRY(check_passing(change->right, passing, err));
    enum fs_status status = passing->send(passing->context, change->reply, err);
    api_reach(change->right, "sent");
    return status;
}

static void journal_result(const struct change *change, enum fs_status status)
{
    const struct api_reply *reply = change->reply;
    struct journal_answer answer = {.outcome = reply->outcome,
                                    .code = reply->code,
                                    .text = reply->text,
                                    .took_ns = reply->took_ns};
    /* from the checks, never from send() */
    if (status == ST_REFUSED || status == ST_TIMEOUT) {
        answer = (struct journal_answer){.outcome = OUTCOME_REFUSED, .text = change->obstacle};
    }
    if (change->number != 0) {
        (void)journal_answer(change->right->journal, change->number, &answer, NULL);
    }
}

enum fs_status api_pass(const struct api_right *right, const struct api_passing *passing,
                        struct api_reply *reply, struct err *err)
{
    struct change change = {.right = right, .passing = passing, .reply = reply};
    enum fs_status status = prepare_change(&change, err);
    if (status == ST_OK) {
        status = send_change(&change, err);
    }
    journal_result(&change, status);
    return status;
}

/* ---- NATS requests ---- */

static enum fs_status prove_request(void *context, struct api_reply *reply, struct err *err)
{
    const struct api_call *request = context;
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
    const struct api_call *request = context;
    return api_send(request->api, request->request, reply, err);
}

static struct api_passing passing_of(struct api_call *call)
{
    return (struct api_passing){.region = call->request->region,
                                .needs_own_lock = own_regions_are_many(call->api),
                                .subject = call->request->subject,
                                .body = call->request->body,
                                .send = send_request,
                                .prove = prove_request,
                                .context = call,
                                .is_nats = true};
}

enum fs_status api_change(struct api *api, const struct api_right *right,
                          const struct api_request *request, struct api_reply *reply,
                          struct err *err)
{
    struct api_call call = {api, right, request};
    const struct api_passing passing = passing_of(&call);
    return api_pass(right, &passing, reply, err);
}

/* A refusal has changed nothing, so the create's one intent covers each attempt. */
static enum fs_status send_when_name_is_free(struct change *create, struct err *err)
{
    struct wait wait = wait_begin(WAIT_NAME_FREED);
    enum fs_status status = ST_OK;
    wait_sleep(DELAY_ORDER_NS);
    do {
        status = send_change(create, err);
    } while (status == ST_OK && create->reply->code == JS_ERR_NAME_IN_USE && wait_retry(&wait));
    return status;
}

enum fs_status api_replace_stream(struct api_call delete_call, struct api_call create_call,
                                  struct api_reply *reply, struct err *err)
{
    const struct api_passing deleting = passing_of(&delete_call);
    const struct api_passing creating = passing_of(&create_call);
    API_REPLY(delete_reply);
    struct change deletion = {
        .right = delete_call.right, .passing = &deleting, .reply = &delete_reply};
    struct change create = {.right = create_call.right, .passing = &creating, .reply = reply};
    enum fs_status status = prepare_change(&create, err);
    if (status == ST_OK) {
        create.obstacle = "nothing was sent: the request before it failed";
        enum fs_status deleted = prepare_change(&deletion, err);
        if (deleted == ST_OK) {
            deleted = send_change(&deletion, err);
        }
        status = deleted;
        if (deleted == ST_OK) {
            status = send_when_name_is_free(&create, err);
        }
        journal_result(&deletion, deleted);
    }
    journal_result(&create, status);
    return status;
}

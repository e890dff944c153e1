/*
 * test_permit_canary.c - the gate sends nothing for a rehearsal but what concerns its own streams.
 *
 * The linker replaces the lock, the journal and the connection (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include "actions/client/api_impl.h"
#include "actions/client/bulk.h"
#include "farshore/actions/lock.h"

#define OWN_REQUEST "$JS.API.STREAM.DELETE.FARSHORE_CANARY"

static int sent, journaled;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
typeof(api_send) __wrap_api_send;
typeof(api_prove_drop) __wrap_api_prove_drop;
typeof(lock_check) __wrap_lock_check;
typeof(lock_epoch) __wrap_lock_epoch;
typeof(journal_intent) __wrap_journal_intent;
typeof(journal_answer) __wrap_journal_answer;

enum fs_status __wrap_api_send(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    (void)api, (void)request, (void)reply, (void)err;
    sent++;
    return ST_OK;
}

enum fs_status __wrap_api_prove_drop(struct api *api, const struct drop *drop,
                                     const struct api_request *request, struct err *err)
{
    (void)api, (void)drop, (void)request, (void)err;
    return ST_OK;
}

enum fs_status __wrap_lock_check(struct lock *lock, struct err *err)
{
    (void)lock, (void)err;
    return ST_OK;
}

uint64_t __wrap_lock_epoch(const struct lock *lock)
{
    (void)lock;
    return 1;
}

enum fs_status __wrap_journal_intent(struct journal *journal, const struct journal_request *request,
                                     uint64_t *number, struct err *err)
{
    (void)journal, (void)request, (void)err;
    *number = (uint64_t)++journaled;
    return ST_OK;
}

enum fs_status __wrap_journal_answer(struct journal *journal, uint64_t number,
                                     const struct journal_answer *answer, struct err *err)
{
    (void)journal, (void)number, (void)answer, (void)err;
    return ST_OK;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static enum fs_status send_other(void *context, struct api_reply *reply, struct err *err)
{
    (void)context, (void)reply, (void)err;
    sent++;
    return ST_OK;
}

/* Try one change of each way, and expect that status of all but the canary's own. */
static void try_changes(bool is_canary, enum fs_status expected)
{
    static const char *const subjects[] = {
        "$JS.API.STREAM.DELETE.ORDERS", "$JS.API.META.LEADER.STEPDOWN",
        "$JS.API.STREAM.UPDATE.KV_FARSHORE_LOCK", "$KV.FARSHORE_STATE.run"};
    const struct permit_grounds grounds = {.sentence = "a", .typed = "a", .reason = "r"};
    struct permit *permit = NULL;
    struct api_reply reply = {0};
    assert_int_equal(permit_make(&permit, &grounds, NULL), ST_OK);
    if (is_canary) {
        permit_limit_to_canary(permit);
    }
    const struct api_right right = {.permit = permit, .journal = (struct journal *)&journaled};
    sent = journaled = 0;
    for (size_t i = 0; i < sizeof(subjects) / sizeof(subjects[0]); i++) {
        const struct api_request request = {.subject = subjects[i]};
        assert_int_equal(api_change(NULL, &right, &request, &reply, NULL), expected);
    }
    /* DNS, Kubernetes and custom steps, whatever they call their request. */
    const struct api_passing other = {.subject = OWN_REQUEST, .send = send_other};
    assert_int_equal(api_pass(&right, &other, &reply, NULL), expected);
    assert_int_equal(api_check_right(&right, NULL), expected);
    const struct api_request state = {.subject = "$KV.FARSHORE_STATE.run"};
    assert_int_equal(api_publish(NULL, permit, &state, &reply, NULL), expected);
    if (is_canary) {
        assert_int_equal(bulk_send(NULL, &right, "$JS.SNAPSHOT.RESTORE.ORDERS.1", "x", 1, NULL),
                         ST_REFUSED);
    }
    const struct api_request own = {.subject = OWN_REQUEST};
    assert_int_equal(api_change(NULL, &right, &own, &reply, NULL), ST_OK);
    permit_revoke(permit);
    assert_int_equal(api_change(NULL, &right, &own, &reply, NULL), ST_REFUSED);
    permit_free(permit);
}

static void a_limited_permit_sends_only_its_own_request(void **state)
{
    (void)state;
    try_changes(true, ST_REFUSED);
    assert_int_equal(sent, 1);
    assert_int_equal(journaled, 1);
}

static void an_ordinary_permit_sends_them_all(void **state)
{
    (void)state;
    try_changes(false, ST_OK);
    assert_int_equal(sent, 7);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_limited_permit_sends_only_its_own_request),
        cmocka_unit_test(an_ordinary_permit_sends_them_all),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

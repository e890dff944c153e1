/*
 * readiness_buckets.c - the lock, the state and the journal that a run keeps in the standby, and who
 * fills the state.
 *
 * Why:   a run without its lock does not start; one that locks another account's bucket excludes
 *        nobody.
 * Rules: a bucket is a stream of an account: that of the first operator.app login.
 * See:   docs/CHECK.md "Checks"
 */
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/view_kept.h"
#include "readiness_accounts.h"
#include "readiness_survey.h"

static const struct bucket {
    const char *stream, *name;
    enum ready_result missing;
    const char *purpose;
} buckets[] = {
    {"KV_FARSHORE_LOCK", "FARSHORE_LOCK", READY_STOP, "the lock, which every run takes"},
    {"KV_FARSHORE_STATE", "FARSHORE_STATE", READY_WARN, "the state that an observer stores"},
    {"FARSHORE_JOURNAL", "FARSHORE_JOURNAL", READY_WARN, "the journal's second copy"},
};

/* Remedies that are given once for all three. */
struct advice {
    bool is_missing;
    const char *listed; /* an account of a later login in which a bucket was found; NULL none */
};

/* The bucket of that account, and another's of its name; NULL none. */
struct found {
    const struct ready_stream *own, *other;
};

static struct found find_bucket(const struct judge *judge, const char *name, const char *account)
{
    struct found found = {NULL, NULL};
    for (uint32_t i = 0; i < judge->facts->stream_count; i++) {
        const struct ready_stream *row = &judge->facts->streams[i];
        if (strcmp(row->name, name) != 0) {
            continue;
        }
        if (text_equal(row->account, account)) {
            found.own = row;
        } else if (found.other == NULL ||
                   ready_login_in(judge, ready_acting_region(judge), row->account) != NULL) {
            found.other = row;
        }
    }
    return found;
}

static void advise_move(struct judge *judge, const struct bucket *bucket, const char *region)
{
    ADD_REMEDY(judge, "move it: nats stream edit ", bucket->stream, " --cluster ");
    strbuf_put_shell(&judge->check->remedy, region);
}

static void judge_found(struct judge *judge, const struct bucket *bucket, const char *region,
                        const struct ready_stream *found)
{
    if (!text_equal(found->region, region) && text_equal(found->region, judge->primary)) {
        ITEM(judge, bucket->missing, bucket->name, "lives in ", found->region,
             ", which has the streams, and would be lost with them: ", bucket->purpose);
        advise_move(judge, bucket, region);
    } else if (!text_equal(found->region, region)) {
        ITEM(judge, READY_WARN, bucket->name, "lives in ",
             found->region != NULL ? found->region : "?", " and not in ", region,
             ", where the lock belongs");
        advise_move(judge, bucket, region);
    } else if (found->leader == NULL) {
        ITEM(judge, bucket->missing, bucket->name, "has no leader: it takes no writes");
        ADD_REMEDY(judge, "bring servers back until most replicas of ", bucket->stream, " live");
    } else {
        ITEM(judge, READY_GO, bucket->name, "in ", region, ", leader ", found->leader);
    }
}

/* A configuration that lists the other account first takes that lock, for the same streams. */
static void warn_of_second_lock(struct judge *judge, const struct bucket *bucket, const char *other)
{
    if (bucket->missing != READY_STOP || other == NULL ||
        ready_login_in(judge, ready_acting_region(judge), other) == NULL) {
        return;
    }
    judge->item_account = other;
    ITEM(judge, READY_WARN, bucket->name, "exists in account ", ready_account_name(judge, other),
         " too: with two locks, two operators can act at once");
    ADD_REMEDY(judge,
               "list the same account first in every configuration, and delete the bucket "
               "FARSHORE_LOCK of account ",
               ready_account_name(judge, other));
}

static void judge_bucket(struct judge *judge, const struct bucket *bucket, const char *account,
                         struct advice *advice)
{
    const char *region = ready_lock_region(judge);
    const struct found found = find_bucket(judge, bucket->stream, account);
    const char *other = found.other != NULL ? found.other->account : NULL;
    judge->item_account = account;
    if (found.own != NULL) {
        judge_found(judge, bucket, region, found.own);
        warn_of_second_lock(judge, bucket, other);
    } else if (account == NULL && other != NULL) {
        ITEM(judge, READY_UNKNOWN, bucket->name, "exists in account ",
             ready_account_name(judge, other),
             ", but the account of the first operator.app login is unknown");
    } else if (!ready_has_region(judge, region)) {
        ITEM(judge, READY_UNKNOWN, bucket->name, "not found, and not all of ", region,
             " is known: ", bucket->purpose);
    } else if (other != NULL) {
        bool is_listed = ready_login_in(judge, ready_acting_region(judge), other) != NULL;
        ITEM(judge, bucket->missing, bucket->name, "missing in account ",
             ready_account_name(judge, account), ", that of the first login; the one in account ",
             ready_account_name(judge, other), " is not used: ", bucket->purpose);
        advice->listed = is_listed ? other : advice->listed;
        advice->is_missing = advice->is_missing || !is_listed;
    } else {
        ITEM(judge, bucket->missing, bucket->name, "missing: ", bucket->purpose);
        advice->is_missing = true;
    }
}

/* Runs use the first operator.app login; observers and consoles use the first observe login. */
static void judge_first_logins(struct judge *judge, const char *account)
{
    static const struct {
        enum ready_login_kind kind;
        const char *key;
    } lists[] = {{READY_LOGIN_APP, "operator.app"}, {READY_LOGIN_OBSERVE, "observe"}};
    for (size_t k = 0; account != NULL && k < sizeof(lists) / sizeof(lists[0]); k++) {
        bool is_wrong = false;
        for (uint32_t i = 0; i < judge->facts->region_count; i++) {
            char name[READY_NAME_BYTES];
            const char *region = judge->facts->regions[i].name;
            const struct ready_login *login = ready_first_login(judge, region, lists[k].kind);
            if (login == NULL || login->account == NULL || text_equal(login->account, account) ||
                ready_is_in_wrong_account(judge, login)) { /* the check of logins reports that */
                continue;
            }
            is_wrong = true;
            judge->item_account = login->account;
            ITEM(judge, READY_WARN, ready_stream_name(name, region, lists[k].key),
                 "begins with a login of account ", ready_account_name(judge, login->account),
                 ", but runs keep the buckets in account ", ready_account_name(judge, account));
        }
        if (is_wrong) {
            EVIDENCE(judge, "; nats.", lists[k].key, " begins with another account");
            ADD_REMEDY(judge, "list a login of account ", ready_account_name(judge, account),
                       " first under nats.", lists[k].key, " of every region");
        }
    }
}

void ready_check_buckets(struct judge *judge)
{
    const char *region = ready_lock_region(judge);
    struct advice advice = {0};
    struct ready_number there;
    if (!ready_tells_anything(judge, region)) {
        (void)ready_need_region(judge, region);
        return;
    }
    ready_rests_on(judge, judge->facts_age_ns);
    const char *account = ready_own_account(judge);
    for (size_t i = 0; i < sizeof(buckets) / sizeof(buckets[0]); i++) {
        judge_bucket(judge, &buckets[i], account, &advice);
    }
    EVIDENCE(judge, ready_print(&there, ready_count(judge, READY_GO)), " of 3 are in ", region);
    ready_say_unknown(judge, ", ");
    if (advice.listed != NULL) {
        ADD_REMEDY(judge, "list the login of account ", ready_account_name(judge, advice.listed),
                   " first under nats.operator.app and nats.observe");
    }
    if (advice.is_missing) {
        ADD_REMEDY(judge, "create what is missing: `farshore setup`");
    }
    if (advice.listed == NULL) { /* else the two remedies would contradict each other */
        judge_first_logins(judge, account);
    }
}

/* Without one a failover works for whoever watched the region die, and for nobody else. */
void ready_check_observer(struct judge *judge)
{
    struct observer_view observer;
    view_observer(judge->model, &observer);
    ready_rests_on(judge, observer.age_ns);
    EVIDENCE(judge, observer.text);
    switch (observer.state) {
    case OBSERVER_ALIVE:
        ready_raise(judge, observer.severity == SEV_OK ? READY_GO : READY_WARN);
        if (observer.severity != SEV_OK) {
            REMEDY(judge, "make room for its recordings, or say where else in recording.folder");
        }
        return;
    case OBSERVER_OLD:
        ready_raise(judge, READY_WARN);
        REMEDY(judge, "start it again where it ran: systemctl restart farshore-observe");
        return;
    case OBSERVER_NONE:
        ready_raise(judge, READY_WARN);
        REMEDY(judge, "run `farshore observe` as a service outside the primary: `farshore setup "
                      "unit` prints its systemd unit");
        return;
    case OBSERVER_UNKNOWN:
        ready_raise(judge, READY_UNKNOWN);
        return;
    }
}

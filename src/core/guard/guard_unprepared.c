/*
 * guard_unprepared.c - the findings of G5, G6, G7 and G25 on a deployment that has no lock bucket, or
 * whose origins farshore never saw alive.
 *
 * See: guard_table.c; plan_unseen.c; tests/unit/core/plan/test_plan_unseen.c
 */
#include <string.h>

#include "core/plan/plan_unseen.h"
#include "core/util/versions.h"
#include "farshore/base/text.h"
#include "guard_impl.h"

bool guard_find_unopened(struct guarding *guarding)
{
    const struct plan *plan = guarding->plan;
    bool is_flagged = false;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        is_flagged = is_flagged || plan->streams[i].unseen.is_listed;
    }
    if (!is_flagged || versions_all_from(guarding->model, guarding->from, 2, 11, 4) != TRI_YES) {
        return false;
    }
    FIND(guarding, GUARD_STOP, 0, "the servers refuse the fence: the meta leader has flagged ",
         plan->from, " offline",
         plan->verb == VERB_FENCE ? "" : ", and does not know the names of its servers");
    if (plan->verb != VERB_FENCE) {
        SET_REMEDY(guarding, "Name the servers: add --stream-config FILE with the saved output of ",
                   "`nats stream info STREAM --json`, or with {\"config\": CONFIG, \"cluster\": ",
                   "{\"replicas\": [{\"name\": SERVER}]}}.");
    }
    return true;
}

void guard_lock_or_setup(struct guarding *guarding)
{
    const struct plan_lock *lock = &guarding->facts->lock;
    if (lock->state != LOCK_MISSING || guarding->step != GUARD_ALL ||
        !guard_will(guarding, DO_SETUP)) {
        guard_lock(guarding);
        return;
    }
    const char *name = guarding->plan->steps[0].region;
    uint32_t region = model_find_region(guarding->model, name);
    if (view_stream_created(guarding->model, "KV_FARSHORE_LOCK") > 0) {
        FIND(guarding, GUARD_STOP, 0,
             "the bucket FARSHORE_LOCK is not in the account of the first operator.app login");
        SET_REMEDY(guarding, "Put the login of the account that has the bucket first in ",
                   "nats.operator.app: every operator must use the same lock.");
    } else if (region == ROW_NONE || !judge_answers(guarding->model, region)) {
        FIND(guarding, GUARD_STOP, 0, "there is no bucket FARSHORE_LOCK, and the lock region ",
             name, " does not answer");
        SET_REMEDY(guarding, "Set lock.region in the configuration to a region that is alive.");
    } else {
        FIND(guarding, GUARD_GO, 0, "there is no bucket FARSHORE_LOCK: the run creates it in ",
             name, ", then takes the lock");
    }
}

void guard_remedy_config(struct guarding *guarding, const struct plan_stream *stream)
{
    bool is_missing = text_equal(stream->lack, PLAN_NEVER_SEEN);
    if (!stream->unseen.is_unseen) {
        return;
    }
    if (stream->unseen.is_assigned == TRI_NO) {
        SET_REMEDY(guarding, "The servers have no stream ", stream->origin,
                   ": delete its mirror, or name only the other streams with --streams.");
    } else if (is_missing && judge_answers(guarding->model, guarding->from)) {
        SET_REMEDY(guarding, guarding->plan->from,
                   " answers, and has not reported the config yet: ", "try again with --for 15s.");
    } else if (is_missing) {
        SET_REMEDY(guarding,
                   "Wait: the meta leader lists a dead stream's config within 4 minutes of ",
                   "the crash, and farshore waits for it unless --for is given. Or add ",
                   "--stream-config FILE, the saved output of `nats stream info STREAM --json`.");
    } else if (stream->subjects == NULL || stream->unseen.is_from_file) {
        SET_REMEDY(guarding,
                   "Add --stream-config FILE with the stream's last config from before the ",
                   "outage, or name only the other streams with --streams.");
    }
}

static void find_unlisted(struct guarding *guarding, const struct plan_stream *first, int64_t count)
{
    struct ready_number more;
    FIND(guarding, GUARD_WARN, -1, "the consumers of ", first->origin, count > 1 ? " and " : "",
         count > 1 ? ready_print(&more, count - 1) : "", count > 1 ? " more streams" : "",
         " are not created: the meta leader does not list them yet");
    SET_REMEDY(guarding,
               "Accept it with --waive G25 to restore writes now. Then run `farshore plan ",
               "consumers`, which waits until the meta leader lists them, within 4 minutes of the ",
               "crash.");
}

bool guard_find_unknown_floors(struct guarding *guarding)
{
    const struct plan *plan = guarding->plan;
    const struct plan_stream *first = NULL;
    struct ready_number number;
    int64_t unlisted = 0, count = 0;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (stream->unseen.is_unseen && stream->lack == NULL) {
            count += stream->unseen.consumer_count;
            first = stream->unseen.consumers == NULL && unlisted++ == 0 ? stream : first;
        }
    }
    if (first != NULL) {
        find_unlisted(guarding, first, unlisted);
    }
    if (count == 0) {
        return first != NULL;
    }
    bool is_skipping = plan->floors == FLOORS_SKIP;
    FIND(guarding, GUARD_WARN, -1, "the ack floor of ", ready_print(&number, count),
         count == 1 ? " consumer" : " consumers", " is unknown: ",
         is_skipping ? "every message from before the failover is skipped, processed or not"
                     : "every retained message is delivered again",
         " (--unknown-floors ", name_of(&names_plan_floors, plan->floors), ")");
    SET_REMEDY(guarding, "Accept it with --waive G25, or choose --unknown-floors ",
               is_skipping ? "redeliver: no message is missed, but every retained message is "
                             "delivered again."
                           : "skip: no message is delivered twice, but messages that were not "
                             "processed before the outage are missed.");
    return true;
}

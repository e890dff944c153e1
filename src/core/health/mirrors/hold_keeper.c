/*
 * hold_keeper.c - see hold_keeper.h.
 *
 * Why:   a hold that trailed the workers would have no race, but finished jobs would pile up behind a
 *        postponed one, or while the observer is down. So it is parked except during a release.
 * How:   a delete takes effect only once the meta group has it, which needs a round trip between the
 *        regions. So the hold is armed at the request, and again at the advisory. If the delete
 *        still came first, the audit finds the jobs that were taken. The hold is parked without waiting
 *        for that, and parked again with the result.
 *        The jobs that were finished while the hold was armed are swept out afterwards, by
 *        acknowledging them for the hold, because the servers might never look at them again.
 * Rules: only a list that was requested after the last delete can park the hold.
 *        The sweep leaves out open jobs, because it would take them if it met the next delete.
 * See:   job_audit.c; taken_jobs.c; src/session/session_holds.c; tests/unit/core/health/mirrors/test_hold_keeper.c
 */
#include "farshore/core/health/hold_keeper.h"

#include "farshore/base/duration.h"
#include "farshore/core/formats/jsz.h"
#include "farshore/core/formats/queue_mirror.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/util/wide.h"

#define RETRY_NS NS_PER_S
#define ATTEMPTS_MOST 10
#define DELETE_NS (5 * NS_PER_S)     /* after this, a request without an advisory has failed */
#define MODEL_LAG_NS (30 * NS_PER_S) /* until the model shows what was changed here */
#define PARTIAL_NS (900 * NS_PER_S)  /* for which other workers' finished jobs may pile up */
#define ACK_EFFORT 1000              /* leaving a job out costs 1 */
#define EFFORT_AT_ONCE (100 * ACK_EFFORT)

/* ---- lists ---- */

static bool has_worker_for(void *reply, const char *subject)
{
    for (struct json_list rows = json_list(*(struct json_span *)reply, "consumers");
         json_list_object(&rows);) {
        if (queue_consumer_covers(json_get(rows.item, "config"), subject)) {
            return true;
        }
    }
    return false;
}

static void take_worker(const struct jsz_consumer *one, struct hold_list *out)
{
    bool is_lowest = out->newest_ns == 0 || one->ack_seq < out->floor_seq;
    out->floor_seq = is_lowest ? one->ack_seq : out->floor_seq;
    out->newest_ns = wide_later(out->newest_ns, one->created_ns);
    out->delivered_seq =
        one->delivered_seq > out->delivered_seq ? one->delivered_seq : out->delivered_seq;
}

bool hold_list_read(struct json_span reply, struct json_span config, struct hold_list *out)
{
    char subject[QUEUE_SUBJECT_BYTES];
    struct jsz_consumer one;
    *out = (struct hold_list){0};
    if (json_has(reply, "error") || json_type(reply, "consumers") != JSON_ARRAY) {
        return false;
    }
    for (struct json_list rows = json_list(reply, "consumers"); json_list_object(&rows);) {
        struct json_reader in = json_reader(rows.item);
        if (!jsz_read_consumer(&in, &one)) {
            continue;
        }
        out->at_ns = wide_later(out->at_ns, wide_later(one.now_ns, one.created_ns));
        if (!consumer_is_of_mirror(one.config)) {
            take_worker(&one, out);
        } else if (text_equal(one.name, QUEUE_HOLD)) {
            out->hold_created_ns = one.created_ns;
            out->is_parked = !queue_hold_position(one.ack_seq).is_armed;
        }
    }
    out->is_covered =
        config.length > 0 && !queue_find_uncovered(config, has_worker_for, &reply, subject);
    return true;
}

/* ---- phases ---- */

void hold_keeper_init(struct hold_keeper *keeper, const struct fs_alloc *alloc)
{
    *keeper = (struct hold_keeper){0};
    job_audit_init(&keeper->audit, alloc);
}

void hold_keeper_destroy(struct hold_keeper *keeper)
{
    job_audit_destroy(&keeper->audit);
}

static void enter(struct hold_keeper *keeper, enum hold_phase phase, int64_t mono_ns)
{
    keeper->phase = phase;
    keeper->turn++;
    keeper->attempts = 0;
    keeper->changed_mono_ns = keeper->due_mono_ns = keeper->reset_due_mono_ns = mono_ns;
}

static void arm(struct hold_keeper *keeper, int64_t mono_ns)
{
    job_audit_suspect(&keeper->audit, mono_ns);
    if (keeper->phase == HOLD_ARMED) {
        keeper->turn++;
    } else if (keeper->phase != HOLD_ARMING) {
        keeper->deletes = 0;
        enter(keeper, HOLD_ARMING, mono_ns);
    }
}

static bool is_alarm_raised(const struct hold_keeper *keeper)
{
    return keeper->parking.may_have_missed && keeper->parking.parked_ns > keeper->acknowledged_ns;
}

/* A position keeps an earlier alarm until that is acknowledged, because no process may have seen it. */
static void park(struct hold_keeper *keeper, int64_t parked_ns, int64_t mono_ns)
{
    keeper->parking =
        (struct hold_position){.may_have_missed = keeper->has_missed || is_alarm_raised(keeper),
                               .is_unaudited = keeper->audit.is_suspect && !keeper->is_given_up,
                               .parked_ns = parked_ns};
    keeper->has_missed = false;
    enter(keeper, HOLD_PARKING, mono_ns);
}

static void end_release(struct hold_keeper *keeper, const struct hold_list *list, int64_t mono_ns)
{
    bool is_unwatched = keeper->is_inherited && list->newest_ns > list->hold_created_ns;
    keeper->is_inherited = false;
    keeper->is_given_up = !list->is_covered;
    keeper->has_missed = keeper->has_missed || is_unwatched || !list->is_covered;
    job_audit_suspect(&keeper->audit, mono_ns);
    park(keeper, list->at_ns + NS_PER_MS, mono_ns);
}

static void begin_sweep(struct hold_keeper *keeper, const struct hold_list *list, int64_t mono_ns)
{
    struct hold_sweep *sweep = &keeper->sweep;
    sweep->seq =
        keeper->first_seq > keeper->audit.base_seq ? keeper->first_seq : keeper->audit.base_seq;
    sweep->last_seq = list->delivered_seq;
    sweep->floor_seq = sweep->is_blind ? list->delivered_seq : list->floor_seq;
    sweep->is_blind = sweep->is_blind && (!list->is_covered || sweep->seq <= sweep->last_seq);
    keeper->due_mono_ns = mono_ns;
    if (!list->is_covered || sweep->seq > sweep->last_seq) {
        enter(keeper, HOLD_PARKED, mono_ns);
    }
}

/* ---- requests ---- */

static struct hold_request next_reset(struct hold_keeper *keeper, uint64_t seq, int64_t mono_ns)
{
    if (keeper->attempts++ == ATTEMPTS_MOST) { /* hold_keeper_note_model() starts again */
        enter(keeper, HOLD_PARKED, mono_ns);
        return (struct hold_request){0};
    }
    keeper->reset_due_mono_ns = mono_ns + RETRY_NS;
    return (struct hold_request){HOLD_SEND_RESET, keeper->turn, seq};
}

static struct hold_request next_list(struct hold_keeper *keeper, int64_t pause_ns, int64_t mono_ns)
{
    if (mono_ns < keeper->due_mono_ns) {
        return (struct hold_request){0};
    }
    keeper->due_mono_ns = mono_ns + pause_ns;
    return (struct hold_request){HOLD_SEND_LIST, keeper->turn, 0};
}

static struct hold_request next_ack(struct hold_keeper *keeper, int64_t mono_ns)
{
    struct hold_sweep *sweep = &keeper->sweep;
    while (mono_ns >= keeper->due_mono_ns) {
        if (sweep->seq > sweep->last_seq) {
            sweep->is_blind = false;
            enter(keeper, HOLD_PARKED, mono_ns);
            break;
        }
        uint64_t seq = sweep->seq++;
        bool is_swept = seq <= sweep->floor_seq || job_audit_is_lingering(&keeper->audit, seq);
        sweep->effort += is_swept ? ACK_EFFORT : 1;
        if (sweep->effort >= EFFORT_AT_ONCE) {
            sweep->effort = 0;
            keeper->due_mono_ns = mono_ns + HOLD_PACE_NS;
        }
        if (is_swept) {
            return (struct hold_request){HOLD_SEND_ACK, keeper->turn, seq};
        }
    }
    return (struct hold_request){0};
}

static struct hold_request next_of_hold(struct hold_keeper *keeper, int64_t mono_ns)
{
    bool is_reset_due = mono_ns >= keeper->reset_due_mono_ns;
    int64_t age_ns = mono_ns - keeper->changed_mono_ns;
    switch (keeper->phase) {
    case HOLD_PARKED:
        break;
    case HOLD_ARMING:
        return is_reset_due ? next_reset(keeper, QUEUE_HOLD_ARMED_SEQ, mono_ns)
                            : (struct hold_request){0};
    case HOLD_ARMED:
        return next_list(keeper, wide_clamp(age_ns / 10, RETRY_NS, 10 * RETRY_NS), mono_ns);
    case HOLD_PARKING:
        return is_reset_due ? next_reset(keeper, queue_hold_seq(keeper->parking), mono_ns)
                            : (struct hold_request){0};
    case HOLD_SWEEPING:
        return keeper->sweep.last_seq != 0 ? next_ack(keeper, mono_ns)
                                           : next_list(keeper, RETRY_NS, mono_ns);
    }
    return (struct hold_request){0};
}

struct hold_request hold_keeper_next(struct hold_keeper *keeper, int64_t mono_ns)
{
    static const enum hold_request_kind kinds[] = {[AUDIT_IDLE] = HOLD_SEND_NOTHING,
                                                   [AUDIT_INFO] = HOLD_SEND_INFO,
                                                   [AUDIT_DETAILS] = HOLD_SEND_DETAILS,
                                                   [AUDIT_LIST] = HOLD_SEND_AUDIT_LIST};
    struct hold_request request = next_of_hold(keeper, mono_ns);
    if (request.kind == HOLD_SEND_NOTHING) {
        request.kind = kinds[job_audit_next(&keeper->audit, mono_ns)];
        request.turn = keeper->audit.turn;
    }
    return request;
}

/* ---- what arrives ---- */

void hold_keeper_note_new_hold(struct hold_keeper *keeper, int64_t mono_ns)
{
    const struct fs_alloc *alloc = keeper->audit.fates.alloc;
    hold_keeper_destroy(keeper);
    hold_keeper_init(keeper, alloc);
    keeper->parked_by_mono_ns = mono_ns + MODEL_LAG_NS;
}

void hold_keeper_note_request(struct hold_keeper *keeper, int64_t mono_ns)
{
    arm(keeper, mono_ns);
    keeper->deletes++;
    keeper->delete_mono_ns = mono_ns;
}

void hold_keeper_note_deleted(struct hold_keeper *keeper, int64_t mono_ns)
{
    arm(keeper, mono_ns);
    keeper->deletes -= keeper->deletes > 0 ? 1 : 0;
    keeper->due_mono_ns = wide_least(keeper->due_mono_ns, mono_ns);
}

void hold_keeper_note_created(struct hold_keeper *keeper, int64_t mono_ns)
{
    keeper->audit.is_wanted = true;
    keeper->due_mono_ns = wide_least(keeper->due_mono_ns, mono_ns);
}

/* What an earlier observer has left. */
static void inherit(struct hold_keeper *keeper, const struct held_queue *queue, int64_t mono_ns)
{
    keeper->parking = queue->hold;
    keeper->is_inherited = keeper->sweep.is_blind =
        queue->hold.is_armed || queue->hold.is_unaudited;
    /* A queue that has never had a consumer for some subject would be armed at each start. */
    keeper->is_given_up = true;
    keeper->changed_mono_ns = mono_ns - MODEL_LAG_NS;
}

void hold_keeper_note_model(struct hold_keeper *keeper, const struct held_queue *queue,
                            int64_t mono_ns)
{
    bool is_first = !keeper->is_seen && keeper->turn == 0;
    if (is_first && queue->hold.is_armed && mono_ns < keeper->parked_by_mono_ns) {
        return;
    }
    keeper->is_seen = true;
    keeper->audit.is_wanted = keeper->audit.is_wanted || queue->removed != keeper->removed;
    keeper->removed = queue->removed;
    keeper->first_seq = queue->first_seq;
    keeper->acknowledged_ns = queue->acknowledged_ns;
    if (is_first) {
        inherit(keeper, queue, mono_ns);
    }
    if (keeper->phase != HOLD_PARKED || mono_ns - keeper->changed_mono_ns < MODEL_LAG_NS) {
        return;
    }
    keeper->is_given_up = keeper->is_given_up && queue->is_uncovered && queue->has_workers;
    bool is_exposed = queue->is_uncovered && !keeper->is_given_up;
    bool is_outdated = queue->hold.is_armed ||
                       (queue->hold.is_unaudited && (is_first || !keeper->audit.is_suspect)) ||
                       (is_alarm_raised(keeper) && !queue->hold.may_have_missed);
    keeper->is_inherited = keeper->is_inherited || (is_first && is_exposed);
    if (is_exposed || is_outdated) {
        arm(keeper, mono_ns);
    }
}

void hold_keeper_note_reset(struct hold_keeper *keeper, uint32_t turn, int64_t mono_ns)
{
    if (turn != keeper->turn) {
        return;
    }
    if (keeper->phase == HOLD_ARMING) {
        enter(keeper, HOLD_ARMED, mono_ns);
    } else if (keeper->phase == HOLD_PARKING) {
        keeper->sweep.last_seq = 0;
        enter(keeper, keeper->is_given_up ? HOLD_PARKED : HOLD_SWEEPING, mono_ns);
    }
}

void hold_keeper_note_list(struct hold_keeper *keeper, uint32_t turn, const struct hold_list *list,
                           int64_t mono_ns)
{
    if (turn != keeper->turn) {
        return;
    }
    if (keeper->phase == HOLD_SWEEPING && keeper->sweep.last_seq == 0) {
        begin_sweep(keeper, list, mono_ns);
    } else if (keeper->phase == HOLD_ARMED) {
        bool awaits_delete = keeper->deletes > 0 && mono_ns - keeper->delete_mono_ns < DELETE_NS;
        bool is_overdue = list->newest_ns != 0 && mono_ns - keeper->changed_mono_ns >= PARTIAL_NS;
        if (!awaits_delete && (list->is_covered || is_overdue)) {
            end_release(keeper, list, mono_ns);
        } else if (list->is_parked) { /* an earlier reset has overtaken the arming */
            enter(keeper, HOLD_ARMING, mono_ns);
        }
    }
}

void hold_keeper_note_audit_list(struct hold_keeper *keeper, uint32_t turn,
                                 const struct hold_list *list, int64_t mono_ns)
{
    if (list->is_covered) {
        job_audit_note_floor(&keeper->audit, turn, list->floor_seq);
    }
    if (job_audit_note_list(&keeper->audit, turn, list->newest_ns, list->is_covered, mono_ns)) {
        keeper->has_missed = true;
    }
    if (keeper->phase == HOLD_ARMING || keeper->phase == HOLD_ARMED) {
        return;
    }
    if (keeper->has_missed) {
        park(keeper, list->at_ns + NS_PER_MS, mono_ns);
    } else if (keeper->parking.is_unaudited && !keeper->audit.is_suspect) {
        park(keeper, keeper->parking.parked_ns, mono_ns);
    }
}

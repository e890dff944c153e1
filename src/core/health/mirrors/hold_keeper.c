/*
 * hold_keeper.c - see hold_keeper.h.
 *
 * Why:   a hold that trailed the workers would have no race, but finished jobs would pile up behind a
 *        postponed one, or while the observer is down. So it is parked except during a release.
 * How:   a delete takes effect only once the meta group has it, which needs a round trip between the
 *        regions. So the hold is armed at the request, and again at the advisory. If the delete still
 *        came first, the lists from around that moment show whether a copy acknowledged in between.
 *        The jobs that were finished while the hold was armed are swept out afterwards, by
 *        acknowledging them for the hold, because the servers might never look at them again.
 * Rules: only a list that was requested after the last delete can park the hold.
 * See:   taken_jobs.c; src/session/session_holds.c; tests/unit/core/health/mirrors/test_hold_keeper.c
 */
#include "farshore/core/health/hold_keeper.h"

#include "farshore/base/duration.h"
#include "farshore/core/formats/jsz.h"
#include "farshore/core/formats/queue_mirror.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/util/wide.h"

#define RETRY_NS NS_PER_S
#define ATTEMPTS_MOST 10
#define DELETE_NS (5 * NS_PER_S) /* after this, a request without an advisory has failed */
#define UNREPORTED_NS NS_PER_S   /* before the arming, a delete without an advisory is assumed */
#define SKEW_NS (5 * NS_PER_MS)  /* between the replicas of a queue */
#define MODEL_LAG_NS (30 * NS_PER_S) /* until the model shows what was changed here */
#define PARTIAL_NS (900 * NS_PER_S)  /* for which other workers' finished jobs may pile up */
#define SWEEP_MOST 100000            /* jobs */
#define SWEEP_AT_ONCE 100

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

static void take_copy(struct json_span row, int64_t now_ns, struct hold_sample *quiet)
{
    int64_t acked_ns = 0;
    (void)json_get_time(row, "ack_floor.last_active", &acked_ns);
    quiet->from_ns = wide_later(quiet->from_ns, acked_ns);
    quiet->until_ns = quiet->until_ns != 0 ? wide_least(quiet->until_ns, now_ns) : now_ns;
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
            out->newest_ns = wide_later(out->newest_ns, one.created_ns);
            out->delivered_seq =
                one.delivered_seq > out->delivered_seq ? one.delivered_seq : out->delivered_seq;
        } else if (!text_equal(one.name, QUEUE_HOLD)) {
            take_copy(rows.item, one.now_ns, &out->quiet);
        }
    }
    out->is_covered =
        config.length > 0 && !queue_find_uncovered(config, has_worker_for, &reply, subject);
    return true;
}

/* ---- phases ---- */

static void enter(struct hold_keeper *keeper, enum hold_phase phase, int64_t mono_ns)
{
    keeper->phase = phase;
    keeper->turn++;
    keeper->attempts = 0;
    keeper->changed_mono_ns = keeper->due_mono_ns = keeper->reset_due_mono_ns = mono_ns;
}

static void arm(struct hold_keeper *keeper, int64_t mono_ns)
{
    if (keeper->phase == HOLD_ARMED) {
        keeper->turn++;
    } else if (keeper->phase != HOLD_ARMING) {
        /* No process may have seen yet that the last release missed a job. */
        bool is_unseen =
            keeper->parking.may_have_missed && mono_ns - keeper->changed_mono_ns < MODEL_LAG_NS;
        keeper->deleted_ns = keeper->armed_ns = 0;
        keeper->sample_count = keeper->deletes = 0;
        keeper->was_uncovered = false;
        keeper->is_late = is_unseen;
        enter(keeper, HOLD_ARMING, mono_ns);
    }
}

/* May a copy have acknowledged between the delete and the arming? */
static bool may_have_missed(const struct hold_keeper *keeper, const struct hold_list *list)
{
    int64_t from_ns = keeper->deleted_ns - SKEW_NS;
    if (keeper->deleted_ns == 0) {
        from_ns = keeper->armed_ns - UNREPORTED_NS;
        if (!keeper->was_uncovered && list->newest_ns < from_ns) { /* nothing was deleted */
            return keeper->is_late;
        }
    }
    bool is_safe = keeper->armed_ns <= from_ns;
    for (uint32_t i = 0; i < keeper->sample_count; i++) {
        const struct hold_sample *quiet = &keeper->samples[i];
        is_safe = is_safe || (quiet->from_ns < from_ns && quiet->until_ns >= keeper->armed_ns);
    }
    return keeper->is_late || !is_safe;
}

static void park(struct hold_keeper *keeper, const struct hold_list *list, int64_t mono_ns)
{
    keeper->is_given_up = !list->is_covered;
    keeper->parking = (struct hold_position){.may_have_missed =
                                                 !list->is_covered || may_have_missed(keeper, list),
                                             .parked_ns = list->at_ns + NS_PER_MS};
    enter(keeper, HOLD_PARKING, mono_ns);
}

static void begin_sweep(struct hold_keeper *keeper, const struct hold_list *list, int64_t mono_ns)
{
    int64_t oldest = wide_minus(wide_signed(list->delivered_seq), SWEEP_MOST);
    keeper->sweep_last_seq = list->delivered_seq;
    keeper->sweep_seq = (uint64_t)wide_later(wide_signed(keeper->first_seq), oldest + 1);
    keeper->due_mono_ns = mono_ns;
    if (!list->is_covered || keeper->sweep_seq > keeper->sweep_last_seq) {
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
    return (struct hold_request){HOLD_SEND_RESET, keeper->turn, seq, 0};
}

static struct hold_request next_list(struct hold_keeper *keeper, int64_t pause_ns, int64_t mono_ns)
{
    if (mono_ns < keeper->due_mono_ns) {
        return (struct hold_request){0};
    }
    keeper->due_mono_ns = mono_ns + pause_ns;
    return (struct hold_request){HOLD_SEND_LIST, keeper->turn, 0, 0};
}

static struct hold_request next_acks(struct hold_keeper *keeper, int64_t mono_ns)
{
    if (mono_ns < keeper->due_mono_ns) {
        return (struct hold_request){0};
    }
    struct hold_request acks = {HOLD_SEND_ACKS, keeper->turn, keeper->sweep_seq,
                                keeper->sweep_last_seq};
    if (acks.last_seq - acks.seq >= SWEEP_AT_ONCE) {
        acks.last_seq = acks.seq + SWEEP_AT_ONCE - 1;
        keeper->sweep_seq = acks.last_seq + 1;
        keeper->due_mono_ns = mono_ns + HOLD_PACE_NS;
    } else {
        enter(keeper, HOLD_PARKED, mono_ns);
    }
    return acks;
}

struct hold_request hold_keeper_next(struct hold_keeper *keeper, int64_t mono_ns)
{
    bool is_reset_due = mono_ns >= keeper->reset_due_mono_ns;
    int64_t age_ns = mono_ns - keeper->changed_mono_ns;
    switch (keeper->phase) {
    case HOLD_PARKED:
        break;
    case HOLD_ARMING:
        /* One of these lists is taken just after the reset, long before its reply could ask for one. */
        return is_reset_due ? next_reset(keeper, QUEUE_HOLD_ARMED_SEQ, mono_ns)
                            : next_list(keeper, wide_later(HOLD_PACE_NS / 2, age_ns / 2), mono_ns);
    case HOLD_ARMED:
        return next_list(keeper, wide_clamp(age_ns / 10, RETRY_NS, 10 * RETRY_NS), mono_ns);
    case HOLD_PARKING:
        return is_reset_due ? next_reset(keeper, queue_hold_seq(keeper->parking), mono_ns)
                            : (struct hold_request){0};
    case HOLD_SWEEPING:
        return keeper->sweep_last_seq != 0 ? next_acks(keeper, mono_ns)
                                           : next_list(keeper, RETRY_NS, mono_ns);
    }
    return (struct hold_request){0};
}

/* ---- what arrives ---- */

void hold_keeper_note_request(struct hold_keeper *keeper, int64_t mono_ns)
{
    arm(keeper, mono_ns);
    keeper->deletes++;
    keeper->delete_mono_ns = mono_ns;
}

void hold_keeper_note_deleted(struct hold_keeper *keeper, int64_t at_ns, int64_t mono_ns)
{
    arm(keeper, mono_ns);
    keeper->deletes -= keeper->deletes > 0 ? 1 : 0;
    keeper->deleted_ns = keeper->deleted_ns != 0 ? wide_least(keeper->deleted_ns, at_ns) : at_ns;
    keeper->due_mono_ns = wide_least(keeper->due_mono_ns, mono_ns);
}

void hold_keeper_note_created(struct hold_keeper *keeper, int64_t mono_ns)
{
    keeper->due_mono_ns = wide_least(keeper->due_mono_ns, mono_ns);
}

void hold_keeper_note_model(struct hold_keeper *keeper, const struct held_queue *queue,
                            int64_t mono_ns)
{
    bool is_first = !keeper->is_seen;
    bool is_current = is_first || mono_ns - keeper->changed_mono_ns >= MODEL_LAG_NS;
    keeper->is_seen = true;
    if (keeper->phase != HOLD_PARKED) {
        return;
    }
    keeper->first_seq = queue->first_seq;
    if (is_first) {
        keeper->changed_mono_ns = mono_ns - MODEL_LAG_NS;
    }
    if (!is_current) {
        return;
    }
    /* A queue that has never had a consumer for some subject would be armed at each start. */
    bool is_partial = queue->is_uncovered && queue->has_workers;
    keeper->is_given_up = is_partial && (keeper->is_given_up || is_first);
    if (queue->is_armed || (queue->is_uncovered && !keeper->is_given_up)) {
        arm(keeper, mono_ns);
        keeper->is_late = !queue->is_armed;
        keeper->deleted_ns = INT64_MAX; /* whoever armed it has seen the delete */
    }
}

void hold_keeper_note_reset(struct hold_keeper *keeper, uint32_t turn, int64_t at_ns,
                            int64_t mono_ns)
{
    if (turn != keeper->turn) {
        return;
    }
    if (keeper->phase == HOLD_ARMING) {
        keeper->armed_ns = at_ns;
        enter(keeper, HOLD_ARMED, mono_ns);
    } else if (keeper->phase == HOLD_PARKING) {
        keeper->sweep_last_seq = 0;
        enter(keeper, keeper->is_given_up ? HOLD_PARKED : HOLD_SWEEPING, mono_ns);
    }
}

void hold_keeper_note_list(struct hold_keeper *keeper, uint32_t turn, const struct hold_list *list,
                           int64_t mono_ns)
{
    if (keeper->sample_count < HOLD_SAMPLES) {
        keeper->samples[keeper->sample_count++] = list->quiet;
    }
    if (turn != keeper->turn) {
        return;
    }
    if (keeper->phase == HOLD_SWEEPING && keeper->sweep_last_seq == 0) {
        begin_sweep(keeper, list, mono_ns);
    } else if (keeper->phase == HOLD_ARMED) {
        bool awaits_delete = keeper->deletes > 0 && mono_ns - keeper->delete_mono_ns < DELETE_NS;
        bool is_overdue = list->newest_ns != 0 && mono_ns - keeper->changed_mono_ns >= PARTIAL_NS;
        keeper->was_uncovered = keeper->was_uncovered || !list->is_covered;
        if (!awaits_delete && (list->is_covered || is_overdue)) {
            park(keeper, list, mono_ns);
        }
    }
}

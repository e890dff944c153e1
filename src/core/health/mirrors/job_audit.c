/*
 * job_audit.c - see job_audit.h.
 *
 * Why:   any acknowledgement can remove a job that no consumer needs, and so can the servers' periodic
 *        check. The queue's leader decides that from its own replicas of the consumers, which no reply
 *        shows. So no comparison of times can prove that a hold came soon enough.
 * Rules: a missing job is excused only by a list that was requested after it was found missing,
 *        unless it was gone before the audit began.
 * See:   hold_keeper.c; tests/unit/core/health/mirrors/test_job_audit.c
 */
#include "farshore/core/health/job_audit.h"

#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/core/formats/info_lists.h"
#include "farshore/core/util/wide.h"

#define JOBS_MOST (UINT64_C(1) << 23) /* from base_seq on */
#define REMOVAL_NS (5 * NS_PER_S)     /* from the leader's decision until its replies show it */
#define LATE_ACK_NS NS_PER_S          /* by which a removal may overtake its acknowledgement */
#define RETRY_NS (5 * NS_PER_S)
#define SUSPECT_PAUSE_NS (2 * NS_PER_S)
#define PAUSE_NS (5 * NS_PER_S)
#define PAUSE_PER_GAP_NS NS_PER_MS

constexpr int64_t PAUSED_GAPS_MOST = 1000000;

enum fate {
    FATE_OPEN,
    FATE_FINISHED,
    FATE_MISSING,
    FATE_GONE, /* and accounted for */
};

void job_audit_init(struct job_audit *audit, const struct fs_alloc *alloc)
{
    *audit = (struct job_audit){.base_seq = 1, .newest_ns = -1, .is_wanted = true};
    strbuf_init(&audit->fates, alloc);
}

void job_audit_destroy(struct job_audit *audit)
{
    strbuf_destroy(&audit->fates);
}

/* ---- the jobs ---- */

static enum fate fate_of(const struct job_audit *audit, uint64_t seq)
{
    if (seq < audit->base_seq) {
        return FATE_GONE;
    }
    uint64_t index = seq - audit->base_seq;
    return index < audit->fates.length ? (enum fate)audit->fates.text[index] : FATE_OPEN;
}

/* False if there is no room for it. */
static bool set_fate(struct job_audit *audit, uint64_t seq, enum fate fate)
{
    uint64_t index = seq - audit->base_seq;
    while (index < JOBS_MOST && audit->fates.length <= index && !audit->fates.has_failed) {
        strbuf_put_char(&audit->fates, FATE_OPEN);
    }
    if (index >= audit->fates.length) {
        return false;
    }
    audit->fates.text[index] = (char)fate;
    return true;
}

static bool starts_with(const char *payload, size_t bytes, const char *word)
{
    return bytes >= strlen(word) && memcmp(payload, word, strlen(word)) == 0;
}

void job_audit_note_ack(struct job_audit *audit, uint64_t seq, const char *payload, size_t bytes)
{
    bool is_final = bytes == 0 || starts_with(payload, bytes, "+ACK") ||
                    starts_with(payload, bytes, "+OK") || starts_with(payload, bytes, "+NXT") ||
                    starts_with(payload, bytes, "+TERM");
    if (is_final && fate_of(audit, seq) != FATE_GONE) {
        (void)set_fate(audit, seq, FATE_FINISHED);
    }
}

bool job_audit_is_lingering(const struct job_audit *audit, uint64_t seq)
{
    return fate_of(audit, seq) == FATE_FINISHED;
}

static void note_gap(struct job_audit *audit, uint64_t seq)
{
    enum fate fate = fate_of(audit, seq);
    if (fate != FATE_GONE &&
        !set_fate(audit, seq, fate == FATE_FINISHED ? FATE_GONE : FATE_MISSING)) {
        audit->is_incomplete = true;
    }
}

static bool has_missing(const struct job_audit *audit)
{
    for (uint64_t seq = audit->base_seq; seq < audit->first_seq; seq++) {
        if (fate_of(audit, seq) == FATE_OPEN) {
            return true;
        }
    }
    return audit->is_incomplete || (audit->fates.length > 0 &&
                                    memchr(audit->fates.text, FATE_MISSING, audit->fates.length));
}

/* The missing jobs are accounted for from now on. */
static void settle(struct job_audit *audit)
{
    size_t kept = 0;
    uint64_t passed = audit->first_seq > audit->base_seq ? audit->first_seq - audit->base_seq : 0;
    for (uint64_t i = passed; i < audit->fates.length; i++) {
        enum fate fate = (enum fate)audit->fates.text[i];
        audit->fates.text[kept++] = (char)(fate == FATE_MISSING ? FATE_GONE : fate);
    }
    audit->fates.length = kept;
    audit->base_seq += passed;
    audit->is_incomplete = false;
}

/* ---- the rounds ---- */

static void enter(struct job_audit *audit, enum audit_step step, int64_t due_mono_ns)
{
    audit->step = step;
    audit->turn++;
    audit->due_mono_ns = due_mono_ns;
}

void job_audit_suspect(struct job_audit *audit, int64_t mono_ns)
{
    audit->is_suspect = true;
    audit->suspect_mono_ns = mono_ns;
    if (audit->step == AUDIT_IDLE) {
        audit->due_mono_ns = wide_least(audit->due_mono_ns, mono_ns + SUSPECT_PAUSE_NS);
    }
}

enum audit_step job_audit_next(struct job_audit *audit, int64_t mono_ns)
{
    if (mono_ns < audit->due_mono_ns) {
        return AUDIT_IDLE;
    }
    if (audit->step == AUDIT_IDLE && (audit->is_wanted || audit->is_suspect)) {
        audit->is_wanted = false;
        audit->round_mono_ns = mono_ns;
        enter(audit, AUDIT_INFO, mono_ns);
    }
    if (audit->step == AUDIT_INFO) {
        audit->is_baseline = audit->created_ns == 0 && !audit->is_suspect;
    }
    audit->due_mono_ns = mono_ns + (audit->step != AUDIT_IDLE ? RETRY_NS : 0);
    return audit->step;
}

void job_audit_note_info(struct job_audit *audit, uint32_t turn, const struct stream_info *info,
                         int64_t mono_ns)
{
    if (turn != audit->turn || !info->has_state || !info->has_created || !info->is_led) {
        return;
    }
    if (audit->created_ns != 0 && audit->created_ns != info->created_ns) { /* another queue */
        strbuf_reset(&audit->fates);
        audit->base_seq = 1;
    }
    bool has_same_gaps = audit->created_ns == info->created_ns &&
                         audit->first_seq == info->state.first_seq &&
                         audit->gaps == info->num_deleted;
    audit->are_gaps_noted = audit->are_gaps_noted && has_same_gaps;
    audit->created_ns = info->created_ns;
    audit->first_seq = info->state.first_seq;
    audit->gaps = info->num_deleted;
    if (audit->is_baseline) { /* its gaps may be far from job 1 */
        settle(audit);
    }
    if (audit->step == AUDIT_INFO && audit->gaps > 0 && !audit->are_gaps_noted &&
        info_gaps_fit(audit->gaps, info->state.last_seq, audit->max_payload)) {
        enter(audit, AUDIT_DETAILS, mono_ns);
        return;
    }
    uint64_t listed = 0;
    for (struct json_list gaps = json_list(info->raw_state, "deleted"); json_list_next(&gaps);
         listed++) {
        note_gap(audit, json_u64(gaps.item, ""));
    }
    audit->is_incomplete = audit->is_incomplete || (listed < audit->gaps && !audit->are_gaps_noted);
    audit->are_gaps_noted = !audit->is_incomplete;
    if (audit->is_baseline) {
        settle(audit);
    }
    enter(audit, AUDIT_LIST, mono_ns + (has_missing(audit) ? LATE_ACK_NS : 0));
}

void job_audit_note_floor(struct job_audit *audit, uint32_t turn, uint64_t floor_seq)
{
    bool is_trusted = turn == audit->turn && audit->is_baseline && !audit->is_suspect;
    for (uint64_t seq = audit->base_seq; is_trusted && seq <= floor_seq; seq++) {
        is_trusted = fate_of(audit, seq) != FATE_OPEN || set_fate(audit, seq, FATE_FINISHED);
    }
}

bool job_audit_note_list(struct job_audit *audit, uint32_t turn, int64_t newest_ns, bool is_covered,
                         int64_t mono_ns)
{
    if (turn != audit->turn) {
        return false;
    }
    if (!is_covered || (audit->newest_ns >= 0 && newest_ns > audit->newest_ns)) {
        job_audit_suspect(audit, mono_ns);
    }
    bool is_taken = audit->is_suspect && has_missing(audit);
    settle(audit);
    audit->newest_ns = wide_later(audit->newest_ns, wide_count(newest_ns));
    audit->is_suspect =
        audit->is_suspect && audit->round_mono_ns - audit->suspect_mono_ns < REMOVAL_NS;
    int64_t gaps = wide_least(wide_signed(audit->gaps), PAUSED_GAPS_MOST);
    enter(audit, AUDIT_IDLE,
          mono_ns + (audit->is_suspect && is_covered ? SUSPECT_PAUSE_NS
                                                     : PAUSE_NS + gaps * PAUSE_PER_GAP_NS));
    return is_taken;
}

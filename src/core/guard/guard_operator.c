/*
 * guard_person.c - who acts, on which plan, and is it written down?
 *
 * Rules: pure: all of it was asked before and stands in the facts, with its age.
 * See:   guard_table.c; include/farshore/core/plan_facts.h
 */
#include <string.h>

#include "core/plan/plan_select.h"
#include "farshore/base/text.h"
#include "guard_impl.h"

#define CALM_NS (3600 * NS_PER_S)      /* between a failover and one that goes back */
#define ROOM_BYTES (INT64_C(64) << 20) /* for journal and recording */

static const char *or_unknown(const char *text)
{
    return text != NULL ? text : "?";
}

void guard_lock(struct guarding *guarding)
{
    const struct plan_lock *lock = &guarding->facts->lock;
    struct ready_number age;
    switch (lock->state) {
    case LOCK_UNASKED:
        /* Before a step a run has asked; who only looks may not be able to. */
        FIND(
            guarding, guarding->step == GUARD_ALL ? GUARD_WARN : GUARD_STOP, -1,
            "the lock was not asked for: ", lock->why != NULL ? lock->why : "a run takes it first");
        return;
    case LOCK_MISSING:
        FIND(guarding, GUARD_STOP, 0, "there is no bucket FARSHORE_LOCK");
        return;
    case LOCK_SILENT:
        FIND(guarding, GUARD_STOP, 0, "the lock does not answer: ", or_unknown(lock->why));
        return;
    case LOCK_OTHERS:
        FIND(guarding, GUARD_STOP, lock->age_ns, or_unknown(lock->holder), "@",
             or_unknown(lock->host), " holds it for ", or_unknown(lock->run), ", heard ",
             lock->age_ns >= 0 ? ready_print_time(&age, lock->age_ns) : "?", " ago");
        return;
    case LOCK_FREE:
    case LOCK_OURS:
        break;
    }
    if (lock->is_changed) {
        FIND(guarding, GUARD_STOP, lock->age_ns, "it was taken from us, or has expired");
        return;
    }
    if (lock->state == LOCK_FREE && guarding->step != GUARD_ALL) {
        FIND(guarding, GUARD_STOP, lock->age_ns, "it is not ours");
        return;
    }
    FIND(guarding, GUARD_GO, lock->age_ns, lock->state == LOCK_FREE ? "free" : "ours");
}

void guard_arm(struct guarding *guarding)
{
    const struct plan_facts *facts = guarding->facts;
    bool has_reason = facts->reason != NULL && facts->reason[0] != '\0';
    if (facts->is_dry) {
        FIND(guarding, GUARD_GO, 0, "nothing is sent now; a run asks for --reason");
    } else if (!facts->is_armed) {
        FIND(guarding, GUARD_STOP, 0, "read-only: arm first");
    } else {
        FIND(guarding, has_reason ? GUARD_GO : GUARD_STOP, 0,
             has_reason ? "armed: " : "no reason was given", has_reason ? facts->reason : "");
    }
}

/* ---- waivers ---- */

static const struct guard *find_guard(const char *id)
{
    size_t length = 0;
    while (id[length] != '\0' && id[length] != ':') {
        length++;
    }
    for (size_t i = 0; i < guard_count; i++) {
        if (strlen(guard_table[i].id) == length && memcmp(guard_table[i].id, id, length) == 0) {
            return &guard_table[i];
        }
    }
    return NULL;
}

/* Report a waiver whose bare name fits streams of several accounts. Returns whether it does. */
static bool find_ambiguous(struct guarding *guarding, const char *id, const char *clean)
{
    struct strbuf candidates;
    strbuf_init(&candidates, guarding->report->alloc);
    bool is_ambiguous = plan_put_waiver_candidates(guarding->plan, id, &candidates);
    if (is_ambiguous) {
        FIND(guarding, GUARD_STOP, 0, clean,
             " fits streams in several accounts; name one of: ", candidates.text);
    }
    strbuf_destroy(&candidates);
    return is_ambiguous;
}

void guard_waivers(struct guarding *guarding)
{
    const struct plan_facts *facts = guarding->facts;
    struct ready_number count;
    for (size_t i = 0; i < facts->waiver_count; i++) {
        const char *id = facts->waivers[i].id;
        const struct guard *guard = find_guard(id);
        char clean[GUARD_ID_BYTES];
        text_clean(clean, sizeof(clean), id, strlen(id));
        if (guard != NULL && guard->waiver == WAIVE_STOP && find_ambiguous(guarding, id, clean)) {
            return;
        }
        const char *why =
            guard == NULL                  ? " is no guard"
            : guard->waiver == WAIVE_NEVER ? " is never waived"
            : guard->waiver == WAIVE_STOP && plan_waived_stream(guarding->plan, id) == NULL
                ? " is waived per stream: write GUARD:STREAM"
            : guard->waiver == WAIVE_WARN && strchr(id, ':') != NULL ? " is waived as a whole"
                                                                     : NULL;
        if (why != NULL) {
            FIND(guarding, GUARD_STOP, 0, clean, why);
            return;
        }
    }
    FIND(guarding, GUARD_GO, 0,
         facts->waiver_count > 0 ? ready_print(&count, (int64_t)facts->waiver_count) : "none",
         " given");
}

void guard_sentence(struct guarding *guarding)
{
    const struct plan_facts *facts = guarding->facts;
    struct strbuf sentence;
    if (facts->is_dry) {
        FIND(guarding, GUARD_GO, 0, "a run asks for it");
        return;
    }
    strbuf_init(&sentence, guarding->report->alloc);
    plan_sentence(guarding->plan, facts->waivers, facts->waiver_count, &sentence);
    bool is_typed = !sentence.has_failed && text_equal(facts->typed, sentence.text);
    bool has_words = facts->typed != NULL && strstr(facts->typed, " waive ") != NULL;
    FIND(guarding, is_typed ? GUARD_GO : GUARD_STOP, 0,
         is_typed ? "typed: " : "to be typed: ", sentence.text,
         !is_typed && has_words && facts->waiver_count == 0
             ? "; to waive something takes --waive, too"
             : "");
    strbuf_destroy(&sentence);
}

void guard_hash(struct guarding *guarding)
{
    const struct plan_facts *facts = guarding->facts;
    if (facts->expected_hash == NULL) {
        FIND(guarding, GUARD_GO, 0, "no hash was asked for");
    } else if (facts->hash == NULL || strcmp(facts->hash, facts->expected_hash) != 0) {
        FIND(guarding, GUARD_STOP, 0,
             "this is another plan than the one of --hash: look at it again");
    } else {
        FIND(guarding, GUARD_GO, 0, "it is the plan of --hash");
    }
}

void guard_expiry(struct guarding *guarding)
{
    const struct plan_facts *facts = guarding->facts;
    struct ready_number left;
    if (facts->plan_age_ns > PLAN_EXPIRES_NS) {
        FIND(guarding, GUARD_STOP, facts->plan_age_ns, "the plan is older than 5 minutes");
    } else if (!facts->is_dry && facts->is_armed && facts->armed_left_ns <= 0) {
        FIND(guarding, GUARD_STOP, 0, "the arm has expired");
    } else {
        FIND(guarding, GUARD_GO, facts->plan_age_ns, "the plan holds for ",
             ready_print_time(&left, PLAN_EXPIRES_NS - facts->plan_age_ns));
    }
}

/* ---- what was, and where we are ---- */

void guard_cooldown(struct guarding *guarding)
{
    const struct plan_last_run *last = &guarding->facts->last_run;
    struct ready_number age;
    if (last->run == NULL) {
        FIND(guarding, GUARD_GO, -1, "no run is known before this one");
        return;
    }
    /* A failback is the way home behind a failover, and no second thought. */
    bool is_back = guarding->plan->verb != VERB_FAILBACK && last->to != NULL &&
                   text_equal(last->to, guarding->plan->from) && last->age_ns >= 0 &&
                   last->age_ns < CALM_NS;
    const char *what = last->is_unfinished ? " is unfinished: farshore run --resume goes on with it"
                       : is_back           ? " went the other way"
                                           : " is done";
    bool is_calm = last->is_acknowledged || (!last->is_unfinished && !is_back);
    FIND(guarding, is_calm ? GUARD_GO : GUARD_WARN, last->age_ns, last->run, what, ", ",
         last->age_ns >= 0 ? ready_print_time(&age, last->age_ns) : "?", " ago");
}

void guard_readiness(struct guarding *guarding)
{
    static const char *const wanted[] = {"versions", "logins", "clock", "limits", "places"};
    const struct ready_report *report = guarding->facts->readiness;
    if (report == NULL) {
        FIND(guarding, GUARD_GO, -1, "not asked now; `farshore check` does");
        return;
    }
    for (size_t i = 0; i < report->count; i++) {
        const struct ready_check *check = &report->checks[i];
        for (size_t w = 0; w < sizeof(wanted) / sizeof(wanted[0]); w++) {
            if (strcmp(check->id, wanted[w]) == 0 &&
                (check->result == READY_WARN || check->result == READY_STOP)) {
                FIND(guarding, GUARD_WARN, check->age_ns, check->id, ": ", check->evidence.text);
                return;
            }
        }
    }
    FIND(guarding, GUARD_GO, 0, "nothing that a promotion needs is amiss");
}

void guard_journal(struct guarding *guarding)
{
    const struct plan_journal *journal = &guarding->facts->journal;
    struct ready_number room;
    bool is_known = journal->is_writable == TRI_YES;
    if (!is_known || (journal->free_bytes >= 0 && journal->free_bytes < ROOM_BYTES)) {
        FIND(guarding, GUARD_STOP, 0, "the journal cannot be written: ",
             is_known               ? "its disk is full"
             : journal->why != NULL ? journal->why
                                    : "nobody has tried",
             is_known ? ", free " : "",
             is_known ? ready_print_bytes(&room, journal->free_bytes) : "");
    } else if (journal->is_recorded == TRI_NO && !guarding->facts->is_dry &&
               guarding->step == GUARD_ALL) { /* half a failover is worse than one without a film */
        FIND(guarding, GUARD_WARN, 0, "the journal can be written, but nothing is recorded: ",
             or_unknown(journal->unrecorded));
    } else {
        FIND(guarding, GUARD_GO, 0, "it can be written", journal->free_bytes >= 0 ? ", free " : "",
             journal->free_bytes >= 0 ? ready_print_bytes(&room, journal->free_bytes) : "");
    }
}

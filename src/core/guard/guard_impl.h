/*
 * guard_impl.h - one judging in progress, for the files that hold the guards.
 *
 * A guard is a function over `struct guarding`: it says one finding, or one for each stream. What is
 * not known is never GO: either it is asked before the step that it is about, and then it says so,
 * or it stops.
 */
#ifndef FARSHORE_CORE_GUARD_IMPL_H
#define FARSHORE_CORE_GUARD_IMPL_H

#include "core/model/model_impl.h"
#include "core/readiness/readiness_impl.h"
#include "core/util/line.h"
#include "farshore/core/guard.h"

enum guard_waiver {
    WAIVE_NEVER,
    WAIVE_WARN, /* a WARN by its id */
    WAIVE_STOP, /* a STOP too */
};

struct guarding;

struct guard {
    const char *id, *title;
    const char *go, *warn, *stop; /* when it says so, for docs; NULL never */
    const char *verbs, *before;   /* the same as the bits below, in words */
    uint32_t verb_bits, kind_bits;
    enum guard_waiver waiver;
    void (*judge)(struct guarding *guarding);
};

extern const struct guard guard_table[];
extern const size_t guard_count;

struct guarding {
    const struct model *model;
    const struct plan_facts *facts;
    const struct plan *plan;
    size_t step;       /* GUARD_ALL: all of the verb */
    uint32_t from, to; /* regions; ROW_NONE: the plan has none */
    struct verdict_view verdict;
    int64_t life_age_ns; /* of the region's last sign of life that anyone saw; -1 never */
    struct guard_report *report;
    const struct guard *guard; /* the present one */
};

/* One finding of the present guard; parts of its text end with NULL. */
void guard_say(struct guarding *guarding, enum guard_state state, int64_t age_ns,
               const char *const *parts);
#define FIND(guarding, state, age_ns, ...)                                                         \
    guard_say((guarding), (state), (age_ns), (const char *const[]){__VA_ARGS__, NULL})

/* The same about one stream, which is waived by itself: "G23:JOBS". */
void guard_say_of(struct guarding *guarding, const struct plan_stream *stream,
                  enum guard_state state, int64_t age_ns, const char *const *parts);

/* The remedy of a guard's findings unless it gives another; NULL for an unknown id. */
const char *guard_default_remedy(const char *id);
/* Replace the remedy of the last finding. */
void guard_set_remedy(struct guarding *guarding, const char *const *parts);
#define SET_REMEDY(guarding, ...)                                                                  \
    guard_set_remedy((guarding), (const char *const[]){__VA_ARGS__, NULL})

/* Is the present step, or with GUARD_ALL any, one of this kind? */
bool guard_has_step(const struct guarding *guarding, enum plan_kind kind);
/* Is a step of that kind still to come, the present one included? */
bool guard_will(const struct guarding *guarding, enum plan_kind kind);
/* Is the stream one that the present judging is about? */
bool guard_is_about(const struct guarding *guarding, const struct plan_stream *stream);

/* ---- guard_region.c ---- */
void guard_death(struct guarding *guarding);
void guard_hold(struct guarding *guarding);
void guard_life(struct guarding *guarding);
void guard_return(struct guarding *guarding);
void guard_quorum(struct guarding *guarding);
void guard_standby(struct guarding *guarding);
void guard_both(struct guarding *guarding);

/* ---- guard_streams.c ---- */
void guard_loss(struct guarding *guarding);
void guard_fence(struct guarding *guarding);
void guard_configs(struct guarding *guarding);
void guard_writers(struct guarding *guarding);
void guard_retention(struct guarding *guarding);
void guard_room(struct guarding *guarding);
void guard_consumers(struct guarding *guarding);
void guard_readers(struct guarding *guarding);
void guard_verify(struct guarding *guarding);
void guard_following(struct guarding *guarding);

/* ---- guard_person.c ---- */
void guard_lock(struct guarding *guarding);
void guard_arm(struct guarding *guarding);
void guard_waivers(struct guarding *guarding);
void guard_sentence(struct guarding *guarding);
void guard_hash(struct guarding *guarding);
void guard_cooldown(struct guarding *guarding);
void guard_readiness(struct guarding *guarding);
void guard_journal(struct guarding *guarding);
void guard_expiry(struct guarding *guarding);

/* ---- guard_unprepared.c; those that return a bool say whether they made a finding ---- */
void guard_lock_or_setup(struct guarding *guarding);
bool guard_find_unopened(struct guarding *guarding);
bool guard_find_unknown_floors(struct guarding *guarding);
void guard_remedy_config(struct guarding *guarding, const struct plan_stream *stream);

/* ---- guard_dns.c ---- */
void guard_steering(struct guarding *guarding);
void guard_served(struct guarding *guarding);
void guard_records(struct guarding *guarding);
void guard_ttl(struct guarding *guarding);
void guard_reached(struct guarding *guarding);

#endif

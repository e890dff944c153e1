/*
 * guard_impl.h - the descriptor of a guard, the list of guards, and one evaluation in progress.
 *
 * A guard is one line of GUARD_LIST and one struct guard beside its function, which reports a finding for
 * each of its reasons. It selects verbs and steps by their traits (verb.h, step_kind.h).
 *
 * What is unknown is never GO: it is a WARN, a STOP, or NOT_CHECKED() with the cause.
 */
#ifndef FARSHORE_CORE_GUARD_IMPL_H
#define FARSHORE_CORE_GUARD_IMPL_H

#include "core/health/judge.h"
#include "core/model/model_impl.h"
#include "core/readiness/readiness_impl.h"
#include "core/util/line.h"
#include "farshore/core/guard.h"

enum guard_waiver {
    WAIVE_NEVER,
    WAIVE_WARN, /* a WARN by its id */
    WAIVE_STOP, /* a STOP too */
};

struct guard_ctx;

struct guard {
    const char *id; /* stored in journals and typed in waivers: never change or reuse one */
    const char *title;
    void (*judge)(struct guard_ctx *ctx);
    unsigned verbs;  /* it applies to the verbs with any of these traits; 0: to all */
    unsigned except; /* but not to those with any of these */
    unsigned before; /* it is judged again before each step with any of these traits */
    enum guard_waiver waiver;
    enum guard_retry retry;
    bool is_about_origins; /* it ends with them: steps with PLAN_INTERIM are not its concern */
    bool is_root_cause;    /* reported before other findings of the same state */
    /* Whole sentences, shorter than GUARD_REMEDY_BYTES. SET_REMEDY() replaces it for one finding. */
    const char *remedy;
    const char *go, *warn, *stop,
        *not_checked; /* for the manual: when it has that result; NULL never */
};

/* GUARD(name): the descriptor is guard_NAME. Findings appear in this order. G19 (a second person) is reserved. */
#define GUARD_LIST                                                                                 \
    GUARD(death)                                                                                   \
    GUARD(hold)                                                                                    \
    GUARD(life)                                                                                    \
    GUARD(loss)                                                                                    \
    GUARD(fence)                                                                                   \
    GUARD(lock)                                                                                    \
    GUARD(configs)                                                                                 \
    GUARD(writers)                                                                                 \
    GUARD(arm)                                                                                     \
    GUARD(waivers)                                                                                 \
    GUARD(sentence)                                                                                \
    GUARD(hash)                                                                                    \
    GUARD(cooldown)                                                                                \
    GUARD(readiness)                                                                               \
    GUARD(journal)                                                                                 \
    GUARD(verify)                                                                                  \
    GUARD(return )                                                                                 \
    GUARD(steering)                                                                                \
    GUARD(expiry)                                                                                  \
    GUARD(quorum)                                                                                  \
    GUARD(standby)                                                                                 \
    GUARD(retention)                                                                               \
    GUARD(room)                                                                                    \
    GUARD(consumers)                                                                               \
    GUARD(both)                                                                                    \
    GUARD(following)                                                                               \
    GUARD(readers)                                                                                 \
    GUARD(served)                                                                                  \
    GUARD(records)                                                                                 \
    GUARD(ttl)                                                                                     \
    GUARD(reached)                                                                                 \
    GUARD(tails)                                                                                   \
    GUARD(second_copy)                                                                             \
    GUARD(ahead)                                                                                   \
    GUARD(names)                                                                                   \
    GUARD(detached)                                                                                \
    GUARD(permissions)                                                                             \
    GUARD(kube_cluster)                                                                            \
    GUARD(kube_access)                                                                             \
    GUARD(kube_dry_run)                                                                            \
    GUARD(kube_workloads)                                                                          \
    GUARD(kube_backup)                                                                             \
    GUARD(kube_argocd)                                                                             \
    GUARD(controllers)                                                                             \
    GUARD(custom_programs)                                                                         \
    GUARD(custom_repeats)

#define GUARD(name) extern const struct guard guard_##name;
GUARD_LIST
#undef GUARD

extern const struct guard *const guard_table[];
extern const size_t guard_count;

bool guard_applies_to(const struct guard *guard, enum plan_verb verb);

struct guard_ctx {
    const struct model *model;
    const struct plan_facts *facts;
    const struct plan *plan;
    size_t step;       /* GUARD_ALL: all of the verb */
    bool needs_death;  /* the step has found the region silent, and asks whether it is dead */
    uint32_t from, to; /* regions; ROW_NONE: the plan has none */
    struct verdict_view verdict;
    int64_t life_age_ns; /* of the region's last sign of life that anyone saw; -1 never */
    struct guard_report *report;
    const struct guard *guard; /* the present one */
    uint32_t first_finding;    /* index of its first one in the report */
    const char *next_step;     /* id of the next step that it protects; NULL none */
};

/* One finding of the present guard; parts of its text end with NULL. */
void guard_add_finding(struct guard_ctx *ctx, enum guard_state state, int64_t age_ns,
                       const char *const *parts);
#define FIND(ctx, state, age_ns, ...)                                                              \
    guard_add_finding((ctx), (state), (age_ns), TEXT_PARTS(__VA_ARGS__))

/*
 * One of several findings of the present guard: call it for each kind of reason and each stream or record.
 * A waiver covers only the reasons that were shown when the run was confirmed.
 *
 * kind     a literal such as "no-mirror". Journals store it: never change one.
 * account, subject  the stream; or NULL and a DNS record; or NULL and NULL. They are copied.
 */
void guard_add_reason(struct guard_ctx *ctx, struct guard_reason reason, enum guard_state state,
                      int64_t age_ns, const char *const *parts);
#define FIND_REASON(ctx, kind, account, subject, state, age_ns, ...)                               \
    guard_add_reason((ctx), (struct guard_reason){(kind), (account), (subject)}, (state),          \
                     (age_ns), TEXT_PARTS(__VA_ARGS__))

/* Mark the last finding, a GO, as not being the result of a check. */
void guard_set_check(struct guard_ctx *ctx, enum guard_check check);
/* The guard could not check, or does not apply to this plan. The text says why. Neither stops a run. */
#define NOT_CHECKED(ctx, ...)                                                                      \
    (FIND((ctx), GUARD_GO, -1, __VA_ARGS__), guard_set_check((ctx), GUARD_NOT_CHECKED))
#define NOT_APPLICABLE(ctx, ...)                                                                   \
    (FIND((ctx), GUARD_GO, 0, __VA_ARGS__), guard_set_check((ctx), GUARD_NOT_APPLICABLE))

/* A finding about one stream, which is waived by itself: "G23:JOBS". */
void guard_add_stream_finding(struct guard_ctx *ctx, const char *kind,
                              const struct plan_stream *stream, enum guard_state state,
                              const char *const *parts);
#define FIND_BY_STREAM(ctx, kind, stream, state, ...)                                              \
    guard_add_stream_finding((ctx), (kind), (stream), (state), TEXT_PARTS(__VA_ARGS__))

/* Has the present guard reported anything yet? */
bool guard_has_found(const struct guard_ctx *ctx);

/* Replace the remedy of the last finding. */
void guard_set_remedy(struct guard_ctx *ctx, const char *const *parts);
#define SET_REMEDY(ctx, ...) guard_set_remedy((ctx), TEXT_PARTS(__VA_ARGS__))

/* Does the present step, or with GUARD_ALL any step, have one of these traits? */
bool guard_has_step(const struct guard_ctx *ctx, unsigned traits);
/* Is such a step still to come, the present one included? */
bool guard_will(const struct guard_ctx *ctx, unsigned traits);
/* Does the plan only reclaim names, from a region that is back? */
bool guard_is_returned(const struct guard_ctx *ctx);
/* Is the stream one that the present judging is about? */
bool guard_is_about(const struct guard_ctx *ctx, const struct plan_stream *stream);

#endif

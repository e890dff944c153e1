/*
 * guard_impl.h - guard descriptors, the list of guards, and the context of an evaluation.
 *
 * To add a guard, add a line to GUARD_LIST and define a struct guard next to its function. The
 * function reports one finding per reason. The descriptor selects verbs and steps by their traits
 * (verb.h, step_kind.h).
 *
 * `check` evaluates the same guards while the region is alive (plan.assumes_death). A guard that
 * reads the region's health must then answer for its death, or be OUTLOOK_MOMENTARY.
 *
 * A guard must never report GO for something unknown. It reports WARN, STOP, or NOT_CHECKED() with
 * the cause.
 */
#ifndef FARSHORE_CORE_GUARD_IMPL_H
#define FARSHORE_CORE_GUARD_IMPL_H

#include "core/health/judge.h"
#include "core/model/model_impl.h"
#include "core/plan/plan_impl.h"
#include "core/plan/plan_index.h"
#include "core/util/line.h"
#include "farshore/core/guards/guard.h"
#include "readiness_impl.h"

enum guard_waiver {
    WAIVE_NEVER,
    WAIVE_WARN, /* a WARN can be waived */
    WAIVE_STOP, /* a WARN or a STOP can be waived */
};

struct guard_ctx;

struct guard {
    const char *id;   /* stored in journals and typed in waivers: never change or reuse one */
    const char *risk; /* its word in a short phrase, if it can be waived; stored like the id */
    const char *title;
    void (*judge)(struct guard_ctx *ctx); /* NULL: it exists only in the strategy of `variant` */
    struct {
        const struct strategy *strategy;
        void (*judge)(struct guard_ctx *ctx);
        const char *not_applicable; /* without a judge: the finding */
    } variant;                      /* replaces `judge` in plans of that strategy */
    struct guard_day day;           /* the default for its findings; guard_day() changes one */
    /* What its WARN or STOP means for the applications, in `check`: a sentence, with the
     * placeholders of struct ready_cause. NULL: that of the check that takes the finding. */
    const char *consequence;
    unsigned verbs;  /* applies to verbs with any of these traits; 0 for all verbs */
    unsigned except; /* does not apply to verbs with any of these traits */
    unsigned before; /* evaluated again before each step with any of these traits */
    enum guard_waiver waiver;
    const char *accepts;     /* completes "You accept ..." beside a phrase that waives the guard */
    bool has_plain_findings; /* with WAIVE_STOP: some are waived without a stream name */
    enum guard_retry retry;
    bool is_about_origins; /* skipped once the origin is deleted (steps with PLAN_INTERIM) */
    bool needs_usage;      /* also evaluated once the rescue lets a run read the accounts' usage */
    bool replaces_others;  /* if it has a finding, the guards before it lacked their facts */
    bool is_root_cause;    /* reported before other findings of the same state */
    bool advises_other_names; /* its remedies propose a failover without the streams' names */
    /* Default advice, shorter than GUARD_REMEDY_BYTES. SET_REMEDY() overrides it. */
    const char *remedy;
    const char
        *console_remedy; /* for a remedy that names options or commands of the shell, or "" */
    const char *go, *warn, *stop,
        /* for the manual; NULL if never reported */
        *not_checked, *note;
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
    GUARD(phrase)                                                                                  \
    GUARD(hash)                                                                                    \
    GUARD(cooldown)                                                                                \
    GUARD(readiness)                                                                               \
    GUARD(journal)                                                                                 \
    GUARD(verify)                                                                                  \
    GUARD(return)                                                                                  \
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
    GUARD(custom_repeats)                                                                          \
    GUARD(imported)                                                                                \
    GUARD(failed_over)                                                                             \
    GUARD(dead_peers)                                                                              \
    GUARD(final_loss)                                                                              \
    GUARD(joined)                                                                                  \
    GUARD(emptied)                                                                                 \
    GUARD(mqtt)                                                                                    \
    GUARD(features)                                                                                \
    GUARD(repairable)                                                                              \
    GUARD(calm)                                                                                    \
    GUARD(closed_link)                                                                             \
    GUARD(other_side)                                                                              \
    GUARD(in_place)                                                                                \
    GUARD(clients)                                                                                 \
    GUARD(both_locks)                                                                              \
    GUARD(declarations)                                                                            \
    GUARD(waiting)                                                                                 \
    GUARD(disks)                                                                                   \
    GUARD(unrecovered_folders)                                                                     \
    GUARD(versions)                                                                                \
    GUARD(lasting_quorum)                                                                          \
    GUARD(connection)                                                                              \
    GUARD(link)                                                                                    \
    GUARD(move_space)                                                                              \
    GUARD(origin_quorum)                                                                           \
    GUARD(drain)                                                                                   \
    GUARD(pull_loops)

#define GUARD(name) extern const struct guard guard_##name;
GUARD_LIST
#undef GUARD

extern const struct guard *const guard_table[];
extern const size_t guard_count;

/* The guard with a number such as "G23"; NULL if there is none. */
const struct guard *guard_find(const char *number, size_t length);

bool guard_applies_to(const struct guard *guard, enum plan_verb verb);

struct guard_ctx {
    const struct model *model;
    const struct plan_facts *facts;
    const struct plan *plan;
    size_t step;       /* index of the step to check, or GUARD_ALL */
    bool needs_death;  /* the step got no response from the region, which must therefore be dead */
    uint32_t from, to; /* region rows, or ROW_NONE */
    struct verdict_view verdict;
    int64_t life_age_ns; /* age of the region's last sign of life from any source, or -1 */
    struct guard_report *report;
    const struct guard *guard; /* the guard being evaluated */
    uint32_t first_finding;    /* index of that guard's first finding in the report */
    struct guard_day nowhere;  /* for guard_day(), once memory has run out */
    const char *next_step;     /* id of the next step that the guard protects, or NULL */
};

/* Add a finding for the current guard. Its text is the NULL-terminated parts, joined. */
void guard_add_finding(struct guard_ctx *ctx, enum guard_state state, int64_t age_ns,
                       const char *const *parts);
#define FIND(ctx, state, age_ns, ...)                                                              \
    guard_add_finding((ctx), (state), (age_ns), TEXT_PARTS(__VA_ARGS__))

/*
 * Add a finding with a reason. Call it once for each kind of reason and each stream or record,
 * because a waiver covers only the reasons that were shown at confirmation.
 *
 * kind is a literal such as "no-mirror". Journals store it, so never change one. account and
 * subject name a stream, or are NULL and a DNS record, or are both NULL. Both are copied.
 */
void guard_add_reason(struct guard_ctx *ctx, struct guard_reason reason, enum guard_state state,
                      int64_t age_ns, const char *const *parts);
#define FIND_REASON(ctx, kind, account, subject, state, age_ns, ...)                               \
    guard_add_reason((ctx), (struct guard_reason){(kind), (account), (subject)}, (state),          \
                     (age_ns), TEXT_PARTS(__VA_ARGS__))

/* Mark the last finding, which must be a GO, as not checked or not applicable. */
void guard_set_check(struct guard_ctx *ctx, enum guard_check check);
/* The guard could not check, or does not apply to this plan. The text says why. Neither stops a run. */
#define NOT_CHECKED(ctx, ...)                                                                      \
    (FIND((ctx), GUARD_GO, -1, __VA_ARGS__), guard_set_check((ctx), GUARD_NOT_CHECKED))
/* Not checked, and nothing that the operator could change would let a plan check it. */
void guard_set_uncheckable(struct guard_ctx *ctx);
#define UNCHECKABLE(ctx, ...) (FIND((ctx), GUARD_GO, -1, __VA_ARGS__), guard_set_uncheckable(ctx))
#define NOT_APPLICABLE(ctx, ...)                                                                   \
    (FIND((ctx), GUARD_GO, 0, __VA_ARGS__), guard_set_check((ctx), GUARD_NOT_APPLICABLE))

/* Say which streams the last finding concerns, if not the stream of its reason. The texts are copied. */
void guard_set_scope(struct guard_ctx *ctx, struct guard_scope scope);

/* Make the last finding, a GO, a note. `check` shows it too, unless its day.check is NULL. */
void guard_set_note(struct guard_ctx *ctx);

/* Add a finding that is waived separately for its stream, with an id such as "G23:JOBS". */
void guard_add_stream_finding(struct guard_ctx *ctx, const char *kind,
                              const struct plan_stream *stream, enum guard_state state,
                              const char *const *parts);
#define FIND_BY_STREAM(ctx, kind, stream, state, ...)                                              \
    guard_add_stream_finding((ctx), (kind), (stream), (state), TEXT_PARTS(__VA_ARGS__))

/*
 * Name the risk of the last finding, a WARN or STOP about one stream. If failover.accept covers it,
 * the finding becomes a GO. amount is in messages; -1 if it is unknown or the risk is not counted.
 */
void guard_set_risk(struct guard_ctx *ctx, enum accept_risk risk, int64_t amount);

/* Like guard_set_risk(), for a WARN that every healthy deployment with such a stream would get. It is
 * only a note with this advice, unless an entry of failover.accept sets a lower limit. */
void guard_set_ordinary_risk(struct guard_ctx *ctx, enum accept_risk risk, int64_t amount,
                             const char *advice);

/* Join the parts into a text that lives as long as the report. */
const char *guard_store_parts(struct guard_report *report, const char *const *parts);
#define GUARD_JOIN(ctx, ...) guard_store_parts((ctx)->report, TEXT_PARTS(__VA_ARGS__))

/* Set report->worst again, after a finding's state or waiver has changed. */
void guard_find_worst(struct guard_report *report);

/* How `check` reports the last finding, to be changed by the caller. Never NULL. */
struct guard_day *guard_day(struct guard_ctx *ctx);

/* True if the current guard has added a finding. */
bool guard_has_found(const struct guard_ctx *ctx);

/* Call after SET_REMEDY(). The text is static. */
void guard_set_console_remedy(struct guard_ctx *ctx, const char *text);

/* Replace the remedy of the last finding. */
void guard_set_remedy(struct guard_ctx *ctx, const char *console_remedy, const char *const *parts);
#define SET_REMEDY(ctx, ...) guard_set_remedy((ctx), NULL, TEXT_PARTS(__VA_ARGS__))
/* For a remedy that names an option, and for which the console shows nothing. */
#define SET_SHELL_REMEDY(ctx, ...) guard_set_remedy((ctx), "", TEXT_PARTS(__VA_ARGS__))

/* True if the current step (with GUARD_ALL, any step) has one of these traits. */
bool guard_has_step(const struct guard_ctx *ctx, unsigned traits);
/* True if the current step or a later one has one of these traits. */
bool guard_will(const struct guard_ctx *ctx, unsigned traits);
/* True if the old region is up again, and the plan only restores the names of promoted streams. */
bool guard_is_returned(const struct guard_ctx *ctx);
/* True if the step being checked concerns this stream. Always true with GUARD_ALL. */
bool guard_is_about(const struct guard_ctx *ctx, const struct plan_stream *stream);

/* guard_is_about() is false outside this range. A step's guards read only it, or a run would take quadratic time. */
static inline struct plan_range guard_range(const struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    bool is_of_all = ctx->step == GUARD_ALL || plan->steps[ctx->step].stream == NULL;
    return is_of_all ? (struct plan_range){0, plan->stream_count}
                     : plan_range_of(plan, &plan->steps[ctx->step]);
}

#endif

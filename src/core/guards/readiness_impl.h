/*
 * readiness_impl.h - the descriptor of a readiness check, and the helpers that checks share.
 *
 * A check raises its result, writes its evidence and adds items. A result only ever gets worse, so
 * that no later line hides an earlier one.
 */
#ifndef FARSHORE_CORE_READINESS_IMPL_H
#define FARSHORE_CORE_READINESS_IMPL_H

#include "core/util/printed.h"
#include "core/util/versions.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/core/guards/readiness.h"
#include "farshore/core/health/fate.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/health/view_subjects.h"
#include "farshore/core/views/view.h"
#include "farshore/core/views/view_topology.h"

/* Mirrors of the standby in one state; names of the first ones. */
#define READY_GROUP_NAMES 3
#define READY_MIRROR_STATES (MIRROR_CAUGHT_UP + 1)
struct ready_group {
    uint32_t count;
    const char *accounts[READY_GROUP_NAMES], *streams[READY_GROUP_NAMES];
};

/* What the model knows of a mirror of the survey. */
struct ready_contact_of {
    bool is_seen;   /* is it in the model at all? */
    bool is_orphan; /* its origin was deleted, which only the check `coverage` reports */
    enum mirror_state state;
    enum origin_break origin_break;
    int64_t rewritten, ahead;
    size_t index; /* of view_mirror() */
};

struct ready_contact {
    struct ready_contact_of *states; /* one per stream of the facts; NULL without memory */
    struct ready_group groups[READY_MIRROR_STATES];
};

#define READY_EFFECTS_MOST 32 /* more than there are reasons in fate.h */

/* What a check has reported by itself: not in items, and before it took the guards' findings. */
struct ready_outcome {
    const struct ready_check_def *def;
    enum ready_result result;
    struct ready_cause cause;
    size_t evidence_bytes, remedy_bytes;
};

struct ready_ctx {
    const struct model *model;
    const struct ready_facts *facts;
    struct ready_report *report;
    struct ready_check *check;     /* the running check */
    const char *primary, *standby; /* by the configuration; NULL when it names none */
    const char *item_account;      /* key of the account that the next item concerns; NULL none */
    struct ready_effect effects[READY_EFFECTS_MOST]; /* of the next item */
    uint32_t effect_count;
    struct ready_cause cause; /* of the next item; optional */
    struct strbuf entry;      /* of the next item, if its cause has a section */
    struct ready_outcome outcomes[READY_CHECKS_MOST]; /* one for each check of the report */
    const struct strategy *strategy;
    int64_t facts_age_ns; /* -1: no survey */
    struct fate_options failover;
    struct ready_contact contact;
    struct version lowest; /* of all servers */
    bool has_lowest;       /* every server's version is known */
    /* Notes of the running check, for its remedy; false when it starts. */
    bool has_fenced;       /* an origin has parking subjects */
    uint32_t fate_reasons; /* of its items that are not GO: 1 << enum fate_reason */
};

/* One check. Define it beside its code, and add it to READY_CHECKS in readiness.c. */
struct ready_check_def {
    const char *id;    /* in text, JSON and metrics; never renamed */
    const char *title; /* what GO means */
    /* What WARN and STOP mean for the applications, and what UNKNOWN leaves open: sentences, with
     * the placeholders of struct ready_cause. `stop` replaces `consequence` for a STOP, or is NULL. */
    const char *consequence, *stop, *unknown;
    bool is_outside_nats;        /* silent NATS servers do not explain its UNKNOWN */
    bool affects_promotion;      /* a plan's guards repeat its WARN or STOP */
    bool is_of_any_topology;     /* it does not depend on how the NATS servers are joined */
    bool needs_operator_machine; /* its programs, keys or disk: an observer cannot judge it */
    const struct strategy *only, *except; /* the strategy that alone has it, or lacks it; or NULL */
    /* False: the report leaves the check out. NULL: it always applies. */
    bool (*applies)(const struct ready_ctx *ctx);
    /* Fill ctx->check, which starts as GO. What could not be verified must raise UNKNOWN. */
    void (*run)(struct ready_ctx *ctx);
};

#define COULD_NOT_CHECK(what) "farshore could not check " what "."

/* Every check, and NULL after the last. */
const struct ready_check_def *ready_check_def_at(size_t index);

/* Is it the id of a check that an observer leaves NOT CHECKED, with its guards? Accepts NULL. */
bool ready_is_skipped(const struct ready_facts *facts, const char *id);

/* Texts put together without printf: parts end with NULL. */
void ready_put_item(struct ready_ctx *ctx, enum ready_result result, const char *name,
                    const char *const *parts);
#define EVIDENCE(ctx, ...) STRBUF_PUT(&(ctx)->check->evidence, __VA_ARGS__)
#define REMEDY(ctx, ...) STRBUF_PUT(&(ctx)->check->remedy, __VA_ARGS__)
/* One more remedy, after those that the check already has. */
#define ADD_REMEDY(ctx, ...) REMEDY(ctx, (ctx)->check->remedy.length > 0 ? "; " : "", __VA_ARGS__)
#define ITEM(ctx, result, name, ...)                                                               \
    ready_put_item((ctx), (result), (name), TEXT_PARTS(__VA_ARGS__))

/* ADD_REMEDY, unless the check has that remedy already. Accepts NULL. */
void ready_add_remedy_once(struct ready_ctx *ctx, const char *remedy);

/* Add an effect to the next item, which must not be GO. `id` is static; messages is -1 for none. */
void ready_add_effect(struct ready_ctx *ctx, const char *id, int64_t messages);

/* Make the check's result at least this bad. */
void ready_raise(struct ready_ctx *ctx, enum ready_result result);

/* The same, with an explanation. */
void ready_raise_for(struct ready_ctx *ctx, enum ready_result result, struct ready_cause cause);

/* End the evidence with what needs the system account: "the clocks are". */
void ready_leave_unchecked(struct ready_ctx *ctx, const char *what);

/* Record the age of an input; the check keeps the oldest. A negative age is ignored. */
void ready_note_age(struct ready_ctx *ctx, int64_t age_ns);

/* The number of items with this result. */
uint32_t ready_count(const struct ready_ctx *ctx, enum ready_result result);

/* Append "2 of 3 WHAT, unknown for 1" to the evidence. */
void ready_report_counts(struct ready_ctx *ctx, const char *what);
/* Append "unknown for 1 of 3", after `before`; nothing if no item is UNKNOWN. */
void ready_report_unknown(struct ready_ctx *ctx, const char *before);

/* "account/stream", valid until the next call with the same room. */
#define READY_NAME_BYTES 320
const char *ready_stream_name(char room[READY_NAME_BYTES], const char *account, const char *stream);

/* ---- readiness_advice.c, readiness_fate.c: consequences, and what to fix ---- */

#define READY_ACCEPT_SECTION "failover:\n  accept:\n"
#define READY_MQTT_DOWN "If {primary} fails, no MQTT client of {account} can connect."
#define READY_LIMITS_UNTESTED "the accounts' limits need the operator's logins"
#define READY_OVER_LIMIT                                                                           \
    "If {primary} fails, {streams} will lose more messages than you have accepted."
#define READY_NO_MIRRORS                                                                           \
    ((struct ready_cause){.consequence =                                                           \
                              "If {primary} fails, {standby} has no mirror to take over.",         \
                          .fix = "run `farshore setup --mirrors`",                                 \
                          .follows = "coverage"})
#define READY_NO_QUORUM                                                                            \
    ((struct ready_cause){                                                                         \
        .consequence = "JetStream has no quorum, so no stream can be created or failed over."})

/* The check's sentence for a result other than GO. */
const char *ready_consequence_of(const struct ready_check_def *check, enum ready_result result);

/* Give the next item the cause of this reason, unless it has one. origin may be NULL. */
void ready_explain_fate(struct ready_ctx *ctx, const struct stream_fate *fate,
                        const struct ready_stream *origin, enum fate_reason reason);

/* The cause for a deleted origin whose mirror remains, in either region. */
struct ready_cause ready_cause_of_orphan(const struct ready_ctx *ctx);

/* After all checks: write their consequences, and the report's lines. */
void ready_advise(struct ready_ctx *ctx);

/* ---- streams ---- */

/* The fate of a stream; false if the model has none for it. */
bool ready_fate_of(const struct ready_ctx *ctx, const struct ready_stream *stream,
                   struct stream_fate *out);
/* Add the remedies of ctx->fate_reasons, each once. */
void ready_add_fate_remedies(struct ready_ctx *ctx);
/* The stream that a mirror copies, when the survey knows it. */
const struct ready_stream *ready_origin_of(const struct ready_ctx *ctx,
                                           const struct ready_stream *mirror);
/* If the check has no items, reports UNKNOWN and returns false. */
bool ready_need_mirrors(struct ready_ctx *ctx);
/* Every mirror of the standby; false when the survey does not know them or there is none. */
bool ready_each_mirror(struct ready_ctx *ctx,
                       void (*judge_one)(struct ready_ctx *ctx, const struct ready_stream *mirror));
/* Is it one of the streams that a failover is about: in the primary and not farshore's own? */
bool ready_is_origin(const struct ready_ctx *ctx, const struct ready_stream *stream);
/* Is it a mirror in the standby of a stream elsewhere that was not deleted? */
bool ready_is_mirror(const struct ready_ctx *ctx, const struct ready_stream *stream);

/* Has a failover parked its subjects? */
/* Is it an application's stream, in any region, that is no mirror? */
bool ready_is_application(const struct ready_ctx *ctx, const struct ready_stream *stream);
/* A mirror of the origin in another region, else one in its own; NULL none. */
const struct ready_stream *ready_any_mirror(const struct ready_ctx *ctx,
                                            const struct ready_stream *origin);
/* The region's servers that run JetStream. */
int64_t ready_count_jetstream(const struct ready_facts *facts, const char *region);

/* The origin, if this is the mirror that a failover of the primary would promote for it; else NULL. */
const struct ready_stream *ready_failed_over_by(const struct ready_ctx *ctx,
                                                const struct ready_stream *mirror);

/* ---- check_plan.c: the plan for the primary's death, and its guards' findings ---- */

/* Has the mirror the origin's name, or is keep_names set and the plan knows no obstacle to it? */
bool ready_keeps_name(const struct ready_ctx *ctx, const struct ready_stream *origin,
                      const struct ready_stream *mirror);

/* The stream's first finding of this guard, and of this kind unless that is NULL; NULL none. */
const struct ready_finding *ready_find_finding(const struct ready_ctx *ctx,
                                               const struct ready_stream *stream, const char *guard,
                                               const char *kind);

/* True if the guards have judged the stream (which may be NULL), and that finding is absent or GO. */
bool ready_is_cleared(const struct ready_ctx *ctx, const struct ready_stream *stream,
                      const char *guard, const char *kind);

/* For a check that relies on a guard: without a plan, it is not checked. Call it last. */
void ready_need_plan(struct ready_ctx *ctx);

/* Give the check that has just run the findings whose guard names it. */
void ready_take_findings(struct ready_ctx *ctx);

/* ---- readiness_contact.c: which mirrors are in contact with their origins ---- */

void ready_contact_begin(struct ready_ctx *ctx);
void ready_contact_end(struct ready_ctx *ctx);
struct ready_contact_of ready_contact_of(const struct ready_ctx *ctx,
                                         const struct ready_stream *mirror);
enum ready_result ready_of_mirror(enum mirror_state state); /* GO only with contact */
/* Read view_mirror() at that index. False unless it is in the standby, and its origin was not deleted. */
bool ready_view_mirror(const struct ready_ctx *ctx, size_t index, struct mirror_view *out);
/* Add a remedy for each state without contact, with the first mirrors' names. */
void ready_contact_remedy(struct ready_ctx *ctx);

/* ---- readiness_inventory.c: how much of a region the survey knows ---- */

/*
 * Reports UNKNOWN unless all servers of the region listed their streams. Returns false if none did.
 */
bool ready_need_region(struct ready_ctx *ctx, const char *region);
/* How many known servers of the region did not respond to the survey; *first is a name or NULL. */
uint32_t ready_silent_servers(const struct ready_ctx *ctx, const char *region, const char **first);

/* The survey's row of one of the model's servers; NULL if it did not respond. */
const struct ready_server *ready_find_server(const struct ready_ctx *ctx,
                                             const struct server_view *server);

/* How many meta group peers are not known by name, and so may be in this region. 0 if a configured
 * region has no known server: they are assumed to be there. */
int64_t ready_unknown_peers(const struct ready_ctx *ctx, const char *region);

/* True if the survey has all streams of the region. Reports nothing. */
bool ready_has_region(const struct ready_ctx *ctx, const char *region);
/* True if any server of the region listed its streams. Reports nothing. */
bool ready_has_listing(const struct ready_ctx *ctx, const char *region);
/* The same for the primary or the standby. */
bool ready_knows_streams(const struct ready_ctx *ctx);
/* A configured region of which not all streams are known; NULL: all are. */
const char *ready_unknown_region(const struct ready_ctx *ctx);

/* ---- readiness_accounts.c: accounts, given by their keys, and their logins ---- */

/* The name under which an account is shown; its key when no server reported a name. */
const char *ready_account_name(const struct ready_ctx *ctx, const char *key);

/* The key of an account that the model shows under this name. */
const char *ready_account_key(const struct ready_ctx *ctx, const char *name);

/* "account/stream" as the name of the next item, which also gets the account's name and key. */
const char *ready_name_item(struct ready_ctx *ctx, char room[READY_NAME_BYTES], const char *key,
                            const char *stream);

/* An account that has mirrors in the standby. Zero it before the first call. */
struct ready_mirrored {
    const char *key;
    const char *mirror; /* the name of its first mirror */
    uint32_t mirrors;
    uint32_t next; /* private */
};

/* Advance to the next such account; false after the last. */
bool ready_next_mirrored(const struct ready_ctx *ctx, struct ready_mirrored *account);

/* The first report of an account's limits in a region; NULL none. */
const struct ready_account *ready_find_account(const struct ready_ctx *ctx, const char *region,
                                               const char *key);

/* Is the region configured without URLs, so that it has no connection of its own? */
bool ready_has_no_urls(const struct ready_ctx *ctx, const char *region);

/* Whose logins a failover depends on: the standby's; if it has no URLs, another region's. */
const char *ready_acting_region(const struct ready_ctx *ctx);

/* The first of a region's logins of one kind; NULL: the survey has none. */
const struct ready_login *ready_first_login(const struct ready_ctx *ctx, const char *region,
                                            enum ready_login_kind kind);

/* The region's operator.app login that is established in the account; NULL none. */
const struct ready_login *ready_login_in(const struct ready_ctx *ctx, const char *region,
                                         const char *key);

/* Is it its region's only operator.app login, and are all mirrors in other accounts? */
bool ready_is_in_wrong_account(const struct ready_ctx *ctx, const struct ready_login *login);

/* Where the lock belongs; NULL: no region has the role. */
const char *ready_lock_region(const struct ready_ctx *ctx);

/*
 * The account of farshore's own buckets: that of the first operator.app login. While that is not
 * established, or in the wrong account: that of the first observe login, else the only account with mirrors or with streams.
 * NULL: unknown.
 */
const char *ready_own_account(const struct ready_ctx *ctx);

/* ---- count_limits.c: the part of the check `limits` that counts streams, consumers and Raft groups ---- */

/* Add an item with that name for each limit of the account that a failover would reach. */
void ready_judge_account_counts(struct ready_ctx *ctx, const struct ready_account *account,
                                const char *name);

/* Add an item if the re-created consumers may not fit within the server's max_ha_assets. */
void ready_judge_ha_assets(struct ready_ctx *ctx, const struct ready_server *server);

/* Add a STOP for each origin whose duplicate window is longer than the standby's servers allow. */
void ready_judge_duplicate_windows(struct ready_ctx *ctx);

/* ---- versions ---- */

/* The lowest version of all servers, or across domains of the standby's; false while one of them is not known. */
bool ready_lowest_version(const struct ready_ctx *ctx, struct version *out, const char **text);

/* Is a server known to be older than this release? */
bool ready_is_before(const struct ready_ctx *ctx, int64_t major, int64_t minor);

/* Bytes of the streams that are promoted through a snapshot on this machine; -1 unknown. While a
 * server version is unknown, this is an upper bound and *is_certain is false. */
int64_t ready_snapshot_bytes(const struct ready_ctx *ctx, bool *is_certain);

#endif

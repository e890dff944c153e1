/*
 * plan.h - a failover as data: its requests in order, its streams and the expected loss.
 *
 * plan_make() is pure: the same model, facts and request give the same plan. It never refuses. If
 * something cannot be planned, it stores the reason in a `lack` member, and a guard (guard.h) turns
 * that into a STOP.
 *
 * The caller frees a plan with plan_destroy(). A plan owns all its strings, so it may be passed to
 * another thread while the model changes.
 */
#ifndef FARSHORE_CORE_PLAN_H
#define FARSHORE_CORE_PLAN_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/alloc.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/advice/advice.h"
#include "farshore/core/health/fate.h"
#include "farshore/core/model/model.h"
#include "farshore/core/model/strategy.h"
#include "farshore/core/plan/plan_custom.h"
#include "farshore/core/plan/plan_facts.h"
#include "farshore/core/plan/plan_naming.h"
#include "farshore/core/plan/plan_origin.h"
#include "farshore/core/plan/plan_recovery.h"
#include "farshore/core/plan/plan_repair.h"
#include "farshore/core/plan/plan_step.h"
#include "farshore/core/plan/plan_tail.h"
#include "farshore/core/plan/step_kind.h"
#include "farshore/core/plan/verb.h"
#include "farshore/core/views/accept.h"
#include "farshore/core/views/priority.h"
#include "farshore/core/views/view_mirror.h"

#define PLAN_EXPIRES_NS (300 * INT64_C(1000000000)) /* counted from plan_make() */

#define PLAN_CLUSTERS_MOST 16
#define PLAN_STREAMS_MOST 1024 /* names in --streams, or in --except */
#define PLAN_MOVES_MOST 256    /* streams that the servers move at a time; also the default */

/* The entries of kubernetes.steps. */
enum {
    KUBE_DO_FREEZE = 1 << 0,
    KUBE_DO_RESTORE = 1 << 1,
    KUBE_DO_SYNC = 1 << 2,
    KUBE_DO_SECRETS = 1 << 3,
    KUBE_DO_SCALE = 1 << 4,
};

/* Settings from the `kubernetes` config section that are not in the model. */
struct plan_kube_settings {
    unsigned steps;
    int64_t ready_timeout_ns;
    const char *operable[PLAN_CLUSTERS_MOST]; /* regions whose cluster has an operate_context */
    size_t operable_count;
    int64_t autoscaler_hold_ns;
};

struct plan_request {
    enum plan_verb verb;
    const char *from, *to; /* regions; NULL defaults to those of the origins and of their mirrors */
    /* Origins, as "NAME" or "ACCOUNT/NAME"; if empty, all that have a mirror in `to`. A nudge also
     * accepts mirrors, a flip takes DNS record names, a Kubernetes verb object names, and `relieve` a
     * server's name. */
    const char *const *streams;
    size_t stream_count;
    const char *const *mirrors; /* --mirror: to promote instead of the most complete ones */
    size_t mirror_count;
    const char *const *empties; /* --create-empty */
    size_t empty_count;
    const char *const *excepted; /* --except: the origins that stay where they are */
    size_t excepted_count;
    const char *removed_server; /* --remove-server, or NULL */
    bool is_without_dns;        /* do not change DNS records after moving the streams */
    bool keeps_names;           /* set only if the verb has VERB_TAKES_KEEP_NAMES */
    bool leaves_names_open;     /* likewise: instead, the model decides (names_mode.h) */
    enum plan_recipe recipe;
    const struct plan_config_file *files; /* --stream-config */
    size_t file_count;
    const struct plan_import *imports; /* --import */
    size_t import_count;
    bool appends_conflicts; /* --append-conflicts */
    bool skips_finished;    /* --skip-finished */
    bool keeps_removed;     /* --keep-removed */
    enum plan_floors floors;
    struct stream_priority priority;
    struct accept_list accept;
    const char *options;    /* extra shell-quoted options for the run command, or NULL */
    const char *deployment; /* the configuration's `name`; NULL if it has none */
    struct plan_kube_settings kube;
    bool is_without_kubernetes;
    bool is_without_workloads;  /* of the Kubernetes steps, keep only the pause of controllers */
    const char *backup;         /* --backup; NULL: the newest completed one */
    struct custom_steps custom; /* the custom steps configured for this verb */
    bool is_without_steps;
    bool assumes_death;   /* for `check`: plan as if `from` died now; such a plan is never run */
    bool omits_consumers; /* for a preview (preview.h): they are slow to plan, and never a STOP */
    bool
        is_draft; /* only to find out which facts are needed, so it may lack steps and is never run */
    struct repair_request repair;
    uint32_t parallel_moves;  /* 0: the default */
    int64_t self_fence_ns;    /* gate.self_fence; 0: off */
    int64_t max_sequence_gap; /* failover.max_sequence_gap; 0: off */
    struct link_settings link;
};

/* What an earlier run left of a stream. All zero if the plan is based on the model alone. */
struct plan_earlier {
    bool is_continued;
    struct move_side stream, mirror;    /* current state of both streams */
    const char *config, *mirror_config; /* stored configs from which the steps are built */
};

/* An origin stream and the stream that replaces it. */
struct plan_stream {
    const char *account, *account_key, *origin;
    const char *name;      /* used in step ids: "ORDERS", or "APP/ORDERS" with several accounts */
    const char *mirror;    /* in `to`, or the home marker (home_marker.h); NULL if none */
    const char *successor; /* the stream that finally accepts the writes; usually the mirror */
    /* Across domains, where `origin` and `mirror` (or `successor`) are; else both are NULL. */
    const char *origin_region, *mirror_region;
    const char *subjects; /* JSON array of the subjects that clients publish to; NULL if unknown */
    enum plan_recipe recipe;
    struct loss_view loss;
    int64_t holes;    /* messages missing inside the mirror, on top of `loss`; -1 if unknown */
    const char *lack; /* why this stream cannot be planned; NULL if it can */
    const char *note; /* nudge: why the mirror needs no step; repair: what its step does; or NULL */
    const char *retention;   /* "limits"; NULL if unknown */
    int64_t config_age_ns;   /* age of the config that the requests use; -1 if never seen */
    int64_t again;           /* acknowledged messages that the mirror still stores */
    const char *read_config; /* the mirror's config if it came from the facts, else NULL */
    bool is_unread;          /* the mirror's config is needed and missing, but can be queried */
    const char *readers;     /* the mirror's own consumers, "a, b"; NULL if none, or not a move */
    bool has_unreported_consumers; /* a move needs its consumers, which have not been queried yet */
    bool omits_consumers;          /* as requested */
    bool is_promoted;              /* `mirror` was promoted earlier, and is no longer a mirror */
    bool is_partial;               /* the mirror filters or transforms the subjects of the origin */
    bool is_left_out;  /* `lack` comes from the stream's fate, so waiting will not clear it */
    bool is_relocated; /* NATS moves the stream and its mirror; no fence or promotion */
    bool is_detached;  /* the mirror is deleted for the relocation, and then recreated */
    bool has_copy[2];  /* the relocation creates a move copy (move_copy.h) in `from`, and in `to` */
    const char *uncopied; /* why it cannot create the copies that it needs; or NULL */
    bool is_reversed; /* only while steps are added: the writes move back, from `to` to `from` */
    bool is_unpaired; /* it had no mirror, or a failback takes it although it was not failed over */
    bool is_uncounted; /* in the confirmation phrase */
    uint32_t rank;     /* index of the first match in failover.priority, else that list's length */
    enum life_state state; /* on the verb's premise, such as a dead region, which guards check */
    unsigned steps; /* enum life_steps: those that the table has for the verb from that state on */
    struct plan_unseen unseen;
    struct plan_naming naming;
    struct plan_recovery recovery; /* after a failover that deleted the origin */
    const char *replays_to; /* it was created empty, and these consumers get its history again */
    bool skips_finished;    /* except what all of them had finished */
    const char *record;     /* the move record (move.h) that a run stores first, or NULL */
    /* The consumers of a large stream that are not bridged, as PLAN_WAITING; NULL for a small one. */
    const char *waiting;
    struct plan_earlier earlier;
    struct copy_rollback rollback; /* repair */
};

/* An origin that a switchover or failback does not move, or that a demote gives no mirror. */
struct plan_stay {
    const char *account, *stream, *why;
    bool is_excepted; /* by --except */
    bool is_stranded; /* its clients move, and will not reach it */
    bool
        is_meant; /* it belongs there; else an obstacle keeps it, which the next plan may not have */
};

/* An old origin whose promoted stream another client has deleted. */
struct plan_drop {
    const char *account, *account_key, *stream, *successor, *config;
    const char *subjects; /* its owner's, as a JSON array; NULL if unknown */
    int64_t messages, promoted_ns;
    bool is_in_memory;
};

/* Whether a dead server is removed from the meta group. All zero in a plan without a rescue. */
struct plan_peer_removal {
    const char *obstacle; /* why no removal is possible, or NULL */
    const char *server;   /* the requested one, or else the one with the least at risk */
    const char *at_risk;  /* what its removal can erase; NULL if nothing */
    bool is_unknown;      /* where the replicas are */
    bool is_planned;
};

struct plan {
    const struct fs_alloc *alloc;
    const struct strategy *strategy;
    enum plan_verb verb;
    const char *deployment;  /* its name as a word of the phrase; NULL if it has none */
    const char *planned_on;  /* for plan_was_made_on(); NULL if no server responds */
    enum plan_recipe recipe; /* as requested, like the members below */
    enum plan_floors floors;
    const char *from, *to, *options;
    const char *asked;    /* comma-separated names of the requested streams; NULL for all */
    const char *left_out; /* the streams of --except, as "A, B and 3 more"; NULL none */
    uint32_t left_out_count;
    const char *unmatched;       /* failover.priority entries that match no stream, or NULL */
    const char *import_notes;    /* about the files of --import, one on each line; or NULL */
    struct plan_stream *streams; /* sorted by rank, account and name */
    struct plan_step *steps;     /* in execution order */
    struct plan_lead *leads;     /* DNS records, in the order of the configuration */
    /* all or the requested streams of a dead region */
    struct stream_fate *fates;
    uint32_t stream_count, step_count, lead_count, fate_count;
    struct plan_stay *stays;
    struct plan_drop *drops;
    const char
        *unlisted; /* a region whose incomplete list may keep streams out of a move, or NULL */
    uint32_t stay_count, stay_capacity, drop_count, drop_capacity;
    int64_t standby_servers;       /* number of JetStream servers in `to` */
    int64_t responding_servers;    /* JetStream servers of `from` and `to` that are up */
    struct total_loss_view loss;   /* summed over `fates`, or over `streams` if there are none */
    const char *lack;              /* why nothing can be planned, e.g. an unknown region; or NULL */
    const struct plan_tail *tails; /* one for each COPY step, in step order; borrowed */
    size_t tail_count;             /* 0 if not queried */
    int64_t made_mono_ns;          /* when the plan was built, on the model's monotonic clock */
    int64_t made_ns;               /* the same time in UTC */
    struct text_chunk *chunks;     /* storage for the plan's strings */
    struct plan_index *index;      /* of `streams`, by name; may be NULL */
    uint32_t capacities[4];
    struct kube_plan *kube; /* plan_kube_facts.h; NULL: Kubernetes is no part of the plan */
    struct custom_plan custom;
    struct accept_list accept; /* the only borrowed part: the configuration outlives each plan */
    struct plan_retirement retirement;
    struct plan_peer_removal peer_removal;
    struct plan_repair repair;
    struct {
        const char *server; /* NULL for any verb but `relieve` */
        const char *stays;  /* the leaders that cannot move off it, and why; NULL none */
    } relief;
    struct plan_rates rates;
    /* From the oldest sample of a consumer's position to the outage; 0 if no position is known. */
    int64_t positions_age_ns;
    int64_t repeats; /* an estimate of the finished messages that recreated consumers get again */
    int64_t skipped; /* --skip-finished leaves out at most so many messages */
    uint32_t parallel_moves; /* at most so many streams move at a time */
    int64_t self_fence_ns;   /* after which watchers stop cut-off servers; 0 never */
    bool is_without_dns, is_without_kubernetes, is_without_workloads, keeps_names;
    bool were_names_open;   /* as in the request */
    bool has_exceptions;    /* it leaves streams out with --except */
    const char *half_moved; /* the first few of those whose move is unfinished; NULL none */
    bool assumes_death, omits_consumers; /* as requested */

    bool is_resumed;    /* plan_take_up() has narrowed it to the streams of a run */
    bool has_gates;     /* every JetStream server of `from` starts through a gate */
    bool is_virtual;    /* a failover of virtual streams; `streams` are the writable ones in `to` */
    bool awaits_server; /* a server that a failover removed is no member of the meta group yet */
    bool has_offline_peer; /* a server is flagged offline, so unseen origins may be listed now */
    /* Only its rescue makes a meta quorum. A leader without one answers for a few more seconds, and is
     * not queried, so that the plan is the same before and after that leader steps down. */
    bool awaits_rescue;
    bool has_failed; /* out of memory; the plan must not be run */
};

/* Build a plan. Returns NULL if not even an empty plan can be allocated. */
struct plan *plan_make(const struct model *model, const struct plan_facts *facts,
                       const struct plan_request *request, const struct fs_alloc *alloc);
void plan_destroy(struct plan *plan);
DEFINE_AUTO(plan_destroy, struct plan *)

/* Is one of the servers that a plan's `planned_on` names in this model, and still the same process? */
bool plan_was_made_on(const struct model *model, const char *planned_on);

/* Does it have DNS records, which all point to their new region already? */
bool plan_dns_is_there(const struct plan *plan);

/* Does it change DNS records and no stream? */
bool plan_is_only_dns(const struct plan *plan);

/* True if the plan gives the stream's promoted mirror the original name. */
bool plan_reclaims(const struct plan_stream *stream);

/* True if the stream can be planned, and has any of these steps (enum life_steps) left. */
bool plan_has_steps(const struct plan_stream *stream, unsigned steps);

/* Does the stream that accepts the writes afterwards have the origin's name? */
bool plan_ends_with_name(const struct plan *plan, const struct plan_stream *stream);

/* Does keep_names make a difference? Across domains, not if each mirror has its origin's name. */
bool plan_has_other_names(const struct plan *plan);

/* Is the stream planned from the record of an earlier run? */
bool plan_continues(const struct plan_stream *stream);
/* True if the stream has no steps because its only known config is outdated. */
bool plan_lacks_current_config(const struct plan_stream *stream);
/* True if another client deleted the origin, and the plan promotes the mirror that remains. */
bool plan_promotes_orphan(const struct plan_stream *stream);
bool plan_promotes_only_orphans(const struct plan *plan);
/* True if an earlier run deleted the origin, so that no remaining step needs the old region. */
bool plan_is_past_origin(const struct plan_stream *stream);
/* True if the plan has streams, and plan_is_past_origin() holds for all of them. */
bool plan_is_past_origins(const struct plan *plan);

/* True if the plan only gives promoted streams their names, and the region `from` is running again. */
bool plan_is_returned(const struct plan *plan, const struct model *model, uint32_t from);

/* The number of streams that the servers move, as an origin, a mirror or both. */
uint32_t plan_count_relocated(const struct plan *plan);

/* After a run of the plan: append a sentence about the origins that it has left behind unintentionally,
 * with the command that moves them. Appends nothing if there is none. */
void plan_describe_left_behind(const struct plan *plan, const struct model *model,
                               struct strbuf *out);

/* Returns NULL if the plan has no such origin. */
const struct plan_stream *plan_find_stream(const struct plan *plan, const char *account,
                                           const char *origin);

/* True if the step acts on this stream's origin, mirror or successor. */
bool plan_is_about(const struct plan_step *step, const struct plan_stream *stream);

/* The region that has the plan's streams before it runs, and in which an excepted one stays. */
const char *plan_present_region(const struct plan *plan);

/* The first stream that the step is about, or NULL. */
const struct plan_stream *plan_find_stream_of(const struct plan *plan,
                                              const struct plan_step *step);

/*
 * For a resumed run: replace the plan's streams by those that the run's steps name. Guards then
 * evaluate only these streams, including any whose mirror the run has already deleted. The plan's
 * own steps do not change.
 */
void plan_take_up(struct plan *plan, const struct plan_step *steps, size_t count);

/* Fill in the account keys that steps from older journals lack. They borrow from the plan. */
void plan_fill_account_keys(const struct plan *plan, struct plan_step *steps, size_t count);

/* The order of plan_facts.configs: as strcmp(), by account and then by stream. */
int plan_compare_names(const char *account, const char *stream, const char *other_account,
                       const char *other_stream);
/* The order of two streams of one name. NULL sorts first. */
int plan_compare_regions(const char *region, const char *other);

/* Build a plan with only `leads`: one for each record, in order, as for a flip to region `to`.
 * Returns NULL if out of memory. Free it with plan_destroy(). */
struct plan *plan_make_leads(const struct plan_record *records, size_t count, const char *to,
                             const struct fs_alloc *alloc);

/* The region whose connection reaches the streams of this one. */
const char *plan_route_to(const struct plan *plan, const char *region);

/* The region whose servers are asked which streams have the subjects. */
const char *plan_gives_subjects_in(const struct plan *plan);

/* The region that the plan points DNS records to. */
const char *plan_dns_points_to(const struct plan *plan);

/* Store a copy of the text to display for a step whose request is not a NATS subject and body. */
void plan_show_request(struct plan *plan, size_t step, const char *request);

/* The index of the step with this id, or SIZE_MAX. */
size_t plan_find_step(const struct plan *plan, const char *id);

/* Append the input of the plan's hash: verb, regions, streams, and each step's id, subject and
 * body. Ages, loss and named values are excluded. */
void plan_canonical(const struct plan *plan, struct strbuf *out);

/*
 * Append the confirmation phrase, such as "failover rg2 12 accept-unknown waive G4,G5". Waiver ids
 * are printed once each, in guard order. "accept-unknown" appears if the verb promotes and a
 * stream's loss is unknown; "delete-origins" appears if the plan deletes origins, and
 * "accept-data-loss" if it retires a region. A repair that may erase has "erase-up-to 120", and a
 * plan that leaves out finished messages has "skip-up-to 200".
 */
void plan_phrase(const struct plan *plan, const struct plan_waiver *waivers, size_t waiver_count,
                 struct strbuf *out);

#endif

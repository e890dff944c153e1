/*
 * plan.h - a failover as data: which requests, in which order, for which streams, at which loss.
 *
 * plan_make() is pure: the same model, facts and request give the same plan. It refuses nothing by
 * itself: what cannot be planned is a lack of the plan, and guards (guard.h) make a STOP of it.
 *
 * Owner   the caller of plan_make(); all texts are the plan's own, so that a plan may be handed to
 *         another thread while the model moves on. plan_destroy() frees it.
 * Source  GUARDS.md; docs/GUARDS.md
 */
#ifndef FARSHORE_CORE_PLAN_H
#define FARSHORE_CORE_PLAN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/base/alloc.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/advice.h"
#include "farshore/core/fate.h"
#include "farshore/core/model.h"
#include "farshore/core/plan_custom.h"
#include "farshore/core/plan_facts.h"
#include "farshore/core/plan_naming.h"
#include "farshore/core/plan_origin.h"
#include "farshore/core/plan_step.h"
#include "farshore/core/plan_tail.h"
#include "farshore/core/priority.h"
#include "farshore/core/step_kind.h"
#include "farshore/core/verb.h"
#include "farshore/core/view_mirror.h"

#define PLAN_EXPIRES_NS (300 * INT64_C(1000000000)) /* after it was made */

#define PLAN_CLUSTERS_MOST 16

/* The entries of kubernetes.steps. */
enum {
    KUBE_DO_FREEZE = 1 << 0,
    KUBE_DO_RESTORE = 1 << 1,
    KUBE_DO_SYNC = 1 << 2,
    KUBE_DO_SECRETS = 1 << 3,
    KUBE_DO_SCALE = 1 << 4,
};

/* What the model does not know of the `kubernetes` section. */
struct plan_kube_settings {
    unsigned steps;
    int64_t ready_timeout_ns;
    const char *operable[PLAN_CLUSTERS_MOST]; /* regions whose cluster has an operate_context */
    size_t operable_count;
};

struct plan_request {
    enum plan_verb verb;
    const char *from,
        *to; /* regions; NULL: from where the streams are to where their mirrors are */
    const char *const *streams; /* origins, "NAME" or "ACCOUNT/NAME"; a nudge takes mirrors, too, a
                                   flip names of records, a Kubernetes verb names of objects; none: all with a mirror in to */
    size_t stream_count;
    const char *const *mirrors; /* --mirror: to promote instead of the most complete ones */
    size_t mirror_count;
    bool is_without_dns; /* no record changes behind the streams */
    bool keeps_names;    /* only for a verb with VERB_TAKES_KEEP_NAMES */
    enum plan_recipe recipe;
    const struct plan_config_file *files; /* --stream-config */
    size_t file_count;
    enum plan_floors floors;
    struct stream_priority priority;
    const char *options; /* further options that a run of it needs, quoted for a shell; NULL none */
    struct plan_kube_settings kube;
    bool is_without_kubernetes;
    const char *backup;         /* --backup; NULL: the newest completed one */
    struct custom_steps custom; /* of this verb */
    bool is_without_steps;
};

/* What an earlier run left of a stream's move. All zero for a stream that is planned from the model. */
struct plan_earlier {
    enum move_stage stage;
    struct move_side stream, mirror;    /* as they are now */
    const char *config, *mirror_config; /* that the steps are made from */
};

/* An origin and what takes its place. */
struct plan_stream {
    const char *account, *account_key, *origin;
    const char *name;   /* in ids: "AGENTESE", or "APP/AGENTESE" where there are several accounts */
    const char *mirror; /* in the region `to`; NULL none */
    const char *successor; /* that takes the writes in the end: mostly the mirror */
    const char *subjects;  /* that clients write to: a JSON array; NULL unknown */
    enum plan_recipe recipe;
    struct loss_view loss;
    int64_t holes;    /* that the mirror lacks in between, beside its loss; -1 not told */
    const char *lack; /* why no step can be planned for it, in words; NULL: all is there */
    const char *note; /* of a nudge: how the mirror is, and why no step is about it; NULL none */
    const char *retention;   /* "limits"; NULL unknown */
    int64_t config_age_ns;   /* of what its requests are made from; -1 never seen */
    int64_t again;           /* messages that the mirror kept and consumers have acknowledged */
    const char *read_config; /* the mirror's, where facts told it; NULL: by the model, or not */
    bool is_unread;          /* a promotion needs it, and nobody told it: its server can be asked */
    const char *readers;     /* the mirror's own consumers, "a, b"; NULL: none, or not a move */
    bool is_unheard;         /* it moves, and nobody told its consumers yet: they can be asked */
    bool is_promoted;        /* `mirror` is none any more: it took over before */
    bool is_partial;         /* the mirror filters or transforms the subjects of the origin */
    bool is_left_out;        /* its lack is a reason of its fate, which no waiting will change */
    bool is_relocated;       /* the servers move it and its mirror: nothing is fenced or promoted */
    bool is_detached; /* but its mirror is deleted for that, and created again (plan_relocate.c) */
    uint32_t rank;    /* the first entry of failover.priority that matches it; else their number */
    struct plan_unseen unseen;
    struct plan_naming naming;
    const char *record; /* that a run stores before it moves the stream (move.h); NULL none */
    struct plan_earlier earlier;
};

struct plan {
    const struct fs_alloc *alloc;
    enum plan_verb verb;
    enum plan_recipe recipe; /* as it was asked for, like the next ones */
    enum plan_floors floors;
    const char *from, *to, *options;
    const char *asked; /* the streams that were named, joined by commas; NULL: all */
    const char
        *unmatched; /* entries of failover.priority without a stream, "A/B, A/C"; NULL none */
    struct plan_stream *streams; /* by rank, account and name */
    struct plan_step *steps;     /* in the order in which they are made */
    struct plan_lead *leads;     /* records that lead the users, in the configuration's order */
    struct stream_fate *fates; /* of a dead region: of all its streams, or the named ones; sorted */
    uint32_t stream_count, step_count, lead_count, fate_count;
    int64_t standby_servers;       /* of `to`, with JetStream */
    struct total_loss_view loss;   /* of its fates, or else of its streams */
    const char *lack;              /* why there is no plan at all: a region that is not known … */
    const struct plan_tail *tails; /* of its COPY steps, in their order; not the plan's own */
    size_t tail_count;             /* 0: nobody asked */
    int64_t made_mono_ns;          /* on the model's clock */
    int64_t made_ns;               /* UTC */
    struct text_chunk *chunks;     /* texts */
    uint32_t capacities[4];
    struct kube_plan *kube; /* plan_kube_facts.h; NULL: Kubernetes is no part of the plan */
    struct custom_plan custom;
    bool is_without_dns, is_without_kubernetes, keeps_names;
    bool
        is_virtual; /* a failover of virtual streams: `streams` are those that take writes in `to` */
    bool has_offline_peer; /* the meta leader may list the configs of unseen origins by now */
    bool has_failed;       /* memory ran out: not to be run */
};

/* Make a plan. NULL when there is no memory even for an empty one. */
struct plan *plan_make(const struct model *model, const struct plan_facts *facts,
                       const struct plan_request *request, const struct fs_alloc *alloc);
void plan_destroy(struct plan *plan);

/* Does it change DNS records and no stream? */
bool plan_is_only_dns(const struct plan *plan);

/* Has the plan the steps that give the stream its name back? */
bool plan_reclaims(const struct plan_stream *stream);

/* Is the stream planned from the record of an earlier run? */
bool plan_continues(const struct plan_stream *stream);
/* Has an earlier run deleted its origin? The old region then plays no part in what remains. */
bool plan_is_past_origin(const struct plan_stream *stream);
/* The same for all streams of a plan that has some. */
bool plan_is_past_origins(const struct plan *plan);

/* NULL: the plan has no such origin. */
const struct plan_stream *plan_find_stream(const struct plan *plan, const char *account,
                                           const char *origin);

/* Is the step about this stream: the origin, its mirror, or what takes the place of both? */
bool plan_is_about(const struct plan_step *step, const struct plan_stream *stream);

/*
 * Make its streams those of an interrupted run, as that one's steps name them: no others are judged,
 * and in the middle of it a mirror may be gone that its guards are about. The plan's own steps stay
 * as they are.
 */
void plan_take_up(struct plan *plan, const struct plan_step *steps, size_t count);

/* Give steps of a journal that has no account keys those of the plan's streams, which they borrow. */
void plan_fill_account_keys(const struct plan *plan, struct plan_step *steps, size_t count);

/* The order of plan_facts.configs: as strcmp(), by account and then by stream. */
int plan_compare_names(const char *account, const char *stream, const char *other_account,
                       const char *other_stream);

/*
 * Only the leads of a flip of these records to a region, one for each record and in their order: no streams, no steps.
 * NULL without memory; else for plan_destroy().
 */
struct plan *plan_make_leads(const struct plan_record *records, size_t count, const char *to,
                             const struct fs_alloc *alloc);

/* The region that the plan points DNS records to. */
const char *plan_dns_points_to(const struct plan *plan);

/* Keep a copy of what a step sends where that is no subject and body. */
void plan_show_request(struct plan *plan, size_t step, const char *request);

/* The step of that id, or SIZE_MAX. */
size_t plan_find_step(const struct plan *plan, const char *id);

/*
 * What the hash is made from: verb, regions, streams, and each step's id, subject and body. Ages,
 * loss and named values are not in it.
 */
void plan_canonical(const struct plan *plan, struct strbuf *out);

/*
 * The sentence that confirms it: "failover rg2 12 accept-unknown waive G4,G5".
 *
 * waivers  ids, each once; printed in the order of the guards. accept-unknown stands there when a
 *          stream's loss is unknown and the verb promotes, delete-origins when the plan does that.
 */
void plan_phrase(const struct plan *plan, const struct plan_waiver *waivers, size_t waiver_count,
                 struct strbuf *out);

#endif

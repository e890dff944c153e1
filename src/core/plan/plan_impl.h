/*
 * plan_impl.h - a plan that is being made, for the files that make it.
 *
 * plan_regions.c chooses the regions and plan_streams.c the streams. The files that add steps also define
 * their step kinds (step_kind.h) and verbs (verb.h).
 */
#ifndef FARSHORE_CORE_PLAN_IMPL_H
#define FARSHORE_CORE_PLAN_IMPL_H

#include "core/consumer/consumer_set.h"
#include "core/health/judge.h"
#include "core/health/moved.h"
#include "core/model/model_impl.h"
#include "core/readiness/readiness_impl.h"
#include "core/readiness/writers.h"
#include "farshore/core/edit.h"
#include "farshore/core/json_out.h"
#include "farshore/core/plan.h"
#include "farshore/core/plan_kube_facts.h"
#include "farshore/core/view_kept.h"
#include "plan_members.h"

struct plan_raws;

struct plan_ctx {
    const struct model *model;
    const struct plan_facts *facts;
    const struct plan_request *request;
    struct plan *plan;
    uint32_t from, to;            /* regions */
    const char *way;              /* by whose servers the present steps are made */
    const struct plan_raws *raws; /* of a stream that moves twice: its configs by then */
    struct plan_step nowhere;     /* for one that found no memory: the plan has failed then */
};

/* Adjacent streams of a plan, which are fenced together and then promoted. */
struct plan_wave {
    uint32_t first, end;
};

static inline struct plan_wave plan_all_streams(const struct plan *plan)
{
    return (struct plan_wave){0, plan->stream_count};
}

/* What a stream's requests are made from; NULL unknown. Borrowed from model, facts and plan. */
struct plan_raws {
    const char *now;  /* the origin's, as it was last told */
    const char *own;  /* the same with its own subjects */
    const char *copy; /* the mirror's */
    int64_t age_ns;   /* of the older one; -1 one of them is not known */
};

/* ---- texts; never NULL: without memory "" and plan->has_failed ---- */

const char *plan_keep(struct plan *plan, const char *text);
/* What somebody typed. */
const char *plan_keep_clean(struct plan *plan, const char *text);
/* What a buffer holds; it is destroyed. */
const char *plan_keep_end(struct plan *plan, struct strbuf *text);
const char *plan_join(struct plan *plan, const char *const *parts);
#define JOIN(plan, ...) plan_join((plan), TEXT_PARTS(__VA_ARGS__))

/* A JSON string with its quotes. */
const char *plan_quote(struct plan *plan, const char *text);

/* A config with members changed; "" when that fails, which is the plan's failure. */
const char *plan_edit(struct plan *plan, const char *raw, const struct edit *edits, size_t count);

/* An object that lacks the member, as a template in which that member is the named value. */
const char *plan_with_placeholder(struct plan *plan, const char *object, const char *member,
                                  const char *value);

/* The bytes of a JSON value; NULL when it is missing, and without memory. */
const char *plan_keep_json(struct plan *plan, struct json_span value);

/* ---- regions ---- */

/* Fill in from and to, or plan->lack; false: there is one. */
bool plan_take_regions(struct plan_ctx *ctx);

/* ---- streams ---- */

/* Fill in plan->streams and plan->loss, or plan->lack. */
void plan_take_streams(struct plan_ctx *ctx);

/* plan_inventory.c */
struct fate_options plan_fate_options(const struct plan_ctx *ctx, const char *stream);
/* The reason of its fate for which the verb leaves the stream out, as a sentence; NULL none. */
const char *plan_why_left_out(const struct plan_ctx *ctx, const struct plan_stream *stream);
/* Among the first `count` streams, while they are sorted by account and name; NULL none. */
const struct plan_stream *plan_find_sorted(const struct plan *plan, uint32_t count,
                                           const struct stream_row *row);
/* Set plan->lack unless each --mirror is the mirror of exactly one of the plan's streams. */
void plan_check_mirrors(struct plan_ctx *ctx);
/* Fill in the fates and the loss, once the streams are selected. */
void plan_take_inventory(struct plan_ctx *ctx);
void plan_add_up_loss(struct plan *plan);

/* Why no stream is found where servers are silent that must tell of them; NULL: they have told. */
const char *plan_lack_of_news(struct plan_ctx *ctx);
/* What they are called in ids; they stand in the order of their accounts. */
void plan_name_streams(struct plan *plan);
struct plan_raws plan_raws_of(const struct plan_ctx *ctx, const struct plan_stream *stream);
/* A list with something in it, as the config has it; NULL none. */
const char *plan_read_subjects(struct plan *plan, const char *raw);
/* Why no step can be planned for the stream (plan_lack.c); NULL: all is there. */
const char *plan_lack_of_stream(const struct plan_ctx *ctx, const struct plan_stream *stream,
                                const struct plan_raws *raws);
/* Why a living stream cannot change places with its mirror; NULL: it can. */
const char *plan_lack_of_move(const struct plan_stream *stream, const struct plan_raws *raws);
/* Why a fenced origin cannot be deleted and follow its successor; NULL: it can. */
const char *plan_lack_of_return(const struct plan_ctx *ctx, const struct plan_stream *stream,
                                const struct plan_raws *raws);

enum plan_recipe plan_recipe_of(const struct plan_ctx *ctx);
/* Add a zeroed stream; NULL without memory. */
struct plan_stream *plan_new_stream(struct plan *plan);

/* ---- consumers of streams that move: plan_readers.c ---- */

/* What a move hangs on: were its consumers told, and who reads the mirror? */
void plan_take_readers(struct plan_ctx *ctx, struct plan_stream *stream);
bool plan_knows_consumers(const struct plan_ctx *ctx, const struct plan_stream *stream,
                          bool is_mirror);
const char *plan_lack_of_consumers(const struct plan_ctx *ctx, const struct plan_stream *stream);
/* The config of the promoted mirror, which remembers who read it before. */
const char *plan_mark_readers(struct plan_ctx *ctx, const struct plan_stream *stream,
                              const char *config);
/* Those that go along with the writes. */
void plan_add_followers(struct plan_ctx *ctx, const struct plan_stream *stream);
/* Those that stay when the origin is made again as a mirror: a JSON array, or NULL; then their steps. */
const char *plan_list_readers(struct plan_ctx *ctx, const struct plan_stream *stream);
void plan_add_readers(struct plan_ctx *ctx, const struct plan_stream *stream);

/* Write the member `key` of a record: the consumers that stay with the origin or the mirror once it is
 * created again as a mirror. */
void plan_put_readers(struct plan_ctx *ctx, const struct plan_stream *stream, bool is_mirror,
                      const char *key, struct json_out *out);
/* The names in such a member, as a JSON array or NULL; and their steps, whose ids begin with `id`. */
const char *plan_list_recorded_readers(struct plan *plan, const struct plan_stream *stream,
                                       const char *key);
void plan_add_recorded_readers(struct plan_ctx *ctx, const struct plan_stream *stream,
                               const char *key, const char *target, const char *id);

/* ---- steps ---- */

struct plan_step *plan_add_step(struct plan_ctx *ctx, enum plan_kind kind, const char *id,
                                const char *title);

/* One about a stream: its mirror, unless the caller says another one; by the servers of `way`. */
struct plan_step *plan_add_step_of(struct plan_ctx *ctx, const struct plan_stream *stream,
                                   enum plan_kind kind, const char *id, const char *title);

/* Of one stream. Its fence, or its end. */
void plan_add_fence(struct plan_ctx *ctx, const struct plan_stream *stream, bool is_back);
void plan_add_snapshot(struct plan_ctx *ctx, const struct plan_stream *stream);
void plan_add_promotion(struct plan_ctx *ctx, const struct plan_stream *stream);
/* A consumer of this name on target, for which the caller says where it begins. */
struct plan_step *plan_add_consumer(struct plan_ctx *ctx, const struct plan_stream *stream,
                                    const char *target, const char *name, const char *raw);
const char *plan_consumer_subject(struct plan *plan, const char *stream, const char *name,
                                  const char *config);
/* A consumer's config as it fits its new stream; and the changes, appended to its step's title. */
const char *plan_adapt_consumer(struct plan *plan, const struct consumer_set *set,
                                const struct consumer_fit *row);
void plan_title_adapted(struct plan *plan, const struct consumer_set *set,
                        const struct consumer_fit *row, struct plan_step *step);
/* The consumers of a dead origin, each with its fit. The caller ends the set. */
void plan_fit_consumers(const struct model *model, const struct plan_stream *stream,
                        const struct fs_alloc *alloc, struct consumer_set *out);
/* Write them as the member "consumers" of a reclaim's record. */
void plan_put_consumers(struct plan_ctx *ctx, const struct plan_stream *stream,
                        struct json_out *out);
/* The steps of those that are not left out. */
void plan_add_consumers_of(struct plan_ctx *ctx, const struct plan_stream *stream);
/* Fence a living origin, drain it, and promote its mirror. */
void plan_add_swap(struct plan_ctx *ctx, const struct plan_stream *stream);
/* Delete it then. had: what the successor took over, or NULL. readers: a JSON array, or NULL. */
void plan_add_removal(struct plan_ctx *ctx, const struct plan_stream *stream,
                      const struct plan_value *had, const char *readers);
/* The config of the mirror once it is promoted; of a stream as the mirror of another. */
const char *plan_promoted_config(struct plan_ctx *ctx, const struct plan_stream *stream,
                                 const char *subjects, const struct plan_raws *raws);
const char *plan_mirror_config(struct plan *plan, const char *raw, const char *of);
void plan_add_check(struct plan_ctx *ctx, const struct plan_stream *stream);
void plan_add_proof(struct plan_ctx *ctx, const struct plan_stream *stream);
void plan_add_number(struct plan *plan, struct plan_step *step, const char *name, uint64_t number);

/* Groups of steps that several verbs share. Each adds what the plan needs, or nothing. */
void plan_add_rescue(struct plan_ctx *ctx);
void plan_add_fences(struct plan_ctx *ctx, bool may_reopen, struct plan_wave wave);
void plan_add_checks(struct plan_ctx *ctx);
void plan_add_follows(struct plan_ctx *ctx); /* move farshore's own streams */
/* Move the users: the Kubernetes and custom steps that DNS waits for, the flips, and then the unfreezes. */
void plan_add_cutover(struct plan_ctx *ctx);

void plan_add_failover(struct plan_ctx *ctx);

/* ---- keeping names: plan_naming.c, plan_reclaim.c ---- */

/* Fill in stream->naming. */
void plan_take_naming(struct plan_ctx *ctx, struct plan_stream *stream,
                      const struct plan_raws *raws);
/* Has the plan the steps that fail it over? */
bool plan_takes_over(const struct plan_stream *stream);
/* The origin's last message that the mirror got. */
uint64_t plan_replicated_seq(const struct plan_ctx *ctx, const struct plan_stream *stream);
/* Where the new stream begins: the origin had dropped the messages before. 0 unknown. */
uint64_t plan_first_copied(const struct plan_ctx *ctx, const struct plan_stream *stream,
                           const char *config);
/* The name of the origin's tail mirror in the region `from`; NULL none. config: NULL unknown. */
const char *plan_tail_mirror(struct plan_ctx *ctx, const struct plan_stream *stream,
                             const char **config);
int64_t plan_count_servers(const struct model *model, uint32_t region);

/* Delete each origin and create it in the standby; then make the interim streams their mirrors. */
void plan_add_reclaims(struct plan_ctx *ctx);
/* The first half of that for the origins that an earlier run has deleted. */
void plan_add_unfinished_reclaims(struct plan_ctx *ctx);
/* Fill in the record of a stream that the plan reclaims, and take its naming from an earlier one. */
void plan_record_reclaim(struct plan_ctx *ctx, struct plan_stream *stream);
void plan_recall_naming(struct plan_stream *stream);
/* The step that reconciles a stream from its held tail mirror, if it has one. */
void plan_add_recovery(struct plan_ctx *ctx, const struct plan_stream *stream);

/* ---- Kubernetes ---- */

/* A part of the plan that a higher folder chooses, as it may define verbs and step kinds. */
struct plan_part {
    void (*take)(struct plan_ctx *ctx);
};
/* Fills in plan->kube, if Kubernetes is a part of the plan; or the lack of a verb that has no other part. */
extern const struct plan_part plan_part_kube;

/* Add the steps of plan->kube that have this trait: STEP_BEFORE_STREAMS, STEP_BESIDE_STREAMS or STEP_AFTER_STREAMS. */
void plan_add_kube_steps(struct plan_ctx *ctx, unsigned trait);

/* ---- the team's own steps ---- */

struct plan_custom_part {
    void (*take)(struct plan_ctx *ctx); /* fills in plan->custom */
    void (*add)(struct plan_ctx *ctx, enum custom_phase phase);
};
extern const struct plan_custom_part plan_part_custom;

/* ---- DNS records: plan_flip.c ---- */

/* Fill in plan->leads, if the verb changes DNS. */
void plan_take_leads(struct plan_ctx *ctx);
/* The streams of `to` that take, or should take, the writes of those who are led there. */
void plan_take_writers(struct plan_ctx *ctx);
/* The selection and the steps of a failover of virtual streams. */
void plan_take_virtual(struct plan_ctx *ctx);
void plan_add_virtual(struct plan_ctx *ctx);
/* What the facts tell of the record; a zeroed one: nothing. */
const struct plan_record *plan_find_record(const struct plan_facts *facts,
                                           const struct plan_lead *lead);

#endif

/*
 * plan_impl.h - the context and helpers shared by the files that build a plan.
 *
 * plan_regions.c chooses the regions and plan_streams.c the streams. The files that add steps also
 * define their step kinds (step_kind.h) and verbs (verb.h).
 */
#ifndef FARSHORE_CORE_PLAN_IMPL_H
#define FARSHORE_CORE_PLAN_IMPL_H

#include "core/health/dns/writers.h"
#include "core/health/judge.h"
#include "core/health/recovery/moved.h"
#include "core/model/model_impl.h"
#include "core/plan/consumers/consumer_set.h"
#include "core/util/printed.h"
#include "farshore/base/text.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/plan/plan.h"
#include "farshore/core/plan/plan_kube_facts.h"
#include "farshore/core/views/view_kept.h"
#include "plan_body.h"
#include "plan_members.h"
#include "step_builder.h"

struct plan_raws;

struct plan_ctx {
    const struct model *model;
    const struct plan_facts *facts;
    const struct plan_request *request;
    struct plan *plan;
    uint32_t from, to; /* region rows */
    const char *way;   /* the region that the steps being added send their requests to */
    /* if set, overrides plan_raws_of() */
    const struct plan_raws *raws;
    struct {
        const char *account;
        bool has_streams;
    } mqtt;                   /* the last answer of plan_has_mqtt() */
    struct plan_step nowhere; /* dummy step that is returned when memory runs out */
};

/* What planning does differently in a strategy (strategy.h). */
struct planner {
    void (*add_steps[VERBS])(struct plan_ctx *ctx); /* instead of the verb's own; or NULL */
    enum plan_recipe recipe;                        /* the only one, or RECIPE_BY_VERSION for any */
    const char *recipe_refusal; /* why --recipe may name no other; NULL if it may */
    /* May this stream of the model be an origin of the region `from`? */
    bool (*is_origin)(const struct plan_ctx *ctx, const struct stream_row *row);
    /* Fill in stream->naming and its record, for a failover. */
    void (*take_naming)(struct plan_ctx *ctx, struct plan_stream *stream,
                        const struct plan_raws *raws);
    /* Why the pair cannot swap roles, or its origin cannot be demoted. May be NULL, or return it. */
    const char *(*obstacle_of_swap)(const struct plan_ctx *ctx, const struct plan_stream *stream,
                                    const struct plan_raws *raws);
    /* Give a drained mirror the subjects and the consumers. `now` is its config, if an earlier run has
     * ended its mirroring. */
    void (*add_switch)(struct plan_ctx *ctx, const struct plan_stream *pair, const char *now);
    /* The config that makes the origin, whose config is raw, a mirror of its successor. */
    const char *(*mirror_config)(struct plan_ctx *ctx, const struct plan_stream *pair,
                                 const char *raw);
    /* The value of a REMOVE that follows a drain; NULL if that drain still proves the copy. */
    const struct plan_value *after_drain;
};

/* Adjacent streams of a plan, which are fenced together and then promoted. */
struct plan_wave {
    uint32_t first, end;
};

static inline struct plan_wave plan_all_streams(const struct plan *plan)
{
    return (struct plan_wave){0, plan->stream_count};
}

/* Borrowed JSON configs that a stream's requests are built from; each is NULL if unknown. */
struct plan_raws {
    const char *now;  /* the origin's config as last reported, possibly fenced */
    const char *own;  /* the origin's config with its real subjects */
    const char *copy; /* the mirror's config */
    int64_t age_ns;   /* age of the older config; -1 if either is unknown */
};

/* ---- strings owned by the plan; out of memory gives "" and sets plan->has_failed ---- */

const char *plan_keep(struct plan *plan, const char *text);
/* Store a sanitised copy of user input. */
const char *plan_keep_clean(struct plan *plan, const char *text);
/* Store the buffer's contents, and destroy the buffer. */
const char *plan_keep_end(struct plan *plan, struct strbuf *text);
const char *plan_join(struct plan *plan, const char *const *parts);
#define JOIN(plan, ...) plan_join((plan), TEXT_PARTS(__VA_ARGS__))

const char *plan_print(struct plan *plan, uint64_t number);

/* Append a line to plan->import_notes. */
void plan_note_import(struct plan *plan, const char *const *parts);
#define NOTE_IMPORT(plan, ...) plan_note_import((plan), TEXT_PARTS(__VA_ARGS__))

/* Store a copy of a JSON value. Returns NULL if the value is missing or memory runs out. */
const char *plan_keep_json(struct plan *plan, struct json_span value);

/* ---- regions ---- */

/* Choose the regions `from` and `to`. On failure, sets plan->lack and returns false. */
bool plan_take_regions(struct plan_ctx *ctx);
/* Does the region `from` respond? Never in a plan that assumes its death. */
bool plan_from_responds(const struct plan_ctx *ctx);

/* The regions that have the origins, and the mirrors, after the run. */
const char *plan_next_primary(const struct plan *plan);
const char *plan_next_standby(const struct plan *plan);

/* Is every server known to run nats-server 2.MINOR or later? The second ignores the region `from`. */
bool plan_servers_have(const struct plan_ctx *ctx, int minor);
bool plan_survivors_have(const struct plan_ctx *ctx, int minor);

/* ---- the two streams of a pair, which across domains may have one name: plan_pair.c ---- */

/* The row of the stream in that region, or ROW_NONE. Only across domains does the region matter. */
uint32_t plan_find_row(const struct model *model, const char *region, const char *account,
                       const char *stream);
/* The model's rows of the two streams, or ROW_NONE. */
uint32_t plan_origin_row(const struct model *model, const struct plan_stream *stream);
uint32_t plan_mirror_row(const struct model *model, const struct plan_stream *stream);

/* The same as pointers, or NULL. The last one is for a super-cluster. */
const struct stream_row *plan_origin_of(const struct model *model,
                                        const struct plan_stream *stream);
const struct stream_row *plan_mirror_of(const struct model *model,
                                        const struct plan_stream *stream);
const struct stream_row *plan_row_named(const struct model *model, const char *account,
                                        const char *name);

/* Are the two streams in different JetStream domains? */
static inline bool plan_spans_domains(const struct plan_stream *stream)
{
    return stream->origin_region != NULL;
}

/* The pair once the successor has the writes and the origin mirrors it. */
struct plan_stream plan_reverse_pair(struct plan *plan, const struct plan_stream *stream);

/* ---- streams ---- */

/* Fill in plan->streams and plan->loss, or plan->lack. */
void plan_take_streams(struct plan_ctx *ctx);

/* Defined in plan_inventory.c, like the next functions. */
struct fate_options plan_fate_options(const struct plan_ctx *ctx, const char *stream);
/* stream_fate() with those options. An evacuation empties no stream that still works. */
bool plan_fate_of(const struct plan_ctx *ctx, const struct stream_row *row,
                  struct stream_fate *out);
/* Explain why the stream's fate excludes it from this verb. NULL if it is not excluded. */
const char *plan_why_left_out(const struct plan_ctx *ctx, const struct plan_stream *stream);
/* Binary search in the first `count` streams, sorted by account and name. NULL if not found. */
const struct plan_stream *plan_find_sorted(const struct plan *plan, uint32_t count,
                                           const struct stream_row *row);
/* The fate of a stream that only the meta leader has listed. False if it has none. */
bool plan_fate_of_listed(const struct plan_ctx *ctx, const struct plan_origin *row,
                         struct stream_fate *out);
/* Set plan->lack unless each --mirror is the mirror of exactly one of the plan's streams. */
void plan_check_mirrors(struct plan_ctx *ctx);
/* Fill in the fates and the loss, once the streams are selected. */
void plan_take_inventory(struct plan_ctx *ctx);
void plan_add_up_loss(struct plan *plan);

/* An error text if a region's servers have not listed their streams yet, else NULL. */
const char *plan_lack_of_news(struct plan_ctx *ctx);
/* For table_sort(): a plan's streams by account, and then by the origin's or the mirror's name. */
bool plan_is_origin_before(const void *rows, uint32_t a, uint32_t b);
bool plan_is_mirror_before(const void *rows, uint32_t a, uint32_t b);

/* Set each stream's `name`, which step ids use. The streams must be sorted by account. */
void plan_name_streams(struct plan *plan);
/* For a verb that lists mirrors: sort the streams by those, and name them after those. */
void plan_name_mirrors(struct plan *plan);
struct plan_raws plan_raws_of(const struct plan_ctx *ctx, const struct plan_stream *stream);
/* The config's `subjects` array as JSON, or NULL if it is missing or empty. */
const char *plan_read_subjects(struct plan *plan, const char *raw);
/* Why the stream cannot be planned, or NULL if it can (plan_lack.c). */
const char *plan_obstacle_of_stream(const struct plan_ctx *ctx, const struct plan_stream *stream,
                                    const struct plan_raws *raws);
/* Why a live stream cannot swap roles with its mirror, or NULL if it can. */
const char *plan_obstacle_of_move(const struct plan_stream *stream, const struct plan_raws *raws);
/* Why a mirror of the stream with this config would stall, or NULL. */
const char *plan_obstacle_of_schedules(const struct plan_ctx *ctx, const char *config);
/* Why a fenced origin cannot be recreated as a mirror of its successor, or NULL if it can. */
const char *plan_obstacle_of_return(const struct plan_ctx *ctx, const struct plan_stream *stream,
                                    const struct plan_raws *raws);

enum plan_recipe plan_recipe_of(const struct plan_ctx *ctx);
/* Set the stream's state and its steps. */
void plan_set_state(const struct plan *plan, struct plan_stream *stream, enum life_state state);

/* Add a stream that is zeroed except for its regions; NULL without memory. */
struct plan_stream *plan_new_stream(struct plan *plan);
/* The same with its account, its account's key and its origin. */
struct plan_stream *plan_new_origin(struct plan_ctx *ctx, const char *account, const char *origin);
/* The same for a verb that lists mirrors, and so knows no loss. */
struct plan_stream *plan_new_mirror(struct plan_ctx *ctx, const struct mirror_row *mirror);

/* ---- plan_readers.c: "followers" move with the writes; "readers" stay with the mirror ---- */

/* Set stream->readers, and flag the stream if its consumers have not been queried yet. */
void plan_take_readers(struct plan_ctx *ctx, struct plan_stream *stream);
bool plan_knows_consumers(const struct plan_ctx *ctx, const struct plan_stream *stream,
                          bool is_mirror);
const char *plan_obstacle_of_consumers(const struct plan_ctx *ctx,
                                       const struct plan_stream *stream);
/* The origin's consumers, as a JSON array of objects with the member "config". */
const char *plan_list_consumers(struct plan_ctx *ctx, const struct plan_stream *stream);
/* Add PLAN_READERS to a promoted mirror's config, so that its readers can be identified later. */
const char *plan_mark_readers(struct plan_ctx *ctx, const struct plan_stream *stream,
                              const char *config);
/* Add steps that recreate the followers on the successor. */
void plan_add_followers(struct plan_ctx *ctx, const struct plan_stream *stream);
/* List (as a JSON array, or NULL) and recreate the readers of an origin that becomes a mirror. */
const char *plan_list_readers(struct plan_ctx *ctx, const struct plan_stream *stream);
void plan_add_readers(struct plan_ctx *ctx, const struct plan_stream *stream);

/* Write the origin's or the mirror's readers as member `key` of a move record. */
void plan_put_readers(struct plan_ctx *ctx, const struct plan_stream *stream, bool is_mirror,
                      const char *key, struct json_out *out);
/* Likewise for the readers in the record's member `key`. The step ids start with `id`. */
const char *plan_list_recorded_readers(struct plan *plan, const struct plan_stream *stream,
                                       const char *key);
void plan_add_recorded_readers(struct plan_ctx *ctx, const struct plan_stream *stream,
                               const char *key, const char *target, const char *id);

/* ---- steps ---- */

/* Add the steps for one stream. With is_undo, plan_add_fence() adds an unfence. */
struct plan_step *plan_add_fence(struct plan_ctx *ctx, const struct plan_stream *stream,
                                 bool is_undo);
void plan_add_snapshot(struct plan_ctx *ctx, const struct plan_stream *stream);
void plan_add_promotion(struct plan_ctx *ctx, const struct plan_stream *stream);
/* Add a step that creates the consumer on `target`. The caller sets its start position. */
struct plan_step *plan_add_consumer(struct plan_ctx *ctx, const struct plan_stream *stream,
                                    const char *target, const char *name, const char *raw);
/* The body of CONSUMER.CREATE that refuses to update an existing consumer. */
const char *plan_consumer_body(struct plan *plan, const char *target, const char *config);
/* Adapt a consumer's config to its new stream, and append those changes to the step's title. */
const char *plan_adapt_consumer(struct plan *plan, const struct consumer_set *set,
                                const struct consumer_fit *row);
void plan_title_adapted(struct plan *plan, const struct consumer_set *set,
                        const struct consumer_fit *row, struct plan_step *step);
/* Collect a dead origin's consumers and check their fit. Call consumer_set_end() afterwards. */
void plan_fit_consumers(const struct model *model, const struct plan_stream *stream,
                        const struct fs_alloc *alloc, struct consumer_set *out);
/* Write those consumers as the member "consumers" of a reclaim record. */
void plan_put_consumers(struct plan_ctx *ctx, struct plan_stream *stream, struct json_out *out);
/* Record whether the standby satisfies the placement of the owner's config, and read that again. */
void plan_put_placement(const struct plan_ctx *ctx, const struct plan_stream *stream,
                        const char *config, struct json_out *out);
bool plan_keeps_placement(const struct plan_stream *stream);
/* Record the tail mirror's config, and how many unreplicated messages can be recovered. */
void plan_put_tail(struct plan_ctx *ctx, const struct plan_stream *stream, struct json_out *out);
/* The recorded consumers that are created together with the stream, as a JSON array; NULL if none.
 * serves: as PLAN_SERVES. */
const char *plan_list_presets(struct plan *plan, const struct plan_stream *stream, bool serves,
                              const char *bridged);
/* Add a step for each of those consumers that is not left out. */
void plan_add_consumers_of(struct plan_ctx *ctx, const struct plan_stream *stream);
/* Before a move, wait until the observer knows the clients that pull. Afterwards, and after a
 * reclaim, make them pull again. */
void plan_add_listen(struct plan_ctx *ctx);
void plan_add_client_wake(struct plan_ctx *ctx, const struct plan_stream *stream, const char *id);
/* Fence a live origin, and wait for its mirror to catch up. */
void plan_add_drain(struct plan_ctx *ctx, const struct plan_stream *stream);
/* True if the stream's consumers stay off its copy until ALIGN's marker is gone. Otherwise ALIGN pauses them. */
#define PLAN_PAUSES_CONSUMERS "pauses_consumers" /* in PLAN_COPIES; records of 0.6.0 lack it */
bool plan_holds_consumers_for_marker(struct plan_ctx *ctx, const struct plan_stream *stream);
/* The `subjects` that a fence gives the stream. */
const char *plan_parking_subjects(struct plan *plan, const char *stream);
/* Add the steps that delete a replaced origin. `had` is a named value for comparing it with its
 * successor, or NULL. `readers` is a JSON array, or NULL. */
void plan_add_removal(struct plan_ctx *ctx, const struct plan_stream *stream,
                      const struct plan_value *had, const char *readers);
/* The mirror's config as a failover corrects it (core/formats/mirror_faults.h); raws->copy if nothing changes. */
const char *plan_corrected_mirror(struct plan_ctx *ctx, const struct plan_stream *stream,
                                  const struct plan_raws *raws);
/* Build the config of a promoted mirror, and the config that makes a stream a mirror of `of`. */
const char *plan_promoted_config(struct plan_ctx *ctx, const struct plan_stream *stream,
                                 const char *subjects, const struct plan_raws *raws);
const char *plan_mirror_config(struct plan *plan, const char *raw, const char *of);
void plan_add_check(struct plan_ctx *ctx, const struct plan_stream *stream);
void plan_add_proof(struct plan_ctx *ctx, const struct plan_stream *stream);
/* Step down the leader of this mirror of the origin, even if the mirror appears connected. */
struct plan_step *plan_add_nudge(struct plan_ctx *ctx, const struct plan_stream *stream,
                                 const char *id, const char *mirror);
/* Set the members of a mirror's or a stream's metadata that `metadata` has; null removes one. */
void plan_add_home(struct plan_ctx *ctx, const struct plan_stream *stream, const char *id,
                   const char *target, const char *metadata, const char *title);

/* Groups of steps that several verbs share. Each adds what the plan needs, or nothing. */
void plan_add_rescue(struct plan_ctx *ctx);
void plan_add_peer_removal(struct plan_ctx *ctx); /* after a rescue, make the quorum last */
void plan_add_rejoin(struct plan_ctx *ctx);       /* wait for the server that this has removed */
void plan_add_fences(struct plan_ctx *ctx, bool may_reopen, struct plan_wave wave);
void plan_add_watchdog(struct plan_ctx *ctx); /* if plan_add_fences() added no fence itself */
/* End the announcements of a first wave that was not the last. */
void plan_add_withdrawals(struct plan_ctx *ctx);
bool plan_needs_fence(const struct plan *plan, const struct plan_stream *stream);
void plan_add_checks(struct plan_ctx *ctx);
void plan_add_follows(struct plan_ctx *ctx); /* move farshore's own streams */
/* Move traffic: the Kubernetes and custom steps before DNS, the DNS flips, then the unfreezes. */
void plan_add_cutover(struct plan_ctx *ctx);

void plan_add_failover(struct plan_ctx *ctx);

/* A number in the stream's move record; 0 if it has none. */
uint64_t plan_recorded(const struct plan_stream *stream, const char *member);
/* The origin's config in that record. */
struct stream_config plan_recorded_origin(const struct plan_stream *stream);

/* ---- keeping names: plan_naming.c, plan_reclaim.c ---- */

/* planner.take_naming, where a name is unique and where each domain has its own. */
void plan_take_unique_name(struct plan_ctx *ctx, struct plan_stream *stream,
                           const struct plan_raws *raws);
void plan_take_name_in_domain(struct plan_ctx *ctx, struct plan_stream *stream,
                              const struct plan_raws *raws);
/* A stream that only has sources gets a temporary subject, because it is moved without them. */
void plan_lend_subject(struct plan *plan, struct plan_stream *stream, const char *config);
bool plan_has_lent_subject(const struct plan_stream *stream);
/* True if the plan fails this stream over. */
bool plan_takes_over(const struct plan_stream *stream);
/* The sequence of the last message that the mirror received from the origin. */
uint64_t plan_replicated_seq(const struct plan_ctx *ctx, const struct plan_stream *stream);
/* The first sequence to copy, as the origin had dropped earlier ones. 0 to copy everything. */
uint64_t plan_first_copied(const struct plan_ctx *ctx, const struct plan_stream *stream,
                           const char *config);
/* The name and *config of the origin's tail mirror in region `from`. Either may be NULL. */
const char *plan_tail_mirror(struct plan_ctx *ctx, const struct plan_stream *stream,
                             const char **config);
int64_t plan_count_servers(const struct model *model, uint32_t region);

/* Recreate each origin in the standby, then turn its interim stream into its mirror. */
void plan_add_reclaims(struct plan_ctx *ctx);
/* Add only the steps that recreate the origins which an earlier run has already deleted. */
void plan_add_unfinished_reclaims(struct plan_ctx *ctx);
/* Build a reclaimed stream's move record; restore stream->naming from an earlier run's record. */
void plan_record_reclaim(struct plan_ctx *ctx, struct plan_stream *stream);
void plan_recall_naming(struct plan_stream *stream);

/* Add the steps that reconcile a stream from its held tail mirror and from imported folders. */
void plan_add_recovery(struct plan_ctx *ctx, struct plan_stream *stream);

/* For a reconcile after the failback or demote: the mirror of a stream that may still lack messages. */
uint32_t plan_find_unrecovered(const struct plan_ctx *ctx, const struct stream_row *row);

/* The folders of --import, and then the watchers'. NULL after the last. */
const struct plan_import *plan_import_at(const struct plan_ctx *ctx, size_t index);
int64_t plan_count_responding(const struct plan_ctx *ctx);
/* Note what the watchers could not list, if messages may still be missing. */
void plan_note_watchers(struct plan_ctx *ctx);

/* Note the imported folders that belong to no stream of the plan. */
void plan_note_other_imports(struct plan_ctx *ctx);

/* The stream's tail_record.h as JSON. It is a named value, because samples must not change the hash. */
const char *plan_tail_record(struct plan *plan, const struct plan_stream *stream);

/* Stop the origin's tail mirror, if it has one. The step's id starts with `id`. */
void plan_add_hold(struct plan_ctx *ctx, const struct plan_stream *stream, const char *id);

/* Add an ADOPT step for a consumer of the stream's record. readers is the value of
 * PLAN_READERS_OF, or NULL. The caller sets PLAN_INTERIM. */
struct plan_step *plan_add_adoption(struct plan_ctx *ctx, const struct plan_stream *stream,
                                    const char *target, const char *readers, struct json_span row,
                                    uint64_t ack_seq);
/* If the stream is an object store, add a PRUNE step for it. */
void plan_add_prune(struct plan_ctx *ctx, const struct plan_stream *stream, const char *id);

/* ---- a failover across JetStream domains ---- */

/* Build the stream's move record; restore stream->naming from an earlier run's record. */
void takeover_record(struct plan_ctx *ctx, struct plan_stream *stream);
void takeover_recall(struct plan_stream *stream);
void takeover_add_steps(struct plan_ctx *ctx); /* of failover, promote or consumers */

/* Its single steps, which a live move shares. config: the mirror's. */
void takeover_add_unmirror(struct plan_ctx *ctx, const struct plan_stream *stream,
                           const char *config);
void takeover_add_interest(struct plan_ctx *ctx, const struct plan_stream *stream);
void takeover_add_opening(struct plan_ctx *ctx, const struct plan_stream *stream,
                          const struct plan_raws *raws);

/* Across domains, let a step that promotes the stream write the record of that (promoted.h). */
void plan_mark_promotion(struct plan *plan, struct plan_step *step,
                         const struct plan_stream *stream);
void takeover_add_fences(struct plan_ctx *ctx); /* of the verb `fence` */
/* True if the jobs that a work queue had finished cannot be purged from its mirror. */
bool plan_keeps_finished_jobs(const struct model *model, const struct plan_stream *stream);

/* ---- the parts of a switchover, demote or failback, which each strategy orders: plan_move.c ---- */

enum swap_part {
    SWAP_WRITES = 1 << 0,
    SWAP_MIRRORS = 1 << 1,
    SWAP_ALL = SWAP_WRITES | SWAP_MIRRORS,
};

/* True if the stream gets a full swap: it is plannable, not relocated and not half-moved. */
bool plan_swaps(const struct plan_stream *stream);
void plan_write_swap_record(struct plan_ctx *ctx, struct plan_stream *stream);
/* Create the mirrors of the origins that have none, and wait for them, before anything else changes. */
void plan_add_first_mirrors(struct plan_ctx *ctx);
void plan_add_unfinished_swaps(struct plan_ctx *ctx, enum swap_part parts);
void plan_add_switches(struct plan_ctx *ctx, enum swap_part part); /* from `from` to `to` */
void plan_add_demotions(struct plan_ctx *ctx); /* reconcile, and turn the origins into mirrors */
void plan_add_returns(struct plan_ctx *ctx, enum swap_part part); /* back, after those */

/* Lets a REMOVE compare the streams itself. */
extern const struct plan_value plan_compares;

/* Make a step check the domain of each STREAM.INFO, if its two streams have different ones. */
void plan_pin_domains(struct plan_ctx *ctx, struct plan_step *step);

/* The API prefix with which a mirror in the other region names a stream of this one; NULL if none. */
const char *plan_api_prefix(const struct plan_ctx *ctx, const char *region);

/* The name of the region's JetStream domain. */
const char *plan_domain_of(const struct plan_ctx *ctx, const char *region);

/* A stream as titles name it: with its region, unless that is NULL. */
const char *plan_label(struct plan *plan, const char *name, const char *region);

/* The consumers that move with the writes as a JSON array, or NULL. *names is "a, b" (plan_readers.c). */
const char *plan_list_followers(struct plan_ctx *ctx, const struct plan_stream *stream,
                                const char **names);

/* ---- streams that are created empty ---- */

/* Select them, or those that an unfence finds fenced for that. The first sorted_count streams of the
 * plan are sorted, and are skipped. */
void empty_take_streams(struct plan_ctx *ctx, uint32_t sorted_count);

/* Set plan->lack unless each --create-empty names exactly one stream that is created empty. */
void empty_check_options(struct plan_ctx *ctx);
void plan_add_emptied(struct plan_ctx *ctx);       /* the steps that their applications wait for */
void plan_add_after_emptied(struct plan_ctx *ctx); /* the others */

/* ---- streams with sources, and the other copies of an origin ---- */

enum fan_in_phase {
    FAN_IN_BEFORE_ERASE,
    FAN_IN_AFTER_SWAP,
    FAN_IN_AFTER_NAMES, /* of all streams */
    FAN_IN_LAST,
};

/* Set naming.copies, naming.ahead and naming.gap. unreplicated is an upper bound, or -1 if unknown. */
void plan_take_other_copies(struct plan_ctx *ctx, struct plan_stream *stream, int64_t unreplicated);
/* Set naming.copies and naming.gap of a stream whose origin is not deleted. */
void plan_take_gap(struct plan_ctx *ctx, struct plan_stream *stream);
/* Restore naming.gap from an earlier run's record, unless the stream accepts writes by now. */
void plan_recall_gap(struct plan_stream *stream);
/* raws->copy is the config of the mirror that is promoted. */
void plan_add_fill(struct plan_ctx *ctx, const struct plan_stream *stream,
                   const struct plan_raws *raws);
void plan_add_fan_in(struct plan_ctx *ctx, const struct plan_stream *stream,
                     enum fan_in_phase phase);

/* ---- Kubernetes ---- */

/* Fills in plan->kube if Kubernetes is involved. May set plan->lack for Kubernetes-only verbs. */
void plan_take_kube(struct plan_ctx *whole);
/* Fills in plan->rates and each step's `copy`, once the steps are added. */
void plan_take_sizes(struct plan_ctx *ctx);
/* Then fills in each step's link_to and link_bytes. */
void plan_take_link(struct plan_ctx *ctx);

/* Add the steps of plan->kube that have this trait: STEP_BEFORE_STREAMS, STEP_BESIDE_STREAMS or STEP_AFTER_STREAMS. */
void plan_add_kube_steps(struct plan_ctx *ctx, unsigned trait);

/* ---- custom steps ---- */

void plan_take_custom(struct plan_ctx *ctx); /* fills in plan->custom */
void plan_add_custom(struct plan_ctx *ctx, enum custom_phase phase);

/* ---- DNS records: plan_flip.c ---- */

/* Fill in plan->leads, if the verb changes DNS. */
void plan_take_leads(struct plan_ctx *ctx);
/* For how long after the flip clients may still use the old addresses (plan_domain_move.c). */
uint64_t plan_address_ttl_s(const struct plan *plan);
/* Select the streams in `to` that should accept writes once DNS points there. */
void plan_take_writers(struct plan_ctx *ctx);
/* Select the streams, and add the steps, for a failover of virtual streams. */
void plan_take_virtual(struct plan_ctx *ctx);
void plan_add_virtual(struct plan_ctx *ctx);
/* The facts about this DNS record. Returns a zeroed record if there are none. */
const struct plan_record *plan_find_record(const struct plan_facts *facts,
                                           const struct plan_lead *lead);

/* Will gates set aside all messages of the origin? A stream in memory leaves no files, and one that was
 * moving may have its newest messages only on servers that are running. */
bool plan_is_saved_by_gates(const struct plan_ctx *ctx, const struct plan_stream *stream);
/* Set naming.is_reconciled, once the plan has all its streams. */
void plan_mark_reconciled(struct plan_ctx *ctx);

/* ---- plan_cancel.c ---- */

bool plan_has_cancels(const struct plan_ctx *ctx);
void plan_add_cancels(struct plan_ctx *ctx);

#endif

/*
 * plan.c - build a plan from the model, the facts and a verb.
 *
 * Why:   the requests that are shown, confirmed and hashed must be the ones that are sent.
 * How:   choose the regions; then the verb's descriptor (verb.h) selects the streams and adds the
 *        steps.
 * Rules: the same model gives the same plan. Ages and loss estimates affect no step, so the plan
 *        does not change while an operator reads it.
 * See:   include/farshore/core/plan/plan.h; tests/unit/core/plan/test_plan.c
 */
#include "farshore/core/plan/plan.h"
#include "farshore/core/views/view_topology.h"

#include <string.h>

#include "core/health/loss/loss.h"
#include "core/health/sourcing/sourcing.h"
#include "core/plan/limits/plan_space.h"
#include "core/plan/logins/plan_accounts.h"
#include "core/plan/promotion/plan_unseen.h"
#include "core/plan/regions/plan_versions.h"
#include "core/util/store.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/move_copy.h"
#include "farshore/core/model/names_mode.h"
#include "farshore/core/plan/plan_outcome.h"
#include "farshore/core/views/view_return.h"
#include "plan_deployment.h"
#include "plan_impl.h"
#include "plan_index.h"
#include "plan_select.h"

const char *plan_keep(struct plan *plan, const char *text)
{
    const char *copy = texts_keep(plan->alloc, &plan->chunks, text, strlen(text));
    plan->has_failed = plan->has_failed || copy == NULL;
    return copy != NULL ? copy : "";
}

const char *plan_keep_json(struct plan *plan, struct json_span value)
{
    const char *copy =
        value.length > 0 ? texts_keep(plan->alloc, &plan->chunks, value.text, value.length) : NULL;
    plan->has_failed = plan->has_failed || (copy == NULL && value.length > 0);
    return copy;
}

const char *plan_keep_clean(struct plan *plan, const char *text)
{
    char clean[NAME_MAX_BYTES];
    text_clean(clean, sizeof(clean), text, strlen(text));
    return plan_keep(plan, clean);
}

const char *plan_keep_end(struct plan *plan, struct strbuf *text)
{
    plan->has_failed = plan->has_failed || text->has_failed;
    const char *copy = plan_keep(plan, text->text);
    strbuf_destroy(text);
    return copy;
}

const char *plan_join(struct plan *plan, const char *const *parts)
{
    struct strbuf text;
    strbuf_init(&text, plan->alloc);
    strbuf_put_parts(&text, parts);
    return plan_keep_end(plan, &text);
}

const char *plan_print(struct plan *plan, uint64_t number)
{
    char text[NUMBER_TEXT_BYTES];
    number_print_u64(text, number);
    return plan_keep(plan, text);
}

void plan_note_import(struct plan *plan, const char *const *parts)
{
    plan->import_notes =
        JOIN(plan, plan->import_notes != NULL ? plan->import_notes : "", plan_join(plan, parts));
}

void plan_add_kube_steps(struct plan_ctx *ctx, unsigned trait)
{
    const struct kube_plan *kube = ctx->plan->kube;
    for (uint32_t i = 0; kube != NULL && i < kube->action_count; i++) {
        const struct plan_step *step = &kube->actions[i].step;
        if (!kube->actions[i].is_left_out && step_kind_has(step->kind, trait)) {
            (void)plan_copy_step(ctx, step);
        }
    }
}

/* Create farshore's own streams. The lock cannot exist before they do, so the executor's caller
 * sends the requests, and the step only verifies the result. */
DEFINE_STEP_KIND(setup, STEP_SENDS_NOTHING, STEP_KEEPS_META, STEP_REVERSIBLE, .traits = 0);

/* Add the setup step, but only if the meta leader reported that the lock bucket does not exist. */
static void add_setup(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    const struct plan_lock *lock = &ctx->facts->lock;
    if (lock->state != LOCK_MISSING) {
        return;
    }
    const char *region = lock->region != NULL ? plan_keep(plan, lock->region) : plan->to;
    struct plan_step *step =
        STEP_IN(ctx, region, DO_SETUP, "setup",
                "create the KV buckets FARSHORE_LOCK and FARSHORE_STATE and the stream ",
                "FARSHORE_JOURNAL in ", region);
    step->undo = "delete the buckets and the stream; they hold only farshore's own data";
}

bool plan_is_about(const struct plan_step *step, const struct plan_stream *stream)
{
    size_t length = stream->mirror != NULL ? strlen(stream->mirror) : 0;
    if (!text_equal(step->account, stream->account) || step->stream == NULL) {
        return false;
    }
    const char *copied = move_copy_origin(step->stream);
    return text_equal(step->stream, stream->origin) || text_equal(step->stream, stream->mirror) ||
           (copied != NULL && text_equal(copied, stream->origin)) ||
           (length > 0 && strncmp(step->stream, stream->mirror, length) == 0 &&
            strcmp(step->stream + length, SOURCED) == 0);
}

size_t plan_find_step(const struct plan *plan, const char *id)
{
    for (size_t i = 0; i < plan->step_count; i++) {
        if (strcmp(plan->steps[i].id, id) == 0) {
            return i;
        }
    }
    return SIZE_MAX;
}

static bool has_work_left(const struct plan *plan, const struct plan_stream *stream)
{
    if (stream->is_left_out) {
        return false;
    }
    bool needs_promotion = !stream->is_promoted && !stream->naming.is_left;
    /* Once the mirror is promoted, only a stream that gets its name back needs the config. */
    bool has_obstacle =
        stream->lack != NULL && (plan->keeps_names || !plan_lacks_current_config(stream));
    bool is_half_done = stream->naming.is_unopened || plan_continues(stream);
    return needs_promotion || has_obstacle || is_half_done || plan_has_steps(stream, STEPS_ERASE);
}

static bool has_other_work_left(const struct plan_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    for (uint32_t i = 0; i < plan->lead_count; i++) {
        if (!plan->leads[i].is_there) {
            return true;
        }
    }
    /* Assume that custom steps still have to run. G47 makes the operator decide. */
    bool has_custom_steps = plan->custom.configured > 0 && plan->custom.left_out == NULL;
    bool awaits_kubernetes = plan->kube != NULL && plan->kube->is_unfinished;
    return has_custom_steps || awaits_kubernetes || plan_has_cancels(ctx);
}

/* Refuse a failover that has nothing left to do: it would only add a run that might fail. */
static void refuse_if_already_failed_over(const struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    bool is_any_moved = false;
    if (plan->lack != NULL || plan->is_virtual || !verb_has(plan->verb, VERB_LOSES_MESSAGES)) {
        return;
    }
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        if (has_work_left(plan, &plan->streams[i])) {
            return;
        }
        is_any_moved = is_any_moved || plan->streams[i].is_promoted;
    }
    if (is_any_moved && !has_other_work_left(ctx)) {
        plan->lack = "every stream that has a mirror is already failed over; to recreate missing "
                     "consumers, run `farshore plan consumers`";
    }
}

static void add_steps(struct plan_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    void (*add_own)(struct plan_ctx *ctx) = plan->strategy->planner->add_steps[plan->verb];
    if (plan->is_virtual) {
        plan_add_virtual(ctx);
    } else if (add_own != NULL) {
        add_own(ctx);
    } else {
        verb_of(plan->verb)->add_steps(ctx);
    }
}

/* A plan has read the stored moves itself, so it knows of a stopped run before its model does. */
static bool keeps_names_by_default(const struct model *model, const struct plan_moves *moves)
{
    bool has_begun = false;
    for (size_t i = 0; i < moves->count; i++) {
        enum move_kind kind = moves->rows[i].head.kind;
        has_begun =
            has_begun || kind == MOVE_RECLAIM || kind == MOVE_EMPTY || kind == MOVE_RELOCATE;
    }
    return names_mode_of(model, has_begun ? TRI_YES : TRI_UNKNOWN).are_kept;
}

static void take_request(struct plan *plan, const struct model *model,
                         const struct plan_facts *facts, const struct plan_request *request)
{
    plan->verb = request->verb;
    plan->is_without_dns = request->is_without_dns;
    plan->is_without_kubernetes = request->is_without_kubernetes;
    plan->is_without_workloads = request->is_without_workloads;
    plan->keeps_names =
        request->keeps_names || verb_has(request->verb, VERB_RECLAIMS) ||
        (request->leaves_names_open && keeps_names_by_default(model, &facts->moves));
    plan->were_names_open = request->leaves_names_open;
    plan->assumes_death = request->assumes_death;
    plan->omits_consumers = request->omits_consumers;
    plan->strategy = strategy_choose(model_is_across_domains(model), plan->keeps_names);
    plan->recipe = request->recipe;
    plan->floors = request->floors;
    plan->parallel_moves = request->parallel_moves > 0 ? request->parallel_moves : PLAN_MOVES_MOST;
    plan->accept = request->accept;
    /* A JetStream domain keeps its meta leader when it is cut off, so no lease ends. */
    plan->self_fence_ns = !strategy_is_across_domains(plan->strategy) ? request->self_fence_ns : 0;
    plan->options = request->options != NULL ? plan_keep(plan, request->options) : NULL;
    plan->has_exceptions = request->excepted_count > 0;
    plan->asked = plan_join_asked(plan, request);
    plan_name_left_out(plan, request);
}

struct plan *plan_make(const struct model *model, const struct plan_facts *facts,
                       const struct plan_request *request, const struct fs_alloc *alloc)
{
    struct plan *plan = alloc_zeroed(alloc, 1, sizeof(*plan));
    if (plan == NULL) {
        return NULL;
    }
    struct plan_ctx ctx = {.model = model, .facts = facts, .request = request, .plan = plan};
    const struct verb *verb = verb_of(request->verb);
    plan->alloc = alloc;
    take_request(plan, model, facts, request);
    plan->made_mono_ns = model->mono_ns;
    plan->made_ns = model->at_ns;
    loss_begin(&plan->loss);
    if (plan_take_regions(&ctx)) {
        plan->standby_servers =
            plan_count_servers(model, ctx.to) - plan_count_absent(model, ctx.to);
        plan->responding_servers = plan_count_responding(&ctx);
        plan->has_gates = view_has_gates(model, ctx.from);
        if (request->verb == VERB_FAILOVER && sourcing_is_virtual(model)) {
            plan_take_virtual(&ctx);
        } else if (verb->select != NULL) {
            verb->select(&ctx);
        }
        plan_order_streams(&ctx);
        plan_mark_reconciled(&ctx);
        plan_take_leads(&ctx);
        plan_take_kube(&ctx);
        plan_take_custom(&ctx);
        refuse_if_already_failed_over(&ctx);
        plan_check_files(&ctx);
        plan->awaits_server = judge_awaited_server(model) != ROW_NONE;
        plan->has_offline_peer = plan_has_offline_peer(&ctx);
    }
    plan_take_deployment(&ctx);
    if (plan->lack == NULL) {
        add_setup(&ctx);
        add_steps(&ctx);
    }
    if (plan->lack == NULL) {
        plan_add_custom(&ctx, CUSTOM_AFTER_DNS);
    }
    plan_avoid_scaling(&ctx);
    plan_add_account_keys(&ctx);
    plan_take_sizes(&ctx);
    plan_take_link(&ctx);
    plan_index_streams(plan);
    plan->awaits_rescue =
        model->meta.has_quorum != TRI_YES && plan_find_step(plan, "rescue") != SIZE_MAX;
    return plan;
}

struct plan *plan_make_leads(const struct plan_record *records, size_t count, const char *to,
                             const struct fs_alloc *alloc)
{
    const struct plan_facts facts = {.records = records, .record_count = count};
    const struct plan_request request = {.verb = VERB_FLIP};
    struct plan *plan = alloc_zeroed(alloc, 1, sizeof(*plan));
    if (plan == NULL) {
        return NULL;
    }
    plan->alloc = alloc;
    plan->verb = VERB_FLIP;
    plan->strategy = &strategy_names_not_kept; /* no stream is planned */
    plan->to = plan_keep(plan, to);
    if (!plan->has_failed) {
        plan_take_leads(&(struct plan_ctx){.facts = &facts, .request = &request, .plan = plan});
    }
    if (plan->has_failed) {
        plan_destroy(plan);
        return NULL;
    }
    return plan;
}

static void destroy_kube(struct plan *plan)
{
    struct kube_plan *kube = plan->kube;
    if (kube != NULL) {
        alloc_release(plan->alloc, kube->actions, kube->action_capacity * sizeof(*kube->actions));
        alloc_release(plan->alloc, kube->notes, kube->note_capacity * sizeof(*kube->notes));
        alloc_release(plan->alloc, kube, sizeof(*kube));
    }
}

void plan_destroy(struct plan *plan)
{
    if (plan == NULL) {
        return;
    }
    alloc_release(plan->alloc, plan->streams, plan->capacities[0] * sizeof(*plan->streams));
    alloc_release(plan->alloc, plan->steps, plan->capacities[1] * sizeof(*plan->steps));
    alloc_release(plan->alloc, plan->leads, plan->capacities[2] * sizeof(*plan->leads));
    alloc_release(plan->alloc, plan->fates, plan->capacities[3] * sizeof(*plan->fates));
    alloc_release(plan->alloc, plan->retirement.leftovers,
                  plan->retirement.leftover_capacity * sizeof(*plan->retirement.leftovers));
    alloc_release(plan->alloc, plan->stays, plan->stay_capacity * sizeof(*plan->stays));
    alloc_release(plan->alloc, plan->drops, plan->drop_capacity * sizeof(*plan->drops));
    destroy_kube(plan);
    plan_index_destroy(plan);
    texts_drop(plan->alloc, &plan->chunks);
    alloc_release(plan->alloc, plan, sizeof(*plan));
}

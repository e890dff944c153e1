/*
 * step_builder.h - add a step to a plan, and give it its request, its named values and its undo.
 *
 *   struct plan_step *step = STEP_OF(ctx, stream, DO_CLONE, "mirror", "create ", name, " in ", region);
 *   step_sends(plan, step, JS_STREAM_CREATE, name, config);
 *   step_undoes(plan, step, "delete the mirror", JS_STREAM_DELETE, NULL);
 *   step_add_flag(plan, step, PLAN_CATCH_UP, is_needed);
 *
 * A step's address is valid until the next step is added. The plan owns the texts that these functions
 * build. Names, bodies and JSON values are not copied, so they must last as long as the plan.
 * Nothing here returns an error: plan->has_failed is checked once, when the plan is complete.
 */
#ifndef FARSHORE_CORE_STEP_BUILDER_H
#define FARSHORE_CORE_STEP_BUILDER_H

#include "farshore/core/formats/js_api.h"
#include "farshore/core/plan/plan.h"

struct plan_ctx;

/* ---- adding a step; the macros' last arguments are the parts of its title ---- */

/* A step whose requests go to the region. It is of the system account until the caller sets another. */
struct plan_step *plan_add_step(struct plan_ctx *ctx, const char *region, enum plan_kind kind,
                                const char *id, const char *const *title);
#define STEP_IN(ctx, region, kind, id, ...)                                                        \
    plan_add_step((ctx), (region), (kind), (id), TEXT_PARTS(__VA_ARGS__))

/* A step of a stream, whose name follows `prefix` in the id. It acts on the mirror, through the region
 * ctx->way, or across domains in the mirror's region. */
struct plan_step *plan_add_step_of(struct plan_ctx *ctx, const struct plan_stream *stream,
                                   enum plan_kind kind, const char *prefix,
                                   const char *const *title);
#define STEP_OF(ctx, stream, kind, prefix, ...)                                                    \
    plan_add_step_of((ctx), (stream), (kind), (prefix), TEXT_PARTS(__VA_ARGS__))

struct plan_step *plan_copy_step(struct plan_ctx *ctx, const struct plan_step *step);

/* "PREFIX.NAME", and ".back" if the reversed pair would otherwise repeat an id of the plan. */
const char *plan_step_id(struct plan *plan, const char *prefix, const struct plan_stream *stream);

/* Append a dot and the part to the id, where a stream has several steps of one kind. */
void step_extend_id(struct plan *plan, struct plan_step *step, const char *part);

/* ---- its request ---- */

/* Act on this stream. `api` is a prefix such as JS_STREAM_UPDATE. The body may be NULL. */
void step_sends(struct plan *plan, struct plan_step *step, const char *api, const char *stream,
                const char *body);

/* Create the consumer on this stream. Its name extends the id, and the undo deletes it. */
void step_creates_consumer(struct plan *plan, struct plan_step *step, const char *stream,
                           const char *name, const char *config);

/* Across domains, send the requests to the region of the pair's origin, and not to its mirror's. */
void step_goes_to_origin(struct plan_step *step, const struct plan_stream *stream);

/* For a step that acts on the mirror: its `expect` is the origin. */
void step_expects_origin(struct plan_step *step, const struct plan_stream *stream);

/* Describe the undo, which is one request about the step's stream. The body may be NULL. */
void step_undoes(struct plan *plan, struct plan_step *step, const char *text, const char *api,
                 const char *body);

/* The step needs neither a permit nor a quorum. */
void step_only_reads(struct plan_step *step, const char *undo);

/*
 * ---- its named values (plan_step.h) ----
 *
 * A NULL value adds nothing. More than PLAN_VALUES_MOST fail the plan, and its `lack` names the step.
 */

void step_add_json(struct plan *plan, struct plan_step *step, const char *name, const char *json);
void step_add_text(struct plan *plan, struct plan_step *step, const char *name, const char *text);
void step_add_number(struct plan *plan, struct plan_step *step, const char *name, uint64_t number);
void step_add_bool(struct plan *plan, struct plan_step *step, const char *name, bool value);

/* Add `true`, or nothing: the step tests whether it has the value. */
void step_add_flag(struct plan *plan, struct plan_step *step, const char *name, bool is_set);

#endif

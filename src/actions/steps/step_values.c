/*
 * step_values.c - the values that steps record, and the templates that are filled with them.
 *
 * Rules: a value belongs to one stream: in a plan with many snapshots, each stream has its own
 *        {state}. The latest value of a name wins.
 * See:   step.h; core/plan/plan_step.h
 */
#include <stdlib.h>
#include <string.h>

#include "farshore/base/text.h"
#include "step.h"

#define VALUES_MOST 12 /* of one stream */

struct step_value {
    struct step_value *next;
    const struct plan_step *step; /* that recorded it */
    char *json;
    char name[];
};

/* The consumer steps of one stream add and read values at the same time. */
static struct step_value *newest(struct step_value *const *values)
{
    return __atomic_load_n(values, __ATOMIC_ACQUIRE);
}

/* Across domains, the same name in another region is another stream. */
static bool is_of(const struct step_value *value, const struct plan_step *step)
{
    if (!text_equal(value->step->stream, step->stream) ||
        !text_equal(value->step->account, step->account)) {
        return false;
    }
    return (step->expect_region == NULL && value->step->expect_region == NULL) ||
           text_equal(value->step->region, step->region);
}

bool step_values_add(struct step_value **values, const struct plan_step *step, const char *name,
                     const char *json)
{
    size_t name_bytes = strlen(name) + 1;
    size_t json_bytes = strlen(json) + 1;
    struct step_value *value = malloc(sizeof(*value) + name_bytes + json_bytes);
    if (value == NULL) {
        return false;
    }
    value->step = step;
    value->json = value->name + name_bytes;
    memcpy(value->name, name, name_bytes);
    memcpy(value->json, json, json_bytes);
    value->next = newest(values);
    while (!__atomic_compare_exchange_n(values, &value->next, value, true, __ATOMIC_RELEASE,
                                        __ATOMIC_RELAXED)) {
    }
    return true;
}

void step_values_free(struct step_value **values)
{
    while (*values != NULL) {
        struct step_value *next = (*values)->next;
        free(*values);
        *values = next;
    }
}

bool step_values_have(const struct step_value *values, const char *name)
{
    while (values != NULL && strcmp(values->name, name) != 0) {
        values = values->next;
    }
    return values != NULL;
}

const char *step_value(const struct step_ctx *ctx, const char *name)
{
    for (const struct step_value *value = newest(ctx->values); value != NULL; value = value->next) {
        if (strcmp(value->name, name) == 0 && is_of(value, ctx->step)) {
            return value->json;
        }
    }
    return NULL;
}

const char *step_value_of(const struct step_ctx *ctx, const char *stream, const char *name)
{
    const struct plan_step step = {.account = ctx->step->account, .stream = stream};
    return step_value(&(struct step_ctx){.step = &step, .values = ctx->values}, name);
}

const char *step_own_value(const struct step_ctx *ctx, const char *name)
{
    for (const struct step_value *value = newest(ctx->values); value != NULL; value = value->next) {
        if (strcmp(value->name, name) == 0 && strcmp(value->step->id, ctx->step->id) == 0) {
            return value->json;
        }
    }
    return NULL;
}

enum fs_status step_keep(struct step_ctx *ctx, const char *name, const char *json, struct err *err)
{
    TRY(journal_value(ctx->right.journal, ctx->step->id, name, json, err));
    if (!step_values_add(ctx->values, ctx->step, name, json)) {
        return err_no_memory(err);
    }
    return ST_OK;
}

enum fs_status step_fill(struct step_ctx *ctx, struct strbuf *out, struct err *err)
{
    const struct plan_step *step = ctx->step;
    struct plan_value more[VALUES_MOST];
    size_t count = 0;
    for (const struct step_value *value = newest(ctx->values); value != NULL && count < VALUES_MOST;
         value = value->next) {
        if (is_of(value, step)) { /* the list is newest first, and the first match wins */
            more[count++] = (struct plan_value){value->name, value->json};
        }
    }
    return plan_fill(step->body, step->values, step->value_count, more, count, out, err);
}

enum fs_status step_fill_later(struct step_ctx *ctx, struct strbuf *out, struct err *err)
{
    strbuf_put(out, ctx->step->body);
    return strbuf_check(out, err);
}

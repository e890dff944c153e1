/*
 * plan_lack_name.c - names with which no request can be made for a stream.
 *
 * Why:   the model holds names as they are safe to display. Where that changed a name, a request would
 *        miss its stream, or create a consumer under a name that no application uses.
 * See:   plan_lack.c; tests/unit/core/plan/test_plan_select.c
 */
#include "plan_lack_name.h"

#include <string.h>

#include "farshore/core/stream_ref.h"
#include "plan_lack.h"

#define UNSENDABLE " contains control or invisible characters, which farshore does not send"

/* A consumer of the stream or its mirror, as a living region listed it, whose name is not intact. */
static const char *find_listed(const struct plan_facts *facts, const struct plan_stream *stream)
{
    for (size_t i = 0; i < facts->consumer_count; i++) {
        const struct plan_consumer *row = &facts->consumers[i];
        if (row->consumer != NULL && !stream_name_is_intact(row->consumer) &&
            strcmp(row->account, stream->account) == 0 &&
            (strcmp(row->stream, stream->origin) == 0 ||
             strcmp(row->stream, stream->mirror) == 0)) {
            return row->consumer;
        }
    }
    return NULL;
}

/* The same among the origin's consumers that a failover would create again. */
static const char *find_sampled(const struct model *model, const struct plan_stream *stream)
{
    uint32_t origin = model_find_stream(model, stream->account, stream->origin);
    uint32_t at = origin != ROW_NONE ? model->streams[origin].first_consumer : ROW_NONE;
    for (; at != ROW_NONE; at = model->consumers[at].next) {
        const struct consumer_row *row = &model->consumers[at];
        if (row->raw != NULL && !stream_name_is_intact(row->name)) {
            return row->name;
        }
    }
    return NULL;
}

const char *plan_lack_of_names(const struct planning *planning, const struct plan_stream *stream)
{
    enum plan_verb verb = planning->request->verb;
    if (!stream_name_is_intact(stream->origin) || !stream_name_is_intact(stream->mirror)) {
        return "the name of the stream or its mirror" UNSENDABLE;
    }
    if (plan_takes_mirrors(verb) && !stream->is_promoted && stream->recipe == RECIPE_SOURCES &&
        strlen(stream->mirror) + strlen(SOURCED) >= STREAM_NAME_BYTES) {
        return "the mirror's name is too long for --recipe sources, which appends " SOURCED
               " to it: use another recipe";
    }
    if (verb == VERB_FAILOVER || verb == VERB_CONSUMERS) {
        const char *name = find_sampled(planning->model, stream);
        return name == NULL ? NULL
                            : JOIN(planning->plan, "the name of consumer ", name,
                                   UNSENDABLE ": use the verbs fence and promote");
    }
    const char *name = plan_is_moving(verb) ? find_listed(planning->facts, stream) : NULL;
    return name == NULL ? NULL
                        : JOIN(planning->plan, "the name of consumer ", name,
                               UNSENDABLE ": replace that consumer first");
}

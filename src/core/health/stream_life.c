/*
 * stream_life.c - collect the evidence of a stream's state from the model's rows.
 *
 * See:   include/farshore/core/model/lifecycle.h; tests/unit/core/health/test_stream_alarms.c
 */
#include "stream_life.h"

#include "core/health/recovery/moved.h"
#include "core/model/wiring.h"
#include "core/util/versions.h"
#include "farshore/core/formats/move_copy.h"
#include "judge.h"
#include "stream_quorum.h"

enum stream_role stream_last_role(const struct model *model, const struct stream_row *row)
{
    if (row->gone_mono_ns != NEVER) {
        return STREAM_IS_ABSENT;
    }
    if (row->mirror != ROW_NONE) {
        return STREAM_IS_MIRROR;
    }
    if (row->is_restored) {
        return model_strategy(model)->restored;
    }
    return row->is_parked ? STREAM_IS_FENCED : STREAM_IS_WRITER;
}

static enum stream_role role_of(const struct model *model, const struct stream_row *row)
{
    enum stream_role role = stream_last_role(model, row);
    bool is_known = role == STREAM_IS_ABSENT || role == STREAM_IS_FENCED; /* without its servers */
    uint32_t home = stream_home(model, row);
    if (!is_known && home == ROW_NONE) {
        return STREAM_IS_UNKNOWN;
    }
    return is_known || judge_answers(model, home) ? role : STREAM_IS_DEAD;
}

bool stream_is_move_copy(const struct stream_row *row)
{
    return row->mirror != ROW_NONE && move_copy_origin(row->stream) != NULL &&
           (row->raw_config == NULL ||
            move_copy_read(row->stream, json_span_text(row->raw_config), NULL));
}

unsigned stream_copies(const struct model *model, const struct stream_row *row)
{
    unsigned places = 0;
    for (uint32_t m = row->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        const struct stream_row *mirror = &model->streams[model->mirrors[m].stream];
        if (mirror->gone_mono_ns == NEVER) {
            places |= mirror->region == row->region ? COPY_HERE : COPY_ELSEWHERE;
        }
    }
    return places;
}

uint32_t stream_copied_from(const struct model *model, const struct stream_row *row)
{
    uint32_t origin = row->mirror != ROW_NONE && stream_has_changed_region(row)
                          ? model->mirrors[row->mirror].origin
                          : ROW_NONE;
    return origin != ROW_NONE && model->streams[origin].is_interim ? origin : ROW_NONE;
}

static enum stream_role role_of_copy(const struct model *model, const struct stream_row *origin)
{
    uint32_t successor = moved_successor_of(model, origin);
    enum stream_role best = STREAM_IS_ABSENT;
    successor = successor != ROW_NONE ? successor : stream_copied_from(model, origin);
    if (successor != ROW_NONE) {
        return role_of(model, &model->streams[successor]);
    }
    for (uint32_t m = origin->first_mirror; m != ROW_NONE && best != STREAM_IS_MIRROR;
         m = model->mirrors[m].sibling) {
        enum stream_role role = role_of(model, &model->streams[model->mirrors[m].stream]);
        best = role != STREAM_IS_ABSENT ? role : best;
    }
    return best;
}

/*
 * A cancel returns a moving stream to its old replicas. From 2.15 on the stream's own leader has to do
 * that, so a stream without one can only be failed over.
 */
bool stream_needs_cancel(const struct model *model, const struct stream_row *row)
{
    return stream_sent_to(model, row) != ROW_NONE &&
           (stream_stranded_by(model, row) == ROW_NONE ||
            versions_all_from(model, ROW_NONE, 2, 15, 0) != TRI_YES);
}

enum life_state stream_life(const struct model *model, const struct stream_row *origin)
{
    struct life_evidence evidence = {role_of(model, origin), role_of_copy(model, origin),
                                     stream_copies(model, origin) == COPY_HERE ? FACT_ONE_REGION
                                                                               : 0};
    if (evidence.origin == STREAM_IS_WRITER && stream_stranded_by(model, origin) != ROW_NONE) {
        evidence.origin = STREAM_IS_DEAD;
    }
    if (evidence.mirror == STREAM_IS_ABSENT && origin->former_region != NULL &&
        origin->gone_mono_ns == NEVER && moved_is_reclaiming(model, origin->region)) {
        /* The model no longer links it to the stream that it copied, which the run has fenced. */
        bool is_open = evidence.origin == STREAM_IS_WRITER || evidence.origin == STREAM_IS_DEAD;
        evidence.mirror = is_open ? STREAM_IS_ABSENT : STREAM_IS_FENCED;
        evidence.facts |= FACT_AT_GOAL;
    }
    if (stream_needs_cancel(model, origin)) {
        evidence = (struct life_evidence){STREAM_IS_DEAD, evidence.mirror, FACT_MOVING};
    }
    return life_state_of(&evidence);
}

bool stream_is_deleted(const struct stream_row *row)
{
    return row->gone_mono_ns != NEVER && row->successor == NULL;
}

bool stream_is_orphan(const struct model *model, const struct stream_row *row)
{
    const struct mirror_row *mirror = row->mirror != ROW_NONE ? &model->mirrors[row->mirror] : NULL;
    return mirror != NULL && !mirror->is_gone && stream_is_deleted(&model->streams[mirror->origin]);
}

bool stream_is_replaced(const struct model *model, const struct stream_row *origin)
{
    return origin->successor != NULL &&
           (origin->region == ROW_NONE || model_is_across_domains(model) ||
            role_of(model, origin) != STREAM_IS_WRITER);
}

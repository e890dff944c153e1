/*
 * writers.c - is a region ready to accept the writes of users who are routed there?
 *
 * Rules: pure, from the servers' last reports. Only a write probe (DO_VERIFY) shows the present.
 * See:   writers.h; plan_flip.c; guard_dns.c; tests/unit/core/plan/test_plan_flip.c
 */
#include "writers.h"
#include "farshore/core/formats/stream_limits.h"

#include "core/health/sourcing/sourcing.h"
#include "core/health/stream_life.h"
#include "core/util/line.h"
#include "farshore/core/health/view_coverage.h"

/* Did a stream of that region take over from this one? */
static bool has_successor_in(const struct model *model, const struct stream_row *origin,
                             uint32_t region)
{
    uint32_t successor = model_find_successor(model, origin);
    return successor != ROW_NONE && model->streams[successor].region == region;
}

/* True if another stream sources the mirror and accepts writes in its place. */
static bool is_sourced(const struct model *model, const struct stream_row *mirror)
{
    char name[NAME_MAX_BYTES];
    line_set(name, sizeof(name), mirror->stream);
    line_add(name, sizeof(name), SOURCED);
    uint32_t copy = model_find_stream(model, mirror->account, name);
    return copy != ROW_NONE && model->streams[copy].sources != NULL;
}

static enum writer_state state_of_mirror(const struct model *model, const struct mirror_row *mirror,
                                         uint32_t region)
{
    const struct stream_row *origin = &model->streams[mirror->origin];
    bool is_served = mirror_is_foreign(model, mirror) || origin->region == region ||
                     (stream_is_bucket(origin->stream) &&
                      mirror->external == NULL) || /* only a reclaim takes it over */
                     stream_cannot_move(origin) ||
                     has_successor_in(model, origin, region) ||
                     is_sourced(model, &model->streams[mirror->stream]);
    return is_served ? WRITER_NONE : WRITER_MIRROR;
}

/* Does it have subjects, and does another region of virtual streams source it? */
static bool is_virtual_writer(const struct model *model, const struct stream_row *row)
{
    bool is_copied = false;
    for (uint32_t i = 0; i < model->region_count && row->subject_lack != SUBJECT_UNSEEN &&
                         !row->traits.is_aggregate;
         i++) {
        is_copied = is_copied || (i != row->region && sourcing_copy_in(model, row, i) != NULL);
    }
    return is_copied && sourcing_is_virtual(model);
}

/* The state of a stream that is known to be or have a copy; else WRITER_NONE. */
static enum writer_state known_state_of(const struct model *model, uint32_t stream, uint32_t region)
{
    const struct stream_row *row = &model->streams[stream];
    if (row->account == NULL || row->region != region || row->gone_mono_ns != NEVER ||
        coverage_is_own(row->stream)) {
        return WRITER_NONE;
    }
    if (row->mirror != ROW_NONE) {
        return state_of_mirror(model, &model->mirrors[row->mirror], region);
    }
    if (!row->wants_probe && !is_virtual_writer(model, row)) {
        return WRITER_NONE;
    }
    return stream_last_role(model, row) == STREAM_IS_WRITER ? WRITER_READY : WRITER_FENCED;
}

/* True if the other region of the pair is SUSPECT or DOWN, and never responded to this process. */
static bool is_pair_dead(const struct model *model, uint32_t region)
{
    for (uint32_t i = 0; i < model->region_count; i++) {
        const struct region_row *row = &model->regions[i];
        bool is_paired = row->role == ROLE_PRIMARY || row->role == ROLE_STANDBY;
        bool is_lost = row->verdict == VERDICT_SUSPECT || row->verdict == VERDICT_DOWN ||
                       row->verdict == VERDICT_RETIRED;
        if (i != region && is_paired && is_lost && row->last_mono_ns == NEVER) {
            return true;
        }
    }
    return false;
}

bool writers_are_guessed(const struct model *model, uint32_t region)
{
    if (region == ROW_NONE || !is_pair_dead(model, region)) {
        return false;
    }
    for (uint32_t i = 0; i < model->stream_count; i++) {
        if (known_state_of(model, i, region) != WRITER_NONE) {
            return false;
        }
    }
    return true;
}

enum writer_state writer_state_of(const struct model *model, uint32_t stream, uint32_t region,
                                  bool is_guessed)
{
    const struct stream_row *row = &model->streams[stream];
    bool is_own = row->account != NULL && row->region == region && row->gone_mono_ns == NEVER &&
                  row->mirror == ROW_NONE && row->subject != NULL && !coverage_is_own(row->stream);
    return is_guessed && is_own ? WRITER_READY : known_state_of(model, stream, region);
}

bool writers_are_in(const struct model *model, uint32_t region)
{
    bool is_guessed = writers_are_guessed(model, region);
    uint32_t ready = 0;
    for (uint32_t i = 0; i < model->stream_count; i++) {
        enum writer_state state = writer_state_of(model, i, region, is_guessed);
        if (state == WRITER_MIRROR || state == WRITER_FENCED) {
            return false;
        }
        ready += state == WRITER_READY ? 1 : 0;
    }
    return ready > 0;
}

/*
 * still_down.c - which streams are down with their region, and which a failover has left down there.
 *
 * See: tests/unit/core/health/recovery/test_still_down.c
 */
#include "still_down.h"

#include <string.h>

#include "core/health/judge.h"
#include "core/health/sourcing/sourcing.h"
#include "core/health/stream_life.h"
#include "core/health/stream_quorum.h"
#include "core/model/wiring.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/mirror_name.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/health/view_moved.h"
#include "farshore/core/util/json_decode.h"

bool service_depends_on(const struct stream_row *row, uint32_t region)
{
    return row->stream != NULL && row->region == region && row->mirror == ROW_NONE &&
           row->successor == NULL && row->gone_mono_ns == NEVER && !coverage_is_own(row->stream);
}

bool service_is_out(const struct model *model, uint32_t region)
{
    const struct region_row *row = &model->regions[region];
    /* A process that starts after the failover must not wait for the hold again. */
    bool is_down =
        row->verdict == VERDICT_DOWN || (judge_is_dying(row) && row->moved == MOVED_AWAY);
    /* Replicas in a stretch cluster span regions, and a virtual stream has a writer in each. */
    return is_down && !wiring_is_stretched(model) && !sourcing_is_virtual(model);
}

/* A mirror that has mirrors of its own is handed over like an origin, so only its config shows that. */
static bool is_left_in(const struct stream_row *row, uint32_t region)
{
    return service_depends_on(row, region) && !stream_config_of_text(row->raw_config).is_mirror;
}

/* Would its leader have reported by now? A stream that no server lists may have been deleted. */
static bool is_missed(const struct model *model, const struct stream_row *row)
{
    bool is_listed = !row->is_past && model_age(model, row->seen_mono_ns) <=
                                          MISSES * judge_streams_interval(model, row->region);
    return judge_answers(model, row->region) && judge_has_reported(model, row->region) &&
           (is_listed || row->sole_server != NULL);
}

static enum tri is_left_down(const struct model *model, const struct stream_row *row)
{
    if (row->region == ROW_NONE || !view_has_failed_over(model, row->region)) {
        return TRI_NO;
    }
    bool is_out = service_is_out(model, row->region);
    bool has_quorum = !is_out && stream_has_leader(model, row) && !stream_is_led_alone(model, row);
    if (has_quorum || !is_left_in(row, row->region)) {
        return TRI_NO;
    }
    if (is_out) {
        return TRI_YES;
    }
    if (stream_last_role(model, row) != STREAM_IS_WRITER) {
        return TRI_NO;
    }
    return is_missed(model, row) ? TRI_YES : TRI_UNKNOWN;
}

bool stream_is_still_down(const struct model *model, const struct stream_row *row)
{
    return is_left_down(model, row) == TRI_YES;
}

bool view_still_down_is_over(const struct model *model)
{
    for (uint32_t i = 0; i < model->stream_count; i++) {
        if (is_left_down(model, &model->streams[i]) != TRI_NO) {
            return false;
        }
    }
    return true;
}

bool view_still_down_next(const struct model *model, size_t *at, struct still_down *out)
{
    for (uint32_t region = 0; region < model->region_count; region++) {
        size_t first = (size_t)region * model->stream_count, end = first + model->stream_count;
        if (*at >= end || !view_has_failed_over(model, region)) {
            continue;
        }
        for (*at = *at > first ? *at : first; *at < end;) {
            const struct stream_row *row = &model->streams[(*at)++ - first];
            if (row->region == region && stream_is_still_down(model, row)) {
                *out = (struct still_down){row->account, row->stream, model->regions[region].name};
                return true;
            }
        }
    }
    return false;
}

uint32_t view_still_down(const struct model *model, struct still_down *first)
{
    struct still_down one;
    uint32_t count = 0;
    for (size_t at = 0; view_still_down_next(model, &at, &one); count++) {
        if (count == 0 && first != NULL) {
            *first = one;
        }
    }
    return count;
}

bool view_is_named_as_mirror(const struct model *model, const char *account, const char *stream,
                             const char *region)
{
    char origin[NAME_MAX_BYTES + 1];
    size_t length = strlen(stream), suffix = strlen(MIRROR_SUFFIX);
    if (length <= suffix || length > NAME_MAX_BYTES ||
        strcmp(stream + length - suffix, MIRROR_SUFFIX) != 0) {
        return false;
    }
    text_copy(origin, length - suffix + 1, stream);
    uint32_t at = model_find_stream(model, account, origin);
    const struct stream_row *row = at != ROW_NONE ? &model->streams[at] : NULL;
    /* Beside a fenced origin, a stream of this name is the promoted one. */
    return row != NULL && row->region != ROW_NONE &&
           row->region != model_find_region(model, region) && row->successor == NULL &&
           stream_last_role(model, row) == STREAM_IS_WRITER;
}

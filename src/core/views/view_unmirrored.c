/*
 * view_unmirrored.c - the origins, in either region, for which `farshore setup` may have work.
 *
 * See: include/farshore/core/views/view_unmirrored.h; tests/unit/observer/test_observer_mirror.c
 */
#include "farshore/core/views/view_unmirrored.h"

#include <string.h>

#include "core/health/judge.h"
#include "core/health/mirrors/origin_break.h"
#include "core/model/wiring.h"
#include "core/util/line.h"
#include "farshore/base/hash.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/model/strategy.h"
#include "farshore/core/views/view_account.h"
#include "farshore/core/views/view_return.h"

static bool is_named(const struct model *model, const char *const *patterns, size_t count,
                     const struct stream_row *row)
{
    const char *const accounts[] = {row->account, view_account_key(model, row->account)};
    for (size_t a = 0; a < 2; a++) {
        char name[2 * NAME_MAX_BYTES + 2] = "";
        LINE_ADD(name, sizeof(name), accounts[a], "/", row->stream);
        for (size_t i = 0; i < count; i++) {
            if (coverage_accepts(patterns[i], strlen(patterns[i]), name)) {
                return true;
            }
        }
    }
    return false;
}

/* A mirror in that region, preferably one that follows the origin; NULL none. */
static const struct mirror_row *find_mirror(const struct model *model,
                                            const struct stream_row *origin, uint32_t region)
{
    const struct mirror_row *found = NULL;
    for (uint32_t m = origin->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        const struct mirror_row *row = &model->mirrors[m];
        const struct stream_row *mirror = &model->streams[row->stream];
        if (mirror->gone_mono_ns == NEVER && mirror->region == region &&
            (found == NULL || origin_break_of(model, row) != ORIGIN_RECREATED)) {
            found = row;
        }
    }
    return found;
}

static bool lacks_tail(const struct model *model, const struct stream_row *origin)
{
    char name[STREAM_NAME_BYTES];
    if (!strategy_erases_origins(model_strategy(model)) ||
        !tail_mirror_name(origin->stream, name)) {
        return false;
    }
    uint32_t tail = model_find_stream_in(model, origin->region, origin->account, name);
    return (tail == ROW_NONE || model->streams[tail].gone_mono_ns != NEVER) &&
           (!view_has_gates(model, origin->region) ||
            json_is_text(json_span_text(origin->raw_config), "storage", "memory"));
}

/* Whether a queue may be mirrored depends on its consumers. */
static uint64_t digest_of(const struct model *model, const struct stream_row *row,
                          enum unmirrored_need need)
{
    uint64_t hash = hash_u64(hash_u64(hash_u64(HASH_SEED, row->hash), row->region), need);
    hash = hash_u64(hash, (uint64_t)row->created_ns);
    if (need == UNMIRRORED_REPLACED) {
        return hash_finish(hash);
    }
    hash = hash_text(hash, row->raw_config != NULL ? row->raw_config : "");
    if (row->traits.drops_consumed) {
        hash = hash_u64(hash, (uint64_t)row->consumers);
        for (uint32_t i = row->first_consumer; i != ROW_NONE; i = model->consumers[i].next) {
            const char *config = model->consumers[i].raw;
            hash += hash_text(HASH_SEED, config != NULL ? config : ""); /* in any order */
        }
    }
    return hash_finish(hash);
}

/* False if the origin needs nothing. `other` is the region of its mirror. */
static bool find_need(const struct model *model, const struct stream_row *row, uint32_t other,
                      struct unmirrored_view *out)
{
    const struct mirror_row *mirror = find_mirror(model, row, other);
    *out = (struct unmirrored_view){.account = row->account, .stream = row->stream};
    if (mirror == NULL) {
        return !row->is_unprotected || row->former_region == NULL; /* else it awaits a failback */
    }
    out->mirror = model->streams[mirror->stream].stream;
    out->mirror_region = model->regions[other].name;
    out->need =
        origin_break_of(model, mirror) == ORIGIN_RECREATED ? UNMIRRORED_REPLACED : UNMIRRORED_TAIL;
    return out->need == UNMIRRORED_REPLACED ? !model->streams[mirror->stream].traits.is_auto
                                            : lacks_tail(model, row);
}

bool view_unmirrored(const struct model *model, const char *const *patterns, size_t pattern_count,
                     size_t *at, struct unmirrored_view *out)
{
    uint32_t primary = model_region_of_role(model, ROLE_PRIMARY);
    uint32_t standby = model_region_of_role(model, ROLE_STANDBY);
    while (primary != ROW_NONE && standby != ROW_NONE && !wiring_is_stretched(model) &&
           *at < model->stream_count) {
        const struct stream_row *row = &model->streams[(*at)++];
        bool is_origin = row->account != NULL && row->mirror == ROW_NONE &&
                         row->gone_mono_ns == NEVER && !coverage_is_own(row->stream) &&
                         (row->region == primary || row->region == standby);
        if (is_origin && find_need(model, row, row->region == primary ? standby : primary, out) &&
            is_named(model, patterns, pattern_count, row) &&
            !judge_is_loss_accepted(model, row->account, row->stream)) {
            out->digest = digest_of(model, row, out->need);
            return true;
        }
    }
    return false;
}

/*
 * view_copies.c - see include/farshore/core/views/view_copies.h.
 */
#include "farshore/core/views/view_copies.h"

#include "core/health/mirrors/origin_break.h"
#include "core/model/model_impl.h"
#include "farshore/base/hash.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/util/wide.h"

void view_copies(const struct model *model, struct copies_view *out)
{
    *out = (struct copies_view){.streams = model->stream_count};
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->account != NULL && row->gone_mono_ns == NEVER &&
            (row->mirror != ROW_NONE || tail_mirror_origin(row->stream) != NULL)) {
            out->count++;
            out->bytes = wide_add(out->bytes, wide_count(row->bytes));
        }
    }
}

static bool is_sampled(const struct stream_row *row)
{
    return row->account != NULL && row->sample_mono_ns != NEVER && row->gone_mono_ns == NEVER;
}

void view_object_surplus(const struct model *model, const struct stream_priority *archives,
                         struct surplus_view *out)
{
    *out = (struct surplus_view){.streams = model->stream_count};
    for (uint32_t i = 0; i < model->shown_count; i++) {
        const struct mirror_row *row = &model->mirrors[model->shown[i]];
        const struct stream_row *mirror = &model->streams[row->stream];
        const struct stream_row *origin = &model->streams[row->origin];
        if (!is_sampled(mirror) || !is_sampled(origin) || mirror->msgs <= origin->msgs ||
            !stream_is_bucket(origin->stream) || stream_is_kv(origin->stream) ||
            origin_break_of(model, row) == ORIGIN_RECREATED ||
            priority_lists(model, archives, mirror->account, mirror->stream)) {
            continue;
        }
        out->bytes =
            wide_add(out->bytes, wide_minus(wide_count(mirror->bytes), wide_count(origin->bytes)));
        out->origin_bytes = wide_add(out->origin_bytes, wide_count(origin->bytes));
        out->messages = wide_add(out->messages, wide_count(mirror->msgs));
        uint64_t hash = hash_u64(hash_u64(out->digest, mirror->hash), mirror->last_seq);
        out->digest = hash_finish(hash_u64(hash, (uint64_t)origin->msgs)) | 1;
    }
}

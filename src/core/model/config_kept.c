/*
 * config_kept.c - cache the raw stream configs that a plan may need.
 *
 * Why:   plans need the configs of origins that are dead, that report only parking subjects after a
 *        fence, or whose mirror was promoted.
 * How:   a row keeps its config, its config before a fence, and its successor's name.
 * Rules: with thousands of mirrors, their configs are not cached: they can be queried live.
 * See:   include/farshore/core/views/view_kept.h; tests/unit/core/model/test_config_kept.c
 */
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/formats/listed.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/util/json_decode.h"
#include "model_impl.h"

#define MIRRORS_MOST 4000

bool config_is_parked(const char *raw)
{
    /* Both kinds of parking subject have this word. */
    return raw != NULL && strstr(raw, "_FENCED") != NULL && config_is_fenced(raw, strlen(raw));
}

/* Whether a filter matches everything depends on both configs. */
static void read_scope(struct model *model, struct mirror_row *row)
{
    const struct stream_row *mirror = &model->streams[row->stream];
    const struct stream_row *origin = &model->streams[row->origin];
    struct mirror_scope scope = {0};
    if (mirror->traits.has_filter) {
        scope =
            mirror_scope_of(mirror->raw_config,
                            origin->raw_before != NULL ? origin->raw_before : origin->raw_config);
    }
    row->is_partial = scope.skips;
    row->renames = scope.renames;
}

/* Each replica reports the same config at every poll, so it is parsed only if it differs from the kept one. */
void config_read_traits(struct stream_row *row, const char *raw)
{
    bool is_kept = raw != NULL && text_equal(raw, row->raw_config);
    if (!is_kept || !row->has_kept_traits) {
        stream_traits_read(raw, &row->traits);
    }
    row->has_kept_traits = is_kept;
}

void config_keep(struct model *model, struct stream_row *row, const char *raw, int64_t mono_ns)
{
    bool is_many =
        row->mirror != ROW_NONE && model->mirror_count > MIRRORS_MOST && !row->traits.has_filter;
    if (raw == NULL || (is_many && row->raw_config == NULL)) {
        return; /* keep the cached config and its age */
    }
    bool is_parked = config_is_parked(raw);
    if (is_parked && row->raw_config != NULL && !row->is_parked) {
        model_set_raw(model, &row->raw_before, row->raw_config);
    } else if (!is_parked) {
        model_set_raw(model, &row->raw_before, NULL);
    }
    row->has_kept_traits = row->has_kept_traits && text_equal(raw, row->raw_config);
    model_set_raw(model, &row->raw_config, raw);
    row->is_parked = config_is_parked(row->raw_config); /* the old one stays if memory is short */
    row->config_mono_ns = mono_ns;
    row->is_held_tail =
        tail_mirror_origin(row->stream) != NULL && tail_mirror_is_held(json_span_text(raw), NULL);
    if (row->is_held_tail) {
        stream_mark(model, row);
    }
    if (row->mirror != ROW_NONE) {
        read_scope(model, &model->mirrors[row->mirror]);
    }
    for (uint32_t m = row->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        if (model->streams[model->mirrors[m].stream].traits.has_filter) {
            read_scope(model, &model->mirrors[m]);
        }
    }
}

void config_forget(struct model *model, struct stream_row *row)
{
    model_set_raw(model, &row->raw_config, NULL);
    model_set_raw(model, &row->raw_before, NULL);
    row->config_mono_ns = NEVER;
    row->is_held_tail = row->is_parked = false;
}

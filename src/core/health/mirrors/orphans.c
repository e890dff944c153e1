/*
 * orphans.c - mirrors whose origin was deleted or recreated.
 *
 * How:   a mirror that the observer keeps leaves the list of shown mirrors, so no screen, check or plan
 *        takes it for a broken one. Its note also shows a process that never saw the origin that it
 *        was deleted, and has not died with its region.
 * See:   include/farshore/core/health/view_orphans.h; tests/unit/core/health/mirrors/test_orphans.c
 */
#include "orphans.h"

#include <string.h>

#include "core/health/judge.h"
#include "core/health/stream_alarms.h"
#include "core/health/stream_life.h"
#include "farshore/base/hash.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/health/view_orphans.h"
#include "farshore/core/util/wide.h"
#include "origin_break.h"

/* ---- kept mirrors ---- */

bool orphans_is_kept(const struct model *model, const char *region, const char *account,
                     const char *stream)
{
    uint32_t at = model_find_stream_in(model, model_find_region(model, region), account, stream);
    const struct stream_row *row = at != ROW_NONE ? &model->streams[at] : NULL;
    if (row == NULL || row->mirror != ROW_NONE) {
        return row != NULL && model->mirrors[row->mirror].is_hidden;
    }
    at = model_find_stream(model, account, tail_mirror_origin(stream));
    return orphans_is_noted(row) && (at == ROW_NONE || stream_is_deleted(&model->streams[at]));
}

static void set_hidden(struct model *model, uint32_t mirror, bool is_hidden)
{
    uint32_t at = 0;
    while (at < model->shown_count && model->shown[at] != mirror) {
        at++;
    }
    if (is_hidden && at < model->shown_count) {
        model->shown_count--;
        memmove(model->shown + at, model->shown + at + 1,
                (model->shown_count - at) * sizeof(*model->shown));
    } else if (!is_hidden && at == model->shown_count) {
        if (!model_make_room(model, (void **)&model->shown, model->shown_count,
                             &model->shown_capacity, sizeof(*model->shown))) {
            return;
        }
        model->shown[model->shown_count++] = mirror;
    }
    model->mirrors[mirror].is_hidden = is_hidden;
    roles_count_mirror(model, mirror);
}

void orphans_note_mirror(struct model *model, uint32_t mirror)
{
    const struct mirror_row *row = &model->mirrors[mirror];
    const struct stream_row *copy = &model->streams[row->stream];
    struct stream_row *origin = &model->streams[row->origin];
    bool is_noted = orphans_is_noted(copy);
    if (is_noted && origin->gone_mono_ns == NEVER && origin->created_ns < copy->created_ns &&
        (origin->seen_mono_ns == NEVER || origin->is_past)) {
        origin->gone_mono_ns = model->mono_ns;
    }
    bool is_kept = is_noted && stream_is_deleted(origin) && !copy->traits.answers_gets;
    bool is_removed =
        copy->traits.is_auto && copy->gone_mono_ns != NEVER &&
        (stream_is_deleted(origin) || origin_break_of(model, row) == ORIGIN_RECREATED);
    if (row->is_hidden != (is_kept || is_removed)) {
        set_hidden(model, mirror, is_kept || is_removed);
    }
}

bool view_kept_mirror(const struct model *model, size_t *at, struct kept_mirror_view *out)
{
    while (*at < model->mirror_count) {
        const struct mirror_row *row = &model->mirrors[(*at)++];
        const struct stream_row *copy = row->is_hidden ? &model->streams[row->stream] : NULL;
        if (copy != NULL && !row->is_gone && copy->gone_mono_ns == NEVER) {
            *out = (struct kept_mirror_view){
                .account = copy->account,
                .stream = copy->stream,
                .origin = model->streams[row->origin].stream,
                .region = copy->region != ROW_NONE ? model->regions[copy->region].name : NULL,
                .deleted_at_ns = copy->traits.deleted_at_ns,
                .msgs = copy->msgs};
            return true;
        }
    }
    return false;
}

/* ---- wrong reads ---- */

/* Then a stream that was never reported does not exist. Leaders' lists lack a stream without a leader. */
static bool has_every_list(const struct model *model)
{
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *server = &model->servers[i];
        if (server->name != NULL && server->has_jetstream &&
            (server->state != SERVER_UP || server->is_disabled ||
             server->streams_prev_mono_ns == NEVER)) {
            return false;
        }
    }
    for (uint32_t i = 0; i < model->region_count; i++) {
        if (!judge_answers(model, i)) {
            return false;
        }
    }
    return model->meta.has_quorum == TRI_YES && model->meta.alive >= model->meta.size;
}

static bool is_origin_unseen(const struct model *model, const struct mirror_row *row)
{
    const struct stream_row *origin = &model->streams[row->origin];
    return origin->region == ROW_NONE && origin->successor == NULL &&
           !mirror_is_foreign(model, row);
}

static bool answers_wrongly(const struct model *model, const struct mirror_row *row, bool has_lists)
{
    const struct stream_row *copy = &model->streams[row->stream];
    return copy->traits.answers_gets && copy->gone_mono_ns == NEVER && copy->region != ROW_NONE &&
           (stream_is_deleted(&model->streams[row->origin]) ||
            (has_lists && is_origin_unseen(model, row)) ||
            origin_break_of(model, row) == ORIGIN_RECREATED);
}

void orphans_evaluate(struct model *model)
{
    /* A run deletes and creates origins too. */
    bool is_settled = !alarms_is_run_active(model), has_lists = has_every_list(model);
    struct alarm_log log = {0};
    for (uint32_t i = 0; i < model->mirror_count; i++) {
        const struct mirror_row *row = &model->mirrors[i];
        if (row->is_gone) {
            continue;
        }
        struct stream_row *copy = &model->streams[row->stream];
        if (copy->traits.is_auto || row->is_hidden) {
            orphans_note_mirror(model, i);
        }
        bool was_raised = copy->has_wrong_reads;
        copy->has_wrong_reads = is_settled && answers_wrongly(model, row, has_lists) &&
                                !alarms_has_move(model, &model->streams[row->origin]);
        if (copy->has_wrong_reads) {
            stream_mark(model, copy);
        }
        if (copy->has_wrong_reads && !was_raised) {
            alarms_log_each(model, &log, ALARM_WRONG_READS, row->stream);
        }
    }
    alarms_log_rest(model, &log);
}

/* ---- the observer's work ---- */

enum work {
    WORK_NONE,
    WORK_DELETED,
    WORK_EXPIRED,
    WORK_RECREATED,
};

static enum work work_without_origin(const struct model *model, const struct stream_row *copy,
                                     int64_t keep_ns)
{
    if (!orphans_is_noted(copy) || copy->traits.answers_gets) {
        return copy->is_held_tail ? WORK_NONE : WORK_DELETED;
    }
    return wide_minus(model->at_ns, copy->traits.deleted_at_ns) >= keep_ns ? WORK_EXPIRED
                                                                           : WORK_NONE;
}

static enum work work_of(const struct model *model, const struct stream_row *copy, int64_t keep_ns)
{
    if (copy->mirror == ROW_NONE) {
        const char *name = tail_mirror_origin(copy->stream);
        uint32_t origin = model_find_stream(model, copy->account, name);
        if (origin != ROW_NONE && !stream_is_deleted(&model->streams[origin])) {
            return orphans_is_noted(copy) && !copy->is_held_tail ? WORK_RECREATED : WORK_NONE;
        }
        return name != NULL ? work_without_origin(model, copy, keep_ns) : WORK_NONE;
    }
    const struct mirror_row *row = &model->mirrors[copy->mirror];
    if (stream_is_deleted(&model->streams[row->origin]) || is_origin_unseen(model, row)) {
        return work_without_origin(model, copy, keep_ns);
    }
    return orphans_is_noted(copy) || origin_break_of(model, row) == ORIGIN_RECREATED
               ? WORK_RECREATED
               : WORK_NONE;
}

uint64_t view_orphan_work(const struct model *model, int64_t keep_ns)
{
    uint64_t digest = 0;
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        enum work work = row->account != NULL && row->traits.is_auto && row->gone_mono_ns == NEVER
                             ? work_of(model, row, keep_ns)
                             : WORK_NONE;
        if (work != WORK_NONE) {
            digest += hash_finish(hash_u64(hash_u64(row->hash, (uint64_t)row->created_ns), work));
        }
    }
    return digest;
}

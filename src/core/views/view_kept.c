/*
 * view_kept.c - cached configs and consumers for planning a failover, and the recorder's state.
 *
 * See:   include/farshore/core/views/view_kept.h; the observer: view_observer.c
 */
#include "farshore/core/views/view_kept.h"

#include "farshore/core/views/view_topology.h"

#include <string.h>

#include "core/model/model_impl.h"
#include "farshore/core/formats/own_names.h"
#include "farshore/core/util/wide.h"

static bool view_config_of(const struct model *model, uint32_t row, struct kept_config *out)
{
    if (row == ROW_NONE || model->streams[row].raw_config == NULL) {
        return false;
    }
    *out = (struct kept_config){
        .raw = model->streams[row].raw_config,
        .age_ns = wide_count(wide_add(model->mono_ns, -model->streams[row].config_mono_ns)),
        .before = model->streams[row].raw_before,
        .successor = model->streams[row].successor,
        .successor_seq = model->streams[row].successor_seq};
    return true;
}

bool view_kept_config(const struct model *model, const char *account, const char *stream,
                      struct kept_config *out)
{
    return view_config_of(model, model_find_stream(model, account, stream), out);
}

bool view_kept_config_in(const struct model *model, const char *region, const char *account,
                         const char *stream, struct kept_config *out)
{
    uint32_t in = region != NULL ? model_find_region(model, region) : ROW_NONE;
    return view_config_of(model, model_find_stream_in(model, in, account, stream), out);
}

/* region ROW_NONE: in any. */
static int64_t first_created(const struct model *model, uint32_t region, const char *stream)
{
    int64_t first_ns = 0;
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->stream != NULL && row->created_ns > 0 && strcmp(row->stream, stream) == 0 &&
            (region == ROW_NONE || row->region == region) && row->gone_mono_ns == NEVER &&
            (first_ns == 0 || row->created_ns < first_ns)) {
            first_ns = row->created_ns;
        }
    }
    return first_ns;
}

int64_t view_stream_created_in(const struct model *model, size_t region, const char *stream)
{
    return first_created(model, (uint32_t)region, stream);
}

void view_kept_consumer(const struct model *model, size_t index, struct kept_consumer *out)
{
    const struct consumer_row *row = &model->consumers[index];
    const struct stream_row *stream = &model->streams[row->stream];
    *out = (struct kept_consumer){
        .account = stream->account,
        .stream = stream->stream,
        .consumer = row->name,
        .region = stream->region != ROW_NONE ? model->regions[stream->region].name : NULL,
        .raw = row->raw,
        .ack_seq = row->ack_seq,
        .delivered_seq = row->delivered_seq,
        .unacked = row->unacked,
        .pending = row->pending,
        .created_ns = row->created_ns,
        .age_ns = wide_count(model->mono_ns - row->mono_ns),
        .is_from_leader = row->is_from_leader};
}

int64_t view_stream_created(const struct model *model, const char *stream)
{
    uint32_t standby = model_region_of_role(model, ROLE_STANDBY);
    int64_t there_ns = model_is_across_domains(model) ? first_created(model, standby, stream) : 0;
    return there_ns > 0 ? there_ns : first_created(model, ROW_NONE, stream);
}

int64_t view_deployment_created(const struct model *model)
{
    for (uint32_t i = 0; (i = stream_next_marked(model, i)) < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        int64_t created_ns = own_is_lock(row->stream) && row->gone_mono_ns == NEVER
                                 ? own_read_deployment_time(json_span_text(row->raw_config))
                                 : 0;
        if (created_ns > 0) {
            return created_ns;
        }
    }
    return view_stream_created(model, "KV_FARSHORE_LOCK");
}

size_t view_kept_consumers(const struct model *model)
{
    return model->consumer_count;
}

void view_recorder(const struct model *model, struct recorder_view *out)
{
    const struct recorder_notes *notes = &model->recorder;
    bool is_reported = notes->since.mono_ns != NEVER;
    bool is_marked = notes->marked.mono_ns != NEVER;
    *out = (struct recorder_view){
        .health = notes->health,
        .for_ns = is_reported ? model->mono_ns - notes->since.mono_ns : 0,
        .since_at_ns = notes->since.at_ns,
        .file = notes->file,
        .reason = notes->reason,
        .lost = notes->lost,
        .mark = notes->mark,
        .mark_age_ns = is_marked ? model->mono_ns - notes->marked.mono_ns : -1,
        .mark_at_ns = notes->marked.at_ns,
        .screen = notes->screen,
    };
}

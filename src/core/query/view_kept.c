/*
 * view_kept.c - configs of origins and pushes of servers, for whoever plans a failover.
 *
 * See: include/farshore/core/view_kept.h; consumers: apply_consumer.c, the observer:
 * apply_observer.c
 */
#include "farshore/core/view_kept.h"

#include <string.h>

#include "core/model/model_impl.h"
#include "core/util/wide.h"

bool view_kept_config(const struct model *model, const char *account, const char *stream,
                      struct kept_config *out)
{
    uint32_t row = model_find_stream(model, account, stream);
    if (row == ROW_NONE || model->streams[row].raw_config == NULL) {
        return false;
    }
    *out = (struct kept_config){
        .raw = model->streams[row].raw_config,
        .age_ns = wide_count(wide_add(model->mono_ns, -model->streams[row].config_mono_ns)),
        .before = model->streams[row].raw_before,
        .heir = model->streams[row].heir,
        .heir_seq = model->streams[row].heir_seq};
    return true;
}

int64_t view_stream_created(const struct model *model, const char *stream)
{
    int64_t first_ns = 0;
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->stream != NULL && row->created_ns > 0 && strcmp(row->stream, stream) == 0 &&
            row->gone_mono_ns == NEVER && (first_ns == 0 || row->created_ns < first_ns)) {
            first_ns = row->created_ns;
        }
    }
    return first_ns;
}

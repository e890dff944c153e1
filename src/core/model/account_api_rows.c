/*
 * account_api_rows.c - find the rows of a deployment that is watched without the system account.
 *
 * See: core/events/source_account_api.c fills them
 */
#include <string.h>

#include "farshore/core/events/events_account_api.h"
#include "farshore/core/util/json_decode.h"
#include "model_impl.h"

bool model_has_system_account(const struct model *model)
{
    return model->account_api.state_count == 0;
}

bool model_is_api_endpoint(const char *server)
{
    size_t length = strlen(server), suffix = sizeof(ACCOUNT_API_SUFFIX) - 1;
    return length > suffix && strcmp(server + length - suffix, ACCOUNT_API_SUFFIX) == 0;
}

int64_t model_most_replicas(const struct model *model, uint32_t region)
{
    int64_t most = 0;
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        int64_t replicas = row->replicas;
        if (row->account != NULL && row->region == region && row->gone_mono_ns == NEVER) {
            (void)json_get_i64(json_span_text(row->raw_config), "num_replicas", &replicas);
            most = replicas > most ? replicas : most;
        }
    }
    return most;
}

const struct reach_row *model_find_reach(const struct model *model, uint32_t region, uint32_t via)
{
    for (uint32_t i = 0; i < model->account_api.reach_count; i++) {
        const struct reach_row *row = &model->account_api.reaches[i];
        if (row->region == region && row->via == via) {
            return row;
        }
    }
    return NULL;
}

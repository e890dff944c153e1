/*
 * plan_import.c - set-aside folders from files and from watchers, as one list.
 *
 * See:   include/farshore/core/plan/plan_recovery.h; tests/unit/core/plan/moves/test_plan_relocate.c
 */
#include <string.h>

#include "core/plan/plan_impl.h"
#include "farshore/core/plan/plan_recovery.h"
#include "farshore/core/util/json_out.h"

const struct plan_import *plan_import_at(const struct plan_ctx *ctx, size_t index)
{
    size_t files = ctx->request->import_count;
    return index < files                               ? &ctx->request->imports[index]
           : index - files < ctx->facts->watched.count ? &ctx->facts->watched.folders[index - files]
                                                       : NULL;
}

int64_t plan_count_responding(const struct plan_ctx *ctx)
{
    int64_t count = 0;
    for (uint32_t i = 0; i < ctx->model->server_count; i++) {
        const struct server_row *row = &ctx->model->servers[i];
        count += row->name != NULL && row->has_jetstream && row->state == SERVER_UP &&
                 (row->region == ctx->from || row->region == ctx->to);
    }
    return count;
}

void plan_import_put_source(const struct plan_import *folder, struct json_out *out)
{
    if (folder->server != NULL) {
        json_text(out, "server", folder->server);
        json_text(out, "account_key", folder->account_key);
        json_text(out, "stamp", folder->stamp);
        json_uint(out, "messages", folder->messages);
    } else {
        json_text(out, "path", folder->path);
        json_int(out, "offset", folder->offset);
    }
    if (folder->id != 0) {
        json_uint(out, "id", folder->id);
    }
    if (folder->is_incomplete) {
        json_bool(out, "incomplete", true);
    }
}

uint64_t plan_import_read_until(struct json_span folder)
{
    return json_u64(folder, json_has(folder, "read_until") ? "read_until" : "last_seq");
}

static bool is_same_member(struct json_span a, struct json_span b, const char *key)
{
    struct json_span first = json_get(a, key), second = json_get(b, key);
    return first.length > 0 && first.length == second.length &&
           memcmp(first.text, second.text, first.length) == 0;
}

bool plan_import_needs_fetch(struct json_span folders, struct json_span folder)
{
    for (struct json_list list = json_list(folders, ""); json_list_object(&list);) {
        if (!json_has(list.item, "server") && is_same_member(list.item, folder, "id")) {
            return false;
        }
    }
    return !json_has(folder, "path"); /* also without messages, for its acknowledgements */
}

uint64_t plan_import_unfetched(const char *folders)
{
    struct json_span all = json_span_text(folders);
    uint64_t most = 0;
    for (struct json_list list = json_list(all, ""); json_list_object(&list);) {
        uint64_t messages = json_u64(list.item, "messages");
        most = messages > most && plan_import_needs_fetch(all, list.item) ? messages : most;
    }
    return most;
}

void plan_note_watchers(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    for (uint32_t i = 0; i < plan->stream_count && ctx->facts->watched.notes != NULL; i++) {
        if (plan_recovery_is_short(&plan->streams[i].recovery)) {
            NOTE_IMPORT(plan, ctx->facts->watched.notes);
            return;
        }
    }
}

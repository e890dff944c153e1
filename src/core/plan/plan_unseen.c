/*
 * plan_unseen.c - plan with origins that farshore never saw alive.
 *
 * Rules: a config that the model has outranks the meta leader's list, and that outranks a file. A plan
 *        whose origins were all seen is not changed by anything here.
 * See:   plan_unseen.h; tests/unit/core/plan/test_plan_unseen.c
 */
#include "plan_unseen.h"

#include <string.h>

#include "core/health/hold_served.h"
#include "farshore/base/text.h"
#include "farshore/core/listed.h"
#include "farshore/core/stream_ref.h"
#include "farshore/core/view_account.h"

#define UNKNOWN_PEER "Server name unknown" /* the meta leader's name for a peer it never saw */

static bool is_file_of(const struct model *model, const struct plan_config_file *file,
                       const char *account, const char *stream)
{
    return strcmp(file->stream, stream) == 0 &&
           (file->account == NULL || strcmp(file->account, account) == 0 ||
            text_equal(file->account, view_account_key(model, account)));
}

static const struct plan_config_file *find_file(const struct plan_ctx *ctx, const char *account,
                                                const char *stream)
{
    const struct plan_request *request = ctx->request;
    for (size_t i = 0; i < request->file_count; i++) {
        if (is_file_of(ctx->model, &request->files[i], account, stream)) {
            return &request->files[i];
        }
    }
    return NULL;
}

static const char *check_file(struct plan_ctx *ctx, const struct plan_config_file *file)
{
    const struct model *model = ctx->model;
    struct plan *plan = ctx->plan;
    const struct stream_row *origin = NULL;
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->stream == NULL || (row->first_mirror == ROW_NONE && row->successor == NULL) ||
            !is_file_of(model, file, row->account, row->stream)) {
            continue;
        }
        if (origin != NULL) {
            return JOIN(plan, "accounts ", origin->account, " and ", row->account,
                        " both have a stream ", file->stream, ": give the file as ACCOUNT=FILE");
        }
        origin = row;
    }
    if (origin == NULL) {
        const char *silence = plan_lack_of_news(ctx);
        return silence != NULL
                   ? silence
                   : JOIN(plan, "no mirror", file->account != NULL ? " in account " : "",
                          file->account != NULL ? file->account : "", " has the origin ",
                          file->stream, ": check the file, or leave it out");
    }
    if (find_file(ctx, origin->account, origin->stream) != file) {
        return JOIN(plan, "another file describes ", file->stream, " too: give only one");
    }
    if (file->cluster != NULL && !plan->is_across_domains &&
        strcmp(file->cluster, plan->from) != 0) {
        return JOIN(plan, "the file places ", file->stream, " in ", file->cluster, ", not in ",
                    plan->from, ": give the config of the stream in ", plan->from);
    }
    return NULL;
}

void plan_check_files(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    for (size_t i = 0; i < ctx->request->file_count && plan->lack == NULL; i++) {
        const struct plan_config_file *file = &ctx->request->files[i];
        const char *why = check_file(ctx, file);
        if (why != NULL) {
            plan->lack = JOIN(plan, "--stream-config ", file->path, ": ", why);
        }
    }
}

const char *plan_file_config(const struct plan_ctx *ctx, const struct plan_stream *stream)
{
    const struct plan_config_file *file = find_file(ctx, stream->account, stream->origin);
    return file != NULL ? file->raw : NULL;
}

const struct plan_origin *plan_find_listed(const struct plan_facts *facts, const char *account,
                                           const char *stream)
{
    size_t low = 0;
    size_t high = facts->origin_count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        const struct plan_origin *row = &facts->origins[middle];
        int order = plan_compare_names(row->account, row->stream, account, stream);
        if (order == 0) {
            return row;
        }
        low = order < 0 ? middle + 1 : low;
        high = order < 0 ? high : middle;
    }
    return NULL;
}

const char *plan_listed_config(const struct plan_ctx *ctx, const struct plan_stream *stream)
{
    const struct plan_origin *row = plan_find_listed(ctx->facts, stream->account, stream->origin);
    return row != NULL ? row->raw : NULL;
}

static uint32_t count_objects(const char *list)
{
    uint32_t count = 0;
    for (struct json_list items = json_list(json_span_text(list), ""); json_list_object(&items);) {
        count++;
    }
    return count;
}

void plan_take_unseen(struct plan_ctx *ctx, struct plan_stream *stream,
                      const struct plan_raws *raws)
{
    struct kept_config kept = {0};
    if (view_kept_config_in(ctx->model, stream->origin_region, stream->account, stream->origin,
                            &kept)) {
        return;
    }
    const struct plan_origin *row = plan_find_listed(ctx->facts, stream->account, stream->origin);
    const char *file = plan_file_config(ctx, stream);
    bool has_consumers = row != NULL && row->consumers != NULL;
    stream->unseen = (struct plan_unseen){
        .is_unseen = true,
        .is_assigned = row == NULL        ? TRI_UNKNOWN
                       : row->is_assigned ? TRI_YES
                                          : TRI_NO,
        .is_listed = row != NULL && row->raw != NULL,
        .has_file = file != NULL,
        .is_from_file = file != NULL && (raws->now == file || raws->own == file),
        .consumers = has_consumers ? plan_keep(ctx->plan, row->consumers) : NULL,
        .consumer_count = has_consumers ? count_objects(row->consumers) : 0};
}

const char *plan_obstacle_of_unseen(const struct plan_ctx *ctx, const struct plan_stream *stream)
{
    const struct plan_origin *row = plan_find_listed(ctx->facts, stream->account, stream->origin);
    if (!stream->unseen.is_from_file || row == NULL) {
        return NULL;
    }
    if (!row->is_assigned) {
        return "the stream in its --stream-config does not exist on the servers";
    }
    return row->bad_subject == NULL
               ? NULL
               : JOIN(ctx->plan, "its --stream-config is out of date: the stream does not ",
                      "have the subject ", row->bad_subject);
}

static bool is_next(const struct plan_ctx *ctx, const char *name, const char *after,
                    const char *best)
{
    return strcmp(name, after) > 0 && (best == NULL || strcmp(name, best) < 0) &&
           strncmp(name, UNKNOWN_PEER, strlen(UNKNOWN_PEER)) != 0 &&
           hold_may_be_in(ctx->model, ctx->from, name);
}

const char *plan_next_silent_peer(struct plan_ctx *ctx, const char *after)
{
    const struct claim *claim = hold_leader_claim(ctx->model);
    const char *best = NULL;
    for (uint32_t i = 0; claim != NULL && i < claim->peer_count; i++) {
        const char *name = claim->peers[i].name;
        best = name != NULL && is_next(ctx, name, after, best) ? name : best;
    }
    for (size_t i = 0; i < ctx->request->file_count; i++) {
        const char *servers = ctx->request->files[i].servers;
        for (struct json_list names = json_list(json_span_text(servers), "");
             json_list_string(&names);) {
            char name[STREAM_NAME_BYTES];
            (void)json_get_text(names.item, "", name, sizeof(name));
            best = is_next(ctx, name, after, best) ? plan_keep(ctx->plan, name) : best;
        }
    }
    return best;
}

bool plan_has_offline_peer(const struct plan_ctx *ctx)
{
    const struct claim *claim = hold_leader_claim(ctx->model);
    for (uint32_t i = 0; claim != NULL && i < claim->peer_count; i++) {
        const struct peer_row *peer = &claim->peers[i];
        if (peer->is_offline && peer->name != NULL &&
            hold_may_be_in(ctx->model, ctx->from, peer->name)) {
            return true;
        }
    }
    return false;
}

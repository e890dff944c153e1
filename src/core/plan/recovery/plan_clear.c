/*
 * plan_clear.c - delete set-aside folders: the recovered ones in a failback or demote, and any with `clear`.
 *
 * Why:   a folder has a whole old stream, and the stream or its mirror is about to return to that disk.
 * Rules: the plan only predicts that a folder will be recovered. Its step reads the record of the tail
 *        again, after the imports. A folder without a proof needs the waiver of G69.
 * See:   src/actions/steps/recovery/step_clear.c; tests/unit/core/plan/moves/test_plan_relocate.c
 */
#include "plan_clear.h"

#include "core/health/recovery/moved.h"
#include "core/plan/logins/plan_accounts.h"
#include "core/plan/plan_select.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/plan/plan_permissions.h"
#include "farshore/core/plan/relocate.h"
#include "farshore/core/util/json_out.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_account.h"

/* Have one server's watcher delete some of its set-aside folders. */
DEFINE_STEP_KIND(clear, STEP_SENDS, STEP_CHANGES_META, STEP_IRREVERSIBLE,
                 .non_stream_prefix = "clear.");

/* ---- one folder ---- */

struct finding {
    const char *proof;    /* the stream with the record that covers the folder; or NULL */
    const char *unproved; /* why there is none; NULL leaves the folder alone */
};

static const struct plan_import *export_of(const struct plan_ctx *ctx,
                                           const struct plan_folder *folder)
{
    return folder->import > 0 ? &ctx->facts->watched.folders[folder->import - 1] : NULL;
}

/* Does a step of the plan read it? */
static bool is_imported(const struct plan_stream *stream, const struct tail_record *record)
{
    return stream->recovery.reads_folders && !record->is_imported;
}

/* config is that of stream->mirror. */
static struct finding examine_record(const struct plan_ctx *ctx, const struct plan_stream *stream,
                                     const char *config, const struct plan_import *folder)
{
    struct tail_record record;
    if (!tail_record_read_any(json_span_text(config), &record) ||
        !plan_folder_is_of_record(ctx, stream, &record, folder)) {
        return (struct finding){0};
    }
    if (record.has_left_out || stream->skips_finished) {
        return (struct finding){.unproved = "its finished or sourced messages were not restored"};
    }
    if (!record.has_earlier) {
        return (struct finding){
            .unproved = "the promoted mirror may have lacked some of its older messages"};
    }
    return is_imported(stream, &record) ||
                   tail_record_has_folder(&record, folder->server, folder->id, folder->last_seq)
               ? (struct finding){.proof = stream->mirror}
               : (struct finding){.unproved = "no reconcile has read it"};
}

static struct finding examine_for_move(const struct plan_ctx *ctx, const struct plan_folder *folder)
{
    const struct plan *plan = ctx->plan;
    const struct plan_import *export = export_of(ctx, folder);
    for (uint32_t i = 0; i < plan->stream_count && export != NULL && !export->is_incomplete; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (text_equal(stream->origin, export->stream) && stream->is_relocated &&
            plan_takes_over(stream)) {
            const char *proof =
                examine_record(ctx, stream, plan_raws_of(ctx, stream).copy, export).proof;
            if (proof != NULL) {
                return (struct finding){.proof = proof};
            }
        }
    }
    return (struct finding){0};
}

static struct finding examine_holder(const struct plan_ctx *ctx, const struct stream_row *origin,
                                     uint32_t holder, const struct plan_import *export)
{
    const struct stream_row *row = &ctx->model->streams[holder];
    const struct plan_stream stream = {.account = origin->account,
                                       .account_key = export->account_key,
                                       .origin = origin->stream,
                                       .mirror = row->stream};
    return row->gone_mono_ns == NEVER ? examine_record(ctx, &stream, row->raw_config, export)
                                      : (struct finding){0};
}

/* The record is with one of the stream's mirrors, or with its home marker. */
static struct finding examine_records(const struct plan_ctx *ctx, const char *account,
                                      const struct plan_import *export)
{
    const struct model *model = ctx->model;
    uint32_t at = account != NULL ? model_find_stream(model, account, export->stream) : ROW_NONE;
    if (at == ROW_NONE || model->streams[at].gone_mono_ns != NEVER) {
        return (struct finding){.unproved = "no stream of that name exists any more"};
    }
    const struct stream_row *origin = &model->streams[at];
    uint32_t marker = moved_marker_of(model, origin);
    struct finding found =
        marker != ROW_NONE ? examine_holder(ctx, origin, marker, export) : (struct finding){0};
    for (uint32_t m = origin->first_mirror;
         m != ROW_NONE && found.proof == NULL && found.unproved == NULL;
         m = model->mirrors[m].sibling) {
        found = examine_holder(ctx, origin, model->mirrors[m].stream, export);
    }
    return found.proof != NULL || found.unproved != NULL
               ? found
               : (struct finding){.unproved = "the servers have no record of its recovery"};
}

static bool is_in_region(const struct model *model, const char *server, uint32_t region)
{
    for (uint32_t i = 0; i < model->server_count; i++) {
        if (model->servers[i].region == region && text_equal(model->servers[i].name, server)) {
            return true;
        }
    }
    return false;
}

static struct finding examine_for_verb(const struct plan_ctx *ctx, const struct plan_folder *folder)
{
    const struct watcher_folder *name = &folder->name;
    const struct plan_import *export = export_of(ctx, folder);
    const char *account = view_account_name(ctx->model, name->account_key);
    if (!is_in_region(ctx->model, folder->server, ctx->from) ||
        (ctx->request->stream_count > 0 &&
         !plan_is_named(ctx, account != NULL ? account : name->account_key, name->account_key,
                        name->stream))) {
        return (struct finding){0};
    }
    if (export == NULL || export->is_incomplete) {
        return (struct finding){.unproved = name->is_unidentified
                                                ? "it is unknown whether a failover deleted it"
                                                : "its watcher cannot read all of it"};
    }
    return examine_records(ctx, account, export);
}

static void put_folder(const struct plan_ctx *ctx, const struct plan_folder *folder,
                       struct finding found, struct json_out *out)
{
    const struct plan_import *export = export_of(ctx, folder);
    json_open(out, NULL, '{');
    watcher_folder_put(&folder->name, out);
    if (export != NULL) {
        json_uint(out, "id", export->id);
        json_uint(out, "last_seq", export->last_seq);
        json_uint(out, "messages", export->messages);
    }
    json_text_if_any(out, PLAN_FOLDER_PROOF, found.proof);
    json_text_if_any(out, PLAN_FOLDER_UNPROVED, found.unproved);
    json_close(out, '}');
}

/* ---- one step for each server ---- */

static void add_step(struct plan_ctx *ctx, const struct plan_folder *folders, size_t count)
{
    struct plan *plan = ctx->plan;
    char subject[WATCHER_SUBJECT_BYTES], number[NUMBER_TEXT_BYTES], size[NUMBER_TEXT_BYTES];
    bool is_manual = verb_has(plan->verb, VERB_ONLY_CLEARS);
    int64_t chosen = 0, proved = 0, bytes = 0;
    struct strbuf body;
    strbuf_init(&body, plan->alloc);
    struct json_out out = json_out_object(&body);
    json_open(&out, "folders", '[');
    for (size_t i = 0; i < count; i++) {
        const struct finding found =
            is_manual ? examine_for_verb(ctx, &folders[i]) : examine_for_move(ctx, &folders[i]);
        if (found.proof != NULL || found.unproved != NULL) {
            put_folder(ctx, &folders[i], found, &out);
            chosen++;
            proved += found.proof != NULL ? 1 : 0;
            bytes = wide_add(bytes, folders[i].bytes);
        }
    }
    json_close(&out, ']');
    json_close(&out, '}');
    const char *text = plan_keep_end(plan, &body);
    if (chosen == 0) {
        return;
    }
    number_print_grouped(number, chosen);
    number_print_bytes(size, bytes);
    struct plan_step *step =
        STEP_IN(ctx, plan->to, DO_CLEAR, JOIN(plan, "clear.", folders->server), "delete ", number,
                chosen == 1 ? " set-aside folder (" : " set-aside folders (", size, ") on ",
                folders->server, proved == chosen ? " whose messages are recovered" : "");
    step->subject =
        plan_keep(plan, watcher_subject(WATCHER_DELETE_SUBJECT, folders->server, subject));
    step->body = text;
    step->expect = plan_keep(plan, folders->server);
    step_add_number(plan, step, PLAN_FREED_BYTES, (uint64_t)bytes);
    step_add_flag(plan, step, PLAN_OPTIONAL, !is_manual);
}

static void add_steps(struct plan_ctx *ctx)
{
    const struct plan_watched *watched = &ctx->facts->watched;
    for (size_t first = 0, end = 0; first < watched->deletable_count; first = end) {
        while (end < watched->deletable_count &&
               text_equal(watched->deletable[end].server, watched->deletable[first].server)) {
            end++;
        }
        add_step(ctx, &watched->deletable[first], end - first);
    }
}

/* A login that may not delete the folders still fails back, and leaves them. */
void plan_add_clearing(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    const struct plan_step step = {.kind = DO_CLEAR, .id = "clear", .region = plan->to};
    if (plan_find_denied(ctx, &step, 1) == NULL) {
        add_steps(ctx);
    } else if (ctx->facts->watched.deletable_count > 0) {
        NOTE_IMPORT(plan, "the set-aside folders stay, because the operator may not delete "
                          "them; `farshore setup users` prints the permissions\n");
    }
}

int64_t plan_count_cleared(const struct plan *plan)
{
    int64_t count = 0;
    for (uint32_t i = 0; i < plan->step_count; i++) {
        const char *body = plan->steps[i].kind == DO_CLEAR ? plan->steps[i].body : NULL;
        for (struct json_list list = json_list(json_span_text(body), "folders");
             json_list_object(&list);) {
            count++;
        }
    }
    return count;
}

/* ---- the verb ---- */

static void add_clear_steps(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    const char *notes = ctx->facts->watched.notes;
    add_steps(ctx);
    plan->import_notes = notes != NULL ? plan_keep(plan, notes) : NULL;
    if (plan_count_cleared(plan) > 0) {
        return;
    }
    if (!ctx->facts->logins.is_asked) {
        plan->lack = "the watchers list their folders only for the operator's logins";
        return;
    }
    plan->lack =
        JOIN(plan, "nothing to clear: no watcher in ", plan->from, " lists a set-aside folder",
             ctx->request->stream_count > 0 ? " of those streams" : "", " that it can delete",
             notes != NULL ? JOIN(plan, "; ", plan_keep_clean(plan, notes)) : "");
}

const struct verb verb_clear = {
    .traits = VERB_ONLY_CLEARS | VERB_NAMES_FROM,
    .add_steps = add_clear_steps,
    .help = "delete the set-aside folders on the servers of a region",
    .form_help = "form: delete a region's set-aside folders",
    .button = "Clear",
    .undo = "not possible: `farshore gate export` saves a folder's messages first",
};

/* ---- disk space ---- */

int64_t plan_disk_free(const struct plan *plan, const struct plan_facts *facts,
                       const struct watcher_view *watcher)
{
    /* Without the operator's logins no folder is listed, and the real plan may delete all of them. */
    int64_t freed = !facts->logins.is_asked && verb_has(plan->verb, VERB_DEMOTES) ? INT64_MAX : 0;
    for (uint32_t i = 0; i < plan->step_count && watcher->folder_bytes > 0; i++) {
        const struct plan_step *step = &plan->steps[i];
        if (step->kind == DO_CLEAR && text_equal(step->expect, watcher->server)) {
            freed =
                wide_signed(json_u64(json_span_text(plan_step_value(step, PLAN_FREED_BYTES)), ""));
            break;
        }
    }
    return watcher->free_bytes >= 0
               ? wide_add(watcher->free_bytes, wide_least(freed, watcher->folder_bytes))
               : -1;
}

bool plan_disks_may_fit(const struct model *model, const struct plan *plan,
                        const struct plan_facts *facts, const char *region, int64_t bytes,
                        int64_t replicas)
{
    int64_t servers = 0, fitting = 0;
    for (uint32_t i = 0; i < model->server_order_count; i++) {
        struct watcher_view watcher;
        (void)view_watcher(model, i, &watcher);
        if (model->servers[model->server_order[i]].has_jetstream &&
            text_equal(watcher.region, region)) {
            int64_t left = plan_disk_free(plan, facts, &watcher);
            servers++;
            fitting += left < 0 || left >= bytes ? 1 : 0;
        }
    }
    return fitting == servers || fitting >= replicas;
}

void plan_add_watcher_count(struct plan_ctx *ctx, struct plan_step *step, const char *region)
{
    uint64_t count = 0;
    bool has_disk = false;
    for (uint32_t i = 0; i < ctx->model->server_order_count; i++) {
        struct watcher_view watcher;
        (void)view_watcher(ctx->model, i, &watcher);
        count += watcher.state == WATCHER_UP || watcher.state == WATCHER_STALLED ? 1 : 0;
        has_disk = has_disk || (watcher.free_bytes >= 0 && text_equal(watcher.region, region));
    }
    if (has_disk && !plan_is_denied_to_system(&ctx->facts->logins, WATCHER_STATUS_SUBJECT)) {
        step_add_number(ctx->plan, step, RELOCATE_WATCHERS, count);
    }
}

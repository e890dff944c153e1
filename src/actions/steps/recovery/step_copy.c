/*
 * step_copy.c - COPY: copy a fenced stream's unreplicated messages to the promoted stream.
 *
 * How:   the check compares both streams (copying.h), so the step is done once nothing is missing,
 *        no matter which process copied it. The comparison persists while the step runs, so later
 *        checks read only new messages.
 * Rules: when nothing is missing, the step journals the fenced stream's state as `drained`. That
 *        stream may be deleted only while it holds no more than that. Conflicting messages are saved
 *        with the refused ones before their source is purged, deleted or recorded as read.
 * See:   docs/guide/reconcile.md "Reconcile"
 */
#include <inttypes.h>
#include <string.h>

#include "actions/reconcile/copy_tally.h"
#include "actions/reconcile/copying.h"
#include "actions/reconcile/import_fetch.h"
#include "actions/reconcile/refused_stream.h"
#include "actions/steps/promotion/step_snapshot.h"
#include "actions/steps/step_state.h"
#include "farshore/actions/object_chunks.h"
#include "farshore/actions/pair_store.h"
#include "farshore/actions/run.h"
#include "farshore/actions/tail.h"
#include "farshore/base/file.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_errors.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/util/small_json.h"

static struct step_copy *state_of(const struct step_ctx *ctx)
{
    return ctx->state;
}

/* The step as its messages are read: with the files that were fetched from watchers. */
static const struct plan_step *step_to_read(const struct step_ctx *ctx)
{
    return state_of(ctx)->spool != NULL ? import_spool_step(state_of(ctx)->spool) : ctx->step;
}

static bool awaits_fetch(const struct step_ctx *ctx)
{
    return plan_import_unfetched(plan_step_value(step_to_read(ctx), PLAN_IMPORTS)) > 0;
}

static void append_left_out(struct step_ctx *ctx, uint64_t count, const char *why)
{
    char number[NUMBER_TEXT_BYTES];
    if (count > 0) {
        number_print_grouped(number, (int64_t)count);
        step_append(ctx, "; %s left out, %s", number, why);
    }
}

static void append_loss(struct step_ctx *ctx, const struct plan_recovery *recovery)
{
    TEXT_BUF(text);
    plan_recovery_put(recovery, &text);
    if (text.length > 0 && !step_has_planned(ctx, PLAN_CONTINUED)) {
        step_append(ctx, "; BUT %s", text.text);
    }
}

/* Nothing is left to copy from this step's source. */
static void describe_settled(struct step_ctx *ctx, const struct copying_state *state)
{
    const struct copy_counts *counts = &state->counts;
    char all[NUMBER_TEXT_BYTES], kept[NUMBER_TEXT_BYTES], copied[NUMBER_TEXT_BYTES];
    uint64_t left_out = counts->old + counts->expired + counts->conflicting;
    bool is_short =
        plan_recovery_is_short(&state->recovery) || step_has_planned(ctx, PLAN_CONTINUED);
    if (counts->all == 0) {
        step_note(ctx, "nothing was %s %.200s", is_short ? "found to copy to" : "missing from",
                  ctx->step->expect);
        return;
    }
    number_print_grouped(all, (int64_t)counts->all);
    number_print_grouped(kept, (int64_t)(counts->all - left_out));
    number_print_grouped(copied, (int64_t)state->copied);
    step_note(ctx, "%.200s has ", ctx->step->expect);
    if (left_out > 0) {
        step_append(ctx, "%s of the", kept);
    } else {
        step_append(ctx, "%s", is_short ? "the" : "all");
    }
    step_append(ctx, " %s unreplicated messages%s: %s copied now", all,
                is_short ? " that were found" : "", copied);
}

static void describe_refused(struct step_ctx *ctx)
{
    char path[PATH_MAX] = "", why[ERR_TEXT_BYTES] = "", kept[STREAM_NAME_BYTES] = "";
    struct json_span saved = json_span_text(step_own_value(ctx, STEP_REFUSED));
    (void)json_get_text(saved, "path", path, sizeof(path));
    (void)json_get_text(saved, "not_kept", why, sizeof(why));
    bool is_kept = json_get_text(json_span_text(step_own_value(ctx, STEP_REFUSED_KEPT)), "", kept,
                                 sizeof(kept));
    step_note(
        ctx,
        "%.100s REFUSES ITS UNREPLICATED MESSAGES, because it is sealed or full, or one has a size "
        "or subject that it cannot store: %" PRIu64 " are saved in ",
        ctx->step->expect, json_u64(saved, "messages"));
    if (is_kept) {
        step_append(ctx, "the stream %.120s; remove the cause, and run `farshore plan reconcile`",
                    kept);
    } else {
        step_append(ctx, "%.270s%s%.200s", path,
                    why[0] != '\0' ? "; the servers cannot keep them: " : "", why);
    }
}

void step_append_conflicts(struct step_ctx *ctx)
{
    char place[PATH_MAX] = "";
    struct copying_state state;
    struct json_span kept = json_span_text(step_own_value(ctx, STEP_CONFLICTS));
    copying_state(state_of(ctx)->copying, &state);
    if (state.counts.conflicting == 0) {
        return;
    }
    bool is_in_stream = json_get_text(kept, "in", place, sizeof(place));
    if (!is_in_stream) {
        (void)json_get_text(kept, "path", place, sizeof(place));
    }
    TEXT_BUF(text);
    strbuf_printf(&text, "; %" PRIu64 " NOT APPENDED because of a conflict with newer writes",
                  state.counts.conflicting);
    STRBUF_PUT(&text, place[0] != '\0' ? ", and kept in " : "", place, ": ");
    copying_put_conflicts(state_of(ctx)->copying, &text);
    size_t length = strlen(ctx->text);
    text_copy(ctx->text + length, sizeof(ctx->text) - length, text.text);
}

static bool had_two_writers(const struct step_ctx *ctx, const struct copying_state *state)
{
    return state->goal.written_ns > 0 && step_has_planned(ctx, PLAN_IMPORTS);
}

static void describe_copy(struct step_ctx *ctx, const struct copying_state *state)
{
    const struct copy_counts *counts = &state->counts;
    char all[NUMBER_TEXT_BYTES], missing[NUMBER_TEXT_BYTES];
    number_print_grouped(all, (int64_t)counts->all);
    number_print_grouped(missing, (int64_t)counts->missing);
    if (state_of(ctx)->has_saved_refused) {
        describe_refused(ctx);
    } else if (counts->missing > 0) {
        step_note(ctx, "%s of %s messages are not in %.200s", missing, all, ctx->step->expect);
    } else {
        describe_settled(ctx, state);
        step_append_conflicts(ctx);
        append_left_out(ctx, counts->expired, "they have expired");
        append_left_out(ctx, counts->old, "their subjects have newer messages");
        append_left_out(ctx, state->by_server, "generated by the old region's server");
        append_left_out(ctx, state->echoed, "the tail mirror copied them from the new stream");
        append_left_out(ctx, state->finished, "their consumers had acknowledged them");
        append_left_out(
            ctx, state->passed,
            "jobs from before the opt_start_seq of their source, which must send them again");
        append_left_out(ctx, state->dropped,
                        "the mirror had dropped them, and they stay in the set-aside folders");
    }
    if (step_is_across_domains(ctx) && !state->boundary.is_recorded) {
        step_append(ctx, "; by their timestamps, the streams differ after message %" PRIu64,
                    state->boundary.seq);
    }
    append_loss(ctx, &state->recovery);
    if (had_two_writers(ctx, state)) {
        step_append(ctx, "; BUT the bucket" PLAN_TWO_WRITERS);
    }
}

/* Warn about messages that were already missing at the promotion; those are not copied. */
static bool append_history_gap(struct step_ctx *ctx)
{
    struct err err = {0};
    bool has_gap = step_check_history(ctx, &err) == ST_REFUSED;
    if (has_gap) {
        step_append(ctx, "; BUT %.400s", err.text);
    }
    return has_gap;
}

static enum fs_status begin_copying(struct step_ctx *ctx, struct err *err)
{
    if (state_of(ctx)->copying == NULL) {
        bool is_resumed = ctx->options != NULL && ctx->options->logged != NULL;
        struct plan_step step = *step_to_read(ctx);
        char drained[NUMBER_TEXT_BYTES];
        if (step.kind == DO_ERASE && step_value(ctx, STEP_DRAINED) != NULL) { /* by QUIESCE */
            number_print_u64(drained, json_u64(json_span_text(step_value(ctx, STEP_DRAINED)),
                                               PLAN_SUCCESSOR_SEQ));
            step_replace_value(&step, PLAN_SUCCESSOR_SEQ, drained);
        }
        state_of(ctx)->copying =
            copying_for_step(&step, &(struct copying_options){.api = ctx->api,
                                                              .is_resumed = is_resumed,
                                                              .will_send = true,
                                                              .is_stopping = ctx->is_stopping,
                                                              .on_status = ctx->on_status,
                                                              .context = ctx->listener});
    }
    return state_of(ctx)->copying != NULL ? ST_OK : err_no_memory(err);
}

static enum fs_status fetch_folders(struct step_ctx *ctx, struct err *err)
{
    char dir[FILE_PATH_BYTES];
    path_parent(dir, journal_path(ctx->right.journal));
    const struct import_fetch_options options = {.api = ctx->api,
                                                 .right = &ctx->right,
                                                 .step = ctx->step,
                                                 .was_sent = &ctx->was_sent,
                                                 .dir = dir,
                                                 .is_stopping = ctx->is_stopping,
                                                 .on_status = ctx->on_status,
                                                 .context = ctx->listener};
    TRY(import_fetch(&state_of(ctx)->spool, &options, err));
    return begin_copying(ctx, err);
}

static bool reads_tail_mirror(const struct step_ctx *ctx)
{
    return ctx->step->kind == DO_COPY && step_has_planned(ctx, PLAN_TAIL);
}

static bool delivers(const struct step_ctx *ctx)
{
    return step_has_planned(ctx, PLAN_DELIVERS);
}

/* True if the step's own stream outlives the run, and so keeps the conflicting messages itself. */
static bool keeps_conflicts(const struct step_ctx *ctx)
{
    return delivers(ctx) ||
           (ctx->step->kind == DO_COPY && !step_has_planned(ctx, PLAN_RECORDED_IN) &&
            !step_has_planned(ctx, PLAN_SAVES_REFUSED));
}

static bool has_unsaved_conflicts(const struct step_ctx *ctx, const struct copying_state *state)
{
    return state->counts.unkept > 0 && !keeps_conflicts(ctx) && !state_of(ctx)->has_saved_conflicts;
}

static bool is_settled(const struct step_ctx *ctx, const struct copying_state *state)
{
    return (state->counts.missing == 0 || state_of(ctx)->has_saved_refused) &&
           !has_unsaved_conflicts(ctx, state);
}

static bool deletes_refused(const struct step_ctx *ctx, const struct copying_state *state)
{
    return delivers(ctx) && state->has_holder && state->counts.conflicting == 0;
}

static bool purges_tail(const struct step_ctx *ctx, const struct copying_state *state)
{
    return reads_tail_mirror(ctx) && state->held.messages > 0;
}

static bool needs_record(const struct copying_state *state)
{
    return state->is_record_stale || state->is_progress_stale;
}

/* The stream that has, or gets, the refused and conflicting messages. */
static void name_keeper(const struct step_ctx *ctx, char out[STREAM_NAME_BYTES])
{
    if (keeps_conflicts(ctx)) {
        text_copy(out, STREAM_NAME_BYTES, ctx->step->stream);
    } else {
        (void)tail_refused_name(ctx->step->kind == DO_ERASE ? ctx->step->stream : ctx->step->expect,
                                out);
    }
}

/* Journal where the conflicting messages are. path is the file that alone has them, or NULL. */
static enum fs_status record_conflicts(struct step_ctx *ctx, const struct copying_state *state,
                                       const char *path, struct err *err)
{
    char name[STREAM_NAME_BYTES];
    struct strbuf value;
    strbuf_init(&value, alloc_heap());
    name_keeper(ctx, name);
    JSON_PUT(&value, JSON_UINT("messages", state->counts.conflicting),
             path != NULL ? JSON_TEXT("path", path) : JSON_TEXT("in", name));
    return step_keep_built(ctx, STEP_CONFLICTS, &value, err);
}

/*
 * A copied rename, replacement or delete lacks its purge. Count what that leaves in an object store, and
 * purge it unless `most` is 0. A name that a client has written since the failover stays.
 */
static enum fs_status purge_old_names(struct step_ctx *ctx, const struct copying_state *state,
                                      size_t most, size_t *found, struct err *err)
{
    const struct plan_step *step = ctx->step;
    bool is_replaced = reads_tail_mirror(ctx) || step_has_planned(ctx, PLAN_IMPORTS);
    const char *origin = is_replaced ? step->expect : step->stream;
    if (strncmp(origin, OBJECT_STORE_PREFIX, strlen(OBJECT_STORE_PREFIX)) != 0 ||
        state_of(ctx)->has_purged_names) {
        return ST_OK;
    }
    bool is_far = step->expect_region != NULL;
    const struct object_store store = {ctx->api, is_far ? step->expect_region : step->region,
                                       step->expect, origin + strlen(OBJECT_STORE_PREFIX)};
    uint64_t replicated = is_far ? state->boundary.seq : step_planned_u64(ctx, PLAN_SUCCESSOR_SEQ);
    AUTO(object_metadata_end) struct object_metadata metadata = {
        .live_seq = delivers(ctx) ? 0 : replicated + 1};
    uint64_t purged = 0;
    enum fs_status status =
        object_purge_old_names(&store, &ctx->right, &metadata, most, &purged, err);
    /* A message that is still missing may be a rename, whose object needs the chunks. */
    if (status == ST_OK && is_replaced && !delivers(ctx) && state->counts.missing == 0 &&
        state->recovery.missing == 0) {
        status =
            object_purge_replaced(&store, most > 0 ? &ctx->right : NULL, &metadata, &purged, err);
    }
    *found = metadata.old_count + purged;
    state_of(ctx)->has_purged_names = status == ST_OK && most > 0;
    return status;
}

/* What must still follow the copy itself; NULL if nothing. */
static const char *find_unfinished(struct step_ctx *ctx, const struct copying_state *state)
{
    if (needs_record(state)) {
        return "the copy is not recorded";
    }
    if (deletes_refused(ctx, state)) {
        return "their stream is not deleted";
    }
    if (purges_tail(ctx, state)) {
        return "the tail mirror is not purged";
    }
    struct err err = {0};
    size_t names = 0;
    return purge_old_names(ctx, state, 0, &names, &err) != ST_OK || names > 0
               ? "the remains of renamed, replaced or deleted objects are not purged"
               : NULL;
}

/* Journal what is left for the run's result, and the record for a mirror that is created again. */
static enum fs_status keep_result(struct step_ctx *ctx, const struct copying_state *state,
                                  struct err *err)
{
    if (plan_recovery_is_short(&state->recovery) && step_own_value(ctx, STEP_UNRECOVERED) == NULL &&
        !step_has_planned(ctx, PLAN_CONTINUED)) {
        TRY(step_keep(ctx, STEP_UNRECOVERED, "true", err));
    }
    if (state->has_record && step_own_value(ctx, PLAN_TAIL_RECORD) == NULL &&
        step_has_planned(ctx, PLAN_SAVES_REFUSED)) {
        struct strbuf text;
        strbuf_init(&text, alloc_heap());
        tail_record_put(&state->record, &text);
        TRY(step_keep_built(ctx, PLAN_TAIL_RECORD, &text, err));
    }
    return ST_OK;
}

/* The first tally stays: a process that checks the step again has copied nothing itself. */
static enum fs_status keep_tally(struct step_ctx *ctx, const struct copying_state *state,
                                 bool has_history_gap, struct err *err)
{
    struct copy_tally tally = copy_tally_of(state);
    char json[COUNTS_BYTES];
    if (step_own_value(ctx, STEP_TALLY) != NULL) {
        return ST_OK;
    }
    tally.is_open = tally.is_open || has_history_gap;
    return step_keep(ctx, STEP_TALLY, copy_tally_json(&tally, json), err);
}

/* True if a later run has reconciled and replaced the tail mirror, so nothing is left to copy. */
static bool is_tail_renewed(struct step_ctx *ctx)
{
    API_REPLY(reply);
    struct json_span config = {0};
    return reads_tail_mirror(ctx) && state_of(ctx)->copying == NULL &&
           step_query_config(ctx, &reply, &config, NULL) == ST_OK &&
           stream_config_of(config).has_sources && !tail_mirror_is_held(config, NULL);
}

static enum step_check check_copied(struct step_ctx *ctx)
{
    struct copying_state state = {0};
    struct err err = {0};
    if (ctx->options != NULL && ctx->options->logged != NULL && is_tail_renewed(ctx)) {
        step_counts_json(&STEP_COUNTS_UNKNOWN, ctx->counts);
        return step_report(ctx, STEP_CHECK_YES, "the tail mirror was already replaced");
    }
    if (awaits_fetch(ctx)) {
        return step_report(ctx, STEP_CHECK_NO, "the messages are with the watchers");
    }
    enum fs_status status = begin_copying(ctx, &err);
    if (status == ST_OK) {
        status = copying_compare(state_of(ctx)->copying, &err);
    }
    if (state_of(ctx)->copying != NULL) {
        copying_state(state_of(ctx)->copying, &state);
        /* The successor keeps growing, so reads are progress only in an unfinished compare. */
        ctx->progress = state.copied + (status == ST_OK ? 0 : state.read);
    }
    state_of(ctx)->is_compared = status == ST_OK;
    if (status == ST_OK && state.counts.conflicting > 0 && is_settled(ctx, &state) &&
        step_own_value(ctx, STEP_CONFLICTS) == NULL) {
        status = record_conflicts(ctx, &state, NULL, &err);
    }
    if (status == ST_OK) {
        describe_copy(ctx, &state);
        if (!is_settled(ctx, &state)) {
            return STEP_CHECK_NO;
        }
        const char *unfinished = find_unfinished(ctx, &state);
        if (unfinished != NULL) {
            step_append(ctx, "; %s yet", unfinished);
            return STEP_CHECK_NO;
        }
        status = keep_result(ctx, &state, &err);
    }
    bool has_gap = false;
    /* Folders are no stream that could be drained. */
    if (status == ST_OK && !step_has_planned(ctx, PLAN_IMPORTS)) {
        status = step_keep_drained(ctx, &state.held, state.successor_last, &err);
        has_gap = status == ST_OK && !reads_tail_mirror(ctx) && append_history_gap(ctx);
    }
    if (status == ST_OK) {
        status = keep_tally(ctx, &state, has_gap, &err);
    }
    if (status != ST_OK) {
        bool is_answer = status == ST_REFUSED || status == ST_NOT_FOUND;
        return step_report(ctx, is_answer ? STEP_CHECK_NO : STEP_CHECK_NO_RESPONSE, "%s", err.text);
    }
    struct step_counts counts =
        copy_step_counts(&state, step_has_planned(ctx, PLAN_CONTINUED), has_gap);
    counts.has_warning = counts.has_warning || had_two_writers(ctx, &state);
    step_counts_json(&counts, ctx->counts);
    return STEP_CHECK_YES;
}

static bool note_progress(struct step_ctx *ctx, const struct queue_progress *progress)
{
    TEXT_BUF(note);
    queue_progress_put(progress, &note);
    struct pair_change change = {
        .stream = ctx->step->expect, .kind = NOTE_COPIED, .note = note.text};
    pair_store_change(ctx->api, &ctx->right, ctx->step->expect_region, &change, 1);
    return change.status == ST_OK;
}

/* Record the copy in a stream's present config: the mirror's, or across domains the fenced one's. */
static enum fs_status store_record(struct step_ctx *ctx, const struct copying_state *state,
                                   struct err *err)
{
    char mirror[STREAM_NAME_BYTES] = "";
    struct stream_info info;
    API_REPLY(reply);
    if (state->is_progress_stale && note_progress(ctx, &state->progress)) {
        return ST_OK;
    }
    TEXT_BUF(body);
    if (state->is_progress_stale) {
        text_copy(mirror, sizeof(mirror), ctx->step->stream);
    } else {
        (void)step_planned_text(ctx, PLAN_RECORDED_IN, mirror, sizeof(mirror));
    }
    if (step_query_info(ctx, mirror, &reply, &info) != STEP_CHECK_YES) {
        return err_set(err, ST_TIMEOUT, "cannot read the config of %.100s: %.300s", mirror,
                       ctx->text);
    } else if (state->is_progress_stale) {
        TRY(queue_progress_store(&state->progress, info.config.raw, &body, err));
    } else {
        TRY(tail_record_store(&state->record, info.config.raw, &body, err));
    }
    TRY(step_change(ctx, JS_SUBJECT(JS_STREAM_UPDATE, mirror), body.text, &reply, err));
    if (reply.outcome != OUTCOME_OK) {
        bool is_lasting = reply.outcome == OUTCOME_REFUSED && reply.code != JS_ERR_NO_META_LEADER;
        TRY(err_set(err, is_lasting ? ST_REFUSED : ST_TIMEOUT,
                    "cannot record the copy in the metadata of %.100s: %.300s", mirror,
                    reply.text));
    }
    return ST_OK;
}

/* A later comparison looks for copies only from the recorded sequence on, so that is stored first. */
static enum fs_status open_record(struct step_ctx *ctx, struct err *err)
{
    struct copying_state state;
    copying_state(state_of(ctx)->copying, &state);
    state.record = state.opening;
    return state.is_opening_stale && state.counts.missing > 0 ? store_record(ctx, &state, err)
                                                              : ST_OK;
}

/* Copy until nothing is missing or no progress is made. now receives the last state. */
static enum fs_status copy_missing(struct step_ctx *ctx, struct copying_state *now, struct err *err)
{
    struct copying_state before;
    enum fs_status status = ST_OK;
    do {
        before = *now;
        status = state_of(ctx)->is_compared ? ST_OK : copying_compare(state_of(ctx)->copying, err);
        state_of(ctx)->is_compared = false;
        if (status == ST_OK) {
            status = open_record(ctx, err);
        }
        if (status == ST_OK) {
            status = copying_send(state_of(ctx)->copying, &ctx->right, err);
        }
        copying_state(state_of(ctx)->copying, now);
        ctx->was_sent = ctx->was_sent || now->copied > 0;
    } while (status == ST_OK && now->counts.missing > 0 &&
             now->copied + now->renamed + now->overtaken >
                 before.copied + before.renamed + before.overtaken);
    TRY(status);
    if (now->counts.missing > 0) { /* they may have expired meanwhile, so compare from scratch */
        copying_forget(state_of(ctx)->copying);
    }
    return ST_OK;
}

enum fs_status step_copy_all(struct step_ctx *ctx, struct err *err)
{
    struct copying_state state = {0};
    TRY(begin_copying(ctx, err));
    TRY(copy_missing(ctx, &state, err));
    return state.counts.missing > 0
               ? err_set(err, ST_TIMEOUT, "%" PRIu64 " %s not in %.255s yet", state.counts.missing,
                         state.counts.missing == 1 ? "message is" : "messages are",
                         ctx->step->expect)
               : ST_OK;
}

enum fs_status step_empty_tail(struct step_ctx *ctx, const char *tail, uint64_t last_seq,
                               struct api_reply *reply, struct err *err)
{
    const char *body = JSON_BODY(JSON_UINT("seq", last_seq > 0 ? last_seq + 1 : 0));
    return step_change(ctx, JS_SUBJECT(JS_STREAM_PURGE, tail), body, reply, err);
}

static enum fs_status put_line(void *file, const char *line, size_t length, struct err *err)
{
    return snapshot_file_put(file, line, length, err);
}

static enum fs_status record_saved(struct step_ctx *ctx, const char *path, uint64_t messages,
                                   const char *not_kept, struct err *err)
{
    struct strbuf value;
    strbuf_init(&value, alloc_heap());
    JSON_PUT(&value, JSON_TEXT("path", path), JSON_UINT("messages", messages),
             JSON_IF(not_kept[0] != '\0', JSON_TEXT("not_kept", not_kept)));
    return step_keep_built(ctx, STEP_REFUSED, &value, err);
}

static enum fs_status record_keeper(struct step_ctx *ctx, struct err *err)
{
    char name[STREAM_NAME_BYTES];
    struct strbuf value;
    strbuf_init(&value, alloc_heap());
    name_keeper(ctx, name);
    strbuf_put_json(&value, name);
    return step_keep_built(ctx, STEP_REFUSED_KEPT, &value, err);
}

/*
 * A failover or failback goes on if only a file has the conflicting messages, unless the next step would
 * then append them from the tail mirror, which has lost their conditions.
 */
static enum fs_status accept_conflicts(struct step_ctx *ctx, const struct copying_state *state,
                                       const char *path, const struct err *why, struct err *err)
{
    bool may_be_in_file =
        ctx->step->kind == DO_ERASE ||
        (step_has_planned(ctx, PLAN_SAVES_REFUSED) && !step_has_planned(ctx, PLAN_CONTINUED));
    if (!state_of(ctx)->is_kept && !may_be_in_file) {
        return err_set(
            err, ST_REFUSED,
            "%" PRIu64 " conflicting messages stay where they are, because the servers "
            "cannot keep them: %.250s. Remove the cause, or plan with --append-conflicts",
            state->counts.unkept, why->text);
    }
    enum fs_status status = record_conflicts(ctx, state, state_of(ctx)->is_kept ? NULL : path, err);
    state_of(ctx)->has_saved_conflicts = status == ST_OK;
    return status;
}

static enum fs_status export_rest(struct step_ctx *ctx, char path[PATH_MAX],
                                  char hash[SNAPSHOT_HASH_BYTES], struct snapshot_file **file,
                                  uint64_t *messages, int64_t *bytes, struct err *err)
{
    TRY(snapshot_file_make(file, path, 0, err));
    TRY(tail_export(ctx->api, step_to_read(ctx), put_line, *file, messages, err));
    return snapshot_file_keep(*file, hash, bytes, err);
}

/* Write the messages that the successor still lacks to the run's folder, as `reconcile --export` does,
 * and those of an origin that is deleted also to the servers. */
static enum fs_status save_rest(struct step_ctx *ctx, const struct copying_state *state,
                                struct err *err)
{
    char name[SNAPSHOT_FILE_BYTES], path[PATH_MAX], hash[SNAPSHOT_HASH_BYTES];
    struct step_copy *copy = state_of(ctx);
    struct snapshot_file *file = NULL;
    uint64_t messages = 0;
    int64_t bytes = 0;
    *err = (struct err){0};
    snapshot_name_file(ctx->step->id, ".jsonl", name);
    snapshot_place(ctx, name, path);
    enum fs_status status = export_rest(ctx, path, hash, &file, &messages, &bytes, err);
    snapshot_file_close(file);
    struct err why = {0};
    copy->is_kept = status == ST_OK &&
                    (step_has_planned(ctx, PLAN_RECORDED_IN) || ctx->step->kind == DO_ERASE) &&
                    refused_stream_save(copy->copying, &ctx->right, (uint64_t)bytes, &why) == ST_OK;
    TRY(status);
    if (state->counts.unkept > 0) {
        TRY(accept_conflicts(ctx, state, path, &why, err));
    }
    if (state->counts.missing > 0) {
        status = copy->is_kept ? record_keeper(ctx, err) : ST_OK;
        if (status == ST_OK) {
            status = record_saved(ctx, path, messages, copy->is_kept ? "" : why.text, err);
        }
        copy->has_saved_refused = status == ST_OK;
    }
    return status;
}

enum fs_status step_save_conflicts(struct step_ctx *ctx, struct err *err)
{
    struct copying_state state;
    copying_state(state_of(ctx)->copying, &state);
    return state.counts.missing == 0 && has_unsaved_conflicts(ctx, &state)
               ? save_rest(ctx, &state, err)
               : ST_OK;
}

static enum fs_status copy_and_record(struct step_ctx *ctx, struct copying_state *state,
                                      struct err *err)
{
    enum fs_status status = copy_missing(ctx, state, err);
    bool is_refused = status == ST_REFUSED && state->is_refused_by_config;
    if (is_refused && step_has_planned(ctx, PLAN_SAVES_REFUSED)) {
        status = save_rest(ctx, state, err);
    } else if (is_refused) {
        const struct err cause = *err;
        bool is_in_folders = step_has_planned(ctx, PLAN_IMPORTS) && !delivers(ctx);
        *err = (struct err){0};
        status = err_set(err, status, "%.250s; the remaining messages stay in %.100s", cause.text,
                         is_in_folders ? "the set-aside folders" : ctx->step->stream);
    }
    if (status == ST_OK && !is_refused) {
        status = step_save_conflicts(ctx, err);
    }
    if (status == ST_OK && state_of(ctx)->is_kept) {
        state->record = state->goal; /* the source has nothing else to give */
        state->is_record_stale = state->has_holder && state->has_record;
    }
    if (needs_record(state) && (status == ST_OK || state->copied > 0)) {
        /* Also after a failure, so that a queue does not get the same jobs again. */
        enum fs_status stored = store_record(ctx, state, status == ST_OK ? err : NULL);
        TRY(status);
        TRY(stored);
    }
    return status;
}

/*
 * A message that expired, or whose key a client wrote, is neither copied nor refused: only a later
 * comparison shows that.
 */
static enum fs_status copy_tail(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    struct copying_state state = {0};
    enum fs_status status = awaits_fetch(ctx) ? fetch_folders(ctx, err) : ST_OK;
    if (status == ST_OK) {
        status = copy_and_record(ctx, &state, err);
    }
    struct wait wait = wait_begin(WAIT_TAIL_SETTLED);
    while (status == ST_OK && !is_settled(ctx, &state) && wait_retry(&wait)) {
        status = copy_and_record(ctx, &state, err);
    }
    reply->outcome = status == ST_OK ? OUTCOME_OK : OUTCOME_REFUSED;
    if (status != ST_OK || !is_settled(ctx, &state)) {
        return status;
    }
    /* Each message is copied or saved by now, so its source may go. The purge ends at the last
     * sequence that was compared. It cannot be left out, because a work queue cannot show later
     * that it got the copies. A run that dies before it compares again. */
    if (deletes_refused(ctx, &state)) {
        TRY(refused_stream_delete(ctx->api, &ctx->right, ctx->step->region, ctx->step->stream,
                                  reply, err));
    } else if (purges_tail(ctx, &state)) {
        TRY(step_empty_tail(ctx, ctx->step->stream, state.held.last_seq, reply, err));
    }
    /* This comes last, because a comparison with the tail mirror would miss the purged copies. */
    size_t names = 0;
    return purge_old_names(ctx, &state, SIZE_MAX, &names, err);
}

void step_end_copying(struct step_ctx *ctx)
{
    copying_free(state_of(ctx)->copying);
    import_spool_free(state_of(ctx)->spool);
    state_of(ctx)->copying = NULL;
    state_of(ctx)->spool = NULL;
}

const struct step_ops step_ops_copy = {
    .check = check_copied,
    .execute = copy_tail,
    .timeout_ns = 10 * NS_PER_S,
    .cleanup = step_end_copying,
    .state_bytes = sizeof(struct step_copy),
    .drops = DROP_NAMED,
};

/*
 * plan_recovery.c - the steps that copy a deleted origin's unreplicated messages from the gates'
 * folders and from its tail mirror.
 *
 * Rules: the folders come first, because they have the original times and lack what was consumed.
 *        After a failback or demote, only `reconcile` looks for them, and for refused messages.
 *        A stream with neither source still gets a step, so that the run reports its loss.
 * See:   include/farshore/core/plan/plan_recovery.h; tests/unit/core/plan/moves/test_plan_relocate.c
 */
#include "farshore/core/plan/plan_recovery.h"

#include "core/health/recovery/unrecovered.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/home_marker.h"
#include "farshore/core/formats/mqtt.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/formats/tail_record.h"
#include "farshore/core/util/json_out.h"
#include "farshore/core/util/wide.h"
#include "plan_clear.h"

#define CREATED_SKEW_NS (5 * NS_PER_S) /* each replica dates the stream by its own clock */

bool plan_recovery_is_short(const struct plan_recovery *recovery)
{
    return recovery->missing > 0 || recovery->unknown > 0 || recovery->is_open ||
           recovery->awaits_import;
}

void plan_recovery_put(const struct plan_recovery *recovery, struct strbuf *out)
{
    char count[NUMBER_TEXT_BYTES];
    number_print_grouped(count, (int64_t)recovery->missing);
    if (recovery->missing > 0) {
        strbuf_put_parts(
            out, TEXT_PARTS(count, " or more messages are ",
                            recovery->awaits_import ? "only"
                            : recovery->knows_no_gates
                                ? "lost, unless you ran gates by hand and --import their exports"
                                : "lost for good"));
    } else if (recovery->awaits_import) {
        strbuf_put(out, "unreplicated messages may be");
    }
    number_print_grouped(count, (int64_t)recovery->unknown);
    if (recovery->awaits_import) {
        strbuf_put(out,
                   " in the gates' folders: start the watcher of each old replica's server, or "
                   "give the file of its `farshore gate export` with --import");
    } else if (recovery->unknown > 0) {
        STRBUF_PUT(out, recovery->missing > 0 ? ", and " : "", "the folders lack up to ", count,
                   recovery->missing > 0 ? " more" : " messages",
                   ": it is unknown whether the old stream had deleted them");
    }
    if (recovery->is_open && !recovery->awaits_import) {
        STRBUF_PUT(out, recovery->missing + recovery->unknown > 0 ? "; " : "",
                   "later messages may be lost: no watcher ran while the old stream was erased");
    }
}

/* What the servers know of one stream's tail. */
struct tail {
    struct tail_record record;
    bool has_record;
    const char *mirror; /* the held tail mirror; NULL if none */
    uint64_t held_seq;  /* where that one says the tail begins */
    bool has_folders;
    const char *sources; /* the servers and files of the folders, for people; NULL if none */
    struct plan_finished finished; /* the most of any folder */
    uint64_t most_watched;         /* unreplicated messages in a watcher's folder, at most */
};

static void add_note(struct plan *plan, const struct plan_import *folder, const char *why)
{
    if (folder->server != NULL) { /* the operator did not name it */
        return;
    }
    NOTE_IMPORT(plan, folder->path, ": a folder of ", folder->stream, " is ignored: ", why, "\n");
}

static bool is_of(const struct plan_import *folder, const struct plan_stream *stream)
{
    return text_equal(folder->stream, stream->origin) &&
           (text_equal(folder->account_key, stream->account_key) ||
            text_equal(folder->account_key, stream->account));
}

/*
 * Why a folder is not the deleted origin's; NULL if it is. A replica that was added later has a
 * later creation time, and the record may have that one, so the position of the tail counts too.
 */
static const char *find_mismatch(const struct plan_ctx *ctx, const struct plan_stream *stream,
                                 const struct tail *tail, const struct plan_import *folder)
{
    const struct stream_row *successor =
        plan_row_named(ctx->model, stream->account, stream->origin);
    int64_t created_ns = tail->record.origin_created_ns;
    bool is_same_tail = folder->after_seq > 0 &&
                        folder->after_seq == tail_record_needed_after(&tail->record) &&
                        folder->newest_ns > created_ns;
    if (mqtt_is_handshake(stream->origin)) {
        return "it holds MQTT handshakes that have ended";
    }
    if (created_ns > 0 && folder->created_ns < created_ns - CREATED_SKEW_NS && !is_same_tail) {
        return "it is from an earlier stream of that name than the one that the failover deleted";
    }
    if (successor != NULL && successor->created_ns > 0 &&
        folder->created_ns >= successor->created_ns) {
        return "it is from a later stream of that name than the one that the failover deleted";
    }
    return !tail->has_record && tail->mirror == NULL && folder->after_seq == 0
               ? "neither it nor the servers say which of its messages were replicated"
               : NULL;
}

bool plan_folder_is_of_record(const struct plan_ctx *ctx, const struct plan_stream *stream,
                              const struct tail_record *record, const struct plan_import *folder)
{
    /* An export leaves out the messages up to its own after_seq. */
    return is_of(folder, stream) && folder->after_seq <= record->after_seq &&
           find_mismatch(ctx, stream, &(struct tail){.record = *record, .has_record = true},
                         folder) == NULL;
}

/* The bucket that took the name was created after the failover's delete, so both were written to. */
static bool had_two_writers(const struct plan_ctx *ctx, const struct plan_stream *stream,
                            const struct plan_import *folder)
{
    const struct stream_row *successor =
        plan_row_named(ctx->model, stream->account, stream->origin);
    return stream_is_bucket(stream->origin) && successor != NULL && successor->created_ns > 0 &&
           folder->newest_ns > successor->created_ns;
}

static void add_finished(struct plan_finished *all, const struct plan_import *folder)
{
    int64_t messages = wide_signed(folder->messages);
    all->messages = wide_later(all->messages, messages);
    all->by_any = wide_later(all->by_any, wide_least(folder->finished.by_any, messages));
    all->by_all = wide_later(all->by_all, wide_least(folder->finished.by_all, messages));
    all->consumers = wide_later(all->consumers, folder->finished.consumers);
}

/*
 * A folder that was set aside during the failover counts all messages of its stream. The run reads those after
 * the replicated ones, and the earlier ones only if the mirror had dropped them, or they are given-up jobs.
 */
static uint64_t count_unreplicated(const struct tail_record *record,
                                   const struct plan_import *folder)
{
    uint64_t after_seq = record->given_up_until > 0 ? 0 : tail_record_needed_after(record);
    uint64_t later = folder->last_seq > after_seq ? folder->last_seq - after_seq : 0;
    return folder->messages < later ? folder->messages : later;
}

static uint64_t count_folders(struct plan_ctx *ctx, const struct plan_stream *stream,
                              const struct tail *tail)
{
    const struct plan_import *folder = NULL;
    uint64_t count = 0;
    for (size_t i = 0; (folder = plan_import_at(ctx, i)) != NULL; i++) {
        count += is_of(folder, stream) && find_mismatch(ctx, stream, tail, folder) == NULL ? 1 : 0;
    }
    return count;
}

/*
 * A copy stands for its sequence from then on, but the missing replicas may have committed another
 * message in the place of a logged one. So that waits for a majority of the folders, or for the failback.
 */
static uint64_t find_last_read(struct plan *plan, const struct tail_record *record,
                               const struct plan_import *folder, uint64_t folder_count)
{
    bool has_majority =
        2 * folder_count > folder->replicas || 2 * record->read_count > folder->replicas;
    if (plan->verb != VERB_RECONCILE || has_majority || folder->stored_seq >= folder->last_seq) {
        return folder->last_seq;
    }
    if (folder->server == NULL) {
        NOTE_IMPORT(plan, folder->path, ": the newest messages of ", folder->stream,
                    " are only in its Raft log, so give it together with other replicas' folders",
                    ", or to the failback\n");
    }
    return folder->stored_seq;
}

/* List the stream's folders as a JSON array, and add what they cover to the record. */
static const char *take_folders(struct plan_ctx *ctx, const struct plan_stream *stream,
                                struct tail *tail, uint64_t *count)
{
    struct strbuf text;
    strbuf_init(&text, ctx->plan->alloc);
    struct json_out out = json_out(&text);
    struct tail_record *record = &tail->record;
    /* A folder stays after it is read, so the watchers' count only while the record awaits them. A run that
     * has deleted the mirror is past its copy, and has left no record of it. */
    bool asks_watchers =
        tail->has_record && !record->is_imported &&
        !(plan_continues(stream) && stream->earlier.mirror.presence == MOVE_ABSENT);
    const struct plan_import *folder = NULL;
    const char *last_source = NULL;
    uint64_t folder_count = count_folders(ctx, stream, tail);
    json_open(&out, NULL, '[');
    for (size_t i = 0; (folder = plan_import_at(ctx, i)) != NULL; i++) {
        if (!is_of(folder, stream) || (folder->server != NULL && !asks_watchers)) {
            continue;
        }
        const char *mismatch = find_mismatch(ctx, stream, tail, folder);
        if (mismatch != NULL) {
            add_note(ctx->plan, folder, mismatch);
            continue;
        }
        json_open(&out, NULL, '{');
        plan_import_put_source(folder, &out);
        json_uint(&out, "last_seq", folder->last_seq);
        uint64_t last_read = find_last_read(ctx->plan, record, folder, folder_count);
        if (last_read < folder->last_seq) {
            json_uint(&out, "read_until", last_read);
        }
        json_uint(&out, "replicas", folder->replicas);
        if (folder->gaps.count > 0 || folder->gaps.is_open) {
            tail_gaps_put(&folder->gaps, &out);
        }
        if (had_two_writers(ctx, stream, folder)) {
            json_time(&out, "written", folder->newest_ns);
        }
        json_close(&out, '}');
        if (!tail->has_record && tail->mirror == NULL && folder->after_seq > record->after_seq) {
            record->after_seq = folder->after_seq;
        }
        const char *source = folder->server != NULL ? folder->server : folder->path;
        if (!text_equal(source, last_source)) {
            tail->sources = JOIN(ctx->plan, tail->has_folders ? tail->sources : "",
                                 tail->has_folders ? ", " : "", source);
        }
        last_source = source;
        tail->has_folders = true;
        add_finished(&tail->finished, folder);
        uint64_t watched = folder->server != NULL ? count_unreplicated(record, folder) : 0;
        tail->most_watched = watched > tail->most_watched ? watched : tail->most_watched;
        tail_record_add_import(record, last_read, &folder->gaps);
    }
    json_close(&out, ']');
    *count = tail_record_add_replicas(record, json_span_buf(&text));
    return plan_keep_end(ctx->plan, &text);
}

static struct plan_step *add_copy(struct plan_ctx *ctx, const struct plan_stream *stream,
                                  const char *id, uint64_t after_seq, const char *title)
{
    struct plan *plan = ctx->plan;
    struct plan_step *step = STEP_OF(ctx, stream, DO_COPY, id, title);
    step->expect = stream->origin;
    step_add_number(plan, step, PLAN_SUCCESSOR_SEQ, after_seq);
    step_add_text(plan, step, PLAN_RECORDED_IN, stream->mirror);
    return step;
}

/* The server's count for a queue includes a consumer for each of its mirrors. */
static int64_t count_readers(const struct model *model, const struct stream_row *row)
{
    int64_t count = row->consumers, listed = 0;
    for (uint32_t m = row->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        const struct stream_row *mirror = &model->streams[model->mirrors[m].stream];
        count -= row->traits.drops_consumed && !mirror->traits.is_queue_copy ? 1 : 0;
    }
    for (uint32_t i = row->first_consumer; i != ROW_NONE; i = model->consumers[i].next) {
        listed++;
    }
    return wide_later(count, listed);
}

/*
 * A copy is a new message, so consumers get it again. For a stream that was created empty that is its whole
 * history. These are only bounds, because a watcher sends messages only to a run, which decides for each.
 */
static void mark_finished(struct plan_ctx *ctx, struct plan_stream *stream,
                          const struct plan_finished *finished, struct plan_step *step)
{
    struct plan *plan = ctx->plan;
    const struct stream_row *row = plan_row_named(ctx->model, stream->account, stream->origin);
    int64_t readers = row != NULL ? count_readers(ctx->model, row) : 0;
    if (readers <= 0 || stream_is_bucket(stream->origin)) {
        return;
    }
    /* A folder lacks the consumers that were in memory or on other servers, and an older export all. */
    int64_t repeats = readers <= finished->consumers ? finished->by_any : finished->messages;
    step_add_number(plan, step, PLAN_REPEATS, (uint64_t)wide_count(repeats));
    if (repeats <= 0 || home_marker_origin(stream->mirror) == NULL) {
        return;
    }
    stream->replays_to = readers == 1 && row->first_consumer != ROW_NONE
                             ? plan_keep(plan, ctx->model->consumers[row->first_consumer].name)
                             : "all its consumers";
    if (ctx->request->skips_finished && finished->by_all > 0) {
        stream->skips_finished = true;
        plan->skipped = wide_add(plan->skipped, finished->by_all);
        step_add_number(plan, step, PLAN_SKIPS, (uint64_t)finished->by_all);
        step->title = JOIN(plan, step->title, "; finished messages are left out");
    }
}

static void add_import(struct plan_ctx *ctx, struct plan_stream *stream, struct tail *tail)
{
    struct plan *plan = ctx->plan;
    char given[NUMBER_TEXT_BYTES], all[NUMBER_TEXT_BYTES];
    uint64_t count = 0;
    const char *folders = take_folders(ctx, stream, tail, &count);
    bool is_reported = tail_record_state(&tail->record) != TAIL_WHOLE;
    if (!tail->has_folders && (tail->mirror != NULL || !is_reported)) {
        return;
    }
    number_print_u64(given, count);
    number_print_u64(all, tail->record.replicas);
    struct plan_step *step =
        add_copy(ctx, stream, tail->has_folders ? "import" : "copy", tail->record.after_seq,
                 tail->has_folders
                     ? JOIN(plan, "copy to ", stream->origin, " the messages in the folders of ",
                            given, " of its ", all, " old replicas")
                     : JOIN(plan, "report the unreplicated messages of ", stream->origin,
                            ", which no tail mirror or imported file has"));
    step_add_json(plan, step, PLAN_IMPORTS, folders);
    if (tail->most_watched > 0) {
        step_add_number(plan, step, "most_watched", tail->most_watched);
    }
    step_add_flag(plan, step, PLAN_CONTINUED, tail->mirror != NULL);
    /* The folders of a queue show its finished jobs, which are always left out. */
    if (stream->retention == NULL || text_equal(stream->retention, "limits")) {
        mark_finished(ctx, stream, &tail->finished, step);
    }
    if (tail->record.written_ns > 0) {
        NOTE_IMPORT(plan, stream->name, PLAN_TWO_WRITERS "\n");
    }
    if (count < tail->record.replicas) {
        char unread[256] = "";
        unrecovered_add_unread(ctx->model, ctx->from, &tail->record, unread, sizeof(unread));
        NOTE_IMPORT(plan, stream->name, ": this covers only ", given, " of its ", all, " replicas",
                    tail->has_folders ? JOIN(plan, " (now from ", tail->sources, ")") : "", ": ",
                    unread, ", and may have more messages\n");
    }
}

static void add_tail_copy(struct plan_ctx *ctx, struct plan_stream *stream, const struct tail *tail)
{
    struct plan *plan = ctx->plan;
    struct plan_step *step =
        add_copy(ctx, stream, "copy", tail->held_seq,
                 JOIN(plan, "copy to ", stream->origin,
                      " the messages that only its tail mirror has, then purge the tail mirror"));
    step->stream = tail->mirror;
    step_add_text(plan, step, "home", plan->from);
    step_add_text(plan, step, PLAN_TAIL, tail->mirror);
    /* It has no acknowledgements, so any of its messages may be finished. */
    const struct stream_row *row = plan_row_named(ctx->model, stream->account, tail->mirror);
    mark_finished(ctx, stream, &(struct plan_finished){.messages = row != NULL ? row->msgs : 0},
                  step);
}

/* The stream of refused messages has its own record, of how far they are delivered. */
static void add_delivery(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct plan *plan = ctx->plan;
    uint32_t at = unrecovered_refused(ctx->model, stream->account, stream->origin);
    if (at == ROW_NONE || plan->verb != VERB_RECONCILE) {
        return;
    }
    const char *name = plan_keep(plan, ctx->model->streams[at].stream);
    struct plan_step *step =
        STEP_OF(ctx, stream, DO_COPY, "deliver", "copy to ", stream->origin,
                " the messages that it refused, then delete ", name,
                ctx->request->appends_conflicts ? "" : " unless some conflict");
    step->stream = name;
    step->expect = stream->origin;
    step_add_text(plan, step, PLAN_RECORDED_IN, name);
    step_add_json(plan, step, PLAN_IMPORTS, "[]");
    step_add_bool(plan, step, PLAN_DELIVERS, true);
}

uint32_t plan_find_unrecovered(const struct plan_ctx *ctx, const struct stream_row *row)
{
    const struct model *model = ctx->model;
    if (ctx->request->verb != VERB_RECONCILE || row->account == NULL ||
        row->gone_mono_ns != NEVER || row->first_mirror == ROW_NONE ||
        life_next(ctx->plan->strategy, VERB_RECONCILE, LIFE_UNPROTECTED) == NULL) {
        return ROW_NONE;
    }
    uint32_t found = unrecovered_holder(model, row);
    bool has_refused = unrecovered_refused(model, row->account, row->stream) != ROW_NONE;
    for (uint32_t m = row->first_mirror; m != ROW_NONE && has_refused && found == ROW_NONE;
         m = model->mirrors[m].sibling) {
        found = model->mirrors[m].is_gone ? ROW_NONE : model->mirrors[m].stream;
    }
    return found;
}

static bool is_empty_file(const struct plan_import *row)
{
    return row->stream[0] == '\0';
}

static bool has_imported_folders(const struct plan_request *request)
{
    for (size_t i = 0; i < request->import_count; i++) {
        if (!is_empty_file(&request->imports[i])) {
            return true;
        }
    }
    return false;
}

/* True if `retire` has accepted the loss of the stream's tail, and no file brings it back after all. */
static bool is_given_up(const struct plan_ctx *ctx, const struct plan_stream *stream)
{
    uint32_t mirror = model_find_stream(ctx->model, stream->account, stream->mirror);
    return mirror != ROW_NONE && ctx->model->streams[mirror].is_home_retired &&
           !has_imported_folders(ctx->request) && ctx->plan->verb != VERB_RECONCILE;
}

void plan_add_recovery(struct plan_ctx *ctx, struct plan_stream *stream)
{
    if (is_given_up(ctx, stream)) {
        return;
    }
    struct tail tail = {0};
    const char *config = NULL;
    const char *name = plan_tail_mirror(ctx, stream, &config);
    const char *mirror_config = plan_raws_of(ctx, stream).copy;
    tail.has_record = (ctx->plan->verb == VERB_RECONCILE ? tail_record_read_any : tail_record_read)(
        json_span_text(mirror_config), &tail.record);
    if (name != NULL && tail_mirror_is_held(json_span_text(config), &tail.held_seq)) {
        tail.mirror = name;
        tail.record.after_seq = tail.has_record ? tail.record.after_seq : tail.held_seq;
    }
    add_import(ctx, stream, &tail);
    if (tail.mirror != NULL) {
        add_tail_copy(ctx, stream, &tail);
    }
    add_delivery(ctx, stream);
    uint64_t missing = tail_record_missing(&tail.record);
    stream->recovery = (struct plan_recovery){
        .missing = tail.mirror == NULL ? missing : 0,
        .unknown = tail.mirror == NULL ? tail_record_unknown(&tail.record) : 0,
        .is_open = tail.mirror == NULL && tail_record_is_open(&tail.record),
        .awaits_import = tail_record_awaits_import(&tail.record),
        .knows_no_gates = !tail.record.has_gates && !tail.record.is_imported,
        .is_uncounted = tail.mirror != NULL && missing > 0,
        .reads_folders = tail.has_folders,
        .reads_tail_mirror = tail.mirror != NULL};
}

void plan_note_other_imports(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    for (size_t i = 0; i < ctx->request->import_count; i++) {
        const struct plan_import *folder = &ctx->request->imports[i];
        bool is_planned = false;
        for (uint32_t k = 0; k < plan->stream_count && !is_planned; k++) {
            is_planned = plan->streams[k].is_relocated && is_of(folder, &plan->streams[k]);
        }
        if (is_empty_file(folder)) {
            NOTE_IMPORT(plan, folder->path,
                        " is empty: its server has set nothing aside, or the export or its copy "
                        "failed\n");
        } else if (!is_planned && ctx->request->stream_count == 0) {
            add_note(plan, folder, "the plan has no such stream that a failover replaced");
        }
    }
}

/*
 * step_sources.c - RELINK, AWAIT_SOURCING, ATTACH, ADVANCE and RECONNECT: let a sourcing stream continue
 * after its last copied message.
 *
 * Facts: for a source that an update adds, the servers look for its newest message in the stream.
 *        If the stream has dropped that message, they start at the time of its last message, of
 *        whichever source. From 2.15 on they read a recreated source from its start, or from its
 *        end if that is before the requested sequence. `opt_start_seq` replaces the start in the
 *        first two cases, so it is set then, and only then.
 *        A new leader does the same for all sources, unless it was a replica when it got their messages.
 * See:   src/core/plan/sourcing/plan_fan_in.c, plan_sources.c; tests/integration/keep_names/fan_in.py
 */
#include <pthread.h>
#include <stdio.h>

#include "actions/steps/step.h"
#include "actions/streams/source_header.h"
#include "actions/streams/stream_reader.h"
#include "farshore/base/array.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/account.h"
#include "farshore/core/formats/overrides.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/plan/plan_source_values.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/stream_ref.h"

#define PATTERN_BYTES 1024
#define FIRST_WINDOW 256 /* sequences; each further window is four times as large */

/* The newest message that a stream has from one source. */
struct position {
    uint64_t seq, source_seq; /* 0 if there is none */
    int64_t at_ns;
    bool has_identity;
};

static bool is_queue(const struct stream_info *info)
{
    return info->config.retention != RETENTION_LIMITS;
}

static enum fs_status scan_window(struct step_ctx *ctx, const struct stream_range *range,
                                  struct json_span entry, struct position *out, struct err *err)
{
    AUTO(stream_reader_close_at) struct stream_reader *reader = NULL;
    struct stream_message message;
    struct source_header header;
    enum fs_status status = stream_reader_open(&reader, ctx->api, range, err);
    while (status == ST_OK && (status = stream_reader_next(reader, &message, err)) == ST_OK) {
        if (source_header_read(stream_message_header(&message, SOURCE_HEADER), &header) &&
            source_header_matches(&header, entry)) {
            *out = (struct position){message.seq, header.seq, message.at_ns,
                                     header.identity.length > 0};
        }
    }
    return status == ST_END ? ST_OK : status;
}

/* Search the step's `expect`, of which this is the STREAM.INFO, from its end. */
static enum fs_status find_position(struct step_ctx *ctx, const struct stream_info *info,
                                    struct json_span entry, struct position *out, struct err *err)
{
    uint64_t first = info->state.first_seq, window = FIRST_WINDOW;
    struct stream_range range = {.region = ctx->step->region,
                                 .stream = ctx->step->expect,
                                 .last = info->state.last_seq,
                                 .is_bare = true,
                                 .is_queue = is_queue(info)};
    *out = (struct position){0};
    for (; out->seq == 0 && first > 0 && range.last >= first; window *= 4) {
        range.first = range.last - first < window ? first : range.last - window + 1;
        TRY(scan_window(ctx, &range, entry, out, err));
        range.last = range.first - 1;
    }
    return ST_OK;
}

/* The servers refuse a start for a source that names its own consumer. */
static bool raises_start(struct json_span entry, uint64_t start)
{
    return start > json_u64(entry, "opt_start_seq") && !json_has(entry, "consumer");
}

/* Append an entry of `sources`. name is JSON, or NULL to keep it. start is 0 to keep the start. */
static enum fs_status put_entry(struct json_span entry, const char *name, uint64_t start,
                                struct strbuf *out, struct err *err)
{
    char number[NUMBER_TEXT_BYTES];
    struct edit edits[3] = {{0}};
    size_t count = 0;
    if (name != NULL) {
        edits[count++] = (struct edit){"name", name};
    }
    if (raises_start(entry, start)) {
        number_print_u64(number, start);
        edits[count++] = (struct edit){"opt_start_seq", number};
        edits[count++] = (struct edit){"opt_start_time", NULL};
    }
    strbuf_put_char(out, out->length > 0 ? ',' : '[');
    return edit_object(entry.text, entry.length, edits, count, out, err);
}

/* Send the config of this STREAM.INFO with these edits, and record the starts that `sources` lacked. */
static enum fs_status send_edited(struct step_ctx *ctx, const struct stream_info *info,
                                  struct json_span sources, const struct edit *edits, size_t count,
                                  struct api_reply *reply, struct err *err)
{
    struct json_span config = info->config.raw;
    TEXT_BUF(fresh);
    TEXT_BUF(body);
    TRY(plan_read_config(config.text, config.length, &fresh, err));
    TRY(edit_object(fresh.text, fresh.length, edits, count, &body, err));
    overrides_record_starts(sources, &body);
    TRY(strbuf_check(&body, err));
    return step_change(ctx, ctx->step->subject, body.text, reply, err);
}

static enum fs_status query_info(struct step_ctx *ctx, const char *stream, struct api_reply *info,
                                 struct err *err)
{
    return step_query_stream(ctx, stream, info) == STEP_CHECK_YES
               ? ST_OK
               : err_set(err, ST_TIMEOUT, "cannot read %.100s: %.300s", stream, ctx->text);
}

/* ---- RELINK ---- */

/* The step's value "importer": {"name","account_key","api"} of a sourcing stream in another account. */
static struct json_span importer_of(const struct step_ctx *ctx)
{
    return step_planned(ctx, "importer");
}

/* Do both have this string, or both lack it? */
static bool has_same_text(struct json_span one, const char *path, struct json_span other,
                          const char *other_path)
{
    char text[PATTERN_BYTES];
    return json_get_text(one, path, text, sizeof(text)) ? json_is_text(other, other_path, text)
                                                        : !json_has(other, other_path);
}

static bool is_relinked(const struct step_ctx *ctx, struct json_span entry)
{
    return has_same_text(step_body(ctx), "from", entry, "name") &&
           has_same_text(importer_of(ctx), "api", entry, "external.api");
}

/* A step that acts in the sourcing stream's account, and has that stream as `expect`. */
struct relink {
    struct step_ctx ctx;
    struct plan_step step;
    char name[STREAM_NAME_BYTES];
};

static struct step_ctx *enter_account(const struct step_ctx *ctx, struct relink *out)
{
    char key[ACCOUNT_BYTES] = "";
    *out = (struct relink){.ctx = *ctx, .step = *ctx->step};
    out->ctx.step = &out->step;
    if (json_get_text(importer_of(ctx), "name", out->name, sizeof(out->name))) {
        (void)json_get_text(importer_of(ctx), "account_key", key, sizeof(key));
        out->step.expect = out->name;
        out->ctx.api = api_for_step(api_in_account(ctx->api, key), ctx->step->kind);
    }
    return &out->ctx;
}

static enum step_check check_source(struct step_ctx *ctx)
{
    API_REPLY(info);
    enum step_check checked = step_query_stream(ctx, ctx->step->expect, &info);
    if (checked == STEP_CHECK_YES) {
        for (struct json_list list = json_list(step_info_of(&info).config.sources, "");
             json_list_object(&list);) {
            checked = is_relinked(ctx, list.item) ? STEP_CHECK_NO : checked;
        }
        step_note(ctx, "the source of %.255s is %schanged", ctx->step->expect,
                  checked == STEP_CHECK_YES ? "" : "not ");
    } else if (info.code == JS_ERR_NO_STREAM) {
        checked = step_report(ctx, STEP_CHECK_YES, "%.255s no longer exists", ctx->step->expect);
    }
    return checked;
}

/* Another account's refusal must not stop a failover. The state holds it. */
static enum step_check check_relinked(struct step_ctx *ctx)
{
    struct relink relink;
    char *refusal = ctx->state;
    struct step_ctx *inner = enter_account(ctx, &relink);
    enum step_check checked = refusal[0] == '\0' ? check_source(inner) : STEP_CHECK_YES;
    if (checked == STEP_CHECK_NO_RESPONSE && importer_of(ctx).length > 0) {
        (void)api_was_denied(inner->api, refusal);
    }
    if (refusal[0] != '\0') {
        return step_report(
            ctx, STEP_CHECK_YES,
            "WARN: %.100s may stall for 2 minutes, and then copy messages again: %.300s",
            relink.name, refusal);
    }
    step_note(ctx, "%s", inner->text);
    return checked;
}

/*
 * The source's last stored sequence, which servers report from 2.15 on. It is 0 if the stream has stored
 * nothing since the source got its present identity.
 */
static uint64_t reported_seq(const struct stream_info *info, struct json_span entry)
{
    return json_u64(overrides_find_link(info, entry), "seq");
}

/* Set *start to where the source must continue if its identity changes; 0 if the servers do not compare. */
static enum fs_status find_restart(struct step_ctx *ctx, const struct stream_info *info,
                                   struct json_span entry, uint64_t *start, struct err *err)
{
    struct position position = {0};
    enum fs_status status = find_position(ctx, info, entry, &position, err);
    uint64_t last = reported_seq(info, entry);
    last = position.has_identity && position.source_seq > last ? position.source_seq : last;
    *start = last > 0 ? last + 1 : 0;
    return status;
}

/* A live source has delivered until the pause took effect, so its resume looks for the position again. */
static enum fs_status put_relinked(struct step_ctx *ctx, const struct stream_info *info,
                                   struct json_span entry, const char *to, struct strbuf *out,
                                   struct err *err)
{
    const struct edit rename = {"name", to};
    uint64_t start = 0;
    TEXT_BUF(resumed);
    if (json_is_text(entry, "name", ctx->step->stream)) {
        TRY(find_restart(ctx, info, entry, &start, err));
    } else if (step_has_planned(ctx, PLAN_IS_LIVE)) {
        TRY(edit_object(entry.text, entry.length, &rename, 1, &resumed, err));
        TRY(find_restart(ctx, info, json_span_buf(&resumed), &start, err));
    }
    return put_entry(entry, to, start, out, err);
}

static enum fs_status send_relinked(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    struct json_span name = json_get(step_body(ctx), "to");
    API_REPLY(info);
    TEXT_BUF(to);
    TEXT_BUF(sources);
    strbuf_put_bytes(&to, name.text, name.length);
    TRY(query_info(ctx, ctx->step->expect, &info, err));
    const struct stream_info all = step_info_of(&info);
    for (struct json_list list = json_list(all.config.sources, ""); json_list_object(&list);) {
        TRY(is_relinked(ctx, list.item) ? put_relinked(ctx, &all, list.item, to.text, &sources, err)
                                        : put_entry(list.item, NULL, 0, &sources, err));
    }
    strbuf_put_char(&sources, ']');
    const struct edit edit = {"sources", sources.text};
    return to.has_failed || sources.has_failed
               ? err_no_memory(err)
               : send_edited(ctx, &all, all.config.sources, &edit, 1, reply, err);
}

/* The lanes of two sources may update the same sourcing stream, and must not undo each other. */
static enum fs_status execute_relink(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
    struct relink relink;
    enum fs_status status = step_await_record(ctx, err);
    pthread_mutex_lock(&mutex);
    if (status == ST_OK) {
        status = send_relinked(enter_account(ctx, &relink), reply, err);
    }
    pthread_mutex_unlock(&mutex);
    bool is_pause = json_is_text(step_body(ctx), "from", ctx->step->stream);
    bool is_refused = status == ST_OK ? reply->outcome == OUTCOME_REFUSED : status != ST_TIMEOUT;
    if (is_pause && is_refused && importer_of(ctx).length > 0) {
        text_copy(ctx->state, ERR_TEXT_BYTES, status == ST_OK ? reply->text : err->text);
        reply->outcome = OUTCOME_OK;
        return ST_OK;
    }
    return status;
}

const struct step_ops step_ops_relink = {.check = check_relinked,
                                         .execute = execute_relink,
                                         .state_bytes = ERR_TEXT_BYTES,
                                         .timeout_ns = 20 * NS_PER_S};

/* ---- AWAIT_SOURCING ---- */

/* Once the stream has its name back, the promoted one is deleted, and a new mirror takes its name. */
static enum step_check check_sourcing_promoted(struct step_ctx *ctx)
{
    char mirror[STREAM_NAME_BYTES] = "";
    struct relink relink;
    struct stream_info info;
    API_REPLY(reply);
    struct step_ctx *inner = enter_account(ctx, &relink);
    const char *name = inner->step->expect;
    (void)step_planned_text(ctx, PLAN_SOURCING_MIRROR, mirror, sizeof(mirror));
    bool is_promoted = false;
    if (step_query_info(inner, mirror, &reply, &info) == STEP_CHECK_YES) {
        is_promoted = !info.config.is_mirror;
        ctx->progress = info.state.last_seq;
    }
    if (is_promoted || (step_query_info(inner, name, &reply, &info) == STEP_CHECK_YES &&
                        stream_info_is_in(&info, ctx->step->region))) {
        return step_report(ctx, STEP_CHECK_YES, "%.255s is promoted", name);
    }
    return step_report(ctx, STEP_CHECK_NO,
                       "%.100s is not promoted, and would store all of %.100s a second time: "
                       "repair what has stopped it, and resume the run",
                       name, ctx->step->stream);
}

const struct step_ops step_ops_await_sourcing = {
    .check = check_sourcing_promoted, .timeout_ns = 30 * NS_PER_S, .is_interruptible = true};

/* ---- ATTACH ---- */

static enum step_check check_attached(struct step_ctx *ctx)
{
    API_REPLY(info);
    TRY_CHECK(step_query_stream(ctx, ctx->step->stream, &info));
    return step_info_of(&info).config.has_sources
               ? step_report(ctx, STEP_CHECK_YES, "the stream has its sources")
               : step_report(ctx, STEP_CHECK_NO, "the stream has no sources yet");
}

/* True if this value of the step lists the source. Then *seq is its sequence there. */
static bool find_listed(const struct step_ctx *ctx, const char *value, const char *name,
                        uint64_t *seq)
{
    struct json_span rows = step_planned(ctx, value);
    for (struct json_list list = json_list(rows, ""); json_list_object(&list);) {
        if (json_is_text(list.item, "name", name)) {
            *seq = json_u64(list.item, "seq");
            return true;
        }
    }
    return false;
}

/* *is_recreated: the source is younger than the stream's newest message from it. */
static enum fs_status inspect_source(struct step_ctx *ctx, const char *name, bool is_failed_over,
                                     const struct position *position, bool *is_recreated,
                                     struct err *err)
{
    API_REPLY(reply);
    bool has_responded = (is_failed_over || position->has_identity) &&
                         step_query_stream(ctx, name, &reply) == STEP_CHECK_YES;
    const struct stream_info info = step_info_of(&reply);
    bool is_copying = has_responded && info.config.is_mirror;
    bool is_missing = reply.code == JS_ERR_NO_STREAM;
    *is_recreated = is_failed_over || (has_responded && info.created_ns > position->at_ns);
    return is_failed_over && (is_copying || is_missing)
               ? err_set(err, ST_REFUSED, "its source %.255s does not have its name back yet", name)
               : ST_OK;
}

/*
 * Set *start to the source's next sequence, or to 0 if the servers find that themselves. own and
 * interim are STREAM.INFOs; the interim stream may still have what the stream has dropped.
 */
static enum fs_status find_start(struct step_ctx *ctx, const struct stream_info *own,
                                 const struct stream_info *interim, struct json_span entry,
                                 uint64_t *start, struct err *err)
{
    char name[STREAM_NAME_BYTES];
    struct position position = {0};
    uint64_t replicated = 0, first = own->state.first_seq;
    *start = 0;
    if (!json_get_text(entry, "name", name, sizeof(name))) {
        return ST_OK;
    }
    bool is_external = json_has(entry, "external");
    bool is_recreated = is_external; /* it cannot be inspected, and a needless start is harmless */
    bool is_failed_over = !is_external && find_listed(ctx, PLAN_REPLICATED, name, &replicated);
    if (step_has_planned(ctx, PLAN_POSITIONS)) { /* no message of an emptied stream shows one */
        uint64_t saved = 0;
        bool is_saved = !is_external && find_listed(ctx, PLAN_POSITIONS, name, &saved);
        /* New messages may get the sequences that the source's mirror lacked. */
        saved = is_failed_over && replicated < saved ? replicated : saved;
        *start = is_saved || !json_has(entry, "opt_start_time") ? saved + 1 : 0;
        return inspect_source(ctx, name, is_failed_over, &position, &is_recreated, err);
    }
    TRY(find_position(ctx, interim, entry, &position, err));
    if (!is_external) {
        TRY(inspect_source(ctx, name, is_failed_over, &position, &is_recreated, err));
    }
    if (position.seq > 0) {
        bool is_needed =
            (position.has_identity && is_recreated) || position.seq < first || is_queue(own);
        *start = is_needed ? position.source_seq + 1 : 0;
    } else if (interim->state.first_seq > 1) { /* all that it copied has expired */
        *start = is_failed_over ? replicated + 1 : 0;
    } else if (first > 1 && !json_has(entry, "opt_start_time")) { /* it has copied nothing */
        *start = 1;
    }
    return ST_OK;
}

static enum fs_status execute_attach(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    const struct stream_config origin = stream_config_of_text(ctx->body);
    char window[NUMBER_TEXT_BYTES];
    API_REPLY(own);
    API_REPLY(interim);
    TEXT_BUF(sources);
    TRY(query_info(ctx, ctx->step->stream, &own, err));
    TRY(query_info(ctx, ctx->step->expect, &interim, err));
    const struct stream_info own_info = step_info_of(&own), interim_info = step_info_of(&interim);
    for (struct json_list list = json_list(origin.sources, ""); json_list_object(&list);) {
        uint64_t start = 0;
        TRY(find_start(ctx, &own_info, &interim_info, list.item, &start, err));
        TRY(put_entry(list.item, NULL, start, &sources, err));
    }
    strbuf_put_char(&sources, ']');
    /* Only a stream with sources can be without a duplicate window, or without subjects. */
    number_print_u64(window, origin.duplicate_window_ns);
    const struct edit edits[] = {
        {"sources", sources.text}, {"duplicate_window", window}, {"subjects", NULL}};
    struct json_list subjects = json_list(origin.subjects, "");
    size_t count = ARRAY_COUNT(edits) - (json_list_string(&subjects) ? 1 : 0);
    TRY(strbuf_check(&sources, err));
    return send_edited(ctx, &own_info, origin.sources, edits, count, reply, err);
}

const struct step_ops step_ops_attach = {
    .check = check_attached, .execute = execute_attach, .timeout_ns = 20 * NS_PER_S};

/* ---- ADVANCE ---- */

/*
 * A new leader starts at `opt_start_seq` if it has no message of the source, or only messages of the
 * source's predecessor. In the second case, an application's update may have removed that setting.
 * In the first, a repair may have done so, while the stream still had such a message.
 */
static enum fs_status find_advanced(struct step_ctx *ctx, const struct stream_info *info,
                                    struct json_span entry, uint64_t *start, struct err *err)
{
    uint64_t last = reported_seq(info, entry);
    bool drops = info->state.first_seq > 1 || info->num_deleted > 0 || is_queue(info);
    *start = last > 0 && drops && json_has(entry, "opt_start_seq") ? last + 1 : 0;
    bool is_after_failover = json_is_true(step_planned(ctx, PLAN_AFTER_FAILOVER), "");
    if (last > 0 && drops && *start == 0 && is_after_failover) {
        struct position held = {0};
        enum fs_status status =
            is_queue(info) ? ST_OK : find_position(ctx, info, entry, &held, err);
        *start = held.source_seq < last ? last + 1 : 0;
        return status;
    }
    return last == 0 && is_after_failover ? find_restart(ctx, info, entry, start, err) : ST_OK;
}

static enum fs_status execute_advance(struct step_ctx *ctx, struct api_reply *reply,
                                      struct err *err)
{
    API_REPLY(info);
    unsigned raised = 0;
    TEXT_BUF(sources);
    TRY(query_info(ctx, ctx->step->stream, &info, err));
    const struct stream_info all = step_info_of(&info);
    for (struct json_list list = json_list(all.config.sources, ""); json_list_object(&list);) {
        uint64_t start = 0;
        TRY(find_advanced(ctx, &all, list.item, &start, err));
        raised += raises_start(list.item, start) ? 1 : 0;
        TRY(put_entry(list.item, NULL, start, &sources, err));
    }
    strbuf_put_char(&sources, ']');
    const struct edit edit = {"sources", sources.text};
    if (raised == 0) {
        reply->outcome = OUTCOME_OK;
    } else {
        TRY(strbuf_check(&sources, err));
        TRY(send_edited(ctx, &all, all.config.sources, &edit, 1, reply, err));
    }
    if (reply->outcome == OUTCOME_OK) {
        (void)snprintf(reply->text, sizeof(reply->text), "sources with a new opt_start_seq: %u",
                       raised);
    }
    return ST_OK;
}

const struct step_ops step_ops_advance = {.execute = execute_advance, .timeout_ns = 20 * NS_PER_S};

/* ---- RECONNECT ---- */

/* Without a position, a new leader depends on `opt_start_seq`, which an application may remove. */
static bool has_all_positions(struct json_span sources)
{
    for (struct json_list list = json_list(sources, ""); json_list_object(&list);) {
        if (json_u64(list.item, "seq") == 0) {
            return false;
        }
    }
    return true;
}

/* The sources also reconnect by themselves, so no failure here stops a run. */
static enum fs_status execute_reconnect(struct step_ctx *ctx, struct api_reply *reply, struct err *)
{
    struct relink relink;
    API_REPLY(info);
    struct err failure = {0};
    struct step_ctx *inner = enter_account(ctx, &relink);
    const char *obstacle = NULL;
    if (step_query_stream(inner, inner->step->expect, &info) != STEP_CHECK_YES) {
        obstacle = inner->text;
    } else if (!has_all_positions(step_info_of(&info).sources)) {
        obstacle = "its leader stays, because a source has no new message yet";
    } else if (step_change(inner, ctx->step->subject, NULL, reply, &failure) != ST_OK) {
        obstacle = failure.text;
    } else if (reply->outcome != OUTCOME_OK) {
        obstacle = reply->text;
    }
    step_note(ctx,
              obstacle == NULL ? "the leader of %.100s stepped down%s"
                               : "%.100s may take a minute to reconnect: %.300s",
              inner->step->expect, obstacle != NULL ? obstacle : "");
    return step_done(reply, "%s", ctx->text);
}

const struct step_ops step_ops_reconnect = {.execute = execute_reconnect,
                                            .timeout_ns = 20 * NS_PER_S};

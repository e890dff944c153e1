/*
 * keeper.c - waits for a region to return, and fences it until all of its servers show it.
 *
 * How:   every second the region's servers are asked for a word; while they come back, for their
 *        streams' configs. A fence that one of them does not show is sent again, without waiting for
 *        an answer: the next look tells. One that is away is waited for.
 * Rules: nothing is sent without a meta quorum, nor behind a run that may have taken fences back, before
 *        the meta group said which are left. What was taken back is never fenced again. Limits that
 *        somebody raised since are not set back.
 * See:   include/farshore/actions/keeper.h; docs/OPERATIONS.md "The fence watchdog"
 */
#include "farshore/actions/keeper.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "actions/steps/step.h"
#include "actions/stream/stream_end.h"
#include "farshore/actions/lock.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/json_out.h"
#include "farshore/core/listed.h"

#define GATHER_NS (300 * NS_PER_MS)
#define AGAIN_NS (200 * NS_PER_MS) /* with the gathering half a second */
#define QUIET_NS NS_PER_S
#define NEWS_NS NS_PER_MINUTE /* behind a server's return all may still change */
#define RETURN_NS (20 * NS_PER_S)
#define COUNT_NS (5 * NS_PER_MINUTE) /* for what returned streams took */
#define QUIET_LOOKS 30 /* then configs, which are long, are read once in so many looks */

/* Of one fence, the servers that tell of its stream. */
struct showing {
    uint32_t fenced, open;
    bool is_gone;      /* it was taken back, for good */
    uint64_t last_seq; /* of the stream, and when that message was written */
    int64_t last_ns;
    bool is_end_told;     /* where it ended before that */
    struct strbuf config; /* the newest that was told; empty: the run's own is */
};

struct keeping {
    const struct keeper_options *options;
    struct showing *shown; /* by fence */
    uint32_t alive;        /* servers of the region that answer */
    uint32_t looks;
    int64_t news_ns; /* when that number changed last */
    int64_t count_until_ns;
    bool is_unsure; /* fences may have been taken back, or their streams be others by now */
};

static void pause_for(const struct keeping *keeping, int64_t for_ns)
{
    const struct timespec time = {0, (long)(100 * NS_PER_MS)};
    for (int64_t until_ns = clock_mono_ns() + for_ns; clock_mono_ns() < until_ns;) {
        if (keeping->options->is_over(keeping->options->context)) {
            return;
        }
        (void)nanosleep(&time, NULL);
    }
}

/* ---- what the region's servers say ---- */

static uint32_t replicas_of(const struct plan_step *fence)
{
    uint64_t count = json_u64(json_span_text(fence->body), "num_replicas");
    return count > 1 ? (uint32_t)count : 1;
}

/*
 * A server that shows the fence has heard what came before it. One that does not may have been away
 * alone, with limits of then: its config counts only where all say the same of the subjects.
 */
static void note_config(struct showing *shown, uint32_t replicas, bool is_fenced,
                        const char *config, size_t length)
{
    if (is_fenced ? shown->fenced == 1 : shown->fenced == 0 && shown->open >= replicas) {
        strbuf_reset(&shown->config);
        strbuf_put_bytes(&shown->config, config, length);
    }
}

static void note_numbers(struct showing *shown, const struct listed_config *row)
{
    struct json_span state = json_span(row->state, row->state_length);
    int64_t last_ns = 0;
    uint64_t last_seq = json_u64(state, "last_seq");
    if (last_seq > shown->last_seq && json_get_time(state, "last_ts", &last_ns)) {
        shown->last_seq = last_seq;
        shown->last_ns = last_ns;
    }
}

static void count_stream(void *context, const struct listed_config *row)
{
    struct keeping *keeping = context;
    bool is_fenced = config_is_fenced(row->config, row->length);
    /* Made anew since, or before a promotion that this server has yet to hear of. */
    bool is_mirror = json_has(json_span(row->config, row->length), "mirror");
    for (size_t i = 0; i < keeping->options->fence_count; i++) {
        const struct plan_step *fence = &keeping->options->fences[i];
        if (listed_is_stream(row, fence->account_key, fence->account, fence->stream)) {
            keeping->shown[i].fenced += is_fenced ? 1 : 0;
            keeping->shown[i].open += is_fenced ? 0 : 1;
            note_numbers(&keeping->shown[i], row);
            keeping->is_unsure = keeping->is_unsure || is_mirror;
            if (!is_mirror) {
                note_config(&keeping->shown[i], replicas_of(fence), is_fenced, row->config,
                            row->length);
            }
        }
    }
}

static void read_answer(struct keeping *keeping, struct json_span answer)
{
    if (!json_is_text(answer, "server.cluster", keeping->options->region)) {
        return; /* servers before 2.12 take the filter for "contains" */
    }
    struct json_span data = json_get(answer, "data");
    keeping->alive++;
    listed_configs(data.text, data.length, count_stream, keeping);
}

/* Configs are worth their bytes when something may have changed. */
static bool wants_configs(const struct keeping *keeping)
{
    return keeping->alive > 0 &&
           (clock_mono_ns() - keeping->news_ns < NEWS_NS || keeping->looks % QUIET_LOOKS == 0);
}

/* Ask the region's servers over the other one's connection. Returns whether configs were read. */
static bool look(struct keeping *keeping)
{
    bool with_configs = wants_configs(keeping);
    uint32_t before = keeping->alive;
    const struct keeper_options *options = keeping->options;
    struct api_reply reply = {0};
    struct strbuf body;
    const char *end = NULL;
    strbuf_init(&body, alloc_heap());
    struct json_out out = json_out_object(&body);
    json_text(&out, "cluster", options->region);
    if (with_configs) {
        json_bool(&out, "accounts", true);
        json_bool(&out, "streams", true);
        json_bool(&out, "config", true);
        json_int(&out, "limit", 20000); /* accounts; the default is 1,024 */
    }
    json_close(&out, '}');
    const struct api_request request = {.region = options->fences[0].region,
                                        .is_system = true,
                                        .is_gathered = true,
                                        .subject = "$SYS.REQ.SERVER.PING.JSZ",
                                        .body = body.text,
                                        .wait_ns = GATHER_NS};
    keeping->alive = 0;
    keeping->looks++;
    for (size_t i = 0; i < options->fence_count; i++) {
        keeping->shown[i].fenced = keeping->shown[i].open = 0;
    }
    if (!body.has_failed && api_read(options->api, &request, &reply, NULL) == ST_OK &&
        reply.body.length > 0) {
        for (const char *at = reply.body.text; (end = strchr(at, '\n')) != NULL; at = end + 1) {
            read_answer(keeping, json_span(at, (size_t)(end - at)));
        }
    }
    strbuf_destroy(&body);
    api_reply_end(&reply);
    keeping->news_ns = keeping->alive != before ? clock_mono_ns() : keeping->news_ns;
    return with_configs;
}

/* ---- what follows ---- */

static struct api *api_of(const struct keeping *keeping, const struct plan_step *fence)
{
    return api_in_account(keeping->options->api, plan_step_key(fence));
}

static bool has_quorum(const struct keeping *keeping)
{
    const struct plan_step step = {.region = keeping->options->fences[0].region};
    struct step_ctx ctx = {.api = keeping->options->api, .step = &step};
    return step_ops_rescue.check(&ctx) == STEP_CHECK_YES;
}

/* Ask the meta group which fences it still has. False: it does not say yet. */
static bool ask_for_rest(struct keeping *keeping)
{
    for (size_t i = 0; i < keeping->options->fence_count; i++) {
        const struct plan_step *fence = &keeping->options->fences[i];
        struct step_ctx ctx = {.api = api_of(keeping, fence), .step = fence, .body = fence->body};
        enum step_check checked =
            keeping->shown[i].is_gone ? STEP_CHECK_NO : step_check_assigned(&ctx);
        if (checked == STEP_CHECK_NO_RESPONSE) {
            return false;
        }
        keeping->shown[i].is_gone = checked == STEP_CHECK_NO;
    }
    return true;
}

/* ST_OK: what is not gone may be fenced again. ST_TIMEOUT: not now. */
static enum fs_status check_lock(struct keeping *keeping, struct err *err)
{
    struct lock *lock = keeping->options->right->lock;
    enum fs_status status = lock_check(lock, err);
    if (status == ST_REFUSED) {
        keeping->is_unsure = true;
        status = lock_follow_on(lock, err);
    }
    if (status == ST_OK && keeping->is_unsure) {
        keeping->is_unsure = !ask_for_rest(keeping);
    }
    return keeping->is_unsure && status == ST_OK ? ST_TIMEOUT : status;
}

static size_t count_left(const struct keeping *keeping)
{
    size_t count = 0;
    for (size_t i = 0; i < keeping->options->fence_count; i++) {
        count += keeping->shown[i].is_gone ? 0 : 1;
    }
    return count;
}

static bool is_shown_by_all(const struct keeping *keeping)
{
    for (size_t i = 0; i < keeping->options->fence_count; i++) {
        if (!keeping->shown[i].is_gone &&
            keeping->shown[i].fenced < replicas_of(&keeping->options->fences[i])) {
            return false;
        }
    }
    return true;
}

/* With the limits that the stream has by now. */
static enum fs_status send_fence(const struct keeping *keeping, size_t index)
{
    const struct plan_step *fence = &keeping->options->fences[index];
    const struct strbuf *reported = &keeping->shown[index].config;
    struct api_reply reply = {0};
    struct api_right right = *keeping->options->right;
    struct strbuf body;
    strbuf_init(&body, alloc_heap());
    right.step = fence->id;
    bool is_fresh = reported->length > 0 && !reported->has_failed &&
                    plan_renew_subjects(reported->text, reported->length, fence->body,
                                        strlen(fence->body), &body, NULL) == ST_OK;
    const struct api_request request = {.region = fence->region,
                                        .subject = fence->subject,
                                        .body = is_fresh ? body.text : fence->body,
                                        .is_unanswered = true};
    enum fs_status status = api_change(api_of(keeping, fence), &right, &request, &reply, NULL);
    api_reply_end(&reply);
    strbuf_destroy(&body);
    return status;
}

/*
 * Send what a server does not show; behind a return also what is not told yet: a fence that comes
 * right behind the snapshot of a server's start is there before its stream takes writes. Returns
 * whether it was anything; a refusal shows at the next look.
 */
static bool fence_again(const struct keeping *keeping)
{
    const struct keeper_options *options = keeping->options;
    bool is_any = false;
    bool is_fresh = clock_mono_ns() - keeping->news_ns < RETURN_NS;
    for (size_t i = 0; i < options->fence_count; i++) {
        const struct plan_step *fence = &options->fences[i];
        bool is_reported = keeping->shown[i].fenced >= replicas_of(fence);
        if (keeping->shown[i].is_gone ||
            (keeping->shown[i].open == 0 && (is_reported || !is_fresh))) {
            continue;
        }
        if (!is_any && !has_quorum(keeping)) {
            return true;
        }
        is_any = true;
        if (send_fence(keeping, i) != ST_OK) {
            break;
        }
    }
    return is_any;
}

/* ---- what it took ---- */

static int64_t away_of(const struct keeping *keeping, const struct plan_step *fence)
{
    int64_t away_ns = keeping->options->away_ns;
    for (size_t i = 0; i < fence->value_count; i++) {
        const struct plan_value *value = &fence->values[i];
        if (strcmp(value->name, PLAN_AWAY) == 0) {
            (void)number_parse_i64(value->json, strlen(value->json), &away_ns);
        }
    }
    return away_ns;
}

static bool is_count_over(void *context)
{
    const struct keeping *keeping = context;
    return clock_mono_ns() >= keeping->count_until_ns ||
           keeping->options->is_over(keeping->options->context);
}

/* Ask of the streams that are not told yet. Returns how many are left. */
static size_t find_ends(struct keeping *keeping)
{
    const struct keeper_options *options = keeping->options;
    size_t left = 0;
    for (size_t i = 0; i < options->fence_count; i++) {
        const struct plan_step *fence = &options->fences[i];
        struct showing *shown = &keeping->shown[i];
        const struct stream_end_query ask = {.region = fence->region,
                                             .account = fence->account,
                                             .account_key = fence->account_key,
                                             .stream = fence->stream,
                                             .last_seq = shown->last_seq,
                                             .away_ns = away_of(keeping, fence),
                                             .is_over = is_count_over,
                                             .context = keeping};
        struct evt_stream_end end;
        if (shown->is_gone || shown->is_end_told || ask.away_ns == 0 ||
            shown->last_ns < ask.away_ns) {
            continue;
        }
        shown->is_end_told = stream_end_find(api_of(keeping, fence), &ask, &end, NULL) == ST_OK;
        if (shown->is_end_told) {
            options->found_end(options->context, &end);
        } else {
            left++;
        }
    }
    return left;
}

/* Of streams that were written to since. A leader may be elected just now, or have its log to read. */
static void tell_ends(struct keeping *keeping, char *text)
{
    keeping->count_until_ns = clock_mono_ns() + COUNT_NS;
    size_t left = find_ends(keeping);
    while (left > 0 && !is_count_over(keeping)) {
        pause_for(keeping, QUIET_NS);
        left = find_ends(keeping);
    }
    if (left > 0) {
        size_t length = strlen(text);
        (void)snprintf(text + length, ERR_TEXT_BYTES - length,
                       "; the number of split-brain writes is unknown for %zu stream%s", left,
                       left == 1 ? "" : "s");
    }
}

/* One look, and what follows from it. Returns whether it is over. */
static bool work_once(struct keeping *keeping, enum keeper_end *end, char *text)
{
    struct err err = {0};
    bool has_read = look(keeping);
    enum fs_status status = check_lock(keeping, &err);
    if (status == ST_NOT_FOUND) {
        text_copy(text, ERR_TEXT_BYTES, err.text);
        return true;
    }
    if (count_left(keeping) == 0) {
        *end = KEEPER_TAKEN;
        text_copy(text, ERR_TEXT_BYTES, "no fence is left to watch");
        return true;
    }
    if (status == ST_OK && has_read && is_shown_by_all(keeping)) {
        *end = KEEPER_DONE;
        (void)snprintf(text, ERR_TEXT_BYTES, "every server of %.64s has applied the fence",
                       keeping->options->region);
        tell_ends(keeping, text);
        return true;
    }
    if (has_read || !wants_configs(keeping)) { /* else it has just returned */
        bool is_sent = status == ST_OK && has_read && fence_again(keeping);
        const char *trouble = journal_error(keeping->options->right->journal);
        if (trouble != NULL) { /* for good: nothing can be sent any more */
            text_copy(text, ERR_TEXT_BYTES, trouble);
            return true;
        }
        pause_for(keeping, is_sent ? AGAIN_NS : QUIET_NS);
    }
    return false;
}

enum keeper_end keeper_work(const struct keeper_options *options, char *text)
{
    struct keeping keeping = {.options = options,
                              .is_unsure = options->is_unsure,
                              .shown = calloc(options->fence_count + 1, sizeof(*keeping.shown))};
    enum keeper_end end = KEEPER_ENDED;
    text_copy(text, ERR_TEXT_BYTES,
              keeping.shown != NULL ? "the fence watchdog was stopped" : "out of memory");
    for (size_t i = 0; keeping.shown != NULL && i < options->fence_count; i++) {
        strbuf_init(&keeping.shown[i].config, alloc_heap());
    }
    while (keeping.shown != NULL && !options->is_over(options->context) &&
           !work_once(&keeping, &end, text)) {
    }
    for (size_t i = 0; keeping.shown != NULL && i < options->fence_count; i++) {
        strbuf_destroy(&keeping.shown[i].config);
    }
    free(keeping.shown);
    return end;
}

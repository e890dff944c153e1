/*
 * keeper.c - wait for a region to return, and resend fences until all of its servers show them.
 *
 * How:   poll the region's servers with JSZ every second, including stream configs while they
 *        return. A fence that a server lacks is resent without waiting for a reply; the next poll
 *        shows the result. The watchdog keeps waiting for servers that are down.
 * Rules: a fence carries the config of servers that have caught up with the meta group, or waits.
 * See:   include/farshore/actions/keeper.h; docs/reference/fences.md "The fence watchdog"
 */
#include "farshore/actions/keeper.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "actions/steps/step.h"
#include "actions/streams/stream_end.h"
#include "farshore/actions/lock.h"
#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/jsz.h"
#include "farshore/core/formats/lifted_limits.h"
#include "farshore/core/formats/listed.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/model/strategy.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/json_lines.h"
#include "farshore/core/util/small_json.h"

#define GATHER_NS (300 * NS_PER_MS)
#define RESEND_NS (200 * NS_PER_MS) /* plus GATHER_NS: resend every half second */
#define QUIET_NS NS_PER_S
#define ALONE_NS                                                                                   \
    (5 * NS_PER_S) /* without another server's return, after which a minority gets its fences */
#define UNSETTLED_NS NS_PER_MINUTE   /* every poll reads configs for this long after a change */
#define COUNT_NS (5 * NS_PER_MINUTE) /* time limit for finding the split-brain writes */
#define QUIET_POLLS 30               /* otherwise only every Nth poll reads the large configs */
#define UNLISTED_POLLS 10            /* divides QUIET_POLLS */

/* What the region's servers report about one fenced stream. */
struct fence_status {
    uint32_t fenced, open;
    uint32_t current, current_open; /* the replicas on servers that have caught up */
    bool is_gone;                   /* the fence was undone, permanently */
    uint64_t last_seq;              /* the stream's last message; last_ns is its timestamp */
    int64_t last_ns;
    bool is_end_reported; /* found_end() was called for it */
    struct strbuf config; /* of those replicas, with the highest of their limits */
};

struct keeper {
    const struct keeper_options *options;
    struct fence_status *shown; /* one for each fence */
    uint32_t alive;             /* servers of the region that answer */
    struct api_reply leader;    /* the meta leader's JSZ, from before the last poll */
    bool is_server_current;     /* the server whose reply is being read */
    uint32_t polls;
    int64_t changed_ns; /* when `alive` last changed */
    int64_t count_until_ns;
    bool is_unsure; /* fences may have been undone, or their streams replaced */
};

static void pause_for(const struct keeper *keeper, int64_t for_ns)
{
    struct wait wait = wait_begin_for(WAIT_STOPPABLE, for_ns);
    while (!keeper->options->is_over(keeper->options->context) && wait_pause(&wait)) {
    }
}

/* ---- polling the region's servers ---- */

static uint32_t replicas_of(const struct plan_step *fence)
{
    uint64_t count = stream_config_of_text(fence->body).num_replicas;
    return count > 1 ? (uint32_t)count : 1;
}

/* Append `config` with each limit raised to the one in `other`. 0 and -1 mean no limit. */
static void put_raised(struct json_span config, struct json_span other, struct strbuf *out)
{
    static const char *const limits[] = {"max_age", "max_msgs", "max_bytes", "max_msg_size",
                                         "max_msgs_per_subject"};
    char numbers[ARRAY_COUNT(limits)][NUMBER_TEXT_BYTES];
    struct edit edits[ARRAY_COUNT(limits)];
    size_t count = 0;
    for (size_t i = 0; i < ARRAY_COUNT(limits); i++) {
        int64_t own = 0, most = 0;
        if (json_get_i64(config, limits[i], &own) && json_get_i64(other, limits[i], &most) &&
            own > 0 && (most <= 0 || most > own)) {
            number_print_i64(numbers[count], most);
            edits[count] = (struct edit){limits[i], numbers[count]};
            count++;
        }
    }
    (void)edit_object(config.text, config.length, edits, count, out, NULL);
}

/* A server that missed the fence may have missed other updates too, so its config counts only if no
 * server shows the fence. No limit is then lower than a replica or the fence itself has it. */
static void note_config(struct fence_status *shown, const struct plan_step *fence, bool is_fenced,
                        struct json_span config)
{
    bool has_fenced = shown->current > shown->current_open;
    bool is_first = is_fenced ? !has_fenced : shown->current == 0;
    struct json_span other = !is_first   ? json_span_buf(&shown->config)
                             : is_fenced ? config
                                         : json_span_text(fence->body);
    if (is_fenced || !has_fenced) {
        struct strbuf merged;
        strbuf_init(&merged, alloc_heap());
        put_raised(config, other, &merged);
        strbuf_destroy(&shown->config);
        shown->config = merged;
    }
    shown->current++;
    shown->current_open += is_fenced ? 0 : 1;
}

static void note_numbers(struct fence_status *shown, const struct listed_config *row)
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
    struct keeper *keeper = context;
    enum stream_role role =
        stream_role_of(&strategy_names_not_kept, json_span(row->config, row->length));
    bool is_fenced = role == STREAM_IS_FENCED;
    /* A mirror was recreated since the fence, or this server missed its promotion. */
    bool is_mirror = role == STREAM_IS_MIRROR;
    for (size_t i = 0; i < keeper->options->fence_count; i++) {
        const struct plan_step *fence = &keeper->options->fences[i];
        if (listed_is_stream(row, fence->account_key, fence->account, fence->stream)) {
            keeper->shown[i].fenced += is_fenced ? 1 : 0;
            keeper->shown[i].open += is_fenced ? 0 : 1;
            note_numbers(&keeper->shown[i], row);
            keeper->is_unsure = keeper->is_unsure || is_mirror;
            if (!is_mirror && keeper->is_server_current) {
                note_config(&keeper->shown[i], fence, is_fenced,
                            json_span(row->config, row->length));
            }
        }
    }
}

/* A server that has just started runs its streams with the configs that they had when it stopped. */
static bool has_caught_up(const struct keeper *keeper, struct json_span answer)
{
    struct json_span leader = json_span_buf(&keeper->leader.body);
    char name[JSZ_NAME_BYTES] = "";
    (void)json_get_text(answer, "server.name", name, sizeof(name));
    for (struct json_list peers = json_list(leader, "data.meta_cluster.replicas");
         json_list_object(&peers);) {
        if (json_is_text(peers.item, "name", name)) {
            return json_is_true(peers.item, "current") && json_u64(peers.item, "lag") == 0;
        }
    }
    return json_is_text(leader, "server.name", name);
}

static void read_answer(struct keeper *keeper, struct json_span answer)
{
    if (!json_is_text(answer, "server.cluster", keeper->options->region)) {
        return; /* servers before 2.12 match the cluster filter as a substring */
    }
    struct json_span data = json_get(answer, "data");
    keeper->alive++;
    keeper->is_server_current = has_caught_up(keeper, answer);
    listed_configs(data.text, data.length, count_stream, keeper);
}

/* Configs are large: read them soon after a change, and otherwise only now and then. */
static bool wants_configs(const struct keeper *keeper)
{
    return keeper->alive > 0 && (clock_mono_ns() - keeper->changed_ns < UNSETTLED_NS ||
                                 keeper->polls % QUIET_POLLS == 0);
}

/* Poll the fenced region via the other region's connection. True if configs were requested. */
static bool poll_servers(struct keeper *keeper)
{
    bool with_configs = wants_configs(keeper);
    uint32_t before = keeper->alive;
    const struct keeper_options *options = keeper->options;
    API_REPLY(reply);
    /* The limit is of accounts, and 1,024 by default. */
    const char *body = JSON_BODY(JSON_TEXT("cluster", options->region),
                                 JSON_IF(with_configs, JSON_BOOL("accounts", true)),
                                 JSON_IF(with_configs, JSON_BOOL("streams", true)),
                                 JSON_IF(with_configs, JSON_BOOL("config", true)),
                                 JSON_IF(with_configs, JSON_INT("limit", 20000)));
    const struct api_request request = {.region = options->fences[0].region,
                                        .is_system = true,
                                        .is_gathered = true,
                                        .subject = SYS_PING_JSZ,
                                        .body = body,
                                        .wait_ns = GATHER_NS};
    keeper->alive = 0;
    keeper->polls++;
    for (size_t i = 0; i < options->fence_count; i++) {
        keeper->shown[i].fenced = keeper->shown[i].open = 0;
        keeper->shown[i].current = keeper->shown[i].current_open = 0;
    }
    if (api_read(options->api, &request, &reply, NULL) == ST_OK) {
        for (struct json_lines line = json_lines(json_span_buf(&reply.body));
             json_lines_next(&line);) {
            read_answer(keeper, line.item);
        }
    }
    api_reply_end(&keeper->leader); /* a server may restart before the next poll */
    keeper->changed_ns = keeper->alive != before ? clock_mono_ns() : keeper->changed_ns;
    return with_configs;
}

/* ---- resending fences ---- */

static struct api *api_of(const struct keeper *keeper, const struct plan_step *fence)
{
    return api_in_account(keeper->options->api, plan_step_key(fence));
}

static bool has_quorum(const struct keeper *keeper)
{
    const struct plan_step step = {.region = keeper->options->fences[0].region};
    struct step_ctx ctx = {.api = keeper->options->api, .step = &step};
    return step_ops_rescue.check(&ctx) == STEP_CHECK_YES;
}

/* The next poll trusts the servers that are current now: by then they have applied their log. */
static void query_meta_leader(struct keeper *keeper)
{
    const struct api_request request = {.region = keeper->options->fences[0].region,
                                        .is_system = true,
                                        .subject = SYS_PING_JSZ,
                                        .body = "{\"leader_only\":true}",
                                        .wait_ns = QUIET_NS};
    (void)api_read(keeper->options->api, &request, &keeper->leader, NULL);
}

/* Does the meta group still have this fence? A stream that was deleted or unfenced does not. */
static enum step_check query_fence(struct keeper *keeper, size_t index)
{
    const struct plan_step *fence = &keeper->options->fences[index];
    struct step_ctx ctx = {.api = api_of(keeper, fence), .step = fence, .body = fence->body};
    enum step_check checked =
        keeper->shown[index].is_gone ? STEP_CHECK_NO : step_check_assigned(&ctx);
    keeper->shown[index].is_gone = checked == STEP_CHECK_NO;
    return checked;
}

/*
 * Query the meta group for the fences that remain. False if that is not finished.
 *
 * Each query makes the meta leader search all streams. While the region is away, it only matters
 * whether any fence remains, and a run that keeps names deletes the last origin last.
 */
static bool query_remaining_fences(struct keeper *keeper)
{
    for (size_t i = keeper->options->fence_count; i-- > 0;) {
        enum step_check checked = query_fence(keeper, i);
        if (checked == STEP_CHECK_NO_RESPONSE ||
            (checked == STEP_CHECK_YES && keeper->alive == 0)) {
            return false;
        }
    }
    return true;
}

/* A stream that no server of the returning region lists may have been deleted without a run. */
static void query_unlisted_fences(struct keeper *keeper)
{
    for (size_t i = 0; i < keeper->options->fence_count; i++) {
        if (keeper->shown[i].fenced + keeper->shown[i].open == 0 &&
            query_fence(keeper, i) == STEP_CHECK_NO_RESPONSE) {
            return;
        }
    }
}

/* ST_OK: the remaining fences may be resent. ST_TIMEOUT: not yet. */
static enum fs_status check_lock(struct keeper *keeper, struct err *err)
{
    struct lock *lock = keeper->options->right->lock;
    enum fs_status status = lock_check(lock, err);
    if (status == ST_REFUSED) {
        keeper->is_unsure = true;
        status = lock_follow_on(lock, err);
    }
    TRY(status);
    if (keeper->is_unsure) {
        keeper->is_unsure = !query_remaining_fences(keeper);
    }
    return keeper->is_unsure ? ST_TIMEOUT : ST_OK;
}

static size_t count_left(const struct keeper *keeper)
{
    size_t count = 0;
    for (size_t i = 0; i < keeper->options->fence_count; i++) {
        count += keeper->shown[i].is_gone ? 0 : 1;
    }
    return count;
}

static bool is_shown_by_all(const struct keeper *keeper)
{
    for (size_t i = 0; i < keeper->options->fence_count; i++) {
        if (!keeper->shown[i].is_gone &&
            keeper->shown[i].fenced < replicas_of(&keeper->options->fences[i])) {
            return false;
        }
    }
    return true;
}

static bool is_config_known(const struct keeper *keeper, size_t index)
{
    return keeper->shown[index].current > replicas_of(&keeper->options->fences[index]) / 2;
}

/* Resend a fence with the stream's present config. A minority of the replicas may have missed a higher
 * limit, so theirs are lifted. False if no more should be sent now. */
static bool send_fence(struct keeper *keeper, size_t index)
{
    const struct plan_step *fence = &keeper->options->fences[index];
    struct fence_status *shown = &keeper->shown[index];
    API_REPLY(reply);
    struct api_right right = *keeper->options->right;
    enum fs_status status = ST_OK;
    unsigned kept = is_config_known(keeper, index) ? ~0U : LIFTED_BIT(LIFTED_INTEREST);
    TEXT_BUF(config);
    TEXT_BUF(body);
    right.step = fence->id;
    if (lifted_put(json_span_buf(&shown->config), clock_wall_ns(), kept, &config, NULL) == ST_OK &&
        plan_renew_subjects(config.text, config.length, fence->body, strlen(fence->body), &body,
                            NULL) == ST_OK) {
        const struct api_request request = {.region = fence->region,
                                            .subject = fence->subject,
                                            .body = body.text,
                                            .expects_silence = true,
                                            .is_unanswered = true};
        status = api_change(api_of(keeper, fence), &right, &request, &reply, NULL);
    }
    shown->is_gone = reply.is_namesake;
    return status == ST_OK || shown->is_gone;
}

/*
 * Resend each fence that a server still lacks after it has caught up. A minority of the replicas accepts
 * no writes, so it can wait a moment for the others' configs; but a return without gates starts each
 * server alone. Returns true if any server lacks a fence. A refusal shows at the next poll.
 */
static bool fence_again(struct keeper *keeper)
{
    const struct keeper_options *options = keeper->options;
    bool is_any_open = false, is_first = true, may_send = true;
    for (size_t i = 0; i < options->fence_count; i++) {
        const struct fence_status *shown = &keeper->shown[i];
        is_any_open = is_any_open || (!shown->is_gone && shown->open > 0);
        if (!may_send || shown->is_gone || shown->current_open == 0 ||
            (!is_config_known(keeper, i) && clock_mono_ns() - keeper->changed_ns < ALONE_NS)) {
            continue;
        }
        /* A fence is resent only with a quorum, and while the meta group still has it, so an undone
         * one is never reapplied. api_change() refuses a later stream of the name. If the watchdog
         * dies, a server that lacks the fence can accept writes until another watchdog is
         * started. */
        may_send = !is_first || has_quorum(keeper);
        is_first = false;
        enum step_check checked = may_send ? query_fence(keeper, i) : STEP_CHECK_NO_RESPONSE;
        may_send = checked == STEP_CHECK_YES ? send_fence(keeper, i) : checked == STEP_CHECK_NO;
    }
    if (is_any_open) {
        query_meta_leader(keeper);
    }
    return is_any_open;
}

/* ---- split-brain writes ---- */

static int64_t away_of(const struct keeper *keeper, const struct plan_step *fence)
{
    int64_t away_ns = keeper->options->away_ns;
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
    const struct keeper *keeper = context;
    return clock_mono_ns() >= keeper->count_until_ns ||
           keeper->options->is_over(keeper->options->context);
}

/* Report each written stream's last sequence before the outage. Returns how many failed. */
static size_t find_ends(struct keeper *keeper)
{
    const struct keeper_options *options = keeper->options;
    size_t left = 0;
    for (size_t i = 0; i < options->fence_count; i++) {
        const struct plan_step *fence = &options->fences[i];
        struct fence_status *shown = &keeper->shown[i];
        const struct stream_end_query query = {.region = fence->region,
                                               .account = fence->account,
                                               .account_key = fence->account_key,
                                               .stream = fence->stream,
                                               .last_seq = shown->last_seq,
                                               .away_ns = away_of(keeper, fence),
                                               .is_over = is_count_over,
                                               .context = keeper};
        struct evt_stream_end end;
        if (shown->is_gone || shown->is_end_reported || query.away_ns == 0 ||
            shown->last_ns < query.away_ns) {
            continue;
        }
        shown->is_end_reported =
            stream_end_find(api_of(keeper, fence), &query, &end, NULL) == ST_OK;
        if (shown->is_end_reported) {
            options->found_end(options->context, &end);
        } else {
            left++;
        }
    }
    return left;
}

/* Retries, because a stream's leader may still be being elected, or be replaying its log. */
static void report_ends(struct keeper *keeper, char *text)
{
    keeper->count_until_ns = clock_mono_ns() + COUNT_NS;
    size_t left = find_ends(keeper);
    while (left > 0 && !is_count_over(keeper)) {
        pause_for(keeper, QUIET_NS);
        left = find_ends(keeper);
    }
    if (left > 0) {
        size_t length = strlen(text);
        (void)snprintf(text + length, ERR_TEXT_BYTES - length,
                       "; the number of split-brain writes is unknown for %zu stream%s", left,
                       left == 1 ? "" : "s");
    }
}

/* Poll once and act on the result. Returns true when the watchdog is finished. */
static bool work_once(struct keeper *keeper, enum keeper_end *end, char *text)
{
    struct err err = {0};
    bool has_read = poll_servers(keeper);
    enum fs_status status = check_lock(keeper, &err);
    if (status == ST_NOT_FOUND) {
        text_copy(text, ERR_TEXT_BYTES, err.text);
        return true;
    }
    if (status == ST_OK && has_read && keeper->polls % UNLISTED_POLLS == 0) {
        query_unlisted_fences(keeper);
    }
    if (count_left(keeper) == 0) {
        *end = KEEPER_TAKEN;
        text_copy(text, ERR_TEXT_BYTES, "no fence is left to watch");
        return true;
    }
    if (status == ST_OK && has_read && is_shown_by_all(keeper)) {
        *end = KEEPER_DONE;
        (void)snprintf(text, ERR_TEXT_BYTES, "every server of %.64s has applied the fence",
                       keeper->options->region);
        report_ends(keeper, text);
        return true;
    }
    if (has_read || !wants_configs(keeper)) { /* else a server just returned: poll again at once */
        bool is_due = status == ST_OK && has_read && fence_again(keeper);
        const char *error = journal_error(keeper->options->right->journal);
        if (error != NULL) { /* permanent: nothing can be sent without a journal */
            text_copy(text, ERR_TEXT_BYTES, error);
            return true;
        }
        pause_for(keeper, is_due ? RESEND_NS : QUIET_NS);
    }
    return false;
}

enum keeper_end keeper_work(const struct keeper_options *options, char *text)
{
    struct keeper keeper = {.options = options,
                            .is_unsure = options->is_unsure,
                            .shown = calloc(options->fence_count + 1, sizeof(*keeper.shown))};
    enum keeper_end end = KEEPER_ENDED;
    text_copy(text, ERR_TEXT_BYTES,
              keeper.shown != NULL ? "the fence watchdog was stopped" : "out of memory");
    for (size_t i = 0; keeper.shown != NULL && i < options->fence_count; i++) {
        strbuf_init(&keeper.shown[i].config, alloc_heap());
    }
    while (keeper.shown != NULL && !options->is_over(options->context) &&
           !work_once(&keeper, &end, text)) {
    }
    for (size_t i = 0; keeper.shown != NULL && i < options->fence_count; i++) {
        strbuf_destroy(&keeper.shown[i].config);
    }
    free(keeper.shown);
    api_reply_end(&keeper.leader);
    return end;
}

/*
 * copy_proof.c - prove that what an origin lacks was removed, and not lost.
 *
 * Why:   an origin that lost its disks or was rolled back looks like a purged one once it has
 *        written on, and a leader with a damaged store looks like one that deleted messages.
 * See:   repair_impl.h; tests/integration/keep_names/repair.py
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/core/json_out.h"
#include "farshore/core/jsz.h"
#include "repair_impl.h"

#define AGREE_NS (3 * NS_PER_S) /* for a follower to apply what its leader has */
#define AGAIN_NS (300 * NS_PER_MS)
#define SAMPLES 8
#define OTHER_HISTORY                                                                              \
    "its origin has other messages under the same sequences, so it was rolled back or lost its "   \
    "disks"

static enum fs_status query_time(const struct copy_pair *pair, struct copy_stream stream,
                                 uint64_t seq, int64_t *at_ns, struct err *err)
{
    struct api_reply reply = {0};
    char body[48];
    (void)snprintf(body, sizeof(body), "{\"seq\":%" PRIu64 "}", seq);
    enum fs_status status = copy_query(pair, "MSG.GET", stream, body, &reply, err);
    if (status == ST_OK && !json_get_time(json_span_buf(&reply.body), "message.time", at_ns)) {
        status = err_set(err, ST_TIMEOUT, "%.255s returned a message without a time", stream.name);
    }
    api_reply_end(&reply);
    return status;
}

/* The sequence at this position of the set. */
static uint64_t seq_at(const struct seq_set *set, uint64_t position)
{
    const struct seq_range *range = set->ranges;
    for (; position > range->last - range->first; range++) {
        position -= range->last - range->first + 1;
    }
    return range->first + position;
}

enum fs_status copy_prove_history(const struct copy_scan *scan, const struct seq_set *shared,
                                  struct err *err)
{
    const struct copy_pair *pair = &scan->pair;
    uint64_t samples = shared->total < SAMPLES ? shared->total : SAMPLES;
    bool is_proven = false;
    for (uint64_t i = 0; i < samples; i++) {
        uint64_t seq =
            seq_at(shared, i + 1 == samples ? shared->total - 1 : shared->total / samples * i);
        int64_t origin_ns = 0, mirror_ns = 0;
        enum fs_status status = query_time(pair, pair->origin, seq, &origin_ns, err);
        status = status == ST_OK ? query_time(pair, pair->mirror, seq, &mirror_ns, err) : status;
        if (status != ST_OK && status != ST_END) { /* a limit may have dropped it by now */
            return status;
        }
        if (status == ST_OK && origin_ns != mirror_ns) {
            return err_set(err, ST_REFUSED, OTHER_HISTORY);
        }
        is_proven = is_proven || status == ST_OK;
    }
    /* An emptied stream still has the time of its last message. */
    bool is_other_end = scan->origin.last_seq == scan->mirror.last_seq &&
                        scan->origin.last_ns > 0 && scan->origin.last_ns != scan->mirror.last_ns;
    return !is_proven && is_other_end ? err_set(err, ST_REFUSED, OTHER_HISTORY) : ST_OK;
}

struct follower {
    const char *stream;
    bool is_found;
    struct copy_state state;
};

static bool wants_account(void *context, const struct jsz_account *account)
{
    (void)context;
    (void)account;
    return true; /* the request names one account */
}

static void take_stream(void *context, const struct jsz_account *account, struct json_reader *in)
{
    struct follower *follower = context;
    struct json_span detail = json_read_span(in);
    (void)account;
    if (json_is_text(detail, "name", follower->stream)) {
        follower->is_found = copy_state_read(detail, &follower->state);
    }
}

static struct follower query_follower(const struct copy_scan *scan, const char *server)
{
    const struct copy_pair *pair = &scan->pair;
    struct json_span domain = json_get(json_span_buf(&scan->origin_info.body), "domain");
    struct follower follower = {.stream = pair->origin.name};
    const struct jsz_visitor visitor = {
        .context = &follower, .on_account = wants_account, .on_stream = take_stream};
    struct jsz_summary summary;
    struct api_reply reply = {0};
    struct strbuf body;
    strbuf_init(&body, alloc_heap());
    struct json_out out = json_out_object(&body);
    json_text(&out, "account", pair->account_key);
    json_bool(&out, "streams", true);
    json_bool(&out, "exact_match", true);
    json_text(&out, "server_name", server);
    if (api_strategy(pair->api)->scope(pair->origin.region) != NULL &&
        domain.length > 0) { /* a link may carry the system account */
        json_raw_span(&out, "domain", domain);
    }
    json_close(&out, '}');
    const struct api_request request = {.region = pair->origin.region,
                                        .is_system = true,
                                        .is_shared = true,
                                        .subject = "$SYS.REQ.SERVER.PING.JSZ",
                                        .body = body.text,
                                        .wait_ns = AGREE_NS};
    if (!body.has_failed && api_read(pair->api, &request, &reply, NULL) == ST_OK &&
        json_is_text(json_span_buf(&reply.body), "server.name", server)) {
        (void)jsz_decode(json_get(json_span_buf(&reply.body), "data"), &visitor, &summary);
    }
    api_reply_end(&reply);
    strbuf_destroy(&body);
    return follower;
}

static bool agrees(const struct copy_scan *scan, const struct copy_state *follower)
{
    const struct copy_state *leader = &scan->origin;
    return follower->last_seq >= leader->last_seq &&
           (follower->msgs == 0 || follower->first_seq >= leader->first_seq) &&
           copy_count_excess(copy_config_of(&scan->origin_info), leader, follower, true) == 0;
}

enum fs_status copy_prove_replicas(const struct copy_scan *scan, struct err *err)
{
    struct json_list peers = json_list(json_span_buf(&scan->origin_info.body), "cluster.replicas");
    while (json_list_object(&peers)) {
        char server[JSZ_NAME_BYTES] = "";
        (void)json_get_text(peers.item, "name", server, sizeof(server));
        int64_t until_ns = clock_mono_ns() + AGREE_NS;
        struct follower follower = query_follower(scan, server);
        while (!(follower.is_found && agrees(scan, &follower.state))) {
            if (clock_mono_ns() >= until_ns) {
                return follower.is_found
                           ? err_set(err, ST_REFUSED,
                                     "its origin's replica on %s disagrees with the leader", server)
                           : err_set(err, ST_TIMEOUT,
                                     "%s did not report its replica of the origin to the "
                                     "operator.sys login",
                                     server);
            }
            clock_sleep_ns(AGAIN_NS);
            follower = query_follower(scan, server);
        }
    }
    return ST_OK;
}

/*
 * account_names.c - list each account's streams, and report why a list is incomplete.
 *
 * The meta leader responds to STREAM.NAMES from its assignments, so it also lists dead streams at
 * once.
 */
#include <stdio.h>
#include <string.h>

#include "account_impl.h"
#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/small_json.h"

#define LOGINS_NS (5 * NS_PER_S) /* how long to wait for a missing login at start */

static void request_page(struct account_link *link, int account, int64_t offset)
{
    (void)account_send(link, JS_STREAM_NAMES, JSON_BODY(JSON_INT("offset", offset)),
                       (struct account_tag){.kind = REQUEST_NAMES, .account = account});
}

void account_list(struct account_feed *feed, int account)
{
    struct account_state *state = &feed->accounts[account];
    if (state->lister == NULL || state->is_list_open || state->lister->account != account ||
        !account_link_works(feed, state->lister)) {
        state->lister = account_next_link(feed, account, state->lister);
    }
    state->is_list_open = state->lister != NULL;
    if (state->lister != NULL) {
        request_page(state->lister, account, 0);
    }
}

void account_take_names(struct account_feed *feed, const struct account_reply *reply)
{
    struct account_state *state = &feed->accounts[reply->tag.account];
    struct api_envelope page;
    char name[JSZ_NAME_BYTES];
    bool is_read = decode_api_envelope(json_span(reply->bytes, reply->length), &page);
    if (is_read && page.code == JS_ERR_NO_META_LEADER) {
        account_report_api(feed, false, true);
        return;
    }
    if (!is_read || page.has_error || !page.has_names) {
        text_copy(state->error, sizeof(state->error),
                  page.has_error       ? page.error
                  : reply->length == 0 ? "no responders: is JetStream enabled?"
                                       : "the response is not a list of streams");
        return;
    }
    state->error[0] = '\0';
    state->is_list_open = false;
    for (struct json_list names = json_list(page.names, "");
         decode_next_stream_name(&names, name);) {
        account_add_stream(feed, reply->tag.account, name);
    }
    int64_t next = decode_next_page(&page);
    /* Further pages once a poll: a long list is expensive for the meta leader. */
    if (next > 0 && (!state->is_listed || page.offset > 0 ||
                     clock_mono_ns() - feed->poll.begun_ns < feed->interval_ns)) {
        request_page(reply->link, reply->tag.account, next);
    }
    state->is_listed = state->is_listed || next == 0;
    if (page.offset == 0) {
        account_report_api(feed, true, false);
    }
}

/* A login whose account has been named in no region; NULL none. */
static const struct account_link *find_unknown_login(const struct account_feed *feed)
{
    for (size_t i = 0; i < feed->link_count; i++) {
        bool is_known = false;
        for (size_t k = 0; k < feed->link_count && !is_known; k++) {
            is_known = feed->links[k].position == feed->links[i].position &&
                       feed->links[k].response_ns != 0;
        }
        if (!is_known) {
            return &feed->links[i];
        }
    }
    return NULL;
}

bool account_is_listed(const struct account_feed *feed)
{
    int listed = 0;
    for (int i = 0; i < feed->account_count; i++) {
        listed += feed->accounts[i].is_listed ? 1 : 0;
    }
    bool is_whole = listed == feed->account_count && find_unknown_login(feed) == NULL;
    return listed > 0 && (is_whole || clock_mono_ns() - feed->opened_ns >= LOGINS_NS);
}

/* ---- problems ---- */

static bool find_link_problem(const struct account_feed *feed, char out[ACCOUNT_PROBLEM_BYTES])
{
    const struct account_link *first = NULL;
    for (size_t i = 0; i < feed->link_count; i++) {
        const struct account_link *link = &feed->links[i];
        const char *region = feed->regions[link->region].name;
        if (link->denied[0] != '\0') {
            return snprintf(out, ACCOUNT_PROBLEM_BYTES, "login %zu may not publish to %.200s",
                            link->position + 1, link->denied) > 0;
        }
        if (link->account == NO_INDEX) {
            continue;
        }
        first = first != NULL ? first : link;
        if (strcmp(first->server.domain, link->server.domain) != 0 ||
            (link->server.cluster[0] == '\0' && strcmp(first->server.id, link->server.id) != 0)) {
            return snprintf(out, ACCOUNT_PROBLEM_BYTES,
                            "%.64s and %.64s do not share one JetStream: watching both needs the "
                            "system account",
                            feed->regions[first->region].name, region) > 0;
        }
    }
    const struct account_link *unknown = find_unknown_login(feed);
    bool is_late = clock_mono_ns() - feed->opened_ns >= 2 * feed->interval_ns;
    return first != NULL && unknown != NULL && is_late &&
           snprintf(out, ACCOUNT_PROBLEM_BYTES,
                    "login %zu works in no region, so its streams are unknown%s%.200s",
                    unknown->position + 1, unknown->status.reason[0] != '\0' ? ": " : "",
                    unknown->status.reason) > 0;
}

static bool find_stream_problem(const struct account_feed *feed, char out[ACCOUNT_PROBLEM_BYTES])
{
    const char *name = NULL;
    size_t count = 0;
    for (int i = 0; i < feed->account_count; i++) {
        const struct account_state *state = &feed->accounts[i];
        if (state->error[0] != '\0') {
            return snprintf(out, ACCOUNT_PROBLEM_BYTES,
                            "cannot list the streams of account %.64s: %.250s", state->id.name,
                            state->error) > 0;
        }
    }
    for (size_t i = 0; i < feed->stream_count; i++) {
        const struct account_stream *stream = &feed->streams[i];
        if (stream->region == NO_INDEX && stream->is_missed) {
            name = count++ == 0 ? stream->name : name;
        }
    }
    if (name != NULL) {
        return snprintf(out, ACCOUNT_PROBLEM_BYTES, "%zu stream%s never responded: %s%s", count,
                        count == 1 ? " has" : "s have", name, count == 1 ? "" : " and others") > 0;
    }
    return feed->has_skipped_streams &&
           snprintf(out, ACCOUNT_PROBLEM_BYTES,
                    "some streams are not polled: there are over %d, or a name has invisible "
                    "characters",
                    ACCOUNT_STREAMS_MOST) > 0;
}

void account_report_api(const struct account_feed *feed, bool has_leader, bool is_leaderless)
{
    char problem[ACCOUNT_PROBLEM_BYTES];
    bool has_problem = find_link_problem(feed, problem) || find_stream_problem(feed, problem);
    account_put(feed, &(struct event){.type = EVT_ACCOUNT_API,
                                      .u.account_api = {.has_leader = has_leader,
                                                        .is_leaderless = is_leaderless,
                                                        .problem = has_problem ? problem : NULL}});
}

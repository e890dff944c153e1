/*
 * feed_expiry.c - poll the expiry date of each account that has a stream and a JWT.
 *
 * Why:   a server refuses an expired account's clients without a reason, and still lists its streams.
 * Cost:  one ACCOUNTZ request for each account in five minutes, and more only around its expiry, so that a
 *        renewal is noticed in time.
 * See:   src/core/events/source_accounts.c
 */
#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/account.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/wide.h"
#include "feed_impl.h"
#include "feeds/decode/decode.h"

#define POLL_NS (5 * NS_PER_MINUTE)
#define EXPIRING_POLL_NS (10 * NS_PER_S)
#define REQUESTS_MOST 4 /* in one interval */
#define TIMEOUT_NS (3 * NS_PER_S)

struct feed_account {
    char key[ACCOUNT_BYTES];
    int region; /* whose route its requests take */
    int64_t due_ns;
};

/* Only in operator mode does an account have a key beside its name. */
static void add_account(struct nats_feed *feed, const struct evt_stream_config *config)
{
    int region = config->cluster != NULL ? feed_find_region(feed, config->cluster) : FEED_NO_REGION;
    if (region == FEED_NO_REGION || feed_is_origin(feed, config->account_key, "")) {
        return;
    }
    struct feed_account *grown =
        feed->account_count < FEED_ACCOUNTS
            ? realloc(feed->accounts, (feed->account_count + 1) * sizeof(*grown))
            : NULL;
    if (grown != NULL) {
        struct feed_account *account = &grown[feed->account_count++];
        *account = (struct feed_account){.region = region};
        text_copy(account->key, sizeof(account->key), config->account_key);
        feed->accounts = grown;
        feed_add_origin(feed, config->account_key, ""); /* no stream has an empty name */
    }
}

static void poll_before(struct nats_feed *feed, const struct evt_account_expiry *expiry)
{
    int64_t left_ns = wide_minus(expiry->expires_at_ns, clock_wall_ns());
    int64_t due_ns =
        clock_mono_ns() + wide_clamp(left_ns - EXPIRING_POLL_NS, EXPIRING_POLL_NS, POLL_NS);
    for (size_t i = 0; i < feed->account_count; i++) {
        if (strcmp(feed->accounts[i].key, expiry->account_key) == 0) {
            feed->accounts[i].due_ns = wide_least(feed->accounts[i].due_ns, due_ns);
        }
    }
}

void feed_expiry_note_event(struct nats_feed *feed, const struct event *event)
{
    if (event->type == EVT_STREAM_CONFIG && event->u.stream_config.account_key != NULL &&
        feed->polls_expiry) {
        add_account(feed, &event->u.stream_config);
    } else if (event->type == EVT_ACCOUNT_EXPIRY && event->u.account_expiry.expires_at_ns != 0) {
        poll_before(feed, &event->u.account_expiry);
    }
}

/* Every server replies, because only those that use the account have loaded its JWT. */
static bool send_request(struct feed_region *route, const char *key)
{
    const struct feed_request request = {.region = route->index, .is_accountz = true};
    const struct nats_request_options options = {.replies = NATS_REPLIES_MANY,
                                                 .timeout_ns = TIMEOUT_NS,
                                                 .tag = &request,
                                                 .tag_bytes = sizeof(request)};
    TEXT_BUF(body);
    JSON_PUT(&body, JSON_TEXT("account", key));
    const struct nats_outgoing message = {.subject = SYS_PING_ACCOUNTZ, .body = body.text};
    return !body.has_failed && nats_request_send(&route->link, &message, &options, NULL) == ST_OK;
}

void feed_expiry_poll(struct nats_feed *feed, int64_t now_ns)
{
    int sent = 0;
    for (size_t i = 0; i < feed->account_count && sent < REQUESTS_MOST; i++) {
        struct feed_account *account = &feed->accounts[i];
        int via = feed->regions[account->region].via;
        if (now_ns >= account->due_ns && via != FEED_NO_REGION &&
            send_request(&feed->regions[via], account->key)) {
            account->due_ns = now_ns + POLL_NS;
            sent++;
        }
    }
}

void feed_expiry_take_reply(const struct nats_reply *reply)
{
    const struct event_sink sink = loop_queue_writer_sink(reply->writer);
    const bool is_read = true;
    decode_accountz(reply->message->data, reply->message->length, &sink);
    nats_reply_post(reply, &is_read, sizeof(is_read));
}

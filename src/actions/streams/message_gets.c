/*
 * message_gets.c - see message_gets.h.
 *
 * Facts: a server answers API requests on several threads, so the replies arrive in any order.
 */
#include "message_gets.h"

#include <stdlib.h>

#include "actions/client/bulk.h"
#include "farshore/base/assert.h"
#include "farshore/base/duration.h"

constexpr int64_t ANSWER_NS = 5 * NS_PER_S; /* for the next reply */

struct replies {
    struct nats_event *rows[MESSAGE_GETS_MOST];
    size_t count;
};

static void replies_end(struct replies *replies)
{
    for (size_t i = 0; i < replies->count; i++) {
        free(replies->rows[i]);
    }
}

static struct json_span body_of(const struct nats_event *reply)
{
    return json_span(reply->bytes, reply->length);
}

static enum fs_status check_reply(const struct message_gets *gets, const struct nats_event *reply,
                                  struct err *err)
{
    char why[ERR_TEXT_BYTES / 2] = "no server responds";
    if (json_has(body_of(reply), "message") ||
        json_u64(body_of(reply), "error.err_code") == JS_ERR_NO_MESSAGE) {
        return ST_OK;
    }
    (void)json_get_text(body_of(reply), "error.description", why, sizeof(why));
    return err_set(err, ST_TIMEOUT, "cannot read %.200s: %s", gets->stream, why);
}

static enum fs_status gather(const struct message_gets *gets, struct bulk *bulk,
                             struct replies *replies, struct err *err)
{
    for (size_t missing = replies->count; missing > 0;) {
        AUTO_FREE struct nats_event *reply = NULL;
        TRY(bulk_take(bulk, ANSWER_NS, &reply, err));
        TRY(check_reply(gets, reply, err));
        uint64_t number = reply->number;
        if (number < replies->count && replies->rows[number] == NULL) {
            replies->rows[number] = TAKE(reply);
            missing--;
        }
    }
    return ST_OK;
}

enum fs_status message_gets_send(const struct message_gets *gets, const struct message_get *rows,
                                 size_t count, struct err *err)
{
    FS_ASSERT(count <= MESSAGE_GETS_MOST);
    if (count == 0) {
        return ST_OK;
    }
    AUTO(bulk_close_at) struct bulk *bulk = NULL;
    AUTO(replies_end) struct replies replies = {.count = count};
    TRY(bulk_open_writer(gets->api, gets->region, count, &bulk, err));
    for (size_t i = 0; i < count; i++) {
        TRY(bulk_get(bulk, gets->stream, rows[i].subject, rows[i].from, i, err));
    }
    TRY(gather(gets, bulk, &replies, err));
    for (size_t i = 0; i < count; i++) {
        TRY(gets->visit(gets->context, i, json_get(body_of(replies.rows[i]), "message"), err));
    }
    return ST_OK;
}

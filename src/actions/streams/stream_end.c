/*
 * stream_end.c - find a stream's last message before its region's outage, by message timestamps.
 *
 * Why:   when servers die, their Raft logs may hold messages that none has stored yet. Those appear
 *        when the region returns, and sequences alone cannot distinguish them from new writes.
 * How:   binary search. A message keeps the time at which the leader accepted it.
 * See:   stream_end.h; tests/integration/failover/returns.py
 */
#include "stream_end.h"

#include <inttypes.h>

#include "stored_message.h"

enum fs_status stream_end_find(struct api *api, const struct stream_end_query *query,
                               struct evt_stream_end *out, struct err *err)
{
    uint64_t low = 1, high = query->last_seq + 1; /* bounds of the first later message */
    *out = (struct evt_stream_end){
        .account = query->account, .account_key = query->account_key, .stream = query->stream};
    while (low < high) {
        struct stored_message message = {0};
        struct api_reply reply = {0};
        uint64_t middle = low + (high - low) / 2;
        enum fs_status status = query->is_over(query->context)
                                    ? err_set(err, ST_TIMEOUT, "the search was stopped")
                                    : stored_message_query(api, query->region, query->stream,
                                                           middle, &reply, &message, err);
        api_reply_end(&reply); /* message.headers is not used */
        if (status == ST_END) {
            high = middle;
        } else if (status != ST_OK || message.seq < middle) {
            return err_set(err, ST_TIMEOUT, "%s did not return message %" PRIu64, query->stream,
                           middle);
        } else if (message.at_ns >= query->away_ns) {
            high = middle;
            out->after_seq = message.seq;
            out->after_ns = message.at_ns;
        } else {
            low = message.seq + 1;
            out->before_seq = message.seq;
            out->before_ns = message.at_ns;
        }
    }
    return out->after_seq > out->before_seq
               ? ST_OK
               : err_set(err, ST_TIMEOUT, "the leader of %s has no message from after the outage",
                         query->stream);
}

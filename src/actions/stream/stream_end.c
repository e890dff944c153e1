/*
 * stream_end.c - where a stream stood when its region went away, by its messages' own times.
 *
 * Why:   messages may lie in the logs of all servers when they die, stored by none: when the region is
 *        back they are there at once, and its sequences alone do not tell them from what came since.
 * How:   by halves. A message keeps the time at which the leader of then took it.
 * See:   stream_end.h; tests/integration/failover/returns.py
 */
#include "stream_end.h"

#include <inttypes.h>

#include "stored_message.h"

enum fs_status stream_end_find(struct api *api, const struct stream_end_query *ask,
                               struct evt_stream_end *out, struct err *err)
{
    uint64_t low = 1, high = ask->last_seq + 1; /* the first one since lies in here */
    *out = (struct evt_stream_end){
        .account = ask->account, .account_key = ask->account_key, .stream = ask->stream};
    while (low < high) {
        struct stored_message message = {0};
        struct api_reply reply = {0};
        uint64_t middle = low + (high - low) / 2;
        enum fs_status status = ask->is_over(ask->context)
                                    ? err_set(err, ST_TIMEOUT, "the search was stopped")
                                    : stored_message_query(api, ask->region, ask->stream, middle,
                                                           &reply, &message, err);
        api_reply_end(&reply); /* its headers are not looked at */
        if (status == ST_END) {
            high = middle;
        } else if (status != ST_OK || message.seq < middle) {
            return err_set(err, ST_TIMEOUT, "%s did not return message %" PRIu64, ask->stream,
                           middle);
        } else if (message.at_ns >= ask->away_ns) {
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
                         ask->stream);
}

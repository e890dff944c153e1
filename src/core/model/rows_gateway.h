/*
 * rows_gateway.h - a server's gateways to one other region.
 */
#ifndef FARSHORE_CORE_ROWS_GATEWAY_H
#define FARSHORE_CORE_ROWS_GATEWAY_H

#include <stdbool.h>
#include <stdint.h>

/* Times are NEVER before there is one. */
struct gateway_row {
    uint32_t remote; /* region */
    bool is_up;      /* in the server's last complete reply */
    bool is_listed;  /* in the reply that is being taken in */
    int64_t rtt_ns, rtt_mono_ns;
    int64_t up_mono_ns; /* when it was connected */
    int64_t msgs, bytes, pending_bytes, mono_ns;
    int64_t in_msgs, in_taken; /* of all inbounds together; of the reply that is being taken in */
    int64_t in_mono_ns;        /* when in_msgs was counted; NEVER */
    int64_t heard_mono_ns;     /* when messages were last seen to have come in; NEVER */
    int64_t heard_span_ns;     /* they may have come so much earlier */
    int64_t prev_msgs, prev_mono_ns; /* of the sample before, for a rate */
};

#endif

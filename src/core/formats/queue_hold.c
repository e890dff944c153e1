/*
 * queue_hold.c - see queue_hold.h.
 *
 * Facts: with the policy `explicit`, the servers also act on an acknowledgement of a job that a parked
 *        consumer never got. They then remove the job, unless another consumer needs it. The hold is
 *        a push consumer, because whoever may acknowledge for a pull consumer can read jobs with +NXT.
 * See:   src/core/health/mirrors/hold_keeper.c; tests/unit/core/formats/test_queue_window.c
 */
#include "farshore/core/formats/queue_hold.h"

#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/queue_window.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/wide.h"

#define PARKED_FLOOR (UINT64_C(1) << 50)

/* A parked floor has these bits, and above them the time in milliseconds. */
#define MISSED 1
#define UNAUDITED 2
#define MILLISECOND 4

bool queue_is_own_consumer(const char *name)
{
    return text_equal(name, QUEUE_HOLD) ||
           strncmp(name, QUEUE_WINDOW_PREFIX, sizeof(QUEUE_WINDOW_PREFIX) - 1) == 0;
}

void queue_put_hold_request(const char *queue, struct strbuf *out)
{
    JSON_PUT(out, JSON_TEXT("stream_name", queue),
             JSON_NESTED(
                 "config", JSON_TEXT("durable_name", QUEUE_HOLD),
                 JSON_TEXT("description", "farshore: keeps the jobs while a consumer is missing"),
                 JSON_TEXT("deliver_subject", JS_MIRROR_DELIVERY QUEUE_HOLD),
                 JSON_TEXT("ack_policy", "explicit"), JSON_BOOL("sourcing", true)));
}

uint64_t queue_hold_seq(struct hold_position position)
{
    uint64_t parked_ms = (uint64_t)(wide_count(position.parked_ns) / NS_PER_MS);
    uint64_t floor = PARKED_FLOOR + MILLISECOND * parked_ms +
                     (position.may_have_missed ? MISSED : 0) +
                     (position.is_unaudited ? UNAUDITED : 0);
    return position.is_armed ? QUEUE_HOLD_ARMED_SEQ : floor + 1;
}

struct hold_position queue_hold_position(uint64_t ack_floor)
{
    if (ack_floor < PARKED_FLOOR) {
        return (struct hold_position){.is_armed = true};
    }
    uint64_t mark = ack_floor - PARKED_FLOOR;
    return (struct hold_position){.may_have_missed = (mark & MISSED) != 0,
                                  .is_unaudited = (mark & UNAUDITED) != 0,
                                  .parked_ns =
                                      wide_scale(wide_signed(mark / MILLISECOND), NS_PER_MS, 1)};
}

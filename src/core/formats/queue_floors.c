/*
 * queue_floors.c - see include/farshore/core/formats/queue_floors.h.
 */
#include "farshore/core/formats/queue_floors.h"

#include "farshore/core/formats/queue_mirror.h"
#include "farshore/core/util/wide.h"

/* A consumer's replacement may be listed too, and has passed the taken jobs. So the lowest floor counts. */
bool queue_floors_find(struct json_span floors, const char *subject, uint64_t *seq)
{
    bool is_found = false;
    for (struct json_list list = json_list(floors, "consumers"); json_list_object(&list);) {
        uint64_t floor = json_u64(list.item, "seq");
        if ((!is_found || floor < *seq) && queue_consumer_covers(list.item, subject)) {
            *seq = floor;
            is_found = true;
        }
    }
    return is_found;
}

int64_t queue_floors_since_ns(struct json_span floors)
{
    return wide_signed(json_u64(floors, "since_ns"));
}

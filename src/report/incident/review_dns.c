/*
 * review_dns.c - detects when DNS was flipped.
 *
 * The flip time is that of the first authoritative response that points any name to another region.
 */
#include "farshore/base/text.h"
#include "farshore/core/views/view_dns.h"
#include "review_impl.h"

/* The index of the record's target region plus 1; 0 if unknown or not a single region. */
static uint8_t target_region(const struct model *model, const struct dns_record_view *record)
{
    const char *name = record->region != NULL ? record->region : record->to;
    for (size_t i = 0; name != NULL && i < view_regions(model) && i < REVIEW_REGIONS; i++) {
        struct region_view region;
        view_region(model, i, &region);
        if (text_equal(region.name, name)) {
            return (uint8_t)(i + 1);
        }
    }
    return 0;
}

void watch_names(struct watch *watch, const struct model *model, const struct event *event,
                 struct instant now)
{
    if (event->type != EVT_DNS_ANSWER || event->u.dns_answer.role != DNS_ROLE_AUTH) {
        return;
    }
    for (uint32_t i = 0; i < view_dns_count(model) && i < WATCH_NAMES; i++) {
        struct dns_record_view record;
        view_dns_record(model, i, &record);
        uint8_t target = target_region(model, &record);
        bool is_moved = target != 0 && watch->leads[i] != 0 && watch->leads[i] != target;
        if (is_moved && watch->open != NULL && !is_set(watch->open->flipped)) {
            watch->open->flipped = now;
        }
        watch->leads[i] = target != 0 ? target : watch->leads[i];
    }
}

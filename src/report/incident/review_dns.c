/*
 * review_dns.c - when users were sent elsewhere.
 *
 * How:   after each answer of a zone's server: where does its name lead now, and where did it before?
 * Rules: the first name counts, as soon as one server of its zone has the other region's addresses.
 */
#include "farshore/base/text.h"
#include "farshore/core/view_dns.h"
#include "review_impl.h"

/* Region n of the model as n + 1; 0: to none alone, or unknown. */
static uint8_t place_of(const struct model *model, const struct dns_record_view *record)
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
        uint8_t place = place_of(model, &record);
        bool is_moved = place != 0 && watch->leads[i] != 0 && watch->leads[i] != place;
        if (is_moved && watch->open != NULL && !is_set(watch->open->flipped)) {
            watch->open->flipped = now;
        }
        watch->leads[i] = place != 0 ? place : watch->leads[i];
    }
}

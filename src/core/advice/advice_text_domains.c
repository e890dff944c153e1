/*
 * advice_text_domains.c - advice that exists only across JetStream domains.
 *
 * Rules: as in advice_text.c. A console form starts from the region that has the origins and takes all
 *        streams, so a step about anything else names its arguments.
 * See:   docs/variants/domains.md "Split brain"
 */
#include "advice_text.h"
#include "core/util/line.h"

/* Were all of the region's origins failed over, so that a fence of the whole region is right? */
static bool is_abandoned(const struct next_region *region)
{
    return region->moved.streams > 0 && !region->has_origins && !region->is_target;
}

void next_text_fence_returned(const struct next_region *region, struct next_view *out)
{
    SAY(out, "fence ");
    if (!is_abandoned(region) && region->open_loser.stream != NULL) {
        next_name_stream(region->now, region->open_loser.account, region->open_loser.stream, out);
        SAY(out, out->stream, " in ");
    }
    SAY(out, region->name, ", and keep clients away");
    if (out->stream != NULL || region->role != ROLE_PRIMARY) {
        next_name_command("fence", out);
    } else {
        SAY(out, ": its old origins accept writes");
    }
    COST(out, "writes there do not reach the promoted streams until a reconcile copies them");
}

void next_text_two_writers(const struct next_region *region, struct next_view *out)
{
    const struct situation *now = region->now;
    const struct alarm_view *alarm = &now->alarms.first[ALARM_TWO_WRITERS];
    char text[ALARM_TEXT_BYTES];
    if (alarm->cause != WRITERS_ACCIDENT && alarm->cause != WRITERS_UNKNOWN &&
        is_abandoned(region)) {
        next_text_fence_returned(region, out);
        return;
    }
    if (alarm->cause == WRITERS_UNKNOWN) {
        out->kind = NEXT_WATCH;
        out->verb = NULL;
        SAY(out, "fence ", alarm->stream,
            (" in the region that its clients should not use: `farshore plan fence --from REGION "
             "--streams STREAM`"));
    } else {
        next_name_stream(now, alarm->account, alarm->stream, out);
        SAY(out, "fence ", alarm->stream, " in ", region->name);
        next_name_command("fence", out);
    }
    alarm_print(text, alarm, now->alarms.counts[ALARM_TWO_WRITERS] - 1);
    COST(out, text, "; after the fence, demote loses nothing");
}

void next_text_demote_loser(const struct next_region *region, struct next_view *out)
{
    next_name_stream(region->now, region->fenced_accident.account, region->fenced_accident.stream,
                     out);
    SAY(out, "make ", out->stream, " in ", region->name, " a mirror again");
    next_name_command("demote", out);
    COST(out, "demote first copies the messages that only ", region->name,
         " has; until then the stream has no mirror");
}

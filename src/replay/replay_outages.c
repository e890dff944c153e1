/*
 * replay_outages.c - group the verdicts and harms of a recording's index into incidents.
 *
 * Why:   one outage changes a verdict several times, and is still one incident.
 * Rules: those of an export: an incident begins with a verdict other than OK and UNKNOWN or with a harm, and ends when all
 *        has been well for INCIDENT_CALM_NS, or for INCIDENT_APART_NS before the next one.
 *        A region that has been DEGRADED for INCIDENT_LASTING_NS counts as healthy.
 *        One that is only a run's intended effects is not counted.
 * See:   docs/reference/formats.md "Incidents"; src/report/incident/review.c
 */
#include "replay_outages.h"

#include <stdckdint.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/formats/incident.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/wide.h"
#include "farshore/replay/replay_strip.h"

#define REGIONS 17 /* the last for the harms */

struct unhealthy {
    char name[REPLAY_REGION_BYTES];
    bool is_degraded;
    int64_t since_ns; /* monotonic; of is_degraded */
};

struct grouping {
    struct unhealthy unhealthy[REGIONS];
    size_t unhealthy_count;
    int64_t now_ns, calm_ns; /* monotonic; calm: since when all regions are OK again */
    size_t incidents;        /* without those that are only intended */
    bool is_counted;         /* the latest one is among them */
    bool is_current; /* or only intended ones have followed it, each within INCIDENT_CALM_NS */
    bool has_begun;
};

static int64_t lasting_from_ns(const struct unhealthy *region)
{
    return region->is_degraded ? wide_add(region->since_ns, INCIDENT_LASTING_NS) : INT64_MAX;
}

static bool is_open(const struct grouping *grouping, int64_t calm_ns)
{
    int64_t calm_since_ns = grouping->calm_ns, calm_for_ns = 0;

    for (size_t i = 0; i < grouping->unhealthy_count; i++) {
        calm_since_ns = wide_later(calm_since_ns, lasting_from_ns(&grouping->unhealthy[i]));
    }
    return calm_since_ns == INT64_MAX ||
           (grouping->has_begun && !ckd_sub(&calm_for_ns, grouping->now_ns, calm_since_ns) &&
            calm_for_ns <= calm_ns);
}

static void begin_trouble(struct grouping *grouping, bool is_intended)
{
    grouping->is_counted = grouping->is_counted && is_open(grouping, INCIDENT_APART_NS);
    grouping->incidents += grouping->is_counted || is_intended ? 0 : 1;
    grouping->is_counted = grouping->is_counted || !is_intended;
    grouping->is_current =
        !is_intended || (grouping->is_current && is_open(grouping, INCIDENT_CALM_NS));
    grouping->has_begun = true;
}

static void take_verdict(struct grouping *grouping, const char *name, enum verdict verdict,
                         bool is_intended)
{
    struct unhealthy *region = grouping->unhealthy, *end = region + grouping->unhealthy_count;
    bool is_degraded = verdict == VERDICT_DEGRADED;

    while (region < end && strcmp(region->name, name) != 0) {
        region++;
    }
    if (verdict == VERDICT_OK && region < end) {
        *region = end[-1];
        grouping->unhealthy_count--;
        grouping->calm_ns = grouping->now_ns;
    }
    if (verdict == VERDICT_OK || verdict == VERDICT_UNKNOWN ||
        region == grouping->unhealthy + REGIONS ||
        (region < end && region->is_degraded == is_degraded)) {
        return;
    }
    if (region == end || lasting_from_ns(region) < grouping->now_ns) {
        begin_trouble(grouping, is_intended);
    }
    grouping->unhealthy_count += region == end ? 1 : 0;
    *region = (struct unhealthy){.is_degraded = is_degraded, .since_ns = grouping->now_ns};
    text_copy(region->name, sizeof(region->name), name);
}

/* Harms count as a region without a name, which is unhealthy while applications fail. */
static void take_harm(struct grouping *grouping, const char *kind)
{
    int64_t calm_ns = grouping->calm_ns;
    bool is_recovery = strcmp(kind, INCIDENT_RECOVERY) == 0;

    if (!is_recovery) {
        take_verdict(grouping, "", VERDICT_DOWN, false);
    }
    if (strcmp(kind, INCIDENT_FAILURE) != 0) {
        take_verdict(grouping, "", VERDICT_OK, false);
    }
    if (is_recovery && grouping->calm_ns != calm_ns) {
        grouping->calm_ns = wide_later(calm_ns, wide_add(grouping->now_ns, -INCIDENT_APART_NS));
    }
}

static void read_verdict(struct json_reader *in, void *target)
{
    char region[REPLAY_REGION_BYTES];
    enum verdict verdict;

    if (replay_read_verdict(in, region, &verdict)) {
        take_verdict(target, region, verdict, false);
    }
}

static const struct json_field summary_fields[] = {{"verdicts", JSON_AS_MAP(read_verdict)}, {0}};

struct replay_outages replay_count_outages(const struct recording *recording,
                                           const struct replay_blips *blips, uint64_t seq)
{
    struct grouping grouping = {0};
    size_t current = 0;

    for (size_t i = 0; i < recording_frame_count(recording); i++) {
        const struct recording_frame *frame = recording_frame(recording, i);
        for (size_t k = 0; k < frame->incident_count; k++) {
            const struct recording_incident *entry = &frame->incidents[k];
            char region[REPLAY_REGION_BYTES];
            enum verdict before, after;
            grouping.now_ns = entry->mono_ns;
            if (strcmp(entry->kind, "verdict") == 0 &&
                replay_parse_verdict(entry->text, region, &before, &after)) {
                take_verdict(&grouping, region, before,
                             false); /* the file may begin in mid-outage */
                take_verdict(&grouping, region, after, replay_blips_has(blips, entry->seq));
            } else if (incident_is_harm(entry->kind)) {
                take_harm(&grouping, entry->kind);
            }
            if (entry->seq == seq && grouping.is_current && is_open(&grouping, INCIDENT_CALM_NS)) {
                current = grouping.incidents;
            }
        }
        grouping.now_ns = frame->last_mono_ns;
        (void)json_decode(json_span_text(frame->summary), summary_fields, &grouping);
    }
    return (struct replay_outages){grouping.incidents, current};
}

/*
 * outlook.c - evaluates a window of lag samples against the RPO objective.
 *
 * An objective of minutes cannot be waited for at each rate, so a lag that grows steadily is
 * projected. A busy machine adds spikes to the lag but never lowers it. The test for steady growth
 * therefore compares the lowest lag in each third of the window, which a spike does not change.
 */
#include "outlook.h"

#include <stdio.h>

#include "farshore/base/duration.h"

#define PARTS 3
#define SAMPLES_PER_PART 2
#define STEP_NS (100 * NS_PER_MS) /* the least rise from one part to the next that is growth */
#define REACHED_PERCENT 80

/* False if a part has too few samples. */
static bool find_floors(const struct window *window, int64_t floors_ns[PARTS])
{
    size_t counts[PARTS] = {0};
    int64_t span_ns = window->last_ns - window->first_ns + 1;
    for (size_t i = 0; i < window->sample_count; i++) {
        const struct window_sample *sample = &window->samples[i];
        int64_t part = span_ns > 0 ? (sample->at_ns - window->first_ns) * PARTS / span_ns : -1;
        if (part < 0 || part >= PARTS) {
            return false; /* the clock was set back */
        }
        if (counts[part]++ == 0 || sample->lag_ns < floors_ns[part]) {
            floors_ns[part] = sample->lag_ns;
        }
    }
    return counts[0] >= SAMPLES_PER_PART && counts[1] >= SAMPLES_PER_PART &&
           counts[2] >= SAMPLES_PER_PART;
}

/* The slopes of the least-squares lines through the samples, which have different times. */
static void fit_growth(const struct window *window, struct outlook *out)
{
    double count = (double)window->sample_count, mean_s = 0, spread = 0, msgs = 0, lag_ns = 0;
    for (size_t i = 0; i < window->sample_count; i++) {
        mean_s += (double)(window->samples[i].at_ns - window->first_ns) / (double)NS_PER_S / count;
    }
    for (size_t i = 0; i < window->sample_count; i++) {
        const struct window_sample *sample = &window->samples[i];
        double offset_s = (double)(sample->at_ns - window->first_ns) / (double)NS_PER_S - mean_s;
        spread += offset_s * offset_s;
        msgs += offset_s * (double)sample->lag_msgs;
        lag_ns += offset_s * (double)sample->lag_ns;
    }
    out->growth_msgs_per_s = msgs > 0 ? (int64_t)(msgs / spread) : 0;
    out->growth_ns_per_s = lag_ns > 0 ? (int64_t)(lag_ns / spread) : 0;
}

bool outlook_is_rate_reached(int64_t requested_per_s, int64_t achieved_per_s)
{
    return achieved_per_s * 100 >= requested_per_s * REACHED_PERCENT;
}

struct outlook outlook_evaluate(const struct window *window, int64_t requested_per_s,
                                int64_t achieved_per_s, int64_t objective_ns)
{
    struct outlook out = {.requested_per_s = requested_per_s,
                          .achieved_per_s = achieved_per_s,
                          .breaks_after_ns = DRILL_UNKNOWN};
    int64_t floors_ns[PARTS] = {0};
    bool is_sampled = find_floors(window, floors_ns);
    if (!is_sampled) {
        out.growth_msgs_per_s = out.growth_ns_per_s = DRILL_UNKNOWN;
    } else if (floors_ns[1] - floors_ns[0] >= STEP_NS && floors_ns[2] - floors_ns[1] >= STEP_NS) {
        fit_growth(window, &out);
    }
    if (window->max_rpo_ns > objective_ns) {
        out.kind = OUTLOOK_BROKE;
    } else if (!is_sampled || window->max_rpo_ns == DRILL_UNKNOWN) {
        out.kind = OUTLOOK_UNKNOWN;
    } else if (out.growth_ns_per_s >= NS_PER_MS) {
        int64_t after_s = objective_ns / out.growth_ns_per_s;
        out.kind = OUTLOOK_WILL_BREAK;
        out.breaks_after_ns = after_s < INT64_MAX / NS_PER_S ? after_s * NS_PER_S : INT64_MAX;
    } else {
        out.kind = outlook_is_rate_reached(requested_per_s, achieved_per_s)
                       ? OUTLOOK_HOLDS
                       : OUTLOOK_RATE_NOT_REACHED;
    }
    return out;
}

const char *outlook_text(enum outlook_kind kind)
{
    switch (kind) {
    case OUTLOOK_UNKNOWN:
        break;
    case OUTLOOK_RATE_NOT_REACHED:
        return "rate not reached";
    case OUTLOOK_HOLDS:
        return "holds";
    case OUTLOOK_WILL_BREAK:
        return "breaks (projected)";
    case OUTLOOK_BROKE:
        return "breaks (measured)";
    }
    return "unknown";
}

const struct outlook *outlook_first_break(const struct outlook *rates, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (rates[i].kind == OUTLOOK_WILL_BREAK || rates[i].kind == OUTLOOK_BROKE) {
            return &rates[i];
        }
    }
    return NULL;
}

const struct outlook *outlook_last_held(const struct outlook *rates, size_t count)
{
    const struct outlook *broken = outlook_first_break(rates, count), *held = NULL;
    for (size_t i = 0; i < count && &rates[i] != broken; i++) {
        held = rates[i].kind == OUTLOOK_HOLDS ? &rates[i] : held;
    }
    return held;
}

int64_t outlook_rate_per_s(const struct outlook *outlook)
{
    bool is_short = outlook->achieved_per_s != DRILL_UNKNOWN &&
                    !outlook_is_rate_reached(outlook->requested_per_s, outlook->achieved_per_s);
    return is_short ? outlook->achieved_per_s : outlook->requested_per_s;
}

static const char *rate_text(char out[DRILL_VALUE_BYTES], const struct outlook *outlook)
{
    return drill_value_text(out, DRILL_PER_S, outlook_rate_per_s(outlook));
}

void outlook_summarize(const struct outlook *rates, size_t count, char out[DRILL_TEXT_BYTES])
{
    const struct outlook *broken = outlook_first_break(rates, count);
    const struct outlook *held = outlook_last_held(rates, count);
    char rate[DRILL_VALUE_BYTES], after[DRILL_VALUE_BYTES], before[2 * DRILL_VALUE_BYTES] = "";
    if (held != NULL) {
        (void)snprintf(before, sizeof(before), "held up to %s%s", rate_text(rate, held),
                       broken != NULL ? " and " : "");
    }
    if (broken != NULL && broken->kind == OUTLOOK_BROKE) {
        (void)snprintf(out, DRILL_TEXT_BYTES, "%sbroke at %s (measured)", before,
                       rate_text(rate, broken));
    } else if (broken != NULL) {
        (void)snprintf(out, DRILL_TEXT_BYTES,
                       "%sbreaks at %s after about %s (projected from the lag's growth, not "
                       "measured)",
                       before, rate_text(rate, broken),
                       drill_value_text(after, DRILL_TIME, broken->breaks_after_ns));
    } else if (held != NULL) {
        (void)snprintf(out, DRILL_TEXT_BYTES, "%s%s", before,
                       held == &rates[count - 1]
                           ? ", the highest rate tried"
                           : "; higher rates could not be measured on this machine");
    } else {
        (void)snprintf(out, DRILL_TEXT_BYTES, "could not be measured at any rate");
    }
}

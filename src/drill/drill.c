/*
 * drill.c - did a drill end as it should?
 *
 * See: docs/LAB.md "Drills"; tests/unit/drill/test_drill.c
 */
#include "drill.h"

#include <string.h>

const struct drill_client_kind drill_client_kinds[DRILL_CLIENT_KINDS] = {
    {"publisher", "publishers"}, {"consumer", "consumers"},        {"work_queue", "work queue"},
    {"kv", "KV bucket"},         {"object_store", "object store"},
};

const char *drill_names_text(enum drill_names names)
{
    switch (names) {
    case DRILL_NAMES_NOT_WANTED:
        return "Streams do not keep their names, because of --no-keep-names. Only publishers are "
               "measured.";
    case DRILL_NAMES_OLD_SERVER:
        return "Streams do not keep their names, because that needs nats-server 2.10 or later. "
               "Only "
               "publishers are measured.";
    case DRILL_NAMES_KEPT:
        return "Streams keep their names, and the applications bind to them by name.";
    }
    return "";
}

int64_t drill_longest_pause(const struct drill_report *report, const char *phase)
{
    int64_t longest_ns = -1;
    for (size_t i = 0; i < report->outage_count; i++) {
        const struct drill_outage *outage = &report->outages[i];
        if (strcmp(outage->phase, phase) != 0) {
            continue;
        }
        if (outage->down > 0) {
            return -1;
        }
        longest_ns = outage->pause_ns > longest_ns ? outage->pause_ns : longest_ns;
    }
    return longest_ns;
}

bool drill_is_met(const struct drill_figure *figure)
{
    return figure->name == NULL || figure->objective_ns == 0 ||
           (figure->was_ns >= 0 && figure->was_ns <= figure->objective_ns);
}

const struct drill_phase *drill_trouble(const struct drill_report *report)
{
    for (size_t i = 0; i < report->phase_count; i++) {
        const struct drill_phase *phase = &report->phases[i];
        bool is_good = phase->state == DRILL_DONE;
        for (size_t f = 0; f < DRILL_FIGURES; f++) {
            is_good = is_good && drill_is_met(&phase->figures[f]);
        }
        if (!is_good) {
            return phase;
        }
    }
    return NULL;
}

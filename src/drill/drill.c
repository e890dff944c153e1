/*
 * drill.c - did a drill end as it should?
 *
 * See: docs/LAB.md "Drills"; tests/unit/drill/test_drill.c
 */
#include "drill.h"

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

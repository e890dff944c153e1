/*
 * view_ways.h - the ways out of the worst problem that harms the applications, and which of them help.
 *
 * NEXT recommends the cheapest one that helps, and its form lists the others. Whether a way can run is
 * for its plan to say. Names are borrowed from the model until its next event.
 */
#ifndef FARSHORE_CORE_VIEW_WAYS_H
#define FARSHORE_CORE_VIEW_WAYS_H

#include "farshore/core/advice/advice.h"
#include "farshore/core/formats/plan_names.h"
#include "farshore/core/problems/problem.h"

/* The cheapest first. Each but the first is named like its verb. */
enum way {
    WAY_WAIT,
    WAY_RELIEVE,
    WAY_FLIP,
    WAY_EVACUATE,
    WAY_SWITCHOVER,
    WAY_FAILOVER,
    WAYS
};

extern const struct name_table names_way;

/* False for WAY_WAIT. */
bool way_has_verb(enum way way, enum plan_verb *out);

struct ways_view {
    const char *region; /* that has the problem; NULL: there is none, and the rest is empty */
    const char *server; /* for WAY_RELIEVE; NULL none */
    bool keeps_names;   /* as names_mode.h decides */
    int64_t for_ns;
    enum severity severity;
    char problem[PROBLEM_TEXT_BYTES];
    enum way cheapest;                  /* WAY_WAIT if no other helps */
    char obstacles[WAYS][ADVICE_BYTES]; /* why each cannot help; "" if it can */
};

void view_ways(const struct model *model, struct ways_view *out);

#endif

/*
 * situations.h - views as the core would fill them in, one set a situation, without a model.
 *
 * They show the drawing every kind of verdict; whether the core concludes so is its own tests'
 * affair.
 */
#ifndef FARSHORE_TESTS_SITUATIONS_H
#define FARSHORE_TESTS_SITUATIONS_H

#include "ui/widgets/evidence.h"
#include "ui/widgets/top.h"

enum situation {
    SITUATION_WELL,
    SITUATION_SUSPECT,
    SITUATION_DOWN_WITH_DISSENT,
    SITUATION_UNREACHABLE,
    SITUATION_BLIND,
    SITUATION_START,
    SITUATION_TWO_DOWN,
    SITUATION_DEGRADED,
    SITUATIONS
};

struct situation_views {
    const char *name;
    struct top_facts top;
    struct evidence evidence;
    struct own_evidence own;
    struct write_view write;
};

void situation_make(enum situation situation, struct situation_views *out);

#endif

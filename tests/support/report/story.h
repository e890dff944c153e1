/*
 * story.h - one incident from begin to end: a region is killed, its stream promoted, it returns.
 */
#ifndef FARSHORE_TESTS_APP_STORY_H
#define FARSHORE_TESTS_APP_STORY_H

#include "farshore/report/export.h"
#include "farshore/report/review.h"
#include "world.h"

struct logged {
    struct world world;
    struct review review;
    const char *writer; /* the stream that takes writes; NULL none */
    bool has_review;
    struct export_job *job; /* a format that takes the events too; NULL none */
};

/* Twenty seconds in which all is well; the review has begun. */
void story_begin(struct logged *story);
/* The same in the middle of an outage, by a console that has seen nothing before. */
void story_begin_dead(struct logged *story);
void story_end(struct logged *story);

/* Time passes, with write probes and probes each second. */
void story_run(struct logged *story, int seconds);

/* The region dies, and nobody takes writes; it returns, and does so again. */
void story_kill(struct logged *story);
void story_return(struct logged *story);

void story_fault(struct logged *story, const char *words);
void story_mark(struct logged *story, const char *text);

/* All of it: kill, DOWN, a promotion, the return, calm; then review_end(). */
void story_tell(struct logged *story);

#endif

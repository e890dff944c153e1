/*
 * chart_impl.h - what a chart stores: chart.c writes it, and the other chart_*.c files read it.
 */
#ifndef FARSHORE_CORE_CHART_IMPL_H
#define FARSHORE_CORE_CHART_IMPL_H

#include "farshore/core/advice/chart.h"

/* A recording may contain any time. Within this bound, differences cannot overflow. */
#define CHART_TIME_MOST_NS (INT64_C(1) << 61)

/* A value that held from one time until another. */
struct chart_span {
    int64_t from_ns, to_ns, value;
};

/* Spans do not overlap, and are in the order in which they were taken. */
struct chart_track {
    struct chart_span *spans;
    size_t count, capacity;
    int64_t value; /* the present one */
};

struct chart_lane {
    char name[CHART_NAME_BYTES];
    struct chart_track taken, outline;
};

/* What can be a chapter. Of too many, the first kinds are kept. */
enum chapter_kind {
    CHAPTER_OUTAGE,
    CHAPTER_FAILOVER,
    CHAPTER_STOPPED_RUN,
    CHAPTER_STAGE,
    CHAPTER_RUN,
    CHAPTER_TROUBLE, /* from here on: only outside of an outage, whose stages say more */
    CHAPTER_LAB_FAULT,
    CHAPTER_ALL_OK,
};

/* A possible chapter that is not a stage. */
struct chart_note {
    enum chapter_kind kind;
    struct chart_chapter chapter;
};

struct chart {
    const struct fs_alloc *alloc;
    struct chart_lane lanes[CHART_LANES];
    size_t lane_count;
    struct chart_track curves[CHART_CURVES]; /* writes in thousandths */
    struct chart_outage *outages;
    size_t outage_count, outage_capacity;
    struct chart_note *notes;
    size_t note_count, note_capacity;
    bool is_full;

    /* Of the stretch of events that is being taken. */
    int64_t begun_ns, taken_ns, sampled_ns;  /* taken_ns < 0: there is none */
    struct chart_lane *lane_of[CHART_LANES]; /* by the model's regions */
    size_t regions;
    size_t outage;         /* the one in view; SIZE_MAX none */
    enum severity trouble; /* the worst of the regions */
    bool has_dead_writer;
};

/* ---- chart_measure.c ---- */

/* Thousandths of messages a second, or CHART_UNKNOWN. died_ns is when the region of a stream died,
 * if one is DOWN; else it is left unchanged. */
int64_t chart_measure_writes(const struct model *model, int64_t *died_ns);

/* Messages, CHART_UNKNOWN or CHART_NO_MIRROR. */
int64_t chart_measure_risk(const struct model *model);

#endif

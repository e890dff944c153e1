/*
 * outage_record.h - one record of an outage for all processes: time of death, fence window and loss.
 *
 * Each process samples at its own moments, so their estimates differ. The first one that has settled
 * evidence stores its estimate in the state bucket, and the views of all then return that one.
 *
 * A process ignores a record that its own evidence contradicts: a later sign of life, a partition, a
 * mirror that has received more, or an origin that had more. If it can write, it replaces the record.
 * A record of a region that is alive is withdrawn, so that other processes know until when the region lived.
 *
 * The record also has the newest samples of work queues and their consumers, because those decide how
 * many messages a failover delivers again. Any process that has newer ones replaces them.
 */
#ifndef FARSHORE_CORE_OUTAGE_RECORD_H
#define FARSHORE_CORE_OUTAGE_RECORD_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/events/event.h"
#include "farshore/core/model/model.h"

struct death_view {
    int64_t at_ns; /* UTC: the latest time at which it was, or may have been, seen alive */
    int64_t age_ns;
    const char *host; /* that recorded it for all; NULL: this process's own estimate */
};

/* False unless the region is silent, and it is known since when. */
bool view_death(const struct model *model, size_t region_index, struct death_view *out);

/* Is there a reason to read the stored record: a silent region, or a record to withdraw? */
bool outage_record_is_wanted(const struct model *model);

/* What one read of the stored record has shown. Zero it before each read. */
struct outage_reading {
    uint64_t regions;    /* a bit for each region that it has */
    bool has_old_sample; /* this process has a newer one of a work queue */
};

/* Note an event of the stored record. True if the model should get it, because it is new. */
bool outage_record_take(const struct model *model, const struct event *event,
                        struct outage_reading *reading);

enum outage_need {
    OUTAGE_NEEDS_NOTHING,
    OUTAGE_NEEDS_STREAMS, /* the record lacks a stream whose loss this process knows */
    OUTAGE_NEEDS_GUESS,   /* there is no record, and this process did not watch the region die */
    OUTAGE_NEEDS_WRITE,   /* this process has evidence that the record lacks */
};

/* Why this process should write the record, after a complete read. */
enum outage_need outage_record_need(const struct model *model,
                                    const struct outage_reading *reading);

/* Emit the record, the most important events first. What is shared already stays as it is. */
void outage_record_emit(const struct model *model, const char *host, const struct event_sink *out);

#endif

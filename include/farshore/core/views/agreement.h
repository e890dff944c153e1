/*
 * agreement.h - may a new process stop observing, because the observer and its own replies agree?
 *
 * `status`, `plan` and `run` observe for a few seconds before they rely on their model. That time is only
 * needed for what one round of replies cannot show: how long a region has been silent, and how fast its
 * streams grew. A running observer knows both. The rule decides nothing else: guards judge as always.
 *
 * A reconcile depends on neither, so it needs no observer: only complete replies from a healthy deployment.
 *
 * The state is kept beside the model, so that recordings and snapshots do not contain it.
 *
 * Source  docs/reference/runs.md "Starting without a wait"
 */
#ifndef FARSHORE_CORE_AGREEMENT_H
#define FARSHORE_CORE_AGREEMENT_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/events/event.h"
#include "farshore/core/model/model.h"

#define AGREEMENT_REGIONS 32

/* Why the process must keep observing, in the order in which it is checked. */
enum agreement_gap {
    AGREE_GAP_NO_OBSERVER,    /* a region has no verdict of an observer */
    AGREE_GAP_STALE_OBSERVER, /* or a stale verdict */
    AGREE_GAP_UNSETTLED,      /* or a verdict other than OK and DOWN */
    AGREE_GAP_RECENT_RUN,
    AGREE_GAP_REPLIES,
    AGREE_GAP_VERDICT, /* our verdict differs; from here on, the first round is complete */
    AGREE_GAP_META,
    AGREE_GAP_STREAMS,
    AGREE_GAP_REPORT, /* something that only `status` shows is missing */
    AGREE_GAP_NONE,
};

enum agreement_use {
    AGREE_FOR_PLAN,      /* needs the consumers */
    AGREE_FOR_STATUS,    /* needs rates, DNS answers, and the streams that have no mirror */
    AGREE_FOR_RECONCILE, /* needs every server's configs, and no observer */
};

/* Zero-initialise. */
struct agreement {
    struct {
        enum verdict verdict; /* VERDICT_UNKNOWN: none was read */
        int64_t mono_ns;      /* when the observer saved it, on the model's clock */
    } observed[AGREEMENT_REGIONS];
};

/* Pass every event, after the model has applied it. */
void agreement_note(struct agreement *agreement, const struct model *model,
                    const struct event *event);

/* The first reason to keep observing. Verdicts are those of the model's last tick. */
enum agreement_gap agreement_find_gap(const struct agreement *agreement, const struct model *model,
                                      enum agreement_use use);

/*
 * Has the process seen a partition, an origin's writes or, for `status`, a stream without a mirror, which it
 * has not yet observed for long enough to report? It should then go on observing. False after a few intervals.
 */
bool agreement_is_confirming(const struct model *model, enum agreement_use use);

/* The reason as a clause: "there is no verdict from an observer". */
const char *agreement_gap_text(enum agreement_gap gap);

/*
 * Can the region be asked for its streams without waiting for further servers? That is so once every
 * server that the observer knows there has reported its size. A region with origins comes after the
 * others, because an origin's config and consumers are stored only when its mirror is known.
 */
bool agreement_may_list(const struct agreement *agreement, const struct model *model,
                        size_t region_index);

/* For AGREE_FOR_RECONCILE: how many rounds of stream lists can be requested by now; 0, 1 or 2. */
unsigned agreement_lists_due(const struct model *model);

#endif

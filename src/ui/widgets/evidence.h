/*
 * evidence.h - a region's health signals, and how they are drawn.
 *
 * The *_read() functions query the model; the drawing functions are pure functions of their
 * results.
 */
#ifndef FARSHORE_UI_PRIVATE_EVIDENCE_H
#define FARSHORE_UI_PRIVATE_EVIDENCE_H

#include "farshore/core/advice/advice.h"
#include "farshore/core/health/witness.h"
#include "farshore/core/views/view.h"

#include "draw.h"

/* A region and everything that its verdict is based on. */
struct evidence {
    struct region_view region;
    struct verdict_view verdict;
    struct fence_view fence;     /* only for the page */
    struct total_loss_view loss; /* only for the page: of the origins in this region */
    size_t count;
    struct witness_view witnesses[WITNESSES_MOST];
};

/* The control checks of our own link, and their verdict. */
struct own_evidence {
    enum verdict own_link;
    size_t count;
    struct witness_view controls[CONTROLS_MOST];
};

/* evidence_read() is enough for the panel. evidence_read_more() walks all mirrors, for the page. */
void evidence_read(const struct model *model, size_t region_index, struct evidence *out);
void evidence_read_more(const struct model *model, size_t region_index, struct evidence *out);
void own_evidence_read(const struct model *model, struct own_evidence *out);

/* Does a signal contradict the verdict, or do some see an unhealthy region alive and others not? */
bool evidence_disagrees(const struct evidence *evidence);

/* The column heads, and one signal in as many rows as its finding needs. Both return the next row. */
int evidence_columns_draw(const struct evidence *evidence, const struct area *area, int y);
int evidence_signal_draw(const struct witness_view *signals, size_t count, size_t index,
                         const struct area *area, int y);

/* Rows that all signals take at the area's width. */
int evidence_rows_want(const struct evidence *evidence, const struct area *area);

/* Fill the area with signals; dissenting ones are dropped last. Returns how many are hidden. */
size_t evidence_rows_draw(const struct evidence *evidence, const struct area *area);

/* Everything about one region, for its popup and its page. Returns the next row. */
int evidence_region_draw(const struct evidence *evidence, const struct area *area, int y);

/* Our own link with every control. Returns the next row. */
int evidence_own_draw(const struct own_evidence *own, const struct area *area, int y);

/* One write probe: its subject, route and result. Returns the next row. */
int evidence_write_draw(const struct write_view *write, const struct area *area, int y);

#endif

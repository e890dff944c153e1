/*
 * wall.h - shared by the files that draw the wallboard.
 *
 * Like the console, it is a pure function of model, state, top, size and theme. The facts are read
 * once per frame, and every band is drawn from them.
 */
#ifndef FARSHORE_UI_PRIVATE_WALL_H
#define FARSHORE_UI_PRIVATE_WALL_H

#include "farshore/core/advice.h"
#include "farshore/core/kube_overview.h"
#include "farshore/core/view.h"
#include "farshore/core/view_incident.h"
#include "farshore/core/view_kept.h"
#include "farshore/core/view_outage.h"
#include "farshore/core/witness.h"

#include "ui/widgets/screen.h"
#include "ui/widgets/top.h"
#include "wall_layout.h"

#define WALL_REGIONS 16
#define WALL_MISSES 3 /* missed poll intervals after which numbers are hidden */
#define WALL_BEATS 4

struct wall_region {
    struct region_view view;
    struct verdict_view verdict;
    struct moved_view moved;
    bool has_responded; /* within WALL_MISSES intervals, so its numbers are valid */
};

/* Where DNS sends users. Shown only if DNS is monitored. */
struct wall_users {
    bool is_watched;
    enum severity severity;
    const char *where; /* a region, "MIXED" or "NOWHERE"; NULL if unknown */
    char note[128];    /* the source, or why it is unknown */
};

/* The primary's streams were promoted in the standby. */
struct wall_failover {
    const char *to;      /* NULL: there was no failover */
    bool is_partial;     /* some of the primary's mirrors are not promoted */
    bool is_unprotected; /* no other region has a mirror of the promoted streams */
    char stranded[STRANDED_TEXT_BYTES], stranded_brief[STRANDED_TEXT_BYTES]; /* "" none */
};

struct wall_facts {
    bool has_data;         /* some server answered within WALL_MISSES intervals */
    unsigned beat;         /* advances only when a response was applied */
    size_t regions, worst; /* worst: SIZE_MAX if all are healthy */
    struct wall_region region[WALL_REGIONS];
    size_t order[WALL_REGIONS]; /* the worst first */
    size_t pair[2];             /* indexes of the primary and the standby; `regions` if missing */
    size_t all_regions;         /* may exceed WALL_REGIONS */
    enum verdict own_link;
    struct moved_problem moved;
    uint32_t unprotected; /* streams whose copies are all in one region */
    struct wall_failover failover;
    struct observer_view observer;
    struct total_loss_view loss;
    const char *loss_silent; /* the mirrors' region, if it does not respond */
    bool has_loss_risk;      /* the loss is that of an unhealthy region */
    int64_t contact_ns;      /* since the origin was sampled, if every lag is stale; else -1 */
    struct wall_users users;
    bool has_kube;
    struct kube_overview kube;
    char notice[160]; /* a warning that must be shown; "" none */
    enum severity notice_severity;
};

/* The context of one frame. */
struct wall {
    const struct screen *screen;
    struct wall_facts facts;
    struct incident_view incident;
    struct wall_layout layout;
};

void wall_facts_read(const struct screen *screen, struct wall_facts *out);

/* Draw the whole board into root's grid. */
void wall_draw(struct screen *screen);

/* The window's title. */
void wall_title(const struct model *model, char *out, size_t out_bytes);

/* A band's rows as an area; half 0: left, 1: right of the bar, -1: the whole width. */
struct area wall_area(const struct wall *wall, enum wall_band band, int half);

/* wall_verdict.c */
void wall_draw_header(const struct wall *wall);
void wall_draw_verdicts(const struct wall *wall);

/* wall_loss.c: where users go, and what a promotion would lose. */
void wall_draw_loss(const struct wall *wall);

/* wall_kube.c */
void wall_draw_kube(const struct wall *wall);

/* wall_mirrors.c */
void wall_draw_mirrors(const struct wall *wall);

/* wall_foot.c: actions, on call, recording, changes, keys, help. */
void wall_draw_foot(const struct wall *wall);
void wall_draw_help(const struct wall *wall);

/* wall_big.c: draw a word in the largest block letters that fit, or else as plain text. */
struct wall_word {
    const char *word, *brief;
    enum theme_role big, plain;
};

void wall_put_word(const struct wall *wall, const struct area *area, int indent,
                   const struct wall_word *word);

/* True if the verdict is OK but the streams were failed over or fenced, which is shown instead. */
bool wall_is_moved(const struct wall_region *region);
enum severity wall_severity(const struct wall_region *region);

/* True if a condition worse than any verdict takes the whole width. */
bool wall_has_headline(const struct wall_facts *facts);

/* The word for a region's verdict. */
struct wall_word wall_verdict_word(const struct wall_region *region);

#endif

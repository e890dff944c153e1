/*
 * wall.h - the wallboard: what the files that draw it share.
 *
 * f(model, state, top, size, theme), as the console's screen; the facts are read once for a
 * drawing, and every band is drawn from them.
 */
#ifndef FARSHORE_UI_PRIVATE_WALL_H
#define FARSHORE_UI_PRIVATE_WALL_H

#include "farshore/core/advice.h"
#include "farshore/core/kube_overview.h"
#include "farshore/core/view.h"
#include "farshore/core/view_kept.h"
#include "farshore/core/witness.h"

#include "ui/widgets/screen.h"
#include "ui/widgets/top.h"
#include "wall_layout.h"

#define WALL_REGIONS 16
#define WALL_MISSES 3 /* intervals without any answer, after which no number is shown */
#define WALL_BEATS 4

struct wall_region {
    struct region_view view;
    struct verdict_view verdict;
    struct moved_view moved;
    bool has_responded; /* its servers answered within WALL_MISSES intervals: its numbers hold */
};

/* Where users go by DNS; it has a place on the board only while something watches it. */
struct wall_users {
    bool is_watched;
    enum severity severity;
    const char *where; /* a region, or what it is instead: "MIXED", "NOWHERE"; NULL: not known */
    char note[128];    /* who says so, or why it is not known */
};

/* The primary's streams were promoted in the standby. */
struct wall_failover {
    const char *to;      /* NULL: there was no failover */
    bool is_partial;     /* some of the primary's mirrors are not promoted */
    bool is_unprotected; /* no other region has a mirror of the promoted streams */
};

struct wall_facts {
    bool has_data;         /* some server answered within WALL_MISSES intervals */
    unsigned beat;         /* moves only when an answer was applied */
    size_t regions, worst; /* worst: SIZE_MAX when all are well */
    struct wall_region region[WALL_REGIONS];
    size_t order[WALL_REGIONS]; /* the worst first */
    size_t pair[2];     /* side by side: the primary, the standby; regions where there is none */
    size_t all_regions; /* that the model holds, beyond WALL_REGIONS too */
    enum verdict own_link;
    struct moved_trouble moved;
    uint32_t unprotected; /* streams whose copies are all in one region */
    struct wall_failover failover;
    struct observer_view observer;
    struct total_loss_view loss;
    const char
        *loss_silent;    /* the mirrors' region when it does not answer: the loss is not known */
    bool has_loss_doubt; /* of a region in doubt */
    int64_t contact_ns;  /* since the origin was sampled, when every lag is last known; -1 */
    struct wall_users users;
    bool has_kube;
    struct kube_overview kube;
    char notice[160]; /* what must not be silent; "" nothing */
    enum severity notice_severity;
};

/* One drawing. */
struct wall {
    const struct screen *screen;
    struct wall_facts facts;
    struct wall_layout layout;
};

void wall_facts_read(const struct screen *screen, struct wall_facts *out);

/* The whole board into root's grid. */
void wall_draw(struct screen *screen);

/* The window's title. */
void wall_title(const struct model *model, char *out, size_t out_bytes);

/* A band's rows as an area; half 0: left, 1: right of the bar, -1: the whole width. */
struct area wall_area(const struct wall *wall, enum wall_band band, int half);

/* wall_verdict.c: who is well and who is not. */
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

/* wall_big.c: a word in big letters as large as it goes, else plain. */
struct wall_word {
    const char *word, *brief;
    enum theme_role big, plain;
};

void wall_put_word(const struct wall *wall, const struct area *area, int indent,
                   const struct wall_word *word);

/* Its verdict is OK, and yet its streams are not where they belong: then that is shown in its place. */
bool wall_is_moved(const struct wall_region *region);
enum severity wall_severity(const struct wall_region *region);

/* Over the whole width stands what is worse than any verdict. */
bool wall_has_headline(const struct wall_facts *facts);

/* The word for a region's verdict. */
struct wall_word wall_verdict_word(const struct wall_region *region);

#endif

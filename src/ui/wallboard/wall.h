/*
 * wall.h - shared by the files that draw the wallboard.
 *
 * Like the console, it is a pure function of model, state, top, size and theme. The facts are read
 * once per frame, the two answers follow from them, and every band is drawn from those.
 */
#ifndef FARSHORE_UI_PRIVATE_WALL_H
#define FARSHORE_UI_PRIVATE_WALL_H

#include "farshore/core/views/view_kept.h"
#include "farshore/core/views/view_stretch.h"

#include "ui/widgets/screen.h"
#include "ui/widgets/top.h"
#include "wall_layout.h"
#include "wall_text.h"

#define WALL_REGIONS 16

struct wall_region {
    size_t index; /* of view_region() */
    struct region_view view;
    struct moved_view moved;
    bool has_responded; /* recently, so its numbers are valid */
    const char *state;  /* its verdict; instead of OK, what a failover has left it in */
    enum severity severity;
};

struct wall_facts {
    struct top_facts top; /* those of the console's headline */
    struct kube_overview kube;
    struct stretch_view stretch;
    struct observer_view observer;
    bool has_data; /* some server has responded recently */
    size_t regions;
    struct wall_region region[WALL_REGIONS];
    const struct wall_region *pair[2]; /* the primary and the standby; each may be NULL */
    const struct wall_region *home;    /* the one of them that has the streams now */
    bool has_failed_over;              /* so that is the standby */
    struct run_view run;               /* in progress; its `run` is NULL if there is none */
};

/* The answer to one of the wallboard's two questions. */
struct wall_answer {
    enum severity severity;
    const char *word;             /* "SERVING" */
    char sign[2 * UI_NAME_BYTES]; /* "SERVING FROM rg1"; "" if the word says it all */
    bool has_place;               /* the sign's last word is a region */
    struct wall_text text;
};

/* The context of one frame. */
struct wall {
    const struct screen *screen;
    struct wall_facts facts;
    struct wall_answer service, protection;
    struct wall_layout layout;
};

/* wall.c: draw the whole board into root's grid. */
void wall_draw(struct screen *screen);

/* A band's rows, without the margins. */
struct area wall_area(const struct wall *wall, enum wall_band band);

/* wall_facts.c */
void wall_facts_read(const struct screen *screen, struct wall_facts *out);

/* Does an observer write to the state bucket, while this wallboard cannot read it? */
bool wall_cannot_read_observer(const struct wall_facts *facts);

/* The most urgent warning that has no place of its own; no part if there is none. */
void wall_notice_read(const struct wall *wall, struct wall_text *out);

/* The window's title. */
void wall_title(const struct model *model, char *out, size_t out_bytes);

/* wall_service.c: are we serving? */
void wall_service_read(const struct screen *screen, const struct wall_facts *facts,
                       struct wall_answer *out);

/* wall_protection.c: are we protected? */
void wall_protection_read(const struct screen *screen, const struct wall_facts *facts,
                          struct wall_answer *out);

/* wall_signs.c: the two answers in large letters. */
void wall_draw_banner(const struct wall *wall);
void wall_draw_protection(const struct wall *wall);

/* A word on a bar of its severity's colour. */
void wall_put_chip(struct line *line, enum severity severity, const char *word);

/* A word in the largest block letters that fit, at the area's left edge. False if none fit. */
bool wall_put_big(const struct area *area, enum severity severity, const char *word);

/* wall_regions.c */
void wall_draw_regions(const struct wall *wall);

/* wall_tiles.c: DNS, the quorum, who is acting and who is on call. */
int wall_tiles(const struct wall *wall);
void wall_draw_tiles(const struct wall *wall);

/* wall_charts.c */
void wall_draw_charts(const struct wall *wall);

/* wall_lists.c: the streams that need attention, and the latest changes. */
void wall_lists_want(const struct wall *wall, struct wall_wants *wants);
void wall_draw_lists(const struct wall *wall);

#endif

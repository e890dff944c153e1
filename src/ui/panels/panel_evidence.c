/*
 * panel_evidence.c - a region's signals on the main page, only while they disagree.
 *
 * Why:   while all agree, the headline's count says everything; when they do not, the operator must see which.
 */
#include <stdio.h>

#include "ui/widgets/evidence.h"
#include "ui/widgets/screen.h"

/* The worst region whose signals disagree. False: there is none. */
static bool read_disputed(const struct model *model, struct evidence *out)
{
    struct region_view view;

    for (int severity = SEV_CRIT; severity >= SEV_OK; severity--) {
        for (size_t i = 0; i < view_regions(model); i++) {
            view_region(model, i, &view);
            if (severity_of_verdict(view.verdict) != (enum severity)severity) {
                continue;
            }
            evidence_read(model, i, out);
            if (evidence_disagrees(out)) {
                return true;
            }
        }
    }
    return false;
}

static int evidence_want(const struct screen *screen, int cols)
{
    struct area nowhere = area_part(&screen->root, 0, 0, cols, 0);
    struct evidence evidence;

    return read_disputed(screen->model, &evidence) ? 2 + evidence_rows_want(&evidence, &nowhere)
                                                   : 0;
}

static void evidence_draw(const struct screen *screen, const struct area *area)
{
    struct area list = page_body(area);
    struct evidence evidence;
    char title[UI_NAME_BYTES + 64];
    char word[32] = "more";
    char hint[64];

    if (!read_disputed(screen->model, &evidence)) { /* zoomed, or they have just come to agree */
        struct line line =
            header_begin(screen, area, PANEL_EVIDENCE, "EVIDENCE  no signals disagree");
        key_label(screen, ACTION_EVIDENCE, word, hint, sizeof(hint));
        header_end(&line, hint);
        return;
    }
    if (list.rows > 1) {
        (void)evidence_columns_draw(&evidence, &list, 0);
        list = page_body(&list);
    }
    size_t hidden = evidence_rows_draw(&evidence, &list);
    if (hidden > 0) {
        (void)snprintf(word, sizeof(word), "%zu more", hidden);
    }
    if (evidence.verdict.dissent[0] != '\0') {
        (void)snprintf(title, sizeof(title), "EVIDENCE  signals disagree about %s",
                       evidence.region.name);
    } else { /* some are up and some silent, as this verdict expects */
        (void)snprintf(title, sizeof(title), "EVIDENCE  why %s is %s", evidence.region.name,
                       verdict_word(evidence.region.verdict));
    }
    struct line line = header_begin(screen, area, PANEL_EVIDENCE, title);
    key_label(screen, ACTION_EVIDENCE, word, hint, sizeof(hint));
    header_end(&line, hint);
}

const struct panel panel_evidence = {
    .name = "evidence",
    .shrink[SHAPE_WIDE] = {{40, 6}, {65, 3}, {95, 0}},
    .shrink[SHAPE_NARROW] = {{25, 3}, {95, 2}, {100, 0}},
    .shrink[SHAPE_TIGHT] = {{10, 0}},
    .want = evidence_want,
    .draw = evidence_draw,
    .no_rows_hint = "ENTER opens the evidence page, which has every region",
    .page = PAGE_EVIDENCE,
};

/*
 * export_markdown_picture.c - an incident's timeline as bars of text, in a code block.
 *
 * Why:   a code block looks the same wherever Markdown is read, and in a plain editor too.
 * How:   one bar for each thing that lasted, on one scale. Long periods in which nothing lasted are
 *        cut out, so that a failback on the next day does not shrink the outage to one column.
 * Rules: outside text is reduced to printable ASCII without backticks, so it cannot end the block.
 * See:   tests/unit/report/incident/test_review_story.c
 */
#include <stdio.h>
#include <string.h>

#include "export_markdown.h"
#include "farshore/base/text.h"

#define BARS 16
#define OUTAGE_BARS 8 /* leaves rows for the runs */
#define LABEL_COLS 18
#define SCALE_COLS 40
#define CUT_COLS 2
#define CUTS 4
#define IDLE_LEAST_NS (2 * NS_PER_MINUTE)

struct bar {
    char label[LABEL_COLS + 1];
    struct instant from, to;
    bool is_open; /* it had not ended when the recording did */
};

struct picture {
    const struct review *review;
    struct bar bars[BARS]; /* by their starts */
    size_t count, more;
    struct {
        struct instant from, to;
    } cuts[CUTS];
    size_t cut_count;
    struct instant end;
    double shown_ns; /* from the first start to the end, without the cuts */
};

static void add_bar(struct picture *picture, size_t most, const char *name, const char *words,
                    struct instant from, struct instant to)
{
    if (!is_set(from) || picture->count >= most) {
        picture->more += is_set(from) ? 1 : 0;
        return;
    }
    struct bar bar = {
        .from = from, .to = is_set(to) ? to : picture->review->end, .is_open = !is_set(to)};
    bar.to = instant_after(bar.to, from) >= 0 ? bar.to : from;
    (void)snprintf(bar.label, sizeof(bar.label), "%.*s%s", LABEL_COLS - (int)strlen(words),
                   name != NULL ? name : "?", words);
    for (char *at = bar.label; *at != '\0'; at++) {
        if (*at < ' ' || *at > '~' || *at == '`') {
            *at = '.';
        }
    }
    size_t at = picture->count++;
    for (; at > 0 && instant_after(picture->bars[at - 1].from, from) > 0; at--) {
        picture->bars[at] = picture->bars[at - 1];
    }
    picture->bars[at] = bar;
}

/* One bar for each period in which the region was DOWN. */
static void add_deaths(struct picture *picture, const struct review_incident *incident,
                       const struct review_region *region)
{
    struct instant down = region->down;
    for (size_t i = 0; i < incident->change_tally.count; i++) {
        const struct review_change *change = &incident->changes[i];
        if (!text_equal(change->region, region->name) ||
            instant_after(change->when, region->down) <= 0) {
            continue;
        }
        if (change->after != VERDICT_DOWN) {
            add_bar(picture, OUTAGE_BARS, region->name, " DOWN", down, change->when);
            down = (struct instant){0};
        } else if (!is_set(down)) {
            down = change->when;
        }
    }
    add_bar(picture, OUTAGE_BARS, region->name, " DOWN", down, region->well);
}

/* From the first of these outages to the end of the last. */
static void add_services(struct picture *picture, const struct review_incident *incident,
                         bool is_write)
{
    struct instant from = {0}, to = {0};
    bool is_open = false;
    for (size_t i = 0; i < incident->outage_tally.count; i++) {
        const struct review_outage *row = &incident->outages[i];
        if (row->is_write == is_write) {
            from = !is_set(from) || instant_after(from, row->from) > 0 ? row->from : from;
            to = !is_set(to) || instant_after(row->to, to) > 0 ? row->to : to;
            is_open = is_open || !is_set(row->to);
        }
    }
    add_bar(picture, BARS, is_write ? "writes" : "probes", " failing", from,
            is_open ? (struct instant){0} : to);
}

static void add_bars(struct picture *picture, const struct review_incident *incident)
{
    const struct review *review = picture->review;
    add_services(picture, incident, true);
    add_services(picture, incident, false);
    for (size_t i = 0; i < incident->region_count; i++) { /* the worst region first */
        const struct review_region *region =
            &incident->regions[(incident->main + i) % incident->region_count];
        add_bar(picture, OUTAGE_BARS, region->name, " not OK", region->unhealthy, region->well);
        if (is_set(region->down)) {
            add_deaths(picture, incident, region);
        }
    }
    for (size_t i = 0; i < review->action_tally.count; i++) {
        const struct review_action *action = &review->actions[i];
        if (review_is_of(action, incident) && action->state != ACT_REFUSED) {
            add_bar(picture, BARS, action->verb, action->state == ACT_STOPPED ? " STOPPED" : "",
                    action->begin, action->end);
        }
    }
}

static void choose_cuts(struct picture *picture)
{
    picture->end = picture->bars[0].to;
    picture->shown_ns = (double)instant_after(picture->end, picture->bars[0].from);
    for (size_t i = 1; i < picture->count; i++) {
        const struct bar *bar = &picture->bars[i];
        int64_t idle_ns = instant_after(bar->from, picture->end);
        if (idle_ns > IDLE_LEAST_NS && (double)idle_ns > picture->shown_ns / 2 &&
            picture->cut_count < CUTS) {
            picture->cuts[picture->cut_count].from = picture->end;
            picture->cuts[picture->cut_count++].to = bar->from;
            picture->end = bar->from;
        }
        if (instant_after(bar->to, picture->end) > 0) {
            picture->shown_ns += (double)instant_after(bar->to, picture->end);
            picture->end = bar->to;
        }
    }
}

/* The column of a time outside the cuts. Each cut has its own columns, after one that closes the
 * period before it. */
static int column_of(const struct picture *picture, struct instant when)
{
    double ns = (double)instant_after(when, picture->bars[0].from);
    int cols = SCALE_COLS - 1 - (int)picture->cut_count * (CUT_COLS + 1);
    int skipped = 0;
    for (size_t i = 0; i < picture->cut_count && instant_after(when, picture->cuts[i].to) >= 0;
         i++) {
        ns -= (double)instant_after(picture->cuts[i].to, picture->cuts[i].from);
        skipped += CUT_COLS + 1;
    }
    double part = picture->shown_ns > 0 && ns > 0 ? ns / picture->shown_ns : 0;
    return skipped + (int)((part < 1 ? part : 1) * cols);
}

static void put_bar(const struct picture *picture, const struct bar *bar, struct strbuf *out)
{
    char cells[SCALE_COLS + 1] = "";
    int last = column_of(picture, bar->to);
    memset(cells, '.', SCALE_COLS);
    for (size_t i = 0; i < picture->cut_count; i++) {
        memset(cells + column_of(picture, picture->cuts[i].to) - CUT_COLS, '/', CUT_COLS);
    }
    for (int col = column_of(picture, bar->from); col <= last; col++) {
        cells[col] = bar->is_open && col == last ? '>' : '#';
    }
    strbuf_printf(out, "%-*s %s ", LABEL_COLS, bar->label, cells);
    markdown_clock(out, bar->from);
    strbuf_put(out, "  ");
    markdown_length(out, instant_after(bar->to, bar->from));
    strbuf_put(out, bar->is_open ? "+\n" : "\n");
}

void markdown_picture(const struct review *review, const struct review_incident *incident,
                      struct strbuf *out)
{
    struct picture picture = {.review = review};
    char first[DURATION_TEXT_BYTES], last[DURATION_TEXT_BYTES];
    bool has_open = false;

    add_bars(&picture, incident);
    if (picture.count == 0) {
        return;
    }
    choose_cuts(&picture);
    (void)time_print_clock(first, picture.bars[0].from.at_ns);
    (void)time_print_clock(last, picture.end.at_ns);
    strbuf_printf(out, "```text\n%-*s %-*s%*s began      lasted\n", LABEL_COLS, "", SCALE_COLS / 2,
                  first, SCALE_COLS / 2, last);
    for (size_t i = 0; i < picture.count; i++) {
        put_bar(&picture, &picture.bars[i], out);
        has_open = has_open || picture.bars[i].is_open;
    }
    for (size_t i = 0; i < picture.cut_count; i++) {
        strbuf_put(out, i == 0 ? "// idle time left out: " : ", ");
        markdown_length(out, instant_after(picture.cuts[i].to, picture.cuts[i].from));
    }
    strbuf_put(out, picture.cut_count > 0 ? "\n" : "");
    strbuf_put(out, has_open ? "> not over when last seen\n" : "");
    if (picture.more > 0) {
        strbuf_printf(out, "%zu more bars are not drawn\n", picture.more);
    }
    strbuf_put(out, "```\n\n");
}

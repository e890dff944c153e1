/*
 * topology.c - what the loss of a region would mean: a summary, JetStream domains, stream quorums.
 *
 * See:   tests/unit/ui/widgets/test_topology.c
 */
#include "topology.h"

#include <stdio.h>

#include "farshore/core/health/view_two_regions.h"
#include "farshore/core/views/view_stretch.h"
#include "farshore/core/views/view_topology.h"

#include "screen.h"

#include "place_names.h"

#define NAME_COLS 28
#define MEASURED_MOST 200
#define ALIVE_COLS 7
#define NOW_COLS 13
#define REGION_COLS 16
#define HEAD_ROWS 2 /* the heads, and the meta group */

int topology_summary_draw(const struct model *model, const struct area *area, int y)
{
    char text[256];

    (void)snprintf(text, sizeof(text), "If a region is lost: %s", view_region_loss(model));
    return line_wrapped(area, y, 1, ROLE_TEXT, text, NULL);
}

static void put_quorum(struct line *line, enum tri has_quorum)
{
    line_state(line,
               has_quorum == TRI_YES  ? SEV_OK
               : has_quorum == TRI_NO ? SEV_CRIT
                                      : SEV_UNKNOWN,
               has_quorum == TRI_YES  ? "OK"
               : has_quorum == TRI_NO ? "NO QUORUM"
                                      : "UNKNOWN");
}

/* ---- JetStream domains ---- */

static void draw_domain(const struct model *model, const struct area *area, int y,
                        const struct domain_view *domain)
{
    struct line line = line_begin(area, y);
    struct place_names regions;
    const struct name_set *names = region_names(model, &regions);
    int cols = area->cols >= 100 ? 16 : 10;
    int widest = name_set_cols(names, area->grid->is_ascii);

    widest = widest < area->cols / 5 ? widest : area->cols / 5;
    cols = widest > cols ? widest : cols;
    line_to(&line, 1);
    line_name(&line, ROLE_TITLE, cols, domain->region, names);
    line_put(&line, ROLE_LABEL, " domain ");
    line_name(&line, ROLE_TEXT, cols, domain->name != NULL ? domain->name : "-", names);
    line.at++;
    if (domain->is_standalone) {
        line_put(&line, ROLE_TEXT, "a single server, without a meta group");
        return;
    }
    line_put(&line, ROLE_LABEL, "meta ");
    int at = line.at;
    put_quorum(&line, domain->has_quorum);
    line_to(&line, at + NOW_COLS);
    if (domain->size > 0) {
        line_put(&line, ROLE_LABEL, "alive ");
        line_tally_of(&line, ROLE_TEXT, (uint64_t)domain->alive, (uint64_t)domain->size);
    }
    if (domain->leader != NULL) {
        line_put(&line, ROLE_LABEL, "  leader ");
        line_name(&line, ROLE_TEXT, line_left(&line), domain->leader, NULL);
    }
}

/* ---- a stretch cluster ---- */

struct columns {
    int name, region; /* widths */
    size_t regions;
};

/* Of the first ones, since this is measured for every frame. */
static int widest_stream(const struct model *model, const struct area *area)
{
    struct stream_quorum_view stream;
    uint32_t cursor = 0;
    int widest = 0;

    for (int i = 0; i < MEASURED_MOST && view_stream_quorum(model, &cursor, &stream); i++) {
        int cols = grid_text_cols(stream.account, area->grid->is_ascii) + 1 +
                   grid_text_cols(stream.stream, area->grid->is_ascii);
        widest = cols > widest ? cols : widest;
    }
    return widest;
}

static struct columns columns_of(const struct model *model, const struct area *area)
{
    size_t regions = view_regions(model) < STRETCH_REGIONS ? view_regions(model) : STRETCH_REGIONS;
    struct columns columns = {.name = area->cols >= 100 ? NAME_COLS : area->cols / 4,
                              .regions = regions};
    int left = area->cols - columns.name - ALIVE_COLS - NOW_COLS - 2;
    struct place_names names;
    int most =
        name_set_cols(region_names(model, &names), area->grid->is_ascii) + (int)sizeof("WITHOUT ");

    most = most > REGION_COLS ? most : REGION_COLS;
    columns.region = left / (regions > 0 ? (int)regions : 1);
    columns.region = columns.region > most ? most : columns.region < 4 ? 4 : columns.region;
    if (area->cols >= 100) { /* the streams' names take what is left */
        int spare = left - (int)regions * columns.region;
        int wanted = widest_stream(model, area) - columns.name;
        columns.name += spare < 0 || wanted < 0 ? 0 : spare < wanted ? spare : wanted;
    }
    return columns;
}

static int region_at(const struct columns *columns, size_t index)
{
    return 2 + columns->name + ALIVE_COLS + NOW_COLS + (int)index * columns->region;
}

static void draw_heads(const struct model *model, const struct area *area, int y,
                       const struct columns *columns)
{
    struct line line = line_begin(area, y);
    struct region_view region;
    struct place_names regions;
    const struct name_set *names = region_names(model, &regions);

    line_to(&line, 1);
    line_field(&line, ROLE_LABEL, columns->name + 1, "QUORUM OF");
    line_field(&line, ROLE_LABEL, ALIVE_COLS, "ALIVE");
    line_put(&line, ROLE_LABEL, "NOW");
    for (size_t i = 0; i < columns->regions; i++) {
        view_region(model, i, &region);
        int end = region_at(columns, i + 1) - 1;
        line_to(&line, region_at(columns, i));
        line_field(&line, ROLE_LABEL, columns->region >= REGION_COLS ? 8 : 4,
                   columns->region >= REGION_COLS ? "WITHOUT " : "W/O ");
        line_name(&line, ROLE_LABEL, end > line.at ? end - line.at : 0, region.name, names);
    }
}

static void draw_group(const struct area *area, int y, const struct columns *columns,
                       const char *name, const struct stream_quorum_view *group)
{
    struct line line = line_begin(area, y);
    bool has_words = columns->region > 10;

    line_to(&line, 1);
    line_name(&line, ROLE_TEXT, columns->name, name, NULL);
    line.at++;
    if (group->replicas > 0) {
        line_tally_of(&line, ROLE_TEXT, group->alive, group->replicas);
    }
    line_to(&line, 2 + columns->name + ALIVE_COLS);
    put_quorum(&line, group->has_quorum);
    for (size_t i = 0; i < columns->regions && group->has_quorum != TRI_NO; i++) {
        line_to(&line, region_at(columns, i));
        if (group->survives[i] == TRI_YES) {
            line_state(&line, SEV_OK, "OK");
        } else if (group->survives[i] == TRI_UNKNOWN) {
            line_state(&line, SEV_UNKNOWN, has_words ? "UNKNOWN" : "?");
        } else {
            line_state(&line, group->is_accepted ? SEV_INFO : SEV_WARN,
                       columns->region > 5 ? "STOPS" : "NO");
        }
    }
}

static void draw_meta(const struct model *model, const struct area *area, int y,
                      const struct columns *columns)
{
    struct meta_view meta;

    view_meta(model, &meta);
    struct stream_quorum_view group = {.replicas = (uint32_t)meta.size.number,
                                       .alive = (uint32_t)meta.alive.number,
                                       .has_quorum = meta.has_quorum,
                                       .is_accepted = two_regions_are_accepted(model)};
    for (size_t i = 0; i < columns->regions; i++) {
        group.survives[i] = view_meta_survives(model, i);
    }
    draw_group(area, y, columns, "meta group", &group);
}

/* Returns how many rows they took. */
static int draw_streams(const struct model *model, const struct area *area, int y, int most,
                        const struct stretch_view *all)
{
    const struct columns columns = columns_of(model, area);
    struct stream_quorum_view stream;
    char name[2 * UI_NAME_BYTES];
    int shown = 0;

    for (int severity = all->severity > SEV_INFO ? (int)all->severity : SEV_INFO;
         severity >= SEV_OK; severity--) {
        for (uint32_t cursor = 0; shown < most && view_stream_quorum(model, &cursor, &stream);) {
            if (stream.severity == (enum severity)severity && y + shown++ >= 0) {
                (void)snprintf(name, sizeof(name), "%s/%s", stream.account, stream.stream);
                draw_group(area, y + shown - 1, &columns, name, &stream);
            }
        }
    }
    return shown;
}

static int draw_stretch(const struct model *model, const struct area *area, int y, int most)
{
    const struct columns columns = columns_of(model, area);
    struct stretch_view all;

    view_stretch(model, &all);
    draw_heads(model, area, y, &columns);
    draw_meta(model, area, y + 1, &columns);
    y += HEAD_ROWS;
    int room = most - HEAD_ROWS;
    if (room >= (int)all.streams) {
        (void)draw_streams(model, area, y, area->rows - y, &all);
        return y + (int)all.streams;
    }
    uint32_t shown = (uint32_t)draw_streams(model, area, y, room - 1, &all);
    uint32_t bad = all.stopped + all.at_risk + all.unknown;
    struct line line = line_begin(area, y + (int)shown);
    line_to(&line, 2);
    line_tally(&line, ROLE_DIM, all.streams - shown);
    line_put(&line, ROLE_DIM, shown > 0 ? " more streams" : " streams");
    if (bad > shown) {
        line_put(&line, ROLE_WARN, ", ");
        line_tally(&line, ROLE_WARN, bad - shown);
        line_put(&line, ROLE_WARN, " not OK");
    }
    return y + (int)shown + 1;
}

int topology_table_rows(const struct model *model)
{
    struct stretch_view all;

    if (view_topology(model) != TOPOLOGY_STRETCH_CLUSTER) {
        return (int)view_domains(model);
    }
    view_stretch(model, &all);
    return HEAD_ROWS + (int)all.streams;
}

int topology_table_draw(const struct model *model, const struct area *area, int y, int most)
{
    struct domain_view domain;

    if (view_topology(model) == TOPOLOGY_STRETCH_CLUSTER) {
        return draw_stretch(model, area, y, most);
    }
    for (size_t i = 0; i < view_domains(model); i++) {
        view_domain(model, i, &domain);
        draw_domain(model, area, y++, &domain);
    }
    return y;
}

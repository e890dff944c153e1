/*
 * wall_tiles.c - the wallboard's DNS, quorum, current run and on-call, as a row or a box each.
 *
 * See: the screens in tests/golden/ui
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#include "ui/widgets/dns.h"
#include "wall.h"

#define LABEL_COLS 9
#define OTHERS_MOST 3 /* regions beyond the two boxes that are named */
#define PROGRESS_COLS 16

static void read_dns(const struct wall *wall, struct wall_text *out)
{
    static const char *const targets[] = {
        [DNS_UNKNOWN] = "target UNKNOWN",
        [DNS_PRIMARY] = "points to the primary",
        [DNS_STANDBY] = "points to the standby",
        [DNS_MIXED] = "MIXED: points to several regions",
        [DNS_EMPTY] = "a record is MISSING",
        [DNS_FOREIGN] = "FOREIGN: points to an unknown address",
    };
    const struct dns_total_view *dns = &wall->facts.top.dns;
    enum theme_role role = role_of_severity(dns->severity == SEV_INFO ? SEV_OK : dns->severity);
    char text[DNS_TEXT_BYTES];

    if (dns->region != NULL) {
        const struct top_facts *top = &wall->facts.top;
        bool is_unhealthy = top->trouble > 0 && text_equal(top->troubled[0].name, dns->region);
        wall_text_add(out, role, 0, "points to %s%s%s", dns->region,
                      is_unhealthy         ? ", which is "
                      : dns->has_no_writes ? ", which accepts no writes"
                                           : "",
                      is_unhealthy ? verdict_word(top->troubled[0].verdict) : "");
    } else if (dns->severity == SEV_INFO) {
        wall_text_add(out, role, 0, "MOVING: follows the run");
    } else {
        wall_text_add(out, role, 0, "%s", targets[dns_total_verdict(dns)]);
    }
    wall_text_brief_clause(out, ",:");
    if (dns->is_hidden || dns->is_from_api) {
        wall_text_add(out, ROLE_TEXT, 2, "%s",
                      dns->is_hidden ? "target not visible in DNS" : "from the provider's API");
    } else {
        wall_text_add(out, ROLE_TEXT, 2, "%u of %u name servers", dns->agree, dns->of);
    }
    if (dns->old_gone_ns > 0) {
        (void)duration_print_age(text, dns->old_gone_ns);
        wall_text_add(out, ROLE_TEXT, 1, "cached answers expire in %s", text);
    } else if (dns->ttl_s >= 0) {
        wall_text_add(out, ROLE_DIM, 4, "TTL %llds", (long long)dns->ttl_s);
    }
    if (dns->worst != NULL && dns->region == NULL) {
        dns_bare_text(dns->worst, text, sizeof(text));
        wall_text_add(out, ROLE_TEXT, 3, "see %s", text);
    }
}

/* The regions beyond the two boxes, the worst first. */
static void add_other_regions(const struct wall_facts *facts, struct wall_text *out)
{
    size_t others = facts->top.regions > 2 ? facts->top.regions - 2 : 0;
    size_t named = 0;

    for (int severity = SEV_CRIT; severity >= SEV_OK; severity--) {
        for (size_t i = 0; i < facts->regions && named < OTHERS_MOST; i++) {
            const struct wall_region *region = &facts->region[i];
            if (region == facts->pair[0] || region == facts->pair[1] ||
                region->severity != (enum severity)severity) {
                continue;
            }
            wall_text_add(out, role_of_severity(region->severity), named++ == 0 ? 1 : 5, "%s%s %s",
                          region->view.name, region->view.role == ROLE_ARBITER ? " (arbiter)" : "",
                          region->state);
            wall_text_brief(out, "%s %s", region->view.name, region->state);
        }
    }
    if (others > named) {
        wall_text_add(out, ROLE_TEXT, 4, "%zu more regions", others - named);
    }
}

static void read_quorum(const struct wall *wall, struct wall_text *out)
{
    struct segment parts[QUORUM_SEGMENTS];

    top_quorum_segments(&wall->facts.top, parts);
    if (!wall->facts.has_data) {
        wall_text_add(out, ROLE_UNKNOWN, 0, "unknown");
    } else {
        wall_text_add(out, parts[0].role, 0, "%s", parts[0].text);
        wall_text_brief(out, "%s", parts[0].brief);
        wall_text_add(out, parts[1].role, 2, "%s", parts[1].text);
    }
    add_other_regions(&wall->facts, out);
}

static void add_progress(const struct wall *wall, struct wall_text *out)
{
    const struct run_view *run = &wall->facts.run;
    char bar[PROGRESS_COLS * THEME_GLYPH_BYTES] = "";

    for (uint32_t i = 0; run->run != NULL && run->steps > 0 && i < PROGRESS_COLS; i++) {
        bool is_done = (uint64_t)(i + 1) * run->steps <= (uint64_t)run->done * PROGRESS_COLS;
        size_t used = strlen(bar);
        text_copy(
            bar + used, sizeof(bar) - used,
            glyph_text(&wall->screen->root, is_done ? GLYPH_PROGRESS_DONE : GLYPH_PROGRESS_LEFT));
    }
    wall_text_add(out, ROLE_SPARK, 1, "%s", bar);
}

/* The current run, or else the last one. */
static void read_runs(const struct wall *wall, struct wall_text *out)
{
    const struct model *model = wall->screen->model;
    char text[SEGMENT_BYTES], outcome[RUN_OUTCOME_BYTES];
    struct run_view run;
    enum theme_role role = acting_text(model, false, text, sizeof(text));

    wall_text_add(out, role, 0, "%s", text);
    (void)acting_text(model, true, text, sizeof(text));
    wall_text_brief(out, "%s", text);
    add_progress(wall, out);
    role = last_run_text(model, false, text, sizeof(text));
    if (wall->facts.top.acting.text[0] == '\0' && text[0] != '\0') {
        wall_text_add(out, role, 1, "last: %s", text);
        (void)last_run_text(model, true, text, sizeof(text));
        wall_text_brief(out, "last: %s", text);
        (void)run_outcome_split(
            view_last_run(model, &run) && run.state == ACT_DONE ? run.text : NULL, outcome);
        wall_text_add(out, ROLE_TEXT, 2, "%s", outcome);
    }
}

/* "not seen": there is none, or this wallboard cannot read its state. */
static void add_observer(const struct wall *wall, struct wall_text *out)
{
    const struct observer_view *observer = &wall->facts.observer;
    char text[SEGMENT_BYTES];

    if (observer->host == NULL) {
        bool is_none = observer->trouble != NULL || observer->state == OBSERVER_NONE;
        wall_text_add(out, is_none ? ROLE_WARN : ROLE_UNKNOWN, 1, "observer %s",
                      is_none ? "not seen" : "unknown");
    } else if (observer->severity == SEV_OK) {
        wall_text_add(out, ROLE_DIM, 2, "observer OK");
    } else {
        enum theme_role role = observer_text(wall->screen->model, text, sizeof(text));
        wall_text_add(out, role, 1, "observer %s", text);
    }
}

/* Who watches: a person, the observer and the recorder. */
static void read_on_call(const struct wall *wall, struct wall_text *out)
{
    const char *on_call = wall->screen->top->on_call;
    bool is_set = on_call != NULL && on_call[0] != '\0';
    struct recorder_view recorder;

    wall_text_add(out, is_set ? ROLE_TITLE : ROLE_DIM, 0, "%s",
                  is_set ? on_call : "not configured");
    add_observer(wall, out);
    view_recorder(wall->screen->model, &recorder);
    bool is_failing = recorder.health == RECORDER_FAILING;
    wall_text_add(out, is_failing ? ROLE_WARN : ROLE_DIM, is_failing ? 1 : 3, "recording %s",
                  name_of(&names_recorder_health, recorder.health));
}

/* DNS is first, and left out unless it is monitored. */
static const struct {
    const char *title;
    void (*read)(const struct wall *wall, struct wall_text *out);
} tiles[WALL_TILES] = {
    {"DNS", read_dns},
    {"QUORUM", read_quorum},
    {"RUNNING", read_runs},
    {"ON CALL", read_on_call},
};

int wall_tiles(const struct wall *wall)
{
    return wall->facts.top.dns.is_watched ? WALL_TILES : WALL_TILES - 1;
}

void wall_draw_tiles(const struct wall *wall)
{
    struct area area = wall_area(wall, BAND_TILES);
    int count = wall_tiles(wall);

    for (int i = 0; i < count && area.rows > 0; i++) {
        int tile = WALL_TILES - count + i;
        struct wall_text text = {0};
        struct area body = area_part(&area, LABEL_COLS, i, area.cols - LABEL_COLS, 1);
        if (area.rows > WALL_TILES) {
            int x = i * (area.cols + 1) / count;
            struct area box =
                area_part(&area, x, 0, (i + 1) * (area.cols + 1) / count - x - 1, area.rows);
            box_draw(&box, tiles[tile].title);
            body = area_part(&box, 2, 1, box.cols - 4, box.rows - 2);
        } else {
            (void)area_put(&area, 0, i, ROLE_HEAD, 0, tiles[tile].title);
        }
        tiles[tile].read(wall, &text);
        wall_text_draw(&body, &text);
    }
}

/*
 * page_raft.c - the Raft groups of JetStream, the unhealthy ones first.
 *
 * How:   each hook sorts the groups again, because hooks keep nothing and the page is seldom open.
 * See:   include/farshore/core/view_raft.h; tests/unit/ui/panels/test_list_pages.c
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/view_raft.h"
#include "farshore/core/view_topology.h"
#include "ui/view/panel.h"
#include "ui/widgets/detail.h"
#include "ui/widgets/list_page.h"

#define STATE_COLS 11
#define ONLINE_COLS 7
#define QUORUM_COLS 7
#define LAG_COLS 7

static const struct {
    const char *word, *meaning;
    enum severity severity;
} states[] = {
    [RAFT_OK] = {"OK", "every member is current", SEV_OK},
    [RAFT_UNKNOWN] = {"UNKNOWN", "no recent report from a leader", SEV_UNKNOWN},
    [RAFT_BEHIND] = {"BEHIND", "working, but a member is catching up", SEV_WARN},
    [RAFT_DEGRADED] = {"DEGRADED", "working, but a member is missing", SEV_WARN},
    [RAFT_NO_LEADER] = {"NO LEADER", "writes fail until a leader is elected", SEV_CRIT},
    [RAFT_NO_QUORUM] = {"NO QUORUM", "too few members are online to accept changes", SEV_CRIT},
};

static const struct {
    const char *word;
    enum theme_role role;
} member_states[] = {
    [MEMBER_LEADER] = {"leader", ROLE_OK},        [MEMBER_CURRENT] = {"current", ROLE_OK},
    [MEMBER_BEHIND] = {"behind", ROLE_WARN},      [MEMBER_SILENT] = {"no contact", ROLE_WARN},
    [MEMBER_OFFLINE] = {"offline", ROLE_CRIT},    [MEMBER_RESPONDING] = {"responding", ROLE_TEXT},
    [MEMBER_UNKNOWN] = {"unknown", ROLE_UNKNOWN},
};

/* ---- the rows in their order ---- */

struct entry {
    uint32_t id;
    enum raft_state state;
    const char *account, *stream, *domain, *region;
};

struct groups {
    struct entry *rows; /* NULL without memory; the caller frees it */
    size_t count, unhealthy;
};

static int compare_entries(const void *one, const void *other)
{
    const struct entry *a = one;
    const struct entry *b = other;
    int order = (int)b->state - (int)a->state;

    if (order == 0 && a->stream != NULL && b->stream != NULL) {
        order = strcmp(a->stream, b->stream);
        order = order != 0 ? order : strcmp(a->account, b->account);
    }
    return order != 0 ? order : (a->id > b->id) - (a->id < b->id);
}

static struct groups read_groups(const struct model *model)
{
    uint32_t ids = view_raft_ids(model);
    struct groups all = {.rows = calloc(ids, sizeof(struct entry))};
    struct raft_group group;

    if (all.rows == NULL) {
        return all;
    }
    for (uint32_t id = 0; id < ids; id++) {
        if (view_raft_group(model, id, &group)) {
            all.rows[all.count++] = (struct entry){id,           group.state,  group.account,
                                                   group.stream, group.domain, group.region};
            all.unhealthy += group.state != RAFT_OK ? 1 : 0;
        }
    }
    qsort(all.rows, all.count, sizeof(all.rows[0]), compare_entries);
    return all;
}

/* A stream's name has no blank, so it is never that of a meta group. */
static void identify_entry(const struct model *model, const struct entry *entry,
                           struct ui_identity *out)
{
    char group[UI_NAME_BYTES];

    if (entry->stream == NULL) {
        identity_set(out, entry->domain != NULL ? entry->domain : "", "meta group");
    } else if (view_domains(model) > 0) { /* each domain may have a stream of this name */
        (void)snprintf(group, sizeof(group), "%s, %s", entry->account, entry->region);
        identity_set(out, group, entry->stream);
    } else {
        identity_set(out, entry->account, entry->stream);
    }
}

static size_t find_selected(const struct screen *screen, const struct groups *all)
{
    const struct ui_identity *wanted = &screen->state->selected[PANEL_RAFT];
    struct ui_identity identity;
    size_t row = 0;

    for (; wanted->is_set && row < all->count; row++) {
        identify_entry(screen->model, &all->rows[row], &identity);
        if (strcmp(identity.name, wanted->name) == 0 &&
            strcmp(identity.group, wanted->group) == 0) {
            break;
        }
    }
    return row;
}

static size_t raft_count(const struct screen *screen)
{
    struct groups all = read_groups(screen->model);

    free(all.rows);
    return all.count;
}

static size_t raft_selected(const struct screen *screen)
{
    struct groups all = read_groups(screen->model);
    size_t row = find_selected(screen, &all);

    free(all.rows);
    return row;
}

static void raft_identify(const struct screen *screen, size_t row, struct ui_identity *out)
{
    struct groups all = read_groups(screen->model);

    if (row < all.count) {
        identify_entry(screen->model, &all.rows[row], out);
    }
    free(all.rows);
}

/* ---- the page ---- */

/* Widths, each with the blank after it; 0: the screen is too narrow for that column. */
struct columns {
    int name, account, region, leader;
};

/* The members of one state. */
struct names {
    enum raft_member_state state;
    char text[256];
};

static void add_name(void *context, const struct raft_member *member)
{
    struct names *names = context;
    size_t used = strlen(names->text);

    if (member->state == names->state && used + 3 < sizeof(names->text)) {
        text_copy(names->text + used, sizeof(names->text) - used, used > 0 ? ", " : "");
        used = strlen(names->text);
        text_copy(names->text + used, sizeof(names->text) - used, member->name);
    }
}

/* "offline: n2, n3  current: n1", the worst first. */
static void put_members(const struct screen *screen, struct line *line, uint32_t id)
{
    static const enum raft_member_state order[] = {MEMBER_OFFLINE, MEMBER_SILENT,
                                                   MEMBER_BEHIND,  MEMBER_UNKNOWN,
                                                   MEMBER_CURRENT, MEMBER_RESPONDING};
    bool is_ascii = line->area.grid->is_ascii;
    int least = 0; /* a further list is begun only where its state and a name fit */

    for (size_t i = 0; i < ARRAY_COUNT(order); i++) {
        struct names names = {.state = order[i]};
        char text[sizeof(names.text) + 16];
        view_raft_members(screen->model, id, add_name, &names);
        if (names.text[0] == '\0' || line_left(line) < least) {
            continue;
        }
        (void)snprintf(text, sizeof(text), "%s: %s", member_states[order[i]].word, names.text);
        int cols = grid_text_cols(text, is_ascii);
        line_field(line, order[i] == MEMBER_CURRENT ? ROLE_DIM : member_states[order[i]].role,
                   cols < line_left(line) ? cols : line_left(line), text);
        line->at += 2;
        least = 18;
    }
}

static void draw_heads(const struct area *area, int y, const struct columns *at)
{
    struct line line = list_row(area, y, false);

    list_text(&line, ROLE_HEAD, at->name, "GROUP");
    list_text(&line, ROLE_HEAD, at->account, "ACCOUNT");
    list_text(&line, ROLE_HEAD, at->region, "REGION");
    list_text(&line, ROLE_HEAD, STATE_COLS, "STATE");
    list_text(&line, ROLE_HEAD, at->leader, "LEADER");
    list_text(&line, ROLE_HEAD, ONLINE_COLS, "ONLINE");
    list_text(&line, ROLE_HEAD, QUORUM_COLS, "QUORUM");
    list_text(&line, ROLE_HEAD, LAG_COLS, "LAG");
    line_put(&line, ROLE_HEAD, "PEERS");
}

static const char *leader_text(const struct raft_group *group)
{
    return group->leader[0] != '\0'       ? group->leader
           : group->state == RAFT_UNKNOWN ? "unknown"
                                          : "none";
}

static void draw_row(const struct screen *screen, struct line *line, const struct columns *at,
                     uint32_t id)
{
    struct raft_group group;
    char text[VALUE_TEXT_BYTES + UI_NAME_BYTES];

    (void)view_raft_group(screen->model, id, &group);
    (void)snprintf(text, sizeof(text), "meta group %s", group.domain != NULL ? group.domain : "");
    list_text(line, group.stream != NULL ? ROLE_TEXT : ROLE_TITLE, at->name,
              group.stream != NULL ? group.stream : text);
    list_text(line, ROLE_TEXT, at->account, group.account);
    list_text(line, ROLE_TEXT, at->region, group.region);
    list_text(line, role_of_severity(states[group.state].severity), STATE_COLS,
              states[group.state].word);
    list_text(line, group.leader[0] != '\0' ? ROLE_TEXT : ROLE_DIM, at->leader,
              leader_text(&group));
    if (group.unknown == group.size) {
        (void)snprintf(text, sizeof(text), "?/%" PRId64, group.size);
    } else {
        (void)snprintf(text, sizeof(text), "%" PRId64 "%s/%" PRId64, group.online,
                       group.unknown > 0 ? "+" : "", group.size);
    }
    list_text(line, ROLE_TEXT, ONLINE_COLS, group.size > 0 ? text : NULL);
    (void)snprintf(text, sizeof(text), "%" PRId64, group.quorum);
    list_text(line, ROLE_TEXT, QUORUM_COLS, group.size > 0 ? text : NULL);
    (void)value_text(text, FORM_SHORT, &(struct value){.number = group.lag, .trust = TRUST_OK});
    list_text(line, ROLE_TEXT, LAG_COLS, group.lag >= 0 ? text : NULL);
    put_members(screen, line, id);
}

static void draw_list(const struct screen *screen, const struct area *area,
                      const struct groups *all)
{
    struct columns at = {.name = area->cols >= 160   ? 36
                                 : area->cols >= 100 ? 22
                                                     : 18,
                         .account = area->cols >= 160   ? 16
                                    : area->cols >= 110 ? 9
                                                        : 0,
                         .region = area->cols >= 160   ? 12
                                   : area->cols >= 100 ? 8
                                                       : 0,
                         .leader = area->cols >= 160   ? 20
                                   : area->cols >= 100 ? 12
                                                       : 10};
    struct list_window window = list_window(all->count, find_selected(screen, all), area->rows - 3);
    int y = 1;

    draw_heads(area, y++, &at);
    for (size_t i = window.first; i < window.end; i++) {
        struct line line = list_row(area, y++, i == window.selected);
        draw_row(screen, &line, &at, all->rows[i].id);
    }
    list_footer(area, &window, all->count, "LAG is in Raft entries.");
}

static void raft_draw(const struct screen *screen, const struct area *area)
{
    struct groups all = read_groups(screen->model);
    char title[80] = "RAFT GROUPS";

    if (all.unhealthy > 0) {
        (void)snprintf(title, sizeof(title), "RAFT GROUPS  %zu of %zu not OK", all.unhealthy,
                       all.count);
    } else if (all.count > 0) {
        (void)snprintf(title, sizeof(title), "RAFT GROUPS  %zu of %zu OK", all.count, all.count);
    }
    page_header(screen, area, title);
    if (all.count > 0) {
        draw_list(screen, area, &all);
    } else {
        (void)line_wrapped(area, 1, 1, ROLE_UNKNOWN,
                           all.rows == NULL ? "Cannot list the Raft groups: out of memory."
                                            : "No Raft groups: JetStream is not clustered.",
                           NULL);
    }
    free(all.rows);
}

/* ---- details ---- */

static void detail_member(void *context, const struct raft_member *member)
{
    struct line line = detail_next(context, "");

    line.at = 1;
    list_text(&line, member_states[member->state].role, 17, member_states[member->state].word);
    line_put(&line, ROLE_TEXT, member->name);
    if (member->region != NULL) {
        line_printf(&line, ROLE_DIM, " in %s", member->region);
    }
    if (member->state == MEMBER_BEHIND) {
        line_put(&line, ROLE_TEXT, ", by ");
        line_value(&line, FORM_COUNT, 0, &(struct value){.number = member->lag, .trust = TRUST_OK});
        line_put(&line, ROLE_TEXT, " entries");
    }
}

static void raft_detail(const struct screen *screen, const struct ui_identity *identity,
                        struct detail *detail)
{
    struct groups all = read_groups(screen->model);
    size_t row = find_selected(screen, &all);
    struct raft_group group;
    bool is_found = row < all.count && view_raft_group(screen->model, all.rows[row].id, &group);

    (void)identity;
    free(all.rows);
    if (!is_found) {
        detail_gone(detail);
        return;
    }
    struct line line = detail_next(detail, "state");
    line_put(&line, role_of_severity(states[group.state].severity), states[group.state].word);
    line_printf(&line, ROLE_TEXT, ": %s", states[group.state].meaning);
    detail_text(detail, "leader", leader_text(&group));
    line = detail_next(detail, "members");
    if (group.size == 0) {
        line_put(&line, ROLE_UNKNOWN, "unknown");
    } else {
        line_printf(&line, ROLE_TEXT, "%" PRId64 " of %" PRId64 " online", group.online,
                    group.size);
        if (group.unknown > 0) {
            line_printf(&line, ROLE_TEXT, ", %" PRId64 " unknown", group.unknown);
        }
        line_printf(&line, ROLE_TEXT, "; a quorum needs %" PRId64, group.quorum);
    }
    if (group.age_ns >= 0) {
        line = detail_next(detail, "last report");
        line_age(&line, ROLE_TEXT, 0, group.age_ns);
        line_put(&line, ROLE_TEXT, " ago");
    }
    (void)detail_next(detail, "");
    view_raft_members(screen->model, group.id, detail_member, detail);
}

const struct panel panel_raft = {
    .name = "raft",
    .draw = raft_draw,
    .count = raft_count,
    .identify = raft_identify,
    .selected = raft_selected,
    .detail = raft_detail,
};

const struct page page_raft = {
    .name = "raft",
    .help = "page: Raft groups, with leaders, peers and quorum",
    .key = "R",
    .key_rank = 9,
    .panel = PANEL_RAFT,
};

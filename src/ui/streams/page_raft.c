/*
 * page_raft.c - the Raft groups of JetStream, the unhealthy ones first.
 *
 * See:   include/farshore/core/views/view_raft.h; tests/unit/ui/panels/test_list_pages.c
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/views/view_raft.h"
#include "farshore/core/views/view_stream_state.h"
#include "farshore/core/views/view_streams.h"
#include "farshore/core/views/view_topology.h"

#include "listing.h"
#include "ui/view/nats_command.h"
#include "ui/widgets/detail.h"

#define META_GROUP "meta group" /* a stream's name has no blank, so it is never this */

enum {
    COL_GROUP,
    COL_ACCOUNT,
    COL_REGION,
    COL_STATE,
    COL_LEADER,
    COL_ONLINE,
    COL_QUORUM,
    COL_LAG,
    COL_PEERS,
    COLS
};

enum {
    BY_TROUBLE,
    BY_NAME,
    BY_LAG
};

static const char *const sorts[] = {
    [BY_TROUBLE] = "trouble", [BY_NAME] = LISTING_BY_NAME, [BY_LAG] = "lag", NULL};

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

/* ---- the rows ---- */

static size_t count_slots(const struct screen *screen)
{
    return view_raft_ids(screen->model);
}

static bool read_entry(const struct screen *screen, size_t index, size_t sort,
                       struct listing_entry *out)
{
    struct raft_group group;
    struct stream_view view;

    if (!view_raft_group(screen->model, (uint32_t)index, &group)) {
        return false;
    }
    bool is_meta = group.stream == NULL;
    *out = (struct listing_entry){
        .rank = sort == BY_TROUBLE ? RAFT_NO_QUORUM - (int)group.state : 0,
        .key = sort == BY_LAG ? group.lag
               : is_meta      ? 1
                              : 0,
        .is_by_name = true,
        .name = is_meta ? META_GROUP : group.stream,
        .account = is_meta ? "" : group.account,
        .within = group.region != NULL ? group.region : "",
        .state = states[group.state].word,
        .severity = states[group.state].severity,
        .stream = group.stream,
        .others = {group.domain},
    };
    size_t stream = index - view_stream_group(screen->model, 0);
    if (!is_meta && view_stream(screen->model, stream, &view)) {
        out->is_interim = view_stream_is_interim(screen->model, stream);
        out->stream = view.origin != NULL ? view.origin : view.stream;
        out->others[1] = group.leader[0] != '\0' ? view.leader : NULL;
    }
    return true;
}

static void identify(const struct screen *screen, const struct listing_entry *entry,
                     struct ui_identity *out)
{
    char group[UI_NAME_BYTES];

    if (entry->stream == NULL) {
        identity_set(out, entry->others[0], META_GROUP); /* in its domain, if there are several */
    } else if (view_domains(screen->model) > 0) { /* each domain may have a stream of this name */
        (void)snprintf(group, sizeof(group), "%s, %s", entry->account, entry->within);
        identity_set(out, group, entry->name);
    } else {
        identity_set(out, entry->account, entry->name);
    }
}

/* The members of one state. */
struct names {
    enum raft_member_state state;
    char text[256];
    char first[RAFT_NAME_BYTES];
    int count;
};

static void add_name(void *context, const struct raft_member *member)
{
    struct names *names = context;
    size_t used = strlen(names->text);

    if (member->state == names->state && names->count++ == 0) {
        text_copy(names->first, sizeof(names->first), member->name);
    }
    if (member->state == names->state && used + 3 < sizeof(names->text)) {
        text_copy(names->text + used, sizeof(names->text) - used, used > 0 ? ", " : "");
        used = strlen(names->text);
        text_copy(names->text + used, sizeof(names->text) - used, member->name);
    }
}

/* "offline: n2, n3"; or "offline: n2 +1" if that is too long. */
static void put_names(struct line *line, const struct names *names)
{
    const char *word = member_states[names->state].word;
    enum theme_role role =
        names->state == MEMBER_CURRENT ? ROLE_DIM : member_states[names->state].role;
    char first[NAME_FIT_BYTES];
    char more[16] = "";

    line_printf(line, role, "%s: ", word);
    if (grid_text_cols(names->text, line->area.grid->is_ascii) <= line_left(line)) {
        line_put(line, role, names->text);
        return;
    }
    if (names->count > 1) {
        (void)snprintf(more, sizeof(more), " +%d", names->count - 1);
    }
    int cols = line_left(line) - (int)strlen(more);
    line_put(line, role, name_in_cols(&line->area, names->first, NULL, cols, first));
    line_put(line, role, more);
}

/* "offline: n2, n3  current: n1", the worst first. */
static void put_members(const struct screen *screen, struct line *line, uint32_t id)
{
    static const enum raft_member_state order[] = {MEMBER_OFFLINE, MEMBER_SILENT,
                                                   MEMBER_BEHIND,  MEMBER_UNKNOWN,
                                                   MEMBER_CURRENT, MEMBER_RESPONDING};
    int least = 0; /* a further list is begun only where its state and a name fit */

    for (size_t i = 0; i < ARRAY_COUNT(order); i++) {
        struct names names = {.state = order[i]};
        view_raft_members(screen->model, id, add_name, &names);
        if (names.text[0] == '\0' || line_left(line) < least) {
            continue;
        }
        put_names(line, &names);
        line->at += 2;
        least = 18;
    }
}

static const char *leader_text(const struct raft_group *group)
{
    return group->leader[0] != '\0'       ? group->leader
           : group->state == RAFT_UNKNOWN ? "unknown"
                                          : "none";
}

static void draw_peers(const struct screen *screen, const struct raft_group *group,
                       const struct line *row, const struct column *column)
{
    struct line cell = column_cell(row, column);

    if (group->state == RAFT_OK && column->cols < column->want) {
        column_text(row, column, ROLE_DIM, "all current");
    } else if (group->size > 0 && group->online + group->unknown == 0 &&
               column->cols < column->want) {
        column_text(row, column, ROLE_CRIT, "all offline");
    } else if (column->cols > 0) {
        put_members(screen, &cell, group->id);
    }
}

static void draw_cells(const struct screen *screen, size_t index, const struct line *row,
                       const struct column *at)
{
    struct raft_group group;
    char text[VALUE_TEXT_BYTES + UI_NAME_BYTES];

    (void)view_raft_group(screen->model, (uint32_t)index, &group);
    if (group.stream == NULL) {
        (void)snprintf(text, sizeof(text), META_GROUP "%s%s", group.domain != NULL ? " " : "",
                       group.domain != NULL ? group.domain : "");
        column_name(row, &at[COL_GROUP], ROLE_TITLE, text, NULL);
    }
    listing_server(screen->model, row, &at[COL_LEADER],
                   group.leader[0] != '\0' ? ROLE_TEXT : ROLE_DIM, leader_text(&group));
    if (group.unknown == group.size) {
        (void)snprintf(text, sizeof(text), "?/%" PRId64, group.size);
    } else {
        (void)snprintf(text, sizeof(text), "%" PRId64 "%s/%" PRId64, group.online,
                       group.unknown > 0 ? "+" : "", group.size);
    }
    column_text(row, &at[COL_ONLINE], group.size > 0 ? ROLE_TEXT : ROLE_NO_VALUE,
                group.size > 0 ? text : "-");
    column_value(row, &at[COL_QUORUM], FORM_COUNT,
                 &(struct value){.number = group.quorum,
                                 .trust = group.size > 0 ? TRUST_OK : TRUST_UNKNOWN});
    column_value(
        row, &at[COL_LAG], FORM_SHORT,
        &(struct value){.number = group.lag, .trust = group.lag >= 0 ? TRUST_OK : TRUST_UNKNOWN});
    draw_peers(screen, &group, row, &at[COL_PEERS]);
}

/* PEERS wants the width of two members; "all current" needs less. */
static void widen(const struct screen *screen, const struct listing_visible *visible,
                  struct column *at)
{
    if (view_domains(screen->model) > 0) {
        column_widen(&at[COL_GROUP], 24, 18, 24);
    }
    listing_widen_for_servers(screen, &at[COL_LEADER]);
    column_widen(&at[COL_LEADER], (int)strlen("unknown"), 7, 7);
    at[COL_PEERS].least = visible->has_trouble ? 22 : at[COL_PEERS].least;
    at[COL_PEERS].want = (int)strlen("current: , ") + 2 * at[COL_LEADER].want;
}

static const struct listing_kind groups = {
    .page = PAGE_RAFT,
    .title = "RAFT GROUPS",
    .note = "LAG is in Raft entries.",
    .empty = "No Raft groups: JetStream is not clustered.",
    .slots = count_slots,
    .read = read_entry,
    .identify = identify,
    .columns =
        {
            [COL_GROUP] = {.head = "GROUP"},
            [COL_ACCOUNT] = {.head = "ACCOUNT", .rank = 3},
            [COL_REGION] = {.head = "REGION", .rank = 6},
            [COL_STATE] = {.head = "STATE"},
            [COL_LEADER] = {.head = "LEADER", .rank = 2},
            [COL_ONLINE] = {.head = "ONLINE", .rank = 1, .is_right = true},
            [COL_QUORUM] = {.head = "QUORUM", .rank = 7, .is_right = true},
            [COL_LAG] = {.head = "LAG", .rank = 4, .least = 5, .is_right = true},
            [COL_PEERS] = {.head = "PEERS", .rank = 5, .least = 11},
        },
    .column_count = COLS,
    .name_column = COL_GROUP,
    .account_column = COL_ACCOUNT,
    .within_column = COL_REGION,
    .state_column = COL_STATE,
    .widen = widen,
    .draw_cells = draw_cells,
};

static void raft_draw(const struct screen *screen, const struct area *area)
{
    listing_draw(&groups, screen, area);
}

LISTING_DEFINE_HOOKS(groups)

static void raft_command(const struct screen *screen, size_t row, struct strbuf *out)
{
    struct listing_entry entry;

    if (!listing_at(&groups, screen, row, &entry)) {
        return;
    }
    const char *domain = nats_domain_of(screen->model, entry.within);
    if (entry.stream != NULL) {
        nats_command(out, domain, "stream info", TEXT_PARTS(entry.name));
    } else {
        nats_command(out, domain, "server report jetstream", (const char *const[]){NULL});
    }
}

/* ---- details ---- */

static void detail_member(void *context, const struct raft_member *member)
{
    struct line line = detail_next(context, "");

    line.at = 1;
    line_field(&line, member_states[member->state].role, 17, member_states[member->state].word);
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
    struct raft_group group;
    size_t index;

    if (!listing_find(&groups, screen, identity, &index) ||
        !view_raft_group(screen->model, (uint32_t)index, &group)) {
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
    LISTING_HOOKS,
    .sorts = sorts,
    .lists_streams = true,
    .command = raft_command,
    .detail = raft_detail,
};

const struct page page_raft = {
    .name = "raft",
    .help = "page: Raft groups, with leaders, peers and quorum",
    .key = "R",
    .key_rank = 9,
    .panel = PANEL_RAFT,
    .filter_hint = "name, leader, state or ACCOUNT/NAME",
};

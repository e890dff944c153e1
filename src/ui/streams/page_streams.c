/*
 * page_streams.c - every stream of every region, with its leader, its replicas and its size.
 *
 * See: tests/unit/ui/screen/test_streams.c
 */
#include <stdio.h>
#include <string.h>

#include "farshore/core/health/view_coverage.h"
#include "farshore/core/views/view_raft.h"
#include "farshore/core/views/view_stream_state.h"
#include "farshore/core/views/view_streams.h"

#include "listing.h"
#include "stream_detail.h"

enum {
    COL_REGION,
    COL_ACCOUNT,
    COL_STREAM,
    COL_TYPE,
    COL_STATE,
    COL_LEADER,
    COL_REPLICAS,
    COL_MESSAGES,
    COL_BYTES,
    COL_CONSUMERS,
    COL_FOLLOWERS,
    COLS
};

/* The further texts of an entry. */
enum {
    OTHER_TYPE,
    OTHER_LEADER
};

enum {
    BY_TROUBLE,
    BY_NAME,
    BY_MESSAGES,
    BY_BYTES,
    BY_CONSUMERS
};

static const char *const sorts[] = {
    [BY_TROUBLE] = "trouble", [BY_NAME] = LISTING_BY_NAME,  [BY_MESSAGES] = "messages",
    [BY_BYTES] = "bytes",     [BY_CONSUMERS] = "consumers", NULL,
};

/* Worst first. */
enum health {
    HEALTH_NO_QUORUM,
    HEALTH_NO_LEADER,
    HEALTH_NO_RESPONSE,
    HEALTH_DEGRADED,
    HEALTH_BEHIND,
    HEALTH_UNKNOWN,
    HEALTH_OK,
};

static const struct {
    const char *word;
    enum severity severity;
    const char *meaning;
} healths[] = {
    [HEALTH_NO_QUORUM] = {"NO QUORUM", SEV_CRIT, "Too few replicas are online to accept writes."},
    [HEALTH_NO_LEADER] = {"NO LEADER", SEV_CRIT, "Replicas respond, but none reports as leader."},
    [HEALTH_NO_RESPONSE] = {"NO RESPONSE", SEV_WARN,
                            "No server reports this stream now. Numbers with ~ are the last "
                            "known ones."},
    [HEALTH_DEGRADED] = {"DEGRADED", SEV_WARN, "The stream works, but a replica is missing."},
    [HEALTH_BEHIND] = {"BEHIND", SEV_WARN, "The stream works, but a replica is catching up."},
    [HEALTH_UNKNOWN] = {"UNKNOWN", SEV_UNKNOWN, "The state of its replicas was not reported."},
    [HEALTH_OK] = {"OK", SEV_OK, ""},
};

static const struct {
    const char *word;
    enum theme_role role;
} members[] = {
    [MEMBER_LEADER] = {"leader", ROLE_OK},        [MEMBER_CURRENT] = {"current", ROLE_OK},
    [MEMBER_BEHIND] = {"behind", ROLE_WARN},      [MEMBER_SILENT] = {"no contact", ROLE_WARN},
    [MEMBER_OFFLINE] = {"offline", ROLE_CRIT},    [MEMBER_RESPONDING] = {"responding", ROLE_TEXT},
    [MEMBER_UNKNOWN] = {"unknown", ROLE_UNKNOWN},
};

struct stream {
    struct stream_view view;
    bool has_group; /* false with one replica */
    struct raft_group group;
    int64_t replicas; /* 0 unknown */
    enum health health;
};

static enum health health_of(const struct stream *stream)
{
    switch (stream->has_group ? stream->group.state : RAFT_UNKNOWN) {
    case RAFT_NO_QUORUM:
        return HEALTH_NO_QUORUM;
    case RAFT_NO_LEADER:
        return HEALTH_NO_LEADER;
    case RAFT_DEGRADED:
        return HEALTH_DEGRADED;
    case RAFT_BEHIND:
        return HEALTH_BEHIND;
    case RAFT_OK:
        return HEALTH_OK;
    case RAFT_UNKNOWN:
        break;
    }
    return !stream->view.is_reported  ? HEALTH_NO_RESPONSE
           : !stream->view.has_leader ? HEALTH_NO_LEADER
           : stream->replicas > 1     ? HEALTH_UNKNOWN
                                      : HEALTH_OK;
}

static bool stream_read(const struct model *model, size_t index, struct stream *out)
{
    if (!view_stream(model, index, &out->view)) {
        return false;
    }
    out->has_group = view_raft_group(model, view_stream_group(model, index), &out->group);
    out->replicas = out->has_group ? out->group.size : view_stream_replicas(model, index);
    out->health = health_of(out);
    return true;
}

static const char *type_of(const struct stream_view *view)
{
    return view->origin != NULL ? "mirror" : view->mirrors > 0 ? "origin" : "stream";
}

/* NULL: it has none now, or that is unknown. */
static const char *leader_of(const struct stream *stream)
{
    return stream->view.has_leader && stream->health > HEALTH_NO_RESPONSE ? stream->view.leader
                                                                          : NULL;
}

static size_t count_slots(const struct screen *screen)
{
    return view_stream_slots(screen->model);
}

/* The largest comes first. Among equally healthy streams, those of applications precede farshore's own. */
static int64_t sort_key(const struct stream_view *view, size_t sort)
{
    switch (sort) {
    case BY_MESSAGES:
        return view->msgs.number;
    case BY_BYTES:
        return view->bytes.number;
    case BY_CONSUMERS:
        return view->consumers.number;
    default:
        return sort == BY_TROUBLE && !coverage_is_own(view->stream) ? 1 : 0;
    }
}

static bool read_entry(const struct screen *screen, size_t index, size_t sort,
                       struct listing_entry *out)
{
    struct stream stream;
    const struct stream_view *view = &stream.view;

    if (!stream_read(screen->model, index, &stream)) {
        return false;
    }
    *out = (struct listing_entry){
        .rank = sort == BY_TROUBLE ? (int)stream.health : 0,
        .key = sort_key(view, sort),
        .name = view->stream,
        .account = view->account,
        .within = view->region,
        .state = healths[stream.health].word,
        .severity = healths[stream.health].severity,
        .stream = view->origin != NULL ? view->origin : view->stream,
        .is_interim = view_stream_is_interim(screen->model, index),
        .others = {[OTHER_TYPE] = type_of(view), [OTHER_LEADER] = leader_of(&stream)}};
    return true;
}

/* "2/3" online; "?/3" when that is unknown. */
static enum theme_role replicas_text(const struct stream *stream, char out[VALUE_TEXT_BYTES])
{
    long long size = stream->replicas;
    long long online = stream->has_group ? stream->group.online : 1;
    bool is_known =
        stream->has_group ? stream->group.unknown == 0 : size == 1 && stream->health == HEALTH_OK;

    if (!is_known) {
        (void)snprintf(out, VALUE_TEXT_BYTES, size > 0 ? "?/%lld" : "?", size);
        return ROLE_UNKNOWN;
    }
    (void)snprintf(out, VALUE_TEXT_BYTES, "%lld/%lld", online, size);
    return online == size ? ROLE_TEXT : role_of_severity(healths[stream->health].severity);
}

/* One of two passes over a group, so that what is wrong comes first in a narrow cell. */
struct followers {
    struct line cell;
    bool wants_healthy, has_some, is_full;
};

static void put_follower(void *context, const struct raft_member *member)
{
    struct followers *list = context;
    const char *word = members[member->state].word;
    char text[RAFT_NAME_BYTES + 32];

    if (member->state == MEMBER_LEADER || list->is_full ||
        (member->state == MEMBER_CURRENT) != list->wants_healthy) {
        return;
    }
    (void)snprintf(text, sizeof(text), ", %s %s", member->name, word);
    list->is_full = list->has_some &&
                    grid_text_cols(text, list->cell.area.grid->is_ascii) > line_left(&list->cell);
    if (list->is_full) {
        line_glyph(&list->cell, ROLE_DIM, GLYPH_MORE);
        return;
    }
    char name[NAME_FIT_BYTES];
    int cols = line_left(&list->cell) - (int)strlen(word) - 1;
    line_printf(&list->cell, ROLE_TEXT, "%s%s ", list->has_some ? ", " : "",
                name_in_cols(&list->cell.area, member->name, NULL, cols, name));
    line_put(&list->cell, members[member->state].role, word);
    list->has_some = true;
}

static void draw_followers(const struct model *model, const struct raft_group *group,
                           const struct line *row, const struct column *column)
{
    struct followers followers = {.cell = column_cell(row, column)};

    if (group->state == RAFT_OK && column->cols < column->want) {
        column_text(row, column, ROLE_OK, "all current");
    } else if (group->online + group->unknown == 0) {
        column_text(row, column, ROLE_CRIT, "all offline");
    } else {
        view_raft_members(model, group->id, put_follower, &followers);
        followers.wants_healthy = true;
        view_raft_members(model, group->id, put_follower, &followers);
    }
}

static void draw_cells(const struct screen *screen, size_t index, const struct line *row,
                       const struct column *at)
{
    const struct model *model = screen->model;
    char replicas[VALUE_TEXT_BYTES];
    struct stream stream;

    if (!stream_read(model, index, &stream)) {
        return;
    }
    enum theme_role role = replicas_text(&stream, replicas);
    column_text(row, &at[COL_TYPE], ROLE_TEXT, type_of(&stream.view));
    listing_server(model, row, &at[COL_LEADER], ROLE_TEXT, leader_of(&stream));
    column_text(row, &at[COL_REPLICAS], role, replicas);
    column_value(row, &at[COL_MESSAGES], FORM_COUNT, &stream.view.msgs);
    column_value(row, &at[COL_BYTES], FORM_BYTES, &stream.view.bytes);
    column_value(row, &at[COL_CONSUMERS], FORM_COUNT, &stream.view.consumers);
    if (stream.has_group) {
        draw_followers(model, &stream.group, row, &at[COL_FOLLOWERS]);
    }
}

static void widen(const struct screen *screen, const struct listing_visible *visible,
                  struct column *at)
{
    struct column servers = {.head = NULL};

    listing_widen_for_servers(screen, &servers);
    for (size_t i = 0; i < visible->count; i++) {
        if (visible->rows[i].others[OTHER_LEADER] != NULL) {
            column_widen(&at[COL_LEADER], servers.want, servers.least, servers.want);
        }
    }
    if (visible->has_trouble) {
        column_widen(&at[COL_FOLLOWERS], servers.want + (int)sizeof(" no contact"), 32, 44);
    }
}

static const struct listing_kind streams = {
    .page = PAGE_STREAMS,
    .title = "ALL STREAMS",
    .note = "REPLICAS is online/configured.",
    .empty = "No server has reported a stream.",
    .slots = count_slots,
    .read = read_entry,
    .columns =
        {
            [COL_REGION] = {.head = "REGION", .rank = 1},
            [COL_ACCOUNT] = {.head = "ACCOUNT", .rank = 2},
            [COL_STREAM] = {.head = "STREAM"},
            [COL_TYPE] = {.head = "TYPE", .rank = 8, .least = 6},
            [COL_STATE] = {.head = "STATE"},
            [COL_LEADER] = {.head = "LEADER", .rank = 4},
            [COL_REPLICAS] = {.head = "REPLICAS", .rank = 3, .is_right = true},
            [COL_MESSAGES] = {.head = "MESSAGES", .rank = 5, .want = 11, .is_right = true},
            [COL_BYTES] = {.head = "BYTES", .rank = 6, .least = 9, .is_right = true},
            [COL_CONSUMERS] = {.head = "CONSUMERS", .rank = RANK_EXTRA, .is_right = true},
            [COL_FOLLOWERS] = {.head = "FOLLOWERS", .rank = 7, .least = 11, .want = 40},
        },
    .column_count = COLS,
    .name_column = COL_STREAM,
    .account_column = COL_ACCOUNT,
    .within_column = COL_REGION,
    .state_column = COL_STATE,
    .widen = widen,
    .draw_cells = draw_cells,
};

static void put_member(void *context, const struct raft_member *member)
{
    struct line line = detail_next(context, "");

    line_printf(&line, ROLE_TEXT, "%s  ", member->name);
    line_put(&line, members[member->state].role, members[member->state].word);
    if (member->state == MEMBER_BEHIND) {
        line_put(&line, ROLE_TEXT, " by ");
        line_tally(&line, ROLE_TEXT, (uint64_t)member->lag);
        line_put(&line, ROLE_TEXT, " Raft entries");
    }
}

static void put_contents(struct detail *detail, const struct stream_view *view)
{
    struct value seq = view->msgs;

    detail_value(detail, "messages", FORM_COUNT, &view->msgs);
    detail_value(detail, "bytes", FORM_BYTES, &view->bytes);
    seq.number = view->first_seq;
    detail_value(detail, "first sequence", FORM_COUNT, &seq);
    seq.number = view->last_seq;
    detail_value(detail, "last sequence", FORM_COUNT, &seq);
    detail_value(detail, "consumers", FORM_COUNT, &view->consumers);
    detail_time(detail, "last message", view->last_ts_ns);
    detail_time(detail, "created", view->created_ns);
}

static void streams_detail(const struct screen *screen, const struct ui_identity *identity,
                           struct detail *detail)
{
    char replicas[VALUE_TEXT_BYTES];
    struct stream stream;
    size_t index;

    if (!listing_find(&streams, screen, identity, &index) ||
        !stream_read(screen->model, index, &stream)) {
        detail_gone(detail);
        return;
    }
    struct line line = detail_next(detail, "state");
    line_put(&line, role_of_severity(healths[stream.health].severity), healths[stream.health].word);
    detail_wrapped(detail, "", ROLE_DIM, healths[stream.health].meaning);
    detail_text(detail, leader_of(&stream) != NULL ? "leader" : "last leader", stream.view.leader);
    line = detail_next(detail, "replicas online");
    enum theme_role role = replicas_text(&stream, replicas);
    line_put(&line, role, replicas);
    if (stream.has_group) {
        view_raft_members(screen->model, stream.group.id, put_member, detail);
    }
    if (stream.view.origin != NULL) {
        detail_text(detail, "mirror of", stream.view.origin);
    } else {
        line = detail_next(detail, "mirrors");
        line_tally(&line, ROLE_TEXT, stream.view.mirrors);
    }
    detail_wrapped(detail, "sources", ROLE_TEXT,
                   stream.view.sources != NULL ? stream.view.sources : "");
    put_contents(detail, &stream.view);
}

static void streams_draw(const struct screen *screen, const struct area *area)
{
    listing_draw(&streams, screen, area);
}

LISTING_DEFINE_HOOKS(streams)

const struct panel panel_streams = {
    .name = "streams",
    .draw = streams_draw,
    LISTING_HOOKS,
    .sorts = sorts,
    .lists_streams = true,
    .detail = streams_detail,
};

const struct page page_streams = {
    .name = "streams",
    .help = "page: all streams, with leaders, replicas and sizes",
    .key = "S",
    .key_rank = 9,
    .panel = PANEL_STREAMS,
    .filter_hint = "name, region, state or ACCOUNT/NAME",
};

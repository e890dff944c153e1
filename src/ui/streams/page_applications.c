/*
 * page_applications.c - the applications from before the latest move, missing ones first.
 *
 * See: tests/unit/ui/screen/test_applications_page.c
 */
#include <stdio.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/views/view_account.h"
#include "farshore/core/views/view_applications.h"
#include "farshore/core/views/view_stream_state.h"
#include "farshore/core/views/view_streams.h"
#include "listing.h"
#include "stream_detail.h"
#include "ui/view/nats_command.h"

#define SPACIOUS_ROWS 12
#define SHORT_NAME_COLS 16

enum {
    COL_STATE,
    COL_KIND,
    COL_ACCOUNT,
    COL_STREAM,
    COL_NAME,
    COL_DETAIL,
    COLS
};

enum {
    BY_TROUBLE,
    BY_NAME,
    BY_KIND
};

static const char *const sorts[] = {
    [BY_TROUBLE] = "trouble", [BY_NAME] = LISTING_BY_NAME, [BY_KIND] = "kind", NULL};

static const struct {
    enum severity severity;
    const char *meaning;
} states[] = {
    [APPLICATION_MISSING] =
        {SEV_WARN, "It was in use before the move, and has not been seen in the new region since. "
                   "Check that the application runs and can reach that region, or restart it."},
    [APPLICATION_UNKNOWN] = {SEV_UNKNOWN, "There is no complete sample of the new region yet."},
    [APPLICATION_FEWER] = {SEV_WARN, "It is in the new region, with fewer connections or ordered "
                                     "consumers than before the move."},
    [APPLICATION_STAYED] =
        {SEV_INFO,
         "It reaches its streams through the gateways, and still depends on the former region."},
    [APPLICATION_NO_WORK] = {SEV_INFO, "Its application leaves no pull request waiting, so it is "
                                       "only seen when there are messages."},
    [APPLICATION_BACK] = {SEV_OK, "It was seen in the new region after the move."},
    [APPLICATION_NOT_COMPARED] = {SEV_INFO, ""},
};

static const char *meaning_of(const struct application_view *view)
{
    if (view->state == APPLICATION_MISSING && view->kind == APPLICATION_EDGE) {
        return "This leaf node has not connected to the new region. Check that its remote has the "
               "URLs of both regions, and that the new region accepts its login.";
    }
    if (view->state == APPLICATION_MISSING && view->kind == APPLICATION_EDGE_COPY) {
        return "A mirror or source on an edge does not read this stream yet. Its retries can be "
               "2.5 minutes apart, unless the edge is restarted. If it never resumes, the new "
               "region may not answer for the JetStream domain that it names.";
    }
    return states[view->state].meaning;
}

static size_t count_slots(const struct screen *screen)
{
    return view_application_slots(screen->model);
}

static bool read_entry(const struct screen *screen, size_t index, size_t sort,
                       struct listing_entry *out)
{
    struct application_view view;

    if (!view_application(screen->model, index, &view)) {
        return false;
    }
    *out = (struct listing_entry){.rank = sort == BY_TROUBLE ? (int)view.state : 0,
                                  .key = (int)view.kind,
                                  .name = view.name,
                                  .account = view.account,
                                  .within = view.is_connection ? "" : view.stream,
                                  .state = name_of(&names_application_state, view.state),
                                  .severity = states[view.state].severity,
                                  .others = {name_of(&names_application_kind, view.kind)}};
    return true;
}

static void draw_cells(const struct screen *screen, size_t index, const struct line *row,
                       const struct column *at)
{
    struct application_view view;
    char detail[APPLICATION_DETAIL_BYTES];

    (void)view_application(screen->model, index, &view);
    application_print_detail(detail, &view);
    column_text(row, &at[COL_KIND], ROLE_TEXT, name_of(&names_application_kind, view.kind));
    column_text(row, &at[COL_DETAIL], ROLE_TEXT, detail);
}

static int draw_summary(const struct screen *screen, const struct area *area, int y)
{
    const struct model *model = screen->model;
    struct applications_view view;
    char text[APPLICATIONS_TEXT_BYTES];
    char moved[DURATION_TEXT_BYTES];
    char before[DURATION_TEXT_BYTES];

    view_applications(model, &view);
    if (!view.has_move) {
        return y;
    }
    enum severity severity = view_applications_text(model, 0, text);
    y = line_wrapped(area, y, 1, role_of_severity(severity), text, NULL);
    int64_t before_at_ns =
        view.consumers.is_known ? view.consumers.before_at_ns : view.clients.before_at_ns;
    if (area->rows < SPACIOUS_ROWS) {
        return y;
    }
    if (before_at_ns > 0) {
        (void)time_print_clock(moved, view.moved_at_ns);
        (void)time_print_clock(before, before_at_ns);
        (void)snprintf(text, sizeof(text), "Compared with %.64s at %s. The run ended at %s.",
                       view.from, before, moved);
        y = line_wrapped(area, y, 1, ROLE_DIM, text, NULL);
    }
    return y + 1;
}

/* With long names on a narrow screen, DETAIL gives way to the stream. ENTER still shows it. */
static void widen(const struct screen *screen, const struct listing_visible *, struct column *at)
{
    column_widen(&at[COL_STREAM], at[COL_STREAM].want, LISTING_STREAM_COLS, 0);
    at[COL_DETAIL].rank =
        screen->root.cols < LAYOUT_WIDE_COLS && at[COL_STREAM].least > SHORT_NAME_COLS ? 4 : 0;
}

static const struct listing_kind applications = {
    .page = PAGE_APPLICATIONS,
    .title = "APPLICATIONS",
    .note = "A client is all connections with one name.",
    .empty = "Nothing to compare. After a failover, switchover or failback, this page lists the "
             "consumers and clients that were in use before it. They are sampled while a console "
             "or an observer runs.",
    .slots = count_slots,
    .read = read_entry,
    .columns =
        {
            [COL_STATE] = {.head = "STATE", .least = 7},
            [COL_KIND] = {.head = "KIND", .rank = 3, .least = 8},
            [COL_ACCOUNT] = {.head = "ACCOUNT", .rank = 2},
            [COL_STREAM] = {.head = "STREAM", .rank = 1},
            [COL_NAME] = {.head = "NAME"},
            [COL_DETAIL] = {.head = "DETAIL", .least = 27},
        },
    .column_count = COLS,
    .name_column = COL_NAME,
    .account_column = COL_ACCOUNT,
    .within_column = COL_STREAM,
    .state_column = COL_STATE,
    .widen = widen,
    .draw_summary = draw_summary,
    .draw_cells = draw_cells,
};

static void applications_detail(const struct screen *screen, const struct ui_identity *identity,
                                struct detail *detail)
{
    struct application_view view;
    char text[APPLICATION_DETAIL_BYTES];
    size_t index;

    if (!listing_find(&applications, screen, identity, &index)) {
        detail_gone(detail);
        return;
    }
    (void)view_application(screen->model, index, &view);
    application_print_detail(text, &view);
    struct line line = detail_next(detail, "state");
    line_put(&line, role_of_severity(states[view.state].severity),
             name_of(&names_application_state, view.state));
    detail_wrapped(detail, "", ROLE_TEXT, text);
    detail_wrapped(detail, "", ROLE_DIM, meaning_of(&view));
    detail_wrapped(detail, name_of(&names_application_kind, view.kind), ROLE_TEXT, view.name);
    detail_wrapped(detail, "stream", ROLE_TEXT, view.is_connection ? "" : view.stream);
    detail_text(detail, "account", view.account);
}

static void applications_draw(const struct screen *screen, const struct area *area)
{
    listing_draw(&applications, screen, area);
}

LISTING_DEFINE_HOOKS(applications)

/* Without names kept, the stream's consumers are now on its promoted mirror. */
static const char *current_name(const struct model *model, const struct application_view *view)
{
    struct stream_state_view stream;

    for (size_t i = 0; i < view_stream_slots(model); i++) {
        if (view_stream_state(model, i, &stream) && stream.successor != NULL &&
            text_equal(stream.account, view->account) && text_equal(stream.stream, view->stream)) {
            return stream.successor;
        }
    }
    return view->stream;
}

/* The nats CLI cannot select connections by name, so a client's command lists all of its account. */
static void applications_command(const struct screen *screen, size_t row, struct strbuf *out)
{
    struct listing_entry entry;
    struct application_view view;
    struct applications_view move;

    if (!listing_at(&applications, screen, row, &entry) ||
        !view_application(screen->model, entry.index, &view)) {
        return;
    }
    view_applications(screen->model, &move);
    const char *domain = nats_domain_of(screen->model, move.to);
    if (view.kind == APPLICATION_CONSUMER) {
        nats_command(out, domain, "consumer info",
                     TEXT_PARTS(current_name(screen->model, &view), view.name));
    } else if (view.kind == APPLICATION_EDGE_COPY) {
        nats_command(out, domain, "stream info", TEXT_PARTS(current_name(screen->model, &view)));
    } else if (view.kind == APPLICATION_EDGE) {
        strbuf_put(out, "nats server request leafnodes");
    } else {
        const char *key = view_account_key(screen->model, view.account);
        strbuf_put(out, "nats server request connections");
        command_option(out, "filter-account", key != NULL ? key : view.account);
    }
}

static bool has_move(const struct screen *screen)
{
    struct applications_view view;

    view_applications(screen->model, &view);
    return view.has_move;
}

const struct panel panel_applications = {
    .name = "applications",
    .draw = applications_draw,
    LISTING_HOOKS,
    .sorts = sorts,
    .command = applications_command,
    .detail = applications_detail,
    .detail_preposition = "in",
};

const struct page page_applications = {
    .name = "applications",
    .help = "page: which consumers and clients are back after a move",
    .key = "a",
    .key_rank = 2,
    .panel = PANEL_APPLICATIONS,
    .is_offered = has_move,
    .filter_hint = "name, stream, state or ACCOUNT/NAME",
};

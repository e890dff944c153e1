/*
 * page_consumers.c - the durable consumers that a failover would move, and how far each one has got.
 *
 * After ENTER on a stream, the page has that stream's details, and below them only its consumers.
 *
 * See: tests/unit/ui/screen/test_streams.c, test_list_keys.c
 */
#include <stdio.h>

#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/core/views/view_consumer_pace.h"
#include "farshore/core/views/view_stream_state.h"
#include "farshore/core/views/view_streams.h"

#include "listing.h"
#include "stream_detail.h"
#include "ui/view/nats_command.h"

#define CONSUMER_COLS_LEAST 16
#define LIST_FRAME_ROWS 3 /* the header, the column heads and the footer */

enum {
    COL_ACCOUNT,
    COL_STREAM,
    COL_CONSUMER,
    COL_REGION,
    COL_STATE,
    COL_PENDING,
    COL_GROWTH,
    COL_RATE,
    COL_UNACKED,
    COL_REDELIVERED,
    COL_ACK_FLOOR,
    COL_AGE,
    COLS
};

enum {
    BY_TROUBLE,
    BY_NAME,
    BY_STREAM,
    BY_PENDING,
    BY_RATE
};

static const char *const sorts[] = {
    [BY_TROUBLE] = "trouble", [BY_NAME] = LISTING_BY_NAME, [BY_STREAM] = "stream",
    [BY_PENDING] = "pending", [BY_RATE] = "rate",          NULL,
};

struct state {
    int rank; /* 0 is the worst */
    const char *word;
    enum severity severity;
    const char *meaning;
};

static const struct state falling_behind = {
    3, "FALLING BEHIND", SEV_WARN,
    "Messages arrive faster than its clients take them, so more are pending in each sample."};
static const struct state lagging = {
    4, "LAGGING", SEV_WARN,
    "At the current rate, its clients need more than a minute for the pending messages."};

static const struct state states[] = {
    [CONSUMER_STRANDED] = {0, "CLIENTS WAITING", SEV_CRIT,
                           "Its clients are waiting on a fenced stream, which gets no new "
                           "messages. Connect them to the promoted stream."},
    [CONSUMER_LAST_KNOWN] = {1, "LAST KNOWN", SEV_WARN,
                             "No server reports this consumer now. Numbers with ~ are the last "
                             "known ones."},
    [CONSUMER_NO_LEADER] = {0, "NO LEADER", SEV_CRIT,
                            "Its servers have elected no leader, so it delivers nothing."},
    [CONSUMER_AT_ACK_LIMIT] = {2, "ACK LIMIT", SEV_WARN,
                               "Delivery is paused at max_ack_pending until its clients "
                               "acknowledge messages."},
    [CONSUMER_REDELIVERING] = {5, "RETRYING", SEV_WARN,
                               "Some messages were not acknowledged in time, or were rejected, "
                               "and have been redelivered."},
    [CONSUMER_PENDING] = {6, "PENDING", SEV_INFO, "Messages are waiting to be delivered."},
    [CONSUMER_CAUGHT_UP] = {7, "CAUGHT UP", SEV_OK, "Every message has been delivered."},
};

struct consumer {
    struct consumer_view view;
    struct consumer_pace_view pace;
    const struct state *state;
};

static void consumer_read(const struct model *model, size_t index, struct consumer *out)
{
    view_consumer(model, index, &out->view);
    view_consumer_pace(model, index, &out->pace);
    const struct state *slow = out->pace.pace == PACE_FALLING_BEHIND ? &falling_behind
                               : out->pace.pace == PACE_LAGGING      ? &lagging
                                                                     : NULL;
    out->state = &states[out->view.state];
    if (slow != NULL && slow->rank < out->state->rank) {
        out->state = slow;
    }
}

static size_t count_slots(const struct screen *screen)
{
    return view_consumers(screen->model);
}

static int64_t key_of(const struct consumer *consumer, size_t sort)
{
    if (sort == BY_RATE) {
        return consumer->pace.rate.trust == TRUST_UNKNOWN ? -1 : consumer->pace.rate.number;
    }
    return sort == BY_STREAM ? 0 : consumer->view.pending.number;
}

static bool read_entry(const struct screen *screen, size_t index, size_t sort,
                       struct listing_entry *out)
{
    const struct ui_scope *scope = &screen->state->scope;
    struct consumer consumer;
    const struct consumer_view *view = &consumer.view;

    consumer_read(screen->model, index, &consumer);
    *out = (struct listing_entry){
        .rank = sort == BY_TROUBLE ? consumer.state->rank : 0,
        .key = key_of(&consumer, sort),
        .name = view->consumer,
        .account = view->account,
        .within = view->stream,
        .state = consumer.state->word,
        .brief_state = consumer.state == &falling_behind ? "BEHIND" : NULL,
        .severity = consumer.state->severity,
        .is_interim =
            !scope->is_set &&
            view_stream_is_interim(screen->model, view_consumer_stream(screen->model, index)),
        .others = {view->region}};
    return !scope->is_set ||
           (text_equal(view->stream, scope->stream) && text_equal(view->account, scope->account));
}

/* "210/s", "0.3/s", or with a sign "+12/s", from thousandths. Returns the role to show it in. */
static enum theme_role rate_text(char out[VALUE_TEXT_BYTES], const struct value *rate,
                                 bool has_sign)
{
    int64_t size = rate->number < 0 ? -rate->number : rate->number;
    int64_t tenths = (size + 50) / 100;
    const char *sign = !has_sign || size == 0 ? "" : rate->number < 0 ? "-" : "+";
    char number[NUMBER_TEXT_BYTES];

    if (rate->trust == TRUST_UNKNOWN) {
        return value_text(out, FORM_RATE, rate);
    }
    tenths = size > 0 && tenths == 0 ? 1 : tenths; /* the smallest rate is not shown as none */
    if (tenths < 100 && tenths % 10 != 0) {
        (void)snprintf(number, sizeof(number), "%d.%d", (int)(tenths / 10), (int)(tenths % 10));
    } else {
        (void)number_print_short(number, (size + 500) / 1000);
    }
    (void)snprintf(out, VALUE_TEXT_BYTES, "%s%.16s/s", sign, number);
    return ROLE_TEXT;
}

static enum theme_role growth_text(char out[VALUE_TEXT_BYTES], const struct consumer *consumer)
{
    enum theme_role role = rate_text(out, &consumer->pace.growth, true);

    return consumer->pace.pace == PACE_FALLING_BEHIND ? ROLE_WARN : role;
}

static void draw_cells(const struct screen *screen, size_t index, const struct line *row,
                       const struct column *at)
{
    struct consumer consumer;
    char text[VALUE_TEXT_BYTES];

    consumer_read(screen->model, index, &consumer);
    const struct consumer_view view = consumer.view;
    const struct value age = {view.pending.age_ns, 0,
                              view.pending.trust == TRUST_UNKNOWN ? TRUST_UNKNOWN : TRUST_OK};
    column_name(row, &at[COL_REGION], ROLE_TEXT, view.region != NULL ? view.region : "?", NULL);
    column_text(row, &at[COL_GROWTH], growth_text(text, &consumer), text);
    column_text(row, &at[COL_RATE], rate_text(text, &consumer.pace.rate, false), text);
    column_value(row, &at[COL_PENDING], FORM_COUNT, &view.pending);
    column_value(row, &at[COL_UNACKED], FORM_COUNT, &view.unacked);
    column_value(row, &at[COL_REDELIVERED], FORM_COUNT, &view.redelivered);
    column_value(row, &at[COL_ACK_FLOOR], FORM_COUNT, &view.ack_floor);
    column_value(row, &at[COL_AGE], FORM_AGE, &age);
}

static void widen(const struct screen *screen, const struct listing_visible *, struct column *at)
{
    struct region_view region;

    if (screen->state->scope.is_set) {
        at[COL_STREAM].head = NULL;
    }
    for (size_t i = 0; i < view_regions(screen->model); i++) {
        view_region(screen->model, i, &region);
        int cols = grid_text_cols(region.name, screen->root.grid->is_ascii);
        column_widen(&at[COL_REGION], cols, cols, cols);
    }
    /* Many streams share a consumer's name, so that of the stream needs the width more. */
    int cols = screen->root.cols;
    int consumer_cols = cols / 5 > CONSUMER_COLS_LEAST ? cols / 5 : CONSUMER_COLS_LEAST;
    if (!screen->state->scope.is_set && at[COL_CONSUMER].least > consumer_cols) {
        at[COL_CONSUMER].least = consumer_cols;
    }
    column_widen(&at[COL_STREAM], at[COL_STREAM].want,
                 cols * 3 / 8 < LISTING_STREAM_COLS ? cols * 3 / 8 : LISTING_STREAM_COLS, 0);
}

static const struct listing_kind consumers = {
    .page = PAGE_CONSUMERS,
    .title = "CONSUMERS",
    .note = "Only consumers of mirrored or promoted streams.",
    .empty = "No durable consumer of a mirrored stream has been reported. Consumers are sampled "
             "with the stream configs, about every 10s.",
    .slots = count_slots,
    .read = read_entry,
    .columns =
        {
            [COL_ACCOUNT] = {.head = "ACCOUNT", .rank = 4},
            [COL_STREAM] = {.head = "STREAM", .rank = 1},
            [COL_CONSUMER] = {.head = "CONSUMER"},
            [COL_REGION] = {.head = "REGION", .rank = RANK_EXTRA + 1},
            [COL_STATE] = {.head = "STATE"},
            [COL_PENDING] = {.head = "PENDING", .want = 10, .is_right = true},
            [COL_GROWTH] = {.head = "GROWTH", .rank = 3, .least = 8, .is_right = true},
            [COL_RATE] = {.head = "RATE", .rank = 2, .least = 6, .is_right = true},
            [COL_UNACKED] = {.head = "UNACKED", .rank = 5, .is_right = true},
            [COL_REDELIVERED] = {.head = "REDELIVERED", .rank = RANK_EXTRA, .is_right = true},
            [COL_ACK_FLOOR] =
                {.head = "ACK FLOOR", .rank = RANK_EXTRA, .want = 11, .is_right = true},
            [COL_AGE] = {.head = "DATA AGE", .rank = RANK_EXTRA + 2, .is_right = true},
        },
    .column_count = COLS,
    .name_column = COL_CONSUMER,
    .account_column = COL_ACCOUNT,
    .within_column = COL_STREAM,
    .state_column = COL_STATE,
    .widen = widen,
    .draw_cells = draw_cells,
};

static void put_pace(struct detail *detail, const struct consumer *consumer)
{
    const struct value *growth = &consumer->pace.growth;
    int64_t pending = consumer->view.pending.number;
    char text[VALUE_TEXT_BYTES];

    struct line line = detail_next(detail, "growth");
    line_field_right(&line, growth_text(text, consumer), 16, text);
    if (growth->trust == TRUST_UNKNOWN) {
        line_put(&line, ROLE_DIM, "   unknown: it needs two recent samples");
    } else if (growth->number < 0 && pending >= PACE_PENDING_LEAST && pending < INT32_MAX) {
        int64_t seconds = pending * 1000 / -growth->number + 1;
        line_put(&line, ROLE_DIM, "   catches up in about ");
        line_age(&line, ROLE_DIM, 0, (seconds < INT32_MAX ? seconds : INT32_MAX) * NS_PER_S);
    }
    line = detail_next(detail, "delivery rate");
    line_field_right(&line, rate_text(text, &consumer->pace.rate, false), 16, text);
}

static void consumers_detail(const struct screen *screen, const struct ui_identity *identity,
                             struct detail *detail)
{
    struct consumer consumer;
    size_t index;

    if (!listing_find(&consumers, screen, identity, &index)) {
        detail_gone(detail);
        return;
    }
    consumer_read(screen->model, index, &consumer);
    const struct consumer_view view = consumer.view;
    struct line line = detail_next(detail, "state");
    line_put(&line, role_of_severity(consumer.state->severity), consumer.state->word);
    detail_wrapped(detail, "", ROLE_DIM, consumer.state->meaning);
    detail_value(detail, "pending", FORM_COUNT, &view.pending);
    put_pace(detail, &consumer);
    detail_value(detail, "unacknowledged", FORM_COUNT, &view.unacked);
    detail_value(detail, "redelivered", FORM_COUNT, &view.redelivered);
    detail_value(detail, "last delivered", FORM_COUNT, &view.delivered);
    detail_value(detail, "ack floor", FORM_COUNT, &view.ack_floor);
    detail_wrapped(detail, "", ROLE_DIM,
                   "Every message up to this stream sequence is acknowledged. After a failover, "
                   "later messages are delivered again.");
    detail_wrapped(detail, "warning", ROLE_WARN,
                   view.is_from_leader ? "" : "A follower reported these numbers; they may lag.");
    if (view.max_ack_pending > 0) {
        line = detail_next(detail, "max_ack_pending");
        line_tally(&line, ROLE_TEXT, (uint64_t)view.max_ack_pending);
    }
    detail_text(detail, "stream", view.stream);
    detail_text(detail, "account", view.account);
    detail_text(detail, "region", view.region);
    detail_time(detail, "created", view.created_ns);
}

/* The stream's header and as many of its details as leave room for the list. Returns the next row. */
static int draw_stream(const struct screen *screen, const struct area *area)
{
    const struct ui_scope *scope = &screen->state->scope;
    enum ui_panel from = page_list(scope->from);
    size_t count = listing_count(&consumers, screen);
    int most = area->rows / 2 > LIST_FRAME_ROWS ? area->rows / 2 - LIST_FRAME_ROWS : 1;
    int list_rows = LIST_FRAME_ROWS + (count == 0 ? 1 : count < (size_t)most ? (int)count : most);
    struct area above = area_part(area, 0, 1, area->cols, area->rows - 1 - list_rows);
    struct detail detail = {.area = &above};
    char text[2 * UI_NAME_BYTES + 16];

    (void)snprintf(text, sizeof(text), "STREAM  %s/%s", scope->account, scope->stream);
    page_header(screen, area, text);
    if (above.rows < 2 || !panel_lists_streams(from)) {
        return 1;
    }
    panel_by_id(from)->detail(screen, &screen->state->selected[from], &detail);
    if (detail.rows <= above.rows) {
        return 1 + detail.rows;
    }
    struct line line = line_begin(&above, above.rows - 1);
    area_fill(&above, 0, line.row, above.cols, 1, ROLE_TEXT);
    key_label(screen, ACTION_DESCRIBE, "on the stream shows all", text, sizeof(text));
    line_printf(&line, ROLE_DIM, " %d more lines: %s", detail.rows - line.row, text);
    return 1 + above.rows;
}

static void consumers_draw(const struct screen *screen, const struct area *area)
{
    int y = screen->state->scope.is_set ? draw_stream(screen, area) : 0;
    struct area list = area_part(area, 0, y, area->cols, area->rows - y);

    listing_draw(&consumers, screen, &list);
}

LISTING_DEFINE_HOOKS(consumers)

static void consumers_command(const struct screen *screen, size_t row, struct strbuf *out)
{
    struct listing_entry entry;
    struct consumer_view view;

    if (listing_at(&consumers, screen, row, &entry)) {
        view_consumer(screen->model, entry.index, &view);
        nats_command(out, nats_domain_of(screen->model, view.region), "consumer info",
                     TEXT_PARTS(view.stream, view.consumer));
    }
}

const struct panel panel_consumers = {
    .name = "consumers",
    .draw = consumers_draw,
    LISTING_HOOKS,
    .sorts = sorts,
    .command = consumers_command,
    .detail = consumers_detail,
    .detail_preposition = "on",
};

const struct page page_consumers = {
    .name = "consumers",
    .help = "page: consumers, with backlogs, rates and ack floors",
    .key = "C",
    .key_rank = 9,
    .panel = PANEL_CONSUMERS,
    .filter_hint = "name, stream, state or ACCOUNT/NAME",
};

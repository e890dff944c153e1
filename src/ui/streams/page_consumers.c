/*
 * page_consumers.c - the durable consumers that a failover would move, and how far each one has got.
 *
 * See: tests/unit/ui/screen/test_streams.c
 */
#include "farshore/core/view_streams.h"

#include "listing.h"
#include "stream_detail.h"

enum {
    COL_ACCOUNT,
    COL_STREAM,
    COL_CONSUMER,
    COL_REGION,
    COL_STATE,
    COL_PENDING,
    COL_UNACKED,
    COL_REDELIVERED,
    COL_ACK_FLOOR,
    COL_AGE,
    COLS
};

static const struct {
    const char *word;
    enum severity severity;
    const char *meaning;
} states[] = {
    [CONSUMER_STRANDED] = {"CLIENTS WAITING", SEV_CRIT,
                           "Its clients are waiting on a fenced stream, which gets no new "
                           "messages. Connect them to the promoted stream."},
    [CONSUMER_LAST_KNOWN] = {"LAST KNOWN", SEV_WARN,
                             "No server reports this consumer now. Numbers with ~ are the last "
                             "known ones."},
    [CONSUMER_AT_ACK_LIMIT] = {"ACK LIMIT", SEV_WARN,
                               "Delivery is paused at max_ack_pending until its clients "
                               "acknowledge messages."},
    [CONSUMER_REDELIVERING] = {"RETRYING", SEV_WARN,
                               "Some messages were not acknowledged in time, or were rejected, "
                               "and have been redelivered."},
    [CONSUMER_PENDING] = {"PENDING", SEV_INFO, "Messages are waiting to be delivered."},
    [CONSUMER_CAUGHT_UP] = {"CAUGHT UP", SEV_OK, "Every message has been delivered."},
};

static bool read_entry(const struct model *model, size_t index, struct listing_entry *out)
{
    struct consumer_view view;

    view_consumer(model, index, &view);
    *out = (struct listing_entry){.rank = (int)view.state,
                                  .key = view.pending.number,
                                  .name = view.consumer,
                                  .account = view.account,
                                  .within = view.stream};
    return true;
}

static void draw_cells(const struct model *model, size_t index, const struct line *row,
                       const struct column *at)
{
    struct consumer_view view;

    view_consumer(model, index, &view);
    const struct value age = {view.pending.age_ns, 0,
                              view.pending.trust == TRUST_UNKNOWN ? TRUST_UNKNOWN : TRUST_OK};
    column_text(row, &at[COL_REGION], ROLE_TEXT, view.region != NULL ? view.region : "?");
    column_text(row, &at[COL_STATE], role_of_severity(states[view.state].severity),
                states[view.state].word);
    column_value(row, &at[COL_PENDING], FORM_COUNT, &view.pending);
    column_value(row, &at[COL_UNACKED], FORM_COUNT, &view.unacked);
    column_value(row, &at[COL_REDELIVERED], FORM_COUNT, &view.redelivered);
    column_value(row, &at[COL_ACK_FLOOR], FORM_COUNT, &view.ack_floor);
    column_value(row, &at[COL_AGE], FORM_AGE, &age);
}

static const struct listing_kind consumers = {
    .panel = PANEL_CONSUMERS,
    .title = "CONSUMERS",
    .note = "Only durable consumers of mirrored or promoted streams.",
    .empty = "No durable consumer of a mirrored stream has been reported. Consumers are sampled "
             "with the stream configs, about every 10s.",
    .slots = view_consumers,
    .read = read_entry,
    .columns =
        {
            [COL_ACCOUNT] = {.head = "ACCOUNT", .rank = 2},
            [COL_STREAM] = {.head = "STREAM", .rank = 1},
            [COL_CONSUMER] = {.head = "CONSUMER"},
            [COL_REGION] = {.head = "REGION", .rank = RANK_EXTRA + 1, .want = 14},
            [COL_STATE] = {.head = "STATE", .least = 15},
            [COL_PENDING] = {.head = "PENDING", .want = 10, .is_right = true},
            [COL_UNACKED] = {.head = "UNACKED", .rank = 3, .is_right = true},
            [COL_REDELIVERED] = {.head = "REDELIVERED", .rank = 4, .is_right = true},
            [COL_ACK_FLOOR] = {.head = "ACK FLOOR", .rank = 5, .want = 14, .is_right = true},
            [COL_AGE] = {.head = "DATA AGE", .rank = RANK_EXTRA, .is_right = true},
        },
    .column_count = COLS,
    .name_column = COL_CONSUMER,
    .account_column = COL_ACCOUNT,
    .within_column = COL_STREAM,
    .draw_cells = draw_cells,
};

static void consumers_detail(const struct screen *screen, const struct ui_identity *identity,
                             struct detail *detail)
{
    struct consumer_view view;
    size_t index;

    if (!listing_find(&consumers, screen->model, identity, &index)) {
        detail_gone(detail);
        return;
    }
    view_consumer(screen->model, index, &view);
    struct line line = detail_next(detail, "state");
    line_put(&line, role_of_severity(states[view.state].severity), states[view.state].word);
    detail_wrapped(detail, "", ROLE_DIM, states[view.state].meaning);
    detail_value(detail, "pending", FORM_COUNT, &view.pending);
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

static void consumers_draw(const struct screen *screen, const struct area *area)
{
    listing_draw(&consumers, screen, area);
}

static size_t consumers_count(const struct screen *screen)
{
    return listing_count(&consumers, screen);
}

static size_t consumers_selected(const struct screen *screen)
{
    return listing_selected(&consumers, screen);
}

static void consumers_identify(const struct screen *screen, size_t row, struct ui_identity *out)
{
    listing_identify(&consumers, screen, row, out);
}

const struct panel panel_consumers = {
    .name = "consumers",
    .draw = consumers_draw,
    .count = consumers_count,
    .identify = consumers_identify,
    .selected = consumers_selected,
    .detail = consumers_detail,
    .detail_preposition = "on",
};

const struct page page_consumers = {
    .name = "consumers",
    .help = "page: consumers, with pending messages and ack floors",
    .key = "C",
    .key_rank = 9,
    .panel = PANEL_CONSUMERS,
    .filter_hint = "name, stream, state or ACCOUNT/NAME",
};

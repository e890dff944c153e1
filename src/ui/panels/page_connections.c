/*
 * page_connections.c - the busiest client connections of all servers.
 *
 * Rules: the table comes from the app, not the model, so a replay has none. A row that the last
 *        poll did not list is stale: it has closed, or others have become busier.
 * See:   include/farshore/core/connections.h; tests/unit/ui/panels/test_list_pages.c
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/connections.h"
#include "farshore/core/view_account.h"
#include "ui/view/panel.h"
#include "ui/widgets/detail.h"
#include "ui/widgets/list_page.h"

#define ADDRESS_BYTES 80
#define RATE_COLS 9
#define BYTES_COLS 11
#define SUBS_COLS 6

/* Widths, each with the blank after it; 0: the screen is too narrow for that column. */
struct columns {
    int name, account, server, region, address;
    bool has_bytes, has_totals;
};

static const struct connections *table_of(const struct screen *screen)
{
    return screen->replay == NULL ? screen->connections : NULL;
}

static size_t connections_count(const struct screen *screen)
{
    const struct connections *table = table_of(screen);

    return table != NULL && table->state == CONNECTIONS_POLLING ? table->count : 0;
}

static void connections_identify(const struct screen *screen, size_t row, struct ui_identity *out)
{
    const struct connection *connection = &screen->connections->rows[row];
    char name[48];
    char server[UI_NAME_BYTES];

    (void)snprintf(name, sizeof(name), "connection %" PRIu64, connection->id);
    (void)snprintf(server, sizeof(server), "%s in %s", connection->server, connection->region);
    identity_set(out, server, name);
}

static struct value value_of(const struct screen *screen, const struct connection *row,
                             int64_t number)
{
    int64_t age_ns = screen->connections->mono_ns - row->mono_ns;

    return (struct value){.number = number,
                          .age_ns = age_ns > 0 ? age_ns : 0,
                          .trust = number < 0                      ? TRUST_UNKNOWN
                                   : age_ns > CONNECTIONS_STALE_NS ? TRUST_STALE
                                                                   : TRUST_OK};
}

static const char *address_of(const struct connection *row, char out[ADDRESS_BYTES])
{
    bool is_v6 = strchr(row->ip, ':') != NULL;

    if (row->ip[0] == '\0' || row->port < 0) {
        return row->ip;
    }
    (void)snprintf(out, ADDRESS_BYTES, "%s%s%s:%" PRId64, is_v6 ? "[" : "", row->ip,
                   is_v6 ? "]" : "", row->port);
    return out;
}

static struct columns columns_of(int cols)
{
    struct columns at = {.account = cols >= 100 ? 10 : 8,
                         .server = cols >= 160 ? 18 : 11,
                         .region = cols >= 110 ? 7 : 0,
                         .address = cols >= 160   ? 24
                                    : cols >= 140 ? 22
                                                  : 0,
                         .has_bytes = cols >= 100,
                         .has_totals = cols >= 160};
    int numbers = (at.has_totals ? 4 : 2) * RATE_COLS + (at.has_bytes ? 3 : 1) * BYTES_COLS;
    int left = cols - 2 - at.account - at.server - at.region - at.address - numbers - SUBS_COLS;

    at.name = left < 8 ? 8 : left > 48 ? 48 : left;
    return at;
}

static void draw_heads(const struct area *area, int y, const struct columns *at)
{
    struct line line = list_row(area, y, false);

    list_text(&line, ROLE_HEAD, at->name, "CLIENT");
    list_text(&line, ROLE_HEAD, at->account, "ACCOUNT");
    list_text(&line, ROLE_HEAD, at->server, "SERVER");
    list_text(&line, ROLE_HEAD, at->region, "REGION");
    list_text(&line, ROLE_HEAD, at->address, "ADDRESS");
    line_field_right(&line, ROLE_HEAD, RATE_COLS, "MSGS IN");
    line_field_right(&line, ROLE_HEAD, RATE_COLS, "MSGS OUT");
    if (at->has_bytes) {
        line_field_right(&line, ROLE_HEAD, BYTES_COLS, "DATA IN/s");
        line_field_right(&line, ROLE_HEAD, BYTES_COLS, "DATA OUT/s");
    }
    if (at->has_totals) {
        line_field_right(&line, ROLE_HEAD, RATE_COLS, "ALL IN");
        line_field_right(&line, ROLE_HEAD, RATE_COLS, "ALL OUT");
    }
    line_field_right(&line, ROLE_HEAD, BYTES_COLS, "PENDING");
    line_field_right(&line, ROLE_HEAD, SUBS_COLS, "SUBS");
}

static void draw_row(const struct screen *screen, struct line *line, const struct columns *at,
                     const struct connection *row)
{
    const struct {
        enum value_form form;
        int cols;
        int64_t number;
    } cells[] = {
        {FORM_RATE, RATE_COLS, row->per_s[COUNTER_MSGS_IN]},
        {FORM_RATE, RATE_COLS, row->per_s[COUNTER_MSGS_OUT]},
        {FORM_BYTES, at->has_bytes ? BYTES_COLS : 0, row->per_s[COUNTER_BYTES_IN]},
        {FORM_BYTES, at->has_bytes ? BYTES_COLS : 0, row->per_s[COUNTER_BYTES_OUT]},
        {FORM_SHORT, at->has_totals ? RATE_COLS : 0, row->totals[COUNTER_MSGS_IN]},
        {FORM_SHORT, at->has_totals ? RATE_COLS : 0, row->totals[COUNTER_MSGS_OUT]},
        {FORM_BYTES, BYTES_COLS, row->pending_bytes},
        {FORM_SHORT, SUBS_COLS, row->subscriptions},
    };
    char buffer[ADDRESS_BYTES];
    const char *address = address_of(row, buffer);
    bool shows_address = row->name[0] == '\0' && at->address == 0;

    list_text(line, ROLE_TEXT, at->name, shows_address ? address : row->name);
    list_text(line, ROLE_TEXT, at->account, view_account_name(screen->model, row->account));
    list_text(line, ROLE_TEXT, at->server, row->server);
    list_text(line, ROLE_TEXT, at->region, row->region);
    list_text(line, ROLE_DIM, at->address, (int)strlen(address) < at->address ? address : row->ip);
    for (size_t i = 0; i < ARRAY_COUNT(cells); i++) {
        struct value value = value_of(screen, row, cells[i].number);
        if (cells[i].cols > 0) {
            line_value(line, cells[i].form, cells[i].cols, &value);
        }
    }
}

/* NULL: there are rows. */
static const char *why_empty(const struct screen *screen)
{
    const struct connections *table = table_of(screen);

    if (table == NULL) {
        return "Connections are not recorded. Open this page in the live console.";
    }
    switch (table->state) {
    case CONNECTIONS_NO_SYSTEM_ACCOUNT:
        return "Cannot list connections without the system account. Set `nats.view` to the "
               "credentials of one of its users.";
    case CONNECTIONS_DENIED:
        return "Cannot list connections: permission denied. Allow the `view` user to publish to "
               "$SYS.REQ.SERVER.PING.CONNZ.";
    case CONNECTIONS_OFFLINE:
        return "Cannot list connections: farshore is not connected to any server.";
    case CONNECTIONS_POLLING:
        break;
    }
    return table->count > 0            ? NULL
           : table->is_starting        ? "Querying the servers..."
           : table->problem[0] != '\0' ? table->problem
                                       : "The servers report no client connections.";
}

static void connections_draw(const struct screen *screen, const struct area *area)
{
    const struct connections *table = table_of(screen);
    const char *why = why_empty(screen);
    struct columns at = columns_of(area->cols);
    int y = 1;

    page_header(screen, area, "CONNECTIONS  busiest clients first");
    if (why != NULL) {
        (void)line_wrapped(area, y, 1, ROLE_UNKNOWN, why, NULL);
        return;
    }
    if (table->problem[0] != '\0') {
        y = line_wrapped(area, y, 1, ROLE_WARN, table->problem, NULL);
    }
    if (table->is_cut) {
        y = line_wrapped(area, y, 1, ROLE_WARN,
                         "Incomplete: the list is full, and omits clients with fewer messages",
                         NULL);
    }
    draw_heads(area, y++, &at);
    struct list_window window =
        list_window(table->count, selected_row(screen, PANEL_CONNECTIONS), area->rows - y - 1);
    for (size_t i = window.first; i < window.end; i++) {
        struct line line = list_row(area, y++, i == window.selected);
        draw_row(screen, &line, &at, &table->rows[i]);
    }
    list_footer(area, &window, table->count, "IN is from the client. Not recorded.");
}

static void detail_counter(const struct screen *screen, struct detail *detail, const char *label,
                           const struct connection *row, enum connection_counter counter)
{
    bool is_bytes = counter == COUNTER_BYTES_IN || counter == COUNTER_BYTES_OUT;
    struct value total = value_of(screen, row, row->totals[counter]);
    struct value rate = value_of(screen, row, row->per_s[counter]);
    struct line line = detail_next(detail, label);

    line_value(&line, is_bytes ? FORM_BYTES : FORM_COUNT, 16, &total);
    line_put(&line, ROLE_DIM, " in total, now ");
    line_value(&line, is_bytes ? FORM_BYTES : FORM_RATE, 0, &rate);
    line_put(&line, ROLE_TEXT, is_bytes && rate.trust != TRUST_UNKNOWN ? "/s" : "");
}

static void connection_detail(const struct screen *screen, const struct ui_identity *identity,
                              struct detail *detail)
{
    size_t index = selected_row(screen, PANEL_CONNECTIONS);
    char text[ADDRESS_BYTES];

    (void)identity;
    if (index >= connections_count(screen)) {
        detail_gone(detail);
        return;
    }
    const struct connection *row = &table_of(screen)->rows[index];
    struct value rtt = value_of(screen, row, row->rtt_ns);
    struct value pending = value_of(screen, row, row->pending_bytes);
    struct value subscriptions = value_of(screen, row, row->subscriptions);
    detail_text(detail, "client", text_unless_empty(row->name));
    detail_text(detail, "account",
                text_unless_empty(view_account_name(screen->model, row->account)));
    detail_text(detail, "address", text_unless_empty(address_of(row, text)));
    (void)snprintf(text, sizeof(text), "%s %s", row->language, row->version);
    detail_text(detail, "library", row->language[0] != '\0' ? text : NULL);
    (void)time_print_iso(text, row->start_ns);
    detail_text(detail, "connected since", row->start_ns > 0 ? text : NULL);
    detail_counter(screen, detail, "messages in", row, COUNTER_MSGS_IN);
    detail_counter(screen, detail, "messages out", row, COUNTER_MSGS_OUT);
    detail_counter(screen, detail, "bytes in", row, COUNTER_BYTES_IN);
    detail_counter(screen, detail, "bytes out", row, COUNTER_BYTES_OUT);
    detail_value(detail, "pending", FORM_BYTES, &pending);
    detail_value(detail, "subscriptions", FORM_COUNT, &subscriptions);
    detail_value(detail, "round trip", FORM_RTT, &rtt);
}

const struct panel panel_connections = {
    .name = "connections",
    .draw = connections_draw,
    .count = connections_count,
    .identify = connections_identify,
    .detail = connection_detail,
    .detail_preposition = "on",
};

const struct page page_connections = {
    .name = "connections",
    .help = "page: the busiest client connections",
    .key = "N",
    .key_rank = 9,
    .panel = PANEL_CONNECTIONS,
    .not_recorded = "the page of connections",
};

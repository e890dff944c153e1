/*
 * page_connections.c - the busiest client connections of all servers.
 *
 * Rules: the table comes from the app, not the model, so a replay has none. A row that the last
 *        poll did not list is stale: it has closed, or others have become busier.
 * See:   include/farshore/core/formats/connections.h; tests/unit/ui/panels/test_list_pages.c
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/connections.h"
#include "farshore/core/views/view_account.h"

#include "farshore/core/formats/js_api.h"
#include "listing.h"
#include "ui/view/nats_command.h"
#include "ui/widgets/detail.h"

#define ADDRESS_BYTES 80

enum {
    COL_CLIENT,
    COL_ACCOUNT,
    COL_SERVER,
    COL_REGION,
    COL_ADDRESS,
    COL_STATE, /* never shown: a connection has none */
    COL_MSGS_IN,
    COL_MSGS_OUT,
    COL_BYTES_IN,
    COL_BYTES_OUT,
    COL_ALL_IN,
    COL_ALL_OUT,
    COL_PENDING,
    COL_SUBS,
    COLS
};

enum {
    BY_RATE,
    BY_NAME,
    BY_PENDING,
    BY_SUBSCRIPTIONS
};

static const char *const sorts[] = {[BY_RATE] = "rate",
                                    [BY_NAME] = LISTING_BY_NAME,
                                    [BY_PENDING] = "pending",
                                    [BY_SUBSCRIPTIONS] = "subscriptions",
                                    NULL};

static const struct connections *table_of(const struct screen *screen)
{
    return screen->replay == NULL ? screen->connections : NULL;
}

static size_t count_slots(const struct screen *screen)
{
    const struct connections *table = table_of(screen);

    return table != NULL && table->state == CONNECTIONS_POLLING ? table->count : 0;
}

/* The table arrives with the busiest first. A client without a name is listed by its address. */
static bool read_entry(const struct screen *screen, size_t index, size_t sort,
                       struct listing_entry *out)
{
    const struct connection *row = &screen->connections->rows[index];

    *out = (struct listing_entry){.key = sort == BY_PENDING         ? row->pending_bytes
                                         : sort == BY_SUBSCRIPTIONS ? row->subscriptions
                                                                    : -(int64_t)index,
                                  .name = row->name[0] != '\0' ? row->name : row->ip,
                                  .account = view_account_name(screen->model, row->account),
                                  .within = row->region,
                                  .others = {row->server, row->ip}};
    return true;
}

static void identify(const struct screen *screen, const struct listing_entry *entry,
                     struct ui_identity *out)
{
    const struct connection *connection = &screen->connections->rows[entry->index];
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

static void draw_cells(const struct screen *screen, size_t index, const struct line *line,
                       const struct column *at)
{
    const struct connection *row = &screen->connections->rows[index];
    const struct {
        size_t column;
        enum value_form form;
        int64_t number;
    } cells[] = {
        {COL_MSGS_IN, FORM_RATE, row->per_s[COUNTER_MSGS_IN]},
        {COL_MSGS_OUT, FORM_RATE, row->per_s[COUNTER_MSGS_OUT]},
        {COL_BYTES_IN, FORM_BYTES, row->per_s[COUNTER_BYTES_IN]},
        {COL_BYTES_OUT, FORM_BYTES, row->per_s[COUNTER_BYTES_OUT]},
        {COL_ALL_IN, FORM_SHORT, row->totals[COUNTER_MSGS_IN]},
        {COL_ALL_OUT, FORM_SHORT, row->totals[COUNTER_MSGS_OUT]},
        {COL_PENDING, FORM_BYTES, row->pending_bytes},
        {COL_SUBS, FORM_SHORT, row->subscriptions},
    };
    char buffer[ADDRESS_BYTES];
    const char *address = address_of(row, buffer);

    if (row->name[0] == '\0' && (int)strlen(address) <= at[COL_CLIENT].cols) {
        column_text(line, &at[COL_CLIENT], ROLE_TEXT, address);
    }
    listing_server(screen->model, line, &at[COL_SERVER], ROLE_TEXT, text_unless_empty(row->server));
    column_text(line, &at[COL_ADDRESS], ROLE_DIM, address);
    for (size_t i = 0; i < ARRAY_COUNT(cells); i++) {
        struct value value = value_of(screen, row, cells[i].number);
        column_value(line, &at[cells[i].column], cells[i].form, &value);
    }
}

static void widen(const struct screen *screen, const struct listing_visible *, struct column *at)
{
    char buffer[ADDRESS_BYTES];

    listing_widen_for_servers(screen, &at[COL_SERVER]);
    for (size_t i = 0; i < count_slots(screen); i++) {
        const struct connection *row = &screen->connections->rows[i];
        int cols = (int)strlen(address_of(row, buffer));
        column_widen(&at[COL_ADDRESS], cols, cols, cols);
        column_widen(&at[COL_CLIENT], row->name[0] == '\0' ? cols : 0, 0, cols);
    }
}

static int draw_problems(const struct screen *screen, const struct area *area, int y)
{
    const struct connections *table = screen->connections;

    if (table->problem[0] != '\0') {
        y = line_wrapped(area, y, 1, ROLE_WARN, table->problem, NULL);
    }
    if (table->is_cut) {
        y = line_wrapped(area, y, 1, ROLE_WARN,
                         "Incomplete: the list is full, and omits clients with fewer messages",
                         NULL);
    }
    return y;
}

static const struct listing_kind clients = {
    .page = PAGE_CONNECTIONS,
    .title = "CONNECTIONS",
    .order = "busiest clients first",
    .note = "IN is from the client. Not recorded.",
    .empty = "", /* see why_empty() */
    .slots = count_slots,
    .read = read_entry,
    .identify = identify,
    .columns =
        {
            [COL_CLIENT] = {.head = "CLIENT"},
            [COL_ACCOUNT] = {.head = "ACCOUNT", .rank = 3},
            [COL_SERVER] = {.head = "SERVER", .rank = 2},
            [COL_REGION] = {.head = "REGION", .rank = 7},
            [COL_ADDRESS] = {.head = "ADDRESS", .rank = RANK_EXTRA},
            [COL_MSGS_IN] = {.head = "MSGS IN", .is_right = true},
            [COL_MSGS_OUT] = {.head = "MSGS OUT", .is_right = true},
            [COL_BYTES_IN] = {.head = "DATA IN/s", .rank = 5, .least = 10, .is_right = true},
            [COL_BYTES_OUT] = {.head = "DATA OUT/s", .rank = 6, .is_right = true},
            [COL_ALL_IN] = {.head = "ALL IN", .rank = RANK_EXTRA + 1, .is_right = true},
            [COL_ALL_OUT] = {.head = "ALL OUT", .rank = RANK_EXTRA + 2, .is_right = true},
            [COL_PENDING] = {.head = "PENDING", .rank = 1, .least = 9, .is_right = true},
            [COL_SUBS] = {.head = "SUBS", .rank = 4, .least = 5, .is_right = true},
        },
    .column_count = COLS,
    .name_column = COL_CLIENT,
    .account_column = COL_ACCOUNT,
    .within_column = COL_REGION,
    .state_column = COL_STATE,
    .widen = widen,
    .draw_summary = draw_problems,
    .draw_cells = draw_cells,
};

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
        return "Cannot list connections: permission denied. Allow the `view` user to publish "
               "to " SYS_PING_CONNZ ".";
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
    const char *why = why_empty(screen);

    if (why == NULL) {
        listing_draw(&clients, screen, area);
        return;
    }
    page_header(screen, area, "CONNECTIONS  busiest clients first");
    (void)line_wrapped(area, 1, 1, ROLE_UNKNOWN, why, NULL);
}

LISTING_DEFINE_HOOKS(clients)

static void connection_command(const struct screen *screen, size_t row, struct strbuf *out)
{
    struct listing_entry entry;

    if (listing_at(&clients, screen, row, &entry)) {
        const struct connection *connection = &screen->connections->rows[entry.index];
        strbuf_put(out, "nats server request connections");
        command_option(out, "name", connection->server);
        strbuf_printf(out, " --filter-cid=%" PRIu64, connection->id);
    }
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
    size_t index;
    char text[ADDRESS_BYTES];

    if (!listing_find(&clients, screen, identity, &index)) {
        detail_gone(detail);
        return;
    }
    const struct connection *row = &screen->connections->rows[index];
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
    LISTING_HOOKS,
    .sorts = sorts,
    .command = connection_command,
    .detail = connection_detail,
    .detail_preposition = "on",
};

const struct page page_connections = {
    .name = "connections",
    .help = "page: the busiest client connections",
    .key = "N",
    .key_rank = 9,
    .panel = PANEL_CONNECTIONS,
    .filter_hint = "client, server, address or ACCOUNT/NAME",
    .not_recorded = "the page of connections",
};

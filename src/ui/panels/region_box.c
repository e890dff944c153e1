/*
 * region_box.c - one or two regions as boxes, with the link between them.
 *
 * How:   a box has a row for NATS, for Kubernetes, for each probe and for the clients; on a tall screen also for each server.
 * Rules: what a probe found is wrapped, never cut. A fact that has no room is left out whole.
 */
#include "region_box.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/health/witness.h"
#include "farshore/core/views/view_account_api.h"
#include "farshore/core/views/view_topology.h"

#include "region_servers.h"
#include "ui/widgets/kube_line.h"
#include "ui/widgets/place_names.h"

#define LINK_COLS 17
#define LINK_COLS_NARROW 13
#define LABEL_COLS_LEAST 7
#define LABEL_COLS_NARROW 9 /* "probe api"; a longer one moves only its own text */
#define NARROW_COLS 45
#define PROBES_MOST 4
#define FACTS_MOST (PROBES_MOST + 3) /* with NATS, Kubernetes and the clients */
#define SERVERS_MOST 8
#define SERVERS_SCREEN_ROWS 30 /* minimum screen height for listing servers */
#define SERVERS_BOX_COLS 38
#define PROBE_PREFIX "probe " /* of a signal's name; docs/reference/formats.md "Status" */

struct fact {
    char label[WITNESS_NAME_BYTES];
    struct segment text;
    bool has_clauses; /* the last ones are dropped before it is wrapped */
};

struct facts {
    struct region_view region;
    struct fact rows[FACTS_MOST];
    size_t count;
};

static struct segment *add_fact(struct facts *facts, const char *label, enum theme_role role,
                                const char *text)
{
    struct fact *fact = &facts->rows[facts->count++];

    text_copy(fact->label, sizeof(fact->label), label);
    segment_set(&fact->text, role, 0, text);
    fact->has_clauses = false;
    return &fact->text;
}

static void add_servers(const struct model *model, struct facts *facts)
{
    const struct region_view *region = &facts->region;
    struct server_view server;
    int64_t seen_ns = -1;
    bool has_leader = false;
    char age[DURATION_TEXT_BYTES];
    char note[64] = "";
    char text[128];

    for (size_t i = 0; i < view_servers(model); i++) {
        view_server(model, i, &server);
        if (text_equal(server.region, region->name)) {
            has_leader = has_leader || (server.is_meta_leader && server.state == SERVER_UP);
            seen_ns = server.age_ns >= 0 && (seen_ns < 0 || server.age_ns < seen_ns) ? server.age_ns
                                                                                     : seen_ns;
        }
    }
    if (!view_has_system_account(model) || region->servers == 0) {
        (void)add_fact(facts, "NATS", region->verdict == VERDICT_OK ? ROLE_TEXT : ROLE_UNKNOWN,
                       region->conn != CONN_UP && region->conn_reason != NULL ? region->conn_reason
                                                                              : region->reason);
        return;
    }
    if (region->servers_up == 0 && seen_ns >= 0) {
        (void)duration_print_age(age, seen_ns);
        (void)snprintf(note, sizeof(note), ", seen %s ago", age);
    } else if (has_leader) {
        text_copy(note, sizeof(note), ", meta leader");
    }
    (void)snprintf(text, sizeof(text), "%u/%u servers up%s", region->servers_up, region->servers,
                   note);
    struct segment *fact = add_fact(facts, "NATS",
                                    region->servers_up == region->servers ? ROLE_TEXT
                                    : region->verdict == VERDICT_BLIND    ? ROLE_UNKNOWN
                                    : region->servers_up > 0              ? ROLE_WARN
                                                                          : ROLE_CRIT,
                                    text);
    (void)snprintf(text, sizeof(text), "%u/%u up%s", region->servers_up, region->servers, note);
    segment_set_brief(fact, 0, text);
}

/* "connection reset by peer" of "reset: connection reset by peer". */
static const char *without_repeat(const char *detail)
{
    const char *rest = strstr(detail, ": ");
    char result[WITNESS_DETAIL_BYTES];

    if (rest == NULL) {
        return detail;
    }
    text_copy(result, (size_t)(rest - detail) + 1, detail);
    return strstr(rest, result) != NULL ? rest + 2 : detail;
}

/* Those that fail come first. */
static void add_probes(const struct model *model, size_t index, struct facts *facts)
{
    struct witness_view signals[WITNESSES_MOST];
    size_t count = view_witnesses(model, index, signals);
    size_t end = facts->count + PROBES_MOST;

    for (int is_up = 0; is_up < 2; is_up++) {
        for (size_t i = 0; i < count && facts->count < end; i++) {
            const struct witness_view *signal = &signals[i];
            if (strncmp(signal->name, PROBE_PREFIX, strlen(PROBE_PREFIX)) == 0 &&
                (signal->says == SAYS_UP) == (is_up == 1)) {
                (void)add_fact(facts, signal->name,
                               is_up ? ROLE_TEXT
                               : signal->says == SAYS_SILENT
                                   ? ROLE_CRIT
                                   : role_of_severity(severity_of_says(signal->says)),
                               without_repeat(signal->detail));
            }
        }
    }
}

static void add_clients(const struct model *model, struct facts *facts)
{
    const struct region_view *region = &facts->region;
    char count[VALUE_TEXT_BYTES];
    char age[DURATION_TEXT_BYTES];
    char text[160];
    enum theme_role role = value_text(count, FORM_COUNT, &region->shown_clients);

    if (!view_has_system_account(model)) {
        (void)add_fact(facts, "servers", ROLE_DIM, NO_SYSTEM_ACCOUNT_TEXT);
        return;
    }
    if (region->shown_clients.trust == TRUST_UNKNOWN) {
        text_copy(text, sizeof(text), "unknown");
    } else if (region->shown_clients.trust != TRUST_OK) {
        (void)duration_print_age(age, region->shown_clients.age_ns);
        (void)snprintf(text, sizeof(text), "%s (%s ago)", count + 1, age); /* without its "~" */
    } else if (region->shows_own_clients) {
        (void)snprintf(text, sizeof(text), "%s with farshore's", count);
    } else if (region->shown_delta_60s != 0) {
        (void)snprintf(text, sizeof(text), "%s (%+lld in 60s)", count,
                       (long long)region->shown_delta_60s);
    } else {
        text_copy(text, sizeof(text), count);
    }
    (void)add_fact(facts, "clients", role, text);
}

static void add_kubernetes(const struct screen *screen, size_t index, struct facts *facts)
{
    struct segment line;

    if (kube_line_read(screen->model, screen->kube, index, &line)) {
        struct segment *fact = add_fact(facts, "Kubernetes", line.role, line.text);
        segment_set_brief(fact, 0, line.role == ROLE_OK ? line.brief : ""); /* a fault is wrapped */
        facts->rows[facts->count - 1].has_clauses = true;
    }
}

static void facts_read(const struct screen *screen, size_t index, struct facts *out)
{
    const struct model *model = screen->model;

    out->count = 0;
    view_region(model, index, &out->region);
    add_servers(model, out);
    add_kubernetes(screen, index, out);
    add_probes(model, index, out);
    add_clients(model, out);
}

/* Draw the facts that fit whole. Returns the rows that all of them take. */
static int draw_facts(const struct facts *facts, const struct area *inside)
{
    struct area nowhere = area_part(inside, 0, 0, inside->cols, 0);
    bool is_ascii = inside->grid->is_ascii;
    bool is_narrow = inside->cols < NARROW_COLS;
    int widest = LABEL_COLS_LEAST;
    int y = 0;

    for (size_t i = 0; i < facts->count; i++) {
        int cols = grid_text_cols(facts->rows[i].label, is_ascii);
        widest = cols > widest && (!is_narrow || cols <= LABEL_COLS_NARROW) ? cols : widest;
    }
    for (size_t i = 0; i < facts->count; i++) {
        const struct fact *fact = &facts->rows[i];
        const char *label = fact->has_clauses && is_narrow ? "K8s" : fact->label;
        if (grid_text_cols(label, is_ascii) > inside->cols / 3 && strchr(label, ' ') != NULL) {
            label = strchr(label, ' ') + 1; /* a probe by its name alone */
        }
        int label_cols = grid_text_cols(label, is_ascii);
        label_cols = label_cols > widest ? label_cols : widest;
        label_cols = label_cols > inside->cols / 3 ? inside->cols / 3 : label_cols;
        int at = label_cols + (is_narrow ? 2 : 3);
        char whole[SEGMENT_BYTES];
        text_copy(whole, sizeof(whole), fact->text.text);
        if (fact->has_clauses) {
            kube_line_shorten(whole, inside->cols - at - 1, is_ascii);
        }
        bool is_long = grid_text_cols(whole, is_ascii) > inside->cols - at;
        const char *text = is_long && fact->text.brief[0] != '\0' ? fact->text.brief : whole;
        int end = line_wrapped(&nowhere, y, at, fact->text.role, text, NULL);
        if (end <= inside->rows || i == 0) {
            struct line line = line_begin(inside, y);
            line_to(&line, 1);
            line_field(&line, ROLE_HEAD, label_cols, label);
            (void)line_wrapped(inside, y, at, fact->text.role, text, &line);
        }
        y = end;
    }
    return y;
}

static int server_rows(const struct screen *screen, const char *region, int cols)
{
    size_t count = region_servers_count(screen->model, region);

    return screen->root.rows < SERVERS_SCREEN_ROWS || cols < SERVERS_BOX_COLS ||
                   !view_has_system_account(screen->model)
               ? 0
           : count < SERVERS_MOST ? (int)count
                                  : SERVERS_MOST;
}

/* The frame takes the colour of a verdict that is not OK. Its title is "rg1 primary --- DOWN". */
static void draw_frame(const struct model *model, const struct area *box,
                       const struct region_view *region, bool is_selected)
{
    enum severity severity = severity_of_verdict(region->verdict);
    enum theme_role role = severity == SEV_OK ? ROLE_RULE : role_of_severity(severity);
    const char *word = verdict_word(region->verdict);
    const char *kind = name_of(&names_region_role, region->role);
    int word_at = box->cols - 4 - (int)strlen(word);
    int name_cols = grid_text_cols(region->name, box->grid->is_ascii);
    struct place_names regions;

    for (int y = 0; y < box->rows; y++) {
        bool is_top = y == 0;
        bool is_edge = is_top || y == box->rows - 1;
        enum theme_glyph left = !is_edge ? GLYPH_BAR : is_top ? GLYPH_CORNER_TL : GLYPH_CORNER_BL;
        enum theme_glyph right = !is_edge ? GLYPH_BAR : is_top ? GLYPH_CORNER_TR : GLYPH_CORNER_BR;
        area_repeat(box, 0, y, role, 0, glyph_text(box, GLYPH_RULE), is_edge ? box->cols : 0);
        (void)area_put(box, 0, y, role, 0, glyph_text(box, left));
        (void)area_put(box, box->cols - 1, y, role, 0, glyph_text(box, right));
    }
    struct line line = line_begin(box, 0);
    line.at = 2;
    line.marks = is_selected ? MARK_SELECTED : 0;
    line_put(&line, ROLE_TEXT, is_selected ? glyph_text(box, GLYPH_CURSOR) : " ");
    line_name(&line, ROLE_TITLE, name_cols < word_at - 4 ? name_cols : word_at - 4, region->name,
              name_cols <= word_at - 4 ? NULL : region_names(model, &regions));
    line_put(&line, ROLE_TEXT, " ");
    line.marks = 0;
    if (line.at + (int)strlen(kind) + 2 < word_at) {
        line_printf(&line, ROLE_TEXT, " %s ", kind);
    }
    line_to(&line, word_at);
    line_printf(&line, role_of_severity(severity), " %s ", word);
}

/* Returns the rows that the box needs, regardless of the area's height. */
static int draw_box(const struct screen *screen, const struct area *box, size_t index,
                    bool is_selected)
{
    struct area inside =
        area_part(box, 1, box->rows > 0 ? 1 : 0, box->cols - 2, box->rows > 2 ? box->rows - 2 : 0);
    struct facts facts;

    facts_read(screen, index, &facts);
    draw_frame(screen->model, box, &facts.region, is_selected);
    int y = draw_facts(&facts, &inside);
    int servers = server_rows(screen, facts.region.name, inside.cols);
    int room = inside.rows - y;
    if (servers > 0 && (room >= servers || room >= 2)) {
        region_servers_draw(screen, &inside, y, room < servers ? room : servers, &facts.region);
    }
    return 2 + y + servers;
}

/* Of a link's two directions, the higher figures that are known. */
struct link_peaks {
    struct value bytes_per_s, backlog_ns;
    bool is_congested;
};

static void raise_peak(struct value *peak, struct value value)
{
    if (value.trust != TRUST_UNKNOWN &&
        (peak->trust == TRUST_UNKNOWN || value.number > peak->number)) {
        *peak = value;
    }
}

/* "OK rtt 84ms", "DOWN": one direction of the link, which also raises the peaks. */
static enum theme_role link_text(const struct model *model, const char *from, const char *to,
                                 bool has_rtt, struct link_peaks *peaks, char *out,
                                 size_t out_bytes)
{
    struct link_view link;
    char rtt[VALUE_TEXT_BYTES] = "";

    for (size_t i = 0; i < view_links(model); i++) {
        view_link(model, i, &link);
        if (!text_equal(link.from, from) || !text_equal(link.to, to)) {
            continue;
        }
        if (view_link_is_indirect(model, i)) {
            text_copy(out, out_bytes, "indirect");
            return ROLE_DIM;
        }
        raise_peak(&peaks->bytes_per_s, link.bytes_per_s);
        raise_peak(&peaks->backlog_ns, link.backlog_ns);
        peaks->is_congested = peaks->is_congested || link.is_congested == TRI_YES;
        if (has_rtt && link_severity(&link) == SEV_OK && link.rtt_ns.trust != TRUST_UNKNOWN) {
            (void)value_text(rtt, FORM_RTT, &link.rtt_ns);
        }
        (void)snprintf(out, out_bytes, "%s%s%s", link_word(&link), rtt[0] != '\0' ? " rtt " : "",
                       rtt);
        return role_of_severity(link_severity(&link));
    }
    text_copy(out, out_bytes, "UNKNOWN");
    return ROLE_UNKNOWN;
}

static void put_centred(const struct area *area, int y, enum theme_role role, const char *text)
{
    (void)area_put(area, (area->cols - grid_text_cols(text, area->grid->is_ascii)) / 2, y, role, 0,
                   text);
}

/* The throughput above the arrows, after the link's kind if there is space, and the backlog below them. */
static void draw_peaks(const struct area *area, const char *kind, const struct link_peaks *peaks)
{
    char value[VALUE_TEXT_BYTES];
    char text[VALUE_TEXT_BYTES + 16];

    (void)value_text(value, FORM_THROUGHPUT, &peaks->bytes_per_s);
    (void)snprintf(text, sizeof(text), "%s %s", kind, value);
    put_centred(area, 0, ROLE_HEAD,
                peaks->bytes_per_s.trust == TRUST_UNKNOWN ? kind
                : area->cols >= LINK_COLS                 ? text
                                                          : value);
    if (peaks->backlog_ns.trust != TRUST_UNKNOWN) {
        (void)value_text(value, area->cols >= LINK_COLS ? FORM_LAG : FORM_AGE, &peaks->backlog_ns);
        (void)snprintf(text, sizeof(text), "backlog %s", value);
        put_centred(area, 3, peaks->is_congested ? ROLE_WARN : ROLE_HEAD, text);
    }
}

static void draw_link(const struct screen *screen, const struct region_boxes *boxes,
                      const struct area *area)
{
    enum topology topology = view_topology(screen->model);
    struct region_view ends[2];
    char state[64];
    char text[sizeof(state) + 2];
    struct link_peaks peaks = {.bytes_per_s.trust = TRUST_UNKNOWN,
                               .backlog_ns.trust = TRUST_UNKNOWN};
    const char *kind = topology == TOPOLOGY_LEAF_NODES        ? "leaf link"
                       : topology == TOPOLOGY_STRETCH_CLUSTER ? "routes"
                       : topology == TOPOLOGY_UNKNOWN || topology == TOPOLOGY_ACCOUNT_ONLY
                           ? "link"
                           : "gateway";

    if (!view_has_system_account(screen->model)) {
        put_centred(area, 0, ROLE_HEAD, kind);
        put_centred(area, 1, ROLE_DIM, "not visible");
        return;
    }
    view_region(screen->model, boxes->region[0], &ends[0]);
    view_region(screen->model, boxes->region[1], &ends[1]);
    for (int side = 0; side < 2; side++) {
        enum theme_role role = link_text(screen->model, ends[side].name, ends[1 - side].name,
                                         area->cols >= LINK_COLS, &peaks, state, sizeof(state));
        area_repeat(area, 0, 1 + side, role, 0, glyph_text(area, GLYPH_RULE), area->cols);
        (void)area_put(area, side == 0 ? area->cols - 1 : 0, 1 + side, role, 0,
                       side == 0 ? ">" : "<");
        (void)snprintf(text, sizeof(text), " %s ", state);
        put_centred(area, 1 + side, role, text);
    }
    draw_peaks(area, kind, &peaks);
}

static int draw_boxes(const struct screen *screen, const struct region_boxes *boxes,
                      const struct area *area)
{
    int link_cols = area->cols >= LAYOUT_WIDE_COLS ? LINK_COLS : LINK_COLS_NARROW;
    int left_cols = boxes->count == 1 ? area->cols : (area->cols - link_cols) / 2;
    struct area left = area_part(area, 0, 0, left_cols, area->rows);
    int rows = draw_box(screen, &left, boxes->region[0], boxes->is_selected[0]);

    if (boxes->count == 2) {
        struct area link = area_part(area, left_cols, 0, link_cols, area->rows);
        struct area right = area_part(area, left_cols + link_cols, 0,
                                      area->cols - left_cols - link_cols, area->rows);
        int right_rows = draw_box(screen, &right, boxes->region[1], boxes->is_selected[1]);
        rows = right_rows > rows ? right_rows : rows;
        draw_link(screen, boxes, &link);
    }
    return rows;
}

int region_boxes_rows(const struct screen *screen, const struct region_boxes *boxes, int cols)
{
    struct area nowhere = area_part(&screen->root, 0, 0, cols, 0);

    return draw_boxes(screen, boxes, &nowhere);
}

void region_boxes_draw(const struct screen *screen, const struct region_boxes *boxes,
                       const struct area *area)
{
    (void)draw_boxes(screen, boxes, area);
}

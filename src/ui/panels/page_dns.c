/*
 * page_dns.c - the DNS page (`d`): each record, and every queried server's answer.
 *
 * Why:   it shows which server still returns a wrong address, and when that answer expires.
 * How:   worst record first: its target, the progress of a change, warnings, and a line per answer.
 * Rules: outdated answers are marked OLD. Remaining TTLs are counted down by the model.
 * See:   dns.c; docs/guide/dns.md "States"
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"

#include "ui/widgets/dns.h"
#include "ui/widgets/place_names.h"
#include "ui/widgets/screen.h"

#define LABEL_AT 4
#define TEXT_AT 13
#define ROLE_COLS 8
#define REGION_COLS 8
#define SERVER_AND_ANSWER_COLS 39 /* that a long region's name leaves to them */
#define TTL_COLS 5
#define ANSWER_COLS_LEAST 8
#define ALL_COLS 60 /* minimum width for the role and region columns */
#define SERIAL_COLS 11
#define RTT_COLS 7
#define AGE_COLS 5
#define MARK_COLS 4 /* " OLD" */

/* The x positions of the answer columns; 0 if a column does not fit. */
struct answer_columns {
    int server, value, region, ttl, serial, rtt, age, mark;
    const struct name_set *regions;
};

/* The answer's values, or the reason why there are none. */
static const char *answer_text(const struct dns_answer_view *answer)
{
    return answer->values[0] != '\0' ? answer->values
                                     : name_of(&names_dns_outcome, answer->outcome);
}

/* The answer column gets the width it needs, up to half; the server column gets the rest. */
static struct answer_columns columns_of(const struct screen *screen, const struct area *area,
                                        uint32_t index, struct place_names *regions)
{
    struct answer_columns out = {.regions = region_names(screen->model, regions),
                                 .age = area->cols - AGE_COLS - MARK_COLS - 1,
                                 .mark = area->cols - MARK_COLS - 1};
    struct dns_answer_view answer;
    int end = out.age;
    int value = ANSWER_COLS_LEAST;

    if (area->cols >= LAYOUT_WIDE_COLS) {
        out.rtt = end -= RTT_COLS + 1;
        out.serial = end -= SERIAL_COLS + 1;
    }
    out.ttl = end -= TTL_COLS + 1;
    out.server = area->cols >= ALL_COLS ? LABEL_AT + ROLE_COLS + 1 : LABEL_AT;
    if (area->cols >= ALL_COLS) {
        int widest = name_set_cols(out.regions, area->grid->is_ascii);
        int spare = end - out.server - SERVER_AND_ANSWER_COLS;
        widest = widest < spare ? widest : spare;
        out.region = end -= (widest > REGION_COLS ? widest : REGION_COLS) + 1;
    }
    for (uint32_t i = 0; i < view_dns_answers(screen->model, index); i++) {
        view_dns_answer(screen->model, index, i, &answer);
        int cols = grid_text_cols(answer_text(&answer), area->grid->is_ascii);
        value = cols > value ? cols : value;
    }
    int most = (end - out.server) / 2;
    out.value = end - (value < most ? value : most) - 1;
    return out;
}

static void put_in(struct line *line, enum theme_role role, int at, int end, const char *text)
{
    line->at = at;
    line_field(line, role, end - at - 1 > 0 ? end - at - 1 : 0, text);
}

static void draw_heads(const struct area *area, int y, const struct answer_columns *at)
{
    struct line line = line_begin(area, y);

    line_to(&line, LABEL_AT);
    line_put(&line, ROLE_HEAD, "SERVER");
    line.at = at->value;
    line_put(&line, ROLE_HEAD, "ANSWER");
    if (at->region > 0) {
        line.at = at->region;
        line_put(&line, ROLE_HEAD, "REGION");
    }
    line.at = at->ttl;
    line_field_right(&line, ROLE_HEAD, TTL_COLS, "TTL");
    if (at->serial > 0) {
        line.at = at->serial;
        line_field_right(&line, ROLE_HEAD, SERIAL_COLS, "SERIAL");
        line.at = at->rtt;
        line_field_right(&line, ROLE_HEAD, RTT_COLS, "RTT");
    }
    line.at = at->age;
    line_field_right(&line, ROLE_HEAD, AGE_COLS, "AGE");
}

static void draw_numbers(struct line *line, const struct dns_answer_view *answer,
                         const struct answer_columns *at)
{
    struct value ttl = {.number = answer->ttl_s,
                        .age_ns = answer->age_ns,
                        .trust = answer->ttl_s < 0 ? TRUST_UNKNOWN : answer->trust};
    struct value rtt = {.number = answer->rtt_ns,
                        .age_ns = answer->age_ns,
                        .trust = answer->rtt_ns < 0 ? TRUST_UNKNOWN : answer->trust};
    char serial[16] = "";

    line->at = at->ttl;
    line_value(line, FORM_COUNT, TTL_COLS, &ttl);
    if (at->serial > 0) {
        if (answer->serial > 0) {
            (void)snprintf(serial, sizeof(serial), "%u", answer->serial);
        }
        line->at = at->serial;
        line_field_right(line, answer->trust == TRUST_OK ? ROLE_TEXT : ROLE_STALE, SERIAL_COLS,
                         serial);
        line->at = at->rtt;
        line_value(line, FORM_RTT, RTT_COLS, &rtt);
    }
    line->at = at->age;
    line_age(line, answer->trust == TRUST_OK ? ROLE_DIM : ROLE_STALE, AGE_COLS, answer->age_ns);
}

/* Returns the next row. Values too long for their column continue in extra rows. */
static int draw_answer(const struct area *area, int y, const struct dns_answer_view *answer,
                       bool has_values, const struct answer_columns *at)
{
    struct line line = line_begin(area, y);
    bool is_old =
        answer->is_old && has_values; /* if the record is gone, old answers are the good ones */
    enum theme_role role = answer->trust != TRUST_OK   ? ROLE_STALE
                           : is_old                    ? ROLE_WARN
                           : answer->values[0] != '\0' ? ROLE_TEXT
                                                       : ROLE_WARN;

    if (at->server > LABEL_AT) {
        put_in(&line, ROLE_LABEL, LABEL_AT, at->server, name_of(&names_dns_role, answer->role));
    }
    put_in(&line, ROLE_TEXT, at->server, at->value, answer->server);
    put_in(&line, role, at->value, at->region > 0 ? at->region : at->ttl, answer_text(answer));
    if (at->region > 0) {
        line.at = at->region;
        line_name(&line, role, at->ttl - at->region - 1,
                  answer->region != NULL ? answer->region : "-", at->regions);
    }
    draw_numbers(&line, answer, at);
    if (is_old) {
        line.at = at->mark + 1;
        line_put(&line, ROLE_WARN, "OLD");
    }
    int room = (at->region > 0 ? at->region : at->ttl) - at->value - 1;
    return grid_text_cols(answer_text(answer), area->grid->is_ascii) <= room
               ? y + 1
               : line_wrapped(area, y + 1, at->server, role, answer_text(answer), NULL);
}

/* Describe where a record points, in words. */
static void target_text(const struct dns_record_view *record, const char *word, char *out,
                        size_t out_bytes)
{
    bool is_wrong = record->severity >= SEV_WARN;
    bool is_of_region = strcmp(word, DNS_NO_WRITES) != 0;

    switch (record->verdict) {
    case DNS_PRIMARY:
    case DNS_STANDBY:
        (void)snprintf(out, out_bytes, "to %s%s%s", record->region != NULL ? record->region : "?",
                       !is_wrong      ? ""
                       : is_of_region ? ", which is "
                                      : ", which does not accept writes",
                       is_wrong && is_of_region ? word : "");
        return;
    case DNS_MIXED:
        if (record->to != NULL) {
            (void)snprintf(out, out_bytes, "to %s, but some servers still return the old answer",
                           record->to);
            return;
        }
        (void)snprintf(out, out_bytes, "to several regions: the answers differ");
        return;
    case DNS_EMPTY:
        (void)snprintf(out, out_bytes, "NOWHERE: %s has no such record",
                       record->basis == DNS_BASIS_API ? "the provider" : "an authoritative server");
        return;
    case DNS_FOREIGN:
        (void)snprintf(out, out_bytes, "to an address that belongs to no configured region");
        return;
    case DNS_UNKNOWN:
        break;
    }
    (void)snprintf(out, out_bytes, "unknown%s",
                   record->remark != NULL ? "" : ": no authoritative server has answered");
}

static int put_words(const struct area *area, int y, const char *label, enum theme_role role,
                     const char *text)
{
    struct line line = line_begin(area, y);

    line_to(&line, LABEL_AT);
    line_put(&line, ROLE_HEAD, label);
    return line_wrapped(area, y, TEXT_AT, role, text, &line);
}

/* "4 of 4 name servers, 2 of 5 resolvers; old answers expire in 41s". */
static void propagation_text(const struct dns_record_view *record, char *out, size_t out_bytes)
{
    char left[DURATION_TEXT_BYTES] = "";

    if (record->values[0] == '\0') {
        (void)snprintf(out, out_bytes, "%u of %u name servers agree", record->auth_agree,
                       record->auth_of);
        return;
    }
    (void)duration_print_age(left, record->old_gone_ns);
    (void)snprintf(out, out_bytes, "%u of %u name servers, %u of %u resolvers%s%s",
                   record->auth_agree, record->auth_of, record->cache_agree, record->cache_of,
                   record->old_gone_ns > 0 ? "; old answers expire in "
                   : record->old_gone_ns < 0 && record->to != NULL
                       ? "; a name server still returns the old answer"
                       : "",
                   record->old_gone_ns > 0 ? left : "");
}

static int draw_head(const struct screen *screen, const struct area *area, int y,
                     const struct dns_record_view *record)
{
    struct line line = line_begin(area, y);
    char text[DNS_TEXT_BYTES * 2];

    line_to(&line, 1);
    dns_name_text(record, text, sizeof(text));
    line_put(&line, ROLE_TITLE, text);
    line.at += 2;
    line_put(&line, role_of_severity(record->severity), dns_state_word(screen->model, record));
    line.at += 2;
    if (record->provider != NULL) {
        line_printf(&line, ROLE_DIM, "provider %s", record->provider);
    }
    target_text(record, dns_state_word(screen->model, record), text, sizeof(text));
    return put_words(area, y + 1, "points", role_of_severity(record->severity), text);
}

static int draw_record(const struct screen *screen, const struct area *area, int y, uint32_t index)
{
    struct place_names regions;
    struct answer_columns at = columns_of(screen, area, index, &regions);
    struct dns_record_view record;
    struct dns_answer_view answer;
    char text[DNS_TEXT_BYTES * 2];

    view_dns_record(screen->model, index, &record);
    y = draw_head(screen, area, y, &record);
    propagation_text(&record, text, sizeof(text));
    if (record.answering != DNS_PAIR_NONE) {
        y = put_words(area, y, "failover",
                      record.is_diverted                     ? ROLE_WARN
                      : record.answering == DNS_PAIR_UNKNOWN ? ROLE_UNKNOWN
                                                             : ROLE_TEXT,
                      record.failover);
    }
    if (record.remark != NULL) {
        y = put_words(area, y, "note", ROLE_TEXT, record.remark);
    }
    y = record.verdict != DNS_UNKNOWN && record.remark == NULL
            ? put_words(area, y, record.values[0] != '\0' ? "updated" : "", ROLE_TEXT, text)
            : y;
    if (record.note[0] != '\0') {
        y = put_words(area, y, "warning", ROLE_WARN, record.note);
    }
    uint32_t count = view_dns_answers(screen->model, index);
    if (count > 0) {
        draw_heads(area, y++, &at);
    }
    for (uint32_t i = 0; i < count; i++) {
        view_dns_answer(screen->model, index, i, &answer);
        y = draw_answer(area, y, &answer, record.values[0] != '\0', &at);
    }
    return y + 1;
}

static int dns_page_draw(const struct screen *screen, const struct area *body, int y)
{
    struct dns_rows rows;

    dns_rows_read(screen->model, &rows);
    for (uint32_t i = 0; i < rows.count; i++) {
        y = draw_record(screen, body, y, rows.order[i]);
    }
    if (rows.count == 0) {
        y = line_wrapped(body, y, 1, ROLE_UNKNOWN,
                         "DNS is not monitored: no `dns.records` are configured", NULL);
        y = line_wrapped(body, y + 1, 4, ROLE_DIM,
                         "Configure them to see where each name points, what each server answers, "
                         "and when cached answers expire.",
                         NULL);
    } else if (rows.all > rows.count) {
        struct line line = line_begin(body, y++);
        line_to(&line, 1);
        line_tally(&line, ROLE_WARN, rows.all - rows.count);
        line_put(&line, ROLE_WARN, " more records: farshore status lists all");
    }
    return y;
}

const struct page page_dns = {
    .name = "dns",
    .help = "page: DNS records and each server's answer",
    .key = "d",
    .key_rank = 9,
    .title = "DNS  where each name points",
    .draw = dns_page_draw,
};

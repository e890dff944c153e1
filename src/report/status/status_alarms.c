/*
 * status_alarms.c - alarms about single streams, the harm of a return, and kept mirrors, in `status`.
 */
#include <stdio.h>

#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/health/view_alarms.h"
#include "farshore/core/health/view_harm.h"
#include "farshore/core/health/view_orphans.h"
#include "farshore/core/views/view_account.h"
#include "section.h"

static void json_returns(const struct status_input *in, struct json_out *out)
{
    struct harm_view harm;
    json_open(out, "returns", '[');
    for (size_t at = 0; view_harm(in->model, &at, &harm);) {
        json_open(out, NULL, '{');
        json_text(out, "account", harm.account);
        json_text(out, "account_key", view_account_key(in->model, harm.account));
        json_text(out, "stream", harm.stream);
        json_text(out, "region", harm.region);
        json_text(out, "state", name_of(&names_harm_state, harm.state));
        json_int_or_null(out, "writes_at_least", harm.writes > 0, harm.writes);
        json_time(out, "returned_at", harm.back_at_ns);
        json_close(out, '}');
    }
    json_close(out, ']');
}

/* One line for each region and state, because most streams of a return share their state. */
static void text_returns(const struct status_input *in, struct strbuf *out)
{
    static const char *const heads[] = {"RETURN OF", "STREAMS", "WRITES TO STALE COPIES", NULL};
    static const char *const meanings[HARM_STATES] = {
        [HARM_NO_STALE_COPY] = "no stale copy was seen",
        [HARM_NO_WRITE] = "none until the last sample",
        [HARM_RECOVERED] = "recovered by a reconcile",
        [HARM_NOT_WATCHED] = "unknown: the return was not watched",
        [HARM_UNKNOWN] = "unknown: the stale copies were seen too briefly",
        [HARM_AMBIGUOUS] = "unknown: the new messages may be the server's own",
        [HARM_WRITES] = "at least ",
    };
    struct table table;
    bool has_begun = false;
    for (size_t i = 0; i < view_regions(in->model); i++) {
        struct region_view region;
        struct harm_view harm;
        size_t streams[HARM_STATES] = {0};
        int64_t writes = 0;
        view_region(in->model, i, &region);
        for (size_t at = 0; view_harm(in->model, &at, &harm);) {
            bool is_here = text_equal(harm.region, region.name);
            bool is_counted = is_here && harm.state == HARM_WRITES;
            streams[harm.state] += is_here ? 1 : 0;
            writes += is_counted && harm.writes <= INT64_MAX - writes ? harm.writes : 0;
        }
        for (unsigned state = HARM_STATES; state-- > HARM_NO_STALE_COPY;) {
            char count[NUMBER_TEXT_BYTES];
            char text[ALARM_TEXT_BYTES];
            if (streams[state] == 0) {
                continue;
            }
            if (!has_begun) {
                strbuf_put(out, "\n");
                table_begin(&table, heads);
                has_begun = true;
            }
            (void)number_print_grouped(count, writes);
            (void)snprintf(text, sizeof(text), "%s%s", meanings[state],
                           state == HARM_WRITES ? count : "");
            (void)number_print_grouped(count, (int64_t)streams[state]);
            table_cell(&table, region.name);
            table_cell(&table, count);
            table_cell(&table, text);
        }
    }
    if (has_begun) {
        table_end(&table, out);
    }
}

static void metrics_returns(const struct status_input *in, struct strbuf *out)
{
    static const char name[] = "farshore_stale_copy_writes";
    struct harm_view harm;
    prom_head(out, name, "Lower bound of the writes that a stale copy accepted after a failover",
              NULL);
    for (size_t at = 0; view_harm(in->model, &at, &harm);) {
        struct prom_labels labels = {{"account", "stream", "region"},
                                     {harm.account, harm.stream, harm.region}};
        if (harm.writes > 0) {
            prom_sample(out, name, &labels, prom_count(harm.writes));
        }
    }
}

static void json_kept(const struct status_input *in, struct json_out *out)
{
    struct kept_mirror_view kept;
    json_open(out, "kept_mirrors", '[');
    for (size_t at = 0; view_kept_mirror(in->model, &at, &kept);) {
        json_open(out, NULL, '{');
        json_text(out, "account", kept.account);
        json_text(out, "account_key", view_account_key(in->model, kept.account));
        json_text(out, "stream", kept.stream);
        json_text(out, "origin", kept.origin);
        json_text(out, "region", kept.region);
        json_int(out, "messages", kept.msgs);
        json_time(out, "deleted_at", kept.deleted_at_ns);
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void text_kept(const struct status_input *in, struct strbuf *out)
{
    struct kept_mirror_view kept, newest = {0};
    char name[VIEW_QUALIFIED_BYTES], time[DURATION_TEXT_BYTES];
    size_t count = 0;
    for (size_t at = 0; view_kept_mirror(in->model, &at, &kept); count++) {
        newest = kept.deleted_at_ns >= newest.deleted_at_ns ? kept : newest;
    }
    if (count > 0) {
        time_print_iso(time, newest.deleted_at_ns);
        strbuf_printf(out, "\nkept mirrors of deleted streams: %zu; the latest is %s, since %s\n",
                      count,
                      view_qualified(view_has_several_accounts(in->model) ? newest.account : NULL,
                                     newest.stream, name),
                      time);
    }
}

static void json_alarms(const struct status_input *in, struct json_out *out)
{
    struct alarm_view alarm;
    json_open(out, "stream_alarms", '[');
    for (size_t at = 0; view_alarm(in->model, &at, &alarm);) {
        json_open(out, NULL, '{');
        json_text(out, "kind", name_of(&names_alarm_kind, alarm.kind));
        json_text(out, "account", alarm.account);
        json_text(out, "account_key", view_account_key(in->model, alarm.account));
        json_text(out, "stream", alarm.stream);
        json_text(out, "region", alarm.region);
        json_text(out, "consumer", alarm.consumer);
        json_text(out, "from", alarm.from);
        json_text_if_any(out, "mirror", alarm.mirror);
        if (alarm.kind == ALARM_JOBS_TAKEN) {
            json_text(out, "subject", alarm.subject);
            json_uint(out, "from_seq", alarm.from_seq);
        }
        if (alarm.cause != WRITERS_NO_CAUSE) {
            json_text(out, "cause", name_of(&names_writers_cause, alarm.cause));
            json_text(out, "loser", alarm.cause != WRITERS_UNKNOWN ? alarm.from : NULL);
        }
        json_close(out, '}');
    }
    json_close(out, ']');
    json_returns(in, out);
    json_kept(in, out);
}

static void text_alarms(const struct status_input *in, struct strbuf *out)
{
    static const char *const heads[] = {"ALARM", "STREAM", "REGION", "DETAIL", NULL};
    struct alarm_view alarm;
    struct status_rows rows;
    char name[VIEW_QUALIFIED_BYTES];
    char text[ALARM_TEXT_BYTES];
    const char *remedies[ALARM_KINDS] = {0};
    bool has_accounts = view_has_several_accounts(in->model);
    size_t at = 0;
    text_kept(in, out);
    text_returns(in, out);
    if (!view_alarm(in->model, &at, &alarm)) {
        return;
    }
    rows_begin(&rows, in, heads);
    do {
        remedies[alarm.kind] = alarm_remedy(&alarm);
        if (!rows_take(&rows, false)) {
            continue;
        }
        alarm_print(text, &alarm, 0);
        table_cell(&rows.table, alarm_label(alarm.kind));
        table_cell(&rows.table,
                   view_qualified(has_accounts ? alarm.account : NULL, alarm.stream, name));
        table_cell(&rows.table, alarm.region);
        table_cell(&rows.table, text);
    } while (view_alarm(in->model, &at, &alarm));
    rows_end(&rows, NULL, out);
    for (enum alarm_kind kind = 0; kind < ALARM_KINDS; kind++) {
        if (remedies[kind] != NULL && remedies[kind][0] != '\0') {
            strbuf_printf(out, "%s: %s.\n", alarm_label(kind), remedies[kind]);
        }
    }
}

static void metrics_alarms(const struct status_input *in, struct strbuf *out)
{
    struct alarms_view alarms;
    struct alarm_view alarm;
    view_alarms(in->model, &alarms);
    prom_head(out, "farshore_stream_alarms", "Number of stream alarms of each kind", NULL);
    for (unsigned kind = 0; kind < ALARM_KINDS; kind++) {
        struct prom_labels labels = {{"kind"}, {name_of(&names_alarm_kind, kind)}};
        prom_sample(out, "farshore_stream_alarms", &labels, prom_count(alarms.counts[kind]));
    }
    prom_head(out, "farshore_stream_alarm", "1 for each active stream alarm", NULL);
    for (size_t at = 0; view_alarm(in->model, &at, &alarm);) {
        struct prom_labels labels = {
            {"kind", "account", "stream", alarm.consumer != NULL ? "consumer" : NULL},
            {name_of(&names_alarm_kind, alarm.kind), alarm.account, alarm.stream, alarm.consumer}};
        prom_sample(out, "farshore_stream_alarm", &labels, prom_count(1));
    }
    metrics_returns(in, out);
}

const struct status_section section_alarms = {
    .json = json_alarms,
    .text = text_alarms,
    .metrics = metrics_alarms,
};

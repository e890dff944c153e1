/*
 * status_alarms.c - alarms about single streams, in `status`.
 */
#include "farshore/core/view_account.h"
#include "farshore/core/view_alarms.h"
#include "section.h"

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
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void text_alarms(const struct status_input *in, struct strbuf *out)
{
    static const char *const heads[] = {"ALARM", "STREAM", "REGION", "DETAIL", NULL};
    struct alarm_view alarm;
    struct table table;
    char name[VIEW_QUALIFIED_BYTES];
    char text[ALARM_TEXT_BYTES];
    bool has_accounts = view_has_several_accounts(in->model);
    size_t at = 0;
    if (!view_alarm(in->model, &at, &alarm)) {
        return;
    }
    strbuf_put(out, "\n");
    table_begin(&table, heads);
    do {
        alarm_print(text, &alarm, 0);
        table_cell(&table, name_of(&names_alarm_kind, alarm.kind));
        table_cell(&table, view_qualified(has_accounts ? alarm.account : NULL, alarm.stream, name));
        table_cell(&table, alarm.region);
        table_cell(&table, text);
    } while (view_alarm(in->model, &at, &alarm));
    table_end(&table, out);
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
}

static void evaluate_alarms(const struct model *model, struct judgement *out)
{
    struct alarms_view alarms;
    char text[ALARM_TEXT_BYTES];
    view_alarms(model, &alarms);
    if (alarms.all == 0) {
        return;
    }
    alarm_print(text, &alarms.first[alarms.worst], alarms.counts[alarms.worst] - 1);
    if (alarms.worst == ALARM_UNPROTECTED) {
        status_raise(out, STATUS_WARNING, text, "");
    } else {
        status_raise_event(out, text, "");
    }
}

const struct status_section section_alarms = {
    .json = json_alarms,
    .text = text_alarms,
    .metrics = metrics_alarms,
    .judge = evaluate_alarms,
};

/*
 * source_dns.c - the configured DNS records, the servers that are queried for them, and their
 * answers.
 *
 * Why:   authoritative servers update one by one, and resolvers cache. Only each one's earlier
 *        answers show which has the old values, and until when.
 * How:   a record has the newest authoritative set: the one with a higher serial or, if serials do
 *        not change, one that a server did not have before. Other answers are compared with it.
 * Rules: the order of values is ignored. A failed query leaves the last set, with its age.
 * See:   judge_dns.c; docs/guide/dns.md "States"
 */
#include <string.h>

#include "core/health/judge.h"
#include "core/health/run_effects.h"
#include "farshore/base/text.h"
#include "farshore/core/util/wide.h"
#include "source.h"

#define LATE_NS (5 * NS_PER_S) /* longer than any timeout, so this process was stalled */

/* ---- rows ---- */

static struct dns_row *record_of(struct model *model, const char *name, const char *type)
{
    if (!model_is_name(name) || !model_is_name(type)) {
        return NULL;
    }
    for (uint32_t i = 0; i < model->dns_count; i++) {
        if (text_equal(model->dns[i].name, name) && text_equal(model->dns[i].type, type)) {
            return &model->dns[i];
        }
    }
    if (model->dns_count >= model->limits.dns_records) {
        model->overflow.dns++;
        return NULL;
    }
    if (!model_make_room(model, (void **)&model->dns, model->dns_count, &model->dns_capacity,
                         sizeof(*model->dns))) {
        return NULL;
    }
    struct dns_row row = {.old_mono_ns = NEVER};
    model_begin_since(model, &row.since);
    model_set_text(model, &row.name, name);
    model_set_text(model, &row.type, type);
    if (row.name == NULL || row.type == NULL) {
        model_free_text(model, &row.name);
        model_free_text(model, &row.type);
        return NULL;
    }
    model->dns[model->dns_count] = row;
    return &model->dns[model->dns_count++];
}

static struct dns_target_row *dns_add_target(struct model *model, struct dns_row *record)
{
    if (record->target_count >= model->limits.regions) {
        model->overflow.dns++;
        return NULL;
    }
    if (!model_make_room(model, (void **)&record->targets, record->target_count,
                         &record->target_capacity, sizeof(*record->targets))) {
        return NULL;
    }
    record->targets[record->target_count] = (struct dns_target_row){.region = ROW_NONE};
    return &record->targets[record->target_count++];
}

static struct dns_answer_row *dns_add_answer(struct model *model, struct dns_row *record)
{
    if (record->answer_count >= model->limits.dns_answers) {
        model->overflow.dns++;
        return NULL;
    }
    if (!model_make_room(model, (void **)&record->answers, record->answer_count,
                         &record->answer_capacity, sizeof(*record->answers))) {
        return NULL;
    }
    record->answers[record->answer_count] = (struct dns_answer_row){
        .outcome = DNS_ANSWER_TIMEOUT,
        .region = ROW_NONE,
        .ttl_s = -1,
        .rtt_ns = -1,
        .mono_ns = NEVER,
        .reported_mono_ns = NEVER,
        .old_mono_ns = NEVER,
    };
    return &record->answers[record->answer_count++];
}

static struct dns_answer_row *find_answer(const struct dns_row *record, enum dns_role role,
                                          const char *server)
{
    for (uint32_t i = 0; i < record->answer_count; i++) {
        if (record->answers[i].role == role && text_equal(record->answers[i].server, server)) {
            return &record->answers[i];
        }
    }
    return NULL;
}

static struct dns_answer_row *answer_of(struct model *model, struct dns_row *record,
                                        enum dns_role role, const char *server)
{
    struct dns_answer_row *row = find_answer(record, role, server);
    if (row != NULL || !model_is_name(server)) {
        return row;
    }
    row = dns_add_answer(model, record);
    if (row != NULL) {
        row->role = role;
        model_set_text(model, &row->server, server);
    }
    return row;
}

static void take_pair(struct model *model, struct dns_answer_row *row, const struct dns_pair *pair)
{
    row->answering = pair->answering;
    model_set_raw(model, &row->primary, pair->primary);
    model_set_raw(model, &row->secondary, pair->secondary);
    model_set_raw(model, &row->health, pair->why);
}

static void free_answer(struct model *model, struct dns_answer_row *row)
{
    model_free_text(model, &row->server);
    model_free_text(model, &row->detail);
    model_set_raw(model, &row->values, NULL);
    take_pair(model, row, &(struct dns_pair){0});
}

/* ---- configuration ---- */

static void apply_dns_record(struct model *model, const struct event *any)
{
    const struct evt_dns_record *event = &any->u.dns_record;
    uint32_t region = model_region(model, event->region);
    struct dns_row *record = region != ROW_NONE ? record_of(model, event->name, event->kind) : NULL;
    if (record == NULL) {
        return;
    }
    model_set_text(model, &record->provider, event->provider);
    record->is_private = event->is_private;
    record->has_servers = record->has_servers || event->has_servers;
    record->may_be_weighted = record->may_be_weighted || event->may_be_weighted;
    struct dns_target_row *target = NULL;
    for (uint32_t i = 0; i < record->target_count; i++) {
        target = record->targets[i].region == region ? &record->targets[i] : target;
    }
    target = target != NULL ? target : dns_add_target(model, record);
    if (target != NULL) {
        target->region = region;
        model_set_raw(model, &target->values, event->values);
    }
}

static void apply_dns_server(struct model *model, const struct event *any)
{
    const struct evt_dns_server *event = &any->u.dns_server;
    struct dns_row *record = record_of(model, event->name, event->kind);
    if (record == NULL) {
        return;
    }
    if (event->is_asked) {
        answer_of(model, record, event->role, event->server);
        return;
    }
    struct dns_answer_row *row = find_answer(record, event->role, event->server);
    if (row != NULL) {
        uint32_t next = (uint32_t)(row - record->answers) + 1;
        free_answer(model, row);
        memmove(row, row + 1, (record->answer_count - next) * sizeof(*row));
        record->answer_count--;
        dns_judge(model, record);
    }
}

/* ---- answers ---- */

/* Compare a resolver's answer with the authoritative values. */
static void compare_with_zone(const struct dns_row *record, struct dns_answer_row *row)
{
    if (record->values == NULL) {
        return;
    }
    if (!dns_is_same(record, record->values, row->values)) {
        row->news = 0;
        row->old_mono_ns = wide_later(row->old_mono_ns,
                                      /* it may be a pool */
                                      dns_end(row->reported_mono_ns, row->ttl_s));
        return;
    }
    row->news += row->news < DNS_NEWS ? 1 : 0;
    row->old_mono_ns = row->news == DNS_NEWS ? NEVER : row->old_mono_ns;
}

static void take_values(struct model *model, struct dns_row *record, const char *values)
{
    bool is_first = record->values == NULL;
    struct change_row *line = NULL;
    if (!is_first) {
        line = NOTE(model, SEV_INFO, "DNS ", record->name, " ", record->type, "  ",
                    record->values[0] != '\0' ? record->values : "nothing", " -> ",
                    values[0] != '\0' ? values : "nothing");
    }
    model_set_raw(model, &record->values, values);
    run_effect_note(model, line, EFFECT_DNS_VALUES, (uint32_t)(record - model->dns));
    for (uint32_t i = 0; i < record->answer_count; i++) {
        struct dns_answer_row *row = &record->answers[i];
        if (row->role == DNS_ROLE_RESOLVER && row->values != NULL) {
            row->news = 0;
            compare_with_zone(record, row);
        }
    }
}

static bool is_still_served(const struct dns_row *record)
{
    for (uint32_t i = 0; i < record->answer_count; i++) {
        const struct dns_answer_row *row = &record->answers[i];
        if (row->role == DNS_ROLE_AUTH && row->values != NULL &&
            dns_is_same(record, row->values, record->values)) {
            return true;
        }
    }
    return false;
}

/* Serials wrap around (RFC 1982). */
static bool is_later(uint32_t serial, uint32_t than)
{
    return serial != than && serial - than < UINT32_C(0x80000000);
}

/* Apply an authoritative answer that is already in row. was_other: its previous set differed, and
 * that set expires at old_end_ns. */
static void take_authoritative(struct model *model, struct dns_row *record,
                               const struct dns_answer_row *row, bool was_other, int64_t old_end_ns)
{
    bool has_serials = row->serial != 0 && record->serial != 0 && row->serial != record->serial;
    bool is_newer = has_serials ? is_later(row->serial, record->serial) : was_other;
    if (record->serial == 0 || is_later(row->serial, record->serial)) {
        record->serial = row->serial != 0 ? row->serial : record->serial;
    }
    if (record->values == NULL || (!dns_is_same(record, record->values, row->values) &&
                                   (is_newer || !is_still_served(record)))) {
        take_values(model, record, row->values);
    } else if (dns_is_same(record, record->values, row->values)) {
        model_set_raw(model, &record->values, row->values); /* perhaps another weighted record */
    }
    if (was_other && dns_is_same(record, record->values, row->values)) {
        record->old_mono_ns = wide_later(record->old_mono_ns, old_end_ns);
    }
}

static bool has_values(enum dns_outcome outcome)
{
    return outcome == DNS_ANSWER_OK || outcome == DNS_ANSWER_NODATA ||
           outcome == DNS_ANSWER_NXDOMAIN;
}

static void take_answer(struct model *model, struct dns_row *record, struct dns_answer_row *row,
                        const struct evt_dns_answer *event)
{
    const char *values = event->values != NULL ? event->values : "";
    bool was_other = row->values != NULL && !dns_is_same(record, row->values, values);
    /* A resolver that queried just before the change keeps the old set for the whole TTL. */
    int64_t old_end_ns = dns_end(row->mono_ns, row->ttl_s);
    model_set_raw(model, &row->values, values);
    if (!text_equal(row->values, values)) {
        return; /* not stored: the previous answer ages */
    }
    row->reported_mono_ns = row->mono_ns;
    row->ttl_s = wide_clamp(event->ttl_s, -1, DNS_TTL_MOST_S);
    row->serial = event->serial <= UINT32_MAX ? (uint32_t)event->serial : 0;
    row->region = event->region != NULL ? model_region(model, event->region) : ROW_NONE;
    row->is_proxied = event->is_proxied;
    row->is_private = event->is_private;
    row->is_weighted = event->is_weighted;
    take_pair(model, row, &event->pair);
    if (!dns_is_relevant(record, row)) {
        return;
    }
    if (row->role == DNS_ROLE_AUTH) {
        take_authoritative(model, record, row, was_other, old_end_ns);
    } else if (row->role == DNS_ROLE_RESOLVER) {
        compare_with_zone(record, row);
    } else if (row->role == DNS_ROLE_PROVIDER && was_other && !row->is_proxied &&
               (dns_is_private(record) || dns_is_flattened(record))) {
        /* Only the API shows this change, and caches still keep the old addresses. */
        record->old_mono_ns = wide_later(record->old_mono_ns, old_end_ns);
    }
}

static void apply_dns_answer(struct model *model, const struct event *any)
{
    const struct evt_dns_answer *event = &any->u.dns_answer;
    struct dns_row *record = record_of(model, event->name, event->kind);
    struct dns_answer_row *row =
        record != NULL ? answer_of(model, record, event->role, event->server) : NULL;
    if (row == NULL) {
        return;
    }
    row->outcome = event->outcome;
    row->rtt_ns = wide_clamp(event->rtt_ns, -1, INTERVAL_MAX_NS);
    row->mono_ns = wide_later(model_time_of_reply(model, row->rtt_ns, LATE_NS), row->mono_ns);
    model_set_text(model, &row->detail, event->detail);
    if (has_values(event->outcome)) {
        take_answer(model, record, row, event);
    }
    dns_judge(model, record);
}

static void apply_dns_owner(struct model *model, const struct event *any)
{
    const struct evt_dns_owner *event = &any->u.dns_owner;
    struct dns_row *record = record_of(model, event->name, event->kind);
    if (record == NULL) {
        return;
    }
    model_set_text(model, &record->owner_txt_name, event->txt_name);
    model_set_text(model, &record->owner, event->owner);
    model_set_text(model, &record->owner_resource, event->resource);
    /* or out of memory */
    record->is_owner_known = event->txt_name == NULL || record->owner_txt_name != NULL;
    record->owner_mono_ns = model->mono_ns;
}

/* ---- event types ---- */

static const struct event_field dns_record_fields[] = {
    KEY_TEXT("name", dns_record.name),
    KEY_TEXT("kind", dns_record.kind),
    KEY_TEXT("region", dns_record.region),
    TEXT("values", dns_record.values),
    TEXT("provider", dns_record.provider),
    BOOL("is_private", dns_record.is_private),
    BOOL("has_servers", dns_record.has_servers),
    BOOL("may_be_weighted", dns_record.may_be_weighted),
};

static const struct event_field dns_server_fields[] = {
    KEY_TEXT("name", dns_server.name),
    KEY_TEXT("kind", dns_server.kind),
    KEY_ENUM("role", dns_server.role, names_dns_role),
    KEY_TEXT("server", dns_server.server),
    BOOL("is_asked", dns_server.is_asked),
};

static const struct event_field dns_answer_fields[] = {
    KEY_TEXT("name", dns_answer.name),
    KEY_TEXT("kind", dns_answer.kind),
    KEY_ENUM("role", dns_answer.role, names_dns_role),
    KEY_TEXT("server", dns_answer.server),
    ENUM("outcome", dns_answer.outcome, names_dns_outcome),
    TEXT("values", dns_answer.values),
    TEXT("region", dns_answer.region),
    MOVES("ttl_s", dns_answer.ttl_s, UNIT_NONE, 1),
    U64("serial", dns_answer.serial),
    MOVES("rtt_ns", dns_answer.rtt_ns, UNIT_NS, RTT_STEP),
    TEXT("detail", dns_answer.detail),
    BOOL("is_proxied", dns_answer.is_proxied),
    BOOL("is_private", dns_answer.is_private),
    BOOL("is_weighted", dns_answer.is_weighted),
    TEXT("primary", dns_answer.pair.primary),
    TEXT("secondary", dns_answer.pair.secondary),
    TEXT("health", dns_answer.pair.why),
    ENUM("answering", dns_answer.pair.answering, names_dns_answering),
};

static const struct event_field dns_owner_fields[] = {
    KEY_TEXT("name", dns_owner.name),     KEY_TEXT("kind", dns_owner.kind),
    TEXT("txt_name", dns_owner.txt_name), TEXT("owner", dns_owner.owner),
    TEXT("resource", dns_owner.resource),
};

static const struct event_info events[] = {
    {.type = EVT_DNS_RECORD,
     .name = "dns_record",
     BODY(dns_record),
     FIELDS(dns_record_fields),
     .apply = apply_dns_record,
     .is_apart = true},
    {.type = EVT_DNS_SERVER,
     .name = "dns_server",
     BODY(dns_server),
     FIELDS(dns_server_fields),
     .apply = apply_dns_server,
     .is_apart = true},
    {.type = EVT_DNS_ANSWER,
     .name = "dns_answer",
     BODY(dns_answer),
     FIELDS(dns_answer_fields),
     .apply = apply_dns_answer,
     .is_apart = true},
    {.type = EVT_DNS_OWNER,
     .name = "dns_owner",
     BODY(dns_owner),
     FIELDS(dns_owner_fields),
     .apply = apply_dns_owner,
     .is_apart = true},
};

/* ---- tables ---- */

static bool adopt_dns(struct model *model, uint32_t row)
{
    return model_is_name(model->dns[row].name) && model_is_name(model->dns[row].type);
}

#define ROW struct dns_row
static const struct state_field dns_record_columns[] = {
    COLUMN("name", name, STATE_TEXT),
    COLUMN("record_type", type, STATE_TEXT),
    COLUMN("provider", provider, STATE_TEXT),
    COLUMN("values", values, STATE_RAW),
    COLUMN("serial", serial, STATE_NUMBER),
    COLUMN_ENUM("verdict", verdict, names_dns_verdict),
    COLUMN_SINCE("since", since),
    COLUMN("old_mono_ns", old_mono_ns, STATE_TIME),
    COLUMN_ADDED("is_private", is_private, STATE_BOOL),
    COLUMN_ADDED("has_servers", has_servers, STATE_BOOL),
    COLUMN_ADDED("may_be_weighted", may_be_weighted, STATE_BOOL),
    COLUMN_ADDED("is_owner_known", is_owner_known, STATE_BOOL),
    COLUMN_ADDED("owner_mono_ns", owner_mono_ns, STATE_TIME),
    COLUMN_ADDED("owner_txt_name", owner_txt_name, STATE_TEXT),
    COLUMN_ADDED("owner", owner, STATE_TEXT),
    COLUMN_ADDED("owner_resource", owner_resource, STATE_TEXT),
    COLUMN_ADDED("was_detour", was_detour, STATE_BOOL),
    COLUMN_ADDED("was_moving", was_moving, STATE_BOOL),
};
#undef ROW

static const struct state_table dns_record_table = {
    .id = 19,
    .name = "dns_record",
    FIELDS(dns_record_columns),
    ARRAY(struct model, dns, dns_count, dns_capacity),
    LIMIT(limits.dns_records),
    .adopt = adopt_dns,
};

#define ROW struct dns_target_row
static const struct state_field dns_target_columns[] = {
    COLUMN_REF("region", region, region_table),
    COLUMN("values", values, STATE_RAW),
};
#undef ROW

static const struct state_table dns_target_table = {
    .id = 20,
    .name = "dns_target",
    FIELDS(dns_target_columns),
    .parent = &dns_record_table,
    ARRAY(struct dns_row, targets, target_count, target_capacity),
    LIMIT(limits.regions),
};

#define ROW struct dns_answer_row
static const struct state_field dns_answer_columns[] = {
    COLUMN_ENUM("role", role, names_dns_role),
    COLUMN_ENUM("outcome", outcome, names_dns_outcome),
    COLUMN("server", server, STATE_TEXT),
    COLUMN("values", values, STATE_RAW),
    COLUMN("detail", detail, STATE_TEXT),
    COLUMN_REF("region", region, region_table),
    COLUMN("serial", serial, STATE_NUMBER),
    COLUMN_BELOW("news", news, STATE_NUMBER, DNS_NEWS + 1),
    COLUMN("ttl_s", ttl_s, STATE_I64),
    COLUMN("rtt_ns", rtt_ns, STATE_I64),
    COLUMN("said_mono_ns", mono_ns, STATE_TIME),
    COLUMN("told_mono_ns", reported_mono_ns, STATE_TIME),
    COLUMN("old_mono_ns", old_mono_ns, STATE_TIME),
    COLUMN_ADDED("is_proxied", is_proxied, STATE_BOOL),
    COLUMN_ADDED("is_private", is_private, STATE_BOOL),
    COLUMN_ADDED("is_weighted", is_weighted, STATE_BOOL),
    COLUMN_OF("answering", answering, STATE_WORD, .count = 1, .names = &names_dns_answering,
              .is_added = true),
    COLUMN_ADDED("primary", primary, STATE_RAW),
    COLUMN_ADDED("secondary", secondary, STATE_RAW),
    COLUMN_ADDED("health", health, STATE_RAW),
};
#undef ROW

static const struct state_table dns_answer_table = {
    .id = 21,
    .name = "dns_answer",
    FIELDS(dns_answer_columns),
    .parent = &dns_record_table,
    ARRAY(struct dns_row, answers, answer_count, answer_capacity),
    LIMIT(limits.dns_answers),
};

static bool check(const struct model *model)
{
    for (uint32_t i = 0; i < model->dns_count; i++) {
        const struct dns_row *record = &model->dns[i];
        for (uint32_t t = 0; t < record->target_count; t++) {
            if (record->targets[t].region >= model->region_count) {
                return false;
            }
        }
        for (uint32_t a = 0; a < record->answer_count; a++) {
            const struct dns_answer_row *row = &record->answers[a];
            if (row->server == NULL ||
                (row->region != ROW_NONE && row->region >= model->region_count)) {
                return false;
            }
        }
    }
    return true;
}

const struct source source_dns = {
    EVENTS(events),
    TABLES(&dns_record_table, &dns_target_table, &dns_answer_table),
    .sweep = judge_dns,
    .check = check,
};

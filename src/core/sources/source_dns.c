/*
 * apply_dns.c - DNS records of the configuration, who is asked for them, and what they answer.
 *
 * Why:   the zone's servers change one after the other, and caches keep what they have: who has the old
 *        answer, and until when, is only known from what each said before.
 * How:   the record has the newest set that a server of the zone told: one with a higher serial, or, where
 *        serials do not move, one that a server did not have before. Others are held against it.
 * Rules: sets, never their order. A question without a set leaves the last one, with its age.
 * See:   judge_dns.c; docs/DNS.md
 */
#include <string.h>

#include "core/model/model_impl.h"
#include "core/util/wide.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#define LATE_NS (5 * NS_PER_S) /* longer than any time-out: we stood still while it waited */
#define TTL_MOST_S INT64_C(0x7fffffff)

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

struct dns_target_row *dns_add_target(struct model *model, struct dns_row *record)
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

struct dns_answer_row *dns_add_answer(struct model *model, struct dns_row *record)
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
        .told_mono_ns = NEVER,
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

static void free_answer(struct model *model, struct dns_answer_row *row)
{
    model_free_text(model, &row->server);
    model_free_text(model, &row->detail);
    model_set_raw(model, &row->values, NULL);
}

/* ---- what is configured ---- */

void apply_dns_record(struct model *model, const struct event *any)
{
    const struct evt_dns_record *event = &any->u.dns_record;
    uint32_t region = model_region(model, event->region);
    struct dns_row *record = region != ROW_NONE ? record_of(model, event->name, event->kind) : NULL;
    if (record == NULL) {
        return;
    }
    model_set_text(model, &record->provider, event->provider);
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

void apply_dns_server(struct model *model, const struct event *any)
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

/* ---- what is answered ---- */

int64_t dns_end(int64_t told_mono_ns, int64_t ttl_s)
{
    return told_mono_ns != NEVER
               ? wide_add(told_mono_ns, wide_clamp(ttl_s, 0, TTL_MOST_S) * NS_PER_S)
               : NEVER;
}

/* A cache told what the zone's servers have, or something else. */
static void hold_against(const struct dns_row *record, struct dns_answer_row *row)
{
    if (record->values == NULL) {
        return;
    }
    if (!text_equal(record->values, row->values)) {
        row->news = 0;
        row->old_mono_ns =
            wide_later(row->old_mono_ns, dns_end(row->told_mono_ns, row->ttl_s)); /* of a pool */
        return;
    }
    row->news += row->news < DNS_NEWS ? 1 : 0;
    row->old_mono_ns = row->news == DNS_NEWS ? NEVER : row->old_mono_ns;
}

static void take_values(struct model *model, struct dns_row *record, const char *values)
{
    bool is_first = record->values == NULL;
    if (!is_first) {
        NOTE(model, SEV_INFO, "DNS ", record->name, " ", record->type, "  ",
             record->values[0] != '\0' ? record->values : "nothing", " -> ",
             values[0] != '\0' ? values : "nothing");
    }
    model_set_raw(model, &record->values, values);
    for (uint32_t i = 0; i < record->answer_count; i++) {
        struct dns_answer_row *row = &record->answers[i];
        if (row->role == DNS_ROLE_RESOLVER && row->values != NULL) {
            row->news = 0;
            hold_against(record, row);
        }
    }
}

static bool has_anybody(const struct dns_row *record)
{
    for (uint32_t i = 0; i < record->answer_count; i++) {
        const struct dns_answer_row *row = &record->answers[i];
        if (row->role == DNS_ROLE_AUTH && row->values != NULL &&
            text_equal(row->values, record->values)) {
            return true;
        }
    }
    return false;
}

/* Serials go round (RFC 1982). */
static bool is_later(uint32_t serial, uint32_t than)
{
    return serial != than && serial - than < UINT32_C(0x80000000);
}

/* A server of the zone told a set; row has it by now, and had `was_other` and its end before. */
static void take_of_zone(struct model *model, struct dns_row *record,
                         const struct dns_answer_row *row, bool was_other, int64_t old_end_ns)
{
    bool has_serials = row->serial != 0 && record->serial != 0 && row->serial != record->serial;
    bool is_newer = has_serials ? is_later(row->serial, record->serial) : was_other;
    if (record->serial == 0 || is_later(row->serial, record->serial)) {
        record->serial = row->serial != 0 ? row->serial : record->serial;
    }
    if (record->values == NULL ||
        (!text_equal(record->values, row->values) && (is_newer || !has_anybody(record)))) {
        take_values(model, record, row->values);
    }
    if (was_other && text_equal(record->values, row->values)) {
        record->old_mono_ns = wide_later(record->old_mono_ns, old_end_ns);
    }
}

static bool is_told(enum dns_outcome outcome)
{
    return outcome == DNS_ANSWER_OK || outcome == DNS_ANSWER_NODATA ||
           outcome == DNS_ANSWER_NXDOMAIN;
}

static void take_answer(struct model *model, struct dns_row *record, struct dns_answer_row *row,
                        const struct evt_dns_answer *event)
{
    const char *values = event->values != NULL ? event->values : "";
    bool was_other = row->values != NULL && !text_equal(row->values, values);
    /* A cache that asked it a moment before it changed keeps the old set for all of its time. */
    int64_t old_end_ns = dns_end(row->mono_ns, row->ttl_s);
    model_set_raw(model, &row->values, values);
    if (!text_equal(row->values, values)) {
        return; /* no room: what it told before grows old */
    }
    row->told_mono_ns = row->mono_ns;
    row->ttl_s = wide_clamp(event->ttl_s, -1, TTL_MOST_S);
    row->serial = event->serial <= UINT32_MAX ? (uint32_t)event->serial : 0;
    row->region = event->region != NULL ? model_region(model, event->region) : ROW_NONE;
    if (row->role == DNS_ROLE_AUTH) {
        take_of_zone(model, record, row, was_other, old_end_ns);
    } else if (row->role == DNS_ROLE_RESOLVER) {
        hold_against(record, row);
    }
}

void apply_dns_answer(struct model *model, const struct event *any)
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
    row->mono_ns = wide_later(apply_time_of_reply(model, row->rtt_ns, LATE_NS), row->mono_ns);
    model_set_text(model, &row->detail, event->detail);
    if (is_told(event->outcome)) {
        take_answer(model, record, row, event);
    }
    dns_judge(model, record);
}

void dns_destroy(struct model *model)
{
    for (uint32_t i = 0; i < model->dns_count; i++) {
        struct dns_row *record = &model->dns[i];
        for (uint32_t t = 0; t < record->target_count; t++) {
            model_free_text(model, &record->targets[t].values);
        }
        for (uint32_t a = 0; a < record->answer_count; a++) {
            free_answer(model, &record->answers[a]);
        }
        model_free_text(model, &record->name);
        model_free_text(model, &record->type);
        model_free_text(model, &record->provider);
        model_free_text(model, &record->values);
        alloc_release(model->alloc, record->targets,
                      record->target_capacity * sizeof(*record->targets));
        alloc_release(model->alloc, record->answers,
                      record->answer_capacity * sizeof(*record->answers));
    }
    alloc_release(model->alloc, model->dns, model->dns_capacity * sizeof(*model->dns));
}

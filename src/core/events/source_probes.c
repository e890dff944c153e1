/*
 * source_probes.c - the results of probes and write probes.
 *
 * Why:   probes are health signals of a region apart from its servers, and checks of our own
 *        network.
 * Rules: a probe is identified by region and name, a write probe by region, account and subject. A
 *        result without a config also creates a row, because a recording may begin midway.
 * See:   view_witness.c
 */
#include <string.h>

#include "core/health/judge.h"
#include "core/health/run_effects.h"
#include "core/health/stream_life.h"
#include "core/model/wiring.h"
#include "core/util/line.h"
#include "farshore/base/text.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_account.h"
#include "source.h"

static struct probe_row *probe_of(struct model *model, const char *region, const char *name)
{
    uint32_t number = region != NULL ? model_region(model, region) : ROW_NONE;
    if (!model_is_name(name) || (region != NULL && number == ROW_NONE)) {
        return NULL;
    }
    for (uint32_t i = 0; i < model->probe_count; i++) {
        struct probe_row *row = &model->probes[i];
        if (row->region == number && text_equal(row->name, name)) {
            return row;
        }
    }
    if (model->probe_count == PROBES_MOST) {
        model->overflow.probes++;
        return NULL;
    }
    if (!model_make_room(model, (void **)&model->probes, model->probe_count, &model->probe_capacity,
                         sizeof(*model->probes))) {
        return NULL;
    }
    struct probe_row row = {
        .region = number, .rtt_ns = -1, .mono_ns = NEVER, .life_mono_ns = NEVER};
    model_set_text(model, &row.name, name);
    if (row.name == NULL) {
        return NULL;
    }
    model->probes[model->probe_count] = row;
    return &model->probes[model->probe_count++];
}

static void apply_probe_config(struct model *model, const struct event *any)
{
    const struct evt_probe_config *event = &any->u.probe_config;
    struct probe_row *row = probe_of(model, event->region, event->name);
    if (row == NULL) {
        return;
    }
    row->kind = event->kind;
    row->is_third_party = event->is_third_party;
    row->interval_ns = wide_clamp(event->interval_ns, 0, INTERVAL_MAX_NS);
    model_set_text(model, &row->target, event->target);
    model_set_text(model, &row->pin, event->pin);
}

#define LATE_NS (5 * NS_PER_S) /* longer than any timeout, so this process was stalled */

/* Never earlier than the previous result. */
static int64_t time_of_answer(const struct model *model, int64_t rtt_ns, int64_t before_ns)
{
    return wide_later(model_time_of_reply(model, rtt_ns, LATE_NS), before_ns);
}

/* Is the host an IP address, so that DNS cannot redirect the probe? */
static bool is_literal(const char *target)
{
    const char *colon = target != NULL ? strchr(target, ':') : NULL;
    bool has_scheme = colon != NULL && colon[1] == '/' && colon[2] == '/';
    const char *host = has_scheme ? colon + 3 : target != NULL ? target : "";
    size_t length = 0;
    while ((host[length] >= '0' && host[length] <= '9') || host[length] == '.') {
        length++;
    }
    bool is_ended = host[length] == '\0' || strchr(":/?#", host[length]) != NULL;
    return host[0] == '[' || (length > 0 && is_ended); /* IPv6 is in brackets */
}

/*
 * A healthy HTTP response is a sign of life. An error is not, because an API outlives its NATS servers.
 * Nor is a TCP connection: the kernel of a frozen process accepts it, and so does a load balancer
 * without backends. A name may point to another region by now, so only a pinned or literal address
 * counts.
 */
static bool is_sign_of_life(const struct probe_row *row)
{
    bool is_placed = row->pin != NULL || is_literal(row->target);
    return row->kind == PROBE_HTTP && !row->is_third_party && is_placed &&
           (row->result == PROBE_OK || row->result == PROBE_SLOW);
}

static void log_probe(struct model *model, const struct probe_row *row, enum probe_result before,
                      bool is_first)
{
    if (row->result == before && !is_first) {
        return;
    }
    bool is_ok = row->result == PROBE_OK;
    if (is_ok && is_first) {
        return;
    }
    const char *where =
        row->region != ROW_NONE ? model->regions[row->region].name : "my connection";
    CHANGE(model, is_ok ? SEV_INFO : SEV_WARN, row->region != ROW_NONE ? "probe " : "control ",
           row->name, " (", where, ")  ", is_first ? "" : name_of(&names_probe_result, before),
           is_first ? "" : " -> ", name_of(&names_probe_result, row->result),
           row->detail != NULL ? ": " : "", row->detail != NULL ? row->detail : "");
}

static void apply_probe(struct model *model, const struct event *any)
{
    const struct evt_probe *event = &any->u.probe;
    struct probe_row *row = probe_of(model, event->region, event->name);
    if (row == NULL) {
        return;
    }
    enum probe_result before = row->result;
    bool is_first = row->mono_ns == NEVER;
    row->result = event->result;
    row->status = wide_clamp(event->status, 0, 999);
    row->rtt_ns = wide_clamp(event->rtt_ns, -1, INTERVAL_MAX_NS);
    row->mono_ns = time_of_answer(model, row->rtt_ns, row->mono_ns);
    model_set_text(model, &row->detail, event->detail);
    if (is_sign_of_life(row)) {
        row->life_mono_ns = row->mono_ns;
        if (row->region != ROW_NONE && row->mono_ns > model->regions[row->region].life_mono_ns) {
            model->regions[row->region].life_mono_ns = row->mono_ns;
        }
    }
    log_probe(model, row, before, is_first);
    judge_life(model, row->region);
}

/* A row from before the login's account was established becomes that account's. */
static struct write_row *find_write(struct model *model, uint32_t via,
                                    const struct evt_write *event)
{
    struct write_row *unassigned = NULL;
    for (uint32_t i = 0; i < model->write_count; i++) {
        struct write_row *row = &model->writes[i];
        if (row->via != via || !text_equal(row->subject, event->subject)) {
            continue;
        }
        if (text_equal(row->account_key, event->account_key)) {
            return row;
        }
        unassigned = row->account_key == NULL ? row : unassigned;
    }
    if (unassigned != NULL) {
        model_set_text(model, &unassigned->account_key, event->account_key);
        unassigned->owner_region = ROW_NONE;
    }
    return unassigned;
}

static struct write_row *write_of(struct model *model, const struct evt_write *event)
{
    uint32_t number = model_region(model, event->via);
    if (number == ROW_NONE || !model_is_name(event->subject)) {
        return NULL;
    }
    struct write_row *found = find_write(model, number, event);
    if (found != NULL) {
        return found;
    }
    if (model->write_count == WRITES_MOST) {
        model->overflow.probes++;
        return NULL;
    }
    if (!model_make_room(model, (void **)&model->writes, model->write_count, &model->write_capacity,
                         sizeof(*model->writes))) {
        return NULL;
    }
    struct write_row row = {
        .via = number, .rtt_ns = -1, .mono_ns = NEVER, .owner_region = ROW_NONE};
    model_set_text(model, &row.subject, event->subject);
    if (row.subject == NULL) {
        return NULL;
    }
    model_set_text(model, &row.account_key, event->account_key);
    model->writes[model->write_count] = row;
    return &model->writes[model->write_count++];
}

/* The account's name, where the subject alone does not identify the probe; else NULL. */
static const char *account_to_show(const struct model *model, const struct write_row *row)
{
    for (uint32_t i = 0; i < model->write_count; i++) {
        const struct write_row *other = &model->writes[i];
        if (other->account_key != NULL && text_equal(other->subject, row->subject) &&
            !text_equal(other->account_key, row->account_key)) {
            return view_account_name(model, row->account_key);
        }
    }
    return NULL;
}

/* The steps of a promotion name the stream that had the writes before. ROW_NONE if it is ambiguous. */
static uint32_t find_former_owner(const struct model *model, const struct write_row *write,
                                  const char *owner)
{
    const char *account = view_account_name(model, write->account_key);
    uint32_t found = ROW_NONE;
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (text_equal(row->stream, owner) &&
            (account == NULL || text_equal(row->account, account))) {
            if (found != ROW_NONE && !text_equal(row->account, model->streams[found].account)) {
                return ROW_NONE;
            }
            found = i;
        }
    }
    return found;
}

/* Each region's probe sees the new stream, but one line is enough. */
static void log_new_owner(struct model *model, const struct write_row *row, const char *owner,
                          const char *account)
{
    for (uint32_t i = 0; i < model->write_count; i++) {
        const struct write_row *other = &model->writes[i];
        if (other != row && other->result == WRITE_TAKEN &&
            text_equal(other->stream, row->stream) && text_equal(other->subject, row->subject) &&
            text_equal(other->account_key, row->account_key)) {
            return;
        }
    }
    struct change_row *line = CHANGE(model, SEV_WARN, "writes to ", row->subject,
                                     account[0] != '\0' ? " in account " : "", account,
                                     " are now accepted by ", row->stream, " instead of ", owner);
    run_effect_note(model, line, EFFECT_STREAM, find_former_owner(model, row, owner));
}

/* The stored name of a probe's success is "taken". */
static const char *write_result_text(enum write_result result)
{
    return result == WRITE_TAKEN ? "accepted" : name_of(&names_write_result, result);
}

/* A reply from a different stream is logged too: it reveals a promotion or a fence. */
static void log_write(struct model *model, const struct write_row *row, enum write_result before,
                      const char *owner, bool is_first)
{
    bool is_new_owner = row->result == WRITE_TAKEN && owner != NULL && row->stream != NULL &&
                        !text_equal(owner, row->stream);
    /* Across domains, the link carries no writes, so the standby has no responder by design. */
    bool is_usual = row->result == WRITE_TAKEN ||
                    (row->result == WRITE_NO_RESPONDERS && model_is_across_domains(model));
    bool is_change = row->result != before && !(is_first && is_usual);
    if (row->result != WRITE_STORED && !is_new_owner && !is_change) {
        return;
    }
    const char *account = account_to_show(model, row);
    const char *in = account != NULL ? " in account " : "";
    account = account != NULL ? account : "";
    if (row->result == WRITE_STORED) {
        CHANGE(model, SEV_CRIT, "write probe of ", row->subject, in, account, " was STORED by ",
               row->stream != NULL ? row->stream : "?",
               ": its server ignores the header that should reject a probe");
    } else if (is_new_owner) {
        log_new_owner(model, row, owner, account);
    } else {
        bool is_ok = row->result == WRITE_TAKEN;
        char result[64] = "";
        LINE_ADD(result, sizeof(result), is_first ? "" : write_result_text(before),
                 is_first ? "" : " -> ", write_result_text(row->result));
        struct change_row *line = CHANGE_OF(model, TOPIC_WRITE_STATE, is_ok ? SEV_INFO : SEV_WARN,
                                            "writes to ", row->subject, in, account, " through ",
                                            model->regions[row->via].name, "  ", result);
        if (line != NULL) {
            line->region = row->via + 1;
        }
        bool is_pause = is_ok || write_has_failed(row);
        run_effect_note(model, is_pause ? line : NULL, EFFECT_WRITE_STATE,
                        (uint32_t)(row - model->writes));
    }
}

/* A stream that a write probe may have reached: probed itself, a mirror, or its origin. */
static bool is_reachable(const struct model *model, const struct stream_row *row)
{
    bool is_mirror = row->mirror != ROW_NONE && !model->mirrors[row->mirror].is_gone;
    return row->account != NULL && (row->wants_probe || is_mirror || row->first_mirror != ROW_NONE);
}

/*
 * An answer names a stream without its account. Where the account of the probe is not established,
 * the streams of that name with the probe's own subject are meant; if they are in several regions,
 * the region is unknown. Across domains a probe speaks only for a writer of the region that it entered:
 * a mirror that was promoted a moment ago must not pass for a sign of its dead origin's life.
 */
static uint32_t region_of_answer(const struct model *model, const struct write_row *write)
{
    uint32_t region = ROW_NONE;
    bool is_exact = false;
    bool is_found = false;
    bool is_across = model_is_across_domains(model);
    const char *account = view_account_name(model, write->account_key);
    /* An account has one stream of a name in each domain, so only an unknown account needs a search. */
    uint32_t candidates = account != NULL ? model->region_count + 1 : model->stream_count;
    for (uint32_t i = 0; i < candidates; i++) {
        uint32_t at = account != NULL ? stream_find_in(model, i, account, write->stream) : i;
        const struct stream_row *row = at != ROW_NONE ? &model->streams[at] : NULL;
        if (row == NULL || !text_equal(row->stream, write->stream) || !is_reachable(model, row)) {
            continue;
        }
        if (is_across &&
            (row->region != write->via || row->mirror != ROW_NONE || row->successor != NULL)) {
            continue;
        }
        bool has_subject = text_equal(row->subject, write->subject);
        if (is_exact && !has_subject) {
            continue;
        }
        bool is_first = !is_found || has_subject != is_exact;
        is_exact = has_subject;
        is_found = true;
        region = is_first || row->region == region ? row->region : ROW_NONE;
    }
    return region;
}

void writes_moved(struct model *model, const char *stream)
{
    for (uint32_t i = 0; i < model->write_count; i++) {
        struct write_row *row = &model->writes[i];
        if (text_equal(row->stream, stream)) {
            row->owner_region = region_of_answer(model, row);
        }
    }
}

#define IN_FLIGHT_NS (200 * NS_PER_MS) /* a list of streams that was made before a deletion */
#define DELETION_WAIT_NS (10 * NS_PER_S)

/* The stream that last accepted the probe; NULL if that is not known. */
static const struct stream_row *find_owner(const struct model *model, const struct write_row *write)
{
    for (uint32_t i = 0; write->owner_region != ROW_NONE && i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->region == write->owner_region && text_equal(row->subject, write->subject) &&
            text_equal(row->stream, write->stream)) {
            return row;
        }
    }
    return NULL;
}

/*
 * A probe finds that a stream was deleted before a poll does. So "no responders" counts only once the
 * servers have listed the stream again, or have had the time for that.
 */
static bool may_be_deleted(const struct model *model, struct write_row *write,
                           const struct stream_row *owner)
{
    write->failing_mono_ns = write->failing_mono_ns != 0 ? write->failing_mono_ns : model->mono_ns;
    int64_t wait_ns =
        wide_least(MISSES * judge_streams_interval(model, owner->region), DELETION_WAIT_NS);
    return owner->gone_mono_ns == NEVER && model->regions[owner->region].verdict == VERDICT_OK &&
           owner->seen_mono_ns < wide_add(write->failing_mono_ns, IN_FLIGHT_NS) &&
           model_age(model, write->failing_mono_ns) < wait_ns &&
           !run_explains(model, EFFECT_WRITE_STATE, (uint32_t)(write - model->writes));
}

static void apply_write(struct model *model, const struct event *any)
{
    const struct evt_write *event = &any->u.write;
    struct write_row *row = write_of(model, event);
    if (row == NULL) {
        return;
    }
    bool has_vanished = event->result == WRITE_NO_RESPONDERS && row->result == WRITE_TAKEN;
    const struct stream_row *stream = has_vanished ? find_owner(model, row) : NULL;
    if (stream != NULL && may_be_deleted(model, row, stream)) {
        return;
    }
    char owner[NAME_MAX_BYTES] = "";
    bool has_owner = row->stream != NULL;
    text_copy(owner, sizeof(owner), row->stream);
    enum write_result before = row->result;
    bool is_first = row->mono_ns == NEVER;
    bool had_failed = write_has_failed(row);
    row->result = event->result;
    if (!write_has_failed(row)) {
        row->failing_mono_ns = 0;
    } else if (!had_failed && row->failing_mono_ns == 0) {
        row->failing_mono_ns = model->mono_ns;
    }
    row->code = event->code;
    row->rtt_ns = wide_clamp(event->rtt_ns, -1, INTERVAL_MAX_NS);
    row->mono_ns = time_of_answer(model, row->rtt_ns, row->mono_ns);
    model_set_text(model, &row->detail, event->detail);
    if (event->stream != NULL) {
        model_set_text(model, &row->stream, event->stream); /* the last owner stays known */
    }
    bool is_new = event->stream != NULL &&
                  (row->owner_region == ROW_NONE || !text_equal(owner, event->stream));
    if (is_new || (row->stream != NULL && model_is_across_domains(model))) {
        row->owner_region = region_of_answer(model, row);
    }
    if (stream == NULL || !stream_is_deleted(stream)) {
        log_write(model, row, before, has_owner ? owner : NULL, is_first);
    }
    judge_life(model, row->owner_region);
}

/* ---- event types ---- */

static const struct event_field probe_config_fields[] = {
    KEY_TEXT("name", probe_config.name),
    KEY_TEXT("region", probe_config.region),
    ENUM("kind", probe_config.kind, names_probe_kind),
    TEXT("target", probe_config.target),
    TEXT("pin", probe_config.pin),
    BOOL("is_third_party", probe_config.is_third_party),
    I64("interval_ns", probe_config.interval_ns, UNIT_NS),
};

static const struct event_field probe_fields[] = {
    KEY_TEXT("name", probe.name),
    KEY_TEXT("region", probe.region),
    ENUM("result", probe.result, names_probe_result),
    I64("status", probe.status, UNIT_NONE),
    MOVES("rtt_ns", probe.rtt_ns, UNIT_NS, RTT_STEP),
    TEXT("detail", probe.detail),
};

static const struct event_field write_fields[] = {
    KEY_TEXT("via", write.via),
    KEY_TEXT("subject", write.subject),
    ENUM("result", write.result, names_write_result),
    TEXT("stream", write.stream),
    I64("code", write.code, UNIT_NONE),
    MOVES("rtt_ns", write.rtt_ns, UNIT_NS, RTT_STEP),
    TEXT("detail", write.detail),
    TEXT("account_key", write.account_key),
};

static const struct event_info events[] = {
    {.type = EVT_PROBE_CONFIG,
     .name = "probe_config",
     BODY(probe_config),
     FIELDS(probe_config_fields),
     .apply = apply_probe_config},
    {.type = EVT_PROBE, .name = "probe", BODY(probe), FIELDS(probe_fields), .apply = apply_probe},
    {.type = EVT_WRITE, .name = "write", BODY(write), FIELDS(write_fields), .apply = apply_write},
};

/* ---- tables ---- */

static bool adopt_probe(struct model *model, uint32_t row)
{
    return model_is_name(model->probes[row].name);
}

#define ROW struct probe_row
static const struct state_field probe_columns[] = {
    COLUMN("name", name, STATE_TEXT),
    COLUMN_REF("region", region, region_table),
    COLUMN_ENUM("kind", kind, names_probe_kind),
    COLUMN("target", target, STATE_TEXT),
    COLUMN("pin", pin, STATE_TEXT),
    COLUMN("is_third_party", is_third_party, STATE_BOOL),
    COLUMN("interval_ns", interval_ns, STATE_TIME),
    COLUMN_ENUM("result", result, names_probe_result),
    COLUMN("status", status, STATE_I64),
    COLUMN("rtt_ns", rtt_ns, STATE_TIME),
    COLUMN("detail", detail, STATE_TEXT),
    COLUMN("result_mono_ns", mono_ns, STATE_TIME),
    COLUMN("life_mono_ns", life_mono_ns, STATE_TIME),
};
#undef ROW

static const struct state_table probe_table = {
    .id = 10,
    .name = "probe",
    FIELDS(probe_columns),
    ARRAY(struct model, probes, probe_count, probe_capacity),
    .most = PROBES_MOST,
    .adopt = adopt_probe,
};

static bool adopt_write(struct model *model, uint32_t row)
{
    return model->writes[row].subject != NULL;
}

#define ROW struct write_row
static const struct state_field write_columns[] = {
    COLUMN_REF("via", via, region_table),
    COLUMN("subject", subject, STATE_TEXT),
    COLUMN_ENUM("result", result, names_write_result),
    COLUMN("stream", stream, STATE_TEXT),
    COLUMN("detail", detail, STATE_TEXT),
    COLUMN("code", code, STATE_I64),
    COLUMN("rtt_ns", rtt_ns, STATE_TIME),
    COLUMN("result_mono_ns", mono_ns, STATE_TIME),
    COLUMN_REF("owner_region", owner_region, region_table),
    COLUMN_ADDED("account_key", account_key, STATE_TEXT),
    COLUMN_ADDED("failing_mono_ns", failing_mono_ns, STATE_TIME),
};
#undef ROW

static const struct state_table write_table = {
    .id = 11,
    .name = "write",
    FIELDS(write_columns),
    ARRAY(struct model, writes, write_count, write_capacity),
    .most = WRITES_MOST,
    .adopt = adopt_write,
};

static bool check(const struct model *model)
{
    for (uint32_t i = 0; i < model->write_count; i++) {
        if (model->writes[i].via >= model->region_count) {
            return false;
        }
    }
    return true;
}

const struct source source_probes = {
    EVENTS(events),
    TABLES(&probe_table, &write_table),
    .check = check,
};

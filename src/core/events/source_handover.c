/*
 * source_handover.c - apply the servers and origins that another process handed over.
 *
 * Why:   without a dead origin's last numbers the loss is unknown, and without its config nothing
 *        can be fenced or promoted.
 * Rules: this process's own observations are newer and take precedence. Handed-over times count
 *        only once the region is silent for this process too. All numbers are untrusted.
 * See:   handover.c emits them; judge_region.c has apply_past() for verdicts
 */
#include <string.h>

#include "core/health/domains/domain_pairs.h"
#include "core/health/judge.h"
#include "core/health/loss/write_peak.h"
#include "core/health/mirrors/origin_break.h"
#include "core/health/mirrors/taken_jobs.h"
#include "core/health/recovery/moved.h"
#include "core/model/wiring.h"
#include "farshore/base/number.h"
#include "farshore/core/events/handover.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_account.h"
#include "source.h"
#include "stream_identity.h"

#define SUBJECTS_BYTES 4096

/* Convert an age to a time; NEVER for a negative age. */
static int64_t time_of(const struct model *model, int64_t age_ns)
{
    return age_ns < 0 ? NEVER : model->mono_ns - wide_clamp(age_ns, 0, MONO_MAX_NS);
}

/* ---- servers ---- */

static void apply_past_server(struct model *model, const struct event *any)
{
    const struct evt_past_server *event = &any->u.past_server;
    uint32_t server = server_take(model, event->server, event->cluster);
    if (server == ROW_NONE) {
        return;
    }
    struct server_row *row = &model->servers[server];
    int64_t contact_ns = time_of(model, event->age_ns);
    int64_t pushed_ns = time_of(model, event->push_age_ns);
    if (row->last_mono_ns == NEVER) {
        /* The peers of a moving stream may have named it as a server of their own region. */
        uint32_t region = model_region(model, event->cluster);
        if (region != ROW_NONE && region != row->region) {
            server_move(model, server, region);
        }
        model_set_text(model, &row->id, event->id);
        model_set_text(model, &row->version, event->version);
        model_set_text(model, &row->host, event->host);
        row->has_jetstream = event->has_jetstream;
        row->has_gate = event->has_gate;
        row->past_mono_ns = contact_ns;
        model_set_raw(model, &row->sole_durables, event->sole_durables);
        if (event->has_shut_down && !row->has_shut_down) {
            row->has_shut_down = true;
            row->bye_mono_ns = contact_ns;
            model_set_text(model, &row->bye_id, event->id);
        }
        judge_server(model, server);
    }
    if (!event->lacks_consumers && row->consumers_mono_ns == 0 && contact_ns != NEVER) {
        row->consumers_mono_ns = contact_ns;
    }
    if (event->raw != NULL && pushed_ns > row->push_mono_ns) {
        row->push_mono_ns = pushed_ns;
        model_set_raw(model, &row->raw_stats, event->raw);
    }
}

/* ---- origins ---- */

/* Parse "9714@1000" and an optional gap mark. False at the end, or on invalid text. */
static bool next_sample(const char **at, struct history_sample *out, bool *has_gap)
{
    const char *begin = *at;
    const char *end = strchr(begin, ' ');
    size_t length = end != NULL ? (size_t)(end - begin) : strlen(begin);
    const char *sign = memchr(begin, '@', length);
    int64_t before_ms = 0;
    if (sign == NULL || !number_parse_u64(begin, (size_t)(sign - begin), &out->seq) ||
        !number_parse_i64(sign + 1, length - (size_t)(sign + 1 - begin), &before_ms)) {
        return false;
    }
    out->mono_ns = wide_clamp(before_ms, 0, MONO_MAX_NS / NS_PER_MS) * NS_PER_MS;
    begin += length;
    *has_gap = begin[0] == ' ' && begin[1] == '|';
    begin += *has_gap ? 2 : 0;
    *at = begin[0] == ' ' ? begin + 1 : begin;
    return true;
}

/* Replace our shorter history with the handed-over one. */
static void take_samples(struct model *model, struct stream_row *row, const char *text,
                         int64_t at_ns)
{
    struct history_sample samples[HISTORY_SAMPLES];
    bool is_broken[HISTORY_SAMPLES];
    size_t count = 0;
    history_clear(&row->history);
    while (text != NULL && count < HISTORY_SAMPLES &&
           next_sample(&text, &samples[count], &is_broken[count])) {
        count++;
    }
    for (size_t i = count; i-- > 0;) { /* oldest first; sequences must not decrease */
        bool is_contiguous = i + 1 < count && !is_broken[i];
        bool is_rising = i == 0 || samples[i].seq <= samples[i - 1].seq;
        if (is_rising && samples[i].seq <= row->last_seq &&
            !history_add(&row->history, model->alloc, at_ns - samples[i].mono_ns, samples[i].seq,
                         is_contiguous)) {
            model->overflow.memory++;
        }
    }
}

/* The text at `path` in each element of a list, joined by blanks. */
static void join_texts(struct json_list list, const char *path, char out[SUBJECTS_BYTES])
{
    size_t used = 0;
    while (json_list_next(&list)) {
        char subject[SUBJECT_BYTES];
        if (!json_get_text(list.item, path, subject, sizeof(subject))) {
            continue;
        }
        size_t length = strlen(subject);
        if (used + length + 2 <= SUBJECTS_BYTES) {
            out[used] = ' ';
            used += used > 0 ? 1 : 0;
            memcpy(out + used, subject, length + 1);
            used += length;
        }
    }
}

/* Apply a config as if its server had reported it. */
static void take_config(struct model *model, struct stream_row *row, const char *raw)
{
    char subjects[SUBJECTS_BYTES] = "";
    char retention[32] = "";
    char sourced[SUBJECTS_BYTES] = "";
    join_texts(json_list(json_span_text(raw), "subjects"), "", subjects);
    join_texts(json_list(json_span_text(raw), "sources"), "name", sourced);
    model_set_raw(model, &row->sources, sourced[0] != '\0' ? sourced : NULL);
    config_read_traits(row, raw);
    (void)json_get_text(json_span_text(raw), "retention", retention, sizeof(retention));
    struct evt_stream_config reported = {.retention = retention, .raw = raw};
    origin_note_config(row, &reported);
    if (row->subject == NULL && subjects[0] != '\0') {
        subject_apply(model, row, NULL, subjects);
    }
}

static void take_rate(struct model *model, struct stream_row *row,
                      const struct evt_past_stream *event, int64_t at_ns)
{
    take_samples(model, row, event->samples, at_ns);
    row->peak_per_s = wide_count(event->peak_per_s);
    write_peak_note(model, row, row->peak_per_s, NS_PER_S); /* the peaks may have coincided */
}

static void take_numbers(struct model *model, struct stream_row *row,
                         const struct evt_past_stream *event, int64_t at_ns)
{
    stream_set_region(model, row, model_region(model, event->cluster));
    row->seen_mono_ns = wide_later(row->seen_mono_ns, at_ns);
    row->sample_mono_ns = at_ns;
    row->prev_mono_ns = NEVER;
    row->sample_server = ROW_NONE;
    row->is_from_leader = true;
    row->is_past = true;
    row->past_mono_ns = model->mono_ns;
    row->created_ns = event->created_ns;
    row->msgs = wide_count(event->msgs);
    row->bytes = wide_count(event->bytes);
    row->first_seq = event->first_seq;
    row->last_seq = event->last_seq;
    row->oldest_seq = event->oldest_seq;
    row->oldest_ts_ns = event->oldest_ts_ns;
    row->last_ts_ns = event->last_ts_ns;
    row->gone_mono_ns = event->is_gone ? model->mono_ns : NEVER;
    row->deleted = wide_count(event->deleted);
    model_set_text(model, &row->sole_server, event->sole_server);
    take_rate(model, row, event, at_ns);
}

/* Followers give no rate, and may lag. In a region without a quorum, no other report will come. */
static bool has_only_followers_sample(const struct stream_row *row)
{
    return row->sample_mono_ns != NEVER && !row->is_from_leader && row->history.count == 0 &&
           row->gone_mono_ns == NEVER;
}

/* Replacing live numbers would make the stream's mirrors UNKNOWN until the next poll. */
static bool is_sampled_here(const struct model *model, const struct stream_row *row)
{
    return row->sample_mono_ns != NEVER && !row->is_past && row->region != ROW_NONE &&
           !judge_is_dying(&model->regions[row->region]) &&
           model_age(model, row->sample_mono_ns) <= MISSES * model->interval_ns;
}

/* The stored state is read more than once, and its age is only an estimate. */
static bool has_gone_since(const struct stream_row *row, const struct evt_past_stream *event,
                           uint32_t region, int64_t at_ns)
{
    return row->is_past && row->region == region && row->gone_mono_ns > at_ns &&
           row->created_ns == event->created_ns;
}

/* The result must not depend on whether the handover or a follower's report came first. */
static void take_what_is_better(struct model *model, uint32_t stream,
                                const struct evt_past_stream *event, uint32_t region, int64_t at_ns)
{
    struct stream_row *row = &model->streams[stream];
    bool is_newer = at_ns > row->sample_mono_ns && !is_sampled_here(model, row) &&
                    !has_gone_since(row, event, region, at_ns);
    if (!is_newer && !(has_only_followers_sample(row) && row->region == region)) {
        return;
    }
    if (is_newer || event->last_seq > row->last_seq) {
        take_numbers(model, row, event, at_ns);
    } else {
        take_rate(model, row, event, at_ns);
    }
    stream_evaluate_mirrors(model, stream);
}

static void apply_past_stream(struct model *model, const struct event *any)
{
    const struct evt_past_stream *event = &any->u.past_stream;
    int64_t at_ns = time_of(model, event->age_ns);
    int64_t config_ns = time_of(model, event->config_age_ns);
    uint32_t region = model_region(model, event->cluster);
    uint32_t stream =
        region != ROW_NONE ? stream_take(model, event->account, event->stream) : ROW_NONE;
    /* Without an age it is only a mirror's name, and the row stays in no region. */
    if (stream == ROW_NONE || at_ns == NEVER ||
        !identity_accepts_handover(model, stream, region, event)) {
        return;
    }
    struct stream_row *row = &model->streams[stream];
    if (event->moved_from != NULL && row->moved_from == NULL &&
        (row->region == ROW_NONE || row->region == region)) {
        model_set_text(model, &row->moved_from, event->moved_from);
        row->moved_at_ns = event->moved_at_ns;
    }
    taken_jobs_inherit(model, row, event);
    if (event->raw != NULL && config_ns > row->config_mono_ns) {
        config_keep(model, row, event->raw, config_ns);
        take_config(model, row, event->before != NULL ? event->before : event->raw);
    }
    if (row->raw_before == NULL && config_is_parked(row->raw_config)) {
        model_set_raw(model, &row->raw_before, event->before);
    }
    bool is_outdated = false;
    if (model_is_across_domains(model)) {
        pairs_note_handover(model, stream, event);
        is_outdated = pairs_is_outdated(model, row, event);
    }
    if (row->successor == NULL && row->mirror == ROW_NONE && !is_outdated) {
        model_set_text(model, &row->successor, event->successor);
        row->successor_seq = event->successor_seq;
    }
    if (row->end.away_at_ns == 0) {
        row->end.seq = event->end_seq;
        row->end.away_at_ns = event->away_at_ns;
        row->end.is_unsure = event->is_end_unsure;
        moved_settle_end(row);
    }
    take_what_is_better(model, stream, event, region, at_ns);
    if (row->created_ns == event->created_ns) {
        origin_take_break(row, event);
    }
    if (event->skipped_at_ns > row->skipped_at_ns) {
        row->skipped = event->skipped;
        row->skipped_at_ns = event->skipped_at_ns;
    }
}

bool view_knows_stream(const struct model *model, const struct evt_unseen_stream *event)
{
    const char *key = event->account_key != NULL ? event->account_key : event->account;
    return model_find_stream(model, view_account_name(model, key), event->stream) != ROW_NONE;
}

/*
 * The row has a region and no sample, so the stream is down with that region, and its loss is unknown.
 * Any server's report outranks it, and the region's own lists remove it if it has been deleted.
 */
static void apply_unseen_stream(struct model *model, const struct event *any)
{
    const struct evt_unseen_stream *event = &any->u.unseen_stream;
    uint32_t region = model_region(model, event->cluster);
    if (region == ROW_NONE || model_find_stream(model, event->account, event->stream) != ROW_NONE) {
        return;
    }
    uint32_t stream = stream_take(model, event->account, event->stream);
    if (stream != ROW_NONE) {
        stream_set_region(model, &model->streams[stream], region);
    }
}

/* ---- event types ---- */

static const struct event_field past_fields[] = {
    KEY_TEXT("region", past.region),
    ENUM("verdict", past.verdict, names_verdict),
    I64("age_ns", past.age_ns, UNIT_NS),
    I64("for_ns", past.for_ns, UNIT_NS),
    I64("silent_ns", past.silent_ns, UNIT_NS),
    I64("trouble_ns", past.trouble_ns, UNIT_NS),
    I64("watched_ns", past.watched_ns, UNIT_NS),
    I64("flaps", past.flaps, UNIT_COUNT),
    BOOL("was_apart", past.was_apart),
};

static const struct event_field past_server_fields[] = {
    KEY_TEXT("server", past_server.server),
    TEXT("cluster", past_server.cluster),
    TEXT("id", past_server.id),
    TEXT("version", past_server.version),
    TEXT("host", past_server.host),
    BOOL("has_jetstream", past_server.has_jetstream),
    BOOL("has_said_bye", past_server.has_shut_down),
    I64("age_ns", past_server.age_ns, UNIT_NS),
    I64("push_age_ns", past_server.push_age_ns, UNIT_NS),
    TEXT("raw", past_server.raw),
    BOOL("lacks_consumers", past_server.lacks_consumers),
    ENUM("has_gate", past_server.has_gate, names_tri),
    TEXT("sole_durables", past_server.sole_durables),
};

static const struct event_field past_stream_fields[] = {
    KEY_TEXT("account", past_stream.account),
    KEY_TEXT("stream", past_stream.stream),
    TEXT("cluster", past_stream.cluster),
    I64("age_ns", past_stream.age_ns, UNIT_NS),
    I64("created_ns", past_stream.created_ns, UNIT_UTC_NS),
    I64("msgs", past_stream.msgs, UNIT_MSGS),
    I64("bytes", past_stream.bytes, UNIT_BYTES),
    U64("first_seq", past_stream.first_seq),
    U64("last_seq", past_stream.last_seq),
    I64("last_ts_ns", past_stream.last_ts_ns, UNIT_UTC_NS),
    I64("deleted", past_stream.deleted, UNIT_MSGS),
    I64("peak_per_s", past_stream.peak_per_s, UNIT_MSGS),
    TEXT("samples", past_stream.samples),
    I64("config_age_ns", past_stream.config_age_ns, UNIT_NS),
    TEXT("raw", past_stream.raw),
    TEXT("before", past_stream.before),
    TEXT("heir", past_stream.successor),
    U64("heir_seq", past_stream.successor_seq),
    U64("end_seq", past_stream.end_seq),
    I64("away_at_ns", past_stream.away_at_ns, UNIT_UTC_NS),
    BOOL("is_end_unsure", past_stream.is_end_unsure),
    TEXT("account_key", past_stream.account_key),
    TEXT("moved_from", past_stream.moved_from),
    I64("moved_at_ns", past_stream.moved_at_ns, UNIT_UTC_NS),
    U64("oldest_seq", past_stream.oldest_seq),
    I64("oldest_ts_ns", past_stream.oldest_ts_ns, UNIT_UTC_NS),
    BOOL("is_gone", past_stream.is_gone),
    ENUM("origin_break", past_stream.origin_break, names_origin_break),
    U64("thrown_seq", past_stream.thrown_seq),
    U64("thrown_held_seq", past_stream.thrown_held_seq),
    I64("thrown_at_ns", past_stream.thrown_at_ns, UNIT_UTC_NS),
    I64("mirrored_at_ns", past_stream.mirrored_at_ns, UNIT_UTC_NS),
    I64("taken_at_ns", past_stream.taken_at_ns, UNIT_UTC_NS),
    U64("taken_after_seq", past_stream.taken_after_seq),
    TEXT("sole_server", past_stream.sole_server),
    TEXT("taken_floors", past_stream.taken_floors),
    I64("skipped", past_stream.skipped, UNIT_MSGS),
    I64("skipped_at_ns", past_stream.skipped_at_ns, UNIT_UTC_NS),
};

static const struct event_field unseen_stream_fields[] = {
    KEY_TEXT("account", unseen_stream.account),
    KEY_TEXT("stream", unseen_stream.stream),
    TEXT("account_key", unseen_stream.account_key),
    TEXT("cluster", unseen_stream.cluster),
};

static const struct event_info events[] = {
    {.type = EVT_PAST, .name = "past", BODY(past), FIELDS(past_fields), .apply = apply_past},
    {.type = EVT_PAST_SERVER,
     .name = "past_server",
     BODY(past_server),
     FIELDS(past_server_fields),
     .apply = apply_past_server},
    {.type = EVT_PAST_STREAM,
     .name = "past_stream",
     BODY(past_stream),
     FIELDS(past_stream_fields),
     .apply = apply_past_stream,
     .affects_mirrors = true,
     HAS_ACCOUNT(past_stream)},
    {.type = EVT_UNSEEN_STREAM,
     .name = "unseen_stream",
     BODY(unseen_stream),
     FIELDS(unseen_stream_fields),
     .apply = apply_unseen_stream,
     .is_apart = true,
     HAS_ACCOUNT(unseen_stream)},
};

const struct source source_handover = {
    EVENTS(events),
};

/*
 * apply_handover.c - what another farshore saw before this one began: servers and origins.
 *
 * Why:   an origin that died takes its numbers along; without them a loss is unknown, and without
 *        its config nothing can be fenced or promoted.
 * Rules: what this process saw itself is newer and stays. Nothing is called silent for being told by
 *        another: only once its region is silent for us do the other's times count. All numbers are
 *        from outside.
 * See:   handover.c tells them; judge_region.c has apply_past() of a verdict
 */
#include <string.h>

#include "core/health/origin_break.h"
#include "core/model/model_impl.h"
#include "core/util/wide.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/core/handover.h"
#include "farshore/core/json.h"

#define SUBJECTS_BYTES 4096

/* When something of this age was; NEVER for what never was. */
static int64_t time_of(const struct model *model, int64_t age_ns)
{
    return age_ns < 0 ? NEVER : model->mono_ns - wide_clamp(age_ns, 0, MONO_MAX_NS);
}

/* ---- servers ---- */

void apply_past_server(struct model *model, const struct event *any)
{
    const struct evt_past_server *event = &any->u.past_server;
    uint32_t server = server_take(model, event->server, event->cluster);
    if (server == ROW_NONE) {
        return;
    }
    struct server_row *row = &model->servers[server];
    int64_t heard_ns = time_of(model, event->age_ns);
    int64_t pushed_ns = time_of(model, event->push_age_ns);
    if (row->last_mono_ns == NEVER) {
        model_set_text(model, &row->id, event->id);
        model_set_text(model, &row->version, event->version);
        model_set_text(model, &row->host, event->host);
        row->has_jetstream = event->has_jetstream;
        row->past_mono_ns = heard_ns;
        if (event->has_said_bye && !row->has_said_bye) {
            row->has_said_bye = true;
            row->bye_mono_ns = heard_ns;
            model_set_text(model, &row->bye_id, event->id);
        }
        judge_server(model, server);
    }
    if (event->raw != NULL && pushed_ns > row->push_mono_ns) {
        row->push_mono_ns = pushed_ns;
        model_set_raw(model, &row->raw_stats, event->raw);
    }
}

/* ---- origins ---- */

/* "9714@1000" and whether a gap follows; false at the end, or where it is no sample. */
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

/* The other's history instead of ours, which had seen less. */
static void take_samples(struct model *model, struct stream_row *row, const char *text)
{
    struct history_sample samples[HISTORY_SAMPLES];
    bool is_broken[HISTORY_SAMPLES];
    size_t count = 0;
    history_clear(&row->history);
    while (text != NULL && count < HISTORY_SAMPLES &&
           next_sample(&text, &samples[count], &is_broken[count])) {
        count++;
    }
    for (size_t i = count; i-- > 0;) { /* it wants the oldest first, and none that falls */
        bool is_contiguous = i + 1 < count && !is_broken[i];
        bool is_rising = i == 0 || samples[i].seq <= samples[i - 1].seq;
        if (is_rising && samples[i].seq <= row->last_seq &&
            !history_add(&row->history, model->alloc, row->sample_mono_ns - samples[i].mono_ns,
                         samples[i].seq, is_contiguous)) {
            model->overflow.memory++;
        }
    }
}

static void read_subjects(struct json_reader *in, char out[SUBJECTS_BYTES])
{
    size_t used = 0;
    if (!json_enter_array(in)) {
        return;
    }
    while (json_text_element(in)) {
        char subject[SUBJECT_BYTES];
        size_t length = json_token_text(in, subject, sizeof(subject));
        if (length < sizeof(subject) && used + length + 2 <= SUBJECTS_BYTES) {
            out[used] = ' ';
            used += used > 0 ? 1 : 0;
            memcpy(out + used, subject, length + 1);
            used += length;
        }
    }
}

/* What follows from a config, as if its server had told it. */
static void take_config(struct model *model, struct stream_row *row, const char *raw)
{
    char subjects[SUBJECTS_BYTES] = "";
    char retention[32] = "";
    struct json_reader in;
    json_begin(&in, raw, strlen(raw));
    if (json_enter_object(&in)) {
        while (json_key(&in)) {
            if (json_key_is(&in, "subjects")) {
                read_subjects(&in, subjects);
            } else if (json_key_is(&in, "retention")) {
                json_read_text(&in, retention, sizeof(retention));
            } else {
                json_skip(&in);
            }
        }
    }
    struct evt_stream_config told = {.retention = retention, .raw = raw};
    origin_note_config(row, &told);
    if (row->subject == NULL && subjects[0] != '\0') {
        subject_apply(model, row, NULL, subjects);
    }
}

static void take_numbers(struct model *model, struct stream_row *row,
                         const struct evt_past_stream *event, int64_t at_ns)
{
    row->region = model_region(model, event->cluster);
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
    row->last_ts_ns = event->last_ts_ns;
    row->deleted = wide_count(event->deleted);
    take_samples(model, row, event->samples);
    row->peak_per_s = wide_count(event->peak_per_s);
}

void apply_past_stream(struct model *model, const struct event *any)
{
    const struct evt_past_stream *event = &any->u.past_stream;
    int64_t at_ns = time_of(model, event->age_ns);
    int64_t config_ns = time_of(model, event->config_age_ns);
    uint32_t region = model_region(model, event->cluster);
    uint32_t stream = region != ROW_NONE && at_ns != NEVER
                          ? stream_take(model, event->account, event->stream)
                          : ROW_NONE;
    if (stream == ROW_NONE) {
        return;
    }
    struct stream_row *row = &model->streams[stream];
    if (event->raw != NULL && config_ns > row->config_mono_ns) {
        config_keep(model, row, event->raw, config_ns);
        take_config(model, row, event->before != NULL ? event->before : event->raw);
    }
    if (row->raw_before == NULL && config_is_parked(row->raw_config)) {
        model_set_raw(model, &row->raw_before, event->before);
    }
    if (row->heir == NULL && row->mirror == ROW_NONE) {
        model_set_text(model, &row->heir, event->heir);
        row->heir_seq = event->heir_seq;
    }
    if (row->end.away_at_ns == 0) {
        row->end.seq = event->end_seq;
        row->end.away_at_ns = event->away_at_ns;
        row->end.is_unsure = event->is_end_unsure;
        moved_settle_end(row);
    }
    if (at_ns > row->sample_mono_ns) {
        take_numbers(model, row, event, at_ns);
        stream_judge_mirrors(model, stream);
    }
}

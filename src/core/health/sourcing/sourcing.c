/*
 * sourcing.c - the lag and potential loss of streams that source other streams.
 *
 * Why:   sourced messages get new sequences, and no server reports a source's position in its
 *        origin. The reported `lag` dates from the last received message, so it stays 0 while the
 *        link or origin is down.
 * How:   source_sourcing.c keeps two samples of the origin: everything up to `reached` has arrived,
 *        and nothing after `cut`. The upper bound counts from the first, the lower bound from the
 *        second.
 * See:   docs/variants/other-topologies.md "Virtual streams"; tests/unit/core/health/sourcing/test_sourcing.c
 */
#include "sourcing.h"

#include <string.h>

#include "core/health/judge.h"
#include "core/health/loss/loss.h"
#include "core/health/regions/witness_impl.h"
#include "farshore/base/text.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/wide.h"

#define PATTERN_BYTES 256
#define LAG_HIDES 2 /* up to 2 messages may be missing when the reported lag is 0 */

static bool is_recent(const struct model *model, const struct stream_row *stream, int64_t mono_ns)
{
    return stream != NULL &&
           witness_is_within(model, witness_since_refill(model, mono_ns),
                             MISSES * judge_streams_interval(model, stream->region));
}

static bool is_answering(const struct model *model, const struct stream_row *stream)
{
    return stream != NULL && is_recent(model, stream, stream->sample_mono_ns);
}

enum mirror_state sourcing_state(const struct model *model, const struct sourcing_row *row)
{
    const struct stream_row *origin = sourcing_origin(model, row);
    if (!is_recent(model, sourcing_stream(model, row), row->report_mono_ns)) {
        return MIRROR_LAST_KNOWN;
    }
    if (row->has_contact) {
        bool is_behind = row->behind_mono_ns != NEVER &&
                         row->report_mono_ns - row->behind_mono_ns > LAG_BEHIND_NS;
        return is_behind ? MIRROR_BEHIND : MIRROR_CAUGHT_UP;
    }
    if (is_answering(model, origin) || row->external != NULL) {
        return MIRROR_STALLED;
    }
    return origin != NULL || row->contact_mono_ns != NEVER ? MIRROR_LAST_KNOWN : MIRROR_UNKNOWN;
}

static bool filter_covers(const char *filters, const char *subject)
{
    for (const char *at = filters; at != NULL;) {
        char filter[PATTERN_BYTES];
        const char *end = strchr(at, ' ');
        size_t length = end != NULL ? (size_t)(end - at) : strlen(at);
        if (length < sizeof(filter)) {
            text_copy(filter, length + 1, at);
            if (subject_covers(filter, subject)) {
                return true;
            }
        }
        at = end != NULL ? end + 1 : NULL;
    }
    return filters == NULL;
}

static bool is_filtered(const struct sourcing_row *row)
{
    return !filter_covers(row->filter, ">");
}

/* With a filter only the reported lag counts: sequences do not show how many messages match. */
int64_t sourcing_lag(const struct model *model, const struct sourcing_row *row)
{
    const struct stream_row *origin = sourcing_origin(model, row);
    bool can_count = origin != NULL && row->cut.mono_ns != NEVER && !is_filtered(row) &&
                     origin->last_seq > row->cut.seq;
    return wide_add(row->lag, can_count ? wide_signed(origin->last_seq - row->cut.seq) : 0);
}

void sourcing_backlog(const struct model *model, const struct sourcing_row *row,
                      struct loss_view *out)
{
    const struct stream_row *origin = sourcing_origin(model, row);
    struct loss_view whole;
    *out = (struct loss_view){.high = -1, .sample_age_ns = -1, .rpo_ns = -1};
    if (origin == NULL) {
        return;
    }
    loss_estimate_whole(model, origin, &whole);
    out->sample_age_ns = whole.sample_age_ns;
    /* While the origin lives, the source may have reconnected since its report. */
    if (row->is_lag_settled && !is_answering(model, origin) && !row->is_origin_replaced &&
        is_recent(model, sourcing_stream(model, row), row->report_mono_ns)) {
        out->low = wide_clamp(sourcing_lag(model, row), 0, whole.low);
    }
    bool has_reached = row->reached.mono_ns != NEVER && row->reached.seq <= origin->last_seq;
    if (!whole.is_known ||
        (!has_reached && !row->is_origin_replaced && row->has_contact && row->lag == 0)) {
        return; /* unknown until there are more samples */
    }
    out->is_known = true;
    out->high = whole.high;
    out->may_grow_per_s = whole.may_grow_per_s;
    out->in_silence = whole.in_silence;
    out->unseen = whole.unseen;
    out->region_per_s = whole.region_per_s;
    if (has_reached && !row->is_origin_replaced) {
        int64_t since = wide_signed(origin->last_seq - row->reached.seq);
        out->high = wide_add(wide_add(since, whole.high - origin->msgs), LAG_HIDES);
        out->high = wide_later(out->high, out->low);
        out->rpo_ns = wide_count(origin->sample_mono_ns - row->reached.mono_ns);
    }
}

/* The adjacent rows by which one stream sources one origin. */
struct group {
    const struct sourcing_row *rows;
    uint32_t count;
};

static bool group_covers(struct group group, const char *subject)
{
    for (uint32_t i = 0; i < group.count; i++) {
        if (filter_covers(group.rows[i].filter, subject)) {
            return true;
        }
    }
    return false;
}

/* Do the group's filters cover the origin's own subjects? Messages that the origin sourced from
 * other streams are counted with those streams. */
static enum tri covers_subjects(struct group group, const struct stream_row *origin)
{
    char subject[PATTERN_BYTES], from[PATTERN_BYTES] = "";
    struct json_span config = json_span_text(origin->raw_config);
    bool has_subjects = false;
    if (group_covers(group, ">")) {
        return TRI_YES;
    }
    if (origin->raw_config == NULL) {
        return TRI_UNKNOWN;
    }
    bool is_transformed = json_get_text(config, "subject_transform.dest", subject, sizeof(subject));
    if (is_transformed && !group_covers(group, subject)) {
        return TRI_NO;
    }
    (void)json_get_text(config, "subject_transform.src", from, sizeof(from));
    for (struct json_list list = json_list(config, "subjects"); json_list_string(&list);) {
        has_subjects = true;
        if (!json_get_text(list.item, "", subject, sizeof(subject))) {
            return TRI_UNKNOWN;
        }
        bool is_renamed = is_transformed && (from[0] == '\0' || subject_covers(from, subject));
        if (!is_renamed && !group_covers(group, subject)) {
            return TRI_NO;
        }
    }
    return has_subjects ? TRI_YES : TRI_NO;
}

static enum tri starts_at_beginning(const struct stream_row *stream,
                                    const struct stream_row *origin)
{
    for (struct json_list list = json_list(json_span_text(stream->raw_config), "sources");
         json_list_object(&list);) {
        if (json_is_text(list.item, "name", origin->stream) &&
            (json_u64(list.item, "opt_start_seq") > 1 ||
             json_type(list.item, "opt_start_time") == JSON_STRING)) {
            return TRI_NO;
        }
    }
    return stream->raw_config != NULL ? TRI_YES : TRI_UNKNOWN;
}

/* Each source's upper bound counts all of the origin's sequences, so take the maximum. */
static void loss_of_group(const struct model *model, struct group group,
                          const struct stream_row *stream, const struct stream_row *origin,
                          struct loss_view *out)
{
    enum tri covers = covers_subjects(group, origin), starts = starts_at_beginning(stream, origin);
    sourcing_backlog(model, &group.rows[0], out);
    for (uint32_t i = 1; i < group.count; i++) {
        struct loss_view one;
        sourcing_backlog(model, &group.rows[i], &one);
        out->is_known = out->is_known && one.is_known;
        out->low = one.low < out->low ? one.low : out->low; /* filters may overlap */
        out->high = wide_later(out->high, one.high);
        out->rpo_ns = wide_later(out->rpo_ns, one.rpo_ns);
    }
    out->is_partial = covers == TRI_NO || starts == TRI_NO;
    if (!out->is_known || covers != TRI_YES || starts != TRI_YES) {
        out->is_known = false;
        out->high = out->rpo_ns = -1;
    }
}

static bool is_in(const struct stream_row *stream, uint32_t region)
{
    return stream != NULL && stream->region == region && stream->gone_mono_ns == NEVER;
}

bool sourcing_loss(const struct model *model, const struct stream_row *origin, uint32_t to,
                   struct loss_view *out)
{
    uint32_t at = 0, found = 0;
    uint32_t end = sourcing_find(model, origin, &at);
    *out = (struct loss_view){.high = -1, .sample_age_ns = -1, .rpo_ns = -1};
    for (end += at; at < end;) {
        struct group group = {&model->sourcing.rows[at], 0};
        const struct stream_row *stream = sourcing_stream(model, group.rows);
        struct loss_view one;
        for (; at < end && strcmp(model->sourcing.rows[at].stream, group.rows->stream) == 0; at++) {
            group.count++;
        }
        if (!is_in(stream, to)) {
            continue;
        }
        loss_of_group(model, group, stream, origin, &one);
        if (found++ == 0 || (one.is_known && (!out->is_known || one.high < out->high))) {
            *out = one;
        }
    }
    out->low = found > 1 ? 0 : out->low; /* one sourcing stream may have what another lacks */
    return found > 0;
}

const struct stream_row *sourcing_copy_in(const struct model *model,
                                          const struct stream_row *origin, uint32_t to)
{
    uint32_t at = 0;
    for (uint32_t left = sourcing_find(model, origin, &at); left > 0; left--, at++) {
        const struct stream_row *stream = sourcing_stream(model, &model->sourcing.rows[at]);
        if (is_in(stream, to)) {
            return stream;
        }
    }
    return NULL;
}

bool sourcing_is_skipping(const struct model *model, const struct stream_row *origin, uint32_t to)
{
    uint32_t at = 0;
    for (uint32_t left = sourcing_find(model, origin, &at); left > 0; left--, at++) {
        const struct sourcing_row *row = &model->sourcing.rows[at];
        if (row->is_origin_replaced && is_in(sourcing_stream(model, row), to)) {
            return true;
        }
    }
    return false;
}

bool sourcing_is_derived(const struct model *model, const struct stream_row *stream, uint32_t to)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < model->sourcing.count && stream->traits.is_aggregate; i++) {
        const struct sourcing_row *row = &model->sourcing.rows[i];
        struct loss_view loss;
        if (strcmp(row->stream, stream->stream) != 0 || sourcing_stream(model, row) != stream) {
            continue;
        }
        const struct stream_row *origin = sourcing_origin(model, row);
        if (origin == NULL || (!is_in(origin, to) && !sourcing_loss(model, origin, to, &loss))) {
            return false;
        }
        count++;
    }
    return count > 0;
}

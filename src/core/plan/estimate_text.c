/*
 * estimate_text.c - name the clients that wait for a stream's copy, for the plan and for `check`.
 *
 * See: tests/unit/core/guards/consumers/test_readiness_rto.c
 */
#include <string.h>

#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/plan/estimate.h"

#define NAMED_MOST 3 /* more consumers are summed up by their reasons */
#define REASONS_MOST 16

/* Consumers that wait for one reason. */
struct group {
    struct json_span first; /* a row of plan_stream.waiting */
    int64_t count;
};

static void put_separator(size_t begin, struct strbuf *out)
{
    strbuf_put(out, out->length > begin ? ", " : "");
}

static bool has_reason(struct json_span row, struct json_span reason)
{
    struct json_span own = json_get(row, "reason");
    return own.length == reason.length && memcmp(own.text, reason.text, own.length) == 0;
}

static size_t group_consumers(const char *waiting, bool is_summed, struct group *groups)
{
    size_t count = 0;
    for (struct json_list rows = json_list(json_span_text(waiting), ""); json_list_object(&rows);) {
        struct json_span reason = json_get(rows.item, "reason");
        size_t at = is_summed ? 0 : count;
        while (at < count && !has_reason(groups[at].first, reason)) {
            at++;
        }
        if (at == count && count < REASONS_MOST) {
            groups[count++] = (struct group){rows.item, 1};
        } else if (at < count) {
            groups[at].count++;
        }
    }
    return count;
}

static void put_consumers(const struct plan_stream *planned, uint32_t count, struct strbuf *out)
{
    struct group groups[REASONS_MOST];
    size_t begin = out->length;
    size_t group_count = group_consumers(planned->waiting, count > NAMED_MOST, groups);
    if (group_count == 0 && count > 0) {
        phase_put_count(count, "consumer", out);
    }
    for (const struct group *group = groups; group < groups + group_count; group++) {
        char name[ERR_TEXT_BYTES] = "", reason[ERR_TEXT_BYTES] = "";
        (void)json_get_text(group->first, "name", name, sizeof(name));
        (void)json_get_text(group->first, "reason", reason, sizeof(reason));
        put_separator(begin, out);
        if (group->count > 1) {
            phase_put_count(group->count, "consumer", out);
        }
        STRBUF_PUT(out, group->count > 1 ? " such as " : "consumer ", name, " (", reason, ")");
    }
}

void estimate_put_waiting(const struct plan_stream *planned, const struct estimate_stream *stream,
                          bool has_ephemerals, struct strbuf *out)
{
    size_t begin = out->length;
    bool is_bucket = stream_is_bucket(planned->origin);
    put_consumers(planned, stream->waiting_count, out);
    if (is_bucket && !stream->bridges_gets) {
        put_separator(begin, out);
        strbuf_put(out, "gets");
    }
    if (has_ephemerals) {
        put_separator(begin, out);
        strbuf_put(out, is_bucket ? "watches" : "ordered consumers");
    }
}

/*
 * estimate_text.c - name the clients that wait for a stream's copy, for the plan and for `check`.
 *
 * See: tests/unit/core/readiness/test_readiness_rto.c
 */
#include "farshore/core/estimate.h"
#include "farshore/core/stream_limits.h"

static void put_separator(size_t begin, struct strbuf *out)
{
    strbuf_put(out, out->length > begin ? ", " : "");
}

void estimate_put_waiting(const char *name, const struct estimate_stream *stream,
                          bool has_ephemerals, struct strbuf *out)
{
    size_t begin = out->length;
    if (stream->consumer_count > 0) {
        phase_put_count(stream->consumer_count, "consumer", out);
    }
    if (stream_is_bucket(name)) {
        put_separator(begin, out);
        strbuf_put(out, "gets");
    }
    if (has_ephemerals) {
        put_separator(begin, out);
        strbuf_put(out, stream_is_bucket(name) ? "watches" : "ordered consumers");
    }
}

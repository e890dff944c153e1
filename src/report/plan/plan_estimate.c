/*
 * plan_estimate.c - a plan's estimate as text and JSON.
 *
 * See: docs/reference/formats.md "Estimate"; tests/unit/core/plan/test_estimate.c
 */
#include "plan_estimate.h"

#include "farshore/actions/run.h"
#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/core/util/wide.h"

void plan_estimate(const struct plan *plan, struct estimate *out)
{
    static_assert(ESTIMATE_STREAMS == RUN_PARALLEL_DEFAULT, "estimate with the limit of a run");
    estimate_plan(plan, &estimate_default_limits, alloc_heap(), out);
}

/* "45s", "1m30s", "5m", "1h10m". */
static void put_duration(int64_t ns, struct strbuf *out)
{
    const long long seconds = ns / NS_PER_S;
    if (seconds >= 3600) {
        strbuf_printf(out, "%lldh", seconds / 3600);
    }
    if (seconds / 60 % 60 > 0) {
        strbuf_printf(out, "%lldm", seconds / 60 % 60);
    }
    if (ns < NS_PER_S) {
        strbuf_printf(out, "%lldms", (long long)(ns / NS_PER_MS));
    } else if (seconds % 60 > 0) {
        strbuf_printf(out, "%llds", seconds % 60);
    }
}

static void put_time(struct estimate_time time, const char *about, struct strbuf *out)
{
    if (time.is_partial && time.ns == 0) {
        strbuf_put(out, "unknown");
        return;
    }
    strbuf_put(out, time.is_partial ? "at least " : about);
    put_duration(estimate_round(time.ns), out);
}

static void put_ttl(const struct estimate *estimate, struct strbuf *out)
{
    if (estimate->dns_ttl_ns > 0) {
        strbuf_put(out, " (DNS TTL ");
        put_duration(estimate->dns_ttl_ns, out);
        strbuf_put(out, ")");
    } else if (estimate->dns_ttl_ns < 0) {
        strbuf_put(out, " (+ DNS TTL)");
    }
}

void plan_estimate_put(const struct estimate *estimate, struct strbuf *out)
{
    if (estimate->total.is_partial && estimate->total.ns == 0) {
        strbuf_put(out, "the duration is unknown");
        return;
    }
    if (estimate->resumes_writes) {
        strbuf_put(out, "writes resume in ");
        put_time(estimate->writes, "about ", out);
        strbuf_put(out, ", ");
    }
    if (estimate_round(estimate->consumers.ns) > estimate_round(estimate->writes.ns)) {
        strbuf_put(out, "consumers in ");
        put_time(estimate->consumers, "about ", out);
        strbuf_put(out, ", ");
    }
    strbuf_put(out, "done in ");
    put_time(estimate->total, "about ", out);
    if (estimate->compaction_ns > 0) {
        strbuf_put(out, ", ");
        put_duration(estimate_round(estimate->compaction_ns), out);
        strbuf_put(out, " of it waiting for Raft log compaction");
    }
    put_ttl(estimate, out);
}

/* Busy servers take several times as long, so a finer figure would promise too much. */
static struct estimate_time roughly(struct estimate_time time)
{
    static const int64_t steps_s[] = {10, 30, 60, 120, 300, 600, 1200, 1800, 3600};
    for (size_t i = 0; i < ARRAY_COUNT(steps_s) && !time.is_partial; i++) {
        if (time.ns <= steps_s[i] * NS_PER_S) {
            time.ns = steps_s[i] * NS_PER_S;
            break;
        }
    }
    return time;
}

void plan_estimate_put_link(const struct plan *plan, const struct estimate *estimate,
                            struct strbuf *out)
{
    char size[NUMBER_TEXT_BYTES];
    const char *before = estimate->is_link_partial ? "at least " : "";
    for (size_t i = 0; i < 2; i++) {
        if (estimate->link_bytes[i] > 0) {
            number_print_bytes(size, estimate->link_bytes[i]);
            STRBUF_PUT(out, before, size, " to ", i == 0 ? plan->to : plan->from);
            before = " and ";
        }
    }
    int64_t bandwidth = estimate_bandwidth(plan);
    if (bandwidth == 0) {
        strbuf_put(out, "; the bandwidth is unknown: set link.mbit_per_s");
        return;
    }
    strbuf_printf(
        out, ", at %lld Mbit/s (%s)",
        (long long)wide_later(wide_add(bandwidth, BYTES_PER_MBIT / 2) / BYTES_PER_MBIT, 1),
        plan->rates.link.bytes_per_s > 0 ? "configured" : "measured");
}

void plan_estimate_put_brief(const struct estimate *estimate, struct strbuf *out)
{
    /* A link's time is predictable. */
    const struct estimate_time total =
        estimate_needs_link(estimate) ? estimate->total : roughly(estimate->total);
    const struct estimate_time writes = roughly(estimate->writes);
    if (total.is_partial && total.ns < 10 * NS_PER_S) {
        strbuf_put(out, "an unknown time");
        return;
    }
    put_time(total, "roughly ", out);
    if (estimate->resumes_writes && !writes.is_partial &&
        estimate_round(writes.ns) < estimate_round(total.ns)) {
        strbuf_put(out, "; writes resume after ");
        put_time(writes, "", out);
    }
    if (estimate->dns_ttl_ns < 0 || estimate->dns_ttl_ns > total.ns) {
        put_ttl(estimate, out);
    }
}

void plan_estimate_put_phase(const struct estimate *estimate, enum phase phase, struct strbuf *out)
{
    const struct estimate_time time = estimate->times[phase];
    if (time.ns < NS_PER_S && !time.is_partial) {
        strbuf_put(out, "<1s");
        return;
    }
    put_time(time, "", out);
    if (estimate->timeouts_ns[phase] > 0) {
        strbuf_put(out, ", timeout ");
        put_duration(estimate->timeouts_ns[phase], out);
    }
}

void plan_estimate_put_phases(const struct estimate *estimate, struct strbuf *out)
{
    for (uint32_t i = 0; i < estimate->phases.count; i++) {
        strbuf_put(out, i > 0 ? " > " : "");
        phase_put_label(&estimate->phases, estimate->phases.order[i], out);
        strbuf_put(out, " (");
        plan_estimate_put_phase(estimate, estimate->phases.order[i], out);
        strbuf_put(out, ")");
    }
}

static const struct {
    const char *key, *text;
} bases[] = {
    [ESTIMATE_BUILT_IN] = {"built-in", "from built-in rates"},
    [ESTIMATE_MEASURED] = {"measured", "from the rates of earlier runs"},
    [ESTIMATE_MIXED] = {"mixed", "from the rates of earlier runs, and built-in ones"},
};

const char *plan_estimate_basis(const struct estimate *estimate)
{
    return bases[estimate->basis].text;
}

/* Tenths of a second below one, so that short phases do not add up to more than the run. */
static int64_t rounded_ms(int64_t ns)
{
    const int64_t tenth_ns = 100 * NS_PER_MS;
    return ns < NS_PER_S ? (ns + tenth_ns - 1) / tenth_ns * 100 : estimate_round(ns) / NS_PER_MS;
}

static void put_phases(const struct estimate *estimate, struct json_out *out)
{
    TEXT_BUF(title);
    json_open(out, "phases", '[');
    for (uint32_t i = 0; i < estimate->phases.count; i++) {
        enum phase phase = estimate->phases.order[i];
        const struct estimate_time time = estimate->times[phase];
        strbuf_reset(&title);
        phase_put_label(&estimate->phases, phase, &title);
        json_open(out, NULL, '{');
        json_text(out, "title", title.text);
        json_int_or_null(out, "ms", !time.is_partial, rounded_ms(time.ns));
        json_int_or_null(out, "timeout_ms", estimate->timeouts_ns[phase] > 0,
                         estimate->timeouts_ns[phase] / NS_PER_MS);
        json_close(out, '}');
        out->buf->has_failed = out->buf->has_failed || title.has_failed;
    }
    json_close(out, ']');
}

static void put_ms(const char *key, struct estimate_time time, struct json_out *out)
{
    json_int_or_null(out, key, !time.is_partial, rounded_ms(time.ns));
}

static void put_streams(const struct plan *plan, const struct estimate_stream *streams,
                        struct json_out *out)
{
    json_open(out, "streams", '[');
    for (uint32_t i = 0; streams != NULL && i < plan->stream_count; i++) {
        if (streams[i].is_failed_over) {
            json_open(out, NULL, '{');
            json_text(out, "account", plan->streams[i].account);
            json_text(out, "stream", plan->streams[i].origin);
            put_ms("writes_resume_ms", streams[i].writes, out);
            put_ms("consumers_resume_ms", streams[i].consumers, out);
            put_ms("all_clients_resume_ms", streams[i].complete, out);
            json_int(out, "bridged_consumers", streams[i].bridged_count);
            json_bool(out, "bridged_gets", streams[i].bridges_gets);
            json_raw(out, "waiting",
                     plan->streams[i].waiting != NULL ? plan->streams[i].waiting : "null");
            json_close(out, '}');
        }
    }
    json_close(out, ']');
}

static void put_link(const struct plan *plan, const struct estimate *estimate, struct json_out *out)
{
    int64_t bandwidth = estimate_bandwidth(plan);
    json_open(out, "link", '{');
    json_int(out, "bytes_to", estimate->link_bytes[0]);
    json_int(out, "bytes_from", estimate->link_bytes[1]);
    json_bool(out, "is_partial", estimate->is_link_partial);
    json_int_or_null(out, "bytes_per_s", bandwidth > 0, bandwidth);
    json_text(out, "bandwidth",
              bandwidth == 0                     ? "unknown"
              : plan->rates.link.bytes_per_s > 0 ? "configured"
                                                 : "measured");
    json_close(out, '}');
}

void plan_estimate_json(const struct plan *plan, struct json_out *out)
{
    struct estimate estimate;
    if (plan->lack != NULL || plan->has_failed) {
        json_raw(out, "estimate", "null");
        return;
    }
    struct estimate_stream *streams =
        estimate_streams(plan, &estimate_default_limits, alloc_heap(), &estimate);
    json_open(out, "estimate", '{');
    json_text(out, "rates", bases[estimate.basis].key);
    put_ms("total_ms", estimate.total, out);
    json_int(out, "known_ms", rounded_ms(estimate.total.ns));
    if (estimate.resumes_writes) {
        put_ms("writes_resume_ms", estimate.writes, out);
    }
    if (estimate.consumers.ns > 0) {
        put_ms("consumers_resume_ms", estimate.consumers, out);
        json_bool(out, "process_must_stay_alive", estimate.has_noticed_copy);
    }
    if (estimate.phases.steps[PHASE_DNS] > 0) {
        json_age(out, "dns_ttl_ms", estimate.dns_ttl_ns);
    }
    if (estimate.link_bytes[0] > 0 || estimate.link_bytes[1] > 0 || estimate.is_link_partial) {
        put_link(plan, &estimate, out);
    }
    put_phases(&estimate, out);
    if (estimate.consumers.ns > 0) {
        put_streams(plan, streams, out);
    }
    json_close(out, '}');
    estimate_streams_free(plan, alloc_heap(), streams);
}

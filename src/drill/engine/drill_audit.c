/*
 * drill_audit.c - the last check of a drill: no message is lost, and the streams are as before.
 *
 * See: docs/tasks/lab.md "Workload"
 */
#include <inttypes.h>
#include <string.h>

#include "farshore/drill/drill.h"

/* Both come from one writer, so equal values have equal bytes. */
static bool is_same_member(struct json_span a, struct json_span b, const char *key)
{
    a = json_get(a, key);
    b = json_get(b, key);
    return a.length > 0 && a.length == b.length && memcmp(a.text, b.text, a.length) == 0;
}

static bool is_unchanged(struct json_span stream, struct json_span audit)
{
    for (struct json_list now = json_list(audit, "streams"); json_list_object(&now);) {
        if (is_same_member(stream, now.item, "account") &&
            is_same_member(stream, now.item, "name") &&
            is_same_member(stream, now.item, "region")) {
            return is_same_member(stream, now.item, "mirror_of") &&
                   is_same_member(stream, now.item, "subjects") &&
                   is_same_member(stream, now.item, "consumers");
        }
    }
    return false;
}

/* The phase that was running at this wall time; NULL before the first. */
static const char *find_phase(const struct drill_report *report, int64_t at_ms)
{
    int64_t since_ns = at_ms * NS_PER_MS - report->at_ns;
    for (size_t i = 0; since_ns >= 0 && i < report->phase_count; i++) {
        const struct drill_phase *phase = &report->phases[i];
        if (phase->state == DRILL_NOT_REACHED || since_ns < phase->begin_ns + phase->took_ns) {
            return phase->name;
        }
    }
    return NULL;
}

static void describe_ranges(const struct drill_report *report, struct json_span owner,
                            struct strbuf *out)
{
    char account[DRILL_NAME_BYTES] = "";
    bool has_account = json_get_text(owner, "account", account, sizeof(account));
    for (struct json_list ranges = json_list(owner, "missing_ranges"); json_list_object(&ranges);) {
        char stream[DRILL_NAME_BYTES] = "";
        uint64_t first = json_u64(ranges.item, "first_seq");
        uint64_t count = json_u64(ranges.item, "count");
        const char *phase = find_phase(report, (int64_t)json_u64(ranges.item, "acked_ms"));
        (void)json_get_text(ranges.item, "stream", stream, sizeof(stream));
        STRBUF_PUT(out, out->length > 0 ? "; " : "", account, has_account ? "/" : "", stream);
        if (first == 0) {
            strbuf_printf(out, " never stored %" PRIu64 " that it", count);
        } else if (count == 1) {
            strbuf_printf(out, " %" PRIu64 ",", first);
        } else {
            strbuf_printf(out, " %" PRIu64 " to %" PRIu64 ",", first, first + count - 1);
        }
        STRBUF_PUT(out, " acknowledged ", phase != NULL ? "during " : "before the first phase",
                   phase != NULL ? phase : "",
                   first == 0
                       ? " with sequence 0 (a defect of nats-server 2.10: use a newer server)"
                       : "");
    }
}

void drill_describe_missing(const struct drill_report *report, struct json_span audit,
                            struct strbuf *out)
{
    for (struct json_list accounts = json_list(audit, "accounts"); json_list_object(&accounts);) {
        describe_ranges(report, accounts.item, out);
    }
    describe_ranges(report, json_get(audit, "work_queue"), out);
}

static enum fs_status fail_missing(const struct drill *drill, struct json_span audit,
                                   unsigned long long count, const char *what, struct err *err)
{
    TEXT_BUF(text);
    drill_describe_missing(drill->report, audit, &text);
    return err_set(err, ST_CORRUPT, "%llu %s: %.400s", count, what, text.text);
    return ST_OK;
}

static enum fs_status check_counts(const struct drill *drill, struct json_span audit,
                                   struct err *err)
{
    unsigned long long missing = json_u64(audit, "missing");
    unsigned long long unexplained = json_u64(audit, "twice_unexplained");
    unsigned long long accepted = (unsigned long long)drill->written_off.messages;
    if (missing > accepted) {
        return fail_missing(drill, audit, missing - accepted,
                            accepted > 0 ? "more acknowledged messages are missing"
                                         : "acknowledged messages are missing",
                            err);
    }
    if (unexplained > 0) {
        return err_set(err, ST_CORRUPT,
                       "%llu messages are stored twice, although no client resent them",
                       unexplained);
    }
    return ST_OK;
}

static enum fs_status check_streams(const struct drill *drill, struct json_span audit,
                                    struct err *err)
{
    int before = 0, after = 0;
    for (struct json_list streams = json_list(json_span_buf(&drill->before), "streams");
         json_list_object(&streams); before++) {
        if (!is_unchanged(streams.item, audit)) {
            char account[DRILL_NAME_BYTES] = "", name[DRILL_NAME_BYTES] = "";
            (void)json_get_text(streams.item, "account", account, sizeof(account));
            (void)json_get_text(streams.item, "name", name, sizeof(name));
            return err_set(err, ST_CORRUPT, "%s/%s is not as it was before", account, name);
        }
    }
    for (struct json_list streams = json_list(audit, "streams"); json_list_object(&streams);) {
        after++;
    }
    return before == after
               ? ST_OK
               : err_set(err, ST_CORRUPT, "there are %d streams instead of %d", after, before);
}

static void read_apps(struct json_span audit, struct drill_apps *out)
{
    static const struct json_field bucket_fields[] = {
        {"entries", JSON_AS_I64(struct drill_bucket, entries)},
        {"lost", JSON_AS_I64(struct drill_bucket, lost)},
        {"stale_reads", JSON_AS_I64(struct drill_bucket, stale_reads)},
        {"corrupt_reads", JSON_AS_I64(struct drill_bucket, corrupt_reads)},
        {0},
    };
    out->is_audited = json_get_i64(audit, "work_queue.acked", &out->jobs) &&
                      json_get_i64(audit, "work_queue.lost", &out->jobs_lost) &&
                      json_get_i64(audit, "work_queue.repeated", &out->jobs_repeated) &&
                      json_decode(json_get(audit, "kv"), bucket_fields, &out->kv) &&
                      json_decode(json_get(audit, "object_store"), bucket_fields, &out->objects);
}

static enum fs_status check_bucket(const char *title, const struct drill_bucket *bucket,
                                   int64_t accepted, struct err *err)
{
    if (bucket->lost > accepted) {
        return err_set(err, ST_CORRUPT, "the %s lost %lld%s writes", title,
                       (long long)(bucket->lost - accepted), accepted > 0 ? " more" : "");
    }
    return bucket->stale_reads + bucket->corrupt_reads == 0
               ? ST_OK
               : err_set(err, ST_CORRUPT, "%lld reads of the %s were stale and %lld corrupt",
                         (long long)bucket->stale_reads, title, (long long)bucket->corrupt_reads);
}

static enum fs_status check_apps(const struct drill *drill, struct json_span audit, struct err *err)
{
    const struct drill_apps *apps = &drill->report->apps;
    const struct drill_loss *accepted = &drill->written_off;
    if (!apps->is_audited) {
        return err_set(err, ST_CORRUPT, "the audit did not cover the work queue and the buckets");
    }
    if (apps->jobs_lost > accepted->jobs) {
        return fail_missing(drill, audit, (unsigned long long)apps->jobs_lost,
                            "acknowledged jobs are lost", err);
    }
    TRY(check_bucket("KV bucket", &apps->kv, accepted->keys, err));
    return check_bucket("object store", &apps->objects, accepted->objects, err);
}

static enum fs_status audit_lab(struct drill *drill, bool is_as_before, struct err *err)
{
    struct json_span audit;
    struct drill_report *report = drill->report;
    TRY(drill_lab(drill, "audit", &audit, err));
    report->messages.acked = (int64_t)json_u64(audit, "acked");
    report->messages.missing_at_end = (int64_t)json_u64(audit, "missing");
    report->messages.twice = (int64_t)json_u64(audit, "twice");
    read_apps(audit, &report->apps);
    TRY(check_counts(drill, audit, err));
    if (is_as_before) {
        TRY(check_streams(drill, audit, err));
    }
    bool has_apps = report->names == DRILL_NAMES_KEPT;
    return has_apps ? check_apps(drill, audit, err) : ST_OK;
}

enum fs_status drill_audit(struct drill *drill, struct err *err)
{
    return audit_lab(drill, true, err);
}

enum fs_status drill_audit_content(struct drill *drill, struct err *err)
{
    return audit_lab(drill, false, err);
}

enum fs_status drill_write_off(struct drill *drill, struct err *err)
{
    struct json_span audit;
    struct drill_apps apps = {.is_audited = false};
    enum fs_status status = drill_lab(drill, "audit", &audit, err);
    read_apps(audit, &apps);
    drill->written_off = (struct drill_loss){.messages = (int64_t)json_u64(audit, "missing"),
                                             .jobs = apps.jobs_lost,
                                             .keys = apps.kv.lost,
                                             .objects = apps.objects.lost};
    return status;
}

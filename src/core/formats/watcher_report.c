/*
 * watcher_report.c - write and read a watcher's report about itself.
 *
 * See:   include/farshore/core/formats/watcher_report.h
 */
#include "farshore/core/formats/watcher_report.h"

#include <string.h>

#include "farshore/core/util/json_out.h"

bool watcher_is_gate_fault(const char *problem)
{
    return problem != NULL && strncmp(problem, WATCHER_GATE_FAULT, strlen(WATCHER_GATE_FAULT)) == 0;
}

void watcher_report_put(const struct watcher_report *report, struct strbuf *out)
{
    struct json_out json = json_out_object(out);
    json_text(&json, "server", report->server);
    json_text(&json, "region", report->region);
    json_int(&json, "self_fence_ns", report->self_fence_ns);
    json_uint(&json, "streams", report->streams);
    json_uint(&json, "held_bytes", report->held_bytes);
    json_uint(&json, "held_bytes_most", report->held_bytes_most);
    json_uint(&json, "released_early_bytes", report->released_early_bytes);
    json_text(&json, "store_problem", report->store_problem);
    json_text(&json, "login_problem", report->login_problem);
    json_text(&json, "server_problem", report->server_problem);
    json_text(&json, "lock_account", report->lock_account);
    json_bool(&json, "stalled", report->is_stalled);
    json_int(&json, "jwt_from_s", report->login.jwt.from_s);
    json_int(&json, "jwt_until_s", report->login.jwt.until_s);
    json_int(&json, "certificate_from_s", report->login.certificate.from_s);
    json_int(&json, "certificate_until_s", report->login.certificate.until_s);
    if (report->disk.is_known) {
        json_uint(&json, "free_bytes", report->disk.free_bytes);
        json_uint(&json, "folders", report->disk.folders);
        json_uint(&json, "folder_bytes", report->disk.folder_bytes);
        json_text(&json, "folder_streams", report->disk.streams);
    }
    json_close(&json, '}');
}

bool watcher_report_parse(struct json_span object, struct watcher_report *out)
{
    static const struct json_field fields[] = {
        {"server", JSON_AS_TEXT(struct watcher_report, server)},
        {"region", JSON_AS_TEXT(struct watcher_report, region)},
        {"self_fence_ns", JSON_AS_I64(struct watcher_report, self_fence_ns)},
        {"streams", JSON_AS_U64(struct watcher_report, streams)},
        {"held_bytes", JSON_AS_U64(struct watcher_report, held_bytes)},
        {"held_bytes_most", JSON_AS_U64(struct watcher_report, held_bytes_most)},
        {"released_early_bytes", JSON_AS_U64(struct watcher_report, released_early_bytes)},
        {"store_problem", JSON_AS_TEXT(struct watcher_report, store_problem)},
        {"login_problem", JSON_AS_TEXT(struct watcher_report, login_problem)},
        {"server_problem", JSON_AS_TEXT(struct watcher_report, server_problem)},
        {"lock_account", JSON_AS_TEXT(struct watcher_report, lock_account)},
        {"stalled", JSON_AS_BOOL(struct watcher_report, is_stalled)},
        {"folders", JSON_AS_U64(struct watcher_report, disk.folders)},
        {"folder_bytes", JSON_AS_U64(struct watcher_report, disk.folder_bytes)},
        {"folder_streams", JSON_AS_TEXT(struct watcher_report, disk.streams)},
        {"jwt_from_s", JSON_AS_I64(struct watcher_report, login.jwt.from_s)},
        {"jwt_until_s", JSON_AS_I64(struct watcher_report, login.jwt.until_s)},
        {"certificate_from_s", JSON_AS_I64(struct watcher_report, login.certificate.from_s)},
        {"certificate_until_s", JSON_AS_I64(struct watcher_report, login.certificate.until_s)},
        {0}};
    *out = (struct watcher_report){0};
    if (json_decode_strict(object, fields, out) && out->server[0] != '\0' &&
        out->self_fence_ns >= 0) {
        out->disk.is_known = json_get_u64(object, "free_bytes", &out->disk.free_bytes);
        return true;
    }
    *out = (struct watcher_report){0};
    return false;
}

/*
 * powerdns.c - PowerDNS Authoritative, through its HTTP API.
 *
 * How:   the API has no compare-and-swap and ignores If-Match. So the zone is read and compared,
 *        and all changes go in one transactional PATCH. Then secondaries are notified, and servers
 *        on the same database flush their caches, which would serve old answers for 20 to 30 s.
 * Rules: the whole zone is read, because a filter by name hides disabled records, which a REPLACE
 *        would remove. A PATCH without a response is UNKNOWN, and nothing follows it.
 * See:   powerdns_zone.c; docs/reference/dns-providers.md "PowerDNS"; tests/integration/dns/provider_powerdns.py
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/util/json_limit.h"
#include "powerdns_zone.h"
#include "providers/provider_http.h"

#define API "/api/v1/servers/localhost"
#define NO_COMMENTS "does not support editing comments"
#define SECONDARY "this server is a secondary for the zone: use its primary"
#define PEER_NS (3 * NS_PER_S) /* a peer may be in the failed region */

static enum fs_status check(const struct provider_options *options, struct err *err)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
    const char *what = NULL;
    if (options->url == NULL || strncmp(options->url, "http", 4) != 0) {
        what = "url is missing: set it to the API's http://host:port";
    } else if (options->zone == NULL || options->zone[0] == '\0') {
        what = "zone is missing";
    } else if (options->zone[strspn(options->zone, plain)] != '\0') {
        what = "zone: only letters, digits, - _ and .";
    } else if (options->key.fetch == NULL) {
        what = "key is missing";
    }
    return what == NULL ? ST_OK : err_set(err, ST_INVALID, "provider %s: %s", options->name, what);
}

/* ---- requests ---- */

/* "URL/api/v1/servers/localhost" */
static void put_api(struct strbuf *out, const char *url)
{
    size_t length = strlen(url);
    while (length > 0 && url[length - 1] == '/') {
        length--;
    }
    strbuf_put_bytes(out, url, length);
    strbuf_put(out, API);
}

static void put_zone_url(struct strbuf *out, const struct provider *provider, const char *server,
                         const char *tail)
{
    put_api(out, server);
    strbuf_put(out, "/zones/");
    provider_put_name(out, provider->options.zone);
    strbuf_put(out, tail);
}

static void put_flush_url(struct strbuf *out, const char *server, const char *name)
{
    put_api(out, server);
    strbuf_put(out, "/cache/flush?domain=");
    strbuf_put(out, name);
}

/* request: method, body and timeout_ns. url is emptied. */
static enum fs_status send_request(struct provider *provider, struct provider_request request,
                                   struct strbuf *url, struct http_call_answer *answer,
                                   struct err *err)
{
    static const struct http_header json = {"Content-Type", "application/json"};
    request.url = url->text;
    request.headers = &json;
    request.header_count = request.body != NULL ? 1 : 0;
    request.key_header = "X-API-Key";
    request.key_before = "";
    enum fs_status status =
        url->has_failed ? err_no_memory(err) : provider_request(provider, &request, answer, err);
    strbuf_reset(url);
    return status;
}

static const char *why(const struct http_call_answer *answer, char out[256])
{
    powerdns_error_text(answer->body.text, answer->body.length, out, 256);
    return out;
}

/* GET the zone from one server; `tail` is a query string, or "". The caller frees the answer. */
static enum fs_status get_zone(struct provider *provider, const char *server, const char *tail,
                               struct http_call_answer *answer, struct err *err)
{
    char text[256];
    TEXT_BUF(url);
    put_zone_url(&url, provider, server, tail);
    bool is_peer = server != provider->options.url;
    struct provider_request request = {
        .method = "GET", .timeout_ns = is_peer ? PEER_NS : 0, .is_optional = is_peer};
    TRY(send_request(provider, request, &url, answer, err));
    return provider_read_status(provider, answer, why(answer, text), err);
}

static enum fs_status read_zone(struct provider *provider, const char *server, const char *tail,
                                struct powerdns_zone *zone, struct set_draft *draft,
                                struct err *err)
{
    AUTO(http_call_end) struct http_call_answer answer = {0};
    TRY(get_zone(provider, server, tail, &answer, err));
    if (!powerdns_zone_read(answer.body.text, answer.body.length, zone, draft)) {
        return err_set(err, ST_TIMEOUT, "provider %s: the response is %s", provider->options.name,
                       json_is_too_deep(json_span_buf(&answer.body)) ? JSON_TOO_DEEP
                                                                     : "not a zone");
    }
    return ST_OK;
}

/* ---- reading ---- */

/* Fills and frees the draft, which was begun with the wanted sets. */
static enum fs_status read_sets(struct provider *provider, struct set_draft *draft,
                                struct powerdns_zone *zone, struct provider_sets *out,
                                struct err *err)
{
    enum fs_status status = read_zone(provider, provider->options.url, "", zone, draft, err);
    if (status == ST_OK) {
        return draft_end(draft, out, err);
    }
    draft_drop(draft);
    return status;
}

static enum fs_status powerdns_read(struct provider *provider, const struct record_set *wanted,
                                    size_t count, struct provider_sets *out, struct err *err)
{
    struct powerdns_zone zone;
    struct set_draft draft;
    draft_begin(&draft, wanted, count);
    return read_sets(provider, &draft, &zone, out, err);
}

static enum fs_status powerdns_snapshot(struct provider *provider, struct strbuf *out,
                                        struct err *err)
{
    AUTO(http_call_end) struct http_call_answer answer = {0};
    TRY(get_zone(provider, provider->options.url, "", &answer, err));
    provider_put_json(out, answer.body.text, answer.body.length);
    strbuf_put(out, "\n");
    return ST_OK;
}

/* ---- changing ---- */

/* The detail to write with a change: the current one, unless an older one is being restored. */
static const char *detail_of(const struct record_change *change, const struct record_set *now)
{
    bool is_restored = !text_equal(change->after.detail, change->before.detail);
    return is_restored || now == NULL ? change->after.detail : now->detail;
}

/* note NULL: without comments. */
static void put_body(struct strbuf *out, const struct record_change *changes, size_t count,
                     const struct record_set *now, const char *note)
{
    strbuf_put(out, "{\"rrsets\":[");
    for (size_t i = 0; i < count; i++) {
        const char *own = changes[i].after.note;
        strbuf_put(out, i > 0 ? "," : "");
        powerdns_put_set(out, &changes[i].after,
                         detail_of(&changes[i], now != NULL ? &now[i] : NULL),
                         own != NULL && note != NULL ? own : note);
    }
    strbuf_put(out, "]}");
}

static enum fs_status powerdns_print(const struct provider *provider,
                                     const struct record_change *changes, size_t count,
                                     const char *note, struct strbuf *out, struct err *err)
{
    const struct provider_options *options = &provider->options;
    strbuf_put(out, "PATCH ");
    put_zone_url(out, provider, options->url, "\n");
    put_body(out, changes, count, NULL, note);
    strbuf_put(out, "\nPUT ");
    put_zone_url(out, provider, options->url, "/notify\n");
    for (size_t i = 0; i < options->peer_count * count; i++) {
        strbuf_put(out, "PUT ");
        put_flush_url(out, options->peers[i / count], changes[i % count].after.name);
        strbuf_put(out, "\n");
    }
    return strbuf_check(out, err);
}

static bool is_same(const struct record_set *a, const struct record_set *b)
{
    bool is_equal =
        a->value_count == b->value_count && (a->value_count == 0 || a->ttl_s == b->ttl_s);
    for (size_t i = 0; i < a->value_count && is_equal; i++) {
        is_equal = strcmp(a->values[i], b->values[i]) == 0;
    }
    return is_equal;
}

/* Send a notify or flush. A failure goes into the reply, because old answers then live longer.
 * Returns false if the server did not respond. */
static bool send_notice(struct provider *provider, struct strbuf *url, const char *who,
                        struct provider_reply *reply)
{
    char text[256];
    struct err err = {0};
    AUTO(http_call_end) struct http_call_answer answer = {0};
    struct provider_request request = {.method = "PUT", .timeout_ns = PEER_NS};
    enum fs_status status = send_request(provider, request, url, &answer, &err);
    if (status == ST_OK) {
        status = provider_read_status(provider, &answer, why(&answer, text), &err);
    }
    if (status != ST_OK && reply->text[0] == '\0') {
        snprintf(reply->text, sizeof(reply->text),
                 "changed, but %.100s could not be notified: %.300s", who, err.text);
    }
    return answer.outcome == HTTP_ANSWERED;
}

/* Notify the secondaries, and flush the servers that share the database. */
static void announce(struct provider *provider, const struct record_change *changes, size_t count,
                     const struct powerdns_zone *zone, struct provider_reply *reply)
{
    const struct provider_options *options = &provider->options;
    TEXT_BUF(url);
    if (strcmp(zone->kind, "Native") != 0) {
        put_zone_url(&url, provider, options->url, "/notify");
        (void)send_notice(provider, &url, "its secondaries", reply);
    }
    for (size_t i = 0; i < options->peer_count; i++) {
        bool has_responded = true;
        for (size_t k = 0; k < count && has_responded; k++) {
            put_flush_url(&url, options->peers[i], changes[k].after.name);
            has_responded = send_notice(provider, &url, options->peers[i], reply);
        }
    }
}

/* Record the serial that identifies the change; none if it stays, as with a wrong soa_edit_api. */
static void note_serial(struct provider *provider, uint32_t before, struct provider_reply *reply)
{
    struct powerdns_zone zone;
    struct err err = {0};
    if (read_zone(provider, provider->options.url, "?rrsets=false", &zone, NULL, &err) != ST_OK) {
        return;
    }
    if (zone.serial != before) {
        (void)number_print_u64(reply->change, zone.serial);
    } else if (strcmp(zone.kind, "Native") != 0 && reply->text[0] == '\0') {
        snprintf(reply->text, sizeof(reply->text),
                 "changed, but the zone's serial is still %u (soa_edit_api \"%s\"): secondaries "
                 "will not transfer the change",
                 before, zone.soa_edit);
    }
}

static enum fs_status send_patch(struct provider *provider, const char *body,
                                 struct provider_reply *reply, struct err *err)
{
    char text[256];
    AUTO(http_call_end) struct http_call_answer answer = {0};
    TEXT_BUF(url);
    put_zone_url(&url, provider, provider->options.url, "");
    struct provider_request request = {.method = "PATCH", .body = body};
    TRY(send_request(provider, request, &url, &answer, err));
    provider_set_outcome(&answer, why(&answer, text), reply);
    return ST_OK;
}

/* A backend without comments, such as LMDB before 5.1, refuses the whole PATCH: then it is sent without them. */
static enum fs_status patch_sets(struct provider *provider, const struct record_change *changes,
                                 size_t count, const struct record_set *now, const char *note,
                                 struct provider_reply *reply, struct err *err)
{
    TEXT_BUF(body);
    put_body(&body, changes, count, now, note);
    TRY(strbuf_check(&body, err));
    TRY(send_patch(provider, body.text, reply, err));
    if (reply->outcome == PROVIDER_REFUSED && strstr(reply->text, NO_COMMENTS) != NULL) {
        strbuf_reset(&body);
        put_body(&body, changes, count, now, NULL);
        *reply = (struct provider_reply){0};
        TRY(strbuf_check(&body, err));
        TRY(send_patch(provider, body.text, reply, err));
    }
    return ST_OK;
}

/* Are the records as they were read? If not, reply has the reason. */
static bool is_current(const struct record_change *changes, const struct provider_sets *now,
                       const struct powerdns_zone *zone, struct provider_reply *reply)
{
    if (strcmp(zone->kind, "Slave") == 0) {
        reply->outcome = PROVIDER_REFUSED;
        snprintf(reply->text, sizeof(reply->text), SECONDARY);
        return false;
    }
    for (size_t i = 0; i < now->count; i++) {
        if (!is_same(&now->sets[i], &changes[i].before)) {
            reply->outcome = PROVIDER_STALE;
            snprintf(reply->text, sizeof(reply->text), "%.250s %s has changed since it was read",
                     now->sets[i].name, now->sets[i].type);
            return false;
        }
    }
    return true;
}

static enum fs_status powerdns_write(struct provider *provider, const struct record_change *changes,
                                     size_t count, const char *note, struct provider_reply *reply,
                                     struct err *err)
{
    AUTO(provider_sets_free) struct provider_sets now = {0};
    struct powerdns_zone zone;
    struct set_draft draft;
    draft_begin_changes(&draft, changes, count);
    TRY(read_sets(provider, &draft, &zone, &now, err));
    if (!is_current(changes, &now, &zone, reply)) {
        return ST_OK;
    }
    TRY(patch_sets(provider, changes, count, now.sets, note, reply, err));
    if (reply->outcome == PROVIDER_OK) {
        announce(provider, changes, count, &zone, reply);
        note_serial(provider, zone.serial, reply);
    }
    return ST_OK;
}

/* Checks url and peers. Other secondaries, and unreachable peers, show only in DNS answers. */
static enum fs_status powerdns_settle(struct provider *provider, const char *change,
                                      struct err *err)
{
    const struct provider_options *options = &provider->options;
    uint64_t serial = 0;
    if (!number_parse_u64(change, strlen(change), &serial)) {
        return err_set(err, ST_UNSUPPORTED, "provider %s: no serial identifies this change",
                       options->name);
    }
    for (size_t i = 0; i <= options->peer_count; i++) {
        const char *server = i == 0 ? options->url : options->peers[i - 1];
        struct powerdns_zone zone;
        struct err why = {0};
        enum fs_status status = read_zone(provider, server, "?rrsets=false", &zone, NULL, &why);
        if (status != ST_OK && (i == 0 || status == ST_AGAIN)) {
            return err_set(err, status, "%s", why.text);
        }
        if (status == ST_OK && (int32_t)(zone.serial - (uint32_t)serial) < 0) { /* RFC 1982 */
            return err_set(err, ST_AGAIN, "%.200s still has serial %u", server, zone.serial);
        }
    }
    return ST_OK;
}

/*
 * The first change deletes a name that does not exist, which a read-only backend refuses. The
 * second has an invalid changetype, so that the server aborts the PATCH before it raises the
 * serial.
 */
static void put_idle_patch(struct strbuf *out, const char *zone)
{
    static const char *const changetypes[] = {"DELETE", "CHECK"};
    strbuf_put(out, "{\"rrsets\":[");
    for (size_t i = 0; i < 2; i++) {
        strbuf_printf(out, "%s{\"name\":\"farshore-absent-%zu.", i > 0 ? "," : "", i);
        provider_put_name(out, zone);
        strbuf_printf(out, "\",\"type\":\"TXT\",\"changetype\":\"%s\"}", changetypes[i]);
    }
    strbuf_put(out, "]}");
}

static enum provider_access powerdns_check_access(struct provider *provider,
                                                  const struct record_change *changes, size_t count,
                                                  char text[ERR_TEXT_BYTES])
{
    struct provider_reply reply = {0};
    struct powerdns_zone zone = {0};
    struct err err = {0};
    (void)changes, (void)count; /* a key covers all names */
    enum fs_status status =
        read_zone(provider, provider->options.url, "?rrsets=false", &zone, NULL, &err);
    if (status == ST_OK && strcmp(zone.kind, "Slave") == 0) {
        text_copy(text, ERR_TEXT_BYTES, SECONDARY);
        return ACCESS_DENIED;
    }
    TEXT_BUF(body);
    put_idle_patch(&body, provider->options.zone);
    if (status == ST_OK) {
        status = send_patch(provider, body.text, &reply, &err);
    }
    if (status == ST_OK && reply.outcome == PROVIDER_REFUSED &&
        strcasestr(reply.text, "changetype") != NULL) {
        text_copy(text, ERR_TEXT_BYTES, "the API processed a PATCH that changes nothing");
        return ACCESS_GRANTED;
    }
    text_copy(text, ERR_TEXT_BYTES,
              status != ST_OK                ? err.text
              : reply.outcome == PROVIDER_OK ? "the API did not validate a test PATCH"
                                             : reply.text);
    bool is_refused = status == ST_OK && reply.outcome == PROVIDER_REFUSED && !reply.is_unsent &&
                      reply.retry_ns == 0;
    return is_refused || status == ST_REFUSED ? ACCESS_DENIED : ACCESS_NOT_CHECKED;
}

const struct provider_driver provider_powerdns = {
    .traits = {.type = "powerdns",
               .needs_url = true,
               .needs_zone = true,
               .is_zone_name = true,
               .cas = CAS_READ,
               .settling = SETTLE_SERIAL,
               .is_atomic = true},
    .check_options = check,
    .read = powerdns_read,
    .snapshot = powerdns_snapshot,
    .print = powerdns_print,
    .write = powerdns_write,
    .settle = powerdns_settle,
    .check_access = powerdns_check_access,
};

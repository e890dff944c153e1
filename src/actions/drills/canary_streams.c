/*
 * canary_streams.c - find, create and delete the canary's streams.
 *
 * Rules: every change passes api_change(), and its outcome is read back. The description is the only
 *        proof that an earlier rehearsal created a stream.
 * See:   include/farshore/actions/canary.h; tests/integration/drills/canary.py
 */
#include "farshore/actions/canary.h"

#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/lifted_limits.h"
#include "farshore/core/util/small_json.h"

#define NAME_BYTES 256
#define ACK_WAIT_NS (5 * NS_PER_S)

static bool query(struct api *api, const char *subject, const char *body, struct api_reply *reply)
{
    const struct api_request request = {.subject = subject, .body = body};
    return api_read(api, &request, reply, NULL) == ST_OK && reply->outcome == OUTCOME_OK;
}

enum owner {
    OWNER_NONE, /* there is no such stream */
    OWNER_CANARY,
    OWNER_OTHER,
    OWNER_UNKNOWN,
};

static enum owner read_owner(struct api *api, const char *stream)
{
    API_REPLY(reply);
    enum owner owner = OWNER_UNKNOWN;
    if (query(api, JS_SUBJECT(JS_STREAM_INFO, stream), NULL, &reply)) {
        TEXT_BUF(restored);
        struct json_span config =
            lifted_restore(json_get(json_span_buf(&reply.body), "config"), 0, &restored);
        owner =
            json_is_text(config, "description", CANARY_DESCRIPTION) ? OWNER_CANARY : OWNER_OTHER;
    } else if (reply.code == JS_ERR_NO_STREAM) {
        owner = OWNER_NONE;
    }
    return owner;
}

static enum fs_status classify(struct api *api, const char *stream, unsigned *leftovers,
                               struct err *err)
{
    struct wait wait = wait_begin(WAIT_CANARY_STREAM);
    enum owner owner = OWNER_OTHER;
    while (canary_is_stream(stream) && (owner = read_owner(api, stream)) == OWNER_UNKNOWN) {
        if (!wait_pause(&wait)) {
            return err_set(err, ST_TIMEOUT,
                           "the stream %s does not respond, so it is unknown whether a rehearsal "
                           "created it; if one did, delete it with `nats stream rm %s`",
                           stream, stream);
        }
    }
    *leftovers += owner == OWNER_CANARY ? 1 : 0;
    return owner != OWNER_OTHER ? ST_OK
                                : err_set(err, ST_REFUSED,
                                          "the stream %s has the reserved prefix " CANARY_PREFIX
                                          ", but no rehearsal created it; rename or delete it",
                                          stream);
}

enum fs_status canary_find(struct api *api, unsigned *leftovers, struct err *err)
{
    API_REPLY(reply);
    *leftovers = 0;
    for (uint64_t offset = 0, total = 1; offset < total;) {
        char name[NAME_BYTES];
        const char *body = JSON_BODY(JSON_UINT("offset", offset));
        if (!query(api, JS_STREAM_NAMES, body, &reply)) {
            return err_set(err, ST_TIMEOUT, "cannot list the streams: %.400s", reply.text);
            break;
        }
        struct json_span page = json_span_buf(&reply.body);
        struct json_list names = json_list(page, "streams");
        while (json_list_string(&names)) {
            if (json_get_text(names.item, "", name, sizeof(name)) && canary_is_reserved(name)) {
                TRY(classify(api, name, leftovers, err));
            }
        }
        uint64_t limit = json_u64(page, "limit");
        total = limit > 0 ? json_u64(page, "total") : 0;
        offset += limit;
    }
    return ST_OK;
}

enum fs_status canary_check_subjects(struct api *api, struct err *err)
{
    API_REPLY(reply);
    for (size_t i = 0; canary_subjects[i] != NULL; i++) {
        char name[NAME_BYTES];
        const char *body = JSON_BODY(JSON_TEXT("subject", canary_subjects[i]));
        if (!query(api, JS_STREAM_NAMES, body, &reply)) {
            return err_set(err, ST_TIMEOUT, "cannot list the streams: %.400s", reply.text);
            break;
        }
        struct json_list names = json_list(json_span_buf(&reply.body), "streams");
        while (json_list_string(&names)) {
            if (json_get_text(names.item, "", name, sizeof(name)) && !canary_is_stream(name)) {
                return err_set(err, ST_REFUSED,
                               "the subjects of the stream %s overlap %s, which the rehearsal "
                               "needs; choose another account with --account",
                               name, canary_subjects[i]);
            }
        }
    }
    return ST_OK;
}

/* Send the request, then poll info_subject until what it describes has a leader. */
static enum fs_status create(struct api *api, const struct api_right *right,
                             const struct api_request *request, const char *info_subject,
                             struct err *err)
{
    API_REPLY(reply);
    struct wait wait = wait_begin(WAIT_CANARY_STREAM);
    TRY(api_change(api, right, request, &reply, err));
    if (reply.outcome == OUTCOME_REFUSED) {
        return err_set(err, ST_REFUSED, "%s: %.400s", request->subject, reply.text);
    }
    while (!(query(api, info_subject, NULL, &reply) &&
             json_has(json_span_buf(&reply.body), "cluster.leader"))) {
        if (!wait_pause(&wait)) {
            return err_set(err, ST_TIMEOUT, "%s: there is no leader after 30 s", request->subject);
        }
    }
    return ST_OK;
}

static enum fs_status create_stream(struct api *api, const struct api_right *right,
                                    const struct canary_site *site, bool is_mirror, struct err *err)
{
    const char *name = is_mirror ? CANARY_MIRROR : CANARY_STREAM;
    const char *region = is_mirror ? site->standby : site->primary;
    const char *body = JSON_BODY(
        JSON_TEXT("name", name), JSON_TEXT("description", CANARY_DESCRIPTION),
        is_mirror ? JSON_NESTED("mirror", JSON_TEXT("name", CANARY_STREAM))
                  : JSON_LIST("subjects", JSON_TEXT(NULL, CANARY_SUBJECT)),
        JSON_TEXT("storage", "file"), JSON_INT("max_bytes", site->max_bytes),
        JSON_UINT("num_replicas", is_mirror ? site->standby_replicas : site->primary_replicas),
        JSON_NESTED("placement", JSON_TEXT("cluster", region)));
    const struct api_request request = {
        .region = region, .subject = JS_SUBJECT(JS_STREAM_CREATE, name), .body = body};
    return create(api, right, &request, JS_SUBJECT(JS_STREAM_INFO, name), err);
}

enum fs_status canary_create(struct api *api, const struct api_right *right,
                             const struct canary_site *site, struct err *err)
{
    const char *body = JSON_BODY(JSON_TEXT("stream_name", CANARY_STREAM),
                                 JSON_NESTED("config", JSON_TEXT("durable_name", CANARY_CONSUMER),
                                             JSON_TEXT("ack_policy", "explicit"),
                                             JSON_INT("ack_wait", ACK_WAIT_NS)));
    const struct api_request consumer = {.region = site->primary,
                                         .subject =
                                             JS_DURABLE_CREATE CANARY_STREAM "." CANARY_CONSUMER,
                                         .body = body};
    TRY(create_stream(api, right, site, false, err));
    TRY(create_stream(api, right, site, true, err));
    return create(api, right, &consumer, JS_CONSUMER_INFO CANARY_STREAM "." CANARY_CONSUMER, err);
}

static enum fs_status remove_stream(struct api *api, const struct api_right *right,
                                    const char *stream, bool is_own, struct err *err)
{
    API_REPLY(reply);
    struct wait wait = wait_begin(WAIT_CANARY_STREAM);
    const struct api_request request = {.subject = JS_SUBJECT(JS_STREAM_DELETE, stream)};
    for (;;) {
        enum owner owner = read_owner(api, stream);
        if (owner == OWNER_NONE || owner == OWNER_OTHER) {
            break;
        }
        if (owner == OWNER_CANARY || is_own) {
            TRY(api_change(api, right, &request, &reply, err));
        }
        if (reply.is_denied || !wait_pause(&wait)) {
            return err_set(err, ST_TIMEOUT, "cannot delete %s: %.300s", stream,
                           reply.text[0] != '\0' ? reply.text : "the stream does not respond");
        }
    }
    return ST_OK;
}

enum fs_status canary_remove(struct api *api, const struct api_right *right, bool is_own,
                             struct err *err)
{
    TRY(remove_stream(api, right, CANARY_MIRROR, is_own, err));
    return remove_stream(api, right, CANARY_STREAM, is_own, err);
}

enum fs_status canary_store_result(struct api *api, const struct api_right *right,
                                   const char *subject, const struct strbuf *body, struct err *err)
{
    API_REPLY(reply);
    const struct api_request request = {.subject = subject, .body = body->text};
    TRY(strbuf_check(body, err));
    TRY(api_change(api, right, &request, &reply, err));
    if (reply.outcome != OUTCOME_OK) {
        return err_set(err, ST_TIMEOUT, "cannot store the result in FARSHORE_STATE: %.400s",
                       reply.text);
    }
    return ST_OK;
}

/*
 * api_judge.c - parse a JetStream API reply, and explain its error code.
 *
 * Why:   "err_code 10118" means nothing to an on-call engineer. Each code that farshore can receive
 *        has a message with its meaning here and the remedy.
 * See:   server/errors.json of nats-server; tests/unit/actions/client/test_api_judge.c
 */
#include <stdio.h>
#include <string.h>

#include "api_impl.h"
#include "farshore/base/array.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/json_decode.h"

static const struct {
    int64_t code;
    const char *message;
} error_messages[] = {
    {10003, "the server does not understand the request"},
    {10005, "no server can host the stream; a server that just started is available after a "
            "minute: try again"},
    {10006, "JetStream clustering is not active on this server"},
    {10008, "the meta group has no leader: nothing can be changed until it has a quorum"},
    {10009, "this server is not the meta leader; try again"},
    {10012, "the consumer's configuration was rejected"},
    {10013, "a consumer with that name already exists, with a different configuration"},
    {10014, "there is no such consumer"},
    {10023, "the servers have insufficient resources: JetStream's limits are reached"},
    {10025, "the request has a field that the server does not know, or is not valid JSON"},
    {10026, "the stream has reached its consumer limit: raise max_consumers, or the server's "
            "default_max_consumers"},
    {10027, "the account has reached its stream limit"},
    {10028, "the account, or the meta leader, has no memory storage left"},
    {10034, "a mirror cannot have subjects of its own: the request still contains mirror"},
    {10039, "JetStream is not enabled for the account"},
    {10044, "that server is not a member of the meta group"},
    {10047, "the account, or the meta leader, has no file storage left"},
    {10049, "the servers could not create the stream"},
    {10052, "the stream's configuration was rejected"},
    {10055, "cannot change the mirror setting: the server is older than 2.12, or the stream is not "
            "a mirror"},
    {10058, "a stream with that name already exists, with a different configuration"},
    {10059, "there is no such stream"},
    {10060, "the message reached a different stream than expected"},
    {10062, "the snapshot was not restored"},
    {10065, "the subjects overlap with another stream: fence that stream first"},
    {10071, "a concurrent write changed the stream's last sequence"},
    {10074, "the servers do not support that many replicas"},
    {10075, "no other server can replace the one that is being removed"},
    {10076, "JetStream is not enabled on this server"},
    {10084, "a pull consumer of a work queue must acknowledge its messages"},
    {10098, "a consumer of a work queue needs ack_policy explicit"},
    {10099, "a work queue allows only one consumer without a filter"},
    {10100, "the consumer's filter overlaps with another one on this work queue"},
    {10101, "a work queue allows only deliver_policy all"},
    {10110, "the stream's configuration does not permit this operation"},
    {10118, "the fence window is closed: all servers of the stream are marked offline. Run "
            "`farshore plan reopen`"},
    {10120, "the account has no limits tier for this number of replicas"},
    {10121,
     "the consumer's max_ack_pending exceeds the limit of its stream, its account or a server"},
    {10123, "a stream cannot be moved and scaled in one request"},
    {10124, "the stream is already being moved: wait until the move ends, or cancel it"},
    {10125, "the consumer's max_batch exceeds a server's max_request_batch"},
    {10126, "the consumer has more replicas than its stream"},
    {10129, "the stream is not being moved"},
    {10130, "a stream with that name already exists: delete it before the restore"},
    {10134, "a consumer of a work queue or interest stream needs as many replicas as its stream"},
    {10145, "the filter of a source's transform is invalid"},
    {10146, "the destination of a source's transform is invalid"},
    {10151, "the filter of a mirror's transform is invalid"},
    {10153, "the consumer's inactive_threshold exceeds its stream's consumer_limits"},
    {10154, "the destination of a mirror's transform is invalid"},
    {10155, "the source of the stream's transform is invalid"},
    {10156, "the destination of the stream's transform is invalid"},
    {10157, "the server would have to change the configuration, which pedantic mode forbids"},
    {10158, "a message with the same id is currently being stored"},
    {10163, "the subject's last sequence is temporarily unknown; try again"},
    {10164, "a concurrent write changed the subject's last sequence"},
    {10165, "the message's TTL is invalid"},
    {10166, "the stream does not allow per-message TTLs"},
    {10167, "the stream is receiving too many requests: reduce the rate"},
    {10173,
     "a mirror cannot have counters: the origin's configuration was sent with mirror still in it"},
    {10174, "the stream does not allow atomic batches"},
    {10180, "the stream has not reached the requested sequence yet"},
    {10185, "the request needs a newer server"},
    {10186, "a mirror cannot schedule messages: the origin's configuration was sent with mirror "
            "still in it"},
    {10187, "a stream with sources cannot schedule messages"},
    {10188, "the stream does not allow message schedules"},
    {10194, "the stream is offline: this server's version does not support it"},
    {10195, "the consumer is offline: this server's version does not support it"},
    {10198, "a mirror cannot allow atomic batches: the origin's configuration was sent with mirror "
            "still in it"},
    {10202, "another change of the meta group's members is in progress: wait until it ends"},
    {10204, "the consumer cannot be reset to that sequence"},
    {10205, "the stream does not allow batches"},
    {10209,
     "a mirror cannot allow batches: the origin's configuration was sent with mirror still in it"},
    {10213, "the configuration of the mirror's consumer is invalid"},
    {10214, "the mirror's consumer needs ack_policy flow_control"},
    {10215, "the configuration of a source's consumer is invalid"},
    {10216, "a source's consumer needs ack_policy flow_control"},
    {10217, "two sources have the same consumer"},
    {10218, "ack_policy flow_control needs a push consumer"},
    {10219, "ack_policy flow_control needs flow control"},
    {10220, "ack_policy flow_control needs max_ack_pending"},
    {10221, "ack_policy flow_control does not allow ack_wait"},
    {10222, "ack_policy flow_control does not allow max_deliver"},
    {10224, "the meta group's quorum was not lowered: a leader is known, or this server has no "
            "vote"},
    {10225, "the stream has since been recreated under the same name"},
    {10226, "the stream is already being changed: wait until that ends"},
    {10227, "the message carries Nats-Stream-Source, which clients may not send"},
    {10228, "a source is stalled: its consumer is waiting for flow control"},
};

const char *api_error_text(int64_t code)
{
    for (size_t i = 0; i < ARRAY_COUNT(error_messages); i++) {
        if (error_messages[i].code == code) {
            return error_messages[i].message;
        }
    }
    return NULL;
}

struct server_error {
    int64_t status, code;
    char description[ERR_TEXT_BYTES / 2];
};

/* An error object makes the reply a refusal, even when it is malformed further on. */
static void read_error(struct json_reader *in, void *target)
{
    static const struct json_field fields[] = {
        {"code", JSON_AS_I64(struct server_error, status)},
        {"err_code", JSON_AS_I64(struct server_error, code)},
        {"description", JSON_AS_TEXT(struct server_error, description)},
        {0},
    };
    struct api_reply *reply = target;
    struct server_error error = {0};
    if (!json_enter_object(in)) {
        return;
    }
    (void)json_read_members(in, fields, &error);
    reply->outcome = OUTCOME_REFUSED;
    reply->code = error.code;
    reply->status = error.status > 0 && error.status < 1000 ? (int)error.status : 0;
    const char *message = api_error_text(reply->code);
    (void)snprintf(reply->text, sizeof(reply->text), "%s%s%s%s",
                   message == NULL ? "the server refused: " : message, message == NULL ? "" : " (",
                   error.description, message == NULL ? "" : ")");
}

void api_parse_reply(struct api_reply *reply, const char *body, size_t length)
{
    static const struct json_field fields[] = {{"error", JSON_AS_CALL(read_error)}, {0}};
    reply->outcome = OUTCOME_OK;
    reply->text[0] = '\0';
    reply->code = 0;
    struct json_span json = json_span(body, length);
    (void)json_decode(json, fields, reply);
    /* 2.10 calls a message a duplicate once it has proposed that id, even if it then dropped it. */
    if (reply->outcome == OUTCOME_OK && json_is_true(json, "duplicate") &&
        json_u64(json, "seq") == 0) {
        reply->outcome = OUTCOME_REFUSED;
        reply->code = JS_ERR_ID_IN_PROCESS;
        (void)snprintf(reply->text, sizeof(reply->text), "%s", api_error_text(reply->code));
    }
}

/* Lists only the reads that farshore needs. An entry that ends in '.' is a prefix. */
bool api_is_reading(const char *subject)
{
    static const char *const read_subjects[] = {JS_ACCOUNT_INFO,
                                                JS_STREAM_NAMES,
                                                JS_STREAM_LIST,
                                                JS_STREAM_INFO,
                                                JS_MSG_GET,
                                                JS_DIRECT_GET,
                                                JS_CONSUMER_INFO,
                                                JS_CONSUMER_NAMES,
                                                JS_CONSUMER_LIST,
                                                SYS_USER_INFO,
                                                SYS_PING,
                                                (SYS_PING "."),
                                                (SYS_PREFIX "REQ.ACCOUNT.PING."),
                                                "farshore.gate.status",
                                                "farshore.gate.folders",
                                                "farshore.gate.folders.",
                                                "farshore.gate.fetch."};
    for (size_t i = 0; i < ARRAY_COUNT(read_subjects); i++) {
        size_t length = strlen(read_subjects[i]);
        bool is_prefix = read_subjects[i][length - 1] == '.';
        if (strncmp(subject, read_subjects[i], length) == 0 &&
            (is_prefix ? subject[length] != '\0' : subject[length] == '\0')) {
            return true;
        }
    }
    return false;
}

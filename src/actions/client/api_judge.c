/*
 * api_judge.c - what an answer says: done, refused, and in which words.
 *
 * Why:   "err_code 10118" helps nobody at night. Each code that a server may answer to what farshore
 *        asks has a sentence of its own: what it means here, and what to do.
 * See:   server/errors.json of nats-server; tests/unit/actions/client/test_api_judge.c
 */
#include <stdio.h>
#include <string.h>

#include "api_impl.h"
#include "farshore/core/json_decode.h"

static const struct {
    int64_t code;
    const char *sentence;
} sentences[] = {
    {10003, "the server does not understand the request"},
    {10005, "no server can take the stream; one that just started is known after a minute: try "
            "again"},
    {10006, "JetStream's cluster is not active on this server"},
    {10008, "the meta group has no leader: nothing can be changed until it has a quorum"},
    {10009, "this server does not lead the meta group; ask again"},
    {10012, "the consumer's configuration is not taken"},
    {10013, "a consumer of that name is there, with another configuration"},
    {10014, "there is no such consumer"},
    {10023, "the servers have no room left: JetStream's limits are reached"},
    {10025, "the server does not know a field of the request, or it is no JSON"},
    {10026, "the stream may have no more consumers: raise max_consumers, or the server's "
            "default_max_consumers"},
    {10027, "the account may have no more streams"},
    {10028, "the account has no memory storage left"},
    {10034, "a mirror cannot have subjects of its own: mirror was not taken out of the request"},
    {10039, "the account has no JetStream"},
    {10044, "that server is no member of the meta group"},
    {10047, "the account has no file storage left"},
    {10049, "the servers could not set up the stream"},
    {10052, "the stream's configuration is not taken"},
    {10055, "a mirror cannot be changed on this server, only made: it is older than 2.12, or the "
            "stream is none"},
    {10058, "a stream of that name is there, with another configuration"},
    {10059, "there is no such stream"},
    {10060, "another stream took the message than the one that was expected"},
    {10062, "the snapshot was not restored"},
    {10065, "another stream holds these subjects: fence it first"},
    {10071, "somebody wrote in between: the last sequence is another one"},
    {10074, "the servers do not hold so many replicas"},
    {10075, "no other server can take the place of the one that is to leave"},
    {10076, "JetStream is not enabled on this server"},
    {10084, "a pull consumer of a work queue must acknowledge its messages"},
    {10098, "a consumer of a work queue needs ack_policy explicit"},
    {10099, "a work queue allows only one consumer without a filter"},
    {10100, "the consumer's filter overlaps with another one on this work queue"},
    {10101, "a work queue allows only deliver_policy all"},
    {10110, "the stream refuses that for good: its configuration forbids it"},
    {10118, "the fence window is closed: all servers of the stream are known as offline. `reopen` "
            "opens it"},
    {10120, "the account has no limits tier for this number of replicas"},
    {10121,
     "the consumer's max_ack_pending exceeds the limit of its stream, its account or a server"},
    {10123, "a stream cannot be moved and scaled in one request"},
    {10124, "the stream is being moved already: wait until that ends, or cancel it"},
    {10125, "the consumer's max_batch exceeds a server's max_request_batch"},
    {10126, "the consumer has more replicas than its stream"},
    {10129, "the stream is not being moved"},
    {10130, "a stream of that name is there: delete it before it is restored"},
    {10134, "a consumer of a work queue or interest stream needs as many replicas as its stream"},
    {10145, "the filter of a source's transform is wrong"},
    {10146, "the destination of a source's transform is wrong"},
    {10151, "the filter of a mirror's transform is wrong"},
    {10153, "the consumer's inactive_threshold exceeds its stream's consumer_limits"},
    {10154, "the destination of a mirror's transform is wrong"},
    {10155, "the source of the stream's transform is wrong"},
    {10156, "the destination of the stream's transform is wrong"},
    {10157, "the server would have changed the configuration, and was asked not to"},
    {10158, "a message of that id is being stored this moment"},
    {10163, "the subject's last sequence is not known this moment; ask again"},
    {10164, "somebody wrote in between: the subject's last sequence is another one"},
    {10165, "a message's time to live is wrong"},
    {10166, "the stream takes no times to live of single messages"},
    {10167, "the stream gets more than it can take: slow down"},
    {10173, "a mirror cannot count: the origin's configuration was sent with mirror still in it"},
    {10174, "the stream takes no atomic batches"},
    {10180, "the stream has not yet the sequence that was asked for"},
    {10185, "the request needs a newer server"},
    {10186, "a mirror cannot schedule messages: the origin's configuration was sent with mirror "
            "still in it"},
    {10187, "a stream with sources cannot schedule messages"},
    {10188, "the stream takes no scheduled messages"},
    {10194, "this server's version does not support the stream, and has put it aside"},
    {10195, "this server's version does not support the consumer, and has put it aside"},
    {10198, "a mirror takes no atomic batches: the origin's configuration was sent with mirror "
            "still in it"},
    {10202, "the meta group's members are changing this moment: one at a time"},
    {10204, "the consumer cannot be set back to there"},
    {10205, "the stream takes no batches"},
    {10209, "a mirror takes no batches: the origin's configuration was sent with mirror still in "
            "it"},
    {10213, "the mirror's consumer is configured wrongly"},
    {10214, "the mirror's consumer needs acknowledgements by flow control"},
    {10215, "a source's consumer is configured wrongly"},
    {10216, "a source's consumer needs acknowledgements by flow control"},
    {10217, "two sources have the same consumer"},
    {10218, "acknowledgements by flow control need a push consumer"},
    {10219, "acknowledgements by flow control need flow control"},
    {10220, "acknowledgements by flow control need max_ack_pending"},
    {10221, "acknowledgements by flow control allow no ack_wait"},
    {10222, "acknowledgements by flow control allow no max_deliver"},
    {10224, "the meta group's quorum was not lowered: a leader is known, or this server has no "
            "vote"},
    {10225, "the stream was made anew since: it is another one of the same name"},
    {10226, "the stream is being changed already: wait until that ends"},
    {10227, "the message carries Nats-Stream-Source, which clients may not send"},
    {10228, "a source stands still: its consumer waits for flow control"},
};

const char *api_error_sentence(int64_t code)
{
    for (size_t i = 0; i < sizeof(sentences) / sizeof(sentences[0]); i++) {
        if (sentences[i].code == code) {
            return sentences[i].sentence;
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
    const char *sentence = api_error_sentence(reply->code);
    (void)snprintf(reply->text, sizeof(reply->text), "%s%s%s%s",
                   sentence == NULL ? "the server refused: " : sentence,
                   sentence == NULL ? "" : " (", error.description, sentence == NULL ? "" : ")");
}

void api_judge(struct api_reply *reply, const char *body, size_t length)
{
    static const struct json_field fields[] = {{"error", JSON_AS_CALL(read_error)}, {0}};
    reply->outcome = OUTCOME_OK;
    reply->text[0] = '\0';
    reply->code = 0;
    (void)json_decode(json_span(body, length), fields, reply);
}

/* What farshore asks, and no more. A subject that ends in '.' stands for all behind it. */
bool api_is_reading(const char *subject)
{
    static const char *const questions[] = {
        "$JS.API.INFO",           "$JS.API.STREAM.NAMES",    "$JS.API.STREAM.LIST",
        "$JS.API.STREAM.INFO.",   "$JS.API.STREAM.MSG.GET.", "$JS.API.DIRECT.GET.",
        "$JS.API.CONSUMER.INFO.", "$JS.API.CONSUMER.NAMES.", "$JS.API.CONSUMER.LIST.",
        "$SYS.REQ.USER.INFO",     "$SYS.REQ.SERVER.PING",    "$SYS.REQ.SERVER.PING.",
        "$SYS.REQ.ACCOUNT.PING.",
    };
    for (size_t i = 0; i < sizeof(questions) / sizeof(questions[0]); i++) {
        size_t length = strlen(questions[i]);
        bool is_prefix = questions[i][length - 1] == '.';
        if (strncmp(subject, questions[i], length) == 0 &&
            (is_prefix ? subject[length] != '\0' : subject[length] == '\0')) {
            return true;
        }
    }
    return false;
}

/*
 * approval_key.c - read the key `approval`, and change it by compare-and-set.
 *
 * Why:   a decision and the run's timeout can cross. The servers accept exactly one of the two writes.
 * See:   approval_impl.h; tests/unit/actions/steps/custom/test_approval.c
 */
#include "actions/client/api_impl.h"
#include "approval_impl.h"
#include "farshore/actions/shared_value.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/json_decode.h"

#define RESPONSE_NS (2 * NS_PER_S)
#define STATUS_NO_KEY 404

static enum fs_status fail(const struct api_reply *reply, const char *verb, struct err *err)
{
    return err_set(err, reply->is_denied ? ST_REFUSED : ST_TIMEOUT,
                   "cannot %s the key `approval` of FARSHORE_LOCK: %.300s%s", verb, reply->text,
                   reply->is_denied ? "; `farshore setup users` prints the permissions" : "");
}

enum fs_status approval_key_read(const struct approval_key *key, struct approval_entry *out,
                                 struct err *err)
{
    struct api_reply reply = {0};
    const struct api_request request = {.region = api_route_to(key->api, key->region),
                                        .subject = JS_KV_GET("FARSHORE_LOCK") "approval",
                                        .wait_ns = RESPONSE_NS};
    *out = (struct approval_entry){0};
    enum fs_status status = api_read(key->api, &request, &reply, err);
    if (status == ST_OK && reply.outcome == OUTCOME_OK) {
        out->revision = reply.stored_seq;
        out->is_valid = approval_value_read(reply.body.text, reply.body.length, &out->value);
    } else if (status == ST_OK && reply.status != STATUS_NO_KEY) {
        status = fail(&reply, "read", err);
    }
    api_reply_end(&reply);
    return status;
}

enum fs_status approval_key_write(const struct approval_key *key,
                                  const struct approval_value *value, uint64_t *revision,
                                  struct err *err)
{
    char expected[NUMBER_TEXT_BYTES];
    API_REPLY(reply);
    TEXT_BUF(text);
    approval_value_print(value, &text);
    number_print_u64(expected, *revision);
    const struct nats_header header = {"Nats-Expected-Last-Subject-Sequence", expected};
    const struct api_request request = {.region = api_route_to(key->api, key->region),
                                        .subject = shared_subject(SHARED_KEY_APPROVAL),
                                        .body = text.text,
                                        .headers = &header,
                                        .header_count = 1,
                                        .wait_ns = RESPONSE_NS};
    enum fs_status status = text.has_failed
                                ? err_no_memory(err)
                                : api_publish(key->api, key->permit, &request, &reply, err);
    if (status == ST_OK && reply.outcome == OUTCOME_OK) {
        *revision = json_u64(json_span_buf(&reply.body), "seq");
    } else if (reply.code == JS_ERR_WRONG_LAST_SEQ || reply.code == JS_ERR_WRITE_IN_FLIGHT) {
        status = err_set(err, ST_AGAIN, "the key `approval` of FARSHORE_LOCK keeps changing");
    } else if (status == ST_OK) {
        TRY(fail(&reply, "write", err));
    }
    return status;
}

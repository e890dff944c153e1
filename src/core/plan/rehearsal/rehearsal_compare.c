/*
 * rehearsal_compare.c - compare a rehearsed stream and its consumers with what the plan promised.
 *
 * Why:   servers accept a config whose members they do not know, and drop those members.
 * Rules: a consumer that would skip a message fails. Redelivery is only remarked, since guards judge it.
 * See:   include/farshore/core/plan/rehearsal_plan.h; tests/unit/core/formats/test_rehearsal.c
 */
#include <string.h>

#include "core/plan/plan_members.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/util/json.h"
#include "rehearsal_impl.h"

#define MEMBER_BYTES 128

/* Strings, arrays and objects may be printed differently, so they are compared less exactly. */
static bool is_kept(struct json_span wanted, struct json_span has)
{
    char a[ERR_TEXT_BYTES] = "", b[ERR_TEXT_BYTES] = "";
    enum json_token type = json_type(wanted, "");
    if (type != json_type(has, "")) {
        return false;
    }
    (void)json_get_text(wanted, "", a, sizeof(a));
    (void)json_get_text(has, "", b, sizeof(b));
    return type == JSON_STRING ? strcmp(a, b) == 0
                               : type == JSON_OBJECT || type == JSON_ARRAY ||
                                     (wanted.length == has.length &&
                                      memcmp(wanted.text, has.text, has.length) == 0);
}

/* Name the first member that is set in `planned`, and differs in `reported`. False if there is none. */
static bool find_difference(struct json_span planned, struct json_span reported,
                            const char *const *ignored, char name[MEMBER_BYTES])
{
    struct json_reader in = json_reader(planned);
    for (bool is_open = json_next(&in) == JSON_OBJECT; is_open && json_key(&in);) {
        name[0] = '\0';
        if (in.token_length < MEMBER_BYTES) {
            (void)json_token_text(&in, name, MEMBER_BYTES);
        }
        struct json_span wanted = json_read_span(&in);
        if (plan_is_set(planned.text, planned.length, name) && !text_is_one_of(name, ignored) &&
            !is_kept(wanted, json_member(reported, name))) {
            return true;
        }
    }
    return false;
}

enum fs_status rehearsal_compare_config(struct json_span planned, struct json_span reported,
                                        struct err *err)
{
    /* The steps raise the limits of a stream that holds more, and check them. */
    static const char *const ignored[] = {"max_msgs", "max_bytes", "metadata", NULL};
    char name[MEMBER_BYTES];
    return find_difference(planned, reported, ignored, name)
               ? err_set(err, ST_REFUSED, "the servers did not keep the stream's %s", name)
               : ST_OK;
}

/* Filters and start times let a consumer pass over messages that it would never get. */
static bool skips_messages(struct json_span config, struct json_span info, struct json_span state,
                           uint64_t floor)
{
    uint64_t delivered = json_u64(info, "delivered.stream_seq");
    return !json_has(config, "filter_subject") && !json_has(config, "filter_subjects") &&
           !json_has(config, "opt_start_time") && delivered > floor &&
           delivered >= json_u64(state, "first_seq") &&
           delivered >= json_u64(config, "opt_start_seq") &&
           json_u64(info, "num_pending") + json_u64(state, "num_deleted") + floor <
               json_u64(state, "last_seq");
}

enum fs_status rehearsal_compare_consumer(struct rehearsal_stream *stream,
                                          const struct plan_step *step, struct json_span info,
                                          struct json_span state, struct err *err)
{
    static const char *const ignored[] = {"deliver_policy", "opt_start_seq", "opt_start_time",
                                          "metadata", NULL};
    char name[MEMBER_BYTES], number[NUMBER_TEXT_BYTES];
    struct json_span planned = json_get(json_span_text(step->body), "config");
    uint64_t floor = json_u64(json_span_text(plan_step_value(step, "ack_seq")), "");
    uint64_t last = json_u64(state, "last_seq"), pending = json_u64(info, "num_pending");
    if (find_difference(planned, json_get(info, "config"), ignored, name)) {
        return err_set(err, ST_REFUSED, "the servers did not keep %s of the consumer %s", name,
                       step->consumer);
    }
    if (skips_messages(planned, info, state, floor)) {
        number_print_u64(number, floor);
        return err_set(err, ST_REFUSED,
                       "the consumer %s would skip messages after its ack floor %s", step->consumer,
                       number);
    }
    if (json_has(planned, "deliver_policy") &&
        !is_kept(json_get(planned, "deliver_policy"), json_get(info, "config.deliver_policy"))) {
        REMARK(stream, "the consumer ", step->consumer, " gets another deliver policy");
    }
    if (floor <= last && pending > last - floor) {
        number_print_u64(number, pending - (last - floor));
        REMARK(stream, "the consumer ", step->consumer, " gets at least ", number,
               " messages again");
    }
    return ST_OK;
}

/*
 * leaf_link.h - does the link between two JetStream domains carry applications' messages? The test, and
 * its stored result.
 *
 * A client in the receiving region subscribes to the test's subjects. The other region's LEAFZ then
 * shows which of them it would forward. Nothing is published.
 *
 * Source  docs/variants/domains.md "What check verifies"
 */
#ifndef FARSHORE_CORE_LEAF_LINK_H
#define FARSHORE_CORE_LEAF_LINK_H

#include <stdint.h>

#include "farshore/base/strbuf.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/permission.h"
#include "farshore/core/guards/readiness_facts.h"

#define LEAF_RESULT_SUBJECT "$KV.FARSHORE_STATE.link"
#define LEAF_RESULT_GET JS_DIRECT_GET "KV_FARSHORE_STATE." LEAF_RESULT_SUBJECT
#define LEAF_PROBE "farshore-probe"
/* What the test subscribes to besides the streams' subjects, with a separator between them. */
#define LEAF_PROBE_SUBJECTS(between)                                                               \
    JS_ACK ">" between "$JS.*.API.$KV.>" between "$JS.M." LEAF_PROBE                               \
           ".*" between JS_FLOW_CONTROL LEAF_PROBE ".*" between LEAF_PROBE

/* Is the stream a mirror of one in another region, or the origin of such a mirror? */
bool leaf_is_paired(const struct ready_facts *facts, const struct ready_stream *stream);

/* The next account that has such a pair; NULL after the last. *at begins with 0. */
const char *leaf_next_account(const struct ready_facts *facts, uint32_t *at);

/* What one round of LEAFZ replies has shown. Zero it before each round. */
struct leaf_sighting {
    bool has_link;    /* to the receiving region */
    bool has_control; /* the last subscription has arrived, and so have all before it */
    bool is_awaited;  /* a link that must get the last subscription does not have it yet */
    char crossing[PERMISSION_SUBJECT_BYTES]; /* a pattern of which something crosses; "" none */
};

struct leaf_test {
    struct ready_facts *facts;
    const struct ready_region *receiver;
    char nonce[24];
    struct leaf_pattern *patterns;
    uint32_t count, capacity;
};

/* facts: settled; they own the test's texts, and record a lack of memory. */
void leaf_test_begin(struct leaf_test *test, struct ready_facts *facts, const char *account,
                     const struct ready_region *receiver, uint64_t nonce);
void leaf_test_end(struct leaf_test *test);

/* Append the subjects to subscribe to, in that order, each with a line feed. */
void leaf_test_put_subjects(const struct leaf_test *test, struct strbuf *out);

/* Add one server's reply to LEAFZ with subscriptions; it may be any bytes. */
void leaf_test_take(const struct leaf_test *test, struct json_span reply,
                    struct leaf_sighting *out);

/* OPEN if any of the survey's crossings is; CLOSED if there are some, and all are. */
enum leaf_state leaf_state_of(const struct ready_facts *facts);

/* The value of the state bucket's key `link` (docs/develop/stored-formats.md "State bucket"). */
struct leaf_result {
    int64_t at_ns; /* UTC */
    bool is_closed;
    char crossing[128];        /* of an open link */
    struct json_span verified; /* points into the value */
};

/* Print the result of a survey whose state is not UNKNOWN. */
void leaf_result_print(const struct ready_facts *facts, int64_t at_ns, struct strbuf *out);

/* Parse untrusted bytes. False if the value is not a valid result. */
bool leaf_result_read(struct json_span value, struct leaf_result *out);

/* Was this subject of a stream among those that were tested? */
bool leaf_result_covers(const struct leaf_result *result, const char *account, const char *subject);

#endif

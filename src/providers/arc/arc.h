/*
 * arc.h - the parts of the driver for routing controls of Amazon Application Recovery Controller (Route 53 ARC).
 *
 * The states of all controls are one number: bit i is set while setup->controls[i] is On.
 */
#ifndef FARSHORE_PROVIDERS_ARC_H
#define FARSHORE_PROVIDERS_ARC_H

#include "farshore/core/util/json_out.h"
#include "farshore/providers/arc_setup.h"
#include "providers/provider_impl.h"
#include "providers/set_draft.h"

#define ARC_CONTROLS_MOST 16
#define ARC_ARN_BYTES 256
#define ARC_TARGET "ToggleCustomerAPI."
#define ARC_UPDATE "UpdateRoutingControlStates"

/* ---- arc_check.c ---- */

/* ST_INVALID names what is missing or wrong. The functions below rely on a setup that has passed. */
enum fs_status arc_check_setup(const char *provider, const struct arc_setup *setup,
                               struct err *err);

/* NULL: the record has no target in that region. */
const struct arc_target *arc_find_target(const struct arc_setup *setup, const char *name,
                                         const char *type, const char *region);

bool arc_has_value(const char *const *values, size_t count, const char *value);

/* ---- arc_states.c: pure ---- */

/* The records as these states leave them: the targets of every control that is On. ST_NOT_FOUND for a record without targets. */
enum fs_status arc_sets_of(const struct arc_setup *setup, uint32_t states,
                           const struct record_set *wanted, size_t count, struct provider_sets *out,
                           struct err *err);

/* The states that changes start from, and those that they want. ST_INVALID: no states have these values. */
enum fs_status arc_states_of(const struct arc_setup *setup, const struct record_change *changes,
                             size_t count, uint32_t *before, uint32_t *after, struct err *err);

/* Append "rg1 On, rg2 Off". */
void arc_put_states(struct strbuf *out, const struct arc_setup *setup, uint32_t states);

/* Append the body of the UpdateRoutingControlStates request that sets every control. */
void arc_put_update(struct strbuf *out, const struct arc_setup *setup, uint32_t states);

/* ---- arc_response.c: pure ---- */

/* A response of a cluster endpoint. Texts are clean, and empty where it has none. */
struct arc_response {
    bool is_object; /* the body is a JSON object */
    char arn[ARC_ARN_BYTES], state[8];
    char code[64]; /* of an error: "ConflictException" */
    char message[ERR_TEXT_BYTES];
    int64_t retry_s;
};

void arc_parse_response(struct json_span body, struct arc_response *out);

/* The error for people. It leaves out a message that may repeat what was signed. */
void arc_explain(const struct arc_response *response, char *out, size_t bytes);

/* ---- arc_errors.c: pure ---- */

#define ARC_ERRORS_MOST 8

/* The errors of the endpoints that were tried. Zero-initialised. */
struct arc_errors {
    struct arc_error {
        const char *aws_region; /* not copied; NULL: the text is not one endpoint's */
        char text[ERR_TEXT_BYTES];
        bool is_refusal; /* of the login or the request, as opposed to an outage */
    } rows[ARC_ERRORS_MOST];
    size_t count; /* also of those that did not fit */
};

void arc_errors_add(struct arc_errors *errors, const char *aws_region, const char *text,
                    bool is_refusal);

/* Such as "us-east-1: HTTP 500; us-west-2: the same". Refusals come first, since a long text is cut. */
void arc_errors_print(const struct arc_errors *errors, const char *prefix,
                      char out[ERR_TEXT_BYTES]);

/* ---- arc_request.c ---- */

/*
 * Read every control, from the first endpoint that answers. That endpoint is the provider's current one afterwards.
 *
 * Returns  as provider_read().
 */
enum fs_status arc_read_states(struct provider *provider, uint32_t *out, struct err *err);

/* Read one control at every endpoint. Returns how many answered; err describes the first one that did not. */
size_t arc_count_endpoints(struct provider *provider, struct err *err);

/* Send one update to the current endpoint. A failure is added to errors, and the next endpoint becomes the current one.
 * ST_OK: reply has the outcome. Otherwise nothing was sent. */
enum fs_status arc_update(struct provider *provider, const char *body, struct provider_reply *reply,
                          struct arc_errors *errors, struct err *err);

#endif

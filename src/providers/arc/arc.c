/*
 * arc.c - flips DNS by the routing controls of Route 53 ARC: one request turns a region's control On and the others Off.
 *
 * Why:   Route 53's own API runs in us-east-1. A cluster of ARC has endpoints in five AWS regions, and any of them takes a change.
 * How:   ARC has no conditional update, so the controls are read and compared before each request that changes them.
 * Rules: after any error the controls are read again, and only if they are unchanged does the update go to the next endpoint, as in
 *        AWS's sample. It sets absolute states, so no harm is done if the first one is applied too. Safety rules are never overridden.
 * See:   docs/reference/dns-providers.md "Route 53 ARC"; tests/integration/dns/provider_arc.py; tests/doubles/arc.py
 */
#include "arc.h"

#include <stdio.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "providers/route53/aws.h"

#define PAUSE_NS (100 * NS_PER_MS)

static enum fs_status check_options(const struct provider_options *options, struct err *err)
{
    if (options->url != NULL) {
        return err_set(err, ST_INVALID, "provider %s: arc takes `endpoints` instead of `url`",
                       options->name);
    }
    TRY(arc_check_setup(options->name, options->arc, err));
    return aws_check_options(options, err);
}

static enum fs_status read_sets(struct provider *provider, const struct record_set *wanted,
                                size_t count, struct provider_sets *out, struct err *err)
{
    uint32_t states = 0;
    TRY(arc_read_states(provider, &states, err));
    return arc_sets_of(provider->options.arc, states, wanted, count, out, err);
}

/* The body of the request that restores the present states. */
static enum fs_status snapshot(struct provider *provider, struct strbuf *out, struct err *err)
{
    uint32_t states = 0;
    TRY(arc_read_states(provider, &states, err));
    arc_put_update(out, provider->options.arc, states);
    strbuf_put_char(out, '\n');
    return ST_OK;
}

static enum fs_status print(const struct provider *provider, const struct record_change *changes,
                            size_t count, const char *note, struct strbuf *out, struct err *err)
{
    const struct arc_setup *setup = provider->options.arc;
    uint32_t before = 0;
    uint32_t after = 0;
    (void)note; /* ARC has no field for it */
    TRY(arc_states_of(setup, changes, count, &before, &after, err));
    strbuf_put(out, "POST " ARC_TARGET ARC_UPDATE " to the first endpoint that responds; now ");
    arc_put_states(out, setup, before);
    strbuf_put_char(out, '\n');
    arc_put_update(out, setup, after);
    strbuf_put_char(out, '\n');
    return ST_OK;
}

/* One change, across the endpoints that it is sent to. */
struct update {
    uint32_t before, after;
    const char *body;
    struct arc_errors errors;
    bool was_sent;
    bool is_pending; /* a request with an unknown outcome may still be applied */
};

static void report_stale(const struct arc_setup *setup, uint32_t states, struct arc_errors *errors)
{
    TEXT_BUF(text);
    strbuf_put(&text, "the routing controls are now ");
    arc_put_states(&text, setup, states);
    arc_errors_add(errors, NULL, text.text, true);
}

/* Compare, and write at the current endpoint. Returns true if another endpoint is worth a try. */
static bool try_update(struct provider *provider, struct update *update,
                       struct provider_reply *reply)
{
    struct err why = {0};
    uint32_t states = 0;
    enum fs_status status = arc_read_states(provider, &states, &why);
    if (status == ST_OK && update->was_sent && states == update->after) {
        reply->outcome = PROVIDER_OK;
        return false;
    }
    if (status == ST_OK && states != update->before) {
        report_stale(provider->options.arc, states, &update->errors);
        *reply = (struct provider_reply){.outcome = PROVIDER_STALE};
        return false;
    }
    if (status == ST_OK) {
        status = arc_update(provider, update->body, reply, &update->errors, &why);
    }
    if (status != ST_OK) {
        arc_errors_add(&update->errors, NULL, why.text, false);
        *reply =
            (struct provider_reply){.outcome = PROVIDER_REFUSED, .retry_ns = provider->retry_ns};
        return false;
    }
    update->was_sent = update->was_sent || !reply->is_unsent;
    update->is_pending = update->is_pending || reply->outcome == PROVIDER_UNKNOWN;
    return reply->outcome != PROVIDER_OK;
}

static void update_anywhere(struct provider *provider, struct update *update,
                            struct provider_reply *reply)
{
    int64_t retry_ns = 0;
    bool is_open = true;
    for (size_t tries = 0; is_open && tries < provider->options.arc->endpoint_count; tries++) {
        is_open = try_update(provider, update, reply);
        retry_ns = reply->retry_ns > 0 ? reply->retry_ns : retry_ns;
    }
    if (update->is_pending && reply->outcome != PROVIDER_OK) {
        reply->outcome = PROVIDER_UNKNOWN;
    }
    reply->is_unsent = !update->was_sent;
    reply->retry_ns = reply->outcome == PROVIDER_REFUSED ? retry_ns : 0;
    arc_errors_print(&update->errors,
                     reply->outcome == PROVIDER_OK ? "changed, after errors at " : "", reply->text);
}

static enum fs_status write_sets(struct provider *provider, const struct record_change *changes,
                                 size_t count, const char *, struct provider_reply *reply,
                                 struct err *err)
{
    const struct arc_setup *setup = provider->options.arc;
    struct update update = {.body = NULL};
    TRY(arc_states_of(setup, changes, count, &update.before, &update.after, err));
    TEXT_BUF(body);
    arc_put_update(&body, setup, update.after);
    update.body = body.text;
    if (body.has_failed) {
        return err_no_memory(err);
    } else {
        update_anywhere(provider, &update, reply);
    }
    return ST_OK;
}

static void warn_offline(struct provider *provider, const struct record_change *changes,
                         size_t count, struct record_warning *out)
{
    for (size_t i = 0; i < count; i++) {
        uint32_t before = 0;
        uint32_t after = 0;
        if (arc_states_of(provider->options.arc, &changes[i], 1, &before, &after, NULL) != ST_OK) {
            continue;
        }
        TEXT_BUF(states);
        arc_put_states(&states, provider->options.arc, before);
        (void)snprintf(out[i].text, sizeof(out[i].text),
                       "routing controls %.80s; their safety rules and the record's health checks "
                       "are not read",
                       states.text);
    }
}

/*
 * An update that repeats the present states is not harmless: it would undo a flip that happens at the same moment. A mistyped
 * endpoint can be found, though, which otherwise shows only when the others fail.
 */
static enum provider_access check_access(struct provider *provider, const struct record_change *,
                                         size_t, char text[ERR_TEXT_BYTES])
{
    struct err why = {0};
    size_t answering = arc_count_endpoints(provider, &why);
    (void)snprintf(text, ERR_TEXT_BYTES,
                   "ARC has no harmless way to test an update or its safety rules; %zu of %zu "
                   "cluster endpoints respond%s%.300s",
                   answering, provider->options.arc->endpoint_count,
                   why.text[0] != '\0' ? "; " : "", why.text);
    return ACCESS_NOT_CHECKED;
}

const struct provider_driver provider_arc = {
    .traits = {.type = "arc",
               .has_aliases = true,
               .has_routing_controls = true,
               .may_be_weighted = true,
               .cas = CAS_READ,
               .settling = SETTLE_OBSERVE,
               .is_atomic = true,
               .pause_ns = PAUSE_NS},
    .check_options = check_options,
    .set_defaults = aws_set_defaults,
    .read = read_sets,
    .snapshot = snapshot,
    .print = print,
    .write = write_sets,
    .offline_warning = warn_offline,
    .check_access = check_access,
};

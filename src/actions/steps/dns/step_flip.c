/*
 * step_flip.c - FLIP: point DNS records at another region, unless they changed since the plan.
 *
 * Why:   another person's edit must not be overwritten, and a request without a reply may have been
 *        applied.
 * How:   read the provider first. Records that have the new values are skipped; a record with
 *        neither old nor new values fails the step. Back up the zone next to the journal if
 *        possible, then send one request through the gate. The step is done when the provider has
 *        propagated the change and the zone's name servers return it. The flip history gets the old
 *        sets before the request, and the results after it.
 * Rules: a request without a reply is settled by reading, never by resending. The driver or its
 *        provider compares the records again as it writes. A failure to write the history never
 *        stops a flip.
 * See:   core/plan/dns/plan_flip.c; providers/provider.h; docs/guide/dns.md "The DNS flip";
 *        tests/unit/actions/steps/test_step_flip.c
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "actions/client/api_impl.h"
#include "actions/steps/promotion/step_snapshot.h"
#include "actions/steps/step.h"
#include "farshore/actions/flip.h"
#include "farshore/actions/flip_history.h"
#include "farshore/actions/lock.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/text.h"
#include "farshore/core/util/small_json.h"
#include "flip_changes.h"

#define CHANGE "change"         /* journal values: the provider's id of the change */
#define ZONE "zone"             /* the file with the zone's backup */
#define NO_ZONE "copy"          /* why there is no backup */
#define UNSHARED "unshared"     /* why the history was not shared; "" once it is */
#define UNRESTORED "unrestored" /* a record edited after the plan; it only gets new values */
#define REMARK "remark" /* the provider's errors, if the change was or may have been applied */
#define NOTE_BYTES 256
#define FAILING_MOST_NS (15 * NS_PER_S) /* how long a failing read is retried */
#define PAUSE_FIRST_NS (100 * NS_PER_MS)
#define SETTLE_PAUSE_NS NS_PER_S            /* longest poll interval while the change is pending */
#define READ_PAUSE_NS (2 * NS_PER_S)        /* the same before the provider has the change */
#define REREAD_NS (5 * NS_PER_S)            /* once it has, to notice a revert */
#define LIMITS_MOST_NS (10 * NS_PER_MINUTE) /* longest rate limit; Cloudflare's is 5 min */
#define SPREAD_MOST_NS (2 * NS_PER_MINUTE)  /* for propagation to all provider servers */

/* The state between checks. The provider is polled far less often than the step is checked. */
struct step_flip {
    enum step_check checked;   /* result of the last poll; YES once the change has propagated */
    int64_t poll_ns, pause_ns; /* the next poll, and the pause before it; 0: at once */
    int64_t read_ns;           /* when the records were last read */
    int64_t written_ns;        /* when the provider first had the new values; 0 not yet */
    bool is_written;           /* it had them at the last read */
    bool needs_result;         /* this process sent the change; read it back next */
    bool has_waited;           /* a read was slow, so the guards must be evaluated again */
};

/* The data of one check or execution. */
struct flip_ctx {
    struct step_ctx *ctx;
    struct flip_changes changes;
    struct provider *provider;
    struct provider_sets sets;  /* as last read, in the order of changes.wanted */
    struct record_change *seen; /* the open rows, with the sets as read for `before` */
    const char *unrestored;
    size_t open; /* the first `open` rows have the old values, the others the new ones */
    char note[NOTE_BYTES];
    int64_t retry_ns; /* the wait that a rate limit demands; 0 if none */
};

static struct step_flip *state_of(const struct step_ctx *ctx)
{
    return ctx->state;
}

/* ---- rate limits ---- */

/* A stop request shortens this pause. */
static void pause_for(const struct step_ctx *ctx, int64_t pause_ns)
{
    struct wait wait = step_wait(ctx, WAIT_STOPPABLE);
    wait.time.limit_ns = pause_ns;
    while (wait_retry(&wait)) {
    }
}

/* Evaluate the guards again, because they may no longer hold after a wait. */
static enum fs_status recheck_guards(const struct step_ctx *ctx, struct err *err)
{
    bool is_of_stream = false;
    const struct run_options *options = ctx->options;
    struct wait wait = step_wait(ctx, WAIT_GUARDS);
    wait.time.limit_ns = options->max_wait_ns;
    while (options->hooks.judge != NULL) {
        enum fs_status status =
            options->hooks.judge(options->hooks.context, step_index(ctx), &is_of_stream, err);
        if (status != ST_TIMEOUT || wait_is_over(&wait)) {
            return status;
        }
        pause_for(ctx, wait.time.pause_ns);
    }
    return ST_OK;
}

/* Wait out the provider's rate limit; why is its message. ST_OK: the request may be retried. */
static enum fs_status await_rate_limit(struct flip_ctx *flip, int64_t until_ns, const char *why,
                                       struct err *err)
{
    struct step_ctx *ctx = flip->ctx;
    const char *provider = flip->changes.provider;
    char time[DURATION_TEXT_BYTES];
    int64_t free_ns = clock_mono_ns() + flip->retry_ns;
    if (free_ns > until_ns) {
        (void)duration_print_age(time, flip->retry_ns);
        return err_set(err, ST_REFUSED,
                       "%.64s is rate limiting requests for %s, which is too long to wait: %s",
                       provider, time, why);
    }
    (void)time_print_clock(time, clock_wall_ns() + flip->retry_ns);
    step_show_status(ctx, "%.64s is rate limiting requests: retrying at %s", provider, time);
    pause_for(ctx, free_ns - clock_mono_ns());
    return step_is_stopping(ctx)
               ? err_set(err, ST_REFUSED, "stopped while %.64s was rate limiting requests: %s",
                         provider, why)
               : ST_OK;
}

/* ---- reading the records ---- */

enum found {
    FOUND_BEFORE,
    FOUND_AFTER,
    FOUND_OTHER,
    FOUND_NOTHING, /* the read failed */
};

static void describe_set(const struct record_set *set, struct step_ctx *ctx, const char *how)
{
    step_note(ctx, "%.200s %s %s", set->name, set->type, how);
    for (size_t i = 0; i < set->value_count; i++) {
        step_append(ctx, " %s", set->values[i]);
    }
}

/* The plan chose to restore earlier settings based on what it read. If the record was edited since,
 * keep that edit and only change the values. */
static void check_restore(struct flip_ctx *flip, struct record_change *row,
                          const struct record_set *now)
{
    struct record_set *after = &row->after;
    bool is_restore =
        after->detail != NULL || after->note != NULL || after->ttl_s != row->before.ttl_s;
    if (is_restore && (now->ttl_s != row->before.ttl_s ||
                       strcmp(now->detail != NULL ? now->detail : "",
                              row->before.detail != NULL ? row->before.detail : "") != 0)) {
        row->before.detail = now->detail;
        row->before.ttl_s = after->ttl_s = now->ttl_s;
        after->detail = after->note = NULL;
        flip->unrestored = after->name;
    }
}

/* FOUND_AFTER only if every record has its new values; FOUND_OTHER if any has neither old nor new
 * ones. Moves the rows that still need the change to the front. */
static enum found compare(struct flip_ctx *flip, const struct provider_sets *sets)
{
    enum found found = FOUND_AFTER;
    struct record_change *rows = flip->changes.rows;
    for (size_t i = 0; i < sets->count; i++) {
        if (flip_has_same_values(&sets->sets[i], &rows[i].after)) {
            continue;
        }
        if (!flip_has_same_values(&sets->sets[i], &rows[i].before)) {
            describe_set(&sets->sets[i], flip->ctx,
                         sets->sets[i].value_count > 0 ? "was changed since it was read: it is"
                                                       : "was deleted since it was read");
            return FOUND_OTHER;
        }
        describe_set(&sets->sets[i], flip->ctx, "is");
        check_restore(flip, &rows[i], &sets->sets[i]);
        const struct record_change row = rows[i];
        flip->seen[flip->open] = (struct record_change){sets->sets[i], row.after};
        flip->seen[flip->open].before.name = row.before.name;
        rows[i] = rows[flip->open];
        rows[flip->open++] = row;
        found = FOUND_BEFORE;
    }
    return found;
}

static int64_t next_pause(int64_t pause_ns, int64_t most_ns)
{
    pause_ns = pause_ns > 0 ? 2 * pause_ns : PAUSE_FIRST_NS;
    return pause_ns < most_ns ? pause_ns : most_ns;
}

static enum fs_status read_once(struct flip_ctx *flip, int64_t until_ns, struct err *err)
{
    provider_sets_free(&flip->sets);
    enum fs_status status = provider_read_until(flip->provider, until_ns, flip->changes.wanted,
                                                flip->changes.count, &flip->sets, err);
    state_of(flip->ctx)->read_ns = clock_mono_ns();
    TRY(status);
    return flip->sets.count != flip->changes.count
               ? err_set(err, ST_TIMEOUT, "the provider returned other records than requested")
               : ST_OK;
}

/* A throttled read is retried when the provider allows; other failures with backoff. */
static enum found read_records(struct flip_ctx *flip)
{
    struct step_ctx *ctx = flip->ctx;
    struct err err = {0};
    int64_t begin_ns = clock_mono_ns();
    int64_t failing_ns = begin_ns;
    int64_t pause_ns = 0;
    enum fs_status status = read_once(flip, INT64_MAX, &err);
    while (status == ST_TIMEOUT && !step_is_stopping(ctx)) {
        flip->retry_ns = provider_throttled_until(flip->provider) - clock_mono_ns();
        if (flip->retry_ns > 0) {
            const struct err why = err;
            err = (struct err){0};
            if (await_rate_limit(flip, begin_ns + LIMITS_MOST_NS, why.text, &err) != ST_OK) {
                break;
            }
            failing_ns = clock_mono_ns();
        } else if (clock_mono_ns() - failing_ns < FAILING_MOST_NS) {
            pause_ns = next_pause(pause_ns, READ_PAUSE_NS);
            pause_for(ctx, pause_ns);
        } else {
            break;
        }
        err = (struct err){0};
        status = read_once(flip, INT64_MAX, &err);
    }
    state_of(ctx)->has_waited =
        state_of(ctx)->has_waited || clock_mono_ns() - begin_ns > READ_PAUSE_NS;
    if (status != ST_OK) {
        step_note(ctx, "%s", err.text);
        return FOUND_NOTHING;
    }
    return compare(flip, &flip->sets);
}

/* Reread now and then while waiting for the name servers. A failed read counts as unchanged. */
static enum found reread_records(struct flip_ctx *flip)
{
    int64_t now_ns = clock_mono_ns();
    return now_ns - state_of(flip->ctx)->read_ns >= REREAD_NS &&
                   provider_throttled_until(flip->provider) <= now_ns &&
                   read_once(flip, now_ns + READ_PAUSE_NS, &(struct err){0}) == ST_OK
               ? compare(flip, &flip->sets)
               : FOUND_AFTER;
}

/* ---- begin and end ---- */

/* Frees the changes if the provider is not found. */
static enum fs_status find_provider(const struct run_provider *providers, size_t count,
                                    struct flip_changes *changes, struct provider **out,
                                    struct err *err)
{
    enum fs_status status = ST_OK;
    *out = NULL;
    for (size_t i = 0; i < count; i++) {
        *out = strcmp(providers[i].name, changes->provider) == 0 ? providers[i].provider : *out;
    }
    if (*out == NULL) {
        status = err_set(err, ST_NOT_FOUND, "the configuration has no usable provider %s",
                         changes->provider);
        flip_changes_free(changes);
    }
    return status;
}

static void end(struct flip_ctx *flip)
{
    flip_changes_free(&flip->changes);
    provider_sets_free(&flip->sets);
    free(flip->seen);
}

static enum fs_status begin(struct step_ctx *ctx, struct flip_ctx *out, struct err *err)
{
    const struct run_options *options = ctx->options;
    *out = (struct flip_ctx){.ctx = ctx};
    TRY(flip_changes_read(ctx->body, &out->changes, err));
    TRY(find_provider(options->providers, options->provider_count, &out->changes, &out->provider,
                      err));
    out->seen = calloc(out->changes.count, sizeof(*out->seen));
    if (out->seen == NULL) {
        end(out);
        return err_no_memory(err);
    }
    return ST_OK;
}

/* ---- the journal and the history ---- */

static void journal_string(struct step_ctx *ctx, const char *name, const char *text)
{
    TEXT_BUF(json);
    strbuf_put_json(&json, text);
    (void)step_keep(ctx, name, json.text, NULL);
}

/* Read a string that journal_string() stored. */
static bool read_journaled(const struct step_ctx *ctx, const char *name, char *out, size_t bytes)
{
    return json_get_text(json_span_text(step_own_value(ctx, name)), "", out, bytes);
}

static void name_run(const struct step_ctx *ctx, char out[JOURNAL_RUN_BYTES])
{
    const char *file = path_name(journal_path(ctx->right.journal));
    (void)snprintf(out, JOURNAL_RUN_BYTES, "%.*s", (int)strcspn(file, "."), file);
}

/* Shares through the run's api handle, because a denial on the step's would fail the step. */
static void store_history(struct step_ctx *ctx, const struct strbuf *stored)
{
    struct api *api = ctx->options->api;
    struct err err = {0};
    if (stored->has_failed) {
        return;
    }
    (void)step_keep(ctx, FLIP_HISTORY_VALUE, stored->text, NULL);
    if (api != NULL && flip_history_share(stored->text, api, ctx->right.permit, ctx->step->region,
                                          &err) != ST_OK) {
        journal_string(ctx, UNSHARED, err.text);
    } else if (step_own_value(ctx, UNSHARED) != NULL) {
        journal_string(ctx, UNSHARED, "");
    }
}

/* Record the old sets before the request, so that a flip back works if this machine is lost. */
static void remember_sets(struct flip_ctx *flip)
{
    const struct flip_changes seen = {.rows = flip->seen, .provider = flip->changes.provider};
    char run[JOURNAL_RUN_BYTES];
    if (flip->unrestored != NULL) {
        journal_string(flip->ctx, UNRESTORED, flip->unrestored);
    }
    if (flip->seen[0].before.switch_id != NULL) {
        return; /* a switch has a step of its own, and changes no record */
    }
    name_run(flip->ctx, run);
    TEXT_BUF(stored);
    flip_changes_print(&seen, flip->open, run, clock_wall_ns(), &stored);
    store_history(flip->ctx, &stored);
}

/* Only right after our own request: a resumed run could read another person's edits. */
static void remember_results(struct flip_ctx *flip)
{
    AUTO(flip_history_free) struct flip_history history = {0};
    flip_history_add(&history, json_span_text(step_own_value(flip->ctx, FLIP_HISTORY_VALUE)));
    AUTO_FREE char (*digests)[FLIP_DIGEST_BYTES] = calloc(history.count + 1, sizeof(*digests));
    for (size_t i = 0; digests != NULL && i < history.count; i++) {
        const struct record_set *set = &history.entries[i].change.before;
        for (size_t k = 0; k < flip->sets.count; k++) {
            const struct record_set *wanted = &flip->changes.wanted[k];
            if (text_equal(wanted->name, set->name) && text_equal(wanted->type, set->type)) {
                flip_digest(&flip->sets.sets[k], digests[i]);
                history.entries[i].result = digests[i];
            }
        }
    }
    TEXT_BUF(stored);
    flip_history_print(&history, &stored);
    if (history.count > 0) {
        store_history(flip->ctx, &stored);
    }
}

/* ---- checking ---- */

/* Does the provider report the change as propagated to all of its servers? */
static enum step_check check_propagated(struct flip_ctx *flip)
{
    struct step_ctx *ctx = flip->ctx;
    char change[sizeof(((struct provider_reply *)0)->change)] = "";
    struct err err = {0};
    if (!read_journaled(ctx, CHANGE, change, sizeof(change))) {
        return STEP_CHECK_YES; /* no change id: only the name servers can confirm it */
    }
    switch ((int)provider_settle(flip->provider, change, &err)) {
    case ST_OK:
    case ST_UNSUPPORTED:
        return STEP_CHECK_YES;
    case ST_AGAIN:
        return step_report(ctx, STEP_CHECK_NO,
                           "%s accepted the change, but not all of its servers have it yet",
                           flip->changes.provider);
    default:
        return step_report(ctx, STEP_CHECK_NO_RESPONSE, "%s", err.text);
    }
}

static void append_journaled(struct step_ctx *ctx, const char *name, const char *label)
{
    char text[ERR_TEXT_BYTES];
    if (read_journaled(ctx, name, text, sizeof(text)) && text[0] != '\0') {
        step_append(ctx, "; %s: %s", label, text);
    }
}

/* Do the zone's name servers return the new values? */
static enum step_check check_served(struct flip_ctx *flip)
{
    struct step_ctx *ctx = flip->ctx;
    const struct run_hooks *hooks = &ctx->options->hooks;
    char text[ERR_TEXT_BYTES / 2] = "the authoritative servers are not checked";
    enum fs_status status = hooks->served != NULL
                                ? hooks->served(hooks->context, flip->changes.rows,
                                                flip->changes.count, text, sizeof(text))
                                : ST_UNSUPPORTED;
    describe_set(&flip->changes.rows[0].after, ctx, "is");
    step_append(ctx, "%s; %s",
                flip->changes.count > 1 ? ", and the other records are changed too" : "", text);
    append_journaled(ctx, REMARK, flip->changes.provider);
    append_journaled(ctx, UNRESTORED,
                     "edited since the plan, so earlier settings were NOT restored");
    append_journaled(ctx, NO_ZONE, "the zone was not backed up");
    append_journaled(ctx, UNSHARED, "only this machine can restore the earlier settings");
    return step_check_of(status != ST_AGAIN);
}

/* Poll the provider for the records and their propagation, and schedule the next poll. */
static void poll_provider(struct flip_ctx *flip)
{
    struct step_flip *state = state_of(flip->ctx);
    bool was_settled = state->checked == STEP_CHECK_YES;
    enum found found = state->is_written ? reread_records(flip) : read_records(flip);
    int64_t most_ns = READ_PAUSE_NS;
    state->is_written = found == FOUND_AFTER;
    state->checked = found == FOUND_NOTHING ? STEP_CHECK_NO_RESPONSE : STEP_CHECK_NO;
    if (state->is_written) {
        state->written_ns = state->written_ns == 0 ? clock_mono_ns() : state->written_ns;
        if (state->needs_result) {
            state->needs_result = false;
            remember_results(flip);
        }
        state->checked = was_settled ? STEP_CHECK_YES : check_propagated(flip);
        most_ns = state->checked == STEP_CHECK_NO_RESPONSE ? REREAD_NS : SETTLE_PAUSE_NS;
    } else {
        append_journaled(flip->ctx, REMARK, "the request ended with");
    }
    state->pause_ns = next_pause(state->pause_ns, most_ns);
    state->poll_ns = clock_mono_ns() + state->pause_ns;
}

static enum step_check check_flipped(struct step_ctx *ctx)
{
    struct step_flip *state = state_of(ctx);
    struct flip_ctx flip;
    struct err err = {0};
    if (begin(ctx, &flip, &err) != ST_OK) {
        return step_report(ctx, STEP_CHECK_NO_RESPONSE, "%s", err.text);
    }
    if (clock_mono_ns() >= state->poll_ns) {
        poll_provider(&flip);
    }
    enum step_check checked = state->checked;
    if (checked == STEP_CHECK_YES) {
        checked = check_served(&flip);
    }
    /* Propagation counts as progress, so a written change gets more time than a lost one. */
    ctx->progress +=
        state->is_written && clock_mono_ns() - state->written_ns < SPREAD_MOST_NS ? 1 : 0;
    end(&flip);
    return checked;
}

/* ---- changing the records ---- */

/* Save the whole zone next to the journal, and journal the file's name and hash. */
static enum fs_status copy_zone(struct flip_ctx *flip, struct err *err)
{
    struct step_ctx *ctx = flip->ctx;
    AUTO(snapshot_file_close_at) struct snapshot_file *file = NULL;
    char name[96], path[PATH_MAX], hash[SNAPSHOT_HASH_BYTES];
    int64_t bytes = 0;
    (void)snprintf(name, sizeof(name), "zone.%.64s", flip->changes.provider);
    snapshot_place(ctx, name, path);
    TEXT_BUF(zone);
    TRY(provider_snapshot(flip->provider, &zone, err));
    TRY(snapshot_file_make(&file, path, 2 * (int64_t)zone.length, err));
    TRY(snapshot_file_put(file, zone.text, zone.length, err));
    TRY(snapshot_file_keep(file, hash, &bytes, err));
    const char *note =
        JSON_BODY(JSON_TEXT("file", name), JSON_INT("bytes", bytes), JSON_TEXT("sha256", hash));
    return step_keep(ctx, ZONE, note, err);
}

/* Back up the zone once per run, for a manual restore. A failure does not stop the flip: the
 * journal has the old values of every changed record. */
static void save_zone(struct flip_ctx *flip)
{
    struct step_ctx *ctx = flip->ctx;
    struct err err = {0};
    if (step_own_value(ctx, ZONE) == NULL && step_own_value(ctx, NO_ZONE) == NULL &&
        copy_zone(flip, &err) != ST_OK) {
        journal_string(ctx, NO_ZONE, err.text);
    }
}

/* Convert the provider's reply to an api_reply. */
static void take_reply(const struct provider_reply *from, struct api_reply *out)
{
    enum outcome failure = from->outcome == PROVIDER_UNKNOWN ? OUTCOME_UNKNOWN : OUTCOME_REFUSED;
    out->outcome = from->outcome == PROVIDER_OK ? OUTCOME_OK : failure;
    out->is_unsent = from->is_unsent;
    (void)snprintf(out->text, sizeof(out->text), "%s%.300s%s%.128s",
                   from->outcome == PROVIDER_STALE ? "the record was changed since it was read: "
                                                   : "",
                   from->text, from->request[0] != '\0' ? "; request " : "", from->request);
}

static enum fs_status swap(void *context, struct api_reply *reply, struct err *err)
{
    struct flip_ctx *flip = context;
    struct provider_reply answer = {0};
    int64_t begin_ns = clock_mono_ns();
    enum fs_status status =
        provider_write(flip->provider, flip->changes.rows, flip->open, flip->note, &answer, err);
    if (status != ST_OK) {
        reply->outcome = OUTCOME_REFUSED;
        reply->is_unsent = true;
        text_copy(reply->text, sizeof(reply->text), err->text);
        return ST_INVALID;
    }
    take_reply(&answer, reply);
    reply->took_ns = clock_mono_ns() - begin_ns;
    state_of(flip->ctx)->needs_result =
        answer.outcome == PROVIDER_OK || answer.outcome == PROVIDER_UNKNOWN;
    flip->retry_ns = answer.outcome == PROVIDER_REFUSED ? answer.retry_ns : 0;
    const char *remark = state_of(flip->ctx)->needs_result ? answer.text : "";
    if (remark[0] != '\0' || step_own_value(flip->ctx, REMARK) != NULL) {
        journal_string(flip->ctx, REMARK, remark);
    }
    if (answer.change[0] != '\0') {
        journal_string(flip->ctx, CHANGE, answer.change);
    }
    return ST_OK;
}

/* The comment on the record: "farshore 20261123T031244Z-flip-9f3a epoch=17 by anna". */
static void write_note(struct flip_ctx *flip)
{
    const struct step_ctx *ctx = flip->ctx;
    const char *who = ctx->options->operator_;
    char run[JOURNAL_RUN_BYTES];
    name_run(ctx, run);
    (void)snprintf(flip->note, sizeof(flip->note), "farshore %s epoch=%" PRIu64 "%s%.64s", run,
                   lock_epoch(ctx->right.lock), who != NULL ? " by " : "", who != NULL ? who : "");
}

/* Send the change through the gate. A rate-limited request changed nothing, so it is retried. */
static enum fs_status send_change(struct flip_ctx *flip, struct api_reply *reply, struct err *err)
{
    struct step_ctx *ctx = flip->ctx;
    int64_t until_ns = clock_mono_ns() + LIMITS_MOST_NS;
    TEXT_BUF(request);
    write_note(flip);
    TRY(provider_print(flip->provider, flip->changes.rows, flip->open, flip->note, &request, err));
    const struct api_passing passing = {.region = ctx->step->region,
                                        .subject = flip->changes.provider,
                                        .body = request.text,
                                        .send = swap,
                                        .context = flip};
    for (;;) {
        *reply = (struct api_reply){0};
        TRY(api_pass(&ctx->right, &passing, reply, err));
        if (flip->retry_ns == 0) {
            break;
        }
        TRY(await_rate_limit(flip, until_ns, reply->text, err));
        TRY(recheck_guards(ctx, err));
    }
    /* A refusal changed nothing. Returning an error keeps the step unsent, so a run with no other
     * change can start over. */
    return reply->outcome == OUTCOME_REFUSED
               ? err_set(err, reply->is_unsent ? ST_TIMEOUT : ST_REFUSED, "%s", reply->text)
               : ST_OK;
}

static enum fs_status execute_flip(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    struct flip_ctx flip;
    TRY(begin(ctx, &flip, err));
    enum fs_status status = ST_OK;
    switch (read_records(&flip)) {
    case FOUND_AFTER: /* still propagating: send nothing, and keep polling */
        reply->outcome = OUTCOME_UNKNOWN;
        reply->is_unsent = true;
        break;
    case FOUND_BEFORE:
        save_zone(&flip);
        remember_sets(&flip);
        status = state_of(ctx)->has_waited ? recheck_guards(ctx, err) : ST_OK;
        if (status == ST_OK) {
            status = send_change(&flip, reply, err);
        }
        break;
    case FOUND_OTHER:
        status = err_set(err, ST_REFUSED, "%s; nothing was sent", ctx->text);
        break;
    case FOUND_NOTHING:
        status = err_set(err, ST_TIMEOUT, "%s", ctx->text);
        break;
    }
    *state_of(ctx) = (struct step_flip){.written_ns = state_of(ctx)->written_ns,
                                        .needs_result = state_of(ctx)->needs_result};
    end(&flip);
    return status;
}

const struct step_ops step_ops_flip = {
    .check = check_flipped,
    .execute = execute_flip,
    .timeout_ns = 20 * NS_PER_S,
    .state_bytes = sizeof(struct step_flip),
};

/* ---- printing ---- */

enum fs_status flip_print(const struct plan_step *step, const struct run_provider *providers,
                          size_t count, struct strbuf *out, struct err *err)
{
    struct flip_changes changes = {0};
    struct provider *provider = NULL;
    TRY(flip_changes_of_step(step, &changes, err));
    TRY(find_provider(providers, count, &changes, &provider, err));
    enum fs_status status = provider_print(provider, changes.rows, changes.count,
                                           "farshore {run} epoch={epoch} by {operator}", out, err);
    flip_changes_free(&changes);
    return status;
}

/*
 * step_flip.c - DNS records get the targets of another region, if they still are what was read.
 *
 * Why:   a record that somebody changed meanwhile was changed for a reason, and an answer that never came may
 *        stand for a change that was made.
 * How:   the provider is read first: what is so already is not sent, what is neither old nor new is refused.
 *        The whole zone is saved beside the journal, if it can be; then one request goes through the same gate as
 *        every other change. It is done when the provider has it, all of its servers do, and they answer it.
 *        What the sets were goes into the history of flips before the request, and what they became after it.
 * Rules: a request without an answer is settled by reading, never by sending it again. The driver compares once
 *        more, or has its provider compare, as it writes. No failure to write the history stops a flip.
 * See:   core/plan_flip.c; providers/provider.h; docs/OPERATIONS.md "The DNS flip"; tests/unit/actions/steps/test_step_flip.c
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "actions/client/api_impl.h"
#include "actions/flip/flip_changes.h"
#include "farshore/actions/flip.h"
#include "farshore/actions/flip_history.h"
#include "farshore/actions/lock.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/text.h"
#include "step.h"
#include "step_snapshot.h"

#define CHANGE "change"         /* the value that has the provider's id of it */
#define ZONE "zone"             /* the file that has what was there before */
#define NO_ZONE "copy"          /* why there is none */
#define UNSHARED "unshared"     /* why other machines lack the history; "": they have it by now */
#define UNRESTORED "unrestored" /* a record that changed after the plan, and only gets new values */
#define NOTE_BYTES 256
#define FAILING_MOST_NS (15 * NS_PER_S) /* that a read which fails is repeated */
#define PAUSE_FIRST_NS (100 * NS_PER_MS)
#define SETTLE_PAUSE_NS NS_PER_S     /* at most, while the provider reports the change as pending */
#define READ_PAUSE_NS (2 * NS_PER_S) /* at most, while it does not have the change */
#define REREAD_NS (5 * NS_PER_S)     /* once it has: somebody may revert it */
#define LIMITS_MOST_NS                                                                             \
    (10 * NS_PER_MINUTE) /* that a provider may take no requests; Cloudflare blocks for 5 */
#define JUDGE_NS (250 * NS_PER_MS)         /* between two judgements while a guard needs time */
#define SPREAD_MOST_NS (2 * NS_PER_MINUTE) /* to all servers of a provider */

struct flipping {
    struct step_ctx *ctx;
    struct flip_changes changes;
    struct provider *provider;
    struct provider_sets sets;  /* as they were read just now, in the order of changes.wanted */
    struct record_change *seen; /* the open rows, with that reading as their `before` */
    const char *unrestored;
    size_t open; /* so many of its first rows are as before, the others as they are to be */
    char note[NOTE_BYTES];
    int64_t retry_ns; /* it asked for patience */
};

/* ---- a provider that takes no more requests ---- */

static bool is_stopping(const struct step_ctx *ctx)
{
    return ctx->is_stopping != NULL && atomic_load(ctx->is_stopping);
}

static void pause_until(const struct step_ctx *ctx, int64_t until_ns)
{
    const struct timespec pause = {0, 100 * NS_PER_MS};
    while (clock_mono_ns() < until_ns && !is_stopping(ctx)) {
        (void)nanosleep(&pause, NULL);
    }
}

/* What held before a wait may not hold behind it. */
static enum fs_status judge_again(const struct step_ctx *ctx, struct err *err)
{
    bool is_of_stream = false;
    const struct run_options *options = ctx->options;
    size_t index = (size_t)(ctx->step - options->steps);
    int64_t until_ns = clock_mono_ns() + options->max_wait_ns;
    for (;;) {
        enum fs_status status =
            options->hooks.judge != NULL
                ? options->hooks.judge(options->hooks.context, index, &is_of_stream, err)
                : ST_OK;
        if (status != ST_TIMEOUT || clock_mono_ns() >= until_ns || is_stopping(ctx)) {
            return status;
        }
        pause_until(ctx, clock_mono_ns() + JUDGE_NS);
    }
}

/* Wait as long as it says. ST_OK: it may be asked again. why: its words. */
static enum fs_status wait_for_it(struct flipping *flipping, int64_t until_ns, const char *why,
                                  struct err *err)
{
    struct step_ctx *ctx = flipping->ctx;
    const char *provider = flipping->changes.provider;
    char time[DURATION_TEXT_BYTES], text[160];
    int64_t free_ns = clock_mono_ns() + flipping->retry_ns;
    if (free_ns > until_ns) {
        (void)duration_print_age(time, flipping->retry_ns);
        return err_set(err, ST_REFUSED,
                       "%.64s is rate limiting requests for %s, which is too long to wait: %s",
                       provider, time, why);
    }
    (void)time_print_clock(time, clock_wall_ns() + flipping->retry_ns);
    (void)snprintf(text, sizeof(text), "%.64s is rate limiting requests: retrying at %s", provider,
                   time);
    if (ctx->on_status != NULL) {
        ctx->on_status(ctx->listener, text);
    }
    pause_until(ctx, free_ns);
    return is_stopping(ctx)
               ? err_set(err, ST_REFUSED, "stopped while %.64s was rate limiting requests: %s",
                         provider, why)
               : ST_OK;
}

/* ---- what is there ---- */

enum found {
    FOUND_BEFORE,
    FOUND_AFTER,
    FOUND_OTHER,
    FOUND_NOTHING, /* it was not told */
};

static void say_set(const struct record_set *set, struct step_ctx *ctx, const char *how)
{
    size_t length = 0;
    (void)snprintf(ctx->text, sizeof(ctx->text), "%.200s %s %s", set->name, set->type, how);
    for (size_t i = 0; i < set->value_count; i++) {
        length = strlen(ctx->text);
        (void)snprintf(ctx->text + length, sizeof(ctx->text) - length, " %s", set->values[i]);
    }
}

/* The plan decided on a restore by what it read. An edit since then must not be undone either. */
static void check_restore(struct flipping *flipping, struct record_change *row,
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
        flipping->unrestored = after->name;
    }
}

/* Of several records all must be new to be so; one that is neither counts before the others. */
static enum found compare(struct flipping *flipping, const struct provider_sets *sets)
{
    enum found found = FOUND_AFTER;
    struct record_change *rows = flipping->changes.rows;
    for (size_t i = 0; i < sets->count; i++) {
        if (flip_has_same_values(&sets->sets[i], &rows[i].after)) {
            continue;
        }
        if (!flip_has_same_values(&sets->sets[i], &rows[i].before)) {
            say_set(&sets->sets[i], flipping->ctx,
                    sets->sets[i].value_count > 0 ? "was changed since it was read: it is"
                                                  : "was deleted since it was read");
            return FOUND_OTHER;
        }
        say_set(&sets->sets[i], flipping->ctx, "is");
        check_restore(flipping, &rows[i], &sets->sets[i]);
        const struct record_change row = rows[i];
        flipping->seen[flipping->open] = (struct record_change){sets->sets[i], row.after};
        flipping->seen[flipping->open].before.name = row.before.name;
        rows[i] = rows[flipping->open];
        rows[flipping->open++] = row;
        found = FOUND_BEFORE;
    }
    return found;
}

static int64_t next_pause(int64_t pause_ns, int64_t most_ns)
{
    pause_ns = pause_ns > 0 ? 2 * pause_ns : PAUSE_FIRST_NS;
    return pause_ns < most_ns ? pause_ns : most_ns;
}

static enum fs_status read_once(struct flipping *flipping, int64_t until_ns, struct err *err)
{
    provider_sets_free(&flipping->sets);
    enum fs_status status =
        provider_read_until(flipping->provider, until_ns, flipping->changes.wanted,
                            flipping->changes.count, &flipping->sets, err);
    flipping->ctx->flip.read_ns = clock_mono_ns();
    return status == ST_OK && flipping->sets.count != flipping->changes.count
               ? err_set(err, ST_TIMEOUT, "the provider returned other records than requested")
               : status;
}

/* A throttled read is repeated when the provider says, another failure after a growing pause. */
static enum found read_records(struct flipping *flipping)
{
    struct step_ctx *ctx = flipping->ctx;
    struct err err = {0};
    int64_t begin_ns = clock_mono_ns();
    int64_t failing_ns = begin_ns;
    int64_t pause_ns = 0;
    enum fs_status status = read_once(flipping, INT64_MAX, &err);
    while (status == ST_TIMEOUT && !is_stopping(ctx)) {
        flipping->retry_ns = provider_throttled_until(flipping->provider) - clock_mono_ns();
        if (flipping->retry_ns > 0) {
            const struct err why = err;
            err = (struct err){0};
            if (wait_for_it(flipping, begin_ns + LIMITS_MOST_NS, why.text, &err) != ST_OK) {
                break;
            }
            failing_ns = clock_mono_ns();
        } else if (clock_mono_ns() - failing_ns < FAILING_MOST_NS) {
            pause_ns = next_pause(pause_ns, READ_PAUSE_NS);
            pause_until(ctx, clock_mono_ns() + pause_ns);
        } else {
            break;
        }
        err = (struct err){0};
        status = read_once(flipping, INT64_MAX, &err);
    }
    ctx->flip.has_waited = ctx->flip.has_waited || clock_mono_ns() - begin_ns > READ_PAUSE_NS;
    if (status != ST_OK) {
        text_copy(ctx->text, sizeof(ctx->text), err.text);
        return FOUND_NOTHING;
    }
    return compare(flipping, &flipping->sets);
}

/* While the name servers are waited for. A read that fails takes nothing from what is known. */
static enum found reread_records(struct flipping *flipping)
{
    int64_t now_ns = clock_mono_ns();
    return now_ns - flipping->ctx->flip.read_ns >= REREAD_NS &&
                   provider_throttled_until(flipping->provider) <= now_ns &&
                   read_once(flipping, now_ns + READ_PAUSE_NS, &(struct err){0}) == ST_OK
               ? compare(flipping, &flipping->sets)
               : FOUND_AFTER;
}

/* ---- begin and end ---- */

/* Frees the changes if there is none. */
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

static void end(struct flipping *flipping)
{
    flip_changes_free(&flipping->changes);
    provider_sets_free(&flipping->sets);
    free(flipping->seen);
}

static enum fs_status begin(struct step_ctx *ctx, struct flipping *out, struct err *err)
{
    const struct run_options *options = ctx->options;
    *out = (struct flipping){.ctx = ctx};
    enum fs_status status = flip_changes_read(ctx->body, &out->changes, err);
    if (status == ST_OK) {
        status = find_provider(options->providers, options->provider_count, &out->changes,
                               &out->provider, err);
    }
    out->seen = status == ST_OK ? calloc(out->changes.count, sizeof(*out->seen)) : NULL;
    if (status == ST_OK && out->seen == NULL) {
        end(out);
        (void)err_set(err, ST_NO_MEMORY, "out of memory");
        return ST_NO_MEMORY;
    }
    return status;
}

/* ---- the journal and the history ---- */

static void keep_text(struct step_ctx *ctx, const char *name, const char *text)
{
    struct strbuf json;
    strbuf_init(&json, alloc_heap());
    strbuf_put_json(&json, text);
    (void)step_keep(ctx, name, json.text, NULL);
    strbuf_destroy(&json);
}

/* What keep_text() wrote down. */
static bool kept_text(const struct step_ctx *ctx, const char *name, char *out, size_t bytes)
{
    return json_get_text(json_span_text(step_own_value(ctx, name)), "", out, bytes);
}

static void name_run(const struct step_ctx *ctx, char out[JOURNAL_RUN_BYTES])
{
    const char *file = path_name(journal_path(ctx->right.journal));
    (void)snprintf(out, JOURNAL_RUN_BYTES, "%.*s", (int)strcspn(file, "."), file);
}

/* By the run's own handle: a denial of the step's would count as the step's failure. */
static void keep_history(struct step_ctx *ctx, const struct strbuf *stored)
{
    struct api *api = ctx->options->api;
    struct err err = {0};
    if (stored->has_failed) {
        return;
    }
    (void)step_keep(ctx, FLIP_HISTORY_VALUE, stored->text, NULL);
    if (api != NULL && flip_history_share(stored->text, api, ctx->right.permit, ctx->step->region,
                                          &err) != ST_OK) {
        keep_text(ctx, UNSHARED, err.text);
    } else if (step_own_value(ctx, UNSHARED) != NULL) {
        keep_text(ctx, UNSHARED, "");
    }
}

/* Before the request, so that a flip back finds it even if this machine is lost. */
static void remember_sets(struct flipping *flipping)
{
    const struct flip_changes seen = {.rows = flipping->seen,
                                      .provider = flipping->changes.provider};
    char run[JOURNAL_RUN_BYTES];
    struct strbuf stored;
    if (flipping->unrestored != NULL) {
        keep_text(flipping->ctx, UNRESTORED, flipping->unrestored);
    }
    if (flipping->seen[0].before.switch_id != NULL) {
        return; /* a switch has a step of its own, and changes no record */
    }
    name_run(flipping->ctx, run);
    strbuf_init(&stored, alloc_heap());
    flip_changes_print(&seen, flipping->open, run, clock_wall_ns(), &stored);
    keep_history(flipping->ctx, &stored);
    strbuf_destroy(&stored);
}

/* Only right after our own request: what a resumed run reads may include somebody's edits. */
static void remember_results(struct flipping *flipping)
{
    struct flip_history history = {0};
    struct strbuf stored;
    flip_history_add(&history, json_span_text(step_own_value(flipping->ctx, FLIP_HISTORY_VALUE)));
    char(*digests)[FLIP_DIGEST_BYTES] = calloc(history.count + 1, sizeof(*digests));
    for (size_t i = 0; digests != NULL && i < history.count; i++) {
        const struct record_set *set = &history.entries[i].change.before;
        for (size_t k = 0; k < flipping->sets.count; k++) {
            const struct record_set *wanted = &flipping->changes.wanted[k];
            if (text_equal(wanted->name, set->name) && text_equal(wanted->type, set->type)) {
                flip_digest(&flipping->sets.sets[k], digests[i]);
                history.entries[i].result = digests[i];
            }
        }
    }
    strbuf_init(&stored, alloc_heap());
    flip_history_print(&history, &stored);
    if (history.count > 0) {
        keep_history(flipping->ctx, &stored);
    }
    strbuf_destroy(&stored);
    free((void *)digests);
    flip_history_free(&history);
}

/* ---- is it so? ---- */

/* At all servers of the provider, by its own word. */
static enum step_check look_settled(struct flipping *flipping)
{
    struct step_ctx *ctx = flipping->ctx;
    char change[sizeof(((struct provider_reply *)0)->change)] = "";
    struct err err = {0};
    if (!kept_text(ctx, CHANGE, change, sizeof(change))) {
        return STEP_CHECK_YES; /* nothing was sent, or it tells of no change: the answers show it */
    }
    switch ((int)provider_settle(flipping->provider, change, &err)) {
    case ST_OK:
    case ST_UNSUPPORTED:
        return STEP_CHECK_YES;
    case ST_AGAIN:
        (void)snprintf(ctx->text, sizeof(ctx->text),
                       "%s accepted the change, but not all of its servers have it yet",
                       flipping->changes.provider);
        return STEP_CHECK_NO;
    default:
        text_copy(ctx->text, sizeof(ctx->text), err.text);
        return STEP_CHECK_NO_RESPONSE;
    }
}

static void append_kept(struct step_ctx *ctx, const char *name, const char *label)
{
    char text[ERR_TEXT_BYTES];
    size_t length = strlen(ctx->text);
    if (kept_text(ctx, name, text, sizeof(text)) && text[0] != '\0') {
        (void)snprintf(ctx->text + length, sizeof(ctx->text) - length, "; %s: %s", label, text);
    }
}

/* By what the zone's servers answer. */
static enum step_check look_served(struct flipping *flipping)
{
    struct step_ctx *ctx = flipping->ctx;
    const struct run_hooks *hooks = &ctx->options->hooks;
    char text[ERR_TEXT_BYTES / 2] = "the authoritative servers are not checked";
    enum fs_status status = hooks->served != NULL
                                ? hooks->served(hooks->context, flipping->changes.rows,
                                                flipping->changes.count, text, sizeof(text))
                                : ST_UNSUPPORTED;
    say_set(&flipping->changes.rows[0].after, ctx, "is");
    size_t length = strlen(ctx->text);
    (void)snprintf(ctx->text + length, sizeof(ctx->text) - length, "%s; %s",
                   flipping->changes.count > 1 ? ", and the other records are changed too" : "",
                   text);
    append_kept(ctx, UNRESTORED, "edited since the plan, so earlier settings were NOT restored");
    append_kept(ctx, NO_ZONE, "the zone was not backed up");
    append_kept(ctx, UNSHARED, "only this machine can restore the earlier settings");
    return status == ST_AGAIN ? STEP_CHECK_NO : STEP_CHECK_YES;
}

/* Ask the provider what is still open, and set the time of the next poll. */
static void poll_provider(struct flipping *flipping)
{
    struct step_flip *flip = &flipping->ctx->flip;
    bool was_settled = flip->checked == STEP_CHECK_YES;
    enum found found = flip->is_written ? reread_records(flipping) : read_records(flipping);
    int64_t most_ns = READ_PAUSE_NS;
    flip->is_written = found == FOUND_AFTER;
    flip->checked = found == FOUND_NOTHING ? STEP_CHECK_NO_RESPONSE : STEP_CHECK_NO;
    if (flip->is_written) {
        flip->led_ns = flip->led_ns == 0 ? clock_mono_ns() : flip->led_ns;
        if (flip->needs_result) {
            flip->needs_result = false;
            remember_results(flipping);
        }
        flip->checked = was_settled ? STEP_CHECK_YES : look_settled(flipping);
        most_ns = flip->checked == STEP_CHECK_NO_RESPONSE ? REREAD_NS : SETTLE_PAUSE_NS;
    }
    flip->pause_ns = next_pause(flip->pause_ns, most_ns);
    flip->poll_ns = clock_mono_ns() + flip->pause_ns;
}

static enum step_check look_flipped(struct step_ctx *ctx)
{
    struct step_flip *flip = &ctx->flip;
    struct flipping flipping;
    struct err err = {0};
    if (begin(ctx, &flipping, &err) != ST_OK) {
        text_copy(ctx->text, sizeof(ctx->text), err.text);
        return STEP_CHECK_NO_RESPONSE;
    }
    if (clock_mono_ns() >= flip->poll_ns) {
        poll_provider(&flipping);
    }
    enum step_check checked =
        flip->checked == STEP_CHECK_YES ? look_served(&flipping) : flip->checked;
    /* A change that is there and spreads is waited for longer than an answer that never came. */
    ctx->progress += flip->is_written && clock_mono_ns() - flip->led_ns < SPREAD_MOST_NS ? 1 : 0;
    end(&flipping);
    return checked;
}

/* ---- making it so ---- */

/* The whole zone into a file beside the journal, which gets its name and hash. */
static enum fs_status copy_zone(struct flipping *flipping, struct err *err)
{
    struct step_ctx *ctx = flipping->ctx;
    struct snapshot_file *file = NULL;
    struct strbuf zone, note;
    char name[96], path[PATH_MAX], hash[SNAPSHOT_HASH_BYTES];
    int64_t bytes = 0;
    (void)snprintf(name, sizeof(name), "zone.%.64s", flipping->changes.provider);
    snapshot_place(ctx, name, path);
    strbuf_init(&zone, alloc_heap());
    strbuf_init(&note, alloc_heap());
    enum fs_status status = provider_snapshot(flipping->provider, &zone, err);
    if (status == ST_OK) {
        status = snapshot_file_make(&file, path, 2 * (int64_t)zone.length, err);
    }
    status = status == ST_OK ? snapshot_file_put(file, zone.text, zone.length, err) : status;
    status = status == ST_OK ? snapshot_file_keep(file, hash, &bytes, err) : status;
    if (status == ST_OK) {
        strbuf_printf(&note, "{\"file\":\"%s\",\"bytes\":%" PRId64 ",\"sha256\":\"%s\"}", name,
                      bytes, hash);
        status = step_keep(ctx, ZONE, note.text, err);
    }
    snapshot_file_close(file);
    strbuf_destroy(&zone);
    strbuf_destroy(&note);
    return status;
}

/* What a person needs who has to bring it back by hand, once a run. Users do not wait for it: the journal has the
 * old values of all that changes. */
static void save_zone(struct flipping *flipping)
{
    struct step_ctx *ctx = flipping->ctx;
    struct err err = {0};
    if (step_own_value(ctx, ZONE) == NULL && step_own_value(ctx, NO_ZONE) == NULL &&
        copy_zone(flipping, &err) != ST_OK) {
        keep_text(ctx, NO_ZONE, err.text);
    }
}

/* The reply in the words of every other request. */
static void take_reply(const struct provider_reply *from, struct api_reply *out)
{
    out->outcome = from->outcome == PROVIDER_OK        ? OUTCOME_OK
                   : from->outcome == PROVIDER_UNKNOWN ? OUTCOME_UNKNOWN
                                                       : OUTCOME_REFUSED;
    out->is_unsent = from->is_unsent;
    (void)snprintf(out->text, sizeof(out->text), "%s%.300s%s%.128s",
                   from->outcome == PROVIDER_STALE ? "the record was changed since it was read: "
                                                   : "",
                   from->text, from->request[0] != '\0' ? "; request " : "", from->request);
}

static enum fs_status swap(void *context, struct api_reply *reply, struct err *err)
{
    struct flipping *flipping = context;
    struct provider_reply answer = {0};
    int64_t begin_ns = clock_mono_ns();
    enum fs_status status = provider_swap(flipping->provider, flipping->changes.rows,
                                          flipping->open, flipping->note, &answer, err);
    if (status != ST_OK) {
        reply->outcome = OUTCOME_REFUSED;
        reply->is_unsent = true;
        text_copy(reply->text, sizeof(reply->text), err->text);
        return ST_INVALID;
    }
    take_reply(&answer, reply);
    reply->took_ns = clock_mono_ns() - begin_ns;
    flipping->ctx->flip.needs_result =
        answer.outcome == PROVIDER_OK || answer.outcome == PROVIDER_UNKNOWN;
    flipping->retry_ns = answer.outcome == PROVIDER_REFUSED ? answer.retry_ns : 0;
    if (answer.change[0] != '\0') {
        keep_text(flipping->ctx, CHANGE, answer.change);
    }
    return ST_OK;
}

/* For who looks at the record later: "farshore 20261123T031244Z-flip-9f3a epoch=17 by anna". */
static void write_note(struct flipping *flipping)
{
    const struct step_ctx *ctx = flipping->ctx;
    const char *who = ctx->options->operator_;
    char run[JOURNAL_RUN_BYTES];
    name_run(ctx, run);
    (void)snprintf(flipping->note, sizeof(flipping->note), "farshore %s epoch=%" PRIu64 "%s%.64s",
                   run, lock_epoch(ctx->right.lock), who != NULL ? " by " : "",
                   who != NULL ? who : "");
}

/* One request through the gate; a provider's limits are waited for, as nothing was changed. */
static enum fs_status send_it(struct flipping *flipping, struct api_reply *reply, struct err *err)
{
    struct step_ctx *ctx = flipping->ctx;
    int64_t until_ns = clock_mono_ns() + LIMITS_MOST_NS;
    struct strbuf request;
    strbuf_init(&request, alloc_heap());
    write_note(flipping);
    enum fs_status status = provider_print(flipping->provider, flipping->changes.rows,
                                           flipping->open, flipping->note, &request, err);
    const struct api_passing passing = {.region = ctx->step->region,
                                        .subject = flipping->changes.provider,
                                        .body = request.text,
                                        .send = swap,
                                        .context = flipping};
    while (status == ST_OK) {
        *reply = (struct api_reply){0};
        status = api_pass(&ctx->right, &passing, reply, err);
        if (status != ST_OK || flipping->retry_ns == 0) {
            break;
        }
        status = wait_for_it(flipping, until_ns, reply->text, err);
        status = status == ST_OK ? judge_again(ctx, err) : status;
    }
    strbuf_destroy(&request);
    /* Who said no has changed nothing: a run that did nothing else may be made anew. */
    return status == ST_OK && reply->outcome == OUTCOME_REFUSED
               ? err_set(err, reply->is_unsent ? ST_TIMEOUT : ST_REFUSED, "%s", reply->text)
               : status;
}

static enum fs_status execute_flip(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    struct flipping flipping;
    enum fs_status status = begin(ctx, &flipping, err);
    if (status != ST_OK) {
        return status;
    }
    switch (read_records(&flipping)) {
    case FOUND_AFTER: /* its servers are not through with it: that is only looked at */
        reply->outcome = OUTCOME_UNKNOWN;
        reply->is_unsent = true;
        break;
    case FOUND_BEFORE:
        save_zone(&flipping);
        remember_sets(&flipping);
        status = ctx->flip.has_waited ? judge_again(ctx, err) : ST_OK;
        status = status == ST_OK ? send_it(&flipping, reply, err) : status;
        break;
    case FOUND_OTHER:
        status = err_set(err, ST_REFUSED, "%s; nothing was sent", ctx->text);
        break;
    case FOUND_NOTHING:
        status = err_set(err, ST_TIMEOUT, "%s", ctx->text);
        break;
    }
    ctx->flip =
        (struct step_flip){.led_ns = ctx->flip.led_ns, .needs_result = ctx->flip.needs_result};
    end(&flipping);
    return status;
}

const struct step_ops step_ops_flip = {
    .check = look_flipped,
    .execute = execute_flip,
    .timeout_ns = 20 * NS_PER_S,
};

/* ---- for people ---- */

enum fs_status flip_print(const struct plan_step *step, const struct run_provider *providers,
                          size_t count, struct strbuf *out, struct err *err)
{
    struct flip_changes changes = {0};
    struct provider *provider = NULL;
    enum fs_status status = flip_changes_of_step(step, &changes, err);
    status = status == ST_OK ? find_provider(providers, count, &changes, &provider, err) : status;
    if (status == ST_OK) {
        status = provider_print(provider, changes.rows, changes.count,
                                "farshore {run} epoch={epoch} by {operator}", out, err);
        flip_changes_free(&changes);
    }
    return status;
}

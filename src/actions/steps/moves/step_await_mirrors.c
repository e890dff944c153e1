/*
 * step_await_mirrors.c - AWAIT_MIRRORS: end a planned move once its mirrors follow their origins.
 *
 * Why:   a mirror that has lost its origin protects nothing, and answers direct gets with old values.
 * Facts: it notices that after 10 to 20 s. No request makes one with a single replica do so sooner.
 * Rules: only contact after the run's last move counts. The streams have moved in any case, so the
 *        step names the mirrors that do not follow in time, and never stops the run for them.
 * See:   src/core/plan/moves/plan_relocate.c; tests/integration/keep_names/moved_mirrors.py
 */
#include "step_await_mirrors.h"

#include <stdlib.h>

#include "actions/steps/step_each.h"
#include "actions/streams/move_space.h"
#include "farshore/actions/run.h"
#include "farshore/base/clock.h"
#include "farshore/core/formats/js_errors.h"
#include "farshore/core/plan/relocate.h"

#define SILENT_NS (3 * NS_PER_S) /* an idle origin's first heartbeat can take 2 s */
#define NAMES_BYTES 150          /* of the mirrors that the result names; the rest are counted */

bool step_wake_mirror(const struct step_ctx *ctx, const char *mirror,
                      const struct stream_info *info, int64_t *woken_ns)
{
    int64_t now_ns = clock_mono_ns(), wait_ns = api_stretch(ctx->api, SILENT_NS);
    int64_t silent_ns = info->mirror.has_active ? info->mirror.active_ns : -1;
    if (silent_ns >= 0 && silent_ns < wait_ns) {
        return silent_ns < SILENT_NS;
    }
    if (*woken_ns == 0) { /* a new leader reports no contact while it connects */
        *woken_ns = now_ns - silent_ns;
    }
    if (info->config.num_replicas > 1 && info->is_led && now_ns - *woken_ns >= wait_ns) {
        API_REPLY(reply);
        const struct api_request request = {.region = ctx->step->region,
                                            .subject = JS_SUBJECT(JS_STREAM_STEPDOWN, mirror)};
        (void)api_change(api_for_step(ctx->api, DO_NUDGE), &ctx->right, &request, &reply, NULL);
        *woken_ns = clock_mono_ns();
    }
    return false;
}

enum fs_status step_keep_stalled(struct step_ctx *ctx, struct err *err)
{
    struct strbuf json;
    strbuf_init(&json, alloc_heap());
    strbuf_put_json(&json, ctx->text);
    return step_keep_built(ctx, STEP_STALLED, &json, err);
}

struct awaited {
    const struct plan_step *move; /* of the mirror */
    uint64_t goal; /* its origin's last sequence when it was first seen connected; 0 before */
    int64_t woken_ns;
    bool follows, is_deleted;
};

struct sweep {
    const struct step_ctx *ctx;
    struct awaited *mirrors; /* those that do not follow yet */
    size_t count, deleted;
};

static bool check_mirror(void *context, size_t index)
{
    const struct sweep *sweep = context;
    const struct step_ctx *run = sweep->ctx;
    struct awaited *mirror = &sweep->mirrors[index];
    struct api *api = api_in_account(run->api, plan_step_key(mirror->move));
    struct step_ctx ctx = {
        .api = api_for_step(api, DO_MOVE), .right = run->right, .step = mirror->move};
    API_REPLY(reply);
    struct stream_info info;
    int64_t moved_ago_ns = clock_mono_ns() - run->space->arrived_ns;
    if (step_query_info(&ctx, mirror->move->stream, &reply, &info) == STEP_CHECK_YES &&
        info.config.is_mirror &&
        step_wake_mirror(&ctx, mirror->move->stream, &info, &mirror->woken_ns) &&
        info.mirror.active_ns < moved_ago_ns) {
        mirror->goal = mirror->goal != 0 ? mirror->goal : info.state.last_seq + info.mirror.lag;
        mirror->follows = info.mirror.lag == 0 || info.state.last_seq >= mirror->goal;
    }
    mirror->is_deleted = reply.code == JS_ERR_NO_STREAM;
    return !step_is_stopping(run);
}

static void check_mirrors(struct sweep *sweep)
{
    size_t left = 0;
    sweep->deleted = 0;
    (void)step_each(sweep->ctx->spare_threads, sweep->count, check_mirror, sweep);
    for (size_t i = 0; i < sweep->count; i++) {
        if (!sweep->mirrors[i].follows) {
            sweep->deleted += sweep->mirrors[i].is_deleted ? 1 : 0;
            sweep->mirrors[left++] = sweep->mirrors[i];
        }
    }
    sweep->count = left;
}

static enum fs_status report_stalled(struct step_ctx *ctx, const struct sweep *sweep,
                                     struct api_reply *reply, struct err *err)
{
    size_t named = 0;
    TEXT_BUF(text);
    for (; named < sweep->count && text.length < NAMES_BYTES; named++) {
        const struct plan_step *move = sweep->mirrors[named].move;
        STRBUF_PUT(&text, named > 0 ? ", " : "", move->account, "/", move->stream,
                   sweep->mirrors[named].is_deleted ? " (deleted)" : "");
    }
    if (named < sweep->count) {
        strbuf_printf(&text, " and %zu more", sweep->count - named);
    }
    step_note(ctx, "%s %s: see `farshore status`", text.text,
              sweep->count == 1 ? "DOES NOT FOLLOW its origin" : "DO NOT FOLLOW their origins");
    (void)step_done(reply, "%s", ctx->text);
    return step_keep_stalled(ctx, err);
}

static enum fs_status await_mirrors(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    struct sweep sweep = {.ctx = ctx,
                          .mirrors = calloc(ctx->options->step_count, sizeof(*sweep.mirrors))};
    if (sweep.mirrors == NULL) {
        return err_no_memory(err);
    }
    for (const struct plan_step *step = ctx->options->steps; step < ctx->step; step++) {
        if (plan_step_value(step, RELOCATE_APART_FROM) != NULL) {
            sweep.mirrors[sweep.count++].move = step;
        }
    }
    size_t all = sweep.count, shown = 0;
    struct wait wait = step_wait(ctx, WAIT_MIRRORS_FOLLOW);
    while (sweep.count > 0 && wait_next(&wait)) {
        check_mirrors(&sweep);
        /* No wait brings back a deleted mirror, but one reply does not prove that it is. */
        wait.time.limit_ns =
            sweep.deleted == sweep.count ? SILENT_NS : WAIT_MIRRORS_FOLLOW.limit_ns;
        if (sweep.count > 0 && sweep.count != shown && wait_elapsed_ns(&wait) >= NS_PER_S) {
            shown = sweep.count;
            step_show_status(
                ctx, "%zu of %zu mirrors follow their origins; waiting up to 60 s for %s%s",
                all - shown, all, sweep.mirrors[0].move->stream, shown > 1 ? " and others" : "");
        }
    }
    enum fs_status status = sweep.count == 0 ? step_done(reply, "every mirror follows its origin")
                                             : report_stalled(ctx, &sweep, reply, err);
    free(sweep.mirrors);
    return status;
}

const struct step_ops step_ops_await_mirrors = {.execute = await_mirrors};

/*
 * guard_permissions.c - may the operator's logins send every request of the plan?
 *
 * See: include/farshore/core/formats/step_subjects.h; tests/unit/core/guards/logins/test_guard_permissions.c
 */
#include <string.h>

#include "core/guards/guard_impl.h"
#include "core/util/store.h"
#include "farshore/base/hash.h"
#include "farshore/core/plan/plan_permissions.h"

struct findings {
    struct guard_ctx *ctx;
    bool wants_required; /* first pass: STOPs, which hide a WARN about the same subject */
    uint64_t *hashes;    /* hash of account and subject for each finding, to skip duplicates */
    uint32_t count, capacity;
    const struct login_permissions *unreported;
};

/* True the first time that an account and subject occur. Steps may share a subject. */
static bool is_new(struct findings *findings, const struct step_need *need)
{
    const char *key = need->login->account_key;
    uint64_t hash = hash_text(hash_text(HASH_SEED, key != NULL ? key : ""), need->subject);
    for (uint32_t i = findings->count; i > 0; i--) {
        if (findings->hashes[i - 1] == hash) {
            return false;
        }
    }
    uint64_t *row = table_add(findings->ctx->report->alloc, (void **)&findings->hashes,
                              &findings->count, &findings->capacity, sizeof(*row));
    if (row != NULL) {
        *row = hash;
    }
    return true;
}

/* A subject without the stream's name is denied for all of its account. */
static struct guard_scope scope_of(const struct plan *plan, const struct step_need *need)
{
    const struct plan_stream *stream =
        need->step != NULL ? plan_find_stream_of(plan, need->step) : NULL;
    if (stream == NULL || !text_equal(need->login->account_key, stream->account_key)) {
        return (struct guard_scope){0};
    }
    bool is_named = strstr(need->subject, stream->origin) != NULL ||
                    (stream->mirror != NULL && strstr(need->subject, stream->mirror) != NULL);
    return (struct guard_scope){.account = stream->account,
                                .stream = is_named ? stream->origin : NULL};
}

static void take_need(void *context, const struct step_need *need)
{
    struct findings *findings = context;
    if (need->login->publish == NULL) {
        findings->unreported = need->login;
    } else if (need->is_required == findings->wants_required && is_new(findings, need)) {
        TEXT_BUF_IN(text, findings->ctx->report->alloc);
        plan_describe_denied(need, &text);
        FIND_REASON(findings->ctx, "denied", need->step != NULL ? need->step->account : NULL,
                    need->subject, need->is_required ? GUARD_STOP : GUARD_WARN, 0, text.text);
        guard_set_scope(findings->ctx, scope_of(findings->ctx->plan, need));
    }
}

static void search_republished(const struct plan *plan, const struct need_search *search)
{
    for (const struct plan_step *step = plan->steps; step < plan->steps + plan->step_count;
         step++) {
        for (uint32_t i = 0; step_subjects_of(step->kind)->republishes && i < plan->stream_count;
             i++) {
            const struct plan_stream *stream = &plan->streams[i];
            if (text_equal(step->expect, stream->mirror) &&
                text_equal(step->account, stream->account)) {
                plan_search_republished(search, step, stream->subjects);
            }
        }
    }
}

static void check_permissions(struct guard_ctx *ctx)
{
    const struct plan_logins *logins = &ctx->facts->logins;
    struct findings findings = {.ctx = ctx, .wants_required = true};
    const struct need_search search = {.logins = logins->permissions,
                                       .login_count = logins->permission_count,
                                       .lock_region = ctx->facts->lock.region,
                                       .has_lock_streams = ctx->facts->lock.is_regional,
                                       .found = take_need,
                                       .context = &findings};
    if (search.login_count == 0) {
        NOT_CHECKED(ctx, "no connection with operator credentials");
        return;
    }
    plan_search_needs(&search, ctx->plan->steps, ctx->plan->step_count);
    findings.wants_required = false;
    plan_search_needs(&search, ctx->plan->steps, ctx->plan->step_count);
    search_republished(ctx->plan, &search);
    alloc_release(ctx->report->alloc, findings.hashes,
                  findings.capacity * sizeof(*findings.hashes));
    if (findings.unreported != NULL) {
        NOT_CHECKED(ctx, "the permissions of operator.",
                    findings.unreported->account_key != NULL ? "app" : "sys", " in ",
                    findings.unreported->region,
                    " are unknown: $SYS.REQ.USER.INFO is denied, or the server is older than 2.10");
    } else if (findings.count == 0) {
        FIND(ctx, GUARD_GO, 0, "every request of the plan is permitted");
    }
}

const struct guard guard_permissions = {
    .id = "G38",
    .risk = "permission",
    .title = "Permissions",
    .judge = check_permissions,
    .day = {.check = "logins",
            .remedy = "allow the user to publish to that subject; `farshore setup users` prints "
                      "all that are needed"},
    .waiver = WAIVE_WARN,
    .accepts = "that a step may lack a permission",
    .remedy = "Allow the user to publish to that subject; `farshore setup users` prints all that "
              "are needed. If a step only may need it, --waive G38 accepts the risk.",
    .console_remedy = "Allow the user to publish to that subject; `farshore setup users` prints "
                      "all that are needed.",
    .go = "The operator's users may publish to every subject that the plan's steps use.",
    .warn = "A user may not publish to a subject that a step needs only in some situations.",
    .stop = "A user may not publish to a subject that a step always needs.",
    .not_checked = "There is no connection with operator credentials, or a server did not report a "
                   "user's permissions. A run then tries the requests that follow a stream's "
                   "deletion before it starts.",
};

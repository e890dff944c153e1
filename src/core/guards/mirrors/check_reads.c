/*
 * check_reads.c - do mirrors leave the direct gets to their origins, and have the import for that?
 *
 * Rules: a mirror without farshore's mark may be meant for reads, so it gets a note and no warning.
 * See:   core/formats/quiet_mirror.h; tests/unit/core/guards/mirrors/test_check_reads.c
 */
#include "core/guards/readiness_impl.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/auto_mark.h"
#include "farshore/core/formats/quiet_mirror.h"
#include "farshore/core/guards/readiness_settings.h"

#define ADD_IMPORT "give the account the import with `farshore setup logins` (or `setup users`)"
#define REPLACE "run `farshore setup --mirrors`, or list the stream under copies.read_from_mirrors"

/* What the servers that have loaded an account report of its import. */
struct import {
    bool is_known;
    const char *lacking; /* a server without it; NULL none */
};

static struct import find_import(const struct ready_ctx *ctx, const char *account)
{
    const struct ready_settings *settings = &ctx->facts->settings;
    struct import import = {0};
    for (uint32_t i = 0; i < settings->value_count; i++) {
        const struct ready_values *row = &settings->values[i];
        if (row->source == SETTINGS_OF_ACCOUNTZ && text_equal(row->account, account)) {
            import.is_known = true;
            if (!row->has_quiet_import && import.lacking == NULL) {
                import.lacking = row->server != NULL ? row->server : row->region;
            }
        }
    }
    return import;
}

static bool is_listed(const struct ready_ctx *ctx, const struct stream_priority *list,
                      const struct ready_stream *stream)
{
    return priority_lists(ctx->model, list, ready_account_name(ctx, stream->account), stream->name);
}

static bool is_quiet(const struct ready_ctx *ctx, const struct ready_stream *mirror)
{
    return stream_config_of(ready_stream_config(ctx->facts, mirror)).mirror.is_quiet;
}

/* A plain mirror takes over its origin's allow_direct at its next update or restart. */
static bool should_be_quiet(const struct ready_ctx *ctx, const struct ready_stream *mirror)
{
    const struct ready_stream *origin = ready_origin_of(ctx, mirror);
    if (origin == NULL || mirror->external != NULL || mirror->is_filtered ||
        ready_is_before(ctx, 2, QUIET_SINCE_MINOR)) {
        return false;
    }
    const struct stream_config config = stream_config_of(ready_stream_config(ctx->facts, origin));
    return quiet_mirror_suits(&config) && !is_listed(ctx, &ctx->facts->read_from_mirrors, origin) &&
           !is_listed(ctx, &ctx->facts->archives, mirror);
}

static void judge_quiet(struct ready_ctx *ctx, const char *name, struct import import)
{
    if (!import.is_known) {
        ITEM(ctx, READY_UNKNOWN, name, "no server reported the imports of its account");
    } else if (import.lacking != NULL) {
        ctx->cause = (struct ready_cause){
            .consequence = "At their next leader change, {mirrors} will stop copying.",
            .fix = ADD_IMPORT,
            .is_first = true};
        ready_add_remedy_once(ctx, ADD_IMPORT);
        ITEM(ctx, READY_WARN, name,
             "copies through the import " SHARE_MIRROR_API ", which its account lacks on ",
             import.lacking);
    } else {
        ITEM(ctx, READY_GO, name, "answers no gets of its origin, and its account has the import");
    }
}

static void judge_plain(struct ready_ctx *ctx, const struct ready_stream *mirror, const char *name,
                        struct import import)
{
    const char *fix = import.lacking != NULL ? ADD_IMPORT "; then " REPLACE : REPLACE;
    uint32_t before = ctx->check->item_count;
    if (auto_mark_is_set(ready_stream_config(ctx->facts, mirror))) {
        ctx->cause = (struct ready_cause){.fix = fix};
        ready_add_remedy_once(ctx, fix);
        ITEM(ctx, READY_WARN, name, "answers the direct gets of ", mirror->origin,
             import.lacking != NULL ? ", and its account lacks the import " SHARE_MIRROR_API : "");
        return;
    }
    ITEM(ctx, READY_GO, name, "answers the direct gets of ", mirror->origin,
         ", also with old or purged values; to end that, ", fix);
    if (ctx->check->item_count > before) {
        ctx->check->items[before].is_note = true;
    }
}

static void judge_reads(struct ready_ctx *ctx, const struct ready_stream *mirror)
{
    char name[READY_NAME_BYTES];
    bool needs_import = is_quiet(ctx, mirror);
    if (!needs_import && !should_be_quiet(ctx, mirror)) {
        return;
    }
    ready_name_item(ctx, name, mirror->account, mirror->name);
    if (needs_import) {
        judge_quiet(ctx, name, find_import(ctx, mirror->account));
    } else {
        judge_plain(ctx, mirror, name, find_import(ctx, mirror->account));
    }
}

static void check_reads(struct ready_ctx *ctx)
{
    if (ready_each_mirror(ctx, judge_reads)) {
        ready_report_counts(ctx, "mirrors of streams with direct gets are as intended");
    }
}

static bool has_direct_gets(const struct ready_ctx *ctx)
{
    for (uint32_t i = 0;
         ctx->facts->settings.system_account != NULL && i < ctx->facts->stream_count; i++) {
        const struct ready_stream *stream = &ctx->facts->streams[i];
        if (stream->origin != NULL && text_equal(stream->region, ctx->standby) &&
            (is_quiet(ctx, stream) || should_be_quiet(ctx, stream))) {
            return true;
        }
    }
    return false;
}

const struct ready_check_def ready_check_reads = {
    .id = "reads",
    .title = "mirrors answer no gets of their origins",
    .consequence =
        "Clients may read old or purged values from {mirrors}, also while {primary} is up.",
    .unknown = COULD_NOT_CHECK("whether the accounts have the import that their mirrors need"),
    .applies = has_direct_gets,
    .run = check_reads,
};

/*
 * guard_pull_loops.c - G77: which pull loops does an evacuation end?
 *
 * Why:   waiting requests can be dropped silently only by a change of the consumer's leader
 *        (actions/steps/consumers/pull_drop.c). No server reports a request's library, so the notes name
 *        the consumers and the libraries.
 * Source nats.c, js_checkFetchedMsg(), by which any status but a heartbeat ends an asynchronous fetch
 * See:   tests/unit/core/plan/promotion/test_plan_evacuate.c
 */
#include "core/guards/guard_impl.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/formats/stream_limits.h"

constexpr size_t NAMED_MOST = 8;

/* Append the names of the stream's first pull consumers. Returns how many it has. */
static size_t put_pulled(const struct plan_stream *stream, struct strbuf *out)
{
    char name[STREAM_NAME_BYTES];
    size_t count = 0;
    for (struct json_list rows = json_list(json_span_text(stream->record), "consumers");
         json_list_object(&rows);) {
        if (!json_has(rows.item, "config.deliver_subject") &&
            json_get_text(rows.item, "name", name, sizeof(name)) && ++count <= NAMED_MOST) {
            STRBUF_PUT(out, count > 1 ? ", " : "", name);
        }
    }
    strbuf_put(out, count > NAMED_MOST ? " and others" : "");
    return count;
}

/* True if the stream has pull consumers. */
static bool note_stream(struct guard_ctx *ctx, const struct plan_stream *stream)
{
    TEXT_BUF_IN(names, ctx->report->alloc);
    if (!stream->naming.is_drained || !plan_has_steps(stream, STEPS_ERASE) ||
        put_pulled(stream, &names) == 0) {
        return false;
    }
    if (json_u64(json_span_text(stream->record), "config.num_replicas") < 2) {
        FIND_REASON(ctx, "one-replica", stream->account, stream->name, GUARD_GO, 0, stream->name,
                    " has one replica, so the run ends the pull loops of async-nats, nats.net and "
                    "nats.c on its consumers: ",
                    names.text);
        guard_set_note(ctx);
    }
    ctx->report->has_failed = ctx->report->has_failed || names.has_failed;
    return true;
}

/* A put reaches the promoted stream, but purges the old chunks in the origin, which still serves the gets. */
static void note_objects(struct guard_ctx *ctx, const struct plan_stream *stream)
{
    if (stream->naming.is_drained && plan_has_steps(stream, STEPS_ERASE) &&
        stream_is_bucket(stream->origin) && !stream_is_kv(stream->origin)) {
        FIND_REASON(
            ctx, "object-get", stream->account, stream->name, GUARD_GO, 0,
            "a get of nats.py or nats.js that has no timeout waits for ever if its object in ",
            stream->name, " was replaced during the run");
        guard_set_note(ctx);
    }
}

static void check_pull_loops(struct guard_ctx *ctx)
{
    bool is_any = false;
    for (uint32_t i = 0; i < ctx->plan->stream_count; i++) {
        note_objects(ctx, &ctx->plan->streams[i]);
        is_any = note_stream(ctx, &ctx->plan->streams[i]) || is_any;
    }
    if (is_any) {
        FIND_REASON(ctx, "nats-c", NULL, NULL, GUARD_GO, 0,
                    "js_PullSubscribeAsync of nats.c ends at any change of its consumer's leader, "
                    "and so at this run. The loops of async-nats and nats.net can end if they pull "
                    "through another account's import");
        guard_set_note(ctx);
    }
}

const struct guard guard_pull_loops = {
    .id = "G77",
    .title = "Pull loops that end",
    .judge = check_pull_loops,
    .day = {.outlook = OUTLOOK_MOMENTARY},
    .verbs = VERB_EVACUATES,
    .remedy = "Restart those clients after the run, unless they consume again by themselves.",
    .go = "No origin that has a quorum has a pull consumer or is an object store. Nothing is "
          "reported then.",
    .note = "The run ends [the loops of the named "
            "libraries](../guide/applications.md#client-libraries): "
            "those of nats.c on any stream, and those of async-nats and nats.net on a stream with "
            "one replica or through an import. Or a get from the named object store may never end.",
};

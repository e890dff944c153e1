/*
 * guard_empty.c - G54: the streams that are created empty. G55: whether MQTT works afterwards.
 *
 * See:   core/plan/promotion/plan_empty.c; tests/unit/core/plan/promotion/test_plan_empty.c
 */
#include <string.h>

#include "core/guards/guard_impl.h"
#include "core/plan/plan_impl.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/mqtt.h"
#include "farshore/core/plan/plan_source_values.h"
#include "farshore/core/util/stream_ref.h"

static const char *recovery_of(const struct plan_stream *stream)
{
    const struct plan_naming *naming = &stream->naming;
    if (naming->has_name && !plan_has_steps(stream, STEPS_MIRROR)) {
        return " until `reconcile` copies them from the old origin";
    }
    if (naming->tail == PLAN_TAIL_GATE) {
        return "; the gates set them aside for `reconcile --import`";
    }
    return naming->tail == PLAN_TAIL_SMALL ? "; only those in its tail mirror can be recovered"
                                           : ", and cannot be recovered";
}

static void find_emptied(struct guard_ctx *ctx, const struct plan_stream *stream)
{
    static const char *const choices[] = {
        [EMPTY_BY_OPTION] = " (--create-empty)",
        [EMPTY_BY_ACCEPT] = "",
        [EMPTY_FOR_MQTT] = " (accepted so that MQTT clients can connect)",
        [EMPTY_BY_RECORD] = " (confirmed in an earlier run)",
        [EMPTY_FOR_LIMIT] = " (its limit is too small for a mirror)"};
    const struct plan_naming *naming = &stream->naming;
    struct ready_number number;
    int64_t lost = -1;
    (void)json_get_i64(json_span_text(stream->record), "lost_at_most", &lost);
    /* Only gates make it safe to empty a queue that the team has not named. */
    bool is_unsaved = naming->emptied == EMPTY_FOR_LIMIT && naming->tail != PLAN_TAIL_GATE;
    bool needs_limit = naming->emptied == EMPTY_BY_ACCEPT || is_unsaved;
    FIND_BY_STREAM(ctx, "emptied", stream, needs_limit ? GUARD_WARN : GUARD_GO, stream->origin,
                   " is created EMPTY in ", ctx->plan->to, ": ",
                   lost >= 0 ? "up to " : "an unknown number of",
                   lost >= 0 ? ready_print(&number, lost) : "",
                   lost == 1 ? " message is lost" : " messages are lost", recovery_of(stream),
                   plan_recorded_origin(stream).has_sources
                       ? "; it does not get back those that came from its sources"
                       : "",
                   choices[naming->emptied]);
    if (needs_limit) {
        guard_set_risk(ctx, RISK_EMPTY, lost);
        guard_day(ctx)->outlook = lost < 0 ? OUTLOOK_UNOBSERVED : OUTLOOK_HOLDS;
    }
    if (is_unsaved) {
        guard_day(ctx)->remedy =
            "install the gates, raise the queue's limit and run `farshore setup --mirrors`, or "
            "list the queue in failover.accept with the risk `empty`";
    }
}

static bool has_position(const struct plan_stream *stream, const char *source)
{
    for (struct json_list rows = json_list(json_span_text(stream->record), PLAN_POSITIONS);
         json_list_object(&rows);) {
        if (json_is_text(rows.item, "name", source)) {
            return true;
        }
    }
    return false;
}

/* A source that names its own consumer resumes at that consumer's position. */
static void find_repeated_source(struct guard_ctx *ctx, const struct plan_stream *stream)
{
    char name[STREAM_NAME_BYTES], clean[STREAM_NAME_BYTES];
    for (struct json_list sources = json_list(plan_recorded_origin(stream).sources, "");
         json_list_object(&sources) && json_get_text(sources.item, "name", name, sizeof(name));) {
        bool is_external = json_has(sources.item, "external");
        if (json_has(sources.item, "consumer") || (!is_external && has_position(stream, name))) {
            continue;
        }
        (void)text_clean(clean, sizeof(clean), name, strlen(name));
        FIND_BY_STREAM(ctx, "source-repeats", stream, GUARD_WARN, stream->origin,
                       " copies its source ", clean,
                       " again from the start, because its position there is unknown");
        SET_SHELL_REMEDY(
            ctx,
            "Accept the repeats with --waive G54:STREAM, or leave the stream out with --except.");
        guard_set_risk(ctx, RISK_REDELIVERY, -1);
        guard_day(ctx)->outlook = is_external ? OUTLOOK_HOLDS : OUTLOOK_UNOBSERVED;
        guard_day(ctx)->remedy = "run `farshore observe`, which saves the position of a source in "
                                 "the stream's own account once it has caught up";
        return;
    }
}

static void check_emptied(struct guard_ctx *ctx)
{
    for (uint32_t i = 0; i < ctx->plan->stream_count; i++) {
        const struct plan_stream *stream = &ctx->plan->streams[i];
        if (stream->naming.emptied != EMPTY_NOT_CHOSEN && stream->lack == NULL &&
            !plan_is_past_origin(stream)) {
            find_emptied(ctx, stream);
            find_repeated_source(ctx, stream);
        }
    }
}

const struct guard guard_emptied = {
    .id = "G54",
    .risk = "empty",
    .title = "Streams created empty",
    .consequence = READY_OVER_LIMIT,
    .judge = check_emptied,
    .day = {.check = "coverage",
            .remedy = "let its consumers catch up, or raise the limit in failover.accept"},
    .verbs = VERB_LOSES_MESSAGES,
    .waiver = WAIVE_STOP,
    .accepts = "that a stream starts EMPTY, without its messages",
    .remedy = "Accept the loss for each stream with --waive G54:STREAM, or raise its limit in "
              "failover.accept. To keep the stream for its region's return, name only the other "
              "streams with --streams.",
    .console_remedy = "To keep the stream for its region's return, choose only other streams: "
                      ":{verb} NAME,NAME.",
    .go = "A stream is created empty by --create-empty, or within its limit in `failover.accept`. "
          "The finding counts the messages, and says whether they can be recovered.",
    .warn = "The stream has more messages than that limit, or their number is unknown. Or its "
            "position in one of its sources is unknown, so it copies that source again.",
};

static void check_mqtt(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    for (uint32_t i = 0; i < plan->fate_count; i++) {
        const struct stream_fate *fate = &plan->fates[i];
        /* G4 reports a stream above that level, and G7 one that cannot be planned. */
        const struct plan_stream *stream = mqtt_is_stream(fate->stream)
                                               ? plan_find_stream(plan, fate->account, fate->stream)
                                               : NULL;
        bool is_down = stream == NULL || (!stream->naming.has_name && stream->lack == NULL);
        if (!mqtt_is_stream(fate->stream) || !is_down) {
            continue;
        }
        /* Such an entry accepts the loss of messages, and silences G4. */
        bool has_entry =
            fate->level == FATE_LOSS &&
            accept_find(ctx->model, &plan->accept, RISK_LOSS, fate->account, fate->stream) != NULL;
        if (fate->level == FATE_NOTE || has_entry) {
            FIND_REASON(ctx, "mqtt-down", fate->account, fate->stream, GUARD_WARN, 0,
                        "no MQTT client of account ", fate->account, " can connect in ", plan->to,
                        ": ", fate->stream, " does not get its name there");
            if (has_entry) {
                guard_day(ctx)->remedy = "remove the entries for MQTT's streams from "
                                         "failover.accept, and run `farshore check` again";
            }
        }
    }
}

const struct guard guard_mqtt = {
    .id = "G55",
    .risk = "mqtt",
    .title = "MQTT",
    .consequence = READY_MQTT_DOWN,
    .judge = check_mqtt,
    .day = {.remedy = "set failover.keep_names, so that MQTT's streams keep their names"},
    .verbs = VERB_LOSES_MESSAGES,
    .waiver = WAIVE_WARN,
    .accepts = "that MQTT clients will be refused",
    .remedy = "Fail over with --keep-names, or accept it with --waive G55.",
    .console_remedy = "Press ^N to keep the streams' names.",
    .go = "Every `$MQTT_` stream keeps its name, or is created empty. Nothing is printed.",
    .warn = "One does not, so the servers refuse every MQTT client of its account.",
};

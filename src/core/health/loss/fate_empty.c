/*
 * fate_empty.c - which streams a failover creates empty, and who chose that.
 *
 * See: docs/variants/special-streams.md "Streams without a mirror"; tests/unit/core/plan/promotion/test_plan_empty.c
 */
#include <string.h>

#include "core/health/judge.h"
#include "core/util/versions.h"
#include "farshore/core/formats/counters.h"
#include "farshore/core/formats/mqtt.h"
#include "farshore/core/formats/queue_mirror.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/util/stream_ref.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_account.h"
#include "farshore/core/views/view_topology.h"
#include "fate_impl.h"
#include "loss.h"

static bool is_named(const struct model *model, const struct fate_options *options,
                     const struct stream_fate *fate)
{
    for (size_t i = 0; i < options->empty_count; i++) {
        if (stream_ref_matches(options->empties[i], fate->account,
                               view_account_key(model, fate->account), fate->stream)) {
            return true;
        }
    }
    return false;
}

static enum empty_choice find_choice(const struct model *model, const struct fate_options *options,
                                     struct stream_fate *fate)
{
    int64_t limit = 0;
    if (is_named(model, options, fate)) {
        return EMPTY_BY_OPTION;
    }
    if (judge_is_empty_accepted(model, fate->account, fate->stream, &fate->empty_limit)) {
        return EMPTY_BY_ACCEPT;
    }
    /* The handshakes are about the messages in flight, so one choice covers all three streams. */
    bool is_handshake = mqtt_is_handshake(fate->stream);
    bool is_given_up =
        (mqtt_is_stream(fate->stream) && fate->is_loss_accepted) ||
        (is_handshake &&
         (judge_is_loss_accepted(model, fate->account, MQTT_MESSAGES) ||
          judge_is_empty_accepted(model, fate->account, MQTT_MESSAGES, &limit) ||
          is_named(model, options,
                   &(struct stream_fate){.account = fate->account, .stream = MQTT_MESSAGES})));
    return is_given_up ? EMPTY_FOR_MQTT : EMPTY_NOT_CHOSEN;
}

/* From 2.15 on, a queue of any size can have a copy. */
static bool is_small_queue(const struct model *model, const struct stream_row *row,
                           const char *config, const struct stream_fate *fate)
{
    if (row == NULL || !row->traits.is_work_queue || fate->action != FATE_LOSE ||
        fate->other_mirror != NULL || fate->is_loss_accepted || model_is_across_domains(model) ||
        versions_all_from(model, ROW_NONE, 2, 15, 0) == TRI_YES) {
        return false;
    }
    const struct stream_config queue = stream_config_of_text(config);
    bool is_used = row->created_ns > 0 && row->last_ts_ns > 0;
    return queue_is_too_small(&queue, is_used ? row->last_seq : 0,
                              wide_minus(row->last_ts_ns, row->created_ns),
                              wide_scale(row->bytes, 1, row->msgs));
}

/* A promoted mirror in memory cannot count, and a mirror keeps the handshakes that its origin has deleted. */
static bool lacks_usable_mirror(const struct stream_fate *fate, const char *config)
{
    return fate->action == FATE_LOSE || fate_has(fate, FATE_ONLY_SOURCED) ||
           fate_has(fate, FATE_NO_QUORUM) ||
           (fate->action == FATE_PROMOTE &&
            (mqtt_is_handshake(fate->stream) || counters_are_in_memory(json_span_text(config))));
}

const char *fate_obstacle_of_emptying(const struct model *model, const struct stream_fate *fate,
                                      const char *config)
{
    struct stream_traits traits = {0};
    if (!lacks_usable_mirror(fate, config)) {
        return fate->action == FATE_UNKNOWN ? "it is not known yet whether it has a mirror"
                                            : "its messages have a copy in the standby";
    }
    stream_traits_read(config, &traits);
    bool has_sources = fate->sources != NULL || stream_config_of_text(config).has_sources;
    return traits.is_sealed ? "it is sealed, so it would stay empty"
           : has_sources && model_is_across_domains(model)
               ? "across JetStream domains it would copy its sources again"
               : NULL;
}

void fate_set_empty(struct stream_fate *fate, enum empty_choice choice)
{
    bool is_over = choice == EMPTY_BY_ACCEPT &&
                   (fate->loss.is_known ? fate->loss.high : fate->msgs) > fate->empty_limit;
    enum fate_reason reason = is_over ? FATE_EMPTIED_OVER : FATE_EMPTIED;
    fate->action = FATE_EMPTY;
    fate->emptied = choice;
    fate->reasons = 1u << reason;
    fate->level = fate_level_of(fate, reason);
    fate->mirror = fate->runner_up = NULL;
    fate->is_recent = false;
}

void fate_apply_emptying(const struct model *model, const struct stream_row *row,
                         const char *config, const struct fate_options *options,
                         struct stream_fate *fate)
{
    enum empty_choice choice =
        options->creates_empty ? find_choice(model, options, fate) : EMPTY_NOT_CHOSEN;
    if (choice == EMPTY_NOT_CHOSEN && options->creates_empty &&
        is_small_queue(model, row, config, fate)) {
        choice = EMPTY_FOR_LIMIT;
    }
    /* The mirror may still get its quorum back, so no standing choice covers that. */
    if (choice == EMPTY_NOT_CHOSEN ||
        (fate_has(fate, FATE_NO_QUORUM) && choice != EMPTY_BY_OPTION) ||
        fate_obstacle_of_emptying(model, fate, config) != NULL) {
        return;
    }
    if (row != NULL) {
        loss_of_whole(model, row, &fate->loss);
    }
    fate_set_empty(fate, choice);
}

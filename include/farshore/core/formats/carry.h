/*
 * carry.h - what a failover carries into a new stream beside its messages: their ids, and a last sequence
 * that has a message.
 *
 * Source  docs/reference/consumers.md "Message ids" and "The newest message"
 */
#ifndef FARSHORE_CORE_CARRY_H
#define FARSHORE_CORE_CARRY_H

#include "farshore/core/util/json_decode.h"

#define CARRY_IDS_MOST 2000
#define CARRY_IDS_BYTES (512 << 10) /* about what their markers take */
#define CARRY_SEQUENCES_MOST                                                                       \
    (2 * CARRY_IDS_MOST + 1) /* that a failover's markers use after its gap */

/* Values of a step. */
#define CARRY_REPLICATED "replicated_seq" /* the mirror's last sequence at the failover */
#define CARRY_GAP_END "gap_end"           /* FILL: carry the ids, after this sequence */
#define CARRY_DRAINED "drained_origin" /* PROMOTE: note where the drain of this origin has ended */

/*
 * Metadata key of a copy that has stopped mirroring and has no subjects yet, and of the mirror that an evacuation
 * has drained and promoted: its last mirrored sequence.
 */
#define CARRY_MIRRORED_KEY "farshore.mirrored_seq"

/* Header of a message that was moved to its stream's end: its old and its new sequence, as in "5 108". */
#define CARRY_MOVED "Farshore-Moved"

/* True if CONSUMER.RESET can move a consumer with this config to a sequence. */
static inline bool carry_can_reset(struct json_span config)
{
    return !json_is_text(config, "deliver_policy", "new") &&
           !json_is_text(config, "deliver_policy", "last") &&
           !json_is_text(config, "deliver_policy", "last_per_subject");
}

#endif

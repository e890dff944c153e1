/*
 * consumer_text.c - what each issue of a consumer means, and what to do about it.
 *
 * See: consumer_text.h
 */
#include "consumer_text.h"

#include "farshore/base/duration.h"

#define NAMES_MOST 10 /* the most names to list; left-out durables are all listed */
#define REFUSED "; a CreateConsumer or CreateOrUpdateConsumer with the old value fails"

/* In a text, @ is replaced by the mirror's name and # by consumer_limit(). */
static const struct {
    const char *id, *text, *remedy;
} issues[CONSUMER_ISSUES] = {
    [CONSUMER_BAD_NAME] = {"bad-name",
                           "left out, because farshore does not send a name with control or "
                           "invisible characters",
                           "replace the consumer by one with a plain name"},
    [CONSUMER_NO_CONFIG] = {"no-config",
                            "left out, because the config is too long to be stored or was not "
                            "reported",
                            "keep a consumer's config below 48 KiB"},
    [CONSUMER_NEEDS_ACKS] = {"needs-acks",
                             "left out, because @ is a work queue, which requires ack_policy "
                             "explicit",
                             "create the mirror again with retention limits"},
    [CONSUMER_OVERLAPS] = {"overlaps",
                           "left out, because @ is a work queue, which allows only one consumer "
                           "for each subject",
                           "create the mirror again with retention limits"},
    [CONSUMER_OVER_LIMIT] = {"over-limit", "left out, because @ has max_consumers #",
                             "raise max_consumers of the mirror"},
    [CONSUMER_BLOCKS_QUEUE] =
        {"ephemeral-on-queue",
         "left out, because an ephemeral consumer of a work queue would block "
         "a restarted client; a running client gets nothing until it restarts",
         "give the consumer a durable name"},
    [CONSUMER_TAKES_SLOT] =
        {"ephemeral-over-limit",
         "left out, because with max_consumers # an ephemeral consumer would block "
         "a restarted client; a running client gets nothing until it restarts",
         "give the consumer a durable name, or raise max_consumers"},
    [CONSUMER_OVER_DEFAULT] = {"over-default",
                               "may be refused, because the servers allow # consumers on a stream "
                               "that sets no max_consumers",
                               "set max_consumers of the mirror"},
    [CONSUMER_STARTS_OVER] = {"starts-over",
                              "every message in @ is delivered again, because a work queue allows "
                              "only deliver_policy all",
                              "create the mirror again with retention limits"},
    [CONSUMER_EXPIRES] = {"expires",
                          "deleted after # without a client, because of the consumer_limits of @",
                          "remove inactive_threshold from the mirror's consumer_limits"},
    [CONSUMER_SHORT_GRACE] =
        {"ephemeral-expires",
         "deleted unless the client reconnects within #, because of the stream's "
         "consumer_limits; a later client gets nothing until it restarts",
         "raise inactive_threshold in the stream's consumer_limits"},
    [CONSUMER_FILTERED] = {"filtered",
                           "unprocessed messages may be missed, because the filter of @ does not "
                           "cover the consumer's subjects",
                           "create the mirror again without a filter"},
    [CONSUMER_RENAMED] = {"renamed",
                          "unprocessed messages may arrive under other subjects or miss the "
                          "consumer's filter, because @ transforms subjects",
                          "create the mirror again without a subject transform"},
    [CONSUMER_MISSES_OLD] = {"misses-old",
                             "unprocessed messages are missed, because they are older than the "
                             "first message of @",
                             "give the mirror its origin's limits, and no start point"},
    [CONSUMER_MISSES_SOME] = {"misses-some",
                              "unprocessed messages may be missed, because @ has a smaller "
                              "max_msgs_per_subject",
                              "give the mirror its origin's limits, and no start point"},
    [CONSUMER_OTHER_HISTORY] = {"other-history",
                                "the ack floor refers to other messages than those in @, because "
                                "the origin was recreated or lost messages",
                                "create the mirror again"},
    [CONSUMER_STALE_FLOOR] = {"stale-floor",
                              "messages may be delivered again, because only a follower reported "
                              "the ack floor",
                              "find out why the consumer has no leader"},
    [CONSUMER_REPLAYS_HISTORY] = {"replays-history",
                                  "messages from before the consumer's start are delivered, "
                                  "because its first message is not acknowledged yet",
                                  "acknowledge that message, or set failover.keep_names"},
    [CONSUMER_REPLICAS] = {"replicas", "num_replicas is reset, to follow the stream's" REFUSED,
                           "declare consumers without num_replicas"},
    [CONSUMER_MAX_ACK_PENDING] = {"max-ack-pending",
                                  "max_ack_pending is lowered to the limit #" REFUSED,
                                  "raise the limit for max_ack_pending in the standby"},
    [CONSUMER_MAX_BATCH] = {"max-batch", "max_batch is lowered to the servers' limit #" REFUSED,
                            "raise max_request_batch of the standby's servers"},
    [CONSUMER_FLOOR_AHEAD] = {"floor-ahead",
                              "the ack floor is beyond the end of @, so delivery continues with "
                              "the first new message",
                              NULL},
    [CONSUMER_REPLACED_VALUES] = {"replaced-values",
                                  "every message after the ack floor is delivered, including "
                                  "replaced values that last_per_subject would pass over",
                                  NULL},
    [CONSUMER_POLICY] =
        {"policy",
         "deliver_policy becomes by_start_sequence, so servers refuse an "
         "application's own CreateOrUpdateConsumer (10012) and CreateConsumer (10148)",
         "store the consumer and its stream on disk and leave a slot of "
         "max_consumers free, or let the application bind to the consumer"},
};

const char *consumer_issue_id(enum consumer_issue issue)
{
    return issues[issue].id;
}

const char *consumer_issue_remedy(enum consumer_issue issue)
{
    return issues[issue].remedy;
}

static void put_consequence(const struct consumer_set *set, enum consumer_issue issue,
                            struct strbuf *out)
{
    char limit[DURATION_TEXT_BYTES];
    if (issue == CONSUMER_EXPIRES || issue == CONSUMER_SHORT_GRACE) {
        (void)duration_print_age(limit, consumer_limit(&set->target, issue));
    } else {
        (void)number_print_grouped(limit, consumer_limit(&set->target, issue));
    }
    for (const char *at = issues[issue].text; *at != '\0'; at++) {
        if (*at == '@' || *at == '#') {
            strbuf_put(out, *at == '@' ? set->pair.mirror : limit);
        } else {
            strbuf_put_char(out, *at);
        }
    }
}

uint32_t consumer_issue_put(const struct consumer_set *set, enum consumer_issue issue,
                            struct strbuf *out)
{
    uint32_t count = 0, named = 0;
    for (uint32_t i = 0; i < set->count; i++) {
        count += consumer_has(&set->rows[i], issue) ? 1 : 0;
    }
    if (count == 0) {
        return 0;
    }
    uint32_t most = issue < CONSUMER_BLOCKS_QUEUE ? count : NAMES_MOST;
    strbuf_put(out, count == 1 ? "consumer " : "consumers ");
    for (uint32_t i = 0; i < set->count && named < most; i++) {
        if (consumer_has(&set->rows[i], issue)) {
            strbuf_put(out, named++ > 0 ? ", " : "");
            strbuf_put(out, set->rows[i].name);
        }
    }
    if (named < count) {
        strbuf_put(out, " and ");
        strbuf_put_u64(out, count - named);
        strbuf_put(out, " more");
    }
    strbuf_put(out, ": ");
    put_consequence(set, issue, out);
    return count;
}

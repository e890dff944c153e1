/*
 * check_replicas.c - do the replicas of each stream agree, and is no consumer ahead of its stream?
 *
 * Rules: servers are never sampled at the same moment. So a difference counts only if no order of
 *        the reports explains it: what one server had in the first sample, another must have
 *        applied by the second. A replica that is behind is the Raft group's business.
 * See:   core/guards/readiness_replica.h; tests/unit/core/guards/mirrors/test_check_copies.c
 */
#include "core/guards/sourcing/guard_sourcing.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/stream_info.h"

#define IDLE_NS (30 * NS_PER_S) /* after which a current follower has a stream's last message */

/* One server's two reports of a stream. */
struct replica {
    const struct ready_replica *first, *second;
};

/* Iterate over the servers that reported twice. *at begins with 0. */
static bool next_replica(const struct ready_replica *rows, uint32_t count, uint32_t *at,
                         struct replica *out)
{
    for (; *at + 1 < count; (*at)++) {
        const struct ready_replica *row = &rows[*at];
        if (!row->is_second && row[1].is_second && text_equal(row->server, row[1].server)) {
            *out = (struct replica){row, row + 1};
            (*at)++;
            return true;
        }
    }
    return false;
}

static bool is_same(const struct copy_state *a, const struct copy_state *b)
{
    return a->msgs == b->msgs && a->last_seq == b->last_seq;
}

/* Does `more` hold messages that `fewer` has passed and lacks? */
static bool has_excess(struct json_span config, const struct replica *fewer,
                       const struct replica *more)
{
    const struct copy_state *lacking = &fewer->first->state, *holding = &more->second->state;
    bool is_idle = is_same(lacking, &fewer->second->state) && is_same(&more->first->state, holding);
    /* Each replica of a queue removes a message when it learns of the ack, which may take longer. */
    return holding->last_seq >= lacking->last_seq &&
           (is_idle || stream_config_of(config).retention == RETENTION_LIMITS) &&
           copy_count_excess(config, lacking, holding, true) > 0;
}

static bool disagree(const struct replica *leader, const struct replica *follower)
{
    struct json_span config = json_span_text(leader->first->config);
    const struct copy_state *led = &leader->second->state, *own = &follower->second->state;
    bool is_current = leader->first->are_peers_current && leader->second->are_peers_current;
    bool is_stuck = own->last_seq < led->last_seq && is_same(&follower->first->state, own) &&
                    led->last_ns > 0 && led->last_ns < led->at_ns - IDLE_NS;
    return follower->first->state.last_seq > led->last_seq ||
           (is_current && (is_stuck || has_excess(config, leader, follower) ||
                           has_excess(config, follower, leader)));
}

static void put_disagreement(struct ready_ctx *ctx, const struct ready_replica *leader,
                             const struct ready_replica *follower)
{
    char name[READY_NAME_BYTES];
    struct ready_number numbers[4];
    ITEM(ctx, READY_WARN, ready_name_item(ctx, name, leader->account, leader->stream),
         "the leader ", leader->server, " has ",
         ready_print(&numbers[0], (int64_t)leader->state.msgs), " messages up to sequence ",
         ready_print(&numbers[1], (int64_t)leader->state.last_seq), ", but ", follower->server,
         " has ", ready_print(&numbers[2], (int64_t)follower->state.msgs), " up to ",
         ready_print(&numbers[3], (int64_t)follower->state.last_seq));
}

/* False unless the leader and all followers reported twice. */
static bool compare_replicas(struct ready_ctx *ctx, const struct ready_stream *stream,
                             const struct ready_replica *rows, uint32_t count)
{
    struct replica leader = {0}, other;
    int64_t compared = 0;
    for (uint32_t at = 0; next_replica(rows, count, &at, &other);) {
        leader = other.first->config != NULL && other.second->is_leader ? other : leader;
    }
    for (uint32_t at = 0; leader.first != NULL && next_replica(rows, count, &at, &other);) {
        compared++;
        if (other.first != leader.first && disagree(&leader, &other)) {
            put_disagreement(ctx, leader.second, other.second);
        }
    }
    return compared > 0 && compared >= stream->peers;
}

/* Such a consumer skips every new message until the stream reaches its position. */
static uint32_t count_ahead(struct ready_ctx *ctx, const struct ready_stream *stream,
                            const struct ready_replica *rows, uint32_t count)
{
    uint32_t consumer_count = 0, ahead = 0;
    const struct ready_consumer *consumers =
        ready_find_consumers(ctx->facts, stream, &consumer_count);
    const struct ready_replica *leader = NULL;
    for (uint32_t i = 0; i < count; i++) {
        leader = rows[i].is_second && rows[i].is_leader ? &rows[i] : leader;
    }
    for (uint32_t i = 0; leader != NULL && i < consumer_count; i++) {
        char name[READY_NAME_BYTES];
        struct ready_number position, last;
        if (consumers[i].delivered_seq > leader->state.last_seq) {
            ITEM(ctx, READY_WARN, ready_name_item(ctx, name, stream->account, stream->name),
                 "the consumer ", consumers[i].name, stream->scope != NULL ? " in " : "",
                 stream->scope != NULL ? stream->scope : "", " is at sequence ",
                 ready_print(&position, (int64_t)consumers[i].delivered_seq),
                 ", but the stream ends at ", ready_print(&last, (int64_t)leader->state.last_seq),
                 ", so it skips new messages");
            ahead++;
        }
    }
    return ahead;
}

static void check_replicas(struct ready_ctx *ctx)
{
    const struct ready_facts *facts = ctx->facts;
    struct ready_number number;
    uint32_t compared = 0, ahead = 0;
    for (uint32_t i = 0; i < facts->stream_count; i++) {
        const struct ready_stream *stream = &facts->streams[i];
        uint32_t count = 0;
        const struct ready_replica *rows = ready_find_replicas(facts, stream, &count);
        compared += compare_replicas(ctx, stream, rows, count) ? 1 : 0;
        ahead += count_ahead(ctx, stream, rows, count);
    }
    uint32_t differing = ctx->check->item_count - ahead;
    ready_note_age(ctx, ctx->facts_age_ns);
    EVIDENCE(ctx, "compared the replicas of ", ready_print(&number, compared));
    EVIDENCE(ctx, " of ", ready_print(&number, facts->stream_count), " streams: ");
    EVIDENCE(ctx, ready_print(&number, differing), differing == 1 ? " disagrees" : " disagree");
    EVIDENCE(ctx, ", and ", ready_print(&number, ahead),
             ahead == 1 ? " consumer is ahead" : " consumers are ahead");
    if (ready_report_splits(ctx) > 0) {
        EVIDENCE(ctx, "; a sourced stream's replicas have different creation times");
    }
    ctx->check->is_unchecked = compared < facts->stream_count;
    if (differing > 0) {
        ADD_REMEDY(ctx,
                   "make the replica with the right messages the leader, and replace the other "
                   "one with `nats stream cluster peer-remove`");
    }
    if (ahead > 0) {
        ADD_REMEDY(ctx,
                   "recreate each consumer that is ahead, at the first message that it missed");
    }
}

static bool has_two_samples(const struct ready_ctx *ctx)
{
    return ctx->facts->replicas.is_second;
}

const struct ready_check_def ready_check_replicas = {
    .id = "replicas",
    .title = "replicas and consumers agree",
    .consequence = "Clients of {streams} may miss messages, even without a failover.",
    .unknown = COULD_NOT_CHECK("whether the replicas of each stream agree"),
    .is_of_any_topology = true,
    .applies = has_two_samples,
    .run = check_replicas,
};

/*
 * slow_servers.c - see slow_servers.h.
 *
 * Facts: a list of streams waits for each stream's lock, so a slow disk delays it as it delays writes.
 * Rules: one pause is not slowness, and all replies that were queued in it arrive within a second. A reply
 *        that a newer one has overtaken was delayed on its route. A server whose replies take most of a
 *        minute looks dead, except that its followers still name it as their leader.
 * See:   tests/unit/core/views/test_evidence.c
 */
#include "slow_servers.h"

#include <string.h>

#include "core/health/judge.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/util/wide.h"

#define LATE_NS NS_PER_S
#define HEARTBEAT_LATE_NS (1500 * NS_PER_MS) /* Raft sends one each second */
#define LATE_TIMES 3
#define PAUSE_NS (15 * NS_PER_S)
#define ELECTION_NS (9 * NS_PER_S) /* followers give a dead leader up within this time */
#define CONSUMERS_FEW 2000         /* a longer list takes long on a healthy server too */

static bool is_cheap_list(const struct model *model, const struct server_row *row,
                          enum ask_kind kind)
{
    return kind == ASK_META || (!model->regions[row->region].is_slowed &&
                                (kind == ASK_STREAMS ||
                                 (kind == ASK_CONFIGS && model->consumer_count <= CONSUMERS_FEW)));
}

static void note_late(const struct model *model, struct late_replies *late, int64_t took_ns)
{
    if (model_age(model, late->mono_ns) > PAUSE_NS) {
        late->count = late->worst_ns = 0;
    }
    late->worst_ns = wide_later(late->worst_ns, took_ns);
    if (late->count == 0 || model_age(model, late->mono_ns) >= NS_PER_S) {
        late->lasted_ns = late->count == 0
                              ? wide_least(took_ns, MONO_MAX_NS)
                              : wide_add(late->lasted_ns, model_age(model, late->mono_ns));
        late->count = wide_add(late->count, 1);
        late->mono_ns = model->mono_ns;
    }
}

void slow_servers_note_reply(const struct model *model, struct server_row *row,
                             const struct evt_server *reply)
{
    struct late_replies *late = &row->late;
    int64_t sent_ns = model->mono_ns - wide_least(reply->rtt_ns, MONO_MAX_NS);
    if (!is_cheap_list(model, row, reply->kind) || sent_ns < late->sent_mono_ns) {
        return;
    }
    late->sent_mono_ns = sent_ns;
    if (reply->rtt_ns >= LATE_NS) {
        note_late(model, late, reply->rtt_ns);
    }
}

void slow_servers_note_follower(struct model *model, const struct evt_stream *report)
{
    bool follows = !report->is_leader && report->leader != NULL && report->lost_leader == NULL;
    uint32_t leader = follows ? model_find_server(model, report->leader) : ROW_NONE;
    struct server_row *row = leader != ROW_NONE ? &model->servers[leader] : NULL;
    if (row == NULL || row->has_shut_down || !is_cheap_list(model, row, ASK_STREAMS)) {
        return;
    }
    int64_t since_ns =
        wide_later(row->late.sent_mono_ns, wide_later(model->begun_mono_ns, model->refill_mono_ns));
    int64_t awaited_ns = model_age(model, since_ns) - judge_streams_interval(model, row->region);
    if (awaited_ns > ELECTION_NS) {
        note_late(model, &row->late, awaited_ns);
    }
}

static bool was_missed(const struct model *model, const struct server_row *row)
{
    return row->late.missed_mono_ns > 0 && model_age(model, row->late.missed_mono_ns) <= PAUSE_NS;
}

/* A leader that misses most of its peers at once has stalled itself, and proves nothing about them. */
void slow_servers_note_claim(struct model *model, const struct claim *claim)
{
    struct server_row *leader = &model->servers[claim->server];
    uint32_t missed = 0;
    for (uint32_t i = 0; i < claim->peer_count; i++) {
        missed += claim->peers[i].active_ns >= HEARTBEAT_LATE_NS ? 1 : 0;
    }
    if (2 * missed > claim->peer_count) {
        leader->late.missed_mono_ns = model->mono_ns;
    }
    for (uint32_t i = 0; i < claim->peer_count && !was_missed(model, leader); i++) {
        const struct peer_row *peer = &claim->peers[i];
        if (peer->active_ns >= HEARTBEAT_LATE_NS && peer->server != ROW_NONE) {
            model->servers[peer->server].late.missed_mono_ns = model->mono_ns;
        }
    }
}

static bool is_often_late(const struct model *model, const struct server_row *row)
{
    return row->late.count >= LATE_TIMES && model_age(model, row->late.mono_ns) <= PAUSE_NS;
}

/*
 * If both were late about as often, the delay is on the way that their replies share. That may be the server to
 * which we are connected, which shows in heartbeats that do not pass through it.
 */
static bool is_quicker(const struct model *model, const struct server_row *peer,
                       const struct server_row *row)
{
    int64_t row_age_ns = model_age(model, row->late.mono_ns);
    bool was_late = model_age(model, peer->late.mono_ns) <= wide_add(row_age_ns, PAUSE_NS);
    return !was_late || peer->late.count < row->late.count - peer->late.count ||
           (was_missed(model, row) && !was_missed(model, peer));
}

bool server_is_slow(const struct model *model, const struct server_row *row)
{
    for (uint32_t i = 0; is_often_late(model, row) && i < model->server_count; i++) {
        const struct server_row *peer = &model->servers[i];
        if (peer->region == row->region && peer->state == SERVER_UP &&
            is_quicker(model, peer, row)) {
            return true;
        }
    }
    return false;
}

/* row->raft begins with the leader. It is a follower's report while the leader's own is overdue. */
bool server_last_led(const struct server_row *server, const struct stream_row *row)
{
    static const char prefix[] = "leader:";
    if (row->raft == NULL) {
        return text_equal(row->sole_server, server->name);
    }
    const char *name =
        strncmp(row->raft, prefix, strlen(prefix)) == 0 ? row->raft + strlen(prefix) : "";
    size_t length = strcspn(name, " ");
    return length == strlen(server->name) && memcmp(name, server->name, length) == 0;
}

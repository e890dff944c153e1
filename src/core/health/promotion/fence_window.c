/*
 * fence_window.c - can a dead region's streams still be fenced?
 *
 * Why:   from 2.11.4 on, servers refuse to update a stream whose peers are all flagged offline. A
 *        peer is flagged at once after a clean shutdown, and otherwise 150 to 240 s after its last
 *        STATSZ.
 * How:   one unflagged peer is enough, so the window ends at the earliest time at which the last
 *        peer can be flagged. If farshore received no recent STATSZ event from a peer, it assumes
 *        that the last one was PUSH_AGE_NS old when the peer last responded.
 *        The shared record of the outage takes precedence.
 * Rules: a region that any signal shows alive needs no fence window. Nor does a JetStream domain:
 *        nothing can change it while it is dead.
 * See:   docs/reference/concepts.md "The next step"; tests/unit/core/advice/test_advice.c
 */
#include <string.h>

#include "core/health/judge.h"
#include "core/health/regions/death.h"
#include "core/util/versions.h"
#include "farshore/base/duration.h"
#include "farshore/core/advice/advice.h"
#include "farshore/core/util/wide.h"

#define FLAGGED_NS (150 * NS_PER_S) /* earliest flagging after the last STATSZ */
#define PUSHES_NS (35 * NS_PER_S)   /* longest gap between STATSZ events, with slack */
#define PUSH_AGE_NS (30 * NS_PER_S) /* assumed age of an unseen STATSZ at the last response */

/* The earliest time at which a crashed server may be flagged offline. */
static int64_t flagged_at(const struct model *model, const struct server_row *row)
{
    int64_t contact_ns = judge_last_answer(model, row);
    bool has_push = row->push_mono_ns != NEVER && row->push_mono_ns < contact_ns &&
                    contact_ns - row->push_mono_ns <= PUSHES_NS;
    return (has_push ? row->push_mono_ns : contact_ns - PUSH_AGE_NS) + FLAGGED_NS;
}

/* The same for the last of the region's `known` peers; NEVER if all have shut down. */
static int64_t last_flagged_at(const struct model *model, uint32_t region, uint32_t *known)
{
    int64_t until_ns = NEVER;
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        bool is_peer = row->region == region && row->has_jetstream;
        if (!is_peer || (!row->has_shut_down && judge_last_answer(model, row) == NEVER)) {
            continue;
        }
        (*known)++;
        if (!row->has_shut_down && flagged_at(model, row) > until_ns) {
            until_ns = flagged_at(model, row);
        }
    }
    return until_ns;
}

int64_t fence_closes_at(const struct model *model, uint32_t region)
{
    uint32_t known = 0;
    return versions_any_from(model, region, 2, 11, 4) == TRI_YES
               ? last_flagged_at(model, region, &known)
               : NEVER;
}

static bool is_alive(const struct model *model, uint32_t region)
{
    switch (model->regions[region].verdict) {
    case VERDICT_OK:
    case VERDICT_DEGRADED:
    case VERDICT_PARTITION:
    case VERDICT_UNREACHABLE:
        return true;
    case VERDICT_SUSPECT:
    case VERDICT_FLAPPING:
    case VERDICT_DOWN:
    case VERDICT_RETIRED:
    case VERDICT_BLIND:
    case VERDICT_UNKNOWN:
        return false;
    }
    return false;
}

void view_fence(const struct model *model, size_t region_index, struct fence_view *out)
{
    uint32_t region = (uint32_t)region_index;
    enum verdict verdict = model->regions[region].verdict;
    *out = (struct fence_view){.window = FENCE_UNKNOWN, .left_ns = -1};
    if (is_alive(model, region) || model->regions[region].wiring.configured_domain != NULL) {
        out->window = FENCE_NOT_NEEDED;
        return;
    }
    if (verdict == VERDICT_BLIND || verdict == VERDICT_UNKNOWN) {
        return;
    }
    const struct region_row *row = &model->regions[region];
    bool is_shared = outage_is_shared(model, row) && row->outage.fence_ns != 0;
    enum tri refuses = is_shared ? TRI_YES : versions_any_from(model, region, 2, 11, 4);
    if (refuses != TRI_YES) {
        out->window = refuses == TRI_NO ? FENCE_ALWAYS : FENCE_UNKNOWN;
        return;
    }
    const struct reach_row *poll = model_find_reach(model, region, ROW_NONE);
    if (poll != NULL && poll->offline > 0) {
        out->window = FENCE_CLOSED; /* without the system account, only this flag shows it */
        return;
    }
    uint32_t known = 0;
    int64_t until_ns = last_flagged_at(model, region, &known);
    bool has_shut_down = known > 0 && until_ns == NEVER;
    if (is_shared && !has_shut_down) {
        until_ns = wide_add(row->outage.died_mono_ns, row->outage.fence_ns);
    } else if (known == 0) {
        return;
    }
    int64_t left_ns = until_ns != NEVER ? until_ns - model->mono_ns : -1;
    out->window = until_ns == NEVER ? FENCE_CLOSED : left_ns > 0 ? FENCE_OPEN : FENCE_UNCERTAIN;
    out->left_ns = out->window == FENCE_OPEN ? left_ns : -1;
}

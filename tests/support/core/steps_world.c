/*
 * steps_world.c - the situation that tests of the next step begin with.
 */
#include "steps_world.h"

#include <string.h>

void steps_make_well(struct situation *now)
{
    static const enum region_role roles[] = {ROLE_PRIMARY, ROLE_STANDBY, ROLE_ARBITER};
    static const char *const names[] = {"rg1", "rg2", "rg3"};
    memset(now, 0, sizeof(*now));
    now->strategy = &strategy_names_not_kept;
    now->region_count = 3;
    for (unsigned i = 0; i < 3; i++) {
        now->regions[i] = (struct next_region){
            .name = names[i], .role = roles[i], .reason = "1/3 servers respond"};
        now->regions[i].hold_left_ns = -1;
        now->regions[i].clear_left_ns = -1;
        now->regions[i].fence = (struct fence_view){.window = FENCE_NOT_NEEDED, .left_ns = -1};
        now->regions[i].target_verdict = VERDICT_UNKNOWN;
    }
    RG1.has_origins = true;
    RG1.target = "rg2";
    RG1.target_verdict = VERDICT_OK;
    RG1.target_link = LINK_UP;
    RG1.loss = (struct total_loss_view){.mirrors = 2, .low = 1204, .high = 1814, .rpo_ns = 0};
    RG2.is_target = true;
    now->has_jetstream = true;
    now->has_quorum = TRI_YES;
    now->has_rescue = TRI_YES;
    now->alive = 7;
    now->size = 7;
    now->quorum = 4;
    now->leader_region = "rg3";
    now->survives_primary = TRI_YES;
}

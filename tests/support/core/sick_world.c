/*
 * sick_world.c - see sick_world.h.
 */
#include "sick_world.h"

int sick_begin(void **state)
{
    (void)names_begin(state);
    streams[ORIGIN].raft = "leader:rg1-n1 current:rg1-n2 current:rg1-n3";
    pass(12);
    return 0;
}

void pass_slowly(unsigned seconds)
{
    struct event reply = {.type = EVT_SERVER,
                          .u.server = {.server = "rg1-n1",
                                       .cluster = "rg1",
                                       .via = "rg1",
                                       .kind = ASK_STREAMS,
                                       .rtt_ns = 2 * NS_PER_S,
                                       .has_jetstream = true}};
    for (unsigned i = 0; i < seconds; i++) {
        world.is_alive[0] = false; /* a prompt reply would overtake the late one */
        pass(1);
        world.is_alive[0] = true;
        world_post(&world, &reply);
        world.unheard_ns[0] = 0;
        world_gateways(&world, 0);
        post_list(0);
    }
}

void lose_two_servers(unsigned seconds)
{
    world.is_alive[1] = world.is_alive[2] = false;
    streams[ORIGIN].leader = -1;
    streams[ORIGIN].raft = "silent:rg1-n1 silent:rg1-n2 silent:rg1-n3";
    pass(seconds);
}

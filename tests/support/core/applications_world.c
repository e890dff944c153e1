/*
 * applications_world.c - see applications_world.h.
 */
#include "applications_world.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/core/events/handover.h"

struct named_clients clients[8];
bool is_list_partial;
struct named_clients edges[4];
struct evt_edge_copies copies[2];

void start_tracking(void)
{
    world_post(&world, &(struct event){.type = EVT_APPLICATIONS});
}

static void list_clients(unsigned region)
{
    const char *cluster = world_region_name(3 * region);
    for (const struct named_clients *one = clients; one->name != NULL; one++) {
        int64_t count = one->counts[region];
        if (count > 0) {
            world_post(&world, &(struct event){.type = EVT_CLIENT,
                                               .u.client = {cluster, "APP", one->name, count,
                                                            one->is_short_lived ? 0 : count}});
        }
    }
    world_post(&world, &(struct event){.type = EVT_APPLICATION_LIST,
                                       .u.application_list = {.cluster = cluster,
                                                              .is_partial = is_list_partial}});
}

static void list_edges(unsigned region)
{
    const char *cluster = world_region_name(3 * region);
    int64_t total = 0;
    for (const struct named_clients *one = edges; one->name != NULL; one++) {
        total += one->counts[region];
        if (one->counts[region] > 0 && one->name[0] != '\0') {
            world_post(&world,
                       &(struct event){.type = EVT_EDGE,
                                       .u.edge = {cluster, "APP", one->name, one->counts[region]}});
        }
    }
    if (total > 0) {
        world_post(&world,
                   &(struct event){.type = EVT_EDGE, .u.edge = {cluster, "APP", NULL, total}});
    }
    world_post(&world, &(struct event){.type = EVT_EDGE_LIST, .u.edge_list.list.cluster = cluster});
}

static void list_copies(unsigned region)
{
    struct event event = {.type = EVT_EDGE_COPIES, .u.edge_copies = copies[region]};
    event.u.edge_copies.cluster = world_region_name(3 * region);
    event.u.edge_copies.account = "APP";
    event.u.edge_copies.stream = "ORDERS";
    if (copies[region].count >= 0) {
        world_post(&world, &event);
    }
}

void pass_with_clients(unsigned seconds)
{
    for (unsigned second = 0; second < seconds; second += 2) {
        pass(2);
        for (unsigned region = 0; region < 2; region++) {
            if (world.is_alive[(size_t)3 * region]) {
                list_clients(region);
            }
            if (world.is_alive[(size_t)3 * region] && edges[0].name != NULL) {
                list_copies(region);
                list_edges(region);
            }
        }
    }
}

int applications_begin(void **state)
{
    names_begin(state);
    start_tracking();
    memset(clients, 0, sizeof(clients));
    memset(edges, 0, sizeof(edges));
    copies[0] = copies[1] = (struct evt_edge_copies){.count = -1};
    is_list_partial = false;
    clients[0] = (struct named_clients){.name = "orders-api", .counts = {3, 0}};
    clients[1] = (struct named_clients){.name = "billing", .counts = {1, 0}};
    streams[ORIGIN].consumer = "billing";
    streams[ORIGIN].has_pull_request = true;
    pass_with_clients(20);
    return 0;
}

void post_move(const char *verb, unsigned minute, const char *from, const char *to,
               enum act_state state)
{
    char id[64];
    (void)snprintf(id, sizeof(id), "20261123T03%02u44Z-%s-9f3a", minute, verb);
    world_post(
        &world,
        &(struct event){
            .type = EVT_RUN,
            .u.run = {
                .run = id, .verb = verb, .from = from, .to = to, .state = state, .steps = 1}});
    if (state == ACT_RUNNING) {
        world_post(
            &world,
            &(struct event){.type = EVT_STEP,
                            .u.step = {.run = id, .id = "fence.ORDERS", .state = ACT_STEP_DONE}});
    }
}

void fail_over_to_rg2(void)
{
    post_move("failover", 10, "rg1", "rg2", ACT_RUNNING);
    promote_mirror(2);
    reclaim_name(2);
    streams[RECLAIMED].consumer = "billing";
    streams[RECLAIMED].pending = 42;
    pass(1);
    post_move("failover", 10, "rg1", "rg2", ACT_DONE);
}

static void copy_event(void *context, const struct event *event)
{
    struct event copy = *event;
    bool is_handed_over = hand_over_age(&copy, 0);
    FS_ASSERT(is_handed_over);
    world_post(context, &copy);
}

void restart_with_handover(void)
{
    struct world observer = world;
    world_begin(&world, 7);
    world.leader = observer.leader;
    world.at_ns = observer.at_ns;
    memcpy(world.is_alive, observer.is_alive, sizeof(world.is_alive));
    start_tracking();
    for (unsigned part = 0; part < HAND_OVER_PARTS; part++) {
        hand_over_emit(observer.model, (enum hand_over_part)part,
                       &(struct event_sink){&world, copy_event});
    }
    world_end(&observer);
}

struct applications_view applications(void)
{
    struct applications_view view;
    view_applications(world.model, &view);
    return view;
}

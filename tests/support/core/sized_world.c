/*
 * sized_world.c - see sized_world.h.
 */
#include "sized_world.h"

#include <stdio.h>
#include <stdlib.h>

#include "support/cmocka_all.h"

#define ACCOUNTS 3
#define OWNERS_MOST 256 /* as many as plan_fetch() queries */
#define LAG 5
#define CONSUMER                                                                                   \
    "{\"durable_name\":\"worker\",\"deliver_policy\":\"all\",\"ack_policy\":\"explicit\"}"
#define DEFAULTS                                                                                   \
    "\"retention\":\"limits\",\"max_consumers\":-1,\"max_msgs\":-1,\"max_bytes\":-1,\"max_age\":"  \
    "0,"                                                                                           \
    "\"max_msgs_per_subject\":-1,\"max_msg_size\":-1,\"discard\":\"old\",\"storage\":\"file\","    \
    "\"num_replicas\":3,\"compression\":\"none\",\"allow_direct\":false,\"sealed\":false,"         \
    "\"deny_delete\":false,\"deny_purge\":false,\"allow_rollup_hdrs\":false"

static const char *const accounts[ACCOUNTS] = {"CUSTOMER_PLATFORM_PROD", "LOGISTICS_PROD",
                                               "PAYMENTS_PROD"};

/* world_post() checks all streams after each event, which takes too long here. */
static void post(struct sized_world *sized, struct event event)
{
    event.seq = ++sized->world.seq;
    event.mono_ns = sized->world.now_ns;
    event.at_ns = sized->world.at_ns;
    model_apply(sized->world.model, &event);
}

static void post_config(struct sized_world *sized, unsigned server, struct evt_stream_config config)
{
    config.server = world_server_name(server);
    config.cluster = world_region_name(server);
    config.retention = "limits";
    config.storage = "file";
    config.replicas = 3;
    post(sized, (struct event){.type = EVT_STREAM_CONFIG, .u.stream_config = config});
}

static void post_origin(struct sized_world *sized, const struct sized_stream *stream)
{
    char raw[768];
    struct event state = world_stream(stream->account, stream->name, 0, sized->seq);

    state.u.stream.consumers = 1;
    post(sized, state);
    (void)snprintf(raw, sizeof(raw),
                   "{\"name\":\"%s\",\"subjects\":[\"%s\"]," DEFAULTS
                   ",\"placement\":{\"cluster\":\"rg1\"}}",
                   stream->name, stream->subject);
    post_config(sized, 0,
                (struct evt_stream_config){.account = stream->account,
                                           .stream = stream->name,
                                           .subjects = stream->subject,
                                           .raw = raw});
    post(sized, (struct event){.type = EVT_CONSUMER,
                               .u.consumer = {.server = "rg1-n1",
                                              .cluster = "rg1",
                                              .account = stream->account,
                                              .stream = stream->name,
                                              .consumer = "worker",
                                              .is_leader = true,
                                              .ack_seq = sized->seq - 20,
                                              .delivered_seq = sized->seq - 20,
                                              .raw = CONSUMER}});
}

static void post_tail(struct sized_world *sized, const struct sized_stream *stream)
{
    char name[96];
    char raw[768];

    (void)snprintf(name, sizeof(name), "FARSHORE_TAIL_%s", stream->name);
    (void)snprintf(raw, sizeof(raw),
                   "{\"name\":\"%s\"," DEFAULTS
                   ",\"placement\":{\"cluster\":\"rg1\"},\"sources\":[{\"name\":\"%s\"}]}",
                   name, stream->name);
    post(sized, world_stream(stream->account, name, 0, sized->seq));
    post_config(
        sized, 0,
        (struct evt_stream_config){
            .account = stream->account, .stream = name, .sources = stream->name, .raw = raw});
}

static void post_mirror(struct sized_world *sized, const struct sized_stream *stream)
{
    int64_t active_ns = sized->world.is_alive[0] ? 100 * WORLD_MS : sized->world.unheard_ns[0];

    post(sized, world_stream(stream->account, stream->mirror, 3, sized->seq - LAG));
    post(sized, world_mirror(stream->account, stream->mirror, stream->name, active_ns));
    post_config(sized, 3,
                (struct evt_stream_config){.account = stream->account,
                                           .stream = stream->mirror,
                                           .origin = stream->name,
                                           .raw = stream->mirror_config});
}

void sized_seconds(struct sized_world *sized, unsigned seconds)
{
    for (unsigned second = 0; second < seconds; second++) {
        bool is_alive = sized->world.is_alive[0];
        world_second(&sized->world);
        sized->seq += is_alive ? 10 : 0;
        for (unsigned i = 0; i < sized->count; i++) {
            if (is_alive) {
                post_origin(sized, &sized->streams[i]);
            }
            if (is_alive && sized->has_tails) {
                post_tail(sized, &sized->streams[i]);
            }
            post_mirror(sized, &sized->streams[i]);
        }
        if (is_alive) {
            world_list_consumers(&sized->world);
        }
    }
}

static void name_stream(struct sized_stream *stream, const char *account, unsigned number)
{
    char name[sizeof(stream->name)];
    char mirror[sizeof(stream->mirror)];

    (void)snprintf(name, sizeof(name), "customer-identity-verified-events-%06u", number);
    (void)snprintf(mirror, sizeof(mirror), "%s_MIRROR", name);
    stream->account = account;
    (void)snprintf(stream->name, sizeof(stream->name), "%s", name);
    (void)snprintf(stream->mirror, sizeof(stream->mirror), "%s", mirror);
    (void)snprintf(stream->subject, sizeof(stream->subject), "%s.>", name);
    (void)snprintf(stream->ref, sizeof(stream->ref), "%s/%s", account, name);
    (void)snprintf(stream->mirror_config, sizeof(stream->mirror_config),
                   "{\"name\":\"%s\"," DEFAULTS
                   ",\"placement\":{\"cluster\":\"rg2\"},\"mirror\":{\"name\":\"%s\"}}",
                   mirror, name);
}

static void make_facts(struct sized_world *sized)
{
    size_t rows = 0;
    for (unsigned i = 0; i < sized->count; i++) {
        const struct sized_stream *stream = &sized->streams[i];
        const char *account = stream->account;
        sized->configs[i] =
            (struct plan_original){account, stream->mirror, stream->mirror_config, NULL};
        sized->owners[i] = (struct plan_owner){account, stream->subject, stream->name};
        sized->consumers[rows++] =
            (struct plan_consumer){.account = account, .stream = stream->name};
        sized->consumers[rows++] =
            (struct plan_consumer){account, stream->name, "worker", CONSUMER, 1, NULL};
        sized->consumers[rows++] =
            (struct plan_consumer){.account = account, .stream = stream->mirror};
    }
    sized->facts = (struct plan_facts){
        .is_armed = true,
        .armed_left_ns = 20 * NS_PER_MINUTE,
        .reason = "INC-1",
        .lock = {.state = LOCK_FREE, .age_ns = -1},
        .journal = {.is_writable = TRI_YES, .free_bytes = -1, .is_recorded = TRI_YES},
        .last_run = {.age_ns = -1},
        .configs = sized->configs,
        .config_count = sized->count,
        .consumers = sized->consumers,
        .consumer_count = rows,
        .owners = sized->owners,
        .owner_count = sized->count < OWNERS_MOST ? sized->count : OWNERS_MOST,
        .logins = {.is_asked = true, .keys = accounts, .count = ACCOUNTS, .home = accounts[0]}};
}

void sized_begin(struct sized_world *sized, unsigned count, bool has_tails,
                 const struct fs_alloc *alloc)
{
    *sized = (struct sized_world){.streams = calloc(count, sizeof(*sized->streams)),
                                  .count = count,
                                  .has_tails = has_tails,
                                  .seq = 1000,
                                  .configs = calloc(count, sizeof(*sized->configs)),
                                  .consumers = calloc(count, 3 * sizeof(*sized->consumers)),
                                  .owners = calloc(count, sizeof(*sized->owners))};
    if (sized->streams == NULL || sized->configs == NULL || sized->consumers == NULL ||
        sized->owners == NULL) {
        abort();
    }
    for (unsigned i = 0; i < count; i++) {
        name_stream(&sized->streams[i], accounts[i * ACCOUNTS / count], i);
    }
    make_facts(sized);
    world_begin_with(&sized->world, WORLD_SERVERS, alloc);
    sized->world.leader = 6;
    sized_seconds(sized, 6);
    post(sized, (struct event){.type = EVT_STATS,
                               .u.stats = {.server = "rg1-n1",
                                           .cluster = "rg1",
                                           .is_push = true,
                                           .raw = "{\"server\":{\"name\":\"rg1-n1\",\"id\":\"NA\","
                                                  "\"seq\":7},\"statsz\":{}}"}});
}

void sized_kill(struct sized_world *sized)
{
    for (unsigned i = 0; i < 3; i++) {
        sized->world.is_alive[i] = false;
    }
    world_conn(&sized->world, "rg1", CONN_LOST);
    sized_seconds(sized, 20);
    assert_int_equal(world_region(&sized->world, "rg1").verdict, VERDICT_DOWN);
}

void sized_end(struct sized_world *sized)
{
    world_end(&sized->world);
    free(sized->streams);
    free(sized->configs);
    free(sized->consumers);
    free(sized->owners);
}

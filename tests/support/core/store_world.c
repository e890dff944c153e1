/*
 * store_world.c - streams that hold messages as JetStream's do, on top of world.h's servers.
 */
#include "store_world.h"

#include <string.h>

#include "core/model/model_impl.h"
#include "farshore/base/text.h"
#include "farshore/core/events/event_codec.h"
#include "farshore/core/events/handover.h"
#include "support/cmocka_all.h"

#define CONFIG_BYTES 512

struct world world;
struct store stores[STORE_STREAMS];
unsigned store_count;

static FILE *script;
static unsigned next_id;
static int64_t clock_ns, unheard_ns;
static struct ready_facts facts;
static struct ready_report report;
static struct store_plan made;

/* ---- configs ---- */

static unsigned server_of(const struct store *store)
{
    return 3 * (unsigned)store->config.region;
}

static const char *retention_of(const struct store_config *config)
{
    return config->retention != NULL ? config->retention : "limits";
}

static void put_mirror(const struct store_config *config, struct strbuf *out)
{
    const char *origin = config->origin->config.name;
    strbuf_printf(out, ",\"mirror\":{\"name\":\"%s\"", origin);
    if (config->filter == FILTER_ANY) {
        strbuf_put(out, ",\"filter_subject\":\">\"");
    } else if (config->filter == FILTER_SUBJECTS || config->filter == FILTER_PART) {
        strbuf_printf(out, ",\"filter_subject\":\"%s.%c\"", origin,
                      config->filter == FILTER_PART ? 'a' : '>');
    } else if (config->filter != FILTER_NONE) {
        strbuf_printf(out, ",\"subject_transforms\":[{\"src\":\"%s.>\",\"dest\":\"%s\"}]", origin,
                      config->filter == FILTER_RENAME ? "copy.>" : "");
    }
    if (config->start_seq > 0) {
        strbuf_printf(out, ",\"opt_start_seq\":%u", (unsigned)config->start_seq);
    }
    strbuf_put(out, config->is_external ? ",\"external\":{\"api\":\"other.API\"}}" : "}");
}

static const char *config_of(const struct store *store)
{
    static char text[CONFIG_BYTES];
    const struct store_config *config = &store->config;
    struct strbuf out;
    strbuf_init(&out, alloc_heap());
    strbuf_printf(
        &out,
        "{\"name\":\"%s\",\"retention\":\"%s\",\"max_msgs\":%d,\"max_msgs_per_subject\":%d,"
        "\"max_age\":%lld,\"sealed\":%s,\"placement\":{\"cluster\":\"%s\"}",
        config->name, retention_of(config), config->max_msgs, config->max_per_subject,
        (long long)config->max_age_ns, store->is_sealed ? "true" : "false",
        world_region_name(server_of(store)));
    if (config->origin != NULL) {
        put_mirror(config, &out);
    } else if (!config->has_no_subjects) {
        strbuf_printf(&out, ",\"subjects\":[\"%s.>\"]", config->name);
    }
    if (config->source != NULL) {
        strbuf_printf(&out, ",\"sources\":[{\"name\":\"%s\"}]", config->source);
    }
    strbuf_put(&out, "}");
    text_copy(text, sizeof(text), out.text);
    strbuf_destroy(&out);
    return text;
}

static void request(const struct store *store, const char *api, const char *body)
{
    if (script != NULL) {
        (void)fprintf(script,
                      "{\"account\":\"%s\",\"subject\":\"$JS.API.STREAM.%s.%s\",\"body\":%s}\n",
                      store->config.account, api, store->config.name, body);
    }
}

/* ---- messages ---- */

static int64_t now(void)
{
    clock_ns = (world.at_ns > clock_ns ? world.at_ns : clock_ns) + 2 * NS_PER_MS;
    return clock_ns;
}

static void drop(struct store *store, int at)
{
    store->count--;
    memmove(&store->messages[at], &store->messages[at + 1],
            (size_t)(store->count - at) * sizeof(store->messages[0]));
}

static void append(struct store *store, struct store_message message)
{
    int same = 0;
    assert_true(store->count < STORE_MESSAGES);
    store->messages[store->count++] = message;
    store->last_seq = message.seq;
    store->last_ns = message.at_ns;
    for (int at = store->count - 1; at >= 0 && store->config.max_per_subject > 0; at--) {
        if (store->messages[at].subject == message.subject &&
            ++same > store->config.max_per_subject) {
            drop(store, at);
        }
    }
    if (store->config.max_msgs > 0 && store->count > store->config.max_msgs) {
        drop(store, 0);
    }
}

struct store *store_create(struct store_config config)
{
    assert_true(store_count < STORE_STREAMS);
    struct store *store = &stores[store_count++];
    config.account = config.account != NULL ? config.account : "APP";
    *store = (struct store){.config = config, .created_ns = now()};
    request(store, "CREATE", config_of(store));
    return store;
}

void store_delete(struct store *store)
{
    request(store, "DELETE", "{}");
    store->is_deleted = true;
}

void store_recreate(struct store *store)
{
    store_delete(store);
    *store = (struct store){.config = store->config, .created_ns = now()};
    request(store, "CREATE", config_of(store));
}

void store_publish(struct store *store, char subject)
{
    append(store, (struct store_message){store->last_seq + 1, ++next_id, subject, now()});
    if (script != NULL) {
        (void)fprintf(script, "{\"account\":\"%s\",\"subject\":\"%s.%c\",\"body\":%u}\n",
                      store->config.account, store->config.name, subject, next_id);
    }
}

void store_fill(struct store *store, int count)
{
    for (int i = 0; i < count; i++) {
        store_publish(store, (char)('a' + i % 3));
    }
}

void store_purge(struct store *store)
{
    request(store, "PURGE", "{}");
    store->count = 0;
}

void store_remove(struct store *store, uint64_t seq)
{
    char body[48];
    (void)snprintf(body, sizeof(body), "{\"seq\":%u,\"no_erase\":true}", (unsigned)seq);
    for (int at = 0; at < store->count; at++) {
        if (store->messages[at].seq == seq) {
            request(store, "MSG.DELETE", body);
            drop(store, at);
        }
    }
}

void store_seal(struct store *store)
{
    store->is_sealed = true;
    request(store, "UPDATE", config_of(store));
}

struct store *store_find(const char *account, const char *name)
{
    for (unsigned i = 0; i < store_count; i++) {
        if (text_equal(stores[i].config.name, name) &&
            text_equal(stores[i].config.account, account)) {
            return &stores[i];
        }
    }
    return NULL;
}

static void catch_up(struct store *copy)
{
    const struct store_config *config = &copy->config;
    const struct store *from =
        config->origin != NULL ? config->origin : store_find(config->account, config->source);
    for (int at = 0; from != NULL && at < from->count; at++) {
        struct store_message message = from->messages[at];
        bool is_new = config->origin != NULL
                          ? message.seq > copy->last_seq
                          : copy->count == 0 || message.id > copy->messages[copy->count - 1].id;
        if (is_new && message.seq >= config->start_seq &&
            (config->filter != FILTER_PART || message.subject == 'a')) {
            message.seq = config->origin != NULL ? message.seq : copy->last_seq + 1;
            message.at_ns = config->origin != NULL ? message.at_ns : now();
            append(copy, message);
        }
    }
}

void store_replicate(void)
{
    for (unsigned i = 0; i < store_count; i++) {
        struct store *store = &stores[i];
        catch_up(store);
        if (script != NULL && !store->is_deleted) {
            (void)fprintf(script, "{\"account\":\"%s\",\"stream\":\"%s\",\"holds\":[",
                          store->config.account, store->config.name);
            for (int at = 0; at < store->count; at++) {
                (void)fprintf(script, at > 0 ? ",%u" : "%u", store->messages[at].id);
            }
            (void)fputs("]}\n", script);
        }
    }
}

int store_missing(const struct store *origin, const struct store *copy)
{
    int missing = origin->is_deleted ? 0 : origin->count;
    for (int at = 0; copy != NULL && !origin->is_deleted && at < origin->count; at++) {
        for (int other = 0; other < copy->count; other++) {
            missing -= copy->messages[other].id == origin->messages[at].id ? 1 : 0;
        }
    }
    return missing;
}

/* ---- what the servers report ---- */

static void post_store(struct store *store)
{
    const struct store_config *config = &store->config;
    unsigned server = server_of(store);
    const char *origin = config->origin != NULL ? config->origin->config.name : NULL;
    const char *external = config->is_external ? "other.API" : NULL;
    char subjects[40];
    (void)snprintf(subjects, sizeof(subjects), "%.37s.>", config->name);
    while (config->max_age_ns > 0 && store->count > 0 &&
           store->messages[0].at_ns + config->max_age_ns <= world.at_ns) {
        drop(store, 0);
    }
    struct event event = world_stream(config->account, config->name, server, store->last_seq);
    event.u.stream.msgs = store->count;
    event.u.stream.first_seq =
        store->count > 0 ? store->messages[0].seq : store->last_seq + (store->last_seq > 0);
    event.u.stream.last_ts_ns = store->last_ns;
    event.u.stream.created_ns = store->created_ns;
    world_post(&world, &event);
    if (origin != NULL) {
        event = world_mirror(config->account, config->name, origin, unheard_ns);
        event.u.mirror.server = world_server_name(server);
        event.u.mirror.cluster = world_region_name(server);
        event.u.mirror.external = external;
        world_post(&world, &event);
    }
    event =
        (struct event){.type = EVT_STREAM_CONFIG,
                       .u.stream_config = {
                           .server = world_server_name(server),
                           .cluster = world_region_name(server),
                           .account = config->account,
                           .stream = config->name,
                           .subjects = origin == NULL && !config->has_no_subjects ? subjects : NULL,
                           .origin = origin,
                           .external = external,
                           .retention = retention_of(config),
                           .sources = config->source,
                           .oldest_seq = store->count > 0 ? store->messages[0].seq : 0,
                           .oldest_ts_ns = store->messages[0].at_ns,
                           .raw = config_of(store)}};
    world_post(&world, &event);
}

void store_seconds(unsigned seconds)
{
    for (unsigned second = 0; second < seconds; second++) {
        world_second(&world);
        unheard_ns = world.is_alive[0] ? 100 * WORLD_MS : unheard_ns + NS_PER_S;
        for (unsigned i = 0; i < store_count; i++) {
            if (!stores[i].is_deleted && world.is_alive[server_of(&stores[i])]) {
                post_store(&stores[i]);
            }
        }
        for (unsigned server = 0; server < WORLD_SERVERS; server++) {
            struct event list = {.type = EVT_STREAMS,
                                 .u.streams = {.server = world_server_name(server),
                                               .cluster = world_region_name(server),
                                               .is_complete = true,
                                               .has_config = true}};
            if (world.is_alive[server]) {
                world_post(&world, &list);
            }
        }
    }
}

static void stop_primary(void)
{
    world.is_alive[0] = world.is_alive[1] = world.is_alive[2] = false;
    world_conn(&world, "rg1", CONN_LOST);
}

void store_kill_primary(void)
{
    stop_primary();
    store_seconds(20);
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_DOWN);
}

static void encode(void *lines, const struct event *event)
{
    event_encode(event, lines);
    strbuf_put_char(lines, '\n');
}

void store_hand_over(void)
{
    static struct event_texts texts;
    struct strbuf lines;
    strbuf_init(&lines, alloc_heap());
    for (unsigned part = 0; part < HAND_OVER_PARTS; part++) {
        hand_over_emit(world.model, (enum hand_over_part)part,
                       &(struct event_sink){&lines, encode});
    }
    const struct world old = world;
    world_end(&world);
    world_begin(&world, WORLD_SERVERS);
    world.leader = old.leader;
    world_pass(&world, old.at_ns - world.at_ns);
    if (!old.is_alive[0]) {
        stop_primary();
    }
    for (const char *line = lines.text, *end; (end = strchr(line, '\n')) != NULL; line = end + 1) {
        struct event event;
        assert_int_equal(event_decode(line, (size_t)(end - line), &event, &texts, NULL), ST_OK);
        world_post(&world, &event);
    }
    strbuf_destroy(&lines);
    store_seconds(4);
}

/* ---- what farshore makes of it ---- */

struct stream_fate store_fate(const struct store *store)
{
    const struct fate_options options = fate_as_configured(world.model);
    struct stream_fate fate;
    assert_true(stream_fate(
        world.model, model_find_stream(world.model, store->config.account, store->config.name),
        &options, &fate));
    return fate;
}

static void add_scanned_region(unsigned first, enum region_role role)
{
    *ready_add_region(&facts) = (struct ready_region){.name = world_region_name(first),
                                                      .role = role,
                                                      .servers = 3,
                                                      .listed = 3,
                                                      .is_own_link_up = true};
    for (unsigned server = first; server < first + 3; server++) {
        *ready_add_server(&facts) = (struct ready_server){.name = world_server_name(server),
                                                          .region = world_region_name(server),
                                                          .has_jetstream = true,
                                                          .has_listed = true};
    }
}

const struct ready_report *store_check(void)
{
    ready_report_end(&report);
    ready_facts_end(&facts);
    ready_facts_begin(&facts, alloc_heap());
    facts.mono_ns = model_mono_ns(world.model);
    add_scanned_region(0, ROLE_PRIMARY);
    add_scanned_region(3, ROLE_STANDBY);
    for (unsigned i = 0; i < store_count; i++) {
        const struct store_config *config = &stores[i].config;
        if (!stores[i].is_deleted) {
            struct ready_stream *row = ready_add_stream(&facts);
            row->account = config->account;
            row->name = config->name;
            row->region = world_region_name(server_of(&stores[i]));
            row->origin = config->origin != NULL ? config->origin->config.name : NULL;
            row->is_leader = true;
        }
    }
    ready_facts_settle(&facts);
    ready_evaluate(world.model, &facts, alloc_heap(), &report);
    return &report;
}

const struct store_plan *store_plan(const struct plan_request *request)
{
    static const struct plan_facts none;
    static const struct plan_request failover = {.verb = VERB_FAILOVER, .from = "rg1", .to = "rg2"};
    guard_report_end(&made.guards);
    plan_destroy(made.plan);
    made.plan = plan_make(world.model, &none, request != NULL ? request : &failover, alloc_heap());
    assert_non_null(made.plan);
    guard_evaluate(world.model, &none, made.plan, GUARD_ALL, alloc_heap(), &made.guards);
    return &made;
}

enum ready_result store_check_result(const struct ready_report *checked, const struct store *store)
{
    enum ready_result worst = READY_GO;
    const char *mirror = store_fate(store).mirror;
    for (const struct ready_check *check = checked->checks;
         check < checked->checks + checked->count; check++) {
        const char *name = text_equal(check->id, "coverage")   ? store->config.name
                           : text_equal(check->id, "complete") ? mirror
                                                               : NULL;
        for (uint32_t i = 0; name != NULL && i < check->item_count; i++) {
            const struct ready_item *item = &check->items[i];
            const char *slash = strchr(item->name, '/');
            if (slash != NULL && text_equal(item->account, store->config.account) &&
                text_equal(slash + 1, name) && item->result > worst) {
                worst = item->result;
            }
        }
    }
    return worst;
}

enum guard_state store_guard_state(const struct store_plan *planned, const struct store *store)
{
    enum guard_state worst = GUARD_GO;
    for (uint32_t i = 0; i < planned->guards.count; i++) {
        const struct guard_finding *row = &planned->guards.rows[i];
        if ((text_equal(row->id, "G4") || text_equal(row->id, "G7")) &&
            text_equal(row->reason.subject, store->config.name) &&
            text_equal(row->reason.account, store->config.account) && row->state > worst) {
            worst = row->state;
        }
    }
    return worst;
}

void store_begin(FILE *to)
{
    script = to;
    store_count = next_id = 0;
    clock_ns = 0;
    world_begin(&world, WORLD_SERVERS);
    world.leader = 6;
    ready_facts_begin(&facts, alloc_heap());
}

int store_end(void **state)
{
    (void)state;
    guard_report_end(&made.guards);
    plan_destroy(made.plan);
    made.plan = NULL;
    ready_report_end(&report);
    ready_facts_end(&facts);
    world_end(&world);
    return 0;
}

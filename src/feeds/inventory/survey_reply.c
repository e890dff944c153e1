/*
 * survey_reply.c - evaluate a survey's replies: servers, their clocks, and the logins.
 *
 * Rules: a clock is compared at the middle of the shortest round trip, which has the least error. A
 *        login works only if all its requests were answered.
 */
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/jsz.h"
#include "farshore/core/formats/login_refusal.h"
#include "farshore/core/formats/permission.h"
#include "farshore/net/nats_address.h"
#include "farshore/net/nats_expiry.h"
#include "feeds/decode/jsz_size.h"
#include "survey_impl.h"

#define KEY_NOT_FOUND 404

static void take_ping(struct survey *survey, struct survey_link *link,
                      const struct survey_request *tag, int64_t sent_mono_ns,
                      const struct nats_message *message)
{
    struct survey_server server;
    struct ready_region *region = &survey->facts->regions[tag->region];
    if (!survey_decode_ping(message->data, message->length, &server) ||
        strcmp(ready_region_of_server(survey->facts, server.cluster, server.domain),
               region->name) != 0) {
        return;
    }
    link->has_ping = true;
    struct ready_server *row = survey_server_of(survey->facts, server.name, region->name);
    int64_t trip_ns = message->mono_ns - sent_mono_ns;
    if (row == NULL || trip_ns < 0) {
        return;
    }
    survey_note_ping(link, tag->region, message->mono_ns, trip_ns);
    row->has_jetstream = row->has_jetstream || server.has_jetstream;
    row->has_gate = server.has_gate;
    survey_count_servers(survey->facts, region);
    if (server.assets > survey->assets[tag->region]) {
        survey->assets[tag->region] = server.assets;
    }
    if (server.time_ns > 0 && (!row->has_clock || trip_ns / 2 < row->error_ns)) {
        row->has_clock = true;
        row->error_ns = trip_ns / 2;
        row->offset_ns = server.time_ns - (tag->sent_wall_ns + trip_ns / 2);
    }
}

static void take_jsz(struct survey *survey, const struct survey_request *tag,
                     const struct nats_message *message)
{
    struct ready_region *region = &survey->facts->regions[tag->region];
    bool is_second = tag->kind == SURVEY_RESAMPLE;
    if (is_second != survey->facts->replicas.is_second) { /* too late to be the first sample */
        return;
    }
    bool is_listed = survey_decode_jsz(message->data, message->length, region->name, survey->facts);
    survey->open_resamples -= is_second && is_listed ? 1 : 0;
    survey_count_servers(survey->facts, region);
}

static void take_leaf_listener(struct ready_facts *facts, struct json_span body)
{
    struct jsz_reply reply;
    (void)jsz_decode_reply(body, &reply);
    const char *region = ready_region_of_server(facts, reply.server.cluster, reply.server.domain);
    for (uint32_t i = 0; json_has(reply.data, "leaf") && i < facts->server_count; i++) {
        struct ready_server *row = &facts->servers[i];
        if (text_equal(row->name, reply.server.name) && text_equal(row->region, region)) {
            row->has_varz = true;
            row->accepts_leaf_nodes = json_u64(reply.data, "leaf.port") > 0;
        }
    }
}

/* Servers that share a load balancer advertise one address, or others than the balancer's. */
static bool is_url_of_one_server(const char *url, const struct jsz_reply *varz)
{
    const char *address = nats_url_address(url);
    size_t label = strcspn(address, ".:"), count = 0;
    bool is_advertised = false;
    for (struct json_list urls = json_list(varz->data, "connect_urls"); json_list_string(&urls);) {
        is_advertised |= json_is_text(urls.item, "", address);
        count++;
    }
    return (is_advertised && count > 1) ||
           (label == strlen(varz->server.name) && strncmp(address, varz->server.name, label) == 0);
}

static void take_only_url(const struct survey_link *link, struct json_span body)
{
    struct ready_facts *facts = link->survey->facts;
    struct ready_region *region = &facts->regions[link->login->region];
    struct jsz_reply reply;
    if (link->login->url_count == 1 && jsz_decode_reply(body, &reply) &&
        text_equal(ready_region_of_server(facts, reply.server.cluster, reply.server.domain),
                   region->name)) {
        region->has_server_url |= is_url_of_one_server(link->login->urls[0], &reply);
    }
}

/* VARZ has only a certificate's end. A client port's is taken to last as long as those of the handshakes,
 * and any other from when the server loaded it. */
static void take_certificates(struct survey *survey, struct json_span body)
{
    static const struct {
        const char *path, *what;
    } ports[] = {{"data.tls_cert_not_after", "the server certificate"},
                 {"data.cluster.tls_cert_not_after", "the certificate for routes"},
                 {"data.gateway.tls_cert_not_after", "the certificate for gateways"},
                 {"data.leaf.tls_cert_not_after", "the certificate for leaf nodes"}};
    char server[SURVEY_TEXT_BYTES] = "";
    int64_t loaded_ns = 0, until_ns = 0;
    (void)json_get_text(body, "server.name", server, sizeof(server));
    (void)json_get_time(body, "data.config_load_time", &loaded_ns);
    for (size_t i = 0; i < ARRAY_COUNT(ports); i++) {
        if (json_get_time(body, ports[i].path, &until_ns)) {
            struct validity validity = {loaded_ns / NS_PER_S, until_ns / NS_PER_S};
            if (i == 0 && survey->certificate_life_s > 0) {
                validity.from_s = validity.until_s - survey->certificate_life_s;
            }
            ready_add_expiry(survey->facts, server, ports[i].what, validity);
        }
    }
}

static void take_system_account(struct survey_link *link, struct json_span body)
{
    if (json_is_text(body, "server.id", link->server_id)) {
        (void)json_get_text(body, "data.system_account", link->system_account,
                            sizeof(link->system_account));
    }
}

static void take_sizes(struct survey *survey, const struct survey_request *tag,
                       struct json_span body)
{
    struct survey_sizes *sizes = &survey->sizes;
    int64_t streams = 0, consumers = 0, most = 0;
    if (json_get_i64(body, "data.max_pending", &most) && most > 0 &&
        (sizes->max_pending_bytes == 0 || most < sizes->max_pending_bytes)) {
        sizes->max_pending_bytes = most;
    }
    if (tag->kind != SURVEY_COUNTS || tag->region != sizes->region ||
        !json_get_i64(body, "data.streams", &streams)) {
        return;
    }
    (void)json_get_i64(body, "data.consumers", &consumers);
    int64_t bytes = (jsz_bounded(streams) + jsz_bounded(consumers)) * JSZ_ITEM_BYTES;
    sizes->replies++;
    sizes->consumers += jsz_bounded(consumers);
    sizes->bytes += bytes;
    sizes->largest_bytes = bytes > sizes->largest_bytes ? bytes : sizes->largest_bytes;
}

enum survey_listing survey_choose_listing(const struct survey *survey)
{
    const struct survey_sizes *sizes = &survey->sizes;
    int64_t budget = jsz_budget_bytes(sizes->max_pending_bytes);
    if (sizes->consumers == 0) {
        return SURVEY_AT_ONCE;
    }
    if (sizes->largest_bytes > budget) {
        return SURVEY_NO_CONSUMERS;
    }
    /* A consumer with fewer replicas than its stream may run on a follower only. */
    return sizes->bytes > budget || survey->assets[sizes->region] > SURVEY_MANY_ASSETS
               ? SURVEY_IN_TURN
               : SURVEY_AT_ONCE;
}

static void take_rehearsal(struct survey *survey, const struct nats_message *message)
{
    struct ready_facts *facts = survey->facts;
    struct canary_result result;
    survey->open_rehearsal_reads -= survey->open_rehearsal_reads > 0 ? 1 : 0;
    if (canary_result_read(json_span(message->data, message->length), &result)) {
        facts->rehearsal = READY_REHEARSAL_PASSED;
        facts->last_rehearsal = result;
    } else if (message->status == KEY_NOT_FOUND && facts->rehearsal != READY_REHEARSAL_PASSED) {
        facts->rehearsal = READY_REHEARSAL_NEVER;
    }
}

static void take_streams_rehearsal(struct survey *survey, const struct nats_message *message)
{
    struct ready_facts *facts = survey->facts;
    struct rehearsal_result result;
    survey->open_rehearsal_reads -= survey->open_rehearsal_reads > 0 ? 1 : 0;
    if (rehearsal_result_read(json_span(message->data, message->length), &result)) {
        facts->streams_rehearsal = READY_REHEARSAL_PASSED;
        facts->last_streams_rehearsal = result;
    } else if (message->status == KEY_NOT_FOUND &&
               facts->streams_rehearsal != READY_REHEARSAL_PASSED) {
        facts->streams_rehearsal = READY_REHEARSAL_NEVER;
    }
}

/* The reply is empty before 2.10, which has no responder. */
static void take_user(struct survey_link *link, const struct nats_message *message)
{
    struct account_id account;
    const struct json_span body = json_span(message->data, message->length);
    link->has_user = true;
    (void)json_get_text(body, "server.cluster", link->cluster, sizeof(link->cluster));
    survey_decode_user(message->data, message->length, &link->user);
    link->publish = survey_copy_json(link->survey->facts, permission_read(body));
    if (account_read_user_info(message->data, message->length, &account)) {
        link->account = account;
    }
}

void survey_take_reply(struct survey_link *link, const struct nats_request *request,
                       const struct nats_message *message)
{
    struct survey_request tag;
    struct survey_server server;
    struct account_id account;
    const struct json_span body = json_span(message->data, message->length);
    memcpy(&tag, request->tag, sizeof(tag));
    switch (tag.kind) {
    case SURVEY_PING:
        link->is_ping_refused =
            link->is_ping_refused || message->status == NATS_STATUS_NO_RESPONDERS;
        take_ping(link->survey, link, &tag, request->sent_ns, message);
        return;
    case SURVEY_JSZ:
    case SURVEY_RESAMPLE:
        take_jsz(link->survey, &tag, message);
        return;
    case SURVEY_VARZ:
        take_leaf_listener(link->survey->facts, body);
        take_system_account(link, body);
        take_only_url(link, body);
        take_certificates(link->survey, body);
        take_sizes(link->survey, &tag, body);
        return;
    case SURVEY_COUNTS:
        take_sizes(link->survey, &tag, body);
        return;
    case SURVEY_USER:
        take_user(link, message);
        return;
    case SURVEY_CONNZ:
        if (account_read_connz(message->data, message->length, tag.about->server_id,
                               tag.about->client_id, &account)) {
            tag.about->account = account;
        }
        return;
    case SURVEY_SYS_PING:
        link->is_ping_refused = message->status == NATS_STATUS_NO_RESPONDERS;
        link->has_ping =
            link->has_ping || survey_decode_ping(message->data, message->length, &server);
        return;
    case SURVEY_REHEARSAL:
        take_rehearsal(link->survey, message);
        return;
    case SURVEY_STREAMS_REHEARSAL:
        take_streams_rehearsal(link->survey, message);
        return;
    case SURVEY_WATCHERS:
        survey_take_watcher(link, tag.region, message);
        return;
    case SURVEY_INFO:
        link->has_info = true;
        survey_decode_api(message->data, message->length, &link->info);
        link->usage = survey_copy_json(link->survey->facts, body);
        return;
    case SURVEY_NAMES:
        link->has_names = true;
        survey_decode_api(message->data, message->length, &link->names);
        return;
    }
}

/* ---- logins ---- */

/*
 * An API error means that the login is unable, except 10008 (no meta leader), which proves nothing.
 */
static enum ready_login_state state_of(const struct survey_answer *answer)
{
    return answer->is_answer                       ? READY_LOGIN_WORKS
           : answer->code == JS_ERR_NO_META_LEADER ? READY_LOGIN_SILENT
                                                   : READY_LOGIN_UNABLE;
}

static void evaluate_app(const struct survey_link *link, struct ready_login *row, const char **why)
{
    const struct survey_answer *first = &link->info;
    if (!link->has_info || !link->has_names) {
        row->state = READY_LOGIN_SILENT;
        *why = "the JetStream API did not respond";
        return;
    }
    if (link->info.is_answer) {
        first = &link->names;
    }
    row->state = state_of(first);
    *why = first->error[0] != '\0' ? first->error : "no responders: JetStream is not available";
}

static void evaluate_link(const struct survey_link *link, struct ready_login *row, const char **why)
{
    *why = link->reason[0] != '\0' ? link->reason : "the connection timed out";
    if (!link->is_up) {
        row->state = login_refusal_of(link->reason) != LOGIN_NOT_REFUSED ? READY_LOGIN_REFUSED
                                                                         : READY_LOGIN_SILENT;
        return;
    }
    if (link->is_forbidden) {
        row->state = READY_LOGIN_UNABLE;
        return;
    }
    if (link->login->use == SURVEY_APP) {
        evaluate_app(link, row, why);
    } else if (link->login->use == SURVEY_VIEW && link->survey->options->has_no_system_account) {
        row->state = link->user.is_answer ? READY_LOGIN_WORKS : READY_LOGIN_UNABLE;
        *why = SYS_USER_INFO " got no response: it needs nats-server 2.10, and permission";
    } else if (link->login->use != SURVEY_OBSERVE) {
        row->state = link->has_ping          ? READY_LOGIN_WORKS
                     : link->is_ping_refused ? READY_LOGIN_UNABLE
                                             : READY_LOGIN_SILENT;
        *why = link->is_ping_refused ? "no responders: the user is not in the system account"
                                     : "no server responded in time";
    }
}

static const char *account_of(struct survey *survey, const struct survey_link *link)
{
    if (link->account.key[0] == '\0') {
        return NULL;
    }
    ready_name_account(survey->facts, link->account.key, link->account.name);
    return ready_text(survey->facts, link->account.key);
}

/* Some servers report the token of a connection as its user. */
static bool may_be_token(const struct survey_login *login, const char *user)
{
    for (size_t i = 0; i < login->url_count; i++) {
        if (strchr(login->urls[i], '@') != NULL) {
            return true;
        }
    }
    return login->login.token != NULL && !text_equal(login->login.user, user);
}

static void settle_account(struct survey *survey, const struct survey_link *link)
{
    if (link->login->use != SURVEY_APP || !link->info.is_answer) {
        return;
    }
    struct ready_account *row = ready_add_account(survey->facts);
    if (row != NULL) {
        row->key = account_of(survey, link);
        row->region = ready_text(survey->facts, link->region->name);
        row->storage_bytes = link->info.storage;
        row->storage_limit_bytes = link->info.storage_limit;
        row->info = link->usage;
    }
}

static enum ready_login_kind kind_of(enum survey_use use)
{
    switch (use) {
    case SURVEY_SYS:
        return READY_LOGIN_SYS;
    case SURVEY_APP:
        return READY_LOGIN_APP;
    case SURVEY_OBSERVE:
        return READY_LOGIN_OBSERVE;
    case SURVEY_VIEW:
        break;
    }
    return READY_LOGIN_VIEW;
}

static void settle_login(struct survey *survey, const struct survey_link *link)
{
    struct ready_facts *facts = survey->facts;
    struct ready_login *row = ready_add_login(facts);
    const char *why = link->login->why;
    if (row == NULL) {
        return;
    }
    row->region = ready_text(facts, link->region->name);
    row->kind = kind_of(link->login->use);
    row->index = link->login->index;
    row->account = account_of(survey, link);
    row->has_permissions = link->user.is_answer;
    row->publish = link->publish;
    row->is_user_info_denied = link->is_user_info_denied;
    if (link->system_account[0] != '\0') {
        row->system_account = ready_text(facts, link->system_account);
        row->has_system_watchers = survey->has_system_watchers[link->login->region];
    }
    row->state = link->login->state;
    if (row->state == READY_LOGIN_WORKS) {
        row->validity = nats_login_validity(&link->login->login);
        evaluate_link(link, row, &why);
    }
    if (link->user.user[0] != '\0' && !may_be_token(link->login, link->user.user)) {
        row->user = ready_text(facts, link->user.user);
    }
    row->why = row->state == READY_LOGIN_WORKS ? NULL : ready_text(facts, why);
}

void survey_settle_logins(struct survey *survey)
{
    for (size_t i = 0; i < survey->options->login_count; i++) {
        settle_login(survey, &survey->links[i]);
        settle_account(survey, &survey->links[i]);
    }
}

/*
 * setup_facts.c - decode the replies that `farshore setup` is based on.
 *
 * Source: nats-server monitor.go (JSInfo, Accountz) and jetstream_api.go (JSApiStreamListResponse)
 * See:    setup_facts.h; tests/unit/setup/test_setup.c
 */
#include "setup_facts.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/actions/own_streams.h"
#include "farshore/base/text.h"
#include "farshore/core/canary.h"
#include "farshore/core/jsz.h"

#define NKEY_LENGTH 56

struct setup_account *setup_account_of(struct setup_facts *facts, const char *key)
{
    for (size_t i = 0; i < facts->account_count; i++) {
        if (strcmp(facts->accounts[i].key, key) == 0) {
            return &facts->accounts[i];
        }
    }
    struct setup_account *more =
        realloc(facts->accounts, (facts->account_count + 1) * sizeof(*more));
    if (more == NULL) {
        facts->is_out_of_memory = true;
        return NULL;
    }
    facts->accounts = more;
    struct setup_account *account = &more[facts->account_count++];
    *account = (struct setup_account){0};
    text_copy(account->key, sizeof(account->key), key);
    text_copy(account->name, sizeof(account->name), key);
    return account;
}

const struct setup_stream *setup_find_stream(const struct setup_account *account, const char *name)
{
    for (size_t i = 0; i < account->stream_count; i++) {
        if (strcmp(account->streams[i].name, name) == 0) {
            return &account->streams[i];
        }
    }
    return NULL;
}

bool setup_is_work_queue(const struct setup_stream *stream)
{
    return json_is_text(json_span_text(stream->config), "retention", "workqueue");
}

size_t setup_stream_count(const struct setup_facts *facts)
{
    size_t count = 0;
    for (size_t i = 0; i < facts->account_count; i++) {
        count += facts->accounts[i].stream_count;
    }
    return count;
}

struct jsz {
    struct setup_facts *facts;
    struct setup_account *account; /* being visited */
};

static bool on_account(void *context, const struct jsz_account *listed)
{
    struct jsz *jsz = context;
    jsz->account = listed->key[0] != '\0' ? setup_account_of(jsz->facts, listed->key) : NULL;
    if (jsz->account != NULL && listed->name[0] != '\0' && strcmp(listed->name, listed->key) != 0) {
        text_copy(jsz->account->name, sizeof(jsz->account->name), listed->name);
    }
    return jsz->account != NULL;
}

static void on_stream(void *context, const struct jsz_account *listed, struct json_reader *in)
{
    struct setup_account *account = ((struct jsz *)context)->account;
    struct jsz_stream stream;
    (void)listed;
    struct json_reader ahead = *in;
    account->has_streams = account->has_streams || json_next(&ahead) == JSON_OBJECT;
    if (jsz_read_stream(in, &stream) &&
        strcmp(stream.name, own_stream_table[OWN_LOCK].stream) == 0) {
        account->has_lock = true;
    }
}

const struct setup_account *setup_other_lock(const struct setup_facts *facts)
{
    const struct setup_account *other = NULL;
    for (size_t i = 0; i < facts->account_count; i++) {
        const struct setup_account *account = &facts->accounts[i];
        if (account->has_lock && account->is_first) {
            return NULL;
        }
        other = other == NULL && account->has_lock ? account : other;
    }
    return other;
}

void setup_take_jsz(struct setup_facts *facts, const char *text, size_t length)
{
    struct jsz jsz = {.facts = facts};
    const struct jsz_visitor visitor = {
        .context = &jsz, .on_account = on_account, .on_stream = on_stream};
    struct jsz_reply reply;
    struct jsz_summary summary;
    (void)jsz_decode_reply(json_span(text, length), &reply);
    if (reply.data.length == 0 || json_is_true(reply.data, "disabled")) {
        return;
    }
    (void)jsz_decode(reply.data, &visitor, &summary);
    if (summary.meta.size > facts->expected_servers) {
        facts->expected_servers = (unsigned)summary.meta.size;
    }
    const char *region = reply.server.cluster;
    facts->servers++;
    if (facts->lowest_version[0] == '\0' ||
        strverscmp(reply.server.version, facts->lowest_version) < 0) {
        text_copy(facts->lowest_version, sizeof(facts->lowest_version), reply.server.version);
    }
    /* A server in no cluster is the whole deployment. */
    facts->lock_servers += region[0] == '\0' || text_equal(region, facts->lock_region) ? 1 : 0;
    if (text_equal(region, facts->standby)) {
        facts->standby_servers++;
        text_copy(facts->standby_domain, sizeof(facts->standby_domain), reply.server.domain);
    } else if (text_equal(region, facts->primary)) {
        facts->primary_servers++;
        text_copy(facts->primary_domain, sizeof(facts->primary_domain), reply.server.domain);
    }
}

void setup_take_accountz(struct setup_facts *facts, const char *reply, size_t length)
{
    struct json_span data = json_get(json_span(reply, length), "data");
    struct account_id *system = &facts->system;
    if (system->key[0] == '\0') {
        (void)json_get_text(data, "system_account", system->key, sizeof(system->key));
    }
    struct json_span name = json_get(data, "account_detail.decoded_jwt.name");
    if (!json_is_text(name, "", "")) {
        (void)json_get_text(name, "", system->name, sizeof(system->name));
    }
}

bool setup_read_stream(const char *info, size_t length, struct setup_stream *out)
{
    struct json_span whole = json_span(info, length);
    struct json_span config = json_get(whole, "config");
    *out = (struct setup_stream){.last_seq = json_u64(whole, "state.last_seq"),
                                 .has_dropped = json_u64(whole, "state.first_seq") > 1};
    (void)json_get_text(config, "name", out->name, sizeof(out->name));
    (void)json_get_text(whole, "cluster.name", out->region, sizeof(out->region));
    if (json_get(config, "mirror.external").length <= strlen("null")) {
        (void)json_get_text(config, "mirror.name", out->origin, sizeof(out->origin));
    }
    out->config = out->name[0] != '\0' ? strndup(config.text, config.length) : NULL;
    return out->config != NULL;
}

static void add_stream(struct setup_facts *facts, struct setup_account *account,
                       struct json_span info)
{
    struct setup_stream stream;
    char name[SETUP_NAME_BYTES];
    if (json_get_text(info, "config.name", name, sizeof(name)) && canary_is_stream(name)) {
        return;
    }
    if (!setup_read_stream(info.text, info.length, &stream)) {
        text_copy(account->list_error, sizeof(account->list_error),
                  "STREAM.LIST returned a stream without a config");
        return;
    }
    struct setup_stream *more =
        realloc(account->streams, (account->stream_count + 1) * sizeof(*more));
    if (more == NULL) {
        facts->is_out_of_memory = true;
        free(stream.config);
        return;
    }
    account->streams = more;
    more[account->stream_count++] = stream;
}

size_t setup_take_list(struct setup_facts *facts, struct setup_account *account, const char *reply,
                       size_t length)
{
    struct json_span page = json_span(reply, length);
    size_t count = 0;
    for (struct json_list list = json_list(page, "streams"); json_list_object(&list); count++) {
        add_stream(facts, account, list.item);
    }
    for (struct json_list list = json_list(page, "missing"); json_list_string(&list); count++) {
        char name[SETUP_NAME_BYTES];
        (void)json_get_text(list.item, "", name, sizeof(name));
        if (!canary_is_stream(name)) {
            (void)snprintf(account->list_error, sizeof(account->list_error),
                           "the stream %s did not respond", name);
        }
    }
    return count;
}

bool setup_is_operator_mode(const struct setup_facts *facts)
{
    bool has_system = !facts->has_no_system_account || facts->account_count == 0;
    const char *key = has_system ? facts->system.key : facts->accounts[0].key;
    return key[0] == 'A' && strlen(key) == NKEY_LENGTH &&
           strspn(key, "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567") == NKEY_LENGTH;
}

void setup_facts_end(struct setup_facts *facts)
{
    for (size_t i = 0; i < facts->account_count; i++) {
        for (size_t k = 0; k < facts->accounts[i].stream_count; k++) {
            free(facts->accounts[i].streams[k].config);
            free(facts->accounts[i].streams[k].consumers);
        }
        free(facts->accounts[i].streams);
    }
    free(facts->accounts);
    facts->accounts = NULL;
    facts->account_count = 0;
}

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
#include "farshore/core/edit.h"
#include "farshore/core/json.h"

#define NKEY_LENGTH 56

struct span {
    const char *text;
    size_t length;
};

/* A member's value; an empty span when there is none. */
static struct span member(struct span object, const char *name)
{
    struct span value = {"", 0};
    return edit_find(object.text, object.length, name, &value.text, &value.length)
               ? value
               : (struct span){"", 0};
}

void setup_member_text(const char *object, size_t length, const char *name, char *out,
                       size_t out_bytes)
{
    struct span value = member((struct span){object, length}, name);
    struct json_reader in;
    out[0] = '\0';
    json_begin(&in, value.text, value.length);
    if (json_next(&in) == JSON_STRING) {
        (void)json_token_text(&in, out, out_bytes);
    }
}

static void member_name(struct span object, const char *name, char out[SETUP_NAME_BYTES])
{
    setup_member_text(object.text, object.length, name, out, SETUP_NAME_BYTES);
}

static bool enter_array(struct json_reader *in, struct span array)
{
    json_begin(in, array.text, array.length);
    return json_next(in) == JSON_ARRAY;
}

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

static void take_account(struct setup_facts *facts, struct span detail)
{
    char key[SETUP_NAME_BYTES], name[SETUP_NAME_BYTES];
    struct json_reader in;
    struct span stream;
    member_name(detail, "id", key);
    member_name(detail, "name", name);
    struct setup_account *account = key[0] != '\0' ? setup_account_of(facts, key) : NULL;
    if (account == NULL) {
        return;
    }
    if (name[0] != '\0' && strcmp(name, key) != 0) {
        text_copy(account->name, sizeof(account->name), name);
    }
    bool is_array = enter_array(&in, member(detail, "stream_detail"));
    while (is_array && json_object_element(&in, &stream.text, &stream.length)) {
        member_name(stream, "name", name);
        account->has_streams = true;
        account->has_lock =
            account->has_lock || strcmp(name, own_stream_table[OWN_LOCK].stream) == 0;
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

void setup_take_jsz(struct setup_facts *facts, const char *reply, size_t length)
{
    const struct span whole = {reply, length};
    struct span server = member(whole, "server"), data = member(whole, "data"), detail;
    struct span meta = member(data, "meta_cluster");
    char region[SETUP_NAME_BYTES];
    struct json_reader in;
    if (data.length == 0 || member(data, "disabled").length == strlen("true")) {
        return;
    }
    unsigned expected = (unsigned)json_member_u64(meta.text, meta.length, "cluster_size");
    facts->expected_servers =
        expected > facts->expected_servers ? expected : facts->expected_servers;
    facts->servers++;
    member_name(server, "cluster", region);
    /* A server in no cluster is the whole deployment. */
    facts->lock_servers += region[0] == '\0' || text_equal(region, facts->lock_region) ? 1 : 0;
    if (text_equal(region, facts->standby)) {
        facts->standby_servers++;
        member_name(server, "domain", facts->standby_domain);
    } else if (text_equal(region, facts->primary)) {
        facts->primary_servers++;
        member_name(server, "domain", facts->primary_domain);
    }
    bool is_array = enter_array(&in, member(data, "account_details"));
    while (is_array && json_object_element(&in, &detail.text, &detail.length)) {
        take_account(facts, detail);
    }
}

void setup_take_accountz(struct setup_facts *facts, const char *reply, size_t length)
{
    struct span data = member((struct span){reply, length}, "data");
    char text[SETUP_NAME_BYTES];
    member_name(data, "system_account", text);
    if (text[0] != '\0' && facts->system.key[0] == '\0') {
        text_copy(facts->system.key, sizeof(facts->system.key), text);
    }
    member_name(member(member(data, "account_detail"), "decoded_jwt"), "name", text);
    if (text[0] != '\0') {
        text_copy(facts->system.name, sizeof(facts->system.name), text);
    }
}

bool setup_read_stream(const char *info, size_t length, struct setup_stream *out)
{
    const struct span whole = {info, length};
    struct span config = member(whole, "config"), state = member(whole, "state");
    struct span mirror = member(config, "mirror");
    *out = (struct setup_stream){.has_dropped =
                                     json_member_u64(state.text, state.length, "first_seq") > 1};
    member_name(config, "name", out->name);
    member_name(member(whole, "cluster"), "name", out->region);
    if (member(mirror, "external").length <= strlen("null")) {
        member_name(mirror, "name", out->origin);
    }
    out->config = out->name[0] != '\0' ? strndup(config.text, config.length) : NULL;
    return out->config != NULL;
}

static void add_stream(struct setup_facts *facts, struct setup_account *account, struct span info)
{
    struct setup_stream stream;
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
    const struct span whole = {reply, length};
    struct json_reader in;
    struct span info;
    size_t count = 0;
    bool is_array = enter_array(&in, member(whole, "streams"));
    for (; is_array && json_object_element(&in, &info.text, &info.length); count++) {
        add_stream(facts, account, info);
    }
    is_array = enter_array(&in, member(whole, "missing"));
    for (; is_array && json_text_element(&in); count++) {
        char name[SETUP_NAME_BYTES];
        (void)json_token_text(&in, name, sizeof(name));
        (void)snprintf(account->list_error, sizeof(account->list_error),
                       "the stream %s did not respond", name);
    }
    return count;
}

bool setup_is_operator_mode(const struct setup_facts *facts)
{
    const char *key = facts->system.key;
    return key[0] == 'A' && strlen(key) == NKEY_LENGTH &&
           strspn(key, "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567") == NKEY_LENGTH;
}

void setup_facts_end(struct setup_facts *facts)
{
    for (size_t i = 0; i < facts->account_count; i++) {
        for (size_t k = 0; k < facts->accounts[i].stream_count; k++) {
            free(facts->accounts[i].streams[k].config);
        }
        free(facts->accounts[i].streams);
    }
    free(facts->accounts);
    facts->accounts = NULL;
    facts->account_count = 0;
}

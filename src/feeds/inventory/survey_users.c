/*
 * survey_users.c - list the connected users with their permissions: the clients' across JetStream domains,
 * and the leaf nodes' in a super-cluster.
 *
 * Facts: CONNZ has a user's JWT unless it is a bearer token, and never the permissions of a user in a
 *        configuration file. A scoped signing key's template, the account's defaults and an auth callout
 *        replace what the user's JWT says (nats-server auth.go, accounts.go buildInternalNkeyUser).
 *        CONNZ always names the signing key, and a scoped one also binds a bearer token and a callout's user.
 * See:   src/core/guards/domains/check_leaf.c; src/core/guards/mirrors/check_import.c;
 *        tests/unit/feeds/inventory/test_survey_users.c
 */
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/guards/leaf_link.h"
#include "farshore/core/guards/readiness_settings.h"
#include "farshore/core/util/json_out.h"
#include "farshore/net/nats_secret.h"
#include "survey_impl.h"

#define CONNECTIONS_MOST 2048 /* of one server: with their JWTs, about 3 MB */

/* ---- permissions ---- */

static bool has_entries(struct json_span permissions, const char *path)
{
    struct json_list list = json_list(permissions, path);
    return json_list_string(&list);
}

static bool restricts(struct json_span permissions)
{
    return has_entries(permissions, "pub.allow") || has_entries(permissions, "pub.deny") ||
           has_entries(permissions, "sub.allow") || has_entries(permissions, "sub.deny") ||
           json_type(permissions, "resp") == JSON_OBJECT;
}

/* The template of the account's scoped signing key; a missing value if the key has none. */
static struct json_span find_template(struct json_span account, struct json_span issuer)
{
    char key[SURVEY_TEXT_BYTES];
    bool has_key = json_get_text(issuer, "", key, sizeof(key));
    for (struct json_list keys = json_list(account, "signing_keys");
         has_key && json_list_object(&keys);) {
        if (json_is_text(keys.item, "key", key)) {
            return json_get(keys.item, "template");
        }
    }
    return (struct json_span){0};
}

/* The permissions that the server has taken from a JWT or a template; a missing value if they are hidden. */
static struct json_span find_granted(const struct survey_users *users, struct json_span connection,
                                     struct json_span claims)
{
    struct json_span account = json_span_text(users->claims), own = json_get(claims, "nats");
    struct json_span scoped = find_template(account, json_get(connection, "issuer_key"));
    if (scoped.length > 0) {
        return scoped;
    }
    bool is_of_account = json_is_text(claims, "iss", users->account) ||
                         json_is_text(own, "issuer_account", users->account);
    if (!is_of_account || account.length == 0 || has_entries(account, "authorization.auth_users")) {
        return (struct json_span){0};
    }
    scoped = find_template(account, json_get(claims, "iss"));
    return scoped.length > 0 ? scoped : own.length > 0 ? own : json_span_text("{}");
}

/* The user's publish permissions; a missing value if they cannot be known. */
static struct json_span find_publish(const struct survey_users *users, struct json_span connection,
                                     struct json_span claims)
{
    struct json_span account = json_span_text(users->claims);
    struct json_span own = find_granted(users, connection, claims);
    if (own.length == 0) {
        return own;
    }
    own = restricts(own) ? own : json_get(account, "default_permissions");
    if (json_type(own, "resp") == JSON_OBJECT && !has_entries(own, "pub.allow")) {
        return json_span_text("{\"deny\":[\">\"]}"); /* such a user may only reply */
    }
    struct json_span publish = json_get(own, "pub");
    if (publish.length == 0) {
        return json_span_text("{}");
    }
    bool is_template = memmem(publish.text, publish.length, "{{", 2) != NULL;
    return is_template ? (struct json_span){0} : publish;
}

/* Append the JWT's claims; nothing if the connection has none. */
static void decode_claims(struct json_span connection, struct strbuf *out)
{
    struct json_span jwt = json_get(connection, "jwt");
    const char *begin = jwt.length > 0 ? memchr(jwt.text, '.', jwt.length) : NULL;
    const char *end =
        begin != NULL ? memchr(begin + 1, '.', jwt.length - (size_t)(begin + 1 - jwt.text)) : NULL;
    if (end != NULL && !nats_secret_decode(out, begin + 1, (size_t)(end - begin - 1))) {
        strbuf_reset(out);
    }
}

/* ---- CONNZ ---- */

/* Two JWTs may have one name and different permissions. */
static void add_user(const struct survey_users *users, const char *name, struct json_span publish)
{
    struct ready_facts *facts = users->facts;
    for (uint32_t i = 0; i < facts->leaf.user_count; i++) {
        const struct ready_user *row = &facts->leaf.users[i];
        struct json_span known = json_span_text(row->publish);
        if (text_equal(row->name, name) && text_equal(row->account, users->account) &&
            text_equal(row->region, users->region) && known.length == publish.length &&
            (known.length == 0 || memcmp(known.text, publish.text, known.length) == 0)) {
            return;
        }
    }
    const struct ready_user user = {.account = users->account,
                                    .region = users->region,
                                    .name = ready_text(facts, name),
                                    .publish = survey_copy_json(facts, publish),
                                    .has_jwt = users->claims != NULL};
    struct ready_user *row = facts->has_failed ? NULL : ready_add_user(facts);
    if (row != NULL) {
        *row = user;
    }
}

static void take_connection(const struct survey_users *users, struct json_span connection,
                            bool may_show_token)
{
    char name[SURVEY_TEXT_BYTES] = "";
    (void)json_get_text(connection, "name", name, sizeof(name));
    bool is_leaf_node = json_is_text(connection, "kind", "Leafnode");
    bool is_own = strncmp(name, "farshore ", 9) == 0 || strncmp(name, "farshore/", 9) == 0;
    if (is_leaf_node != users->are_of_leaf_nodes || (is_own && !is_leaf_node)) {
        return;
    }
    TEXT_BUF_IN(claims, users->facts->alloc);
    decode_claims(connection, &claims);
    if (!json_get_text(json_span_buf(&claims), "name", name, sizeof(name)) && !may_show_token) {
        (void)json_get_text(connection, "authorized_user", name, sizeof(name));
    }
    add_user(users, name[0] != '\0' ? name : "(unnamed)",
             find_publish(users, connection, json_span_buf(&claims)));
}

void survey_take_users(void *context, struct json_span reply)
{
    const struct survey_users *users = context;
    char version[32] = "";
    uint64_t listed = 0;
    (void)json_get_text(reply, "server.ver", version, sizeof(version));
    bool may_show_token = strverscmp(version, "2.12") < 0; /* as the name of the user */
    for (struct json_list list = json_list(reply, "data.connections"); json_list_object(&list);) {
        take_connection(users, list.item, may_show_token);
        listed++;
    }
    if (listed >= CONNECTIONS_MOST) {
        add_user(users, NULL, (struct json_span){0});
    }
}

/* Each server of the region reports the same ones. */
static bool has_mappings(const struct survey_users *users)
{
    const struct ready_leaf *leaf = &users->facts->leaf;
    const struct ready_mappings *last =
        leaf->mapping_count > 0 ? &leaf->mappings[leaf->mapping_count - 1] : NULL;
    return last != NULL && text_equal(last->account, users->account) &&
           text_equal(last->region, users->region);
}

static void take_account(void *context, struct json_span reply)
{
    struct survey_users *users = context;
    if (users->claims == NULL) {
        users->claims =
            survey_copy_json(users->facts, json_get(reply, "data.account_detail.decoded_jwt.nats"));
    }
    struct json_span mappings = json_get(reply, "data.account_detail.mappings");
    const char *json = has_mappings(users) ? NULL : survey_copy_json(users->facts, mappings);
    struct ready_mappings *row = json != NULL ? ready_add_mappings(users->facts) : NULL;
    if (row != NULL) {
        *row = (struct ready_mappings){users->account, users->region, json};
    }
}

static void list_users(struct survey *survey, size_t region, const char *account,
                       bool are_of_leaf_nodes)
{
    struct survey_users users = {.facts = survey->facts,
                                 .account = account,
                                 .region = survey->facts->regions[region].name,
                                 .are_of_leaf_nodes = are_of_leaf_nodes};
    TEXT_BUF(body);
    struct json_out out = json_out_object(&body);
    json_text(&out, "account", account);
    (void)survey_gather(survey, region, SYS_PING_ACCOUNTZ, &out, take_account, &users);
    strbuf_reset(&body);
    out = json_out_object(&body);
    json_text(&out, "acc", account);
    json_bool(&out, "auth", true);
    json_int(&out, "limit", CONNECTIONS_MOST);
    if (!survey_gather(survey, region, SYS_PING_CONNZ, &out, survey_take_users, &users)) {
        add_user(&users, NULL, (struct json_span){0});
    }
}

void survey_list_users(struct survey *survey)
{
    const struct ready_facts *facts = survey->facts;
    const char *account = NULL;
    for (uint32_t at = 0; (account = leaf_next_account(facts, &at)) != NULL;) {
        for (size_t i = 0; i < facts->region_count; i++) {
            if (facts->regions[i].domain != NULL) {
                list_users(survey, i, account, false);
            }
        }
    }
}

/* ---- leaf nodes ---- */

static bool accepts_leaf_nodes(const struct ready_facts *facts, const char *region)
{
    for (uint32_t i = 0; i < facts->server_count; i++) {
        if (facts->servers[i].accepts_leaf_nodes && text_equal(facts->servers[i].region, region)) {
            return true;
        }
    }
    return false;
}

static bool has_import(const struct ready_values_group *group)
{
    for (uint32_t i = 0; i < group->count; i++) {
        if (group->rows[i].has_quiet_import) {
            return true;
        }
    }
    return false;
}

static bool has_line(const struct strbuf *lines, const char *wanted)
{
    for (const char *at = lines->text; *at != '\0';) {
        size_t length = strcspn(at, "\n");
        if (length == strlen(wanted) && memcmp(at, wanted, length) == 0) {
            return true;
        }
        at += length + strspn(at + length, "\n");
    }
    return false;
}

/* context: a strbuf, which gets a line for each account that has a leaf node. */
static void take_leaf_accounts(void *context, struct json_span reply)
{
    char account[SURVEY_TEXT_BYTES];
    for (struct json_list list = json_list(reply, "data.leafs"); json_list_object(&list);) {
        if (json_get_text(list.item, "account", account, sizeof(account)) &&
            !has_line(context, account)) {
            STRBUF_PUT(context, account, "\n");
        }
    }
}

/* CONNZ with the JWTs is large, so LEAFZ first shows which accounts need it. */
static void list_leaf_users(struct survey *survey, size_t region)
{
    TEXT_BUF(accounts);
    TEXT_BUF(body);
    struct json_out out = json_out_object(&body);
    (void)survey_gather(survey, region, SYS_PING_LEAFZ, &out, take_leaf_accounts, &accounts);
    for (struct ready_values_group group = {0}; ready_next_values(survey->facts, &group);) {
        if (has_import(&group) && has_line(&accounts, group.rows[0].account)) {
            list_users(survey, region, group.rows[0].account, true);
        }
    }
}

void survey_list_leaf_users(struct survey *survey)
{
    for (size_t i = 0; i < survey->facts->region_count; i++) {
        if (accepts_leaf_nodes(survey->facts, survey->facts->regions[i].name)) {
            list_leaf_users(survey, i);
        }
    }
}

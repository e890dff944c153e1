/*
 * credentials_operator.c - accounts and users in operator mode: JWTs and creds files.
 *
 * Why:   in operator mode an account has a key and a name, and the servers' APIs mix the two. A lab
 *        with passwords cannot show the faults that follow from that.
 * How:   as nsc does it: the operator and each account sign with a signing key. The servers get all
 *        account JWTs through a memory resolver.
 * Rules: only the users' seeds are stored. The other private keys are gone when this returns.
 * See:   accounts.c for the users; docs/tasks/lab.md "Operator mode and TLS"
 */
#include <stdio.h>
#include <string.h>

#include "credentials.h"
#include "farshore/base/file.h"
#include "farshore/base/text.h"
#include "farshore/core/util/json_out.h"
#include "jwt.h"

#define PRELOAD_SERVICE "lab.preload."

struct authority {
    struct jwt_key identity, signer;
};

struct keys {
    struct authority operator;
    struct authority accounts[LAB_ACCOUNTS_MAX - LAB_VIEW_ACCOUNT];
    int account_count;
    bool is_before_2_10, has_mirror_api;
};

static const struct authority *authority_of(const struct keys *keys, int account)
{
    return &keys->accounts[account - LAB_VIEW_ACCOUNT];
}

static const char *key_of(const struct keys *keys, int account)
{
    return authority_of(keys, account)->identity.public;
}

static bool create_authority(struct authority *out, enum jwt_kind kind)
{
    return jwt_key_create(&out->identity, kind) && jwt_key_create(&out->signer, kind);
}

static struct json_out begin_claims(struct strbuf *text, const char *type)
{
    strbuf_init(text, alloc_heap());
    struct json_out nats = json_out_object(text);
    json_text(&nats, "type", type);
    json_int(&nats, "version", 2);
    return nats;
}

/* Close the claims, append their JWT to out, and destroy them. */
static void end_claims(struct json_out *nats, struct strbuf *out, const struct jwt_key *issuer,
                       const struct jwt_key *subject, const char *name)
{
    json_close(nats, '}');
    jwt_put(out, issuer, subject->public, name, nats->buf);
    strbuf_destroy(nats->buf);
}

static void put_signer(struct json_out *nats, const struct authority *authority)
{
    json_open(nats, "signing_keys", '[');
    json_text(nats, NULL, authority->signer.public);
    json_close(nats, ']');
}

static void put_no_limits(struct json_out *nats)
{
    json_int(nats, "subs", -1);
    json_int(nats, "data", -1);
    json_int(nats, "payload", -1);
}

static void put_operator(struct strbuf *out, const struct keys *keys)
{
    struct strbuf text;
    struct json_out nats = begin_claims(&text, "operator");

    put_signer(&nats, &keys->operator);
    json_text(&nats, "system_account", key_of(keys, LAB_SYSTEM_ACCOUNT));
    end_claims(&nats, out, &keys->operator.identity, &keys->operator.identity, "lab");
}

static const struct account_share mirror_api = {.kind = SHARE_ONE_REPLY,
                                                .subject = SHARE_MIRROR_EXPORT};

static const char *type_of(const struct account_share *share)
{
    return share->kind == SHARE_EVENTS ? "stream" : "service";
}

static void open_share(struct json_out *nats, const struct account_share *share)
{
    json_open(nats, NULL, '{');
    json_text(nats, "subject", share->subject);
    json_text(nats, "type", type_of(share));
}

/*
 * The system account imports an unused service of each further account, so that each server loads those
 * at its start. When 2.9.10 loads an account only at its first use, it may leave its streams out of JSZ.
 */
static void open_preload(struct json_out *nats, int account)
{
    char subject[64];

    (void)snprintf(subject, sizeof(subject), PRELOAD_SERVICE "%s", accounts_name(account));
    open_share(nats, &(struct account_share){.kind = SHARE_ONE_REPLY, .subject = subject});
}

static void put_activation(struct json_out *import, const struct keys *keys,
                           const struct account_share *share)
{
    struct strbuf text;
    struct json_out nats = begin_claims(&text, "activation");

    json_text(&nats, "subject", share->subject);
    json_text(&nats, "kind", type_of(share));
    strbuf_put_char(json_out_key(import, "token"), '"'); /* a JWT needs no escapes */
    end_claims(&nats, import->buf, &authority_of(keys, accounts_number(share->exporter))->identity,
               &authority_of(keys, accounts_number(share->importer))->identity, "farshore");
    strbuf_put_char(import->buf, '"');
}

static void put_imports(struct json_out *nats, const struct keys *keys, int account)
{
    const struct account_share *share = NULL;

    json_open(nats, "imports", '[');
    for (size_t i = 0; (share = account_share_at(i)) != NULL; i++) {
        if (accounts_number(share->importer) == account) {
            open_share(nats, share);
            json_text(nats, "account", key_of(keys, accounts_number(share->exporter)));
            json_text_if_any(nats, "local_subject", share->renamed);
            put_activation(nats, keys, share);
            json_close(nats, '}');
        }
    }
    if (account >= 0 && keys->has_mirror_api) {
        open_share(nats, &mirror_api);
        json_text(nats, "account", key_of(keys, LAB_SYSTEM_ACCOUNT));
        json_text(nats, "local_subject", SHARE_MIRROR_IMPORT);
        json_close(nats, '}');
    }
    for (int i = 1; account == LAB_SYSTEM_ACCOUNT && i < keys->account_count; i++) {
        open_preload(nats, i);
        json_text(nats, "account", key_of(keys, i));
        json_close(nats, '}');
    }
    json_close(nats, ']');
}

static void put_exports(struct json_out *nats, const struct keys *keys, int account)
{
    const struct account_share *share = NULL;

    json_open(nats, "exports", '[');
    for (size_t i = 0; (share = account_share_at(i)) != NULL; i++) {
        if (accounts_number(share->exporter) == account && share->renamed == NULL) {
            open_share(nats, share);
            json_text_if_any(nats, "response_type",
                             share->kind == SHARE_MANY_REPLIES ? "Stream" : NULL);
            json_bool(nats, "token_req", true);
            json_close(nats, '}');
        }
    }
    if (account == LAB_SYSTEM_ACCOUNT && keys->has_mirror_api) {
        open_share(nats, &mirror_api);
        json_close(nats, '}');
    }
    if (account > 0) {
        open_preload(nats, account);
        json_close(nats, '}');
    }
    json_close(nats, ']');
}

static void put_mappings(struct json_out *nats, const struct keys *keys, int account)
{
    const struct share_mapping *mapping = NULL;

    json_open(nats, "mappings", '{');
    for (size_t i = 0; (mapping = share_mapping_at(i)) != NULL; i++) {
        bool is_rejected = keys->is_before_2_10 && share_mapping_needs_2_10(mapping);
        if (accounts_number(mapping->account) == account && !is_rejected) {
            json_open(nats, mapping->from, '[');
            json_open(nats, NULL, '{');
            json_text(nats, "subject", mapping->to);
            json_int(nats, "weight", 100);
            json_close(nats, '}');
            json_close(nats, ']');
        }
    }
    json_close(nats, '}');
}

static void put_account(struct strbuf *out, const struct keys *keys, int account)
{
    const struct authority *own = authority_of(keys, account);
    struct strbuf text;
    struct json_out nats = begin_claims(&text, "account");

    put_signer(&nats, own);
    json_open(&nats, "limits", '{');
    put_no_limits(&nats);
    json_int(&nats, "imports", -1);
    json_int(&nats, "exports", -1);
    json_bool(&nats, "wildcards", true);
    json_int(&nats, "conn", -1);
    json_int(&nats, "leaf", -1);
    if (account >= 0) {
        json_int(&nats, "mem_storage", -1);
        json_int(&nats, "disk_storage", -1);
        json_int(&nats, "streams", -1);
        json_int(&nats, "consumer", -1);
    }
    json_close(&nats, '}');
    put_imports(&nats, keys, account);
    put_exports(&nats, keys, account);
    put_mappings(&nats, keys, account);
    end_claims(&nats, out, &keys->operator.signer, &own->identity, accounts_name(account));
}

static enum fs_status write_conf(const struct lab_layout *layout, const struct keys *keys,
                                 struct err *err)
{
    struct strbuf out;

    strbuf_init(&out, alloc_heap());
    strbuf_put(&out, "operator: \"");
    put_operator(&out, keys);
    strbuf_printf(&out, "\"\nsystem_account: \"%s\"\nresolver: MEMORY\nresolver_preload {\n",
                  key_of(keys, LAB_SYSTEM_ACCOUNT));
    for (int i = LAB_VIEW_ACCOUNT; i < layout_account_count(layout); i++) {
        strbuf_printf(&out, "  # %s\n  %s: \"", accounts_name(i), key_of(keys, i));
        put_account(&out, keys, i);
        strbuf_put(&out, "\"\n");
    }
    strbuf_put(&out, "}\n");
    return dir_write_text(layout->dir, CREDENTIALS_CONF, &out, err);
}

/* An empty list is left out: the server takes it to allow nothing. */
static void put_allowed(struct json_out *nats, const char *verb, const char *const *subjects)
{
    if (subjects[0] == NULL) {
        return;
    }
    json_open(nats, verb, '{');
    json_open(nats, "allow", '[');
    for (size_t i = 0; subjects[i] != NULL; i++) {
        json_text(nats, NULL, subjects[i]);
    }
    json_close(nats, ']');
    json_close(nats, '}');
}

static enum fs_status write_creds(const char *folder, const struct authority *account,
                                  const struct lab_user *user, struct err *err)
{
    struct jwt_key key;
    struct strbuf text;
    struct strbuf out;
    char name[32];

    if (!jwt_key_create(&key, JWT_USER)) {
        return err_set(err, ST_IO, "libcrypto cannot create a key for the user %s", user->name);
    }
    struct json_out nats = begin_claims(&text, "user");
    put_no_limits(&nats);
    json_text(&nats, "issuer_account", account->identity.public);
    put_allowed(&nats, "pub", user->publish);
    put_allowed(&nats, "sub", user->subscribe);
    strbuf_init(&out, alloc_heap());
    strbuf_put(&out, "-----BEGIN NATS USER JWT-----\n");
    end_claims(&nats, &out, &account->signer, &key, user->name);
    strbuf_printf(&out,
                  "\n------END NATS USER JWT------\n\n"
                  "-----BEGIN USER NKEY SEED-----\n%s\n------END USER NKEY SEED------\n",
                  key.seed);
    explicit_bzero(&key, sizeof(key));
    (void)snprintf(name, sizeof(name), "%s.creds", user->name);
    return dir_write_text(folder, name, &out, err);
}

static enum fs_status write_users(const struct lab_layout *layout, const struct keys *keys,
                                  struct err *err)
{
    struct lab_user users[LAB_USERS_MAX];
    size_t count = accounts_users(layout_account_count(layout), layout_has_domains(layout), users);
    char folder[LAB_PATH_BYTES];
    TRY(dir_make_below(folder, sizeof(folder), layout->dir, "creds", err));

    for (size_t i = 0; i < count; i++) {
        TRY(write_creds(folder, authority_of(keys, users[i].account), &users[i], err));
    }
    return ST_OK;
}

enum fs_status credentials_write_operator(struct lab_layout *layout, struct err *err)
{
    struct keys keys = {.account_count = layout_account_count(layout),
                        .is_before_2_10 = layout->is_before_2_10,
                        .has_mirror_api = layout->has_quiet_mirrors};
    bool has_keys = create_authority(&keys.operator, JWT_OPERATOR);

    for (int i = LAB_VIEW_ACCOUNT; i < layout_account_count(layout) && has_keys; i++) {
        has_keys = create_authority(&keys.accounts[i - LAB_VIEW_ACCOUNT], JWT_ACCOUNT);
    }
    for (int i = LAB_SYSTEM_ACCOUNT; i < layout_account_count(layout) && has_keys; i++) {
        text_copy(layout->account_keys[i + 1], sizeof(layout->account_keys[0]), key_of(&keys, i));
    }
    enum fs_status status = has_keys ? write_conf(layout, &keys, err)
                                     : err_set(err, ST_IO, "libcrypto cannot create Ed25519 keys");
    if (status == ST_OK) {
        status = write_users(layout, &keys, err);
    }
    explicit_bzero(&keys, sizeof(keys));
    return status;
}

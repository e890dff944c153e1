/*
 * credentials_operator.c - accounts and users in operator mode: JWTs and creds files.
 *
 * Why:   in operator mode an account has a key and a name, and the servers' APIs mix the two. A lab
 *        with passwords cannot show the faults that follow from that.
 * How:   as nsc does it: the operator and each account sign with a signing key. The servers get all
 *        account JWTs through a memory resolver.
 * Rules: only the users' seeds are stored. The other private keys are gone when this returns.
 * See:   accounts.c for the users; docs/LAB.md "Operator mode and TLS"
 */
#include <stdio.h>
#include <string.h>

#include "credentials.h"
#include "farshore/base/file.h"
#include "farshore/base/text.h"
#include "farshore/core/json_out.h"
#include "jwt.h"

#define PRELOAD_SERVICE "lab.preload."

struct authority {
    struct jwt_key identity, signer;
};

struct keys {
    struct authority operator, system;
    struct authority accounts[LAB_ACCOUNTS_MAX];
    int account_count;
};

static const struct authority *authority_of(const struct keys *keys, int account)
{
    return account == LAB_SYSTEM_ACCOUNT ? &keys->system : &keys->accounts[account];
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
    json_text(&nats, "system_account", keys->system.identity.public);
    end_claims(&nats, out, &keys->operator.identity, &keys->operator.identity, "lab");
}

/* Open the export or import of an account's service: APP's is farshore's, the others are unused. */
static void open_service(struct json_out *nats, int account)
{
    char unused[64];

    (void)snprintf(unused, sizeof(unused), PRELOAD_SERVICE "%s", accounts_name(account));
    json_open(nats, NULL, '{');
    json_text_if_any(nats, "name", account == 0 ? "farshore" : NULL);
    json_text(nats, "subject", account == 0 ? LAB_RUN_SERVICE : unused);
    json_text(nats, "type", "service");
}

static void put_activation(struct json_out *import, const struct keys *keys)
{
    struct strbuf text;
    struct json_out nats = begin_claims(&text, "activation");

    json_text(&nats, "subject", LAB_RUN_SERVICE);
    json_text(&nats, "kind", "service");
    strbuf_put_char(json_out_key(import, "token"), '"'); /* a JWT needs no escapes */
    end_claims(&nats, import->buf, &keys->accounts[0].identity, &keys->system.identity, "farshore");
    strbuf_put_char(import->buf, '"');
}

/*
 * The export of APP is private, so its import carries an activation token.
 *
 * The other imports are never used: they make each server load those accounts at its start. When
 * 2.9.10 loads an account only at its first use, it may leave the account's streams out of JSZ.
 */
static void put_imports(struct json_out *nats, const struct keys *keys)
{
    json_open(nats, "imports", '[');
    for (int i = 0; i < keys->account_count; i++) {
        open_service(nats, i);
        json_text(nats, "account", keys->accounts[i].identity.public);
        if (i == 0) {
            put_activation(nats, keys);
        }
        json_close(nats, '}');
    }
    json_close(nats, ']');
}

static void put_export(struct json_out *nats, int account)
{
    json_open(nats, "exports", '[');
    open_service(nats, account);
    if (account == 0) {
        json_bool(nats, "token_req", true);
    }
    json_close(nats, '}');
    json_close(nats, ']');
}

static void put_mappings(struct json_out *nats)
{
    json_open(nats, "mappings", '{');
    for (size_t i = 0; i < LAB_MAPPINGS; i++) {
        json_open(nats, lab_mappings[i].from, '[');
        json_open(nats, NULL, '{');
        json_text(nats, "subject", lab_mappings[i].to);
        json_int(nats, "weight", 100);
        json_close(nats, '}');
        json_close(nats, ']');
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
    if (account != LAB_SYSTEM_ACCOUNT) {
        json_int(&nats, "mem_storage", -1);
        json_int(&nats, "disk_storage", -1);
        json_int(&nats, "streams", -1);
        json_int(&nats, "consumer", -1);
    }
    json_close(&nats, '}');
    if (account == LAB_SYSTEM_ACCOUNT) {
        put_imports(&nats, keys);
    } else {
        put_export(&nats, account);
    }
    if (account == 0) {
        put_mappings(&nats);
    }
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
                  keys->system.identity.public);
    for (int i = LAB_SYSTEM_ACCOUNT; i < layout_account_count(layout); i++) {
        strbuf_printf(&out, "  # %s\n  %s: \"", accounts_name(i),
                      authority_of(keys, i)->identity.public);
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
    enum fs_status status = dir_make_below(folder, sizeof(folder), layout->dir, "creds", err);

    for (size_t i = 0; i < count && status == ST_OK; i++) {
        status = write_creds(folder, authority_of(keys, users[i].account), &users[i], err);
    }
    return status;
}

enum fs_status credentials_write_operator(struct lab_layout *layout, struct err *err)
{
    struct keys keys = {.account_count = layout_account_count(layout)};
    bool has_keys = create_authority(&keys.operator, JWT_OPERATOR) &&
                    create_authority(&keys.system, JWT_ACCOUNT);

    for (int i = 0; i < layout_account_count(layout) && has_keys; i++) {
        has_keys = create_authority(&keys.accounts[i], JWT_ACCOUNT);
    }
    for (int i = LAB_SYSTEM_ACCOUNT; i < layout_account_count(layout) && has_keys; i++) {
        text_copy(layout->account_keys[i + 1], sizeof(layout->account_keys[0]),
                  authority_of(&keys, i)->identity.public);
    }
    enum fs_status status = has_keys ? write_conf(layout, &keys, err)
                                     : err_set(err, ST_IO, "libcrypto cannot create Ed25519 keys");
    if (status == ST_OK) {
        status = write_users(layout, &keys, err);
    }
    explicit_bzero(&keys, sizeof(keys));
    return status;
}

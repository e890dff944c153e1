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
#include "farshore/base/text.h"
#include "jwt.h"
#include "lab/env/files.h"

#define PRELOAD_SERVICE "lab.preload."
#define NO_LIMITS "\"subs\":-1,\"data\":-1,\"payload\":-1"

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

static void begin_claims(struct strbuf *nats, const char *type)
{
    strbuf_init(nats, alloc_heap());
    strbuf_printf(nats, "{\"type\":\"%s\",\"version\":2", type);
}

/* Close the claims, append their JWT to out, and destroy them. */
static void end_claims(struct strbuf *nats, struct strbuf *out, const struct jwt_key *issuer,
                       const struct jwt_key *subject, const char *name)
{
    strbuf_put_char(nats, '}');
    jwt_put(out, issuer, subject->public, name, nats);
    strbuf_destroy(nats);
}

static void put_operator(struct strbuf *out, const struct keys *keys)
{
    struct strbuf nats;

    begin_claims(&nats, "operator");
    strbuf_printf(&nats, ",\"signing_keys\":[\"%s\"],\"system_account\":\"%s\"",
                  keys->operator.signer.public, keys->system.identity.public);
    end_claims(&nats, out, &keys->operator.identity, &keys->operator.identity, "lab");
}

/*
 * The export of APP is private, so its import carries an activation token.
 *
 * The other imports are never used: they make each server load those accounts at its start. When
 * 2.9.10 loads an account only at its first use, it may leave the account's streams out of JSZ.
 */
static void put_imports(struct strbuf *out, const struct keys *keys)
{
    const struct jwt_key *exporter = &keys->accounts[0].identity;
    struct strbuf nats;

    strbuf_printf(out,
                  ",\"imports\":[{\"name\":\"farshore\",\"subject\":\"" LAB_RUN_SERVICE
                  "\",\"type\":\"service\",\"account\":\"%s\",\"token\":\"",
                  exporter->public);
    begin_claims(&nats, "activation");
    strbuf_put(&nats, ",\"subject\":\"" LAB_RUN_SERVICE "\",\"kind\":\"service\"");
    end_claims(&nats, out, exporter, &keys->system.identity, "farshore");
    strbuf_put(out, "\"}");
    for (int i = 1; i < keys->account_count; i++) {
        strbuf_printf(
            out, ",{\"subject\":\"" PRELOAD_SERVICE "%s\",\"type\":\"service\",\"account\":\"%s\"}",
            accounts_name(i), keys->accounts[i].identity.public);
    }
    strbuf_put_char(out, ']');
}

static void put_export(struct strbuf *out)
{
    strbuf_put(out, ",\"exports\":[{\"name\":\"farshore\",\"subject\":\"" LAB_RUN_SERVICE
                    "\",\"type\":\"service\",\"token_req\":true}],\"mappings\":{");
    for (size_t i = 0; i < LAB_MAPPINGS; i++) {
        strbuf_printf(out, "%s\"%s\":[{\"subject\":\"%s\",\"weight\":100}]", i > 0 ? "," : "",
                      lab_mappings[i].from, lab_mappings[i].to);
    }
    strbuf_put_char(out, '}');
}

static void put_account(struct strbuf *out, const struct keys *keys, int account)
{
    const struct authority *own = authority_of(keys, account);
    struct strbuf nats;

    begin_claims(&nats, "account");
    strbuf_printf(&nats,
                  ",\"signing_keys\":[\"%s\"],\"limits\":{" NO_LIMITS
                  ",\"imports\":-1,\"exports\":-1,\"wildcards\":true,\"conn\":-1,\"leaf\":-1%s}",
                  own->signer.public,
                  account == LAB_SYSTEM_ACCOUNT
                      ? ""
                      : ",\"mem_storage\":-1,\"disk_storage\":-1,\"streams\":-1,\"consumer\":-1");
    if (account == LAB_SYSTEM_ACCOUNT) {
        put_imports(&nats, keys);
    } else if (account == 0) {
        put_export(&nats);
    } else {
        strbuf_printf(&nats,
                      ",\"exports\":[{\"subject\":\"" PRELOAD_SERVICE "%s\",\"type\":\"service\"}]",
                      accounts_name(account));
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
    return files_write_text(layout->dir, CREDENTIALS_CONF, &out, err);
}

/* An empty list is left out: the server takes it to allow nothing. */
static void put_allowed(struct strbuf *nats, const char *verb, const char *const *subjects)
{
    if (subjects[0] == NULL) {
        return;
    }
    strbuf_printf(nats, ",\"%s\":{\"allow\":[", verb);
    for (size_t i = 0; subjects[i] != NULL; i++) {
        strbuf_printf(nats, "%s\"%s\"", i > 0 ? "," : "", subjects[i]);
    }
    strbuf_put(nats, "]}");
}

static enum fs_status write_creds(const char *folder, const struct authority *account,
                                  const struct lab_user *user, struct err *err)
{
    struct jwt_key key;
    struct strbuf nats;
    struct strbuf out;
    char name[32];

    if (!jwt_key_create(&key, JWT_USER)) {
        return err_set(err, ST_IO, "libcrypto cannot create a key for the user %s", user->name);
    }
    begin_claims(&nats, "user");
    strbuf_printf(&nats, "," NO_LIMITS ",\"issuer_account\":\"%s\"", account->identity.public);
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
    return files_write_text(folder, name, &out, err);
}

static enum fs_status write_users(const struct lab_layout *layout, const struct keys *keys,
                                  struct err *err)
{
    struct lab_user users[LAB_USERS_MAX];
    size_t count = accounts_users(layout_account_count(layout), users);
    char folder[LAB_PATH_BYTES];
    enum fs_status status = files_make_below(folder, sizeof(folder), layout->dir, "creds", err);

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

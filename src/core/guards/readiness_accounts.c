/*
 * readiness_accounts.c - account names, and which login is in which account.
 *
 * Rules: accounts are compared by key and shown by name. The model's name comes first, because every
 *        other command shows it. Accounts that have the same name are shown by their keys.
 * See:   docs/reference/checks.md "Accounts in the check"; tests/unit/core/readiness/test_readiness_account.c
 */
#include "core/guards/readiness_impl.h"

#include "farshore/base/text.h"
#include "farshore/core/views/view_account.h"

/* ---- names ---- */

const char *ready_account_name(const struct ready_ctx *ctx, const char *key)
{
    const char *name = view_account_name(ctx->model, key);
    if (!text_equal(name, key)) {
        return name;
    }
    name = ready_find_account_name(ctx->facts, key); /* the model knows accounts with streams */
    if (name == NULL || !text_equal(view_account_key(ctx->model, name), name)) {
        return key;
    }
    for (uint32_t i = 0; i < ctx->facts->name_count; i++) {
        const struct ready_account_name *other = &ctx->facts->names[i];
        if (text_equal(other->name, name) && !text_equal(other->key, key)) {
            return key;
        }
    }
    return name;
}

const char *ready_account_key(const struct ready_ctx *ctx, const char *name)
{
    const char *key = view_account_key(ctx->model, name);
    for (uint32_t i = 0; text_equal(key, name) && i < ctx->facts->name_count; i++) {
        if (text_equal(ctx->facts->names[i].name, name)) {
            key = ctx->facts->names[i].key;
        }
    }
    return key;
}

const char *ready_name_item(struct ready_ctx *ctx, char room[READY_NAME_BYTES], const char *key,
                            const char *stream)
{
    ctx->item_account = key;
    return ready_stream_name(room, ready_account_name(ctx, key), stream);
}

/* ---- accounts with mirrors ---- */

/* Streams are sorted by account. */
bool ready_next_mirrored(const struct ready_ctx *ctx, struct ready_mirrored *account)
{
    account->mirrors = 0;
    for (; account->next < ctx->facts->stream_count; account->next++) {
        const struct ready_stream *row = &ctx->facts->streams[account->next];
        if (account->mirrors > 0 && !text_equal(row->account, account->key)) {
            break;
        }
        if (ready_is_mirror(ctx, row) && account->mirrors++ == 0) {
            account->key = row->account;
            account->mirror = row->name;
        }
    }
    return account->mirrors > 0;
}

/* ---- logins ---- */

bool ready_has_no_urls(const struct ready_ctx *ctx, const char *region)
{
    for (uint32_t i = 0; i < ctx->facts->region_count; i++) {
        if (text_equal(ctx->facts->regions[i].name, region)) {
            return ctx->facts->regions[i].has_no_urls;
        }
    }
    return false;
}

const char *ready_acting_region(const struct ready_ctx *ctx)
{
    if (ctx->strategy->scope(ctx->standby) != NULL || !ready_has_no_urls(ctx, ctx->standby)) {
        return ctx->standby;
    }
    for (uint32_t i = 0; i < ctx->facts->region_count; i++) {
        const struct ready_region *region = &ctx->facts->regions[i];
        if (!region->has_no_urls && !text_equal(region->name, ctx->primary)) {
            return region->name;
        }
    }
    return ctx->standby;
}

const struct ready_login *ready_first_login(const struct ready_ctx *ctx, const char *region,
                                            enum ready_login_kind kind)
{
    for (uint32_t i = 0; i < ctx->facts->login_count; i++) {
        const struct ready_login *login = &ctx->facts->logins[i];
        if (login->kind == kind && login->index == 0 && text_equal(login->region, region)) {
            return login;
        }
    }
    return NULL;
}

const struct ready_login *ready_login_in(const struct ready_ctx *ctx, const char *region,
                                         const char *key)
{
    for (uint32_t i = 0; key != NULL && i < ctx->facts->login_count; i++) {
        const struct ready_login *login = &ctx->facts->logins[i];
        if (login->kind == READY_LOGIN_APP && text_equal(login->region, region) &&
            text_equal(login->account, key)) {
            return login;
        }
    }
    return NULL;
}

bool ready_is_in_wrong_account(const struct ready_ctx *ctx, const struct ready_login *login)
{
    struct ready_mirrored account = {0};
    bool has_mirrors = false;
    if (login->kind != READY_LOGIN_APP || login->account == NULL) {
        return false;
    }
    for (uint32_t i = 0; i < ctx->facts->login_count; i++) {
        const struct ready_login *other = &ctx->facts->logins[i];
        if (other != login && other->kind == READY_LOGIN_APP &&
            text_equal(other->region, login->region)) {
            return false;
        }
    }
    while (ready_next_mirrored(ctx, &account)) {
        if (text_equal(account.key, login->account)) {
            return false;
        }
        has_mirrors = true;
    }
    return has_mirrors;
}

/* ---- farshore's own buckets ---- */

const char *ready_lock_region(const struct ready_ctx *ctx)
{
    const char *reported = ctx->facts->lock_region;
    bool is_in_danger = text_equal(reported, ctx->primary) && ctx->standby != NULL;
    return reported != NULL && !is_in_danger && !strategy_is_across_domains(ctx->strategy)
               ? reported
               : ctx->standby;
}

const struct ready_account *ready_find_account(const struct ready_ctx *ctx, const char *region,
                                               const char *key)
{
    for (uint32_t i = 0; key != NULL && i < ctx->facts->account_count; i++) {
        const struct ready_account *row = &ctx->facts->accounts[i];
        if (text_equal(row->region, region) && text_equal(row->key, key)) {
            return row;
        }
    }
    return NULL;
}

/* The one account of all mirrors, or of all streams; NULL: none, or several. */
static const char *only_account(const struct ready_ctx *ctx, bool is_of_mirrors)
{
    const char *account = NULL;
    for (uint32_t i = 0; i < ctx->facts->stream_count; i++) {
        const struct ready_stream *row = &ctx->facts->streams[i];
        if (!is_of_mirrors || ready_is_mirror(ctx, row)) {
            if (account != NULL && !text_equal(account, row->account)) {
                return NULL;
            }
            account = row->account;
        }
    }
    return account;
}

static const char *first_account(const struct ready_ctx *ctx, enum ready_login_kind kind)
{
    const struct ready_login *login = ready_first_login(ctx, ready_acting_region(ctx), kind);
    if (login == NULL || login->account == NULL) {
        login = ready_first_login(ctx, ready_lock_region(ctx), kind);
    }
    if (login == NULL || login->account == NULL) { /* this machine may not reach the standby */
        login = ready_first_login(ctx, ctx->primary, kind);
    }
    return login != NULL && !ready_is_in_wrong_account(ctx, login) ? login->account : NULL;
}

const char *ready_own_account(const struct ready_ctx *ctx)
{
    const char *account = first_account(ctx, READY_LOGIN_APP);
    account = account != NULL ? account : first_account(ctx, READY_LOGIN_OBSERVE);
    account = account != NULL ? account : only_account(ctx, true);
    return account != NULL ? account : only_account(ctx, false);
}

/*
 * check_import.c - can a leaf node reach the consumer API through the mirrors' import, although its user may not?
 *
 * Facts: the servers refuse $NRG.> to clients, but not to leaf nodes. A mirror on a leaf node with the import's
 *        prefix as its external API copies any stream of the account.
 * Rules: the import gives an unrestricted user nothing that its team has withheld.
 * See:   docs/reference/security.md "The mirrors' import"; tests/unit/core/guards/mirrors/test_check_import.c
 */
#include "core/guards/readiness_impl.h"
#include "farshore/core/formats/account_shares.h"
#include "farshore/core/formats/permission.h"

#define DENY "deny `$NRG.>` to the user of each leaf node, and connect that leaf node again"
#define ANY_CREATE SHARE_MIRROR_API ".CONSUMER.CREATE.STREAM"

/* False if its permissions are not known. */
static bool judge_user(struct ready_ctx *ctx, const struct ready_user *user)
{
    char name[READY_NAME_BYTES];
    struct json_span publish = json_span_text(user->publish);
    if (user->name == NULL) { /* not all connections were listed */
        return false;
    }
    ready_name_item(ctx, name, user->account, user->name);
    if (user->publish == NULL) {
        ITEM(ctx, READY_GO, name, "has a leaf node in ", user->region,
             "; the servers do not report its permissions");
        return false;
    }
    if (!permission_allows(publish, ANY_CREATE)) {
        ITEM(ctx, READY_GO, name, "has a leaf node in ", user->region,
             ", and may not use the import");
    } else if (permission_allows(publish, SHARE_MIRROR_EXPORT)) {
        ITEM(ctx, READY_GO, name, "has a leaf node in ", user->region,
             ", and its permissions allow the consumer API anyway");
    } else {
        ready_add_remedy_once(ctx, DENY);
        ITEM(ctx, READY_STOP, name, "has a leaf node in ", user->region,
             " and is denied the consumer API, but can read every stream of its account "
             "through " SHARE_MIRROR_API);
    }
    return true;
}

static void check_import(struct ready_ctx *ctx)
{
    bool are_all_known = true;
    for (uint32_t i = 0; i < ctx->facts->leaf.user_count; i++) {
        are_all_known = judge_user(ctx, &ctx->facts->leaf.users[i]) && are_all_known;
    }
    EVIDENCE(ctx, ctx->check->result == READY_STOP
                      ? "a leaf node can read streams that its user is denied"
                      : "no leaf node is known to gain rights by the import");
    if (!are_all_known) {
        EVIDENCE(ctx, "; not all users' permissions can be read");
        ready_add_remedy_once(ctx, DENY);
        ctx->check->is_unchecked = true;
    }
}

/* Across domains, the users that a survey lists are those of clients. */
static bool has_leaf_users(const struct ready_ctx *ctx)
{
    return !strategy_is_across_domains(ctx->strategy) && ctx->facts->leaf.user_count > 0;
}

const struct ready_check_def ready_check_import = {
    .id = "import",
    .title = "no leaf node gains rights by the mirrors' import",
    .consequence = "A leaf node can read streams and change consumers that its user is denied.",
    .unknown = COULD_NOT_CHECK("whether a leaf node can use the mirrors' import"),
    .applies = has_leaf_users,
    .run = check_import,
};

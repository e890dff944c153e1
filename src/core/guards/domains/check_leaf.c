/*
 * check_leaf.c - the checks that only JetStream domains have: `link` and `updaters`.
 *
 * Why:   a dead domain cannot be fenced, so the closed link is the fence. And one update of a stream by an
 *        application promotes a mirror for good, unless its origin's subjects are reserved there.
 * See:   include/farshore/core/guards/leaf_link.h; tests/unit/core/guards/domains/test_leaf_link.c
 */
#include <string.h>

#include "core/guards/readiness_impl.h"
#include "core/util/wildcard.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/domain_access.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/pair_notes.h"
#include "farshore/core/guards/leaf_link.h"
#include "farshore/core/views/view_account_api.h"

#define NAMED_MOST 3

/* False if the check has nothing to go by; it has then said why. */
static bool need_pairs(struct ready_ctx *ctx, const char *what)
{
    uint32_t at = 0;
    if (!view_has_system_account(ctx->model)) {
        ready_leave_unchecked(ctx, what);
        return false;
    }
    if (!ready_need_region(ctx, ctx->primary) || !ready_need_region(ctx, ctx->standby)) {
        return false;
    }
    if (leaf_next_account(ctx->facts, &at) == NULL) {
        return ready_need_mirrors(ctx);
    }
    return true;
}

/* ---- link ---- */

static void judge_crossing(struct ready_ctx *ctx, const struct ready_crossing *row)
{
    char name[READY_NAME_BYTES];
    ready_name_item(ctx, name, row->account, row->to);
    if (row->state == LEAF_OPEN) {
        ITEM(ctx, READY_STOP, name, "messages on ", row->text, " cross from ", row->from, " to ",
             row->to);
    } else if (row->state == LEAF_CLOSED) {
        ITEM(ctx, READY_GO, name, "no message or ack of a stream crosses from ", row->from, " to ",
             row->to);
    } else {
        ITEM(ctx, READY_UNKNOWN, name, "unknown what crosses from ", row->from, " to ", row->to,
             ": ", row->text);
    }
}

static void check_link(struct ready_ctx *ctx)
{
    const struct ready_leaf *leaf = &ctx->facts->leaf;
    if (!need_pairs(ctx, "the subjects that cross the link are")) {
        return;
    }
    if (leaf_state_of(ctx->facts) == LEAF_UNKNOWN && ready_has_untested_login(ctx->facts)) {
        ctx->check->is_unchecked = true;
        EVIDENCE(ctx, "the test of the link needs the operator's logins");
        return;
    }
    for (uint32_t i = 0; i < leaf->crossing_count; i++) {
        judge_crossing(ctx, &leaf->crossings[i]);
    }
    switch (leaf_state_of(ctx->facts)) {
    case LEAF_OPEN:
        EVIDENCE(ctx, "the link is open: after a failover, a returned ", ctx->primary,
                 " would store every publish a second time and take acks");
        REMEDY(ctx, "limit the leaf node's user to replication: `farshore setup link` prints its "
                    "permissions");
        break;
    case LEAF_CLOSED:
        EVIDENCE(ctx, "the link is closed in both directions");
        break;
    case LEAF_UNKNOWN:
        ready_raise(ctx, READY_UNKNOWN);
        EVIDENCE(ctx, "unknown whether the link is closed");
        REMEDY(ctx, "remove the cause, and run `farshore check` again");
        break;
    }
    if (leaf->unstored != NULL) {
        ready_raise(ctx, READY_WARN);
        EVIDENCE(ctx, "; the result could not be stored in ", leaf->unstored,
                 ", so a failover would not know it");
        ADD_REMEDY(ctx,
                   "create the buckets with `farshore setup`, and allow the first operator.app "
                   "login to publish to " LEAF_RESULT_SUBJECT);
    }
}

const struct ready_check_def ready_check_link = {
    .id = "link",
    .title = "the link carries only replication",
    .consequence = "If {primary} returns after a failover, both regions may store the same "
                   "messages and take each other's acks.",
    .unknown = COULD_NOT_CHECK("that the link between the regions carries only replication"),
    .is_of_any_topology = true,
    .only = &strategy_domains,
    .run = check_link,
};

/* ---- updaters ---- */

/* Do the servers refuse the origin's subjects in the region of this mirror? */
static bool is_reserved(const struct ready_facts *facts, const struct ready_stream *mirror)
{
    const struct ready_stream *origin = ready_find_origin(facts, mirror);
    const struct ready_stream *notes =
        ready_find_stream_in(facts, mirror->region, mirror->account, PAIR_NOTES);
    for (const char *at = notes != NULL && origin != NULL ? notes->subjects : NULL;
         at != NULL && origin->subjects != NULL; at = strchr(at + 1, ' ')) {
        const char *literal = at + strspn(at, " ");
        for (const char *own = origin->subjects; own != NULL; own = strchr(own + 1, ' ')) {
            const char *subject = own + strspn(own, " ");
            if (subjects_overlap(literal, strcspn(literal, " "), subject, strcspn(subject, " "))) {
                return true;
            }
        }
    }
    return false;
}

/* The users of an origin reconnect to its mirror's region in an outage. */
static bool is_exposed(const struct ready_facts *facts, const struct ready_stream *stream)
{
    const struct ready_stream *origin = ready_find_origin(facts, stream);
    bool is_so = origin != NULL && !text_equal(origin->region, stream->region) &&
                 !is_reserved(facts, stream);
    for (uint32_t i = stream->first_copy; i != 0; i = facts->streams[i - 1].next_copy) {
        const struct ready_stream *copy = &facts->streams[i - 1];
        is_so = is_so || (!text_equal(copy->region, stream->region) && !is_reserved(facts, copy));
    }
    return is_so;
}

/* The first stream of an unreserved pair in the user's region that the user may update; NULL none. */
static const struct ready_stream *find_updatable(const struct ready_ctx *ctx,
                                                 const struct ready_user *user)
{
    char subject[PERMISSION_SUBJECT_BYTES] = JS_STREAM_UPDATE;
    const size_t length = sizeof(JS_STREAM_UPDATE) - 1;
    for (uint32_t i = 0; i < ctx->facts->stream_count; i++) {
        const struct ready_stream *stream = &ctx->facts->streams[i];
        if (!text_equal(stream->account, user->account) ||
            !text_equal(stream->region, user->region) || !is_exposed(ctx->facts, stream)) {
            continue;
        }
        text_copy(subject + length, sizeof(subject) - length, stream->name);
        if (permission_allows(json_span_text(user->publish), subject)) {
            return stream;
        }
    }
    return NULL;
}

struct user_counts {
    uint32_t able, unread;
    const struct ready_user *first_able, *first_unread;
    const char *unlisted; /* a region */
};

static void judge_user(struct ready_ctx *ctx, const struct ready_user *user,
                       struct user_counts *counts)
{
    char name[READY_NAME_BYTES];
    const struct ready_stream *stream = user->publish != NULL ? find_updatable(ctx, user) : NULL;
    ready_name_item(ctx, name, user->account, user->name);
    if (user->publish == NULL) {
        counts->first_unread = counts->unread++ == 0 ? user : counts->first_unread;
        ITEM(ctx, READY_GO, name, "is connected to ", user->region,
             "; the servers do not report its permissions");
    } else if (stream == NULL) {
        ITEM(ctx, READY_GO, name, "is connected to ", user->region,
             ", and may update no mirror or origin");
    } else {
        counts->first_able = counts->able++ == 0 ? user : counts->first_able;
        ITEM(ctx, READY_WARN, name, "is connected to ", user->region, " and may update ",
             stream->name,
             stream->origin != NULL ? ", which would promote that mirror for good"
                                    : ", which would promote its mirror in an outage");
    }
}

static void report_unread(struct ready_ctx *ctx, uint32_t count)
{
    struct ready_number more;
    uint32_t named = 0;
    EVIDENCE(ctx, "; the servers do not report the permissions of ");
    for (uint32_t i = 0; i < ctx->facts->leaf.user_count && named < NAMED_MOST; i++) {
        const struct ready_user *user = &ctx->facts->leaf.users[i];
        if (user->name != NULL && user->publish == NULL) {
            EVIDENCE(ctx, named++ > 0 ? ", " : "", user->name, " in ", user->region);
        }
    }
    if (count > named) {
        EVIDENCE(ctx, " and ", ready_print(&more, count - named), " more");
    }
}

static void check_updaters(struct ready_ctx *ctx)
{
    struct user_counts counts = {0};
    struct ready_number able, read;
    if (!need_pairs(ctx, "the connected users are")) {
        return;
    }
    uint32_t at = 0;
    while (at < ctx->facts->stream_count && !is_exposed(ctx->facts, &ctx->facts->streams[at])) {
        at++;
    }
    if (at == ctx->facts->stream_count) {
        EVIDENCE(ctx, "the subjects of every origin are reserved in its mirror's region");
        return;
    }
    for (uint32_t i = 0; i < ctx->facts->leaf.user_count; i++) {
        const struct ready_user *user = &ctx->facts->leaf.users[i];
        if (user->name != NULL) {
            judge_user(ctx, user, &counts);
        } else {
            counts.unlisted = user->region;
        }
    }
    if (ctx->check->item_count == 0) {
        EVIDENCE(ctx, "no application was found connected");
    } else {
        EVIDENCE(ctx, ready_print(&able, counts.able), " of ",
                 ready_print(&read, ctx->check->item_count),
                 " connected users are known to be able to update a mirror or its origin");
    }
    if (counts.unread > 0) {
        report_unread(ctx, counts.unread);
    }
    if (counts.unlisted != NULL) {
        EVIDENCE(ctx, "; not all connections of ", counts.unlisted, " were listed");
    }
    ctx->check->is_unchecked = counts.unread > 0 || counts.unlisted != NULL;
    const struct ready_user *user = counts.able > 0 ? counts.first_able : counts.first_unread;
    if (user != NULL) {
        REMEDY(ctx, "reserve the subjects with `farshore setup`, or deny stream updates to each "
                    "application's user: ");
        domain_put_update_denial(user->has_jwt, ready_account_name(ctx, user->account), user->name,
                                 &ctx->check->remedy);
    }
}

const struct ready_check_def ready_check_updaters = {
    .id = "updaters",
    .title = "no application can promote a mirror or undo a fence",
    .consequence = "An application that updates a stream can promote its mirror by accident, which "
                   "ends the replication for good.",
    .unknown = COULD_NOT_CHECK("whether an application can promote a mirror by accident"),
    .is_of_any_topology = true,
    .only = &strategy_domains,
    .run = check_updaters,
};

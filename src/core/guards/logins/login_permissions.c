/*
 * login_permissions.c - hold a login's permissions against the subjects that the steps declare.
 *
 * How:   a subject that is allowed for every stream needs no further test. Otherwise it is tested with the
 *        names of the account's mirrors, their origins and their consumers, so a login that is limited to
 *        those passes. Each declared subject is reported once, with the first stream that is denied.
 * See:   tests/unit/core/guards/logins/test_login_permissions.c
 */
#include "login_permissions.h"

#include <string.h>

#include "farshore/base/hash.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/move.h"
#include "farshore/core/formats/own_names.h"
#include "farshore/core/formats/step_subjects.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/health/view_subjects.h"
#include "farshore/core/plan/dead_connections.h"
#include "farshore/core/views/view_account_api.h"

#define REPORTED_MOST 64 /* more than there are declared subjects */

struct search {
    const struct ready_ctx *ctx;
    const struct ready_login *login;
    struct json_span publish;
    bool is_failover; /* this pass looks only for what a failover is certain to send */
    uint64_t reported[REPORTED_MOST];
    size_t reported_count;
    struct strbuf subjects; /* of this pass, joined by commas */
};

/* Note the subject if it is denied, unless one of the same group was. */
static bool is_denied(struct search *search, const char *group, const char *subject)
{
    if (permission_allows(search->publish, subject)) {
        return false;
    }
    uint64_t hash = hash_text(HASH_SEED, group);
    for (size_t i = 0; i < search->reported_count; i++) {
        if (search->reported[i] == hash) {
            return true;
        }
    }
    if (search->reported_count < REPORTED_MOST) {
        search->reported[search->reported_count++] = hash;
        STRBUF_PUT(&search->subjects, search->subjects.length > 0 ? ", " : "", subject);
    }
    return true;
}

/* The system login acts on the streams of every account. */
static bool is_concerned(const struct search *search, const struct ready_stream *mirror)
{
    return ready_is_mirror(search->ctx, mirror) &&
           (search->login->kind == READY_LOGIN_SYS ||
            text_equal(mirror->account, search->login->account));
}

/* With the name of each durable consumer. Without any, a failover sends nothing of the kind yet. */
static bool is_denied_for(struct search *search, const char *pattern, const char *group,
                          struct subject_names names, const struct ready_stream *origin)
{
    char subject[PERMISSION_SUBJECT_BYTES];
    uint32_t count = 0;
    bool has_consumer = strstr(pattern, "{consumer}") != NULL;
    const struct ready_consumer *consumers =
        has_consumer && origin != NULL ? ready_find_consumers(search->ctx->facts, origin, &count)
                                       : NULL;
    for (uint32_t i = 0; i == 0 || i < count; i++) {
        names.consumer = consumers != NULL ? consumers[i].name : search->is_failover ? NULL : "*";
        if (step_subject_fill(pattern, &names, subject) && is_denied(search, group, subject)) {
            return true;
        }
    }
    return false;
}

static bool is_denied_for_pair(struct search *search, const char *pattern, const char *group,
                               unsigned roles, const struct ready_stream *mirror)
{
    char tail[STREAM_NAME_BYTES];
    bool can_have_tail = tail_mirror_name(mirror->origin, tail);
    bool has_tail =
        can_have_tail && ready_find_stream(search->ctx->facts, mirror->account, tail) != NULL;
    const char *const streams[] = {mirror->origin, mirror->name, has_tail ? tail : NULL};
    char trial[STREAM_NAME_BYTES];
    move_trial_name(mirror->origin, trial);
    for (size_t i = 0; i < 3; i++) { /* in the order of enum subject_role */
        const char *other = i == 1 ? mirror->origin : mirror->name;
        const struct subject_names names = {.stream = streams[i],
                                            .expect = other,
                                            .account = mirror->account,
                                            .interim = mirror->name,
                                            .origin = search->is_failover ? NULL : other,
                                            .tail = can_have_tail ? tail : NULL,
                                            .trial = trial,
                                            .source = streams[i]};
        if ((roles & (1U << i)) != 0 &&
            is_denied_for(search, pattern, group, names, ready_origin_of(search->ctx, mirror))) {
            return true;
        }
    }
    return false;
}

static void test_entry(struct search *search, const struct step_subject *entry, unsigned roles)
{
    const struct ready_facts *facts = search->ctx->facts;
    char group[PERMISSION_SUBJECT_BYTES];
    (void)step_subject_fill(entry->pattern, NULL, group);
    if (strchr(entry->pattern, '{') == NULL) {
        (void)is_denied(search, group, group);
        return;
    }
    bool is_settled = permission_allows(search->publish, group);
    for (uint32_t i = 0; i < facts->stream_count && !is_settled; i++) {
        is_settled = is_concerned(search, &facts->streams[i]) &&
                     is_denied_for_pair(search, entry->pattern, group, roles, &facts->streams[i]);
    }
}

static bool has_lock_streams(const struct ready_facts *facts)
{
    for (uint32_t i = 0; i < facts->stream_count; i++) {
        if (own_is_regional_lock(facts->streams[i].name)) {
            return true;
        }
    }
    return false;
}

static unsigned roles_of(const struct search *search, const struct step_subjects *declared)
{
    if (declared->is_never_urgent ||
        (declared == &step_subjects_of_regions && !has_lock_streams(search->ctx->facts)) ||
        !step_subjects_apply(declared, ready_strategy(search->ctx->facts))) {
        return 0;
    }
    if (!search->is_failover) {
        return declared->any != 0 ? declared->any : SUBJECT_ON_ORIGIN | SUBJECT_ON_MIRROR;
    }
    enum plan_recipe recipe =
        ready_is_before(search->ctx, 2, 12) ? RECIPE_RESTORE : RECIPE_IN_PLACE;
    if (declared->recipe != RECIPE_BY_VERSION && declared->recipe != recipe) {
        return 0;
    }
    bool reclaims = strategy_erases_origins(search->ctx->strategy);
    return declared->failover | (reclaims ? declared->reclaim : 0);
}

static bool is_sent_by(const struct ready_login *login, enum subject_login by)
{
    return by == SUBJECT_BY_SYS
               ? login->kind == READY_LOGIN_SYS
               : login->kind == READY_LOGIN_APP && (by == SUBJECT_BY_APP || login->index == 0);
}

static void test_declared(struct search *search)
{
    const struct step_subjects *declared = NULL;
    for (size_t i = 0; (declared = step_subjects_at(i)) != NULL; i++) {
        unsigned roles = roles_of(search, declared);
        for (const struct step_subject *entry = declared->list;
             roles != 0 && entry->pattern != NULL; entry++) {
            if (is_sent_by(search->login, entry->login) &&
                (entry->is_required || !search->is_failover)) {
                test_entry(search, entry, roles);
            }
        }
    }
}

/* Reconciling publishes to all of an origin's subjects. A failover can do without its write probe. */
static void test_stream_subjects(struct search *search, const struct ready_stream *origin)
{
    char subject[PERMISSION_SUBJECT_BYTES];
    if (search->is_failover) {
        return;
    }
    for (const char *at = origin->subjects; at != NULL && *at != '\0';) {
        size_t length = strcspn(at, " ");
        text_copy(subject, length < sizeof(subject) ? length + 1 : sizeof(subject), at);
        if (!subject_is_parking(at, length)) {
            (void)is_denied(search, "the streams' subjects", subject);
        }
        at += length + (at[length] == ' ' ? 1 : 0);
    }
}

static void test_all(struct search *search)
{
    const struct ready_facts *facts = search->ctx->facts;
    if (search->login->kind == READY_LOGIN_VIEW && !view_has_system_account(search->ctx->model)) {
        (void)is_denied(search, "NAMES", JS_STREAM_NAMES);
        (void)is_denied(search, "INFO", JS_STREAM_INFO "*");
        return;
    }
    if (search->login->kind == READY_LOGIN_VIEW) {
        (void)is_denied(search, "PING", SYS_PING);
        (void)is_denied(search, "JSZ", SYS_PING_JSZ);
        return;
    }
    test_declared(search);
    if (search->login->kind == READY_LOGIN_SYS && !search->is_failover &&
        !strategy_is_across_domains(search->ctx->strategy)) {
        (void)is_denied(search, "releasing connections",
                        DEAD_CONNECTIONS_PREFIX "*" DEAD_CONNECTIONS_SUFFIX);
    }
    for (uint32_t i = 0; i < facts->stream_count && search->login->kind == READY_LOGIN_APP; i++) {
        const struct ready_stream *origin = is_concerned(search, &facts->streams[i])
                                                ? ready_origin_of(search->ctx, &facts->streams[i])
                                                : NULL;
        if (origin != NULL) {
            test_stream_subjects(search, origin);
        }
    }
}

enum ready_result ready_find_denied(const struct ready_ctx *ctx, const struct ready_login *login,
                                    struct strbuf *out)
{
    struct search search = {
        .ctx = ctx, .login = login, .publish = json_span_text(login->publish), .is_failover = true};
    enum ready_result result = READY_GO;
    if (login->publish == NULL) {
        return READY_GO;
    }
    strbuf_init(&search.subjects, out->alloc);
    test_all(&search);
    if (search.subjects.length > 0) {
        result = READY_STOP;
        STRBUF_PUT(out, "may not publish to ", search.subjects.text, ", which a failover needs");
    }
    search.is_failover = false;
    strbuf_reset(&search.subjects);
    test_all(&search);
    if (search.subjects.length > 0) {
        STRBUF_PUT(out, result == READY_STOP ? "; nor to " : "may not publish to ",
                   search.subjects.text, ", which other commands or some failovers need");
        result = result == READY_STOP ? result : READY_WARN;
    }
    out->has_failed = out->has_failed || search.subjects.has_failed;
    strbuf_destroy(&search.subjects);
    return result;
}

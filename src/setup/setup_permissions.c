/*
 * setup_permissions.c - the subjects that each of farshore's logins publishes and subscribes to.
 *
 * Rules: the operator's subjects are those that the steps declare (core/formats/step_subjects.h). Only what
 *        monitoring, the observer and the drills need is listed here.
 * See:   setup_permissions.h; docs/guide/configure.md "Least-privilege users"
 */
#include "farshore/setup/setup_permissions.h"

#include <stdio.h>
#include <string.h>

#include "farshore/actions/own_streams.h"
#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/account_shares.h"
#include "farshore/core/formats/canary.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/own_names.h"
#include "farshore/core/formats/queue_copy.h"
#include "farshore/core/formats/rehearsal.h"
#include "farshore/core/formats/step_subjects.h"
#include "farshore/core/formats/watcher_report.h"
#include "farshore/core/formats/write_probe_header.h"
#include "farshore/core/guards/leaf_link.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/health/view_subjects.h"
#include "farshore/core/plan/dead_connections.h"
#include "farshore/core/plan/pull_bridge.h"
#include "farshore/setup/setup_tail.h"

/* clang-format off */
#define MONITORING SYS_PING "\n" SYS_PING ".*\n"
/* Not every endpoint: PROFILEZ costs a server much, and EXPVARZ shows its command line. */
#define ENDPOINT(name) SYS_PING "." name "\n"
#define VIEWING                                                                                    \
    SYS_PING "\n" ENDPOINT("ACCOUNTZ") ENDPOINT("CONNZ") SHARE_CONNZ_SUBJECT "\n"                  \
    ENDPOINT("GATEWAYZ") ENDPOINT("JSZ") ENDPOINT("LEAFZ") ENDPOINT("ROUTEZ") ENDPOINT("STATSZ")   \
    ENDPOINT("RAFTZ") ENDPOINT("SUBSZ") ENDPOINT("VARZ")
#define GATING SYS_SERVER_REQUEST "*.JSZ\n" SYS_SERVER_REQUEST "*.HEALTHZ\n"
#define EVENTS                                                                                     \
    SYS_SERVER_EVENT "*.STATSZ\n" SYS_SERVER_EVENT "*.SHUTDOWN\n" SYS_SERVER_EVENT "*.LAMEDUCK\n"  \
    SYS_DISCONNECTS "\n" JS_STREAM_ADVISORY "LEADER_ELECTED.>\n" JS_STREAM_ADVISORY "QUORUM_LOST.>\n"
#define PROBING WRITE_PROBE_TRACE_SUBJECT "\n" JS_STREAM_NAMES "\n" JS_STREAM_INFO "*\n" JS_ACCOUNT_INFO "\n"
#define POLLING JS_STREAM_NAMES "\n" JS_STREAM_INFO "*\n" JS_CONSUMER_LIST "*\n"
#define READING_RUNS "farshore.told.run\nfarshore.told.lock\nfarshore.told.state.>\n"
#define OBSERVING                                                                                  \
    "$KV.FARSHORE_STATE.>\n" JS_DIRECT_GET "KV_FARSHORE_STATE.>\n"                                 \
    JS_DIRECT_GET "KV_FARSHORE_LOCK.>\n" JS_DIRECT_GET "*.$KV.FARSHORE_STATE.>\n"
/* clang-format on */
#define REHEARSING                                                                                 \
    CANARY_RESULT_SUBJECT "\n" CANARY_RESULT_GET "\n" REHEARSAL_LOCK_SUBJECT                       \
                          "\n" REHEARSAL_LOCK_GET "\n" REHEARSAL_RESULT_SUBJECT                    \
                          "\n" REHEARSAL_RESULT_GET "\n"

static const struct {
    const char *always;
    const char *home; /* only in the account that stores farshore's own streams */
} publishes[] = {
    [SETUP_ACCOUNT_VIEW] = {POLLING READING_RUNS, ""},
    [SETUP_ACCOUNT_OBSERVE] = {POLLING PROBING, OBSERVING},
    [SETUP_VIEW] = {VIEWING READING_RUNS WATCHER_STATUS_SUBJECT "\n", ""},
    [SETUP_GATE] = {GATING SHARE_REPLY_SUBJECTS "\n", ""},
    [SETUP_DOMAIN_WATCHER] = {SETUP_DOMAIN_WATCHER_SUBJECTS(""), ""},
    [SETUP_OPERATOR_SYS] = {MONITORING DEAD_CONNECTIONS_PREFIX "*" DEAD_CONNECTIONS_SUFFIX "\n",
                            ""},
    [SETUP_OBSERVE] = {PROBING JS_CONSUMER_LIST "*\n", OBSERVING},
    [SETUP_OPERATOR_APP] = {CANARY_SUBJECT "\n" WRITE_PROBE_TRACE_SUBJECT "\n", REHEARSING},
};

/* Unless an earlier line covers it. */
static void put_line(struct strbuf *out, const char *subject)
{
    char earlier[PERMISSION_SUBJECT_BYTES];
    for (const char *line = out->text; *line != '\0';) {
        size_t length = strcspn(line, "\n");
        text_copy(earlier, length < sizeof(earlier) ? length + 1 : sizeof(earlier), line);
        if (permission_covers(earlier, subject)) {
            return;
        }
        line += length + (line[length] == '\n' ? 1 : 0);
    }
    strbuf_put(out, subject);
    strbuf_put_char(out, '\n');
}

static void put_declared(enum subject_login login, const struct strategy *strategy,
                         struct strbuf *out)
{
    char subject[PERMISSION_SUBJECT_BYTES];
    const struct step_subjects *declared = NULL;
    for (size_t i = 0; (declared = step_subjects_at(i)) != NULL; i++) {
        if (!step_subjects_apply(declared, strategy)) {
            continue;
        }
        for (const struct step_subject *entry = declared->list; entry->pattern != NULL; entry++) {
            if (entry->login == login && step_subject_fill(entry->pattern, NULL, subject)) {
                put_line(out, subject);
            }
        }
    }
}

/* A server expands {{...}} in the permissions of a signing key, and refuses the user if it cannot. */
static bool is_literal(const char *text)
{
    return strstr(text, "{{") == NULL;
}

/* The observer probes a stream's first subject. */
static void put_probe_subject(const struct ready_stream *stream, struct strbuf *out)
{
    char subject[PERMISSION_SUBJECT_BYTES], probe[SUBJECT_BYTES];
    struct json_list subjects = json_list(json_span_text(stream->config), "subjects");
    while (!coverage_is_own(stream->name) && json_list_string(&subjects)) {
        if (!json_get_text(subjects.item, "", subject, sizeof(subject)) || subject[0] == '\0' ||
            subject_is_parking(subject, strlen(subject))) {
            continue;
        }
        if (subject_of_probe(subject, probe) == SUBJECT_KNOWN && is_literal(probe)) {
            put_line(out, probe);
        }
        return;
    }
}

void setup_stream_subjects(enum setup_role role, const struct setup_account *account,
                           struct strbuf *out)
{
    bool probes = role == SETUP_OBSERVE || role == SETUP_ACCOUNT_OBSERVE;
    for (size_t i = 0; account != NULL && probes && i < account->stream_count; i++) {
        put_probe_subject(&account->streams[i], out);
    }
    /* The operator probes and refills every stream, also one that is created tomorrow. The subjects
     * before this one stay listed for a team that replaces it with its streams' subjects. */
    if (role == SETUP_OPERATOR_APP) {
        put_line(out, ">");
    }
}

void setup_publish_subjects(enum setup_role role, bool is_home, const struct strategy *strategy,
                            struct strbuf *out)
{
    strbuf_put(out, SYS_USER_INFO "\n");
    strbuf_put(out, publishes[role].always);
    if (role == SETUP_OPERATOR_SYS || role == SETUP_OPERATOR_APP) {
        put_declared(role == SETUP_OPERATOR_SYS ? SUBJECT_BY_SYS : SUBJECT_BY_APP, strategy, out);
    }
    if (role == SETUP_OPERATOR_APP && is_home) {
        put_declared(SUBJECT_BY_FIRST_APP, strategy, out);
    }
    strbuf_put(out, is_home ? publishes[role].home : "");
}

void setup_subscribe_subjects(enum setup_role role, struct strbuf *out)
{
    strbuf_put(out, "_INBOX.>\n");
    if (role == SETUP_VIEW) {
        strbuf_put(out, EVENTS);
    }
    if (role == SETUP_GATE) {
        strbuf_put(out, WATCHER_SUBJECTS "\n");
    }
    if (role == SETUP_OBSERVE || role == SETUP_ACCOUNT_OBSERVE || role == SETUP_OPERATOR_APP) {
        strbuf_put(out, JS_CONSUMER_NEXT "*.*\n");
    }
    if (role == SETUP_OPERATOR_APP) {
        strbuf_put(out, JS_DIRECT_GET ">\n" JS_CONSUMER_CREATE ">\n");
    }
}

static void put_erasing(const char *stream, struct strbuf *out)
{
    /* A backslash can only come from text_clean(). */
    if (is_literal(stream) && strchr(stream, '\\') == NULL && strlen(stream) < SETUP_NAME_BYTES) {
        STRBUF_PUT(out, JS_STREAM_PURGE, stream, "\n", JS_MSG_DELETE, stream, "\n");
    }
}

static bool has_stream(const struct setup_account *account, const char *name)
{
    for (size_t i = 0; i < account->stream_count; i++) {
        if (strcmp(account->streams[i].name, name) == 0) {
            return true;
        }
    }
    return false;
}

/* The mirror that `setup` would create. Its name may belong to a stream that did not respond. */
static void put_future_mirror(const struct config *config, const struct setup_account *account,
                              const struct ready_stream *origin, struct strbuf *publish,
                              struct strbuf *withdrawn)
{
    char name[SETUP_NAME_BYTES + sizeof(MIRROR_SUFFIX)];
    const struct ready_stream *mirror = setup_find_mirror(account, origin);
    bool gets_mirror = (mirror == NULL || text_equal(mirror->region, origin->region)) &&
                       !setup_is_listed(&config->objectives.accept_loss, account, origin->name);
    (void)snprintf(name, sizeof(name), "%s" MIRROR_SUFFIX, origin->name);
    if (gets_mirror && !account->lacks_subjects && !has_stream(account, name)) {
        put_erasing(name,
                    setup_is_listed(&config->copies.archives, account, name) ? withdrawn : publish);
    }
}

/* The observer reads the queue, and writes the copy under both names that it has in turn. */
static void put_copying(const char *queue, struct strbuf *out)
{
    static const char *const suffixes[] = {COPY_SUFFIX, COPY_OTHER_SUFFIX};
    if (!is_literal(queue) || strchr(queue, '\\') != NULL) {
        return;
    }
    STRBUF_PUT(out, JS_MSG_GET, queue, "\n", JS_DIRECT_GET, queue, "\n");
    for (size_t i = 0; i < ARRAY_COUNT(suffixes); i++) {
        STRBUF_PUT(out, JS_STREAM_PURGE, queue, suffixes[i], "\n");
        STRBUF_PUT(out, JS_MSG_GET, PAGES_PREFIX, queue, suffixes[i], "\n");
        STRBUF_PUT(out, PAGES_SUBJECT, queue, suffixes[i], ".>\n");
    }
}

static bool has_or_gets_copy(const struct config *config, const struct setup_facts *facts,
                             const struct setup_account *account, const struct ready_stream *origin)
{
    const struct ready_stream *mirror = setup_find_mirror(account, origin);
    return (mirror != NULL && stream_config_of_text(mirror->config).is_queue_copy) ||
           (setup_wants_copy(facts, origin) &&
            !setup_is_listed(&config->objectives.accept_loss, account, origin->name));
}

void setup_mirror_subjects(const struct config *config, const struct setup_facts *facts,
                           const struct setup_account *account, struct strbuf *publish,
                           struct strbuf *withdrawn)
{
    char origin[SETUP_NAME_BYTES];
    for (size_t i = 0; i < account->stream_count; i++) {
        const struct ready_stream *stream = &account->streams[i];
        int length = (int)strlen(stream->name) - (int)strlen(MIRROR_SUFFIX);
        if (length > 0 && strcmp(stream->name + length, MIRROR_SUFFIX) == 0) {
            (void)snprintf(origin, sizeof(origin), "%.*s", length, stream->name);
            bool is_erasable = setup_is_mirror_of(stream, origin) &&
                               !setup_is_listed(&config->copies.archives, account, stream->name);
            put_erasing(stream->name, is_erasable ? publish : withdrawn);
        }
        if (!setup_is_origin(stream) || setup_is_own(stream->name)) {
            continue;
        }
        if (has_or_gets_copy(config, facts, account, stream)) {
            put_copying(stream->name, publish);
        } else {
            put_future_mirror(config, account, stream, publish, withdrawn);
        }
    }
}

void setup_link_test_subjects(bool is_home, struct strbuf *publish, struct strbuf *subscribe)
{
    strbuf_put(publish, is_home ? LEAF_RESULT_SUBJECT "\n" LEAF_RESULT_GET "\n" : "");
    /* The test also subscribes to each stream's subjects. */
    strbuf_put(subscribe, LEAF_PROBE_SUBJECTS("\n") "\n>\n");
}

/* The first subject covers CREATE, UPDATE, DELETE, PURGE and RESTORE, and the second MSG.DELETE. */
static void put_stream_requests(const char *stream, struct strbuf *out)
{
    STRBUF_PUT(out, JS_API_STREAM "*.", stream, "\n", JS_API_STREAM "*.*.", stream, "\n");
}

void setup_denied_subjects(const struct setup_facts *facts, struct strbuf *out)
{
    static const char *const prefixes[] = {OWN_LOCK_STREAM, OWN_STATE_COPY, OWN_JOURNAL_COPY};
    const char *const regions[] = {facts->primary, facts->standby};
    char name[OWN_NAME_BYTES];
    strbuf_put(out, "$KV.FARSHORE_LOCK.>\n$KV.FARSHORE_STATE.>\nfarshore.journal.>\n");
    for (size_t i = 0; i < OWN_STREAM_COUNT; i++) {
        put_stream_requests(own_stream_table[i].stream, out);
    }
    for (size_t i = 0; facts->domain == NULL && i < ARRAY_COUNT(regions); i++) {
        for (size_t k = 0; regions[i] != NULL && k < ARRAY_COUNT(prefixes); k++) {
            put_stream_requests(own_name(name, prefixes[k], regions[i]), out);
        }
    }
}

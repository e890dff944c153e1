/*
 * setup_permissions.c - the subjects that each of farshore's logins publishes and subscribes to.
 *
 * Rules: a new request anywhere in the program needs its subject here. tests/integration/setup/setup_command.py runs
 *        a failover and a failback with these permissions, and fails on any violation.
 * See:   setup_permissions.h; docs/SETUP.md "Least-privilege users"
 */
#include "setup_permissions.h"

#include <string.h>

#include "farshore/core/json_decode.h"
#include "farshore/core/view_coverage.h"
#include "farshore/core/view_subjects.h"

#define SUBJECT_MOST_BYTES 1024

#define MONITORING "$SYS.REQ.SERVER.PING\n$SYS.REQ.SERVER.PING.*\n"
#define OWN_BUCKETS                                                                                \
    "$KV.FARSHORE_STATE.>\n$JS.API.DIRECT.GET.KV_FARSHORE_STATE.>\n"                               \
    "$JS.API.DIRECT.GET.KV_FARSHORE_LOCK.>\n"

static const struct {
    const char *always;
    const char *first; /* only in the account that stores farshore's own streams */
} publishes[] = {
    [SETUP_VIEW] = {MONITORING "farshore.told.run\nfarshore.told.lock\n", ""},
    [SETUP_OPERATOR_SYS] = {MONITORING "$JS.API.META.LEADER.STEPDOWN\n$JS.API.META.RESCUE\n"
                                       "$JS.API.ACCOUNT.STREAM.CANCEL_MOVE.*.*\n"
                                       "$SYS.SERVER.*.STATSZ\n$SYS.SERVER.*.SHUTDOWN\n",
                            ""},
    [SETUP_OBSERVE] = {"", OWN_BUCKETS},
    [SETUP_OPERATOR_APP] = {"$JS.API.INFO\n"
                            "$JS.API.STREAM.NAMES\n"
                            "$JS.API.STREAM.LIST\n"
                            "$JS.API.STREAM.INFO.*\n"
                            "$JS.API.STREAM.CREATE.*\n"
                            "$JS.API.STREAM.UPDATE.*\n"
                            "$JS.API.STREAM.DELETE.*\n"
                            "$JS.API.STREAM.PURGE.*\n"
                            "$JS.API.STREAM.MSG.GET.*\n"
                            "$JS.API.STREAM.LEADER.STEPDOWN.*\n"
                            "$JS.API.STREAM.CANCEL_MOVE.*\n"
                            "$JS.API.STREAM.SNAPSHOT.*\n"
                            "$JS.API.STREAM.RESTORE.*\n"
                            "$JS.SNAPSHOT.ACK.>\n"
                            "$JS.SNAPSHOT.RESTORE.>\n"
                            "$JS.API.CONSUMER.NAMES.*\n"
                            "$JS.API.CONSUMER.LIST.*\n"
                            "$JS.API.CONSUMER.INFO.*.*\n"
                            "$JS.API.CONSUMER.CREATE.>\n"
                            "$JS.API.CONSUMER.DURABLE.CREATE.*.*\n"
                            "$JS.API.CONSUMER.DELETE.*.*\n"
                            "$JS.API.CONSUMER.RESET.*.*\n"
                            "$JS.API.CONSUMER.LEADER.STEPDOWN.*.*\n"
                            "$JS.API.CONSUMER.MSG.NEXT.*.*\n"
                            "$JS.ACK.>\n",
                            OWN_BUCKETS "$KV.FARSHORE_LOCK.lock\nfarshore.journal.>\n"
                                        "$JS.API.DIRECT.GET.FARSHORE_JOURNAL.>\n"},
};

static void put_line(struct strbuf *out, const char *subject)
{
    size_t length = strlen(subject);
    for (const char *line = out->text; *line != '\0';) {
        size_t line_length = strcspn(line, "\n");
        if (line_length == length && memcmp(line, subject, length) == 0) {
            return;
        }
        line += line_length + (line[line_length] == '\n' ? 1 : 0);
    }
    strbuf_put(out, subject);
    strbuf_put_char(out, '\n');
}

/* The observer probes a stream's first subject. The operator also republishes its lost messages. */
static void put_stream_subjects(enum setup_role role, const struct setup_stream *stream,
                                struct strbuf *out)
{
    char subject[SUBJECT_MOST_BYTES], probe[SUBJECT_BYTES];
    struct json_list subjects = json_list(json_span_text(stream->config), "subjects");
    while (!coverage_is_own(stream->name) && json_list_string(&subjects)) {
        if (!json_get_text(subjects.item, "", subject, sizeof(subject)) || subject[0] == '\0' ||
            subject_is_parking(subject, strlen(subject))) {
            continue;
        }
        if (role == SETUP_OPERATOR_APP) {
            put_line(out, subject);
            continue;
        }
        if (subject_of_probe(subject, probe) == SUBJECT_KNOWN) {
            put_line(out, probe);
        }
        return;
    }
}

void setup_publish_subjects(enum setup_role role, const struct setup_account *account,
                            struct strbuf *out)
{
    strbuf_put(out, ACCOUNT_USER_INFO "\n");
    strbuf_put(out, publishes[role].always);
    if (account == NULL) {
        return;
    }
    strbuf_put(out, account->is_first ? publishes[role].first : "");
    for (size_t i = 0; i < account->stream_count; i++) {
        put_stream_subjects(role, &account->streams[i], out);
    }
}

void setup_subscribe_subjects(enum setup_role role, struct strbuf *out)
{
    strbuf_put(out, "_INBOX.>\n");
    if (role == SETUP_VIEW) {
        strbuf_put(out, "$SYS.SERVER.*.STATSZ\n$SYS.SERVER.*.SHUTDOWN\n$SYS.SERVER.*.LAMEDUCK\n"
                        "$JS.EVENT.ADVISORY.STREAM.LEADER_ELECTED.>\n"
                        "$JS.EVENT.ADVISORY.STREAM.QUORUM_LOST.>\n");
    }
}

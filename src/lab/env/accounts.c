/*
 * accounts.c - the lab's accounts, users, streams and consumers as tables.
 *
 * Why:   the server configuration, the JWTs, the provisioner, the workload and the audit must agree.
 * Rules: every account has a stream EVENTS, each with its own subject and consumer, so that a
 *        request sent into the wrong account finds a stream there and leaves a visible trace.
 * See:   docs/tasks/lab.md "Accounts and users"
 */
#include "accounts.h"

#include "farshore/base/array.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/queue_copy.h"
#include "farshore/core/formats/watcher_report.h"
#include "farshore/core/formats/write_probe_header.h"
#include "farshore/core/plan/pull_log.h"

#define FURTHER_ACCOUNT(n)                                                                         \
    {                                                                                              \
        .name = "APP" #n,                                                                          \
        .app_user = "app" #n,                                                                      \
        .observe_user = "observe" #n,                                                              \
        .link_user = "link" #n,                                                                    \
        .origin_count = 1,                                                                         \
        .origins = {{.stream = "EVENTS",                                                           \
                     .subject = "app" #n ".>",                                                     \
                     .published = "app" #n ".event",                                               \
                     .probe = "app" #n ".farshore-probe"}},                                        \
        .durable_count = 1,                                                                        \
        .durables = {{.stream = "EVENTS", .subject = "app" #n ".>", .name = "worker" #n}},         \
    }

const struct lab_account lab_accounts[LAB_ACCOUNTS_MAX] = {
    {.name = "APP",
     .app_user = "app",
     .observe_user = "observe",
     .link_user = "link",
     .origin_count = 2,
     .origins = {{.stream = "AGENTESE",
                  .subject = LAB_SUBJECT_AGENTESE,
                  .published = "agentese.task",
                  .probe = "agentese.farshore-probe"},
                 {.stream = "EVENTS",
                  .subject = LAB_SUBJECT_EVENTS,
                  .published = "events.audit",
                  .probe = "events.farshore-probe"}},
     .durable_count = 3,
     .durables = {{.stream = "AGENTESE", .subject = LAB_SUBJECT_AGENTESE, .name = "agents"},
                  {.stream = "EVENTS", .subject = LAB_SUBJECT_EVENTS, .name = "audit"},
                  {.stream = "AGENTESE",
                   .subject = LAB_SUBJECT_AGENTESE,
                   .name = "tasks",
                   .filter = "agentese.task.>"}}},
    FURTHER_ACCOUNT(2),
    FURTHER_ACCOUNT(3),
    FURTHER_ACCOUNT(4),
    FURTHER_ACCOUNT(5),
    FURTHER_ACCOUNT(6),
    FURTHER_ACCOUNT(7),
    FURTHER_ACCOUNT(8),
};

const struct lab_account lab_work_queue = {
    .name = "APP",
    .origin_count = 1,
    .origins = {{.stream = "JOBS",
                 .subject = "jobs.>",
                 .published = "jobs.run",
                 .probe = "jobs.farshore-probe"}},
    .durable_count = 1,
    .durables = {{.stream = "JOBS", .subject = "jobs.>", .name = "runner"}},
};

static const struct lab_user view_user = {
    .name = "view",
    .account = LAB_VIEW_ACCOUNT,
    .publish = {SYS_PING, (SYS_PING ".>"), SYS_USER_INFO, "farshore.told.run", "farshore.told.lock",
                "farshore.told.state.>", WATCHER_STATUS_SUBJECT, SHARE_CONNZ_SUBJECT},
    .subscribe = {"_INBOX.>", SYS_SERVER_EVENT "*.STATSZ", SYS_SERVER_EVENT "*.SHUTDOWN",
                  SYS_SERVER_EVENT "*.LAMEDUCK", SYS_DISCONNECTS, JS_STREAM_ADVISORY ">"},
};

static const struct lab_user gate_user = {
    .name = "gate",
    .account = LAB_GATE_ACCOUNT,
    .publish = {SYS_SERVER_REQUEST "*.JSZ", SYS_SERVER_REQUEST "*.HEALTHZ", SYS_USER_INFO,
                SHARE_REPLY_SUBJECTS},
    .subscribe = {"_INBOX.>", WATCHER_SUBJECTS},
};

/* What the observer needs in the account that has farshore's buckets and the work queue. */
static const char *const bucket_subjects[] = {
    "$KV.FARSHORE_STATE.>",
    JS_MSG_GET "KV_FARSHORE_STATE",
    JS_DIRECT_GET "KV_FARSHORE_STATE",
    JS_DIRECT_GET "KV_FARSHORE_STATE.>",
    JS_CONSUMER_CREATE "KV_FARSHORE_STATE",
    JS_CONSUMER_CREATE "KV_FARSHORE_STATE.>",
    JS_CONSUMER_DELETE "KV_FARSHORE_STATE.>",
    JS_DIRECT_GET "KV_FARSHORE_LOCK.>",
    JS_FLOW_CONTROL "KV_FARSHORE_STATE.>",
    JS_ACK "KV_FARSHORE_STATE.>",
    JS_MSG_GET "JOBS",
    JS_DIRECT_GET "JOBS",
    JS_STREAM_PURGE "JOBS" COPY_SUFFIX,
    JS_STREAM_PURGE "JOBS" COPY_OTHER_SUFFIX,
    JS_MSG_GET PAGES_PREFIX "JOBS" COPY_SUFFIX,
    JS_MSG_GET PAGES_PREFIX "JOBS" COPY_OTHER_SUFFIX,
    PAGES_SUBJECT ">",
};
#define BUCKET_SUBJECTS ARRAY_COUNT(bucket_subjects)
static_assert(LAB_ORIGINS_MAX + 6 + BUCKET_SUBJECTS < LAB_SUBJECTS_MAX, "room for the NULL");

static struct lab_user observe_user(int number)
{
    const struct lab_account *account = &lab_accounts[number];
    struct lab_user user = {.name = account->observe_user,
                            .account = number,
                            .subscribe = {"_INBOX.>", JS_CONSUMER_NEXT "*.*"}};
    size_t count = 0;

    for (size_t i = 0; i < account->origin_count; i++) {
        user.publish[count++] = account->origins[i].probe;
    }
    if (number == 0) {
        user.publish[count++] = lab_work_queue.origins[0].probe;
        user.publish[count++] = LAB_ORDERS_PREFIX "farshore-probe";
    }
    for (size_t i = 0; number == 0 && i < BUCKET_SUBJECTS; i++) {
        user.publish[count++] = bucket_subjects[i];
    }
    user.publish[count++] = WRITE_PROBE_TRACE_SUBJECT;
    user.publish[count++] = JS_ACCOUNT_INFO;
    user.publish[count++] = JS_STREAM_NAMES;
    user.publish[count++] = JS_STREAM_INFO "*";
    if (number > 0) { /* farshore must identify an account with and without this permission */
        user.publish[count] = SYS_USER_INFO;
    }
    return user;
}

/* What `farshore setup link` allows. Nothing else crosses, which fences a region that returns. */
#define MIRROR_REQUESTS(domain)                                                                    \
    "$JS." domain ".API.CONSUMER.CREATE.>", "$JS." domain ".API.CONSUMER.DELETE.>"
#define LINK_SUBJECTS                                                                              \
    MIRROR_REQUESTS(LAB_PRIMARY_DOMAIN), MIRROR_REQUESTS(LAB_STANDBY_DOMAIN), "$JS.M.>",           \
        "$JSC.R.>", JS_FLOW_CONTROL ">"

size_t accounts_users(int account_count, bool has_link_users, struct lab_user out[LAB_USERS_MAX])
{
    size_t count = 0;

    out[count++] = (struct lab_user){.name = "sys", .account = LAB_SYSTEM_ACCOUNT};
    out[count++] = view_user;
    out[count++] = gate_user;
    for (int i = 0; i < account_count; i++) {
        out[count++] = (struct lab_user){.name = lab_accounts[i].app_user, .account = i};
        out[count++] = observe_user(i);
        if (has_link_users) {
            out[count++] = (struct lab_user){.name = lab_accounts[i].link_user,
                                             .account = i,
                                             .publish = {LINK_SUBJECTS},
                                             .subscribe = {LINK_SUBJECTS}};
        }
    }
    return count;
}

const char *accounts_name(int account)
{
    static const char *const names[] = {SHARE_VIEW_NAME, SHARE_GATE_NAME, "SYS"};
    return account < 0 ? names[account - LAB_VIEW_ACCOUNT] : lab_accounts[account].name;
}

int accounts_number(enum share_account account)
{
    static const int numbers[] = {[SHARE_HOME] = 0,
                                  [SHARE_VIEW] = LAB_VIEW_ACCOUNT,
                                  [SHARE_GATE] = LAB_GATE_ACCOUNT,
                                  [SHARE_SYSTEM] = LAB_SYSTEM_ACCOUNT};
    return numbers[account];
}

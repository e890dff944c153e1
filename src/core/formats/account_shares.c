/*
 * account_shares.c - see include/farshore/core/formats/account_shares.h.
 *
 * Why:   the view account imports only from the system account, which imports the rest. Users and watchers
 *        that are still in the system account then work together with those that have left it.
 * Facts: a server gives every account two imports of its own, and a mapping comes before both. One answers
 *        CONNZ with only that account's connections, and in operator mode it cannot be replaced. The other
 *        leads to the JetStream API. A reply also enters it, and is harmless only because the server has not
 *        yet given the reply its subject (nats-server client.go processServiceImport). We do not rely on that.
 *        A server also exports its JetStream API to every account, but only once JetStream has started.
 *        Accounts can be loaded before that, so SHARE_MIRROR_EXPORT repeats a part of that public export.
 */
#include "farshore/core/formats/account_shares.h"

#include <string.h>

#include "farshore/base/array.h"
#include "farshore/core/formats/account.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/watcher_report.h"

#define STATE_SUBJECTS "farshore.told.>"
#define STATE_GET JS_KV_GET("FARSHORE_STATE")
#define DISCARDED "farshore.discarded.>"
/* For SYS_DISCONNECTS. No export of a JWT may contain another, and nsc's own is "$SYS.ACCOUNT.*.>". */
#define ANY_DISCONNECTS "$SYS.*.*.DISCONNECT"

static const struct account_share shares[] = {
    {SHARE_HOME, SHARE_SYSTEM, SHARE_ONE_REPLY, STATE_SUBJECTS, NULL},
    {SHARE_GATE, SHARE_SYSTEM, SHARE_MANY_REPLIES, WATCHER_SUBJECTS, NULL},
    {SHARE_SYSTEM, SHARE_GATE, SHARE_MANY_REPLIES, SYS_SERVER_REQUEST "*.JSZ", NULL},
    {SHARE_SYSTEM, SHARE_GATE, SHARE_MANY_REPLIES, SYS_SERVER_REQUEST "*.HEALTHZ", NULL},
    {SHARE_SYSTEM, SHARE_VIEW, SHARE_MANY_REPLIES, SYS_PING, NULL},
    {SHARE_SYSTEM, SHARE_VIEW, SHARE_MANY_REPLIES, SYS_PING ".*", NULL},
    {SHARE_SYSTEM, SHARE_VIEW, SHARE_MANY_REPLIES, SYS_PING_CONNZ, SHARE_CONNZ_SUBJECT},
    {SHARE_SYSTEM, SHARE_VIEW, SHARE_MANY_REPLIES, WATCHER_STATUS_SUBJECT, NULL},
    {SHARE_SYSTEM, SHARE_VIEW, SHARE_ONE_REPLY, STATE_SUBJECTS, NULL},
    {SHARE_SYSTEM, SHARE_VIEW, SHARE_EVENTS, SYS_SERVER_EVENT "*.STATSZ", NULL},
    {SHARE_SYSTEM, SHARE_VIEW, SHARE_EVENTS, SYS_SERVER_EVENT "*.SHUTDOWN", NULL},
    {SHARE_SYSTEM, SHARE_VIEW, SHARE_EVENTS, SYS_SERVER_EVENT "*.LAMEDUCK", NULL},
    {SHARE_SYSTEM, SHARE_VIEW, SHARE_EVENTS, ANY_DISCONNECTS, NULL},
    {SHARE_SYSTEM, SHARE_VIEW, SHARE_EVENTS, JS_STREAM_ADVISORY "LEADER_ELECTED.>", NULL},
    {SHARE_SYSTEM, SHARE_VIEW, SHARE_EVENTS, JS_STREAM_ADVISORY "QUORUM_LOST.>", NULL},
};

static const struct share_mapping mappings[] = {
    {SHARE_HOME, "farshore.told.run", STATE_GET "run"},
    {SHARE_HOME, "farshore.told.lock", JS_KV_GET("FARSHORE_LOCK") "lock"},
    {SHARE_HOME, "farshore.told.state.*", STATE_GET "{{wildcard(1)}}"},
    {SHARE_HOME, "farshore.told.state.*.*", STATE_GET "{{wildcard(1)}}.{{wildcard(2)}}"},
    {SHARE_VIEW, SYS_PING_CONNZ, SHARE_CONNZ_SUBJECT},
    {SHARE_VIEW, "$JS.>", DISCARDED},
    {SHARE_GATE, "$JS.>", DISCARDED},
};

const struct account_share *account_share_at(size_t index)
{
    return index < ARRAY_COUNT(shares) ? &shares[index] : NULL;
}

const struct share_mapping *share_mapping_at(size_t index)
{
    return index < ARRAY_COUNT(mappings) ? &mappings[index] : NULL;
}

bool share_mapping_needs_2_10(const struct share_mapping *mapping)
{
    return strchr(mapping->to, '>') != NULL;
}

bool share_is_named(const struct share_names *names, const struct account_share *share)
{
    return names->of[share->exporter] != NULL && names->of[share->importer] != NULL;
}

/* ---- server configuration ---- */

static void put_conf_name(const struct share_names *names, enum share_account account,
                          struct strbuf *out)
{
    strbuf_put_char(out, '"');
    for (const char *at = names->of[account]; *at != '\0'; at++) {
        strbuf_put(out, *at == '"' || *at == '\\' ? "\\" : "");
        strbuf_put_char(out, *at);
    }
    strbuf_put_char(out, '"');
}

static const char *conf_kind(const struct account_share *share)
{
    return share->kind == SHARE_EVENTS ? "stream" : "service";
}

static void put_conf_exports(const struct share_names *names, enum share_account account,
                             struct strbuf *out)
{
    const struct account_share *share = NULL;
    size_t count = 0;
    for (size_t i = 0; (share = account_share_at(i)) != NULL; i++) {
        if (share->exporter == account && share->renamed == NULL && share_is_named(names, share)) {
            STRBUF_PUT(out, count++ == 0 ? "    exports: [\n" : "", "      { ", conf_kind(share),
                       ": \"", share->subject, "\", ",
                       share->kind == SHARE_MANY_REPLIES ? "response_type: stream, " : "",
                       "accounts: [");
            put_conf_name(names, share->importer, out);
            strbuf_put(out, "] }\n");
        }
    }
    if (account == SHARE_SYSTEM && names->has_mirror_api) {
        STRBUF_PUT(out, count++ == 0 ? "    exports: [\n" : "",
                   "      { service: \"" SHARE_MIRROR_EXPORT "\" }\n");
    }
    strbuf_put(out, count > 0 ? "    ]\n" : "");
}

static void put_conf_imports(const struct share_names *names, enum share_account account,
                             struct strbuf *out)
{
    const struct account_share *share = NULL;
    size_t count = 0;
    for (size_t i = 0; (share = account_share_at(i)) != NULL; i++) {
        if (share->importer == account && share_is_named(names, share)) {
            STRBUF_PUT(out, count++ == 0 ? "    imports: [\n" : "", "      { ", conf_kind(share),
                       ": { account: ");
            put_conf_name(names, share->exporter, out);
            STRBUF_PUT(out, ", subject: \"", share->subject, "\" }");
            if (share->renamed != NULL) {
                STRBUF_PUT(out, ", to: \"", share->renamed, "\"");
            }
            strbuf_put(out, " }\n");
        }
    }
    strbuf_put(out, count > 0 ? "    ]\n" : "");
}

void share_put_conf_mirror_import(const struct share_names *names, struct strbuf *out)
{
    strbuf_put(out, "    imports: [\n      { service: { account: ");
    put_conf_name(names, SHARE_SYSTEM, out);
    strbuf_put(out, ", subject: \"" SHARE_MIRROR_EXPORT "\" }, to: \"" SHARE_MIRROR_IMPORT
                    "\" }\n    ]\n");
}

void share_put_conf(const struct share_names *names, enum share_account account, struct strbuf *out)
{
    const struct share_mapping *mapping = NULL;
    size_t count = 0;
    put_conf_exports(names, account, out);
    put_conf_imports(names, account, out);
    for (size_t i = 0; (mapping = share_mapping_at(i)) != NULL; i++) {
        if (mapping->account == account) {
            STRBUF_PUT(out, count++ == 0 ? "    mappings: {\n" : "", "      \"", mapping->from,
                       "\": \"", mapping->to, "\"\n");
        }
    }
    strbuf_put(out, count > 0 ? "    }\n" : "");
}

/*
 * return_commands.c - generate shell commands that safely restart a region after a failover.
 *
 * Why:   an operator should not have to write the right wait loop during an incident.
 * How:   a shell function checks whether a server has applied the fence, and start and stop
 *        commands surround it. Values that farshore cannot know (namespace, unit, port) are
 *        defaults for the operator to edit.
 * Rules: to run one pod of a StatefulSet alone, set its first ordinal to that pod and scale to 1.
 *        Scale to 0 in between, because Kubernetes would create the next pod before it stops the
 *        previous one.
 * See:   docs/variants/no-gates.md "Bring the region back without gates"; tests/unit/core/advice/test_return.c
 */
#include <string.h>

#include "core/util/shell_word.h"
#include "farshore/base/text.h"
#include "farshore/core/advice/return_text.h"
#include "farshore/core/views/view_account.h"
#include "farshore/core/views/view_return.h"

static const char *const host_names[] = {
    [RETURN_SYSTEMD] = "systemd",
    [RETURN_KUBERNETES] = "kubernetes",
    [RETURN_PROCESSES] = "processes",
};
const struct name_table names_return_host = {.words = host_names, .count = RETURN_HOSTS};

struct command_ctx {
    const struct model *model;
    size_t region;
    struct return_view view;
    const char *health; /* path and query of the health check */
    struct strbuf *out;
};

#define PUT(ctx, ...) strbuf_put_parts((ctx)->out, TEXT_PARTS(__VA_ARGS__))

/* ---- names ---- */

static void put_placeholder(const struct command_ctx *ctx, uint32_t number)
{
    strbuf_put(ctx->out, "HOST-OF-SERVER-");
    strbuf_put_u64(ctx->out, number);
}

/*
 * The commands split this list and pass each word to ssh and curl as a host, so quotes would not
 * protect a name. One that cannot be a host gets a placeholder.
 */
static void put_names(const struct command_ctx *ctx)
{
    struct return_server_view server;
    uint32_t number = 1;
    for (size_t at = 0; view_return_server(ctx->model, ctx->region, &at, &server); number++) {
        strbuf_put(ctx->out, number > 1 ? " " : "");
        if (shell_word_is_plain(server.name)) {
            strbuf_put(ctx->out, server.name);
        } else {
            put_placeholder(ctx, number);
        }
    }
}

/* The notes start with ":", because an interactive zsh does not treat "#" as a comment. */
static void explain_placeholders(const struct command_ctx *ctx)
{
    struct return_server_view server;
    uint32_t number = 1;
    for (size_t at = 0; view_return_server(ctx->model, ctx->region, &at, &server); number++) {
        if (!shell_word_is_plain(server.name)) {
            strbuf_put(ctx->out, ": replace ");
            put_placeholder(ctx, number);
            strbuf_put(ctx->out, " with the host of server ");
            strbuf_put_shell(ctx->out, server.name);
            strbuf_put_char(ctx->out, '\n');
        }
    }
}

/* The length of a pod name without its ordinal suffix, such as "-0". 0 if it has no such suffix. */
static size_t stem_of(const char *name)
{
    size_t length = strlen(name);
    size_t digits = 0;
    while (digits < length && name[length - digits - 1] >= '0' &&
           name[length - digits - 1] <= '9') {
        digits++;
    }
    bool is_pod = digits > 0 && length > digits + 1 && name[length - digits - 1] == '-';
    return is_pod ? length - digits - 1 : 0;
}

/* Derive the StatefulSet from server names such as NAME-0, NAME-1. Without such names it is "nats",
 * and the result is false. */
static bool put_statefulset(const struct command_ctx *ctx)
{
    struct return_server_view server;
    const char *first = NULL;
    bool is_set = true;
    for (size_t at = 0; view_return_server(ctx->model, ctx->region, &at, &server);) {
        size_t stem = stem_of(server.name);
        first = first == NULL ? server.name : first;
        is_set = is_set && shell_word_is_plain(server.name) && stem > 0 && stem == stem_of(first) &&
                 memcmp(first, server.name, stem) == 0;
    }
    strbuf_put(ctx->out, "sts=");
    if (is_set && first != NULL) {
        strbuf_put_bytes(ctx->out, first, stem_of(first));
    } else {
        strbuf_put(ctx->out, "nats");
    }
    return is_set;
}

static void put_pods(const struct command_ctx *ctx)
{
    struct return_server_view server;
    bool is_set = put_statefulset(ctx);
    strbuf_put(ctx->out, " pods=\"");
    uint32_t number = 0;
    for (size_t at = 0; view_return_server(ctx->model, ctx->region, &at, &server); number++) {
        strbuf_put(ctx->out, number > 0 ? " " : "");
        if (is_set) {
            strbuf_put(ctx->out, server.name + stem_of(server.name) + 1);
        } else {
            strbuf_put_u64(ctx->out, number);
        }
    }
    strbuf_put(ctx->out, "\"\n");
}

/* ---- commands ---- */

/* True if the stream just before the cursor `end` is the first deleted stream of its account. */
static bool is_first_of_account(const struct command_ctx *ctx, const char *account, size_t end)
{
    struct return_stream stream;
    for (size_t at = 0; view_return_stream(ctx->model, ctx->region, &at, &stream);) {
        if (stream.is_deleted && text_equal(stream.account, account)) {
            return at == end;
        }
    }
    return false;
}

/* Percent-encode the text for a URL query. */
static void put_query_value(struct strbuf *out, const char *text)
{
    static const char hex[] = "0123456789ABCDEF";
    for (const unsigned char *at = (const unsigned char *)text; *at != '\0'; at++) {
        bool is_letter = (*at | 0x20) >= 'a' && (*at | 0x20) <= 'z';
        if (is_letter || (*at >= '0' && *at <= '9') || *at == '_' || *at == '-') {
            strbuf_put_char(out, (char)*at);
        } else {
            const char escaped[] = {'%', hex[*at >> 4], hex[*at & 15], '\0'};
            strbuf_put(out, escaped);
        }
    }
}

/* One test for each account: the server replies, and lists none of the account's deleted streams. */
static void put_erased(const struct command_ctx *ctx, const char *get, const char *account)
{
    struct return_stream stream;
    PUT(ctx, " &&\n    why='it has not erased the deleted streams' &&\n    list=$(", get,
        "/jsz?streams=1&acc=");
    put_query_value(ctx->out, view_account_key(ctx->model, account));
    PUT(ctx, "\") && ! old=$(streams | grep -Fx");
    for (size_t at = 0; view_return_stream(ctx->model, ctx->region, &at, &stream);) {
        if (stream.is_deleted && text_equal(stream.account, account)) {
            strbuf_put(ctx->out, " -e ");
            strbuf_put_shell(ctx->out, stream.stream);
        }
    }
    PUT(ctx, ")");
}

/* `await HOST` reports every 10 s why `fenced` fails, and gives up after two minutes. */
#define AWAIT_FUNCTION                                                                             \
    "await() { began=$(date +%s) next=10\n"                                                        \
    "    until fenced $1; do\n"                                                                    \
    "        waited=$(($(date +%s) - began))\n"                                                    \
    "        if [ $waited -ge $next ]; then\n"                                                     \
    "            echo \"waiting for $1: $why\" $old >&2; next=$((waited + 10))\n"                  \
    "        fi\n"                                                                                 \
    "        if [ $waited -ge 120 ]; then\n"                                                       \
    "            echo \"GAVE UP on $1 after 2 minutes: $why\" $old >&2\n"                          \
    "            echo 'Run farshore plan return, and follow its advice.' >&2\n"                    \
    "            return 1\n"                                                                       \
    "        fi\n"                                                                                 \
    "        sleep 1\n"                                                                            \
    "    done; }\n"

/*
 * Define the shell function `fenced HOST`. It succeeds if the server is current with the meta
 * group, lists the fences, and has erased the deleted streams. Otherwise $why and $old say what is
 * missing. In /jsz, only stream names are indented by ten spaces.
 *
 * `get` is the start of a command that fetches a path from the server $1; the path is appended.
 */
static void put_fenced_function(const struct command_ctx *ctx, const char *get)
{
    const struct return_view *view = &ctx->view;
    struct return_stream stream;
    if (view->deleted > 0) {
        PUT(ctx, "streams() { printf '%s\\n' \"$list\" | "
                 "sed -n 's/^ \\{10\\}\"name\": \"\\(.*\\)\",$/\\1/p'; }\n");
    }
    PUT(ctx, "fenced() { old= why='it does not respond, or is behind the meta group'\n    ", get,
        ctx->health, "\" >/dev/null 2>&1");
    if (view->deleted < view->streams || view->deleted == 0) {
        PUT(ctx, " &&\n    why='it does not show the fence' &&\n    test \"$(", get,
            "/jsz?accounts=1&streams=1&config=1\" | grep -c '\"_FENCED\\.')\" -ge ");
        strbuf_put_u64(ctx->out, view->everywhere);
    }
    for (size_t at = 0; view_return_stream(ctx->model, ctx->region, &at, &stream);) {
        if (stream.is_deleted && is_first_of_account(ctx, stream.account, at)) {
            put_erased(ctx, get, stream.account);
        }
    }
    PUT(ctx, "; }\n", AWAIT_FUNCTION);
}

/*
 * Shell code that backs up a server's store, and moves its meta group's log and snapshots aside. The
 * peer list stays: servers without it could elect a meta leader of their own. No server is started
 * unless that succeeded on all. A repetition finds no log, and changes nothing.
 */
#define META "-type d -path '*/_js_/_meta_' -prune"
#define MOVE_LOG "mkdir -p msgs snapshots before.$now && mv msgs snapshots before.$now"
#define MOVE_META_STATE                                                                            \
    "forget() { ssh $1 \"sudo sh -s $store\" <<'END'\n"                                            \
    "meta=$(find $1 " META ") now=$(date +%s).$$\n"                                                \
    "[ -n \"$meta\" ] || exit 1\n"                                                                 \
    "[ -d \"$meta/msgs\" ] || exit 0\n"                                                            \
    "cp -a $1 $1.before.$now && cd \"$meta\" &&\n"                                                 \
    "    " MOVE_LOG "\n"                                                                           \
    "END\n}\n"
#define REPORT_FAILURES                                                                            \
    "[ -z \"$bad\" ] || echo \"NO SERVER STARTED: meta group log not moved on:$bad\"\n"
#define BREAK_ON_FAILURE "    [ -z \"$bad\" ] || break\n"
#define IF_NO_FAILURES "[ -n \"$bad\" ] || "

static void put_machines(const struct command_ctx *ctx, const char *start, const char *stop)
{
    bool is_single = ctx->view.singles > 0;
    explain_placeholders(ctx);
    PUT(ctx, is_single ? "store=/var/lib/nats " : "", "servers=\"");
    put_names(ctx);
    PUT(ctx, "\"\n");
    put_fenced_function(ctx, "curl -fsm5 \"http://$1:8222");
    if (is_single) {
        PUT(ctx, MOVE_META_STATE,
            "bad=\nfor s in $servers; do forget $s || bad=\"$bad $s\"; done\n" REPORT_FAILURES);
    } else {
        PUT(ctx, "bad=\nfor s in $servers; do\n    ", start, "\n    await $s || bad=$s\n    ", stop,
            "\n", BREAK_ON_FAILURE, "done\n");
    }
    PUT(ctx, IF_NO_FAILURES "for s in $servers; do ", start, "; done\n",
        IF_NO_FAILURES "for s in $servers; do await $s || break; done\n");
}

/* For each stopped pod, mount its volume in a temporary pod that moves the meta group's log. */
static void put_cleanup_pods(const struct command_ctx *ctx)
{
    PUT(ctx, "claim=nats-js now=$(date +%s) bad=\nfor i in $pods; do\n",
        "    kubectl -n $ns run forget-$i --rm -i --restart=Never --image=busybox "
        "--overrides=\"$(cat "
        "<<END\n",
        "{\"spec\":{\"volumes\":[{\"name\":\"store\",\"persistentVolumeClaim\":{\"claimName\":"
        "\"$claim-$sts-$i\"}}],\n",
        " \"containers\":[{\"name\":\"forget\",\"image\":\"busybox\",\"volumeMounts\":[{\"name\":"
        "\"store\",\"mountPath\":\"/store\"}],\n",
        "  \"command\":[\"sh\",\"-c\",\"for meta in \\$(find /store " META
        "); do cd \\$meta && " MOVE_LOG
        " || exit 1; done\"]}]}}\nEND\n)\" || bad=\"$bad $i\"\ndone\n" REPORT_FAILURES);
}

/* After a failover, the operator's current context is likely the standby's. */
static void put_context(const struct command_ctx *ctx)
{
    PUT(ctx, "echo \"The kubectl context is $(kubectl config current-context), "
             "which must be that of\" ");
    strbuf_put_shell(ctx->out, ctx->view.region);
    PUT(ctx, "\n");
}

static void put_kubernetes(const struct command_ctx *ctx)
{
    put_context(ctx);
    PUT(ctx, ": sts is guessed from the server names, so remove any serverNamePrefix\nns=nats ");
    put_pods(ctx);
    put_fenced_function(ctx, "kubectl get --raw \"/api/v1/namespaces/$ns/pods/$1:8222/proxy");
    PUT(ctx,
        "off() { kubectl -n $ns patch statefulset $sts -p "
        "'{\"spec\":{\"replicas\":0,\"persistentVolumeClaimRetentionPolicy\":{\"whenScaled\":"
        "\"Retain\"}}}' &&\n",
        "    for i in $pods; do kubectl -n $ns wait --for=delete pod/$sts-$i --timeout=5m; done; "
        "}\n",
        "on() { kubectl -n $ns patch statefulset $sts -p "
        "\"{\\\"spec\\\":{\\\"replicas\\\":$1,\\\"ordinals\\\":$2}}\"; }\n",
        "off\n");
    if (ctx->view.singles > 0) {
        put_cleanup_pods(ctx);
    } else {
        PUT(ctx, "bad=\nfor i in $pods; do\n    on 1 \"{\\\"start\\\":$i}\"\n",
            "    await $sts-$i || bad=$i\n    off\n" BREAK_ON_FAILURE "done\n");
    }
    PUT(ctx, IF_NO_FAILURES "on ");
    strbuf_put_u64(ctx->out, ctx->view.servers);
    PUT(ctx, " null\n", IF_NO_FAILURES "for i in $pods; do await $sts-$i || break; done\n");
}

/* ---- with gates ---- */

/* Export from each server in $unwatched; `export` is the command for the server $s. */
static void put_exports(const struct command_ctx *ctx, const char *export)
{
    if (!return_has_exports(&ctx->view)) {
        return;
    }
    PUT(ctx, "bad=; set --\nfor s in $unwatched; do\n    ", export, " > $s.jsonl\n",
        "    case $? in\n"
        "    0) set -- \"$@\" --import $s.jsonl ;;\n"
        "    1) echo \"NO EXPORT FROM $s: right only if it set no stream aside\" ;;\n"
        "    *) bad=\"$bad $s\" ;;\n"
        "    esac\ndone\n"
        "[ -z \"$bad\" ] || echo \"NOTHING RECONCILED: the export failed on:$bad\"\n",
        IF_NO_FAILURES "farshore plan reconcile \"$@\"\n");
}

/*
 * A watcher stops its own server and sends its messages, so only the other servers need a restart,
 * which sends them through their gates, and an export. A silent region does not say which they are.
 */
static void put_gated(const struct command_ctx *ctx, enum return_host host)
{
    if (host == RETURN_SYSTEMD || return_has_exports(&ctx->view)) {
        PUT(ctx, ": list the ", host == RETURN_KUBERNETES ? "names of the pods" : "servers",
            " that have no watcher\nunwatched=\"\"\n");
    }
    if (host == RETURN_KUBERNETES) {
        PUT(ctx, ": start the pods as usual, and wait until they are ready\n");
        if (return_has_exports(&ctx->view)) {
            put_context(ctx);
            PUT(ctx, "ns=nats store=/data\n");
        }
        put_exports(ctx,
                    "kubectl -n $ns exec $s -c farshore -- farshore gate export --store $store");
        return;
    }
    explain_placeholders(ctx);
    PUT(ctx, "store=/var/lib/nats servers=\"");
    put_names(ctx);
    PUT(ctx, "\"\n");
    if (host == RETURN_SYSTEMD) {
        PUT(ctx, "for s in $unwatched; do ssh $s sudo systemctl restart nats-server; done\n"
                 "for s in $servers; do ssh $s sudo systemctl start nats-server; done\n");
        put_exports(ctx, "ssh $s sudo farshore gate export --store $store");
        return;
    }
    PUT(ctx,
        "for s in $servers; do ssh $s \"pgrep -x nats-server >/dev/null && exit\n"
        "    farshore gate --config /etc/farshore-gate/gate.yaml --store $store --region ",
        shell_word_is_plain(ctx->view.region) ? ctx->view.region : "REGION",
        " &&\n    { nohup nats-server -c /etc/nats/nats.conf >/dev/null 2>&1 & }\"; done\n");
    put_exports(ctx, "ssh $s farshore gate export --store $store");
}

static void read_region(struct command_ctx *ctx)
{
    struct return_server_view server;
    view_return(ctx->model, ctx->region, &ctx->view);
    ctx->health = return_health_path(NULL);
    for (size_t at = 0; view_return_server(ctx->model, ctx->region, &at, &server);) {
        ctx->health = return_health_path(server.version);
    }
}

void return_commands(const struct model *model, size_t region, enum return_host host,
                     struct strbuf *out)
{
    struct command_ctx ctx = {.model = model, .region = region, .out = out};
    read_region(&ctx);
    if (ctx.view.has_gates) {
        put_gated(&ctx, host);
        return;
    }
    switch (host) {
    case RETURN_SYSTEMD:
        put_machines(&ctx, "ssh $s sudo systemctl start nats-server",
                     "ssh $s sudo systemctl stop nats-server");
        break;
    case RETURN_PROCESSES:
        put_machines(
            &ctx, "ssh $s 'nohup nats-server -c /etc/nats/nats.conf >/dev/null 2>&1 &'",
            "ssh $s 'pkill -TERM -x nats-server; while pgrep -x nats-server >/dev/null; do "
            "sleep 1; done'");
        break;
    case RETURN_KUBERNETES:
        put_kubernetes(&ctx);
        break;
    case RETURN_HOSTS:
        break;
    }
}

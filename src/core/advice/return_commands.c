/*
 * return_commands.c - how a region whose streams moved is started again, as shell commands.
 *
 * Why:   at five in the morning nobody writes a loop that waits for the right thing.
 * How:   one function asks a server whether it knows the fence; around it stand the words that start
 *        and stop a server. Names are the region's; what farshore cannot know (a namespace, a unit, a
 *        port) stands at the top, to be changed there.
 * Rules: a StatefulSet numbers its pods from 0 on, so that one alone is its first number with one
 *        replica; it is scaled to none in between, for it makes the next pod before it ends the last.
 * See:   docs/OPERATIONS.md "Return"; tests/unit/core/advice/test_return.c
 */
#include <string.h>

#include "core/util/shell_word.h"
#include "farshore/base/text.h"
#include "farshore/core/return_text.h"
#include "farshore/core/view_account.h"
#include "farshore/core/view_return.h"

static const char *const host_words[] = {
    [RETURN_SYSTEMD] = "systemd",
    [RETURN_KUBERNETES] = "kubernetes",
    [RETURN_PROCESSES] = "processes",
};
const struct name_table names_return_host = {.words = host_words, .count = RETURN_HOSTS};

struct commanding {
    const struct model *model;
    size_t region;
    struct return_view view;
    const char *health; /* path and query */
    struct strbuf *out;
};

#define PUT(commanding, ...) strbuf_put_parts((commanding)->out, TEXT_PARTS(__VA_ARGS__))

/* ---- names ---- */

static void put_placeholder(const struct commanding *commanding, uint32_t number)
{
    strbuf_put(commanding->out, "HOST-OF-SERVER-");
    strbuf_put_u64(commanding->out, number);
}

/*
 * The commands split this list and pass each word to ssh and curl as a host, so quotes would not
 * protect a name. One that cannot be a host gets a placeholder.
 */
static void put_names(const struct commanding *commanding)
{
    struct return_server_view server;
    uint32_t number = 1;
    for (size_t at = 0; view_return_server(commanding->model, commanding->region, &at, &server);
         number++) {
        strbuf_put(commanding->out, number > 1 ? " " : "");
        if (shell_word_is_plain(server.name)) {
            strbuf_put(commanding->out, server.name);
        } else {
            put_placeholder(commanding, number);
        }
    }
}

/* With ":" and not "#", which an interactive zsh does not take for a comment. */
static void explain_placeholders(const struct commanding *commanding)
{
    struct return_server_view server;
    uint32_t number = 1;
    for (size_t at = 0; view_return_server(commanding->model, commanding->region, &at, &server);
         number++) {
        if (!shell_word_is_plain(server.name)) {
            strbuf_put(commanding->out, ": replace ");
            put_placeholder(commanding, number);
            strbuf_put(commanding->out, " with the host of server ");
            strbuf_put_shell(commanding->out, server.name);
            strbuf_put_char(commanding->out, '\n');
        }
    }
}

/* The length of what stands before "-0"; 0 when it does not end with a number so. */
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

/* Servers are named as their pods are, mostly: NAME-0, NAME-1. Else NAME is nats, counted from 0. */
static void put_pods(const struct commanding *commanding)
{
    struct return_server_view server;
    const char *first = NULL;
    bool is_set = true;
    for (size_t at = 0; view_return_server(commanding->model, commanding->region, &at, &server);) {
        size_t stem = stem_of(server.name);
        first = first == NULL ? server.name : first;
        is_set = is_set && shell_word_is_plain(server.name) && stem > 0 && stem == stem_of(first) &&
                 memcmp(first, server.name, stem) == 0;
    }
    strbuf_put(commanding->out, "sts=");
    if (is_set && first != NULL) {
        strbuf_put_bytes(commanding->out, first, stem_of(first));
    } else {
        strbuf_put(commanding->out, "nats");
    }
    strbuf_put(commanding->out, " pods=\"");
    uint32_t number = 0;
    for (size_t at = 0; view_return_server(commanding->model, commanding->region, &at, &server);
         number++) {
        strbuf_put(commanding->out, number > 0 ? " " : "");
        if (is_set) {
            strbuf_put(commanding->out, server.name + stem_of(server.name) + 1);
        } else {
            strbuf_put_u64(commanding->out, number);
        }
    }
    strbuf_put(commanding->out, "\"\n");
}

/* ---- the way ---- */

/* Is it the first deleted stream of its account? `end` is the position after it. */
static bool is_first_of_account(const struct commanding *commanding, const char *account,
                                size_t end)
{
    struct return_stream stream;
    for (size_t at = 0; view_return_stream(commanding->model, commanding->region, &at, &stream);) {
        if (stream.is_deleted && text_equal(stream.account, account)) {
            return at == end;
        }
    }
    return false;
}

/* An account's name or key as the value of a URL's query. */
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
static void put_erased(const struct commanding *commanding, const char *get, const char *account)
{
    struct return_stream stream;
    PUT(commanding, " &&\n    list=$(", get, "/jsz?streams=1&acc=");
    put_query_value(commanding->out, view_account_key(commanding->model, account));
    PUT(commanding, "\") && ! streams | grep -qFx");
    for (size_t at = 0; view_return_stream(commanding->model, commanding->region, &at, &stream);) {
        if (stream.is_deleted && text_equal(stream.account, account)) {
            strbuf_put(commanding->out, " -e ");
            strbuf_put_shell(commanding->out, stream.stream);
        }
    }
}

/*
 * fenced NAME: is it current with the meta group, does its own list show the fences, and has it erased
 * the streams that were deleted? In /jsz only a stream's own name is indented by ten spaces.
 *
 * get  a command that fetches the path behind it from the server $1.
 */
static void put_question(const struct commanding *commanding, const char *get)
{
    const struct return_view *view = &commanding->view;
    struct return_stream stream;
    if (view->deleted > 0) {
        PUT(commanding, "streams() { printf '%s\\n' \"$list\" | "
                        "sed -n 's/^ \\{10\\}\"name\": \"\\(.*\\)\",$/\\1/p'; }\n");
    }
    PUT(commanding, "fenced() { ", get, commanding->health, "\" >/dev/null 2>&1");
    if (view->deleted < view->streams || view->deleted == 0) {
        PUT(commanding, " &&\n    test \"$(", get,
            "/jsz?accounts=1&streams=1&config=1\" | grep -c '\"_FENCED\\.')\" -ge ");
        strbuf_put_u64(commanding->out, view->everywhere);
    }
    for (size_t at = 0; view_return_stream(commanding->model, commanding->region, &at, &stream);) {
        if (stream.is_deleted && is_first_of_account(commanding, stream.account, at)) {
            put_erased(commanding, get, stream.account);
        }
    }
    PUT(commanding, "; }\n");
}

/*
 * Without what they remember of the meta group: all forget, then all start, and none of them where one did
 * not. Made once more there is nothing left to forget, but the copy.
 */
#define META "-type d -path '*/_js_/_meta_' -prune"
#define FORGET                                                                                     \
    "forget() { ssh $1 \"sudo sh -s $store\" <<'END'\n"                                            \
    "meta=$(find $1 " META ")\n"                                                                   \
    "if [ -n \"$meta\" ]; then cp -a $1 $1.before.$(date +%s) && rm -r $meta\n"                    \
    "else ls -d $1.before.* >/dev/null; fi\n"                                                      \
    "END\n}\n"
#define TELL "[ -z \"$bad\" ] || echo \"NO SERVER STARTED: meta group state not deleted on:$bad\"\n"
#define UNLESS "[ -n \"$bad\" ] || "

static void put_machines(const struct commanding *commanding, const char *start, const char *stop)
{
    bool is_single = commanding->view.singles > 0;
    explain_placeholders(commanding);
    PUT(commanding, is_single ? "store=/var/lib/nats " : "", "servers=\"");
    put_names(commanding);
    PUT(commanding, "\"\n");
    put_question(commanding, "curl -fs \"http://$1:8222");
    if (is_single) {
        PUT(commanding, FORGET,
            "bad=\nfor s in $servers; do forget $s || bad=\"$bad $s\"; done\n" TELL);
    } else {
        PUT(commanding, "for s in $servers; do\n    ", start,
            "\n    until fenced $s; do sleep 1; done\n    ", stop, "\ndone\n");
    }
    const char *unless = is_single ? UNLESS : "";
    PUT(commanding, unless, "for s in $servers; do ", start, "; done\n", unless,
        "for s in $servers; do until fenced $s; do sleep 1; done; done\n");
}

/* The volume of a pod that is off, in one that only forgets. */
static void put_forgetting_pods(const struct commanding *commanding)
{
    PUT(commanding, "claim=nats-js bad=\nfor i in $pods; do\n",
        "    kubectl -n $ns run forget-$i --rm -i --restart=Never --image=busybox "
        "--overrides=\"$(cat "
        "<<END\n",
        "{\"spec\":{\"volumes\":[{\"name\":\"store\",\"persistentVolumeClaim\":{\"claimName\":"
        "\"$claim-$sts-$i\"}}],\n",
        " \"containers\":[{\"name\":\"forget\",\"image\":\"busybox\",\"volumeMounts\":[{\"name\":"
        "\"store\",\"mountPath\":\"/store\"}],\n",
        "  \"command\":[\"sh\",\"-c\",\"find /store " META
        " -exec rm -r {} +\"]}]}}\nEND\n)\" || bad=\"$bad $i\"\ndone\n" TELL);
}

static void put_kubernetes(const struct commanding *commanding)
{
    PUT(commanding, "ns=nats ");
    put_pods(commanding);
    put_question(commanding, "kubectl get --raw \"/api/v1/namespaces/$ns/pods/$1:8222/proxy");
    PUT(commanding,
        "off() { kubectl -n $ns patch statefulset $sts -p "
        "'{\"spec\":{\"replicas\":0,\"persistentVolumeClaimRetentionPolicy\":{\"whenScaled\":"
        "\"Retain\"}}}' &&\n",
        "    for i in $pods; do kubectl -n $ns wait --for=delete pod/$sts-$i --timeout=5m; done; "
        "}\n",
        "on() { kubectl -n $ns patch statefulset $sts -p "
        "\"{\\\"spec\\\":{\\\"replicas\\\":$1,\\\"ordinals\\\":$2}}\"; }\n",
        "off\n");
    if (commanding->view.singles > 0) {
        put_forgetting_pods(commanding);
    } else {
        PUT(commanding, "for i in $pods; do\n    on 1 \"{\\\"start\\\":$i}\"\n",
            "    until fenced $sts-$i; do sleep 1; done\n    off\ndone\n");
    }
    const char *unless = commanding->view.singles > 0 ? UNLESS : "";
    PUT(commanding, unless, "on ");
    strbuf_put_u64(commanding->out, commanding->view.servers);
    PUT(commanding, " null\n", unless,
        "for i in $pods; do until fenced $sts-$i; do sleep 1; done; done\n");
}

static void read(struct commanding *commanding)
{
    struct return_server_view server;
    view_return(commanding->model, commanding->region, &commanding->view);
    commanding->health = return_health_path(NULL);
    for (size_t at = 0; view_return_server(commanding->model, commanding->region, &at, &server);) {
        commanding->health = return_health_path(server.version);
    }
}

void return_commands(const struct model *model, size_t region, enum return_host host,
                     struct strbuf *out)
{
    struct commanding commanding = {.model = model, .region = region, .out = out};
    read(&commanding);
    switch (host) {
    case RETURN_SYSTEMD:
        put_machines(&commanding, "ssh $s sudo systemctl start nats-server",
                     "ssh $s sudo systemctl stop nats-server");
        break;
    case RETURN_PROCESSES:
        put_machines(
            &commanding, "ssh $s 'nohup nats-server -c /etc/nats/nats.conf >/dev/null 2>&1 &'",
            "ssh $s 'pkill -TERM -x nats-server; while pgrep -x nats-server >/dev/null; do "
            "sleep 1; done'");
        break;
    case RETURN_KUBERNETES:
        put_kubernetes(&commanding);
        break;
    case RETURN_HOSTS:
        break;
    }
}

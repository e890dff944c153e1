/*
 * up.c - `lab up`: start a lab, and wait until it is usable.
 *
 * How:   lock the directory, choose ports, write the files and start the supervisor. Then poll
 *        until the servers listen, the meta leader sees every peer, the streams exist, and a
 *        message is mirrored. Until "commit", the supervisor stops the lab if this process
 *        disconnects.
 * Rules: every wait has a deadline, and its error names what is missing.
 * See:   supervisor.c, monitor.c; docs/tasks/lab.md.
 */
#include "up.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "clean.h"
#include "client.h"
#include "farshore/base/clock.h"
#include "farshore/base/file.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/account_shares.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/lab/lab.h"
#include "farshore/lab/lab_programs.h"
#include "lab/auth/certificates.h"
#include "lab/auth/client_config.h"
#include "lab/auth/credentials.h"
#include "lab/env/process.h"
#include "lab/env/resolve.h"
#include "lab/env/server_find.h"
#include "lab/kube/clusters.h"
#include "lab/wan/fault.h"
#include "lab/workload/saved_state.h"
#include "monitor.h"

#define DEFAULT_RATE 100
#define STREAMS_MAX 10000

#define LOCK_FD 3
#define TAIL_BYTES 400

#define START_MS 10000
#define META_MS 45000
#define JOIN_MS 8000 /* for a server to respond to a meta leader; heartbeats come every second */
#define PROVISION_MS 120000
#define PROVISION_STREAM_MS 250 /* more for each additional stream */
#define MIRROR_MS 60000
#define DNS_MS 20000
#define KUBE_MS 240000

struct up {
    struct lab_layout layout;
    char version[64];
    int lock_fd;
    int fd; /* to the supervisor */
    long long mono_start_ms;
    struct strbuf answer;
};

/* ---- from the options to the lab's description and files ---- */

enum fs_status up_take_options(const struct lab_options *options, struct lab_layout *layout,
                               struct err *err)
{
    enum lab_topology topology = LAB_TOPOLOGY_3_3;
    int rate = options->rate_per_s.is_given ? options->rate_per_s.value : DEFAULT_RATE;
    int accounts = options->accounts.is_given ? options->accounts.value : 1;
    const char *auth = options->auth != NULL ? options->auth : "password";

    if (options->topology != NULL && !layout_parse_topology(options->topology, &topology)) {
        return err_set(err, ST_INVALID,
                       "--topology: expected 3+3+1, 3+3, domains or domains-reversed");
    }
    if (rate < 0 || rate > FAULT_RATE_MAX) {
        return err_set(err, ST_INVALID, "--rate: expected 0 to %d messages per second",
                       FAULT_RATE_MAX);
    }
    if (options->extra_streams.value < 0 || options->extra_streams.value > STREAMS_MAX) {
        return err_set(err, ST_INVALID, "--streams: expected 0 to %d", STREAMS_MAX);
    }
    if (strcmp(auth, "password") != 0 && strcmp(auth, "operator") != 0) {
        return err_set(err, ST_INVALID, "--auth: expected password or operator");
    }
    if (accounts < 1 || accounts > LAB_ACCOUNTS_MAX) {
        return err_set(err, ST_INVALID, "--accounts: expected 1 to %d", LAB_ACCOUNTS_MAX);
    }
    layout_build(layout, topology);
    if (options->has_no_names &&
        (options->keeps_names || options->has_single_replica || layout_has_domains(layout))) {
        return err_set(
            err, ST_INVALID,
            "--no-keep-names excludes --keep-names, --single-replica and JetStream domains");
    }
    layout->keeps_names = !options->has_no_names;
    layout->has_gate = layout->has_watchers = !options->has_no_gate;
    layout->has_no_tails = options->has_no_tails;
    if (layout_has_domains(layout)) {
        if (options->has_single_replica) {
            return err_set(err, ST_INVALID,
                           "--single-replica needs a super-cluster, not --topology %s",
                           options->topology);
        }
        layout->has_gate = false;
    }
    layout->rate_per_s = rate;
    layout->extra_streams = options->extra_streams.value;
    layout->extra_accounts = accounts - 1;
    layout->has_no_observer = options->has_no_observer;
    layout->has_operator = strcmp(auth, "operator") == 0;
    layout->has_tls = options->has_tls;

    layout->has_single_replica = options->has_single_replica;

    layout->has_addon[LAB_ADDON_VELERO] = options->has_velero;
    layout->has_addon[LAB_ADDON_SECRETS] = options->has_secrets;
    layout->has_addon[LAB_ADDON_ARGOCD] = options->has_argocd;
    layout->has_kubernetes = options->has_kubernetes || options->has_velero ||
                             options->has_secrets || options->has_argocd;
    if (!options->has_no_dns && server_find_dns(layout->dns_servers, sizeof(layout->dns_servers))) {
        layout_add_dns(layout);
    }
    lab_kube_add_processes(layout);
    return ST_OK;
}

enum fs_status lab_check_options(const struct lab_options *options, struct err *err)
{
    struct lab_layout layout = {.dir = ""};

    return up_take_options(options, &layout, err);
}

enum fs_status up_write_files(struct lab_layout *layout, struct err *err)
{
    /* lab.conf comes first, as only a directory that has one is cleaned after a failure. */
    TRY(layout_save(layout, err));

    if (layout->has_operator) {
        TRY(credentials_write_operator(layout, err));
        TRY(layout_save(layout, err)); /* now with the keys */
    } else {
        TRY(credentials_write_passwords(layout, err));
    }
    if (layout->has_tls) {
        TRY(certificates_write(layout->dir, err));
    }
    TRY(client_config_write(layout, err));
    if (layout->has_kubernetes) {
        TRY(lab_kube_write_files(layout, err));
    }
    return client_contexts_write(layout, err);
}

/* ---- starting it ---- */

static void log_progress(const struct up *up, const char *text)
{
    long long ms = clock_mono_ms() - up->mono_start_ms;

    (void)fprintf(stderr, "lab: %2lld.%llds %s\n", ms / 1000, ms % 1000 / 100, text);
}

/* An older server cannot fail over between two regions of three. */
#define TWO_REGIONS_VERSION "2.15.0"

/* The server comes first, because the layout's defaults depend on its version. */
static enum fs_status choose_layout(const struct lab_options *options, struct up *up,
                                    struct err *err)
{
    char text[ERR_TEXT_BYTES];
    struct lab_options chosen = *options;

    TRY(lab_check_options(options, err));
    TRY(server_find(options->nats_server, up->layout.nats_server, sizeof(up->layout.nats_server),
                    up->version, sizeof(up->version), err));
    if (chosen.topology == NULL && server_compare_versions(up->version, TWO_REGIONS_VERSION) < 0) {
        chosen.topology = layout_topology_text(LAB_TOPOLOGY_3_3_1);
    }
    TRY(up_take_options(&chosen, &up->layout, err));
    up->layout.is_before_2_10 = server_compare_versions(up->version, "2.10.0") < 0;
    up->layout.has_quiet_mirrors =
        !layout_has_domains(&up->layout) &&
        server_compare_versions(up->version, SHARE_MIRROR_VERSION ".0") >= 0;
    up->layout.copies_queue =
        !layout_has_domains(&up->layout) && server_compare_versions(up->version, "2.15.0") >= 0;
    if (up->layout.is_before_2_10 && up->layout.keeps_names) {
        if (layout_has_domains(&up->layout)) {
            return err_set(err, ST_UNSUPPORTED,
                           "--topology %s needs nats-server 2.10 or later, and its failover 2.12; "
                           "this is %s. " LAB_SERVER_ADVICE,
                           options->topology, up->version);
        }
        up->layout.keeps_names = up->layout.has_single_replica = false;
        (void)snprintf(text, sizeof(text),
                       "nats-server %s cannot keep stream names (2.10 or later can): starting "
                       "with --no-keep-names. " LAB_SERVER_ADVICE,
                       up->version);
        log_progress(up, text);
    }
    return up->layout.has_kubernetes ? lab_kube_find(&up->layout, err) : ST_OK;
}

static enum fs_status choose_ports(const struct lab_options *options, int from, struct up *up,
                                   struct err *err)
{
    int wanted = options->base_port.value;
    int count = layout_port_count(&up->layout);

    if (wanted == 0) {
        up->layout.base_port = up_free_block(from, count);
        return up->layout.base_port != 0
                   ? ST_OK
                   : err_set(err, ST_REFUSED, "no free block of %d ports from %d on", count, from);
    }
    if (wanted < 1024 || wanted > 65535 - count) {
        return err_set(err, ST_INVALID, "--base-port: expected 1024 to %d", 65535 - count);
    }
    int taken = up_taken_port(wanted, count);
    if (taken != 0) {
        int free_block = up_free_block(wanted + LAB_BLOCK_PORTS, count);
        return err_set(err, ST_REFUSED,
                       "port %d is taken (a lab needs %d to %d); the nearest free block starts at "
                       "--base-port %d",
                       taken, wanted, wanted + count - 1, free_block);
    }
    up->layout.base_port = wanted;
    return ST_OK;
}

/* Lock the directory, which must be ours, either empty or a lab's, and not in use. */
static enum fs_status claim_dir(struct up *up, struct err *err)
{
    const char *dir = up->layout.dir;
    TRY(dir_make_private(dir, err));
    enum fs_status status = up_lock_dir(dir, &up->lock_fd, NULL);
    if (status == ST_AGAIN) {
        return err_set(err, ST_REFUSED,
                       "a lab already runs in %s; stop it with `farshore lab down --dir '%s'`, or "
                       "use another --dir",
                       dir, dir);
    }
    if (status != ST_OK) {
        return err_set(err, status, "cannot lock %s", dir);
    }
    if (dir_has(dir, "lab.conf")) {
        log_progress(up, "removing what an earlier lab left here");
        TRY(clean_dir(dir, err));
    } else if (!dir_is_empty_but(dir, "logs")) {
        return err_set(err, ST_REFUSED,
                       "%s is not empty, and is not a lab's directory; use another --dir", dir);
    }
    TRY(dir_remove_tree(dir, "logs", err));
    char logs[LAB_PATH_BYTES + 8];
    return dir_make_below(logs, sizeof(logs), dir, "logs", err);
}

static void daemon_run(const struct up *up, int starter_fd)
{
    char log[LAB_PATH_BYTES + 32];
    struct sigaction standard = {.sa_handler = SIG_DFL};
    sigset_t none;

    (void)setsid();
    if (fork() != 0) {
        _exit(0);
    }
    for (int number = 1; number < SIGRTMIN; number++) {
        (void)sigaction(number, &standard, NULL);
    }
    sigemptyset(&none);
    (void)sigprocmask(SIG_SETMASK, &none, NULL);
    (void)snprintf(log, sizeof(log), "%s/logs/supervisor.log", up->layout.dir);
    int log_fd = file_create(log, O_WRONLY | O_APPEND);
    int starter = fcntl(starter_fd, F_DUPFD_CLOEXEC, 10);
    int lock = fcntl(up->lock_fd, F_DUPFD_CLOEXEC, 10);
    log_fd = fcntl(log_fd, F_DUPFD_CLOEXEC, 10);
    if (log_fd < 0 || starter < 0 || lock < 0 || dup2(starter, 0) < 0 || dup2(log_fd, 1) < 0 ||
        dup2(log_fd, 2) < 0 || dup2(lock, LOCK_FD) < 0 || chdir("/") != 0) {
        _exit(127);
    }
    system_close_from(LOCK_FD + 1);
    execl("/proc/self/exe", "farshore", "lab", "supervise", up->layout.dir, (char *)NULL);
    _exit(127);
}

/* Start the supervisor, and wait until it has bound its ports. */
static enum fs_status start_supervisor(struct up *up, struct err *err)
{
    int pair[2];
    int status = 0;

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) != 0) {
        return err_set_errno(err, ST_IO, errno, "cannot start the supervisor");
    }
    (void)fflush(NULL);
    pid_t pid = fork();
    if (pid == 0) {
        daemon_run(up, pair[1]);
    }
    close(pair[1]);
    if (pid < 0) {
        close(pair[0]);
        return err_set_errno(err, ST_IO, errno, "cannot start the supervisor");
    }
    while (waitpid(pid, &status, 0) < 0 && errno == EINTR) {
    }
    up->fd = pair[0];
    (void)fcntl(up->fd, F_SETFL, O_NONBLOCK);
    return client_answer(up->fd, START_MS, &up->answer, err);
}

/* After a failure, wait for the supervisor's shutdown, so that nothing runs when we return. */
static void abandon(struct up *up)
{
    struct process_id ids[PROCESS_MAX];
    int count = process_load(up->layout.dir, ids, PROCESS_MAX);

    if (up->fd >= 0) {
        /* A supervisor that could not start may have removed the list of processes already. It
         * goes on removing files, also those of the next attempt, until its socket closes. */
        (void)shutdown(up->fd, SHUT_WR);
        (void)client_answer(up->fd, START_MS, &up->answer, NULL);
        close(up->fd);
        up->fd = -1;
    }
    for (int i = 0; i < count; i++) {
        if (!process_wait_gone(&ids[i], 5000)) {
            (void)process_signal(&ids[i], SIGKILL);
            (void)process_wait_gone(&ids[i], 5000);
        }
    }
    if (dir_has(up->layout.dir, "lab.conf")) {
        (void)clean_dir(up->layout.dir, NULL);
    }
}

static void pause_ms(long ms)
{
    struct timespec wait = {.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000};

    (void)nanosleep(&wait, NULL);
}

/* Set err to the cause and the last line of the node's log. */
static enum fs_status fail_with_log(const struct up *up, int node, enum fs_status status,
                                    const char *cause, struct err *err)
{
    char name[LAB_NAME_BYTES + 16];
    char tail[TAIL_BYTES];
    char clean[TAIL_BYTES];
    char logs[LAB_PATH_BYTES + 8];

    (void)snprintf(logs, sizeof(logs), "%s/logs", up->layout.dir);
    (void)snprintf(name, sizeof(name), "%s.log", up->layout.nodes[node].name);
    dir_tail(logs, name, tail, sizeof(tail));
    size_t length = strlen(tail);
    while (length > 0 && tail[length - 1] == '\n') {
        tail[--length] = '\0';
    }
    const char *last = strrchr(tail, '\n');
    last = last != NULL ? last + 1 : tail;
    (void)text_clean(clean, sizeof(clean), last, strlen(last));
    return err_set(err, status, "%s; %s/%s ends: %s", cause, logs, name, clean);
}

static enum fs_status fail_timeout(const struct up *up, int node, const char *missing,
                                   int waited_ms, struct err *err)
{
    char cause[ERR_TEXT_BYTES];

    (void)snprintf(cause, sizeof(cause), "%s after %d s (on a busy machine try again)", missing,
                   waited_ms / 1000);
    return fail_with_log(up, node, ST_TIMEOUT, cause, err);
}

static enum fs_status wait_listening(struct up *up, struct err *err)
{
    long long until_ms = clock_mono_ms() + START_MS;
    char text[128];

    while (monitor_listening(&up->layout) < up->layout.node_count) {
        if (clock_mono_ms() >= until_ms) {
            for (int i = 0; i < up->layout.node_count; i++) {
                TEXT_BUF(body);
                bool is_up = monitor_get(layout_node_port(&up->layout, i, LAB_PORT_MONITOR),
                                         "/varz", 500, &body);
                if (!is_up) {
                    (void)snprintf(text, sizeof(text), "server %s does not listen",
                                   up->layout.nodes[i].name);
                    return fail_timeout(up, i, text, START_MS, err);
                }
            }
        }
        pause_ms(50);
    }
    (void)snprintf(text, sizeof(text), "%d servers listen", up->layout.node_count);
    log_progress(up, text);
    return ST_OK;
}

/*
 * nats-server 2.10 (2.10.27, 2.10.29) has a race at its start: the Raft send queue can read the
 * system account before setSystemAccount() has stored it. That server receives Raft messages but
 * never sends one, so the meta leader never adds it. Only a restart helps.
 */
static bool has_send_queue_race(const struct up *up)
{
    return strncmp(up->version, "2.10.", strlen("2.10.")) == 0;
}

static enum fs_status restart_server(struct up *up, int node, struct err *err)
{
    const char *name = up->layout.nodes[node].name;
    char text[160];

    (void)snprintf(text, sizeof(text),
                   "%s has not joined the meta group (a race in nats-server 2.10): restarting it",
                   name);
    log_progress(up, text);
    (void)snprintf(text, sizeof(text), "fault kill %s", name);
    enum fs_status status = client_request(up->fd, text, START_MS, &up->answer, err);
    (void)snprintf(text, sizeof(text), "fault start %s", name);
    TRY(status);
    return client_request(up->fd, text, START_MS, &up->answer, err);
}

static enum fs_status wait_meta(struct up *up, struct err *err)
{
    long long join_until_ms = 0;
    int last_unlisted = -1;
    long long until_ms = clock_mono_ms() + META_MS;
    char missing[256] = "";

    while (!monitor_has_meta(&up->layout, missing, sizeof(missing))) {
        int unlisted = monitor_find_unlisted(&up->layout);
        if (clock_mono_ms() >= until_ms) {
            return fail_timeout(up, unlisted >= 0 ? unlisted : 0, missing, META_MS, err);
        }
        if (unlisted != last_unlisted) {
            last_unlisted = unlisted;
            join_until_ms = clock_mono_ms() + JOIN_MS;
        } else if (unlisted >= 0 && clock_mono_ms() >= join_until_ms && has_send_queue_race(up)) {
            TRY(restart_server(up, unlisted, err));
            last_unlisted = -1;
        }
        pause_ms(100);
    }
    log_progress(up, missing);
    return ST_OK;
}

/* A mirror that is created before the link exists would back off. */
static enum fs_status wait_leaf_nodes(struct up *up, struct err *err)
{
    long long until_ms = clock_mono_ms() + META_MS;

    for (int node; (node = monitor_find_unlinked(&up->layout)) >= 0; pause_ms(100)) {
        if (clock_mono_ms() >= until_ms) {
            return fail_timeout(up, node, "a leaf node is not connected to the hub", META_MS, err);
        }
    }
    log_progress(up, layout_hub(&up->layout) == 0 ? "rg2 is connected as a leaf of rg1"
                                                  : "rg1 is connected as a leaf of rg2");
    return ST_OK;
}

static enum fs_status wait_mirrors(struct up *up, struct err *err)
{
    long long until_ms = clock_mono_ms() + MIRROR_MS;
    char missing[256] = "";

    while (!monitor_has_mirrors(&up->layout, up->layout.rate_per_s > 0, missing, sizeof(missing))) {
        if (clock_mono_ms() >= until_ms) {
            return fail_timeout(up, up->layout.regions[1].first_node, missing, MIRROR_MS, err);
        }
        pause_ms(100);
    }
    log_progress(up, up->layout.rate_per_s > 0 ? "the workload runs and the mirrors hold messages"
                                               : "the mirrors exist; no workload (--rate 0)");
    return ST_OK;
}

/* Wait until every DNS server resolves the NATS host name. */
static enum fs_status wait_dns(struct up *up, struct err *err)
{
    const struct lab_layout *layout = &up->layout;
    long long until_ms = clock_mono_ms() + DNS_MS;
    struct resolved found;

    if (!layout_has_dns(layout)) {
        log_progress(
            up,
            "no DNS servers (scripts/dns-servers in the source or in share/farshore fetches them): "
            "clients know every server");
        return ST_OK;
    }
    for (int i = 0; i < LAB_DNS_MAX; i++) {
        int port = layout_dns_port(layout, (enum lab_dns)i);
        while (!resolve_host(port, LAB_NATS_HOST, 500, &found)) {
            if (clock_mono_ms() >= until_ms) {
                return fail_timeout(up, layout->node_count + i,
                                    "DNS does not resolve " LAB_NATS_HOST, DNS_MS, err);
            }
            pause_ms(50);
        }
    }
    log_progress(up, "clients find their region by DNS: " LAB_NATS_HOST);
    return ST_OK;
}

/* Fails if a Kubernetes process has exited, because waiting would then be in vain. */
static enum fs_status check_kube_processes(struct up *up, struct err *err)
{
    char name[LAB_NAME_BYTES] = "";
    char text[LAB_NAME_BYTES + 16];
    TRY(client_request(up->fd, "status", KUBE_MS, &up->answer, err));

    for (struct json_list sites = json_list(json_span_buf(&up->answer), "kubernetes");
         json_list_object(&sites);) {
        for (struct json_list all = json_list(sites.item, "processes"); json_list_object(&all);) {
            (void)json_get_text(all.item, "name", name, sizeof(name));
            int node = layout_find_node(&up->layout, name);
            if (node >= 0 && json_is_text(all.item, "state", "exited")) {
                (void)snprintf(text, sizeof(text), "%s exited", name);
                return fail_with_log(up, node, ST_IO, text, err);
            }
        }
    }
    return ST_OK;
}

static enum fs_status wait_site(struct up *up, const struct lab_kube_site *site,
                                bool (*is_ready)(const struct lab_kube_site *, struct err *),
                                struct err *err)
{
    long long until_ms = clock_mono_ms() + KUBE_MS;
    struct err missing = {.status = ST_OK};
    enum fs_status status = ST_OK;

    while (status == ST_OK && !is_ready(site, &missing)) {
        if (clock_mono_ms() >= until_ms) {
            return err_set(err, ST_TIMEOUT, "Kubernetes is not ready after %d s: %s; see %s/logs",
                           KUBE_MS / 1000, missing.text, up->layout.dir);
        }
        status = check_kube_processes(up, err);
        err_reset(&missing);
        pause_ms(200);
    }
    return status;
}

/* The first pass prepares each cluster. The second waits for its pods and add-ons. */
static enum fs_status wait_kubernetes(struct up *up, bool is_first_pass, struct err *err)
{
    if (!up->layout.has_kubernetes) {
        return ST_OK;
    }
    for (int region = 0; region < LAB_KUBE_REGIONS; region++) {
        AUTO(lab_kube_site_close) struct lab_kube_site site = {0};
        TRY(lab_kube_site_open(&site, &up->layout, region, err));
        TRY(wait_site(up, &site, is_first_pass ? lab_kube_api_is_ready : lab_kube_is_ready, err));
        if (is_first_pass) {
            TRY(lab_kube_prepare(&site, err));
        }
    }
    log_progress(up, is_first_pass ? "the Kubernetes API servers of rg1 and rg2 are ready"
                                   : "the Kubernetes workloads are ready");
    return ST_OK;
}

/* A lab whose observer is late still works, so that is reported and is no failure. */
static void wait_observer(struct up *up)
{
    struct err late = {.status = ST_OK};
    enum fs_status status =
        client_request(up->fd, "saved", SAVED_STATE_WAIT_MS + META_MS, &up->answer, &late);

    log_progress(up, status == ST_OK ? "the observer has saved the origins' configs" : late.text);
}

static enum fs_status make_usable(struct up *up, struct err *err)
{
    char text[160];
    TRY(wait_listening(up, err));

    TRY(wait_meta(up, err));
    if (layout_has_domains(&up->layout)) {
        TRY(wait_leaf_nodes(up, err));
    }
    TRY(wait_dns(up, err));
    TRY(wait_kubernetes(up, true, err));
    TRY(client_request(up->fd, "provision",
                       PROVISION_MS + PROVISION_STREAM_MS * up->layout.extra_streams, &up->answer,
                       err));
    (void)snprintf(text, sizeof(text),
                   "streams, mirrors, consumers and buckets are created (%d additional)",
                   up->layout.extra_streams);
    log_progress(up, text);
    TRY(client_request(up->fd, "work", START_MS, &up->answer, err));
    TRY(wait_mirrors(up, err));
    TRY(wait_kubernetes(up, false, err));
    if (!up->layout.has_no_observer) {
        wait_observer(up);
    }
    return client_request(up->fd, "commit", START_MS, &up->answer, err);
}

static void log_contexts(const struct up *up)
{
    TEXT_BUF(text);
    strbuf_put(&text, "nats CLI contexts are USER-REGION: XDG_CONFIG_HOME=");
    strbuf_put_shell(&text, up->layout.dir);
    strbuf_put(&text, " nats --context app-rg2 stream ls");
    log_progress(up, text.text);
    if (up->layout.has_kubernetes) {
        strbuf_reset(&text);
        strbuf_put(&text,
                   "kubectl contexts are REGION-view, -operate and -admin: kubectl --kubeconfig ");
        strbuf_put_shell(&text, up->layout.dir);
        strbuf_put(&text, "/" LAB_KUBE_KUBECONFIG " --context rg2-admin get pods -A");
        log_progress(up, text.text);
    }
}

/* A port can be taken after it was checked. Without --base-port, try the next block then. */
static enum fs_status start_on_free_ports(const struct lab_options *options, struct up *up,
                                          struct err *err)
{
    int from = LAB_BASE_PORT;

    for (;;) {
        struct err attempt = {.status = ST_OK};
        char text[256];
        enum fs_status status = choose_ports(options, from, up, &attempt);
        if (status == ST_OK) {
            status = up_write_files(&up->layout, &attempt);
        }
        if (status == ST_OK) {
            (void)snprintf(
                text, sizeof(text), "starting %d servers %s (nats-server %s), ports %d-%d",
                up->layout.node_count, layout_topology_text(up->layout.topology), up->version,
                up->layout.base_port, up->layout.base_port + layout_port_count(&up->layout) - 1);
            log_progress(up, text);
            status = start_supervisor(up, &attempt);
        }
        if (status == ST_OK) {
            return ST_OK;
        }
        abandon(up);
        if (status != ST_REFUSED || options->base_port.value != 0 || up->layout.base_port == 0) {
            return err_set(err, status, "%s", attempt.text);
        }
        from = up->layout.base_port + LAB_BLOCK_PORTS;
    }
}

enum fs_status lab_up(const struct lab_options *options, char *config_path_out,
                      size_t config_path_bytes, struct err *err)
{
    AUTO_FREE struct up *up = calloc(1, sizeof(*up));
    struct err own = {.status = ST_OK};

    if (up == NULL) {
        return err_no_memory(err);
    }
    up->lock_fd = up->fd = -1;
    up->mono_start_ms = clock_mono_ms();
    strbuf_init(&up->answer, alloc_heap());
    enum fs_status status =
        up_resolve_dir(options->dir, up->layout.dir, sizeof(up->layout.dir) - 128, &own);
    if (status == ST_OK) {
        status = choose_layout(options, up, &own);
    }
    if (status == ST_OK) {
        status = claim_dir(up, &own);
    }
    if (status == ST_OK) {
        status = start_on_free_ports(options, up, &own);
        if (status == ST_OK) {
            status = make_usable(up, &own);
        }
        if (status == ST_OK) {
            status = path_join(config_path_out, config_path_bytes, up->layout.dir, "farshore.yaml",
                               &own);
        }
        if (status != ST_OK) {
            abandon(up);
        }
    }
    if (status == ST_OK) {
        log_contexts(up);
        log_progress(up, "usable");
    } else {
        status = err_set(err, status, "%s", own.text);
    }
    if (up->fd >= 0) {
        close(up->fd);
    }
    if (up->lock_fd >= 0) {
        close(up->lock_fd);
    }
    strbuf_destroy(&up->answer);
    return status;
}

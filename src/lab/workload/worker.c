/*
 * worker.c - the main loop of the workload, a client that counts exactly and survives every fault.
 *
 * How:   this thread paces the publisher, prints the counts, and watches standard input and
 *        signals. Each connection and each durable has its own thread, which may block.
 * Rules: nothing here waits for a server. After the last line, threads get STOP_LIMIT_MS to stop;
 *        then the process calls _exit().
 * See:   worker.h; docs/tasks/lab.md "Workload"
 */
#include "worker.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/signalfd.h>
#include <time.h>
#include <unistd.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/util/json_out.h"
#include "worker_bucket.h"
#include "worker_consume.h"
#include "worker_leads.h"
#include "worker_publish.h"

#define TICK_MS 5
#define TICK_IDLE_MS 100
#define LINE_EVERY_MS 1000
#define STOP_LIMIT_MS 600
#define FINAL_LINE_LIMIT_MS 100
#define JOBS_PER_S 10
#define KV_PERIOD_MS 250
#define OBJECT_PERIOD_MS 1000 /* each get creates a consumer, which is work for the meta group */

struct workload {
    const struct lab_account *account;
    struct worker_link *publish_link;
    struct worker_link *consume_link;
    struct worker_publisher *publisher;
    struct worker_leads *leads; /* NULL without DNS */
    struct worker_consumer *consumers[LAB_DURABLES_MAX];
    bool binds_by_name;
    /* The next four are NULL without an apps_dir. */
    struct worker_publisher *job_publisher;
    struct worker_consumer *job_worker;
    struct worker_bucket *kv, *objects;
    int finished_fd; /* of job_worker */
    int signal_fd;
    int tick_ms;
    struct strbuf line;
};

static void put_published(struct json_out *line, const struct worker_published *counts)
{
    json_uint(line, "published", counts->published);
    json_uint(line, "acked", counts->acked);
    json_uint(line, "in_flight", counts->in_flight);
    json_uint(line, "unknown", counts->unknown);
    json_uint(line, "errors", counts->errors);
    json_uint(line, "timeouts", counts->timeouts);
    json_uint(line, "lost_acks", counts->lost_acks);
    json_open(line, "acks", '{');
    for (size_t i = 0; i < counts->streams; i++) {
        json_uint(line, counts->acks[i].stream, counts->acks[i].acks);
    }
    json_close(line, '}');
    json_open(line, "acked_seq", '{');
    for (size_t i = 0; i < counts->streams; i++) {
        json_uint(line, counts->acks[i].stream, counts->acks[i].last_seq);
    }
    json_close(line, '}');
}

static void put_taken(struct json_out *line, const struct lab_account *account,
                      const struct worker_published *counts)
{
    json_open(line, "taken", '[');
    for (size_t i = 0; i < account->origin_count; i++) {
        const struct worker_taker *taker = &counts->takers[i];
        json_open(line, NULL, '{');
        json_text(line, "subject", account->origins[i].subject);
        json_text(line, "stream", taker->stream);
        json_int(line, "since_ms", taker->since_ms);
        json_text(line, "before", taker->before);
        json_int(line, "until_ms", taker->until_ms);
        json_close(line, '}');
    }
    json_close(line, ']');
}

static void put_consumed(struct json_out *line, struct workload *workload)
{
    struct worker_consumed counts[LAB_DURABLES_MAX] = {{.consumed = 0}};
    uint64_t consumed = 0;
    uint64_t duplicates = 0;
    for (size_t i = 0; i < workload->account->durable_count; i++) {
        worker_consumer_read(workload->consumers[i], &counts[i]);
        /* A filtered consumer sees some of the same messages again. */
        bool is_whole = workload->account->durables[i].filter == NULL;
        consumed += is_whole ? counts[i].consumed : 0;
        duplicates += is_whole ? counts[i].duplicates : 0;
    }
    json_uint(line, "consumed", consumed);
    json_uint(line, "duplicates", duplicates);
    json_open(line, "consumers", '{');
    for (size_t i = 0; i < workload->account->durable_count; i++) {
        json_open(line, workload->account->durables[i].name, '{');
        json_text(line, "stream", counts[i].stream);
        json_uint(line, "consumed", counts[i].consumed);
        json_uint(line, "duplicates", counts[i].duplicates);
        json_uint(line, "highest_seq", counts[i].highest_seq);
        json_close(line, '}');
    }
    json_close(line, '}');
}

static void put_consumer_client(struct json_out *line, const char *kind,
                                const struct lab_durable *durable, struct worker_consumer *consumer)
{
    struct worker_consumed counts;
    char name[2 * WORKER_NAME_BYTES];
    worker_consumer_read(consumer, &counts);
    (void)snprintf(name, sizeof name, "%s/%s", durable->stream, durable->name);
    worker_pauses_put(line, kind, name, &counts.pauses);
}

static void put_clients(struct json_out *line, struct workload *workload,
                        const struct worker_published *published)
{
    const struct lab_account *account = workload->account;
    json_open(line, "clients", '[');
    for (size_t i = 0; i < account->origin_count; i++) {
        worker_pauses_put(line, "publisher", account->origins[i].stream, &published->pauses[i]);
    }
    for (size_t i = 0; i < account->durable_count; i++) {
        put_consumer_client(line, "consumer", &account->durables[i], workload->consumers[i]);
    }
    if (workload->job_worker != NULL) {
        put_consumer_client(line, "work_queue", &lab_work_queue.durables[0], workload->job_worker);
    }
    worker_bucket_put(workload->kv, line);
    worker_bucket_put(workload->objects, line);
    json_close(line, ']');
}

/* Print the counts in one write, and only if the pipe has space, so that a stopped reader cannot
 * block the workload. Returns false if the reader has closed the pipe. */
static bool print_line(struct workload *workload, int wait_ms)
{
    struct worker_published published;
    struct strbuf *line = &workload->line;
    struct pollfd reader = {.fd = STDOUT_FILENO, .events = POLLOUT};
    worker_publisher_read(workload->publisher, &published);
    strbuf_reset(line);
    struct json_out out = json_out_object(line);
    json_int(&out, "time_ms", clock_wall_ns() / NS_PER_MS);
    put_published(&out, &published);
    put_taken(&out, workload->account, &published);
    put_consumed(&out, workload);
    json_bool(&out, "publish_connected", worker_link_is_up(workload->publish_link));
    json_bool(&out, "consume_connected", worker_link_is_up(workload->consume_link));
    char address[WORKER_ADDRESS_BYTES];
    worker_link_address(workload->publish_link, address);
    json_text(&out, "address", address);
    worker_leads_put(workload->leads, &out);
    if (workload->binds_by_name) {
        put_clients(&out, workload, &published);
    }
    json_close(&out, '}');
    strbuf_put_char(line, '\n');
    if (line->has_failed || poll(&reader, 1, wait_ms) != 1) {
        return true;
    }
    return write(STDOUT_FILENO, line->text, line->length) >= 0 || errno == EAGAIN;
}

/* Wait a tick; true when standard input has closed or a signal came. */
static bool wait_for_end(struct workload *workload)
{
    int32_t rate_per_s = 0;
    struct pollfd fds[2] = {{.fd = STDIN_FILENO, .events = POLLIN},
                            {.fd = workload->signal_fd, .events = POLLIN}};
    if (poll(fds, 2, workload->tick_ms) <= 0) {
        return false;
    }
    if (fds[1].revents != 0) {
        return true;
    }
    ssize_t count = read(STDIN_FILENO, &rate_per_s, sizeof rate_per_s);
    if (count == (ssize_t)sizeof rate_per_s && rate_per_s > 0) {
        worker_publisher_set_rate(workload->publisher, rate_per_s);
    }
    return count <= 0;
}

static void run_until_end(struct workload *workload)
{
    int64_t line_due_ms = clock_mono_ms() + LINE_EVERY_MS;
    for (;;) {
        if (wait_for_end(workload)) {
            return;
        }
        int64_t now_ms = clock_mono_ms();
        worker_publisher_tick(workload->publisher, now_ms);
        if (workload->job_publisher != NULL) {
            worker_publisher_tick(workload->job_publisher, now_ms);
        }
        if (now_ms >= line_due_ms) {
            line_due_ms += (now_ms - line_due_ms) / LINE_EVERY_MS * LINE_EVERY_MS + LINE_EVERY_MS;
            if (!print_line(workload, 0)) {
                return;
            }
        }
    }
}

/* The work queue's publisher and worker, and the clients of the two buckets. */
static bool open_apps(struct workload *workload, const char *dir)
{
    char acked[FILE_PATH_BYTES], finished[FILE_PATH_BYTES];
    if (!dir_make(dir) ||
        dir_make_below(acked, sizeof acked, dir, WORKER_JOBS_ACKED, NULL) != ST_OK ||
        path_join(finished, sizeof finished, dir, WORKER_JOBS_FINISHED, NULL) != ST_OK) {
        return false;
    }
    workload->finished_fd = file_create(finished, O_WRONLY | O_APPEND | O_NOFOLLOW);
    const struct worker_consumer_options options = {.durable = &lab_work_queue.durables[0],
                                                    .binds_by_name = true,
                                                    .period_ms = 1000 / JOBS_PER_S,
                                                    .finished_fd = workload->finished_fd};
    struct worker_link *link = workload->consume_link;
    workload->job_publisher =
        worker_publisher_open(workload->publish_link, &lab_work_queue, JOBS_PER_S, acked);
    workload->job_worker = worker_consumer_open(link, &options);
    workload->kv = worker_bucket_open(link, &bucket_client_kv, KV_PERIOD_MS, dir);
    workload->objects = worker_bucket_open(link, &bucket_client_objects, OBJECT_PERIOD_MS, dir);
    return workload->finished_fd >= 0 && workload->job_publisher != NULL &&
           workload->job_worker != NULL && workload->kv != NULL && workload->objects != NULL;
}

static bool open_workload(struct workload *workload, const struct lab_worker *worker)
{
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGHUP);
    pthread_sigmask(SIG_BLOCK, &signals, NULL); /* before any thread, which inherits it */
    signal(SIGPIPE, SIG_IGN);
    workload->signal_fd = signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK);
    workload->tick_ms = worker->rate_per_s > 0 ? TICK_MS : TICK_IDLE_MS;
    if (workload->signal_fd < 0 || nats_Open(-1) != NATS_OK) {
        return false;
    }
    workload->publish_link =
        worker_link_open("farshore-lab-publish", worker->urls, &worker->login,
                         worker->dns_ports[LAB_DNS_RESOLVER], worker->followed_subject);
    workload->consume_link =
        worker_link_open("farshore-lab-consume", worker->urls, &worker->login,
                         worker->dns_ports[LAB_DNS_RESOLVER], worker->followed_subject);
    if (worker->watches_dns) {
        workload->leads = worker_leads_open(worker->dns_ports);
    }
    if (workload->publish_link == NULL || workload->consume_link == NULL) {
        return false;
    }
    workload->publisher = worker_publisher_open(workload->publish_link, worker->account,
                                                worker->rate_per_s, worker->ledger_dir);
    for (size_t i = 0; i < workload->account->durable_count; i++) {
        const struct worker_consumer_options options = {
            .durable = &workload->account->durables[i],
            .binds_by_name = worker->binds_by_name,
            .period_ms = worker->rate_per_s > 0
                             ? 1000 * (int)workload->account->origin_count / worker->rate_per_s
                             : 0,
            .finished_fd = -1};
        workload->consumers[i] = worker_consumer_open(workload->consume_link, &options);
        if (workload->consumers[i] == NULL) {
            return false;
        }
    }
    return workload->publisher != NULL &&
           (worker->apps_dir[0] == '\0' || open_apps(workload, worker->apps_dir));
}

/* Free everything; false if a thread is stuck in a library call. */
static bool close_workload(struct workload *workload)
{
    int64_t limit_ms = clock_mono_ms() + STOP_LIMIT_MS;
    bool has_stuck = false;
    for (size_t i = 0; i < workload->account->durable_count; i++) {
        worker_consumer_stop(workload->consumers[i]);
    }
    worker_bucket_stop(workload->kv);
    worker_bucket_stop(workload->objects);
    worker_link_stop(workload->consume_link);
    if (workload->job_worker != NULL) {
        has_stuck = !worker_consumer_close(workload->job_worker, limit_ms);
    }
    has_stuck = !worker_bucket_close(workload->kv, limit_ms) || has_stuck;
    has_stuck = !worker_bucket_close(workload->objects, limit_ms) || has_stuck;
    for (size_t i = 0; i < workload->account->durable_count; i++) {
        has_stuck = !worker_consumer_close(workload->consumers[i], limit_ms) || has_stuck;
    }
    if (has_stuck) {
        worker_link_abandon(workload->consume_link); /* a stuck consumer still has it */
    } else {
        has_stuck = !worker_link_close(workload->consume_link, limit_ms);
    }
    worker_publisher_close(workload->publisher);
    worker_publisher_close(workload->job_publisher);
    has_stuck = !worker_link_close(workload->publish_link, limit_ms) || has_stuck;
    has_stuck = !worker_leads_close(workload->leads, limit_ms) || has_stuck;
    return !has_stuck && nats_CloseAndWait(limit_ms > clock_mono_ms() ? limit_ms - clock_mono_ms()
                                                                      : 1) == NATS_OK;
}

/* The URLs by host name, which DNS points to one of the regions. */
static void put_public_urls(const struct lab_layout *layout, char out[LOGIN_URLS_BYTES])
{
    size_t used = 0;
    for (int n = 0; n < layout->regions[0].node_count && used < LOGIN_URLS_BYTES; n++) {
        used +=
            (size_t)snprintf(out + used, LOGIN_URLS_BYTES - used, "%s%s://" LAB_NATS_HOST ":%d",
                             n > 0 ? "," : "", login_scheme(layout), layout_public_port(layout, n));
    }
}

void lab_worker_of_account(const struct lab_layout *layout, int account, struct lab_worker *out)
{
    char ledger[WORKER_LEDGER_NAME_BYTES];
    *out = (struct lab_worker){.account = &lab_accounts[account],
                               .rate_per_s = layout_account_rate(layout, account),
                               .watches_dns = account == 0 && layout_has_dns(layout),
                               .binds_by_name = layout_has_apps(layout, 0)};
    login_of_user(layout, out->account->app_user, &out->login);
    worker_ledger_folder(ledger, account);
    (void)snprintf(out->ledger_dir, sizeof out->ledger_dir, "%s/%s", layout->dir, ledger);
    if (layout_has_apps(layout, account) && out->rate_per_s > 0) {
        (void)snprintf(out->apps_dir, sizeof out->apps_dir, "%s/" WORKER_APPS_FOLDER, layout->dir);
    }
    if (!layout_has_dns(layout)) {
        /* Clients prefer the primary's servers and go to the standby's when those are gone. */
        login_urls(layout, 0, 2, LAB_PORT_CLIENT, out->urls);
        out->followed_subject =
            layout_jetstreams(layout) > 1 ? out->account->origins[0].subject : NULL;
        return;
    }
    put_public_urls(layout, out->urls);
    for (int i = 0; i < LAB_DNS_MAX; i++) {
        out->dns_ports[i] = layout_dns_port(layout, (enum lab_dns)i);
    }
}

int lab_worker_run(const struct lab_worker *worker)
{
    struct workload workload = {.account = worker->account,
                                .binds_by_name = worker->binds_by_name,
                                .finished_fd = -1,
                                .signal_fd = -1};
    strbuf_init(&workload.line, alloc_heap());
    if (worker->rate_per_s < 0 || !open_workload(&workload, worker)) {
        static const char message[] = "lab worker: cannot start\n";
        (void)!write(STDERR_FILENO, message, sizeof message - 1);
        _exit(1); /* threads may run already */
    }
    run_until_end(&workload);
    print_line(&workload, FINAL_LINE_LIMIT_MS);
    if (!close_workload(&workload)) {
        _exit(0);
    }
    file_close(workload.finished_fd);
    close(workload.signal_fd);
    strbuf_destroy(&workload.line);
    return 0;
}

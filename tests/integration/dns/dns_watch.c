/*
 * dns_watch.c - the DNS records of a configuration, watched: behind each answer what the record's views say, as JSON.
 *
 * usage: dns_watch FILE [quiet]     until SIGTERM, or until nobody reads; then what it took of processor and memory, and how
 *                                   many answers came. quiet: that alone. Ends with 78 for a bad file
 */
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>

#include <ev.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/config/config.h"
#include "farshore/core/views/view_dns.h"
#include "session/session_dns.h"

struct watch {
    struct ev_loop *loop;
    struct model *model;
    uint64_t events, answers;
    bool is_quiet;
    char owner[256]; /* by the last lookup of external-dns's records; "" before it, "-" none */
};

static void put(struct watch *watch, struct event event)
{
    event.seq = ++watch->events;
    event.mono_ns = clock_mono_ns();
    event.at_ns = clock_wall_ns();
    model_apply(watch->model, &event);
}

static void put_answers(struct strbuf *out, const struct model *model, uint32_t index)
{
    for (uint32_t i = 0; i < view_dns_answers(model, index); i++) {
        struct dns_answer_view answer;
        view_dns_answer(model, index, i, &answer);
        strbuf_put(out, i > 0 ? "," : "");
        strbuf_put_json(out, answer.server);
        strbuf_printf(out, ":{\"role\":\"%s\",\"outcome\":\"%s\",\"values\":\"%s\",\"ttl\":%lld,",
                      name_of(&names_dns_role, answer.role),
                      name_of(&names_dns_outcome, answer.outcome), answer.values,
                      (long long)answer.ttl_s);
        strbuf_printf(out, "\"serial\":%u,\"is_old\":%s}", answer.serial,
                      answer.is_old ? "true" : "false");
    }
}

static void show(const struct watch *watch, const char *name)
{
    for (uint32_t i = 0; i < view_dns_count(watch->model); i++) {
        struct dns_record_view record;
        struct strbuf line;
        view_dns_record(watch->model, i, &record);
        if (strcmp(record.name, name) != 0) {
            continue;
        }
        strbuf_init(&line, alloc_heap());
        strbuf_printf(
            &line,
            "{\"ms\":%lld,\"name\":\"%s\",\"verdict\":\"%s\",\"region\":\"%s\","
            "\"values\":\"%s\",\"auth\":[%u,%u],\"caches\":[%u,%u],\"old_ms\":%lld,\"note\":",
            (long long)(clock_mono_ns() / NS_PER_MS), record.name,
            name_of(&names_dns_verdict, record.verdict), record.region != NULL ? record.region : "",
            record.values, record.auth_agree, record.auth_of, record.cache_agree, record.cache_of,
            (long long)(record.old_gone_ns < 0 ? -1 : record.old_gone_ns / NS_PER_MS));
        strbuf_put_json(&line, record.note);
        strbuf_put(&line, ",\"remark\":");
        strbuf_put_json(&line, record.remark != NULL ? record.remark : "");
        strbuf_put(&line, ",\"owner\":");
        strbuf_put_json(&line, watch->owner);
        strbuf_put(&line, ",\"answers\":{");
        put_answers(&line, watch->model, i);
        strbuf_put(&line, "}}");
        if (line.has_failed || puts(line.text) == EOF || fflush(stdout) != 0) {
            ev_break(watch->loop, EVBREAK_ALL);
        }
        strbuf_destroy(&line);
    }
}

static void take(void *context, const struct event *event)
{
    struct watch *watch = context;
    put(watch, *event);
    watch->answers += event->type == EVT_DNS_ANSWER ? 1 : 0;
    if (event->type == EVT_DNS_ANSWER && !watch->is_quiet) {
        show(watch, event->u.dns_answer.name);
    } else if (event->type == EVT_DNS_OWNER && !watch->is_quiet) {
        const char *owner = event->u.dns_owner.owner;
        text_copy(watch->owner, sizeof(watch->owner), owner != NULL ? owner : "-");
        show(watch, event->u.dns_owner.name);
    }
}

static void on_tick(struct ev_loop *loop, ev_timer *timer, int events)
{
    (void)loop;
    (void)events;
    put(timer->data, (struct event){.type = EVT_TICK});
}

static void on_term(struct ev_loop *loop, ev_signal *watcher, int events)
{
    (void)watcher;
    (void)events;
    ev_break(loop, EVBREAK_ALL);
}

static void print_usage(const struct watch *watch)
{
    struct rusage usage;
    getrusage(RUSAGE_SELF, &usage);
    long long cpu_ms = (usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) * 1000LL +
                       (usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1000;
    printf("{\"cpu_ms\":%lld,\"peak_kib\":%ld,\"answers\":%llu}\n", cpu_ms, usage.ru_maxrss,
           (unsigned long long)watch->answers);
}

int main(int argc, char **argv)
{
    static struct config_problems problems;
    struct config config;
    struct err err = {0};
    struct watch watch = {.loop = ev_loop_new(EVFLAG_AUTO),
                          .model = model_create(alloc_heap(), NULL)};
    struct dns_feed *feed = NULL;
    ev_signal term;
    ev_timer tick;
    signal(SIGPIPE, SIG_IGN);
    if (argc < 2 || config_load(argv[1], &config, &problems) != ST_OK) {
        fputs("usage: dns_watch FILE, which must be a good configuration\n", stderr);
        return 78;
    }
    watch.is_quiet = argc > 2;
    ev_signal_init(&term, on_term, SIGTERM);
    ev_signal_start(watch.loop, &term);
    const struct config_region *regions = config.regions.rows;
    for (size_t i = 0; i < config.regions.count; i++) {
        put(&watch, (struct event){.type = EVT_REGION,
                                   .u.region = {.region = regions[i].name,
                                                .role = (enum region_role)regions[i].role}});
    }
    if (session_dns_open(&feed, watch.loop, &config, (struct event_sink){&watch, take}, &err) !=
        ST_OK) {
        fprintf(stderr, "%s\n", err.text);
        return 1;
    }
    ev_timer_init(&tick, on_tick, 0.25, 0.25);
    tick.data = &watch;
    ev_timer_start(watch.loop, &tick);
    ev_run(watch.loop, 0);
    dns_feed_close(feed);
    print_usage(&watch);
    model_destroy(watch.model);
    config_destroy(&config);
    ev_loop_destroy(watch.loop);
    return 0;
}

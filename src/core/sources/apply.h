/*
 * apply.h - one function for each event type that changes the model, and what they share.
 */
#ifndef FARSHORE_CORE_APPLY_H
#define FARSHORE_CORE_APPLY_H

#include <stdbool.h>
#include <stdint.h>

#include "farshore/base/duration.h"
#include "farshore/core/event.h"

struct model;
struct run_row;
struct stream_row;

uint32_t model_find_server(const struct model *model, const char *name);
uint32_t model_find_stream(const struct model *model, const char *account, const char *stream);
void apply_server(struct model *model, const struct event *any);
void apply_stats(struct model *model, const struct event *any);
void apply_replica(struct model *model, const struct event *any);
void apply_bye(struct model *model, const struct event *any);
void apply_advisory(struct model *model, const struct event *any);
void apply_fault(struct model *model, const struct event *any);
void apply_drop(struct model *model, const struct event *any);
void apply_note(struct model *model, const struct event *any);
void apply_recorder(struct model *model, const struct event *any);
void apply_mark(struct model *model, const struct event *any);
void apply_screen(struct model *model, const struct event *any);
void apply_gateway(struct model *model, const struct event *any);
void apply_gateways(struct model *model, const struct event *any);
void apply_gateway_config(struct model *model, const struct event *any);
void apply_meta_peer(struct model *model, const struct event *any);
void apply_meta(struct model *model, const struct event *any);
void apply_stream(struct model *model, const struct event *any);
void apply_mirror(struct model *model, const struct event *any);
void apply_stream_config(struct model *model, const struct event *any);
void apply_streams(struct model *model, const struct event *any);
void apply_probe_config(struct model *model, const struct event *any);
void apply_probe(struct model *model, const struct event *any);
void apply_write(struct model *model, const struct event *any);
void apply_past(struct model *model, const struct event *any);
void apply_past_server(struct model *model, const struct event *any);
void apply_past_stream(struct model *model, const struct event *any);
void apply_consumer(struct model *model, const struct event *any);
void apply_observer(struct model *model, const struct event *any);
void apply_run(struct model *model, const struct event *any);
void apply_step(struct model *model, const struct event *any);
void apply_lock(struct model *model, const struct event *any);
void apply_stream_end(struct model *model, const struct event *any);
void apply_dns_record(struct model *model, const struct event *any);
void apply_dns_server(struct model *model, const struct event *any);
void apply_dns_answer(struct model *model, const struct event *any);
void apply_probe_destroy(struct model *model);

/* The row of a name, made when new; ROW_NONE when there is no room or no region. */
uint32_t server_take(struct model *model, const char *name, const char *cluster);
uint32_t stream_take(struct model *model, const char *account, const char *stream);

/* What the origin's numbers say of its mirrors, and a mirror's of itself. */
void stream_judge_mirrors(struct model *model, uint32_t stream);

/* A stream is in another region now: what write probes heard of it, they heard from there. */
void writes_moved(struct model *model, const char *stream);

#define QUEUED_NS (3 * NS_PER_S) /* longer than any window of an ask: its reply waited */
/* When a reply was true at the latest: one that waited for us is as old as its question. */
int64_t apply_time_of_reply(const struct model *model, int64_t rtt_ns, int64_t late_ns);

/* Put a row that was read from a snapshot where it is found; a free one needs nothing. */
bool server_adopt(struct model *model, uint32_t server);
bool stream_adopt(struct model *model, uint32_t stream);
bool consumer_adopt(struct model *model, uint32_t consumer);

/* ---- apply_consumer.c, apply_observer.c ---- */

/* A list of this server is complete, consumers too: what it no longer names may be gone. */
void consumers_listed(struct model *model, uint32_t server);
void consumers_forget_stream(struct model *model, uint32_t stream);
void consumers_destroy(struct model *model);

/* A stream that was never heard of: is it the observer's bucket? */
void observer_note_stream(struct model *model, uint32_t stream);

/* ---- apply_run.c ---- */

/* The newest run of this process, or of others; NULL none. */
struct run_row *run_at(const struct model *model, bool is_here);
void runs_destroy(struct model *model);

/* ---- config_kept.c ---- */

/* Does a raw config have parking subjects alone? */
bool config_is_parked(const char *raw);

/* Does a mirror pass over messages or rename them, by its config? NULL is none. */
bool config_is_partial(const char *raw);

/* A stream's config as it was at that time; raw NULL: it was not told. */
void config_keep(struct model *model, struct stream_row *row, const char *raw, int64_t mono_ns);
void config_forget(struct model *model, struct stream_row *row);

/* ---- probe_subject.c ---- */

/* A config of a stream that is no mirror, as the server has it. */
void subject_apply(struct model *model, struct stream_row *row, const char *server,
                   const char *subjects);
void subject_want(struct model *model, struct stream_row *row);
void subject_forget(struct model *model, struct stream_row *row);

#endif

/*
 * repair_impl.h - what the scan of a copy and the step that repairs it share.
 */
#ifndef FARSHORE_ACTIONS_REPAIR_IMPL_H
#define FARSHORE_ACTIONS_REPAIR_IMPL_H

#include "farshore/actions/copy_scan.h"
#include "farshore/core/formats/js_api.h"

/* ---- seq_set.c ---- */

/* Append a range that follows all others. */
void seq_set_add(struct seq_set *set, struct seq_range range);
bool seq_set_has(const struct seq_set *set, uint64_t seq);
/* Append the sequences of `set` up to `last` that `other` has (is_shared), or lacks. */
void seq_set_select(const struct seq_set *set, const struct seq_set *other, bool is_shared,
                    uint64_t last, struct seq_set *out);
/* The sequences of a STREAM.INFO with deleted_details. False if they contradict its message count. */
bool seq_set_read(struct json_span info, struct seq_set *out);
void seq_set_end(struct seq_set *set);

/* ---- copy_scan.c ---- */

/* Send JS_STREAM_INFO or JS_MSG_GET. ST_END: no such message or stream; ST_TIMEOUT: another failure. */
enum fs_status copy_query(const struct copy_pair *pair, const char *prefix,
                          struct copy_stream stream, const char *body, struct api_reply *reply,
                          struct err *err);

/* The sequences between the stream's first and last one that have no message. */
uint64_t copy_count_gaps(const struct copy_state *state);

/* May they be listed? See core/formats/info_lists.h. */
bool copy_gaps_fit(const struct copy_pair *pair, struct copy_stream stream,
                   const struct copy_state *state);

/* Query both streams again. ST_REFUSED if there is an obstacle now, or the origin has gone back. */
enum fs_status copy_prove_intact(struct copy_scan *scan, struct err *err);

/* As copy_compare_settings(), and the record of a comparison if the mirror needs one. */
bool copy_find_changes(const struct copy_scan *scan, struct strbuf *members, struct strbuf *text);

/* ---- copy_proof.c ---- */

/* ST_OK if the recreated origin has the mirror's older messages, and the mirror has skipped none. */
enum fs_status copy_prove_same(const struct copy_scan *scan, struct err *err);

/* ST_OK if the origin still has the last message that the mirror had at the suspected rollback. */
enum fs_status copy_refute_rollback(const struct copy_pair *pair, struct err *err);

/* ST_OK if both streams have the same first and last of the shared messages. */
enum fs_status copy_prove_history(const struct copy_scan *scan, const struct seq_set *shared,
                                  struct err *err);
/* ST_OK if no follower of the origin has a message that its leader lacks. */
enum fs_status copy_prove_replicas(const struct copy_scan *scan, struct err *err);

static inline struct copy_stream copy_tail_of(const struct copy_scan *scan)
{
    return (struct copy_stream){scan->pair.origin.region, scan->tail};
}

static inline struct json_span copy_config_of(const struct api_reply *info)
{
    return json_get(json_span_buf(&info->body), "config");
}

#endif

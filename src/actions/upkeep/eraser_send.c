/*
 * eraser_send.c - erase the chosen sequences from a mirror, with as few requests as they allow.
 *
 * How:   one purge takes what precedes the origin's first message. Where many others remain, or the mirror
 *        denies deletes as a bucket's does, the subjects that the origin lacks are purged. The rest is
 *        deleted one by one, as single removals always are.
 * Rules: each purge ends before the first removed message that must stay. A request without a reply is not
 *        repeated: the next comparison shows what is left.
 * See:   eraser_impl.h; tests/integration/setup/erase_removed.py
 */
#include <string.h>

#include "actions/client/api_erase.h"
#include "eraser_impl.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/core/util/small_json.h"
#include "purged_subjects.h"

#define DELETES_MOST 64 /* for more, the subjects are compared first */
#define SEND_NS (3 * NS_PER_S)

struct sender {
    const struct eraser_turn *turn;
    struct watched *row;
    const struct copy_scan *scan;
    int64_t until_ns;
    uint64_t overwrites; /* so many more deletes also overwrite */
    size_t count;
    struct request {
        struct api_erasure erasure;
        char subject[HOLES_SUBJECT_BYTES];
        struct api_reply reply;
        struct err err;
    } requests[ERASER_TOGETHER];
    struct err *err;
    enum fs_status status; /* ST_END once this turn's time is over */
};

static void send_one(void *context, size_t index)
{
    struct sender *sender = context;
    struct request *request = &sender->requests[index];
    if (!atomic_load(sender->turn->is_paused)) {
        (void)api_erase(sender->scan->pair.api, sender->turn->permit, &request->erasure,
                        &request->reply, &request->err);
    }
}

static void take_reply(struct sender *sender, const struct request *request)
{
    const struct api_reply *reply = &request->reply;
    struct json_span body = json_span_buf(&reply->body);
    bool is_gone = !request->erasure.is_purge && reply->code != 0; /* by a limit of the mirror */
    if (json_is_true(body, "success")) {
        sender->row->erased += request->erasure.is_purge ? json_u64(body, "purged") : 1;
    } else if (reply->is_denied) {
        sender->status = err_set(sender->err, ST_REFUSED,
                                 "the observer's login may not erase from it. Run \"farshore setup "
                                 "logins --yes\", and give the observer its new files");
    } else if (request->err.status != ST_OK || (reply->outcome != OUTCOME_OK && !is_gone)) {
        sender->status = err_set(sender->err, ST_TIMEOUT, "an erasure failed: %.400s",
                                 request->err.status != ST_OK ? request->err.text : reply->text);
    }
}

static void flush(struct sender *sender)
{
    api_together(sender->scan->pair.api, sender->count, send_one, sender);
    for (size_t i = 0; i < sender->count; i++) {
        take_reply(sender, &sender->requests[i]);
        api_reply_end(&sender->requests[i].reply);
    }
    sender->count = 0;
    if (sender->status == ST_OK &&
        (clock_mono_ns() >= sender->until_ns || atomic_load(sender->turn->is_paused))) {
        sender->status = ST_END;
    }
}

static void add(struct sender *sender, uint64_t seq, bool is_purge, const char *subject)
{
    const struct copy_stream *mirror = &sender->scan->pair.mirror;
    struct request *request = &sender->requests[sender->count++];
    *request = (struct request){.erasure = {.region = mirror->region,
                                            .stream = mirror->name,
                                            .seq = seq,
                                            .is_purge = is_purge,
                                            .overwrites = sender->overwrites > 0}};
    sender->overwrites -= request->erasure.overwrites ? 1 : 0;
    if (subject != NULL) {
        memcpy(request->subject, subject, strlen(subject) + 1);
        request->erasure.subject = request->subject;
    }
    if (sender->count == ERASER_TOGETHER) {
        flush(sender);
    }
}

/* Returns the last sequence that the purge covers; 0 if none was sent. */
static uint64_t purge_prefix(struct sender *sender)
{
    const struct copy_scan *scan = sender->scan;
    uint64_t end = sender->row->stays_seq;
    if (scan->origin.msgs > 0 && scan->origin.first_seq < end) {
        end = scan->origin.first_seq;
    }
    if (sender->row->chosen.ranges[0].first >= end) {
        return 0;
    }
    add(sender, end - 1, true, NULL);
    flush(sender);
    return end - 1;
}

/* ---- by subject ---- */

static void purge_subjects(struct sender *sender)
{
    const struct copy_scan *scan = sender->scan;
    AUTO(subject_lists_end) struct subject_lists lists = {0};
    if (json_u64(json_span_buf(&scan->mirror_info.body), "state.num_subjects") <= 1 ||
        sender->row->chosen.ranges[0].first >= sender->row->stays_seq ||
        subject_lists_query(scan, &lists, &(struct err){0}) != ST_OK || lists.origin.count == 0) {
        return;
    }
    for (size_t i = 0; sender->status == ST_OK && i < lists.mirror.count; i++) {
        const char *subject = lists.mirror.rows[i].subject;
        if (holes_can_name_subject(subject) && subject_list_find(&lists.origin, subject) == 0) {
            add(sender, sender->row->stays_seq - 1, true, subject);
        }
    }
    flush(sender);
}

/* ---- one by one ---- */

static void delete_after(struct sender *sender, uint64_t purged_seq)
{
    const struct seq_set *chosen = &sender->row->chosen;
    for (const struct seq_range *range = chosen->ranges; range < chosen->ranges + chosen->count;
         range++) {
        uint64_t seq = range->first > purged_seq ? range->first : purged_seq + 1;
        for (; seq <= range->last && sender->status == ST_OK; seq++) {
            add(sender, seq, false, NULL);
        }
    }
    flush(sender);
}

enum fs_status eraser_send(const struct eraser_turn *turn, struct watched *row, struct err *err)
{
    struct sender sender = {.turn = turn,
                            .row = row,
                            .scan = &row->removed.scan,
                            .until_ns = clock_mono_ns() + SEND_NS,
                            .overwrites = row->overwrites,
                            .err = err};
    if (row->are_singles_chosen) {
        delete_after(&sender, 0);
        return sender.status == ST_END ? ST_OK : sender.status;
    }
    const struct stream_config config = stream_config_of(copy_config_of(&sender.scan->mirror_info));
    uint64_t purged_seq = config.deny_purge ? 0 : purge_prefix(&sender);
    uint64_t by_prefix = row->erased;
    bool has_more = row->chosen.ranges[row->chosen.count - 1].last > purged_seq;
    if (sender.status == ST_OK && has_more && !config.deny_purge &&
        (config.deny_delete || row->chosen.total > by_prefix + DELETES_MOST)) {
        purge_subjects(&sender);
    }
    /* After a purge of subjects, only the next comparison shows what is left. */
    if (sender.status == ST_OK && !config.deny_delete && row->erased == by_prefix) {
        delete_after(&sender, purged_seq);
    }
    if (sender.status == ST_OK && has_more && row->erased == 0 && config.deny_delete) {
        return err_set(err, ST_REFUSED,
                       "it denies deletes, and no purge names only those messages. Run \"farshore "
                       "plan repair\"");
    }
    return sender.status == ST_END ? ST_OK : sender.status;
}

/*
 * purged_subjects.c - see purged_subjects.h.
 *
 * Rules: only a subject without any message proves which ones are gone. A lower count does not, because a
 *        delete may have taken the newest. The proof lasts when the subject is written again.
 * See:   hole_sampler.c; tests/unit/actions/upkeep/test_purged_subjects.c
 */
#include "purged_subjects.h"

#include <string.h>

#include "actions/steps/mirrors/removed.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/util/small_json.h"

constexpr size_t SUBJECTS_BYTES_MOST = (size_t)96 << 10; /* in one sample */
constexpr size_t ENTRY_BYTES = 64;                       /* apart from its subject */

enum fs_status subject_lists_query(const struct copy_scan *scan, struct subject_lists *out,
                                   struct err *err)
{
    const struct copy_pair *pair = &scan->pair;
    const struct subject_query of_origin = {pair->api, pair->origin.region, pair->origin.name, ">"};
    const struct subject_query of_mirror = {pair->api, pair->mirror.region, pair->mirror.name, ">"};
    subject_lists_end(out);
    enum fs_status status = subject_list_query(&of_origin, &out->origin, err);
    if (status == ST_OK) {
        status = subject_list_query(&of_mirror, &out->mirror, err);
    }
    out->reply_bytes = out->origin.reply_bytes + out->mirror.reply_bytes;
    if (status == ST_FULL) {
        subject_list_end(&out->origin);
        subject_list_end(&out->mirror);
        err_reset(err);
        return ST_OK;
    }
    TRY(status);
    struct json_span info = json_span_buf(&out->origin.info.body);
    const struct stream_info origin = stream_info_of(info);
    if (!origin.is_led || origin.created_ns != scan->origin.created_ns ||
        origin.state.last_seq < scan->origin.last_seq ||
        (origin.state.messages > 0 && out->origin.count == 0) ||
        removed_find_doubt(info, json_span_buf(&scan->mirror_info.body)) != NULL) {
        return err_set(err, ST_REFUSED, "its origin has changed while its subjects were listed");
    }
    out->origin_seq = origin.state.last_seq;
    return ST_OK;
}

void subject_lists_end(struct subject_lists *lists)
{
    subject_list_end(&lists->origin);
    subject_list_end(&lists->mirror);
    *lists = (struct subject_lists){0};
}

static void put_entry(const char *subject, uint64_t last_seq, uint64_t messages, size_t *bytes,
                      struct json_out *out)
{
    size_t own = ENTRY_BYTES + strlen(subject);
    if (*bytes + own <= SUBJECTS_BYTES_MOST) {
        *bytes += own;
        json_open(out, NULL, '{');
        JSON_ADD(out, JSON_TEXT("subject", subject), JSON_UINT("last_seq", last_seq),
                 JSON_UINT("messages", messages));
        json_close(out, '}');
    }
}

void purged_subjects_put(const struct copy_scan *scan, const struct subject_lists *lists,
                         const struct holes_sample *earlier, struct json_out *out)
{
    size_t bytes = 0;
    json_open(out, HOLES_SUBJECTS, '[');
    for (struct hole_subjects old = hole_subjects_of(earlier); hole_subjects_next(&old);) {
        uint64_t in_origin = subject_list_find(&lists->origin, old.subject);
        uint64_t in_mirror = subject_list_find(&lists->mirror, old.subject);
        uint64_t surplus = lists->origin_seq == 0  ? old.messages
                           : in_mirror > in_origin ? in_mirror - in_origin
                                                   : 1; /* a lag can hide the old ones */
        bool is_written_again = lists->origin_seq == 0 || (in_origin > 0 && in_mirror > 0);
        if (is_written_again && old.last_seq >= scan->origin.first_seq &&
            old.last_seq >= scan->mirror.first_seq) {
            put_entry(old.subject, old.last_seq, surplus < old.messages ? surplus : old.messages,
                      &bytes, out);
        }
    }
    for (size_t i = 0; i < lists->mirror.count; i++) {
        const struct subject_count *row = &lists->mirror.rows[i];
        if (holes_can_name_subject(row->subject) &&
            subject_list_find(&lists->origin, row->subject) == 0) {
            put_entry(row->subject, lists->origin_seq, row->messages, &bytes, out);
        }
    }
    json_close(out, ']');
}

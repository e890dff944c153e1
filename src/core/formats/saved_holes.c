/*
 * saved_holes.c - see include/farshore/core/formats/saved_holes.h.
 *
 * See:   tests/unit/core/plan/names/test_plan_holes.c; tests/fuzz
 */
#include "farshore/core/formats/saved_holes.h"

#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/created_time.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/formats/stream_limits.h"

#define SEQ_MOST (UINT64_C(1) << 62) /* so that no sum overflows */

bool holes_sample_read(struct json_span json, struct holes_sample *out)
{
    static const struct json_field fields[] = {
        {"created_ns", JSON_AS_I64(struct holes_sample, created_ns)},
        {"at_ns", JSON_AS_I64(struct holes_sample, at_ns)},
        {"first_seq", JSON_AS_U64(struct holes_sample, first_seq)},
        {"last_seq", JSON_AS_U64(struct holes_sample, last_seq)},
        {"unlisted", JSON_AS_U64(struct holes_sample, unlisted)},
        {"ever_removed", JSON_AS_U64(struct holes_sample, ever_removed)},
        {HOLES_SUBJECTS, JSON_AS_SPAN(struct holes_sample, subjects)},
        {"floors", JSON_AS_SPAN(struct holes_sample, floors)},
        {0}};
    *out = (struct holes_sample){.raw = json};
    return json_decode(json, fields, out) && out->created_ns > 0 && out->at_ns > 0 &&
           out->first_seq > 0 && out->first_seq < SEQ_MOST && out->last_seq < SEQ_MOST;
}

bool holes_are_of(const struct holes_sample *sample, int64_t mirror_created_ns)
{
    return mirror_created_ns > 0 && mirror_created_ns - sample->created_ns <= CREATED_BLUR_NS &&
           sample->created_ns - mirror_created_ns <= CREATED_BLUR_NS;
}

bool holes_may_be_given_up(const char *consumer_config, int64_t redelivered)
{
    uint64_t most = json_u64(json_span_text(consumer_config), "max_deliver");
    return most == 1 || (most > 1 && redelivered > 0); /* with 1, the servers always report 0 */
}

bool holes_go_by_subject(const char *origin, struct json_span config)
{
    const struct stream_config read = stream_config_of(config);
    return stream_is_kv(origin) && read.deny_delete &&
           (!read.allow_msg_ttl || read.max_msgs_per_subject == 1);
}

struct hole_runs hole_runs_of(const struct holes_sample *sample, uint64_t from)
{
    return (struct hole_runs){
        .numbers = json_list(sample->raw, "holes"), .next = sample->first_seq, .from = from};
}

/* Pass over as many sequences as the next number says. */
static bool advance(struct hole_runs *runs)
{
    uint64_t count = 0;
    if (!json_list_next(&runs->numbers) || !json_get_u64(runs->numbers.item, "", &count) ||
        count >= SEQ_MOST - runs->next) {
        return false;
    }
    runs->next += count;
    return true;
}

bool hole_runs_next(struct hole_runs *runs)
{
    while (advance(runs)) {
        runs->first = runs->next > runs->from ? runs->next : runs->from;
        if (!advance(runs)) {
            return false;
        }
        runs->last = runs->next - 1;
        if (runs->first <= runs->last) {
            return true;
        }
    }
    return false;
}

uint64_t holes_count(const struct holes_sample *sample, uint64_t from)
{
    uint64_t count = 0;
    for (struct hole_runs runs = hole_runs_of(sample, from); hole_runs_next(&runs);) {
        count += runs.last - runs.first + 1;
    }
    return count;
}

uint64_t holes_find_newest(const struct holes_sample *sample, uint64_t from, uint64_t most)
{
    uint64_t count = holes_count(sample, from);
    for (struct hole_runs runs = hole_runs_of(sample, from);
         count > most && hole_runs_next(&runs);) {
        uint64_t length = runs.last - runs.first + 1;
        uint64_t passed = length < count - most ? length : count - most;
        from = runs.first + passed;
        count -= passed;
    }
    return from;
}

bool holes_can_name_subject(const char *subject)
{
    size_t length = strlen(subject);
    /* In a subject that was read from a sample, a backslash may come from text_clean(). */
    return length > 0 && length < HOLES_SUBJECT_BYTES && strpbrk(subject, "*> \\") == NULL &&
           text_is_clean(subject, length);
}

struct hole_subjects hole_subjects_of(const struct holes_sample *sample)
{
    return (struct hole_subjects){.entries = json_list(sample->subjects, "")};
}

bool hole_subjects_next(struct hole_subjects *subjects)
{
    while (json_list_object(&subjects->entries)) {
        struct json_span entry = subjects->entries.item;
        subjects->last_seq = json_u64(entry, "last_seq");
        subjects->messages = json_u64(entry, "messages");
        if (json_get_text(entry, "subject", subjects->subject, sizeof(subjects->subject)) &&
            holes_can_name_subject(subjects->subject) && subjects->last_seq > 0 &&
            subjects->last_seq < SEQ_MOST && subjects->messages < SEQ_MOST) {
            return true;
        }
    }
    return false;
}

uint64_t holes_count_purged(const struct holes_sample *sample)
{
    uint64_t count = 0;
    for (struct hole_subjects each = hole_subjects_of(sample);
         count < SEQ_MOST && hole_subjects_next(&each);) {
        count += each.messages;
    }
    return count;
}

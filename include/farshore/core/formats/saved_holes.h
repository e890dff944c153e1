/*
 * saved_holes.h - a sample of the messages that an origin has removed and its mirror still has.
 *
 * The observer saves the samples in the state bucket, and a failover erases those messages. An old sample
 * is incomplete, but it is wrong only if the origin has got messages back, as by a restore.
 *
 *   {"account":"KEY","mirror":"JOBS_MIRROR","created_ns":N,"at_ns":N,"first_seq":8,"last_seq":65,
 *    "holes":[1,10,1,46],"floors":{"worker":65}}
 *
 * The origin had nothing before first_seq. From there on, `holes` counts in turn the sequences that are not
 * erased and those that are: here 9 to 18, and 20 to 65.
 *
 * Where the gaps are too many to list, the sample is *partial*. It keeps the holes that were known, and adds
 * the subjects whose messages up to a sequence are all removed:
 *
 *   "subjects":[{"subject":"orders.acme","last_seq":200002,"messages":200000}]
 *
 * Source  docs/develop/stored-formats.md "State bucket"
 */
#ifndef FARSHORE_CORE_SAVED_HOLES_H
#define FARSHORE_CORE_SAVED_HOLES_H

#include "farshore/core/util/json_decode.h"

#define HOLES_SAMPLES "samples" /* the stored value's array; a mirror's newer sample comes first */
#define HOLES_SUBJECTS "subjects"
#define HOLES_SUBJECT_BYTES 1024 /* with its NUL */

/* The values of the step that erases them. */
#define HOLES_SAMPLE "sample"
#define HOLES_FROM "from_seq"
#define HOLES_COUNT "messages"
#define HOLES_PURGED "purged" /* the messages of the sample's subjects */
#define HOLES_BY_SUBJECT                                                                           \
    "by_subject" /* the origin removed a message only with the older ones of its subject */

/* In a queue's recorded consumer, and in its step: the jobs from this sequence up to its ack floor that are
 * left after the erasing were given up. */
#define HOLES_GIVEN_UP_FROM "given_up_from"

/* In a failover's record: about how many removed messages come back, because no usable sample lists them. */
#define HOLES_RETURNING "returning"
/* In a failover's record: jobs that were given up above an ack floor may get their attempts again. */
#define HOLES_RETRIED "retries_given_up"

struct holes_sample {
    struct json_span raw;
    int64_t created_ns, at_ns; /* UTC: of the mirror, and of the sample */
    uint64_t first_seq;
    uint64_t last_seq; /* of the origin's newest message, which may have replaced a removed one */
    uint64_t unlisted; /* further holes, for which the sample had no room */
    uint64_t ever_removed; /* by the origin in its life, which only a restore lowers; 0 unknown */
    struct json_span subjects; /* only a partial sample has any text here */
    /* Of a work queue, by the name of each consumer with max_deliver: up to this sequence, the queue held
     * only those of its jobs that it had given up. */
    struct json_span floors;
};

/* False if it is no sample. It borrows the text. */
bool holes_sample_read(struct json_span json, struct holes_sample *out);

/* Was the sample taken of a mirror with this creation time? The replicas of one stream differ in it. */
bool holes_are_of(const struct holes_sample *sample, int64_t mirror_created_ns);

/* May a consumer with this config and num_redelivered have given up a job? Such a job counts as redelivered. */
bool holes_may_be_given_up(const char *consumer_config, int64_t redelivered);

/* Can the origin have removed a message only with the older ones of its subject? Only a bucket is known to have
 * denied deletes from its start, and a TTL spares a key's older values. */
bool holes_go_by_subject(const char *origin, struct json_span config);

/* The runs of holes, in ascending order. */
struct hole_runs {
    struct json_list numbers;
    uint64_t next, from;
    uint64_t first, last; /* the current run */
};

/* Only the sequences from `from` on are walked. The walk ends at the first number that is not valid. */
struct hole_runs hole_runs_of(const struct holes_sample *sample, uint64_t from);
bool hole_runs_next(struct hole_runs *runs);

uint64_t holes_count(const struct holes_sample *sample, uint64_t from);

/* The lowest sequence, at least `from`, from which on there are at most `most` holes. */
uint64_t holes_find_newest(const struct holes_sample *sample, uint64_t from, uint64_t most);

static inline bool holes_are_partial(const struct holes_sample *sample)
{
    return sample->subjects.length > 0;
}

/* Is it one literal subject, which a sample stores unchanged? A purge of any other could take too much. */
bool holes_can_name_subject(const char *subject);

/* The purged subjects of a partial sample. The walk skips an entry that is not valid. */
struct hole_subjects {
    struct json_list entries;
    char subject[HOLES_SUBJECT_BYTES];
    uint64_t last_seq, messages;
};

struct hole_subjects hole_subjects_of(const struct holes_sample *sample);
bool hole_subjects_next(struct hole_subjects *subjects);

/* About how many messages they have in the mirror. The sample's holes may be among them. */
uint64_t holes_count_purged(const struct holes_sample *sample);

#endif

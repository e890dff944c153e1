/*
 * store_gaps.c - the sequences that a stream's folder lacks.
 *
 * How:   a server compacts deleted messages out of a block, so only an absent, empty or damaged block
 *        can hide a loss. Its sequences were deleted if the index, a tombstone or the Raft log says so, if
 *        the stream's limits have no room for them, or if its consumers are past them. The rest is
 *        missing, or unknown if the server could have removed it without a trace.
 * See:   tests/unit/store/test_store.c
 */
#include "store_gaps.h"

#include "farshore/base/clock.h"

struct gap_walk {
    const struct store_extent *extent;
    struct tail_gaps gaps;
    uint64_t seq;   /* of the last record so far */
    int64_t at_ns;  /* no later message is older */
    uint64_t bytes; /* of the messages so far */
    uint64_t records;
    bool is_broken; /* records may be absent since the last one */
    bool is_damaged;
};

uint64_t store_record_bytes(const struct store_record *record)
{
    size_t headers = record->headers.length > 0 ? 4 + record->headers.length : 0;
    return 30 + record->subject.length + headers + record->body.length;
}

/*
 * The subjects of absent messages are unknown. A server removes a queue's block once its messages are
 * acknowledged, so one consumer that is past them explains that, unless a watcher removed blocks too.
 */
static uint64_t consumed_seq(const struct store_extent *extent)
{
    uint64_t lowest = UINT64_MAX, highest = 0;
    for (struct json_list rows = json_list(extent->consumers, ""); json_list_object(&rows);) {
        struct json_list ranges = json_list(rows.item, "acked");
        uint64_t first = 0, last = 0;
        (void)(json_list_next(&ranges) && tail_read_range(ranges.item, &first, &last));
        last = first == 1 ? last : 0;
        highest = last > highest ? last : highest;
        last = json_u64(rows.item, "config.max_deliver") > 0 ? 0 : last;
        lowest = last < lowest ? last : lowest;
    }
    return extent->is_released_early && highest > 0 ? lowest : highest;
}

/* The highest sequence that max_msgs has removed. */
static uint64_t displaced_seq(const struct store_extent *extent)
{
    uint64_t most = json_u64(extent->config, "max_msgs");
    return most > 0 && extent->stored_seq > most && !json_is_text(extent->config, "discard", "new")
               ? extent->stored_seq - most
               : 0;
}

static bool removes_without_trace(struct json_span config)
{
    return json_is_text(config, "retention", "workqueue") ||
           json_is_text(config, "retention", "interest") ||
           json_u64(config, "max_msgs_per_subject") > 0 ||
           json_is_true(config, "allow_rollup_hdrs") || json_is_true(config, "allow_msg_ttl");
}

/* The sequences after the walk's and up to `last` are absent. None is newer than next_ns, unless 0. */
static void add_absent(struct gap_walk *walk, uint64_t last, int64_t next_ns)
{
    const struct store_extent *extent = walk->extent;
    struct json_span config = extent->config;
    uint64_t age_ns = json_u64(config, "max_age"), now_ns = (uint64_t)clock_wall_ns();
    uint64_t most = json_is_text(config, "discard", "new") ? 0 : json_u64(config, "max_bytes");
    uint64_t later = extent->bytes > walk->bytes ? extent->bytes - walk->bytes : 0;
    if ((most > 0 && later + extent->largest > most) ||
        (age_ns > 0 && next_ns > 0 && (uint64_t)next_ns + age_ns <= now_ns)) {
        return;
    }
    const uint64_t gone[] = {walk->seq, extent->deleted->after_seq, consumed_seq(extent),
                             displaced_seq(extent)};
    struct store_range range = {0};
    for (size_t i = 0; i < sizeof(gone) / sizeof(gone[0]); i++) {
        range.last = gone[i] > range.last ? gone[i] : range.last;
    }
    while (range.last < last &&
           store_deleted_find_rest(extent->deleted, range.last + 1, last, &range)) {
        bool may_not_fit = most > 0 && (extent->largest == 0 ||
                                        last - range.first >= (most - later) / extent->largest);
        bool may_have_expired = age_ns > 0 && (uint64_t)walk->at_ns + age_ns <= now_ns;
        tail_gaps_add(&walk->gaps, (struct tail_gap){range.first, range.last,
                                                     may_not_fit || may_have_expired ||
                                                         removes_without_trace(config)});
    }
}

static void take_record(void *context, const struct store_record *record)
{
    struct gap_walk *walk = context;
    walk->records++;
    if (record->kind == STORE_TOMBSTONE || record->seq <= walk->seq) {
        return;
    }
    bool is_message = record->kind == STORE_MESSAGE;
    if (walk->is_broken && record->seq > walk->seq + 1) {
        add_absent(walk, record->seq - 1, is_message ? record->at_ns : 0);
    }
    walk->is_broken = walk->is_damaged;
    walk->seq = record->seq;
    walk->at_ns = is_message ? record->at_ns : walk->at_ns;
    walk->bytes += is_message ? store_record_bytes(record) : 0;
}

static void walk_block(struct gap_walk *walk, size_t index)
{
    const struct store_blocks *blocks = walk->extent->blocks;
    const struct store_visitor visitor = {take_record, walk};
    uint64_t previous = index > 0 ? blocks->numbers[index - 1] : 0;
    walk->is_broken = walk->is_broken || blocks->numbers[index] != previous + 1;
    walk->is_damaged = false;
    walk->records = 0;
    const struct gap_walk before = *walk;
    if (store_blocks_visit(blocks, index, index + 1, visitor, NULL) != ST_OK) {
        *walk = before;
        walk->is_broken = walk->is_damaged = true;
        (void)store_blocks_visit(blocks, index, index + 1, visitor, NULL);
    }
    walk->is_broken = walk->is_broken || walk->records == 0;
}

struct tail_gaps store_find_gaps(const struct store_extent *extent)
{
    struct gap_walk walk = {.extent = extent};
    uint64_t first_seq = json_u64(extent->config, "first_seq");
    walk.seq = first_seq > 0 ? first_seq - 1 : 0;
    (void)json_get_time(extent->config, "Created", &walk.at_ns);
    for (size_t i = extent->first_block; i < extent->blocks->count; i++) {
        walk_block(&walk, i);
    }
    walk.seq = walk.is_broken || walk.seq > extent->stored_seq ? walk.seq : extent->stored_seq;
    add_absent(&walk, extent->logged_seq > 0 ? extent->logged_seq - 1 : extent->stored_seq, 0);
    return walk.gaps;
}

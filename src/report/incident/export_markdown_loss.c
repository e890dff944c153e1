/*
 * export_markdown_loss.c - the net loss of a post-mortem, and its details by kind of stream.
 *
 * Rules: a stream is named only as the largest of its kind, or if a reconcile left it incomplete.
 * See:   review_net_loss.h; tests/unit/report/incident/test_net_loss.c
 */
#include <string.h>

#include "export_markdown.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/plan_phase.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_account.h"
#include "review_net_loss.h"
#include "review_recovery.h"

#define INCOMPLETE_SHOWN 10

const struct review_loss *markdown_loss_rows(const struct review_incident *incident,
                                             struct tally *tally, struct instant *at)
{
    const struct failover_loss *loss = &incident->failover_loss;
    bool is_of_failover = incident->failover != NULL && loss->tally.count > 0;
    *tally = is_of_failover ? loss->tally : incident->loss_tally;
    *at = is_of_failover ? loss->at : incident->losses_at;
    return is_of_failover ? loss->rows : incident->losses;
}

static struct message_range range_of(const struct review_loss *row)
{
    return row->is_known ? (struct message_range){row->low, row->high}
                         : (struct message_range){0, -1};
}

/* The same as a part of a sum. */
static struct message_range share_of(const struct review_loss *row, struct allowance *unseen)
{
    struct message_range range = range_of(row);
    range.high = allowance_add(unseen, row->unseen, range.high);
    return range;
}

static void put_messages(struct strbuf *out, struct message_range range)
{
    char text[RUN_OUTCOME_BYTES] = "";
    message_range_print(range, text, sizeof(text));
    strbuf_put(out, text);
}

/* ---- the first page ---- */

void markdown_loss_summary(const struct review *review, const struct review_incident *incident,
                           struct strbuf *out)
{
    struct net_loss loss;
    if (!review_net_loss(review, incident, &loss)) {
        strbuf_put(out, review->cannot_see_runs
                            ? " **This recording could not see farshore runs**, so it does not "
                              "show whether a failover ran."
                            : "");
        return;
    }
    const struct message_range lost = loss.parts[NET_LOST];
    if (loss.is_final && lost.high == 0) {
        strbuf_put(out, loss.bare > 0 ? " **The streams that failed over lost no message.**"
                                      : " **No message was lost.**");
    } else if (loss.is_final && loss.is_loss_unproven && lost.low == 0) {
        strbuf_put(out,
                   " **The reconcile found no message lost.** It cannot count messages that no "
                   "copy has: see \"Net loss\".");
    } else if (loss.is_final) {
        STRBUF_PUT(out, " **The ", review_move_name(incident), " lost ");
        put_messages(out, lost);
        strbuf_put(out, ".**");
    } else {
        strbuf_put(out, " **The net loss is not known yet");
        if (lost.low > 0) {
            strbuf_put(out, ", but is at least ");
            phase_put_count(lost.low, "message", out);
        }
        strbuf_put(out, ".**");
    }
}

static void put_caveat(const struct net_loss *loss, enum loss_caveat caveat, struct strbuf *out)
{
    static const char *const sentences[LOSS_CAVEATS] = {
        [LOSS_EVENTS_MISSING] = "The recording lacks events, and so perhaps a run.",
        [LOSS_NO_ESTIMATE] = "The recording has neither the failover's start nor its outcome.",
        [LOSS_NO_RECONCILE] = "No reconcile was recorded, so these are the failover's estimates.",
        [LOSS_UNSPLIT] = "The failover did not report how many a reconcile can recover.",
        [LOSS_UNFINISHED] = "The last reconcile did not finish.",
        [LOSS_STREAMS_LEFT] = "No reconcile has read ",
        [LOSS_FOLDERS_UNREAD] = "Set-aside folders were not read, and may have more messages.",
        [LOSS_SAVED] = "The new streams refused or conflict with ",
        [LOSS_RETIRED] = "The region was retired before its messages were recovered.",
        [LOSS_NOT_FOUND] = "A reconcile can count only the lost messages that it has evidence of.",
        [LOSS_NO_COPY] = ("No reconcile can count messages that were in no tail mirror or folder, "
                          "so the failover's estimate of those stays."),
        [LOSS_WIDER] = "The upper bound may include streams that were not failed over.",
        [LOSS_NO_MIRROR] = "No figure includes the messages of ",
        [LOSS_UNCOUNTED] = "The recording lacks the counts of some steps.",
        [LOSS_REPEATED] = ("Several runs read the same messages, so those that were not needed "
                           "have only a lower bound."),
    };
    strbuf_printf(out, " %s", sentences[caveat]);
    if (caveat == LOSS_STREAMS_LEFT) {
        strbuf_printf(out, "%lld of the ", (long long)loss->unread);
        phase_put_count(loss->streams, "stream", out);
        strbuf_put(out, ".");
    } else if (caveat == LOSS_SAVED) {
        put_messages(out, loss->saved);
        strbuf_put(out, "; each is saved, and waits for a decision.");
    } else if (caveat == LOSS_NO_MIRROR) {
        phase_put_count(loss->bare, "stream", out);
        strbuf_put(out, " without a mirror.");
    }
}

/* The reader has seen the failover's figure, so explain a final count that is outside its range. */
static void put_difference(const struct net_loss *loss, struct strbuf *out)
{
    const struct message_range counted = loss->parts[NET_STRANDED], estimate = loss->estimate;
    bool is_fewer = counted.high >= 0 && counted.high < estimate.low;
    bool is_more = estimate.high >= 0 && counted.low > estimate.high;
    if (!loss->is_final || (!is_fewer && !is_more)) {
        return;
    }
    strbuf_put(out, " The failover had estimated ");
    put_messages(out, estimate);
    strbuf_put(out, ", which is ");
    phase_put_count(is_fewer ? estimate.low - counted.high : counted.low - estimate.high, "message",
                    out);
    strbuf_put(
        out, is_fewer ? " too many: it counts sequence numbers, including those of finished jobs, "
                        "replaced values and expired messages that the old streams had removed."
                      : " too few: it cannot count a last burst, or what a cut-off region accepted "
                        "after the plan.");
}

static void put_net_table(const struct net_loss *loss, struct strbuf *out)
{
    bool has_waiting = loss->parts[NET_WAITING].high != 0;
    strbuf_put(out, has_waiting ? "| Stranded | Recovered | Not needed | Still stranded | Lost |\n"
                                  "|---|---|---|---|---|\n"
                                : "| Stranded | Recovered | Not needed | Lost |\n"
                                  "|---|---|---|---|\n");
    for (enum net_part part = 0; part < NET_PARTS; part++) {
        if (part != NET_WAITING || has_waiting) {
            strbuf_put(out, part == NET_LOST ? "| **" : "| ");
            markdown_range(out, loss->parts[part]);
            strbuf_put(out, part != NET_LOST                             ? " "
                            : has_waiting && loss->parts[part].high >= 0 ? "** so far "
                                                                         : "** ");
        }
    }
    strbuf_put(out, "|\n\nStranded messages were stored, but had not reached the standby.");
    if (loss->parts[NET_NOT_NEEDED].low > 0) {
        strbuf_put(out, " Those not needed had expired, been processed, replaced or sent again.");
    }
    put_difference(loss, out);
    for (enum loss_caveat caveat = 0; caveat < LOSS_CAVEATS; caveat++) {
        if (loss->has[caveat]) {
            put_caveat(loss, caveat, out);
        }
    }
}

/* The rows are sorted, so each mirror that was left out has at most as much at risk as the last. */
static struct message_range range_of_rest(const struct review_loss *rows, const struct tally *tally)
{
    int64_t most = tally->more > 0 ? range_of(&rows[tally->count - 1]).high : 0;
    return (struct message_range){0, most < 0 ? -1 : wide_scale(most, wide_signed(tally->more), 1)};
}

static void put_at_risk(const struct review *review, const struct review_incident *incident,
                        struct strbuf *out)
{
    struct tally tally;
    struct instant at;
    const struct review_loss *rows = markdown_loss_rows(incident, &tally, &at);
    bool is_unknown =
        review->cannot_see_runs || is_set(incident->promoted) || is_set(review->missing_from);
    strbuf_put(out, review->cannot_see_runs
                        ? "Unknown: export a console's or an observer's recording."
                    : is_set(incident->promoted)
                        ? "Unknown: a mirror was promoted, but no failover was recorded."
                    : is_unknown ? "Unknown: the readable part of the recording has no failover."
                                 : "No stream was failed over, so no message was stranded.");
    if (tally.count == 0) {
        return;
    }
    struct message_range sum = range_of_rest(rows, &tally);
    struct allowance unseen = {0};
    for (size_t i = 0; i < tally.count; i++) {
        const struct message_range share = share_of(&rows[i], &unseen);
        message_range_add(&sum, share.low, share.high);
    }
    strbuf_put(out, " At ");
    markdown_clock(out, at);
    strbuf_put(out, ", the mirrors lacked ");
    put_messages(out, (struct message_range){sum.low, sum.high < 0 ? -1 : sum.low});
    if (sum.high > sum.low) {
        strbuf_put(out, " (up to ");
        markdown_range(out, (struct message_range){sum.high, sum.high});
        strbuf_put(out, ")");
    }
    strbuf_put(out, ", by this recording's estimate.");
}

void markdown_net_loss(const struct review *review, const struct review_incident *incident,
                       struct strbuf *out)
{
    struct net_loss loss;
    strbuf_put(out, "## Net loss\n\n");
    if (review_net_loss(review, incident, &loss)) {
        put_net_table(&loss, out);
    } else {
        put_at_risk(review, incident, out);
    }
    strbuf_put(out, "\n\n");
}

/* ---- by kind of stream ---- */

enum kind {
    KIND_STREAM,
    KIND_BUCKET,
    KIND_OBJECTS,
    KINDS
};

static const char *const kind_nouns[KINDS] = {"stream", "KV bucket", "object store"};

struct kind_sum {
    int64_t streams;
    struct message_range first, second;
    struct allowance unseen; /* of the messages at risk */
    int64_t most;
    char largest[VIEW_QUALIFIED_BYTES];
};

static enum kind kind_of(const char *stream)
{
    const char *slash = strrchr(stream, '/');
    const char *name = slash != NULL ? slash + 1 : stream;
    return strncmp(name, "KV_", 3) == 0    ? KIND_BUCKET
           : strncmp(name, "OBJ_", 4) == 0 ? KIND_OBJECTS
                                           : KIND_STREAM;
}

static void add_to_kind(struct kind_sum sums[KINDS], const char *account, const char *stream,
                        struct message_range first, struct message_range second)
{
    stream = stream != NULL ? stream : "?";
    struct kind_sum *sum = &sums[kind_of(stream)];
    int64_t most = wide_later(wide_later(first.low, first.high), second.low);
    sum->streams++;
    message_range_add(&sum->first, first.low, first.high);
    message_range_add(&sum->second, second.low, second.high);
    if (most > sum->most) {
        char qualified[VIEW_QUALIFIED_BYTES];
        sum->most = most;
        text_copy(sum->largest, sizeof(sum->largest), view_qualified(account, stream, qualified));
    }
}

/* second is NULL for a table with one figure. */
static void put_kinds(const struct kind_sum sums[KINDS], const char *first, const char *second,
                      struct strbuf *out)
{
    STRBUF_PUT(out, "| Kind | ", first, second != NULL ? " | " : "", second != NULL ? second : "",
               " | Most in |\n|---|---|---|", second != NULL ? "---|\n" : "\n");
    for (enum kind kind = 0; kind < KINDS; kind++) {
        if (sums[kind].streams == 0) {
            continue;
        }
        strbuf_put(out, "| ");
        phase_put_count(sums[kind].streams, kind_nouns[kind], out);
        strbuf_put(out, " | ");
        markdown_range(out, sums[kind].first);
        if (second != NULL) {
            strbuf_put(out, " | ");
            markdown_range(out, sums[kind].second);
        }
        strbuf_put(out, " | ");
        markdown_code(out, sums[kind].largest);
        strbuf_put(out, " |\n");
    }
    strbuf_put(out, "\n");
}

/* A count of -1 is unknown. */
static struct message_range count_of(int64_t count, bool is_at_least)
{
    return (struct message_range){wide_count(count), is_at_least ? -1 : count};
}

static void put_risks(const struct review_incident *incident, struct strbuf *out)
{
    struct kind_sum sums[KINDS] = {0};
    struct tally tally;
    struct instant at;
    const struct review_loss *rows = markdown_loss_rows(incident, &tally, &at);
    if (tally.count == 0) {
        strbuf_put(out, "The recording shows no mirror of this region's streams.\n\n");
        return;
    }
    for (size_t i = 0; i < tally.count; i++) {
        enum kind kind = rows[i].origin != NULL ? kind_of(rows[i].origin) : KIND_STREAM;
        add_to_kind(sums, incident->has_accounts ? rows[i].account : NULL, rows[i].origin,
                    share_of(&rows[i], &sums[kind].unseen), (struct message_range){0});
    }
    strbuf_put(out, "What the mirrors lacked at ");
    markdown_clock(out, at);
    strbuf_put(out, ". A region that does not respond cannot report its last writes, so these are "
                    "estimates.\n\n");
    put_kinds(sums, "Messages at risk", NULL, out);
    markdown_more(out, tally.more, "mirrors with less at risk");
}

static void put_strays(const struct review_incident *incident, struct strbuf *out)
{
    struct kind_sum sums[KINDS] = {0};
    for (size_t i = 0; i < incident->stray_tally.count; i++) {
        const struct review_stray *row = &incident->strays[i];
        add_to_kind(sums, incident->has_accounts ? row->account : NULL, row->stream,
                    count_of(row->tail, false), count_of(row->strays, false));
    }
    if (incident->stray_tally.count > 0) {
        strbuf_put(out, "What only the old streams had after the region's return:\n\n");
        put_kinds(sums, "Never replicated", "Written after the return", out);
        markdown_more(out, incident->stray_tally.more, "streams");
    }
}

static void put_recovery(const struct review_recovery *recovery, struct strbuf *out)
{
    struct kind_sum sums[KINDS] = {0};
    uint64_t incomplete = 0;
    for (size_t i = 0; i < recovery->tally.count; i++) {
        const struct recovered_stream *row = &recovery->streams[i];
        add_to_kind(sums, NULL, row->name,
                    count_of(wide_later(row->found, row->copied), row->is_uncounted),
                    count_of(row->copied, row->is_uncounted));
    }
    strbuf_put(out, "What the recorded steps found in the old region:\n\n");
    put_kinds(sums, "Found", "Recovered", out);
    for (size_t i = 0; i < recovery->tally.count; i++) {
        const struct recovered_stream *row = &recovery->streams[i];
        bool is_left = row->is_short || row->left_by[REMAINDER_SAVED] != NULL;
        if (is_left && incomplete++ < INCOMPLETE_SHOWN) {
            strbuf_put(out, "- ");
            markdown_code(out, row->name);
            strbuf_put(out, ": ");
            markdown_text(out, row->result);
            strbuf_put(out, "\n");
        }
    }
    strbuf_put(out, incomplete > 0 ? "\n" : "");
    markdown_more(out, incomplete > INCOMPLETE_SHOWN ? incomplete - INCOMPLETE_SHOWN : 0,
                  "incomplete streams");
}

void markdown_loss_details(const struct review *review, const struct review_incident *incident,
                           struct strbuf *out)
{
    struct review_recovery recovery;
    markdown_fold(out, "Messages by kind of stream");
    put_risks(incident, out);
    put_strays(incident, out);
    review_recovery(review, incident, &recovery);
    if (recovery.tally.count > 0) {
        put_recovery(&recovery, out);
    }
    review_recovery_free(&recovery);
    markdown_fold_end(out);
}

/*
 * review_loss.c - what a promotion would have lost per stream, and each mirror's final state.
 *
 * Why:   the loss is sampled at the worst verdict, and again when a failover begins. Later the origin's samples are stale, and after
 *        its return the messages that were at risk can no longer be determined.
 * Rules: only the LOSSES worst streams are kept.
 */
#include <stdlib.h>
#include <string.h>

#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/advice/advice.h"
#include "farshore/core/health/view_moved.h"
#include "farshore/core/views/view_account.h"
#include "review_impl.h"

#define LOSSES 2000
#define STRAYS 200
#define MIRRORS_PER_S 1000 /* more mirrors are sampled less often than once a second */

/* Keep the first ones; the rest is freed and counted. */
static void cut_losses(struct review_loss *rows, struct tally *tally, size_t most)
{
    while (tally->count > most) {
        struct review_loss *row = &rows[--tally->count];
        free(row->account);
        free(row->account_key);
        free(row->stream);
        free(row->origin);
        free(row->origin_region);
        tally->more++;
    }
}

static void add_loss(struct review_loss **rows, struct tally *tally, const struct model *model,
                     const struct mirror_view *mirror)
{
    struct review_loss *row = tally_add(rows, tally, sizeof(*row), SIZE_MAX);
    if (row != NULL) {
        *row =
            (struct review_loss){.account = copy_text(mirror->account),
                                 .account_key = copy_text(view_account_key(model, mirror->account)),
                                 .stream = copy_text(mirror->stream),
                                 .origin = copy_text(mirror->origin),
                                 .origin_region = copy_text(mirror->origin_region),
                                 .is_known = mirror->loss.is_known && !mirror->is_unprotected,
                                 .is_rpo_at_least = mirror->loss.is_rpo_at_least,
                                 .lacks_older = mirror->loss.missing.high > 0 ||
                                                mirror->origin_break >= ORIGIN_THROWN_BACK,
                                 .low = mirror->loss.low,
                                 .high = mirror->loss.high,
                                 .unseen = mirror->loss.unseen,
                                 .rpo_ns = mirror->loss.rpo_ns,
                                 .lag = -1};
    }
}

/* Unknown first, then by how much may be lost. */
static int by_loss(const void *a, const void *b)
{
    const struct review_loss *left = a;
    const struct review_loss *right = b;
    int64_t most_left = !left->is_known || left->high < 0 ? INT64_MAX : left->high;
    int64_t most_right = !right->is_known || right->high < 0 ? INT64_MAX : right->high;
    if (most_left != most_right) {
        return most_left > most_right ? -1 : 1;
    }
    return strcmp(left->stream != NULL ? left->stream : "",
                  right->stream != NULL ? right->stream : "");
}

/* Replace the rows. False, with the rows unchanged, if no mirror has its origin in the region. */
static bool sample_losses(struct review_loss **rows, struct tally *tally, const struct model *model,
                          const char *region)
{
    bool is_begun = false;
    for (size_t i = 0; i < view_mirrors(model); i++) {
        struct mirror_view mirror;
        view_mirror(model, i, &mirror);
        if (mirror.origin_region == NULL || strcmp(mirror.origin_region, region) != 0) {
            continue;
        }
        if (!is_begun) {
            is_begun = true;
            cut_losses(*rows, tally, 0);
            tally->more = 0;
        }
        add_loss(rows, tally, model, &mirror);
    }
    if (is_begun && tally->count > 0) {
        qsort(*rows, tally->count, sizeof(**rows), by_loss);
        cut_losses(*rows, tally, LOSSES);
    }
    return is_begun;
}

void review_take_losses(struct review_incident *incident, const struct model *model,
                        const char *region, enum verdict verdict)
{
    bool is_worst = verdict_rank(verdict) > verdict_rank(incident->losses_verdict) ||
                    !is_set(incident->losses_at);
    if (is_worst && sample_losses(&incident->losses, &incident->loss_tally, model, region)) {
        incident->has_accounts = view_has_several_accounts(model);
        incident->losses_at = instant_of(model);
        incident->losses_verdict = verdict;
    }
}

/* ---- the failover ---- */

/* The count of streams in a phrase such as "failover rg2 5 waive G4"; UINT64_MAX if unknown. */
static uint64_t streams_of(const char *phrase)
{
    const char *region = phrase != NULL ? strchr(phrase, ' ') : NULL;
    const char *count = region != NULL ? strchr(region + 1, ' ') : NULL;
    uint64_t number = 0;
    return count != NULL && number_parse_u64(count + 1, strcspn(count + 1, " "), &number)
               ? number
               : UINT64_MAX;
}

static void free_failover_loss(struct failover_loss *loss)
{
    cut_losses(loss->rows, &loss->tally, 0);
    free(loss->rows);
    *loss = (struct failover_loss){0};
}

void review_forget_losses(struct watch *watch)
{
    free_failover_loss(&watch->latest.loss);
}

static void sample_latest(struct latest_loss *latest, const struct model *model, size_t index)
{
    struct region_view region;
    struct total_loss_view total;
    view_region(model, index, &region);
    view_total_loss(model, index, &total);
    free_failover_loss(&latest->loss);
    *latest = (struct latest_loss){
        .loss = {.at = instant_of(model),
                 .low = total.low,
                 .high = total.unknown > 0 || total.is_unbounded ? -1 : total.high},
        .region = index,
        .mirrors = total.mirrors};
    (void)sample_losses(&latest->loss.rows, &latest->loss.tally, model, region.name);
}

void review_follow_losses(struct watch *watch, const struct model *model)
{
    const struct review_incident *incident = watch->open;
    int64_t every_ns = (int64_t)(1 + view_mirrors(model) / MIRRORS_PER_S) * NS_PER_S;
    if (incident->loss_tally.count == 0 || is_set(incident->promoted) || is_set(watch->calm) ||
        (is_set(watch->latest.loss.at) &&
         instant_after(instant_of(model), watch->latest.loss.at) < every_ns)) {
        return;
    }
    size_t index = review_find_region(model, incident->losses[0].origin_region);
    if (index != SIZE_MAX) {
        sample_latest(&watch->latest, model, index);
    }
}

bool review_take_failover_loss(struct watch *watch, const struct model *model,
                               const struct evt_run *run)
{
    struct review_incident *incident = watch->open;
    struct latest_loss *latest = &watch->latest;
    size_t index = review_find_region(model, run->from);
    if (index != SIZE_MAX && !is_set(incident->promoted)) {
        sample_latest(&watch->latest, model, index);
    }
    if (!is_set(latest->loss.at) || latest->region != index) {
        return false;
    }
    uint64_t moved = streams_of(run->sentence); /* 0: virtual streams, of which none moves */
    free_failover_loss(&incident->failover_loss);
    incident->failover_loss = latest->loss;
    incident->failover_loss.is_wider = moved > 0 && moved < latest->mirrors;
    latest->loss = (struct failover_loss){0};
    return true;
}

static struct review_loss *find_loss(struct review_incident *incident,
                                     const struct mirror_view *mirror)
{
    for (size_t i = 0; i < incident->loss_tally.count; i++) {
        struct review_loss *row = &incident->losses[i];
        if (text_equal(row->stream, mirror->stream) && text_equal(row->account, mirror->account)) {
            return row;
        }
    }
    return NULL;
}

/* ---- former origins ---- */

static struct review_stray *stray_row(struct review_incident *incident, const struct model *model,
                                      const struct moved_stream_view *stream)
{
    for (size_t i = 0; i < incident->stray_tally.count; i++) {
        struct review_stray *row = &incident->strays[i];
        if (text_equal(row->stream, stream->stream) && text_equal(row->account, stream->account)) {
            return row;
        }
    }
    struct review_stray *row =
        tally_add(&incident->strays, &incident->stray_tally, sizeof(*row), STRAYS);
    if (row != NULL) {
        *row = (struct review_stray){.account = copy_text(stream->account),
                                     .account_key =
                                         copy_text(view_account_key(model, stream->account)),
                                     .stream = copy_text(stream->stream),
                                     .successor = copy_text(stream->successor),
                                     .strays = -1,
                                     .tail = -1};
    }
    return row;
}

void review_take_strays(struct review_incident *incident, const struct model *model)
{
    struct moved_stream_view stream;
    for (size_t at = 0; view_moved_stream(model, &at, &stream);) {
        bool has_any = stream.strays > 0 || stream.tail > 0;
        struct review_stray *row = has_any ? stray_row(incident, model, &stream) : NULL;
        if (row != NULL) {
            row->strays = stream.strays > row->strays ? stream.strays : row->strays;
            row->tail = stream.tail > row->tail ? stream.tail : row->tail;
        }
    }
}

/* ---- the end ---- */

void review_end_losses(struct review_incident *incident, const struct model *model)
{
    review_take_strays(incident, model);
    size_t mirrors = incident->loss_tally.count > 0 ? view_mirrors(model) : 0;
    for (size_t i = 0; i < mirrors; i++) {
        struct mirror_view mirror;
        view_mirror(model, i, &mirror);
        struct review_loss *row = find_loss(incident, &mirror);
        /* A new mirror of a stream that kept its name is caught up whatever the failover lost. */
        if (row != NULL && text_equal(row->origin_region, mirror.origin_region)) {
            row->is_there = true;
            row->state = mirror.state;
            row->lag = mirror.lag_msgs.trust != TRUST_UNKNOWN ? mirror.lag_msgs.number : -1;
        }
    }
}

void review_free_losses(struct review_incident *incident)
{
    free_failover_loss(&incident->failover_loss);
    cut_losses(incident->losses, &incident->loss_tally, 0);
    free(incident->losses);
    for (size_t i = 0; i < incident->stray_tally.count; i++) {
        free(incident->strays[i].account);
        free(incident->strays[i].account_key);
        free(incident->strays[i].stream);
        free(incident->strays[i].successor);
    }
    free(incident->strays);
}

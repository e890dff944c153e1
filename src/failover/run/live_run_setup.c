/*
 * live_run_setup.c - the step `setup` of a run: create farshore's own streams, before the lock is taken.
 *
 * Rules: the run has its permit and its journal, and the intent is on disk before anything is sent. The
 *        journal began before the lock bucket, whose creation time ties journals to these servers
 *        (run_history.h), so that time is added as a value of this step.
 * See:   actions/own_streams.h; docs/tasks/unprepared.md "Without an observer"
 */
#include <stdio.h>
#include <string.h>

#include "farshore/actions/lock.h"
#include "farshore/actions/own_regions.h"
#include "farshore/actions/own_streams.h"
#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/views/view.h"
#include "farshore/core/views/view_account_api.h"
#include "farshore/report/guard_words.h"
#include "live_run_impl.h"

void live_run_count_servers(struct live_run *live, void *context)
{
    const struct model *model = session_model(live->order.session);
    struct own_streams_options *options = context;
    struct region_view region;
    for (size_t i = 0; i < view_regions(model); i++) {
        view_region(model, i, &region);
        if (strcmp(region.name, options->region) == 0) {
            options->servers = view_region_capacity(model, i);
        }
    }
}

static enum fs_status write_cluster(struct live_run *live, const struct plan_step *step,
                                    const char *region, struct journal *journal, struct err *err)
{
    char json[PAST_CLUSTER_BYTES + 2];
    API_REPLY(reply);
    const struct api_request request = {
        .region = region, .subject = JS_SUBJECT(JS_STREAM_INFO, own_stream_table[OWN_LOCK].stream)};
    bool is_known =
        api_read(live->api, &request, &reply, NULL) == ST_OK && reply.outcome == OUTCOME_OK;
    const struct stream_info info = stream_info_of(json_span_buf(&reply.body));
    if (!is_known || !info.has_created) {
        return err_set(err, ST_TIMEOUT, "setup: cannot read the new lock bucket: %.300s; try again",
                       reply.text);
    }
    (void)time_print_iso(live->here.cluster, info.created_ns);
    (void)snprintf(json, sizeof(json), "\"%s\"", live->here.cluster);
    return journal_value(journal, step->id, PAST_CLUSTER_VALUE, json, err);
}

/* Journal a single intent for all of farshore's own streams, although own_streams_create() sends
 * requests only for the missing ones. */
static enum fs_status write_intent(const struct own_streams_options *options,
                                   const struct plan_step *step, struct journal *journal,
                                   uint64_t *number, struct err *err)
{
    TEXT_BUF(configs);
    for (enum own_stream which = 0; which < OWN_STREAM_COUNT; which++) {
        strbuf_put_char(&configs, which == 0 ? '[' : ',');
        own_stream_config(which, own_streams_cluster(options), options->servers, 0, &configs);
    }
    strbuf_put_char(&configs, ']');
    const struct journal_request intent = {.step = step->id,
                                           .region = options->region,
                                           .subject = JS_STREAM_CREATE "*",
                                           .body = configs.text};
    TRY(strbuf_check(&configs, err));
    return journal_intent(journal, &intent, number, err);
}

/* ST_OK if the region has the lock bucket afterwards. */
static enum fs_status create_in(struct live_run *live, const char *region,
                                const struct permit *permit, struct journal *journal,
                                struct err *err)
{
    const struct plan_step *step = live->judged.steps;
    struct own_stream_report reports[OWN_STREAM_COUNT];
    struct own_streams_options options = {.api = live->api, .region = region};
    uint64_t number = 0;
    live_run_on_loop(live, live_run_count_servers, &options);
    TRY(write_intent(&options, step, journal, &number, err));
    int64_t begin_ns = clock_mono_ns();
    enum fs_status status = own_streams_create(&options, permit, reports, err);
    for (enum own_stream which = 0; which < OWN_STREAM_COUNT; which++) {
        live->has_created = live->has_created || reports[which].state == OWN_CREATED;
    }
    bool has_lock = reports[OWN_LOCK].state == OWN_EXISTS || reports[OWN_LOCK].state == OWN_CREATED;
    const struct journal_answer answer = {.outcome = has_lock               ? OUTCOME_OK
                                                     : status == ST_REFUSED ? OUTCOME_REFUSED
                                                                            : OUTCOME_UNKNOWN,
                                          .text = status != ST_OK ? err->text : NULL,
                                          .took_ns = clock_mono_ns() - begin_ns};
    (void)journal_answer(journal, number, &answer, NULL);
    return has_lock ? ST_OK : status;
}

enum fs_status live_run_setup(struct live_run *live, const struct permit *permit,
                              struct journal *journal, struct err *err)
{
    const struct plan_step *step = live->judged.steps;
    if (live->judged.step_count == 0 || step->kind != DO_SETUP ||
        (live->logged != NULL && live->logged->steps[0].state == STEP_DONE)) {
        return ST_OK;
    }
    /* Across domains, one region's lock is enough to begin with. */
    const struct own_regions regions = own_regions_responding(live->api, step->region);
    const char *home = NULL;
    enum fs_status status = ST_TIMEOUT;
    for (size_t i = 0; i < regions.count; i++) {
        err_reset(err);
        enum fs_status own = create_in(live, regions.names[i], permit, journal, err);
        if (own == ST_OK && (home == NULL || text_equal(regions.names[i], live->lock_region))) {
            home = regions.names[i];
        }
        status = status == ST_OK ? ST_OK : own;
    }
    TRY(status);
    return write_cluster(live, step, home, journal, err);
}

void live_run_note_lock_gaps(struct live_run *live, struct lock *lock, struct journal *journal)
{
    TEXT_BUF(gaps);
    TEXT_BUF(json);
    lock_describe_gaps(lock, &gaps);
    strbuf_put_json(&json, gaps.text);
    if (gaps.length > 0 && journal == NULL) {
        size_t length = strlen(live->report.text);
        (void)snprintf(live->report.text + length, sizeof(live->report.text) - length, "; %s",
                       gaps.text);
    } else if (gaps.length > 0 && !json.has_failed) {
        (void)journal_value(journal, "lock", "lacking", json.text, NULL);
    }
}

bool live_run_acknowledges_split(const struct live_run *live)
{
    /* A resumed run's waivers include those of its confirmation, which came before these runs. */
    size_t count =
        live->order.logged != NULL ? live->order.options->waive.count : live->facts.waiver_count;
    for (size_t i = 0; i < count && i < live->facts.waiver_count; i++) {
        if (text_equal(live->facts.waivers[i].id, LOCK_SPLIT_GUARD)) {
            return true;
        }
    }
    return live->order.logged == NULL &&
           phrase_names_guard(live->order.options->confirm, LOCK_SPLIT_GUARD);
}

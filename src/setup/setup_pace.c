/*
 * setup_pace.c - see setup_pace.h.
 *
 * Why:   a mirror copies after setup has created it, and also after setup has ended. So the servers'
 *        state says what occupies the link, and a second setup or the observer's next turn waits for it.
 * Rules: a mirror that does not advance gives up its turn, so one stream never holds the others.
 * See:   include/farshore/actions/link_pace.h; tests/integration/keep_names/narrow_link.py
 */
#include "setup_pace.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

#include "farshore/actions/link_pace.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/own_names.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/plan/estimate.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/wide.h"

#define QUERY_NS NS_PER_S
#define REPORT_NS (2 * NS_PER_S)
#define FOUND_IDLE_NS                                                                              \
    (1500 * NS_PER_MS) /* within WAIT_LINK_TURN_LOCKED, for the observer's turns */

struct copy {
    struct setup_mirror *mirror; /* NULL if an earlier process has created it */
    const char *name;
    const struct setup_account *account;
    const struct ready_stream *origin;
    struct link_ticket ticket;
    int64_t missing_bytes;
    uint64_t last_seq;
    int64_t begun_ns;   /* 0 before its turn */
    int64_t idle_at_ns; /* when it gives up its turn, unless it advances */
    bool is_created, is_over;
};

struct setup_pace {
    const struct setup_creation *creation;
    struct link_pace *link;
    pthread_mutex_t mutex; /* of all below */
    int64_t begun_ns, polled_ns, reported_ns;
    int64_t copied_bytes, busy_ns; /* the latter is the time in which any mirror was copying */
    size_t count;
    struct copy copies[];
};

/* Messages are taken to be of equal size. */
static int64_t bytes_after(const struct ready_stream *origin, uint64_t seq)
{
    int64_t lag = wide_minus(wide_signed(origin->last_seq), wide_signed(seq));
    return wide_scale(origin->bytes, wide_least(lag, origin->msgs), origin->msgs);
}

static struct copy *add_copy(struct setup_pace *pace, const struct setup_account *account,
                             const struct ready_stream *origin, const char *name,
                             const char *region, uint64_t last_seq)
{
    int64_t bytes = bytes_after(origin, last_seq);
    struct copy *copy = &pace->copies[pace->count++];
    *copy = (struct copy){.name = name,
                          .account = account,
                          .origin = origin,
                          .ticket = {.to = region, .bytes = bytes},
                          .missing_bytes = bytes,
                          .last_seq = last_seq};
    return copy;
}

static void adopt_copies(struct setup_pace *pace, const struct setup_account *account)
{
    const struct ready_stream *end = account->streams + account->stream_count;
    for (const struct ready_stream *mirror = account->streams; mirror < end; mirror++) {
        const struct ready_stream *origin = mirror->origin != NULL ? account->streams : end;
        while (origin < end && !setup_is_mirror_of(mirror, origin->name)) {
            origin++;
        }
        if (origin < end && !text_equal(origin->region, mirror->region) &&
            bytes_after(origin, mirror->last_seq) > LINK_FIRST_WINDOW_BYTES) {
            struct copy *copy =
                add_copy(pace, account, origin, mirror->name, mirror->region, mirror->last_seq);
            copy->begun_ns = pace->begun_ns;
            copy->idle_at_ns = pace->begun_ns + FOUND_IDLE_NS;
            copy->is_created = true;
            link_pace_adopt(pace->link, &copy->ticket);
        }
    }
}

struct setup_pace *setup_pace_open(const struct setup_creation *creation)
{
    const struct setup_state *state = creation->state;
    const struct setup_facts *facts = &state->facts;
    size_t most = state->mirrors.count;
    for (size_t i = 0; i < facts->account_count; i++) {
        most += facts->accounts[i].stream_count;
    }
    struct setup_pace *pace = state->wants_mirrors && state->far == NULL
                                  ? calloc(1, sizeof(*pace) + most * sizeof(pace->copies[0]))
                                  : NULL;
    if (pace == NULL) {
        return NULL;
    }
    pace->creation = creation;
    pace->link = link_pace_open(creation->api, facts->primary, facts->standby);
    pace->begun_ns = pace->reported_ns = clock_mono_ns();
    pthread_mutex_init(&pace->mutex, NULL);
    for (size_t i = 0; i < facts->account_count; i++) {
        adopt_copies(pace, &facts->accounts[i]);
    }
    for (size_t i = 0; i < state->mirrors.count; i++) {
        struct setup_mirror *row = &state->mirrors.rows[i];
        if (row->state == SETUP_MIRROR_MISSING && row->origin->bytes > LINK_NEGLIGIBLE_BYTES) {
            add_copy(pace, row->account, row->origin, row->name, row->region, 0)->mirror = row;
        }
    }
    return pace;
}

void setup_pace_close(struct setup_pace *pace)
{
    if (pace == NULL) {
        return;
    }
    for (const struct copy *copy = pace->copies; copy < pace->copies + pace->count; copy++) {
        struct setup_mirror *mirror = copy->mirror;
        if (mirror != NULL && mirror->state == SETUP_MIRROR_CREATED && mirror->why[0] == '\0' &&
            copy->missing_bytes > LINK_FIRST_WINDOW_BYTES) {
            text_copy(mirror->why, sizeof(mirror->why),
                      "it is still copying, and \"farshore status\" shows its lag");
        }
    }
    link_pace_close(pace->link);
    pthread_mutex_destroy(&pace->mutex);
    free(pace);
}

/* NULL for a mirror that needs no turn. */
static struct copy *find_copy(struct setup_pace *pace, const struct setup_mirror *mirror)
{
    for (size_t i = 0; pace != NULL && i < pace->count; i++) {
        if (pace->copies[i].mirror == mirror) {
            return &pace->copies[i];
        }
    }
    return NULL;
}

/* ---- under the mutex ---- */

static void end_copy(struct setup_pace *pace, struct copy *copy)
{
    copy->is_over = true;
    copy->missing_bytes = 0;
    link_pace_leave(pace->link, &copy->ticket);
}

static void poll_copy(struct setup_pace *pace, struct copy *copy)
{
    API_REPLY(reply);
    const struct api_request request = {.region = copy->ticket.to,
                                        .subject = JS_SUBJECT(JS_STREAM_INFO, copy->name),
                                        .wait_ns = QUERY_NS};
    (void)api_read(api_in_account(pace->creation->api, copy->account->key), &request, &reply, NULL);
    const struct stream_info info = stream_info_of(json_span_buf(&reply.body));
    int64_t now_ns = clock_mono_ns();
    if (info.state.last_seq > copy->last_seq) {
        int64_t missing = bytes_after(copy->origin, info.state.last_seq);
        pace->copied_bytes += copy->missing_bytes - missing;
        copy->missing_bytes = missing;
        copy->last_seq = info.state.last_seq;
        copy->idle_at_ns = now_ns + WAIT_MIRROR_DIRECT.limit_ns;
    }
    /* The origin's last messages may be deleted, or outside the mirror's filter. */
    bool has_all = copy->missing_bytes == 0 || (info.state.messages > 0 && info.mirror.lag == 0);
    if (has_all || (copy->is_created && now_ns >= copy->idle_at_ns)) {
        end_copy(pace, copy);
    }
}

static void report(const struct setup_pace *pace, const struct copy *copy)
{
    char done[NUMBER_TEXT_BYTES], all[NUMBER_TEXT_BYTES], rate[NUMBER_TEXT_BYTES];
    char left[DURATION_TEXT_BYTES] = "an unknown time", text[ERR_TEXT_BYTES];
    int64_t missing = 0, per_s = wide_scale(pace->copied_bytes, NS_PER_S, pace->busy_ns);
    for (size_t i = 0; i < pace->count; i++) {
        missing = wide_add(missing, pace->copies[i].missing_bytes);
    }
    number_print_bytes(done, pace->copied_bytes);
    number_print_bytes(all, wide_add(pace->copied_bytes, missing));
    number_print_bytes(rate, per_s);
    if (per_s > 0) {
        duration_print_age(left, wide_scale(missing / per_s + 1, NS_PER_S, 1));
    }
    (void)snprintf(text, sizeof(text), "%s of %s, %s/s, %s left; now %.100s/%.200s", done, all,
                   rate, left, copy->account->name, copy->origin->name);
    pace->creation->on_progress(text, pace->reported_ns == pace->begun_ns);
}

/* ---- the interface ---- */

void setup_pace_poll(struct setup_pace *pace)
{
    if (pace == NULL || pthread_mutex_trylock(&pace->mutex) != 0) {
        return;
    }
    const struct copy *current = NULL;
    if (clock_mono_ns() - pace->polled_ns >= WAIT_LINK_TURN_LOCKED.pause_ns) {
        int64_t since_ns = INT64_MAX;
        for (struct copy *copy = pace->copies; copy < pace->copies + pace->count; copy++) {
            if (copy->begun_ns != 0 && !copy->is_over) {
                since_ns = wide_least(since_ns, wide_later(copy->begun_ns, pace->polled_ns));
                poll_copy(pace, copy);
                current = copy;
            }
        }
        pace->polled_ns = clock_mono_ns();
        pace->busy_ns += wide_minus(pace->polled_ns, since_ns);
    }
    if (current != NULL && pace->creation->on_progress != NULL &&
        pace->polled_ns - pace->reported_ns >= REPORT_NS) {
        report(pace, current);
        pace->reported_ns = pace->polled_ns;
    }
    pthread_mutex_unlock(&pace->mutex);
}

bool setup_pace_await(struct setup_pace *pace, const struct setup_mirror *mirror, int64_t wait_ns)
{
    struct copy *copy = find_copy(pace, mirror);
    struct wait wait = wait_begin_for(WAIT_LINK_TURN_LOCKED, wait_ns);
    if (copy == NULL) {
        return true;
    }
    while (!link_pace_enter(pace->link, &copy->ticket, wait_ns > 0 ? wait.time.pause_ns : 0)) {
        if (wait_is_over(&wait)) {
            link_pace_leave(pace->link, &copy->ticket);
            return false;
        }
        setup_pace_poll(pace);
    }
    LOCK_SCOPE(&pace->mutex);
    copy->begun_ns = clock_mono_ns();
    return true;
}

void setup_pace_finish(struct setup_pace *pace, const struct setup_mirror *mirror)
{
    struct copy *copy = find_copy(pace, mirror);
    if (copy == NULL) {
        return;
    }
    LOCK_SCOPE(&pace->mutex);
    copy->is_created =
        mirror->state == SETUP_MIRROR_CREATED || mirror->state == SETUP_MIRROR_UNKNOWN;
    copy->idle_at_ns = clock_mono_ns() + WAIT_MIRROR_DIRECT.limit_ns;
    if (!copy->is_created) {
        end_copy(pace, copy);
    }
}

/* The time that identifies the deployment, as in view_deployment_created(); 0 if it is unknown. */
static int64_t query_deployment_ns(const struct setup_creation *creation)
{
    API_REPLY(reply);
    const struct api_request request = {
        .region = creation->state->facts.lock_region,
        .subject = JS_SUBJECT(JS_STREAM_INFO, own_stream_table[OWN_LOCK].stream)};
    (void)api_read(creation->api, &request, &reply, NULL);
    const struct stream_info info = stream_info_of(json_span_buf(&reply.body));
    int64_t inherited_ns = own_read_deployment_time(info.config.raw);
    return inherited_ns != 0 ? inherited_ns : info.created_ns;
}

void setup_pace_journal(struct setup_pace *pace, struct journal *journal, const char *step)
{
    char cluster[DURATION_TEXT_BYTES];
    if (pace == NULL || pace->copied_bytes < ESTIMATE_LINK_LARGE_BYTES) {
        return;
    }
    (void)time_print_iso(cluster, query_deployment_ns(pace->creation));
    /* The copies' own rate includes their elections, but is all that a link with room shows. */
    int64_t per_s = wide_later(link_pace_bandwidth(pace->link),
                               wide_scale(pace->copied_bytes, NS_PER_S, pace->busy_ns));
    (void)journal_value(journal, step, MEASURED_LINK_VALUE,
                        JSON_BODY(JSON_TEXT("cluster", cluster), JSON_INT("bytes_per_s", per_s)),
                        NULL);
}

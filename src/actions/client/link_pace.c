/*
 * link_pace.c - see link_pace.h.
 *
 * Why:   servers send a copy as fast as they can, and nothing slows one that has begun. So the only
 *        control is when it begins.
 * How:   each direction has a window, which grows with the best throughput that it has shown. A copy
 *        that exceeds the window waits until it has its direction to itself. A thread polls the
 *        gateways, but only once a copy is that large or has to wait.
 * Rules: the backlogs of both directions add up in each request's round trip. So two large copies run
 *        in opposite directions only once the first has shown that its backlog stays short.
 * See:   tests/unit/actions/client/test_link_pace.c
 */
#include "farshore/actions/link_pace.h"

#include <stdlib.h>

#include "farshore/actions/api.h"
#include "farshore/base/clock.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/base/wait_times.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/plan/plan_rates.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/wide.h"
#include "link_pace_impl.h"

#define GATHER_NS (LINK_POLL_NS / 2) /* for the replies of one region */
#define PROOF_WINDOWS 2              /* the end of a flood can pass for a short backlog, for one */
#define SETTLE_NS (60 * NS_PER_S)    /* for buffers on the way, and the elections after a backlog */
#define CUT_NS (15 * NS_PER_S)       /* without any delivery */

struct direction {
    int64_t best_bytes_per_s;
    int64_t backlog_ns;
    int64_t peak_ns, arrived_bytes; /* since it last had no copy */
};

struct link_pace {
    struct api *api;
    struct link_gauge gauge; /* only the thread changes it */
    pthread_t thread;

    pthread_mutex_t mutex;
    pthread_cond_t changed;
    struct link_ticket *tickets; /* in the order of their admission */
    struct direction directions[2];
    int64_t observed_ns, progress_ns, delivered_ns;
    int64_t full_bytes,
        full_ns;     /* what arrived while bytes waited at a sender, and in which time */
    int64_t slow_ns; /* when the link last delivered behind a long backlog; 0 never */
    bool has_both, has_thread, is_closing;
};

/* ---- admission, under the mutex ---- */

static size_t direction_of(const struct link_pace *pace, const struct link_ticket *ticket)
{
    return text_equal(ticket->to, pace->gauge.regions[0]) ? 0 : 1;
}

static int64_t bytes_of(const struct link_ticket *ticket)
{
    return ticket->bytes < 0 ? INT64_MAX : ticket->bytes;
}

static int64_t window_of(const struct direction *direction)
{
    return wide_later(LINK_FIRST_WINDOW_BYTES,
                      wide_scale(direction->best_bytes_per_s, LINK_SHORT_BACKLOG_NS, NS_PER_S));
}

/* The copies that occupy a direction. */
struct traffic {
    size_t count;
    int64_t bytes;
};

/* Where copies cause a long backlog, the next one also waits until the last has settled. */
static struct traffic traffic_of(const struct link_pace *pace, size_t direction)
{
    struct traffic traffic = {0};
    bool is_flooded = pace->directions[direction].peak_ns > LINK_SHORT_BACKLOG_NS;
    for (const struct link_ticket *ticket = pace->tickets; ticket != NULL; ticket = ticket->next) {
        if (direction_of(pace, ticket) == direction &&
            (ticket->state == TICKET_SENDING || (ticket->state == TICKET_COPIED && is_flooded))) {
            traffic.count++;
            traffic.bytes = wide_add(traffic.bytes, bytes_of(ticket));
        }
    }
    return traffic;
}

static bool is_known_to_stay_short(const struct direction *direction, struct traffic traffic)
{
    int64_t window = window_of(direction);
    return direction->peak_ns <= LINK_SHORT_BACKLOG_NS &&
           (traffic.bytes <= window || direction->arrived_bytes / PROOF_WINDOWS >= window);
}

static bool fits(const struct link_pace *pace, const struct link_ticket *ticket)
{
    size_t at = direction_of(pace, ticket);
    const struct direction *own = &pace->directions[at], *other = &pace->directions[1 - at];
    const struct traffic ahead = traffic_of(pace, at), opposite = traffic_of(pace, 1 - at);
    if (ahead.count + opposite.count == 0) {
        return true;
    }
    if (own->backlog_ns > LINK_SHORT_BACKLOG_NS || other->backlog_ns > LINK_SHORT_BACKLOG_NS) {
        return false;
    }
    if (wide_add(ahead.bytes, bytes_of(ticket)) <= window_of(own)) {
        return true;
    }
    return ahead.count == 0 && is_known_to_stay_short(other, opposite);
}

static bool is_in_use(const struct link_pace *pace, size_t direction)
{
    const struct link_ticket *ticket = pace->tickets;
    while (ticket != NULL &&
           (ticket->state == TICKET_WAITING || direction_of(pace, ticket) != direction)) {
        ticket = ticket->next;
    }
    return ticket != NULL;
}

static void admit(struct link_pace *pace, struct link_ticket *ticket)
{
    size_t at = direction_of(pace, ticket);
    if (!is_in_use(pace, at)) {
        pace->directions[at].peak_ns = pace->directions[at].arrived_bytes = 0;
    }
    ticket->state = TICKET_SENDING;
    pace->progress_ns = clock_mono_ns();
    pthread_cond_broadcast(&pace->changed);
}

/* No ticket overtakes another in its direction. */
static void admit_waiting(struct link_pace *pace)
{
    bool is_blocked[2] = {false, false};
    for (struct link_ticket *ticket = pace->tickets; ticket != NULL; ticket = ticket->next) {
        size_t at = direction_of(pace, ticket);
        if (ticket->state == TICKET_WAITING && !is_blocked[at]) {
            is_blocked[at] = !fits(pace, ticket);
            if (!is_blocked[at]) {
                admit(pace, ticket);
            }
        }
    }
}

static bool goes_before(const struct link_ticket *a, const struct link_ticket *b)
{
    if (a->is_continued != b->is_continued) {
        return a->is_continued;
    }
    return a->rank != b->rank ? a->rank < b->rank : bytes_of(a) < bytes_of(b);
}

static void enqueue(struct link_pace *pace, struct link_ticket *ticket)
{
    struct link_ticket **place = &pace->tickets;
    while (*place != NULL && !goes_before(ticket, *place)) {
        place = &(*place)->next;
    }
    ticket->state = TICKET_WAITING;
    ticket->next = *place;
    *place = ticket;
}

static void dequeue(struct link_pace *pace, struct link_ticket *ticket)
{
    struct link_ticket **place = &pace->tickets;
    while (*place != ticket) {
        place = &(*place)->next;
    }
    *place = ticket->next;
    ticket->state = TICKET_UNUSED;
}

static bool is_negligible(const struct link_ticket *ticket)
{
    return !ticket->is_move && bytes_of(ticket) <= LINK_NEGLIGIBLE_BYTES;
}

/* ---- the gateways ---- */

void link_pace_observe(struct link_pace *pace, const struct link_load loads[2], bool has_both,
                       int64_t now_ns)
{
    LOCK_SCOPE(&pace->mutex);
    int64_t interval_ns = pace->observed_ns != 0 ? now_ns - pace->observed_ns : 0;
    for (size_t i = 0; i < 2; i++) {
        struct direction *direction = &pace->directions[i];
        int64_t rate = loads[i].bytes_per_s;
        direction->best_bytes_per_s = wide_later(direction->best_bytes_per_s, rate);
        direction->backlog_ns = loads[i].backlog_ns;
        direction->peak_ns = wide_later(direction->peak_ns, loads[i].backlog_ns);
        direction->arrived_bytes =
            wide_add(direction->arrived_bytes, wide_scale(rate, interval_ns, NS_PER_S));
        pace->delivered_ns = rate > 0 ? now_ns : pace->delivered_ns;
        if (loads[i].backlog_ns > 0) {
            pace->full_bytes = wide_add(pace->full_bytes, wide_scale(rate, interval_ns, NS_PER_S));
            pace->full_ns += interval_ns;
        }
        if (loads[i].backlog_ns > LINK_SHORT_BACKLOG_NS && rate > 0 && is_in_use(pace, i)) {
            pace->slow_ns = now_ns;
        }
    }
    pace->observed_ns = now_ns;
    pace->has_both = has_both;
    admit_waiting(pace);
}

/* Through the region's own connection, so that no reply waits in the backlog. False if the login may
 * not request it. */
static bool poll_region(struct link_pace *pace, size_t region)
{
    API_REPLY(reply);
    const char *name = pace->gauge.regions[region];
    const struct api_request request = {.region = name,
                                        .is_system = true,
                                        .is_gathered = true,
                                        .subject = SYS_PING_GATEWAYZ,
                                        .body = JSON_BODY(JSON_TEXT("cluster", name)),
                                        .wait_ns = GATHER_NS};
    if (api_read(pace->api, &request, &reply, NULL) == ST_OK) {
        link_gauge_take(&pace->gauge, region, json_span_buf(&reply.body), clock_mono_ns());
    }
    bool is_denied = reply.is_denied;
    return !is_denied;
}

/* False if the pace is closed by then. */
static bool pause_until(struct link_pace *pace, const struct timespec *until)
{
    LOCK_SCOPE(&pace->mutex);
    while (!pace->is_closing && pthread_cond_timedwait(&pace->changed, &pace->mutex, until) == 0) {
    }
    return !pace->is_closing;
}

static void *poll_gateways(void *context)
{
    struct link_pace *pace = context;
    bool is_allowed[2] = {true, true};
    for (size_t region = 0;; region = 1 - region) {
        const struct timespec until = clock_after_ns(GATHER_NS);
        is_allowed[region] = is_allowed[region] && poll_region(pace, region);
        int64_t now_ns = clock_mono_ns();
        const struct link_load loads[2] = {link_gauge_load(&pace->gauge, 0, now_ns),
                                           link_gauge_load(&pace->gauge, 1, now_ns)};
        link_pace_observe(pace, loads, link_gauge_has_both(&pace->gauge, now_ns), now_ns);
        if (!pause_until(pace, &until)) {
            return NULL;
        }
    }
}

/* Under the mutex. Without the thread, the window keeps its first size. */
static void poll_if_needed(struct link_pace *pace, const struct link_ticket *ticket)
{
    bool is_needed = ticket->state == TICKET_WAITING || bytes_of(ticket) > LINK_FIRST_WINDOW_BYTES;
    if (is_needed && !pace->has_thread && pace->api != NULL) {
        pace->has_thread = thread_start(&pace->thread, poll_gateways, pace, NULL) == ST_OK;
    }
}

/* ---- the interface ---- */

struct link_pace *link_pace_open(struct api *api, const char *region, const char *other_region)
{
    struct link_pace *pace =
        region != NULL && other_region != NULL ? calloc(1, sizeof(*pace)) : NULL;
    if (pace != NULL) {
        pace->api = api;
        pace->gauge.regions[0] = region;
        pace->gauge.regions[1] = other_region;
        pthread_mutex_init(&pace->mutex, NULL);
        (void)system_condition_init(&pace->changed);
    }
    return pace;
}

void link_pace_close(struct link_pace *pace)
{
    if (pace == NULL) {
        return;
    }
    pthread_mutex_lock(&pace->mutex);
    pace->is_closing = true;
    pthread_cond_broadcast(&pace->changed);
    pthread_mutex_unlock(&pace->mutex);
    if (pace->has_thread) {
        pthread_join(pace->thread, NULL);
    }
    pthread_cond_destroy(&pace->changed);
    pthread_mutex_destroy(&pace->mutex);
    free(pace);
}

bool link_pace_enter(struct link_pace *pace, struct link_ticket *ticket, int64_t wait_ns)
{
    if (pace == NULL || is_negligible(ticket)) {
        return true;
    }
    const struct timespec until = clock_after_ns(wait_ns);
    LOCK_SCOPE(&pace->mutex);
    if (ticket->state == TICKET_UNUSED) {
        enqueue(pace, ticket);
        admit_waiting(pace);
    }
    poll_if_needed(pace, ticket);
    while (ticket->state == TICKET_WAITING &&
           pthread_cond_timedwait(&pace->changed, &pace->mutex, &until) == 0) {
    }
    return ticket->state != TICKET_WAITING;
}

void link_pace_renew(struct link_pace *pace, struct link_ticket *ticket, struct link_ticket next)
{
    if (pace == NULL) {
        return;
    }
    LOCK_SCOPE(&pace->mutex);
    next.is_continued = ticket->state != TICKET_UNUSED;
    if (next.is_continued) {
        dequeue(pace, ticket);
    }
    *ticket = next;
    if (next.is_continued && !is_negligible(ticket)) {
        enqueue(pace, ticket);
    }
    admit_waiting(pace);
}

void link_pace_adopt(struct link_pace *pace, struct link_ticket *ticket)
{
    if (pace == NULL) {
        return;
    }
    LOCK_SCOPE(&pace->mutex);
    if (ticket->state == TICKET_UNUSED) {
        enqueue(pace, ticket);
    }
    admit(pace, ticket);
    poll_if_needed(pace, ticket);
}

void link_pace_note_progress(struct link_pace *pace)
{
    if (pace != NULL) {
        pthread_mutex_lock(&pace->mutex);
        pace->progress_ns = clock_mono_ns();
        pthread_mutex_unlock(&pace->mutex);
    }
}

void link_pace_note_copied(struct link_pace *pace, struct link_ticket *ticket)
{
    if (pace == NULL) {
        return;
    }
    LOCK_SCOPE(&pace->mutex);
    if (ticket->state == TICKET_SENDING) {
        ticket->state = TICKET_COPIED;
        admit_waiting(pace);
    }
}

void link_pace_leave(struct link_pace *pace, struct link_ticket *ticket)
{
    if (pace == NULL) {
        return;
    }
    LOCK_SCOPE(&pace->mutex);
    if (ticket->state != TICKET_UNUSED) {
        dequeue(pace, ticket);
        admit_waiting(pace);
    }
}

int64_t link_pace_bandwidth(struct link_pace *pace)
{
    if (pace == NULL) {
        return 0;
    }
    LOCK_SCOPE(&pace->mutex);
    return wide_scale(pace->full_bytes, NS_PER_S, pace->full_ns);
}

bool link_pace_is_slow(struct link_pace *pace)
{
    if (pace == NULL) {
        return false;
    }
    LOCK_SCOPE(&pace->mutex);
    int64_t now_ns = wide_later(clock_mono_ns(), pace->observed_ns);
    return now_ns - pace->delivered_ns < CUT_NS && pace->has_both && pace->slow_ns != 0 &&
           now_ns - pace->slow_ns < SETTLE_NS &&
           now_ns - pace->progress_ns < WAIT_SLOW_LINK.limit_ns;
}

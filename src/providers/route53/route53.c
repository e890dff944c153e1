/*
 * route53.c - Amazon Route 53: a batch deletes what was read, and creates what is wanted.
 *
 * Why:   a batch is atomic, and a DELETE must match exactly, so a concurrent change is never
 *        overwritten.
 * How:   a name is read by a paged list that starts at it. Names are read in the zone's order, so
 *        that neighbours share a page. A change's id becomes INSYNC when all of the zone's servers
 *        have it. A record with a switch stays, and the switch is inverted instead.
 * Rules: a stale batch and an invalid one get the same error code, so a read distinguishes them.
 * See:   route53_ask.c, route53_sets.c, route53_change.c, route53_switch.c, route53_health.c;
 *        docs/reference/dns-providers.md; tests/doubles/route53.py
 */
#include "route53.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"

/* An account's tools share a burst of 50 requests, and then 10 a second. Lists take half of that at most.
 * Source: Route 53 Developer Guide, "Throttling for Amazon Route 53 API requests" */
#define PAUSE_NS (500 * NS_PER_MS)
#define LIST_BURST 25
#define LIST_PAUSE_NS (200 * NS_PER_MS)
#define THROTTLED_NS NS_PER_MINUTE /* after being throttled, lists keep to PAUSE_NS for so long */
#define SPARSE_NAMES_MOST 16       /* that are worth a small page each */
#define PAGES_MOST 1000
#define PATH_BYTES 192
#define CHANGE "/change/"

/* Is this a valid id of a zone or a change? */
static bool is_id(const char *text)
{
    return text != NULL && text[0] != '\0' && strlen(text) < PATH_BYTES / 2 &&
           text[strspn(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789")] == '\0';
}

static enum fs_status check(const struct provider_options *options, struct err *err)
{
    if (!is_id(options->zone)) {
        return err_set(err, ST_INVALID,
                       "provider %s: route53 needs `zone`: the id of the hosted zone, Z…",
                       options->name);
    }
    if (!route53_is_url(options->url)) {
        return err_set(err, ST_INVALID, "provider %s: `url` is not of the form https://HOST",
                       options->name);
    }
    for (size_t i = 0; i < options->switch_count; i++) {
        if (!route53_is_check(options->switches[i])) {
            return err_set(err, ST_INVALID,
                           "provider %s: `switches` has \"%s\", which is not a health check id",
                           options->name, options->switches[i]);
        }
    }
    return aws_check_options(options, err);
}

/* ---- reading ---- */

/* Move the sets of an answer to out. False: one was of another name, so there are no more. */
static bool take_sets(const struct route53_answer *answer, const struct record_set *wanted,
                      struct strbuf *out)
{
    struct xml_part rest = route53_part_of(&answer->sets);
    for (;;) {
        const char *begin = rest.text;
        struct xml_part set;
        if (!route53_next_set(&rest, &set)) {
            return true;
        }
        if (wanted != NULL && !route53_is_named(&set, wanted->name, wanted->type)) {
            return false;
        }
        strbuf_put_bytes(out, begin, (size_t)(rest.text - begin));
        strbuf_put(out, wanted == NULL ? "\n" : "");
    }
}

/* Set when provider_pause() lets the next list request pass. */
static void pace_list(struct provider *provider)
{
    int64_t now_ns = clock_mono_ns();
    int64_t throttled_ns = provider_throttled_until(provider);
    if (throttled_ns == 0 || now_ns - throttled_ns > THROTTLED_NS) {
        int64_t from_ns = provider->mono_quota_ns > now_ns ? provider->mono_quota_ns : now_ns;
        provider->mono_quota_ns = from_ns + LIST_PAUSE_NS;
        provider->mono_next_ns = provider->mono_quota_ns - LIST_BURST * LIST_PAUSE_NS;
    }
}

/* Request the page after `page`; without a next name, the zone's first page. */
static enum fs_status request_page(struct provider *provider, const char *most,
                                   struct route53_answer *page, struct err *err)
{
    char path[PATH_BYTES];
    const struct route53_answer before = *page;
    struct provider_reply reply;
    const struct sigv4_pair query[4] = {{"maxitems", most},
                                        {"name", before.next_name},
                                        {"type", before.next_type},
                                        {"identifier", before.next_identifier}};
    size_t count = before.next_name[0] == '\0' ? 1 : before.next_identifier[0] == '\0' ? 3 : 4;
    (void)snprintf(path, sizeof(path), "hostedzone/%s/rrset", provider->options.zone);
    const struct route53_request question = {
        .method = "GET", .path = path, .query = query, .query_count = count};
    pace_list(provider);
    TRY(route53_send(provider, &question, page, &reply, err));
    provider_note_progress(provider);
    return ST_OK;
}

static bool is_truncated(const struct route53_answer *page)
{
    return strcmp(page->is_truncated, "true") == 0;
}

/* A cached page. One that was read for one name has the following names too. */
struct cached {
    struct strbuf sets;
    bool is_last; /* of the zone */
};

static void cache_page(struct cached *cached, const struct route53_answer *page)
{
    strbuf_reset(&cached->sets);
    strbuf_put_bytes(&cached->sets, page->sets.text, page->sets.length);
    cached->is_last = !is_truncated(page) && !cached->sets.has_failed;
}

/* Append a name's sets if the page is known to have all of them. */
static bool find_cached(const struct cached *cached, const struct record_set *wanted,
                        struct strbuf *out)
{
    struct xml_part rest = route53_part_of(&cached->sets);
    struct xml_part set;
    for (const char *begin = rest.text; route53_next_set(&rest, &set); begin = rest.text) {
        if (route53_is_named(&set, wanted->name, wanted->type)) {
            strbuf_put_bytes(out, begin, (size_t)(rest.text - begin));
        } else if (out->length > 0) {
            return true;
        }
    }
    bool is_whole = cached->is_last && out->length > 0;
    if (!is_whole) {
        strbuf_reset(out);
    }
    return is_whole;
}

/* List all sets of one name and type, or with wanted NULL the whole zone, one set on each line.
 * is_small: the first page need not reach other names. `cached`, unless NULL, receives it. */
static enum fs_status list_sets(struct provider *provider, const struct record_set *wanted,
                                bool is_small, struct cached *cached, struct strbuf *out,
                                struct err *err)
{
    struct route53_answer page = {.is_truncated = "true"};
    enum fs_status status = ST_OK;
    bool is_more = true;
    if (wanted != NULL) {
        text_copy(page.next_name, sizeof(page.next_name), wanted->name);
        text_copy(page.next_type, sizeof(page.next_type), wanted->type);
    }
    for (int pages = 0; status == ST_OK && is_more; pages++) {
        status = request_page(provider, is_small && pages == 0 ? "10" : "300", &page, err);
        if (status == ST_OK) {
            is_more = take_sets(&page, wanted, out) && is_truncated(&page);
        }
        if (status == ST_OK && cached != NULL && pages == 0) {
            cache_page(cached, &page);
        }
        route53_answer_end(&page);
        if (is_more && pages == PAGES_MOST) {
            status = err_set(err, ST_TIMEOUT, "provider %s: the list of records has too many pages",
                             provider->options.name);
        }
    }
    TRY(status);
    return strbuf_check(out, err);
}

/* The start of the label that ends, with its dot, at `end`. */
static const char *label_before(const char *name, const char *end)
{
    const char *dot = memrchr(name, '.', (size_t)(end - 1 - name));
    return dot != NULL ? dot + 1 : name;
}

/* Route 53's order: by labels from the right, each with its dot, then by type. A wrong order only costs requests. */
static int compare_wanted(const void *left, const void *right)
{
    const struct record_set *a = *(const struct record_set *const *)left;
    const struct record_set *b = *(const struct record_set *const *)right;
    const char *a_end = a->name + strlen(a->name);
    const char *b_end = b->name + strlen(b->name);
    while (a_end > a->name && b_end > b->name) {
        const char *a_label = label_before(a->name, a_end);
        const char *b_label = label_before(b->name, b_end);
        int order = strncmp(a_label, b_label, (size_t)(a_end - a_label));
        if (order != 0) {
            return order;
        }
        a_end = a_label;
        b_end = b_label;
    }
    return a_end > a->name ? 1 : b_end > b->name ? -1 : strcmp(a->type, b->type);
}

/* Pointers to the sets in the zone's order; free the array. NULL without memory. */
static const struct record_set **sort_wanted(const struct record_set *wanted, size_t count)
{
    const struct record_set **sorted = calloc(count + 1, sizeof(const struct record_set *));
    if (sorted != NULL) {
        for (size_t i = 0; i < count; i++) {
            sorted[i] = &wanted[i];
        }
        qsort((void *)sorted, count, sizeof(const struct record_set *), compare_wanted);
    }
    return sorted;
}

static enum fs_status read_sets(struct provider *provider, const struct record_set *wanted,
                                size_t count, struct provider_sets *out, struct err *err)
{
    struct set_draft draft;
    struct cached cached = {.is_last = false};
    struct route53_switch last = {.id = ""};
    struct route53_switch by;
    draft_begin(&draft, wanted, count);
    TEXT_BUF(sets);
    strbuf_init(&cached.sets, alloc_heap());
    AUTO_FREE const struct record_set **sorted = sort_wanted(wanted, count);
    enum fs_status status = sorted != NULL ? ST_OK : err_no_memory(err);
    bool is_sparse = false; /* the last page had no other wanted name */
    for (size_t at = 0; sorted != NULL && at < count && status == ST_OK; at++) {
        size_t i = (size_t)(sorted[at] - wanted);
        size_t left = count - at;
        bool is_small = left == 1 || (is_sparse && left <= SPARSE_NAMES_MOST);
        strbuf_reset(&sets);
        is_sparse = !find_cached(&cached, &wanted[i], &sets);
        if (is_sparse) {
            status = list_sets(provider, &wanted[i], is_small, &cached, &sets, err);
        }
        if (status == ST_OK) {
            status = route53_read_switch(provider, &wanted[i], &sets, &last, &by, err);
        }
        if (status == ST_OK) {
            status = route53_describe(&draft, i, &wanted[i], &sets, &by, err);
        }
    }
    strbuf_destroy(&cached.sets);
    if (status != ST_OK) {
        draft_drop(&draft);
        return status;
    }
    return draft_end(&draft, out, err);
}

static enum fs_status read_with_zone(struct provider *provider, const struct record_set *wanted,
                                     size_t count, struct provider_sets *out, struct err *err)
{
    TRY(read_sets(provider, wanted, count, out, err));
    bool is_private = route53_is_private(provider);
    for (size_t i = 0; is_private && i < out->count; i++) {
        out->sets[i].is_private = true;
    }
    enum fs_status status = route53_refuse_recovery(provider, out, err);
    if (status != ST_OK) {
        provider_sets_free(out);
    }
    return status;
}

static enum fs_status snapshot(struct provider *provider, struct strbuf *out, struct err *err)
{
    return list_sets(provider, NULL, false, NULL, out, err);
}

/* ---- changing ---- */

/* A request that changes records. */
struct request {
    char path[PATH_BYTES]; /* relative to ROUTE53_VERSION */
    struct strbuf body;
    bool is_turn; /* it inverts a switch */
};

/* Always strbuf_destroy() the body afterwards. */
static enum fs_status write_request(const struct provider *provider,
                                    const struct record_change *changes, size_t count,
                                    const char *note, struct request *out, struct err *err)
{
    struct route53_switch by;
    strbuf_init(&out->body, alloc_heap());
    out->is_turn = false;
    for (size_t i = 0; i < count; i++) {
        if (route53_check_alias(provider, &changes[i], err) != ST_OK) {
            return ST_INVALID;
        }
        out->is_turn = out->is_turn || route53_saved_switch(&changes[i].before, &by);
    }
    if (!out->is_turn) {
        (void)snprintf(out->path, sizeof(out->path), "hostedzone/%s/rrset/",
                       provider->options.zone);
        return route53_put_batch(&out->body, changes, count, note, err);
    }
    enum fs_status status = route53_put_turn(&out->body, changes, count, &by, err);
    (void)snprintf(out->path, sizeof(out->path), "healthcheck/%s", status == ST_OK ? by.id : "");
    return status;
}

static enum fs_status print(const struct provider *provider, const struct record_change *changes,
                            size_t count, const char *note, struct strbuf *out, struct err *err)
{
    struct request request;
    enum fs_status status = write_request(provider, changes, count, note, &request, err);
    strbuf_put(out, "POST ");
    route53_put_url(provider, request.path, out);
    strbuf_put_char(out, '\n');
    strbuf_put(out, request.body.text);
    strbuf_destroy(&request.body);
    return status;
}

/* Is the record still as it was read? */
static enum fs_status compare_again(struct provider *provider, const struct record_set *before,
                                    bool *is_same, struct err *err)
{
    struct provider_sets now;
    TRY(read_sets(provider, before, 1, &now, err));
    *is_same = text_equal(now.sets[0].detail, before->detail);
    provider_sets_free(&now);
    return ST_OK;
}

/* Has any record changed since it was read? A failed read counts as unchanged. */
static bool is_stale(struct provider *provider, const struct record_change *changes, size_t count)
{
    bool is_same = true;
    for (size_t i = 0; i < count && is_same; i++) {
        (void)compare_again(provider, &changes[i].before, &is_same, NULL);
    }
    return !is_same;
}

static enum fs_status post(struct provider *provider, const struct request *request,
                           const struct record_change *changes, size_t count,
                           struct provider_reply *reply, struct err *err)
{
    AUTO(route53_answer_end) struct route53_answer answer = {0};
    struct err cause = {0};
    const struct route53_request question = {
        .method = "POST", .path = request->path, .body = request->body.text};
    enum fs_status status = route53_send(provider, &question, &answer, reply, &cause);
    if (reply->outcome == PROVIDER_OK) {
        bool has_prefix = strncmp(answer.change, CHANGE, strlen(CHANGE)) == 0;
        text_copy(reply->change, sizeof(reply->change),
                  answer.change + (has_prefix ? strlen(CHANGE) : 0));
    }
    if (strcmp(answer.code, "HealthCheckVersionMismatch") == 0 ||
        (strcmp(answer.code, "InvalidChangeBatch") == 0 && is_stale(provider, changes, count))) {
        reply->outcome = PROVIDER_STALE;
    }
    bool is_asked = reply->outcome == PROVIDER_OK || reply->text[0] != '\0';
    return is_asked ? ST_OK : err_set(err, status, "%s", cause.text);
}

/*
 * Route 53 compares a batch with the records, but a switch update only with the switch's version.
 */
static enum fs_status write_sets(struct provider *provider, const struct record_change *changes,
                                 size_t count, const char *note, struct provider_reply *reply,
                                 struct err *err)
{
    struct request request;
    struct err cause = {0};
    bool is_same = true;
    enum fs_status status = write_request(provider, changes, count, note, &request, err);
    if (status != ST_OK) {
        strbuf_destroy(&request.body);
        return status;
    }
    if (request.is_turn && compare_again(provider, &changes[0].before, &is_same, &cause) != ST_OK) {
        reply->retry_ns = provider->retry_ns;
        text_copy(reply->text, sizeof(reply->text), cause.text);
    } else if (!is_same) {
        reply->outcome = PROVIDER_STALE;
        text_copy(reply->text, sizeof(reply->text), "its records or its switch have changed");
    } else {
        status = post(provider, &request, changes, count, reply, err);
    }
    strbuf_destroy(&request.body);
    return status;
}

static enum fs_status settle(struct provider *provider, const char *change, struct err *err)
{
    char path[PATH_BYTES];
    struct route53_answer answer;
    struct provider_reply reply;
    if (!is_id(change)) {
        return err_set(err, ST_INVALID, "not a Route 53 change id");
    }
    (void)snprintf(path, sizeof(path), "change/%s", change);
    const struct route53_request question = {.method = "GET", .path = path};
    enum fs_status status = route53_send(provider, &question, &answer, &reply, err);
    if (status == ST_OK && strcmp(answer.status, "INSYNC") != 0) {
        status = err_set(err, ST_AGAIN, "the change is %s", answer.status);
    }
    route53_answer_end(&answer);
    return status == ST_OK || status == ST_AGAIN ? status : ST_TIMEOUT;
}

/* Requests are signed for the region of the control plane. */
static const char *control_plane_region(const char *url, const char *aws_region)
{
    const struct provider_options options = {.url = url, .aws_region = aws_region};
    return aws_partition_of(&options)->route53_region;
}

const struct provider_driver provider_route53 = {
    .traits = {.type = "route53",
               .has_aliases = true,
               .has_switches = true,
               .may_be_weighted = true,
               .has_resolvers = true, /* only a VPC's resolver answers for a private zone */
               .has_own_failover = true,
               .cas = CAS_ATOMIC,
               .settling = SETTLE_CHANGE,
               .is_atomic = true,
               .pause_ns = PAUSE_NS,
               .control_plane_region = control_plane_region},
    .check_options = check,
    .set_defaults = route53_set_defaults,
    .read = read_with_zone,
    .snapshot = snapshot,
    .print = print,
    .write = write_sets,
    .settle = settle,
    .warning = route53_warn,
    .offline_warning = route53_warn_offline,
    .check_access = route53_check_access,
};

/*
 * readiness.c - would a failover work now? The table of checks, and what they share.
 *
 * Why:   what makes a failover fail at 3 a.m. is nearly always there weeks before.
 * How:   each row of the table judges one question and fills one check of the report.
 * Rules: pure. What could not be asked is UNKNOWN, never GO; a result only gets worse.
 * See:   docs/CHECK.md; tests/unit/core/readiness/test_readiness.c
 */
#include "farshore/core/readiness.h"

#include <string.h>

#include "core/model/model_impl.h"
#include "farshore/base/text.h"
#include "farshore/core/view_coverage.h"
#include "readiness_accounts.h"
#include "readiness_impl.h"

static const struct rule {
    const char *id, *title;
    void (*judge)(struct judge *judge);
} rules[] = {
    {"regions", "regions answer", ready_check_regions},
    {"quorum", "JetStream quorum, now and without each region", ready_check_quorum},
    {"coverage", "every stream of the primary has a mirror", ready_check_coverage},
    {"complete", "mirrors are complete", ready_check_complete},
    {"fresh", "mirrors hear their origins", ready_check_fresh},
    {"lag", "mirrors are within the lag objective", ready_check_lag},
    {"subjects", "subjects are free for the mirrors", ready_check_subjects},
    {"versions", "server versions", ready_check_versions},
    {"promotion", "how each mirror would be promoted", ready_check_promotion},
    {"retention", "retention survives a promotion", ready_check_retention},
    {"consumers", "consumers' definitions are known", ready_check_consumers},
    {"logins", "logins work, and look where the mirrors are", ready_check_logins},
    {"clock", "clocks agree", ready_check_clock},
    {"limits", "disk and limits of the standby", ready_check_limits},
    {"buckets", "lock, state and journal are there", ready_check_buckets},
    {"observer", "an observer keeps what dies with a region", ready_check_observer},
    {"places", "journal and recordings can be written here", ready_check_places},
    {"dns", "users would follow within a minute", ready_check_dns},
};
#define RULES (sizeof(rules) / sizeof(rules[0]))
_Static_assert(RULES <= READY_CHECKS_MOST, "a report has room for every rule");

static const char *const result_words[] = {"GO", "WARN", "UNKNOWN", "STOP"};
const struct name_table names_ready_result = {result_words, 4};

const char *ready_check_id(size_t n)
{
    return n < RULES ? rules[n].id : NULL;
}

int ready_exit_code(const struct ready_report *report)
{
    switch (report->has_failed ? READY_UNKNOWN : report->worst) {
    case READY_GO:
        return 0;
    case READY_WARN:
        return 1;
    case READY_STOP:
        return 2;
    case READY_UNKNOWN:
        break;
    }
    return 3;
}

/* ---- texts ---- */

const char *ready_print(struct ready_number *room, int64_t number)
{
    (void)number_print_grouped(room->text, number);
    return room->text;
}

const char *ready_print_bytes(struct ready_number *room, int64_t bytes)
{
    (void)number_print_bytes(room->text, bytes);
    return room->text;
}

const char *ready_print_time(struct ready_number *room, int64_t ns)
{
    if (ns < 100 * NS_PER_MS) {
        (void)duration_print_rtt(room->text, ns);
    } else {
        (void)duration_print_lag(room->text, ns);
    }
    return room->text;
}

const char *ready_stream_name(char room[READY_NAME_BYTES], const char *account, const char *stream)
{
    text_copy(room, READY_NAME_BYTES, account);
    size_t length = strlen(room);
    text_copy(room + length, READY_NAME_BYTES - length, "/");
    length = strlen(room);
    text_copy(room + length, READY_NAME_BYTES - length, stream);
    return room;
}

/* ---- results ---- */

void ready_raise(struct judge *judge, enum ready_result result)
{
    if (result > judge->check->result) {
        judge->check->result = result;
    }
}

void ready_rests_on(struct judge *judge, int64_t age_ns)
{
    if (age_ns > judge->check->age_ns) {
        judge->check->age_ns = age_ns;
    }
}

uint32_t ready_count(const struct judge *judge, enum ready_result result)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < judge->check->item_count; i++) {
        count += judge->check->items[i].result == result ? 1 : 0;
    }
    return count;
}

void ready_say_unknown(struct judge *judge, const char *before)
{
    struct ready_number unknown;
    struct ready_number all;
    uint32_t count = ready_count(judge, READY_UNKNOWN);
    if (count > 0) {
        EVIDENCE(judge, before, "unknown of ", ready_print(&unknown, count), " of ",
                 ready_print(&all, judge->check->item_count));
    }
}

void ready_say_counts(struct judge *judge, const char *what)
{
    struct ready_number good;
    struct ready_number all;
    struct ready_number unknown;
    uint32_t count = ready_count(judge, READY_UNKNOWN);
    ready_print(&all, judge->check->item_count);
    if (count > 0 && count == judge->check->item_count) {
        EVIDENCE(judge, "unknown whether ", all.text, " ", what);
        return;
    }
    EVIDENCE(judge, ready_print(&good, ready_count(judge, READY_GO)), " of ", all.text, " ", what,
             count > 0 ? ", unknown of " : "", count > 0 ? ready_print(&unknown, count) : "");
}

static bool make_room(struct judge *judge)
{
    struct ready_check *check = judge->check;
    const struct fs_alloc *alloc = judge->report->alloc;
    if (check->item_count < check->item_capacity) {
        return true;
    }
    uint32_t more = check->item_capacity == 0 ? 8 : check->item_capacity * 2;
    void *grown =
        alloc->resize(alloc->context, check->items, check->item_capacity * sizeof(*check->items),
                      (size_t)more * sizeof(*check->items));
    if (grown == NULL) {
        judge->report->has_failed = true;
        return false;
    }
    check->items = grown;
    check->item_capacity = more;
    return true;
}

static void release_item(const struct fs_alloc *alloc, const struct ready_item *item)
{
    char *const texts[] = {item->name, item->text, item->account, item->account_key};
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        alloc_release(alloc, texts[i], texts[i] != NULL ? strlen(texts[i]) + 1 : 0);
    }
}

void ready_put_item(struct judge *judge, enum ready_result result, const char *name,
                    const char *const *parts)
{
    const struct fs_alloc *alloc = judge->report->alloc;
    const char *key = judge->item_account;
    struct strbuf text;
    judge->item_account = NULL;
    ready_raise(judge, result);
    if (!make_room(judge)) {
        return;
    }
    strbuf_init(&text, alloc);
    strbuf_put_parts(&text, parts);
    struct ready_item item = {
        .result = result, .name = alloc_text(alloc, name), .text = alloc_text(alloc, text.text)};
    bool is_whole = !text.has_failed && item.name != NULL && item.text != NULL;
    strbuf_destroy(&text);
    if (key != NULL) {
        item.account = alloc_text(alloc, ready_account_name(judge, key));
        item.account_key = alloc_text(alloc, key);
        is_whole = is_whole && item.account != NULL && item.account_key != NULL;
    }
    if (!is_whole) {
        release_item(alloc, &item);
        judge->report->has_failed = true;
        return;
    }
    judge->check->items[judge->check->item_count++] = item;
}

/* ---- streams ---- */

/* Of that account and name: another account's stream of such a name is one like others. */
static bool is_own_stream(const struct judge *judge, const struct ready_stream *stream)
{
    if (!coverage_is_own(stream->name)) {
        return false;
    }
    const char *account = ready_own_account(judge);
    return account == NULL || strcmp(stream->account, account) == 0;
}

bool ready_is_origin(const struct judge *judge, const struct ready_stream *stream)
{
    return text_equal(stream->region, judge->primary) && stream->origin == NULL &&
           !is_own_stream(judge, stream);
}

bool ready_is_mirror(const struct judge *judge, const struct ready_stream *stream)
{
    return text_equal(stream->region, judge->standby) && stream->origin != NULL;
}

const struct ready_stream *ready_origin_of(const struct judge *judge,
                                           const struct ready_stream *mirror)
{
    return mirror->external != NULL
               ? NULL
               : ready_find_stream(judge->facts, mirror->account, mirror->origin);
}

/* The best of those that cannot be found by account and name alone. */
static const struct ready_stream *find_other_copy(const struct judge *judge,
                                                  const struct ready_stream *origin,
                                                  enum coverage_copy *how)
{
    const struct ready_stream *best = NULL;
    for (uint32_t i = 0; i < judge->facts->stream_count; i++) {
        const struct ready_stream *row = &judge->facts->streams[i];
        if ((row->external == NULL && row->sources == NULL) ||
            !text_equal(row->region, judge->standby)) {
            continue;
        }
        struct coverage_copying copy = {row->account, row->origin, row->external, row->sources};
        enum coverage_copy is = coverage_copies(&copy, origin->account, origin->name);
        if (is > *how) {
            *how = is;
            best = row;
        }
    }
    return best;
}

const struct ready_stream *ready_copy_of(const struct judge *judge,
                                         const struct ready_stream *origin, enum coverage_copy *how)
{
    for (uint32_t i = origin->first_copy; i != 0; i = judge->facts->streams[i - 1].next_copy) {
        if (text_equal(judge->facts->streams[i - 1].region, judge->standby)) {
            *how = COPY_MIRROR;
            return &judge->facts->streams[i - 1];
        }
    }
    *how = COPY_NONE;
    return find_other_copy(judge, origin, how);
}

/* ---- all of it ---- */

static const char *name_region(const struct model *model, uint32_t region)
{
    return region != ROW_NONE ? model->regions[region].name : NULL;
}

void ready_judge(const struct model *model, const struct ready_facts *facts,
                 const struct fs_alloc *alloc, struct ready_report *out)
{
    memset(out, 0, sizeof(*out));
    out->alloc = alloc;
    out->at_ns = model_at_ns(model);
    struct judge judge = {.model = model, .facts = facts, .report = out, .facts_age_ns = -1};
    if (facts->mono_ns > 0) {
        judge.facts_age_ns = model_age_of_clock(model, facts->mono_ns);
    }
    const struct role_pair roles = model_roles(model);
    judge.primary = name_region(model, roles.primary);
    judge.standby = name_region(model, roles.standby);
    ready_contact_begin(&judge);
    for (size_t i = 0; i < RULES; i++) {
        judge.check = &out->checks[i];
        judge.check->id = rules[i].id;
        judge.check->title = rules[i].title;
        judge.check->age_ns = -1;
        judge.item_account = NULL;
        strbuf_init(&judge.check->evidence, alloc);
        strbuf_init(&judge.check->remedy, alloc);
        out->count = i + 1;
        rules[i].judge(&judge);
        if (judge.check->result == READY_UNKNOWN && judge.check->remedy.length == 0) {
            REMEDY(&judge, "see `farshore status` for who does not answer, then check again, e.g. "
                           "with --for 15s");
        }
        out->worst = judge.check->result > out->worst ? judge.check->result : out->worst;
        out->has_failed =
            out->has_failed || judge.check->evidence.has_failed || judge.check->remedy.has_failed;
    }
    ready_contact_end(&judge);
    out->has_failed = out->has_failed || facts->has_failed;
}

void ready_report_end(struct ready_report *report)
{
    for (size_t i = 0; i < report->count; i++) {
        struct ready_check *check = &report->checks[i];
        for (uint32_t k = 0; k < check->item_count; k++) {
            release_item(report->alloc, &check->items[k]);
        }
        alloc_release(report->alloc, check->items, check->item_capacity * sizeof(*check->items));
        strbuf_destroy(&check->evidence);
        strbuf_destroy(&check->remedy);
    }
    memset(report, 0, sizeof(*report));
}

/*
 * leaf_link.c - which subscriptions test the link, and what their traces in LEAFZ mean.
 *
 * Facts: a literal subject's interest passes the same permissions as its messages. A wildcard's passes an
 *        allow list if any part of it is allowed, and reaches a leaf although its deny_exports stop every
 *        message (nats-server leafnode.go processLeafSub, client.go canSubscribeInternal). A hub sends the
 *        sources of its mappings whatever the permissions, and $JS.DOMAIN.API.$KV.> is one of them.
 * How:   so each pattern is tested with literals, and a wildcard counts unless it arrived at a leaf over
 *        a link that also passes an arbitrary subject. The last subscriptions are on subjects of
 *        replication: until one arrives, the absence of the others proves nothing.
 * Rules: never subscribe to $KV, $OBJ or the other domain's API. The hub denies these by itself, and closes
 *        the link of a leaf that asks for one.
 * See:   tests/unit/core/guards/domains/test_leaf_link.c; tests/integration/domains/readiness.py
 */
#include "farshore/core/guards/leaf_link.h"

#include <string.h>

#include "core/util/store.h"
#include "core/util/wildcard.h"
#include "farshore/base/hash.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/util/json_out.h"

#define DEEP_TOKENS ".1.1.1.1.1.1.1.1" /* more than a list of `*` patterns is likely to cover */
#define DIGEST_BYTES 12

/* Subjects that must not cross. */
struct leaf_pattern {
    const char *text;
    size_t prefix; /* bytes before its first wildcard */
    bool is_held;  /* the receiving region has its own subscription, and may get messages on it */
};

/* ---- the streams ---- */

bool leaf_is_paired(const struct ready_facts *facts, const struct ready_stream *stream)
{
    const struct ready_stream *origin = ready_find_origin(facts, stream);
    bool is_paired = origin != NULL && !text_equal(origin->region, stream->region);
    for (uint32_t i = stream->first_copy; i != 0; i = facts->streams[i - 1].next_copy) {
        is_paired = is_paired || !text_equal(facts->streams[i - 1].region, stream->region);
    }
    return is_paired;
}

const char *leaf_next_account(const struct ready_facts *facts, uint32_t *at)
{
    const char *account = NULL;
    for (; *at < facts->stream_count; (*at)++) {
        const struct ready_stream *stream = &facts->streams[*at];
        if (account != NULL && !text_equal(account, stream->account)) {
            break;
        }
        account = account != NULL || leaf_is_paired(facts, stream) ? stream->account : NULL;
    }
    return account;
}

/* A stream of the primary without a mirror may be created empty in the standby. */
static bool is_tested(const struct ready_facts *facts, const struct ready_stream *stream,
                      const char *account)
{
    if (!text_equal(stream->account, account) || stream->origin != NULL ||
        coverage_is_own(stream->name)) {
        return false;
    }
    for (uint32_t i = 0; i < facts->region_count; i++) {
        if (facts->regions[i].role == ROLE_PRIMARY &&
            text_equal(facts->regions[i].name, stream->region)) {
            return true;
        }
    }
    return leaf_is_paired(facts, stream);
}

static bool next_subject(const char **list, char out[PERMISSION_SUBJECT_BYTES])
{
    size_t length = *list != NULL ? strcspn(*list, " ") : 0;
    if (length == 0) {
        return false;
    }
    text_copy(out, length < PERMISSION_SUBJECT_BYTES ? length + 1 : PERMISSION_SUBJECT_BYTES,
              *list);
    *list += length + ((*list)[length] == ' ' ? 1 : 0);
    return true;
}

/* ---- patterns ---- */

static size_t count_literal_bytes(const char *subject)
{
    size_t at = 0;
    while (subject[at] != '\0') {
        size_t length = strcspn(subject + at, ".");
        if (subject_is_wildcard(subject + at, length)) {
            break;
        }
        at += length + (subject[at + length] == '.' ? 1 : 0);
    }
    return at;
}

static void add_pattern(struct leaf_test *test, bool is_held, const char *const *parts)
{
    struct ready_facts *facts = test->facts;
    TEXT_BUF_IN(joined, facts->alloc);
    strbuf_put_parts(&joined, parts);
    const char *text = joined.has_failed ? NULL : ready_text(facts, joined.text);
    struct leaf_pattern *row = text != NULL ? table_add(facts->alloc, (void **)&test->patterns,
                                                        &test->count, &test->capacity, sizeof(*row))
                                            : NULL;
    if (row != NULL) {
        *row = (struct leaf_pattern){text, count_literal_bytes(text), is_held};
    }
    facts->has_failed = facts->has_failed || row == NULL;
}

static int compare_prefix(const struct leaf_pattern *pattern, const char *text, size_t length)
{
    int order = memcmp(pattern->text, text, pattern->prefix < length ? pattern->prefix : length);
    return order != 0 ? order : (pattern->prefix > length) - (pattern->prefix < length);
}

static bool is_pattern_before(const void *rows, uint32_t a, uint32_t b)
{
    const struct leaf_pattern *patterns = rows;
    int order = compare_prefix(&patterns[a], patterns[b].text, patterns[b].prefix);
    order = order != 0 ? order : strcmp(patterns[a].text, patterns[b].text);
    return order != 0 ? order < 0 : patterns[a].is_held && !patterns[b].is_held;
}

void leaf_test_begin(struct leaf_test *test, struct ready_facts *facts, const char *account,
                     const struct ready_region *receiver, uint64_t nonce)
{
    char subject[PERMISSION_SUBJECT_BYTES];
    *test = (struct leaf_test){.facts = facts, .receiver = receiver};
    for (size_t i = 0; i < 16; i++) {
        test->nonce[i] = (char)('a' + (nonce >> (4 * i) & 15));
    }
    add_pattern(test, true, TEXT_PARTS(JS_PREFIX, receiver->domain, ".API.$KV.>"));
    for (uint32_t i = 0; i < facts->stream_count; i++) {
        const struct ready_stream *stream = &facts->streams[i];
        if (!is_tested(facts, stream, account)) {
            continue;
        }
        bool is_held = stream->leader != NULL && text_equal(stream->region, receiver->name);
        for (const char *list = stream->subjects; next_subject(&list, subject);) {
            add_pattern(test, is_held, TEXT_PARTS(subject));
            if (permission_covers("$KV.>", subject)) {
                add_pattern(test, true, TEXT_PARTS(JS_PREFIX, receiver->domain, ".API.", subject));
            }
        }
        add_pattern(test, is_held, TEXT_PARTS(JS_ACK, stream->name, ".>"));
    }
    table_sort(test->patterns, test->count, sizeof(*test->patterns), is_pattern_before);
}

void leaf_test_end(struct leaf_test *test)
{
    alloc_release(test->facts->alloc, test->patterns, test->capacity * sizeof(*test->patterns));
    *test = (struct leaf_test){0};
}

/* A literal subject that the pattern matches; `more` lengthens what a `>` stands for. */
static void put_literal(const char *pattern, const char *more, struct strbuf *out)
{
    for (const char *at = pattern;; at++) {
        size_t length = strcspn(at, ".");
        if (subject_is_wildcard(at, length)) {
            STRBUF_PUT(out, LEAF_PROBE, *at == '>' ? more : "");
        } else {
            strbuf_put_bytes(out, at, length);
        }
        at += length;
        strbuf_put_char(out, *at == '.' ? '.' : '\n');
        if (*at == '\0') {
            return;
        }
    }
}

void leaf_test_put_subjects(const struct leaf_test *test, struct strbuf *out)
{
    for (uint32_t i = 0; i < test->count; i++) {
        const struct leaf_pattern *pattern = &test->patterns[i];
        const char *text = pattern->text;
        if (permission_covers("$KV.>", text) || permission_covers("$OBJ.>", text)) {
            continue;
        }
        if (!pattern->is_held) {
            STRBUF_PUT(out, text, "\n");
        }
        if (text[pattern->prefix] != '\0') {
            put_literal(text, "", out);
        }
        if (text[pattern->prefix] != '\0' && text[strlen(text) - 1] == '>') {
            put_literal(text, DEEP_TOKENS, out);
        }
    }
    STRBUF_PUT(out, LEAF_PROBE "\n$JS.M." LEAF_PROBE ".", test->nonce, "\n$JS.FC." LEAF_PROBE ".",
               test->nonce, "\n");
}

/* ---- LEAFZ ---- */

static const char *find_with_prefix(const struct leaf_test *test, const char *subject,
                                    size_t length)
{
    uint32_t low = 0, high = test->count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        bool is_lower = compare_prefix(&test->patterns[middle], subject, length) < 0;
        low = is_lower ? middle + 1 : low;
        high = is_lower ? high : middle;
    }
    for (; low < test->count && compare_prefix(&test->patterns[low], subject, length) == 0; low++) {
        if (permission_covers(test->patterns[low].text, subject)) {
            return test->patterns[low].text;
        }
    }
    return NULL;
}

/* The pattern that covers the subject; NULL none. */
static const char *find_pattern(const struct leaf_test *test, const char *subject)
{
    const char *found = NULL;
    for (size_t at = 0; found == NULL; at++) {
        if (at == 0 || subject[at - 1] == '.' || subject[at] == '\0') {
            found = find_with_prefix(test, subject, at);
        }
        if (subject[at] == '\0') {
            break;
        }
    }
    return found;
}

static bool is_control(const struct leaf_test *test, const char *subject)
{
    const char *last = strrchr(subject, '.');
    return last != NULL && strcmp(last + 1, test->nonce) == 0;
}

/* What follows $JS.DOMAIN.API. of the receiving region; NULL for any other subject. */
static const char *find_api_call(const struct leaf_test *test, const char *subject)
{
    const char *domain = js_subject_after(subject, JS_PREFIX);
    return js_subject_after(js_subject_after(domain, test->receiver->domain), ".API.");
}

static void take_link(const struct leaf_test *test, struct json_span link,
                      struct leaf_sighting *out)
{
    char subject[PERMISSION_SUBJECT_BYTES];
    const char *literal = NULL, *wildcard = NULL;
    bool has_control = false, has_api = false, passes_anything = false;
    bool is_spoke = json_is_true(link, "is_spoke");
    for (struct json_list list = json_list(link, "subscriptions_list"); json_list_string(&list);) {
        (void)json_get_text(list.item, "", subject, sizeof(subject));
        has_control = has_control || is_control(test, subject);
        passes_anything = passes_anything || strcmp(subject, LEAF_PROBE) == 0;
        const char *call = find_api_call(test, subject);
        has_api = has_api || call != NULL;
        if (is_spoke && text_equal(call, "$KV.>")) {
            continue;
        }
        const char **found = subject[count_literal_bytes(subject)] == '\0' ? &literal : &wildcard;
        *found = *found != NULL ? *found : find_pattern(test, subject);
    }
    if (!has_control && !has_api) {
        return; /* another leaf node, such as one at the edge */
    }
    out->has_link = true;
    out->has_control = out->has_control || has_control;
    /* A hub sends a subscription to all of its leaves, but a leaf only sends those of its own clients. */
    out->is_awaited = out->is_awaited || (is_spoke && !has_control);
    bool counts_wildcards = !is_spoke || (has_control && !passes_anything);
    const char *crossing = literal != NULL ? literal : counts_wildcards ? wildcard : NULL;
    if (crossing != NULL && out->crossing[0] == '\0') {
        text_copy(out->crossing, sizeof(out->crossing), crossing);
    }
}

void leaf_test_take(const struct leaf_test *test, struct json_span reply, struct leaf_sighting *out)
{
    for (struct json_list links = json_list(reply, "data.leafs"); json_list_object(&links);) {
        take_link(test, links.item, out);
    }
}

/* ---- the stored result ---- */

static const struct ready_crossing *find_crossing(const struct ready_facts *facts,
                                                  enum leaf_state state)
{
    for (uint32_t i = 0; i < facts->leaf.crossing_count; i++) {
        if (facts->leaf.crossings[i].state == state) {
            return &facts->leaf.crossings[i];
        }
    }
    return NULL;
}

enum leaf_state leaf_state_of(const struct ready_facts *facts)
{
    if (find_crossing(facts, LEAF_OPEN) != NULL) {
        return LEAF_OPEN;
    }
    return facts->leaf.crossing_count > 0 && find_crossing(facts, LEAF_UNKNOWN) == NULL
               ? LEAF_CLOSED
               : LEAF_UNKNOWN;
}

static void print_digest(const char *account, const char *subject, char out[DIGEST_BYTES])
{
    uint64_t hash = hash_finish(hash_text(hash_text(HASH_SEED, account), subject));
    for (size_t i = 0; i < DIGEST_BYTES; i++) {
        out[i] = "0123456789abcdef"[hash >> (4 * i) & 15];
    }
}

static bool is_digest_before(const void *rows, uint32_t a, uint32_t b)
{
    const char *digests = rows;
    return memcmp(digests + (size_t)a * DIGEST_BYTES, digests + (size_t)b * DIGEST_BYTES,
                  DIGEST_BYTES) < 0;
}

static void put_digests(const struct ready_facts *facts, struct strbuf *out)
{
    char subject[PERMISSION_SUBJECT_BYTES], digest[DIGEST_BYTES];
    const char *account = NULL;
    for (uint32_t at = 0; (account = leaf_next_account(facts, &at)) != NULL;) {
        for (uint32_t i = 0; i < at; i++) {
            const struct ready_stream *stream = &facts->streams[i];
            const char *list = is_tested(facts, stream, account) ? stream->subjects : NULL;
            while (next_subject(&list, subject)) {
                print_digest(account, subject, digest);
                strbuf_put_bytes(out, digest, sizeof(digest));
            }
        }
    }
    table_sort(out->text, (uint32_t)(out->length / DIGEST_BYTES), DIGEST_BYTES, is_digest_before);
}

void leaf_result_print(const struct ready_facts *facts, int64_t at_ns, struct strbuf *out)
{
    const struct ready_crossing *open = find_crossing(facts, LEAF_OPEN);
    TEXT_BUF_IN(digests, facts->alloc);
    struct json_out json = json_out_object(out);
    json_time(&json, "checked_at", at_ns);
    json_bool(&json, "closed", open == NULL);
    if (open != NULL) {
        json_text(&json, "crossing", open->text);
    } else {
        put_digests(facts, &digests);
        json_text(&json, "verified", digests.text);
    }
    json_close(&json, '}');
    out->has_failed = out->has_failed || digests.has_failed;
}

bool leaf_result_read(struct json_span value, struct leaf_result *out)
{
    *out = (struct leaf_result){.is_closed = json_is_true(value, "closed")};
    (void)json_get_text(value, "crossing", out->crossing, sizeof(out->crossing));
    if (json_type(value, "verified") == JSON_STRING) {
        struct json_span quoted = json_get(value, "verified");
        out->verified = json_span(quoted.text + 1, quoted.length >= 2 ? quoted.length - 2 : 0);
    }
    return json_is_valid(value) && json_has(value, "closed") &&
           json_get_time(value, "checked_at", &out->at_ns) && out->at_ns > 0;
}

bool leaf_result_covers(const struct leaf_result *result, const char *account, const char *subject)
{
    char digest[DIGEST_BYTES];
    size_t low = 0, high = result->verified.length / DIGEST_BYTES;
    print_digest(account, subject, digest);
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        int order = memcmp(result->verified.text + middle * DIGEST_BYTES, digest, DIGEST_BYTES);
        if (order == 0) {
            return true;
        }
        low = order < 0 ? middle + 1 : low;
        high = order < 0 ? high : middle;
    }
    return false;
}

/*
 * readiness_facts.c - the tables that a survey fills, and lookups in them.
 *
 * Why:   with 10,000 streams on three servers each, the overlap test must stay far below a second.
 * How:   rows are appended as replies arrive, then sorted and deduplicated once. Subjects are
 *        sorted by a hash of account and first token, so that few are compared.
 * See:   readiness.c; tests/unit/core/readiness/test_readiness_facts.c
 */
#include "farshore/core/guards/readiness_facts.h"

#include <string.h>

#include "core/util/store.h"
#include "core/util/wildcard.h"
#include "farshore/base/array.h"
#include "farshore/base/hash.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/pair_notes.h"
#include "farshore/core/guards/readiness_settings.h"

void ready_facts_begin(struct ready_facts *facts, const struct fs_alloc *alloc)
{
    memset(facts, 0, sizeof(*facts));
    facts->alloc = alloc;
}

static size_t row_bytes(size_t table)
{
    static const size_t bytes[] = {sizeof(struct ready_region),   sizeof(struct ready_stream),
                                   sizeof(struct ready_server),   sizeof(struct ready_login),
                                   sizeof(struct ready_account),  sizeof(struct ready_place),
                                   sizeof(struct ready_subject),  sizeof(struct ready_account_name),
                                   sizeof(struct ready_consumer), sizeof(struct ready_record)};
    return bytes[table];
}

void ready_facts_end(struct ready_facts *facts)
{
    if (facts->expiries != NULL) {
        alloc_release(facts->alloc, facts->expiries,
                      facts->expiry_capacity * sizeof(*facts->expiries));
    }
    void *tables[] = {facts->regions,   facts->streams, facts->servers,  facts->logins,
                      facts->accounts,  facts->places,  facts->subjects, facts->names,
                      facts->consumers, facts->records};
    for (size_t i = 0; facts->alloc != NULL && i < ARRAY_COUNT(tables); i++) {
        alloc_release(facts->alloc, tables[i], facts->capacities[i] * row_bytes(i));
    }
    if (facts->alloc != NULL) {
        alloc_release(facts->alloc, facts->plan.findings,
                      facts->plan.capacity * sizeof(*facts->plan.findings));
        alloc_release(facts->alloc, facts->reverse.findings,
                      facts->reverse.capacity * sizeof(*facts->reverse.findings));
        alloc_release(facts->alloc, facts->replicas.rows,
                      facts->replicas.capacity * sizeof(*facts->replicas.rows));
        alloc_release(facts->alloc, facts->leaf.crossings,
                      facts->leaf.crossing_capacity * sizeof(*facts->leaf.crossings));
        alloc_release(facts->alloc, facts->leaf.users,
                      facts->leaf.user_capacity * sizeof(*facts->leaf.users));
        alloc_release(facts->alloc, facts->leaf.mappings,
                      facts->leaf.mapping_capacity * sizeof(*facts->leaf.mappings));
        alloc_release(facts->alloc, facts->settings.values,
                      facts->settings.value_capacity * sizeof(*facts->settings.values));
        alloc_release(facts->alloc, facts->settings.responders,
                      facts->settings.responder_capacity * sizeof(*facts->settings.responders));
    }
    texts_drop(facts->alloc, &facts->chunks);
    memset(facts, 0, sizeof(*facts));
}

const char *ready_text(struct ready_facts *facts, const char *text)
{
    if (text == NULL) {
        return NULL;
    }
    const char *copy = texts_keep(facts->alloc, &facts->chunks, text, strlen(text));
    facts->has_failed = facts->has_failed || copy == NULL;
    return copy;
}

/* The next row of a table, zeroed. */
static void *add_row(struct ready_facts *facts, void **rows, uint32_t *count, size_t table)
{
    void *row = table_add(facts->alloc, rows, count, &facts->capacities[table], row_bytes(table));
    facts->has_failed = facts->has_failed || row == NULL;
    return row;
}

struct ready_region *ready_add_region(struct ready_facts *facts)
{
    return add_row(facts, (void **)&facts->regions, &facts->region_count, 0);
}

struct ready_stream *ready_add_stream(struct ready_facts *facts)
{
    struct ready_stream *row = add_row(facts, (void **)&facts->streams, &facts->stream_count, 1);
    if (row != NULL) {
        row->max_consumers = -1;
        row->lag_critical = -1;
        row->seen_critical_ns = -1;
        row->peer_expect = -1;
    }
    return row;
}

struct ready_consumer *ready_add_consumer(struct ready_facts *facts)
{
    return add_row(facts, (void **)&facts->consumers, &facts->consumer_count, 8);
}

struct ready_server *ready_add_server(struct ready_facts *facts)
{
    return add_row(facts, (void **)&facts->servers, &facts->server_count, 2);
}

struct ready_login *ready_add_login(struct ready_facts *facts)
{
    return add_row(facts, (void **)&facts->logins, &facts->login_count, 3);
}

struct ready_account *ready_add_account(struct ready_facts *facts)
{
    return add_row(facts, (void **)&facts->accounts, &facts->account_count, 4);
}

struct ready_place *ready_add_place(struct ready_facts *facts)
{
    return add_row(facts, (void **)&facts->places, &facts->place_count, 5);
}

struct ready_record *ready_add_record(struct ready_facts *facts)
{
    return add_row(facts, (void **)&facts->records, &facts->record_count, 9);
}

const char *ready_find_account_name(const struct ready_facts *facts, const char *key)
{
    for (uint32_t i = 0; i < facts->name_count; i++) {
        if (strcmp(facts->names[i].key, key) == 0) {
            return facts->names[i].name;
        }
    }
    return NULL;
}

void ready_add_expiry(struct ready_facts *facts, const char *name, const char *what,
                      struct validity validity)
{
    bool is_new = validity.until_s > 0;
    for (uint32_t i = 0; is_new && i < facts->expiry_count; i++) {
        const struct ready_expiry *row = &facts->expiries[i];
        is_new = row->validity.until_s != validity.until_s || !text_equal(row->name, name) ||
                 !text_equal(row->what, what);
    }
    const char *copy = is_new ? ready_text(facts, name) : NULL;
    if (copy == NULL) {
        return;
    }
    struct ready_expiry *row =
        table_add(facts->alloc, (void **)&facts->expiries, &facts->expiry_count,
                  &facts->expiry_capacity, sizeof(*row));
    facts->has_failed = facts->has_failed || row == NULL;
    if (row != NULL) {
        *row = (struct ready_expiry){copy, what, validity};
    }
}

bool ready_has_untested_login(const struct ready_facts *facts)
{
    for (uint32_t i = 0; i < facts->login_count; i++) {
        const struct ready_login *login = &facts->logins[i];
        if (login->state == READY_LOGIN_UNTESTED && login->kind != READY_LOGIN_OBSERVE) {
            return true;
        }
    }
    return false;
}

void ready_name_account(struct ready_facts *facts, const char *key, const char *name)
{
    if (name[0] == '\0' || strcmp(key, name) == 0 || ready_find_account_name(facts, key) != NULL) {
        return;
    }
    const struct ready_account_name copy = {ready_text(facts, key), ready_text(facts, name)};
    struct ready_account_name *row =
        facts->has_failed ? NULL : add_row(facts, (void **)&facts->names, &facts->name_count, 7);
    if (row != NULL) {
        *row = copy;
    }
}

/* ---- domains ---- */

struct ready_crossing *ready_add_crossing(struct ready_facts *facts)
{
    struct ready_leaf *leaf = &facts->leaf;
    struct ready_crossing *row =
        table_add(facts->alloc, (void **)&leaf->crossings, &leaf->crossing_count,
                  &leaf->crossing_capacity, sizeof(*row));
    facts->has_failed = facts->has_failed || row == NULL;
    return row;
}

struct ready_user *ready_add_user(struct ready_facts *facts)
{
    struct ready_leaf *leaf = &facts->leaf;
    struct ready_user *row = table_add(facts->alloc, (void **)&leaf->users, &leaf->user_count,
                                       &leaf->user_capacity, sizeof(*row));
    facts->has_failed = facts->has_failed || row == NULL;
    return row;
}

struct ready_mappings *ready_add_mappings(struct ready_facts *facts)
{
    struct ready_leaf *leaf = &facts->leaf;
    struct ready_mappings *row =
        table_add(facts->alloc, (void **)&leaf->mappings, &leaf->mapping_count,
                  &leaf->mapping_capacity, sizeof(*row));
    facts->has_failed = facts->has_failed || row == NULL;
    return row;
}

const struct strategy *ready_strategy(const struct ready_facts *facts)
{
    uint32_t at = 0;
    while (at < facts->region_count && facts->regions[at].domain == NULL) {
        at++;
    }
    return strategy_choose(at < facts->region_count, facts->keeps_names);
}

const char *ready_scope(const struct ready_facts *facts, const char *region)
{
    return ready_strategy(facts)->scope(region);
}

/* A single server has no cluster, or one of its own name. A region without a domain is the hub. */
const char *ready_region_of_server(const struct ready_facts *facts, const char *cluster,
                                   const char *domain)
{
    const char *hub = NULL;
    for (uint32_t i = 0; i < facts->region_count; i++) {
        const struct ready_region *region = &facts->regions[i];
        if (text_equal(region->domain, domain)) {
            return region->name;
        }
        if (region->domain == NULL && (hub == NULL || text_equal(region->name, cluster))) {
            hub = region->name;
        }
    }
    if (!strategy_is_across_domains(ready_strategy(facts))) {
        return cluster;
    }
    return hub != NULL ? hub : "";
}

const char *ready_region_of_api(const struct ready_facts *facts, const char *prefix)
{
    const char *rest = js_subject_after(prefix, JS_PREFIX);
    for (uint32_t i = 0; rest != NULL && i < facts->region_count; i++) {
        const char *domain = facts->regions[i].domain;
        if (domain != NULL && text_equal(js_subject_after(rest, domain), ".API")) {
            return facts->regions[i].name;
        }
    }
    return NULL;
}

/* ---- order ---- */

struct stream_key {
    const char *account, *name, *scope;
};

static int compare_keys(struct stream_key a, struct stream_key b)
{
    int order = strcmp(a.account, b.account);
    order = order != 0 ? order : strcmp(a.name, b.name);
    return order != 0 ? order
                      : strcmp(a.scope != NULL ? a.scope : "", b.scope != NULL ? b.scope : "");
}

static struct stream_key key_of(const struct ready_stream *row)
{
    return (struct stream_key){row->account, row->name, row->scope};
}

/* By key; of the same stream the better report first. */
static bool is_before(const struct ready_stream *a, const struct ready_stream *b)
{
    int order = compare_keys(key_of(a), key_of(b));
    if (order != 0) {
        return order < 0;
    }
    if (a->is_leader != b->is_leader) {
        return a->is_leader;
    }
    return a->last_seq > b->last_seq;
}

static bool is_stream_before(const void *rows, uint32_t a, uint32_t b)
{
    const struct ready_stream *streams = rows;
    return is_before(&streams[a], &streams[b]);
}

static bool is_subject_before(const void *rows, uint32_t a, uint32_t b)
{
    const struct ready_subject *subjects = rows;
    if (subjects[a].token != subjects[b].token) {
        return subjects[a].token < subjects[b].token;
    }
    return subjects[a].stream < subjects[b].stream;
}

/* ---- consumers ---- */

static struct stream_key owner_of(const struct ready_consumer *row)
{
    return (struct stream_key){row->account, row->stream, row->scope};
}

static int compare_consumers(const struct ready_consumer *a, const struct ready_consumer *b)
{
    int order = compare_keys(owner_of(a), owner_of(b));
    return order != 0 ? order : strcmp(a->name, b->name);
}

static bool is_consumer_before(const void *rows, uint32_t a, uint32_t b)
{
    const struct ready_consumer *consumers = rows;
    int order = compare_consumers(&consumers[a], &consumers[b]);
    return order != 0 ? order < 0 : consumers[a].ack_seq > consumers[b].ack_seq;
}

/* Of a consumer's replicas, keep the one with the highest ack floor. */
static void settle_consumers(struct ready_facts *facts)
{
    struct ready_consumer *rows = facts->consumers;
    uint32_t count = 0;
    table_sort(rows, facts->consumer_count, sizeof(*rows), is_consumer_before);
    for (uint32_t i = 0; i < facts->consumer_count; i++) {
        if (count == 0 || compare_consumers(&rows[count - 1], &rows[i]) != 0) {
            rows[count++] = rows[i];
        }
    }
    facts->consumer_count = count;
}

bool ready_all_have_gates(const struct ready_facts *facts, const char *region)
{
    bool has_any = false;
    for (uint32_t i = 0; region != NULL && i < facts->server_count; i++) {
        const struct ready_server *server = &facts->servers[i];
        if (server->has_jetstream && text_equal(server->region, region)) {
            if (!server->has_gate) {
                return false;
            }
            has_any = true;
        }
    }
    return has_any;
}

const struct ready_consumer *ready_find_consumers(const struct ready_facts *facts,
                                                  const struct ready_stream *stream,
                                                  uint32_t *count)
{
    uint32_t low = 0;
    uint32_t high = facts->consumer_count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (compare_keys(owner_of(&facts->consumers[middle]), key_of(stream)) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    while (high < facts->consumer_count &&
           compare_keys(owner_of(&facts->consumers[high]), key_of(stream)) == 0) {
        high++;
    }
    *count = high - low;
    return *count > 0 ? &facts->consumers[low] : NULL;
}

/* ---- replicas ---- */

struct ready_replica *ready_add_replica(struct ready_facts *facts)
{
    struct ready_replicas *table = &facts->replicas;
    struct ready_replica *row = table_add(facts->alloc, (void **)&table->rows, &table->count,
                                          &table->capacity, sizeof(*row));
    facts->has_failed = facts->has_failed || row == NULL;
    return row;
}

static struct stream_key stream_of(const struct ready_replica *row)
{
    return (struct stream_key){row->account, row->stream, row->scope};
}

static bool is_replica_before(const void *rows, uint32_t a, uint32_t b)
{
    const struct ready_replica *replicas = rows;
    int order = compare_keys(stream_of(&replicas[a]), stream_of(&replicas[b]));
    order = order != 0 ? order : strcmp(replicas[a].server, replicas[b].server);
    return order != 0 ? order < 0 : !replicas[a].is_second && replicas[b].is_second;
}

const struct ready_replica *ready_find_replicas(const struct ready_facts *facts,
                                                const struct ready_stream *stream, uint32_t *count)
{
    const struct ready_replicas *table = &facts->replicas;
    uint32_t low = 0, high = table->count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        bool is_lower = compare_keys(stream_of(&table->rows[middle]), key_of(stream)) < 0;
        low = is_lower ? middle + 1 : low;
        high = is_lower ? high : middle;
    }
    while (high < table->count &&
           compare_keys(stream_of(&table->rows[high]), key_of(stream)) == 0) {
        high++;
    }
    *count = high - low;
    return *count > 0 ? &table->rows[low] : NULL;
}

/* ---- subjects ---- */

static uint64_t hash_token(const char *account, const char *token, size_t length)
{
    uint64_t hash = hash_text(HASH_SEED, account);
    return hash_finish(subject_is_wildcard(token, length) ? hash : hash_bytes(hash, token, length));
}

/* The next subject of a list joined by blanks; false at its end. */
static bool next_subject(const char **list, const char **subject, size_t *length)
{
    while (**list == ' ') {
        (*list)++;
    }
    *subject = *list;
    while (**list != '\0' && **list != ' ') {
        (*list)++;
    }
    *length = (size_t)(*list - *subject);
    return *length > 0;
}

static void index_subjects(struct ready_facts *facts, uint32_t stream)
{
    const struct ready_stream *row = &facts->streams[stream];
    /* A promotion releases its stream's reservation. */
    const char *list =
        row->subjects != NULL && strcmp(row->name, PAIR_NOTES) != 0 ? row->subjects : "";
    const char *subject;
    size_t length;
    while (next_subject(&list, &subject, &length)) {
        struct ready_subject *entry =
            add_row(facts, (void **)&facts->subjects, &facts->subject_count, 6);
        if (entry != NULL) {
            entry->token = hash_token(row->account, subject, subject_token_length(subject, length));
            entry->text = subject;
            entry->stream = stream;
        }
    }
}

/* Which streams mirror which. */
static void link_copies(struct ready_facts *facts)
{
    for (uint32_t i = 0; i < facts->stream_count; i++) {
        facts->streams[i].first_copy = 0;
        facts->streams[i].next_copy = 0;
    }
    for (uint32_t i = facts->stream_count; i > 0; i--) {
        struct ready_stream *copy = &facts->streams[i - 1];
        const struct ready_stream *origin = ready_find_origin(facts, copy);
        if (origin != NULL && origin != copy) {
            struct ready_stream *row = &facts->streams[origin - facts->streams];
            copy->next_copy = row->first_copy;
            row->first_copy = i;
        }
    }
}

void ready_facts_settle(struct ready_facts *facts)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < facts->stream_count; i++) {
        facts->streams[i].scope = ready_scope(facts, facts->streams[i].region);
    }
    table_sort(facts->streams, facts->stream_count, sizeof(*facts->streams), is_stream_before);
    for (uint32_t i = 0; i < facts->stream_count; i++) {
        struct ready_stream *row = &facts->streams[i];
        struct ready_stream *last = kept > 0 ? &facts->streams[kept - 1] : NULL;
        if (last == NULL || compare_keys(key_of(last), key_of(row)) != 0) {
            facts->streams[kept++] = *row;
            continue;
        }
        last->has_ephemerals = last->has_ephemerals || row->has_ephemerals;
        if (row->consumers_known > last->consumers_known) {
            last->consumers_known = row->consumers_known; /* a replica may list more of them */
            last->consumers_durable = row->consumers_durable;
        }
    }
    facts->stream_count = kept;
    facts->subject_count = 0;
    link_copies(facts);
    settle_consumers(facts);
    table_sort(facts->replicas.rows, facts->replicas.count, sizeof(*facts->replicas.rows),
               is_replica_before);
    for (uint32_t i = 0; i < kept; i++) {
        index_subjects(facts, i);
    }
    table_sort(facts->subjects, facts->subject_count, sizeof(*facts->subjects), is_subject_before);
}

const struct ready_stream *ready_find_stream_in(const struct ready_facts *facts, const char *region,
                                                const char *account, const char *name)
{
    const struct stream_key key = {account, name, ready_scope(facts, region)};
    uint32_t low = 0;
    uint32_t high = facts->stream_count;
    if (account == NULL || name == NULL) {
        return NULL;
    }
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        int order = compare_keys(key_of(&facts->streams[middle]), key);
        if (order == 0) {
            return &facts->streams[middle];
        }
        low = order < 0 ? middle + 1 : low;
        high = order < 0 ? high : middle;
    }
    return NULL;
}

const struct ready_stream *ready_find_stream(const struct ready_facts *facts, const char *account,
                                             const char *name)
{
    return ready_find_stream_in(facts, NULL, account, name);
}

/* An origin in another account, or in a domain that is not configured, is none of ours. */
const struct ready_stream *ready_find_origin(const struct ready_facts *facts,
                                             const struct ready_stream *mirror)
{
    const char *region =
        mirror->external != NULL ? ready_region_of_api(facts, mirror->external) : mirror->region;
    return mirror->external == NULL || region != NULL
               ? ready_find_stream_in(facts, region, mirror->account, mirror->origin)
               : NULL;
}

static uint32_t first_of_token(const struct ready_facts *facts, uint64_t token)
{
    uint32_t low = 0;
    uint32_t high = facts->subject_count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (facts->subjects[middle].token < token) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

struct overlap_question {
    const struct ready_facts *facts;
    const char *account, *subject;
    size_t length;
    const struct ready_stream *const *skip;
};

/* Search the entries with this token, or all entries if is_all. */
static const struct ready_stream *find_among(const struct overlap_question *question,
                                             uint64_t token, bool is_all)
{
    const struct ready_facts *facts = question->facts;
    for (uint32_t i = is_all ? 0 : first_of_token(facts, token); i < facts->subject_count; i++) {
        const struct ready_subject *entry = &facts->subjects[i];
        if (!is_all && entry->token != token) {
            return NULL;
        }
        const struct ready_stream *stream = &facts->streams[entry->stream];
        const char *end = entry->text;
        while (*end != '\0' && *end != ' ') {
            end++;
        }
        if (stream != question->skip[0] && stream != question->skip[1] &&
            strcmp(stream->account, question->account) == 0 &&
            subjects_overlap(question->subject, question->length, entry->text,
                             (size_t)(end - entry->text))) {
            return stream;
        }
    }
    return NULL;
}

const struct ready_stream *ready_find_overlap(const struct ready_facts *facts, const char *account,
                                              const char *subjects,
                                              const struct ready_stream *const skip[2])
{
    struct overlap_question question = {.facts = facts, .account = account, .skip = skip};
    const char *list = subjects != NULL ? subjects : "";
    while (next_subject(&list, &question.subject, &question.length)) {
        size_t first = subject_token_length(question.subject, question.length);
        bool is_all = subject_is_wildcard(question.subject, first);
        const struct ready_stream *found =
            find_among(&question, hash_token(account, question.subject, first), is_all);
        if (found == NULL && !is_all) {
            found = find_among(&question, hash_token(account, "*", 1), false);
        }
        if (found != NULL) {
            return found;
        }
    }
    return NULL;
}

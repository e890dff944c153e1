/*
 * conditions.c - find the conditional messages that a later write has overtaken, and their successors.
 *
 * How:   subjects and filters are rows of one hash table. A stream may have a filter for each of
 *        thousands of entities, but these have few shapes, such as "LITERAL.LITERAL.*". So the filters
 *        that cover a subject are found with one lookup for each shape.
 * See:   conditions.h; tests/unit/actions/reconcile/test_conditions.c
 */
#include "conditions.h"

#include <stdlib.h>
#include <string.h>

#include "copy_message.h"
#include "farshore/base/hash.h"
#include "farshore/base/number.h"

#define SHAPES_MOST 16 /* a filter of a further shape counts as the whole stream */
#define TOKENS_MOST 64

struct scope {
    uint64_t hash;
    uint64_t last_seq; /* in the new stream */
    bool has_last_seq; /* the new stream has shown it */
    bool is_guessed;   /* until then, last_seq is what the first condition expected */
    bool is_written;   /* by a client, since the failover */
    bool was_rejected; /* a copy, and no message has come since */
    bool has_conflict; /* of one evaluation: it covers a conflicting message */
    bool is_blocked;   /* of one evaluation: it is such a message's subject or scope */
    char text[];
};

/* Where a filter has its wildcards. */
struct shape {
    uint64_t stars; /* a bit for each token */
    size_t tokens;  /* without a final ">" */
    bool has_rest;  /* it ends with ">" */
};

struct row {
    struct scope *subject, *scope; /* scope is NULL without a condition */
    bool continues_batch;
    bool is_marked; /* an earlier run has found that it conflicts */
    bool is_kept;
    bool conflicts;
};

struct kept {
    uint64_t seq, size;
    struct scope *subject, *scope;
};

struct conditions {
    struct scope **slots;
    size_t slot_count, scope_count; /* slot_count is a power of two */
    struct shape shapes[SHAPES_MOST];
    size_t shape_count;
    struct row *rows; /* from the first message that has a condition, a batch or a mark */
    size_t row_count, row_capacity, skipped;
    struct kept *kept;
    size_t kept_count, kept_capacity, kept_at;
    bool holds_rest, has_conditions;
};

struct conditions *conditions_new(bool holds_rest)
{
    struct conditions *conditions = calloc(1, sizeof(*conditions));
    if (conditions != NULL) {
        conditions->holds_rest = holds_rest;
        conditions->shapes[conditions->shape_count++] = (struct shape){.has_rest = true};
    }
    return conditions;
}

void conditions_free(struct conditions *conditions)
{
    if (conditions == NULL) {
        return;
    }
    for (size_t i = 0; i < conditions->slot_count; i++) {
        free(conditions->slots[i]);
    }
    free((void *)conditions->slots);
    free(conditions->rows);
    free(conditions->kept);
    free(conditions);
}

/* The array with room for one more element; NULL without memory. */
static void *make_room(void *rows, size_t count, size_t *capacity, size_t bytes)
{
    if (count < *capacity) {
        return rows;
    }
    void *grown = reallocarray(rows, count * 2 + 16, bytes);
    *capacity = grown != NULL ? count * 2 + 16 : *capacity;
    return grown;
}

/* ---- scopes ---- */

static uint64_t hash_of(const char *text)
{
    return hash_bytes(HASH_SEED, text, strlen(text));
}

/* The hash of the filter of this shape that covers the subject. False if there is none. */
static bool hash_in_shape(const char *subject, const struct shape *shape, uint64_t *out)
{
    uint64_t hash = HASH_SEED;
    for (size_t i = 0; i < shape->tokens; i++) {
        size_t length = strcspn(subject, ".");
        bool has_more = subject[length] == '.';
        if (has_more != (i + 1 < shape->tokens || shape->has_rest)) {
            return false;
        }
        hash = (shape->stars >> i & 1) != 0 ? hash_bytes(hash, "*", 1)
                                            : hash_bytes(hash, subject, length);
        hash = hash_bytes(hash, ".", has_more ? 1 : 0);
        subject += length + (has_more ? 1 : 0);
    }
    *out = hash_bytes(hash, ">", shape->has_rest ? 1 : 0);
    return true;
}

static struct scope **find_slot(struct scope **slots, size_t count, uint64_t hash)
{
    size_t at = (size_t)hash_finish(hash) & (count - 1);
    while (slots[at] != NULL && slots[at]->hash != hash) {
        at = (at + 1) & (count - 1);
    }
    return &slots[at];
}

static struct scope *find_scope(const struct conditions *conditions, uint64_t hash)
{
    return conditions->slot_count > 0 ? *find_slot(conditions->slots, conditions->slot_count, hash)
                                      : NULL;
}

static bool grow_slots(struct conditions *conditions)
{
    size_t count = conditions->slot_count > 0 ? conditions->slot_count * 2 : 64;
    struct scope **slots = (struct scope **)calloc(count, sizeof(struct scope *));
    if (slots == NULL) {
        return false;
    }
    for (size_t i = 0; i < conditions->slot_count; i++) {
        if (conditions->slots[i] != NULL) {
            *find_slot(slots, count, conditions->slots[i]->hash) = conditions->slots[i];
        }
    }
    free((void *)conditions->slots);
    conditions->slots = slots;
    conditions->slot_count = count;
    return true;
}

/* NULL without memory. */
static struct scope *take_scope(struct conditions *conditions, const char *text)
{
    if (conditions->scope_count * 2 >= conditions->slot_count && !grow_slots(conditions)) {
        return NULL;
    }
    uint64_t hash = hash_of(text);
    struct scope **slot = find_slot(conditions->slots, conditions->slot_count, hash);
    if (*slot == NULL && (*slot = calloc(1, sizeof(**slot) + strlen(text) + 1)) != NULL) {
        (*slot)->hash = hash;
        memcpy((*slot)->text, text, strlen(text) + 1);
        conditions->scope_count++;
    }
    return *slot;
}

/* Register the filter's shape. False if there is no room for it. */
static bool take_shape(struct conditions *conditions, const char *filter)
{
    struct shape shape = {0};
    for (const char *token = filter; token != NULL && !shape.has_rest;) {
        size_t length = strcspn(token, ".");
        if (shape.tokens == TOKENS_MOST) {
            return false;
        }
        shape.has_rest = strcmp(token, ">") == 0;
        shape.stars |= (uint64_t)(length == 1 && token[0] == '*') << shape.tokens;
        shape.tokens += shape.has_rest ? 0 : 1;
        token = token[length] == '.' ? token + length + 1 : NULL;
    }
    bool is_known = shape.stars == 0 && !shape.has_rest; /* a plain subject */
    for (size_t i = 0; i < conditions->shape_count && !is_known; i++) {
        const struct shape *other = &conditions->shapes[i];
        is_known = other->stars == shape.stars && other->tokens == shape.tokens &&
                   other->has_rest == shape.has_rest;
    }
    if (!is_known && conditions->shape_count < SHAPES_MOST) {
        conditions->shapes[conditions->shape_count++] = shape;
        is_known = true;
    }
    return is_known;
}

/* The known scopes that cover a subject. */
struct covering {
    struct scope *rows[SHAPES_MOST + 1];
    size_t count;
};

static struct covering find_covering(const struct conditions *conditions, const char *subject)
{
    struct covering found = {.rows = {find_scope(conditions, hash_of(subject))}};
    found.count = found.rows[0] != NULL ? 1 : 0;
    for (size_t i = 0; i < conditions->shape_count; i++) {
        uint64_t hash = 0;
        struct scope *scope = hash_in_shape(subject, &conditions->shapes[i], &hash)
                                  ? find_scope(conditions, hash)
                                  : NULL;
        if (scope != NULL) {
            found.rows[found.count++] = scope;
        }
    }
    return found;
}

/* ---- the old stream's messages ---- */

/* The scope of the message's condition; NULL if it has none. */
static const char *read_scope(struct conditions *conditions, const struct stream_message *message)
{
    if (stream_message_header(message, CONDITION_OF_STREAM) != NULL ||
        stream_message_header(message, "Nats-Expected-Last-Msg-Id") != NULL) {
        return CONDITION_WHOLE_STREAM;
    }
    if (stream_message_header(message, CONDITION_OF_SUBJECT) == NULL) {
        return NULL;
    }
    const char *filter = stream_message_header(message, CONDITION_FILTER);
    return filter == NULL || filter[0] == '\0' ? message->subject
           : take_shape(conditions, filter)    ? filter
                                               : CONDITION_WHOLE_STREAM;
}

static bool take_scopes(struct conditions *conditions, const struct stream_message *message,
                        const char *scope, struct row *out)
{
    out->subject = take_scope(conditions, message->subject);
    out->scope = scope != NULL ? take_scope(conditions, scope) : NULL;
    if (out->subject == NULL || (scope != NULL && out->scope == NULL)) {
        return false;
    }
    /* Replicated messages have kept their sequences, so the first condition on a scope still holds. */
    const char *expected = stream_message_header(message, CONDITION_OF_SUBJECT);
    if (scope != NULL && expected != NULL && !out->scope->has_last_seq && !out->scope->is_guessed) {
        out->scope->is_guessed =
            number_parse_u64(expected, strlen(expected), &out->scope->last_seq);
    }
    return true;
}

bool conditions_add_kept(struct conditions *conditions, const struct stream_message *message)
{
    struct row row = {0};
    struct kept *kept = make_room(conditions->kept, conditions->kept_count,
                                  &conditions->kept_capacity, sizeof(*kept));
    conditions->kept = kept != NULL ? kept : conditions->kept;
    if (kept == NULL || !take_scopes(conditions, message, read_scope(conditions, message), &row)) {
        return false;
    }
    kept[conditions->kept_count++] =
        (struct kept){message->seq, copy_size(message), row.subject, row.scope};
    return true;
}

static const struct kept *find_kept(struct conditions *conditions,
                                    const struct stream_message *message, uint64_t origin_seq)
{
    while (conditions->kept_at < conditions->kept_count &&
           conditions->kept[conditions->kept_at].seq < origin_seq) {
        conditions->kept_at++;
    }
    const struct kept *kept = conditions->kept_at < conditions->kept_count
                                  ? &conditions->kept[conditions->kept_at]
                                  : NULL;
    return kept != NULL && kept->seq == origin_seq && kept->size == copy_size(message) &&
                   strcmp(kept->subject->text, message->subject) == 0
               ? kept
               : NULL;
}

bool conditions_add(struct conditions *conditions, const struct stream_message *message,
                    uint64_t origin_seq)
{
    const struct kept *kept = find_kept(conditions, message, origin_seq);
    const char *in_batch = stream_message_header(message, "Nats-Batch-Sequence");
    const char *scope = read_scope(conditions, message);
    /* A tail mirror has dropped the condition that the kept message still has. */
    scope = scope == NULL && kept != NULL && kept->scope != NULL ? kept->scope->text : scope;
    struct row row = {.continues_batch = in_batch != NULL && strcmp(in_batch, "1") != 0,
                      .is_marked = kept != NULL ||
                                   stream_message_header(message, COPY_CONFLICT_MARK) != NULL,
                      .is_kept = kept != NULL};
    conditions->has_conditions = conditions->has_conditions || scope != NULL || row.is_marked;
    if (conditions->row_count == 0 && !conditions->has_conditions && in_batch == NULL) {
        conditions->skipped++;
        return true;
    }
    struct row *rows =
        make_room(conditions->rows, conditions->row_count, &conditions->row_capacity, sizeof(row));
    conditions->rows = rows != NULL ? rows : conditions->rows;
    if (rows == NULL || !take_scopes(conditions, message, scope, &row)) {
        return false;
    }
    rows[conditions->row_count++] = row;
    return true;
}

bool conditions_exist(const struct conditions *conditions)
{
    return conditions != NULL && conditions->has_conditions;
}

/* ---- the new stream's messages ---- */

static void set_last_seq(struct scope *scope, uint64_t seq)
{
    scope->last_seq = scope->has_last_seq && scope->last_seq > seq ? scope->last_seq : seq;
    scope->has_last_seq = true;
}

void conditions_note(struct conditions *conditions, const char *subject, uint64_t seq,
                     bool is_foreign)
{
    const struct covering found = find_covering(conditions, subject);
    for (size_t i = 0; i < found.count; i++) {
        struct scope *scope = found.rows[i];
        scope->is_written = scope->is_written || is_foreign;
        scope->was_rejected = scope->was_rejected && seq <= scope->last_seq;
        /* A copy that skips a sequence must not hide the write that has taken it. */
        if (strcmp(scope->text, CONDITION_WHOLE_STREAM) != 0 || seq == scope->last_seq + 1) {
            set_last_seq(scope, seq);
        }
    }
}

const char *conditions_next_scope(const struct conditions *conditions, size_t *at)
{
    while (*at < conditions->row_count) {
        const struct scope *scope = conditions->rows[(*at)++].scope;
        if (scope != NULL) {
            return scope->text;
        }
    }
    return NULL;
}

bool conditions_is_written(const struct conditions *conditions, const char *scope)
{
    const struct scope *found = find_scope(conditions, hash_of(scope));
    return found != NULL && found->is_written;
}

void conditions_note_end(struct conditions *conditions, uint64_t last_seq)
{
    struct scope *stream = find_scope(conditions, hash_of(CONDITION_WHOLE_STREAM));
    if (stream != NULL) {
        set_last_seq(stream, last_seq);
    }
}

void conditions_reject(struct conditions *conditions, struct condition sent, uint64_t last_seq)
{
    struct scope *scope = find_scope(conditions, hash_of(sent.scope));
    if (scope == NULL) {
        return;
    }
    scope->is_written =
        scope->is_written || scope->was_rejected || strcmp(sent.scope, CONDITION_WHOLE_STREAM) == 0;
    scope->was_rejected = scope->has_last_seq = true;
    scope->last_seq = last_seq;
}

/* ---- conflicts ---- */

static bool is_overtaken(const struct conditions *conditions, const struct row *row)
{
    const struct covering found = find_covering(conditions, row->subject->text);
    bool conflicts = row->is_marked ||
                     (row->scope != NULL && (row->scope->is_written || row->scope->has_conflict));
    for (size_t i = 0; i < found.count; i++) {
        conflicts = conflicts || found.rows[i]->is_blocked;
    }
    return conflicts;
}

static void block_successors(const struct conditions *conditions, const struct row *row)
{
    const struct covering found = find_covering(conditions, row->subject->text);
    for (size_t i = 0; i < found.count; i++) {
        found.rows[i]->has_conflict = true;
    }
    row->subject->is_blocked = true;
    if (row->scope != NULL) {
        row->scope->is_blocked = true;
    }
}

void conditions_evaluate(struct conditions *conditions,
                         bool (*is_missing)(const void *context, size_t at), const void *context)
{
    struct row *rows = conditions->rows;
    bool has_any = false;
    for (size_t i = 0; i < conditions->slot_count; i++) {
        if (conditions->slots[i] != NULL) {
            conditions->slots[i]->has_conflict = conditions->slots[i]->is_blocked = false;
        }
    }
    for (size_t first = 0, end = 0; first < conditions->row_count; first = end) {
        bool conflicts = has_any && conditions->holds_rest;
        do {
            conflicts = conflicts || (is_missing(context, conditions->skipped + end) &&
                                      is_overtaken(conditions, &rows[end]));
        } while (++end < conditions->row_count && rows[end].continues_batch);
        for (size_t i = first; i < end; i++) {
            rows[i].conflicts = conflicts && is_missing(context, conditions->skipped + i);
            if (rows[i].conflicts) {
                block_successors(conditions, &rows[i]);
            }
        }
        has_any = has_any || conflicts;
    }
}

static const struct row *row_at(const struct conditions *conditions, size_t at)
{
    return conditions != NULL && at >= conditions->skipped &&
                   at - conditions->skipped < conditions->row_count
               ? &conditions->rows[at - conditions->skipped]
               : NULL;
}

enum conflict conditions_conflict(const struct conditions *conditions, size_t at)
{
    const struct row *row = row_at(conditions, at);
    return row == NULL || !row->conflicts ? CONFLICT_NONE
           : row->is_kept                 ? CONFLICT_KEPT
                                          : CONFLICT_FOUND;
}

const char *conditions_subject(const struct conditions *conditions, size_t at)
{
    const struct row *row = row_at(conditions, at);
    return row != NULL ? row->subject->text : "";
}

struct condition conditions_of(const struct conditions *conditions, size_t at)
{
    const struct row *row = row_at(conditions, at);
    return row != NULL && row->scope != NULL
               ? (struct condition){row->scope->text, row->scope->last_seq}
               : (struct condition){0};
}

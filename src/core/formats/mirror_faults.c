/*
 * mirror_faults.c - the table of a mirror's faults: when each applies, and how a failover corrects it.
 *
 * Facts: no update changes `storage` or `persist_mode`, leaves work queue retention, or turns off
 *        `deny_purge`. A sealed mirror accepts no write at all, so fate.c leaves its stream out.
 *        The promotion itself turns on what setting_rules.c marks as SETTING_RESTORED.
 * See:   include/farshore/core/formats/mirror_faults.h; tests/unit/core/formats/test_mirror_faults.c
 */
#include "farshore/core/formats/mirror_faults.h"

#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/util/edit.h"

#define VALUE_BYTES 64
#define REMOVES_MOST 2
#define INACTIVE "consumer_limits.inactive_threshold"
#define COPY_INACTIVE_NS (10 * NS_PER_S) /* the servers give this to a mirror's consumer */

struct pair {
    struct stream_config origin, mirror;
};

/* ---- when a fault applies ---- */

static bool is_lower(const struct pair *pair, const char *field)
{
    int64_t has = stream_limit_read(pair->mirror.raw, field);
    int64_t wanted = stream_limit_read(pair->origin.raw, field);
    return has > 0 && (wanted == 0 || has < wanted);
}

/* A queue's mirror keeps finished jobs, so it needs a size of its own (mirror_config.c). */
static bool is_smaller(const struct pair *pair, const char *field)
{
    return !pair->origin.removes_acked && is_lower(pair, field);
}

static bool refuses_copies(const struct pair *pair, const char *field)
{
    return is_lower(pair, field) && stream_limit_read(pair->mirror.raw, field) < COPY_INACTIVE_NS;
}

static bool has_interest(const struct pair *pair, const char *)
{
    return pair->mirror.retention == RETENTION_INTEREST;
}

static bool is_only_queue(const struct pair *pair, const char *)
{
    return pair->mirror.is_queue && !pair->origin.is_queue;
}

static bool has_limit(const struct stream_config *config)
{
    return config->max_msgs > 0 || config->max_bytes > 0;
}

static bool refuses_when_full(const struct pair *pair, const char *)
{
    return pair->mirror.discards_new && !pair->origin.discards_new && has_limit(&pair->mirror);
}

/* Finished jobs fill a queue's mirror, so that one has to discard them. */
static bool drops_when_full(const struct pair *pair, const char *)
{
    return pair->origin.discards_new && !pair->origin.removes_acked && has_limit(&pair->origin) &&
           !pair->mirror.discards_new && has_limit(&pair->mirror);
}

static bool is_added(const struct pair *pair, const char *field)
{
    return json_is_true(pair->mirror.raw, field) && !json_is_true(pair->origin.raw, field);
}

static bool excludes_rollups(const struct pair *pair, const char *field)
{
    return is_added(pair, field) && pair->origin.allow_rollup_hdrs;
}

static bool is_only_in_memory(const struct pair *pair, const char *)
{
    return pair->mirror.is_in_memory && !pair->origin.is_in_memory;
}

static bool is_only_async(const struct pair *pair, const char *field)
{
    return json_is_text(pair->mirror.raw, field, "async") &&
           !json_is_text(pair->origin.raw, field, "async") && !pair->origin.is_in_memory;
}

/* ---- the table ---- */

struct rule {
    struct mirror_fault fault;
    bool (*applies)(const struct pair *pair, const char *field);
    const char *unset; /* what it means that the member is missing, or sets no limit */
    /* The correction sets the field to this JSON, or removes these members. By default, the field
     * gets the origin's value. */
    const char *value;
    const char *removes[REMOVES_MOST];
};

#define NAMED(name, text) .fault.field = (name), .fault.effect = (text)
#define CORRECTED(name, text) NAMED(name, text), .fault.is_corrected = true
#define EDITABLE(name, text) CORRECTED(name, text), .fault.is_editable = true
#define LIMIT(name, text) EDITABLE(name, text), .unset = "unlimited"

/* If two corrections change one member, the first counts. */
static const struct rule rules[] = {
    {CORRECTED("retention", "drops every message that none of its own consumers waits for"),
     .applies = has_interest, .unset = "limits", .value = "\"limits\""},
    /* The origin's policy would refuse writes to a mirror that is full of purged messages. */
    {EDITABLE("discard", "drops old messages where its origin refuses new ones"),
     .applies = drops_when_full, .unset = "old", .removes = {"max_msgs", "max_bytes"}},
    {EDITABLE("discard", "refuses messages when it is full"), .applies = refuses_when_full,
     .unset = "old"},
    {EDITABLE("discard_new_per_subject", "refuses messages on a full subject"), .applies = is_added,
     .unset = "false"},
    {LIMIT("max_age", "drops messages before its origin does"), .applies = is_lower},
    {LIMIT("max_msgs", "is full before its origin is"), .applies = is_lower},
    {LIMIT("max_bytes", "is full before its origin is"), .applies = is_smaller},
    {LIMIT("max_msgs_per_subject", "keeps fewer messages of each subject"), .applies = is_lower},
    {LIMIT("max_msg_size", "refuses large messages"), .applies = is_lower},
    {CORRECTED(INACTIVE, "refuses the consumer through which a failover copies it"),
     .applies = refuses_copies, .unset = "unlimited", .removes = {"consumer_limits"}},

    {NAMED("retention", "drops each message that one consumer acknowledges"),
     .applies = is_only_queue, .unset = "limits"},
    {NAMED("deny_purge", "refuses roll-ups"), .applies = excludes_rollups, .unset = "false"},
    {NAMED("storage", "loses its messages when its servers restart"), .applies = is_only_in_memory,
     .unset = "file"},
    {NAMED("persist_mode", "can lose acknowledged messages in a crash"), .applies = is_only_async,
     .unset = "default"},
};

static const struct rule *next_rule(const struct pair *pair, size_t *at)
{
    while (*at < ARRAY_COUNT(rules) && pair->origin.raw.length > 0) {
        const struct rule *rule = &rules[(*at)++];
        if (rule->applies(pair, rule->fault.field)) {
            return rule;
        }
    }
    return NULL;
}

const struct mirror_fault *mirror_next_fault(struct json_span origin, struct json_span mirror,
                                             size_t *at)
{
    const struct pair pair = {stream_config_of(origin), stream_config_of(mirror)};
    const struct rule *rule = next_rule(&pair, at);
    return rule != NULL ? &rule->fault : NULL;
}

static const char *print_value(char out[VALUE_BYTES], const struct rule *rule,
                               struct json_span config)
{
    const char *field = rule->fault.field;
    int64_t limit = stream_limit_read(config, field);
    if (limit > 0) {
        bool is_time = strcmp(field, "max_age") == 0 || strcmp(field, INACTIVE) == 0;
        (void)(is_time ? duration_print_exact : number_print_grouped)(out, limit);
        return out;
    }
    return json_get_text(config, field, out, VALUE_BYTES) ? out
           : json_is_true(config, field)                  ? "true"
                                                          : rule->unset;
}

void mirror_put_fault(const struct mirror_fault *fault, struct json_span origin,
                      struct json_span mirror, struct strbuf *out)
{
    char has[VALUE_BYTES], wanted[VALUE_BYTES];
    const struct rule *rule = (const struct rule *)fault; /* its first member */
    /* A mirror needs the retention `limits`, whatever its origin has. */
    bool needs_default = strcmp(fault->field, "retention") == 0;
    STRBUF_PUT(out, fault->field, " is ", print_value(has, rule, mirror), " instead of ",
               needs_default ? rule->unset : print_value(wanted, rule, origin));
}

/* ---- corrections ---- */

struct corrections {
    struct edit edits[ARRAY_COUNT(rules) * REMOVES_MOST];
    char values[ARRAY_COUNT(rules) * REMOVES_MOST][VALUE_BYTES];
    size_t count;
};

/* Without a value, the member is removed, and so gets the servers' default. */
static void add_edit(struct corrections *all, const char *name, struct json_span value)
{
    for (size_t i = 0; i < all->count; i++) {
        if (strcmp(all->edits[i].name, name) == 0) {
            return;
        }
    }
    all->edits[all->count] = (struct edit){name, NULL};
    if (value.length > 0 && value.length < VALUE_BYTES) {
        all->edits[all->count].value = memcpy(all->values[all->count], value.text, value.length);
    }
    all->count++;
}

struct json_span mirror_correct(struct json_span origin, struct json_span mirror,
                                struct strbuf *room)
{
    const struct pair pair = {stream_config_of(origin), stream_config_of(mirror)};
    struct corrections all = {0};
    size_t at = 0;
    for (const struct rule *rule; (rule = next_rule(&pair, &at)) != NULL;) {
        for (size_t i = 0; i < REMOVES_MOST && rule->removes[i] != NULL; i++) {
            add_edit(&all, rule->removes[i], (struct json_span){0});
        }
        if (rule->fault.is_corrected && rule->removes[0] == NULL) {
            add_edit(&all, rule->fault.field,
                     rule->value != NULL ? json_span_text(rule->value)
                                         : json_get(origin, rule->fault.field));
        }
    }
    if (all.count == 0) {
        return mirror;
    }
    room->has_failed =
        edit_object(mirror.text, mirror.length, all.edits, all.count, room, NULL) != ST_OK;
    return room->has_failed ? mirror : json_span_buf(room);
}

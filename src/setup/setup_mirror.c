/*
 * setup_mirror.c - decide which streams get a mirror, and where.
 *
 * See:   setup_mirror.h; core/plan/mirror_config.h; tests/unit/setup/test_setup.c
 */
#include "farshore/setup/setup_mirror.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/auto_mark.h"
#include "farshore/core/formats/canary.h"
#include "farshore/core/formats/counters.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/move_copy.h"
#include "farshore/core/formats/mqtt.h"
#include "farshore/core/formats/pair_notes.h"
#include "farshore/core/formats/queue_copy.h"
#include "farshore/core/formats/quiet_mirror.h"
#include "farshore/core/formats/rehearsal.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/plan/plan_step.h"
#include "farshore/core/util/edit.h"

static bool suits_copy(const struct setup_facts *facts, const struct ready_stream *origin)
{
    const struct stream_config config = stream_config_of_text(origin->config);
    return facts->far == NULL && config.removes_acked && !config.is_mirror &&
           !mqtt_is_handshake(origin->name) && strverscmp(facts->lowest_version, "2.15") >= 0;
}

bool setup_wants_copy(const struct setup_facts *facts, const struct ready_stream *origin)
{
    return facts->copies_queues && suits_copy(facts, origin);
}

const char *setup_mirror_obstacle(const struct setup_facts *facts,
                                  const struct ready_stream *origin)
{
    const struct stream_config config = stream_config_of_text(origin->config);
    if (mqtt_is_handshake(origin->name)) {
        return "MQTT's unfinished exchanges: a mirror would keep the finished ones";
    }
    if (config.is_fenced) {
        return "fenced by a failover: \"farshore plan demote\" makes it a mirror";
    }
    if (config.is_mirror) {
        return "itself a mirror";
    }
    if (json_member(config.metadata, PLAN_PROVISIONAL).text != NULL ||
        (origin->subjects != NULL &&
         strncmp(origin->subjects, PLAN_RESTORED, strlen(PLAN_RESTORED)) == 0)) {
        return "not open yet: a run has begun to restore it";
    }
    if (setup_wants_copy(facts, origin)) {
        return NULL;
    }
    if (suits_copy(facts, origin) && !queue_accepts_mirror(&config)) {
        return QUEUE_NEEDS_NAMES;
    }
    return queue_mirror_hazard(config.raw, json_span_text(origin->consumer_list),
                               facts->lowest_version, facts->highest_version,
                               origin->is_unclustered)
        .why;
}

static const char *suffix_in(const struct setup_facts *facts, const struct ready_stream *origin)
{
    return facts->far != NULL ? "" : setup_wants_copy(facts, origin) ? COPY_SUFFIX : MIRROR_SUFFIX;
}

static bool is_in_standby(const struct setup_facts *facts, const struct ready_stream *origin)
{
    return text_equal(origin->region, facts->standby);
}

static const char *mirror_region_of(const struct setup_facts *facts,
                                    const struct ready_stream *origin)
{
    return is_in_standby(facts, origin) ? facts->primary : facts->standby;
}

static const struct setup_account *account_of(const struct setup_facts *facts,
                                              const struct ready_stream *stream)
{
    for (size_t i = 0; i < facts->account_count; i++) {
        if (text_equal(facts->accounts[i].key, stream->account)) {
            return &facts->accounts[i];
        }
    }
    return NULL;
}

bool setup_wants_quiet(const struct setup_facts *facts, const struct ready_stream *origin)
{
    const struct setup_account *account = account_of(facts, origin);
    const struct stream_config config = stream_config_of_text(origin->config);
    return account != NULL && setup_supports_quiet_mirrors(facts) && quiet_mirror_suits(&config) &&
           !setup_is_listed(&facts->read_from_mirrors, account, origin->name);
}

bool setup_lacks_import(const struct setup_facts *facts, const struct setup_account *account)
{
    for (size_t i = 0; account->has_quiet_import != TRI_YES && i < account->stream_count; i++) {
        const struct ready_stream *stream = &account->streams[i];
        if (stream->origin == NULL && !setup_is_own(stream->name) &&
            setup_wants_quiet(facts, stream)) {
            return true;
        }
    }
    return false;
}

enum fs_status setup_mirror_config(const struct setup_facts *facts,
                                   const struct ready_stream *origin, struct strbuf *out,
                                   struct err *err)
{
    const struct setup_account *account = account_of(facts, origin);
    struct mirror_spec spec = {
        .origin = origin->name,
        .config = origin->config,
        .api = facts->far != NULL ? JS_DOMAIN_API(facts->far->domain) : NULL,
        .cluster = mirror_region_of(facts, origin),
        .servers = is_in_standby(facts, origin) ? facts->primary_servers : facts->standby_servers,
        .may_be_quiet = account != NULL && account->has_quiet_import == TRI_YES &&
                        setup_wants_quiet(facts, origin),
        .is_queue_copy = setup_wants_copy(facts, origin)};
    return mirror_put_config(&spec, out, err);
}

bool setup_put_limit(struct strbuf *config, int64_t max_bytes)
{
    char limit[NUMBER_TEXT_BYTES];
    struct strbuf before = *config;
    if (max_bytes == 0) {
        return true;
    }
    number_print_i64(limit, max_bytes);
    strbuf_init(config, before.alloc);
    enum fs_status status = edit_object(before.text, before.length,
                                        &(struct edit){"max_bytes", limit}, 1, config, NULL);
    strbuf_destroy(&before);
    return status == ST_OK;
}

bool setup_complete_config(const struct setup_mirror *row, struct strbuf *config)
{
    bool is_whole = setup_put_limit(config, row->max_bytes);
    if (is_whole) {
        AUTO(strbuf_destroy) struct strbuf before = *config;
        strbuf_init(config, before.alloc);
        is_whole = auto_mark_put(json_span_buf(&before), config, NULL) == ST_OK;
    }
    return is_whole;
}

/* ---- which streams ---- */

bool setup_is_named(const char *entry, const struct setup_account *account, const char *stream)
{
    char by_name[ACCOUNT_BYTES + SETUP_NAME_BYTES], by_key[sizeof(by_name)];
    (void)snprintf(by_name, sizeof(by_name), "%s/%s", account->name, stream);
    (void)snprintf(by_key, sizeof(by_key), "%s/%s", account->key, stream);
    return coverage_accepts(entry, strlen(entry), by_name) ||
           coverage_accepts(entry, strlen(entry), by_key);
}

bool setup_is_listed(const struct config_list *entries, const struct setup_account *account,
                     const char *stream)
{
    const char *const *rows = entries->rows;
    for (size_t i = 0; i < entries->count; i++) {
        if (setup_is_named(rows[i], account, stream)) {
            return true;
        }
    }
    return false;
}

bool setup_is_concerned(const struct config_list *patterns, const struct setup_account *account)
{
    const char *const *rows = patterns->rows;
    bool is_named = patterns->count == 0;
    for (size_t i = 0; i < patterns->count && !is_named; i++) {
        const char *slash = strrchr(rows[i], '/');
        is_named = slash != NULL && setup_is_named(rows[i], account, slash + 1);
    }
    return is_named;
}

/* Does the region `to` have a mirror of the stream, or the origin that it mirrors? */
static bool is_paired(const struct setup_direction *direction, const struct ready_stream *stream)
{
    for (size_t i = 0; direction->twin != NULL && i < direction->twin->stream_count; i++) {
        const struct ready_stream *other = &direction->twin->streams[i];
        if ((setup_is_mirror_in(other, stream->name, direction->from_facts->domain) ||
             setup_is_mirror_in(stream, other->name, direction->to_facts->domain)) &&
            text_equal(other->region, direction->to)) {
            return true;
        }
    }
    return false;
}

static void explain_taken_name(const struct setup_facts *facts, const struct ready_stream *taken,
                               struct setup_mirror *row)
{
    if (facts->far != NULL && taken->origin == NULL) {
        (void)snprintf(row->why, sizeof(row->why),
                       "%.64s has a stream of this name that is not a mirror; if it is a promoted "
                       "mirror, \"farshore plan fence\" and \"plan demote\" with --from and "
                       "--streams make one of the two a mirror again",
                       row->region);
    } else {
        (void)snprintf(
            row->why, sizeof(row->why),
            "another stream has this name; create a mirror in %.64s under a different name",
            row->region);
    }
}

static void judge(const struct setup_facts *facts, struct setup_mirror *row)
{
    const struct ready_stream *origin = row->origin;
    const struct ready_stream *taken =
        ready_find_stream(&facts->inventory, row->account->key, row->name);
    const char *why = setup_mirror_obstacle(facts, origin);
    struct err err = {0};
    row->state = why != NULL ? SETUP_MIRROR_SKIPPED : SETUP_MIRROR_FAILED;
    if (setup_is_work_queue(origin) && origin->consumer_list == NULL) {
        row->state = SETUP_MIRROR_UNKNOWN;
        text_copy(row->why, sizeof(row->why), "the work queue's consumers could not be listed");
    } else if (why != NULL) {
        text_copy(row->why, sizeof(row->why), why);
        /* a backslash can only come from text_clean() */
    } else if (strchr(origin->name, '\\') != NULL) {
        text_copy(row->why, sizeof(row->why), "the name has unprintable characters");
    } else if (strlen(row->name) >= SETUP_NAME_BYTES) {
        text_copy(row->why, sizeof(row->why), "the name is too long for the suffix " MIRROR_SUFFIX);
    } else if (taken != NULL) {
        explain_taken_name(facts, taken, row);
    } else if (setup_mirror_config(facts, origin, &row->config, &err) != ST_OK) {
        text_copy(row->why, sizeof(row->why), err.text);
    } else {
        row->state = SETUP_MIRROR_MISSING;
        if (counters_are_on(json_span_text(origin->config))) {
            text_copy(row->why, sizeof(row->why),
                      "the counters go on counting after a failover only in files, and with "
                      "keep_names in a super-cluster");
        } else if (setup_is_work_queue(origin) && facts->far != NULL) {
            text_copy(
                row->why, sizeof(row->why),
                "keep the queue's durable consumers; without them the mirror removes the jobs");
        }
    }
}

bool setup_is_own(const char *stream)
{
    return coverage_is_own(stream) || move_copy_origin(stream) != NULL ||
           rehearsal_is_stream(stream) ||
           strncmp(stream, CANARY_PREFIX, strlen(CANARY_PREFIX)) == 0;
}

static void add_row(const struct setup_direction *direction, const struct ready_stream *origin,
                    struct setup_mirrors *out)
{
    const struct setup_facts *facts = direction->to_facts;
    struct setup_mirror *row = &out->rows[out->count++];
    *row = (struct setup_mirror){.facts = facts,
                                 .account =
                                     direction->twin != NULL ? direction->twin : direction->account,
                                 .far_account = facts->far != NULL ? direction->account : NULL,
                                 .origin = origin,
                                 .region = direction->to};
    (void)snprintf(row->name, sizeof(row->name), "%s%s", origin->name, suffix_in(facts, origin));
    strbuf_init(&row->config, alloc_heap());
    bool can_have_one = setup_mirror_obstacle(facts, origin) == NULL;
    if (can_have_one && direction->twin != NULL &&
        setup_is_in_failover(direction, origin, row->why)) {
        row->state = SETUP_MIRROR_SKIPPED;
    } else if (can_have_one && !setup_responds(facts, direction->to)) {
        row->state = SETUP_MIRROR_UNKNOWN;
        (void)snprintf(row->why, sizeof(row->why),
                       "the stream is unprotected while no JetStream server of %.64s responds",
                       direction->to);
    } else if (direction->twin != NULL || !can_have_one) {
        judge(facts, row);
    } else {
        row->state = SETUP_MIRROR_FAILED;
        (void)snprintf(row->why, sizeof(row->why),
                       "no login in nats.operator.app of %.64s is in an account with this name or "
                       "key",
                       direction->to);
    }
}

static void find_in(const struct setup_direction *direction, const struct config_list *accept_loss,
                    struct setup_mirrors *out)
{
    const struct setup_facts *facts = direction->to_facts;
    for (size_t i = 0; i < direction->account->stream_count; i++) {
        const struct ready_stream *stream = &direction->account->streams[i];
        if (!text_equal(stream->region, direction->from) || setup_is_own(stream->name)) {
            continue;
        }
        if (is_paired(direction, stream)) {
            out->existing += stream->origin == NULL ? 1 : 0;
        } else if ((stream->origin == NULL ||
                    (!is_in_standby(facts, stream) && setup_responds(facts, direction->to))) &&
                   !setup_is_listed(accept_loss, direction->account, stream->name)) {
            add_row(direction, stream, out);
        }
    }
}

/* A stream that did not respond may be the mirror that seems to be missing, unless none can be created. */
static bool is_known(const struct setup_direction *direction)
{
    return !setup_responds(direction->to_facts, direction->to) ||
           (direction->account->list_error[0] == '\0' &&
            (direction->twin == NULL || direction->twin->list_error[0] == '\0'));
}

bool setup_mirrors_find(const struct setup_facts *facts, const struct config_list *accept_loss,
                        struct setup_mirrors *out)
{
    const struct setup_facts *origins = facts->far != NULL ? facts->far : facts;
    const char *const regions[] = {facts->primary, facts->standby};
    *out = (struct setup_mirrors){
        .rows = calloc(origins->inventory.stream_count + 1, sizeof(*out->rows))};
    for (size_t from = 0; out->rows != NULL && from < ARRAY_COUNT(regions); from++) {
        for (size_t i = 0; regions[1 - from] != NULL && i < origins->account_count; i++) {
            const struct setup_account *account = &origins->accounts[i];
            struct setup_direction direction = {
                .from_facts = origins,
                .to_facts = facts,
                .account = account,
                .twin = facts->far != NULL ? setup_find_twin(facts, account) : account,
                .from = regions[from],
                .to = regions[1 - from]};
            if (is_known(&direction)) {
                setup_direction_settle(&direction);
                find_in(&direction, accept_loss, out);
            }
        }
    }
    return out->rows != NULL;
}

bool setup_names_origin(const struct config_list *patterns, const struct setup_mirror *row)
{
    return setup_is_listed(patterns, row->account, row->origin->name) ||
           (row->far_account != NULL &&
            setup_is_listed(patterns, row->far_account, row->origin->name));
}

void setup_mirrors_limit(struct setup_mirrors *mirrors, const struct config_list *patterns)
{
    size_t count = 0;
    for (size_t i = 0; i < mirrors->count; i++) {
        struct setup_mirror *row = &mirrors->rows[i];
        if (patterns->count == 0 || setup_names_origin(patterns, row)) {
            memmove(&mirrors->rows[count++], row, sizeof(*row));
        } else {
            strbuf_destroy(&row->config);
        }
    }
    mirrors->count = count;
}

void setup_mirrors_end(struct setup_mirrors *mirrors)
{
    for (size_t i = 0; i < mirrors->count; i++) {
        strbuf_destroy(&mirrors->rows[i].config);
    }
    free(mirrors->rows);
    *mirrors = (struct setup_mirrors){0};
}

/* ---- reservations ---- */

/* Fills in the row, and returns false if the origin has no mirror and gets none. */
static bool find_reserved_for(const struct setup_facts *far, const struct setup_mirrors *planned,
                              struct setup_mirror *row)
{
    for (size_t i = 0; i < row->account->stream_count; i++) {
        if (setup_is_mirror_in(&row->account->streams[i], row->origin->name, far->domain)) {
            return true;
        }
    }
    for (size_t i = 0; planned != NULL && i < planned->count; i++) {
        if (planned->rows[i].origin == row->origin &&
            planned->rows[i].state == SETUP_MIRROR_MISSING) {
            row->planned = &planned->rows[i];
        }
    }
    return row->planned != NULL;
}

static bool needs_reservation(const struct setup_account *account,
                              const struct ready_stream *origin)
{
    struct json_span subjects = stream_config_of_text(origin->config).subjects;
    TEXT_BUF(literal);
    bool is_needed = !coverage_is_own(origin->name) && pair_put_reservation(subjects, &literal);
    for (size_t i = 0; i < account->stream_count && is_needed; i++) {
        const struct ready_stream *stream = &account->streams[i];
        is_needed = strcmp(stream->name, PAIR_NOTES) != 0 ||
                    !pair_is_reserved(json_span_text(stream->config), subjects);
    }
    return is_needed;
}

bool setup_reservations_find(const struct setup_facts *facts, const struct setup_facts *far,
                             const struct setup_mirrors *planned, struct setup_mirrors *out)
{
    for (size_t a = 0; a < facts->account_count; a++) {
        const struct setup_account *account = &facts->accounts[a];
        const struct setup_account *twin =
            account->has_login ? setup_find_twin(far, account) : NULL;
        for (size_t i = 0; twin != NULL && i < twin->stream_count; i++) {
            struct setup_mirror row = {.facts = facts,
                                       .far_account = twin,
                                       .account = account,
                                       .origin = &twin->streams[i],
                                       .region = facts->region};
            if (!find_reserved_for(far, planned, &row) || !needs_reservation(account, row.origin)) {
                continue;
            }
            struct setup_mirror *rows = reallocarray(out->rows, out->count + 1, sizeof(*rows));
            if (rows == NULL) {
                return false;
            }
            strbuf_init(&row.config, alloc_heap());
            out->rows = rows;
            rows[out->count++] = row;
        }
    }
    return true;
}

/*
 * upgrade_find.c - decide which mirrors `farshore setup --mirrors` marks or replaces.
 *
 * Rules: older releases marked only the observer's mirrors, and a team's own may have the same name and
 *        settings as one of setup's. So an unmarked mirror is changed only if --adopt names it.
 * See:   setup_upgrade.h; tests/unit/setup/test_setup_upgrade.c
 */
#include "upgrade_find.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/auto_mark.h"
#include "farshore/core/formats/copy_compare.h"
#include "farshore/core/formats/full_mirror.h"
#include "farshore/core/formats/move_copy.h"
#include "farshore/core/formats/queue_copy.h"
#include "farshore/core/util/wide.h"
#include "farshore/setup/setup_tail.h"
#include "setup_room.h"
#include "upgrade_step.h"

bool setup_upgrade_replaces(const struct setup_upgrade *row)
{
    return row->state == SETUP_MIRROR_MISSING && row->copy[0] != '\0';
}

void setup_upgrade_skip(struct setup_upgrade *row, const char *why)
{
    row->state = SETUP_MIRROR_SKIPPED;
    text_copy(row->why, sizeof(row->why), why);
}

/* ---- what must stay ---- */

/* How a team has made the mirror differ from setup's; NULL if it has not. */
static const char *find_own_kind(const struct ready_stream *origin,
                                 const struct ready_stream *mirror)
{
    const struct stream_config config = stream_config_of_text(mirror->config);
    struct json_span wanted = json_span_text(origin->config);
    if (mirror->is_filtered || config.mirror.opt_start_seq > 0 ||
        json_has(config.mirror.raw, "opt_start_time")) {
        return "it copies only a part of its origin";
    }
    if (config.sealed || config.removes_acked || config.republish.length > 0 ||
        config.subject_transform.length > 0) {
        return "it has settings that setup gives no mirror";
    }
    return copy_is_comparable(wanted, config.raw) &&
                   copy_compare_settings(wanted, config.raw, NULL, NULL)
               ? "its limits keep more than its origin's; run \"farshore plan repair\" first, or "
                 "list it under copies.archives"
               : NULL;
}

static bool has_word(const char *words, const char *word)
{
    for (size_t length = 0; words != NULL && *words != '\0';
         words += length + (words[length] == ' ')) {
        length = strcspn(words, " ");
        if (length == strlen(word) && memcmp(words, word, length) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_read_by_stream(const struct setup_account *account, const char *mirror)
{
    for (size_t i = 0; i < account->stream_count; i++) {
        if (setup_is_mirror_of(&account->streams[i], mirror) ||
            has_word(account->streams[i].sources, mirror)) {
            return true;
        }
    }
    return false;
}

bool upgrade_is_in_run(const struct setup_facts *facts, const struct setup_upgrade *row,
                       char why[ERR_TEXT_BYTES])
{
    char state[ERR_TEXT_BYTES];
    const struct setup_direction direction = {.from_facts = facts,
                                              .to_facts = facts,
                                              .account = row->account,
                                              .twin = row->account,
                                              .from = row->origin->region,
                                              .to = row->region};
    /* A copy takes over the records that a failover has left in the mirror. */
    bool may_stay_away = row->yields_to_copy && !setup_is_in_move(facts, row->origin);
    if (may_stay_away || !setup_is_in_failover(&direction, row->origin, state)) {
        return false;
    }
    (void)snprintf(why, ERR_TEXT_BYTES, "its origin is %.480s", state);
    return true;
}

bool upgrade_book_copy(struct setup_room *room, const struct setup_facts *facts,
                       const struct setup_upgrade *row, char why[ERR_TEXT_BYTES])
{
    const struct ready_stream *mirror =
        ready_find_stream(&facts->inventory, row->account->key, row->name);
    if (row->is_begun || row->yields_to_copy || mirror == NULL) {
        return true;
    }
    struct setup_claim claim = setup_claim_of_stream(setup_find_twin(facts, row->account), mirror);
    /* It takes at most half of what is free, so that the applications can go on writing. */
    claim.bytes = wide_scale(wide_count(row->origin->bytes), 2, 1);
    claim.bytes = claim.max_bytes > 0 ? setup_smaller(claim.bytes, claim.max_bytes) : claim.bytes;
    if (claim.account == NULL || !setup_room_fits(room, &claim, why)) {
        return false;
    }
    setup_room_take(room, &claim);
    return true;
}

/* Skip the replacement, or else say what it changes. */
static void judge_replacement(const struct setup_facts *facts, struct setup_upgrade *row)
{
    const char *origin = row->origin->name, *obstacle = setup_mirror_obstacle(facts, row->origin);
    if (obstacle != NULL) {
        row->state = SETUP_MIRROR_SKIPPED;
        (void)snprintf(row->why, sizeof(row->why), "its origin is %.480s", obstacle);
    } else if (is_read_by_stream(row->account, row->name)) {
        setup_upgrade_skip(row, "another stream mirrors or sources it");
    } else if (row->yields_to_copy) {
        (void)snprintf(row->why, sizeof(row->why),
                       "the copy %.255s takes its place, and cannot take or hold back jobs",
                       row->copy);
    } else if (row->stalled_ns != 0) {
        text_copy(row->why, sizeof(row->why), "it is full, and has stopped copying");
    } else {
        (void)snprintf(row->why, sizeof(row->why),
                       row->is_quiet ? "the new one answers no gets of %.255s, also in an outage"
                                     : "the new one answers the gets of %.255s",
                       origin);
    }
}

/* ---- the rows ---- */

struct search {
    const struct setup_facts *facts;
    const struct config_list *archives, *adopted;
    const struct setup_account *account;
    struct setup_upgrades *out;
};

/* The stream of this name in this region, unless it is an archive. */
static const struct ready_stream *find_in(const struct search *search, const char *region,
                                          const char *name)
{
    const struct ready_stream *stream =
        ready_find_stream(&search->facts->inventory, search->account->key, name);
    return stream != NULL && text_equal(stream->region, region) &&
                   !setup_is_listed(search->archives, search->account, name)
               ? stream
               : NULL;
}

/* True if the queue has a copy, or its mirror's row, which is the last one, gives it one. */
static bool has_or_gets_copy(const struct search *search, const struct ready_stream *origin,
                             const struct ready_stream *mirror)
{
    const struct setup_upgrades *all = search->out;
    const struct setup_upgrade *last = all->count > 0 ? &all->rows[all->count - 1] : NULL;
    return stream_config_of_text(mirror->config).is_queue_copy ||
           (last != NULL && last->origin == origin && last->yields_to_copy &&
            last->state == SETUP_MIRROR_MISSING);
}

static void find_tail(const struct search *search, const struct ready_stream *origin)
{
    struct setup_upgrade row = {
        .account = search->account, .origin = origin, .region = origin->region, .is_tail = true};
    const struct ready_stream *tail =
        tail_mirror_name(origin->name, row.name) ? find_in(search, row.region, row.name) : NULL;
    struct json_span config = json_span_text(tail != NULL ? tail->config : NULL);
    const struct ready_stream *mirror = setup_find_mirror(search->account, origin);
    if (!tail_mirror_has_source(config, origin->name) || mirror == NULL) {
        return;
    }
    row.yields_to_copy = has_or_gets_copy(search, origin, mirror);
    text_copy(row.why, sizeof(row.why),
              row.yields_to_copy ? "a queue with a copy has no tail mirror" : "");
    if (row.why[0] != '\0' || !auto_mark_is_set(config)) {
        search->out->rows[search->out->count++] = row;
    }
}

/* A quiet mirror whose origin no longer needs one does no harm, so only the team's wish replaces it. */
static bool choose_quiet(const struct search *search, const struct ready_stream *origin,
                         const struct ready_stream *existing)
{
    if (setup_is_queue(origin) ||
        setup_is_listed(&search->facts->read_from_mirrors, search->account, origin->name)) {
        return false;
    }
    return stream_config_of_text(existing->config).mirror.is_quiet ||
           (setup_wants_quiet(search->facts, origin) &&
            search->account->has_quiet_import == TRI_YES);
}

static struct stream_state state_of(const struct ready_stream *stream)
{
    return (struct stream_state){.messages = (uint64_t)wide_count(stream->msgs),
                                 .bytes = (uint64_t)wide_count(stream->bytes),
                                 .last_seq = stream->last_seq};
}

static int64_t find_stall(const struct ready_stream *origin, const struct ready_stream *mirror)
{
    const struct stream_config config = stream_config_of_text(mirror->config);
    const struct stream_state own = state_of(mirror), of_origin = state_of(origin);
    return full_mirror_has_refused(&config, &own, &of_origin) ? mirror->created_ns : 0;
}

/* Add the row, unless the mirror needs nothing. */
static void judge_mirror(const struct search *search, struct setup_upgrade *row,
                         const struct ready_stream *existing)
{
    const struct stream_config config = stream_config_of_text(existing->config);
    const char *own_kind = find_own_kind(row->origin, existing);
    bool is_marked = auto_mark_is_set(config.raw);
    if (!row->is_begun && row->stalled_ns == 0 && upgrade_is_current(row, &config)) {
        row->copy[0] = '\0';
        if (is_marked || own_kind != NULL) {
            return;
        }
    }
    if (upgrade_is_in_run(search->facts, row, row->why)) {
        row->state = SETUP_MIRROR_SKIPPED;
    } else if (own_kind != NULL && !row->is_begun) {
        setup_upgrade_skip(row, own_kind);
    } else if (!is_marked && !row->is_begun &&
               !setup_is_listed(search->adopted, search->account, row->name)) {
        setup_upgrade_skip(row, "it lacks farshore's mark, so it may be your own");
        if (row->yields_to_copy) {
            (void)snprintf(row->why, sizeof(row->why),
                           "it can take or hold back jobs, but may be your own; to replace it with "
                           "a copy, add --adopt %.100s/%.255s",
                           row->account->name, row->name);
        }
        search->out->unadopted += row->yields_to_copy ? 0 : 1;
    } else if (row->copy[0] != '\0') {
        judge_replacement(search->facts, row);
    } else {
        (void)snprintf(row->why, sizeof(row->why),
                       "with farshore's mark, the observer erases from it what %.255s has removed",
                       row->origin->name);
    }
    search->out->rows[search->out->count++] = *row;
}

/* A queue's mirror may have any name, and a failover leaves it beside the queue. False if there is none. */
static bool find_queue_mirror(const struct search *search, const struct ready_stream *origin)
{
    const struct setup_account *account = search->account;
    struct setup_upgrade row = {.account = account, .origin = origin, .yields_to_copy = true};
    for (size_t i = 0; i < account->stream_count; i++) {
        const struct ready_stream *mirror = &account->streams[i];
        bool is_in_pair = text_equal(mirror->region, search->facts->primary) ||
                          text_equal(mirror->region, search->facts->standby);
        if (is_in_pair && setup_is_mirror_of(mirror, origin->name) && !setup_is_own(mirror->name) &&
            !stream_config_of_text(mirror->config).is_queue_copy &&
            !setup_is_listed(search->archives, account, mirror->name) &&
            queue_copy_other_name(origin->name, mirror->name, row.copy)) {
            row.region = mirror->region;
            text_copy(row.name, sizeof(row.name), mirror->name);
            judge_mirror(search, &row, mirror);
            return true;
        }
    }
    return false;
}

static void find_mirror(const struct search *search, const struct ready_stream *origin)
{
    const struct setup_facts *facts = search->facts;
    struct setup_upgrade row = {
        .account = search->account,
        .origin = origin,
        .region = text_equal(origin->region, facts->primary) ? facts->standby : facts->primary};
    if (snprintf(row.name, sizeof(row.name), "%s" MIRROR_SUFFIX, origin->name) >=
            (int)sizeof(row.name) ||
        !move_copy_name(row.region, origin->name, row.copy)) {
        return;
    }
    const struct ready_stream *mirror = find_in(search, row.region, row.name);
    const struct ready_stream *copy = find_in(search, row.region, row.copy);
    char permanent[STREAM_NAME_BYTES] = "";
    row.is_begun = copy != NULL && setup_is_mirror_of(copy, origin->name) &&
                   move_copy_read(row.copy, json_span_text(copy->config), permanent) &&
                   text_equal(permanent, row.name);
    const struct ready_stream *existing = mirror != NULL || !row.is_begun ? mirror : copy;
    if (existing == NULL || !setup_is_mirror_of(existing, origin->name) ||
        setup_is_listed(search->archives, search->account, row.name)) {
        return;
    }
    row.is_quiet = choose_quiet(search, origin, existing);
    row.stalled_ns = find_stall(origin, existing);
    judge_mirror(search, &row, existing);
}

bool setup_upgrades_find(const struct setup_facts *facts, const struct config_list *archives,
                         const struct config_list *patterns, const struct config_list *adopted,
                         struct setup_upgrades *out)
{
    *out = (struct setup_upgrades){
        .rows = calloc(2 * (size_t)facts->inventory.stream_count + 1, sizeof(*out->rows)),
        .found_ns = clock_wall_ns()};
    for (size_t i = 0; out->rows != NULL && i < facts->account_count; i++) {
        const struct search search = {facts, archives, adopted, &facts->accounts[i], out};
        const struct setup_account *account = search.account;
        bool is_known = setup_supports_quiet_mirrors(facts) && account->list_error[0] == '\0';
        for (size_t k = 0; is_known && k < account->stream_count; k++) {
            const struct ready_stream *origin = &account->streams[k];
            bool is_in_pair = text_equal(origin->region, facts->primary) ||
                              text_equal(origin->region, facts->standby);
            if (is_in_pair && setup_is_origin(origin) && !setup_is_own(origin->name) &&
                (patterns->count == 0 || setup_is_listed(patterns, account, origin->name))) {
                if (!setup_wants_copy(facts, origin) || !find_queue_mirror(&search, origin)) {
                    find_mirror(&search, origin);
                }
                find_tail(&search, origin);
            }
        }
    }
    return out->rows != NULL;
}

/* ---- what only the servers know ---- */

struct queries {
    struct api *api;
    struct setup_upgrade *rows;
};

static void note_excess(struct setup_upgrade *row, const struct upgrade_streams *now)
{
    const struct stream_state *mirror = &now->mirror.state, *origin = &now->origin.state;
    size_t length = strlen(row->why);
    if (mirror->messages > origin->messages) {
        (void)snprintf(row->why + length, sizeof(row->why) - length,
                       "; messages that only the old one has kept: about %" PRIu64,
                       mirror->messages - origin->messages);
    }
}

static void query_row(void *context, size_t index)
{
    const struct queries *queries = context;
    struct setup_upgrade *row = &queries->rows[index];
    struct upgrade_reads reads = {0};
    if (!setup_upgrade_replaces(row)) {
        return;
    }
    const struct upgrade_step step = upgrade_query(queries->api, row, &reads);
    if (step.action == UPGRADE_STOP) {
        setup_upgrade_skip(row, step.why);
    } else if (!row->yields_to_copy) {
        note_excess(row, &reads.now);
    }
    upgrade_reads_end(&reads);
}

void setup_upgrades_query(struct api *api, const struct setup_facts *facts,
                          struct setup_upgrades *upgrades)
{
    api_together(api, upgrades->count, query_row, &(struct queries){api, upgrades->rows});
    for (struct setup_upgrade *row = upgrades->rows; row < upgrades->rows + upgrades->count;
         row++) {
        char why[ERR_TEXT_BYTES] = "";
        AUTO_FREE struct setup_room *room =
            setup_upgrade_replaces(row) ? setup_room_open(facts) : NULL;
        if (room != NULL && !upgrade_book_copy(room, facts, row, why)) {
            row->state = SETUP_MIRROR_FAILED;
            (void)snprintf(row->why, sizeof(row->why), UPGRADE_MISFIT "%.400s", why);
        }
    }
}

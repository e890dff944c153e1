/*
 * orphans_find.c - find farshore's copies of deleted and recreated streams, and prove that.
 *
 * How:   the lists only select candidates, because they lack a stream without a leader. Only the meta
 *        leader's reply that there is no such stream proves a deletion.
 * Rules: a JetStream domain that was rebuilt lacks its streams too, and is younger than their mirrors.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "actions/streams/stored_message.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/auto_mark.h"
#include "farshore/core/formats/copy_compare.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/listed.h"
#include "farshore/core/formats/pair_notes.h"
#include "farshore/core/formats/queue_copy.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/util/json_out.h"
#include "orphans_impl.h"

/* One account's streams, for the copies in one JetStream. */
struct search {
    struct orphans *self;
    const char *key;
    char name[ACCOUNT_BYTES];
    size_t at, far; /* indexes of upkeep.regions: of the copies, and of their origins */
    struct stream_list lists[2];
    int64_t built_ns[2]; /* across domains: when each got its lock bucket; 0 unknown */
};

static bool is_archive(const struct search *search, const char *stream)
{
    const struct orphans_options *options = search->self->options;
    const char *const accounts[] = {search->key, search->name};
    for (size_t i = 0; i < 2 * options->archive_count; i++) {
        char name[ACCOUNT_BYTES + STREAM_NAME_BYTES];
        const char *entry = options->archives[i / 2];
        (void)snprintf(name, sizeof(name), "%s/%s", accounts[i % 2], stream);
        if (coverage_accepts(entry, strlen(entry), name)) {
            return true;
        }
    }
    return false;
}

/* What the lists suggest. An origin that is younger than its mirror needs a closer look. */
static enum orphan_action guess(const struct search *search, const struct stream_info *copy,
                                struct json_span origin)
{
    const struct orphan_evidence evidence = {
        .copy = copy->raw, .origin = origin, .keep_ns = search->self->options->keep_ns};
    enum orphan_action action = orphan_judge(&evidence);
    if (action != ORPHAN_NONE || !copy->config.is_mirror) {
        return action;
    }
    return stream_info_of(origin).created_ns > copy->created_ns ? ORPHAN_ARCHIVE : ORPHAN_NONE;
}

/* The subjects that are reserved beside the mirrors, and that no origin has. A fence hides an origin's. */
static char *find_reservations(const struct search *search)
{
    struct json_span notes = upkeep_list_find(&search->lists[search->at], PAIR_NOTES);
    TEXT_BUF(text);
    struct json_out json = json_out(&text);
    json_open(&json, NULL, '[');
    for (struct json_list list = json_list(notes, "config.subjects"); json_list_string(&list);) {
        char literal[NATS_SUBJECT_BYTES];
        const struct stream_list *far = &search->lists[search->far];
        bool is_used = !json_get_text(list.item, "", literal, sizeof(literal)) ||
                       strcmp(literal, PAIR_NOTES_SUBJECT) == 0;
        for (size_t i = 0; i < far->count && !is_used; i++) {
            struct json_span config = json_get(json_span_text(far->rows[i].info), "config");
            is_used = pair_subjects_match(json_get(config, "subjects"), literal) ||
                      config_is_fenced(config.text, config.length);
        }
        if (!is_used) {
            json_raw_span(&json, NULL, list.item);
        }
    }
    json_close(&json, ']');
    return text.has_failed ? NULL : strdup(text.text);
}

static struct orphan *take_row(const struct search *search, const char *origin)
{
    struct orphans *self = search->self;
    const char *region = self->upkeep->regions[search->at];
    for (size_t i = 0; i < self->count; i++) {
        struct orphan *row = &self->rows[i];
        if (row->region == region && text_equal(row->origin, origin) &&
            text_equal(row->account_key, search->key)) {
            return row;
        }
    }
    struct orphan *rows = reallocarray(self->rows, self->count + 1, sizeof(*rows));
    if (rows == NULL) {
        orphans_report(self, UPKEEP_UNKNOWN, "out of memory");
        return NULL;
    }
    self->rows = rows;
    struct orphan *row = &rows[self->count++];
    *row = (struct orphan){.region = region, .origin_region = self->upkeep->regions[search->far]};
    text_copy(row->account_key, sizeof(row->account_key), search->key);
    text_copy(row->account, sizeof(row->account), search->name);
    text_copy(row->origin, sizeof(row->origin), origin);
    return row;
}

static void add_copy(struct orphan *row, enum orphan_part part, const char *name,
                     struct json_span info, enum orphan_action action)
{
    if (row->copies[part].name[0] == '\0') {
        text_copy(row->copies[part].name, sizeof(row->copies[part].name), name);
        row->bytes += action == ORPHAN_ARCHIVE ? stream_info_of(info).state.bytes : 0;
    }
}

static bool may_be_rebuilt(const struct search *search, const char *name, int64_t created_ns)
{
    int64_t built_ns = search->built_ns[search->far];
    if (search->at == search->far || (built_ns > 0 && built_ns < created_ns)) {
        return false;
    }
    orphans_report(search->self, UPKEEP_FAILED,
                   "%s/%s stays: %s may have lost its streams, because its lock bucket is missing "
                   "or younger than this mirror",
                   search->name, name, search->self->upkeep->regions[search->far]);
    return true;
}

static void consider(const struct search *search, const struct listed_stream *copy)
{
    char origin[STREAM_NAME_BYTES], tail[STREAM_NAME_BYTES];
    struct json_span info = json_span_text(copy->info);
    const struct stream_info found = stream_info_of(info);
    bool is_mirror = json_get_text(found.config.mirror.name, "", origin, sizeof(origin));
    bool is_copy = is_mirror || tail_mirror_origin(copy->name) != NULL;
    bool is_of_far = found.config.mirror.is_external == (search->at != search->far);
    if (!is_copy || !is_of_far || !auto_mark_is_set(found.config.raw) ||
        is_archive(search, copy->name)) {
        return;
    }
    if (!is_mirror) {
        text_copy(origin, sizeof(origin), tail_mirror_origin(copy->name));
    }
    enum orphan_action action =
        guess(search, &found, upkeep_list_find(&search->lists[search->far], origin));
    search->self->waiting += is_mirror && action == ORPHAN_WAIT ? 1 : 0;
    if (action <= ORPHAN_WAIT || strchr(origin, '\\') != NULL ||
        may_be_rebuilt(search, copy->name, found.created_ns)) {
        return;
    }
    struct orphan *row = take_row(search, origin);
    if (row == NULL) {
        return;
    }
    add_copy(row, is_mirror ? PART_MIRROR : PART_TAIL, copy->name, info, action);
    if (search->at != search->far && row->reservations == NULL) {
        row->reservations = find_reservations(search);
    } else if (is_mirror &&
               (found.config.is_queue_copy ? queue_copy_pages_name(copy->name, tail)
                                           : tail_mirror_name(origin, tail)) &&
               (info = upkeep_list_find(&search->lists[search->at], tail)).length > 0) {
        add_copy(row, PART_TAIL, tail, info, action);
    }
}

static void read_account_name(struct api *api, struct search *search)
{
    API_REPLY(reply);
    struct account_id id;
    const struct api_request request = {.region = search->self->upkeep->lock_region,
                                        .subject = SYS_USER_INFO};
    bool is_named = api_read(api, &request, &reply, NULL) == ST_OK && reply.outcome == OUTCOME_OK &&
                    account_read_user_info(reply.body.text, reply.body.length, &id) &&
                    id.name[0] != '\0';
    text_copy(search->name, sizeof(search->name), is_named ? id.name : search->key);
}

/* False if a lock stream is silent, or the account that has the locks does not respond. */
static bool search_account(struct search *search, bool is_home)
{
    const struct upkeep *upkeep = search->self->upkeep;
    struct api *api = api_in_account(upkeep->api, search->key);
    size_t count = upkeep->regions[1] != NULL ? 2 : 1;
    struct err err = {0};
    enum fs_status status = ST_OK;
    bool lacks_lock = false;
    read_account_name(api, search);
    for (size_t i = 0; i < count && status == ST_OK; i++) {
        status = upkeep_list(api, upkeep->regions[i], &search->lists[i], &err);
        lacks_lock = lacks_lock || search->lists[i].lacks_lock;
        if (is_home) {
            search->built_ns[i] =
                stream_info_of(upkeep_list_find(&search->lists[i], "KV_FARSHORE_LOCK")).created_ns;
        }
    }
    if (status != ST_OK || lacks_lock) {
        orphans_report(search->self, UPKEEP_UNKNOWN, "account %s: %s", search->name,
                       status != ST_OK ? err.text : "a lock stream does not respond");
    }
    for (search->at = 0; status == ST_OK && search->at < count; search->at++) {
        search->far = count - 1 - search->at;
        for (size_t i = 0; i < search->lists[search->at].count; i++) {
            consider(search, &search->lists[search->at].rows[i]);
        }
    }
    upkeep_list_end(&search->lists[0]);
    upkeep_list_end(&search->lists[1]);
    return !lacks_lock && (status == ST_OK || !is_home);
}

static int compare_sizes(const void *a, const void *b)
{
    const struct orphan *left = a, *right = b;
    return (left->bytes > right->bytes) - (left->bytes < right->bytes);
}

static const char *key_at(const struct api_accounts *accounts, size_t index)
{
    const char *key = accounts->keys.text;
    while (index-- > 0) {
        key += strlen(key) + 1;
    }
    return key;
}

bool orphans_find(struct orphans *self)
{
    struct api_accounts accounts;
    struct search search = {.self = self};
    api_accounts(self->upkeep->api, self->upkeep->lock_region, &accounts);
    bool is_calm = accounts.home < accounts.count;
    if (accounts.unknown[0] != '\0' || !is_calm) {
        orphans_report(self, UPKEEP_UNKNOWN, "nats.operator.app: %s",
                       accounts.unknown[0] != '\0' ? accounts.unknown : "no login is connected");
    }
    for (size_t i = 0; is_calm && i < accounts.count; i++) {
        search.key = key_at(&accounts, (accounts.home + i) % accounts.count);
        is_calm = search_account(&search, i == 0);
    }
    strbuf_destroy(&accounts.keys);
    if (self->count > 0) {
        qsort(self->rows, self->count, sizeof(*self->rows), compare_sizes);
    }
    return is_calm;
}

/* ---- the proof ---- */

static enum fs_status read_shared(struct api *api, const struct orphan *orphan,
                                  struct orphan_evidence *evidence, struct err *err)
{
    API_REPLY(reply);
    struct stored_message message = {0};
    const struct stream_state origin = stream_info_of(evidence->origin).state;
    enum fs_status status = ST_END;
    if (origin.messages > 0 && evidence->copy.length > 0) {
        status = stored_message_query(api, orphan->region, orphan->copies[PART_MIRROR].name,
                                      origin.first_seq, &reply, &message, err);
    }
    evidence->shared_ns = status == ST_OK ? message.at_ns : 0;
    return status == ST_END ? ST_OK : status;
}

/* The origin is read last, so a mirror that follows it cannot seem to be ahead. */
enum fs_status orphans_prove(const struct orphans *self, struct orphan *orphan, struct err *err)
{
    struct api *api = api_in_account(self->upkeep->api, orphan->account_key);
    struct orphan_evidence evidence = {.keep_ns = self->options->keep_ns};
    struct json_span infos[PARTS] = {0};
    API_REPLY(reply);
    enum fs_status status = ST_OK;
    for (size_t part = 0; part < PARTS; part++) {
        struct orphan_copy *copy = &orphan->copies[part];
        copy->action = ORPHAN_NONE;
        if (status == ST_OK && copy->name[0] != '\0') {
            status = upkeep_read(api, orphan->region, copy->name, &copy->info, &infos[part], err);
        }
    }
    if (status == ST_OK) {
        status =
            upkeep_read(api, orphan->origin_region, orphan->origin, &reply, &evidence.origin, err);
    }
    const struct stream_config mirror = stream_info_of(infos[PART_MIRROR]).config;
    if (stream_config_mirrors(&mirror, orphan->origin)) {
        evidence.copy = infos[PART_MIRROR];
    }
    TRY(status);
    TRY(read_shared(api, orphan, &evidence, err));
    orphan->has_origin = evidence.origin.length > 0;
    orphan->copies[PART_MIRROR].action = evidence.of_mirror = orphan_judge(&evidence);
    evidence.copy = infos[PART_TAIL];
    /* A queue's pages take the place of a tail mirror, and go with their copy. */
    bool goes = infos[PART_TAIL].length > 0 && evidence.of_mirror > ORPHAN_WAIT &&
                evidence.of_mirror != ORPHAN_KEEP;
    orphan->copies[PART_TAIL].action = !mirror.is_queue_copy ? orphan_judge(&evidence)
                                       : goes                ? evidence.of_mirror
                                                             : ORPHAN_NONE;
    return ST_OK;
}

/*
 * upgrade_step.c - see upgrade_step.h.
 *
 * See: tests/unit/setup/test_setup_upgrade.c
 */
#include "upgrade_step.h"

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/core/formats/auto_mark.h"
#include "farshore/core/formats/copy_compare.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/move_copy.h"
#include "farshore/core/formats/quiet_mirror.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/small_json.h"

#define SILENT_NS (3 * NS_PER_S) /* an idle origin sends a heartbeat each second */

bool upgrade_is_current(const struct setup_upgrade *row, const struct stream_config *mirror)
{
    return !row->yields_to_copy && mirror->mirror.is_quiet == row->is_quiet;
}

/* ---- the decision ---- */

/* Why the stream may hold what no new mirror would get, or may not be deleted; NULL if neither. */
static const char *find_obstacle(const struct setup_upgrade *row, const struct stream_info *origin,
                                 const struct stream_info *stream)
{
    struct copy_state of_origin, own;
    if (!stream_config_mirrors(&stream->config, row->origin->name) ||
        !stream_info_is_in(stream, row->region) || stream->cluster.is_moving) {
        return "it has been promoted or moved";
    }
    if (!copy_state_read(origin->raw, &of_origin) || !copy_state_read(stream->raw, &own)) {
        return "the servers did not report its state or its origin's";
    }
    if (copy_is_of_predecessor(&of_origin, &own) && !copy_has_restored_end(&of_origin, &own) &&
        !copy_is_compared(copy_read_compared(stream->config.raw), of_origin.created_ns)) {
        return COPY_RECREATED;
    }
    if (own.last_seq > of_origin.last_seq || json_has(origin->raw_state, "lost")) {
        return "its origin has lost messages, so the mirror may have their only copy";
    }
    return stream->consumer_count > 0 ? "it has consumers, which would be deleted with it" : NULL;
}

/* Does the new stream follow the origin, and have all that the origin and the old stream share? */
static bool has_messages(const struct stream_info *new, const struct stream_info *old,
                         const struct stream_info *origin)
{
    const struct stream_link *link = &new->mirror;
    if (link->active_ns < 0 || link->active_ns > SILENT_NS || link->error.length > 0) {
        return false;
    }
    bool has_start = new->state.first_seq <= origin->state.first_seq ||
                     new->state.first_seq <= old->state.first_seq || origin->state.messages == 0;
    /* No mirror reaches a sequence after the last message that its origin still has. */
    bool has_end = new->state.last_seq >= old->state.last_seq ||
                   (link->lag == 0 && new->state.messages >= origin->state.messages);
    return has_start && has_end;
}

static uint64_t count_current(const struct stream_info *info)
{
    uint64_t count = 1;
    for (struct stream_peers peer = stream_peers_of(info->cluster.replicas);
         stream_peers_next(&peer);) {
        count += peer.is_current ? 1 : 0;
    }
    return count;
}

/* Delete one of the two streams, once the other is as good. */
static struct upgrade_step replace(const struct setup_upgrade *row,
                                   const struct upgrade_streams *now, bool deletes_copy)
{
    const struct stream_info *old = deletes_copy ? &now->copy : &now->mirror;
    const struct stream_info *new = deletes_copy ? &now->mirror : &now->copy;
    const char *why = find_obstacle(row, &now->origin, old);
    if (why != NULL) {
        return (struct upgrade_step){UPGRADE_STOP, deletes_copy, why};
    }
    if (!stream_config_mirrors(&new->config, row->origin->name) ||
        !stream_info_is_in(new, row->region)) {
        return (struct upgrade_step){UPGRADE_STOP, deletes_copy, "its replacement has changed"};
    }
    if (!has_messages(new, old, &now->origin)) {
        return (struct upgrade_step){UPGRADE_WAIT, !deletes_copy, "has not caught up"};
    }
    if (new->config.num_replicas < old->config.num_replicas) {
        return (struct upgrade_step){UPGRADE_ADD_REPLICAS, !deletes_copy, NULL};
    }
    if (count_current(new) < new->config.num_replicas) {
        return (struct upgrade_step){UPGRADE_WAIT, !deletes_copy, "has replicas that are behind"};
    }
    return (struct upgrade_step){UPGRADE_DELETE, deletes_copy, NULL};
}

/* The copy advances only past the jobs that its pages have, which proves it. */
static struct upgrade_step yield_to_copy(const struct setup_upgrade *row,
                                         const struct upgrade_streams *now)
{
    const struct stream_info *copy = &now->copy;
    if (!now->mirror.has_config) {
        return copy->has_config ? (struct upgrade_step){UPGRADE_DONE, false, NULL}
                                : (struct upgrade_step){UPGRADE_STOP, false, "it was deleted"};
    }
    const char *why = find_obstacle(row, &now->origin, &now->mirror);
    if (why != NULL) {
        return (struct upgrade_step){UPGRADE_STOP, false, why};
    }
    if (!copy->has_config) {
        return (struct upgrade_step){UPGRADE_CREATE, true, NULL};
    }
    if (!copy->config.is_queue_copy || !stream_config_mirrors(&copy->config, row->origin->name)) {
        return (struct upgrade_step){UPGRADE_STOP, false, "another stream has its copy's name"};
    }
    if (copy->state.last_seq < row->origin->last_seq) {
        return (struct upgrade_step){UPGRADE_WAIT, true, "has not caught up"};
    }
    return (struct upgrade_step){UPGRADE_DELETE, false, NULL};
}

struct upgrade_step upgrade_next_step(const struct setup_upgrade *row,
                                      const struct upgrade_streams *now)
{
    const struct stream_info *origin = &now->origin;
    bool is_origin = origin->has_config && !origin->config.is_mirror && !origin->config.is_fenced;
    if (!is_origin || !stream_info_is_in(origin, row->origin->region) ||
        origin->cluster.is_moving) {
        return (struct upgrade_step){UPGRADE_STOP, false,
                                     "its origin was deleted, fenced or moved"};
    }
    if (row->yields_to_copy) {
        return yield_to_copy(row, now);
    }
    if (!now->mirror.has_config) {
        return now->copy.has_config ? (struct upgrade_step){UPGRADE_CREATE, false, NULL}
                                    : (struct upgrade_step){UPGRADE_STOP, false, "it was deleted"};
    }
    bool is_stalled = row->stalled_ns != 0 && now->mirror.created_ns == row->stalled_ns;
    bool is_current = !is_stalled && upgrade_is_current(row, &now->mirror.config);
    const char *why = is_current ? NULL : find_obstacle(row, origin, &now->mirror);
    if (now->copy.has_config) {
        /* A mirror that has to stay needs no copy either. */
        return replace(row, now, is_current || why != NULL);
    }
    return (struct upgrade_step){is_current    ? UPGRADE_DONE
                                 : why != NULL ? UPGRADE_STOP
                                               : UPGRADE_CREATE,
                                 !is_current && why == NULL, why};
}

/* ---- the config ---- */

static enum fs_status put_plain(const struct setup_upgrade *row, const struct upgrade_streams *now,
                                bool is_copy, struct strbuf *out, struct err *err)
{
    const struct stream_config *model = is_copy ? &now->mirror.config : &now->copy.config;
    const struct edit notes[] = {
        {"_nats.ver", NULL}, {"_nats.level", NULL}, {QUIET_MIRROR_KEY, NULL}};
    TEXT_BUF_IN(name, out->alloc);
    TEXT_BUF_IN(bare, out->alloc);
    TEXT_BUF_IN(noted, out->alloc);
    strbuf_put_json(&name, is_copy ? row->copy : row->name);
    bool allows_gets = model->allow_direct || now->origin.config.allow_direct;
    const struct edit edits[] = {{"name", name.text},
                                 {"mirror", JSON_BODY(JSON_TEXT("name", row->origin->name))},
                                 {"allow_direct", allows_gets ? "true" : "false"}};
    TRY(edit_metadata(model->raw.text, model->raw.length, notes, ARRAY_COUNT(notes), &bare, err));
    TRY(edit_with_note(bare.text, bare.length, NULL, MOVE_COPY_KEY, is_copy ? row->name : NULL,
                       &noted, err));
    return edit_object(noted.text, noted.length, edits, ARRAY_COUNT(edits), out, err);
}

enum fs_status upgrade_put_config(const struct setup_upgrade *row,
                                  const struct upgrade_streams *now, bool is_copy,
                                  struct strbuf *out, struct err *err)
{
    TEXT_BUF_IN(plain, out->alloc);
    TEXT_BUF_IN(quiet, out->alloc);
    TRY(put_plain(row, now, is_copy, &plain, err));
    if (row->is_quiet) {
        TRY(quiet_mirror_put(json_span_buf(&plain), &quiet, err));
    }
    return auto_mark_put(json_span_buf(row->is_quiet ? &quiet : &plain), out, err);
}

/* ---- the servers ---- */

/* False unless the stream's leader replies, or the stream does not exist. */
static bool read_stream(struct api *api, const char *region, const char *name,
                        struct api_reply *reply, struct stream_info *out)
{
    const struct api_request request = {.region = region,
                                        .subject = JS_SUBJECT(JS_STREAM_INFO, name)};
    bool is_read = api_read(api, &request, reply, NULL) == ST_OK;
    *out = is_read && reply->outcome == OUTCOME_OK ? stream_info_of(json_span_buf(&reply->body))
                                                   : (struct stream_info){0};
    return is_read && (reply->code == JS_ERR_NO_STREAM || (out->has_config && out->is_led));
}

struct upgrade_step upgrade_query(struct api *api, const struct setup_upgrade *row,
                                  struct upgrade_reads *reads)
{
    struct upgrade_streams *now = &reads->now;
    api = api_in_account(api, row->account->key);
    /* The newer stream is read after the older one, or it would never reach that under constant writes. */
    bool has_copy = read_stream(api, row->region, row->copy, &reads->copy, &now->copy);
    if (!read_stream(api, row->region, row->name, &reads->mirror, &now->mirror)) {
        return (struct upgrade_step){UPGRADE_WAIT, false, "does not respond"};
    }
    if (now->copy.has_config && !upgrade_is_current(row, &now->mirror.config)) {
        has_copy = read_stream(api, row->region, row->copy, &reads->copy, &now->copy);
    }
    if (!has_copy) {
        return (struct upgrade_step){UPGRADE_WAIT, true, "does not respond"};
    }
    return read_stream(api, row->region, row->origin->name, &reads->origin, &now->origin)
               ? upgrade_next_step(row, now)
               : (struct upgrade_step){UPGRADE_WAIT, false, "has an origin that does not respond"};
}

void upgrade_reads_end(struct upgrade_reads *reads)
{
    api_reply_end(&reads->mirror);
    api_reply_end(&reads->copy);
    api_reply_end(&reads->origin);
}

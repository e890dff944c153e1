/*
 * orphan.c - decide what becomes of farshore's copy of a deleted or recreated stream.
 *
 * Facts: an update ends a mirror's direct gets only while no stream has its origin's name, and only
 *        on servers from 2.12.15 on: 2.10 and 2.11 keep the subscription. Before 2.15, a restart or a
 *        move can give a stream a new creation time, so there the messages have to differ too.
 * See:   include/farshore/core/formats/orphan.h; tests/unit/core/health/mirrors/test_orphans.c
 */
#include "farshore/core/formats/orphan.h"

#include "core/util/versions.h"
#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/core/formats/auto_mark.h"
#include "farshore/core/formats/copy_compare.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/json_out.h"
#include "farshore/core/util/wide.h"

int64_t orphan_read_time(struct json_span config)
{
    struct json_span note = json_member(json_get(config, "metadata"), ORPHAN_KEY);
    int64_t at_ns = 0;
    return json_get_time(note, "", &at_ns) ? wide_count(at_ns) : 0;
}

/* Servers from 2.11 on put their version into each config that they report. */
static bool is_reported_by(const struct stream_config *config, struct version least)
{
    char text[64];
    struct version version;
    return json_get_text(json_member(config->metadata, "_nats.ver"), "", text, sizeof(text)) &&
           version_parse(text, &version) && version_compare(&version, &least) >= 0;
}

/* Without a leader, a replica that has nothing yet may have replied. */
static bool read_led(const struct stream_info *info, struct copy_state *out)
{
    return copy_state_read(info->raw, out) && info->is_led && out->created_ns > 0 && out->at_ns > 0;
}

/* A mirror keeps its origin's timestamps, which rise with the sequence. */
static bool is_of_predecessor(const struct orphan_evidence *evidence,
                              const struct stream_config *origin_config,
                              const struct copy_state *origin, const struct copy_state *mirror)
{
    if (mirror->msgs > 0 ? !copy_is_of_predecessor(origin, mirror)
                         : origin->created_ns <= mirror->created_ns) {
        return false;
    }
    bool has_other_past =
        origin->msgs > 0 && evidence->shared_ns > 0 && evidence->shared_ns < origin->first_ns;
    bool is_new = is_reported_by(origin_config, (struct version){2, 15, 0}) &&
                  (origin->msgs == 0 || origin->first_ns >= origin->created_ns);
    return has_other_past || is_new || mirror->last_seq > origin->last_seq;
}

static enum orphan_action judge_with_origin(const struct orphan_evidence *evidence,
                                            const struct stream_config *config,
                                            const struct copy_state *copy, bool is_noted)
{
    const struct stream_info info = stream_info_of(evidence->origin);
    bool is_closed = info.config.is_mirror || info.config.is_half_restored || info.config.is_fenced;
    struct copy_state origin;
    if (!read_led(&info, &origin) || is_closed) {
        return ORPHAN_NONE;
    }
    bool is_outdated = false;
    if (config->is_queue_copy) {
        is_outdated = is_noted || copy->created_ns < origin.created_ns;
    } else if (config->is_mirror) {
        is_outdated = is_noted || is_of_predecessor(evidence, &info.config, &origin, copy);
    } else if (evidence->of_mirror == ORPHAN_ARCHIVE) {
        is_outdated = is_noted || copy->created_ns < origin.created_ns;
    } else { /* a held tail mirror may await the reconcile of a restored stream */
        is_outdated = is_noted && !tail_mirror_is_held(config->raw, NULL);
    }
    return is_outdated ? ORPHAN_ARCHIVE : ORPHAN_NONE;
}

/* In another JetStream domain a mirror has its origin's name, so clients find it whatever its config. */
static bool can_stay(const struct stream_config *config)
{
    return !config->mirror.is_external &&
           (!config->mirror_direct || is_reported_by(config, (struct version){2, 12, 15}));
}

enum orphan_action orphan_judge(const struct orphan_evidence *evidence)
{
    const struct stream_info info = stream_info_of(evidence->copy);
    const struct stream_config *config = &info.config;
    struct copy_state copy;
    if (!auto_mark_is_set(config->raw) || !read_led(&info, &copy)) {
        return ORPHAN_NONE;
    }
    int64_t deleted_at_ns = orphan_read_time(config->raw);
    bool is_noted = orphan_is_noted(deleted_at_ns, copy.created_ns);
    if (evidence->origin.length > 0) {
        return judge_with_origin(evidence, config, &copy, is_noted);
    }
    /* A failover holds the tail mirror and deletes the origin too, but it has promoted the mirror. */
    if (tail_mirror_is_held(config->raw, NULL) && !is_noted && evidence->of_mirror == ORPHAN_NONE) {
        return ORPHAN_NONE;
    }
    if (!can_stay(config)) {
        return ORPHAN_ARCHIVE;
    }
    /* Newer messages are of a stream that was created and deleted since. */
    if (!is_noted || copy.last_ns > deleted_at_ns || config->mirror_direct) {
        return ORPHAN_KEEP;
    }
    return wide_minus(copy.at_ns, deleted_at_ns) >= evidence->keep_ns ? ORPHAN_EXPIRE : ORPHAN_WAIT;
}

static enum fs_status put_edited(struct json_span config, const struct edit *notes, size_t count,
                                 struct strbuf *out, struct err *err)
{
    static const struct edit silent = {"mirror_direct", "false"};
    TEXT_BUF_IN(noted, out->alloc);
    TRY(edit_metadata(config.text, config.length, notes, count, &noted, err));
    return edit_object(noted.text, noted.length, &silent, 1, out, err);
}

enum fs_status orphan_put_kept(struct json_span info, struct strbuf *out, struct err *err)
{
    struct copy_state copy;
    const struct stream_info kept = stream_info_of(info);
    if (!read_led(&kept, &copy)) {
        return err_set(err, ST_INVALID, "STREAM.INFO returned no state");
    }
    /* The time is stored in milliseconds, and the other two may be from other servers' clocks. */
    int64_t at_ns = wide_later(copy.at_ns, wide_later(copy.created_ns, copy.last_ns));
    TEXT_BUF_IN(time, out->alloc);
    struct json_out json = json_out(&time);
    json_time(&json, NULL, wide_add(at_ns, NS_PER_MS));
    TRY(strbuf_check(&time, err));
    return put_edited(kept.config.raw, &(struct edit){ORPHAN_KEY, time.text}, 1, out, err);
}

enum fs_status orphan_put_saved(struct json_span config, struct strbuf *out, struct err *err)
{
    static const struct edit notes[] = {{AUTO_MARK_KEY, NULL}, {ORPHAN_KEY, NULL}};
    return put_edited(config, notes, ARRAY_COUNT(notes), out, err);
}

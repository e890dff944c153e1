/*
 * mirror_config.c - derive a new mirror's config from its origin's.
 *
 * Why:   a promoted stream keeps its mirror's limits, so the mirror must have the origin's.
 * How:   the origin's raw config is edited as for a demotion (plan_renew_mirror()), and then gets
 *        its name and placement. Members that this program does not know are copied.
 * Facts: a mirror of a bucket stalls at the first roll-up unless it allows them; sealing turns them
 *        off in the origin. An update cannot make a stream a work queue, so across domains, where the
 *        mirror is promoted in place, a work queue's mirror is one from the start. An interest stream's
 *        is not: without consumers it would store nothing.
 * See:   include/farshore/core/plan/mirror_config.h; tests/unit/setup/test_setup.c
 */
#include "farshore/core/plan/mirror_config.h"

#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/number.h"
#include "farshore/core/formats/auto_mark.h"
#include "farshore/core/formats/overrides.h"
#include "farshore/core/formats/promoted.h"
#include "farshore/core/formats/queue_copy.h"
#include "farshore/core/formats/quiet_mirror.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/plan/plan_step.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/small_json.h"

/* Drop what only an origin may have, and name the origin. */
static enum fs_status as_mirror(const struct mirror_spec *spec, struct strbuf *out, struct err *err)
{
    static const struct edit notes[] = {{PROMOTED_KEY, NULL},
                                        {AUTO_MARK_KEY, "\"true\""},
                                        {OVERRIDES_KEY, NULL},
                                        {QUIET_MIRROR_KEY, NULL}};
    TEXT_BUF_IN(wanted, out->alloc);
    TEXT_BUF_IN(config, out->alloc);
    JSON_PUT(&wanted, JSON_NESTED("mirror", JSON_TEXT("name", spec->origin),
                                  JSON_IF(spec->api != NULL,
                                          JSON_NESTED("external", JSON_TEXT("api", spec->api)))));
    TRY(strbuf_check(&wanted, err));
    TRY(edit_metadata(spec->config, strlen(spec->config), notes, ARRAY_COUNT(notes), &config, err));
    return plan_renew_mirror(config.text, config.length, wanted.text, wanted.length, out, err);
}

/*
 * The mirror of a queue has no consumers, so it keeps finished messages until a max_bytes that the caller
 * sets discards them. The origin's limits count only waiting ones, and would push those out.
 */
static enum fs_status as_queue_mirror(const struct mirror_spec *spec, struct strbuf *out,
                                      struct err *err)
{
    bool stays_queue = spec->api != NULL && stream_config_of_text(spec->config).is_queue;
    const struct edit edits[] = {{"retention", stays_queue ? "\"workqueue\"" : "\"limits\""},
                                 {"discard", "\"old\""},
                                 {"discard_new_per_subject", NULL},
                                 {"max_msgs", "-1"},
                                 {"max_msgs_per_subject", "-1"}};
    TEXT_BUF_IN(mirror, out->alloc);
    TRY(as_mirror(spec, &mirror, err));
    return edit_object(mirror.text, mirror.length, edits, ARRAY_COUNT(edits), out, err);
}

/* Give the mirror its name, placement and replicas, and what a bucket's mirror needs. */
static enum fs_status place(const struct mirror_spec *spec, const struct strbuf *mirror,
                            struct strbuf *out, struct err *err)
{
    char replicas[NUMBER_TEXT_BYTES];
    uint64_t count = stream_config_of_text(spec->config).num_replicas;
    count = count < spec->servers ? count : spec->servers;
    number_print_u64(replicas, count > 0 ? count : 1);
    TEXT_BUF_IN(plain_name, out->alloc);
    TEXT_BUF_IN(name, out->alloc);
    TEXT_BUF_IN(placement, out->alloc);
    STRBUF_PUT(&plain_name, spec->origin, spec->api != NULL ? "" : MIRROR_SUFFIX);
    strbuf_put_json(&name, plain_name.text);
    struct json_out json = json_out_object(&placement);
    json_text_if_any(&json, "cluster", spec->cluster);
    json_close(&json, '}');
    const struct edit edits[] = {
        {"name", name.text},
        {"placement", spec->api != NULL ? NULL : placement.text},
        {"num_replicas", replicas},
        {"sealed", NULL},
        {"template_owner", NULL},
        /* for buckets only */
        {"allow_rollup_hdrs", "true"},
        {"deny_purge", "false"},
        /* for object stores only: the mirror keeps the chunks of replaced objects */
        {"max_bytes", "-1"}};
    size_t unused = !stream_is_bucket(spec->origin) ? 3 : stream_is_kv(spec->origin) ? 1 : 0;
    return plain_name.has_failed || name.has_failed || placement.has_failed
               ? err_no_memory(err)
               : edit_object(mirror->text, mirror->length, edits, ARRAY_COUNT(edits) - unused, out,
                             err);
}

/* The copy stays empty, so it reserves no space. */
static enum fs_status place_copy(const struct mirror_spec *spec, const struct strbuf *mirror,
                                 struct strbuf *out, struct err *err)
{
    TEXT_BUF_IN(placed, out->alloc);
    TEXT_BUF_IN(unlimited, out->alloc);
    TEXT_BUF_IN(name, out->alloc);
    STRBUF_PUT(&name, spec->origin, COPY_SUFFIX);
    TRY(strbuf_check(&name, err));
    TRY(place(spec, mirror, &placed, err));
    TRY(edit_object(placed.text, placed.length, &(struct edit){"max_bytes", "-1"}, 1, &unlimited,
                    err));
    return queue_copy_put(json_span_buf(&unlimited), spec->origin, name.text, out, err);
}

enum fs_status mirror_put_config(const struct mirror_spec *spec, struct strbuf *out,
                                 struct err *err)
{
    const struct stream_config origin = stream_config_of_text(spec->config);
    TEXT_BUF_IN(mirror, out->alloc);
    TRY((origin.removes_acked ? as_queue_mirror : as_mirror)(spec, &mirror, err));
    if (spec->is_queue_copy) {
        return place_copy(spec, &mirror, out, err);
    }
    if (spec->may_be_quiet && spec->api == NULL && quiet_mirror_suits(&origin)) {
        AUTO(strbuf_destroy) struct strbuf plain = mirror;
        strbuf_init(&mirror, out->alloc);
        TRY(quiet_mirror_put(json_span_buf(&plain), &mirror, err));
    }
    return place(spec, &mirror, out, err);
}

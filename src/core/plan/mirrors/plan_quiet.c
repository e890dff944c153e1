/*
 * plan_quiet.c - see plan_quiet.h.
 *
 * Rules: the copy that gives a stream its name back is never quiet. It begins after the origin's delete,
 *        so it must not depend on the account's import.
 */
#include "plan_quiet.h"

#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/formats/quiet_mirror.h"

const char *plan_keep_quiet(struct plan *plan, const char *config, const char *former)
{
    if (!quiet_mirror_is_or_was(json_span_text(former)) ||
        stream_config_of_text(config).removes_acked) {
        return config;
    }
    struct strbuf text;
    strbuf_init(&text, plan->alloc);
    plan->has_failed =
        quiet_mirror_put(json_span_text(config), &text, NULL) != ST_OK || plan->has_failed;
    return plan_keep_end(plan, &text);
}

bool plan_has_quiet_mirror(const struct model *model, const char *account)
{
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        /* Most configs lack the prefix, and need no decoding. */
        if (text_equal(row->account, account) && row->gone_mono_ns == NEVER &&
            row->raw_config != NULL && strstr(row->raw_config, SHARE_MIRROR_API) != NULL &&
            stream_config_of_text(row->raw_config).mirror.is_quiet) {
            return true;
        }
    }
    return false;
}

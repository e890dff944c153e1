/*
 * quiet_mirror.c - see include/farshore/core/formats/quiet_mirror.h.
 *
 * See: tests/unit/core/formats/test_quiet_mirror.c; tests/integration/setup/quiet_mirrors.py
 */
#include "farshore/core/formats/quiet_mirror.h"

#include "farshore/base/array.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/small_json.h"

bool quiet_mirror_suits(const struct stream_config *origin)
{
    return origin->allow_direct && !origin->removes_acked;
}

bool quiet_mirror_is_or_was(struct json_span config)
{
    const struct stream_config view = stream_config_of(config);
    return view.is_mirror ? view.mirror.is_quiet
                          : json_member(view.metadata, QUIET_MIRROR_KEY).length > 0;
}

enum fs_status quiet_mirror_put(struct json_span config, struct strbuf *out, struct err *err)
{
    const struct json_span member = stream_config_of(config).mirror.raw;
    const struct edit external = {"external", JSON_BODY(JSON_TEXT("api", SHARE_MIRROR_API))};
    TEXT_BUF_IN(mirror, out->alloc);
    TEXT_BUF_IN(edited, out->alloc);
    TRY(edit_object(member.text, member.length, &external, 1, &mirror, err));
    const struct edit edits[] = {{"mirror", mirror.text}, {"mirror_direct", "false"}};
    TRY(edit_object(config.text, config.length, edits, ARRAY_COUNT(edits), &edited, err));
    return edit_with_note(edited.text, edited.length, NULL, QUIET_MIRROR_KEY, "true", out, err);
}

bool quiet_mirror_has_import(struct json_span account_detail)
{
    for (struct json_list list = json_list(account_detail, "imports"); json_list_object(&list);) {
        if (json_is_text(list.item, "local_subject", SHARE_MIRROR_IMPORT) &&
            json_is_text(list.item, "subject", SHARE_MIRROR_EXPORT) &&
            !json_is_true(list.item, "invalid")) {
            return true;
        }
    }
    return false;
}

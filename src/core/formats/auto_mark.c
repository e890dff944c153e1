/*
 * auto_mark.c - see include/farshore/core/formats/auto_mark.h.
 */
#include "farshore/core/formats/auto_mark.h"

#include "farshore/base/array.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/util/edit.h"

#define TRUE_TEXT "\"true\""

static bool has_key(struct json_span config, const char *key)
{
    return json_member(json_get(config, "metadata"), key).text != NULL;
}

enum fs_status auto_mark_put(struct json_span config, struct strbuf *out, struct err *err)
{
    static const struct edit edits[] = {{AUTO_MARK_KEY, TRUE_TEXT}, {AUTO_MARK_FORMER_KEY, NULL}};
    return edit_metadata(config.text, config.length, edits, ARRAY_COUNT(edits), out, err);
}

enum fs_status auto_mark_remove(struct json_span config, struct strbuf *out, struct err *err)
{
    static const struct edit edits[] = {{AUTO_MARK_KEY, NULL}, {AUTO_MARK_FORMER_KEY, TRUE_TEXT}};
    size_t count = has_key(config, AUTO_MARK_KEY) ? ARRAY_COUNT(edits) : 0;
    return edit_metadata(config.text, config.length, edits, count, out, err);
}

bool auto_mark_was_set(struct json_span config)
{
    return has_key(config, AUTO_MARK_KEY) || has_key(config, AUTO_MARK_FORMER_KEY);
}

bool auto_mark_is_set(struct json_span config)
{
    char name[STREAM_NAME_BYTES];
    if (!has_key(config, AUTO_MARK_KEY)) {
        return false;
    }
    const struct stream_config copy = stream_config_of(config);
    return copy.is_mirror ||
           (json_get_text(copy.name, "", name, sizeof(name)) && tail_mirror_origin(name) != NULL);
}

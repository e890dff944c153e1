/*
 * auto_mark.c - see include/farshore/core/formats/auto_mark.h.
 */
#include "farshore/core/formats/auto_mark.h"

#include "farshore/core/formats/stream_info.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/util/edit.h"

enum fs_status auto_mark_put(struct json_span config, struct strbuf *out, struct err *err)
{
    static const struct edit mark = {AUTO_MARK_KEY, "\"true\""};
    return edit_metadata(config.text, config.length, &mark, 1, out, err);
}

enum fs_status auto_mark_remove(struct json_span config, struct strbuf *out, struct err *err)
{
    static const struct edit mark = {AUTO_MARK_KEY, NULL};
    return edit_metadata(config.text, config.length, &mark, 1, out, err);
}

bool auto_mark_is_set(struct json_span config)
{
    char name[STREAM_NAME_BYTES];
    if (json_member(json_get(config, "metadata"), AUTO_MARK_KEY).text == NULL) {
        return false;
    }
    const struct stream_config copy = stream_config_of(config);
    return copy.is_mirror ||
           (json_get_text(copy.name, "", name, sizeof(name)) && tail_mirror_origin(name) != NULL);
}

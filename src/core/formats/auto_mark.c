/*
 * auto_mark.c - see include/farshore/core/auto_mark.h.
 */
#include "farshore/core/auto_mark.h"

#include "farshore/core/edit.h"
#include "farshore/core/tail_mirror.h"

enum fs_status auto_mark_put(struct json_span config, struct strbuf *out, struct err *err)
{
    static const struct edit mark = {AUTO_MARK_KEY, "\"true\""};
    return edit_metadata(config.text, config.length, &mark, 1, out, err);
}

bool auto_mark_is_set(struct json_span config)
{
    char name[STREAM_NAME_BYTES];
    return json_member(json_get(config, "metadata"), AUTO_MARK_KEY).text != NULL &&
           (json_type(config, "mirror") == JSON_OBJECT ||
            (json_get_text(config, "name", name, sizeof(name)) &&
             tail_mirror_origin(name) != NULL));
}

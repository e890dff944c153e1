/*
 * own_names.c - see include/farshore/core/formats/own_names.h.
 */
#include "farshore/core/formats/own_names.h"

#include <string.h>

#include "farshore/base/text.h"

#define KEPT "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_"

const char *own_name(char out[OWN_NAME_BYTES], const char *prefix, const char *region)
{
    size_t length = strlen(prefix);
    text_copy(out, OWN_NAME_BYTES, prefix);
    text_copy(out + length, OWN_NAME_BYTES - length, region);
    for (char *at = out + length; *(at += strspn(at, KEPT)) != '\0';) {
        *at = '_';
    }
    return out;
}

static bool has_prefix(const char *stream, const char *prefix)
{
    size_t length = strlen(prefix);
    return stream != NULL && strncmp(stream, prefix, length) == 0 && stream[length] != '\0';
}

bool own_is_regional_lock(const char *stream)
{
    return has_prefix(stream, OWN_LOCK_STREAM);
}

bool own_is_copy(const char *stream)
{
    return has_prefix(stream, OWN_STATE_COPY) || has_prefix(stream, OWN_JOURNAL_COPY);
}

bool own_is_lock(const char *stream)
{
    return own_is_regional_lock(stream) || text_equal(stream, "KV_FARSHORE_LOCK");
}

int64_t own_read_deployment_time(struct json_span config)
{
    int64_t created_ns = 0;
    (void)json_get_time(json_member(json_get(config, "metadata"), OWN_DEPLOYMENT_KEY), "",
                        &created_ns);
    return created_ns;
}

/*
 * watcher_fetch.c - write and parse the requests for a watcher's set-aside folders.
 *
 * See:   include/farshore/core/formats/watcher_fetch.h; tests/unit/gate/test_gate_folders.c
 */
#include "farshore/core/formats/watcher_fetch.h"

#include <string.h>

#include "farshore/base/hex.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/home_marker.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/util/json_out.h"
#include "farshore/core/util/small_json.h"

const char *watcher_subject(const char *subject, const char *server,
                            char out[WATCHER_SUBJECT_BYTES])
{
    text_copy(out, WATCHER_SUBJECT_BYTES - 1, subject);
    size_t length = strlen(out);
    out[length++] = '.';
    for (; *server != '\0' && length + 3 < WATCHER_SUBJECT_BYTES; server++) {
        unsigned char byte = (unsigned char)*server;
        if (byte > ' ' && byte <= '~' && strchr(".*>%", byte) == NULL) {
            out[length++] = *server;
        } else {
            out[length++] = '%';
            hex_print(out + length, server, 1);
            length += 2;
        }
    }
    out[length] = '\0';
    return out;
}

void watcher_key_print(const uint8_t key[WATCHER_KEY_BYTES], char out[2 * WATCHER_KEY_BYTES + 1])
{
    hex_print(out, key, WATCHER_KEY_BYTES);
}

static bool read_key(struct json_span value, uint8_t key[WATCHER_KEY_BYTES])
{
    char text[2 * WATCHER_KEY_BYTES + 1];
    if (!json_get_text(value, "", text, sizeof(text)) ||
        strspn(text, HEX_DIGITS) != sizeof(text) - 1) {
        return false;
    }
    for (size_t i = 0; i < WATCHER_KEY_BYTES; i++) {
        uint64_t byte = 0;
        (void)hex_parse(text + 2 * i, 2, &byte);
        key[i] = (uint8_t)byte;
    }
    return true;
}

bool watcher_key_is_granted(struct json_span config, const char *stream,
                            const uint8_t key[WATCHER_KEY_BYTES])
{
    uint8_t stored[WATCHER_KEY_BYTES];
    char marker[STREAM_NAME_BYTES];
    const struct stream_config holder = stream_config_of(config);
    bool is_mirror = stream_config_mirrors(&holder, stream) && !holder.mirror.is_external;
    bool is_marker = home_marker_name(stream, marker) && json_is_text(holder.name, "", marker);
    return (is_mirror || is_marker) &&
           read_key(json_member(holder.metadata, WATCHER_FETCH_KEY), stored) &&
           memcmp(stored, key, sizeof(stored)) == 0;
}

void watcher_fetch_put(const struct watcher_fetch *fetch, struct strbuf *out)
{
    char key[2 * WATCHER_KEY_BYTES + 1];
    watcher_key_print(fetch->key, key);
    JSON_PUT(out, JSON_TEXT("account_key", fetch->account_key), JSON_TEXT("stream", fetch->stream),
             JSON_TEXT("stamp", fetch->stamp), JSON_TEXT("key", key),
             JSON_UINT("chunk", fetch->chunk));
}

static bool read_name(struct json_span object, const char *key, char out[WATCHER_NAME_BYTES])
{
    return json_get_text(object, key, out, WATCHER_NAME_BYTES) && out[0] != '\0' && out[0] != '.' &&
           strchr(out, '/') == NULL;
}

bool watcher_fetch_parse(struct json_span object, struct watcher_fetch *out)
{
    *out = (struct watcher_fetch){0};
    return read_name(object, "account_key", out->account_key) &&
           read_name(object, "stream", out->stream) && read_name(object, "stamp", out->stamp) &&
           read_key(json_get(object, "key"), out->key) &&
           json_get_u64(object, "chunk", &out->chunk);
}

bool watcher_folder_parse(struct json_span object, struct watcher_folder *out)
{
    *out = (struct watcher_folder){.is_unidentified = json_is_true(object, "unidentified")};
    return read_name(object, "account_key", out->account_key) &&
           read_name(object, "stream", out->stream) && read_name(object, "stamp", out->stamp);
}

void watcher_folder_put(const struct watcher_folder *folder, struct json_out *out)
{
    json_text(out, "account_key", folder->account_key);
    json_text(out, "stream", folder->stream);
    json_text(out, "stamp", folder->stamp);
    if (folder->is_unidentified) {
        json_bool(out, "unidentified", true);
    }
}

bool watcher_folder_equal(const struct watcher_folder *a, const struct watcher_folder *b)
{
    return strcmp(a->stream, b->stream) == 0 && strcmp(a->stamp, b->stamp) == 0 &&
           strcmp(a->account_key, b->account_key) == 0 && a->is_unidentified == b->is_unidentified;
}

void watcher_fetch_put_label(const struct watcher_fetch *fetch, const char *server,
                             struct strbuf *out)
{
    STRBUF_PUT(out, server, "/", fetch->account_key, "/", fetch->stream, "/", fetch->stamp);
}

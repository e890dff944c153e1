/*
 * watcher_fetch.h - the requests that list, fetch and delete a watcher's set-aside folders.
 *
 * Source  docs/develop/stored-formats.md "The watchers' subjects"
 */
#ifndef FARSHORE_CORE_WATCHER_FETCH_H
#define FARSHORE_CORE_WATCHER_FETCH_H

#include <stdint.h>

#include "farshore/core/formats/watcher_report.h"
#include "farshore/core/util/json_out.h"

#define WATCHER_FOLDERS_SUBJECT "farshore.gate.folders" /* all watchers; with a server, that one */
#define WATCHER_FETCH_SUBJECT "farshore.gate.fetch"     /* always with a server */
#define WATCHER_DELETE_SUBJECT "farshore.gate.delete"   /* likewise */
#define WATCHER_SUBJECT_BYTES (32 + 3 * WATCHER_NAME_BYTES)

#define WATCHER_FETCH_KEY "farshore.fetch" /* in a mirror's metadata: a run's public key, in hex */
#define WATCHER_KEY_BYTES 32

/* In the metadata of the journal stream: the SHA-256 of the one request that may delete folders. */
#define WATCHER_DELETE_KEY "farshore.clear"

/* Append a server's name to a subject, as one token. */
const char *watcher_subject(const char *subject, const char *server,
                            char out[WATCHER_SUBJECT_BYTES]);

void watcher_key_print(const uint8_t key[WATCHER_KEY_BYTES], char out[2 * WATCHER_KEY_BYTES + 1]);

/* True if this config names the key, and is that of the stream's home marker (home_marker.h) or of a
 * mirror of it in the same account. */
bool watcher_key_is_granted(struct json_span config, const char *stream,
                            const uint8_t key[WATCHER_KEY_BYTES]);

/* A request for one chunk of a folder's export. Chunk 0 begins the transfer. */
struct watcher_fetch {
    char account_key[WATCHER_NAME_BYTES], stream[WATCHER_NAME_BYTES], stamp[WATCHER_NAME_BYTES];
    uint8_t key[WATCHER_KEY_BYTES];
    uint64_t chunk;
};

void watcher_fetch_put(const struct watcher_fetch *fetch, struct strbuf *out);

/* Accepts any bytes. False if a member is missing, or if a name is not that of one folder. */
bool watcher_fetch_parse(struct json_span object, struct watcher_fetch *out);

/* One set-aside folder of a server. */
struct watcher_folder {
    char account_key[WATCHER_NAME_BYTES], stream[WATCHER_NAME_BYTES], stamp[WATCHER_NAME_BYTES];
    bool is_unidentified;
};

/* From an entry of a listing or of a request. Accepts any bytes; false as watcher_fetch_parse(). */
bool watcher_folder_parse(struct json_span object, struct watcher_folder *out);

/* Write the members that watcher_folder_parse() reads. */
void watcher_folder_put(const struct watcher_folder *folder, struct json_out *out);

bool watcher_folder_equal(const struct watcher_folder *a, const struct watcher_folder *b);

/* Append "SERVER/ACCOUNT_KEY/STREAM/STAMP", which identifies the folder in the encryption. */
void watcher_fetch_put_label(const struct watcher_fetch *fetch, const char *server,
                             struct strbuf *out);

#endif

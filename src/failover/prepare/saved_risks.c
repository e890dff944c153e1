/*
 * saved_risks.c - keep the risks of recent phrases in files.
 *
 * How:   a file is named after its phrase's hash, and has the text of short_phrase_put_risks().
 * See:   docs/develop/stored-formats.md; tests/unit/failover/prepare/test_saved_risks.c
 */
#include "farshore/failover/saved_risks.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/hash.h"
#include "farshore/base/wall_clock.h"
#include "farshore/config/state_folder.h"
#include "farshore/core/guards/short_phrase.h"

#define FOLDER "phrases"

constexpr int64_t KEPT_S = 3600;
constexpr size_t NAME_BYTES = 17;
constexpr size_t FILE_BYTES_MOST = 16 << 20; /* about a million risks */

static void name_file(const char *phrase, char name[NAME_BYTES])
{
    (void)snprintf(name, NAME_BYTES, "%016" PRIx64, hash_finish(hash_text(HASH_SEED, phrase)));
}

static bool is_expired(const struct stat *info)
{
    return wall_clock_local_ns() / NS_PER_S - info->st_mtim.tv_sec > KEPT_S;
}

static void remove_expired(const char *folder)
{
    AUTO(closedir_at) DIR *dir = opendir(folder);
    for (const struct dirent *entry; dir != NULL && (entry = readdir(dir)) != NULL;) {
        struct stat info;
        if (fstatat(dirfd(dir), entry->d_name, &info, AT_SYMLINK_NOFOLLOW) == 0 &&
            S_ISREG(info.st_mode) && is_expired(&info)) {
            (void)unlinkat(dirfd(dir), entry->d_name, 0);
        }
    }
}

void saved_risks_write(const struct plan *plan, const struct guard_report *report,
                       enum guard_state worst)
{
    char folder[FILE_PATH_BYTES], name[NAME_BYTES];
    TEXT_BUF(phrase);
    TEXT_BUF(risks);
    short_phrase(plan, report, worst, &phrase);
    if (phrase.has_failed || strstr(phrase.text, SHORT_PHRASE_ACCEPT) == NULL) {
        return;
    }
    short_phrase_put_risks(plan, report, worst, &risks);
    if (!risks.has_failed && state_folder(FOLDER, folder, sizeof(folder)) && dir_make_all(folder)) {
        remove_expired(folder);
        name_file(phrase.text, name);
        (void)dir_write(folder, name, risks.text, risks.length, NULL);
    }
}

void saved_risks_read(const char *phrase, struct strbuf *out)
{
    char folder[FILE_PATH_BYTES], path[FILE_PATH_BYTES], name[NAME_BYTES];
    struct stat info;
    name_file(phrase, name);
    bool is_read = state_folder(FOLDER, folder, sizeof(folder)) &&
                   path_join(path, sizeof(path), folder, name, NULL) == ST_OK &&
                   file_read(path, FILE_REGULAR, FILE_BYTES_MOST, out, &info) == ST_OK;
    if (!is_read || is_expired(&info)) {
        strbuf_reset(out);
    }
}

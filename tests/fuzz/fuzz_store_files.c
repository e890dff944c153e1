/*
 * fuzz_store_files.c - whatever a server's files hold, reading them stays inside.
 *
 * The first byte selects which file the rest is. Checksums are added where they would keep the
 * fuzzer from the parser behind them.
 */
#include <endian.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/assert.h"
#include "farshore/base/file.h"
#include "farshore/store/store.h"
#include "farshore/store/store_export.h"
#include "store/store_checksum.h"

#define STREAM "streams/A/S/t/stream/"
#define GROUP "streams/A/S/t/raft/S-G/"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const struct target {
    const char *file;
    const char *checksum; /* its key, or NULL */
    enum {
        WHOLE,
        BODY,
        HEADERS
    } part; /* of the file, or of its one record */
} targets[] = {
    {STREAM "msgs/1.blk", NULL, WHOLE},           {STREAM "msgs/1.blk", "S-1", HEADERS},
    {STREAM "msgs/index.db", "S", WHOLE},         {STREAM "meta.inf", NULL, WHOLE},
    {STREAM "msgs/1.key", NULL, WHOLE},           {GROUP "msgs/1.blk", "S-G-1", BODY},
    {GROUP "snapshots/snap.1.1", "S-G", WHOLE},   {"meta/msgs/1.blk", "_meta_-1", BODY},
    {"meta/snapshots/snap.1.1", "_meta_", WHOLE}, {"streams/A/S/t/replaced.json", NULL, WHOLE},
    {STREAM "obs/C/o.dat", NULL, WHOLE},          {STREAM "obs/C/meta.inf", NULL, WHOLE},
};

static void put_number(struct strbuf *out, uint64_t value, size_t count)
{
    value = htole64(value);
    strbuf_put_bytes(out, (const char *)&value, count);
}

static void save(const char *root, const struct target *target, const void *data, size_t size)
{
    char path[FILE_PATH_BYTES], parent[FILE_PATH_BYTES];
    const uint8_t head[16] = {1}; /* the sequence and the time */
    const struct store_bytes parts[] = {{.at = head, .length = target->part == WHOLE ? 0 : 16},
                                        {.at = data, .length = size}};
    struct strbuf file;
    strbuf_init(&file, alloc_heap());
    if (target->part != WHOLE) {
        put_number(&file, target->part == BODY ? 30 + size : (34 + size) | UINT32_C(1) << 31, 4);
        strbuf_put_bytes(&file, (const char *)head, sizeof(head));
        put_number(&file, 0, 2);
        put_number(&file, size, target->part == BODY ? 0 : 4);
    }
    strbuf_put_bytes(&file, data, size);
    if (target->checksum != NULL) {
        put_number(&file, store_checksum_of(store_checksum_for(target->checksum), parts, 2), 8);
    }
    FS_ASSERT(path_join(path, sizeof(path), root, target->file, NULL) == ST_OK);
    path_parent(parent, path);
    FS_ASSERT(dir_make_all(parent));
    FS_ASSERT(dir_write_text(parent, path_name(path), &file, NULL) == ST_OK);
}

static void take_group(void *context, const char *account, const char *stream, const char *group)
{
    *(size_t *)context += strlen(account) + strlen(stream) + strlen(group);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char config[] =
        "{\"retention\":\"workqueue\",\"subject_transform\":{\"src\":\"*.>\",\"dest\":\"$1.>\"}}";
    /* One proposal with the subject "a.b", so that the transform of a fuzzed config is applied. */
    static const uint8_t append[78] = {[40] = 1,   [42] = 32,  [47] = 4,  [64] = 3,
                                       [66] = 'a', [67] = '.', [68] = 'b'};
    char root[] = "/tmp/farshore-fuzz-XXXXXX", meta[FILE_PATH_BYTES], *text = NULL, *rest = NULL;
    size_t length = 0, names = 0;
    if (size == 0) {
        return 0;
    }
    FS_ASSERT(mkdtemp(root) != NULL);
    save(root, &targets[1], "NATS/1.0\r\n\r\n", 12);
    save(root, &targets[3], config, strlen(config));
    save(root, &targets[5], append, sizeof(append));
    save(root, &targets[11], "{}", 2);
    const struct target *target = &targets[data[0] % ARRAY_COUNT(targets)];
    if (target == &targets[3]) {
        save(root, &targets[0], "", 0);
    }
    save(root, target, data + 1, size - 1);

    FILE *out = open_memstream(&text, &length);
    (void)store_export(root, "key", out, NULL);
    FS_ASSERT(fclose(out) == 0);
    for (char *line = strtok_r(text, "\n", &rest); line != NULL;
         line = strtok_r(NULL, "\n", &rest)) {
        FS_ASSERT(json_is_valid(json_span_text(line)));
    }
    free(text);
    FS_ASSERT(path_join(meta, sizeof(meta), root, "meta", NULL) == ST_OK);
    (void)store_read_groups(meta, "key", take_group, &names, NULL);
    FS_ASSERT(dir_remove_tree("/tmp", path_name(root), NULL) == ST_OK);
    return 0;
}

/*
 * store.c - a stream's stored config, and the Raft groups that the meta group has assigned.
 */
#include "farshore/store/store.h"

#include "store_cipher.h"
#include "store_raft.h"

enum fs_status store_read_config(const char *folder, const char *account, const char *stream,
                                 const char *key, struct strbuf *out, struct err *err)
{
    AUTO(store_cipher_close) struct store_cipher cipher = {0};
    TEXT_BUF(data);
    enum fs_status status = store_read_file(folder, "meta.inf", &data, err);
    if (status == ST_NOT_FOUND) {
        status = err_set(err, ST_NOT_FOUND, "%s has no meta.inf", folder);
    } else if (status == ST_OK && !json_is_valid(json_span_buf(&data))) {
        TRY(store_cipher_open(&cipher, &(struct store_folder){folder, account, stream, key},
                              "meta.key", "", err));
    }
    TRY(status);
    if (!store_cipher_unseal(&cipher, &data) || !json_is_valid(json_span_buf(&data)) ||
        json_type(json_span_buf(&data), "") != JSON_OBJECT) {
        return err_set(err, ST_CORRUPT, "%s/meta.inf is damaged", folder);
    }
    strbuf_put_bytes(out, data.text, data.length);
    return strbuf_check(out, err);
}

struct group_walk {
    void (*take)(void *context, const char *account, const char *stream, const char *group);
    void (*take_stream)(void *context, const char *account, const char *stream,
                        struct json_span assignment); /* if set, instead of take */
    void *context;
    struct strbuf inflated;
};

/* A stream's assignment has its config under "stream"; a consumer's has the stream's name there. */
static void take_assignment(const struct group_walk *walk, struct json_span assignment,
                            bool is_deletion)
{
    char account[STORE_NAME_BYTES], stream[STORE_NAME_BYTES], group[STORE_NAME_BYTES];
    if (!(json_get_text(assignment, "client.svc", account, sizeof(account)) ||
          json_get_text(assignment, "client.acc", account, sizeof(account))) ||
        !(json_get_text(assignment, "stream.name", stream, sizeof(stream)) ||
          json_get_text(assignment, "stream", stream, sizeof(stream)))) {
        return;
    }
    if (walk->take_stream != NULL) {
        if (json_has(assignment, "stream.name")) {
            walk->take_stream(walk->context, account, stream,
                              is_deletion ? (struct json_span){0} : assignment);
        }
        return;
    }
    if (json_get_text(assignment, "group.name", group, sizeof(group))) {
        walk->take(walk->context, account, stream, group);
    }
    /* The snapshot's member has no JSON tag in the server's source, hence the capital. */
    for (struct json_list list = json_list(assignment, "Consumers"); json_list_object(&list);) {
        if (json_get_text(list.item, "group.name", group, sizeof(group))) {
            walk->take(walk->context, account, stream, group);
        }
    }
}

static bool take_snapshot(struct group_walk *walk, struct store_bytes data)
{
    if (data.length == 0) {
        return true;
    }
    if (!store_inflate_block(data, &walk->inflated)) {
        return false;
    }
    struct json_list list = json_list(json_span_buf(&walk->inflated), "");
    while (json_list_object(&list)) {
        take_assignment(walk, list.item, false);
    }
    return json_is_valid(json_span_buf(&walk->inflated));
}

static bool take_entry(void *context, enum store_entry_kind kind, struct store_bytes data)
{
    struct group_walk *walk = context;
    strbuf_reset(&walk->inflated);
    if (kind != STORE_ENTRY_OPERATION) {
        return kind != STORE_ENTRY_SNAPSHOT || take_snapshot(walk, data);
    }
    uint64_t op = store_take_number(&data, 1);
    bool is_deletion = op == STORE_OP_REMOVE_STREAM && walk->take_stream != NULL;
    if (op == STORE_OP_ASSIGN_COMPRESSED_CONSUMER) {
        /* Older servers wrote a bare block, and newer ones write a framed stream. */
        if (!store_inflate_frames(data, &walk->inflated)) {
            strbuf_reset(&walk->inflated);
            (void)store_inflate_block(data, &walk->inflated);
        }
        data = store_bytes_of(&walk->inflated);
    } else if (op != STORE_OP_ASSIGN_STREAM && op != STORE_OP_ASSIGN_CONSUMER &&
               op != STORE_OP_UPDATE_STREAM && !is_deletion) {
        return true;
    }
    take_assignment(walk, store_bytes_json(data), is_deletion);
    return json_is_valid(store_bytes_json(data));
}

static enum fs_status walk_meta_state(const char *meta_folder, const char *key,
                                      struct group_walk walk, struct err *err)
{
    strbuf_init(&walk.inflated, alloc_heap());
    enum fs_status status = store_raft_visit(
        meta_folder, "_meta_", key,
        (struct store_raft_visitor){.take = take_entry, .context = &walk, .wants_history = true},
        err);
    strbuf_destroy(&walk.inflated);
    return status;
}

enum fs_status store_read_groups(const char *meta_folder, const char *key,
                                 void (*take)(void *context, const char *account,
                                              const char *stream, const char *group),
                                 void *context, struct err *err)
{
    return walk_meta_state(meta_folder, key, (struct group_walk){.take = take, .context = context},
                           err);
}

enum fs_status store_read_streams(const char *meta_folder, const char *key,
                                  void (*take)(void *context, const char *account,
                                               const char *stream, struct json_span assignment),
                                  void *context, struct err *err)
{
    return walk_meta_state(meta_folder, key,
                           (struct group_walk){.take_stream = take, .context = context}, err);
}

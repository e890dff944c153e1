/*
 * decode_raftz.c - RAFTZ: whether a server's meta log is empty.
 *
 * Why:   JSZ looks the same for an empty log and for one that ends with a snapshot.
 * See:   tests/unit/feeds/decode/test_decode_peers.c
 */
#include "decode.h"

static void read_account(struct json_reader *in, void *target)
{
    const struct decode *decode = target;
    uint64_t index = 0;
    if (json_get_u64(json_read_span(in), "_meta_.pindex", &index)) {
        decode_put(decode, &(struct event){.type = EVT_META_LOG,
                                           .u.meta_log = {.server = decode->result->server.name,
                                                          .is_empty = index == 0}});
    }
}

/* The only member is the system account, under its name. */
void decode_raftz(struct decode *decode, struct json_reader *in)
{
    static const struct json_field fields[] = {{JSON_AS_CALL(read_account)}};
    (void)json_read_object(in, fields, decode);
}

/*
 * server_space.c - read a server's storage from its JSZ reply.
 *
 * See:   include/farshore/core/formats/server_space.h; tests/unit/core/formats/test_placement.c
 */
#include "farshore/core/formats/server_space.h"

#include "farshore/core/util/wide.h"

struct server_space server_space_read(struct json_span data, bool is_in_memory)
{
    return (struct server_space){
        wide_signed(json_u64(data, is_in_memory ? "memory" : "storage")),
        wide_unwrapped(json_u64(data, is_in_memory ? "reserved_memory" : "reserved_storage")),
        wide_signed(json_u64(data, is_in_memory ? "config.max_memory" : "config.max_storage")),
        !is_in_memory && json_is_true(data, "config.sync_always")};
}

int64_t server_space_taken(const struct server_space *space)
{
    return wide_count(wide_later(space->used_bytes, space->reserved_bytes));
}

int64_t server_space_free(const struct server_space *space)
{
    return wide_count(wide_count(space->limit_bytes) - server_space_taken(space));
}

/*
 * view_stream_writes.c - see include/farshore/core/views/view_stream_writes.h.
 *
 * See: tests/unit/core/views/test_evidence.c
 */
#include "farshore/core/views/view_stream_writes.h"

#include <string.h>

#include "core/health/judge.h"
#include "core/health/regions/slow_servers.h"
#include "core/health/stream_fill.h"
#include "core/health/stream_life.h"
#include "core/health/stream_quorum.h"
#include "farshore/base/text.h"
#include "farshore/core/views/view_account.h"
#include "storage_impl.h"

static bool is_account_expired(const struct model *model, const char *account)
{
    for (uint32_t i = 0; i < model->accounts.count; i++) {
        const struct account_row *row = &model->accounts.rows[i];
        if (account_has_expired(model, row) &&
            text_equal(view_account_name(model, row->key), account)) {
            return true;
        }
    }
    return false;
}

int64_t view_server_slowness(const struct model *model, const char *server)
{
    uint32_t at = model_find_server(model, server);
    return at != ROW_NONE && server_is_slow(model, &model->servers[at])
               ? model->servers[at].late.worst_ns
               : 0;
}

/* A full server, if the others are too few for a quorum. */
static const char *find_full_server(const struct model *model, const struct stream_row *row)
{
    const char *name = NULL;
    int64_t count = 0;
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *server = &model->servers[i];
        const struct storage_use *use = &server->storage[row->traits.is_in_memory];
        if (use->bytes > use->limit_bytes &&
            storage_of_server(server, row->traits.is_in_memory).is_full &&
            storage_is_on(row, server)) {
            name = count++ == 0 ? server->name : name;
        }
    }
    return 2 * count >= row->replicas ? name : NULL;
}

/* A server that has restarted does not know the names of its peers until they respond. */
static bool may_be_unnamed_peer(const struct stream_row *row, const struct server_row *server)
{
    return row->raft != NULL && strstr(row->raft, ":?") != NULL && server->name != NULL &&
           server->region == row->region && server->has_jetstream;
}

static const char *find_missing_server(const struct model *model, const struct stream_row *row)
{
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *server = &model->servers[i];
        if ((server->state != SERVER_UP || server->is_disabled) &&
            (storage_is_on(row, server) || may_be_unnamed_peer(row, server))) {
            return server->name;
        }
    }
    return stream_broken_by(model, row);
}

static const char *find_probe_error(const struct model *model, const struct stream_row *row)
{
    for (uint32_t i = 0; i < model->write_count; i++) {
        const struct write_row *write = &model->writes[i];
        if (write->result == WRITE_ERROR && write->via == row->region &&
            text_equal(write->subject, row->subject) &&
            (write->account_key == NULL ||
             text_equal(view_account_name(model, write->account_key), row->account))) {
            return write->detail;
        }
    }
    return NULL;
}

/* A stream that no server lists may have been deleted, unless its only server is missing. */
static struct stream_writes_view find_lost_leader(const struct model *model,
                                                  const struct stream_row *row)
{
    const char *missing = find_missing_server(model, row);
    bool is_listed = !row->is_past && model_age(model, row->seen_mono_ns) <=
                                          MISSES * judge_streams_interval(model, row->region);
    bool is_known = judge_has_reported(model, row->region) &&
                    (is_listed || (missing != NULL && row->sole_server != NULL));
    return (struct stream_writes_view){.state = is_known ? WRITES_NO_LEADER : WRITES_UNKNOWN,
                                       .server = missing};
}

static struct stream_writes_view find_refusal(const struct model *model,
                                              const struct stream_row *row)
{
    const char *full_server = find_full_server(model, row);
    if (is_account_expired(model, row->account)) {
        return (struct stream_writes_view){.state = WRITES_ACCOUNT_EXPIRED};
    }
    if (full_server != NULL) {
        return (struct stream_writes_view){.state = WRITES_SERVER_FULL, .server = full_server};
    }
    if (storage_is_account_full(model, row)) {
        return (struct stream_writes_view){.state = WRITES_ACCOUNT_FULL};
    }
    if (!stream_has_leader(model, row) || stream_is_led_alone(model, row)) {
        return find_lost_leader(model, row);
    }
    if (row->traits.discards_new && stream_is_at_limit(row)) {
        return (struct stream_writes_view){.state = WRITES_STREAM_FULL};
    }
    if (row->refuses_writes) {
        return (struct stream_writes_view){.state = WRITES_FAILING,
                                           .error = find_probe_error(model, row)};
    }
    return (struct stream_writes_view){.state = WRITES_OK};
}

struct stream_writes_view view_stream_writes(const struct model *model, size_t index)
{
    const struct stream_row *row = &model->streams[index];
    enum stream_role role = row->account != NULL && row->region != ROW_NONE
                                ? stream_last_role(model, row)
                                : STREAM_IS_ABSENT;
    if (role == STREAM_IS_ABSENT || stream_cannot_move(row)) {
        return (struct stream_writes_view){.state = WRITES_NONE};
    }
    if (role != STREAM_IS_WRITER || row->successor != NULL) {
        return (struct stream_writes_view){.state = WRITES_FENCED};
    }
    if (!judge_answers(model, row->region)) {
        return (struct stream_writes_view){.state = WRITES_UNKNOWN};
    }
    struct stream_writes_view out = find_refusal(model, row);
    for (uint32_t i = 0; out.state <= WRITES_NO_LEADER && i < model->server_count; i++) {
        const struct server_row *server = &model->servers[i];
        if (server->name != NULL && server_is_slow(model, server) && server_last_led(server, row)) {
            return (struct stream_writes_view){.state = WRITES_SLOW, .server = server->name};
        }
    }
    return out;
}

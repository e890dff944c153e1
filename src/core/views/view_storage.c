/*
 * view_storage.c - see include/farshore/core/views/view_storage.h.
 *
 * Facts: a stream and an account refuse the message that would exceed their limit. A server accepts that one,
 *        and then stops all its replicated streams.
 * See:   tests/unit/core/views/test_evidence.c
 */
#include "farshore/core/views/view_storage.h"

#include <string.h>

#include "core/health/stream_fill.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/views/view_account.h"
#include "storage_impl.h"

#define USAGE_FRESH_NS NS_PER_MINUTE /* it is polled every 10 s */

static struct fill_view fill_of(int64_t used, int64_t limit, bool is_in_memory)
{
    return (struct fill_view){.used = used,
                              .limit = limit,
                              .pct = (int)wide_least(wide_scale(used, 100, limit), 100),
                              .is_in_memory = is_in_memory,
                              .refuses = true};
}

static bool is_fuller(struct fill_view a, struct fill_view b)
{
    return a.limit > 0 &&
           (b.limit == 0 || a.is_full > b.is_full || (a.is_full == b.is_full && a.pct > b.pct));
}

struct fill_view view_stream_fill(const struct model *model, size_t index)
{
    const struct stream_row *row = &model->streams[index];
    struct fill_view bytes = fill_of(row->bytes, row->traits.max_bytes, row->traits.is_in_memory);
    struct fill_view msgs = fill_of(row->msgs, row->traits.max_msgs, row->traits.is_in_memory);
    msgs.is_msgs = true;
    struct fill_view fill = is_fuller(msgs, bytes) ? msgs : bytes;
    fill.refuses = row->traits.discards_new;
    fill.is_full = stream_is_at_limit(row);
    return fill;
}

/* ---- servers ---- */

struct fill_view storage_of_server(const struct server_row *server, bool is_in_memory)
{
    const struct storage_use *use = &server->storage[is_in_memory];
    struct fill_view fill =
        fill_of(use->bytes, server->state == SERVER_UP ? use->limit_bytes : 0, is_in_memory);
    fill.is_full = fill.limit > 0 && fill.used > fill.limit;
    return fill;
}

struct fill_view view_server_fill(const struct model *model, const char *server)
{
    uint32_t at = model_find_server(model, server);
    if (at == ROW_NONE) {
        return (struct fill_view){0};
    }
    struct fill_view file = storage_of_server(&model->servers[at], false);
    struct fill_view memory = storage_of_server(&model->servers[at], true);
    return is_fuller(memory, file) ? memory : file;
}

bool storage_is_on(const struct stream_row *stream, const struct server_row *server)
{
    if (server->name == NULL || stream->sole_server != NULL || stream->raft == NULL) {
        return text_equal(stream->sole_server, server->name) && server->name != NULL;
    }
    size_t length = strlen(server->name);
    for (const char *at = strchr(stream->raft, ':'); at != NULL; at = strchr(at + 1, ':')) {
        if (strncmp(at + 1, server->name, length) == 0 &&
            (at[1 + length] == ' ' || at[1 + length] == '\0')) {
            return true;
        }
    }
    return false;
}

/* ---- accounts ---- */

static struct fill_view fill_of_tier(const struct model *model, const struct usage_row *usage,
                                     int64_t replicas, bool is_in_memory, int64_t message_bytes)
{
    const struct storage_use *use =
        &usage->tiers[wide_clamp(replicas, 1, ACCOUNT_TIERS) - 1][is_in_memory];
    bool is_fresh = model_age(model, usage->tiers_mono_ns) <= USAGE_FRESH_NS;
    struct fill_view fill = fill_of(use->bytes, is_fresh ? use->limit_bytes : 0, is_in_memory);
    fill.is_full = fill.limit > 0 && wide_scale(message_bytes, replicas, 1) >
                                         wide_minus(fill.limit, wide_count(fill.used));
    return fill;
}

bool storage_is_account_full(const struct model *model, const struct stream_row *stream)
{
    for (uint32_t i = 0; stream->traits.is_known && i < model->accounts.usage_count; i++) {
        const struct usage_row *usage = &model->accounts.usages[i];
        if (fill_of_tier(model, usage, stream->traits.replicas, stream->traits.is_in_memory,
                         stream_message_bytes(stream))
                .is_full &&
            text_equal(view_account_name(model, usage->key), stream->account)) {
            return true;
        }
    }
    return false;
}

size_t view_account_fills(const struct model *model)
{
    return model->accounts.usage_count;
}

struct account_fill_view view_account_fill(const struct model *model, size_t index)
{
    const struct usage_row *usage = &model->accounts.usages[index];
    struct account_fill_view out = {.account = view_account_name(model, usage->key)};
    for (int64_t replicas = 1; replicas <= (usage->is_tiered ? ACCOUNT_TIERS : 1); replicas++) {
        for (int is_in_memory = 0; is_in_memory < 2; is_in_memory++) {
            struct fill_view fill =
                fill_of_tier(model, usage, replicas, is_in_memory, SMALL_MESSAGE_BYTES);
            if (is_fuller(fill, out.fill)) {
                out.fill = fill;
                out.tier = usage->is_tiered ? replicas : 0;
            }
        }
    }
    return out;
}

/* ---- what fills them ---- */

struct largest {
    const struct stream_row *row;
    int64_t bytes, total_bytes;
};

static void weigh(struct largest *largest, const struct stream_row *row, int64_t bytes)
{
    largest->total_bytes = wide_add(largest->total_bytes, bytes);
    if (bytes > largest->bytes) {
        largest->row = row;
        largest->bytes = bytes;
    }
}

static struct filler_view filler_of(const struct largest *largest)
{
    const struct stream_row *row = largest->row;
    return row == NULL ? (struct filler_view){0}
                       : (struct filler_view){
                             .account = row->account,
                             .stream = row->stream,
                             .pct = (int)wide_scale(largest->bytes, 100, largest->total_bytes)};
}

static int64_t bytes_in_account(const struct stream_row *row,
                                const struct account_fill_view *account)
{
    int64_t replicas = row->traits.is_known ? row->traits.replicas : row->replicas;
    bool counts = row->gone_mono_ns == NEVER && text_equal(row->account, account->account) &&
                  row->traits.is_in_memory == account->fill.is_in_memory &&
                  (account->tier == 0 || account->tier == replicas);
    return counts ? wide_scale(row->bytes, wide_later(replicas, 1), 1) : 0;
}

struct filler_view view_account_filler(const struct model *model,
                                       const struct account_fill_view *account)
{
    struct largest largest = {0};
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->account == NULL || row->mirror != ROW_NONE) {
            continue;
        }
        int64_t bytes = bytes_in_account(row, account);
        for (uint32_t m = row->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
            bytes = wide_add(bytes,
                             bytes_in_account(&model->streams[model->mirrors[m].stream], account));
        }
        weigh(&largest, row, bytes);
    }
    struct filler_view filler = filler_of(&largest);
    if (largest.row != NULL) {
        int64_t own = bytes_in_account(largest.row, account);
        filler.mirror_pct = filler.pct - (int)wide_scale(own, 100, largest.total_bytes);
    }
    return filler;
}

struct filler_view view_server_filler(const struct model *model, const char *server)
{
    uint32_t at = model_find_server(model, server);
    bool is_in_memory = view_server_fill(model, server).is_in_memory;
    struct largest largest = {0};
    for (uint32_t i = 0; at != ROW_NONE && i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->account != NULL && row->gone_mono_ns == NEVER &&
            row->traits.is_in_memory == is_in_memory && storage_is_on(row, &model->servers[at])) {
            weigh(&largest, row, row->bytes);
        }
    }
    return filler_of(&largest);
}

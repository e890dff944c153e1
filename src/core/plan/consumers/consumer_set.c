/*
 * consumer_set.c - gather from the model what consumer_fit() needs.
 *
 * See: consumer_set.h; tests/unit/core/plan/consumers/test_consumer_set.c
 */
#include "consumer_set.h"

#include <string.h>

#include "core/health/mirrors/origin_break.h"
#include "core/model/model_impl.h"
#include "core/util/store.h"
#include "core/util/versions.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/ephemeral.h"
#include "farshore/core/formats/home_marker.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/util/stream_ref.h"
#include "farshore/core/util/wide.h"

#define NAME_BYTES (4 * STREAM_NAME_BYTES) /* each byte may be shown as \xNN */

static const struct stream_row *find_row(const struct model *model, const char *region,
                                         const char *account, const char *stream)
{
    uint32_t in = region != NULL ? model_find_region(model, region) : ROW_NONE;
    uint32_t row = model_find_stream_in(model, in, account, stream);
    return row != ROW_NONE ? &model->streams[row] : NULL;
}

static int64_t lower_limit(int64_t limit, int64_t other)
{
    return other > 0 && (limit == 0 || other < limit) ? other : limit;
}

/* Take the lowest limits of all surviving servers, because any may become meta leader and apply its
 * own. Returns the number of servers in `to`. */
static int64_t take_servers(struct consumer_set *set, uint32_t from, uint32_t to)
{
    struct consumer_target *target = &set->target;
    int64_t count = 0;
    for (uint32_t i = 0; i < set->model->server_count; i++) {
        const struct server_row *row = &set->model->servers[i];
        if (row->name != NULL && row->has_jetstream && row->region != from) {
            target->max_ack_pending = lower_limit(target->max_ack_pending, row->max_ack_pending);
            target->max_batch = lower_limit(target->max_batch, row->max_batch);
            target->max_consumers = lower_limit(target->max_consumers, row->max_consumers);
            count += row->region == to ? 1 : 0;
        }
    }
    target->can_reset = versions_all_from(set->model, from, 2, 14, 0) == TRI_YES;
    target->can_promote = versions_all_from(set->model, from, 2, 12, 0) == TRI_YES;
    return count;
}

static void take_origin(struct consumer_set *set, const struct stream_row *origin,
                        const struct stream_row *mirror)
{
    struct consumer_target *target = &set->target;
    enum origin_break found =
        mirror->mirror != ROW_NONE && set->model->mirrors[mirror->mirror].origin != ROW_NONE
            ? origin_break_of(set->model, &set->model->mirrors[mirror->mirror])
            : ORIGIN_WHOLE;
    target->origin_config = origin->raw_before != NULL ? origin->raw_before : origin->raw_config;
    target->takes_limits = set->pair.is_adopted && !set->pair.is_promoted &&
                           text_equal(set->pair.origin, set->pair.mirror) &&
                           target->origin_config != NULL;
    target->is_origin_queue = stream_config_of_text(target->origin_config).is_queue;
    target->has_other_history = found == ORIGIN_RECREATED || found == ORIGIN_THROWN_BACK;
    target->origin_first_seq = origin->first_seq;
    target->last_seq = set->pair.is_promoted ? origin->successor_seq : mirror->last_seq;
}

void consumer_set_begin(struct consumer_set *set, const struct model *model,
                        const struct consumer_pair *pair, const struct fs_alloc *alloc)
{
    const struct stream_row *origin =
        find_row(model, pair->origin_region, pair->account, pair->origin);
    const struct stream_row *mirror =
        find_row(model, pair->mirror_region, pair->account, pair->mirror);
    struct consumer_target *target = &set->target;
    bool is_empty = pair->is_empty || home_marker_origin(pair->mirror) != NULL;
    *set = (struct consumer_set){.model = model,
                                 .alloc = alloc,
                                 .pair = *pair,
                                 .target = {.mirror_config = pair->mirror_config,
                                            .keeps_name = pair->keeps_name,
                                            .is_adopted = pair->is_adopted,
                                            .is_empty = is_empty},
                                 .ephemeral_age_ns = -1,
                                 .age_ns = -1};
    if (origin != NULL && target->is_empty) {
        target->origin_config =
            origin->raw_before != NULL ? origin->raw_before : origin->raw_config;
        target->replicas = take_servers(set, origin->region, model_roles(model).standby);
        return;
    }
    if (origin == NULL || mirror == NULL) {
        return;
    }
    target->mirror_config = pair->mirror_config != NULL ? pair->mirror_config : mirror->raw_config;
    target->first_seq = mirror->first_seq;
    target->msgs = mirror->msgs;
    target->bytes = mirror->bytes;
    /* A promoted mirror's consumers may be recreated ones from the origin, so do not count them. */
    target->own_consumers = pair->is_promoted ? 0 : mirror->consumers;
    take_origin(set, origin, mirror);
    int64_t servers = take_servers(set, origin->region, mirror->region);
    target->replicas = pair->keeps_name
                           ? servers
                           : wide_signed(stream_config_of_text(target->mirror_config).num_replicas);
}

void consumer_set_end(struct consumer_set *set)
{
    alloc_release(set->alloc, set->rows, set->capacity * sizeof(*set->rows));
    texts_drop(set->alloc, &set->texts);
    *set = (struct consumer_set){0};
}

static void add_row(struct consumer_set *set, const struct consumer_fit *given)
{
    bool is_ephemeral = consumer_is_ephemeral(json_span_text(given->config));
    if (!set->pair.keeps_name && is_ephemeral) {
        set->abandoned = given->name;
        return;
    }
    struct consumer_fit *row =
        table_add(set->alloc, (void **)&set->rows, &set->count, &set->capacity, sizeof(*row));
    if (row != NULL) {
        *row = *given;
        row->is_ephemeral = is_ephemeral;
        row->used_at_ns = is_ephemeral ? given->used_at_ns : 0;
    }
    set->has_failed = set->has_failed || row == NULL;
}

void consumer_set_add(struct consumer_set *set, const char *name, const char *config)
{
    add_row(set, &(struct consumer_fit){.name = name, .config = config});
}

/*
 * The last sequence that the consumer has processed. A consumer with deliver policy "new" has no
 * ack floor until its first message (seen on 2.15.3), so use its delivered sequence if nothing is
 * unacknowledged. Nothing before a start sequence is its own.
 */
static uint64_t done_of(const struct consumer_row *row)
{
    bool has_all = row->is_from_leader && row->unacked == 0;
    uint64_t done =
        has_all && row->delivered_seq > row->ack_seq ? row->delivered_seq : row->ack_seq;
    uint64_t start = json_u64(json_span_text(row->raw), "opt_start_seq");
    /* Servers before 2.11 start at the stream's end if the start sequence is beyond it. */
    return done == 0 && start > 0 && start <= row->delivered_seq ? start - 1 : done;
}

static uint32_t first_sampled(const struct consumer_set *set)
{
    const struct stream_row *origin =
        find_row(set->model, set->pair.origin_region, set->pair.account, set->pair.origin);
    return origin != NULL ? origin->first_consumer : ROW_NONE;
}

static void add_sampled(struct consumer_set *set, const struct consumer_row *row,
                        const char *config)
{
    add_row(set, &(struct consumer_fit){.name = row->name,
                                        .config = config,
                                        .has_position = true,
                                        .done_seq = done_of(row),
                                        .created_ns = row->created_ns,
                                        .deliveries = row->deliveries,
                                        .delivered_seq = row->delivered_seq,
                                        .used_at_ns = row->pulls.at_ns,
                                        .has_backlog = !row->is_from_leader || row->pending > 0 ||
                                                       row->unacked > 0,
                                        .is_from_leader = row->is_from_leader});
    int64_t age_ns = model_age(set->model, row->mono_ns);
    if (!consumer_is_ephemeral(json_span_text(config))) {
        set->age_ns = wide_later(set->age_ns, age_ns);
    } else if (set->ephemeral_age_ns < 0 || age_ns < set->ephemeral_age_ns) {
        set->ephemeral_age_ns = age_ns;
    }
}

void consumer_set_add_sampled(struct consumer_set *set)
{
    const struct consumer_row *rows = set->model->consumers;
    for (uint32_t at = first_sampled(set); at != ROW_NONE; at = rows[at].next) {
        add_sampled(set, &rows[at], rows[at].raw);
    }
}

struct sample {
    const struct consumer_row *row;
};

/* The origin's sampled consumers, by name. */
struct samples {
    struct sample *rows;
    uint32_t count, capacity;
};

static bool is_sample_before(const void *rows, uint32_t a, uint32_t b)
{
    const struct sample *samples = rows;
    return strcmp(samples[a].row->name, samples[b].row->name) < 0;
}

static struct samples sort_samples(struct consumer_set *set)
{
    const struct consumer_row *rows = set->model->consumers;
    struct samples samples = {0};
    for (uint32_t at = first_sampled(set); at != ROW_NONE && !set->has_failed; at = rows[at].next) {
        set->has_failed = table_add(set->alloc, (void **)&samples.rows, &samples.count,
                                    &samples.capacity, sizeof(*samples.rows)) == NULL;
        if (!set->has_failed) {
            samples.rows[samples.count - 1].row = &rows[at];
        }
    }
    table_sort(samples.rows, samples.count, sizeof(*samples.rows), is_sample_before);
    return samples;
}

/*
 * The sample of this very consumer, or NULL. One that was recreated has a later creation time. The
 * sampled time may be the later one, because a restarted server reports that of its own files.
 */
static const struct consumer_row *find_same(const struct samples *samples, const char *name,
                                            int64_t created_ns)
{
    for (uint32_t low = 0, high = samples->count; low < high;) {
        uint32_t middle = low + (high - low) / 2;
        const struct consumer_row *row = samples->rows[middle].row;
        int order = strcmp(row->name, name);
        if (order == 0) {
            return created_ns > 0 && created_ns <= row->created_ns ? row : NULL;
        }
        low = order < 0 ? middle + 1 : low;
        high = order < 0 ? high : middle;
    }
    return NULL;
}

void consumer_set_add_listed(struct consumer_set *set, const char *configs, const char *created)
{
    struct samples samples = sort_samples(set);
    struct json_list times = json_list(json_span_text(created), "");
    for (struct json_list list = json_list(json_span_text(configs), ""); json_list_object(&list);) {
        char text[NAME_BYTES];
        int64_t created_ns = 0;
        bool has_time = json_list_next(&times) && json_get_time(times.item, "", &created_ns);
        if (!consumer_read_name(list.item, text, sizeof(text))) {
            continue;
        }
        const char *name = texts_keep(set->alloc, &set->texts, text, strlen(text));
        const char *config = texts_keep(set->alloc, &set->texts, list.item.text, list.item.length);
        if (name == NULL || config == NULL) {
            set->has_failed = true;
            break;
        }
        const struct consumer_row *same = has_time ? find_same(&samples, name, created_ns) : NULL;
        if (same != NULL) {
            add_sampled(set, same, config);
        } else {
            consumer_set_add(set, name, config);
        }
    }
    /* The meta leader lists only configs, and those lack a name that a server has chosen. */
    for (uint32_t i = 0; i < samples.count; i++) {
        const struct consumer_row *row = samples.rows[i].row;
        struct json_span config = json_span_text(row->raw);
        if (consumer_is_ephemeral(config) && !json_has(config, "name")) {
            add_sampled(set, row, row->raw);
        }
    }
    alloc_release(set->alloc, samples.rows, samples.capacity * sizeof(*samples.rows));
}

static bool is_before(const void *rows, uint32_t a, uint32_t b)
{
    const struct consumer_fit *fits = rows;
    return strcmp(fits[a].name, fits[b].name) < 0;
}

/* Durable consumers come first, and then the ephemeral ones that were last in use. */
static bool has_priority(const void *rows, uint32_t a, uint32_t b)
{
    const struct consumer_fit *fits = rows;
    if (fits[a].is_ephemeral != fits[b].is_ephemeral) {
        return fits[b].is_ephemeral;
    }
    return fits[a].used_at_ns != fits[b].used_at_ns ? fits[a].used_at_ns > fits[b].used_at_ns
                                                    : is_before(rows, a, b);
}

void consumer_set_fit(struct consumer_set *set)
{
    if (set->pair.keeps_name && set->age_ns < 0) {
        set->age_ns = set->ephemeral_age_ns;
    }
    table_sort(set->rows, set->count, sizeof(*set->rows), has_priority);
    if (!consumer_fit(&set->target, set->rows, set->count, set->alloc)) {
        set->has_failed = true;
    }
    table_sort(set->rows, set->count, sizeof(*set->rows), is_before);
}

bool consumers_are_sampled(const struct model *model, const char *region, const char *account,
                           const char *stream, const char **server)
{
    const struct stream_row *row = find_row(model, region, account, stream);
    const char *missing = NULL;
    bool has_any = false;
    *server = NULL;
    /* Consumers are decoded only for streams whose configs are decoded. */
    if (row == NULL || row->region == ROW_NONE || row->raw_config == NULL) {
        return false;
    }
    if (model->consumer_count >= CONSUMERS_MOST) { /* any stream's may have found no room */
        return false;
    }
    if (row->replicas == 1 && row->sample_server != ROW_NONE) {
        return model->servers[row->sample_server].consumers_mono_ns != 0;
    }
    for (uint32_t i = 0; i < model->server_order_count; i++) {
        const struct server_row *peer = &model->servers[model->server_order[i]];
        /* A server without an id has never responded, and is known only as a stream's replica. */
        if (peer->region == row->region && (peer->has_jetstream || peer->id == NULL)) {
            has_any = has_any || peer->consumers_mono_ns != 0;
            missing = missing == NULL && peer->consumers_mono_ns == 0 ? peer->name : missing;
        }
    }
    *server = has_any ? missing : NULL;
    return has_any && missing == NULL;
}

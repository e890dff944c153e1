/*
 * setup_queue.c - see setup_queue.h.
 *
 * See: tests/integration/keep_names/queue_hold.py
 */
#include "setup_queue.h"

#include "farshore/core/formats/queue_window.h"
#include "farshore/core/util/wide.h"

bool setup_queue_is_too_small(const struct setup_state *state, const struct ready_stream *origin)
{
    const struct stream_config config = stream_config_of_text(origin->config);
    return state->erases_origins &&
           queue_is_too_small(
               &config,
               queue_flow_of_queue(&config, origin->last_seq, origin->created_ns, origin->last_ns),
               wide_scale(origin->bytes, 1, origin->msgs));
}

static struct queue_flow flow_of(const struct ready_stream *copy)
{
    return queue_flow_of_mirror(copy->first_seq, copy->last_seq, copy->first_ns, copy->last_ns);
}

int64_t setup_queue_window(const struct ready_stream *origin, const struct ready_stream *copy)
{
    const struct stream_config config = stream_config_of_text(origin->config);
    return queue_window_for(&config, flow_of(copy));
}

/* NULL if it needs none. */
static const char *find_repair(const struct ready_stream *origin, const struct ready_stream *copy)
{
    const struct stream_config config = stream_config_of_text(origin->config);
    const struct queue_feeds feeds = queue_feeds_of(json_span_text(origin->consumer_list));
    const struct queue_feed *window = queue_feed_of(&feeds, copy->name);
    if (window == NULL || (config.is_queue && !feeds.has_hold)) {
        return "only the consumers that it needs on its queue";
    }
    return copy->origin != NULL && queue_window_is_outgrown(&config, window->jobs, flow_of(copy))
               ? "only a larger window"
               : NULL;
}

/* The list has space for a row for each stream, and a copy has none yet. */
static void add_repair(struct setup_state *state, const struct setup_account *account,
                       const struct ready_stream *copy)
{
    char name[STREAM_NAME_BYTES];
    struct json_span config = json_span_text(copy->config);
    if (!queue_has_window(config) || !queue_window_origin(config, name, sizeof(name))) {
        return;
    }
    const struct ready_stream *origin =
        ready_find_stream(&state->facts.inventory, account->key, name);
    /* The mirror of a deleted queue must not read a new one, whose first jobs it would drop. */
    bool is_meant =
        origin != NULL && origin->consumer_list != NULL && origin->created_ns <= copy->created_ns &&
        !stream_config_of_text(origin->config).is_fenced &&
        (state->patterns.count == 0 || setup_is_listed(&state->patterns, account, name));
    const char *repair = is_meant ? find_repair(origin, copy) : NULL;
    if (repair != NULL && state->mirrors.count < state->facts.inventory.stream_count) {
        struct setup_mirror *row = &state->mirrors.rows[state->mirrors.count++];
        *row = (struct setup_mirror){
            .facts = &state->facts, .account = account, .origin = origin, .region = copy->region};
        text_copy(row->name, sizeof(row->name), copy->name);
        text_copy(row->why, sizeof(row->why), repair);
        strbuf_init(&row->config, alloc_heap());
    }
}

void setup_queue_find_repairs(struct setup_state *state)
{
    for (size_t i = 0;
         state->wants_mirrors && state->facts.far == NULL && i < state->facts.account_count; i++) {
        const struct setup_account *account = &state->facts.accounts[i];
        for (size_t k = 0; k < account->stream_count; k++) {
            add_repair(state, account, &account->streams[k]);
        }
    }
}

bool setup_queue_is_repair(const struct setup_mirror *row)
{
    return row->state == SETUP_MIRROR_MISSING && row->config.length == 0;
}

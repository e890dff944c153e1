/*
 * plan_moves.c - read the moves that earlier runs left unfinished, and query their streams.
 *
 * See: plan_query.h; core/plan/moves/plan_unfinished.c plans from them
 */
#include <stdlib.h>

#include "farshore/actions/move_store.h"
#include "farshore/failover/plan_query.h"

static bool copy_side(struct plan_live_facts *received, const struct move_side *side,
                      struct move_side *out)
{
    *out = *side;
    if (side->config == NULL) {
        return true;
    }
    out->config = ready_text(&received->texts, side->config);
    out->region = ready_text(&received->texts, side->region);
    return out->config != NULL && out->region != NULL;
}

static bool query_streams(struct api *api, struct plan_live_facts *received, size_t count)
{
    AUTO_FREE struct move_pair *pairs = calloc(count + 1, sizeof(*pairs));
    bool is_whole = true;
    if (pairs == NULL) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        const struct move_head *head = &received->move_rows[i].head;
        pairs[i] = (struct move_pair){
            .region = head->to,
            .stream_region = head->kind == MOVE_SWAP ? api_strategy(api)->scope(head->from) : NULL,
            .account_key = head->account_key,
            .stream = head->stream,
            .mirror = head->mirror,
            .needs_no_leader = head->verb == VERB_EVACUATE};
    }
    move_pairs_query(api, pairs, count);
    for (size_t i = 0; i < count && is_whole; i++) {
        struct plan_move *move = &received->move_rows[i];
        is_whole = copy_side(received, &pairs[i].stream_now, &move->stream) &&
                   copy_side(received, &pairs[i].mirror_now, &move->mirror);
    }
    move_pairs_end(pairs, count);
    return is_whole;
}

static enum fs_status take_records(struct api *api, struct json_span stored,
                                   struct plan_live_facts *received, struct err *err)
{
    size_t count = 0;
    for (struct json_list rows = json_list(stored, ""); json_list_object(&rows);) {
        count++;
    }
    received->move_rows = calloc(count + 1, sizeof(*received->move_rows));
    bool is_whole = received->move_rows != NULL;
    TEXT_BUF(record);
    count = 0;
    for (struct json_list rows = json_list(stored, ""); is_whole && json_list_object(&rows);) {
        struct json_span text = json_get(rows.item, "move");
        struct plan_move *move = &received->move_rows[count];
        if (move_read_head(text, &move->head)) {
            strbuf_reset(&record);
            strbuf_put_bytes(&record, text.text, text.length);
            move->record = ready_text(&received->texts, record.text);
            is_whole = !record.has_failed && move->record != NULL;
            count++;
        }
    }
    if (!is_whole || !query_streams(api, received, count)) {
        return err_no_memory(err);
    }
    received->moves = (struct plan_moves){.rows = received->move_rows, .count = count};
    return ST_OK;
}

void plan_fetch_moves(struct api *api, enum plan_verb verb, const char *lock_region,
                      struct plan_live_facts *received)
{
    struct err err = {0};
    if (!verb_has(verb, VERB_CHANGES_ROLES | VERB_REPAIRS)) {
        return;
    }
    TEXT_BUF(stored);
    enum fs_status status = move_store_read(api, lock_region, &stored, &err);
    if (status == ST_OK) {
        status = take_records(api, json_span_buf(&stored), received, &err);
    }
    if (status != ST_OK) {
        const char *why = ready_text(&received->texts, err.text);
        received->moves.error = why != NULL ? why : "out of memory";
    }
}

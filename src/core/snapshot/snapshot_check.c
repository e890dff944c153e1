/*
 * snapshot_check.c - may a model that was read be worked with?
 *
 * Rules: what the fold itself can never break is looked at here once, so that no other file has to
 *        doubt a row's number.
 * See:   snapshot_read.c
 */
#include "snapshot_check.h"

#include <string.h>

#include "core/model/model_impl.h"
#include "state_table.h"

/* ---- every number of a row ---- */

static bool check_row(void *context, struct model *model, enum state_of of, uint32_t parent,
                      uint32_t row, const void *bytes)
{
    bool *is_good = context;
    const struct state_list *list = state_fields(of);
    (void)parent;
    (void)row;
    for (size_t i = 0; i < list->count; i++) {
        const struct state_field *field = &list->fields[i];
        uint32_t number = 0;
        if (field->kind != STATE_ROW) {
            continue;
        }
        memcpy(&number, (const char *)bytes + field->offset, sizeof(number));
        uint32_t count = state_tables[field->limit].count(model, 0);
        /* A row that is free or gone says 0 of what it has not. */
        if (number != ROW_NONE && number >= count && !(number == 0 && count == 0)) {
            *is_good = false;
        }
    }
    return *is_good;
}

static bool are_numbers_good(const struct model *model)
{
    bool is_good = true;
    for (enum state_of of = STATE_MODEL; of < STATE_TABLES && is_good; of++) {
        state_walk(model, of, check_row, &is_good);
    }
    return is_good;
}

/* ---- those that must be there ---- */

static bool are_network_rows_good(const struct model *model)
{
    for (uint32_t i = 0; i < model->link_count; i++) {
        if (model->links[i].from >= model->region_count ||
            model->links[i].to >= model->region_count) {
            return false;
        }
    }
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *server = &model->servers[i];
        for (uint32_t g = 0; g < server->gateway_count; g++) {
            if (server->name == NULL || server->gateways[g].remote >= model->region_count) {
                return false;
            }
        }
    }
    const uint32_t servers[] = {model->meta.leader, model->meta.last_leader,
                                model->meta.filling.server};
    for (size_t i = 0; i < sizeof(servers) / sizeof(servers[0]) + CLAIMS; i++) {
        size_t fixed = sizeof(servers) / sizeof(servers[0]);
        uint32_t server = i < fixed ? servers[i] : model->meta.claims[i - fixed].server;
        if (server != ROW_NONE &&
            (server >= model->server_count || model->servers[server].name == NULL)) {
            return false;
        }
    }
    for (uint32_t i = 0; i < model->write_count; i++) {
        if (model->writes[i].via >= model->region_count) {
            return false;
        }
    }
    return true;
}

static bool are_dns_rows_good(const struct model *model)
{
    for (uint32_t i = 0; i < model->dns_count; i++) {
        const struct dns_row *record = &model->dns[i];
        for (uint32_t t = 0; t < record->target_count; t++) {
            if (record->targets[t].region >= model->region_count) {
                return false;
            }
        }
        for (uint32_t a = 0; a < record->answer_count; a++) {
            const struct dns_answer_row *row = &record->answers[a];
            if (row->server == NULL ||
                (row->region != ROW_NONE && row->region >= model->region_count)) {
                return false;
            }
        }
    }
    return true;
}

static bool is_stream(const struct model *model, uint32_t stream)
{
    return stream < model->stream_count && model->streams[stream].account != NULL;
}

static bool is_mirror(const struct model *model, uint32_t mirror)
{
    return mirror < model->mirror_count && !model->mirrors[mirror].is_gone;
}

static bool are_mirrors_good(const struct model *model)
{
    for (uint32_t i = 0; i < model->mirror_count; i++) {
        const struct mirror_row *row = &model->mirrors[i];
        if (!row->is_gone && (!is_stream(model, row->stream) || !is_stream(model, row->origin) ||
                              model->streams[row->stream].mirror != i)) {
            return false;
        }
    }
    for (uint32_t i = 0; i < model->shown_count; i++) {
        if (!is_mirror(model, model->shown[i])) {
            return false;
        }
    }
    for (uint32_t i = 0; i < model->split_count; i++) {
        if (!is_stream(model, model->splits[i].stream)) {
            return false;
        }
        for (uint32_t e = 0; e < model->splits[i].count; e++) {
            if (model->splits[i].entries[e].server >= model->server_count) {
                return false;
            }
        }
    }
    return true;
}

/* Each chain holds mirrors of its stream alone, so that all together are no more than there are. */
static bool are_chains_good(const struct model *model)
{
    uint32_t walked = 0;
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->account == NULL) {
            continue;
        }
        if (row->mirror != ROW_NONE &&
            (!is_mirror(model, row->mirror) || model->mirrors[row->mirror].stream != i)) {
            return false;
        }
        for (uint32_t m = row->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
            if (!is_mirror(model, m) || model->mirrors[m].origin != i ||
                ++walked > model->mirror_count) {
                return false;
            }
        }
    }
    return true;
}

static bool are_free_rows_good(const struct model *model)
{
    uint32_t walked = 0;
    for (uint32_t i = model->free_server; i != ROW_NONE; i = model->servers[i].next_free) {
        if (i >= model->server_count || model->servers[i].name != NULL ||
            ++walked > model->server_count) {
            return false;
        }
    }
    walked = 0;
    for (uint32_t i = model->free_stream; i != ROW_NONE; i = model->streams[i].next_free) {
        if (i >= model->stream_count || model->streams[i].account != NULL ||
            ++walked > model->stream_count) {
            return false;
        }
    }
    walked = 0;
    for (uint32_t i = model->free_mirror; i != ROW_NONE; i = model->mirrors[i].next_free) {
        if (i >= model->mirror_count || !model->mirrors[i].is_gone ||
            ++walked > model->mirror_count) {
            return false;
        }
    }
    return true;
}

bool snapshot_check(const struct model *model)
{
    return are_numbers_good(model) && are_network_rows_good(model) && are_mirrors_good(model) &&
           are_chains_good(model) && are_free_rows_good(model) && are_dns_rows_good(model);
}

/*
 * model_end.c - all of a model's memory given back.
 *
 * See: memory.c takes it
 */
#include "model_impl.h"

static void destroy_servers(struct model *model)
{
    for (uint32_t i = 0; i < model->server_count; i++) {
        struct server_row *row = &model->servers[i];
        char **texts[] = {&row->name,   &row->id,        &row->version,    &row->host,
                          &row->bye_id, &row->raw_stats, &row->meta_leader};
        for (size_t t = 0; t < sizeof(texts) / sizeof(texts[0]); t++) {
            model_free_text(model, texts[t]);
        }
        alloc_release(model->alloc, row->gateways, row->gateway_capacity * sizeof(*row->gateways));
    }
    alloc_release(model->alloc, model->servers, model->server_capacity * sizeof(*model->servers));
    alloc_release(model->alloc, model->server_order,
                  model->server_order_capacity * sizeof(*model->server_order));
    index_destroy(&model->server_index, model->alloc);
}

static void destroy_streams(struct model *model)
{
    for (uint32_t i = 0; i < model->stream_count; i++) {
        struct stream_row *row = &model->streams[i];
        alloc_release(model->alloc, row->account, row->key_bytes);
        history_destroy(&row->history, model->alloc);
        model_free_text(model, &row->raw_config);
        model_free_text(model, &row->raw_before);
        model_free_text(model, &row->heir);
        model_free_text(model, &row->subject);
        model_free_text(model, &row->sources);
    }
    for (uint32_t i = 0; i < model->mirror_count; i++) {
        model_free_text(model, &model->mirrors[i].external);
        model_free_text(model, &model->mirrors[i].error);
    }
    alloc_release(model->alloc, model->streams, model->stream_capacity * sizeof(*model->streams));
    alloc_release(model->alloc, model->mirrors, model->mirror_capacity * sizeof(*model->mirrors));
    alloc_release(model->alloc, model->shown, model->shown_capacity * sizeof(*model->shown));
    index_destroy(&model->stream_index, model->alloc);
}

static void destroy_peers(struct model *model, struct peer_row *peers, uint32_t capacity)
{
    for (uint32_t i = 0; i < capacity; i++) {
        model_free_text(model, &peers[i].name);
    }
    alloc_release(model->alloc, peers, capacity * sizeof(*peers));
}

static void destroy_meta(struct model *model)
{
    for (size_t i = 0; i < CLAIMS; i++) {
        struct claim *claim = &model->meta.claims[i];
        destroy_peers(model, claim->peers, claim->peer_capacity);
    }
    destroy_peers(model, model->meta.filling.peers, model->meta.filling.peer_capacity);
}

void model_destroy(struct model *model)
{
    if (model == NULL) {
        return;
    }
    for (uint32_t i = 0; i < model->region_count; i++) {
        model_free_text(model, &model->regions[i].name);
        model_free_text(model, &model->regions[i].conn_reason);
    }
    char **texts[] = {&model->observer.host,    &model->observer.version, &model->observer.also,
                      &model->observer.trouble, &model->version,          &model->mode,
                      &model->context,          &model->operator_name,    &model->host,
                      &model->accept_loss,      &model->recorder.file,    &model->recorder.reason,
                      &model->recorder.mark,    &model->recorder.screen};
    for (size_t t = 0; t < sizeof(texts) / sizeof(texts[0]); t++) {
        model_free_text(model, texts[t]);
    }
    alloc_release(model->alloc, model->regions, model->region_capacity * sizeof(*model->regions));
    alloc_release(model->alloc, model->links, model->link_capacity * sizeof(*model->links));
    alloc_release(model->alloc, model->log, model->log_capacity * sizeof(*model->log));
    destroy_servers(model);
    consumers_destroy(model);
    runs_destroy(model);
    dns_destroy(model);
    destroy_streams(model);
    accounts_destroy(model);
    destroy_meta(model);
    apply_probe_destroy(model);
    subjects_destroy(model);
    alloc_release(model->alloc, model, sizeof(*model));
}

/*
 * fuzz_core_connections.c - CONNZ and LEAFZ replies and disconnect events, one on each line, merged into one table and two censuses.
 */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/client_census.h"
#include "farshore/core/formats/connections.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_row(const struct connection *row)
{
    const char *const texts[] = {row->server, row->region,   row->account, row->name,
                                 row->ip,     row->language, row->version};
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        FS_ASSERT(text_is_clean(texts[i], strlen(texts[i])));
    }
    for (size_t i = 0; i < CONNECTION_COUNTERS; i++) {
        FS_ASSERT(row->totals[i] >= -1 && row->per_s[i] >= -1);
    }
    FS_ASSERT(row->id != 0);
}

static void check_closed(struct json_span event)
{
    struct census_closed client;
    if (census_read_closed(event, "$SYS", &client)) {
        FS_ASSERT(client.name[0] != '\0' && text_is_clean(client.name, strlen(client.name)));
        FS_ASSERT(text_is_clean(client.account, strlen(client.account)));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct connections *table = calloc(1, sizeof(*table));
    const char *text = (const char *)data;
    int64_t mono_ns = 0;
    struct client_census *census = calloc(1, sizeof(*census));
    struct client_census *edges = calloc(1, sizeof(*edges));
    FS_ASSERT(table != NULL && census != NULL && edges != NULL);
    for (size_t at = 0; at < size; mono_ns += CONNECTIONS_POLL_NS) {
        const char *end = memchr(text + at, '\n', size - at);
        size_t length = end != NULL ? (size_t)(end - text) - at : size - at;
        struct jsz_reply reply;
        (void)jsz_decode_reply(json_span(text + at, length), &reply);
        (void)connections_merge(table, &reply.server, reply.data, text[at] == ' ', mono_ns);
        FS_ASSERT(census_add_page(census, reply.data, "$SYS") >= -1);
        FS_ASSERT(census_add_edges(edges, reply.data, "$SYS", NULL, NULL) >= -1);
        check_closed(json_span(text + at, length));
        connections_expire(table, mono_ns);
        at += length + 1;
    }
    FS_ASSERT(table->count <= CONNECTIONS_MOST);
    qsort(table->rows, table->count, sizeof(table->rows[0]), connection_compare);
    for (size_t i = 0; i < table->count; i++) {
        check_row(&table->rows[i]);
        FS_ASSERT(i == 0 || connection_compare(&table->rows[i], &table->rows[i - 1]) >= 0);
    }
    for (size_t i = 0; i < census->count; i++) {
        const struct census_client *client = &census->clients[i];
        FS_ASSERT(client->name[0] != '\0' && text_is_clean(client->name, strlen(client->name)));
        FS_ASSERT(text_is_clean(client->account, strlen(client->account)));
        FS_ASSERT(client->count > 0 && client->settled <= client->count);
    }
    for (size_t i = 0; i < edges->count; i++) {
        const struct census_client *edge = &edges->clients[i];
        FS_ASSERT(edge->count > 0 && text_is_clean(edge->name, strlen(edge->name)));
        FS_ASSERT(edge->name[0] != '\0' || census_is_edge_listed(edges, edge));
    }
    free(edges);
    free(census);
    free(table);
    return 0;
}

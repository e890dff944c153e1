/*
 * feed_place.c - which region a server belongs to.
 *
 * Rules: in a stretch cluster, the region whose tag it has. Else the region named as its cluster. A server
 *        without a cluster belongs to the region whose URL leads to it. Leaf nodes that share the system
 *        account and are of no region are left out: nothing polls them, so they would look silent.
 * Thread: any; feed->mutex guards struct feed_single.
 * See:   tests/unit/feeds/monitor/test_feed_place.c
 */
#include <string.h>
#include <strings.h>

#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "feed_impl.h"

void feed_place_connected(struct feed_region *region, const char *server_id)
{
    LOCK_SCOPE(&region->feed->mutex);
    text_copy(region->single.connected_id, sizeof(region->single.connected_id), server_id);
}

bool feed_place_single(struct feed_region *region, char name[FEED_NAME_BYTES])
{
    LOCK_SCOPE(&region->feed->mutex);
    text_copy(name, FEED_NAME_BYTES, region->single.name);
    return name[0] != '\0';
}

/* Servers compare tags without regard to case. */
static struct feed_region *find_by_tag(struct nats_feed *feed, struct json_span tags)
{
    char tag[FEED_NAME_BYTES];
    for (int i = 0; i < atomic_load(&feed->region_count); i++) {
        struct feed_region *region = &feed->regions[i];
        for (struct json_list list = json_list(tags, ""); json_list_string(&list);) {
            if (region->tag[0] != '\0' && json_get_text(list.item, "", tag, sizeof(tag)) &&
                strcasecmp(tag, region->tag) == 0) {
                return region;
            }
        }
    }
    return NULL;
}

static struct feed_region *find_by_connection(struct nats_feed *feed, const char *server_id)
{
    for (int i = 0; i < atomic_load(&feed->region_count); i++) {
        if (strcmp(feed->regions[i].single.connected_id, server_id) == 0) {
            return &feed->regions[i];
        }
    }
    return NULL;
}

/* A restarted server has a new id, and may answer through another region first. */
static struct feed_region *find_by_name(struct nats_feed *feed, const struct jsz_server *server)
{
    struct feed_region *found = NULL;
    for (int i = 0; i < atomic_load(&feed->region_count); i++) {
        struct feed_region *region = &feed->regions[i];
        if (strcmp(region->single.name, server->name) == 0 &&
            strcmp(region->single.domain, server->domain) == 0) {
            if (found != NULL) {
                return NULL;
            }
            found = region;
        }
    }
    return found;
}

/* A leaf node without a cluster block reports its own name as its cluster. */
static bool has_no_cluster(const struct jsz_server *server)
{
    return server->cluster[0] == '\0' || strcmp(server->cluster, server->name) == 0;
}

bool feed_place_server(void *context, struct jsz_server *server, struct json_span tags)
{
    struct nats_feed *feed = ((struct feed_region *)context)->feed;
    struct feed_region *region = NULL;
    bool is_wanted = true;
    if (feed->is_stretched) {
        region = find_by_tag(feed, tags);
        is_wanted = region != NULL || feed_find_region(feed, server->cluster) == FEED_NO_REGION ||
                    !feed->regions[feed_find_region(feed, server->cluster)].is_configured;
    } else if (feed_find_region(feed, server->cluster) == FEED_NO_REGION) {
        pthread_mutex_lock(&feed->mutex);
        region = find_by_connection(feed, server->id);
        is_wanted = region != NULL; /* its URL leads to another cluster, which is reported */
        region = !has_no_cluster(server) ? NULL : is_wanted ? region : find_by_name(feed, server);
        if (region != NULL) {
            text_copy(region->single.name, sizeof(region->single.name), server->name);
            text_copy(region->single.domain, sizeof(region->single.domain), server->domain);
        }
        pthread_mutex_unlock(&feed->mutex);
    }
    if (region != NULL) {
        text_copy(server->cluster, sizeof(server->cluster), region->name);
    }
    return is_wanted || region != NULL;
}

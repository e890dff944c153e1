/*
 * placement.c - decide whether a region can host a stream under its owner's placement.
 *
 * See: include/farshore/core/formats/placement.h; tests/unit/core/formats/test_placement.c
 */
#include "farshore/core/formats/placement.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/stream_info.h"

#define NAME_BYTES 256
#define NO_PLACEMENT_TAG "!jetstream" /* a server with this tag gets no new streams */

static int lower(char letter)
{
    return letter >= 'A' && letter <= 'Z' ? letter - 'A' + 'a' : letter;
}

static bool is_same_tag(const char *left, const char *right)
{
    while (*left != '\0' && lower(*left) == lower(*right)) {
        left++;
        right++;
    }
    return *left == '\0' && *right == '\0';
}

static bool has_tag(struct json_span tags, const char *wanted)
{
    char tag[NAME_BYTES];
    for (struct json_list list = json_list(tags, ""); json_list_string(&list);) {
        if (json_get_text(list.item, "", tag, sizeof(tag)) && is_same_tag(tag, wanted)) {
            return true;
        }
    }
    return false;
}

bool placement_matches_tags(struct json_span own, struct json_span wanted)
{
    char tag[NAME_BYTES];
    for (struct json_list list = json_list(wanted, ""); json_list_string(&list);) {
        (void)json_get_text(list.item, "", tag, sizeof(tag));
        bool is_excluded = tag[0] == '!';
        if (has_tag(own, tag + (is_excluded ? 1 : 0)) == is_excluded) {
            return false;
        }
    }
    return true;
}

enum placement_fit placement_fit_in(struct json_span config, const char *region,
                                    struct server_stores servers, int64_t replicas)
{
    const struct stream_placement placement = stream_config_of(config).placement;
    struct json_list tags = json_list(placement.tags, "");
    char cluster[NAME_BYTES] = "";
    (void)json_get_text(placement.cluster, "", cluster, sizeof(cluster));
    bool is_here = cluster[0] == '\0' || json_is_text(placement.cluster, "", region);
    int64_t matching = 0;
    for (size_t i = 0; i < servers.count; i++) {
        struct json_span own = json_span_text(servers.rows[i].tags);
        bool is_match =
            placement_matches_tags(own, placement.tags) && !has_tag(own, NO_PLACEMENT_TAG);
        is_here = is_here || text_equal(servers.rows[i].cluster, cluster);
        matching += is_match ? 1 : 0;
    }
    if (!is_here) {
        return PLACEMENT_OTHER_CLUSTER;
    }
    /* If all that respond match, a server that is down is taken to match too. */
    bool do_all_match = matching == (int64_t)servers.count && 2 * matching > replicas;
    if (!json_list_string(&tags) || (matching > 0 && (matching >= replicas || do_all_match))) {
        return PLACEMENT_KEPT;
    }
    return servers.count > 0 ? PLACEMENT_LACKS_TAGS : PLACEMENT_TAGS_UNKNOWN;
}

/*
 * survey_account.c - the survey's streams without the system account: one scan of each account.
 *
 * A region counts as one server, its endpoint, if a connection or a stream was found there. Across
 * domains an account is scanned once in each region.
 *
 * See: include/farshore/feeds/account_scan.h; tests/integration/deployments/no_system_account.py
 */
#include <string.h>

#include "farshore/feeds/account_scan.h"
#include "survey_impl.h"

static void note_region(struct survey *survey, const char *cluster)
{
    for (size_t i = 0; i < survey->options->region_count; i++) {
        struct ready_region *region = &survey->facts->regions[i];
        if (strcmp(region->name, cluster) == 0) {
            region->servers = region->listed = 1;
        }
    }
}

static const char *region_of(const struct survey_link *link, const char *cluster)
{
    const char *scope = ready_scope(link->survey->facts, link->region->name);
    return scope != NULL ? scope : cluster;
}

static void take_jsz(void *context, const char *cluster, const char *text, size_t length)
{
    const struct survey_link *link = context;
    const char *region = region_of(link, cluster);
    if (survey_decode_jsz_of(text, length, region, link->survey->facts)) {
        note_region(link->survey, region);
    }
}

static bool is_scanned(const struct survey *survey, const struct survey_link *link)
{
    for (size_t i = 0; i < survey->options->login_count; i++) {
        const struct survey_link *other = &survey->links[i];
        if (other->is_scanned && strcmp(other->account.key, link->account.key) == 0 &&
            strategy_shares_names(ready_strategy(survey->facts), other->region->name,
                                  link->region->name)) {
            return true;
        }
    }
    return false;
}

static void scan(struct survey *survey, struct survey_link *link)
{
    struct account_scan result;
    const struct account_scan_options options = {.client = survey->client,
                                                 .link = &link->nats,
                                                 .wants_consumers = true,
                                                 .is_stopping = survey->options->is_stopping,
                                                 .take_jsz = take_jsz,
                                                 .context = link};
    enum fs_status status = account_scan(&options, &result, NULL);
    link->is_scanned = status == ST_OK;
    survey->facts->silent_streams += (int64_t)result.silent;
    survey->facts->has_failed = survey->facts->has_failed || status == ST_NO_MEMORY;
}

void survey_scan_accounts(struct survey *survey)
{
    struct ready_facts *facts = survey->facts;
    bool is_whole = true;
    for (size_t i = 0; i < survey->options->login_count; i++) {
        struct survey_link *link = &survey->links[i];
        if (link->is_up && link->account.key[0] != '\0' && !is_scanned(survey, link)) {
            scan(survey, link);
        }
    }
    for (size_t i = 0; i < survey->options->login_count; i++) {
        const struct survey_link *link = &survey->links[i];
        is_whole = is_whole && (link->account.key[0] == '\0' || is_scanned(survey, link));
        if (link->user.is_answer) {
            note_region(survey, region_of(link, link->cluster));
            facts->regions[link->login->region].is_own_link_up |=
                strcmp(region_of(link, link->cluster), link->region->name) == 0;
        }
    }
    for (uint32_t i = 0; i < facts->region_count && !is_whole; i++) {
        facts->regions[i].listed = 0;
    }
    for (uint32_t i = 0; i < facts->stream_count; i++) {
        facts->streams[i].is_leader = facts->streams[i].leader != NULL; /* it responded itself */
    }
}

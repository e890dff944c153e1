/*
 * survey_account.c - the survey's streams without the system account: one scan of each account.
 *
 * A region counts as one server, its endpoint, if a connection or a stream was found there.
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

static void take_jsz(void *context, const char *cluster, const char *text, size_t length)
{
    struct survey *survey = context;
    if (survey_decode_jsz(text, length, cluster, survey->facts)) {
        note_region(survey, cluster);
    }
}

static bool is_scanned(const struct survey *survey, const char *key)
{
    for (size_t i = 0; i < survey->options->login_count; i++) {
        if (survey->links[i].is_scanned && strcmp(survey->links[i].account.key, key) == 0) {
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
                                                 .context = survey};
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
        if (link->is_up && link->account.key[0] != '\0' && !is_scanned(survey, link->account.key)) {
            scan(survey, link);
        }
    }
    for (size_t i = 0; i < survey->options->login_count; i++) {
        const struct survey_link *link = &survey->links[i];
        is_whole =
            is_whole && (link->account.key[0] == '\0' || is_scanned(survey, link->account.key));
        if (link->user.is_answer) {
            note_region(survey, link->cluster);
            facts->regions[link->login->region].is_own_link_up |=
                strcmp(link->cluster, link->region->name) == 0;
        }
    }
    for (uint32_t i = 0; i < facts->region_count && !is_whole; i++) {
        facts->regions[i].listed = 0;
    }
    for (uint32_t i = 0; i < facts->stream_count; i++) {
        facts->streams[i].is_leader = facts->streams[i].leader != NULL; /* it responded itself */
    }
}

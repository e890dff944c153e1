/*
 * hear_plan.c - ask a server what a plan needs to know, and print how much of it was told.
 *
 * hear_plan URL STREAM SUBJECTS: the plan of one stream with its mirror STREAM_DR. SUBJECTS is the
 * stream's own JSON array.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/failover/plan_query.h"
#include "farshore/net/nats_lib.h"

int main(int count, char **words)
{
    struct err err = {0};
    struct api *api = NULL;
    struct plan_live_facts heard = {0};
    char mirror[128];
    FS_ASSERT(count == 4);
    const char *url = words[1];
    const struct api_login logins[] = {{.region = "rg2",
                                        .urls = &url,
                                        .url_count = 1,
                                        .login = {.user = "app", .password = "app"}},
                                       {.region = "rg2",
                                        .use = API_USE_LOOKUP,
                                        .urls = &url,
                                        .url_count = 1,
                                        .login = {.user = "sys", .password = "sys"}}};
    const struct api_options options = {"o", "hear", logins, 2, false};
    (void)snprintf(mirror, sizeof(mirror), "%s_DR", words[2]);
    struct plan_stream stream = {.account = "APP",
                                 .account_key = "APP",
                                 .origin = words[2],
                                 .mirror = mirror,
                                 .subjects = words[3],
                                 .is_unread = true};
    const struct plan plan = {
        .strategy = &strategy_names_not_kept, .to = "rg2", .streams = &stream, .stream_count = 1};
    if (nats_lib_open(&err) != ST_OK || api_open(&api, &options, &err) != ST_OK) {
        (void)printf("%s\n", err.text);
        return 1;
    }
    plan_fetch(api, &plan, "rg2", NULL, &stream, &heard);
    (void)printf("%zu\n", heard.owner_count);
    plan_fetch(api, &plan, "rg2", NULL, NULL, &heard);
    (void)printf("%s\n", heard.config_count == 1 ? heard.configs[0].raw : "");
    /* The next plan is made with it: it is kept, and nobody is asked. */
    char *raw = strdup(heard.config_count == 1 ? heard.configs[0].raw : "");
    stream.is_unread = false;
    stream.read_config = raw;
    plan_fetch(api, &plan, "rg2", NULL, NULL, &heard);
    (void)printf("%s\n", heard.config_count == 1 ? heard.configs[0].raw : "");
    free(raw);
    plan_live_facts_end(&heard);
    api_close(api);
    return 0;
}

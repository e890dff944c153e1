/*
 * plan_link.c - read what `check` last found out about the link between the JetStream domains.
 *
 * See: plan_query.h; guard G60
 */
#include "farshore/core/guards/leaf_link.h"
#include "farshore/failover/plan_query.h"

void plan_fetch_link(struct api *api, const struct plan *plan, struct plan_live_facts *received)
{
    API_REPLY(reply);
    const struct api_request request = {.region = plan->to, .subject = LEAF_RESULT_GET};
    if (strategy_is_across_domains(plan->strategy) && verb_has(plan->verb, VERB_LOSES_MESSAGES) &&
        api_read(api, &request, &reply, NULL) == ST_OK && reply.outcome == OUTCOME_OK) {
        received->link_result = ready_text(&received->texts, reply.body.text);
    }
}

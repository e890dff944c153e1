/*
 * problem_login_refused.c - servers keep refusing the clients of one name.
 */
#include "causes.h"

#define REFUSALS_LEAST 3 /* fewer may be a person's mistyped password */

static void find(const struct model *model, struct problem_search *search)
{
    for (size_t i = 0; i < view_closed_clients(model); i++) {
        struct closed_client_view client;
        if (!view_closed_client(model, i, &client) || client.is_slow ||
            client.count < REFUSALS_LEAST) {
            continue;
        }
        struct problem *problem = problem_add(search, SEV_WARN, client.name);
        PROBLEM_PRINT(problem->text, "the login of client %s is refused", client.name);
        PROBLEM_PRINT(problem->cause, "The servers have reported \"%s\" %s times", client.reason,
                      COUNT_TEXT(client.count));
        PROBLEM_PRINT(problem->hurts, "Client %s cannot connect", client.name);
        PROBLEM_PRINT(problem->remedy, "Check the credentials of %s, and the connection limits",
                      client.name);
    }
}

const struct problem_kind problem_login_refused = {
    .id = "login-refused",
    .state = "LOGIN REFUSED",
    .help = "Servers have refused three logins of clients with one name, the last within 30 s.",
    .harms = HARMS_APPLICATION,
    .moving_helps = TRI_NO,
    .find = find,
    .is_shared = true,
};

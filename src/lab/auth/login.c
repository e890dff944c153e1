/*
 * login.c - the URLs and credential files of the lab's clients.
 *
 * Why:   the workload, the provisioner, the audit and the files written for other programs must all
 *        follow the lab's --auth and --tls.
 */
#include "login.h"

#include <stdio.h>

#include "certificates.h"

void login_of_user(const struct lab_layout *layout, const char *user, struct lab_login *out)
{
    *out = (struct lab_login){.user = user};
    if (layout->has_operator) {
        (void)snprintf(out->creds, sizeof(out->creds), "%s/creds/%s.creds", layout->dir, user);
    }
    if (layout->has_tls) {
        (void)snprintf(out->ca, sizeof(out->ca), "%s/" CERTIFICATES_CA, layout->dir);
    }
}

const char *login_scheme(const struct lab_layout *layout)
{
    return layout->has_tls ? "tls" : "nats";
}

void login_urls(const struct lab_layout *layout, int first, int count, enum lab_port port,
                char out[LOGIN_URLS_BYTES])
{
    size_t used = 0;

    out[0] = '\0';
    for (int i = 0; i < layout->node_count && used < LOGIN_URLS_BYTES; i++) {
        if (layout->nodes[i].region >= first && layout->nodes[i].region < first + count) {
            used += (size_t)snprintf(out + used, LOGIN_URLS_BYTES - used, "%s%s://127.0.0.1:%d",
                                     used > 0 ? "," : "", login_scheme(layout),
                                     layout_node_port(layout, i, port));
        }
    }
}

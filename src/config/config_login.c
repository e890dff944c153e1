/*
 * config_login.c - logins and TLS settings that a configuration gives once for all regions.
 *
 * Rules: a region's own `tls`, `view`, `observe`, `operator.sys` or `operator.app` replaces the shared
 *        one whole; the two are never merged.
 * See:   docs/reference/configuration.md "Logins"
 */
#include "farshore/config/config_login.h"

#include "farshore/config/config_schema.h"

const struct config_login *config_first_login(const struct config_list *logins)
{
    static const struct config_login none = {0};
    return logins->count > 0 ? logins->rows : &none;
}

static void share(const struct config_nats *shared, struct config_nats *own)
{
    struct config_operator *operator_login = &own->operator_login;
    if (own->tls.place.line == 0) {
        own->tls = shared->tls;
    }
    if (own->view.place.line == 0) {
        own->view = shared->view;
    }
    if (own->observe.count == 0) {
        own->observe = shared->observe;
    }
    if (operator_login->sys.place.line == 0) {
        operator_login->sys = shared->operator_login.sys;
    }
    if (operator_login->app.count == 0) {
        operator_login->app = shared->operator_login.app;
    }
}

void config_share_nats(struct config *config)
{
    struct config_region *regions = config->regions.rows;
    for (size_t i = 0; i < config->regions.count; i++) {
        struct config_nats *nats = &regions[i].nats;
        share(&config->nats, nats);
        /* Without the system account, `view` is only another login of an application account. */
        if (config->has_no_system_account && nats->view.place.line == 0 && nats->context == NULL) {
            nats->view = *config_first_login(&nats->observe);
        }
    }
}

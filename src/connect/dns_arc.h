/*
 * dns_arc.h - collects from the configuration what a provider of type arc needs.
 */
#ifndef FARSHORE_CONNECT_DNS_ARC_H
#define FARSHORE_CONNECT_DNS_ARC_H

#include "farshore/config/config.h"
#include "farshore/core/plan/plan.h"
#include "farshore/providers/arc_setup.h"

/*
 * records  all configured records; the setup borrows their texts, and those of the provider.
 * out      receives NULL for a provider with neither endpoints nor routing controls. dns_arc_free() frees it.
 * Returns  ST_OK or ST_NO_MEMORY.
 */
enum fs_status dns_arc_collect(const struct config_provider *provider,
                               const struct plan_record *records, size_t count,
                               struct arc_setup **out, struct err *err);
void dns_arc_free(struct arc_setup *setup);

#endif

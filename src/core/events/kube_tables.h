/*
 * kube_tables.h - the tables of source_kube.c.
 */
#ifndef FARSHORE_CORE_KUBE_TABLES_H
#define FARSHORE_CORE_KUBE_TABLES_H

#include "source.h"

extern const struct state_table kube_config_table, kube_replicas_table, kube_cluster_table,
    kube_list_table;
extern const struct state_table kube_node_table, kube_workload_table, kube_backup_table,
    kube_location_table, kube_app_table, kube_secret_table, kube_gateway_table, kube_managed_table,
    kube_schedule_table, kube_restore_table, kube_secret_store_table;

/* The table of each enum kube_store. */
extern const struct state_table *const kube_object_tables[KUBE_STORES];

/* After a snapshot was read: are the rows named, unique and in order? */
bool kube_tables_check(const struct model *model);

#endif

/*
 * config_dns.h - what a configuration says of DNS.
 *
 * Rules: as in config_types.h, which includes this.
 */
#ifndef FARSHORE_CONFIG_CONFIG_DNS_H
#define FARSHORE_CONFIG_CONFIG_DNS_H

#include "config_login.h"

struct config_provider {
    struct config_place place;
    const char *name, *url, *zone, *key_name;
    unsigned type;               /* index into config_provider_types */
    struct config_list peers;    /* const char * */
    struct config_list switches; /* const char *: health checks that lead by being inverted */
    struct config_list servers;  /* const char *: of its zone, instead of those that are found */
    struct config_secret key, secret;
};

struct config_target {
    struct config_place place;
    const char *region;
    struct config_list values; /* const char * */
};

struct config_record {
    struct config_place place;
    const char *name, *provider;
    struct config_place provider_place;
    unsigned type;              /* index into config_record_types */
    struct config_list targets; /* struct config_target */
};

struct config_dns {
    struct config_place place;
    struct config_list resolvers; /* const char * */
    struct config_list providers; /* struct config_provider */
    struct config_list records;   /* struct config_record */
};

#endif

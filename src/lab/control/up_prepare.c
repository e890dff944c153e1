/*
 * up_prepare.c - from the options of `lab up` to the lab's description and files. Starts nothing.
 *
 * See:   up.c; tests/unit/lab/env/test_credentials.c
 */
#include <string.h>

#include "lab/auth/certificates.h"
#include "lab/auth/client_config.h"
#include "lab/auth/credentials.h"
#include "lab/env/server_find.h"
#include "up.h"

#define DEFAULT_RATE 100
#define RATE_MAX 100000
#define STREAMS_MAX 10000

enum fs_status up_take_options(const struct lab_options *options, struct lab_layout *layout,
                               struct err *err)
{
    enum lab_topology topology = LAB_TOPOLOGY_3_3_1;
    int rate = options->rate_per_s.is_given ? options->rate_per_s.value : DEFAULT_RATE;
    int accounts = options->accounts.is_given ? options->accounts.value : 1;
    const char *auth = options->auth != NULL ? options->auth : "password";

    if (options->topology != NULL && !layout_parse_topology(options->topology, &topology)) {
        return err_set(err, ST_INVALID, "--topology: wanted 3+3+1 or 3+3");
    }
    if (rate < 0 || rate > RATE_MAX) {
        return err_set(err, ST_INVALID, "--rate: wanted 0 to %d messages a second", RATE_MAX);
    }
    if (options->extra_streams.value < 0 || options->extra_streams.value > STREAMS_MAX) {
        return err_set(err, ST_INVALID, "--streams: wanted 0 to %d", STREAMS_MAX);
    }
    if (strcmp(auth, "password") != 0 && strcmp(auth, "operator") != 0) {
        return err_set(err, ST_INVALID, "--auth: expected password or operator");
    }
    if (accounts < 1 || accounts > LAB_ACCOUNTS_MAX) {
        return err_set(err, ST_INVALID, "--accounts: expected 1 to %d", LAB_ACCOUNTS_MAX);
    }
    layout_build(layout, topology);
    layout->rate_per_s = rate;
    layout->extra_streams = options->extra_streams.value;
    layout->extra_accounts = accounts - 1;
    layout->has_no_observer = options->has_no_observer;
    layout->has_operator = strcmp(auth, "operator") == 0;
    layout->has_tls = options->has_tls;
    if (!options->has_no_dns && server_find_dns(layout->dns_servers, sizeof(layout->dns_servers))) {
        layout_add_dns(layout);
    }
    return ST_OK;
}

enum fs_status lab_check_options(const struct lab_options *options, struct err *err)
{
    struct lab_layout layout = {.dir = ""};

    return up_take_options(options, &layout, err);
}

enum fs_status up_write_files(struct lab_layout *layout, struct err *err)
{
    /* lab.conf comes first, as only a directory that has one is cleaned after a failure. */
    enum fs_status status = layout_save(layout, err);

    if (status == ST_OK && layout->has_operator) {
        status = credentials_write_operator(layout, err);
        status = status == ST_OK ? layout_save(layout, err) : status; /* now with the keys */
    } else if (status == ST_OK) {
        status = credentials_write_passwords(layout, err);
    }
    if (status == ST_OK && layout->has_tls) {
        status = certificates_write(layout->dir, err);
    }
    status = status == ST_OK ? client_config_write(layout, err) : status;
    return status == ST_OK ? client_contexts_write(layout, err) : status;
}

/*
 * dns_records.c - see dns_records.h.
 *
 * Rules: targets are compared as sets, so they are sorted and deduplicated as drivers do, with
 *        addresses in canonical form. Names are in lower case, as in the model.
 * See:   dns_read.c reads them; core/plan/dns/plan_flip.c; tests/unit/connect/test_dns_records.c
 */
#include "farshore/connect/dns_records.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "dns_arc.h"
#include "dns_records_impl.h"
#include "farshore/actions/flip.h"
#include "farshore/base/file.h"
#include "farshore/base/text.h"
#include "farshore/config/config.h"
#include "farshore/config/secret.h"
#include "farshore/core/plan/step_kind.h"
#include "farshore/core/util/alias.h"

static enum fs_status fetch(void *context, struct strbuf *out, struct err *err)
{
    const struct source *source = context;
    char *text = NULL;
    enum fs_status status = secret_fetch_key(source->secret, source->config_path, &text, err);
    if (status == ST_OK && text != NULL) {
        strbuf_put(out, text);
    }
    secret_forget(text);
    TRY(status);
    return strbuf_check(out, err);
}

/* ---- the configuration's side ---- */

static char *normalise_alias(const char *value)
{
    TEXT_BUF(text);
    (void)alias_put(&text, value, strlen(value));
    return text.has_failed ? NULL : strdup(text.text);
}

/* Copy a value in canonical form: addresses in their shortest form, names in lower case with a
 * trailing dot. Returns NULL if out of memory. */
static char *normalise(const char *value, bool is_name)
{
    unsigned char bytes[sizeof(struct in6_addr)];
    char text[INET6_ADDRSTRLEN];
    size_t length = strlen(value);
    if (alias_is(value)) {
        return normalise_alias(value);
    }
    bool is_address = inet_pton(AF_INET6, value, bytes) == 1 &&
                      inet_ntop(AF_INET6, bytes, text, sizeof(text)) != NULL;
    char *out = calloc(length + sizeof(text) + 1, 1);
    if (out == NULL) {
        return NULL;
    }
    memcpy(out, is_address ? text : value, (is_address ? strlen(text) : length) + 1);
    for (size_t i = 0; is_name && i < length; i++) {
        out[i] = (char)tolower((unsigned char)value[i]);
    }
    out[length] = is_name && length > 0 && value[length - 1] != '.' ? '.' : out[length];
    return out;
}

static void free_target(const struct plan_target *target)
{
    for (size_t i = 0; i < target->value_count; i++) {
        free((void *)(uintptr_t)target->values[i]);
    }
    free((void *)(uintptr_t)target->values);
}

/* Free and remove duplicates; returns the remaining count. */
static size_t drop_duplicates(const char **sorted, size_t count)
{
    size_t kept = 0;
    for (size_t i = 0; i < count; i++) {
        if (kept > 0 && strcmp(sorted[kept - 1], sorted[i]) == 0) {
            free((void *)(uintptr_t)sorted[i]);
        } else {
            sorted[kept++] = sorted[i];
        }
    }
    return kept;
}

static bool take_target(const struct config_target *from, bool is_name, struct plan_target *out)
{
    const char *const *values = from->values.rows;
    const char **sorted = calloc(from->values.count + 1, sizeof(*sorted));
    *out = (struct plan_target){.region = from->region, .values = sorted};
    for (size_t i = 0; sorted != NULL && i < from->values.count; i++) {
        sorted[i] = normalise(values[i], is_name);
        if (sorted[i] == NULL) {
            return false;
        }
        out->value_count++;
    }
    if (sorted != NULL) {
        qsort(sorted, out->value_count, sizeof(*sorted), text_compare_items);
        out->value_count = drop_duplicates(sorted, out->value_count);
    }
    return sorted != NULL;
}

static bool take_record(const struct config_record *from, struct plan_record *out)
{
    const struct config_target *targets = from->targets.rows;
    struct plan_target *rows = calloc(from->targets.count + 1, sizeof(*rows));
    *out = (struct plan_record){.name = normalise(from->name, true),
                                .type = config_record_types.words[from->type],
                                .provider = from->provider,
                                .targets = rows,
                                .age_ns = -1};
    for (size_t i = 0; rows != NULL && i < from->targets.count; i++) {
        out->target_count++;
        if (!take_target(&targets[i], strcmp(out->type, "CNAME") == 0, &rows[i])) {
            return false;
        }
    }
    return rows != NULL && out->name != NULL;
}

/* ---- open and close ---- */

static enum aws_source aws_source_of(const struct config_provider *from)
{
    if (from->is_stripped) {
        return AWS_SOURCE_NONE;
    }
    return text_equal(from->aws_credentials, "container")  ? AWS_SOURCE_CONTAINER
           : text_equal(from->aws_credentials, "instance") ? AWS_SOURCE_INSTANCE
                                                           : AWS_SOURCE_CLI;
}

static void open_provider(struct dns_records *records, size_t index, const atomic_bool *is_stopping)
{
    const struct config *config = records->config;
    const struct config_provider *from =
        (struct config_provider *)config->dns.providers.rows + index;
    struct entry *entry = &records->entries[index];
    struct err err = {0};
    char directory[FILE_PATH_BYTES];
    path_parent(directory, config->path != NULL ? config->path : ".");
    entry->key = (struct source){&from->key, config->path};
    entry->secret = (struct source){&from->secret, config->path};
    char ca_file[FILE_PATH_BYTES] = "";
    if (from->ca_file != NULL &&
        !secret_path(from->ca_file, config->path, ca_file, sizeof(ca_file))) {
        ca_file[0] = '\0'; /* no such file, so nothing is trusted */
    }
    enum fs_status status =
        dns_arc_collect(from, records->rows, config->dns.records.count, &entry->arc, &err);
    const struct provider_options options = {
        .name = from->name,
        .type = provider_traits_at(from->type)->type,
        .url = from->url,
        .zone = from->zone,
        .key_name = from->key_name,
        .key_algorithm = from->key_algorithm,
        .command = from->command.rows,
        .command_count = from->command.count,
        .directory = directory,
        .timeout_ns = from->timeout_ns,
        .peers = from->peers.rows,
        .peer_count = from->peers.count,
        .switches = from->switches.rows,
        .switch_count = from->switches.count,
        .key = {from->key.source != SECRET_NONE ? fetch : NULL, &entry->key},
        .secret = {from->secret.source != SECRET_NONE ? fetch : NULL, &entry->secret},
        .ca_file = from->ca_file != NULL ? ca_file : NULL,
        .aws_source = aws_source_of(from),
        .aws_profile = from->aws_profile,
        .aws_region = from->aws_region,
        .arc = entry->arc,
        .is_stopping = is_stopping};
    if (from->key.source == SECRET_NONE && !from->is_stripped) {
        secret_forbid_core(); /* the driver may fetch credentials by itself */
    }
    records->providers[index].name = from->name;
    if (status != ST_OK ||
        provider_open(&records->providers[index].provider, &options, &err) != ST_OK) {
        records->providers[index].provider = NULL;
        text_copy(entry->why, sizeof(entry->why), err.text);
    }
}

enum fs_status dns_records_open(struct dns_records **out, const struct config *config,
                                const atomic_bool *is_stopping, struct err *err)
{
    const struct config_record *from = config->dns.records.rows;
    size_t count = config->dns.providers.count;
    *out = NULL;
    if (config->dns.records.count == 0) {
        return ST_OK;
    }
    struct dns_records *records = calloc(1, sizeof(*records));
    if (records == NULL) {
        return err_set(err, ST_NO_MEMORY, "DNS records: out of memory");
    }
    records->config = config;
    records->providers = calloc(count + 1, sizeof(*records->providers));
    records->entries = calloc(count + 1, sizeof(*records->entries));
    records->rows = calloc(config->dns.records.count, sizeof(*records->rows));
    bool is_good = records->providers != NULL && records->entries != NULL && records->rows != NULL;
    for (size_t i = 0; is_good && i < config->dns.records.count; i++) {
        is_good = take_record(&from[i], &records->rows[i]);
        records->received_count += records->rows[i].target_count;
    }
    records->received =
        calloc(records->received_count + config->dns.records.count, sizeof(*records->received));
    is_good = is_good && records->received != NULL;
    if (!is_good) {
        dns_records_close(records);
        return err_set(err, ST_NO_MEMORY, "DNS records: out of memory");
    }
    for (; records->count < count; records->count++) {
        open_provider(records, records->count, is_stopping);
    }
    *out = records;
    return ST_OK;
}

void dns_records_close(struct dns_records *records)
{
    if (records == NULL) {
        return;
    }
    for (size_t i = 0; i < records->count; i++) {
        dns_asking_end(records->entries[i].asking);
        provider_close(records->providers[i].provider);
        dns_arc_free(records->entries[i].arc);
    }
    for (size_t i = 0; records->rows != NULL && i < records->config->dns.records.count; i++) {
        for (size_t k = 0; k < records->rows[i].target_count; k++) {
            free_target(&records->rows[i].targets[k]);
        }
        free((void *)(uintptr_t)records->rows[i].targets);
        free((void *)(uintptr_t)records->rows[i].name);
    }
    free(records->received);
    free(records->rows);
    free(records->entries);
    free(records->providers);
    free(records);
}

const struct run_provider *dns_records_providers(const struct dns_records *records, size_t *count)
{
    *count = records != NULL ? records->count : 0;
    return records != NULL ? records->providers : NULL;
}

/* ---- display ---- */

void dns_records_print(struct dns_records *records, struct plan *plan)
{
    for (uint32_t i = 0; records != NULL && i < plan->step_count; i++) {
        TEXT_BUF(text);
        if (step_kind_has(plan->steps[i].kind, STEP_CHANGES_DNS) &&
            flip_print(&plan->steps[i], records->providers, records->count, &text, NULL) == ST_OK) {
            plan_show_request(plan, i, text.text);
        }
    }
}

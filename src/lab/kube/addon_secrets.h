/*
 * addon_secrets.h - the lab's sample secrets: their stand-in controller, their versions and their rotation.
 *
 * Each region has a SecretStore of the `fake` provider, which holds its values in its own spec, and
 * ExternalSecrets that copy them into Secrets. Every value is "version-N".
 */
#ifndef FARSHORE_LAB_KUBE_ADDON_SECRETS_H
#define FARSHORE_LAB_KUBE_ADDON_SECRETS_H

#include <stdint.h>

#include "site.h"

#define LAB_SECRETS_API "/apis/external-secrets.io/v1"
#define LAB_SECRETS_STORE "regional"
#define LAB_SECRETS_COUNT 2

/* The name of sample 0 to LAB_SECRETS_COUNT - 1: of its key, its ExternalSecret and its Secret. */
const char *lab_secrets_name(int sample);

/* Append the store's spec, as JSON, with every value at a version. */
void lab_secrets_put_store_spec(struct strbuf *out, uint64_t version);

/* Does the region run the stand-in instead of the real operator? */
bool lab_secrets_has_stand_in(const struct lab_kube_site *site);

/* The stand-in's CRDs, and its loop, which never returns. */
enum fs_status lab_secrets_install_stand_in(const struct lab_kube_site *site, struct err *err);
enum fs_status lab_secrets_run_stand_in(const struct lab_kube_site *site, struct err *err);

/*
 * `farshore lab secrets`: print each region's versions to standard output.
 *
 * rotate  NULL, or a region's name. Then every reachable store first gets the next version, and only
 *         that region is refreshed. With "stores", no region is.
 */
enum fs_status lab_secrets_command(const struct lab_layout *layout, const char *rotate,
                                   bool is_json, struct err *err);

#endif

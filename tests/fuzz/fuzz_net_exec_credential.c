/*
 * fuzz_net_exec_credential.c - the output of a kubeconfig's exec plugin.
 */
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/text.h"
#include "net/kube/kube_credentials.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct kube_credentials credentials;
    kube_credentials_init(&credentials);
    if (kube_credentials_parse(&credentials, (const char *)data, size,
                               "client.authentication.k8s.io/v1", NULL) == ST_OK) {
        FS_ASSERT(credentials.authorization.length > 0 || credentials.key.length > 0);
        FS_ASSERT(text_is_clean(credentials.authorization.text, credentials.authorization.length));
    }
    kube_credentials_destroy(&credentials);
    return 0;
}

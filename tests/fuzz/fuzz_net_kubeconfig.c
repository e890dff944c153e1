/*
 * fuzz_net_kubeconfig.c - kubeconfig files. It opens no file that they name, and runs no plugin.
 */
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/text.h"
#include "net/kube/kube_endpoint.h"
#include "net/kube/kube_yaml.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct kubeconfig_file file = {.path = "dir/config"};
    struct kubeconfig config = {0};
    struct kube_endpoint endpoint;
    struct err err = {0};
    strbuf_init(&file.json, alloc_heap());
    if (kube_yaml_to_json((const char *)data, size, &file.json, &err) == ST_OK &&
        kubeconfig_select(&config, &file, 1, NULL, &err) == ST_OK &&
        kube_endpoint_init(&endpoint, &config, &err) == ST_OK) {
        FS_ASSERT(text_is_clean(endpoint.server, strlen(endpoint.server)));
        (void)kube_endpoint_skips_proxy(endpoint.host, "443", config.token); /* as any NO_PROXY */
    }
    FS_ASSERT(text_is_clean(err.text, strlen(err.text)));
    kubeconfig_destroy(&config);
    strbuf_destroy(&file.json);
    return 0;
}

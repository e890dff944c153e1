/*
 * ca_bundle.c - find the host's CA bundle.
 *
 * Why:   a static build cannot know its distribution when it is compiled.
 */
#include "farshore/base/ca_bundle.h"

#include <stdlib.h>
#include <sys/stat.h>

#include "farshore/base/array.h"

const char *ca_bundle_of_host(void)
{
    static const char *const paths[] = {
        "/etc/ssl/certs/ca-certificates.crt",                /* Debian, Ubuntu, Alpine, Arch */
        "/etc/pki/tls/certs/ca-bundle.crt",                  /* RHEL, Amazon Linux */
        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", /* Fedora */
        "/etc/ssl/ca-bundle.pem",                            /* SUSE */
        "/etc/ssl/cert.pem",
    };
    for (size_t i = 0; i < ARRAY_COUNT(paths); i++) {
        struct stat file;
        if (stat(paths[i], &file) == 0 && file.st_size > 0) {
            return paths[i];
        }
    }
    return NULL;
}

const char *ca_bundle(void)
{
    const char *chosen = getenv("SSL_CERT_FILE");
    return chosen != NULL && chosen[0] != '\0' ? chosen : ca_bundle_of_host();
}

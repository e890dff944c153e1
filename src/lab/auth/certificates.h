/*
 * certificates.h - the lab's own CA and the certificate of its servers.
 */
#ifndef FARSHORE_LAB_CERTIFICATES_H
#define FARSHORE_LAB_CERTIFICATES_H

#include "farshore/base/err.h"

/* Below the lab's directory. */
#define CERTIFICATES_CA "tls/ca.pem"
#define CERTIFICATES_CERT "tls/server.pem"
#define CERTIFICATES_KEY "tls/server.key"

/* Write the three files for a new CA. The certificate is valid for the lab's addresses only. */
enum fs_status certificates_write(const char *dir, struct err *err);

#endif

/*
 * ca_bundle.h - where this host keeps the certificates that it trusts.
 */
#ifndef FARSHORE_BASE_CA_BUNDLE_H
#define FARSHORE_BASE_CA_BUNDLE_H

/* The first file with content among those that Linux distributions use, or NULL. */
const char *ca_bundle_of_host(void);

/* $SSL_CERT_FILE if that is set, and otherwise ca_bundle_of_host(). */
const char *ca_bundle(void);

#endif

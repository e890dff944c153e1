/*
 * nats_trust.h - the system's CA bundle, cached. Private to net.
 */
#ifndef FARSHORE_SRC_NET_NATS_TRUST_H
#define FARSHORE_SRC_NET_NATS_TRUST_H

#include <openssl/x509.h>

/* Add what the file of ca_bundle() holds now; nothing if it is unreadable. */
void nats_trust_add_bundle(X509_STORE *store);

/* After a verification: remember its chain for nats_list_certificates(). In nats_expiry.c. */
void nats_note_chain(const X509_STORE_CTX *check);

#endif

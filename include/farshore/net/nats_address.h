/*
 * nats_address.h - the host and port of a NATS URL.
 */
#ifndef FARSHORE_NET_NATS_ADDRESS_H
#define FARSHORE_NET_NATS_ADDRESS_H

/* The part of the URL after its scheme and its login. */
const char *nats_url_address(const char *url);

#endif

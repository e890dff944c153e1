/*
 * dns.h - the lab's DNS: PowerDNS as the authority for lab.test., with a second node and BIND as its secondary;
 * BIND as the authority for dyn.test., which takes updates; Unbound as the resolver that users ask.
 */
#ifndef FARSHORE_LAB_DNS_H
#define FARSHORE_LAB_DNS_H

#include "farshore/base/strbuf.h"
#include "farshore/core/util/json_out.h"
#include "layout.h"
#include "process.h"

/* Key of PowerDNS's API, as its password file holds it; loopback only, like the lab's passwords. */
#define LAB_DNS_KEY "dns"

/* The TSIG key that may update dyn.test. */
#define LAB_TSIG_NAME "lab"
#define LAB_TSIG_KEY "bG9vcGJhY2sgb25seSwgZm9yIGxhYnMgYWxvbmUhISE="

/* Write a server's configuration into DIR/dns, and start it. Its zone survives a restart. */
enum fs_status dns_start(const struct lab_layout *layout, enum lab_dns which,
                         struct process_id *out, struct err *err);

/* "powerdns", "bind", "unbound" */
const char *dns_kind(enum lab_dns which);

/* The port of the server's HTTP API; 0 if it has none. */
int dns_api_port(const struct lab_layout *layout, enum lab_dns which);

/* Write the names that the server knows and a flip may change: "api.lab.test.","nats.lab.test." */
void dns_put_names(struct json_out *out, enum lab_dns which);

/* The section `dns:` of the console's configuration. */
void dns_put_config(struct strbuf *out, const struct lab_layout *layout);

#endif

/*
 * dns_txt.h - the TXT registry of external-dns: what its records are named, and what they say. Private to feeds.
 *
 * Source  github.com/kubernetes-sigs/external-dns/blob/master/docs/registry/txt.md
 */
#ifndef FARSHORE_SRC_FEEDS_DNS_TXT_H
#define FARSHORE_SRC_FEEDS_DNS_TXT_H

#include "farshore/feeds/dns_feed.h"
#include "farshore/net/resolver.h"

#define DNS_TXT_NAME_BYTES 256
#define DNS_TXT_VALUE_BYTES 256

/*
 * The name of the ownership record of `name`, in lower case.
 *
 * type     "A", "CNAME"; "" for the legacy format, which has no type.
 * Returns  false if DNS allows no such name: then external-dns cannot have created it either.
 */
bool dns_txt_name(const struct dns_txt_naming *naming, const char *name, const char *type,
                  char out[DNS_TXT_NAME_BYTES]);

struct dns_txt_claim {
    bool is_answered; /* the server returned the name's TXT records, or that it has none */
    bool is_found;    /* one of them has heritage=external-dns */
    char owner[DNS_TXT_VALUE_BYTES], resource[DNS_TXT_VALUE_BYTES]; /* clean; "" none */
};

/* Read the answer to a TXT query. Records of other names, such as a CNAME's target, do not count. */
void dns_txt_read(const struct resolver_answer *answer, const char *name,
                  struct dns_txt_claim *out);

#endif

/*
 * aws.h - send a signed request to any AWS service with a provider's credentials.
 *
 * Thread  as a driver's functions: with the provider's mutex held.
 */
#ifndef FARSHORE_PROVIDERS_AWS_H
#define FARSHORE_PROVIDERS_AWS_H

#include "farshore/net/http_call.h"
#include "providers/provider_impl.h"
#include "sigv4.h"

/* A group of regions with its own accounts and endpoints. */
struct aws_partition {
    const char *region_prefix;
    const char *domain; /* of its endpoints */
    const char *route53_url;
    const char *route53_region; /* that Route 53 requests are signed for */
};

/* That of the host in `url` if it is one of Route 53's, else that of `aws_region`, else the commercial one. */
const struct aws_partition *aws_partition_of(const struct provider_options *options);
const struct aws_partition *aws_partition_of_region(const char *region);

/* For a driver's check_options(): are the credential settings usable? Fetches nothing. */
enum fs_status aws_check_options(const struct provider_options *options, struct err *err);

/* For a driver's set_defaults(): AWS_CA_BUNDLE is the default of `ca_file`. */
enum fs_status aws_set_defaults(struct provider_options *options, struct err *err);

/* The same for Route 53, whose `url` also defaults to the AWS SDKs' variables. */
enum fs_status route53_set_defaults(struct provider_options *options, struct err *err);

struct aws_request {
    const char *service, *region; /* of the signature: "route53-recovery-cluster", "us-west-2" */
    const char *method;
    const char *url; /* scheme, host and path, without a query */
    const struct sigv4_pair *query;
    size_t query_count;
    const char *content_type;
    const char *target; /* X-Amz-Target of the JSON protocols; NULL none */
    const char *body;   /* NULL none */
    int64_t timeout_ns; /* 0: 10 s */
    /* It changes nothing, so it is sent again if AWS refused it for our clock or for a cached token. */
    bool is_read;
};

/*
 * Get the credentials, sign, and send by provider_request().
 *
 * answer   zero-initialised; http_call_end() is due. AWS's reply to a wrong signature repeats the
 *          session token: never show the message of an error whose code contains "Signature".
 * Returns  ST_OK: answer has the result. Any other: no change was sent.
 */
enum fs_status aws_send(struct provider *provider, const struct aws_request *request,
                        struct http_call_answer *answer, struct err *err);

#endif

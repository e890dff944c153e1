/*
 * provider_list.h - the types of DNS provider.
 *
 * X(NUMBER, NAME, SEPARATOR) lists the driver provider_NAME, which the configuration calls NAME.
 * Give a new type the next unused number, which is its position in the JSON Schema's enum. The help
 * names the types in the order of these lines, each followed by its separator.
 * See:   docs/develop/architecture.md "A DNS provider"
 */
#ifndef FARSHORE_PROVIDERS_PROVIDER_LIST_H
#define FARSHORE_PROVIDERS_PROVIDER_LIST_H

#define PROVIDER_LIST(X)                                                                           \
    X(0, powerdns, ", ")                                                                           \
    X(1, rfc2136, ", ")                                                                            \
    X(2, route53, ", ")                                                                            \
    X(5, arc, ", ")                                                                                \
    X(3, cloudflare, " or ")                                                                       \
    X(4, exec, "")

#endif

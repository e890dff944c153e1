/*
 * routing_control.h - marks the DNS records that are flipped through routing controls of Route 53 ARC.
 *
 * All records of such a provider move together. The provider reads the controls, not the records, so it reports no TTL.
 */
#ifndef FARSHORE_CORE_ROUTING_CONTROL_H
#define FARSHORE_CORE_ROUTING_CONTROL_H

/* The `how` of such a record. */
#define HOW_ROUTING_CONTROL "routing-control"

#endif

apiVersion: v2
name: farshore-observer
description: The farshore observer, which saves the state that a NATS failover needs. Run it outside the primary region.
version: 0.9.0
appVersion: 0.9.0

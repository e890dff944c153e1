/*
 * service_manager.h - send a message to systemd, as in sd_notify(3).
 */
#ifndef FARSHORE_BASE_SERVICE_MANAGER_H
#define FARSHORE_BASE_SERVICE_MANAGER_H

/* message is such as "READY=1". It never blocks, and does nothing if $NOTIFY_SOCKET is not set. */
void service_manager_notify(const char *message);

#endif

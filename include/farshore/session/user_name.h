/*
 * user_name.h - the name of the user who runs this process.
 */
#ifndef FARSHORE_SESSION_USER_NAME_H
#define FARSHORE_SESSION_USER_NAME_H

#include <stddef.h>

/* The sanitised name from the user database, $USER, $LOGNAME or "uid N". Waits up to 250 ms. */
void user_name_read(char *out, size_t out_bytes);

#endif

/*
 * command_help.h - the complete help of each of the lab's words.
 */
#ifndef FARSHORE_LAB_COMMAND_HELP_H
#define FARSHORE_LAB_COMMAND_HELP_H

extern const char help_lab[];
extern const char help_up[];
extern const char help_status[];
extern const char help_fault[];
extern const char help_audit[];
extern const char help_down[];

#endif

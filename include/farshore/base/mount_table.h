/*
 * mount_table.h - compare what a path means in two mount namespaces.
 *
 * A table is the text of a process's mountinfo, see proc_pid_mountinfo(5). The function accepts any
 * bytes, and does no I/O.
 */
#ifndef FARSHORE_BASE_MOUNT_TABLE_H
#define FARSHORE_BASE_MOUNT_TABLE_H

/* Does this absolute path without symbolic links lead to the same place of the same file system? */
bool mount_tables_agree(const char *one, const char *other, const char *path);

#endif

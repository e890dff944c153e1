/*
 * mirror_name.h - the name that farshore gives a stream's mirror.
 */
#ifndef FARSHORE_CORE_MIRROR_NAME_H
#define FARSHORE_CORE_MIRROR_NAME_H

#define MIRROR_SUFFIX "_MIRROR" /* where a mirror cannot have its origin's name */

#endif

/*
 * mirror_severity.h - how loudly the log and the screens show a mirror's state.
 */
#ifndef FARSHORE_CORE_MIRROR_SEVERITY_H
#define FARSHORE_CORE_MIRROR_SEVERITY_H

#include "core/model/model_impl.h"

/* As severity_of_mirror(), but at most a warning while it is brief (attention.h) and both regions respond. */
enum severity mirror_severity(const struct model *model, const struct mirror_row *row);

#endif

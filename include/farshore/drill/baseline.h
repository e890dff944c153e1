/*
 * baseline.h - what a comparison needs of an earlier JSON report.
 */
#ifndef FARSHORE_DRILL_BASELINE_H
#define FARSHORE_DRILL_BASELINE_H

#include "farshore/base/err.h"
#include "farshore/drill/report.h"

#define BASELINE_DRILLS 16
#define BASELINE_FILE_BYTES (4 * 1024 * 1024)

struct baseline_value {
    char phase[DRILL_NAME_BYTES], name[DRILL_NAME_BYTES];
    enum drill_unit unit;
    int64_t value; /* or DRILL_UNKNOWN */
};

struct baseline {
    char scenario[DRILL_NAME_BYTES], server[DRILL_NAME_BYTES], setup[DRILL_TEXT_BYTES];
    bool has_passed, keeps_names, has_setup;
    int64_t at_ns;      /* 0: unknown */
    int64_t rate_per_s; /* or DRILL_UNKNOWN */
    struct baseline_value values[DRILL_MEASUREMENTS];
    size_t value_count;
};

struct baselines {
    struct baseline rows[BASELINE_DRILLS];
    size_t count;
};

/*
 * Read the JSON report of one drill or of `drill all`, from any release. Accepts any bytes, and
 * cleans all text. Drills that were skipped and measurements in an unknown unit are left out.
 *
 * Returns  ST_OK; ST_INVALID with what is wrong.
 */
enum fs_status baselines_parse(struct json_span json, struct baselines *out, struct err *err);

/* NULL if the report does not have that drill. */
const struct baseline *baselines_find(const struct baselines *baselines, const char *scenario);

#endif

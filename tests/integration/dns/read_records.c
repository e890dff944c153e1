/*
 * read_records.c - read a configuration's records from their providers, once for each line of input.
 *
 * Usage: read_records CONFIG [wall|failover]
 *   wall      strip the configuration first, as the wallboard does
 *   failover  wait only as long as the plan of a failover does
 * It prints a line for each reading: the first record's first value, or "error: " and the reason.
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/config/config.h"
#include "farshore/connect/dns_records.h"
#include "farshore/connect/wall_config.h"

int main(int argc, char **argv)
{
    static struct config_problems problems;
    struct config config = {0};
    struct dns_records *records = NULL;
    struct dns_readings told = {0};
    char line[16];
    FS_ASSERT(argc >= 2);
    if (config_load(argv[1], &config, &problems) != ST_OK) {
        (void)printf("error: %s\n", problems.rows[0].text);
        config_destroy(&config);
        return 0;
    }
    if (argc > 2 && strcmp(argv[2], "wall") == 0) {
        wall_config_strip(&config);
    }
    FS_ASSERT(dns_records_open(&records, &config, NULL, NULL) == ST_OK);
    bool is_failover = argc > 2 && strcmp(argv[2], "failover") == 0;
    while (fgets(line, sizeof(line), stdin) != NULL) {
        dns_records_read(records, is_failover ? dns_wait_ns(VERB_FAILOVER) : INT64_MAX, &told);
        const struct plan_record *record = &told.rows[0];
        if (record->why != NULL) {
            (void)printf("error: %s\n", record->why);
        } else {
            (void)printf("%s\n", record->value_count > 0 ? record->values[0] : "");
        }
        (void)fflush(stdout);
    }
    dns_readings_end(&told);
    dns_records_close(records);
    config_destroy(&config);
    return 0;
}

/*
 * names_probe.c - the names of the states of probes, witnesses and the recorder.
 */
#include "farshore/core/formats/names_probe.h"

#include "farshore/core/formats/names_recorder.h"

#define TABLE(table, list)                                                                         \
    const struct name_table table = {.words = (list), .count = sizeof(list) / sizeof((list)[0])}

static const char *const probe_kind_words[] = {
    [PROBE_HTTP] = "http",
    [PROBE_TCP] = "tcp",
};
TABLE(names_probe_kind, probe_kind_words);

static const char *const probe_result_words[] = {
    [PROBE_OK] = "ok",           [PROBE_SLOW] = "slow",       [PROBE_UNEXPECTED] = "unexpected",
    [PROBE_HTTP5XX] = "http5xx", [PROBE_REFUSED] = "refused", [PROBE_RESET] = "reset",
    [PROBE_TIMEOUT] = "timeout", [PROBE_TLS] = "tls",         [PROBE_UNRESOLVED] = "unresolved",
    [PROBE_ERROR] = "error",
};
TABLE(names_probe_result, probe_result_words);

static const char *const write_result_words[] = {
    [WRITE_TAKEN] = "taken",     [WRITE_NO_RESPONDERS] = "no responders",
    [WRITE_TIMEOUT] = "timeout", [WRITE_ERROR] = "error",
    [WRITE_DENIED] = "denied",   [WRITE_STORED] = "stored",
};
TABLE(names_write_result, write_result_words);

static const char *const class_words[] = {
    [CLASS_A] = "A",
    [CLASS_B] = "B",
    [CLASS_C] = "C",
    [CLASS_CONTROL] = "control",
};
TABLE(names_witness_class, class_words);

static const char *const says_words[] = {
    [SAYS_NOTHING] = "UNKNOWN",
    [SAYS_UP] = "UP",
    [SAYS_SICK] = "SICK",
    [SAYS_SILENT] = "SILENT",
};
TABLE(names_witness_says, says_words);

static const char *const confidence_words[] = {
    [CONFIDENCE_NONE] = "NONE",
    [CONFIDENCE_LOW] = "LOW",
    [CONFIDENCE_MEDIUM] = "MEDIUM",
    [CONFIDENCE_HIGH] = "HIGH",
};
TABLE(names_confidence, confidence_words);

static const char *const health_words[] = {
    [RECORDER_OFF] = "OFF",
    [RECORDER_STARTING] = "STARTING",
    [RECORDER_ON] = "ON",
    [RECORDER_FAILING] = "FAILING",
};
TABLE(names_recorder_health, health_words);

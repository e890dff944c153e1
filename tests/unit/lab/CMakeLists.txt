fs_test(lab_endpoint LABEL unit SOURCES test_endpoint.c USES lab base
        LIBS EV::EV Threads::Threads)
fs_test(lab_provision LABEL unit SOURCES test_provision.c USES lab base
        LIBS NATS::NATS PkgConfig::CJSON)
fs_test(lab_worker LABEL unit SOURCES test_worker.c USES lab base
        LIBS NATS::NATS Threads::Threads)
fs_test(lab_audit LABEL unit SOURCES test_audit.c USES lab base)
fs_test(lab_flow LABEL unit SOURCES test_flow.c USES lab base)
fs_test(lab_wan LABEL unit SOURCES test_wan.c USES lab base)
fs_test(lab_fault LABEL unit SOURCES test_fault.c USES lab base)
fs_test(lab_files LABEL unit SOURCES test_lab_files.c USES lab base)
pkg_check_modules(CRYPTO REQUIRED IMPORTED_TARGET libcrypto)
fs_test(lab_credentials LABEL unit SOURCES test_credentials.c USES lab net base
        LIBS PkgConfig::CJSON PkgConfig::CRYPTO)
fs_test(lab_disk LABEL unit SOURCES test_disk.c USES lab base LIBS EV::EV)
fs_test(lab_proxy LABEL unit SOURCES test_proxy.c USES lab base LIBS EV::EV)
fs_test(lab_client LABEL unit SOURCES test_client.c USES lab base LIBS Threads::Threads)
target_link_options(lab_client PRIVATE -Wl,--wrap=nanosleep)
fs_test(lab_resolve LABEL unit SOURCES test_resolve.c USES lab base LIBS Threads::Threads)
fs_test(lab_returning LABEL unit SOURCES test_returning.c USES lab core base)
target_link_options(lab_returning PRIVATE
                    -Wl,--wrap=lab_fault,--wrap=lab_status,--wrap=monitor_get,--wrap=nanosleep,--wrap=clock_mono_ns)

# The lab's commands alone; tests/integration/test_lab.py drives it.
add_executable(farshore_lab ${CMAKE_SOURCE_DIR}/tests/integration/lab_main.c)
target_link_libraries(farshore_lab PRIVATE fs_lab)

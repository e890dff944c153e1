fs_test(ui_golden LABEL golden SOURCES test_golden.c ../../dns_names.c golden.c world.c USES ui core base
        LIBS PkgConfig::UTF8PROC)
target_compile_definitions(ui_golden PRIVATE FS_GOLDEN_DIR="${CMAKE_SOURCE_DIR}/tests/golden/ui")
fs_test(ui_wall_golden LABEL golden SOURCES test_wall_golden.c ../../dns_names.c golden.c world.c USES ui core base
        LIBS PkgConfig::UTF8PROC)
target_compile_definitions(ui_wall_golden PRIVATE FS_GOLDEN_DIR="${CMAKE_SOURCE_DIR}/tests/golden/ui")
fs_test(ui_past_golden LABEL golden SOURCES test_past_golden.c golden.c world.c USES ui core base
        LIBS PkgConfig::UTF8PROC)
target_compile_definitions(ui_past_golden PRIVATE FS_GOLDEN_DIR="${CMAKE_SOURCE_DIR}/tests/golden/ui")
fs_test(ui_sizes LABEL unit TIMEOUT 300 SOURCES test_sizes.c ../../dns_names.c frame.c world.c USES ui core base
        LIBS PkgConfig::UTF8PROC)
foreach(unit input theme)
    fs_test(ui_${unit} LABEL unit SOURCES test_${unit}.c USES ui core base)
endforeach()
fs_test(ui_grid LABEL unit SOURCES test_grid.c USES ui core base LIBS PkgConfig::UTF8PROC)
fs_test(ui_big LABEL unit SOURCES test_big.c USES ui core base LIBS PkgConfig::UTF8PROC)
fs_test(ui_wall LABEL unit TIMEOUT 300 SOURCES test_wall.c frame.c world.c USES ui core base
        LIBS PkgConfig::UTF8PROC)
fs_test(ui_saved LABEL unit TIMEOUT 300 SOURCES test_saved.c ../../dns_names.c world.c USES ui core base
        LIBS PkgConfig::UTF8PROC)
fs_test(ui_rows LABEL unit SOURCES test_rows.c world.c USES ui core base
        LIBS PkgConfig::UTF8PROC)
fs_test(ui_film LABEL unit SOURCES test_film.c world.c USES ui core base)
fs_test(ui_past LABEL unit SOURCES test_past.c world.c USES ui core base
        LIBS PkgConfig::UTF8PROC)
fs_test(ui_timeline LABEL unit SOURCES test_timeline.c USES ui core base)
fs_test(ui_title LABEL unit SOURCES test_title.c ../../dns_names.c world.c USES ui core base
        LIBS PkgConfig::UTF8PROC)
fs_test(ui_evidence LABEL golden SOURCES test_evidence.c situations.c USES ui core base
        LIBS PkgConfig::UTF8PROC)
target_compile_definitions(ui_evidence PRIVATE FS_GOLDEN_DIR="${CMAKE_SOURCE_DIR}/tests/golden/ui")
fs_test(ui_form LABEL golden SOURCES test_form.c forms.c frame.c golden.c world.c USES ui core base
        LIBS PkgConfig::UTF8PROC)
target_compile_definitions(ui_form PRIVATE FS_GOLDEN_DIR="${CMAKE_SOURCE_DIR}/tests/golden/ui")
fs_test(ui_form_keys LABEL unit SOURCES test_form_keys.c forms.c world.c USES ui core base
        LIBS PkgConfig::UTF8PROC)

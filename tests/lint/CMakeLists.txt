# What no compiler holds: layers, sizes, headers that stand alone, and the purity of core.
function(fs_lint name)
    add_test(NAME lint_${name} COMMAND ${Python3_EXECUTABLE} -B ${ARGN})
    set_tests_properties(lint_${name} PROPERTIES LABELS lint TIMEOUT 120)
endfunction()

fs_lint(layers ${CMAKE_CURRENT_SOURCE_DIR}/layers.py ${CMAKE_SOURCE_DIR})
fs_lint(calls ${CMAKE_CURRENT_SOURCE_DIR}/calls.py ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR} ${CMAKE_NM})
fs_lint(lab_symbols ${CMAKE_CURRENT_SOURCE_DIR}/lab_symbols.py $<TARGET_FILE:fs_lab> $<TARGET_FILE:farshore>
        $<TARGET_FILE:farshore-lab> ${CMAKE_NM})
fs_lint(system_calls ${CMAKE_CURRENT_SOURCE_DIR}/system_calls.py ${CMAKE_SOURCE_DIR})
fs_lint(json_keys ${CMAKE_CURRENT_SOURCE_DIR}/json_keys.py ${CMAKE_SOURCE_DIR})
fs_lint(one_way ${CMAKE_CURRENT_SOURCE_DIR}/one_way.py ${CMAKE_SOURCE_DIR})
fs_lint(early_return ${CMAKE_CURRENT_SOURCE_DIR}/early_return.py ${CMAKE_SOURCE_DIR})
fs_lint(form ${CMAKE_CURRENT_SOURCE_DIR}/form.py ${CMAKE_SOURCE_DIR})
fs_lint(references ${CMAKE_CURRENT_SOURCE_DIR}/references.py ${CMAKE_SOURCE_DIR})
fs_lint(comment_paths ${CMAKE_CURRENT_SOURCE_DIR}/comment_paths.py ${CMAKE_SOURCE_DIR})
fs_lint(unit_folders ${CMAKE_CURRENT_SOURCE_DIR}/unit_folders.py ${CMAKE_SOURCE_DIR})
fs_lint(links ${CMAKE_CURRENT_SOURCE_DIR}/links.py ${CMAKE_SOURCE_DIR})
fs_lint(headers ${CMAKE_CURRENT_SOURCE_DIR}/headers.py ${CMAKE_SOURCE_DIR} ${CMAKE_C_COMPILER})
fs_lint(layout_selftest ${CMAKE_CURRENT_SOURCE_DIR}/test_layout.py)
fs_lint(generated ${CMAKE_SOURCE_DIR}/scripts/man.py $<TARGET_FILE:farshore> --check)
set_tests_properties(lint_generated PROPERTIES ENVIRONMENT "FS_LAB=$<TARGET_FILE:farshore-lab>") # so that --only builds it
fs_lint(selftest ${CMAKE_CURRENT_SOURCE_DIR}/test_lint.py)
set_tests_properties(lint_selftest PROPERTIES ENVIRONMENT "CC=${CMAKE_C_COMPILER};NM=${CMAKE_NM}")

# Sanitizers, fuzzing and coverage put calls of their own into every object.
if(TARGET fs_core AND NOT FS_SANITIZE AND NOT FS_FUZZ AND NOT FS_COVERAGE)
    fs_lint(core_symbols ${CMAKE_CURRENT_SOURCE_DIR}/core_symbols.py $<TARGET_FILE:fs_core>
            ${CMAKE_CURRENT_SOURCE_DIR}/core_symbols.allow ${CMAKE_NM})
endif()

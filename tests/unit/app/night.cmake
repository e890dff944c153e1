fs_test(app_plan_unprepared LABEL golden
        SOURCES test_plan_unprepared.c ../core/unseen_world.c ../core/plan_world.c ../core/world.c USES app core)
target_compile_definitions(app_plan_unprepared PRIVATE FS_GOLDEN_DIR="${CMAKE_SOURCE_DIR}/tests/golden/plan")
fs_test(app_plan_past_heirs LABEL unit
        SOURCES test_plan_past_heirs.c ../core/unseen_world.c ../core/plan_world.c ../core/world.c USES app actions core)

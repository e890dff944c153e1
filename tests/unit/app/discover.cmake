foreach(unit config_check discovery)
    fs_test(app_${unit} LABEL unit SOURCES test_${unit}.c USES app)
endforeach()

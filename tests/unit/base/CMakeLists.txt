foreach(unit alloc assert duration err hash log moment number spawn strbuf suggest text thread time)
    fs_test(base_${unit} LABEL unit SOURCES test_${unit}.c USES base)
endforeach()
target_link_options(base_alloc PRIVATE -Wl,--wrap=free)

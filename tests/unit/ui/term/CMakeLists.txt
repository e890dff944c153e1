fs_test(color)
fs_test(grid LIBS PkgConfig::UTF8PROC)
fs_test(input)
fs_test(theme)

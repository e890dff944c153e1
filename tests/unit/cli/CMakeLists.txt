fs_test(command_line)

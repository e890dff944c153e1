fs_test(command_line)
fs_test(own_process)

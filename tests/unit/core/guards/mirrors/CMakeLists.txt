fs_test(check_copies SUPPORT core/ready_world core/world)
fs_test(check_import SUPPORT core/ready_world core/world)
fs_test(check_reads SUPPORT core/ready_world core/world)

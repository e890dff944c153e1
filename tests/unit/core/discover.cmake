fs_test(test_core_witness_relayed LABEL unit SOURCES test_witness_relayed.c world.c USES core base)

fs_test(compare GOLDEN drill SUPPORT ui/golden CORPUS drill_baseline)

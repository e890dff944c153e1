fs_lab_test(consumers consumers.py RUNS farshore PARTS
            EXTENDED asan:switchover release:a_refused_consumer_stops_nothing@2.9 release:switchover@2.10)
fs_lab_test(inventory inventory.py RUNS farshore PARTS DEFAULT release:every_kind_of_stream)
fs_lab_test(random_streams random_streams.py RUNS farshore core_fate_property)
fs_lab_test(topologies topologies.py RUNS farshore PARTS EXTENDED release:single_servers_with_the_same_name@2.9)
fs_lab_test(virtual_streams virtual_streams.py RUNS farshore PARTS EXTENDED release:write_and_read_streams@2.9)
fs_lab_test(addresses addresses.py RUNS farshore)
fs_lab_test(excepted excepted.py RUNS farshore)
fs_lab_test(limits limits.py RUNS farshore PARTS)
fs_lab_test(settings settings.py RUNS farshore PARTS
            DEFAULT release:the_table_has_every_field EXTENDED release:the_table_has_every_field@2.12 release:differences@2.10)
fs_lab_test(login_kinds logins.py RUNS farshore PARTS)
fs_lab_test(no_system_account no_system_account.py RUNS farshore PARTS)
fs_lab_test(waivers waivers.py RUNS farshore stop_at PARTS)

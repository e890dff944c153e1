fs_test(feed_consumers SUPPORT net/fake_conn LIBS EV::EV
        WRAP nats_conn_open nats_conn_publish nats_conn_stop nats_conn_close)
fs_test(feed_request SUPPORT net/fake_conn LIBS EV::EV
        WRAP nats_conn_open nats_conn_publish nats_conn_stop nats_conn_close)
fs_test(feed_route LIBS EV::EV)
fs_test(pace LIBS EV::EV)
fs_test(reply SUPPORT net/fake_conn LIBS EV::EV
        WRAP nats_conn_open nats_conn_publish nats_conn_stop nats_conn_close)
fs_test(seen LIBS EV::EV)
fs_test(feed_place LIBS EV::EV)
fs_test(feed_connections SUPPORT net/fake_conn LIBS EV::EV
        WRAP nats_conn_open nats_conn_publish nats_conn_stop nats_conn_close)
fs_test(feed_clients SUPPORT net/fake_conn LIBS EV::EV
        WRAP nats_conn_open nats_conn_publish nats_conn_stop nats_conn_close)
fs_test(feed_edges SUPPORT net/fake_conn LIBS EV::EV
        WRAP nats_conn_open nats_conn_publish nats_conn_stop nats_conn_close)

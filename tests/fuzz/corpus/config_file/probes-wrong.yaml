version: 1
regions:
  - name: rg1
    role: primary
    nats: {urls: [nats://h]}
    probes: [{name: a, url: "http://u:p@h/", tcp: "h:1"}, {name: a}, {tcp: h, third_party: 1},
             {name: b, tcp: "h:1", expect: 200, timeout: 1m, interval: 250ms, slow: 2m}]
controls: [{name: c}, {name: c, url: x, tcp: y, interval: 0}, [], {expct: 1}]

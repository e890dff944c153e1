version: 1
name: prod/payments
interval: 2s
regions:
  - name: rg1
    role: primary
    nats:
      urls: ["nats://192.0.2.1:4222", "tls://[2001:db8::1]:4222", nats://host]
      tls: {ca: ca.pem, cert: c.pem, key: k.pem}
      view: {user: view, password_env: VIEW_PASSWORD}
      observe: {creds_file: ~/observe.creds}
      operator: {sys: {nkey_file: sys.nk}, app: {token_command: pass show app}}
    probes:
      - {name: api, url: "https://api.example.org/healthz", expect: 204, pin: 192.0.2.1,
         expect_text: ready, interval: 2s, timeout: 3s, slow: 500ms}
      - {name: ssh, tcp: "192.0.2.1:22", third_party: true}
  - name: rg2
    role: standby
    nats: {context: rg2-view}
controls: [{name: dns1, tcp: "192.0.2.53:53", interval: 500ms}, {name: web, url: "https://h/"}]
verdict: {hold: 60s, clear: 2m}
objectives: {api_rto: 5m, stream_rto: 15m, rpo: 5m, lag_warn: 3m}
lock: {region: rg2}
verify: {publish_subject: null}
dns:
  resolvers: [system, 192.0.2.53, "192.0.2.54:5353", "[2001:db8::53]:53"]
  providers: [{name: main, type: powerdns, url: "http://192.0.2.5:8081", key_env: KEY}]
  records:
    - {name: api.example.org., type: A, provider: main,
       targets: {rg1: [192.0.2.10], rg2: [198.51.100.10]}}

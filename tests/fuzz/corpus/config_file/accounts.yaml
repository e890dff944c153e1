version: 1
nats:
  tls: {ca: ca.pem, handshake_first: true}
  view: {context: sys@west}
  observe: [{context: ./orders.json}, {anonymous: true}]
  operator:
    sys: {creds_file: sys.creds}
    app: [{context: orders}, {user: billing, password_env: BILLING}]
regions:
  - {name: west, role: standby, nats: {urls: ["tls://192.0.2.1:4222"], tls: {}, observe: {token_env: T}}}
  - {name: east, role: primary}
  - {name: judge, role: arbiter, nats: {}}

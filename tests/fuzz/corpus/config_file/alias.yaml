version: 1
regions:
  - {name: rg1, role: primary, nats: {urls: ["nats://192.0.2.1:4222"]}}
  - {name: rg2, role: standby, nats: {urls: ["nats://192.0.2.2:4222"]}}
dns:
  providers: [{name: main, type: route53, zone: Z1, key_env: KEY, secret_env: SECRET}]
  records:
    - {name: api.example.org., type: A, provider: main,
       targets: {rg1: [alias:Z1/a.example.net], rg2: ["alias:Z2/"]}}

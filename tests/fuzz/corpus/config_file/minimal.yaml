version: 1
regions:
  - {name: rg1, role: primary, nats: {urls: ["nats://127.0.0.1:4222"]}}

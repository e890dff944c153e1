version: 1
regions:
  - {name: a, role: primary, nats: {urls: [nats://127.0.0.1:1]}}
  - {name: b, role: standby, nats: {urls: [nats://127.0.0.1:2]}}
failover:
  steps:
    - name: promote-db
      timeout: 2m
      command: [psql, -h, "db.{to}.example.com", -U, failover, -d, postgres, -c, "select pg_promote()"]
      verify: [./db-is-primary, "db.{to}.example.com"]
      env:
        - {name: PGPASSWORD, value_file: /run/secrets/db-failover}
    - name: wait-for-db
      command: [sh, -c, 'until ./db-is-primary "db.$FARSHORE_TO.example.com"; do sleep 1; done']
      env:
        - {name: PGPASSWORD, value_file: /run/secrets/db-failover}
      undo: nothing to undo
    - name: status-page
      phase: after-dns
      undo: close the incident on the status page
      http:
        url: https://status.example.com/api/incidents
        headers:
          - {name: Content-Type, value: application/json}
          - {name: Authorization, scheme: Bearer, value_env: STATUS_TOKEN}
        body: '{"title": "Moved from {from} to {to}", "id": "{run}"}'
        expect: 201
failback:
  steps:
    - {name: b, http: {method: PUT, url: "https://h/{to}"}}

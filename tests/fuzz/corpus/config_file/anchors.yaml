%YAML 1.2
---
x-login: &login {user: u, password_env: P}
x-region: &region {role: Standby, nats: {urls: "h:1, tls://i", view: *login}, probes: []}
version: "1"
regions:
  - {<<: *region, name: rg1, role: PRIMARY}
  - <<: [*region, {tag: ~}]
    name: !!str rg2
	# a comment after a tab
nats:
  observe:
    token_command: |
      cd /
      cat token
mouse: Yes
verdict: {hold: 1 min 30 s, clear: PT2M}
recording: {keep: 2w, size: 1.5Gi, folder: $HOME/rec}
dns:
  providers: {name: p, type: PowerDNS, url: "HTTP://h", zone: example.org}
  records: {name: a.example.org, type: cname, provider: p, targets: {rg1: b.example.net}}
---

version: 1
name: $${A} ${A}${D}
interval: ${B}
mouse: ${E}
regions: [{name: "${A}", role: primary, nats: {urls: "${C}", view: {user: "${A}", password: "x${A}"}}}]
dns: {providers: [{name: p, type: exec, command: [x, "--region=${A}"]}]}
expand_env: true

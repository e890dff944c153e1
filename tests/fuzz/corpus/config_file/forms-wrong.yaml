expand_env: on
version: 0x1.5
name: !env NAME
on_call: “${F} ${Z} ${A:-x}”
verdict: {<<: [1, {hold: 5M}], <<: {}, clear: "1,5s"}
regions: [{name: NULL, nats: {urls: [~], tls: , observe: []}}]

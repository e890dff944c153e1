# Your build of packaging/Containerfile. No registry serves this default.
image: localhost/farshore:0.9.0
imagePullPolicy: IfNotPresent
imagePullSecrets: []

# A Secret with farshore.yaml and the files that it names. It is mounted at /etc/farshore.
# With copies.auto_mirror, copies.repair_interval or a mirrored object store, it also needs the files of nats.operator.app.
existingSecret: farshore
# A Secret with nats CLI contexts (NAME.json), if the configuration names any.
contextsSecret: ""
# Variables that the configuration names, as in a container's env.
env: []

# How often the observer checks that a failover would work; "" turns that off.
# The check tests the operator's logins only if the Secret has their files.
checkInterval: 5m

# More may run, without persistence: one writes, and the others stand by.
replicas: 1

# Keeps the recordings and snapshots when the pod is replaced. `helm uninstall` leaves the claim.
# Without it, copies.auto_mirror cannot replace the mirror of a stream that was created again.
persistence:
  enabled: false
  size: 10Gi
  storageClassName: ""
  existingClaim: ""

resources:
  requests: {cpu: 50m, memory: 64Mi}
  limits: {cpu: "1", memory: 256Mi}

# Serves /metrics and /healthz, without authentication.
service:
  enabled: true
  port: 9464
  annotations: {}

podAnnotations: {prometheus.io/scrape: "true", prometheus.io/port: "9464"}
# Where the platform assigns users, as OpenShift does, set the three ids to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
nodeSelector: {}
tolerations: []
affinity: {}

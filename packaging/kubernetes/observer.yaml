# The farshore observer. Run it in a cluster outside the primary region.
# Set the image to one that you built from packaging/Containerfile, and create the secrets that docs/INSTALL.md describes.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: farshore-observer
  labels: {app.kubernetes.io/name: farshore, app.kubernetes.io/component: observer}
spec:
  replicas: 1 # More may run: one writes, and the others stand by.
  selector:
    matchLabels: {app.kubernetes.io/name: farshore, app.kubernetes.io/component: observer}
  template:
    metadata:
      labels: {app.kubernetes.io/name: farshore, app.kubernetes.io/component: observer}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "9464"}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false # A Service named nats would otherwise set NATS_* variables.
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: observer
          image: farshore:0.4.0
          args: [observe, --config, /etc/farshore/farshore.yaml, --listen, "0.0.0.0:9464"]
          env:
            - {name: XDG_CONFIG_HOME, value: /config}
            - {name: XDG_STATE_HOME, value: /var/lib}
          ports:
            - {name: metrics, containerPort: 9464}
          livenessProbe:
            httpGet: {path: /healthz, port: metrics}
            initialDelaySeconds: 10
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          resources:
            requests: {cpu: 50m, memory: 64Mi}
            limits: {memory: 256Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: config, mountPath: /etc/farshore, readOnly: true}
            - {name: contexts, mountPath: /config/nats/context, readOnly: true}
            - {name: recordings, mountPath: /var/lib/farshore}
      volumes:
        - name: config
          secret: {secretName: farshore, defaultMode: 288} # 0440
        - name: contexts
          secret: {secretName: farshore-contexts, defaultMode: 288, optional: true}
        - name: recordings # Use a PersistentVolumeClaim to keep the recordings when the pod is replaced.
          emptyDir: {}
---
apiVersion: v1
kind: Service
metadata:
  name: farshore-observer
  labels: {app.kubernetes.io/name: farshore, app.kubernetes.io/component: observer}
spec:
  selector: {app.kubernetes.io/name: farshore, app.kubernetes.io/component: observer}
  ports:
    - {name: metrics, port: 9464, targetPort: metrics}

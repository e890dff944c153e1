{{- $name := printf "%s-observer" (trimSuffix "-observer" .Release.Name) }}
{{- $labels := dict "app.kubernetes.io/name" "farshore" "app.kubernetes.io/component" "observer" "app.kubernetes.io/instance" .Release.Name | toJson }}
{{- $claim := .Values.persistence.existingClaim | default (ternary $name "" .Values.persistence.enabled) }}
{{- if and $claim (gt (int .Values.replicas) 1) }}
{{- fail "only one observer can use the claim: set replicas to 1, or turn persistence off" }}
{{- end }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels: {{ $labels }}
spec:
  replicas: {{ .Values.replicas }}
  strategy: {type: {{ if $claim }}Recreate{{ else }}RollingUpdate{{ end }}}
  selector:
    matchLabels: {{ $labels }}
  template:
    metadata:
      labels: {{ $labels }}
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false # A Service named nats would otherwise set NATS_* variables.
      securityContext: {{ toJson .Values.podSecurityContext }}
      {{- range $key, $value := pick .Values "imagePullSecrets" "nodeSelector" "tolerations" "affinity" }}
      {{- if $value }}
      {{ $key }}: {{ toJson $value }}
      {{- end }}
      {{- end }}
      containers:
        - name: observer
          image: {{ quote .Values.image }}
          imagePullPolicy: {{ .Values.imagePullPolicy }}
          args: [observe, --config, /etc/farshore/farshore.yaml{{ with .Values.checkInterval }}, --check-interval, {{ quote . }}{{ end }}, --listen, "0.0.0.0:9464"]
          env:
            - {name: XDG_CONFIG_HOME, value: /config}
            {{- if not $claim }}
            - {name: FARSHORE_STATE_IS_TEMPORARY, value: "1"}
            {{- end }}
            {{- range .Values.env }}
            - {{ toJson . }}
            {{- end }}
          ports:
            - {name: metrics, containerPort: 9464}
          livenessProbe:
            httpGet: {path: /healthz, port: metrics}
            initialDelaySeconds: 10
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          resources: {{ toJson .Values.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: config, mountPath: /etc/farshore, readOnly: true}
            - {name: recordings, mountPath: /var/lib/farshore}
            {{- if .Values.contextsSecret }}
            - {name: contexts, mountPath: /config/nats/context, readOnly: true}
            {{- end }}
      volumes:
        - name: config
          secret: {secretName: {{ quote .Values.existingSecret }}, defaultMode: 288} # 0440
        - name: recordings
          {{- if $claim }}
          persistentVolumeClaim: {claimName: {{ quote $claim }}}
          {{- else }}
          emptyDir: {}
          {{- end }}
        {{- with .Values.contextsSecret }}
        - name: contexts
          secret: {secretName: {{ quote . }}, defaultMode: 288}
        {{- end }}
{{- if and .Values.persistence.enabled (not .Values.persistence.existingClaim) }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $name }}
  labels: {{ $labels }}
  annotations: {helm.sh/resource-policy: keep}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: {{ quote .Values.persistence.size }}}}
  {{- with .Values.persistence.storageClassName }}
  storageClassName: {{ quote . }}
  {{- end }}
{{- end }}
{{- if .Values.service.enabled }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{ $labels }}
  annotations: {{ toJson .Values.service.annotations }}
spec:
  selector: {{ $labels }}
  ports:
    - {name: metrics, port: {{ .Values.service.port }}, targetPort: metrics}
{{- end }}

apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "mqb.metadata" . | nindent 2 }}
spec:
  {{- if not .Values.keda.enabled }}
  replicas: {{ .Values.replicas }}
  {{- end }}
  strategy:
    {{- if .Values.persistence.existingClaim }}
    type: Recreate
    {{- else }}
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 }
    {{- end }}
  selector:
    matchLabels:
      {{- include "mqb.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "mqb.selector" . | nindent 8 }}
      annotations:
        checksum/config: {{ include (print .Template.BasePath "/config.yaml") . | sha256sum }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      serviceAccountName: {{ .Values.serviceAccountName | quote }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: mqb
          image: {{ required "set `image.repository`" .Values.image.repository }}:{{ required "set `image.tag`" .Values.image.tag }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [run, --config, /etc/mqb/mqb.yaml, --metrics-addr, "0.0.0.0:9090"]
          env: {{ toJson .Values.env }}
          envFrom:
            {{- if .Values.secretEnv }}
            - secretRef: { name: {{ include "mqb.name" . }} }
            {{- end }}
            {{- range .Values.existingSecrets }}
            - secretRef: { name: {{ . }} }
            {{- end }}
          ports:
            - { name: metrics, containerPort: 9090 }
            {{- range $name, $port := .Values.ports }}
            - { name: {{ $name }}, containerPort: {{ $port }} }
            {{- end }}
          # Liveness ignores the health of routes, because a restart does not repair a sink.
          startupProbe:
            httpGet: { path: /live, port: metrics }
            periodSeconds: 2
            failureThreshold: 60
          livenessProbe:
            httpGet: { path: /live, port: metrics }
            timeoutSeconds: 5
          readinessProbe:
            httpGet: { path: /ready, port: metrics }
            timeoutSeconds: 5
          resources: {{ toJson .Values.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: config, mountPath: /etc/mqb, readOnly: true }
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        - name: config
          configMap: { name: {{ include "mqb.name" . }} }
        - name: data
          {{- with .Values.persistence.existingClaim }}
          persistentVolumeClaim: { claimName: {{ . }} }
          {{- else }}
          emptyDir: {}
          {{- end }}
        - name: tmp
          emptyDir: {}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      affinity: {{ toJson .Values.affinity }}

{{- $preStop := ternary 0 (int .Values.preStopSeconds) (empty .Values.ports) }}
{{- /* After the batches in flight, mqb needs up to 10 s to close its endpoints. */}}
{{- $shutdown := sub .Values.terminationGracePeriodSeconds (add $preStop 10) }}
{{- if lt $shutdown 1 }}
{{- fail (printf "terminationGracePeriodSeconds must be more than %d, to leave time for the batches in flight" (add $preStop 10)) }}
{{- end }}
apiVersion: apps/v1
kind: {{ include "mqb.kind" . }}
metadata:
  {{- include "mqb.metadata" . | nindent 2 }}
spec:
  {{- if not .Values.keda.enabled }}
  replicas: {{ .Values.replicas }}
  {{- end }}
  {{- if .Values.persistence.size }}
  serviceName: {{ include "mqb.relatedName" (list . "pods") }}
  podManagementPolicy: Parallel
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: {{ quote .Values.persistence.size }} } }
        {{- with .Values.persistence.storageClassName }}
        storageClassName: {{ quote . }}
        {{- end }}
  {{- else if .Values.persistence.existingClaim }}
  strategy:
    type: Recreate
  {{- else }}
  strategy:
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
        {{- /* Each pod carries its configuration. With a shared ConfigMap, an old pod would restart with that of a stuck rollout. */}}
        {{- dict "mqb/config" (printf "%s\n" (include "mqb.config" .)) | toYaml | nindent 8 }}
        checksum/secret: {{ include (print .Template.BasePath "/secret.yaml") . | sha256sum }}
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
          image: {{ required "set `image.repository`" .Values.image.repository }}:{{ include "mqb.string" (list "image.tag" (.Values.image.tag | default .Chart.AppVersion)) | required "set `image.tag`" }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - run
            - --watch
            - --metrics-addr=0.0.0.0:9090
            {{- if .Values.console.enabled }}
            - --ui
            {{- end }}
            {{- range .Values.extraArgs }}
            - {{ quote . }}
            {{- end }}
          env:
            - { name: CONFIG_FILE, value: /etc/mqb/mqb.yaml }
            - { name: TMPDIR, value: /tmp }
            - { name: MQB_SHUTDOWN_TIMEOUT, value: {{ $shutdown }}s }
            {{- if include "mqb.servesConsole" . }}
            - { name: MQB_UI_DEFAULT_ADDR, value: "0.0.0.0:9091" }
            - { name: MQB_UI_REPLICAS, value: "{{ include "mqb.relatedName" (list . "pods") }}:9091" }
            - name: MQB_UI_TOKEN
              valueFrom: { secretKeyRef: { name: {{ quote .Values.console.existingSecret }}, key: token } }
            - name: MQB_UI_READ_TOKEN
              valueFrom: { secretKeyRef: { name: {{ quote .Values.console.existingSecret }}, key: read-token, optional: true } }
            {{- end }}
            {{- with .Values.env }}{{ toYaml . | nindent 12 }}{{ end }}
          envFrom:
            {{- if .Values.secretEnv }}
            - secretRef: { name: {{ include "mqb.name" . }} }
            {{- end }}
            {{- range .Values.existingSecrets }}
            - secretRef: { name: {{ . }} }
            {{- end }}
          ports:
            - { name: metrics, containerPort: 9090 }
            {{- if include "mqb.servesConsole" . }}
            - { name: console, containerPort: 9091 }
            {{- end }}
            {{- range .Values.ports }}
            - containerPort: {{ int . }}
            {{- end }}
          {{- if $preStop }}
          lifecycle:
            preStop:
              exec: { command: [sleep, {{ quote $preStop }}] }
          {{- end }}
          # Liveness ignores outages, because a restart does not repair a sink.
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
            # The subPath leaves the rest of /etc/mqb free for other mounts.
            - { name: config, mountPath: /etc/mqb/mqb.yaml, subPath: mqb.yaml, readOnly: true }
            {{- /* Without a volume, /data is read-only like the rest of the image, so a route that needs local files does not start. */}}
            {{- if or .Values.persistence.size .Values.persistence.existingClaim .Values.persistence.allowEphemeral }}
            - { name: data, mountPath: /data }
            {{- end }}
            - { name: tmp, mountPath: /tmp }
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        - name: config
          downwardAPI:
            items:
              - { path: mqb.yaml, fieldRef: { fieldPath: "metadata.annotations['mqb/config']" } }
        {{- if .Values.persistence.existingClaim }}
        - name: data
          persistentVolumeClaim: { claimName: {{ .Values.persistence.existingClaim }} }
        {{- else if and .Values.persistence.allowEphemeral (not .Values.persistence.size) }}
        - name: data
          emptyDir: {}
        {{- end }}
        - name: tmp
          emptyDir: {}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      affinity: {{ toJson .Values.affinity }}
      {{- if include "mqb.scales" . }}
      {{- $selector := dict "labelSelector" (dict "matchLabels" (include "mqb.selector" . | fromYaml)) }}
      topologySpreadConstraints:
        {{- range .Values.topologySpreadConstraints }}
        - {{ merge (deepCopy .) $selector | toJson }}
        {{- end }}
      {{- end }}

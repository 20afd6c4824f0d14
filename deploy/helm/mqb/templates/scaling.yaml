{{- if include "mqb.scales" . }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "mqb.metadata" . | nindent 2 }}
spec:
  maxUnavailable: {{ .Values.podDisruptionBudget.maxUnavailable }}
  selector:
    matchLabels:
      {{- include "mqb.selector" . | nindent 6 }}
{{- end }}
{{- if .Values.keda.enabled }}
---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  {{- include "mqb.metadata" . | nindent 2 }}
spec:
  scaleTargetRef: { name: {{ include "mqb.name" . }} }
  minReplicaCount: {{ .Values.keda.minReplicas }}
  maxReplicaCount: {{ .Values.keda.maxReplicas }}
  triggers:
    {{- with .Values.keda.triggers }}
    {{- toYaml . | nindent 4 }}
    {{- else }}
    - type: prometheus
      metadata:
        serverAddress: {{ required "set `keda.prometheusAddress` or `keda.triggers`" .Values.keda.prometheusAddress }}
        {{- /* Each replica reports the whole backlog. More replicas help neither a paused route nor one with a single reader. */}}
        {{- $release := printf "namespace=%q,job=%q" .Release.Namespace (include "mqb.name" .) }}
        query: sum(max by (route) (mqb_endpoint_pending_messages{side="input",{{ $release }}} unless on (instance, route) (mqb_route_role{role="paused",{{ $release }}} == 1 or mqb_route_exclusive{ {{- $release }}} == 1)))
        threshold: {{ int .Values.keda.backlogPerReplica | quote }}
    {{- end }}
{{- end }}

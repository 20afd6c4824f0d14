{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "mqb.metadata" . | nindent 2 }}
    {{- with .Values.serviceMonitor.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels:
      {{- include "mqb.selector" . | nindent 6 }}
  endpoints:
    - port: metrics
{{- end }}
{{- if .Values.prometheusRule.enabled }}
{{- /* Restricts every selector to this release, so that each release alerts only on its own pods. */}}
{{- $matchers := printf "${1}{namespace=%q,job=%q,}${2}" .Release.Namespace (include "mqb.name" .) }}
{{- $alerts := .Files.Get "files/alerts.yaml" | fromYaml }}
{{- range $alerts.groups }}
{{- range .rules }}
{{- $expr := .expr | replace "job=~\".*mqb.*\"" "" }}
{{- $expr = regexReplaceAll "\\b((?:mqb|nodejs|process)_\\w+|up)\\b(\\{?)" $expr $matchers }}
{{- $_ := set . "expr" ($expr | replace ",}{" "," | replace ",}" "}") }}
{{- $_ = set . "labels" (merge (dict "namespace" $.Release.Namespace) .labels) }}
{{- end }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "mqb.metadata" . | nindent 2 }}
    {{- with .Values.prometheusRule.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  {{- toYaml $alerts | nindent 2 }}
{{- end }}

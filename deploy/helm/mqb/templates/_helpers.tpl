{{- define "mqb.name" -}}
{{- ternary .Release.Name (printf "%s-mqb" .Release.Name) (contains "mqb" .Release.Name) | trunc 63 | trimSuffix "-" -}}
{{- end -}}

{{- define "mqb.selector" -}}
app.kubernetes.io/name: mqb
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end -}}

{{- define "mqb.metadata" -}}
name: {{ include "mqb.name" . }}
labels:
  {{- include "mqb.selector" . | nindent 2 }}
  app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end -}}

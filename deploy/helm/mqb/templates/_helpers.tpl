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

{{- /* The text of the configuration file. */ -}}
{{- define "mqb.config" -}}
{{- ternary .Values.config (toYaml .Values.config) (kindIs "string" .Values.config) -}}
{{- end -}}

{{- /* Each of these is "true" or empty. */ -}}
{{- define "mqb.scales" -}}
{{- if or .Values.keda.enabled (gt (int .Values.replicas) 1) }}true{{ end -}}
{{- end -}}

{{- define "mqb.servesConsole" -}}
{{- if and .Values.console.enabled .Values.console.existingSecret }}true{{ end -}}
{{- end -}}

{{- define "mqb.kind" -}}
{{- ternary "Deployment" "StatefulSet" (empty .Values.persistence.size) -}}
{{- end -}}

{{- /* The name of a related object: (list $ "suffix"). */ -}}
{{- define "mqb.relatedName" -}}
{{- include "mqb.name" (first .) | trunc 52 | trimSuffix "-" }}-{{ last . -}}
{{- end -}}

{{- /* Converts a key of `ports` to a DNS label. */ -}}
{{- define "mqb.portName" -}}
{{- regexReplaceAll "[^a-z0-9]+" (lower .) "-" | trunc 63 | trimAll "-" -}}
{{- end -}}

{{- /* A value that must be a string: (list "name" value). Helm would print 12345678 as 1.2345678e+07, and 1.10 as 1.1. */ -}}
{{- define "mqb.string" -}}
{{- if has (kindOf (last .)) (list "float64" "invalid") }}{{ fail (printf "%s must be a string: put it in quotes" (first .)) }}{{ end -}}
{{- last . -}}
{{- end -}}

{{- if not .Values.config }}{{ fail "set `config` to an mqb configuration" }}{{ end }}
{{- $config := ternary .Values.config (toYaml .Values.config) (kindIs "string" .Values.config) | toString }}
{{- $usesFiles := regexMatch "\\b(file|dir_spool|sled|sled_path|sqlite)\"?:" $config }}
{{- if and $usesFiles (not .Values.persistence.existingClaim) (not .Values.persistence.allowEphemeral) }}
{{- fail "the configuration uses local files, which are deleted with the pod: set persistence.existingClaim, or persistence.allowEphemeral if they need not survive" }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "mqb.metadata" . | nindent 2 }}
data:
  mqb.yaml: |
    {{- $config | nindent 4 }}
{{- with .Values.secretEnv }}
---
apiVersion: v1
kind: Secret
metadata:
  {{- include "mqb.metadata" $ | nindent 2 }}
data:
  {{- range $name, $value := . }}
  {{ $name }}: {{ toString $value | b64enc | quote }}
  {{- end }}
{{- end }}

{{- if not .Values.config }}{{ fail "set `config` to an mqb configuration" }}{{ end }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "mqb.metadata" . | nindent 2 }}
data:
  mqb.yaml: |
    {{- ternary .Values.config (toYaml .Values.config) (kindIs "string" .Values.config) | toString | nindent 4 }}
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

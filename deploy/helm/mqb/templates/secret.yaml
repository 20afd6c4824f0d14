{{- with .Values.secretEnv }}
apiVersion: v1
kind: Secret
metadata:
  {{- include "mqb.metadata" $ | nindent 2 }}
data:
  {{- range $name, $value := . }}
  {{ $name }}: {{ include "mqb.string" (list (print "secretEnv." $name) $value) | b64enc | quote }}
  {{- end }}
{{- end }}

{{- $names := list "metrics" }}
{{- $numbers := ternary (list 9090 9091) (list 9090) .Values.console.enabled }}
apiVersion: v1
kind: Service
metadata:
  {{- include "mqb.metadata" . | nindent 2 }}
spec:
  selector:
    {{- include "mqb.selector" . | nindent 4 }}
  ports:
    - { name: metrics, port: 9090 }
    {{- range $key, $port := .Values.ports }}
    {{- $name := include "mqb.portName" $key }}
    {{- if or (not $name) (has $name $names) (has (int $port) $numbers) }}
    {{- fail (printf "ports.%s needs a name and a number of its own; metrics uses 9090, and the console 9091" $key) }}
    {{- end }}
    {{- $names = append $names $name }}
    {{- $numbers = append $numbers (int $port) }}
    - { name: {{ quote $name }}, port: {{ int $port }} }
    {{- end }}
{{- if or .Values.persistence.size (include "mqb.servesConsole" .) }}
---
# Resolves to every pod. The console finds the other replicas through it.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "mqb.relatedName" (list . "pods") }}
  labels:
    {{- include "mqb.selector" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "mqb.selector" . | nindent 4 }}
{{- end }}
{{- if include "mqb.servesConsole" . }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "mqb.relatedName" (list . "console") }}
  labels:
    {{- include "mqb.selector" . | nindent 4 }}
spec:
  sessionAffinity: ClientIP
  # The console is needed most when a pod is not ready.
  publishNotReadyAddresses: true
  selector:
    {{- include "mqb.selector" . | nindent 4 }}
  ports:
    - { name: console, port: 9091 }
{{- end }}

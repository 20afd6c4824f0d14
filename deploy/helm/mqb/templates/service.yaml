apiVersion: v1
kind: Service
metadata:
  {{- include "mqb.metadata" . | nindent 2 }}
spec:
  selector:
    {{- include "mqb.selector" . | nindent 4 }}
  ports:
    - { name: metrics, port: 9090 }
    {{- range $name, $port := .Values.ports }}
    - { name: {{ $name }}, port: {{ $port }} }
    {{- end }}
{{- if .Values.serviceMonitor.enabled }}
---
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

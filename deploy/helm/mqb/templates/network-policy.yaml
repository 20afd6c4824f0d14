{{- if .Values.networkPolicy.enabled }}
{{- $policy := .Values.networkPolicy }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "mqb.metadata" . | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "mqb.selector" . | nindent 6 }}
  policyTypes: [Ingress{{ if $policy.egress }}, Egress{{ end }}]
  ingress:
    - ports: [{ port: 9090 }]
      from: {{ toJson $policy.metricsFrom }}
    {{- with .Values.ports }}
    - ports:
        {{- range . }}
        - port: {{ int . }}
        {{- end }}
      from: {{ toJson $policy.portsFrom }}
    {{- end }}
    {{- $replicas := dict "podSelector" (dict "matchLabels" (include "mqb.selector" . | fromYaml)) }}
    {{- if include "mqb.servesConsole" . }}
    - ports: [{ port: 9091 }]
      from: {{ append $policy.consoleFrom $replicas | toJson }}
    {{- end }}
  {{- with $policy.egress }}
  egress:
    - ports: [{ port: 53, protocol: UDP }, { port: 53, protocol: TCP }]
    {{- if include "mqb.servesConsole" $ }}
    - ports: [{ port: 9091 }]
      to: [{{ toJson $replicas }}]
    {{- end }}
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}

{{- if not .Values.config }}{{ fail "set `config` to an mqb configuration" }}{{ end }}
{{- $config := ternary .Values.config (toYaml .Values.config) (kindIs "string" .Values.config) | toString }}
{{- $persistence := .Values.persistence }}
{{- /* A ${file:…} secret is only read. */}}
{{- $usesFiles := $config | replace "${file:" "" | regexMatch "\\b(file|dir_spool|sled|sled_path|sqlite)\"?:" }}
{{- if and $usesFiles (not (or $persistence.size $persistence.existingClaim $persistence.allowEphemeral)) }}
{{- fail "the configuration uses local files, which are deleted with the pod: set persistence.existingClaim or persistence.size, or persistence.allowEphemeral if they need not survive" }}
{{- end }}
{{- if and $persistence.size $persistence.existingClaim }}
{{- fail "set either persistence.size or persistence.existingClaim" }}
{{- end }}
{{- if include "mqb.scales" . }}
{{- if $persistence.existingClaim }}
{{- fail "several replicas cannot share the files of persistence.existingClaim: set persistence.size instead, which gives each its own volume" }}
{{- end }}
{{- if and $persistence.size .Values.keda.enabled }}
{{- fail "scaling down would leave messages on the volumes of removed pods: keep them in a broker or a database, or use a fixed number of replicas" }}
{{- end }}
{{- $routes := (fromYaml $config).routes }}
{{- range $name, $route := ternary $routes (dict) (kindIs "map" $routes) }}
{{- if and (kindIs "map" $route) $route.schedule (ne (toString $route.enabled) "false") }}
{{- $store := "" }}
{{- if kindIs "map" $route.schedule }}{{ $store = toString (default "" $route.schedule.store) }}{{ end }}
{{- if or (not $store) (hasPrefix "memory:" $store) }}
{{- fail (printf "every replica would run the schedule of route %s: set its schedule.store to a shared database" $name) }}
{{- end }}
{{- end }}
{{- end }}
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
  {{ $name }}: {{ include "mqb.string" (list (print "secretEnv." $name) $value) | b64enc | quote }}
  {{- end }}
{{- end }}

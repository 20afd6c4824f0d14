{{- /* Rejects values that cannot work. It renders nothing. */}}
{{- if not .Values.config }}{{ fail "set `config` to an mqb configuration" }}{{ end }}
{{- $persistence := .Values.persistence }}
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
{{- $routes := (include "mqb.config" . | fromYaml).routes }}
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

{{- define "quorate.scheduling" -}}
nodeSelector: {{ toJson (.Values.nodeSelector | default dict) }}
tolerations: {{ toJson (.Values.tolerations | default list) }}
affinity: {{ toJson (.Values.affinity | default dict) }}
priorityClassName: {{ .Values.priorityClassName | default "" | quote }}
{{- end }}

{{- define "quorate.account" -}}
{{- $account := .Values.serviceAccount | default dict }}
{{- $account.name | default (ternary (printf "%s-worker" .Release.Name) "default" (not (not $account.create))) }}
{{- end }}

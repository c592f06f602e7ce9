{{- if .Values.console.enabled }}
{{- $_ := required "The console requires settings.QUORATE_CONSOLE_URL, the URL that users open in the browser." .Values.settings.QUORATE_CONSOLE_URL }}
{{- $confined := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}-console
  labels: &labels
    app.kubernetes.io/name: quorate-console
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
spec:
  replicas: {{ .Values.console.replicas }}
  selector:
    matchLabels: *labels
  template:
    metadata:
      labels: *labels
    spec:
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      {{- include "quorate.scheduling" . | nindent 6 }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: { type: RuntimeDefault }
      # The console gets its own key and none of the workers' keys.
      initContainers:
        - name: keys
          image: {{ .Values.image | quote }}
          command: [sh, -c, 'install -m 600 /secret/* /etc/quorate-keys/']
          securityContext: {{ toJson $confined }}
          volumeMounts:
            - { name: secret, mountPath: /secret, readOnly: true }
            - { name: keys, mountPath: /etc/quorate-keys }
      containers:
        - name: console
          image: {{ .Values.image | quote }}
          args: [serve, --host, 0.0.0.0]
          envFrom:
            - secretRef: { name: {{ .Values.console.secretSettings | quote }} }
          env:
            - { name: QUORATE_KEY, value: /etc/quorate-keys/console.pem }
            {{- range $name, $value := .Values.settings }}
            - { name: {{ $name | quote }}, value: {{ $value | quote }} }
            {{- end }}
          ports:
            - { name: http, containerPort: 8236 }
          startupProbe: { httpGet: { path: /healthz, port: http }, periodSeconds: 5, failureThreshold: 60 }
          livenessProbe: { httpGet: { path: /healthz, port: http }, timeoutSeconds: 10, failureThreshold: 6 }
          resources: {{ toJson .Values.console.resources }}
          securityContext: {{ toJson $confined }}
          volumeMounts:
            - { name: files, mountPath: /etc/quorate, readOnly: true }
            - { name: keys, mountPath: /etc/quorate-keys, readOnly: true }
            - { name: home, mountPath: /var/lib/quorate-home }
      volumes:
        - { name: files, configMap: { name: {{ .Values.configMap | quote }} } }
        - { name: secret, secret: { secretName: {{ .Values.console.keys | quote }}, defaultMode: 288 } }
        - { name: keys, emptyDir: { medium: Memory } }
        - { name: home, emptyDir: {} }
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-console
spec:
  selector:
    app.kubernetes.io/name: quorate-console
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
  ports:
    - { name: http, port: 80, targetPort: http }
{{- end }}

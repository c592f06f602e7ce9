{{- if not .Values.guardsOtherClusters }}
{{- fail "A Kubernetes cluster whose etcd has lost quorum cannot start pods, so a worker running on it cannot recover it. Install the chart on a different cluster and set guardsOtherClusters=true." }}
{{- end }}
{{- $image := required "Set image to the image that you built from the Containerfile." .Values.image }}
{{- if not (.Values.installation).services }}
{{- $_ := required "Set settings.TEMPORAL_ADDRESS." .Values.settings.TEMPORAL_ADDRESS }}
{{- $defaults := dict "QUORATE_LOG" "json" "QUORATE_AUDIT_KEY" "/etc/quorate-keys/seal.pem" }}
{{- $confined := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}-worker
  labels: &labels
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
spec:
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels: *labels
  template:
    metadata:
      labels: *labels
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: *labels }
      serviceAccountName: {{ include "quorate.account" . | quote }}
      {{- include "quorate.scheduling" . | nindent 6 }}
      automountServiceAccountToken: false
      # Otherwise Kubernetes would set variables such as QUORATE_PORT if a Service named "quorate" exists.
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ add .Values.stopWaitSeconds 60 }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: { type: RuntimeDefault }
      # Secret files are owned by root and group-readable. ssh and audit log signing reject such keys, so copy them.
      initContainers:
        - name: keys
          image: {{ $image | quote }}
          command: [sh, -c, 'install -m 600 /secret/* /etc/quorate-keys/']
          securityContext: {{ toJson $confined }}
          volumeMounts:
            - { name: secret, mountPath: /secret, readOnly: true }
            - { name: keys, mountPath: /etc/quorate-keys }
      containers:
        - name: worker
          image: {{ $image | quote }}
          envFrom:
            - secretRef: { name: {{ .Values.secretSettings | quote }} }
          env:
            - { name: QUORATE_LISTEN, value: '0.0.0.0:9464' }
            - { name: QUORATE_STOP_WAIT, value: '{{ int .Values.stopWaitSeconds }}s' }
            # Without this, each pod would write its own audit log, which would be lost with the pod.
            - name: QUORATE_AUDIT
              valueFrom:
                secretKeyRef: { name: {{ .Values.secretSettings | quote }}, key: QUORATE_AUDIT }
            {{- range $name, $value := merge (dict) .Values.settings $defaults }}
            - { name: {{ $name | quote }}, value: {{ $value | quote }} }
            {{- end }}
          ports:
            - { name: metrics, containerPort: 9464 }
          startupProbe: { httpGet: { path: /healthz, port: metrics }, periodSeconds: 5, failureThreshold: 60 }
          livenessProbe: { httpGet: { path: /healthz, port: metrics }, timeoutSeconds: 10, failureThreshold: 6 }
          readinessProbe: { httpGet: { path: /readyz, port: metrics }, timeoutSeconds: 10 }
          resources: {{ toJson .Values.resources }}
          securityContext: {{ toJson $confined }}
          volumeMounts:
            - { name: files, mountPath: /etc/quorate, readOnly: true }
            - { name: keys, mountPath: /etc/quorate-keys, readOnly: true }
            - { name: home, mountPath: /var/lib/quorate-home }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: files, configMap: { name: {{ .Values.configMap | quote }} } }
        - { name: secret, secret: { secretName: {{ .Values.keys | quote }}, defaultMode: 288 } }
        - { name: keys, emptyDir: { medium: Memory } }
        - { name: home, emptyDir: {} }
        - { name: tmp, emptyDir: {} }
{{- end }}

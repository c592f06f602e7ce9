{{- $all := .Values.installation | default dict }}
{{- if $all.services }}
apiVersion: v1
kind: ConfigMap
metadata: { name: quorate-shared }
binaryData: {{ toJson $all.shared }}
{{- end }}
{{- $volume := $all.workVolume | default dict }}
{{- $mode := $volume.accessMode | default "ReadWriteOnce" }}
{{- $workDir := "/var/lib/quorate-worker/work" }}
{{- range $name, $service := $all.services }}
{{- $hasWork := and (eq $name "worker") (contains $workDir (get $all.shared "inventory.yaml" | b64dec)) }}
{{- $id := printf "quorate-%s" $name }}
{{- $labels := dict "app.kubernetes.io/name" $id "app.kubernetes.io/instance" $.Release.Name }}
{{- $confined := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL") "add" (ternary (list "NET_BIND_SERVICE") list (eq $name "proxy"))) }}
---
apiVersion: v1
kind: Secret
metadata: { name: {{ $id }}-files }
data: {{ toJson $service.files }}
---
apiVersion: v1
kind: Secret
metadata: { name: {{ $id }}-settings }
stringData: {{ toJson $service.settings }}
---
{{- if eq $name "scheduler" }}
apiVersion: batch/v1
kind: Job
metadata: { name: {{ $id }}-{{ $.Release.Revision }} }
spec:
{{- else }}
apiVersion: apps/v1
kind: Deployment
metadata: { name: {{ $id }} }
spec:
  # Each worker must see the whole work directory.
  replicas: {{ ternary $.Values.replicas 1 (and (eq $name "worker") (or (not $hasWork) (eq $mode "ReadWriteMany"))) }}
  # Temporal and the chat bot must not run twice, and workers must not run in two versions.
  strategy: { type: Recreate }
  selector: { matchLabels: {{ toJson $labels }} }
{{- end }}
  template:
    metadata:
      labels: {{ toJson $labels }}
      annotations:
        checksum/files: {{ toJson (list $service (ternary $all.shared dict (eq (first $service.command) "quorate"))) | sha256sum | quote }}
        {{- range $key, $value := ternary $.Values.podAnnotations dict (eq $name "worker") }}
        {{ $key | quote }}: {{ $value | quote }}
        {{- end }}
    spec:
      restartPolicy: {{ ternary "OnFailure" "Always" (eq $name "scheduler") }}
      imagePullSecrets: {{ toJson $.Values.imagePullSecrets }}
      {{- include "quorate.scheduling" $ | nindent 6 }}
      {{- if eq $name "worker" }}
      serviceAccountName: {{ include "quorate.account" $ | quote }}
      terminationGracePeriodSeconds: {{ add $.Values.stopWaitSeconds 60 }}
      {{- end }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        # Otherwise each mount would open the backups to the group.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
        sysctls: [{ name: net.ipv4.ip_unprivileged_port_start, value: '443' }]
      # Keys must belong to the service's user and be private, which the files of a Secret are not.
      initContainers:
        - name: files
          image: {{ $.Values.image | quote }}
          command: [sh, -c, 'install -m 644 /shared/* /etc/quorate && install -D -m 600 -t /etc/quorate/{{ $name }} /secret/*']
          securityContext: {{ toJson $confined }}
          volumeMounts:
            - { name: shared, mountPath: /shared }
            - { name: secret, mountPath: /secret }
            - { name: files, mountPath: /etc/quorate }
      containers:
        - name: {{ $name }}
          image: {{ get $all.images $name | default $.Values.image | quote }}
          {{- if hasKey $all.images $name }}
          command: [{{ ternary "/home/ui-server/ui-server" (first $service.command) (eq $name "ui") }}]
          {{- end }}
          args: {{ toJson (rest $service.command) }}
          envFrom: [{ secretRef: { name: {{ $id }}-settings } }]
          {{- if eq $name "worker" }}
          env: [{ name: QUORATE_STOP_WAIT, value: '{{ int $.Values.stopWaitSeconds }}s' }]
          resources: {{ toJson $.Values.resources }}
          readinessProbe: { httpGet: { path: /readyz, port: 9464 }, timeoutSeconds: 10 }
          {{- else if $service.ports }}
          readinessProbe: { tcpSocket: { port: {{ first $service.ports }} } }
          {{- end }}
          securityContext: {{ toJson $confined }}
          volumeMounts:
            - { name: files, mountPath: /etc/quorate, readOnly: true }
            - { name: home, mountPath: /var/lib/{{ $id }} }
            {{- if $hasWork }}
            - { name: work, mountPath: {{ $workDir }} }
            {{- end }}
            - { name: tmp, mountPath: /tmp }
      volumes:
        {{- if $hasWork }}
        - { name: work, persistentVolumeClaim: { claimName: {{ $id }} } }
        {{- end }}
        - { name: shared, configMap: { name: quorate-shared } }
        - { name: secret, secret: { secretName: {{ $id }}-files, defaultMode: 288 } }
        - { name: files, emptyDir: { medium: Memory } }
        - { name: tmp, emptyDir: {} }
{{- if ne $name "chat" }}
        - { name: home, emptyDir: {} }
{{- else }}
        - { name: home, persistentVolumeClaim: { claimName: {{ $id }} } }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: {{ $id }} }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
{{- end }}
{{- if $hasWork }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $id }}
  # It holds backups, so `helm uninstall` leaves it.
  annotations: { helm.sh/resource-policy: keep }
spec:
  accessModes: [{{ $mode }}]
  resources: { requests: { storage: {{ $volume.size | default "50Gi" }} } }
  {{- with $volume.storageClassName }}
  storageClassName: {{ . | quote }}
  {{- end }}
{{- end }}
{{- if $service.ports }}
---
apiVersion: v1
kind: Service
metadata: { name: {{ $id }} }
spec:
  type: {{ ternary $all.proxyServiceType "ClusterIP" (eq $name "proxy") }}
  selector: {{ toJson $labels }}
  ports:
    {{- range $service.ports }}
    - { name: port-{{ . }}, port: {{ . }} }
    {{- end }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: {{ $id }} }
spec:
  podSelector: { matchLabels: {{ toJson $labels }} }
  ingress:
    - ports:
        {{- range $service.ports }}
        - port: {{ . }}
        {{- end }}
      {{- if has $name (list "ui" "console" "alerts") }}
      from: [{ podSelector: { matchLabels: { app.kubernetes.io/name: quorate-proxy } } }]
      {{- end }}
{{- end }}
{{- end }}

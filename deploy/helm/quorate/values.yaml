# When etcd loses quorum, its Kubernetes cluster cannot start pods or replace workers, just when you need a worker.
# Install this chart on a cluster that is not in the inventory, and set this to true to confirm.
guardsOtherClusters: false

# The image that you built from the Containerfile, such as registry.example.org/quorate:0.5.0.
image: ''
# For example, [{ name: registry }].
imagePullSecrets: []
replicas: 2

# The pods serve /metrics on the port named `metrics`, which a PodMonitor can also use.
podAnnotations: { prometheus.io/scrape: 'true', prometheus.io/port: '9464' }

# A ConfigMap with the key inventory.yaml. It is mounted at /etc/quorate.
configMap: quorate
# A Secret with the SSH key, known_hosts, etcd's client certificates and seal.pem. It is copied to /etc/quorate-keys.
keys: quorate-keys
# A Secret whose keys become environment variables. It must contain QUORATE_AUDIT, the postgres:// URL of the audit log.
secretSettings: quorate-settings

# Additional environment variables. TEMPORAL_ADDRESS is required.
settings: {}

# How long a terminating worker can take to restart a member that is down.
stopWaitSeconds: 300

resources:
  requests: { cpu: 250m, memory: 512Mi }

# The console requires authentication and a policy; see docs/how-to/console.md. Put an Ingress with TLS in front of its
# Service.
console:
  enabled: false
  replicas: 1
  # A Secret with console.pem, the console's signing key.
  keys: quorate-console-keys
  # A Secret with QUORATE_AUDIT and the QUORATE_OIDC_ variables.
  secretSettings: quorate-console-settings
  resources:
    requests: { cpu: 100m, memory: 256Mi }

# The workers' service account. By default they use the namespace's. Annotations can give it a cloud role for backups.
serviceAccount: { create: false, name: '', annotations: {} }

# Scheduling options for all pods.
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ''

# The number of workers that a drain can take away at once.
maxUnavailable: 1

# `quorate install --helm DIR` generates `shared` and `services`. They replace configMap, keys, secretSettings,
# settings and console.
installation:
  shared: {}
  services: {}
  images:
    temporal: docker.io/temporalio/server:1.32.4
    ui: docker.io/temporalio/ui:2.54.1
    proxy: docker.io/library/caddy:2
  proxyServiceType: LoadBalancer
  # Holds the work directory and its backups, if the worker's machine is a host in the inventory. There is then one
  # worker, unless accessMode is ReadWriteMany.
  workVolume: { size: 50Gi, accessMode: ReadWriteOnce, storageClassName: '' }

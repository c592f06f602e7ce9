# When etcd loses its quorum, its Kubernetes starts no pod and replaces no worker. That is when you need one.
# So install this chart on another cluster than those in the inventory, and confirm that here.
guardsOtherClusters: false

# The image that you built from the Containerfile, such as registry.example.org/quorate:0.3.0.
image: ''
# Such as [{ name: registry }].
imagePullSecrets: []
replicas: 2

# The pods serve /metrics on their port `metrics`, which a PodMonitor can name too.
podAnnotations: { prometheus.io/scrape: 'true', prometheus.io/port: '9464' }

# A ConfigMap with the key inventory.yaml. It is mounted at /etc/quorate.
configMap: quorate
# A Secret with the SSH key, known_hosts, etcd's client certificates and seal.pem. It is copied to /etc/quorate-keys.
keys: quorate-keys
# A Secret whose keys become environment variables. It needs QUORATE_AUDIT, the postgres:// URL of the record.
secretSettings: quorate-settings

# More environment variables. TEMPORAL_ADDRESS is required.
settings: {}

# How long a worker that has to end may take to bring back a member that is down.
stopWaitSeconds: 300

resources:
  requests: { cpu: 250m, memory: 512Mi }

# The console needs a login and a policy: see docs/console.md. Put an Ingress with TLS before its Service.
console:
  enabled: false
  replicas: 1
  # A Secret with console.pem, the key that the console signs with.
  keys: quorate-console-keys
  # A Secret with QUORATE_AUDIT and the QUORATE_OIDC_ variables.
  secretSettings: quorate-console-settings
  resources:
    requests: { cpu: 100m, memory: 256Mi }

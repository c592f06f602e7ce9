import type { Command } from '../command.ts'

export const alerts: Command = {
  name: 'alerts',
  usage: '[--listen HOST:PORT]',
  summary: 'receive Alertmanager or Grafana alerts and respond with a diagnosis and a plan',
  details: `Set QUORATE_ALERTS_TOKEN (or QUORATE_ALERTS_TOKEN_FILE) to the sender's bearer token. QUORATE_ALERTS specifies a rules
file. Without one, the standard etcd alerts are accepted, and their "cluster" label must match a cluster in the inventory.
See \`quorate docs alerts\` for a configuration you can copy.`,
  flags: {
    listen: { value: 'HOST:PORT', help: 'listen address (default 127.0.0.1:8235); port 0 picks a free port' },
  },
  run: async (invocation) => (await import('../alerts/serve.ts')).serveAlerts(invocation),
}

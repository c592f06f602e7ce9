import type { Command } from '../command.ts'

export const alerts: Command = {
  name: 'alerts',
  usage: '[--listen HOST:PORT]',
  summary: 'receive the alerts of Alertmanager or Grafana, and answer each with a diagnosis and a plan',
  details: `Set QUORATE_ALERTS_TOKEN (or QUORATE_ALERTS_TOKEN_FILE) to the bearer token of the sender. QUORATE_ALERTS names a file
of rules. Without it, etcd's own alerts are accepted, and their label "cluster" has to name a cluster of the inventory.
\`quorate docs alerts\` has the configuration to paste.`,
  flags: {
    listen: {
      type: 'string',
      value: 'HOST:PORT',
      help: 'default 127.0.0.1:8235; port 0 takes any free port',
    },
  },
  positionals: { min: 0, max: 0 },
  run: async (invocation) => (await import('../alerts/serve.ts')).serveAlerts(invocation),
}

/** Returns the runbook `look-TIMES`, which checks TIMES times whether etcd is running on h1. JSON is valid YAML. */
export const statusCheckRunbook = (times: number): string =>
  JSON.stringify({
    runbook: 1,
    name: `look-${times}`,
    title: 'Check if etcd is running',
    inputs: { cluster: { type: 'cluster', description: 'The cluster' } },
    steps: Array.from({ length: times }, () => ({
      uses: 'host.run.read',
      with: { host: 'h1', run: ['systemctl', 'is-active', 'etcd'] },
    })),
  })

/** Returns the equivalent Ansible playbook. */
export const statusCheckPlaybook = (times: number): string =>
  JSON.stringify([
    // There is no inventory, and Ansible skips plays for unknown hosts.
    { hosts: 'localhost', gather_facts: false, tasks: [{ 'ansible.builtin.add_host': { name: 'h1' } }] },
    {
      hosts: 'h1',
      gather_facts: false,
      become: true,
      tasks: Array.from({ length: times }, () => ({
        'ansible.builtin.command': 'systemctl is-active etcd',
        changed_when: false,
      })),
    },
  ])

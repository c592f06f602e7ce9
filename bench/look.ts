/** The runbook `look-TIMES` asks h1 as many times whether etcd runs there. JSON is also YAML. */
export const lookRunbook = (times: number): string =>
  JSON.stringify({
    runbook: 1,
    name: `look-${times}`,
    title: 'Ask a host whether etcd runs',
    inputs: { cluster: { type: 'cluster', description: 'The cluster' } },
    steps: Array.from({ length: times }, () => ({
      uses: 'host.run.read',
      with: { host: 'h1', run: ['systemctl', 'is-active', 'etcd'] },
    })),
  })

/** The same as a playbook of Ansible. */
export const lookPlaybook = (times: number): string =>
  JSON.stringify([
    // There is no inventory, and Ansible skips a play whose host it does not know.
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

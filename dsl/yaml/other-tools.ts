/** Builds a lookup from rows whose keys list several names, separated by spaces. */
export const hintTable = (rows: Readonly<Record<string, string>>): ReadonlyMap<string, string> =>
  new Map(Object.entries(rows).flatMap(([names, hint]) => names.split(' ').map((name) => [name, hint])))

/** Hints for Ansible and GitHub Actions keys, grouped by a valid sibling key that identifies where they apply. */
const keys = {
  onFailure: hintTable({
    when: 'Use "if" instead.',
    register: 'Give the step an "id" and read its outputs as steps.ID.',
    'loop with_items strategy matrix': 'Nest the step under "steps" in a "forEach" step.',
    'ignore_errors continue-on-error': 'Use "onFailure: continue" instead.',
    'retries delay': 'Use "retry: { attempts: 3, interval: 5s }", or wait for a state with a "gate".',
    'timeout-minutes': 'Use "timeout" with a unit, such as 10m.',
    'run shell command script':
      'To run a command, write "uses: host.run.read" or "uses: host.run.change", with "host" and "run" under "with".',
    uri: 'To send a request, write "uses: http.request.read" or "uses: http.request.change".',
    'copy template': `To create a file, write "uses: file.write". Its content can be \${{ template('FILE') }}.`,
    'env environment args': 'Action inputs, including "env", go under "with".',
    'delegate_to host': 'Specify the host as "host" under "with".',
    block: 'Use "steps" to group steps.',
    'set_fact vars': 'Use a "set" step to set variables.',
    debug: 'Send a message with "notify", or return the value under "outputs".',
    'pause sleep': 'Use "wait: 30s", or request approval with "approve".',
    'fail failed_when': 'Use an "assert" step, which fails unless its conditions are true.',
    changed_when:
      'The action determines whether a step counts as a change: use host.run.read or host.run.change.',
    'include_tasks import_tasks include_role': 'Use "call" to run the steps in another file.',
    needs: 'Steps run in the order listed. Remove this key.',
    become: 'Commands run as root if the inventory sets "ssh.sudo". Remove this key.',
  }),
  situation: hintTable({
    'tasks jobs': 'List the steps of a runbook under "steps".',
    'hosts runs-on': 'Declare an input of type "hosts" and iterate over it with "forEach".',
    serial: 'Set "batch" on the "forEach" step.',
    'vars env': 'Declare "inputs" with a default, or use a "set" step.',
    handlers: 'Add a step whose "if" checks the output of the previous step.',
    on: 'Start a runbook with `quorate run` or `quorate schedule`. Declare its inputs under "inputs".',
    become: 'Commands run as root if the inventory sets "ssh.sudo". Remove this key.',
    gather_facts: 'Quorate does not gather facts. Remove this key.',
  }),
  values: hintTable({ 'options choices': 'Use "values" with "type: enum".' }),
}

/** Returns a hint for a key that belongs to another tool. `known` lists the keys that are valid in the same map. */
export function hintForForeignKey(key: string, known: readonly string[]): string | undefined {
  const word = key.replace(/^ansible\.builtin\./, '')
  const [, hints] = Object.entries(keys).find(([beside]) => known.includes(beside)) ?? []
  return hints?.get(word)
}

/** Maps values used by other tools to their Quorate equivalents. */
const values: ReadonlyMap<string, string> = new Map([
  ['choice', 'enum'],
  ['number', 'integer'],
  ['int', 'integer'],
  ['bool', 'boolean'],
  ['str', 'string'],
  ['array', 'list'],
  ['ignore', 'continue'],
])

export function hintForForeignValue(value: string, known: readonly unknown[]): string | undefined {
  const ours = values.get(value)
  return known.includes(ours) && ours !== undefined ? `Use "${ours}" instead.` : undefined
}

/** Returns a hint for the additional boolean words of YAML 1.1, which Ansible uses. */
export function hintForBoolean(value: unknown): string | undefined {
  if (typeof value !== 'string' || !/^(?:yes|no|on|off)$/i.test(value)) return undefined
  return `Use ${/^(?:yes|on)$/i.test(value)} instead; "${value}" is a string.`
}

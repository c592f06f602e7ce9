/** Keys of Ansible and GitHub Actions, a key that is valid where they would stand, and what to write instead. */
const keys: readonly (readonly [foreign: string, beside: string, cure: string])[] = [
  ['when', 'onFailure', 'Write "if".'],
  ['register', 'onFailure', 'Give the step an "id", and read its outputs as steps.ID.'],
  ['loop with_items strategy matrix', 'onFailure', 'Put the step into the "steps" of a step with "forEach".'],
  ['ignore_errors continue-on-error', 'onFailure', 'Write "onFailure: continue".'],
  [
    'retries delay',
    'onFailure',
    'Write "retry: { attempts: 3, interval: 5s }", or wait for a state with a "gate".',
  ],
  ['timeout-minutes', 'onFailure', 'Write "timeout" with a unit: 10m.'],
  [
    'run shell command script',
    'onFailure',
    'A command is "uses: host.run.read" or "uses: host.run.change", with "host" and "run" under "with".',
  ],
  ['uri', 'onFailure', 'A request is "uses: http.request.read" or "uses: http.request.change".'],
  ['copy template', 'onFailure', 'A file is written with "uses: file.write".'],
  ['env environment args', 'onFailure', 'The inputs of an action, "env" too, stand under "with".'],
  ['delegate_to host', 'onFailure', 'The host of an action stands under "with", as "host".'],
  ['block', 'onFailure', 'A group of steps is "steps".'],
  ['set_fact vars', 'onFailure', 'Variables are set by a step with "set".'],
  ['debug', 'onFailure', 'Tell people with "notify", or return the value under "outputs".'],
  ['pause sleep', 'onFailure', 'Write "wait: 30s", or ask a person with "approve".'],
  ['fail failed_when', 'onFailure', 'A step with "assert" fails unless its conditions hold.'],
  [
    'changed_when',
    'onFailure',
    'The action says whether it changes something: host.run.read or host.run.change.',
  ],
  ['include_tasks import_tasks include_role', 'onFailure', 'Another file is used with "call".'],
  ['needs', 'onFailure', 'Steps run in the order in which they stand. Remove it.'],
  ['become', 'onFailure', 'Commands run as root if the inventory has "ssh.sudo". Remove it.'],
  ['tasks jobs', 'situation', 'The steps of a runbook are a list under "steps".'],
  ['hosts runs-on', 'situation', 'Declare an input of type "hosts", and go through it with "forEach".'],
  ['serial', 'situation', 'Write "batch" on the step with "forEach".'],
  ['vars env', 'situation', 'Declare "inputs" with a default, or use a step with "set".'],
  ['handlers', 'situation', 'Write a step with "if", which reads the output of the step before it.'],
  [
    'on',
    'situation',
    'A runbook starts with `quorate run` or `quorate schedule`. Its inputs stand under "inputs".',
  ],
  ['become', 'situation', 'Commands run as root if the inventory has "ssh.sudo". Remove it.'],
  ['gather_facts', 'situation', 'No facts are gathered. Remove it.'],
  ['options choices', 'values', 'Write "values", with "type: enum".'],
]

/** What to write instead of a key of another tool, in a map that may have the `known` keys. */
export function cureForKey(key: string, known: readonly string[]): string | undefined {
  const word = key.replace(/^ansible\.builtin\./, '')
  return keys.find(([foreign, beside]) => foreign.split(' ').includes(word) && known.includes(beside))?.[2]
}

/** Values of other tools, with ours. */
const values: ReadonlyMap<string, string> = new Map([
  ['choice', 'enum'],
  ['number', 'integer'],
  ['int', 'integer'],
  ['bool', 'boolean'],
  ['str', 'string'],
  ['array', 'list'],
  ['ignore', 'continue'],
])

export function cureForValue(value: string, known: readonly unknown[]): string | undefined {
  const ours = values.get(value)
  return known.includes(ours) && ours !== undefined ? `Write "${ours}".` : undefined
}

/** YAML 1.1, which Ansible reads, has more words for true and false. */
export function cureForBool(value: unknown): string | undefined {
  if (typeof value !== 'string' || !/^(?:yes|no|on|off)$/i.test(value)) return undefined
  return `Write ${/^(?:yes|on)$/i.test(value)}: "${value}" is a string.`
}

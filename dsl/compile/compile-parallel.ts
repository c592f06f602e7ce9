import { complain, type BlockContext, type Absence, type TypeScope } from './compiler.ts'
import { withGiven } from './given-inputs.ts'
import { listsIn, type StepBody, type CompileContext } from './step-site.ts'
import { childOf, entriesOf, itemsOf, stringIn, type YamlNode } from '../yaml/yaml-node.ts'

/** Compiles `parallel` steps. A branch can read values from before the step, but not those of other branches. */
export function parallelBody(context: CompileContext): StepBody {
  const { scope, node, key, compileInner } = context
  const block = withGiven(context.compiler, node, context.block)
  const items = itemsOf(childOf(node, 'parallel'))
  const given = items.map(givenBy)
  const branches = items.map((item, index) => {
    const ofOthers: Absent = Object.assign({}, ...given.filter((_, other) => other !== index))
    const own = { ...scope, absent: { ...scope.absent, ...ofOthers } }
    const branch: YamlNode = { kind: 'list', range: item.range, items: [item] }
    const inner = compileInner(own, branch, parallelBlock(block, scope, `${key}/`), index)
    return { ...inner, absent: absentAfter(scope, inner.scope, ofOthers) }
  })
  const after: TypeScope = {
    ...scope,
    steps: Object.assign({}, scope.steps, ...branches.map((branch) => branch.scope.steps)),
    absent: Object.assign({}, scope.absent, ...branches.map(({ absent }) => absent)),
  }
  const steps = branches.flatMap((branch) => branch.steps)
  const changes = branches.some((branch) => branch.changes)
  return { fields: { kind: 'parallel', steps }, scope: after, changes }
}

/** Returns the context for steps that run in parallel with others. */
export const parallelBlock = (block: BlockContext, { vars }: TypeScope, prefix: string): BlockContext => ({
  ...block,
  prefix,
  within: block.within ?? 'parallel',
  cannotEnd: true,
  readOnlyVars: new Set(Object.keys(vars)),
})

/** The reasons why values cannot be read, as in `TypeScope.absent`. */
type Absent = Record<string, Absence>

/** Returns the values that a branch defines, each with the reason why other branches cannot read it. */
function givenBy(step: YamlNode): Absent {
  const id = stringIn(step, 'id')
  const variables = entriesOf(childOf(step, 'set')).map(({ key }) => `vars.${key}`)
  const reason = (path: string) => `${path} belongs to another branch, which runs in parallel.`
  const own: Absent = Object.fromEntries(variables.map((path) => [path, { message: reason(path) }]))
  if (id !== undefined)
    own[`steps.${id}`] = { message: `${reason(`steps.${id}`)} Read it after the parallel step.` }
  const inner = listsIn(step).flatMap(itemsOf)
  return Object.assign(own, ...inner.map(givenBy))
}

/** Returns the values that cannot be read after a branch. The outputs of the other branches become readable again. */
function absentAfter(before: TypeScope, after: TypeScope, ofOthers: Absent): Absent {
  const stillAbsent = Object.entries(after.absent).filter(([path]) => ofOthers[path] === undefined)
  const variables = Object.keys(after.vars).filter((name) => !Object.hasOwn(before.vars, name))
  const ended = variables.map((name) => [
    `vars.${name}`,
    { message: `vars.${name} exists only inside its branch.` },
  ])
  return Object.fromEntries([...stillAbsent, ...ended])
}

/** Reports assignments to variables that parallel steps read. The value that those steps see would depend on timing. */
export function checkNotReadOnly({ compiler, block, node }: CompileContext): void {
  for (const { key, keyRange } of entriesOf(childOf(node, 'set'))) {
    if (block.readOnlyVars?.has(key) !== true) continue
    const message = `vars.${key} cannot be changed here, because parallel steps read it.`
    const hint = 'Use a different variable name in this branch, or set it after the parallel steps.'
    complain(compiler, keyRange, { code: 'NAME_TAKEN', message, hint })
  }
}

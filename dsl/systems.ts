import type { PluginDeclaration, SystemDeclaration } from './plugin/declaration.ts'
import { declarations } from './plugins.ts'

export const declared: readonly PluginDeclaration[] = declarations

export const builtInKinds = declared.flatMap(({ name, system }) => (system ? name : []))

export const defaultKind = builtInKinds[0] ?? ''

/** Works for every kind, including those that are defined in YAML. */
export const anySystem: SystemDeclaration = {
  actions: { health: 'cluster.inspect', diagnosis: 'cluster.diagnose' },
  runbooks: { inspect: 'cluster-diagnose' },
  consoleInputs: {},
}

export const systems = [...declared.flatMap(({ system }) => system ?? []), anySystem]

export const systemOf = ({ kind = defaultKind }: { readonly kind?: string } = {}): SystemDeclaration =>
  declared.find(({ name }) => name === kind)?.system ?? anySystem

export const isInspection = (runbook: string | undefined): boolean =>
  systems.some(({ runbooks }) => runbooks.inspect === runbook)

export const showsHistory = (runbook: string | undefined): boolean =>
  systems.some(({ history }) => history !== undefined && history.show === runbook)

/** Returns the standard alerts of the system that an alert's name belongs to. */
export const alertsLike = (name: string) => systems.find(({ alerts }) => alerts?.all.test(name))?.alerts

/** The inspections, backups and drills of all kinds. */
export const routineRunbooks = systems.flatMap(({ runbooks }) => Object.values(runbooks))

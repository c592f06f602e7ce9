import { declarations } from './plugins.ts'
import type { PluginDeclaration } from './plugin/declaration.ts'

export const isRemovedAction = (name: string): boolean =>
  declarations.some((plugin: PluginDeclaration) => plugin.removedActions?.includes(name))

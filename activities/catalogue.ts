import { type Action, asInternal } from './engine/action/action.ts'
import { plugins } from './plugins.ts'
import { clusterDiagnose } from './custom/cluster-diagnose.ts'
import { clusterInspect } from './custom/cluster-inspect.ts'
import { fileWrite, fileRestore } from './custom/file-write.ts'
import { hostReboot } from './custom/host-reboot.ts'
import { hostRunRead, hostRunChange, hostRunDisrupt } from './custom/host-run.ts'
import { httpRequestRead, httpRequestChange } from './custom/http-request.ts'
import {
  systemdDisable,
  systemdEnable,
  systemdReload,
  systemdRestart,
  systemdStart,
  systemdStatus,
  systemdStop,
} from './custom/systemd-actions.ts'
import { inventoryAdd, inventoryRemove, inventoryReturn } from './inventory/members.ts'
import { inventoryMove } from './inventory/move.ts'

const all: readonly Action[] = [
  clusterDiagnose,
  clusterInspect,
  httpRequestRead,
  httpRequestChange,
  hostRunRead,
  hostRunChange,
  hostRunDisrupt,
  hostReboot,
  fileWrite,
  fileRestore,
  systemdStatus,
  systemdStart,
  systemdStop,
  systemdRestart,
  systemdReload,
  systemdEnable,
  systemdDisable,
  inventoryAdd,
  inventoryRemove,
  asInternal(inventoryReturn),
  inventoryMove,
  ...Object.values(plugins).flatMap(({ actions }) => actions),
]

/** The actions of the engine and its plugins, by name. */
export const catalogue: ReadonlyMap<string, Action> = new Map(all.map((action) => [action.name, action]))

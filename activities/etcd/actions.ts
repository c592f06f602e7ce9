import type { Action } from '../engine/action/action.ts'
import { backup } from './backup/backup.ts'
import { backupList } from './backup/list.ts'
import { bootstrapCheck } from './bootstrap/check.ts'
import { bootstrapDns } from './bootstrap/dns.ts'
import { bootstrapPrepare } from './bootstrap/prepare.ts'
import { bootstrapNetwork } from './bootstrap/reach.ts'
import { bootstrapRegister } from './bootstrap/register.ts'
import { bootstrapStart } from './bootstrap/start.ts'
import { bootstrapStop } from './bootstrap/stop.ts'
import { bootstrapUnit, bootstrapUnitRemove } from './bootstrap/unit.ts'
import { backupPoint } from './changes/find-point.ts'
import { backupTimelines } from './changes/timelines.ts'
import { inventoryLeftOut } from './check/left-out.ts'
import { configWrite, configSet, configRestore } from './config/config.ts'
import { setAside, restore, activate, deactivate } from './data/actions.ts'
import { cancelCopy } from './data/cancel-copy.ts'
import { copy } from './data/copy.ts'
import { same } from './data/same.ts'
import { hostsFile, haproxyBackends, prometheusTargets, patroniHosts } from './dependents/files.ts'
import { firewallPorts } from './dependents/firewall.ts'
import { kubeApiserver } from './dependents/kube-apiserver.ts'
import { backupPrune } from './history/prune.ts'
import { inspect } from './inspect/inspect.ts'
import { keysCount } from './inspect/keys-count.ts'
import { keysLocate } from './keys/locate.ts'
import { keysPut, keysUndo, keysDiscard } from './keys/put.ts'
import { keysSince } from './keys/since.ts'
import { keysStage } from './keys/stage.ts'
import { leftoversList, leftoversRemove } from './leftovers/actions.ts'
import { compact } from './maintenance/compact.ts'
import { defragment } from './maintenance/defragment.ts'
import { alarmDisarm } from './maintenance/disarm.ts'
import { maintenanceEstimate } from './maintenance/estimate.ts'
import { maintenancePlan } from './maintenance/plan.ts'
import { destinationCheck } from './members/destination.ts'
import { downgrade } from './members/downgrade.ts'
import { leaderMove } from './members/leader-move.ts'
import { memberAdd } from './members/member-add.ts'
import { memberDown } from './members/member-down.ts'
import { memberPlan } from './members/member-plan.ts'
import { memberPromote } from './members/member-promote.ts'
import { memberRemove, memberWithdraw } from './members/member-remove.ts'
import { memberUpdate } from './members/member-update.ts'
import { readdressCheck } from './readdress/check.ts'
import { inventoryAddress } from './readdress/inventory-address.ts'
import { redirect, redirectEnd, source } from './readdress/redirect.ts'
import { certificatesSign } from './readdress/sign.ts'
import { certificatesStage, certificatesPut, certificatesRestore } from './reconfigure/certificates.ts'
import { reconfigureCheck } from './reconfigure/check.ts'
import { inventoryScheme } from './reconfigure/set-scheme.ts'
import { tlsCheck } from './reconfigure/tls-check.ts'
import { settingsTry } from './reconfigure/try.ts'
import { timelineBegin, timelineCancel } from './restore/begin-timeline.ts'
import { changesApply } from './restore/changes-apply.ts'
import { recoverChoose, recoverSurvivor } from './restore/choose.ts'
import { backupDrill } from './restore/drill.ts'
import { recoverPlan } from './restore/plan.ts'
import { probeWrite } from './restore/probe-write.ts'
import { recoverQuestion } from './restore/question.ts'
import { quorumCheck } from './restore/quorum-check.ts'
import { recoverRecheck } from './restore/recheck.ts'
import { stageSnapshot } from './restore/restore-stage.ts'
import { restoreSnapshot } from './restore/restore.ts'
import { snapshotDistribute, snapshotDiscard } from './restore/snapshot-distribute.ts'
import { snapshotVerify, snapshotFits } from './restore/snapshot-verify.ts'
import { serviceStopServing } from './restore/stop-serving.ts'
import { serviceStopTogether } from './restore/stop-together.ts'
import { survivorTry, survivorForce } from './restore/survivor.ts'
import {
  serviceStatus,
  serviceStop,
  serviceStart,
  serviceStartTogether,
  serviceDisable,
  serviceEnable,
} from './service/actions.ts'
import { serviceJoin } from './service/join.ts'
import { serviceRestart } from './service/restart.ts'
import { recoverSurvey } from './survey/recover-survey.ts'
import { survey } from './survey/survey.ts'
import { binaryCheck } from './upgrade/check.ts'
import { logRenew } from './upgrade/log-renew.ts'
import { binaryMatch } from './upgrade/match.ts'
import { binaryStage } from './upgrade/stage.ts'
import { binarySwitch, binaryRestore } from './upgrade/switch.ts'
import { upgradeCheck, downgradeCheck } from './upgrade/upgrade-check.ts'
import { clientsCheck } from './dependents/clients.ts'
import { patroniInspect } from './dependents/patroni-inspect.ts'
import { patroniResume, patroniHolds } from './dependents/patroni-resume.ts'
import { leasesEnd } from './leases/end.ts'
import { leasesReplace, survivorLeases } from './restore/replace-leases.ts'
import { snapshotExport } from './restore/export.ts'

/** The list is explicit so that the type checker, search and other tools can see it. */
export const etcdActions: readonly Action[] = [
  leftoversList,
  leftoversRemove,
  inspect,
  destinationCheck,
  keysCount,
  backup,
  leaderMove,
  memberUpdate,
  configWrite,
  configSet,
  configRestore,
  memberAdd,
  memberDown,
  memberPlan,
  memberPromote,
  memberRemove,
  memberWithdraw,
  inventoryLeftOut,
  serviceJoin,
  serviceStatus,
  serviceStop,
  serviceStopTogether,
  serviceStopServing,
  serviceStart,
  serviceStartTogether,
  serviceRestart,
  serviceDisable,
  serviceEnable,
  backupList,
  backupPrune,
  backupDrill,
  backupPoint,
  backupTimelines,
  timelineBegin,
  timelineCancel,
  changesApply,
  leasesReplace,
  survivorLeases,
  leasesEnd,
  keysSince,
  keysLocate,
  keysStage,
  keysPut,
  keysUndo,
  keysDiscard,
  snapshotVerify,
  snapshotFits,
  snapshotDistribute,
  snapshotDiscard,
  snapshotExport,
  quorumCheck,
  recoverSurvey,
  recoverRecheck,
  recoverChoose,
  recoverPlan,
  recoverSurvivor,
  recoverQuestion,
  survivorTry,
  survivorForce,
  stageSnapshot,
  restoreSnapshot,
  probeWrite,
  survey,
  maintenancePlan,
  maintenanceEstimate,
  compact,
  defragment,
  alarmDisarm,
  copy,
  cancelCopy,
  same,
  setAside,
  restore,
  activate,
  deactivate,
  binaryStage,
  binarySwitch,
  binaryMatch,
  binaryRestore,
  binaryCheck,
  upgradeCheck,
  downgradeCheck,
  downgrade,
  logRenew,
  reconfigureCheck,
  settingsTry,
  tlsCheck,
  inventoryScheme,
  certificatesStage,
  certificatesPut,
  certificatesRestore,
  readdressCheck,
  inventoryAddress,
  certificatesSign,
  redirect,
  redirectEnd,
  source,
  firewallPorts,
  hostsFile,
  haproxyBackends,
  kubeApiserver,
  prometheusTargets,
  clientsCheck,
  patroniHosts,
  patroniInspect,
  patroniHolds,
  patroniResume,
  bootstrapCheck,
  bootstrapDns,
  bootstrapNetwork,
  bootstrapPrepare,
  bootstrapUnit,
  bootstrapUnitRemove,
  bootstrapRegister,
  bootstrapStart,
  bootstrapStop,
]

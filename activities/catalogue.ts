import type { Action } from './engine/action/action.ts'
import { firewallPorts } from './etcd/dependents/firewall.ts'
import { haproxyBackends, hostsFile, prometheusTargets } from './etcd/dependents/files.ts'
import { kubeApiserver } from './etcd/dependents/kube-apiserver.ts'
import { backupDrill } from './etcd/restore/drill.ts'
import { backupList } from './etcd/backup/list.ts'
import { backupPrune } from './etcd/history/prune.ts'
import { binaryCheck } from './etcd/upgrade/check.ts'
import { logRenew } from './etcd/upgrade/log-renew.ts'
import { binaryMatch } from './etcd/upgrade/match.ts'
import { binaryStage } from './etcd/upgrade/stage.ts'
import { binaryRestore, binarySwitch } from './etcd/upgrade/switch.ts'
import { upgradeCheck, downgradeCheck } from './etcd/upgrade/upgrade-check.ts'
import { bootstrapCheck } from './etcd/bootstrap/check.ts'
import { bootstrapDns } from './etcd/bootstrap/dns.ts'
import { bootstrapPrepare } from './etcd/bootstrap/prepare.ts'
import { bootstrapNetwork } from './etcd/bootstrap/reach.ts'
import { bootstrapRegister } from './etcd/bootstrap/register.ts'
import { bootstrapStart } from './etcd/bootstrap/start.ts'
import { bootstrapStop } from './etcd/bootstrap/stop.ts'
import { bootstrapUnit, bootstrapUnitRemove } from './etcd/bootstrap/unit.ts'
import { clusterInspect } from './custom/cluster-inspect.ts'
import { fileRestore, fileWrite } from './custom/file-write.ts'
import { hostRunChange, hostRunDisrupt, hostRunRead } from './custom/host-run.ts'
import { httpRequestChange, httpRequestRead } from './custom/http-request.ts'
import { activate, deactivate, restore, setAside } from './etcd/data/actions.ts'
import { cancelCopy } from './etcd/data/cancel-copy.ts'
import { copy } from './etcd/data/copy.ts'
import { same } from './etcd/data/same.ts'
import { backup } from './etcd/backup/backup.ts'
import { configRestore, configSet, configWrite } from './etcd/config/config.ts'
import { destinationCheck } from './etcd/members/destination.ts'
import { downgrade } from './etcd/members/downgrade.ts'
import { inspect } from './etcd/inspect/inspect.ts'
import { keysCount } from './etcd/inspect/keys-count.ts'
import { leaderMove } from './etcd/members/leader-move.ts'
import { memberAdd } from './etcd/members/member-add.ts'
import { memberDown } from './etcd/members/member-down.ts'
import { memberPlan } from './etcd/members/member-plan.ts'
import { memberPromote } from './etcd/members/member-promote.ts'
import { memberRemove, memberWithdraw } from './etcd/members/member-remove.ts'
import { memberUpdate } from './etcd/members/member-update.ts'
import { inventoryLeftOut } from './etcd/check/left-out.ts'
import { inventoryAdd, inventoryRemove, inventoryReturn, inventoryScheme } from './inventory/members.ts'
import { inventoryAddress } from './etcd/readdress/inventory-address.ts'
import { inventoryMove } from './inventory/move.ts'
import { compact } from './etcd/maintenance/compact.ts'
import { defragment } from './etcd/maintenance/defragment.ts'
import { alarmDisarm } from './etcd/maintenance/disarm.ts'
import { maintenancePlan } from './etcd/maintenance/plan.ts'
import { survey } from './etcd/survey/survey.ts'
import { kubernetesInspect } from './kubernetes/inspect.ts'
import { kubernetesLost } from './kubernetes/lost.ts'
import { kubernetesPods, kubernetesUnknownPods } from './kubernetes/pods.ts'
import { kubernetesStart, kubernetesStop, kubeletRestart } from './kubernetes/switch.ts'
import { recoverChoose, recoverSurvivor } from './etcd/restore/choose.ts'
import { recoverQuestion } from './etcd/restore/question.ts'
import { recoverPlan } from './etcd/restore/plan.ts'
import { certificatesPut, certificatesRestore, certificatesStage } from './etcd/reconfigure/certificates.ts'
import { reconfigureCheck } from './etcd/reconfigure/check.ts'
import { tlsCheck } from './etcd/reconfigure/tls-check.ts'
import { settingsTry } from './etcd/reconfigure/try.ts'
import { readdressCheck } from './etcd/readdress/check.ts'
import { redirect, redirectEnd, source } from './etcd/readdress/redirect.ts'
import { certificatesSign } from './etcd/readdress/sign.ts'
import { timelineBegin, timelineCancel } from './etcd/restore/begin-timeline.ts'
import { backupPoint } from './etcd/changes/find-point.ts'
import { keysLocate } from './etcd/keys/locate.ts'
import { keysDiscard, keysPut, keysUndo } from './etcd/keys/put.ts'
import { keysSince } from './etcd/keys/since.ts'
import { keysStage } from './etcd/keys/stage.ts'
import { changesApply } from './etcd/restore/changes-apply.ts'
import { serviceStopServing } from './etcd/restore/stop-serving.ts'
import { serviceStopTogether } from './etcd/restore/stop-together.ts'
import { probeWrite } from './etcd/restore/probe-write.ts'
import { quorumCheck } from './etcd/restore/quorum-check.ts'
import { restoreSnapshot } from './etcd/restore/restore.ts'
import { stageSnapshot } from './etcd/restore/restore-stage.ts'
import { snapshotDiscard, snapshotDistribute } from './etcd/restore/snapshot-distribute.ts'
import { snapshotFits, snapshotVerify } from './etcd/restore/snapshot-verify.ts'
import { recoverRecheck } from './etcd/restore/recheck.ts'
import { recoverSurvey } from './etcd/survey/recover-survey.ts'
import { survivorForce, survivorTry } from './etcd/restore/survivor.ts'
import {
  serviceDisable,
  serviceEnable,
  serviceStart,
  serviceStartTogether,
  serviceStatus,
  serviceStop,
} from './etcd/service/actions.ts'
import { serviceJoin } from './etcd/service/join.ts'
import { serviceRestart } from './etcd/service/restart.ts'
import { backupTimelines } from './etcd/changes/timelines.ts'
import { hostReboot } from './custom/host-reboot.ts'
import { leftoversList, leftoversRemove } from './etcd/leftovers/actions.ts'

const all: readonly Action[] = [
  clusterInspect,
  httpRequestRead,
  httpRequestChange,
  hostRunRead,
  hostRunChange,
  hostRunDisrupt,
  hostReboot,
  leftoversList,
  leftoversRemove,
  fileWrite,
  fileRestore,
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
  inventoryAdd,
  inventoryRemove,
  inventoryLeftOut,
  inventoryReturn,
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
  inventoryMove,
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
  bootstrapCheck,
  bootstrapDns,
  bootstrapNetwork,
  bootstrapPrepare,
  bootstrapUnit,
  bootstrapUnitRemove,
  bootstrapRegister,
  bootstrapStart,
  bootstrapStop,
  kubernetesInspect,
  kubernetesStop,
  kubernetesStart,
  kubeletRestart,
  kubernetesPods,
  kubernetesUnknownPods,
  kubernetesLost,
]

/** All actions by name. The list is explicit so that the type checker, search and other tools can see it. */
export const catalogue: ReadonlyMap<string, Action> = new Map(all.map((action) => [action.name, action]))

import type { Action } from './action/action.ts'
import { firewallPorts } from './after/firewall.ts'
import { haproxyBackends } from './after/haproxy.ts'
import { hostsFile } from './after/hosts-file.ts'
import { kubeApiserver } from './after/kube-apiserver.ts'
import { prometheusTargets } from './after/prometheus.ts'
import { backupDrill } from './recover/drill.ts'
import { backupList } from './backup/list.ts'
import { backupPrune } from './backup/prune.ts'
import { binaryCheck } from './binary/check.ts'
import { downgradeCheck } from './binary/downgrade-check.ts'
import { logRenew } from './binary/log-renew.ts'
import { binaryMatch } from './binary/match.ts'
import { binaryStage } from './binary/stage.ts'
import { binaryRestore, binarySwitch } from './binary/switch.ts'
import { upgradeCheck } from './binary/upgrade-check.ts'
import { bootstrapCheck } from './bootstrap/check.ts'
import { bootstrapDns } from './bootstrap/dns.ts'
import { bootstrapPrepare } from './bootstrap/prepare.ts'
import { bootstrapNetwork } from './bootstrap/reach.ts'
import { bootstrapRegister } from './bootstrap/register.ts'
import { bootstrapStart } from './bootstrap/start.ts'
import { bootstrapStop } from './bootstrap/stop.ts'
import { bootstrapUnit, bootstrapUnitRemove } from './bootstrap/unit.ts'
import { clusterInspect } from './own/cluster-inspect.ts'
import { hostRunChange, hostRunDisrupt, hostRunRead } from './own/host-run.ts'
import { httpRequestChange, httpRequestRead } from './own/http-request.ts'
import { activate, deactivate, restore, setAside } from './dir/actions.ts'
import { copy } from './dir/copy.ts'
import { same } from './dir/same.ts'
import { backup } from './backup/backup.ts'
import { configRestore, configSet, configWrite } from './etcd/config/config.ts'
import { destinationCheck } from './etcd/members/destination.ts'
import { downgrade } from './etcd/members/downgrade.ts'
import { inspect } from './etcd/look/inspect.ts'
import { keysCount } from './etcd/look/keys-count.ts'
import { leaderMove } from './etcd/members/leader-move.ts'
import { memberAdd } from './etcd/members/member-add.ts'
import { memberDown } from './etcd/members/member-down.ts'
import { memberPlan } from './etcd/members/member-plan.ts'
import { memberPromote } from './etcd/members/member-promote.ts'
import { memberRemove, memberWithdraw } from './etcd/members/member-remove.ts'
import { memberUpdate } from './etcd/members/member-update.ts'
import { inventoryLeftOut } from './inventory/left-out.ts'
import { inventoryAdd, inventoryRemove, inventoryReturn, inventoryScheme } from './inventory/members.ts'
import { inventoryAddress } from './inventory/address.ts'
import { inventoryMove } from './inventory/move.ts'
import { compact } from './maintenance/compact.ts'
import { defragment } from './maintenance/defragment.ts'
import { alarmDisarm } from './maintenance/disarm.ts'
import { maintenancePlan } from './maintenance/plan.ts'
import { survey } from './maintenance/survey.ts'
import { kubernetesInspect } from './kubernetes/inspect.ts'
import { kubeletRestart } from './kubernetes/kubelet.ts'
import { kubernetesLost } from './kubernetes/lost.ts'
import { kubernetesPods } from './kubernetes/pods.ts'
import { kubernetesStart, kubernetesStop } from './kubernetes/switch.ts'
import { kubernetesUnknownPods } from './kubernetes/unknown-pods.ts'
import { recoverPlan } from './recover/plan.ts'
import { certificatesPut, certificatesRestore, certificatesStage } from './reconfigure/certificates.ts'
import { reconfigureCheck } from './reconfigure/check.ts'
import { tlsCheck } from './reconfigure/tls-check.ts'
import { settingsTry } from './reconfigure/try.ts'
import { readdressCheck } from './readdress/check.ts'
import { redirect, redirectEnd } from './readdress/redirect.ts'
import { certificatesSign } from './readdress/sign.ts'
import { source } from './readdress/source.ts'
import { probeWrite } from './recover/probe-write.ts'
import { quorumCheck } from './recover/quorum-check.ts'
import { restoreSnapshot } from './recover/restore.ts'
import { stageSnapshot } from './recover/restore-stage.ts'
import { snapshotDiscard, snapshotDistribute } from './recover/snapshot-distribute.ts'
import { snapshotFits } from './recover/snapshot-fits.ts'
import { snapshotVerify } from './recover/snapshot-verify.ts'
import { recoverSurvey } from './recover/survey.ts'
import { survivorForce, survivorTry } from './recover/survivor.ts'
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

const all: readonly Action[] = [
  clusterInspect,
  httpRequestRead,
  httpRequestChange,
  hostRunRead,
  hostRunChange,
  hostRunDisrupt,
  ...[
    inspect,
    destinationCheck,
    keysCount,
    backup,
    leaderMove,
    memberUpdate,
    configWrite,
    configSet,
    configRestore,
  ],
  ...[memberAdd, memberDown, memberPlan, memberPromote, memberRemove, memberWithdraw],
  ...[inventoryAdd, inventoryRemove, inventoryLeftOut, inventoryReturn, serviceJoin],
  ...[
    serviceStatus,
    serviceStop,
    serviceStart,
    serviceStartTogether,
    serviceRestart,
    serviceDisable,
    serviceEnable,
  ],
  ...[
    backupList,
    backupPrune,
    backupDrill,
    snapshotVerify,
    snapshotFits,
    snapshotDistribute,
    snapshotDiscard,
  ],
  ...[
    quorumCheck,
    recoverSurvey,
    recoverPlan,
    survivorTry,
    survivorForce,
    stageSnapshot,
    restoreSnapshot,
    probeWrite,
  ],
  ...[survey, maintenancePlan, compact, defragment, alarmDisarm],
  ...[copy, same, setAside, restore, activate, deactivate],
  ...[
    binaryStage,
    binarySwitch,
    binaryMatch,
    binaryRestore,
    binaryCheck,
    upgradeCheck,
    downgradeCheck,
    downgrade,
    logRenew,
  ],
  ...[
    reconfigureCheck,
    settingsTry,
    tlsCheck,
    inventoryScheme,
    certificatesStage,
    certificatesPut,
    certificatesRestore,
  ],
  inventoryMove,
  ...[readdressCheck, inventoryAddress, certificatesSign, redirect, redirectEnd, source],
  ...[firewallPorts, hostsFile, haproxyBackends, kubeApiserver, prometheusTargets],
  ...[bootstrapCheck, bootstrapDns, bootstrapNetwork, bootstrapPrepare, bootstrapUnit, bootstrapUnitRemove],
  ...[bootstrapRegister, bootstrapStart, bootstrapStop],
  ...[kubernetesInspect, kubernetesStop, kubernetesStart, kubeletRestart],
  ...[kubernetesPods, kubernetesUnknownPods, kubernetesLost],
]

/** Every action there is, by name: an explicit list, so that types, search and tools see it. */
export const catalogue: ReadonlyMap<string, Action> = new Map(all.map((action) => [action.name, action]))

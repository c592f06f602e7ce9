import { asInternal } from '../engine/action/action.ts'
import type { Plugin } from '../engine/action/plugin.ts'
import { kubernetesInspect } from './inspect.ts'
import { kubeadmSettingsRead, kubeadmSettingsSet } from './kubeadm-settings.ts'
import { kubernetesLost } from './lost.ts'
import { kubernetesPods, kubernetesUnknownPods } from './pods.ts'
import { kubernetesStop, kubernetesStart, kubeletRestart } from './switch.ts'

export const kubernetesPlugin: Plugin = {
  actions: [
    kubernetesInspect,
    kubernetesStop,
    kubernetesStart,
    ...[
      kubeletRestart,
      kubernetesPods,
      kubernetesUnknownPods,
      kubernetesLost,
      kubeadmSettingsRead,
      kubeadmSettingsSet,
    ].map(asInternal),
  ],
}

import type { ByPlugin } from '../dsl/plugins.ts'
import type { Plugin } from './engine/action/plugin.ts'
import { etcdPlugin } from './etcd/plugin.ts'
import { kubernetesPlugin } from './kubernetes/plugin.ts'

export const plugins: ByPlugin<Plugin> = { etcd: etcdPlugin, kubernetes: kubernetesPlugin }

import { shellScript } from '../../common/shell-script.ts'

export const podEnd = shellScript('etcd/managers/pod-end.sh')

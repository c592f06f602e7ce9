import { shellScript } from '../../../common/shell-script.ts'

export const podEnd = shellScript('etcd/access/managers/pod-end.sh')

import { shellScript } from '../../common/shell-script.ts'

export const routeTo = shellScript('etcd/readdress/route-to.sh')

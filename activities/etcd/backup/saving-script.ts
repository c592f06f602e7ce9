import { shellScript } from '../../common/shell-script.ts'

export const savingFunctions = shellScript('etcd/backup/saving-functions.sh')

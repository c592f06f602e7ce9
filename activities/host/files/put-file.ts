import { shellScript } from '../../common/shell-script.ts'

export const putFile = shellScript('host/files/put-file.sh')

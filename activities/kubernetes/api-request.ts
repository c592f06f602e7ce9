import { shellScript } from '../common/shell-script.ts'

export const apiRequest = shellScript('kubernetes/api-request.sh')

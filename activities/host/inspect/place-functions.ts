import { shellScript } from '../../common/shell-script.ts'

export const entryFunctions = shellScript('host/inspect/entry-functions.sh')

export const placeFunctions = shellScript('host/inspect/place-functions.sh')

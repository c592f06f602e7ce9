import { testLayout } from './layout-suite.ts'

testLayout("Debian's package")

import { testLayout } from './layout-suite.ts'

testLayout('a tarball in /usr/local/bin')

import { testLayout } from './layout-suite.ts'

testLayout('kubeadm')

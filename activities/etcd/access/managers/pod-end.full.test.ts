import { spawnSync } from 'node:child_process'
import { expect, test } from '@jest/globals'
import { podEnd } from './pod-end.ts'

/** Replaces the pod and the clock. The pod exits on the signal `$1`, and each signal is printed with its second. */
const script = `${podEnd}
fatal=$1 kubelet=$2 pod=7
running() { echo $pod; }
named() { echo $kubelet; }
nap() { :; }
fail() { exit 91; }
kill() { echo "$1 $((waited / 5))"; [ "$1" != "$fatal" ] || pod=; }
until_gone etcd`

test.each([
  ['is terminated at once without a kubelet', '-TERM', '', ['-TERM 0'], 0],
  ['is terminated if the kubelet does not stop it', '-TERM', '5', ['-TERM 26'], 0],
  ['is killed after the grace period', '-KILL', '5', ['-TERM 26', '-KILL 56'], 0],
  ['fails the step if it survives every signal', '', '5', ['-TERM 26', '-KILL 56'], 91],
])('a pod without a manifest %s', (_, fatal, kubelet, signals, code) => {
  const { stdout, status } = spawnSync('sh', ['-c', script, 'sh', fatal, kubelet], { encoding: 'utf8' })
  expect([stdout.trim().split('\n'), status]).toEqual([signals, code])
})

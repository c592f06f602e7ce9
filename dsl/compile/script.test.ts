import { expect, test } from '@jest/globals'
import { foreignInterpreter, pipelinesOf, scriptIn } from './script.ts'

test.each([
  ['a; b || c', 'none'],
  ['dump | gzip', 'checked'],
  ['dump |\n  gzip', 'checked'],
  ['n=$(ls | grep -c x)', 'checked'],
  ['# ls | head\ndump | gzip', 'checked'],
  ['a | b || head file', 'checked'],
  ['echo yes | apt-get install x', 'checked'],
  ['ls | head -n 1 | cut -c1', 'none'],
  ['if ps |\n  grep -i -qx etcd; then a; fi', 'none'],
  ['yes | apt-get install x', 'none'],
  ['ls | head\ndump | gzip', 'unchecked'],
  ['ls | head; dump | gzip', 'unchecked'],
  ['set -euo pipefail\nls | head', 'checked'],
])('the pipelines of %j are %s', (text, expected) => {
  expect(pipelinesOf(text)).toBe(expected)
})

test.each<[run: string | string[], shell: string | undefined]>([
  ['a', 'sh'],
  ['#!/bin/sh\na', 'sh'],
  ['#!/bin/bash -e\na', 'bash'],
  ['#! /usr/bin/env bash\na', 'bash'],
  [['sh', '-c', 'a'], 'sh'],
  [['/bin/bash', '-e', '-uc', 'a', 'name'], 'bash'],
  [['sh', '-e', 'file.sh'], undefined],
  [['sh', '-c'], undefined],
  [['python3', '-c', 'a'], undefined],
  [[], undefined],
])('%j is a script for %s', (run, shell) => {
  expect(scriptIn(run)?.shell).toBe(shell)
})

test.each([
  ['#!/usr/bin/env python3\na', 'python3'],
  ['#!/usr/bin/perl -w\na', 'perl'],
  ['#!/bin/dash\na', undefined],
  ['a\n#!/usr/bin/perl', undefined],
])('%j needs the interpreter %s', (text, name) => {
  expect(foreignInterpreter(text)).toBe(name)
})

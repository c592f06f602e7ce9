import { expect, test } from '@jest/globals'
import {
  addressHint,
  bareAddress,
  comparable,
  endpointOf,
  isAddress,
  isAddressOrNetwork,
  isLoopback,
  normalAddress,
} from './address.ts'

test.each([
  'etcd1',
  'etcd1.example.com',
  'ETCD1.example.com.',
  'etcd_1',
  'xn--bcher-kva.example',
  'bücher.example',
  '10.0.0.1',
  'fd00::1',
  '[fd00::1]',
  '::',
  '::ffff:10.0.0.1',
  'fe80::1%eth0',
  '1:2:3:4:5:6:7:8',
])('%s is an address', (text) => expect(isAddress(text)).toBe(true))

const ports = 'Set ports with ssh.port, etcd.clientPort and etcd.peerPort.'
const user = 'Set the user with ssh.user.'
const neither = 'Use a host name such as etcd1.example.com or an IP address such as 10.0.0.1.'
test.each([
  ['“10.0.0.1”', 'Use 10.0.0.1.'],
  [' 10.0.0.1 ', 'Use 10.0.0.1.'],
  ['10.0.0.1\u00A0', 'Use 10.0.0.1.'],
  ['https://etcd1.example.com', 'Use etcd1.example.com.'],
  ['HTTPS://etcd1.example.com:2379/health?x#y', `Use etcd1.example.com. ${ports}`],
  ['10.0.0.1:2379', `Use 10.0.0.1. ${ports}`],
  ['[fd00::1]:2379', `Use [fd00::1]. ${ports}`],
  ['root@etcd1', `Use etcd1. ${user}`],
  ['ssh://root@etcd1:22', `Use etcd1. ${user} ${ports}`],
  ['10.0.0.0/8', 'Use 10.0.0.0.'],
  ['10.0.0.256', neither],
  ['etcd 1', neither],
  ['etcd1,etcd2', neither],
  ['ｅtcd1', neither],
  ['fd00::1::2', neither],
  ['1:2:3:4:5:6:7', neither],
  ['12345::', neither],
  ['[etcd1]', neither],
  ['etcd-', neither],
  ['a..b', neither],
  ['', neither],
])('%j is not an address, and the hint says what to write', (text, hint) => {
  expect(isAddress(text)).toBe(false)
  expect(addressHint(text)).toBe(hint)
})

test.each([
  ['ETCD1.example.com', 'etcd1.example.com.'],
  ['[FD00::1]', 'fd00:0:0::0001'],
  ['::ffff:10.0.0.1', '::ffff:a00:1'],
])('%s and %s are the same host', (one, other) => expect(normalAddress(one)).toBe(normalAddress(other)))

test.each([
  ['[FD00:0:0::0001]', 'fd00::1'],
  ['0:0:0:0:0:0:0:1', '::1'],
  ['0:0:0:0:0:0:0:0', '::'],
  ['fd00:0:0:1:0:0:0:0', 'fd00:0:0:1::'],
  ['1:0:0:2:0:0:0:3', '1:0:0:2::3'],
  ['1:0:0:2:3:0:0:4', '1::2:3:0:0:4'],
  ['0:0:1:0:0:0:2:3', '0:0:1::2:3'],
  ['1:0:2:3:4:5:6:7', '1:0:2:3:4:5:6:7'],
  ['10:0:0:10::', '10:0:0:10::'],
  ['FE80:0::1%Eth0', 'fe80::1%Eth0'],
  ['10.0.0.1', '10.0.0.1'],
  ['ETCD1.example.com.', 'ETCD1.example.com.'],
])('%s is written %s', (text, written) => expect(bareAddress(text)).toBe(written))

test.each([
  ['a=https://[FD00:0::1]:2380,b=https://H2:2380', 'a=https://[fd00::1]:2380,b=https://H2:2380'],
  ['[0:0:0:0:0:0:0:1]:2379', '[::1]:2379'],
  ['[a, b:c]', '[a, b:c]'],
])('%s can be compared as %s', (text, written) => expect(comparable(text)).toBe(written))

test.each(['127.0.1.1', 'localhost', '::1', '[0::1]'])('%s is a loopback address', (address) =>
  expect(isLoopback(address)).toBe(true),
)

test.each(['10.0.0.0/8', 'fd00::/8', '10.0.0.1-10.0.0.9', 'bastion'])('%s is a valid client', (text) =>
  expect(isAddressOrNetwork(text)).toBe(true),
)

test.each([
  ['temporal:7233', 'temporal:7233'],
  [' http://temporal:7233/ ', 'temporal:7233'],
  ['temporal', 'temporal'],
  ['::1', '[::1]'],
  ['[::1]:7233', '[::1]:7233'],
  ['“temporal:7233”', undefined],
  ['temporal:72333', undefined],
  ['', undefined],
])('the endpoint %j is %j', (text, endpoint) => expect(endpointOf(text)).toBe(endpoint))

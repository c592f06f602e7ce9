import { expect, test } from '@jest/globals'
import { noRules, portRules, tableName } from './nftables.ts'

const rules = {
  cluster: 'demo',
  clientPort: 2379,
  peerPort: 2380,
  peers: ['10.0.0.2', '10.0.0.1'],
  clients: ['10.1.0.0/16'],
  serves: true,
}

test('peers reach both ports, clients the client port, and all others none', () => {
  expect(portRules(rules)).toMatchInlineSnapshot(`
   "# Who reaches the ports of etcd (demo) on this host. Written by Quorate, which replaces all of it
   # whenever the membership changes; who the clients are is said in its inventory.
   table inet quorate_demo
   delete table inet quorate_demo
   table inet quorate_demo {
     set peers4 {
       type ipv4_addr; flags interval; auto-merge;
       elements = { 10.0.0.1, 10.0.0.2 }
     }
     set clients4 {
       type ipv4_addr; flags interval; auto-merge;
       elements = { 10.1.0.0/16 }
     }
     chain allowed {
       iif "lo" accept
       tcp dport 2380 ip saddr @peers4 accept
       tcp dport 2379 ip saddr @peers4 accept
       tcp dport 2379 ip saddr @clients4 accept
     }
     chain published {
       type filter hook prerouting priority raw; policy accept;
       fib daddr type != local accept
       jump allowed
       tcp dport { 2379, 2380 } tcp flags & (syn | ack) == syn notrack
     }
     chain input {
       type filter hook input priority filter - 5; policy accept;
       ct state established,related accept
       jump allowed
       tcp dport { 2379, 2380 } reject with tcp reset
     }
   }
   "
  `)
})

test('without a member, only peers reach the peer port', () => {
  const text = portRules({ ...rules, serves: false })
  expect(text).not.toContain('clients4')
  expect(text).toContain('tcp dport 2380 ip saddr @peers4 accept')
  expect(text).not.toContain('dport 2379 ip saddr')
  expect(text).toContain('tcp dport { 2379, 2380 } reject with tcp reset')
})

test('IPv4 and IPv6 addresses have separate sets', () => {
  const text = portRules({ ...rules, peers: ['fd00::1', '10.0.0.1'], clients: [] })
  expect(text).toContain('tcp dport 2380 ip6 saddr @peers6 accept')
  expect(text).not.toContain('@clients')
})

test('the order of peers does not change the file', () => {
  expect(portRules({ ...rules, peers: rules.peers.toReversed() })).toBe(portRules(rules))
})

test('the file without rules names the same table', () => {
  expect(noRules('demo')).toContain('delete table inet quorate_demo\n')
})

test.each([
  ['demo', 'quorate_demo'],
  ['a-b', 'quorate_a_2d_b'],
  ['a.b', 'quorate_a_2e_b'],
  ['a_b', 'quorate_a_5f_b'],
])('cluster %s has the table %s', (cluster, table) => expect(tableName(cluster)).toBe(table))

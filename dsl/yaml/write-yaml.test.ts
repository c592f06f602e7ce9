import { expect, test } from '@jest/globals'
import fc from 'fast-check'
import { parse } from 'yaml'
import type { Values } from '../util/json.ts'
import { blockYaml, flowYaml } from './write-yaml.ts'

test('short maps and plain lists stand on one line', () => {
  const long = 'x'.repeat(60)
  expect(
    blockYaml({
      inventory: 1,
      hosts: { h1: { address: '10.0.0.1' }, h2: { address: 'fd00::1', ssh: { port: 22 } } },
      spares: ['h3', 'true', '7'],
      after: { haproxy: [{ host: 'h1', reload: ['systemctl', 'reload'] }] },
      tls: { ca: long, cert: long },
      none: {},
    }),
  ).toBe(`inventory: 1
hosts:
  h1: { address: 10.0.0.1 }
  h2:
    address: fd00::1
    ssh: { port: 22 }
spares: [h3, "true", "7"]
after:
  haproxy:
    - { host: h1, reload: [systemctl, reload] }
tls:
  ca: ${long}
  cert: ${long}
none: {}`)
})

test('every text is read back as it was', () => {
  const text = fc.oneof(
    fc.string(),
    fc.constantFrom('a, b', '{x}', '# no', 'a: b', '- a', 'null', "it's", '~', 'on'),
  )
  const values = fc.dictionary(
    text.filter((key) => key !== '__proto__'),
    fc.oneof(
      text,
      fc.array(text),
      fc.dictionary(fc.constantFrom('a', 'b'), text),
      fc.boolean(),
      fc.integer(),
    ),
    { minKeys: 1 },
  )
  fc.assert(
    fc.property(values, (map) => {
      expect(parse(blockYaml(map as Values))).toEqual({ ...map })
      expect(parse(flowYaml(map as Values))).toEqual({ ...map })
    }),
    { numRuns: 100 },
  )
})

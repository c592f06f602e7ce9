import process from 'node:process'
import { SOURCES } from './cli/setup.mjs'

// swc compiles the sources and the ESM-only packages below to CommonJS for Jest.
const esmOnly = [
  '@marcbachmann/cel-js',
  'age-encryption',
  '@noble',
  '@peculiar',
  'asn1js',
  '@scure',
  'string-width',
  'get-east-asian-width',
  'strip-ansi',
  'ansi-regex',
  'openid-client',
  'oauth4webapi',
  'jose',
  'entities',
]

const product = SOURCES.filter((directory) => directory !== 'lab' && directory !== 'bench')

export default {
  testEnvironment: '<rootDir>/test/environment.cjs',
  testSequencer: '<rootDir>/test/sequencer.cjs',
  roots: [...product, 'lab', 'runbooks', 'test'].map((directory) => `<rootDir>/${directory}`),
  testMatch: ['**/*.test.ts'],
  // The exhaustive tests only run with `npm run campaign`.
  testPathIgnorePatterns: [
    '/node_modules/',
    ...(process.env.QUORATE_CAMPAIGN === '1' ? [] : ['/test/campaign/']),
  ],
  extensionsToTreatAsEsm: [],
  transform: {
    '^.+\\.(ts|mjs|js)$': [
      '@swc/jest',
      { jsc: { parser: { syntax: 'typescript' }, target: 'es2022' }, module: { type: 'commonjs' } },
    ],
  },
  // Not in TMPDIR, which `npm test` clears.
  cacheDirectory: '<rootDir>/.quorate/jest',
  // Small suites share a process, because starting a process takes longer than running them. Large suites leave promise
  // hooks behind that slow down later suites, so this limit restarts the process after each large suite.
  workerIdleMemoryLimit: '150MB',
  // Only a hanging test reaches this limit. A busy, slow machine needs five times as long as an idle, fast one, so a
  // test sets its own limit only if it needs more or tests promptness. Waits fail sooner; see test/support/until.ts.
  testTimeout: 900_000,
  // Only used with --coverage.
  coverageProvider: 'v8',
  collectCoverageFrom: [`{${product.join(',')}}/**/*.ts`, '!**/*.test.ts'],
  coverageDirectory: '<rootDir>/coverage',
  coverageReporters: ['text-summary', 'lcov'],
  transformIgnorePatterns: [`/node_modules/(?!(${esmOnly.join('|')})/)`],
}

import process from 'node:process'

// swc turns the sources (and the ESM-only packages named below) into CommonJS inside Jest.
const esmOnly = [
  '@marcbachmann/cel-js',
  'age-encryption',
  '@noble',
  '@scure',
  'string-width',
  'get-east-asian-width',
  'strip-ansi',
  'ansi-regex',
]

const product = [
  'dsl',
  'workflows',
  'views',
  'runbook-tests',
  'activities',
  'audit',
  'worker',
  'client',
  'chatops',
  'cli',
  'scripts',
]

export default {
  testEnvironment: 'node',
  testSequencer: '<rootDir>/test/sequencer.cjs',
  roots: [...product, 'lab', 'runbooks', 'test'].map((directory) => `<rootDir>/${directory}`),
  testMatch: ['**/*.test.ts'],
  // The breadth is for `npm run campaign`.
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
  // A process takes many small suites, because starting one costs more than they do. Large ones leave promise hooks
  // behind that make all after them slower, so they get a new one each.
  workerIdleMemoryLimit: '150MB',
  // Jest's own 5 s pass while a busy machine compiles what a test imports.
  testTimeout: 120_000,
  // Only with --coverage.
  coverageProvider: 'v8',
  collectCoverageFrom: [`{${product.join(',')}}/**/*.ts`, '!**/*.test.ts'],
  coverageDirectory: '<rootDir>/coverage',
  coverageReporters: ['text-summary', 'lcov'],
  transformIgnorePatterns: [`/node_modules/(?!(${esmOnly.join('|')})/)`],
}

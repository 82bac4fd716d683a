import { type DummyRuleMap, defineConfig, type OxlintOverride } from 'oxlint'

/** Oxlint has no presets, so these follow `recommendedTypeChecked` of typescript-eslint. */
const recommended: DummyRuleMap = {
  'no-array-constructor': 'error',
  'no-unused-expressions': 'error',
  'no-var': 'error',
  'prefer-const': 'error',
  'prefer-spread': 'error',
  'typescript/await-thenable': 'error',
  'typescript/ban-ts-comment': 'error',
  'typescript/no-array-delete': 'error',
  'typescript/no-base-to-string': 'error',
  'typescript/no-duplicate-enum-values': 'error',
  'typescript/no-duplicate-type-constituents': 'error',
  'typescript/no-empty-object-type': 'error',
  'typescript/no-explicit-any': 'error',
  'typescript/no-extra-non-null-assertion': 'error',
  'typescript/no-floating-promises': 'error',
  'typescript/no-for-in-array': 'error',
  'typescript/no-implied-eval': 'error',
  'typescript/no-misused-new': 'error',
  'typescript/no-misused-promises': 'error',
  'typescript/no-namespace': 'error',
  'typescript/no-non-null-asserted-optional-chain': 'error',
  'typescript/no-redundant-type-constituents': 'error',
  'typescript/no-this-alias': 'error',
  'typescript/no-unnecessary-type-assertion': 'error',
  'typescript/no-unnecessary-type-constraint': 'error',
  'typescript/no-unsafe-argument': 'error',
  'typescript/no-unsafe-assignment': 'error',
  'typescript/no-unsafe-call': 'error',
  'typescript/no-unsafe-declaration-merging': 'error',
  'typescript/no-unsafe-enum-comparison': 'error',
  'typescript/no-unsafe-function-type': 'error',
  'typescript/no-unsafe-member-access': 'error',
  'typescript/no-unsafe-return': 'error',
  'typescript/no-unsafe-unary-minus': 'error',
  'typescript/no-wrapper-object-types': 'error',
  'typescript/only-throw-error': 'error',
  'typescript/prefer-as-const': 'error',
  'typescript/prefer-namespace-keyword': 'error',
  'typescript/prefer-promise-reject-errors': 'error',
  'typescript/require-await': 'error',
  'typescript/restrict-plus-operands': 'error',
  'typescript/restrict-template-expressions': 'error',
  'typescript/triple-slash-reference': 'error',
  'typescript/unbound-method': 'error',
}

const sansIo = 'This layer is sans-I/O: everything enters by a call that is given `now`.'
const hardPrivate = {
  selector: 'PrivateIdentifier',
  message: 'Private members are marked `private` here, not `#`.',
}
const asynchronous = [
  hardPrivate,
  { selector: 'AwaitExpression', message: sansIo },
  { selector: 'ForOfStatement[await=true]', message: sansIo },
  { selector: ':function[async=true]', message: sansIo },
  { selector: 'NewExpression[callee.name="Promise"]', message: sansIo },
  { selector: 'MemberExpression[object.name="Promise"]', message: sansIo },
  { selector: 'MemberExpression[object.name="Math"][property.name="random"]', message: sansIo },
]
const ambient = [
  'Date',
  'performance',
  'process',
  'setTimeout',
  'setInterval',
  'setImmediate',
  'queueMicrotask',
  'crypto',
  'fetch',
].map((name) => ({ name, message: sansIo }))

interface ImportPattern {
  regex: string
  importNamePattern?: string
  message: string
}
const forbidImports = (...patterns: ImportPattern[]): DummyRuleMap => ({
  'eslint-js/no-restricted-imports': ['error', { patterns }],
})

/** What a layer may not import: the layers above and beside it, and Node's own modules. */
const layerImports = (...regexes: string[]): ImportPattern[] => [
  ...regexes.map((regex) => ({
    regex,
    message: 'Imports point one way: shell -> core -> wire, shell -> transport.',
  })),
  {
    regex: '/core/(?!index\\.ts$)',
    message: 'The core is spoken to through its `Engine`, by what `core/index.ts` exports.',
  },
]
const layer = (...regexes: string[]): DummyRuleMap => forbidImports(...layerImports(...regexes))

/** A folder of the toolkit imports the folders below it, and takes time and I/O from the runtime. */
const toolkitLayer = (
  files: string,
  forbidden: string,
  excluded: string[] = [],
  ...further: ImportPattern[]
): OxlintOverride => {
  const message =
    'Take time, randomness and I/O from the runtime, so that this runs in virtual time.'
  const globals = ['performance', 'process', 'setTimeout', 'setInterval', 'setImmediate', 'fetch']
  const calls = ['Date.now', 'Math.random', 'AbortSignal.timeout'].map((call) => call.split('.'))
  const patterns = [
    { regex: '^node:(?!(async_hooks|buffer|crypto|util)$)', message },
    { regex: '^node:crypto$', importNamePattern: '[rR]andom', message },
    { regex: forbidden, message: 'Imports point down: facade -> features -> node -> runtime.' },
  ]
  return {
    files: [`packages/toolkit/src/${files}`],
    excludeFiles: excluded.map((folder) => `packages/toolkit/src/${folder}/**`),
    rules: {
      ...forbidImports(...patterns, ...further),
      'no-restricted-globals': ['error', ...globals.map((name) => ({ name, message }))],
      'no-restricted-properties': [
        'error',
        ...calls.map(([object, property]) => ({ object, property, message })),
      ],
    },
  }
}
const belowNode = ['codec', 'common', 'config', 'discovery', 'runtime']
const aboveFeatures = ['adapters', 'coordinators', 'diagnostics', 'testing']
/** Matches an import that climbs this many folders, to anything but the node and what is below. */
const sideways = (depth: number): string => `^(\\.\\./){${depth}}(?!(node|${belowNode.join('|')})/)`

/** The folders of `leases/`, from the bottom up, and those that each may import. */
const leaseLayers = {
  store: [],
  identity: ['store'],
  holder: ['store', 'identity'],
  claims: ['store', 'identity', 'holder'],
  locks: ['store', 'holder'],
  singletons: ['store', 'holder'],
}
const leaseLayer = (folder: string, below: string[]): OxlintOverride => {
  const regex = `^\\.\\./(?!(${['\\.\\.', ...below].join('|')})/)`
  const message = 'Imports in leases/ point down: see `leaseLayers` in oxlint.config.ts.'
  return toolkitLayer(`leases/${folder}/*.ts`, sideways(2), [], { regex, message })
}

/**
 * The contents of the agent's folders, from the bottom up. An entry may import only the entries
 * before it. `*` stands for the folder's other files, and `a|b` for two that ignore each other.
 */
const agentLayers: Record<string, string[]> = {
  '': ['failure.ts|version.ts', 'output', 'configuration', 'contract', 'daemon', 'cli', '*'],
  cli: ['client|completion|inspect|sim|views', 'backup|demo', 'apply', 'commands', '*'],
  daemon: [
    'logging',
    'disk',
    'network',
    'events',
    'lifecycle',
    'diagnosis',
    'metrics',
    'http',
    '*',
  ],
  'daemon/http': ['server', 'routing', 'page|routes', '*'],
}
const agentFolders = (parent: string): string[] =>
  (agentLayers[parent] ?? [])
    .flatMap((entry) => entry.split('|'))
    .filter((name) => name !== '*' && !name.endsWith('.ts'))
    .map((name) => (parent === '' ? name : `${parent}/${name}`))
    .flatMap((folder) => [folder, ...agentFolders(folder)])
const agentLayer = (folder: string): OxlintOverride => {
  const message = 'Imports in the agent point down: see `agentLayers` in oxlint.config.ts.'
  const names = folder.split('/')
  const forbidden = names.map((name, depth) => {
    const entries = agentLayers[names.slice(0, depth).join('/')]
    const position = entries.findIndex((entry) => entry.split('|').includes(name))
    const allowed = ['\\.\\.', ...entries.slice(0, position)].join('|')
    return `^(\\.\\./){${names.length - depth}}(?!(${allowed})(/|$))`
  })
  const rules = forbidImports(
    ...layerImports('memberlist/(src|dist)/'),
    ...forbidden.map((regex) => ({ regex, message })),
  )
  // The rule above does not see `import()`. A selector cannot contain a slash.
  const lazy = forbidden.map((regex) => ({
    selector: `ImportExpression[source.value=/${regex.replaceAll('/', '\\u002F')}/]`,
    message,
  }))
  return {
    files: [`packages/agent/src/${folder}/**/*.ts`],
    rules: { ...rules, 'eslint-js/no-restricted-syntax': ['error', hardPrivate, ...lazy] },
  }
}

export default defineConfig({
  ignorePatterns: [
    '**/*.{js,jsx,mjs,cjs,vue}',
    '**/*.d.{ts,mts}',
    // Programs of users, which have types of their own.
    'test/packaging/tarballs/**',
    '**/fixtures/**',
  ],
  // Each file gets its types from a tsconfig.json. That of examples/production needs the build.
  options: { typeAware: true, reportUnusedDisableDirectives: 'error' },
  plugins: ['typescript'],
  // Oxlint has no `no-restricted-syntax`, and its own `no-restricted-imports` has no lookaheads.
  jsPlugins: [{ name: 'eslint-js', specifier: 'oxlint-plugin-eslint' }],
  // Only the rules that this file names apply.
  categories: { correctness: 'off' },
  rules: {
    ...recommended,
    'typescript/switch-exhaustiveness-check': [
      'error',
      { considerDefaultExhaustiveForUnions: true },
    ],
    'typescript/no-non-null-assertion': 'error',
    'typescript/consistent-type-imports': 'error',
    // Only this way can a module say in its own words that Next.js has moved a part.
    'typescript/no-require-imports': ['error', { allow: ['^next/'] }],
    'eslint-js/no-restricted-syntax': ['error', hardPrivate],
  },
  overrides: [
    {
      files: ['packages/memberlist/**/*.ts'],
      // The core's own tests look inside of it.
      excludeFiles: ['packages/memberlist/test/core/**'],
      rules: layer(),
    },
    {
      files: ['packages/memberlist/src/wire/**/*.ts'],
      rules: {
        ...layer('^node:(?!crypto$|buffer$|zlib$)', '^(\\.\\./)+(core|shell|transport)/'),
        'eslint-js/no-restricted-syntax': ['error', ...asynchronous],
        'no-restricted-globals': ['error', ...ambient],
      },
    },
    {
      files: ['packages/memberlist/src/core/**/*.ts'],
      rules: {
        ...layer('^node:(?!buffer$)', '^(\\.\\./)+(shell|transport)/'),
        'eslint-js/no-restricted-syntax': ['error', ...asynchronous],
        'no-restricted-globals': ['error', ...ambient],
      },
    },
    {
      // The protocol of the links; what runs it on sockets is in `sockets/`.
      files: ['packages/memberlist/src/links/**/*.ts'],
      excludeFiles: ['packages/memberlist/src/links/sockets/**'],
      rules: {
        ...layer('^node:(?!buffer$)', '^(\\.\\./)+(core|shell|transport)/', '/sockets/'),
        'eslint-js/no-restricted-syntax': ['error', ...asynchronous],
        'no-restricted-globals': ['error', ...ambient],
      },
    },
    {
      files: ['packages/memberlist/src/transport/**/*.ts'],
      rules: layer('^(\\.\\./)+(core|shell)/'),
    },
    {
      files: ['packages/kv/src/**/*.ts'],
      rules: layer('memberlist/(src|dist)/'),
    },
    {
      files: ['packages/kv/src/replica/**/*.ts', 'packages/kv/src/wire/**/*.ts'],
      rules: {
        ...layer(
          '^node:(?!buffer$)',
          '^@hearsay/(?!(memberlist/wire|input/duration)$)',
          '^\\.\\./(?!(errors|limits|settings|store)\\.ts$|replica/|wire/)',
        ),
        'eslint-js/no-restricted-syntax': ['error', ...asynchronous],
        'no-restricted-globals': ['error', ...ambient],
      },
    },
    {
      // Serf's layer uses memberlist as any application would, apart from the shared helpers.
      files: ['packages/serf/src/**/*.ts'],
      rules: layer('memberlist/(?!internal$)'),
    },
    {
      files: ['packages/serf/src/protocol/**/*.ts', 'packages/serf/src/wire/**/*.ts'],
      rules: {
        ...layer('memberlist/(?!wire$)', '^node:(?!buffer$)'),
        'eslint-js/no-restricted-syntax': ['error', ...asynchronous],
        'no-restricted-globals': ['error', ...ambient],
      },
    },
    {
      files: ['packages/agent/src/**/*.ts', 'packages/simulator/src/**/*.ts'],
      rules: layer('memberlist/(src|dist)/'),
    },
    ...agentFolders('').map(agentLayer),
    {
      // Virtual time and network: the tests of all layers run in them, so they know none.
      files: ['packages/virtual/src/**/*.ts'],
      excludeFiles: ['packages/virtual/src/links.ts'],
      rules: {
        ...layer('^(?!\\./)'),
        'eslint-js/no-restricted-syntax': ['error', ...asynchronous],
        'no-restricted-globals': ['error', ...ambient],
      },
    },
    // Every other folder is the node or a feature, so a new one is covered without being listed.
    toolkitLayer('*/*.ts', sideways(1), [...belowNode, ...aboveFeatures]),
    toolkitLayer('*/*/*.ts', sideways(2), [...belowNode, ...aboveFeatures]),
    ...Object.entries(leaseLayers).map(([folder, below]) => leaseLayer(folder, below)),
    // Objects are built on leases.
    toolkitLayer('objects/*.ts', `${sideways(1)}(?!leases/)`),
    {
      files: belowNode.map((folder) => `packages/toolkit/src/${folder}/**/*.ts`),
      rules: forbidImports({
        // The options name the type of a coordinator.
        regex: `^(\\.\\./)+(?!(\\.\\.|member|${belowNode.join('|')})/|runtime\\.ts|leases/store/coordinator\\.ts)`,
        message: 'This folder lies below the node, and knows neither it nor the features.',
      }),
    },
    {
      // Examples are to be read: they trust JSON of their own, and pass async functions to listeners.
      files: ['examples/**/*.ts'],
      rules: {
        'typescript/no-misused-promises': 'off',
        'typescript/no-unsafe-argument': 'off',
        'typescript/no-unsafe-assignment': 'off',
        'typescript/restrict-template-expressions': 'off',
        'typescript/unbound-method': 'off',
      },
    },
    {
      files: ['**/test/**/*.ts'],
      rules: {
        // Tests need no annotations, so their values may have the type `any`.
        'typescript/no-unsafe-argument': 'off',
        'typescript/no-unsafe-assignment': 'off',
        'typescript/no-unsafe-call': 'off',
        'typescript/no-unsafe-member-access': 'off',
        'typescript/no-unsafe-return': 'off',
        'typescript/require-await': 'off',
        'typescript/unbound-method': 'off',
      },
    },
  ],
})

import tseslint from 'typescript-eslint'

/**
 * The types of tests take a third of ESLint's time. So `npm run check` gives tests only the rules
 * that need no types, unless it has `--all`. `npm run lint` applies all rules.
 */
const hasTypedTests = process.env.ESLINT_UNTYPED_TESTS === undefined
const untypedTests = {
  ...tseslint.configs.disableTypeChecked,
  files: ['**/test/**', 'packages/*/browser/**'],
  // A comment may switch off a rule that does not run now.
  linterOptions: { reportUnusedDisableDirectives: 'off' },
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

/** What a layer may not import: the layers above and beside it, and Node's own modules. */
const layer = (...patterns) => ({
  'no-restricted-imports': [
    'error',
    {
      patterns: [
        ...patterns.map((regex) => ({
          regex,
          message: 'Imports point one way: shell -> core -> wire, shell -> transport.',
        })),
        {
          regex: '/core/(?!index\\.ts$)',
          message: 'The core is spoken to through its `Engine`, by what `core/index.ts` exports.',
        },
      ],
    },
  ],
})

/** A folder of the toolkit imports the folders below it, and takes time and I/O from the runtime. */
const toolkitLayer = (files, forbidden, ignores = []) => {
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
    files: files.map((folder) => `packages/toolkit/src/${folder}`),
    ignores: ignores.map((folder) => `packages/toolkit/src/${folder}/**`),
    rules: {
      'no-restricted-imports': ['error', { patterns }],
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
const sideways = (depth) => `^(\\.\\./){${depth}}(?!(node|${belowNode.join('|')})/)`

/** The folders of `leases/`, from the bottom up, and those that each may import. */
const leaseLayers = {
  store: [],
  identity: ['store'],
  holder: ['store', 'identity'],
  claims: ['store', 'identity', 'holder'],
  locks: ['store', 'holder'],
  singletons: ['store', 'holder'],
}
const leaseLayer = (files, forbidden) => {
  const config = toolkitLayer([`leases/${files}`], sideways(files.split('/').length))
  const message = 'Imports in leases/ point down: see `leaseLayers` in eslint.config.js.'
  config.rules['no-restricted-imports'][1].patterns.push({ regex: forbidden, message })
  return config
}

/**
 * The contents of the agent's folders, from the bottom up. An entry may import only the entries
 * before it. `*` stands for the folder's other files, and `a|b` for two that ignore each other.
 */
const agentLayers = {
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
const agentFolders = (parent) =>
  (agentLayers[parent] ?? [])
    .flatMap((entry) => entry.split('|'))
    .filter((name) => name !== '*' && !name.endsWith('.ts'))
    .map((name) => (parent === '' ? name : `${parent}/${name}`))
    .flatMap((folder) => [folder, ...agentFolders(folder)])
const agentLayer = (folder) => {
  const message = 'Imports in the agent point down: see `agentLayers` in eslint.config.js.'
  const names = folder.split('/')
  const forbidden = names.map((name, depth) => {
    const entries = agentLayers[names.slice(0, depth).join('/')]
    const position = entries.findIndex((entry) => entry.split('|').includes(name))
    const allowed = ['\\.\\.', ...entries.slice(0, position)].join('|')
    return `^(\\.\\./){${names.length - depth}}(?!(${allowed})(/|$))`
  })
  const rules = layer('memberlist/(src|dist)/')
  rules['no-restricted-imports'][1].patterns.push(...forbidden.map((regex) => ({ regex, message })))
  // The rule above does not see `import()`. A selector cannot contain a slash.
  const lazy = forbidden.map((regex) => ({
    selector: `ImportExpression[source.value=/${regex.replaceAll('/', '\\u002F')}/]`,
    message,
  }))
  return {
    files: [`packages/agent/src/${folder}/**/*.ts`],
    rules: { ...rules, 'no-restricted-syntax': ['error', hardPrivate, ...lazy] },
  }
}

export default tseslint.config(
  {
    ignores: [
      '.cache/**',
      '**/dist/**',
      '**/node_modules/**',
      '**/*.js',
      '**/*.mjs',
      '**/*.cjs',
      '**/*.d.ts',
      '**/*.d.mts',
      // Programs of users, which have types of their own.
      'test/packaging/tarballs/**',
      '**/fixtures/**',
    ],
  },
  ...tseslint.configs.recommendedTypeChecked,
  {
    languageOptions: {
      parserOptions: {
        // With a project for each package, TypeScript would work out the shared types many times.
        project: hasTypedTests ? 'tsconfig.eslint.json' : 'tsconfig.eslint-sources.json',
        tsconfigRootDir: import.meta.dirname,
        // None of the rules reads doc comments.
        jsDocParsingMode: 'none',
      },
    },
    rules: {
      '@typescript-eslint/switch-exhaustiveness-check': [
        'error',
        { considerDefaultExhaustiveForUnions: true },
      ],
      '@typescript-eslint/no-floating-promises': 'error',
      '@typescript-eslint/no-non-null-assertion': 'error',
      '@typescript-eslint/consistent-type-imports': 'error',
      '@typescript-eslint/no-unused-vars': 'off',
      // Public calls check `arguments`, which also has those that they do not declare.
      'prefer-rest-params': 'off',
      // Only this way can a module say in its own words that Next.js has moved a part.
      '@typescript-eslint/no-require-imports': ['error', { allow: ['^next/'] }],
      'no-restricted-syntax': ['error', hardPrivate],
    },
  },
  {
    files: ['packages/memberlist/**/*.ts'],
    // The core's own tests look inside of it.
    ignores: ['packages/memberlist/test/core/**'],
    rules: layer(),
  },
  {
    files: ['packages/memberlist/src/wire/**/*.ts'],
    rules: {
      ...layer('^node:(?!crypto$|buffer$|zlib$)', '^(\\.\\./)+(core|shell|transport)/'),
      'no-restricted-syntax': ['error', ...asynchronous],
      'no-restricted-globals': ['error', ...ambient],
    },
  },
  {
    files: ['packages/memberlist/src/core/**/*.ts'],
    rules: {
      ...layer('^node:(?!buffer$)', '^(\\.\\./)+(shell|transport)/'),
      'no-restricted-syntax': ['error', ...asynchronous],
      'no-restricted-globals': ['error', ...ambient],
    },
  },
  {
    // The protocol of the links; what runs it on sockets is in `sockets/`.
    files: ['packages/memberlist/src/links/**/*.ts'],
    ignores: ['packages/memberlist/src/links/sockets/**'],
    rules: {
      ...layer('^node:(?!buffer$)', '^(\\.\\./)+(core|shell|transport)/', '/sockets/'),
      'no-restricted-syntax': ['error', ...asynchronous],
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
      'no-restricted-syntax': ['error', ...asynchronous],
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
      'no-restricted-syntax': ['error', ...asynchronous],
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
    ignores: ['packages/virtual/src/links.ts'],
    rules: {
      ...layer('^(?!\\./)'),
      'no-restricted-syntax': ['error', ...asynchronous],
      'no-restricted-globals': ['error', ...ambient],
    },
  },
  // Every other folder is the node or a feature, so a new one is covered without being listed.
  toolkitLayer(['*/*.ts'], sideways(1), [...belowNode, ...aboveFeatures]),
  toolkitLayer(['*/*/*.ts'], sideways(2), [...belowNode, ...aboveFeatures]),
  ...Object.entries(leaseLayers).map(([folder, below]) =>
    leaseLayer(`${folder}/*.ts`, `^\\.\\./(?!(${['\\.\\.', ...below].join('|')})/)`),
  ),
  // Objects are built on leases.
  toolkitLayer(['objects/*.ts'], `${sideways(1)}(?!leases/)`),
  {
    files: belowNode.map((folder) => `packages/toolkit/src/${folder}/**/*.ts`),
    rules: {
      'no-restricted-imports': [
        'error',
        {
          patterns: [
            {
              // The options name the type of a coordinator.
              regex: `^(\\.\\./)+(?!(\\.\\.|member|${belowNode.join('|')})/|runtime\\.ts|leases/store/coordinator\\.ts)`,
              message: 'This folder lies below the node, and knows neither it nor the features.',
            },
          ],
        },
      ],
    },
  },
  {
    // Examples are to be read: they trust JSON of their own, and pass async functions to listeners.
    files: ['examples/**/*.ts'],
    rules: {
      '@typescript-eslint/no-misused-promises': 'off',
      '@typescript-eslint/no-unsafe-argument': 'off',
      '@typescript-eslint/no-unsafe-assignment': 'off',
      '@typescript-eslint/restrict-template-expressions': 'off',
      '@typescript-eslint/unbound-method': 'off',
    },
  },
  {
    // This code needs the types of a browser, which the nearest tsconfig.json has.
    files: ['packages/dashboard/src/**', 'packages/*/browser/**', 'site/**'],
    languageOptions: { parserOptions: { project: false, projectService: true } },
  },
  {
    files: ['**/test/**/*.ts'],
    rules: {
      // Tests need no annotations, so their values may have the type `any`.
      '@typescript-eslint/no-unsafe-argument': 'off',
      '@typescript-eslint/no-unsafe-assignment': 'off',
      '@typescript-eslint/no-unsafe-call': 'off',
      '@typescript-eslint/no-unsafe-member-access': 'off',
      '@typescript-eslint/no-unsafe-return': 'off',
      '@typescript-eslint/require-await': 'off',
      '@typescript-eslint/unbound-method': 'off',
    },
  },
  hasTypedTests ? [] : untypedTests,
)

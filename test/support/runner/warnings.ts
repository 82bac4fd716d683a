// A process warning fails the run. A test that expects one replaces `process.emitWarning` with a spy.

function failOnWarning(warning: Error): never {
  throw warning
}

// This file runs again for each test file, and those may share a process.
if (!process.listeners('warning').some(({ name }) => name === failOnWarning.name)) {
  process.on('warning', failOnWarning)
}

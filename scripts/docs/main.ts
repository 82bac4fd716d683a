// Writes the API reference, and what documents say of settings and bounds: `npm run docs`.
import { readFileSync, writeFileSync } from 'node:fs'
import { writeApiReference } from './api-reference.ts'
import { documentPaths, withBounds } from './bounds.ts'
import { flagsDocument, withAgentFlags } from './flags-table.ts'
import { writeScenarioSchema } from './scenario-schema.ts'
import { tuningDocuments, withSettingsTable } from './settings-table.ts'
import { settingsType, settingsTypeFile } from './settings-type.ts'

writeFileSync(settingsTypeFile, settingsType())
for (const [document, language] of tuningDocuments) {
  const path = new URL(`../../${document}`, import.meta.url)
  writeFileSync(path, withSettingsTable(readFileSync(path, 'utf8'), language))
}
writeFileSync(flagsDocument, await withAgentFlags(readFileSync(flagsDocument, 'utf8')))
for (const document of documentPaths()) {
  writeFileSync(document, withBounds(readFileSync(document, 'utf8')))
}

writeScenarioSchema()
await writeApiReference()

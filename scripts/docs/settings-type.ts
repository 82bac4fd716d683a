// Writes the type `Settings` from `settingDefinitions`. Editors and the API reference read only doc
// comments, so each setting's meaning and default have to stand in one.
import { lan, local, type SettingDefinition, settingDefinitions, wan } from '@hearsay/memberlist'
import { shown } from './settings-table.ts'

export const settingsTypeFile = new URL(
  '../../packages/memberlist/src/settings.generated.ts',
  import.meta.url,
)

/** The settings of the first release. Later ones are optional, so that a full list still compiles. */
const isRequired = (name: string): boolean => name !== 'crashWatch'

export function settingsType(): string {
  const fields = (Object.keys(settingDefinitions) as (keyof typeof settingDefinitions)[]).map(
    (name) => {
      const { meaning, go, min, max, default: value }: SettingDefinition = settingDefinitions[name]
      const inProfiles = Object.entries({ wan: wan()[name], local: local()[name] })
        .filter(([, other]) => other !== lan()[name])
        .map(([profile, other]) => `${shown(other)} with \`${profile}()\``)
      const facts = [
        `Default: ${[shown(value), ...inProfiles].join(', or ')}.`,
        ...(min === undefined ? [] : [`Range: ${shown(min)} to ${shown(max)}.`]),
        ...(go === undefined ? [] : [`Go: \`${go}\`.`]),
      ]
      const field = `readonly ${name}${isRequired(name) ? '' : '?'}: ${typeof value}`
      return `  /**\n   * ${meaning}\n   *\n   * ${facts.join(' ')}\n   */\n  ${field}\n`
    },
  )
  return (
    '// Generated from `settingDefinitions` in config.ts by `npm run docs`.\n\n' +
    '/** The settings of the protocol, each with a value. Times are in milliseconds, and sizes in bytes. */\n' +
    `export type Settings = {\n${fields.join('')}}\n`
  )
}

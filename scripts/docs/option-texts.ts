// Checks that the API reference explains every public option. An option's text is its doc comment,
// which editors show too.
import {
  type DeclarationReflection,
  type ProjectReflection,
  type Reflection,
  ReflectionKind,
} from 'typedoc'

const OPTIONS_TYPE = /\wOptions$|^ObjectDefinition$/

/** Returns a sentence for each option without a description or default, and each unlisted type. */
export function gapsInOptions(project: ProjectReflection): string[] {
  const options = project
    .getReflectionsByKind(ReflectionKind.Property)
    .flatMap((each) => (each.isDeclaration() && isOption(each) ? [each] : []))
  const parameters = project.getReflectionsByKind(ReflectionKind.Parameter)
  return [...options.flatMap(gapsInText), ...parameters.flatMap(gapsInType)]
}

/** An option is a field of a type named `…Options`, or of an inline type that a caller may omit. */
function isOption({ parent }: Reflection): boolean {
  const holder = parent?.parent
  const isInline = holder?.isParameter() === true && holder.name === 'options'
  return isInline ? holder.flags.isOptional : OPTIONS_TYPE.test(parent?.name ?? '')
}

function gapsInText(option: DeclarationReflection): string[] {
  if (option.isDeprecated()) return []
  const name = option.getFriendlyFullName()
  const text = (option.comment?.summary ?? []).map((part) => part.text).join('')
  const [description] = text.split(/\bDefault\b/)
  if (!/\S\s+\S/.test(description)) return [`${name} has no description.`]
  return option.flags.isOptional && !/\bdefault\b/i.test(text) ? [`${name} has no default.`] : []
}

function gapsInType(parameter: Reflection): string[] {
  const type = parameter.isParameter() ? parameter.type : undefined
  if (type?.type !== 'reference' || type.reflection !== undefined) return []
  const isOurs = /^@?hearsay\b/.test(type.package ?? '')
  return isOurs && OPTIONS_TYPE.test(type.name) ? [`${type.name} is not exported.`] : []
}

import { z } from 'zod'
import { wholeNumber } from '../configuration/flag.ts'
import { Refusal } from '../configuration/refusal.ts'

/** Maps each request or response schema to its name in the OpenAPI document. */
export const shapeNames = new Map<z.ZodType, string>()

export function named<Shape extends z.ZodType>(name: string, shape: Shape): Shape {
  shapeNames.set(shape, name)
  return shape
}

export function object<Shape extends z.ZodRawShape>(name: string, shape: Shape) {
  return named(name, z.strictObject(shape))
}

export const text = z.string()
export const count = z.int().nonnegative()
export const instant = z.iso.datetime().describe('ISO 8601, UTC')
export const port = z.int().min(0).max(65_535)

export const bytesSchema = named(
  'Bytes',
  z
    .union([z.strictObject({ text }), z.strictObject({ base64: z.base64() })])
    .describe('Bytes: `text` when they are printable, else `base64`'),
)
export type BytesJson = z.infer<typeof bytesSchema>

/**
 * A boolean query parameter. `?reveal` means true, and `=true`, `=false`, `=1` and `=0` work too.
 */
export const presence = z
  .enum(['', 'true', 'false', '1', '0'])
  .optional()
  .transform((given) => given !== undefined && given !== 'false' && given !== '0')
  .meta({ type: 'boolean', enum: undefined })

/**
 * An optional query parameter that is parsed like a command line flag, such as the duration `30s`.
 */
export function flagText<Value>(read: (text: string) => Value) {
  return text.optional().transform((given, context) => {
    if (given === undefined) return undefined
    try {
      return read(given)
    } catch (error) {
      if (!(error instanceof Refusal)) throw error
      context.addIssue(`"${given}" is not valid; expected ${error.takes}`)
      return z.NEVER
    }
  })
}

/** An optional query parameter that is a whole number in this range. */
export function wholeNumberText(minimum: number, maximum: number) {
  return flagText(wholeNumber(minimum, maximum)).meta({ type: 'integer', minimum, maximum })
}

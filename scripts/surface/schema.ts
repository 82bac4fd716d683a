/** The parts of a JSON Schema that hold names. */
export interface Schema {
  readonly $ref?: string
  readonly properties?: Readonly<Record<string, Schema>>
  readonly items?: Schema
  readonly anyOf?: readonly Schema[]
  readonly oneOf?: readonly Schema[]
  readonly allOf?: readonly Schema[]
  readonly enum?: readonly unknown[]
  readonly const?: unknown
  readonly 'x-const'?: boolean
}

/** The path of every field and fixed value in a schema. References lead into `document`. */
export function fieldsOf(schema: Schema, path: string, document: object = schema): string[] {
  const { $ref, properties = {}, items, anyOf = [], oneOf = [], allOf = [] } = schema
  if ($ref !== undefined) {
    const steps = $ref.split('/').slice(1)
    const target = steps.reduce((at, step) => Reflect.get(at, step) as object, document)
    return fieldsOf(target, path, document)
  }
  const constant = schema.const ?? schema['x-const']
  const values = schema.enum ?? (constant === undefined ? [] : [constant])
  return [
    ...values.map((value) => `${path} = ${JSON.stringify(value)}`),
    ...[...anyOf, ...oneOf, ...allOf].flatMap((each) => fieldsOf(each, path, document)),
    ...(items === undefined ? [] : fieldsOf(items, `${path}[]`, document)),
    ...Object.entries(properties).flatMap(([name, field]) => [
      `${path}.${name}`,
      ...fieldsOf(field, `${path}.${name}`, document),
    ]),
  ]
}

/**
 * Like `Partial`, but a property may also be set to `undefined`, even under
 * `exactOptionalPropertyTypes`.
 */
export type Optional<Values> = { readonly [Name in keyof Values]?: Values[Name] | undefined }

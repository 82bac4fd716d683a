/** The folder with `hearsay.js` and the others, made of the sources as they are now. */
export function programs(): Promise<string>

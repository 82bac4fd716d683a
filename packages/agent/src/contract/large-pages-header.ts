/** With `true` in this header, a page of an export may have more keys than an import takes. */
export const largePagesHeader = 'hearsay-large-pages'

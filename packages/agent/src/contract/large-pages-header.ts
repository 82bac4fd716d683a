/**
 * With `true` in this request header, a page of an export may have more keys than an import takes.
 * A query parameter would not do, since older agents refuse those that they do not know.
 */
export const largePagesHeader = 'hearsay-large-pages'

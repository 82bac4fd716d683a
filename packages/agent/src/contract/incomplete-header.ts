/** Set to `true` on answers of an agent that has not copied the keys of the others yet. */
export const incompleteHeader = 'hearsay-incomplete'

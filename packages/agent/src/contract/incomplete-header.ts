/** This response header is `true` while the agent has not copied the other members' keys. */
export const incompleteHeader = 'hearsay-incomplete'

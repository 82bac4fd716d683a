/**
 * This header is `true` on the response to a delete that the agent has not recorded. The agent did
 * not have the key, so a write of that key that is still on its way will stay.
 */
export const deleteIgnoredHeader = 'hearsay-delete-ignored'

export const deleteIgnoredText =
  'The delete was not recorded, so the key stays if it was just written at another member.'

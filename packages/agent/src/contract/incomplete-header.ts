/**
 * This header is `true` on responses of the key/value routes while the agent has not copied the
 * other members' keys, and on reads while it is out of touch with them. A page of an export also has
 * it if keys may be missing for another reason.
 */
export const incompleteHeader = 'hearsay-incomplete'

/** With `true`, a client accepts answers that may lack keys, in place of `ERR_KV_INCOMPLETE`. */
export const allowIncompleteHeader = 'hearsay-allow-incomplete'

import { kvLimits } from '../limits.ts'
import { GROUPS, LEAVES_OF_GROUP } from '../replica/hash-tree.ts'
import { flag, list, record, text, uint, type ValueOf } from './fields.ts'
import { history } from './history.ts'
import { originId } from './write.ts'

const name = text(kvLimits.nameBytes)
const leaf = uint(GROUPS * LEAVES_OF_GROUP - 1)

/** What a source has shown of its entries. See `Offer` in `replica/offer.ts`. */
const offer = record({
  originId,
  hasHistory: flag,
  history,
  leaves: list(record({ leaf, sum: uint() }), 2),
  hadEmptyLeaves: flag,
  announced: list(record({ leaf, key: text(kvLimits.keyBytes) }), 2),
})

/**
 * The state of a first copy that has not finished, as it is stored with the keys. A source has one
 * offer, or none if it went away too early. `inherited` names the sources that our donor awaited.
 */
export const unfinishedCopy = record({
  sources: list(record({ name, sum: uint(), offers: list(offer) })),
  inherited: list(name),
})

export type StoredOffer = ValueOf<typeof offer>
export type UnfinishedCopy = ValueOf<typeof unfinishedCopy>

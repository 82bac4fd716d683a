// A payment that the payer has signed. Its id is the hash of the whole transaction.
import { createHash, createPublicKey, type KeyObject, randomUUID, sign, verify } from 'node:crypto'

export interface Transaction {
  readonly id: string
  readonly from: string
  readonly to: string
  readonly amount: number
}

export interface Wallet {
  readonly publicKey: KeyObject
  readonly privateKey: KeyObject
}

/** SPKI bytes of an Ed25519 key, then a signature, then the payment as JSON. */
const KEY_BYTES = 44
const SIGNATURE_BYTES = 64
/** A transaction must fit into one packet. */
const MAX_BYTES = 1_000

export function pay(wallet: Wallet, to: string, amount: number): Uint8Array {
  const key = wallet.publicKey.export({ type: 'spki', format: 'der' })
  // Without the nonce, two identical payments would share an id, and one would be dropped.
  const payment = Buffer.from(JSON.stringify({ to, amount, nonce: randomUUID() }))
  return Buffer.concat([key, sign(null, payment, wallet.privateKey), payment])
}

/** Decodes a transaction. Returns undefined if its size, signature or amount is invalid. */
export function read(bytes: Uint8Array): Transaction | undefined {
  if (bytes.length > MAX_BYTES) return undefined
  const key = Buffer.from(bytes.subarray(0, KEY_BYTES))
  const payment = bytes.subarray(KEY_BYTES + SIGNATURE_BYTES)
  try {
    const publicKey = createPublicKey({ key, type: 'spki', format: 'der' })
    const signature = bytes.subarray(KEY_BYTES, KEY_BYTES + SIGNATURE_BYTES)
    if (!verify(null, payment, publicKey, signature)) return undefined
    const { to, amount } = JSON.parse(Buffer.from(payment).toString())
    if (typeof to !== 'string' || !Number.isSafeInteger(amount) || amount <= 0) return undefined
    return { id: idOf(bytes), from: key.subarray(-32).toString('hex'), to, amount }
  } catch {
    return undefined
  }
}

export function idOf(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex')
}

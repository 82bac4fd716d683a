export { type Place, Queue } from '@hearsay/memberlist/internal'

import { Emitter } from '../common/emitter.ts'
import { anything } from '../common/shapes.ts'
import type { Member } from '../node/members/membership.ts'
import { HANDLES } from '../node/members/view.ts'
import type { ClusterNode } from '../node/node.ts'

export interface OwnerOptions {
  /** Considers only processes that have a handler of this name. Default: all processes. */
  readonly handles?: string | undefined
}

/**
 * Tells the application which process owns a key, and emits `rebalance` when ownership may have
 * changed.
 */
export class Ownership {
  readonly rebalances: Emitter<[]>
  private readonly node: ClusterNode
  private previous = ''
  private haveHandlersChanged = false

  constructor(node: ClusterNode) {
    this.node = node
    this.rebalances = new Emitter((error) => node.failed('A listener for `rebalance`', error))
    node.state.watch(HANDLES, anything, () => {
      this.haveHandlersChanged = true
    })
    node.view.changes.add(() => this.compare())
  }

  owner(key: string, { handles }: OwnerOptions): Member | undefined {
    if (this.node.isClosed) return undefined
    const name = this.node.view.owner(key, handles)
    return name === undefined ? undefined : this.node.membership.get(name)
  }

  owners(key: string, count: number, { handles }: OwnerOptions): readonly Member[] {
    const { view, membership, isClosed } = this.node
    if (isClosed) return []
    return view.owners(key, count, handles).flatMap((name) => membership.get(name) ?? [])
  }

  private compare(): void {
    const { view } = this.node
    const owners = view.hasMinimum ? view.candidates().join('\n') : ''
    const hasMoved = owners !== this.previous || (this.haveHandlersChanged && view.hasMinimum)
    this.previous = owners
    this.haveHandlersChanged = false
    if (hasMoved) this.rebalances.emit()
  }
}

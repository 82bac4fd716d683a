import { drawOne, type Fault } from './fault.ts'

/** A member loses its disk, and starts with an empty one. */
export const wipe: Fault = {
  draw: drawOne,
  async strike({ member, ledger }, { who: [name = ''] }, over) {
    const wiped = member(name)
    await wiped.kill()
    ledger.diskWentBack(name, 0)
    wiped.disk.wipe()
    await over
    await wiped.start()
  },
}

/** A member's disk is set back to what it was some seconds ago. */
export const rollback: Fault = {
  draw: drawOne,
  async strike({ member, ledger, backup }, { who: [name = ''] }, over) {
    const rolledBack = member(name)
    await rolledBack.kill()
    const at = Date.now()
    rolledBack.disk.backUp(backup)
    await rolledBack.start()
    await over
    await rolledBack.kill()
    ledger.diskWentBack(name, at)
    rolledBack.disk.restore(backup)
    await rolledBack.start()
  },
}

/** The backup of one member is put on the disks of several. */
export const copies: Fault = {
  draw: (draws, members) => ({ who: draws.sample(members, draws.whole(2, 3)), how: {} }),
  async strike({ member, ledger, backup }, { who }, over) {
    const [source, ...others] = who.map(member)
    if (source === undefined) return
    await source.kill()
    source.disk.backUp(backup)
    await source.start()
    await over
    for (const other of others) {
      await other.kill()
      ledger.diskWentBack(other.name, 0)
      other.disk.restore(backup)
    }
    await Promise.all(others.map((other) => other.start()))
  },
}

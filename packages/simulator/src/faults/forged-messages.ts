import { bytesFromText } from '@hearsay/memberlist'
import {
  PacketBuilder,
  Writer,
  writeAck,
  writeAlive,
  writeDead,
  writePing,
  writePushPullHeader,
  writePushPullNode,
  writeSuspect,
  writeUserPacket,
} from '@hearsay/memberlist/wire'
import type { Generator } from '@hearsay/virtual'
import { addressOf, hostOf, PORT, type SimulatedMember } from '../world/member.ts'
import type { World } from '../world/world.ts'

/**
 * The number of nonexistent members that forged messages may name. It is small, since more would
 * only fill the member tables up to their limit.
 */
const GHOSTS = 8
/**
 * Forged messages need addresses for members that do not exist. Those addresses start at this
 * member index, so real members do not have them in a run of up to 60,000 members.
 */
const GHOST_HOSTS_FROM = 60_000

const VERSIONS = Uint8Array.of(1, 5, 2, 0, 0, 0)

/**
 * Builds forged messages that are well-formed. Their names, addresses and incarnations are
 * plausible, slightly wrong, or extreme.
 */
export class ForgedMessages {
  private readonly world: World
  private readonly draws: Generator
  private readonly builder: PacketBuilder

  constructor(world: World, draws: Generator) {
    this.world = world
    this.draws = draws
    this.builder = new PacketBuilder(world.security)
  }

  packet(liar: SimulatedMember): Uint8Array {
    const { builder, draws } = this
    builder.begin(1_400)
    for (let left = draws.whole(1, 4); left > 0; left--) {
      this.writeOne(liar)
      builder.addWritten()
    }
    return builder.finish(draws.chance(0.5))
  }

  /**
   * Builds a push/pull with false entries about other members. The forger leaves out its own entry:
   * the protocol lets a member claim anything about itself, so believing such a lie would not be a
   * bug.
   */
  state(liar: SimulatedMember): Uint8Array {
    const { draws } = this
    const writer = new Writer(4_096)
    const entries = draws.whole(1, 6)
    // Sometimes the header announces more entries than the message has.
    const promised = draws.chance(0.1) ? entries + draws.whole(1, 1_000_000) : entries
    writePushPullHeader(writer, promised, 0, draws.chance(0.3))
    for (let left = entries; left > 0; left--) {
      const { name, host } = this.victim(liar)
      const state = draws.chance(0.1) ? draws.below(256) : draws.below(4)
      writePushPullNode(
        writer,
        name,
        addressOf(host),
        PORT,
        undefined,
        this.incarnation(name),
        state,
        this.versions(),
      )
    }
    return writer.take()
  }

  private writeOne(liar: SimulatedMember): void {
    const { draws, world } = this
    const { writer } = this.builder
    const { name, host } = this.victim()
    const accuser = draws.pick(world.members)
    switch (draws.below(7)) {
      case 0:
      case 1:
        writeSuspect(writer, this.incarnation(name), name, accuser.nameBytes)
        return
      case 2:
        // A dead message whose accuser is the member itself means that the member has left.
        writeDead(
          writer,
          this.incarnation(name),
          name,
          draws.chance(0.5) ? name : accuser.nameBytes,
        )
        return
      case 3:
      case 4: {
        const address = draws.chance(0.3) ? hostOf(GHOST_HOSTS_FROM + draws.below(GHOSTS)) : host
        const meta = draws.chance(0.3) ? Uint8Array.of(draws.below(256)) : undefined
        const incarnation = this.incarnation(name)
        writeAlive(writer, incarnation, name, addressOf(address), PORT, meta, this.versions())
        return
      }
      case 5:
        if (draws.chance(0.5)) writeAck(writer, draws.bits(), undefined)
        else writePing(writer, draws.bits(), name, addressOf(host), PORT, liar.nameBytes)
        return
      default:
        writeUserPacket(writer, Uint8Array.of(draws.below(4), draws.below(256), 0, 0, 0))
    }
  }

  /**
   * Picks the member that a forged message is about. Sometimes it is a member that does not exist.
   */
  private victim(except?: SimulatedMember): { readonly name: Uint8Array; readonly host: string } {
    const { draws, world } = this
    if (draws.chance(0.15)) {
      const ghost = draws.below(GHOSTS)
      return { name: bytesFromText(`ghost-${ghost}`), host: hostOf(GHOST_HOSTS_FROM + ghost) }
    }
    const victim = draws.pick(world.members.filter((member) => member !== except))
    victim.isForgedAbout = true
    return { name: victim.nameBytes, host: victim.host }
  }

  /**
   * Draws a forged incarnation: either the member's known incarnation plus an offset, or a boundary
   * value.
   */
  private incarnation(name: Uint8Array): number {
    const { draws, world } = this
    const edges = [0, 1, 2 ** 31 - 1, 2 ** 31, 2 ** 31 + 2 ** 20, 3 * 2 ** 30, 0xffffffff]
    if (draws.chance(0.25)) return draws.pick(edges)
    const teller = world.members.find(({ isLive }) => isLive)
    const known = teller?.running.member(name)?.incarnation ?? 1
    const ahead = draws.pick([-1, 0, 0, 0, 1, 1, 2, 1_000, 2 ** 20])
    return Math.min(0xffffffff, Math.max(0, known + ahead))
  }

  private versions(): Uint8Array {
    return this.draws.chance(0.1) ? Uint8Array.of(3, 2, 9, 1, 0, 5) : VERSIONS
  }
}

/** Corrupts a recorded packet: truncates it, flips some bits, or appends another packet. */
export function spoil(bytes: Uint8Array, other: Uint8Array, draws: Generator): Uint8Array {
  const kind = draws.below(4)
  if (kind === 0) return bytes.slice(0, draws.below(bytes.length + 1))
  if (kind === 1) return Uint8Array.of(...bytes, ...other)
  const spoiled = bytes.slice()
  if (spoiled.length === 0) return spoiled
  for (let left = draws.whole(1, 4); left > 0; left--) {
    spoiled[draws.below(spoiled.length)] ^= 1 << draws.below(8)
  }
  return spoiled
}

import { Program } from '../../../support/index.ts'
import { ObservedMember } from './observed-member.ts'

/** A member of ours in a process of its own: it can stand still, and live on another host. */
export class ChildMember extends ObservedMember {
  kind = 'node'
  release = 'node'
  address = ''
  private program: Program

  static async start(name, options, host) {
    const member = new ChildMember(name, `node ${name}`)
    member.program = new Program(new URL('child-main.ts', import.meta.url), { name, host })
    member.program.onEvent((event) => member.log.push(event))
    member.address = await member.program.call('start', name, options)
    return member
  }

  signal(name) {
    this.program.signal(name)
  }

  /** Without a word to the others. */
  crash() {
    return this.program.kill()
  }

  join(...targets) {
    const addresses = targets.map((each) => each.address ?? each)
    return this.program.call('perform', 'join', addresses)
  }

  static {
    const asked = ['members', 'local', 'health', 'broadcast', 'send', 'sendReliable', 'updateMeta']
    const more = ['setState', 'setVeto', 'ping', 'changeKey', 'block', 'leave', 'stats']
    for (const method of [...asked, ...more]) {
      ChildMember.prototype[method] = function (...given) {
        return this.program.call('perform', method, given.map(named))
      }
    }
  }
}

/** A member as an argument: its name is what the other process needs. */
function named(argument) {
  return argument instanceof ObservedMember ? { name: argument.name } : argument
}

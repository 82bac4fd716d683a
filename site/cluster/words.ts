import type { Line, Standing } from './story.ts'

/** All that the picture says, in one language. */
export interface Words {
  readonly caption: (standing: Standing, name: (index: number) => string) => string
  readonly line: (line: Line, name: (index: number) => string) => string
  readonly stop: (name: string) => string
  readonly start: (name: string) => string
  readonly stopOne: string
  readonly startAll: string
  readonly cut: string
  readonly block: (one: string, other: string) => string
  readonly freeze: (name: string) => string
  readonly heal: string
  readonly legend: Readonly<Record<'probe' | 'alive' | 'suspect' | 'failed', string>>
  readonly picture: string
}

const seconds = (ms: number): string => (ms / 1_000).toFixed(1)

export const english: Words = {
  caption: ({ deed, know, suspect, of, doneMs, countdownMs }, name) => {
    switch (deed.do) {
      case 'nothing':
        return `${of} processes, and no server. Click one to kill it.`
      case 'stop': {
        const who = name(deed.who)
        if (doneMs !== undefined)
          return `All others know: ${who} failed. It took ${seconds(doneMs)} s.`
        if (know > 0) return `${know} of ${of} have declared ${who} failed.`
        if (suspect === 0) return `${who} is dead, and nobody knows it yet.`
        return `${suspect} of ${of} suspect ${who}. It has ${seconds(countdownMs ?? 0)} s to refute that.`
      }
      case 'start':
        if (doneMs === undefined) return `${name(deed.who)} starts, and says hello.`
        return `${name(deed.who)} is back. Everyone knew within ${seconds(doneMs)} s.`
      case 'freeze': {
        const who = name(deed.who)
        if (doneMs !== undefined) return `${who} has resumed, and nobody suspects it.`
        if (suspect > 0) return `${who} is paused. ${suspect} of ${of} suspect it.`
        return `${who} is paused.`
      }
      case 'block': {
        const [who, by] = [name(deed.who), name(deed.by)]
        if (suspect > 0) return `${suspect} of ${of} suspect ${who}.`
        return `${by} cannot reach ${who}, but others can. Nobody suspects it.`
      }
      case 'cut':
        if (doneMs !== undefined)
          return `Each side goes on by itself. Detection took ${seconds(doneMs)} s.`
        if (know === 0) return 'The network is cut in two. Nothing gets through.'
        return `The network is cut in two. ${know} of ${of} have given up on the other side.`
      case 'heal':
        if (doneMs === undefined) return 'The network is whole again. They look for each other.'
        return `One cluster again, after ${seconds(doneMs)} s.`
    }
  },
  line: ({ what, observer, subject }, name) => {
    const [who, whom] = [name(observer), name(subject)]
    switch (what) {
      case 'asks-others':
        return `${who} gets no answer from ${whom}, and asks others to try`
      case 'suspect':
        return `Still no answer: ${who} suspects ${whom}, and tells everyone`
      case 'confirms':
        return `${who} gets no answer either, so the wait gets shorter`
      case 'fail':
        return `${whom} did not refute it: ${who} declares it failed`
      case 'refuted':
        return `${whom} refutes it: ${who} trusts it again`
      case 'join':
        return `${who} sees ${whom} again`
      case 'all-know':
        return 'All others know'
    }
  },
  stop: (name) => `Kill ${name}`,
  start: (name) => `Start ${name} again`,
  stopOne: 'Kill a process',
  startAll: 'Start it again',
  cut: 'Cut the network in two',
  block: (one, other) => `Keep ${one} from reaching ${other}`,
  freeze: (name) => `Pause ${name} for 3 s`,
  heal: 'Repair the network',
  legend: {
    probe: '“Are you there?”, and the answer',
    alive: 'knows that it is alive',
    suspect: 'suspects it: thick if its own probe failed, thin if it was told',
    failed: 'has failed',
  },
  picture: 'A simulated cluster',
}

export const chinese: Words = {
  caption: ({ deed, know, suspect, of, doneMs, countdownMs }, name) => {
    switch (deed.do) {
      case 'nothing':
        return `${of} 个进程，没有服务器。点击任意一个，让它崩溃。`
      case 'stop': {
        const who = name(deed.who)
        if (doneMs !== undefined)
          return `其他进程都知道 ${who} 故障了，用时 ${seconds(doneMs)} 秒。`
        if (know > 0) return `${of} 个进程中，${know} 个已判定 ${who} 故障。`
        if (suspect === 0) return `${who} 已经崩溃，其他进程还没发现。`
        return `${of} 个进程中，${suspect} 个怀疑 ${who}。它还有 ${seconds(countdownMs ?? 0)} 秒可以反驳。`
      }
      case 'start':
        if (doneMs === undefined) return `${name(deed.who)} 正在启动，向其他进程打招呼。`
        return `${name(deed.who)} 回来了，${seconds(doneMs)} 秒后大家都知道了。`
      case 'freeze': {
        const who = name(deed.who)
        if (doneMs !== undefined) return `${who} 已恢复运行，不再被怀疑。`
        if (suspect > 0) return `${who} 已暂停，${of} 个进程中有 ${suspect} 个怀疑它。`
        return `${who} 已暂停。`
      }
      case 'block': {
        const [who, by] = [name(deed.who), name(deed.by)]
        if (suspect > 0) return `${of} 个进程中，${suspect} 个怀疑 ${who}。`
        return `${by} 连不上 ${who}，但其他进程可以，所以它不会被怀疑。`
      }
      case 'cut':
        if (doneMs !== undefined) return `两边各自继续运行，发现分区用时 ${seconds(doneMs)} 秒。`
        if (know === 0) return '网络断成两半，两边无法通信。'
        return `网络断成两半，${of} 个进程中有 ${know} 个已判定另一边故障。`
      case 'heal':
        if (doneMs === undefined) return '网络已恢复，两边正在重新建立联系。'
        return `${seconds(doneMs)} 秒后，两边重新合并为一个集群。`
    }
  },
  line: ({ what, observer, subject }, name) => {
    const [who, whom] = [name(observer), name(subject)]
    switch (what) {
      case 'asks-others':
        return `${who} 没有收到 ${whom} 的回应，请其他进程也试试`
      case 'suspect':
        return `仍然没有回应：${who} 怀疑 ${whom}，并告诉大家`
      case 'confirms':
        return `${who} 也没有收到回应，等待时间缩短`
      case 'fail':
        return `${whom} 没有反驳：${who} 判定它故障`
      case 'refuted':
        return `${whom} 反驳了：${who} 解除怀疑`
      case 'join':
        return `${who} 重新发现了 ${whom}`
      case 'all-know':
        return '其他进程都知道了'
    }
  },
  stop: (name) => `让 ${name} 崩溃`,
  start: (name) => `重新启动 ${name}`,
  stopOne: '让一个进程崩溃',
  startAll: '重新启动它',
  cut: '把网络切成两半',
  block: (one, other) => `让 ${one} 连不上 ${other}`,
  freeze: (name) => `让 ${name} 暂停 3 秒`,
  heal: '恢复网络',
  legend: {
    probe: '“你在吗？”以及回答',
    alive: '确认它存活',
    suspect: '怀疑它：粗线表示自己探测失败，细线表示从其他进程得知',
    failed: '故障',
  },
  picture: '模拟的集群',
}

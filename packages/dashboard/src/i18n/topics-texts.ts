import type { Texts } from './language.ts'

export const topicsTexts = {
  viewTopics: ['Topics', '主题'],
  topicsTitle: ['Who publishes, who listens', '谁发布，谁订阅'],
  topicsLoading: ['Asking all members …', '正在询问所有成员……'],
  topicsMissing: [
    'This agent is of an earlier release, which has no topics.',
    '此 Agent 版本较旧，没有主题信息。',
  ],
  topicsNone: ['Nobody publishes or subscribes yet.', '还没有发布者或订阅者。'],
  topicsIncomplete: ['Incomplete data from: {names}', '以下成员的信息不完整：{names}'],
  topic: ['Topic', '主题'],
  perSecond: ['Per second', '每秒'],
  publishedBy: ['Published by', '发布者'],
  subscribers: ['Subscribers', '订阅者'],
  gaps: ['Gaps', '缺口'],
  messages: ['Messages', '消息数'],
  ownersTitle: ['Who does what', '谁负责什么'],
  ownersNone: [
    'No member handles requests or runs a singleton.',
    '没有成员处理请求，也没有单例任务。',
  ],
  job: ['Name', '名称'],
  kind: ['Kind', '种类'],
  jobAnswers: ['handles requests', '处理请求'],
  jobRuns: ['runs at one member', '只在一个成员上运行'],
  jobWhere: ['Where', '位置'],
  jobWaits: ['{names}, then {others}', '{names}，接替者：{others}'],
  jobStarting: ['about to start', '即将启动'],
  linksTitle: ['Connections', '连接'],
  linksNone: [
    'No connections are open: nobody has sent anything yet.',
    '暂无连接：还没有成员发送过数据。',
  ],
  linkBetween: ['Between', '两端'],
  linkOpen: ['Open for', '连接时长'],
  linkWaiting: ['Waiting to be sent', '等待发送'],
} as const satisfies Texts

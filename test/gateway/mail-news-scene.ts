// A gateway that sends news to a real socket. The clock is set by hand, and a list of records stands
// in for the ledger. test/closing/mail.ts has the real one.
import { once } from 'node:events'
import { createServer } from 'node:net'
import { createInterface } from 'node:readline'
import { NewsBacklog } from '../../gateway/mail/news-backlog.ts'
import { NewsSender } from '../../gateway/mail/news-sender.ts'
import { testDirectory } from '../helpers/directory.ts'
import { override } from '../helpers/time/short-waits.ts'
import { mailGateway } from './mail-scene.ts'

export const owner = (account) => ({ account, key: 'key' })

/** An SMTP server whose `mode` is `accept`, `busy`, or `silent`: it accepts, and then hangs up. */
async function startServer(t) {
  const state = { mode: 'accept', received: [] }
  const server = createServer((socket) => {
    const say = (line) => socket.write(`${line}\r\n`)
    let lines
    const onLine = (line) => {
      if (lines === undefined && line !== 'DATA') return say('250 OK')
      if (lines === undefined) {
        lines = []
        return say('354 Go on')
      }
      if (line !== '.') return lines.push(line)
      const header = (name) => lines.find((each) => each.startsWith(name)).slice(name.length)
      state.received.push({ to: header('To: '), subject: header('Subject: '), atMs: Date.now() })
      return state.mode === 'silent' ? socket.end() : say('250 Queued')
    }
    // The gateway ends each session by destroying its socket, which may reset the connection.
    createInterface({ input: socket })
      .on('line', onLine)
      .on('error', () => socket.destroy())
    say(state.mode === 'busy' ? '421 Too many messages' : '220 Ready')
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close())
  return Object.assign(state, { port: server.address().port })
}

/** `parts` go to each gateway's context, such as the storage of a database. */
export async function newsScene(t, settings = {}, parts = {}) {
  const folder = testDirectory(t)
  const server = await startServer(t)
  const clock = { nowMs: Date.now() }
  override(t, Date, { now: () => clock.nowMs })
  const mail = { host: '127.0.0.1', port: server.port, from: 'a@hospital.example', ...settings }
  /** Each record is a block of its own. */
  const records = []
  async function callSigned(_method, { charts: [{ subject, after } = {}] = [] }) {
    const isNews = records.slice(after).some((each) => each.subject === subject && !each.isClosed)
    return { height: records.length, items: [{ status: isNews ? 'news' : 'none' }] }
  }
  const world = { server, clock, records, seenHeight: undefined, presentKey: 'key' }
  const hooks = {
    findSeenHeight: async () => world.seenHeight,
    hasKey: async (_, key) => key === world.presentKey,
    onAttempt() {},
  }
  function restart() {
    world.gateway = mailGateway(t, folder, { mail, parts })
    world.gateway.context.institution.client.callSigned = callSigned
    world.sender = new NewsSender(world.gateway.context, hooks)
  }
  restart()
  return Object.assign(world, {
    restart,
    async subscribe(account, address = `${account}@mail.example`) {
      await world.gateway.setAddress(account, address)
      await world.gateway.choices.setNews(owner(account), true)
    },
    async arrive(account) {
      const backlog = world.gateway.context.service(NewsBacklog)
      await backlog.add({ account, subject: account }, records.length)
      records.push({ subject: account, atMs: clock.nowMs })
    },
    /** Lets time pass, sends what is due, and returns how many messages the server has. */
    async after(waitMs) {
      clock.nowMs += waitMs
      await world.sender.sendDue()
      return server.received.length
    },
  })
}

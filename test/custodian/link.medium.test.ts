// Who gets in over TLS, and what callers see of a custodian that is slow, frozen or replaced.
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import t from 'tap'
import { CustodianLink } from '../../custodian-api/link.ts'
import { CustodianDoorClient } from '../../custodian-api/socket-client.ts'
import { waitingCustodian } from '../../institution/core/retry.ts'
import { createAuthority } from '../helpers/networks/certificates.ts'
import { shortFolder } from '../helpers/custodian-door.ts'
import { freePorts } from '../../cli/devnet/free-ports.ts'

t.setTimeout(180_000)
const folder = shortFolder(t)
const own = createAuthority(folder)
const foreign = createAuthority(folder, 'foreign')
const NAME = 'gateway.hospital.example'
const tls = { ...own.issue('custodian'), clientCa: own.ca }
const gateway = { ca: own.ca, ...own.issue('gateway', { hosts: [NAME] }) }
const ports = await freePorts(2)
const urls = ports.map((port) => `https://127.0.0.1:${port}`)
const socket = join(folder, 's0')
const subject = new Uint8Array(32).fill(1)
const tagKey = new Uint8Array(32).fill(2)

async function start(place) {
  const listen = { host: '127.0.0.1', port: ports[place], tls, gateways: [NAME] }
  const options = { directory: join(folder, 'data'), socket: join(folder, `s${place}`), listen }
  const child = fork('test/helpers/networks/door-process.ts', [JSON.stringify(options)])
  t.teardown(() => void child.kill('SIGKILL'))
  await once(child, 'message')
  return child
}

function connect(options) {
  const client = new CustodianDoorClient({ socket, ...options })
  t.teardown(() => client.close())
  return client
}
const over = (files) => connect({ remote: { urls, tls: { ...gateway, ...files } } })
const first = await start(0)

t.test('only a listed name from the own authority gets in', async (t) => {
  await over({}).keepRelation(subject, tagKey)
  t.same(await connect({}).tagKey(subject), tagKey)
  const unlisted = { message: /listen\.gateways/ }
  await t.rejects(over(own.issue('printer')).tagKey(subject), unlisted)
  await t.rejects(over(own.issue(NAME)).tagKey(subject), unlisted, 'a common name')
  const wildcard = own.issue('wildcard', { hosts: ['*.hospital.example'] })
  await t.rejects(over(wildcard).tagKey(subject), unlisted, 'a wildcard')
  const other = foreign.issue('other', { hosts: [NAME] })
  await t.rejects(over(other).tagKey(subject), { code: 'CUSTODIAN_UNREACHABLE' })
  await t.rejects(over({ ca: foreign.ca }).tagKey(subject), { message: /TLS with the custodian/ })
})

t.test('a long call succeeds, and a frozen custodian fails it', async (t) => {
  const links = [{}, { remote: { urls, tls: gateway } }]
  const clients = links.map((link) => connect({ ...link, silenceMs: 4_000 }))
  const each = (work) => Promise.all(clients.map(work))
  await each(async (client) => t.same([...(await client.update(subject, Uint8Array.of(6)))], [6]))

  first.kill('SIGSTOP')
  const silent = { code: 'CUSTODIAN_UNREACHABLE', retryable: true, details: { reason: 'SILENT' } }
  const link = new CustodianLink({ socket, silenceMs: 4_000 })
  t.teardown(() => link.close())
  const long = t.rejects(link.post(subject, 25_000), silent, 'a long call ends too')
  await each(async (client) => {
    // More calls than connections, so some wait in the queue.
    const calls = Array.from({ length: 70 }, () => client.tagKey(subject))
    t.match(
      await Promise.allSettled(calls),
      calls.map(() => ({ reason: silent })),
    )
    await t.rejects(client.tagKey(subject), silent)
  })
  await long
  first.kill('SIGCONT')
  await over({}).tagKey(subject)
  await each(async (client) => t.same(await client.tagKey(subject), tagKey, 'thawed'))
})

t.test('an update and an import outlast a pause that fails a lookup', async (t) => {
  const client = connect({ silenceMs: 1_000 })
  first.kill('SIGSTOP')
  const waiting = Promise.allSettled([
    client.update(subject, Uint8Array.of(0)),
    waitingCustodian(client).tagKey(subject),
  ])
  await t.rejects(client.tagKey(subject), { details: { reason: 'SILENT' } })
  first.kill('SIGCONT')
  t.match(await waiting, [{ status: 'fulfilled' }, { status: 'fulfilled', value: tagKey }])
})

t.test('a call moves to the next address when its own falls silent', async (t) => {
  const client = connect({ remote: { urls, tls: gateway }, silenceMs: 4_000 })
  await client.tagKey(subject)
  first.kill('SIGSTOP')
  await start(1)
  const update = client.update(subject, Uint8Array.of(0))
  t.same(await client.tagKey(subject), tagKey)
  t.same([...(await update)], [0])
})

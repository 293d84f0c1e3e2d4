// What staff do with commands and programs shows in the patient's trail.
import { withTransport } from '../../../client/create-client.ts'
import * as stele from '../../../client/index.ts'
import * as sdk from '../../../main/sdk/portal.ts'
import { confirmAddress } from './mail-messages.ts'
import { addressOf, joinedPatient } from './recovery-scene.ts'

const HOLDER = { name: 'Runa Teigen', birthDate: '1975-04-12' }
const ADDRESS = 'runa@commands.example'
const HANDLERS = { onWarning() {}, onGap() {} }
const { signal } = new AbortController()

/** Each function of the SDK is tried on a patient of its own, because one entry covers an hour. */
export async function openByProgram(t, { net, weber }): Promise<void> {
  const { client: officer } = weber
  const city = addressOf(net, 1)
  const socket = stele.webSocket(`${net.network.nodes[0].rpc.replace('http', 'ws')}/ws`)
  t.teardown(() => socket.close())
  const watcher = withTransport(officer, socket)
  const ways = {
    listAudit: (subject) => stele.listAudit(officer, { subject }),
    listWholeVisits: (subject) => stele.listWholeVisits(officer, { subject }),
    exportAudit: (subject) => Array.fromAsync(stele.exportAudit(officer, { subject, ...HANDLERS })),
    explainAccess: (_, request) => stele.explainAccess(officer, request),
    readLockHistory: (subject) => sdk.readLockHistory(officer, city, [subject], signal),
    async watchAudit(subject) {
      const handlers = { onEvent() {}, onError: t.error }
      await (await stele.watchAudit(watcher, handlers, { subject })).close()
    },
  }
  const check = async ([name, open]) => {
    const { clients, ids } = await joinedPatient(net, { ...HOLDER, name: `Pat ${name}` }, [1])
    const [client] = clients
    const [subject] = ids
    const details = { who: '', device: '', reason: '' }
    const { request } = await stele.requestChart(client, { subject, purpose: 'PATRQT', details })
    await open(subject, request)
    await open(subject, request)
    const { entries } = await stele.listAudit(client)
    const openings = entries.filter(({ opened }) => sdk.isOversight(opened?.localPurpose))
    const readers = openings.map(({ decision }) => decision.requester)
    t.same(readers, [officer.signer().id], `${name} leaves one entry`)
  }
  await Promise.all(Object.entries(ways).map(check))
}

export async function showCommands(t, { net, smtp, commands, weber }): Promise<void> {
  const city = addressOf(net, 1)
  const runa = await joinedPatient(net, HOLDER, [1])
  const [client] = runa.clients
  const [subject] = runa.ids
  const patient = stele.toHex(subject)
  await confirmAddress({ client, at: city }, smtp, ADDRESS)
  const locks = async () =>
    (await sdk.readLockHistory(client, city, [subject], signal)).entries.map(
      ({ actor, action, timeMs }) => `${actor} ${action}${timeMs === undefined ? ', undated' : ''}`,
    )
  const byCommand = ['City Hospital locked', 'City Hospital unlocked']

  await net.gateway(1).child.stopService()
  for (const verb of ['suspend', 'resume']) {
    const options = ['--config', 'custodian.yaml', '--account', patient]
    t.match(await commands.runIn(net.folderOf(1), 'identity', verb, ...options), { code: 0 })
  }
  await net.reopenGateway(1)
  t.ok(await smtp.next(ADDRESS, /has locked your account/), 'though the gateway was down')
  t.ok(await smtp.next(ADDRESS, /has unlocked your account/))
  for (const isLocked of [true, false]) {
    await sdk.setAccountLocked(weber.client, city, { patient, isLocked })
    await smtp.next(ADDRESS, /locked your account/)
  }
  t.same(await locks(), [...byCommand, 'Jo Weber locked', 'Jo Weber unlocked'])
  const mails = smtp.messages.filter((each) => each.to === ADDRESS && /locked/.test(each.subject))
  t.equal(mails.length, 4, 'one e-mail for each change')

  const all = stele.exportAudit(weber.client, { subject: 'all', ...HANDLERS })
  await all.next()
  await all.return()

  const { trailExports } = await sdk.readAccountHistory(client, city, [subject], signal)
  t.same(trailExports.at(-1).actors, ['Jo Weber'])
  const { notices } = await sdk.listOwnNotices(client, runa.wallet, signal)
  t.same(
    notices.flatMap(({ kind, event }) => (kind === 'guardians.lockChanged' ? event.isLocked : [])),
    [false, true, false, true],
    'each change is among her notices, newest first',
  )
}

// Addresses, their codes and limits, and who is told of an event.
import { cpSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import addressparser from 'nodemailer/lib/addressparser'
import t from 'tap'
import { parseMailAddress } from '../../client/portal/mail-terms.ts'
import { reportNewDevice } from '../../client/portal/mail.ts'
import { loadGatewayConfig } from '../../gateway/config/config.ts'
import { classifyNotice, listRecipients } from '../../gateway/mail/events.ts'
import { Mail } from '../../gateway/mail/mail.ts'
import { deliveryMode } from '../../gateway/mail/outbox.ts'
import { greetingName, securityOptions } from '../../gateway/mail/smtp.ts'
import { composeMessage } from '../../gateway/mail/words.ts'
import { NetworkMarks } from '../../gateway/rollback/network-marks.ts'
import { toHex } from '../../primitives/bytes.ts'
import { NO_END } from '../../primitives/calls/directives/directives.ts'
import { testDirectory } from '../helpers/directory.ts'
import { familyScene } from '../helpers/scenes/family-scene.ts'
import { override } from '../helpers/time/short-waits.ts'
import { mailboxAt, mailGateway } from './mail-scene.ts'

t.setTimeout(0)
const SLOW = { timeout: 300_000 }
const SEED = Number(process.env.STELE_TEST_SEED ?? 1)
const ANA = { account: 'ana', key: 'key' }
const ADDRESS = 'ana@mail.example'
const ENDED = { code: 'MAIL_CODE_ENDED' }
const LIMITED = { code: 'GATEWAY_RATE_LIMITED' }

async function askForCode({ codes }, address = ADDRESS, owner = ANA) {
  await codes.send(owner, mailboxAt(address))
  return (await codes.pending(owner)).code
}

function skipHours(t, hours) {
  const { now } = Date
  override(t, Date, { now: () => now() + hours * 3_600_000 })
}

t.test('an accepted address is exactly one mailbox', async (t) => {
  t.equal(parseMailAddress(" O'Neil+x@Clínica.Example "), "O'Neil+x@xn--clnica-4va.example")
  const wrong = ['', 'a', 'a@b', 'a..b@c.de', 'a@127.0.0.1', 'a%b.de@c.de', 'A <a@c.de>']
  for (const typed of [
    ...wrong,
    'a@c.de\r\nBcc: b',
    '=?utf-8?q?b?=@c.de',
    `${'a'.repeat(65)}@c.de`,
  ])
    t.equal(parseMailAddress(typed), undefined, JSON.stringify(typed))
  const noise = fc.string({ unit: fc.constantFrom(...'a.+@,;:<>()"\\ \r\n\0é/'), maxLength: 2 })
  const accepted = (
    await fc.sample(fc.tuple(noise, noise, noise), { seed: SEED, numRuns: 3_000 })
  ).flatMap(([a, b, c]) => parseMailAddress(`${a}x${b}@mail${c}.example`) ?? [])
  t.ok(accepted.length > 100)
  t.strictSame(
    accepted.map((address) => addressparser(address)),
    accepted.map((address) => [{ address, name: '' }]),
  )
})

t.test('a code has five tries, one hour, one key and one use', SLOW, async (t) => {
  const gateway = mailGateway(t, testDirectory(t))
  const { choices } = gateway
  const first = await askForCode(gateway)
  const guesses = await Promise.all(
    [...'12345', first].map((guess) => choices.confirm(ANA, guess).catch(({ code }) => code)),
  )
  t.strictSame(guesses, [...Array(5).fill('MAIL_CODE_WRONG'), ENDED.code])
  await gateway.tell('ana', 'one')
  t.equal((await gateway.queued()).length, 1, 'an unconfirmed address gets only its code')
  const second = await askForCode(gateway)
  skipHours(t, 1)
  await t.rejects(choices.confirm(ANA, second), ENDED)
  const third = await askForCode(gateway)
  await t.rejects(choices.confirm({ ...ANA, key: 'other' }, third), ENDED)
  await choices.confirm(ANA, third)
  t.equal((await choices.status(ANA)).choice.address, ADDRESS)
  await t.rejects(choices.confirm(ANA, third), ENDED)
})

t.test('codes cannot flood a mailbox, however it is spelt', SLOW, async (t) => {
  const folder = testDirectory(t)
  const ask = (account, address) =>
    askForCode(mailGateway(t, folder), address, { account, key: 'key' })
  for (const name of ['ana', 'A.na', 'ana+1']) await ask('one', `${name}@mail.example`)
  await t.rejects(ask('one', 'ana+2@mail.example'), LIMITED)
  for (let n = 0; n < 7; n++) await ask(`other ${n}`, ADDRESS)
  await t.rejects(ask('last', ADDRESS), LIMITED)
  for (let n = 0; n < 5; n++) await ask('one', `${n}@mail.example`)
  await t.rejects(ask('one', 'new@mail.example'), LIMITED)
  skipHours(t, 24)
  await t.resolves(ask('one', ADDRESS))
})

t.test('a replaced address is told so, and still gets what was queued', SLOW, async (t) => {
  const gateway = mailGateway(t, testDirectory(t))
  const { choices } = gateway
  await gateway.setAddress('ana', ADDRESS)
  await gateway.tell('ana', 'one', 'newDevice')
  await choices.confirm(ANA, await askForCode(gateway, 'new@mail.example'))
  await choices.remove(ANA, 2)
  t.ok((await choices.status(ANA)).choice.address, 'an older removal changes nothing')
  await t.rejects(choices.remove(ANA, Date.now() + 86_400_000), { code: 'GATEWAY_BAD_REQUEST' })
  await t.rejects(choices.vouch({ ...ANA, key: 'recovered' }), { code: 'GATEWAY_NOT_FOUND' })
  await choices.remove(ANA)
  await gateway.tell('ana', 'two')
  t.strictSame((await gateway.queued()).map(({ address, kind }) => `${address} ${kind}`).sort(), [
    'ana@mail.example addressChanged',
    'ana@mail.example newDevice',
    'new@mail.example addressRemoved',
    'new@mail.example code',
  ])
})

t.test('a restored backup revives no removed address', SLOW, async (t) => {
  const root = testDirectory(t)
  const records = []
  function start(name) {
    const gateway = mailGateway(t, join(root, name))
    const marks = new NetworkMarks(gateway.context, {
      listMarks: async () => records,
      storeMarks: async (_, added) => records.push(...added.map(([record]) => record)) > 0,
    })
    marks.connect()
    const service = gateway.context.service.bind(gateway.context)
    gateway.context.service = (kind) => (kind === NetworkMarks ? marks : service(kind))
    return gateway
  }
  const live = start('live')
  await live.setAddress('ana', ADDRESS)
  cpSync(join(root, 'live'), join(root, 'backup'), { recursive: true })
  t.ok(await start('backup').addresses.get('ana'))
  await live.choices.remove(ANA)
  t.equal(await start('backup').addresses.get('ana'), undefined)
})

t.test('a burst of events ends in one later message, and delays no other kind', SLOW, async (t) => {
  const gateway = mailGateway(t, testDirectory(t))
  await gateway.setAddress('ana', ADDRESS)
  for (let n = 0; n < 60; n++) await gateway.tell('ana', String(n >> 1), 'accessAsked')
  await gateway.tell('ana', 'urgent')
  const { now, later } = Object.groupBy(await gateway.queued(), ({ fromMs }) =>
    fromMs > Date.now() ? 'later' : 'now',
  )
  t.strictSame([now.length, later.map(({ kind }) => kind)], [21, ['accessAsked']])
})

t.test('events about one ward hold back no warning about another', SLOW, async (t) => {
  const gateway = mailGateway(t, testDirectory(t))
  await gateway.setAddress('ana', ADDRESS)
  const mail = gateway.context.service(Mail)
  const contact = { account: 'ana', kind: 'wardRecovered' }
  for (const subject of ['son', 'mother'])
    for (let n = 0; n < 22; n++) await mail.queueLetter({ subject, id: subject + n }, contact)
  const queued = await gateway.queued()
  t.same([queued.length, queued.filter(({ fromMs }) => fromMs > Date.now()).length], [42, 2])
})

t.test(
  'a recovery is mailed when it is asked, and in other words when its delay starts',
  async (t) => {
    const mailed = (needed, isAnnounced) =>
      Array.from({ length: needed }, (_, at) => ({
        aim: 'recovery',
        approvals: at + 1,
        needed,
      })).flatMap(
        (event) => classifyNotice({ kind: 'guardians.approved', event }, isAnnounced) ?? [],
      )
    t.strictSame(mailed(1, false), ['recoveryAsked'])
    t.strictSame(mailed(3, false), ['recoveryAsked', 'recoveryApproved'])
    for (const needed of [1, 2, 3]) t.strictSame(mailed(needed, true), ['recoveryApproved'])
  },
)

t.test('the last message to an address is in both languages', async (t) => {
  for (const kind of ['addressChanged', 'addressRemoved'])
    for (const language of ['en', 'es']) {
      const message = composeMessage({ kind }, language, 'https://portal.example')
      t.match(message, { subject: 'e-mail address', text: 'Call your hospital' })
      t.match(message, { subject: 'dirección de correo', text: 'Llame ahora' })
    }
})

t.test('the message about break-glass in an outage gives its true time', async (t) => {
  const letter = { kind: 'emergency', outageAtMs: Date.UTC(2026, 2, 1, 23, 5) }
  const textIn = (language, sent = letter) =>
    composeMessage(sent, language, 'https://portal.example').text
  t.match(textIn('en'), /network was down\. The emergency began on March 1, 2026 at 23:05 UTC\./)
  t.match(textIn('es'), /el 1 de marzo de 2026 a las 23:05 UTC\./)
  t.notMatch(textIn('en', { kind: 'emergency' }), /network/)
  const { context, setAddress, queued } = mailGateway(t, testDirectory(t))
  await setAddress('ana', ADDRESS)
  const event = { ...letter, subject: 'ana', id: 'report' }
  await context.service(Mail).queueLetter(event, { account: 'ana', kind: 'emergency' })
  t.has(await queued(), [letter])
})

t.test('a removal that another key made needs a review', SLOW, async (t) => {
  const { choices } = mailGateway(t, testDirectory(t))
  const needsReview = async (key) => (await choices.status({ ...ANA, key })).needsReview
  t.equal(await needsReview('recovered'), false)
  await choices.remove(ANA)
  t.same([await needsReview(ANA.key), await needsReview('recovered')], [false, true])
})

t.test('a new device counts as reported only once its gateway has answered', async (t) => {
  const client = { signedHeaders: () => ({}) }
  const report = (fetch) =>
    reportNewDevice({ client, at: { member: 1, portal: 'https://portal.example', fetch } })
  const refusing = (code) => async () => Response.json({ error: { code, message: 'no' } })
  t.equal(await report(() => Promise.reject(new Error('down'))), false)
  t.equal(await report(refusing('GATEWAY_UNAVAILABLE')), false)
  t.equal(await report(refusing('GATEWAY_NOT_FOUND')), true, 'an earlier release sends no e-mail')
  t.equal(await report(async () => Response.json({})), true)
})

t.test('each event reaches those whom it concerns', SLOW, async (t) => {
  const { world, subject, kin, name, appoint, suspend, refuse } = familyScene()
  name([kin[0]], 1)
  appoint(kin[1])
  const [patient, contact, carer] = [world.patient, ...kin].map(({ account }) => toHex(account))
  const told = (kind, reporter = 1) =>
    listRecipients(world.reader, { subject: patient, kind }, { reporter, nowMs: world.timeMs }).map(
      ({ account }) => account,
    )
  t.strictSame(told('emergency'), [patient, contact, carer])
  t.strictSame(told('accessAsked'), [patient, carer])
  t.strictSame(told('newDevice'), [patient])
  t.strictSame(told('emergency', 2), [], 'only her own hospital reports')
  const appointUpTo = (level) => {
    const args = { seq: ++world.patient.seq, representative: kin[1].account, until: NO_END, level }
    t.equal(world.send(world.patient, 'guardians', 'appointUpTo', args).code, 'OK')
  }
  for (const level of ['N', 'R']) {
    appointUpTo(level)
    t.strictSame(told('accessAsked'), [patient], `not at level ${level}`)
    t.strictSame(told('emergency'), [patient, contact, carer])
  }
  appointUpTo('V')
  t.strictSame(told('accessAsked'), [patient, carer])
  refuse(kin[1])
  t.strictSame(told('accessAsked'), [patient])
  suspend({ account: subject })
  t.strictSame(told('emergency'), [patient])
  t.strictSame(told('recoveryAsked'), [patient, contact, carer])
})

t.test('a production gateway has no outbox, and sends nothing in clear', SLOW, async (t) => {
  const folder = testDirectory(t)
  t.equal(deliveryMode(mailGateway(t, folder, { kind: 'production' }).context), 'none')
  const server = { host: 'smtp.hospital.example', from: ADDRESS }
  t.match(securityOptions(server), { secure: false, requireTLS: true, ignoreTLS: false })
  t.match(securityOptions({ ...server, port: 465 }), { secure: true })
  for (const [key, value] of Object.entries({ from: `${ADDRESS}\nBcc: b`, user: 'gateway' })) {
    const portal = { port: 1, url: 'https://portal.hospital.example' }
    const path = join(folder, 'gateway.yaml')
    writeFileSync(
      path,
      JSON.stringify({ version: 1, custodian: 'c', portal, mail: { ...server, [key]: value } }),
    )
    t.throws(() => loadGatewayConfig(path), { details: { key: `mail.${key}` } })
  }
})

t.test('a user signs in in exactly one way, and a secret travels only over TLS', async (t) => {
  const path = join(testDirectory(t), 'gateway.yaml')
  function load(signIn) {
    const portal = { port: 1, url: 'https://portal.hospital.example' }
    const mail = { host: 'smtp.hospital.example', from: ADDRESS, ...signIn }
    writeFileSync(path, JSON.stringify({ version: 1, custodian: 'c', portal, mail }))
    return loadGatewayConfig(path).mail
  }
  const oauth = { tokenUrl: 'https://login.example/token', clientId: 'a', clientSecretFile: 'b' }
  const ways = [{ passwordFile: 'a' }, { oauth }, { serviceAccountFile: 'a' }]
  for (const [at, way] of ways.entries()) {
    t.hasStrict(load({ user: 'gateway', ...way }), way)
    for (const wrong of [way, { user: 'gateway', ...way, ...ways.at(at - 1) }])
      t.throws(() => load(wrong), { details: { key: 'mail.user' } })
  }
  for (const tokenUrl of ['http://login.example/token', 'login', 'https://a:b@login.example/'])
    t.throws(() => load({ user: 'gateway', oauth: { ...oauth, tokenUrl } }), {
      details: { key: 'mail.oauth.tokenUrl' },
    })
})

t.test("the greeting is the portal's host name, if that is fully qualified", async (t) => {
  t.equal(greetingName('https://My.Hospital.example.:8443'), 'my.hospital.example')
  for (const url of ['http://localhost:8600', 'http://127.0.0.1', 'http://[::1]', undefined])
    t.equal(greetingName(url), undefined, String(url))
})

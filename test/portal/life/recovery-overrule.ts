// A locked account can veto. If a thief does, the hospital goes on with its governance key.
import { attestIncapacity } from '../../../client/actions/family/guardians.ts'
import { sendAndWait } from '../../../client/actions/wait-for-receipt.ts'
import * as family from '../../../client/family/index.ts'
import * as sdk from '../../../main/sdk/portal.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { afterPass } from './background.ts'
import { appoint, codeOf, reads, registerWard } from './lost-phone-scene.ts'
import { confirmAddress } from './mail-messages.ts'
import * as scene from './recovery-scene.ts'

const HOLDER = { name: 'Ida Lorenz', birthDate: '1968-02-17' }
const WARD = { name: 'Otto Lorenz', birthDate: `${new Date().getFullYear() - 4}-01-01` }
const ADDRESSES = ['ida@overrule.example', 'thief@overrule.example']
const { signal } = new AbortController()

/** Splits a command line as a shell does. */
const wordsOf = (line: string): string[] =>
  [...line.matchAll(/"([^"]*)"|\S+/g)].map(([word, quoted]) => quoted ?? word)

export async function vetoWhileLocked(t, { net, adler }): Promise<void> {
  const holder = { name: 'Ute Brandvold', birthDate: '1971-11-03' }
  const { clients, ids } = await scene.joinedPatient(net, holder, [1])
  const [[client], [subject]] = [clients, ids]
  const lock = { patient: toHex(subject), isLocked: true }
  await sdk.setAccountLocked(adler.client, scene.addressOf(net, 1), lock)
  const keys = family.publicKeysOf(scene.newKeys())
  const { id } = await family.startPetition(adler.client, { subject, aim: 'recovery', keys })
  t.match((await family.getFamily(client)).petitions, [{ aim: /^recovery$/, open: true }])
  await family.vetoPetitions(client)
  t.equal((await family.getPetition(adler.client, id)).open, false)

  await attestIncapacity(net.institution(1).client, { subject, attested: true })
  t.equal((await family.getFamily(client)).attested, true)
  await family.vetoPetitions(client)
  t.equal((await family.getFamily(adler.client, { subject })).attested, false)
}

export async function overruleThief(t, { net, smtp, commands, adler, weber }): Promise<void> {
  const city = scene.addressOf(net, 1)
  const [ida, ward] = await Promise.all([
    scene.joinedPatient(net, HOLDER, [1]),
    registerWard(net, 1, WARD),
  ])
  const [stolen] = ida.clients
  const [subject] = ida.ids
  const patient = toHex(subject)
  const acting = await appoint(net, [adler, weber], ward, HOLDER)
  t.equal(await reads(acting, ward), true)
  for (const address of ADDRESSES) await confirmAddress({ client: stolen, at: city }, smtp, address)
  await sdk.setAccountLocked(adler.client, city, { patient, isLocked: true })

  const keys = scene.newKeys()
  const code = codeOf(keys)
  const asked = await scene.askToRecover(net, adler.client, { ...HOLDER, account: patient }, keys)
  await sdk.confirmShortCode(adler.client, city, { id: asked.id, code })
  const approve = ({ client }) =>
    family.startPetition(client, { subject, aim: 'recovery', keys: family.publicKeysOf(keys) })
  const status = () => sdk.getRecoveryStatus(city, keys)
  const atDesk = async () => (await sdk.listApprovalRequests(weber.client, city, { patient }))[0]
  await approve(adler)
  await family.vetoPetitions(stolen)
  await afterPass(status, ({ overrule }) => overrule === 'needsKey')
  t.match(await atDesk(), { overrule: 'needsKey' })
  t.equal(await approve(adler).catch(sdk.causeOf), 'OFFICERS_BARRED')

  const shown = scene.overruleCommand(net.chain.id, asked)
  const overrule = (heard, ...flags) =>
    commands.runIn(
      net.folderOf(1),
      ...wordsOf(shown.replace(/CODE(?="$)/, heard)).slice(1),
      ...flags,
    )
  t.match((await overrule('1111 2222 3333 4444 5555 6666')).stderr, /CLIENT_FINGERPRINT_DIFFERS/)
  const signed = await overrule(code.replaceAll('-', ' '))
  t.match(signed.stdout, /^Signed for \w+\. Two officers must approve/)
  await afterPass(status, ({ overrule }) => overrule === 'signed')
  t.match(await atDesk(), { state: 'collecting', overrule: 'signed' })

  const request = await approve(adler)
  await t.rejects(family.vetoPetitions(stolen), { code: 'CLIENT_VETO_OVERRULED' })
  t.match(await family.getPetition(stolen, request.id), { open: true, overrulesVeto: true })
  t.equal(JSON.parse((await overrule(code, '--json')).stdout).state, 'started')
  const told = await sdk.listOwnNotices(stolen, ida.wallet, signal)
  t.match(
    told.notices.find(({ kind }) => kind === 'guardians.approved'),
    { next: 'check' },
  )

  await approve(weber)
  for (const words of [/^Your locked account will move/, /^Last reminder/])
    for (const address of ADDRESSES) t.ok(await smtp.next(address, words), `${address} is told`)
  await afterPass(status, ({ state, isLocked }) => state === 'completed' && !isLocked)
  t.equal((await sdk.getAccountAccess(adler.client, city, patient)).isLocked, false)
  await t.rejects(family.getFamily(stolen), { code: 'RPC_UNAUTHENTICATED' })
  t.equal(await reads(acting, ward), false, 'her unlock leaves the old phone shut out of her ward')
  t.same((await status()).acting, { locked: 1, open: 0 })
  const args = { account: fromHex(acting.account), without: [] }
  await sendAndWait(net.institution(1).client, { contract: 'identity', call: 'resume', args })
  t.same((await status()).acting, { locked: 0, open: 1 }, 'she learns that an operator resumed it')

  const hers = scene.clientOf(net, { id: subject, ...keys })
  const { changes } = await sdk.readAccountHistory(hers, city, [subject], signal)
  t.same(
    changes.map(({ notice }) => notice.kind).filter((kind) => /veto|overruleSigned/.test(kind)),
    ['guardians.vetoed', 'guardians.overruleSigned', 'guardians.vetoOverruled'],
  )
  const { entries } = await sdk.readLockHistory(hers, city, [subject], signal)
  t.same(
    entries.map(({ actor, action }) => `${actor} ${action}`),
    ['Kim Adler locked', 'City Hospital unlocked'],
  )
  await smtp.next(ADDRESSES[1], /^Your account was moved/)
  const subjects = smtp.messages.filter(({ to }) => to === ADDRESSES[1]).map((each) => each.subject)
  t.notMatch(subjects.join('\n'), /^Your account will soon move/m, 'no e-mail offers a veto')
  t.notMatch(subjects.join('\n'), /unlocked/, 'the unlock by a recovery has no e-mail of its own')
}

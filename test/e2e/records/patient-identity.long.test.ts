// Finding a patient, and identity checks across two hospitals, on three nodes.
import { createHash } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { examine } from '../../../cli/commands/doctor/examine.ts'
import { MEMBER_NAMES } from '../../../cli/devnet/dev-network.ts'
import { freePorts } from '../../../cli/devnet/free-ports.ts'
import * as stele from '../../../client/index.ts'
import { withTransport } from '../../../client/create-client.ts'
import { listNotices } from '../../../client/emergency/index.ts'
import { loadCustodianConfig } from '../../../custodian-api/config/config.ts'
import { identityTerms, toIdentity } from '../../../custodian-api/patients/patient-identity.ts'
import { IDENTITY_CHECKS } from '../../../custodian/patients/identity-checker.ts'
import { setEmergencyChoices } from '../../../client/actions/emergency/emergency-choices.ts'
import { cardOf } from '../../../institution/enrolment/card-file.ts'
import { checkElsewhere, lookElsewhere } from '../../../institution/enrolment/identity-elsewhere.ts'
import { enrolUnclaimed } from '../../../institution/enrolment/unclaimed.ts'
import { openInstitution } from '../../../institution/core/institution.ts'
import { saveWallet } from '../../../keystore/wallet-store.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { CommandLine } from '../../helpers/command-lines.ts'
import { shortFolder } from '../../helpers/custodian-door.ts'
import { startCustodianHere } from '../../helpers/networks/custodian-here.ts'
import { eventually } from '../../helpers/dev.ts'
import { startServingNodes } from '../../helpers/networks/serving-nodes.ts'
import { override } from '../../helpers/time/short-waits.ts'

t.setTimeout(290_000)
const SSN = 'http://hl7.org/fhir/sid/us-ssn'
const NUMBERS = { ana: '999-41-7305', ben: '999-52-8416', cem: '999-63-9527', none: '999-74-0638' }
const ssn = (name) => `${SSN}|${NUMBERS[name]}`
const PASSPHRASE = 'correct horse battery staple'
const details = { who: 'Dr Rao', device: 'ward 3', reason: 'referral' }

const directory = shortFolder(t)
const network = await startServingNodes(join(directory, 'n'), 3, { names: MEMBER_NAMES })
t.teardown(() => network.stop())
const shell = new CommandLine(directory, { STELE_PASSPHRASE: PASSPHRASE })
t.teardown(() => shell.stop())

async function startHospital({ folder }) {
  const config = join(folder, 'custodian.yaml')
  const custodian = await startCustodianHere(folder)
  t.teardown(() => custodian.stop())
  const passphrase = readFileSync(join(folder, 'passphrase'), 'utf8').trim()
  const institution = await openInstitution(loadCustodianConfig(config), passphrase)
  t.teardown(() => institution.close())
  const identity = (...args) => shell.run('identity', ...args, '--config', config)
  const reviews = async () =>
    JSON.parse((await identity('review', 'list', '--json')).stdout).reviews
  const indexed = () =>
    eventually(
      () => institution.door.index('flush'),
      ({ failure, waiting }) => failure === null && waiting === 0,
    )
  return { ...institution, service: custodian, identity, reviews, indexed }
}
const [city, lake] = await Promise.all(network.nodes.slice(0, 2).map(startHospital))
t.teardown(() => lake.service.stop())
const { chain, transport } = city.client

/** Somebody with a card for this hospital. */
function newPerson(name, hospital, kind = 'patient') {
  const wallet = stele.createWallet({ chain: chain.id })
  wallet.addRelation(hospital.member)
  writeFileSync(join(directory, `${name}.card`), cardOf(wallet, 0))
  const nodes = ['--genesis', network.genesis, '--rpc', ...network.nodes.map(({ rpc }) => rpc)]
  const person = {
    wallet,
    async enrol(...args) {
      const outcome = await hospital.identity(
        'enrol',
        '--kind',
        kind,
        '--card',
        `${name}.card`,
        ...args,
      )
      if (outcome.code !== 0) return outcome
      person.id = outcome.stdout.trim()
      wallet.setAccount(0, fromHex(person.id))
      person.client = stele.createClient({ chain, transport, account: wallet.account(0) })
      return outcome
    },
    save: () => saveWallet(join(directory, `${name}.json`), wallet, PASSPHRASE),
    run: (...args) => shell.run(...args, '--wallet', `${name}.json`, ...nodes),
  }
  return person
}

const [ana, ben, cem] = ['ana', 'ben', 'cem'].map((name) => newPerson(name, city))
const rao = newPerson('rao', lake, 'clinician')
const claimsOf = async ({ client }) =>
  (await listNotices(client)).notices.filter(({ kind }) => kind === 'search.claimed')

t.test('the first hospital enrols three patients, of whom one dies', async (t) => {
  for (const [name, person] of Object.entries({ ana, ben, cem })) {
    const { code, stderr } = await person.enrol('--identifier', ssn(name))
    t.equal(code, 0)
    t.notMatch(stderr, /not yet checked/, 'no other index is no cause for a warning')
  }
  const died = await city.identity('patient', '--account', ben.id, '--deceased')
  t.match(died, { code: 0, stdout: /deceased +yes/ })
  await city.indexed()
  await rao.enrol()
  for (const [attribute, value] of Object.entries({ role: 'physician', licence: 'active' })) {
    const untilMs = Date.now() + 86_400_000
    await stele.certifyAttribute(lake.client, {
      account: fromHex(rao.id),
      attribute,
      value,
      untilMs,
    })
  }
  await Promise.all([ana.save(), rao.save()])
})

t.test("an emergency finds a patient by her name, or by a hospital's own number", async (t) => {
  const people = [
    [city, 'Zoë Maria Müller'],
    [lake, 'MUELLER, Zoe'],
    [city, 'Zoe Muller'],
  ]
  const [first, second, optedOut] = await Array.fromAsync(people, async ([hospital, name], at) => {
    const person = newPerson(`zoe${at}`, hospital)
    const number = `urn:oid:1.2.3.${at}|R-${at === 2 ? 78 : 77}`
    await person.enrol('--name', name, '--birth-date', '1990-02-03', '--identifier', number)
    return person
  })
  await setEmergencyChoices(optedOut.client, { optedOut: true })
  await Promise.all([city.indexed(), lake.indexed()])
  const find = (...args) => rao.run('patient', 'find', ...args, '--reason', 'unconscious')
  const idsOf = async (sought) => {
    const found = await stele.findPatient(rao.client, { ...sought, emergency: true, details })
    t.ok(found.complete)
    return found.accounts.map(({ subject }) => toHex(subject))
  }
  const person = { name: 'zoe muller', birthDate: '1990-02-03' }
  t.same(await idsOf({ person }), [first.id, second.id])
  t.same(await idsOf({ person: { ...person, birthDate: '1990-03-02' } }), [])
  t.same(await idsOf({ person: { ...person, name: 'Muller' } }), [])
  t.same(await idsOf({ identifier: 'r 77', hospitals: [lake.member] }), [second.id])
  t.same(await idsOf({ identifier: 'R-78', hospitals: [city.member] }), [])
  t.same(await idsOf({ identifier: '1990-02-03|muller zo' }), [], 'an identifier finds no name')
  await eventually(
    () => stele.listAudit(first.client),
    ({ entries }) => entries.length === 1,
  )

  const listed = await find(person.name, '--born', person.birthDate, '--emergency')
  t.match(listed, {
    code: 0,
    stdout: new RegExp(`${first.id}[^]*${second.id}`),
    stderr: /namesakes/,
  })
  t.match(await find(person.name, '--born', person.birthDate), { stderr: /only --emergency/ })
  await t.rejects(idsOf({ person: { ...person, birthDate: '1990-02-30' } }), {
    code: 'SEARCH_TERM_INVALID',
  })
  await t.rejects(
    stele.openSearch(lake.client, { kind: 'enrolment', purpose: 'TREAT', person }),
    { details: { result: 'SEARCH_INVALID' } },
    'no check at enrolment takes a name',
  )
})

t.test('a physician finds a patient under a consent, or in an emergency', async (t) => {
  const find = (...args) => rao.run('patient', 'find', ...args, '--reason', 'referral')
  const text = ({ code, stdout, stderr }) => ({ code, stdout, stderr })
  const unknown = text(await find(ssn('none')))
  t.match(unknown, { code: 0, stdout: /^no patient found/ })
  t.same(text(await find(ssn('ana'))), unknown, 'without a consent it looks the same')
  t.match(await find('4711'), { stderr: /SEARCH_TERM_INVALID.*system\|value/ })

  const terms = { grantee: { account: fromHex(rao.id) }, purposes: ['TREAT'], days: 30 }
  await stele.grantConsent(ana.client, terms, ana.wallet.tags(0))
  const respelled = `${SSN}|${NUMBERS.ana.replaceAll('-', ' ')}`
  const found = await find(respelled, '--hospital', 'city-hospital')
  t.match(found, { code: 0, stdout: new RegExp(`^${ana.id}  city-hospital$`, 'm') })

  const urgent = await stele.findPatient(rao.client, {
    identifier: ssn('cem'),
    emergency: true,
    details,
  })
  t.same(
    urgent.accounts.map(({ subject }) => toHex(subject)),
    [cem.id],
  )
  const { entries } = await eventually(
    () => stele.listAudit(cem.client),
    (trail) => trail.entries.length > 0,
  )
  t.same(
    entries.map(({ decision }) => toHex(decision.request)),
    [toHex(urgent.accounts[0].request)],
    'it is in the audit trail',
  )

  for (let left = urgent.remaining; left > 0;) {
    const identifier = Array.from({ length: Math.min(left, 16) }, (_, i) => `${SSN}|${i}`)
    const guesses = { kind: 'emergency', purpose: 'BTG', where: [{ identifier }] }
    left = (await stele.openSearch(rao.client, guesses)).remaining
  }
  t.match(await find(ssn('cem'), '--emergency'), {
    code: 1,
    stderr: /today's 20 emergency lookups/,
  })
})

t.test("another hospital's patient is told, and a dispute reaches the review queue", async (t) => {
  const eve = newPerson('eve', lake)
  t.match(await eve.enrol('--identifier', ssn('ana')), { code: 0, stderr: /asked to confirm/ })
  t.match(await eve.enrol('--identifier', ssn('ana')), { code: 0, stderr: /^note: this card/ })
  const claims = await claimsOf(ana)
  t.equal(claims.length, 1)
  const { claim } = claims[0].event
  const prefix = toHex(claim).slice(0, 12)
  t.match(
    (await ana.run('notices')).stdout,
    new RegExp(`lake-clinic[^]*identity dispute ${prefix}`, 'i'),
  )
  await t.rejects(stele.answerClaim(eve.client, { claim, answer: 'confirmed' }), {
    details: { result: 'CLAIM_UNKNOWN' },
  })
  await stele.answerClaim(ana.client, { claim, answer: 'confirmed' })
  t.same(await lake.reviews(), [])

  t.match(await ana.run('claim', 'dispute', prefix), { code: 0, stdout: /disputed.*lake-clinic/ })
  t.notMatch((await ana.run('notices')).stdout, /stele identity/)
  const reviews = await lake.reviews()
  t.match(reviews, { length: 1, 0: { reason: 'disputed', account: eve.id } })
  t.same(await city.reviews(), [])
  t.match(await lake.identity('review', 'reject', reviews[0].id), { stdout: /identity suspend/ })
  t.same(await lake.reviews(), [])
})

t.test('a death elsewhere stops an enrolment, and an outage defers the check', async (t) => {
  const [mal, kim, lee] = ['mal', 'kim', 'lee'].map((name) => newPerson(name, lake))
  const STOPPED = { code: 1, stderr: /PATIENT_MISMATCH.*another institution records as dead/ }
  t.match(await mal.enrol('--identifier', ssn('ben'), '--same-person'), STOPPED)
  const [review] = await lake.reviews()
  t.match(review, { reason: 'deceased-elsewhere', account: null })

  // Two of three nodes can commit, but a search needs all three.
  await network.stopNode(2)
  t.match(await mal.enrol('--identifier', ssn('ben')), STOPPED)
  t.match(await kim.enrol('--identifier', ssn('cem')), { code: 0, stderr: /not yet checked/ })
  await network.restart(2)
  t.same(await claimsOf(cem), [])
  const checked = await eventually(
    () => lake.identity('check', '--json'),
    ({ code }) => code === 0,
  )
  t.match(JSON.parse(checked.stdout), { checked: 1, left: 0, claims: 1 })
  t.equal((await claimsOf(cem)).length, 1)
  t.match(JSON.parse((await lake.identity('check', '--json')).stdout), { checked: 0, claims: 0 })

  await lee.enrol()
  const stated = await lake.identity('patient', '--account', lee.id, '--identifier', ssn('ben'))
  t.match(stated, { code: 0, stderr: /records as dead; see review/ })
  await lake.identity('patient', '--account', lee.id, '--replace')

  t.match(await lake.identity('review', 'approve', review.id), { code: 0 })
  t.match(await mal.enrol('--identifier', ssn('ben')), { code: 0 })
})

t.test('a death elsewhere stops a newcomer whose backup is staged already', async (t) => {
  const dan = toIdentity({ identifiers: [{ system: SSN, value: '999-18-2946' }] })
  await enrolUnclaimed(city, { ...dan, deceased: true }, false)
  await city.indexed()
  const asked = { consistency: 'linearizable' }
  const countCharts = async () => (await lake.client.callSigned('custody_subjects', asked)).total
  const before = await countCharts()
  const minHeight = network.nodes[1].parts.world.height
  const enrol = () => enrolUnclaimed({ ...lake, minHeight }, dan, false)
  const stagings = t.capture(lake.door, 'stageNewcomer', lake.door.stageNewcomer)
  const error = await enrol().catch((thrown) => thrown)
  t.match(error, { code: 'PATIENT_MISMATCH', details: { reason: 'deceased-elsewhere' } })
  t.equal(stagings().length, 1)
  t.same(await lake.door.findAccounts(dan), [])
  t.equal(await countCharts(), before)

  await lake.identity('review', 'approve', error.details.review)
  t.same([await enrol()], await lake.door.findAccounts(dan))
  t.equal(await countCharts(), before + 1)
})

t.test('the custodian checks by itself, and the doctor shows what it finds', async (t) => {
  const { folder } = network.nodes[1]
  // The doctor asks only a fixed port.
  const config = join(folder, 'custodian.yaml')
  const [port] = await freePorts(1)
  writeFileSync(config, readFileSync(config, 'utf8').replace('port: 0', `port: ${port}`))
  async function restartCustodian() {
    await lake.service.stop()
    lake.service = await startCustodianHere(folder)
  }
  const identityOf = (value, deceased) =>
    toIdentity({ identifiers: [{ system: SSN, value }], deceased })
  /** Adds the identifier as an import does, without a check. */
  async function addUnchecked(value) {
    const person = newPerson(value, lake)
    await person.enrol()
    await lake.door.claimIdentity(fromHex(person.id), identityOf(value), 'confirm')
    return fromHex(person.id)
  }
  const decideAll = async () => {
    for (const { id } of await lake.reviews()) await lake.identity('review', 'reject', id)
  }
  const untilDoctorSays = (pattern) =>
    eventually(
      async () => (await examine([config])).filter(({ check }) => check === 'identity'),
      (findings) => pattern.test(findings.map(({ text }) => text).join()),
    )
  await decideAll()
  const ida = newPerson('ida', city)
  await ida.enrol('--identifier', `${SSN}|999-29-5183`)
  const dead = ['999-30-6294', '999-31-7305']
  for (const value of dead) await enrolUnclaimed(city, identityOf(value, true), false)
  await city.indexed()

  // Two checks at once must not lose the claim by which a dispute finds the account.
  const impostor = await addUnchecked('999-29-5183')
  await Promise.all([checkElsewhere(lake, impostor), checkElsewhere(lake, impostor)])
  t.same(await lake.door.reviews('unchecked', {}), [], 'nor the note that the check is done')
  const [{ event }] = await claimsOf(ida)
  await stele.answerClaim(ida.client, { claim: event.claim, answer: 'disputed' })
  for (const value of dead) await addUnchecked(value)

  await t.test('with all lookups reserved for enrolments', async (t) => {
    const schedule = { firstMs: 0, intervalMs: 200, retryMs: 200 }
    override(t, IDENTITY_CHECKS, { schedule, countSchedule: schedule, reservedLookups: 5_000 })
    await network.stopNode(2)
    await restartCustodian()
    await eventually(
      () => readFileSync(join(folder, 'custodian.log'), 'utf8'),
      (log) => log.includes('identity-check'),
    )
    await network.restart(2)
    await untilDoctorSays(/review: 2$/)
    const reasons = (await lake.reviews()).map(({ reason }) => reason)
    t.same(reasons.sort(), ['deceased-elsewhere', 'disputed'], 'it tried again after the outage')
    await decideAll()
    await untilDoctorSays(/^$/)
    t.equal((await lake.door.reviews('unchecked', {})).length, 1, 'the other waits for tomorrow')
  })
  await restartCustodian()
})

t.test('among newcomers who arrive together, a death stops only its own', async (t) => {
  const enrol = (value) => {
    const identifiers = [
      { system: SSN, value },
      { system: 'urn:mrn', value: `m${value}` },
    ]
    return enrolUnclaimed(lake, toIdentity({ identifiers }), false).then(() => 'enrolled', String)
  }
  const dead = '999-85-1749'
  await enrolUnclaimed(
    city,
    toIdentity({ identifiers: [{ system: SSN, value: dead }], deceased: true }),
    false,
  )
  await city.indexed()
  const outcomes = await Promise.all([NUMBERS.none, dead, '999-96-2850'].map(enrol))
  t.match(outcomes, [/^enrolled$/, /another institution records as dead/, /^enrolled$/])

  // The indexer would take this report back.
  await city.service.stop()
  const report = { contract: 'search', call: 'report', args: { gap: 'backlog' } }
  await stele.sendAndWait(city.client, report)
  // A new client has seen no match yet, and so tries to share its searches.
  const desk = { ...lake, client: withTransport(lake.client, lake.client.transport) }
  const lookUp = (value) =>
    lookElsewhere(desk, undefined, toIdentity({ identifiers: [{ system: SSN, value }] }))
  t.has(
    await Promise.all(['999-07-3961', dead, '999-18-4072'].map(lookUp)),
    [false, true, false].map((isDead) => ({ isDead, deferred: 'SEARCH_INDEX_INCOMPLETE' })),
    'also while that index lags, and their checks stay due',
  )
})

t.test('no block holds an identifier or a plain hash of one', async (t) => {
  const { committed } = await stele.getHead(lake.client)
  let blocks = ''
  for (let height = 1; height <= committed.height; height++)
    blocks += JSON.stringify(await stele.getBlock(lake.client, { height }, { bodies: true }))
  t.ok(
    blocks.includes(toHex(ana.wallet.keys(0).sealKeys.publicKey)),
    'the search finds what is there',
  )

  const spellings = Object.values(NUMBERS).flatMap((value) => [
    value,
    value.replaceAll('-', ''),
    `${SSN}|${value}`,
    ...identityTerms({ identifiers: [{ system: SSN, value }] }),
  ])
  const needles = spellings.flatMap((text) => [
    Buffer.from(text).toString('hex'),
    ...['md5', 'sha1', 'sha256', 'sha512'].map((name) =>
      createHash(name).update(text).digest('hex').slice(0, 16),
    ),
  ])
  t.same(
    needles.filter((needle) => blocks.includes(needle)),
    [],
  )
})

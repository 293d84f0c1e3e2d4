// Merges that messages ask for, and the identity of FHIR Patients, on a network.
import { randomBytes, randomUUID } from 'node:crypto'
import t from 'tap'
import { mergedAccounts, unmergeAccounts } from '../../../client/actions/merges.ts'
import { createInvitation } from '../../../main/sdk/portal.ts'
import { resolvePatient } from '../../../institution/identity/resolve.ts'
import { claimAccount } from '../../../institution/enrolment/unclaimed.ts'
import { convertMessage } from '../../../interop/hl7v2/convert.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { createSigner, ed25519KeyId } from '../../../primitives/signature.ts'
import { sealPublicKey } from '../../../privacy/seal.ts'
import { patientMessage, patientOf } from '../../helpers/inputs/patient-messages.ts'
import { startSampleNetwork } from '../../helpers/networks/sample-network.ts'

t.setTimeout(0)
t.jobs = 8
/** tap writes into the options of a case, so cases that run at once cannot share them. */
const long = () => ({ timeout: 600_000 })
const { fhir, gateway, institution } = await startSampleNetwork(t, { members: 1 })
const { client, door } = institution()
const IDA = 'Marlow^Ida||19800102'

async function send(...message) {
  const results = []
  for (const conversion of convertMessage(patientMessage(...message)).conversions)
    results.push(await resolvePatient(institution(), conversion))
  return results[0]
}
async function admit(person) {
  const number = `${randomUUID()}^^^OAK^MR`
  const pid = `${number}||${person}`
  return { number, pid, mrg: `MRG|${number}`, account: (await send('A04', 1, pid)).account }
}
function claim({ account }) {
  const secret = new Uint8Array(randomBytes(32))
  const signKey = ed25519KeyId(createSigner(secret).publicKey)
  return claimAccount(client, { account, signKey, sealKey: sealPublicKey(secret) })
}
async function ingest(...message) {
  const type = { 'content-type': 'x-application/hl7-v2+er7' }
  const { status, text } = await fhir(1, 'POST', '$ingest', `${patientMessage(...message)}`, type)
  if (status !== 200) throw new Error(text)
}
const pathOf = ({ account }) => `Patient/${toHex(account)}`
const search = async (query) =>
  ((await fhir(1, 'GET', query)).json.entry ?? []).map(({ resource }) => resource)
const sizeOf = async ({ account }) => (await mergedAccounts(client, account)).accounts.length

t.test('merges, chains, unmerges and their resends', long(), async (t) => {
  const people = [IDA, IDA, 'Unknown^Female||19750101', 'Marlow^Eve||19800102']
  const [ida, double, unnamed, twin] = await Promise.all(people.map(admit))
  t.match(await send('A40', 2, ida.pid, twin.mrg), { doubt: { reason: 'merge-mismatch' } })
  const { conversion } = await send(
    'A40',
    3,
    double.pid,
    unnamed.mrg,
    `PID|2||${ida.pid}`,
    double.mrg,
  )
  t.equal(await sizeOf(ida), 3)
  t.match(await send('A40', 4, twin.pid, unnamed.mrg), { doubt: { reason: 'merge-mismatch' } })
  t.equal(patientOf(conversion).identifier.length, 1)
  t.same((await send('R01', 4, `${unnamed.number}||${IDA}`)).account, unnamed.account)
  t.same((await send('R01', 4, `${ida.number}~${double.pid}`)).account, ida.account)

  const unmerge = () => send('A37', 5, ida.pid, `PID|2||${double.pid}`)
  await unmerge()
  t.same((await send('A40', 3, ida.pid, double.mrg)).merges, [])
  t.same([await sizeOf(ida), await sizeOf(double)], [1, 2])
  t.equal((await door.identity(ida.account)).identifiers.length, 1)
  await send('A47', 6, ida.pid, double.mrg)
  await unmerge()
  t.equal(await sizeOf(ida), 3)

  await unmergeAccounts(client, { from: double.account, into: ida.account })
  t.match(await send('A40', 7, ida.pid, double.mrg), { doubt: { reason: 'merge-undone' } })
})

t.test('two claimed accounts wait for their wallets, and the feed goes on', long(), async (t) => {
  const [one, two] = await Promise.all([IDA, IDA].map(admit))
  await Promise.all([one, two].map(claim))
  t.match(await send('A40', 2, one.pid, two.mrg), { warnings: [/both wallets/] })
  t.equal(await sizeOf(one), 1)
  t.same((await send('R01', 3, two.pid)).account, two.account)
  t.match(await send('A37', 4, one.pid, `PID|2||${two.pid}`), { merges: [{ action: 'unmerge' }] })
})

t.test('the claimed account takes new records, whichever survives', long(), async (t) => {
  for (const survives of [false, true]) {
    const [kept, retired] = await Promise.all(['Brook^Ida||19800102', IDA].map(admit))
    const [hers, other] = survives ? [kept, retired] : [retired, kept]
    const result = ({ pid }, order, value, status = 'F') =>
      ingest(
        'R01',
        value,
        pid,
        `OBR|1||${order}|K^Potassium`,
        `OBX|1|NM|K^Potassium||${value}||||||${status}`,
      )
    const resultsOf = (each) => search(`Observation?patient=${pathOf(each)}`)
    const valuesOf = async (each) =>
      (await resultsOf(each)).map(({ valueQuantity }) => valueQuantity.value).sort()
    await Promise.all([claim(hers), result(hers, 'A', 1), result(other, 'B', 2)])
    await ingest('A40', 3, kept.pid, retired.mrg)
    await result(kept, 'B', 4, 'C')
    await result(other, 'C', 5)
    await result(other, 'C', 5)
    await fhir(1, 'POST', 'Observation', {
      resourceType: 'Observation',
      status: 'final',
      code: { text: 'Pain' },
      subject: { reference: pathOf(other) },
      valueQuantity: { value: 6 },
    })
    const numbers = [kept, retired].map(({ number }) => ({ value: number.split('^')[0] }))
    t.match(await search(`Patient?identifier=${numbers[1].value}`), [
      { id: toHex(kept.account), name: [{ family: 'Brook' }], identifier: numbers },
    ])
    t.same(
      (await resultsOf(hers)).map(({ subject }) => subject.reference),
      Array(4).fill(pathOf(kept)),
    )
    await claim(other)
    t.same([await valuesOf(hers), await valuesOf(other)], [[1, 5, 6], [4]])
  }
})

t.test('an invitation leads on only to an account with her birth date', long(), async (t) => {
  const [ida, namesake, double] = await Promise.all([IDA, 'Marlow^Ida||19620708', IDA].map(admit))
  const invite = () =>
    createInvitation(
      client,
      { member: 1, portal: gateway().portal },
      { kind: 'patient', name: 'Ida Marlow', birthDate: '1980-01-02', account: toHex(ida.account) },
    )
  await claim(ida)
  await send('A40', 2, ida.pid, namesake.mrg)
  await t.rejects(invite(), { code: 'INVITATION_ACCOUNT_CLAIMED' })
  await send('A40', 3, ida.pid, double.mrg)
  t.same([await sizeOf(ida), (await invite()).account], [3, toHex(double.account)])
})

t.test('an A08 that changes nothing still outdates an older one', long(), async (t) => {
  const ida = await admit(IDA)
  const dead = (flag) => `${'|'.repeat(23)}${flag}`
  for (const minute of [2, 30]) await ingest('A08', minute, ida.pid + dead('N'))
  await ingest('A08', 20, `${ida.number}||Brook^Ida||19800201${dead('Y')}`)
  t.match((await fhir(1, 'GET', pathOf(ida))).json, {
    name: [{ family: 'Marlow' }],
    birthDate: '1980-01-02',
    deceasedBoolean: false,
  })
  const { names, birthDates, deceased } = await door.identity(ida.account)
  t.same([names[0], birthDates, deceased], ['Ida Marlow', ['1980-01-02'], false])
})

t.test('FHIR twins stay apart, and only an update by id corrects', long(), async (t) => {
  const coding = [{ system: 'http://terminology.hl7.org/CodeSystem/v2-0203', code: 'SN' }]
  const policy = { type: { coding }, system: 'https://plan.example', value: randomUUID() }
  const [ida, eve] = ['ida', 'eve'].map((given) => ({
    resourceType: 'Patient',
    identifier: [policy, { system: `https://${given}.example`, value: randomUUID() }],
    name: [{ family: 'Marlow', given: [given] }],
    birthDate: '1980-01-02',
  }))
  const post = (patient) => fhir(1, 'POST', 'Patient', patient)
  const { id } = (await post(ida)).json
  t.equal((await post(eve)).status, 201)
  t.equal((await post({ ...ida, name: eve.name })).status, 409)
  const put = async (patient) => (await fhir(1, 'PUT', `Patient/${id}`, { ...patient, id })).status
  t.equal(await put(eve), 409)
  const statuses = []
  for (const day of [3, 4, 5, 6]) statuses.push(await put({ ...ida, birthDate: `1980-01-0${day}` }))
  t.same(statuses, [200, 200, 200, 403], 'corrections count as guesses')
  t.same((await door.identity(fromHex(id))).birthDates, ['1980-01-05'])
})

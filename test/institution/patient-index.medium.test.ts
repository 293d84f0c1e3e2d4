// Who a message is about, against a real custodian. The gateway's tests have the merges.
import t from 'tap'
import { institutionAccount } from '../../client/account.ts'
import { chainFromGenesis } from '../../client/chain.ts'
import { createClient } from '../../client/create-client.ts'
import { decodePatientFile, encodePatientFile } from '../../custodian-api/patients/patient-file.ts'
import { identityTerms, toIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { recordNumbersOf } from '../../institution/enrolment/claim.ts'
import { resolvePatient } from '../../institution/identity/resolve.ts'
import { convertMessage } from '../../interop/hl7v2/convert.ts'
import { FakeNode, seed } from '../client/fake-node.ts'
import { openDoor } from '../helpers/custodian-door.ts'
import { patientOf, patientMessage } from '../helpers/inputs/patient-messages.ts'

const IDA = 'Marlow^Ida||19800102'
const EVE = 'Marlow^Eve||19800102'
const TOM = 'Hartog^Tom||19551130'
const own = (value) => `${value}^^^OAK^MR`
const number = (authority, value) => ({ system: `urn:stele:hl7v2:authority:${authority}`, value })

async function open(t, senders = []) {
  const { keys, client: door } = await openDoor(t)
  // This custodian has no ledger, so the empty charts are read here.
  door.update = async () => undefined
  const node = new FakeNode()
  const real = createClient({
    transport: node,
    chain: chainFromGenesis(node.genesis),
    account: institutionAccount(node.chain, 1, seed(1), seed(1)),
  })
  const signKeys = []
  const answers = {
    chart_changes: { head: null, rows: [], originals: 0 },
    merge_accounts: {},
    merge_status: { history: [], changes: 0, kept: 1 },
    identity_account: { signKeys },
  }
  const client = {
    ...real,
    callSigned: async (method, ...rest) => answers[method] ?? real.callSigned(method, ...rest),
  }
  let clock = 0
  const send = (event, numbers, person, { minute = ++clock, more = [], ...options } = {}) => {
    const [conversion] = convertMessage(
      patientMessage(event, minute, `${numbers}||${person}`, ...more),
      senders,
    ).conversions
    return resolvePatient({ member: 1, client, custodian: door, senders }, conversion, options)
  }
  const who = async (...args) => {
    const { account, doubt } = await send(...args)
    return account ?? doubt.reason
  }
  return { send, who, door, keys, node, signKeys }
}

t.test('a known patient costs one question, and no write', async (t) => {
  const { who, keys, node } = await open(t)
  const numbers = `${own(1)}~P7^^^PLAN^SN~R1^^^REGION^PI`
  const ida = await who('A04', numbers, IDA)
  const [match, claim] = ['match', 'claim'].map((name) =>
    t.capture(keys.patients, name, keys.patients[name]),
  )
  const calls = node.calls.length
  t.same(await who('A08', numbers, IDA), ida)
  t.same(await who('R01', 'R1^^^REGION^PI', 'MARLOW^IDA^J||19800102'), ida)
  t.same(await who('R01', own(1), 'Marlow'), ida)
  t.same([match().length, claim().length, node.calls.length], [3, 0, calls])
})

t.test('newborn twins are told apart by the birth order in their stand-ins', async (t) => {
  for (const names of [
    ['BabyBoy A', 'BabyBoy B'],
    ['Twin^1', 'Twin^2'],
    ['Baby GirlA', 'Baby GirlB'],
    ['BG One Ida', 'BG Two Ida'],
  ]) {
    const { who } = await open(t)
    const [first, second] = names.map((name) => `Marlow^${name}||20250101`)
    const elder = await who('A01', own(1), first)
    t.notSame(await who('A01', own(2), second), elder)
    t.same(await who('R01', own(1), first), elder)
    t.equal(await who('R01', own(1), second), 'mismatch', names[1])
    t.equal(await who('A40', own(1), first, { more: [`MRG|${own(2)}`] }), 'merge-mismatch')
    t.same(await who('A08', own(1), 'Marlow^Kim^B||20250101'), elder)
    t.same(await who('R01', own(1), first), elder, 'a late result under the stand-in')
  }
})

t.test('a number that two people have keeps them apart, and leaves the lookups', async (t) => {
  for (const [shared, second, person] of [
    ['P7^^^PLAN^SN', '2^^^ASH^MR', EVE],
    ['P7^^^OAK^AN', own(2), EVE],
    ['P7^^^PLAN', own(2), EVE],
    ['000-00-0000^^^SSA^SS', '2^^^ASH^MR', EVE],
    ['412556789^^^SSA^SS', '2^^^ASH^MR', TOM],
  ]) {
    const { who, keys } = await open(t)
    const both = async (event) => [
      await who(event, `${shared}~${own(1)}`, IDA),
      await who(event, `${shared}~${second}`, person),
    ]
    const accounts = await both('A04')
    t.notSame(accounts[0], accounts[1], shared)
    t.same(await both('R01'), accounts)
    for (const account of accounts)
      t.equal(identityTerms(await keys.patients.identity(account)).length, 1)
  }
})

t.test('also if an earlier release has indexed it', async (t) => {
  const { who, door, keys } = await open(t)
  const identifiers = [number('OAK', '1'), number('PLAN', 'P7')]
  await door.claimIdentity(seed(9), toIdentity({ identifiers, names: ['Ida Marlow'] }), 'add')
  const eve = await who('A04', '2^^^ASH^MR~P7^^^PLAN^SN', EVE)
  t.equal(identityTerms(await keys.patients.identity(seed(9))).length, 1)
  t.same(await door.findAccounts(toIdentity({ identifiers: [identifiers[1]] })), [seed(9), eve])
})

t.test("a mother's number stays hers, and a placeholder is nobody's", async (t) => {
  const { who } = await open(t)
  const ida = await who('A04', own(1), IDA)
  const baby = await who('A01', `${own(1)}~${own(2)}`, `Marlow^Baby||20240501${'|'.repeat(14)}1`)
  t.notSame(baby, ida)
  t.same([await who('R01', own(2), ''), await who('A08', own(1), EVE)], [baby, ida])
  t.equal(await who('R01', own('UNKNOWN'), 'Doe^John'), 'unidentified')
})

t.test('registration corrects, and what comes late still files', async (t) => {
  const { who, door, keys, signKeys } = await open(t)
  const standIn = 'Zulu^Nine||19000101'
  const tom = await who('A01', own(1), standIn)
  t.equal(await who('R01', own(1), TOM), 'mismatch')
  t.same(await who('A08', own(1), TOM, { minute: 20 }), tom)
  t.same(await who('R01', own(1), standIn, { minute: 30 }), tom)
  t.same(await who('A31', own(1), 'Hartog^Tim||19551103', { minute: 10 }), tom)
  const { names, birthDates } = await door.identity(tom)
  t.same([names[0], birthDates], ['Tom Hartog', ['1955-11-30']])
  for (const person of [IDA, 'Hartog^Ben||19551130', standIn])
    t.equal(await who('A01', own(1), person, { minute: 40 }), 'mismatch', person)
  const file = await keys.patients.read(tom)
  t.same(decodePatientFile(encodePatientFile(file)), file, 'a backup has the history')
  signKeys.push({ key: 'a' })
  t.equal(await who('A08', own(1), IDA, { minute: 50 }), 'mismatch', 'a claimed account')
})

t.test('a sender that may not correct leaves that to staff', async (t) => {
  const { who, door } = await open(t)
  const limited = (person, more) => who('A08', own(1), person, { mayCorrect: false, ...more })
  const ida = await who('A04', own(1), IDA, { minute: 10 })
  const redated = 'Marlow^Ida||19800201'
  for (const person of [TOM, redated, 'Unknown||19800102'])
    for (const minute of [5, 20]) t.equal(await limited(person, { minute }), 'correction-forbidden')
  t.same((await door.identity(ida)).names, ['Ida Marlow'])
  t.same(await limited('Brook^Ida||19800102', { minute: 21 }), ida, 'as in release 0.2.0')
  t.same(await limited(redated, { minute: 30, decision: { account: ida } }), ida)
  t.same(await limited(IDA, { minute: 25 }), ida, 'a late message with her former details')
  t.equal(await limited(IDA, { minute: 40 }), 'correction-forbidden')
  t.same((await door.identity(ida)).birthDates, ['1980-02-01'])
})

t.test('a stand-in does not hide from a merge who a patient was', async (t) => {
  for (const standIn of ['Unknown||19551130', 'Hartog^Tom||19000101', 'Doe^John||19000101']) {
    const { who } = await open(t)
    await who('A04', own(1), IDA)
    t.same(await who('A04', own(2), TOM), await who('A08', own(2), standIn))
    for (const [event, kept, person, retired] of [
      ['A40', 1, IDA, 2],
      ['A40', 2, standIn, 1],
      ['A47', 3, IDA, 2],
    ])
      t.equal(
        await who(event, own(kept), person, { more: [`MRG|${own(retired)}`] }),
        'merge-mismatch',
      )
  }
})

t.test('the settings name the registration system and the record numbers', async (t) => {
  const { who } = await open(t, [
    { application: 'OTHER', registration: true },
    { facility: 'OAK', recordNumbers: ['OAK'] },
  ])
  const ida = await who('A04', `F1^^^FAMILY^MR~${own(1)}`, IDA)
  const eve = await who('A04', `F1^^^FAMILY^MR~${own(2)}`, EVE)
  t.type(eve, Uint8Array)
  t.notSame(eve, ida)
  t.equal(await who('A08', own(1), TOM), 'mismatch')
  t.equal(await who('A47', own(3), IDA, { more: [`MRG|${own(1)}`] }), 'merge-forbidden')
})

t.test('an entry for all senders can rule out registration', async (t) => {
  const { who } = await open(t, [{ registration: false }])
  await who('A04', own(1), IDA)
  t.equal(await who('A08', own(1), TOM), 'mismatch')
})

t.test('a decision is remembered, and is safe to repeat', async (t) => {
  const { who, send, door } = await open(t)
  const ida = await who('A04', own(1), IDA)
  const tom = await who('A04', own(2), TOM)
  t.same(await who('R01', own(1), TOM, { decision: { account: tom } }), tom)
  const next = await send('R01', own(1), TOM)
  t.same([next.account, patientOf(next.conversion).identifier], [tom, undefined])
  t.same((await door.identity(tom)).identifiers, [number('OAK', '2')])
  const eve = await who('A01', own(1), EVE, { decision: 'new' })
  t.notSame(eve, ida)
  t.same(await who('A01', own(1), EVE, { decision: 'new' }), eve)
  t.same([await who('R01', own(1), EVE), await who('R01', own(1), IDA)], [eve, ida])
  t.equal(await who('R01', own(1), ''), 'several')
  t.equal(await who('R01', own(8), IDA, { enrols: false }), 'unknown')
})

t.test("a laboratory's patient with another's regional number is in doubt", async (t) => {
  const { who } = await open(t)
  const regional = 'R1^^^REGION^PI'
  const ida = await who('A04', `${own(1)}~${regional}`, IDA)
  t.equal(await who('R01', `2^^^ASH^MR~${regional}`, TOM), 'mismatch')
  const tom = await who('R01', `2^^^ASH^MR~${regional}`, TOM, { decision: 'new' })
  t.same([await who('R01', '2^^^ASH^MR', TOM), await who('R01', regional, IDA)], [tom, ida])
  t.equal(await who('R01', regional, EVE), 'mismatch', 'the number stays hers alone')
  t.same(await who('R01', `2^^^ASH^MR~${regional}`, TOM), tom)
})

t.test('an overtaken mistake stays history, and an unmerge warns of kept refusals', async (t) => {
  const { who, send, door } = await open(t)
  const ida = await who('A04', own(1), IDA)
  await who('A31', own(1), IDA, { minute: 30 })
  await who('A31', own(1), TOM, { minute: 20 })
  t.same((await door.identity(ida)).birthDates, ['1980-01-02'])
  const { warnings } = await send('A37', own(1), IDA, { more: [`PID|2||${own(2)}`] })
  t.match(warnings, [/release-refusals/])
})

t.test('a change of number keeps the account and both numbers', async (t) => {
  const { who, send } = await open(t)
  const ida = await who('R01', own(1), IDA)
  const from = (value) => ({ more: [`MRG|${own(value)}`] })
  t.equal(await who('A47', own(2), TOM, from(1)), 'merge-mismatch')
  for (const [event, next, old] of [
    ['A47', 2, 1],
    ['A47', 2, 1],
    ['A40', 3, 2],
    ['A34', 3, 4],
  ])
    t.same(await who(event, own(next), IDA, from(old)), ida)
  for (const value of [1, 2, 3, 4]) t.same(await who('R01', own(value), IDA), ida)
  const { conversion } = await send('A47', `${own(5)}~P7^^^PLAN^SN`, IDA, from(3))
  t.same(recordNumbersOf(conversion).identifiers, [number('OAK', '5'), number('OAK', '3')])
})

t.test(
  'only registration takes a death back, and a late message does not restore it',
  async (t) => {
    const { who, door } = await open(t)
    const states = []
    for (const [event, flag, minute] of [
      ['A08', 'Y', 1],
      ['R01', 'N', 2],
      ['A08', 'N', 3],
      ['A08', 'Y', 1],
    ]) {
      const account = await who(event, own(1), `${IDA}${'|'.repeat(23)}${flag}`, { minute })
      states.push((await door.identity(account)).deceased)
    }
    t.same(states, [true, true, false, false])
  },
)

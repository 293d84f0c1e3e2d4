// What the custodian remembers about patients, through its socket.
import { readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { CustodianKeys } from '../../custodian/stores/master-key.ts'
import { NO_IDENTITY, toIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { isContradiction } from '../../custodian-api/patients/identity-claims.ts'
import { seed } from '../client/fake-node.ts'
import { openDoor } from '../helpers/custodian-door.ts'

const A = seed(21)
const B = seed(22)
const C = seed(23)
const mrn = (value) => ({ system: 'https://clinic.example/mrn', value })
const policy = { system: 'https://insurer.example/family', value: 'F1' }
const sourceIds = (id) => [{ source: 'ward', id }]
const zoe = toIdentity({
  identifiers: [mrn('K-17')],
  names: ['Zoe Strasser'],
  birthDates: ['1979-04-30'],
  sourceIds: sourceIds('17'),
})
const omar = toIdentity({ identifiers: [mrn('K-18')], names: ['Omar Haddad'] })

t.test('a claim is remembered only if it passes or is confirmed', async (t) => {
  const { client } = await openDoor(t)
  await client.claimIdentity(A, zoe, 'check')
  t.same(await client.identity(A), NO_IDENTITY)
  await client.claimIdentity(A, zoe, 'add')
  t.same((await client.claimIdentity(A, omar, 'add')).differing, ['identifier', 'name'])
  t.same((await client.claimIdentity(B, zoe, 'add')).owners, [A])
  t.same([await client.identity(A), await client.identity(B)], [zoe, NO_IDENTITY])
  t.same(await client.findAccounts(omar), [])

  await client.claimIdentity(A, omar, 'confirm')
  t.notOk(isContradiction(await client.claimIdentity(A, omar, 'check')))
  t.same(await client.findAccounts(omar), [A])

  await client.claimIdentity(A, zoe, 'replace')
  t.same([await client.findAccounts(zoe), await client.findAccounts(omar)], [[A], []])
  t.notOk(isContradiction(await client.claimIdentity(B, omar, 'add')), 'the identifier is free')
  t.same((await client.claimIdentity(B, zoe, 'replace')).owners, [A])
})

t.test('a death stays recorded until it is taken back', async (t) => {
  const { client } = await openDoor(t)
  await client.claimIdentity(A, { ...zoe, deceased: true }, 'add')
  await client.claimIdentity(A, zoe, 'add')
  t.match(await client.claimIdentity(B, zoe, 'check'), { owners: [A], isOwnerDead: true })
  await client.claimIdentity(A, NO_IDENTITY, 'alive')
  t.same(await client.identity(A), zoe)
  t.match(await client.claimIdentity(B, zoe, 'check'), { owners: [A], isOwnerDead: false })
})

t.test('another spelling of an identifier is a duplicate, but routes no import', async (t) => {
  const { client } = await openDoor(t)
  await client.claimIdentity(A, zoe, 'add')
  const respelled = toIdentity({ identifiers: [mrn('ｋ 1 7')] })
  t.same((await client.claimIdentity(B, respelled, 'add')).owners, [A])
  t.same(await client.findAccounts(respelled), [])
})

t.test('of two claims at once that contradict each other, one passes', async (t) => {
  for (const claims of [
    [
      [A, zoe],
      [A, omar],
    ],
    [
      [A, zoe],
      [B, zoe],
    ],
  ]) {
    const { client } = await openDoor(t)
    const results = await Promise.all(claims.map((claim) => client.claimIdentity(...claim, 'add')))
    t.same(results.map(isContradiction).sort(), [false, true])
  }
})

t.test('accounts are found by identifier, and by id only without one', async (t) => {
  const { client } = await openDoor(t)
  const find = (given) => client.findAccounts(toIdentity(given))
  await client.claimIdentity(A, { ...zoe, identifiers: [mrn('K-17'), policy] }, 'add')
  await client.claimIdentity(B, { ...omar, identifiers: [mrn('K-18'), policy] }, 'confirm')
  await client.claimIdentity(C, toIdentity({ identifiers: [{ system: '', value: '5' }] }), 'add')
  t.same(await find({ identifiers: [policy, mrn('k-18')] }), [B], 'a shared value does not count')
  t.same(await find({ identifiers: [policy] }), [A, B])
  t.same(await find({ identifiers: [mrn('K-17'), mrn('K-18')] }), [A, B])
  t.same(await find({ identifiers: [{ system: '', value: '5' }] }), [])
  t.same(await find({ sourceIds: sourceIds('17') }), [A])
  t.same(await find({ sourceIds: sourceIds('17'), identifiers: [mrn('K-99')] }), [])
  t.same(await find({ linkedIds: sourceIds('17'), identifiers: [mrn('K-99')] }), [A])
})

t.test("another account's resource id counts only for a bare reference", async (t) => {
  const { client } = await openDoor(t)
  await client.claimIdentity(A, zoe, 'add')
  await client.claimIdentity(B, omar, 'add')
  const check = async (account, identity) => {
    const { owners, namesakes } = await client.claimIdentity(account, identity, 'check')
    return { owners, namesakes }
  }
  const bare = toIdentity({ sourceIds: sourceIds('17') })
  t.same(await check(B, bare), { owners: [A], namesakes: [] })
  t.same(await check(C, bare), { owners: [], namesakes: [A] })
  t.same(await check(B, { ...omar, sourceIds: sourceIds('17') }), { owners: [], namesakes: [] })
})

t.test('an index entry whose file was never written finds nothing', async (t) => {
  const { client, folder } = await openDoor(t)
  await client.claimIdentity(A, zoe, 'add')
  rmSync(join(folder, 'data/patients/files'), { recursive: true })
  t.same(await client.findAccounts(zoe), [])
  t.notOk(isContradiction(await client.claimIdentity(B, zoe, 'add')))
  t.same(await client.findAccounts(zoe), [B])
})

t.test(
  'a large chart is remembered across a restart, encrypted, and levels only rise',
  async (t) => {
    const { client, folder } = await openDoor(t)
    const resource = (number) => ({
      source: 'ward',
      name: `Patient/17 Condition/${String(number).padStart(64, '0')}`,
      citedAs: [`Condition/${number}`],
      cites: ['Encounter/1'],
      storedAt: null,
      keys: [],
    })
    const verdict = (confidentiality, ...sensitivities) => ({
      name: 'Condition/0',
      confidentiality,
      sensitivities,
    })
    // Megabytes of ciphertext contain a given four bytes now and then, so this number is long.
    const identity = toIdentity({ ...zoe, identifiers: [mrn('K-17-204816')] })
    await client.claimIdentity(A, identity, 'add')
    const resources = Array.from({ length: 20_000 }, (_, number) => resource(number))
    await client.rememberLabels(A, { verdicts: [verdict('V', 'HIV')], resources })
    const labels = await client.rememberLabels(A, {
      verdicts: [verdict('R', 'MH')],
      resources: [resource(0)],
    })
    t.same(
      [labels.verdicts, labels.resources.length],
      [[verdict('V', 'HIV', 'MH')], resources.length],
    )

    const restarted = new CustodianKeys({ directory: join(folder, 'data') }, seed(1))
    const file = await restarted.patients.read(A)
    t.same(
      [file.identity, file.labels.verdicts, file.labels.resources.at(-1)],
      [identity, labels.verdicts, resources.at(-1)],
    )
    const entries = readdirSync(join(folder, 'data'), { recursive: true, withFileTypes: true })
    const stored = Buffer.concat(
      entries
        .filter((entry) => entry.isFile())
        .flatMap(({ parentPath, name }) => [
          Buffer.from(name),
          readFileSync(join(parentPath, name)),
        ]),
    )
    for (const secret of ['K-17-204816', 'Strasser', '1979-04-30', 'Condition/']) {
      t.notOk(stored.includes(secret), secret)
    }
  },
)

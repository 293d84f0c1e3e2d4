// A new patient as an item of a round, and with a custodian that dies at each step of that.
import { getChartLog } from '../../../client/actions/get-chart-log.ts'
import { groupOf } from '../../../client/packs/group-commit.ts'
import { toIdentity } from '../../../custodian-api/patients/patient-identity.ts'
import { Backups } from '../../../custodian/backup/backups.ts'
import { shareRows } from '../../../institution/charts/row-rounds.ts'
import { readStoredChart } from '../../../institution/charts/stored-chart.ts'
import { enrolUnclaimed } from '../../../institution/enrolment/unclaimed.ts'
import { registerPatient } from '../../../institution/identity/account.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { newcomer } from '../../../primitives/calls/charts/newcomers.ts'
import { decode, encode } from '../../../primitives/codec.ts'
import { SteleError } from '../../../primitives/error.ts'
import { silentLogger as logger } from '../../../primitives/ports.ts'
import { inspectTransaction } from '../../../primitives/transaction.ts'
import { openDoor } from '../../helpers/custodian-door.ts'

const person = (value, more = {}) =>
  toIdentity({
    identifiers: [{ system: 'urn:mrn', value }],
    names: ['Ida Roe'],
    notes: {},
    ...more,
  })
const refuse = (code) => Promise.reject(new SteleError({ code, message: 'refused by the test' }))
/** No code of the enrolment handles this error, so it leaves on disk what `kill -9` would. */
const die = () => Promise.reject(new Error('killed'))

/** `clientWith` makes a client of member 1 whose calls a function may answer. */
export async function enrolInRounds(t, clientWith) {
  const sent = new Set()
  let instead = {}
  const { client } = clientWith((method, send, source) => {
    const params = typeof source === 'function' ? source() : source
    for (const each of params.transactions ?? [params.transaction ?? []].flat()) sent.add(each)
    return instead[method]?.(send, params)
  })
  const parts = { client, logger, signal: new AbortController().signal }
  const backups = new Backups({ member: 1, enrolMs: 120_000 }, parts)
  const { keys, client: door } = await openDoor(t, undefined, { backups })
  parts.keys = keys
  keys.patients.restoreFile = (...args) => backups.restoreFile(...args)
  keys.patients.settleEnrolment = (account) => backups.settleEnrolment(account)
  const desk = { client, custodian: door, member: 1 }

  async function transactionsOf(name) {
    sent.clear()
    const account = await enrolUnclaimed(desk, person(name), false)
    t.ok(await backups.isCurrent(account))
    await door.claimIdentity(account, person(name), 'add')
    await door.backUp(account)
    await keys.patients.stores[0].delete(account)
    t.same(await door.findAccounts(person(name)), [account], 'the backup has her file')
    return [...sent].map((each) => inspectTransaction(fromHex(each)).body.call)
  }
  instead = { node_info: async (send) => ({ ...(await send()), protocol: 3 }) }
  t.equal((await transactionsOf('before the vote'))[0], 'enrollUnclaimed')
  instead = {}
  t.same(await transactionsOf('plain'), ['registerRound'])

  await t.test(
    'her backup is staged during the search, and nothing is kept before its end',
    async (t) => {
      const staged = Promise.withResolvers()
      const searched = Promise.withResolvers()
      const subjects = []
      instead = {
        identity_account: (send) => searched.promise.then(send),
        chart_round(send, { items }) {
          subjects.push(fromHex(items[0].subject))
          return send().finally(staged.resolve)
        },
      }
      sent.clear()
      const enrolling = enrolUnclaimed(desk, person('early'), false)
      await staged.promise
      t.equal(await keys.tagKey(subjects[0]), undefined)
      t.same(await door.findAccounts(person('early')), [])
      t.equal(sent.size, 0)
      searched.resolve()
      t.same([await enrolling], subjects, 'it is staged once')
    },
  )
  instead = {}

  await t.test('a backup that was staged with other details is not used', async (t) => {
    const stage = backups.stage.bind(backups)
    t.capture(backups, 'stage', (backup) => stage({ ...backup, identity: person('another') }))
    t.same(await transactionsOf('changed'), ['registerRound'])
  })

  await t.test("another request's read of a new chart asks the quorum", async (t) => {
    const methods = []
    const { client: other } = clientWith((method) => void methods.push(method))
    shareRows(other)
    const account = await enrolUnclaimed(desk, person('read'), false)
    const { log } = await readStoredChart({ ...desk, client: other }, account)
    t.equal(log.head.revision, 1)
    t.ok(methods.includes('visit_rows'))
  })

  const twins = await Promise.allSettled(
    ['1980-01-02', '1980-01-03'].map((day) =>
      enrolUnclaimed(desk, person('twin', { birthDates: [day] }), false),
    ),
  )
  t.same(
    twins.flatMap(({ reason }) => reason?.code ?? []),
    ['PATIENT_MISMATCH'],
  )
  t.same(await door.duplicates(), [], 'of two who come with one number at once, one gets it')

  const at = (object, method) => () => t.capture(object, method, die)
  const asking = (calls) => () => void (instead = calls)
  const committed = async (send) => (await send()).round ?? committed(send)
  const deaths = [
    ['before the listing', 0, at(keys.patients, 'reserve')],
    ['before the keys', 0, at(keys.packs, 'put')],
    ['before the staging', 0, asking({ chart_round: die })],
    ['before the transaction', 0, asking({ chart_commit: die })],
    ['after the transaction', 1, asking({ chart_commit: (send) => committed(send).then(die) })],
    ['before the file', 1, at(keys.patients, 'putIfMissing')],
    ['before the mark', 1, at(keys.patients.labels, 'backedUp')],
  ]
  for (const [step, accounts, arrange] of deaths) {
    // Other details begin another enrolment, as an expired transaction does.
    for (const birthDates of [[], ['1980-01-02']]) {
      const name = `${step} ${birthDates.length}`
      const captured = arrange()
      await t.rejects(registerPatient(desk, person(name)), { code: 'CUSTODIAN_REFUSED' }, name)
      captured?.restore()
      instead = {}
      t.equal((await door.findAccounts(person(name))).length, accounts)
      const { account } = await registerPatient(desk, person(name, { birthDates }))
      t.same(await door.findAccounts(person(name)), [account])
      t.equal(
        (await getChartLog(client, account)).head.revision,
        1,
        'one backup, before any record',
      )
    }
  }

  // Her round commits late: before that call of her second enrolment, or after all of them.
  for (const moment of ['tx_send', 'chart_round', 'the end']) {
    const name = `pending until ${moment}`
    let commit
    instead = {
      chart_commit(send) {
        commit = () => committed(send)
        return die()
      },
    }
    await t.rejects(registerPatient(desk, person(name)), { code: 'CUSTODIAN_REFUSED' }, name)
    instead = { [moment]: (send) => commit().then(send) }
    const again = () => registerPatient(desk, person(name, { birthDates: ['1980-01-02'] }))
    if (moment !== 'the end') await t.rejects(again(), { code: 'PATIENT_MISMATCH' })
    const { account, isNew } = await again()
    t.equal(isNew, moment === 'the end')
    await commit()
    t.same(await keys.patients.find(person(name)), [account], 'one account has her number')
  }

  const withoutLast = (told) => ({
    ...told,
    receipts: told.receipts.filter(({ node }) => node < 4),
  })
  instead = { chart_round: (send) => send().then(withoutLast) }
  t.same(await transactionsOf('absent holder'), ['enrollUnclaimed', 'registerPack'])

  const failingRounds = (count) => ({
    chart_round: () => (count-- > 0 ? refuse('RPC_FORBIDDEN') : undefined),
  })
  instead = failingRounds(1)
  t.same(await transactionsOf('failed early staging'), ['registerRound'])
  instead = failingRounds(2)
  t.same(await transactionsOf('failed round'), ['enrollUnclaimed', 'registerRound'])

  await t.test('only a failed early staging drops the cached holders', async (t) => {
    const group = groupOf(client, {})
    const stage = backups.stage.bind(backups)
    const kept = []
    t.capture(backups, 'stage', async (backup) => {
      const before = await group.holders()
      await stage(backup)
      instead = {}
      kept.push(before === (await group.holders()))
    })
    const absent = { chart_round: (send) => send().then(withoutLast) }
    for (const calls of [{}, absent, failingRounds(1)]) {
      instead = calls
      await enrolUnclaimed(desk, person(`holders ${kept.length}`), false)
    }
    t.same(kept, [true, false, false])
  })

  let offered
  instead = {
    chart_round(_, { items, shares }) {
      offered = { items, shares }
      return die()
    },
  }
  await t.rejects(enrolUnclaimed(desk, person('offered'), false))
  instead = {}
  const [item] = offered.items
  const other = decode(newcomer, fromHex(item.newcomer))
  other.salt[0] ^= 1
  const offer = (fields) =>
    client.callSigned('chart_round', { ...offered, items: [{ ...item, newcomer: fields }] })
  t.match(await offer(toHex(encode(newcomer, other))), { refused: [0] }, 'the id must derive')
  await t.rejects(offer('00'), { code: 'RPC_PARAMS_INVALID' })
  t.equal((await offer(item.newcomer)).receipts.length, 4)

  t.capture(backups, 'stage', () => refuse('CODEC_VALUE_INVALID'))
  t.same(await transactionsOf('custodian that does not stage'), ['registerRound'])
  t.capture(backups, 'enrol', () => refuse('CODEC_VALUE_INVALID'))
  t.same(await transactionsOf('older custodian'), ['enrollUnclaimed', 'registerRound'])
}

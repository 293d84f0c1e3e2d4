// Tries each RPC method and gateway request as every kind of caller. The callers whom the row does
// not admit go first, so the success of the rightful caller shows that the object was there. Each
// caller who succeeded then tries again without a role, while suspended, and after its member's removal.
//
// A case has the row's `name`, and `send(caller)`. The `yield` returns the last success. Options:
//   at, peers  the members that are "the institution" (default: 1) and its other parties
//              With `peers: []` the request has no other party here, so every caller is refused.
//   by         the one admitted caller to try, for a request that cannot be repeated
//   secret     `[text, words]`: only callers with one of these words may find the text in the answer
//   orElse     more codes with which this request refuses a caller
//   stopsAt    the code that the rightful caller gets behind the guard, where success would take too long
//   only       the callers who can send the request at all
//   writes     the FHIR callers that may only read are not admitted
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import * as stele from '../../client/index.ts'
import { callersOf } from '../../primitives/authority/authority-callers.ts'
import { AUTHORITY } from '../../primitives/authority/authority.ts'
import { forEachBounded } from '../../primitives/bounded.ts'
import { ENDINGS, groundsOf } from './table-callers.ts'
import { FHIR_CASES, fhirCallers } from './table-fhir.ts'
import { startScene } from './table-network.ts'
import { PORTAL_CASES } from './table-portal.ts'
import { RPC_CASES } from './table-rpc.ts'

t.setTimeout(0)
const LONG = { timeout: 600_000 }
/** Both say "not found" about what is another's. */
const NO_AUTHORITY = [
  ...['RPC_UNAUTHENTICATED', 'RPC_FORBIDDEN', 'RPC_NOT_FOUND'],
  ...['GATEWAY_UNAUTHENTICATED', 'GATEWAY_FORBIDDEN', 'GATEWAY_NOT_FOUND', 401, 403, 404],
]
const BEARER = { name: 'bearer', words: ['bearer'] }

const scene = { t, ...(await startScene(t)) }
scene.fhirCallers = await fhirCallers(scene)
const signers = Object.values(scene.callers)
/** Each success so far, as `[case, caller]`. */
const served = []

const attempt = ({ send }, caller) =>
  send(caller).then(
    (value) => ({ value }),
    (error) => ({ error }),
  )
const textOf = ({ error }) => (error ? `${error.code} ${error.message.slice(0, 200)}` : 'succeeded')
const isAdmitted = (one, caller) =>
  groundsOf(one.row, caller, one).length > 0 && !(one.writes && caller.readsOnly)
const mayKnow = (one, caller) =>
  one.secret === undefined || groundsOf(one.secret[1].split(' '), caller, one).length > 0
const tells = ({ secret }, { value }) => JSON.stringify(value ?? '').includes(secret[0])
const isRightful = (one, caller) => isAdmitted(one, caller) && mayKnow(one, caller)

/** What is wrong with the answer to a caller who is not rightful. */
async function faultsFor(one, caller) {
  const outcome = await attempt(one, caller)
  const isRefused = [...NO_AUTHORITY, ...(one.orElse ?? [])].includes(outcome.error?.code)
  const isHarmless = !outcome.error && isAdmitted(one, caller) && !tells(one, outcome)
  return isRefused || isHarmless ? [] : [`${one.name}, ${caller.name}: ${textOf(outcome)}`]
}

function callersFor({ row, only }, all) {
  if (row.includes('anyone')) return [scene.callers.nobody]
  if (row.includes('bearer')) return [scene.callers.nobody, BEARER]
  return all.filter(({ name }) => only?.includes(name) ?? true)
}

async function run(one, all) {
  const { true: rightful = [], false: others = [] } = Object.groupBy(
    callersFor(one, all),
    (caller) => isRightful(one, caller),
  )
  const faults = (await Promise.all(others.map((caller) => faultsFor(one, caller)))).flat()
  const tried = rightful.filter(({ name }) => name === (one.by ?? name))
  const succeeded = []
  const failures = []
  let value
  for (const caller of tried) {
    const outcome = await attempt(one, caller)
    const isPastGuard = one.stopsAt ? outcome.error?.code === one.stopsAt : !outcome.error
    if (!isPastGuard || (one.secret && !tells(one, outcome))) {
      failures.push(`${caller.name}: ${textOf(outcome)}`)
      continue
    }
    succeeded.push(caller)
    served.push([one, caller])
    value = outcome.value
  }
  const groundsIn = (list) => new Set(list.flatMap((caller) => groundsOf(one.row, caller, one)))
  const unused = groundsIn(tried).difference(groundsIn(succeeded))
  const admitsSomebody = callersOf(one.row).length > 0 && one.peers?.length !== 0
  if (unused.size > 0 || (succeeded.length === 0 && admitsSomebody))
    faults.push(`no success as ${[...unused]}`, ...failures)
  return { faults, value }
}

for (const [section, parts, callers] of [
  ['rpc', RPC_CASES, signers],
  ['portal', PORTAL_CASES, signers],
  ['fhir', FHIR_CASES, scene.fhirCallers],
]) {
  const tried = []
  for (const part of parts) {
    await t.test(`${section}: ${part.name}`, LONG, async (t) => {
      const cases = part(scene)
      for (let next = await cases.next(); !next.done;) {
        const { name } = next.value
        const { faults, value } = await run(
          { ...next.value, row: AUTHORITY[section][name] },
          callers,
        )
        t.same(faults, [], name)
        tried.push(name)
        next = await cases.next(value)
      }
    })
  }
  t.same(
    tried.sort(),
    Object.keys(AUTHORITY[section]).sort(),
    `each row has a case in table-${section}.ts`,
  )
}

await t.test("the gateway's log names the staff for whom it acted, and no patient", async (t) => {
  const text = readFileSync(join(scene.net.folderOf(1), 'gateway.log'), 'utf8')
  const lines = text
    .split('\n')
    .filter((line) => line.includes('answered a request'))
    .map((line) => JSON.parse(line))
  const isLogged = ([{ name }, { id, words }]) =>
    lines.some(
      ({ method, account, status }) =>
        method === name.replace(' with subject', '') &&
        status === 200 &&
        account === (id && !words.includes('anyPatient') ? stele.toHex(id) : undefined),
    )
  const own = served.filter(
    ([{ name, at, stopsAt }]) => name in AUTHORITY.portal && at?.[0] === 1 && !stopsAt,
  )
  t.ok(own.length > 100)
  t.same(
    own.filter((each) => !isLogged(each)).map(([{ name }]) => name),
    [],
  )
  t.notMatch(text, new RegExp(`${stele.toHex(scene.callers.patient.id)}|Silva|MRN-|Adler`))
})

/** Repeats the successes of the callers for whom `isAffected` holds, where they are no longer rightful. */
async function repeat(t, ending, isAffected) {
  const due = served
    .filter(([one, caller]) => isAffected(caller, one))
    .map(([one, caller]) => [one, { ...caller, words: ENDINGS[ending](caller, one.row) }])
    .filter(([one, caller]) => !isRightful(one, caller))
  const faults = []
  await forEachBounded(due, 8, async (each) => faults.push(...(await faultsFor(...each))))
  t.ok(due.length > 0)
  t.same(faults, [])
}

const accounts = [...signers, ...scene.fhirCallers].filter(
  ({ id, words }) => id && !words.includes('member'),
)
const sendFor = (list, name, args) =>
  Promise.all(
    list.map(({ member, id }) => scene.send(scene.office(member), name, { account: id, ...args })),
  )
/** Every node and gateway has the change once a later read of each has it. */
const settled = () =>
  Promise.all(
    [1, 2, 3, 4].map((member) =>
      scene.office(member).callSigned('chart_erasures', { consistency: 'linearizable' }),
    ),
  )

await t.test('a withdrawn role', LONG, async (t) => {
  const staff = accounts.filter(({ role }) => role)
  await sendFor(staff, 'identity.decertify', { attribute: 'role' })
  await settled()
  await repeat(t, 'without a role', ({ role }) => role)
  await Promise.all(staff.map(scene.certify))
})

await t.test('a suspended account', LONG, async (t) => {
  await sendFor(accounts, 'identity.suspend')
  await settled()
  await repeat(t, 'suspended', (caller) => accounts.includes(caller))
  // An anonymous account cannot be resumed.
  const lasting = accounts.filter(({ words }) => !words.includes('anonymous'))
  await sendFor(lasting, 'identity.resume', { without: [] })
})

await t.test("a removed member's accounts", LONG, async (t) => {
  await scene.remove(4)
  // Its own gateway has no node any more.
  await repeat(
    t,
    'of a removed member',
    ({ member }, { name, at }) => member === 4 && !(name in AUTHORITY.portal && at[0] === 4),
  )
})

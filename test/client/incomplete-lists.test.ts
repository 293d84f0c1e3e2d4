// An unreadable part of the audit archive hides no recent notice, and every list says what it may lack.
import t from 'tap'
import { chooseWithoutIds, printWards } from '../../cli/commands/guardian/wards.ts'
import { report } from '../../cli/support/options/family-options.ts'
import { familyText } from '../../cli/support/text/family-text.ts'
import { keysFromSeeds } from '../../client/account.ts'
import { listWards } from '../../client/actions/family/get-family.ts'
import { listAllNotices, listNotices } from '../../client/actions/family/notices.ts'
import { createClient } from '../../client/create-client.ts'
import { chainFromGenesis } from '../../client/chain.ts'
import { toHex } from '../../primitives/bytes.ts'
import { guardiansEvents } from '../../primitives/calls/guardians.ts'
import { encode } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import { SampleChain } from '../../docs/reference/spec/sample-chain.ts'

const id = new Uint8Array(32).fill(7)
const chain = chainFromGenesis(new SampleChain().genesis)
const account = { id, ...keysFromSeeds(id, id) }
const data = toHex(encode(guardiansEvents.vetoed, { subject: id }))
const vetoAt = (height) => ({
  transaction: toHex(id),
  height,
  position: 0,
  timeMs: height,
  contract: 'guardians',
  name: 'vetoed',
  data,
  asOfficer: false,
})

const whole = () => ({ items: [vetoAt(1), vetoAt(9)], more: false })
const failing = (code) => (params) => {
  if (!params.skipUnreadable) throw new SteleError({ code, message: 'planted' })
  return { items: [vetoAt(9)], more: false, incomplete: true }
}

function connect(...answers) {
  const nodes = answers.map((answer) => ({ request: async (_method, sign) => answer(sign()) }))
  return createClient({ transport: { ...nodes[0], nodes: () => nodes }, chain, account })
}
const summary = ({ notices }) => notices.map(({ height, disputed }) => [height, disputed])

t.test('recent notices are listed although the archive fails', async (t) => {
  for (const code of ['TRAIL_ARCHIVE_UNREADABLE', 'VAULT_UNAVAILABLE']) {
    const client = connect(failing(code))
    const list = await listNotices(client)
    t.same(summary(list), [[9, false]])
    t.same(list.unread, [client.signer().id])
    await t.rejects(listAllNotices(client), { code: 'TRAIL_ARCHIVE_UNREADABLE' })
  }
})

t.test('one node with the whole archive completes the list, and is not outvoted', async (t) => {
  const broken = failing('VAULT_UNAVAILABLE')
  const list = await listNotices(connect(broken, broken, whole))
  t.same(summary(list), [
    [1, false],
    [9, false],
  ])
  t.same(list.unread, [])
})

t.test('the caller learns that wards may be missing', async (t) => {
  let calls = 0
  await listWards(
    connect(() => ({ items: [], incomplete: true })),
    { onIncomplete: () => calls++ },
  )
  t.equal(calls, 1)
})

/** Runs a part of a command, and returns what it printed and its exit code. */
async function outcomeOf(work) {
  const { stdout, stderr, exitCode } = process
  const usual = [stdout.write, stderr.write]
  const printed = { stdout: '', stderr: '' }
  for (const name of ['stdout', 'stderr'])
    process[name].write = (text) => void (printed[name] += text)
  process.exitCode = 0
  try {
    await work()
    return { ...printed, code: process.exitCode }
  } finally {
    stdout.write = usual[0]
    stderr.write = usual[1]
    process.exitCode = exitCode
  }
}

const personWith = (answer) => ({
  client: connect(() => answer),
  wallet: {
    relations: [{ index: 0, account: id }],
    account: () => account,
    wards: { list: () => [], named: () => [] },
  },
})

t.test('`guardian list` does not call an incomplete list empty', async (t) => {
  const list = (answer, asJson) => outcomeOf(() => printWards(personWith(answer), asJson))
  const complete = await list({ items: [] }, false)
  const asText = await list({ items: [], incomplete: true }, false)
  const asJson = await list({ items: [], incomplete: true }, true)
  const stderr =
    'incomplete: a part of the audit archive cannot be read, so people may be missing\n'
  t.strictSame(complete, { stdout: 'nobody has named you\n', stderr: '', code: 0 })
  t.strictSame(asText, { stdout: 'nobody was found\n', stderr, code: 5 })
  t.strictSame(asJson, { stdout: '[]\n', stderr, code: 5 })
})

t.test('`guardian accept` guesses nobody from an incomplete list', async (t) => {
  const wards = [{ subject: id, member: 1, label: null, isGuardian: true }]
  const choose = (isIncomplete) =>
    chooseWithoutIds(personWith({}), { wards, isIncomplete }, 'ana', {})
  t.same(await choose(false), wards)
  await t.rejects(choose(true), { message: /^give the ids of this person's accounts/ })
})

t.test('`guardian status` says that requests may be missing', async (t) => {
  const family = { subject: id, circle: null, representatives: [], petitions: [] }
  function status(incomplete, json) {
    const outcomes = [{ member: 1, account: id, value: { ...family, incomplete } }]
    const options = { json, field: 'family', isIncomplete: incomplete }
    return outcomeOf(() => report({ chain }, outcomes, options, familyText))
  }
  const complete = await status(undefined, false)
  const asText = await status(true, false)
  const asJson = await status(true, true)
  t.match(complete.stdout, /no open requests\n$/)
  t.match(asText.stdout, /INCOMPLETE: requests older than 90 days/)
  t.notMatch(asText.stdout, /no open requests/)
  t.has(JSON.parse(asJson.stdout), {
    complete: false,
    accounts: [{ family: { incomplete: true } }],
  })
  t.same([complete.code, asText.code, asJson.code], [0, 5, 5])
})

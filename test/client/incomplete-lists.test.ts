// An unreadable part of the audit archive hides no recent notice, and every list says what it may lack.
import t from 'tap'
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

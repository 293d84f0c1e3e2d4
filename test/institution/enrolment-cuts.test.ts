// Cuts an enrolment off at each of its requests to the custodian and the node, twice in a row, and
// then lets it finish. The card must have exactly one account.
import t from 'tap'
import { institutionAccount } from '../../client/account.ts'
import { chainFromGenesis } from '../../client/chain.ts'
import { createClient } from '../../client/create-client.ts'
import { enrol } from '../../institution/enrolment/enrolment.ts'
import { SteleError } from '../../primitives/error.ts'
import { createSigner, ed25519KeyId } from '../../primitives/signature.ts'
import { FakeNode, seed } from '../client/fake-node.ts'
import { openDoor } from '../helpers/custodian-door.ts'

/** The custodian's memory, its keeping of the transaction, the sending, the wait and the receipt. */
const REQUESTS = 5
/** Each request has a point before it arrives, and one before its answer does. */
const POINTS = Array.from({ length: 2 * REQUESTS }, (_, point) => point)
/** What stops answering at that point: everything, as if the desk were killed, or the custodian. */
const CUTS = POINTS.flatMap((point) => [
  { point, parts: ['custodian', 'node'] },
  { point, parts: ['custodian'] },
])
const FAILURES = { custodian: 'CUSTODIAN_UNREACHABLE', node: 'TEST_DESK_KILLED' }

const { client: custodian, keys } = await openDoor(t)

function deskOf(node, cut = { point: Infinity, parts: [] }) {
  let passed = 0
  function pass(part) {
    if (passed++ < cut.point || !cut.parts.includes(part)) return
    throw new SteleError({ code: FAILURES[part], message: 'the connection was cut' })
  }
  const through =
    (part, target, method) =>
    async (...args) => {
      pass(part)
      return target[method](...args).finally(() => pass(part))
    }
  const transport = {
    name: node.name,
    nodes: () => [transport],
    request: through('node', node, 'request'),
  }
  const account = institutionAccount(node.chain, 1, seed(1), seed(1))
  return {
    member: 1,
    client: createClient({ transport, chain: chainFromGenesis(node.genesis), account }),
    door: {
      enrolment: through('custodian', custodian, 'enrolment'),
      keepEnrolment: through('custodian', custodian, 'keepEnrolment'),
    },
    passed: () => passed,
  }
}

const signKey = ed25519KeyId(createSigner(seed(10)).publicKey)
const newCard = () => ({
  signKey,
  sealKey: crypto.getRandomValues(new Uint8Array(32)),
  tagKey: seed(12),
})

t.test('the points cover a whole enrolment', async (t) => {
  const desk = deskOf(new FakeNode())
  await enrol(desk, 'clinician', newCard())
  t.equal(desk.passed(), POINTS.length)
})

for (const kind of ['patient', 'clinician']) {
  t.test(`a ${kind} has one account, wherever two attempts were cut off`, async (t) => {
    for (const [i, first] of CUTS.entries()) {
      // After each first cut, the custodian is away for a whole attempt, or there is another cut.
      for (const second of [CUTS[1], CUTS[(7 * i + 3) % CUTS.length]]) {
        const node = new FakeNode()
        const card = newCard()
        const told = []
        for (const cut of [first, second]) {
          try {
            told.push((await enrol(deskOf(node, cut), kind, card)).account)
          } catch (error) {
            if (!Object.values(FAILURES).includes(error.code)) throw error
          }
        }
        const { account } = await enrol(deskOf(node), kind, card)
        t.strictSame(
          // This node makes one block for each transaction that is new to it.
          { accounts: node.height, told, tagKey: await keys.tagKey(account) },
          {
            accounts: 1,
            told: told.map(() => account),
            tagKey: kind === 'patient' ? card.tagKey : undefined,
          },
          JSON.stringify([first, second]),
        )
      }
    }
  })
}

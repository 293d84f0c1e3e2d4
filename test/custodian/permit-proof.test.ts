// The custodian's own node always answers that a format 1 permit holds. Proofs must decide.
import t from 'tap'
import { releaseKeys } from '../../custodian/release/key-release.ts'
import { provenVerdict } from '../../custodian/release/permit-proof.ts'
import { webRandom } from '../../client/platform.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { ROLES } from '../../primitives/calls/index.ts'
import { encode } from '../../primitives/codec.ts'
import { signedHeadBytes } from '../../primitives/signed-head.ts'
import { stateBundles } from '../../primitives/state-bundle.ts'
import { createSealKeyPair } from '../../privacy/seal.ts'
import { attester, seed } from '../client/fake-node.ts'
import { ChartWorld } from '../helpers/worlds/chart-world.ts'
import { sectionOf } from '../helpers/contract-world.ts'
import { provingNode } from '../helpers/worlds/proving-node.ts'

const HEAD = 20
/** The time of every block that the node certifies, and of the custodian's clock. */
const BLOCK_MS = 1_800_000_000_000n

function scene() {
  const world = new ChartWorld()
  world.block([], BLOCK_MS - world.timeMs)
  world.certify(2, world.doctor.account, 'role', ROLES.physician)
  const record = world.fresh()
  const subject = world.patient.account
  const section = sectionOf('one')
  world.call(world.hospital, 'records', 'register', world.registration(subject, record, [section]))
  const consent = world.grant()
  const readerKey = createSealKeyPair(webRandom).publicKey
  const { decision: permit } = world.askOne(record, { sections: [0], readerKey })
  const { chain, node, client, show } = provingNode(world)
  const nowMs = () => Number(world.timeMs)
  const posted = []
  const headOf = (id, request, nonce) => {
    const content = {
      nonce,
      request,
      node: id,
      height: BigInt(HEAD),
      block: seed(8),
      term: 1,
      timeMs: 5n,
    }
    const signature = toHex(attester(id).sign(signedHeadBytes(chain.id, content)))
    return { node: id, height: HEAD, hash: toHex(seed(8)), term: 1, timeMs: 5, signature }
  }
  const { commitment } = section
  const key = { key: seed(51), salt: seed(52), plaintextDigest: seed(53) }
  const parts = {
    chain,
    random: webRandom,
    nowMs,
    keys: { get: async () => [{ section: 0, commitment, key }] },
    node: {
      releaseCheck: async (request, nonce) => ({
        release: true,
        code: 'OK',
        checkedAt: { height: HEAD },
        heads: [1, 2, 3].map((id) => headOf(id, request, nonce)),
      }),
      provenVerdict: (of, height) => provenVerdict({ ...client, nowMs }, of, height),
      sections: async () => new Map([[0, section]]),
      mailboxPut: async (entry) => posted.push(entry),
    },
  }
  const release = () => releaseKeys(parts, permit)
  return { world, record, subject, consent, node, show, posted, release }
}

t.test('a permit that the proofs uphold gets its key', async (t) => {
  const { show, posted, release } = scene()
  show(HEAD)
  t.same(await release(), { state: 'released', sections: 1 })
  t.equal(posted.length, 1)
})

const CLOSINGS = {
  BASIS_GONE: [({ world, consent }) => world.revoke(consent)],
  REQUESTER_SUSPENDED: [
    ({ world }) =>
      world.call(world.institution(2), 'identity', 'suspend', { account: world.doctor.account })
        .code,
  ],
  NOT_FOUND: [
    ({ world, subject, record }) =>
      world.call(world.hospital, 'charts', 'withdraw', {
        subject,
        records: [record],
        reason: 'duplicate',
      }).code,
    ({ world, subject, record }) =>
      world.call(world.patient, 'charts', 'erase', { subject, records: [record] }).code,
    ({ world, subject }) => world.call(world.patient, 'charts', 'eraseAll', { subject }).code,
  ],
}

t.test('no key leaves after a revocation, suspension, withdrawal or erasure', async (t) => {
  for (const [code, closings] of Object.entries(CLOSINGS)) {
    for (const close of closings) {
      const made = scene()
      t.equal(close(made), 'OK')
      made.show(HEAD)
      t.same(await made.release(), { state: 'ended', code })
      t.same(made.posted, [])
    }
  }
})

t.test('a true proof from before the revocation gets no key', async (t) => {
  const { world, consent, show, posted, release } = scene()
  show(HEAD - 1)
  world.revoke(consent)
  await t.rejects(release(), { code: 'CUSTODIAN_PROOF_STALE', retryable: true })
  t.same(posted, [])
})

t.test('the old rows under a new certificate get no key', async (t) => {
  const { world, consent, node, show, posted, release } = scene()
  const before = new Map(world.state.entries)
  world.revoke(consent)
  show(HEAD)
  node.intercept = (method, { keys }) => {
    if (method !== 'chain_proofs') return undefined
    const proven = node.prove(keys.map(fromHex))
    const entries = proven.entries.map((each) => ({
      ...each,
      value: before.get(toHex(each.key)) ?? null,
    }))
    return { proof: toHex(encode(stateBundles, { ...proven, entries })) }
  }
  await t.rejects(release(), { code: 'PROOF_STATE_INVALID' })
  t.same(posted, [])
})

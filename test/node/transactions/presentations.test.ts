// Presentations are verified on a thread of their own, and under a quota for each member.
import { once } from 'node:events'
import t from 'tap'
import { VerifierPool } from '../../../node/signatures/verifier.ts'
import { PRESENTATION_QUOTA } from '../../../node/transactions/presentation-quota.ts'
import { PresentationQuota } from '../../../node/transactions/presentation-quota.ts'
import { presentationItem } from '../../../privacy/credentials/presentation.ts'
import { bytes32, signerOf } from '../../helpers/contract-world.ts'
import { CredentialWorld } from '../../helpers/worlds/credential-world.ts'

t.test('a flood of bad proofs holds up neither signatures nor the proofs in a block', async (t) => {
  const world = new CredentialWorld()
  const [{ args }, other] = ['lee', 'max'].map((name) => world.prove(world.issue(name)))
  const good = presentationItem(world.anchors, args)
  const bad = { ...good, signature: other.args.proof }
  const signer = signerOf('anyone')
  const message = bytes32('message')
  const signed = { publicKey: signer.publicKey, message, signature: signer.sign(message) }
  const pool = new VerifierPool()
  t.teardown(() => pool.stop())
  const refused = t.rejects(pool.verifyUnseen([good]), { code: 'VERIFIER_FAILED' })
  const [worker] = await once(process, 'worker')
  // The rest runs on the thread that replaces this one.
  await Promise.all([worker.terminate(), refused])
  const order = []
  const ask = async (name, verdicts) => order.push(`${name} ${await verdicts}`)
  await Promise.all([
    ...[1, 2, 3].map(() => ask('flood', pool.verifyBatch([bad], true))),
    ask('block', pool.verifyUnseen([good])),
    ask('signature', pool.verifyBatch([signed], true)),
  ])
  t.same(order, ['signature true', 'flood false', 'block true', 'flood false', 'flood false'])
  t.same([pool.knows(good), pool.knows(bad)], [true, false], 'execution finds the verdict')
})

t.test("one member's flood uses up only its own quota, which then comes back", async (t) => {
  let nowMs = 1_000
  const quota = new PresentationQuota({ monotonicMs: () => nowMs })
  for (let count = 0; count < PRESENTATION_QUOTA.burst; count++) quota.take(1)
  t.throws(() => quota.take(1), { code: 'CONSENSUS_BUSY', retryable: true })
  t.doesNotThrow(() => quota.take(2))
  nowMs += PRESENTATION_QUOTA.pauseMs
  t.doesNotThrow(() => quota.take(1))
  t.throws(() => quota.take(1), { code: 'CONSENSUS_BUSY' })
})

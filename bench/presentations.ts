/** How long a node takes to verify a presentation, against the library's own call. */
import { withLibrary, type Library } from '#bbs'
import { webRandom } from '../client/platform.ts'
import { VerifierPool } from '../node/signatures/verifier.ts'
import { invariant } from '../primitives/assert.ts'
import { SLOTS } from '../primitives/calls/credentials.ts'
import type { SignatureItem } from '../primitives/signature.ts'
import { commitToSecret, scalarOf, signCredential } from '../privacy/credentials/credential.ts'
import { issuerKeys } from '../privacy/credentials/keys.ts'
import { dealOpeningKey } from '../privacy/credentials/opening.ts'
import {
  present,
  presentationItem,
  verifyPresentation,
} from '../privacy/credentials/presentation.ts'
import type { Sizes } from './options.ts'
import type { Row } from './report.ts'

type Arguments = Parameters<Library['verifyCompositeProofG1WithDeconstructedProofSpec']>
const PER_RUN = 16

/** Searches of different researchers of one institution, each with role and licence disclosed. */
function presentations(count: number): SignatureItem[] {
  const random = (length = 32): Uint8Array => webRandom.bytes(length)
  const { credential: key } = issuerKeys(random())
  const { openingKey } = dealOpeningKey([1, 2, 3], 2, webRandom).settings
  const anchors = { chain: random(), issuerKey: key.publicKey, openingKey, declared: [] }
  const values = Array.from({ length: SLOTS }, () => 1)
  const use = { kind: 'search', purpose: 'HRESCH', target: new Uint8Array(32) } as const
  return Array.from({ length: count }, () => {
    const secret = scalarOf(random())
    const certified = { account: random(), day: 1, values, declared: [] }
    const { commitment } = commitToSecret(secret, certified.account)
    const held = {
      ...certified,
      issuer: 1,
      secret,
      signature: signCredential(key, commitment, certified),
    }
    const asked = { use, signKey: random(33), slots: [0, 3] }
    return presentationItem(anchors, present(anchors, held, asked, random()))
  })
}

/** What Stele passes to the library's verification, so that this call can be timed alone. */
const argumentsFor = (item: SignatureItem): Arguments =>
  withLibrary((bbs) => {
    const verify = bbs.verifyCompositeProofG1WithDeconstructedProofSpec
    let passed: Arguments | undefined
    const spy = (...args: Arguments) => verify(...(passed = args))
    Object.assign(bbs, { verifyCompositeProofG1WithDeconstructedProofSpec: spy })
    verifyPresentation(item)
    Object.assign(bbs, { verifyCompositeProofG1WithDeconstructedProofSpec: verify })
    return passed!
  })

async function msOf(verify: () => Promise<boolean> | boolean): Promise<number> {
  const startMs = performance.now()
  invariant(await verify(), 'an honest presentation holds')
  return performance.now() - startMs
}

export async function measurePresentations({ runs }: Sizes): Promise<Row[]> {
  const pool = new VerifierPool()
  const values: number[] = []
  const library: number[] = []
  for (let run = 0; run <= runs; run++) {
    let own = 0
    let alone = 0
    // In turn, so that a change in the machine's speed hits both alike.
    for (const item of presentations(PER_RUN)) {
      const args = argumentsFor(item)
      own += await msOf(async () => (await pool.verifyBatch([item], true))[0]!)
      alone += await msOf(() =>
        withLibrary(
          (bbs) => bbs.verifyCompositeProofG1WithDeconstructedProofSpec(...args).verified,
        ),
      )
    }
    values.push(own / PER_RUN)
    library.push(alone / PER_RUN)
  }
  await pool.stop()
  // The first run starts the thread and compiles the library.
  const reference = { name: "the library's call alone", values: library.slice(1) }
  const figure = "verifying a presentation on a node's thread"
  return [{ figure, unit: 'ms', values: values.slice(1), reference, goal: { ratioAtMost: 1.2 } }]
}

// A search world in which member 2 issues credentials, and member 3 relays their proofs.
import { policyInForce } from '../../../contracts/policy/in-force.ts'
import { readParameters } from '../../../contracts/membership/members.ts'
import { LICENCES, ROLES } from '../../../primitives/calls/attributes.ts'
import { anonymousAccountId, SLOTS } from '../../../primitives/calls/credentials.ts'
import { ed25519KeyId } from '../../../primitives/signature.ts'
import {
  commitToSecret,
  scalarOf,
  signCredential,
} from '../../../privacy/credentials/credential.ts'
import { issuerKeys } from '../../../privacy/credentials/keys.ts'
import { dealOpeningKey } from '../../../privacy/credentials/opening.ts'
import { present } from '../../../privacy/credentials/presentation.ts'
import { DAY_MS } from './chart-world.ts'
import { bytes32, signerOf } from '../contract-world.ts'
import { setFeature } from './features.ts'
import { SearchWorld, seededBytes } from './search-world.ts'

export const KEYS = issuerKeys(bytes32('issuer'))
export const DEALT = dealOpeningKey([1, 2, 3, 4], 3, seededBytes('ceremony'))
export const ROLE = 0
export const SPECIALTY = 1
export const LICENCE = 3
export const FIRST_DECLARED = 4
export const SEARCH = { kind: 'search', purpose: 'HRESCH', target: new Uint8Array(32) }

export class CredentialWorld extends SearchWorld {
  relay = this.institution(3)
  #keys = 0

  constructor() {
    super()
    setFeature(this, 'credentials', DEALT.settings)
    this.publishKeys(KEYS)
  }

  publishKeys({ credential, attestation }) {
    const args = { credentialKey: credential.publicKey, attestationKey: attestation.publicKey }
    return this.call(this.institution(2), 'credentials', 'publish', args).code
  }

  get anchors() {
    const { policy } = policyInForce(this.reader, readParameters(this.reader))
    const keys = { issuerKey: KEYS.credential.publicKey, openingKey: DEALT.settings.openingKey }
    return { chain: this.chain, ...keys, declared: policy.attributes }
  }

  get readOfPatient() {
    return { kind: 'read', purpose: 'HRESCH', target: this.patient.account }
  }

  /** Today's credential. `others` are further values, by slot. */
  issue(name, role = 'researcher', others = {}) {
    const account = bytes32(`account ${name}`)
    const secret = scalarOf(bytes32(`secret ${name}`))
    const bySlot = { [ROLE]: ROLES[role], [LICENCE]: LICENCES.active, ...others }
    const values = Array.from({ length: SLOTS }, (_, slot) => bySlot[slot] ?? 0)
    const certified = { account, day: Number(this.timeMs / DAY_MS), values }
    const { commitment } = commitToSecret(secret, account)
    const { declared } = this.anchors
    const signature = signCredential(KEYS.credential, commitment, { ...certified, declared })
    return { ...certified, issuer: 2, secret, signature }
  }

  /** A presentation, and the actor whose account it would create. */
  prove(held, use = SEARCH, slots = [ROLE, LICENCE]) {
    const signer = signerOf(`one-time ${++this.#keys}`)
    const signKey = ed25519KeyId(signer.publicKey)
    const args = present(this.anchors, held, { use, signKey, slots }, this.fresh())
    return { args, account: anonymousAccountId(signKey), signer }
  }

  relayed(args) {
    return this.call(this.relay, 'credentials', 'present', args).code
  }

  anonymous(...how) {
    const actor = this.prove(...how)
    const code = this.relayed(actor.args)
    if (code !== 'OK') throw new Error(code)
    return actor
  }
}

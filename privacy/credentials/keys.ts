/** An institution's BBS keys, and what every proof with the library needs. */
import { withLibrary, type Library } from '#bbs'
import type { BbsSigParams } from '@docknetwork/crypto-wasm'
import { concatBytes, utf8Bytes } from '../../primitives/bytes.ts'

export const CREDENTIAL_LABEL = 'stele/credential/v1'
export const ATTESTATION_LABEL = 'stele/attestation/v1'

export interface KeyPair {
  readonly secretKey: Uint8Array
  readonly publicKey: Uint8Array
}

export type IssuerKeys = Readonly<Record<'credential' | 'attestation', KeyPair>>

const known = new Map<string, BbsSigParams>()

/** Generators for `count` messages. They are hashed from the label, so nobody has a trapdoor. */
export function signatureParams(label: string, count: number): BbsSigParams {
  const key = `${count} ${label}`
  let params = known.get(key)
  if (params === undefined) {
    params = withLibrary((bbs) => bbs.bbsGenerateSignatureParams(count, utf8Bytes(label)))
    known.set(key, params)
  }
  return params
}

export function issuerKeys(seed: Uint8Array): IssuerKeys {
  const pairFor = (label: string): KeyPair =>
    withLibrary((bbs) => {
      const secretKey = bbs.bbsGenerateSigningKey(concatBytes(seed, utf8Bytes(label)))
      const publicKey = bbs.bbsGeneratePublicKey(secretKey, signatureParams(label, 1))
      return { secretKey, publicKey }
    })
  return { credential: pairFor(CREDENTIAL_LABEL), attestation: pairFor(ATTESTATION_LABEL) }
}

/**
 * False also for malformed input, on which the library throws a string or traps. A trap counts only
 * if a new instance traps too, so that the verdict does not depend on earlier calls.
 */
export function holds(check: (library: Library) => { readonly verified: boolean }): boolean {
  for (let attempt = 1; ; attempt++) {
    try {
      return withLibrary(check).verified
    } catch (error) {
      const isTrap = error instanceof Error && error.name === 'RuntimeError'
      if (!isTrap && typeof error !== 'string') throw error
      if (!isTrap || attempt === 2) return false
    }
  }
}

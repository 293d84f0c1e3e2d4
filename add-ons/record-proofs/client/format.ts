/** A challenge or a proof as one word of text, which a file or the fragment of a link carries. */
import { bytes, decode, encode, struct, u32 } from '../../../primitives/codec.ts'
import type { Infer, Schema } from '../../../primitives/codec.ts'
import { genesisSchema } from '../../../primitives/genesis.ts'
import { proofBundle } from '../../../primitives/proof-bundle.ts'
import { factError } from '../../../privacy/record-proofs/errors.ts'
import { challengeSchema, type Challenge } from '../../../privacy/record-proofs/presentation.ts'
import type { Statement } from '../../../privacy/record-proofs/statement.ts'

/** Characters. A proof from four members has under 10,000. */
export const PROOF_TEXT_MAX = 512 * 1024
const PROOF = 'stele-proof-1.'
const CHALLENGE = 'stele-challenge-1.'

const recordProof = struct({
  challenge: challengeSchema,
  member: u32,
  day: u32,
  /** With it, the chain id alone is enough as a trust anchor. */
  genesis: genesisSchema,
  /** Proves the member's attestation key, from genesis through every change of members. */
  issuer: proofBundle,
  proof: bytes({ max: 4096 }),
})
export type RecordProof = Infer<typeof recordProof>

function write<T>(prefix: string, schema: Schema<T>, value: T): string {
  const binary = Array.from(encode(schema, value), (byte) => String.fromCharCode(byte)).join('')
  return prefix + btoa(binary).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '')
}

/** Finds the word anywhere in `text`, also if a mail program has wrapped it over lines. */
function read<T>(
  prefix: string,
  schema: Schema<T>,
  text: string,
  refuse: (cause?: unknown) => Error,
): T {
  const [word] = /^[\w-]+(?:\r?\n[\w-]+)*/.exec(text.split(prefix, 2)[1] ?? '') ?? []
  if (word === undefined) throw refuse()
  const lines = word.split(/\r?\n/)
  let fault: unknown
  // The last line may be the start of other text.
  for (const count of [lines.length, lines.length - 1]) {
    try {
      const binary = atob(lines.slice(0, count).join('').replaceAll('-', '+').replaceAll('_', '/'))
      return decode(
        schema,
        Uint8Array.from(binary, (letter) => letter.charCodeAt(0)),
      )
    } catch (cause) {
      fault ??= cause
    }
  }
  throw refuse(fault)
}

/** The verifier keeps the result, gives it to the patient, and accepts one proof for it. */
export const newChallenge = (statement: Statement): string =>
  write(CHALLENGE, challengeSchema, {
    statement,
    nonce: crypto.getRandomValues(new Uint8Array(16)),
  })

export const readChallenge = (text: string): Challenge =>
  read(CHALLENGE, challengeSchema, text.slice(0, PROOF_TEXT_MAX), (cause) =>
    factError('FACT_INPUT_INVALID', 'this is not a whole challenge', cause),
  )

export const writeProof = (proof: RecordProof): string => write(PROOF, recordProof, proof)

export function readProof(text: string): RecordProof {
  if (text.length > PROOF_TEXT_MAX)
    throw factError('PROOF_FACT_TOO_LARGE', `a proof has at most ${PROOF_TEXT_MAX} characters`)
  return read(PROOF, recordProof, text, (cause) =>
    factError('PROOF_FACT_MALFORMED', 'this is not a whole proof about a record', cause),
  )
}

export const challengeLink = (portal: string, challenge: string): string =>
  `${portal}/#/proofs?${challenge}`
export const proofLink = (portal: string, proof: string): string => `${portal}/#/check?${proof}`

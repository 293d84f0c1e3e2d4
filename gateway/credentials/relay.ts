/**
 * Submits anyone's presentation of an anonymous credential, under the institution's own account.
 */
import { sendAndWait } from '../../client/actions/wait-for-receipt.ts'
import { resultOf } from '../../client/failed-call.ts'
import { CREDENTIALS_CODES, type CredentialsCode } from '../../contracts/credentials/codes.ts'
import { claimFault } from '../../contracts/credentials/presenting.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import { toHex } from '../../primitives/bytes.ts'
import { presentation, type Presentation } from '../../primitives/calls/credentials.ts'
import { decode } from '../../primitives/codec.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import type { GatewayContext } from '../core/context.ts'
import { Refusal } from '../core/refusal.ts'

const refusal = (code: CredentialsCode): Refusal => new Refusal(422, code, CREDENTIALS_CODES[code])

function decoded(bytes: Uint8Array): Presentation {
  try {
    return decode(presentation, bytes)
  } catch (error) {
    throw errorCode(error)?.startsWith('CODEC_') ? refusal('PRESENTATION_INVALID') : error
  }
}

/**
 * Returns the transaction's id once it is final. The node verifies the proof before it accepts the
 * transaction, and the rest is checked here, so that a stranger cannot fill blocks with failures.
 */
export function relay(context: GatewayContext, bytes: Uint8Array): Promise<string> {
  const args = decoded(bytes)
  // The lock makes a duplicate wait, so that it finds the first one's account and is refused here.
  return context.locks.run(`presentation ${toHex(args.claim.signKey)}`, () => send(context, args))
}

async function send({ institution }: GatewayContext, args: Presentation): Promise<string> {
  // An issuer's key or an account may be only a moment old, so the read is linearizable.
  const fault = await remoteState(institution.client, 'linearizable').read((reader) =>
    claimFault(reader, args.claim, BigInt(Date.now())),
  )
  if (fault !== undefined) throw refusal(fault)
  try {
    const call = { contract: 'credentials', call: 'present', args } as const
    return toHex((await sendAndWait(institution.client, call)).id)
  } catch (error) {
    if (!(error instanceof SteleError)) throw error
    if (error.code === 'TX_PROOF_INVALID') throw refusal('PRESENTATION_INVALID')
    if (error.code === 'CONSENSUS_BUSY')
      throw new Refusal(429, 'GATEWAY_RATE_LIMITED', error.message)
    const result = resultOf(error) ?? ''
    throw Object.hasOwn(CREDENTIALS_CODES, result) ? refusal(result as CredentialsCode) : error
  }
}

import { toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import { decodeRequestAuth, requestSigningBytes, REQUEST_TOLERANCE_MS } from '../../primitives/request.ts'
import { keyIdToPublicKey } from '../../primitives/signature.ts'
import { readAccount, readerOf } from '../../contracts/index.ts'
import { liveRequest } from '../../contracts/credentials/anonymous.ts'
import { LIMITED_KINDS } from '../../primitives/ids.ts'
import { isActiveSignKey } from '../../contracts/identity/accounts.ts'
import type { Caller, RequestVerifier } from '../../rpc/ports.ts'
import { actingKind } from './acting-kind.ts'
import { UsedNonces } from './used-nonces.ts'
import type { NodeView } from './node-view.ts'

type RequestsNode = NodeView<'clock' | 'executor' | 'rules' | 'verifier' | 'world'>

/** Reads that stay open to a suspended patient, since revoking does: they tell the consents, and with them the sequence number that the next revocation needs. Notices stay open because a veto does. `mayProveAll` proves nothing to them but these and their own account. */
const OPEN_WHILE_SUSPENDED: ReadonlySet<string> = new Set(['consent_list', 'family_petitions', 'consent_directives', 'chain_proof', 'notice_list'])

/** These tell an institution's staff about its patients and colleagues without a request on the ledger. */
const CLOSED_TO_LIMITED: ReadonlySet<string> = new Set(['access_patients', 'chart_changes', 'chart_access', 'chart_news', 'chart_ordinary', 'policy_chartPurposes', 'policy_purposes', 'merge_status'])

/** Checks signed private reads: key of the account, fresh, used once. */
export class NodeRequests implements RequestVerifier {
  readonly #node: RequestsNode
  readonly #nonces = new UsedNonces()

  constructor(node: RequestsNode) {
    this.#node = node
  }

  async verify({ method, params, auth }: { readonly method: string; readonly params: object; readonly auth: string }): Promise<Caller> {
    const { rules, world, clock, verifier, executor } = this.#node.parts
    const request = decodeRequestAuth(auth)
    const refuse = (code: string, message: string): never => { throw new SteleError({ code, message }) }
    if (Math.abs(Number(request.timeMs) - clock.nowMs()) > REQUEST_TOLERANCE_MS) refuse('REQUEST_TIME_OFF', 'the request was signed too long ago, or the clocks differ too much')
    const publicKey = keyIdToPublicKey(request.signer)
    // The newest executed state, so that an account can read as soon as its enrolment stands in a block here.
    const reader = readerOf(executor.tip.layer ?? world.view())
    const account = readAccount(reader, request.account)
    const hasEnded = account?.kind === 'anonymous' && liveRequest(reader, request.account, BigInt(clock.nowMs())) === undefined
    const isShut = hasEnded || (account?.suspended === true && !(account.kind === 'patient' && OPEN_WHILE_SUSPENDED.has(method)))
    if (publicKey === undefined || account === undefined || isShut || !isActiveSignKey(account, request.signer, BigInt(executor.tip.height + 1))) {
      return refuse('RPC_UNAUTHENTICATED', 'the signer is no active key of an account in good standing')
    }
    // Before the wait, because later blocks make the layer stale.
    const caller = { account: toHex(request.account), kind: actingKind(reader, request.account, account, clock.nowMs()), member: account.member, key: toHex(request.signer) }
    const message = requestSigningBytes(rules.chain, method, params, request)
    const [valid] = await verifier.verifyBatch([{ publicKey, message, signature: request.signature }])
    if (valid !== true) refuse('RPC_UNAUTHENTICATED', 'the signature of the request does not verify')
    if (CLOSED_TO_LIMITED.has(method) && LIMITED_KINDS.some((kind) => kind === account.kind)) refuse('RPC_FORBIDDEN', 'a coin account or an anonymous account cannot do that')
    // Only after the signature was found valid, so that garbage takes no room; until the request is too old anyway.
    this.#nonces.use(caller, toHex(request.nonce), clock.nowMs(), clock.nowMs() + 2 * REQUEST_TOLERANCE_MS)
    return caller
  }
}

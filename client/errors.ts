import { errorCode, SteleError, type SteleErrorInit } from '../primitives/error.ts'

/** Codes of client/: what each means; what to do next. */
export const CLIENT_ERRORS = {
  CLIENT_UNREACHABLE: 'no node could be reached, or the connection was lost; check the URL and that the node is running, then send the same request again',
  CLIENT_TIMED_OUT: 'the request timed out, so its outcome is unknown; check the status of the same id, or send the same bytes again',
  CLIENT_NETWORK_DOWN: 'the network is down: too few nodes are connected, or yours is cut off; follow the downtime procedure. A change that was sent may still take effect',
  CLIENT_RESPONSE_INVALID: 'the response is not from a Stele node of a version that this client understands; check the URL and the versions',
  CLIENT_REFUSED: 'the node rejected the request without a Stele error code; the details give the JSON-RPC error number',
  CLIENT_CHAIN_MISMATCH: 'the node is on a different chain than the client; check the URL and the genesis file',
  CLIENT_NO_ACCOUNT: 'this action needs an account to sign with; pass one to createClient or to the action',
  CLIENT_NO_SUBSCRIPTIONS: 'this transport does not support subscriptions; use webSocket(url), or poll',
  CLIENT_ACCOUNT_NOT_OWN: 'someone else has or had a key to this account and could act in your name, or a different institution enrolled it (see details.rule). Do not use it; ask the institution why, and enrol a new card (`stele wallet new`)',
  CLIENT_WALLET_INVALID: 'the wallet is malformed or cannot be used for this action; the details give the field and the rule',
  CLIENT_CALL_INVALID: 'the contract call is unknown or has an invalid argument; the details give the argument and the rule',
  CLIENT_CONSENT_INVALID: 'the consent options are invalid; the details give the field and the rule',
  CLIENT_CONSENT_UNSUPPORTED: 'the FHIR Consent is invalid or cannot be enforced exactly, so nothing was stored; the details give the path of the element and the rule',
  CLIENT_POLICY_UNKNOWN: 'the ledger has no such policy version or proposal; `stele policy show` names the newest version, and `stele policy list` the proposals',
  CLIENT_RECORD_INVALID: 'the record is empty, too large or wrongly labelled; the details give the field and the rule',
  CLIENT_TX_FAILED: 'the contract rejected the transaction, so it is in a block but had no effect; `result` in the details gives the reason',
  CLIENT_TX_EXPIRED: 'the transaction expired before it was included in a block; sign it again with a later validUntil',
  CLIENT_QUESTION_UNKNOWN: 'the node knows no paid query with this id; use the id that `stele dataset ask` printed, not the id of the data set',
  CLIENT_QUESTION_NOT_LEFT: 'the query is paid for, but no node accepted it for delivery to the institutions. Repeat it, which is free, through your own institution\'s node (`--rpc`)',
  CLIENT_STORAGE_TOO_FEW: 'too few members have stored the ciphertext to register the record; try again when more nodes are up (nothing is uploaded twice)',
  CLIENT_BUSY: 'too many writes of this client are waiting for its node; try again shortly, with fewer at a time',
  CLIENT_HOLDERS_TOO_FEW: 'too few members answered to take shares of the keys; the details say how many did and how many are needed. Try again when more nodes are up',
  CLIENT_SHARES_TOO_FEW: 'too few members gave valid key shares; the details say how many did, how many are needed, and which nodes failed. Try again when more nodes are up',
  CLIENT_RECORD_LOST: 'a permitted record is lost, and its institution has accepted the loss; trying again does not help until its source sends it again. The option `partial` reads the rest of a chart',
  CLIENT_CHART_TOO_LARGE: 'the chart exceeds the limit in the details; narrow it by type, code or date, and read large files one by one with `stele record get`',
  CLIENT_ACCESS_DENIED: 'access was denied, or the record does not exist; for privacy, the ledger does not say which',
  CLIENT_PETITION_UNKNOWN: 'the ledger has no such request of a guardian, officer or representative; `stele guardian status` lists them',
  CLIENT_VETO_OVERRULED: 'the veto has ended every request except a recovery that the hospital has approved with its governance key; ask a guardian to stop it, or the hospital to unlock the account',
  CLIENT_PETITION_NOT_READY: 'the request cannot take effect now: it needs more approvals (`collecting`), its delay is running (`waiting`), it was vetoed or overtaken (`void`), or it has expired. The details say which',
  CLIENT_FINGERPRINT_DIFFERS: 'the request is not for the keys with this fingerprint, so nothing was approved. Ask the patient to read it out again. If it still differs, someone else is trying to take the account',
  CLIENT_NO_EMERGENCY: 'the second step of break-glass, or resuming it, needs your open emergency for this patient; take the first step with `stele emergency open` or breakGlass',
  CLIENT_CARD_INVALID: 'this is not an emergency card of this network; the details give the rule. Scan it again, or give the account ids',
  CLIENT_ACCOUNTS_LINKED: 'one account of this person would serve at several of your hospitals, which shows the member institutions for good that your accounts there are one patient. Nothing was sent. Give one account of theirs for each hospital, or accept this with --allow-linking',
  CLIENT_KEY_REQUEST_INVALID: 'this is not a usable request from `stele wallet recover request`; the details say why. Ask the patient to send it again',
  CLIENT_RECOVERY_INCOMPLETE: 'the account does not have this wallet\'s keys. The recovery or hand-over is not complete yet, or the account id is wrong; ask a guardian or the hospital',
  CLIENT_TAG_KEY_UNAVAILABLE: 'the account\'s tag key, which new consents need, did not come. If the custodian did not answer, repeat this when it is running. If it has none, the chart was erased or the custodian must be restored',
  CLIENT_TAG_KEY_WRONG: 'the tag key that came is not the account\'s, so it was not saved; try another node, and tell the hospital if that does not help',
  CLIENT_KEY_NOT_RELEASED: 'access was permitted, but the record\'s key did not arrive in time; check that the custodian of the institution that stored it is running, then request access again',
  CLIENT_CHUNK_UNAVAILABLE: 'no node returned ciphertext that matches the commitment on the ledger; try again when more nodes are up',
  CLIENT_HISTORY_FORKED: 'the node\'s proof contradicts your checkpoint or an earlier proof of membership changes, so the members signed two histories or the checkpoint is wrong; keep both and inform the members',
  CLIENT_BLOCK_SUPERSEDED: 'the proof\'s block was final but was discarded by a recovery that this node has not followed; use another node, and replace your checkpoint if it is that block',
  CLIENT_PROOF_MISMATCH: 'the proof is valid but is not for what was requested; do not trust the node that sent it',
} as const

export type ClientErrorCode = keyof typeof CLIENT_ERRORS

export interface BaseErrorInit extends SteleErrorInit {
  /** Lines that help a person and hold no secret: the method, the node's URL, the transaction id. */
  readonly metaMessages?: readonly string[]
}

/**
 * What every action of the client throws. `shortMessage` is the sentence alone, `message` the whole text for a terminal, `docsPath` where to read on.
 * Match on `code`; `retryable` says whether the same request may succeed later. The shape follows viem's `BaseError`.
 */
export class BaseError extends SteleError {
  readonly shortMessage: string
  readonly metaMessages: readonly string[]
  readonly docsPath: string

  constructor(init: BaseErrorInit) {
    const docsPath = `docs/errors.md#${init.code.toLowerCase()}`
    const metaMessages = init.metaMessages ?? []
    super({ ...init, message: [init.message, ...metaMessages, `Code: ${init.code}`, `See: ${docsPath}`].join('\n') })
    this.name = 'BaseError'
    this.shortMessage = init.message
    this.metaMessages = metaMessages
    this.docsPath = docsPath
  }

  /** The first error in the chain of causes, this one included, for which `fits` holds. */
  walk(fits: (error: unknown) => boolean): unknown {
    let error: unknown = this
    for (let depth = 0; depth < 16 && error !== undefined; depth++) {
      if (fits(error)) return error
      error = error instanceof Error ? error.cause : undefined
    }
    return undefined
  }
}

/** A `BaseError` with one of the client's own codes and its text from the table. */
export function clientError(code: ClientErrorCode, init: Omit<BaseErrorInit, 'code' | 'message'> = {}): BaseError {
  // Programs match on `CLIENT_UNREACHABLE` and try another node, so a bad certificate keeps that code.
  const system = code === 'CLIENT_UNREACHABLE' && init.cause instanceof Error ? errorCode(init.cause.cause) : undefined
  const isCertificate = /^(?!ERR_SSL).*(CERT|UNABLE_TO_|INVALID_(CA|PURPOSE)$|PATH_LENGTH|UNSPECIFIED)/.test(system ?? '')
  const message = isCertificate ? `the server's TLS certificate cannot be verified (${system})` : CLIENT_ERRORS[code]
  return new BaseError({ code, message, ...init, details: { ...init.details, ...(system && { system }), ...(isCertificate && { certificate: system }) } })
}

/** Anything a node or library threw, as a `BaseError` that keeps its code; an abort stays what it is. */
export function toBaseError(error: unknown, metaMessages: readonly string[] = []): unknown {
  if (error instanceof BaseError || !(error instanceof SteleError)) return error
  return new BaseError({ code: error.code, message: error.message, details: error.details, retryable: error.retryable, cause: error, metaMessages })
}

/**
 * Rejects with what `work` rejects with; where a node was lost or did not answer, or the network is down, with the id of the transaction besides: its outcome is unknown then, and only by its id can anybody ask for it.
 */
export async function namingTransaction<T>(id: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work()
  } catch (error) {
    if (!(error instanceof BaseError) || error.details['id'] !== undefined || !['CLIENT_UNREACHABLE', 'CLIENT_TIMED_OUT', 'CLIENT_NETWORK_DOWN'].includes(error.code)) throw error
    throw new BaseError({ code: error.code, message: error.shortMessage, retryable: error.retryable, details: { ...error.details, id }, metaMessages: [...error.metaMessages, `Transaction: ${id} (its outcome is unknown: ask for its status at any node)`], cause: error.cause })
  }
}

/** True when the same request may succeed later without being changed. */
export function isRetryable(error: unknown): boolean {
  return error instanceof SteleError && error.retryable
}

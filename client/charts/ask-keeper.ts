/**
 * Asks the institution that keeps a chart which of its records fit a question (ADR 0182).
 *
 * A proposal opens nothing, and the keeper could leave a record out. The ledger still decides each
 * record that is opened, and a reader without a proposal lists the chart.
 */
import { toHex } from '../../primitives/bytes.ts'
import { memberRow } from '../../primitives/calls/membership.ts'
import { decode, encode } from '../../primitives/codec.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { KEEPER_KINDS } from '../../privacy/keeper-kinds.ts'
import type { KeeperKind, ProposalOf, QuestionOf } from '../../privacy/keeper-kinds.ts'
import { keeperWorkMs, openAnswer, sealQuestion } from '../../privacy/keeper-messages.ts'
import { signedAnswer, signedQuestion } from '../../privacy/keeper-messages.ts'
import { getStateProof } from '../actions/get-state-proof.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { bytesOf } from '../hex.ts'
import type { ChartDecision } from '../packs/request-types.ts'
import { provenAccount, provenCustodian, signedOf } from './sources.ts'

/**
 * The reader's wait beyond the keeper's work. It lasts as long as her node's, because she would
 * otherwise list a long chart while a busy keeper's answer is on its way.
 */
const TRANSIT_MS = 1_800

/** The proven keys of the institution that keeps a chart. */
export interface Keeper {
  readonly operatorKey: Uint8Array
  readonly operatorSealKey: Uint8Array
}

export interface KeeperQuestion<K extends KeeperKind> {
  /** The reader's final permit to read bodies of the chart, with its details deposited. */
  readonly permit: Pick<ChartDecision, 'decision' | 'readerKeys'>
  readonly kind: K
  readonly question: QuestionOf<K>
  /** The result of `findKeeper`, for a reader who asks more than once. */
  readonly keeper?: Keeper
}

export type KeeperAnswer<K extends KeeperKind> =
  | {
      readonly proposal: ProposalOf<K>
      /** The proposal reflects every change up to this block. Pass it as `changedAfter`. */
      readonly height: number
    }
  | { readonly proposal: null }

const NO_PROPOSAL = { proposal: null } as const
const AT_WORK = { proposal: null } as const
/** These concern only one reader or question, so the keeper may still answer others. */
const REFUSALS = ['RELEASE_REFUSED', 'RPC_RATE_LIMITED', 'RPC_UNAUTHENTICATED']

/** Finds the institution that enrolled a patient, or its successor. Undefined for other accounts. */
export async function findKeeper(
  client: Client,
  subject: Uint8Array,
  signed: SignedOptions = {},
): Promise<Keeper | undefined> {
  const account = await provenAccount(client, subject, signed)
  if (account.kind !== 'patient') return undefined
  const id = await provenCustodian(client, account.member, signed)
  const { value } = await getStateProof(client, { kind: 'member', id }, signed)
  return value && decode(memberRow, value)
}

/**
 * Returns the keeper's verified answer, whose proposal is null if the keeper declines or takes too
 * long, or a node refuses this question. Returns undefined if no valid answer comes in time, as when a
 * node or the custodian is down or runs 0.5.0. It throws only if `signal` aborts.
 */
export async function askKeeper<K extends KeeperKind>(
  client: Client,
  asked: KeeperQuestion<K>,
  options: SignedOptions = {},
): Promise<KeeperAnswer<K> | undefined> {
  const answer = await askOnce(client, asked, false, options)
  return answer === AT_WORK ? askOnce(client, asked, true, options) : answer
}

async function askOnce<K extends KeeperKind>(
  client: Client,
  asked: KeeperQuestion<K>,
  isRepeated: boolean,
  options: SignedOptions,
): Promise<KeeperAnswer<K> | undefined> {
  const timeoutMs = keeperWorkMs(isRepeated) + TRANSIT_MS
  const timeout = AbortSignal.timeout(timeoutMs)
  const signal = options.signal ? AbortSignal.any([options.signal, timeout]) : timeout
  try {
    return await exchange(client, asked, isRepeated, { ...signedOf(options), signal, timeoutMs })
  } catch (error) {
    if (options.signal?.aborted || !(timeout.aborted || error instanceof SteleError)) throw error
    return REFUSALS.includes(errorCode(error) ?? '') ? NO_PROPOSAL : undefined
  }
}

async function exchange<K extends KeeperKind>(
  client: Client,
  { permit: { decision, readerKeys }, kind, ...asked }: KeeperQuestion<K>,
  isRepeated: boolean,
  signed: SignedOptions,
): Promise<KeeperAnswer<K> | undefined> {
  const { request: permit, subject } = decision
  const keeper = asked.keeper ?? (await findKeeper(client, subject, signed))
  if (keeper === undefined) return NO_PROPOSAL
  const chain = client.chain.id
  const { id: reader, signer } = client.signer(signed.account)
  let question
  try {
    const content = { kind, value: encode(KEEPER_KINDS[kind].question, asked.question) }
    const keys = { signer, keeperKey: keeper.operatorSealKey }
    question = await sealQuestion(chain, { permit, subject, reader, isRepeated }, content, keys)
  } catch (error) {
    // The question is too long, which says nothing about the keeper.
    if (error instanceof SteleError) return NO_PROPOSAL
    throw error
  }
  const params = { question: toHex(encode(signedQuestion, question)) }
  const { answer: hex } = await client.callSigned('keeper_ask', params, { ...signed, retries: 0 })
  if (hex === null) return undefined
  const answer = decode(signedAnswer, bytesOf('answer', hex))
  const { operatorKey } = keeper
  const content = await openAnswer(chain, question, answer, { operatorKey, readerKeys })
  if (content === undefined) return undefined
  if (content.value === null) return content.isAtWork ? AT_WORK : NO_PROPOSAL
  const proposal = decode(KEEPER_KINDS[kind].answer, content.value)
  return { proposal, height: Number(content.height) }
}

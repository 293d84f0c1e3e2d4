/** The payer's side: it keeps the plan, and adjudicates claims by it. */
import { randomBytes } from 'node:crypto'
import { readPlan } from '../institution/plan.ts'
import { adjudicate, lineKeys } from '../interop/adjudicate.ts'
import type { Claim, LineKey } from '../interop/model.ts'
import { comparable } from '../interop/plan.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { isVoid } from '../../../primitives/calls/claims.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import type { Store } from '../../../gateway/core/store.ts'
import { parsing, refusal } from './errors.ts'
import { readEvidence } from './evidence.ts'
import { ClaimCopies, decisionOf, TEXT_BYTES_MAX, type Decision } from './files.ts'
import {
  decisionHash,
  findClaim,
  proveClaims,
  ruleBroken,
  send,
  type Proven,
} from './claims-contract.ts'

const plans = (context: GatewayContext): Promise<Store<string>> =>
  context.store('claim-plan', { bytesMax: 8 * TEXT_BYTES_MAX, patientsOf: 'kept' })

export async function setPlan(
  context: GatewayContext,
  file: Uint8Array,
): Promise<{ fees: number; members: number }> {
  const text = new TextDecoder().decode(file)
  const { fees, members } = parsing(() => readPlan(text))
  await (await plans(context)).put('plan', text)
  return { fees: fees.size, members: members.size }
}

/** The services that this payer has accepted for the insured person, from any provider. */
async function paidLinesOf(context: GatewayContext, own: Proven, claim: Claim): Promise<LineKey[]> {
  const { replaces } = own.correction
  const leftOut = [own.id, replaces && toHex(replaces)]
  const copies = context.service(ClaimCopies)
  const ids = await copies.idsWhere(({ memberId }) => memberId === comparable(claim.memberId))
  const rows = (await proveClaims(context, ids)).filter(
    (row) => !leftOut.includes(row.id) && row.payer === context.institution.member && !isVoid(row),
  )
  return (await copies.get(rows.map((row) => row.id))).flatMap((copy, at) => {
    if (copy === undefined) return []
    const final = decisionOf(rows[at]!, copy)
    const decisions = final ? [final] : copy.decisions.map((text) => JSON.parse(text) as Decision)
    return decisions.flatMap(({ adjudication }) => lineKeys(copy.claim, adjudication))
  })
}

/** Records a person's answer for a line, and adjudicates again. */
export async function reviewLine(
  context: GatewayContext,
  row: Proven,
  { line, allowed }: { readonly line: number; readonly allowed: number | null },
): Promise<void> {
  if (row.payer !== context.institution.member) throw ruleBroken('CLAIM_CALLER_INVALID')
  const copies = context.service(ClaimCopies)
  const [copy] = await copies.get([row.id])
  const earlier = copy?.reviews?.[line]
  const asked = row.state === 'submitted' ? (copy?.questions?.[line] ?? earlier) : undefined
  if (copy && asked) {
    const reviews = { ...copy.reviews, [line]: { allowed, mayRepeat: asked.mayRepeat } }
    await copies.put(row.id, { ...copy, reviews })
  } else if (earlier?.allowed !== allowed)
    throw ruleBroken('CLAIM_OUT_OF_TURN', `line ${line} of this claim does not wait for review`)
  await adjudicateClaim(context, row)
}

/** A claim that has a decision keeps it. One with a line that waits for review gets none yet. */
export async function adjudicateClaim(context: GatewayContext, row: Proven): Promise<void> {
  if (row.payer !== context.institution.member) throw ruleBroken('CLAIM_CALLER_INVALID')
  if (row.decision !== null) return
  if (row.state !== 'submitted') throw ruleBroken('CLAIM_OUT_OF_TURN', `the claim is ${row.state}`)
  if (row.correction.replacedBy !== null) throw ruleBroken('CLAIM_REPLACED')
  const text = await (await plans(context)).get('plan')
  if (text === undefined)
    throw refusal('CLAIM_PLAN_MISSING', 'load a plan first, with `stele claim plan`')
  const plan = readPlan(text)
  const { facts, ...read } = await readEvidence(context, row)
  const { claim } = read
  const copies = context.service(ClaimCopies)
  // Two claims for one service must not both find it unpaid.
  await context.locks.run(`insured ${comparable(claim.memberId)}`, async () => {
    if ((await findClaim(context, row.id)).decision !== null) return
    const paidLines = await paidLinesOf(context, row, claim)
    const [earlier] = await copies.get([row.id])
    const { decisions = [], reviews = {} } = earlier ?? {}
    const isOriginalUnknown = claim.use === 'replacement' && row.correction.replaces === null
    const known = { ...facts, paidLines, reviews, isOriginalUnknown }
    const adjudication = parsing(() => adjudicate(claim, plan, known))
    if (adjudication.outcome === 'review') {
      const questions = Object.fromEntries(
        adjudication.lines.flatMap(({ number, question }) =>
          question ? [[number, question]] : [],
        ),
      )
      return copies.put(row.id, { ...read, decisions, reviews, questions })
    }
    const salt = randomBytes(32).toString('hex')
    const time = new Date().toISOString()
    const decision = JSON.stringify({
      salt,
      time,
      payer: plan.payer,
      adjudication,
    } satisfies Decision)
    await copies.put(row.id, { ...read, decisions: [...decisions, decision], reviews })
    await send(context, 'adjudicate', {
      claim: fromHex(row.id),
      decision: decisionHash(decision),
      denied: adjudication.outcome === 'denied',
      payable: BigInt(adjudication.paid),
    })
  })
}

/**
 * Lists only that part of a large chart which may fit a question (ADR 0123).
 *
 * 1. The custodian proposes candidates. It knows nothing of the caller.
 * 2. The own node drops those that the caller may not open, and watches the others for the read
 *    session. So no withheld record is counted, or named in a decision.
 * 3. The ledger opens the descriptors that the custodian could not outline, or found by a code.
 *
 * A row that was made from an outline is good only for the question's filters and for the order by
 * date. Whatever is served comes from a permit. If any step is in doubt, there is no proposal, and
 * the caller lists the whole chart.
 */
import { randomBytes } from 'node:crypto'
import type { Candidate, Outline, Question } from '../../../custodian-api/messages/candidates.ts'
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import { PAGE_LIMITS } from '../../../primitives/calls/chart-requests.ts'
import { errorCode } from '../../../primitives/error.ts'
import { memoize } from '../../../primitives/memoize.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { OwnNode } from '../../core/own-node.ts'
import { Successors } from '../../core/successors.ts'
import { enrollerOf } from '../chart-facts.ts'
import { Listing, type Row } from './listing.ts'
import { ROW_WEIGHT, type Permitted } from './permits.ts'
import type { ReadSession } from './read-sessions.ts'

export interface ProposalParts {
  readonly context: GatewayContext
  readonly caller: Caller
  readonly subject: Uint8Array
  readonly session: ReadSession
  /** Asks the ledger for the descriptors of these records. Undefined for a denial. */
  readonly describe: (ids: readonly string[]) => Promise<Permitted[] | undefined>
}

interface Draft {
  readonly rows: readonly Row[]
  /** The records whose descriptors the ledger must open. */
  readonly due: readonly string[]
}

/** At least the permitted records that fit the question. Null if there is no proposal. */
export function proposedListing(parts: ProposalParts, question: Question): Promise<Listing | null> {
  const { session, describe } = parts
  const name = JSON.stringify(question)
  return session.lock.run(name, async () => {
    const asOf = session.seen
    const known = session.proposals.get(name)
    if (known?.asOf === asOf) return known.listing
    const draft = known
      ? without(known.listing, session.changedAfter(known.asOf))
      : await firstDraft(parts, question)
    if (draft === undefined) return null
    // A search must show in the trail even if it finds nothing. A random id opens no record.
    const isAudited = draft.due.length > 0 || session.hasPermit
    const due = isAudited ? draft.due : [draft.rows[0]?.id ?? toHex(randomBytes(32))]
    const pages = await describe(due)
    if (!pages?.every((page) => page.keptUntilMs !== undefined && !page.missing?.length))
      return null
    for (const { keptUntilMs } of pages) session.addPermit(keptUntilMs!)
    const described = pages.flatMap(({ items }) => items.map(({ row }) => row))
    for (const row of described) session.described.set(row.id, row)
    const listing = new Listing(draft.rows.concat(described))
    // Each conditional write asks for another identifier, and would only evict the other lists.
    if (!question.identifiers) session.proposals.set(name, { listing, asOf })
    return listing
  })
}

const without = ({ rows }: Listing, changed: ReadonlySet<string>): Draft => ({
  rows: rows.filter(({ id }) => !changed.has(id)),
  due: [...changed],
})

async function firstDraft(parts: ProposalParts, question: Question): Promise<Draft | undefined> {
  const candidates = await candidatesFor(parts, question)
  if (candidates === undefined) return undefined
  const rows: Row[] = []
  const due: string[] = []
  const descriptorOf = memoize(({ date, ...stated }: Outline) => ({
    resourceType: question.type!,
    ...stated,
    ...(date !== null && { date }),
  }))
  for (let from = 0; from < candidates.length; from += PAGE_LIMITS.entriesMax) {
    const some = candidates.slice(from, from + PAGE_LIMITS.entriesMax)
    const ids = some.map(({ record }) => toHex(record))
    const versions = await permittedVersions(parts, ids)
    if (versions === undefined) return undefined
    some.forEach(({ record, version, position, outline }, at) => {
      const id = ids[at]!
      if (versions[at] === 0) return
      const described = parts.session.described.get(id)
      if (described && described.version === versions[at]) return void rows.push(described)
      // A total by code would tell a diagnosis, so the trail must list each record behind it.
      if (question.codes || outline === null || versions[at] !== version) return void due.push(id)
      const descriptor = descriptorOf(outline)
      const weight = ROW_WEIGHT
      rows.push({
        record,
        id,
        version,
        descriptor,
        weight,
        format: 2,
        timeMs: undefined,
        pack: String(position),
      })
    })
  }
  return { rows, due }
}

/** Reads do not depend on the custodian, so its failure only means that there is no proposal. */
async function candidatesFor(
  { context, subject }: ProposalParts,
  question: Question,
): Promise<Candidate[] | undefined> {
  const { client, door: custodian, member } = context.institution
  if (equalBytes(subject, client.signer().id)) return undefined
  const enroller = await enrollerOf(context, subject)
  if (context.service(Successors).custodianOf(enroller) !== member) return undefined
  try {
    return await custodian.proposeRecords(subject, question)
  } catch (error) {
    const code = errorCode(error) ?? ''
    // The codec refuses a question with too many values.
    if (!/^(?:CUSTODIAN|CODEC)_/.test(code)) throw error
    context.logger.warn({ code }, 'the custodian proposed no records, so the chart is listed')
    return undefined
  }
}

/** Undefined if the node is down or too old, or cannot watch the records for this read session. */
async function permittedVersions(
  { context, caller, subject, session }: ProposalParts,
  records: string[],
): Promise<readonly number[] | undefined> {
  const { client, purpose, freshness } = caller
  const asked = { reader: toHex(client.signer().id), subject: toHex(subject), purpose, records }
  const params = { ...asked, visit: session.id, seen: session.seen, ...freshness?.('read') }
  const state = await context.service(OwnNode).ask((node, options) =>
    node.callSigned('visit_check', params, options).catch((error: unknown) => {
      if (errorCode(error) !== 'RPC_PARAMS_INVALID') throw error
      return undefined
    }),
  )
  return state?.versions
}

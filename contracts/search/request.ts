/** Decides whether an account may search, and counts the search against its budget. */
import { bytesToText } from '../../primitives/bytes.ts'
import { ANONYMOUS_TERMS } from '../../primitives/calls/credentials.ts'
import { purposeCovers } from '../../primitives/calls/purposes.ts'
import {
  LOOKUP_BUDGETS,
  SEARCH_BUDGETS,
  SEARCH_LIMITS,
  searchCalls,
  searchEvents,
} from '../../primitives/calls/search.ts'
import type { SearchBudget, SearchedEvent, SearchRequest } from '../../primitives/calls/search.ts'
import { SYSTEM_LOOKUPS_PROTOCOL } from '../../primitives/protocol.ts'
import { BLOCK_DAY_MS } from '../../primitives/time.ts'
import { isNotPresented, NO_TARGET, pseudonymId } from '../credentials/anonymous.ts'
import { requests } from '../credentials/tables.ts'
import { breakGlassFault } from '../emergency/eligibility.ts'
import { policyJudge } from '../policy/judge.ts'
import { call, pass, sourcesOf } from '../runtime/contract.ts'
import type { CheckContext, Checked } from '../runtime/contract.ts'
import type { Reader } from '../runtime/table.ts'
import { refuse } from './codes.ts'
import { accountSpending, indexes, memberSpending, openSearches, segments } from './tables.ts'
import type { OpenSearch } from './tables.ts'

/** Whether a search that is decided at `timeMs` can name the segment. */
export function isSearchable(
  reader: Reader,
  member: number,
  id: Uint8Array,
  timeMs: bigint,
): boolean {
  const row = reader.get(segments, member, id)
  if (row === undefined) return false
  return row.retiredMs === null || timeMs < row.retiredMs + SEARCH_LIMITS.retiredMs
}

function isWellFormed({ kind, purpose, targets, fields, dated }: SearchRequest): boolean {
  const count = targets.reduce((sum, target) => sum + target.segments.length, 0)
  const areTargetsValid = targets.every(
    ({ member, segments: ids }, i) =>
      (i === 0 || member > targets[i - 1]!.member) &&
      ids.length > 0 &&
      new Set(ids.map(bytesToText)).size === ids.length,
  )
  const fitsKind =
    kind === 'records'
      ? !fields.includes('identifier')
      : !dated && fields.every((field) => field === 'identifier') && purposeCovers('TREAT', purpose)
  return (
    areTargetsValid &&
    fitsKind &&
    (kind !== 'emergency' || purpose === 'BTG') &&
    count <= SEARCH_LIMITS.segmentsPerSearchMax &&
    count * fields.length <= SEARCH_LIMITS.evaluationsMax
  )
}

const fieldsOf = ({ fields, dated }: SearchRequest): OpenSearch['fields'] => [
  ...new Set(dated ? [...fields, 'date' as const] : fields),
]

function isAllowed(context: CheckContext, args: SearchRequest): boolean {
  const { kind, purpose } = args
  if (kind === 'enrolment') return context.caller.kind === 'institution'
  const emergency = kind === 'emergency'
  const use = { requester: context.caller.account, action: 'search', purpose, emergency } as const
  return args.targets.every(
    ({ member: custodian }) =>
      (!emergency || breakGlassFault(context, custodian) === undefined) &&
      fieldsOf(args).every(
        (field) => policyJudge(sourcesOf(context), { ...use, custodian, field }).onAny().allowed,
      ),
  )
}

/** The daily limits of the caller and its institution for this kind of search. */
function budgetFor({ block, caller }: CheckContext, kind: SearchRequest['kind']): SearchBudget {
  if (kind !== 'patient' || block.protocol < SYSTEM_LOOKUPS_PROTOCOL) return SEARCH_BUDGETS[kind]
  return caller.kind === 'service' ? LOOKUP_BUDGETS.system : LOOKUP_BUDGETS.person
}

/** Whose budget pays. Undefined if an anonymous account asks for another search, or a second one. */
function spenderOf(context: CheckContext, { kind, purpose }: SearchRequest) {
  const { account } = context.caller
  if (context.caller.kind !== 'anonymous')
    return { id: account, budget: budgetFor(context, kind).account }
  const isOther = isNotPresented(context, { kind: 'search', purpose, target: NO_TARGET })
  if (isOther || kind !== 'records' || context.get(openSearches, account)) return undefined
  return { id: pseudonymId(context.get(requests, account)!), budget: ANONYMOUS_TERMS }
}

/** The terms that a row of spending counts for the day that starts at `dayMs`. */
export const spentOn = (dayMs: bigint, row?: { dayMs: bigint; terms: number }): number =>
  row?.dayMs === dayMs ? row.terms : 0

/** What a request has been granted or denied, and the counts that it goes on from. */
interface Decided {
  readonly outcome: SearchedEvent['outcome']
  readonly dayMs: bigint
  readonly used: Readonly<Record<'account' | 'member', number>>
  readonly left: number
  readonly spender: Uint8Array
}

export function checkRequest(context: CheckContext, args: SearchRequest): Checked<Decided> {
  if (!isWellFormed(args)) return refuse('SEARCH_INVALID')
  const spender = spenderOf(context, args)
  if (spender === undefined) return refuse('NOT_PRESENTED')
  const { timeMs } = context.block
  const isCurrent = args.targets.every(
    ({ member, dealing, segments: ids }) =>
      context.get(indexes, member)?.dealing.number === dealing &&
      ids.every((id) => isSearchable(context, member, id, timeMs)),
  )
  if (!isCurrent) return refuse('INDEX_CHANGED')
  const dayMs = timeMs - (timeMs % BLOCK_DAY_MS)
  const spent = context.get(accountSpending, spender.id, args.kind)
  const used = {
    // A pseudonym stands for one day, also where its last request comes after midnight.
    account: context.caller.kind === 'anonymous' ? (spent?.terms ?? 0) : spentOn(dayMs, spent),
    member: spentOn(dayMs, context.get(memberSpending, context.caller.member, args.kind)),
  }
  // People can take the institution's count beyond the limit of its systems.
  const leftToMember = Math.max(0, budgetFor(context, args.kind).member - used.member)
  const left = Math.min(spender.budget - used.account, leftToMember)
  let outcome: SearchedEvent['outcome'] = args.fields.length > left ? 'budget-spent' : 'permit'
  if (!isAllowed(context, args)) outcome = 'forbidden'
  return pass({ outcome, dayMs, used, left, spender: spender.id })
}

/** A refusal is `OK` too, because it is an audit entry. It uses no budget. */
export const request = call({
  args: searchCalls.request,
  openTo: 'anonymous',
  check: checkRequest,
  apply(context, args, { outcome, dayMs, used, left, spender }) {
    const { account: requester, member } = context.caller
    const { timeMs, parameters } = context.block
    const { kind, purpose } = args
    const search = context.transactionId
    const isPermit = outcome === 'permit'
    const terms = isPermit ? args.fields.length : 0
    const until = isPermit ? timeMs + BigInt(parameters.permitMsMax) : timeMs
    if (isPermit) {
      const members = args.targets.map((target) => target.member)
      const open = (context.get(openSearches, requester) ?? []).filter((s) => timeMs < s.until)
      open.push({ id: search, kind, purpose, members, fields: fieldsOf(args), until })
      context.put(openSearches, [requester], open.slice(-SEARCH_LIMITS.openMax))
      context.put(accountSpending, [spender, kind], { dayMs, terms: used.account + terms })
      context.put(memberSpending, [member, kind], { dayMs, terms: used.member + terms })
    }
    const event = { ...args, search, requester, outcome, until, remaining: left - terms }
    context.emit('searched', searchEvents.searched, event)
  },
})

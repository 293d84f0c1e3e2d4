/** Checks a choice on paper. The gateway runs the same checks before the patient signs. */
import { bytesToText, equalBytes } from '../../../primitives/bytes.ts'
import { areRulesValid, directiveTerms } from '../../../primitives/calls/directives/directives.ts'
import type { DirectiveTerms } from '../../../primitives/calls/directives/directives.ts'
import { actingRepresentatives } from '../../../primitives/calls/guardians.ts'
import { needsSecondOfficer } from '../../../primitives/calls/paper.ts'
import type { PaperChoice, PaperKind, PaperPart } from '../../../primitives/calls/paper.ts'
import { encode } from '../../../primitives/codec.ts'
import { readAnswer } from '../../emergency/answers.ts'
import { familyOf, isSuspended, type FamilySources } from '../../guardians/read.ts'
import { installHeights, keyChanges } from '../../guardians/tables.ts'
import { needsConfirmation } from '../../identity/inviters.ts'
import { isClosedToReaders } from '../../identity/merges/erasures.ts'
import type { Reader } from '../../runtime/table.ts'
import { isStopped, liveDirectives, liveLists, type ListedDirective } from '../directives.ts'
import { isSharing, isSignedByPatient } from '../limits.ts'
import { areActorsKnown, fitsLimits } from '../version-2.ts'
import type { PAPER_CODES } from './codes.ts'
import { listPaperAccounts, namesOfficer, officerFault } from './officers.ts'
import { PAPER_LIMITS, queues, type Proposal } from './tables.ts'

export type PaperFault =
  | keyof typeof PAPER_CODES
  | 'RULES_INVALID'
  | 'GRANTEE_UNKNOWN'
  | 'DIRECTIVES_TOO_MANY'

/** The directives that the part ends, as far as they still bind the patient. */
export const findEnded = (reader: Reader, { patient, ends }: PaperPart): ListedDirective[] =>
  liveDirectives(reader, patient).filter(({ id }) => ends.some((each) => equalBytes(each, id)))

/** Sharings past their last day. A new directive ends them, since she has no wallet that would. */
export const findExpired = (
  { reader, timeMs }: FamilySources,
  patient: Uint8Array,
): ListedDirective[] =>
  liveDirectives(reader, patient).filter(
    ({ terms }) =>
      isSharing(terms) && terms.rules[0]!.actors.length > 0 && terms.rules[0]!.until <= timeMs,
  )

export const measure = (terms: DirectiveTerms): { rules: number; bytes: number } => ({
  rules: terms.rules.length,
  bytes: encode(directiveTerms, terms).length,
})

/**
 * A refusal has no permit, so it opens nothing. No terms are exclusive or limit collection: the first
 * would end the implicit policy unasked, and the second would lose records.
 */
function mayAdd(kind: PaperKind, terms: DirectiveTerms | null, timeMs: bigint): boolean {
  if (terms === null) return kind !== 'refusal' && kind !== 'consent'
  const { active, exclusive, rules } = terms
  if (!active || exclusive || rules[0]!.until <= timeMs) return false
  if (rules.some(({ actions }) => actions.includes('collect'))) return false
  if (kind === 'refusal') return rules.every(({ effect }) => effect === 'deny')
  // An anonymous reader could be one of the two officers.
  const admitsAnonymous = rules.some(({ actors }) =>
    actors.some((each) => each.kind === 'anonymous'),
  )
  return kind === 'consent' && isSharing(terms) && !admitsAnonymous
}

function mayEnd(kind: PaperKind, directive: ListedDirective): boolean {
  const isLiveSharing = isSharing(directive.terms) && !isStopped(directive)
  if (kind === 'stop') return isLiveSharing
  if (kind === 'lift') return !isLiveSharing
  return kind === 'consent' && isSharing(directive.terms)
}

function partFault(
  sources: FamilySources,
  kind: PaperKind,
  part: PaperPart,
): PaperFault | undefined {
  const { reader, timeMs } = sources
  const { patient, terms, ends } = part
  const ended = findEnded(reader, part)
  const fitsKind = mayAdd(kind, terms, timeMs) && ended.every((each) => mayEnd(kind, each))
  if (!fitsKind || ended.length !== ends.length) return 'PAPER_CHOICE_INVALID'
  if (terms === null) return undefined
  if (!areRulesValid(terms.rules)) return 'RULES_INVALID'
  if (!areActorsKnown(reader, terms)) return 'GRANTEE_UNKNOWN'
  const leaving = new Set(
    [...ended, ...findExpired(sources, patient)].map(({ id }) => bytesToText(id)),
  )
  const staying = (reader.get(liveLists, patient) ?? []).filter(
    ({ id }) => !leaving.has(bytesToText(id)),
  )
  return fitsLimits([...staying, measure(terms)]) ? undefined : 'DIRECTIVES_TOO_MANY'
}

/** Whether the part takes back only what she refused herself, which no representative can do. */
function undoesOwnRefusal(reader: Reader, kind: PaperKind, part: PaperPart): boolean {
  if (kind === 'lift') return findEnded(reader, part).every(isSignedByPatient)
  return kind === 'openCurrent' && readAnswer(reader, part.patient).isOwn
}

/** The further rules for a choice that can open records. */
function openingFault(
  sources: FamilySources,
  officer: Uint8Array,
  { kind, parts }: PaperChoice,
): PaperFault | undefined {
  const { reader, timeMs, protocol } = sources
  for (const { patient } of parts) {
    if (isSuspended(reader, patient) || isClosedToReaders(reader, protocol, patient))
      return 'PAPER_ACCOUNT_CLOSED'
  }
  const isRepresented = parts.some(
    ({ patient }) => actingRepresentatives(familyOf(reader, patient), timeMs).length > 0,
  )
  if (isRepresented && !parts.every((part) => undoesOwnRefusal(reader, kind, part)))
    return 'PAPER_REPRESENTED'
  const actors = parts
    .flatMap((part) => [part, ...findEnded(reader, part)])
    .flatMap(({ terms }) => terms?.rules ?? [])
    .flatMap((rule) => rule.actors)
  return namesOfficer(sources, actors, officer) ? 'PAPER_OFFICER_NAMED' : undefined
}

/** Why the officer cannot record the choice now. Undefined if the officer can. */
function choiceFault(
  sources: FamilySources,
  officer: Uint8Array,
  choice: PaperChoice,
): PaperFault | undefined {
  const { kind, parts } = choice
  const barred = officerFault(sources, officer, parts[0]!.patient)
  if (barred !== undefined) return barred
  const group = listPaperAccounts(sources.reader, parts[0]!.patient)
  const coversGroup =
    group.length === parts.length && group.every((id, at) => equalBytes(id, parts[at]!.patient))
  const isEmpty =
    (kind === 'stop' || kind === 'lift') && parts.every(({ ends }) => ends.length === 0)
  if (!coversGroup || isEmpty) return 'PAPER_CHOICE_INVALID'
  for (const part of parts) {
    const fault = partFault(sources, kind, part)
    if (fault !== undefined) return fault
  }
  return needsSecondOfficer(kind) ? openingFault(sources, officer, choice) : undefined
}

/** As `choiceFault`, for a new choice, which may also need room in the institution's queue. */
export function recordingFault(
  sources: FamilySources,
  officer: { readonly account: Uint8Array; readonly member: number },
  choice: PaperChoice,
): PaperFault | undefined {
  const fault = choiceFault(sources, officer.account, choice)
  if (fault !== undefined || !needsSecondOfficer(choice.kind)) return fault
  const queued = sources.reader.get(queues, officer.member) ?? []
  const waiting = queued.filter(({ until }) => sources.timeMs < until)
  return waiting.length < PAPER_LIMITS.waitingMax ? undefined : 'PAPER_QUEUE_FULL'
}

/** Whether it has expired, its first officer could not record it now, or a later change overtook it. */
export function isVoid(sources: FamilySources, proposal: Proposal): boolean {
  const { reader, timeMs } = sources
  const { choice, officer, height } = proposal
  if (timeMs >= proposal.timeMs + PAPER_LIMITS.waitMs) return true
  if (choiceFault(sources, officer, choice) !== undefined) return true
  // A thief may have recorded it with the key that the officer has since lost.
  if ((reader.get(keyChanges, officer)?.height ?? -1n) >= height) return true
  return choice.parts.some(
    (part) =>
      (reader.get(installHeights, part.patient) ?? -1n) >= height ||
      findEnded(reader, part).some(({ sinceHeight }) => sinceHeight >= height) ||
      (choice.kind === 'openCurrent' && readAnswer(reader, part.patient).height >= height),
  )
}

/** Why the officer cannot be the second one for a proposal that is not void. */
export function approverFault(
  sources: FamilySources,
  officer: Uint8Array,
  proposal: Proposal,
): PaperFault | undefined {
  const mayBe = (one: Uint8Array, value: Uint8Array): boolean =>
    namesOfficer(sources, [{ kind: 'account', value }], one)
  if (mayBe(officer, proposal.officer) || mayBe(proposal.officer, officer))
    return 'PAPER_SAME_OFFICER'
  if (needsConfirmation(sources, officer, [proposal.officer])) return 'PERSON_UNCONFIRMED'
  return choiceFault(sources, officer, proposal.choice)
}

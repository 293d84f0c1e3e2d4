/** Writes a checked choice as the patient's own directives and answers. */
import { equalBytes } from '../../../primitives/bytes.ts'
import { consentEvents } from '../../../primitives/calls/consent.ts'
import type { DirectiveTerms } from '../../../primitives/calls/directives/directives.ts'
import type { PaperChoice } from '../../../primitives/calls/paper.ts'
import { hash } from '../../../primitives/hash.ts'
import { notePermit, putAnswer } from '../../emergency/answers.ts'
import { restatements } from '../../identity/merges/tables.ts'
import { sourcesOf, type ApplyContext } from '../../runtime/contract.ts'
import { directiveCounts, directiveLists, directives, earlierDirectives } from '../directives.ts'
import { isStopped, keptLimits, liveLists, type ListedDirective } from '../directives.ts'
import { mustStayListed } from '../version-4.ts'
import { findEnded, findExpired, measure } from './checks.ts'
import { recorders } from './tables.ts'

interface Copy {
  readonly id: Uint8Array
  readonly patient: Uint8Array
}

function endDirective(
  context: ApplyContext,
  directive: ListedDirective,
  keepsLimits: boolean,
): void {
  const { id, ...before } = directive
  const { patient, terms, version } = before
  const { height: sinceHeight, timeMs: sinceMs } = context.block
  if (isStopped(directive)) {
    context.delete(keptLimits, id)
  } else {
    context.put(earlierDirectives, [id, version], before)
    const next = { patient, author: patient, terms, version: version + 1, sinceHeight, sinceMs }
    context.put(directives, [id], { ...next, state: 'revoked' })
    notePermit(context, patient, terms)
  }
  if (keepsLimits) {
    context.put(keptLimits, [id], before.author)
  } else {
    const others = context.get(liveLists, patient)!.filter((each) => !equalBytes(each.id, id))
    context.put(liveLists, [patient], others)
  }
  context.emit('revoked', consentEvents.revoked, { consent: id, patient })
}

function addDirective(context: ApplyContext, { id, patient }: Copy, terms: DirectiveTerms): void {
  for (const expired of findExpired(sourcesOf(context), patient))
    endDirective(context, expired, false)
  const { height: sinceHeight, timeMs: sinceMs } = context.block
  const common = { patient, author: patient, version: 1 }
  context.put(directives, [id], { ...common, state: 'live', sinceHeight, sinceMs, terms })
  const listed = context.get(liveLists, patient) ?? []
  context.put(liveLists, [patient], [...listed, { id, ...measure(terms) }])
  const count = context.get(directiveCounts, patient) ?? 0
  context.put(directiveLists, [patient, count], id)
  context.put(directiveCounts, [patient], count + 1)
  notePermit(context, patient, terms)
  context.emit('directed', consentEvents.directed, { ...common, consent: id })
}

/** Lets each copy stand for the others. Otherwise a refusal of one topic would close a merged chart whole. */
function restateCopies(context: ApplyContext, copies: readonly Copy[]): void {
  for (const refusal of copies) {
    for (const copy of copies.filter((each) => each !== refusal)) {
      const item = { refusal: { id: refusal.id, version: 1 }, copy: { id: copy.id, version: 1 } }
      context.put(restatements, [refusal.id, copy.patient], { item, height: context.block.height })
    }
  }
}

/** The survivor's new directive has the id of this transaction, and the others' ids derive from it. */
export function enactChoice(
  context: ApplyContext,
  { kind, parts }: PaperChoice,
  officers: readonly Uint8Array[],
): void {
  const copies: Copy[] = []
  for (const [at, part] of parts.entries()) {
    const { patient, terms } = part
    for (const ended of findEnded(context, part))
      endDirective(context, ended, kind === 'stop' && mustStayListed(context, ended))
    if (kind === 'openCurrent' || kind === 'closeCurrent')
      putAnswer(context, patient, { opens: kind === 'openCurrent', isOwn: true })
    if (terms === null) continue
    const id = at === 0 ? context.transactionId : hash('paper-copy', context.transactionId, patient)
    addDirective(context, { id, patient }, terms)
    context.put(recorders, [id], officers)
    copies.push({ id, patient })
  }
  restateCopies(context, copies)
}

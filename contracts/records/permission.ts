import { equalBytes } from '../../primitives/bytes.ts'
import type { RegisterArgs, Section } from '../../primitives/calls/records.ts'
import { sectionLabels } from '../access/section-labels.ts'
import { isWritePermitted } from '../access/writes.ts'
import { bestBasis, liveConsents } from '../consent/basis.ts'
import { labelsOf } from '../consent/coverage.ts'
import { accounts } from '../identity/accounts.ts'
import type { Account } from '../identity/accounts.ts'
import { sourcesOf } from '../runtime/contract.ts'
import type { CheckContext } from '../runtime/contract.ts'
import { sections, versions } from './tables.ts'

/** Writing names no purpose of its own; consents are asked for treatment, whose children do not suffice. */
const WRITING_PURPOSE = 'TREAT'

/** Whether the caller is the institution that enrolled the subject: what others write stands beside its word, never in place of it. */
function isEnroller({ caller }: Pick<CheckContext, 'caller'>, subject: Pick<Account, 'member'>): boolean {
  return caller.kind === 'institution' && caller.member === subject.member
}

/** Whether a consent of the subject lets the caller write, or append, such sections. */
function hasConsent(context: CheckContext, subject: Uint8Array, action: 'write' | 'append', written: readonly Section[]): boolean {
  const { caller, block } = context
  const use = { timeMs: block.timeMs, action, purpose: WRITING_PURPOSE } as const
  if (block.protocol >= 2) return isWritePermitted(sourcesOf(context), { ...use, subject, requester: caller.account }, written.map(sectionLabels))
  return bestBasis(liveConsents(context, subject, caller.account, caller.member), use, written.map(labelsOf), (count) => context.compared(count)) !== undefined
}

/**
 * Whether the caller's version of a known record takes the place of the `current` one. Consent to what is written does not suffice, or whoever may append a device's data could put it before an allergy:
 * who began the record must also have consent to write what it would hide.
 */
export function speaksFor(context: CheckContext, { subject, record }: Pick<RegisterArgs, 'subject' | 'record'>, current: number): boolean {
  if (isEnroller(context, context.get(accounts, subject)!)) return true
  if (!equalBytes(context.get(versions, record, 1)!.registrar, context.caller.account)) return false
  const { sectionCount } = context.get(versions, record, current)!
  return hasConsent(context, subject, 'write', Array.from({ length: sectionCount }, (_, number) => context.get(sections, record, current, number)!))
}

/**
 * Who may register for a subject: the institution that enrolled it, or another to which the subject has granted `write` (`append` for an appending version) over every section's labels.
 * No person: custodians give keys only of what their institution registered, so nobody could read the version, and it would stand before those that can be read.
 * Rests on the arguments and the subject alone, never on whether the record exists.
 */
export function mayRegister(context: CheckContext, args: RegisterArgs): boolean {
  const { caller } = context
  const subject = context.get(accounts, args.subject)
  if (caller.kind !== 'institution' || subject === undefined || subject.kind !== 'patient') return false
  if (isEnroller(context, subject)) return true
  return !subject.suspended && hasConsent(context, args.subject, args.provenance.activity === 'append' ? 'append' : 'write', args.sections)
}

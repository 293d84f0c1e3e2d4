/**
 * Keeps a representative from lifting a refusal that was written under a higher level than theirs.
 * Other consents and break-glass would then open records that they may not share.
 */
import { isRefusal } from '../../primitives/calls/directives/directives.ts'
import { appointmentOf, wasWrittenAbove } from '../guardians/levels.ts'
import { refuserOf, sourcesOf, type Call, type CheckContext } from '../runtime/contract.ts'
import { CONSENT_V5_CODES } from './codes.ts'
import { earlierDirectives, isStopped } from './directives.ts'
import { isSharing } from './limits.ts'
import { directiveOf } from './version-2.ts'
import { consentV4 } from './version-4.ts'

const refuse = refuserOf(CONSENT_V5_CODES)

interface Write {
  readonly patient: Uint8Array
  readonly consent: Uint8Array
  readonly replaces: { readonly consent: Uint8Array } | null
}

/** Lists the directives whose deny rules a call would take away. */
type Lifted = (context: CheckContext, write: Write, prepared: unknown) => readonly Uint8Array[]

function isAboveCaller(context: CheckContext, patient: Uint8Array, id: Uint8Array): boolean {
  const sources = sourcesOf(context)
  const { level } = appointmentOf(sources, patient, context.caller.account)
  if (level === 'V') return false
  const newest = directiveOf(context, patient, id)!
  if (!isRefusal(newest.terms) || newest.terms.rules[0]!.until <= sources.timeMs) return false
  const beforeStop = isStopped(newest)
    ? context.get(earlierDirectives, id, newest.version - 1)
    : undefined
  return wasWrittenAbove(sources, beforeStop ?? newest, level)
}

function guarded(name: string, lifted: Lifted): Call<unknown, unknown> {
  const earlier = consentV4.calls[name]!
  return {
    ...earlier,
    check(context, args) {
      const checked = earlier.check(context, args)
      if ('code' in checked) return checked
      const write = args as Write
      const ids = lifted(context, write, checked.prepared)
      return ids.some((id) => isAboveCaller(context, write.patient, id))
        ? refuse('ABOVE_LEVEL')
        : checked
    },
  }
}

export const callsWithinLevel = {
  direct: guarded('direct', (_, { replaces }, planned) => {
    const { dropped = [] } = planned as { readonly dropped?: readonly Uint8Array[] }
    return replaces === null ? dropped : [replaces.consent, ...dropped]
  }),
  // A sharing that is stopped keeps its limits.
  revokeFor: guarded('revokeFor', (context, { patient, consent }) => {
    const found = directiveOf(context, patient, consent)
    return found?.state === 'live' && !isSharing(found.terms) ? [consent] : []
  }),
  liftLimits: guarded('liftLimits', (_, { consent }, isKept) => (isKept ? [consent] : [])),
}

/**
 * The limits inside a sharing, and what they bind once it is stopped.
 *
 * A deny rule inside a permit also narrows the patient's other consents, the implicit policy and
 * break-glass. If it ended with the sharing, stopping would open records. So the limits stay until
 * the sharing's last day. They are no refusal, though: a later consent passes them.
 */
import { equalBytes } from '../../primitives/bytes.ts'
import { isRefusal } from '../../primitives/calls/directives/directives.ts'
import type { Directive, DirectiveTerms } from '../../primitives/calls/directives/directives.ts'

/** A version of a directive, or of a grant, which only the patient can sign. */
type Signed = Directive | { readonly sinceHeight: bigint }

export const isSharing = ({ rules }: DirectiveTerms): boolean => rules[0]!.effect === 'permit'

export const hasLimits = (terms: DirectiveTerms): boolean => isSharing(terms) && isRefusal(terms)

export const isSignedByPatient = (signed: Signed): boolean =>
  !('author' in signed) || equalBytes(signed.author, signed.patient)

/**
 * Whether the limits of a stopped sharing bind a consent, or with `undefined` any other ground. A
 * representative cannot get around the patient's limits by stopping her sharing and making another.
 * A refusal with exceptions is carried over as stopped too (version-5.ts), and binds every consent.
 */
export const isBoundBy = (stopped: Directive, consent: Signed | undefined): boolean =>
  consent === undefined ||
  !isSharing(stopped.terms) ||
  consent.sinceHeight <= stopped.sinceHeight ||
  (isSignedByPatient(stopped) && !isSignedByPatient(consent))

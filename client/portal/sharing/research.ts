/** A patient's consent to studies: each hospital may put their row into tables and counts. */
import { grantConsent, revokeConsent } from '../../actions/consent.ts'
import { isCurrent, storedConsents, type StoredConsent } from '../../directives/stored.ts'
import { equalBytes } from '../../../primitives/bytes.ts'
import { createTagDictionary } from '../../../privacy/tags.ts'
import { accountsOf, atEach, hasChart } from './accounts.ts'
import type { HospitalOutcome, Sharer, SharerAccount } from './accounts.ts'

type ResearchPurpose = 'HRESCH' | 'PUBHLTH'

export const RESEARCH_CONSENT_DAYS = 5 * 365
const DAY_MS = 86_400_000

/** The action `export` opens no record to a person, at any level. */
const isForStudies = ({ terms: { rules } }: StoredConsent): boolean =>
  rules.every(
    ({ effect, actions, filters, actors }) =>
      effect === 'permit' &&
      String(actions) === 'export' &&
      actors.length === 1 &&
      actors[0]!.kind === 'member' &&
      filters.some(({ classes }) => String(classes) === 'research'),
  )

/** Whether the Research page shows this consent, and the Sharing page therefore does not. */
export const isOwnResearchConsent = (consent: StoredConsent, member: number): boolean =>
  isForStudies(consent) &&
  consent.terms.rules.every(
    ({ actors, purposes }) =>
      actors[0]!.value === member &&
      purposes.length > 0 &&
      purposes.every((each) => each === 'HRESCH' || each === 'PUBHLTH'),
  )

export interface ResearchScope {
  /** Only the extension to sensitive records, which is a consent of its own up to level V. */
  readonly sensitive?: boolean
}

const reachesSensitive = ({ terms: { rules } }: StoredConsent): boolean =>
  rules.some(({ labels }) => labels?.levels.some((level) => level === 'R' || level === 'V'))

/** Those of one account's extensions that are in force although an ordinary consent was revoked. */
export function extensionsLeft(
  stored: readonly StoredConsent[],
  revoked: readonly Uint8Array[],
  { member, nowMs }: { readonly member: number; readonly nowMs: number },
): StoredConsent[] {
  const own = stored.filter((each) => isOwnResearchConsent(each, member))
  const ended = own
    .filter(({ id }) => revoked.some((each) => equalBytes(each, id)))
    .flatMap(({ terms }) => terms.rules[0]!.purposes)
  return own.filter(
    (each) =>
      isCurrent(each, nowMs) &&
      reachesSensitive(each) &&
      each.terms.rules[0]!.purposes.some((purpose) => ended.includes(purpose)),
  )
}

/** An extension ends with the consents that it extends, or it would keep all research going. */
function lastDayOf(ordinary: readonly StoredConsent[], nowMs: number): string {
  const ends = ordinary.map(({ terms }) => Number(terms.rules[0]!.until))
  const endMs = Math.min(Math.max(...ends), nowMs + RESEARCH_CONSENT_DAYS * DAY_MS)
  return new Date(endMs - DAY_MS).toISOString().slice(0, 10)
}

async function currentAt(
  { client }: Sharer,
  at: SharerAccount,
  purpose: ResearchPurpose,
): Promise<StoredConsent[]> {
  return (await storedConsents(client, at)).filter(
    (each) =>
      isCurrent(each, client.nowMs()) &&
      isOwnResearchConsent(each, at.member) &&
      each.terms.rules[0]!.purposes.includes(purpose),
  )
}

/** The hospitals at which the patient consents. */
export async function researchConsentAt(
  sharer: Sharer,
  purpose: ResearchPurpose,
  { sensitive = false }: ResearchScope = {},
): Promise<number[]> {
  const accounts = accountsOf(sharer)
  const found = await Promise.all(accounts.map((at) => currentAt(sharer, at, purpose)))
  const counts = (consent: StoredConsent): boolean => !sensitive || reachesSensitive(consent)
  return accounts.filter((_, i) => found[i]!.some(counts)).map(({ member }) => member)
}

/**
 * Gives or ends the consent at all hospitals. It is safe to repeat. The extension to sensitive records
 * is given only where the patient consents already, and ending the ordinary consent ends both.
 */
export function setResearchConsent(
  sharer: Sharer,
  purpose: ResearchPurpose,
  consents: boolean,
  { sensitive = false }: ResearchScope = {},
): Promise<HospitalOutcome[]> {
  const { client } = sharer
  // One attempt at a permit: sending it again could undo a revocation from another device.
  return atEach(accountsOf(sharer), consents ? 1 : 3, async (at, done) => {
    const signed = { account: at.account }
    const current = await currentAt(sharer, at, purpose)
    const extended = current.filter(reachesSensitive)
    const isDue = sensitive ? current.length > 0 && extended.length === 0 : current.length === 0
    if (!consents) {
      // The wider consent ends first, so that a failure cannot leave it alone in force.
      for (const { id } of new Set([...extended, ...(sensitive ? [] : current)]))
        await revokeConsent(client, id, signed)
    } else if (isDue && (await hasChart(client, at))) {
      const choices = {
        grantee: { member: at.member },
        purposes: [purpose],
        actions: ['export'],
        classes: ['research'],
        confidentialityMax: sensitive ? 'V' : 'N',
        ...(sensitive
          ? { until: lastDayOf(current, client.nowMs()) }
          : { days: RESEARCH_CONSENT_DAYS }),
      } as const
      // These terms have no tag, so any dictionary will do.
      const tags = at.tags ?? createTagDictionary(new Uint8Array(32))
      done.push((await grantConsent(client, choices, tags, signed)).consent)
    }
  })
}

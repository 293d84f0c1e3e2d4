/** What `stele consent` says about directives: their meaning, and what may surprise the patient. */
import { findActorNames } from '../../../client/actions/consent-names.ts'
import { listRecords } from '../../../client/actions/list-records.ts'
import { findOverrides } from '../../../client/actions/patient-consents.ts'
import { attempt } from '../../../client/charts/own-accounts.ts'
import type { Client } from '../../../client/create-client.ts'
import { needsNewerLabels } from '../../../client/directives/conflicts.ts'
import { describeConsent } from '../../../client/directives/sentences.ts'
import type { Wording } from '../../../client/directives/sentences.ts'
import type { PatientAccount, StoredConsent } from '../../../client/directives/stored.ts'
import { toHex } from '../../../primitives/bytes.ts'
import type { DirectiveTerms } from '../../../primitives/calls/directives/directives.ts'
import { SteleError } from '../../../primitives/error.ts'
import { counted } from '../../support/text/chart-text.ts'
import { say } from '../../support/output.ts'
import { findPolicyLimits } from '../../../client/portal/sharing/policy-limits.ts'

const ONCE = { attempts: 1 }

/** A directory that does not answer must not stop a refusal, so ids are shown then. */
export async function namesIn(
  client: Client,
  consents: readonly DirectiveTerms[],
): Promise<NonNullable<Wording['nameOf']>> {
  const found = await attempt(() => findActorNames(client, consents), ONCE)
  if (!(found instanceof SteleError)) return found
  say(`note: the staff directories could not be read (${found.code}), so ids are shown`)
  return () => undefined
}

export async function meaningOf(
  client: Client,
  { tags }: PatientAccount,
  terms: DirectiveTerms,
): Promise<string[]> {
  return describeConsent(terms, { tags, nameOf: await namesIn(client, [terms]) })
}

export function statusOf({ status, terms, ended }: StoredConsent, nowMs: number): string {
  const { from, until } = terms.rules[0]!
  if (status === 'revoked') return 'revoked'
  if (until <= nowMs) return 'expired'
  if (ended !== undefined) return 'ended'
  if (!terms.active) return 'inactive'
  return from > nowMs ? 'not yet in force' : 'in force'
}

/** For a consent that is new or amended. A check that fails becomes a warning too. */
export async function warningsAbout(
  client: Client,
  at: PatientAccount,
  consent: Pick<StoredConsent, 'id' | 'terms'>,
): Promise<string[]> {
  const [overrides, older, policy] = await Promise.all([
    attempt(() => overrideWarnings(client, at, consent), ONCE),
    olderRecordWarnings(client, at, consent.terms),
    policyWarnings(client, at, consent.terms),
  ])
  if (!(overrides instanceof SteleError)) return [...policy, ...overrides, ...older]
  return [...policy, `standing refusals could not be checked (${overrides.code})`, ...older]
}

/** Says where the consortium's policy refuses what a permit allows. */
export async function policyWarnings(
  client: Client,
  { account }: PatientAccount,
  { rules }: DirectiveTerms,
): Promise<string[]> {
  const limits = await attempt(() => findPolicyLimits(client, rules[0]!, { account }), ONCE)
  if (limits === undefined) return []
  if (limits instanceof SteleError)
    return [`the network's policy could not be checked (${limits.code})`]
  const purposes = limits.refused.join(' or ') || 'any purpose'
  const refusal = `the network's policy does not let this grantee read for ${purposes}`
  if (limits.isBlocked)
    return [
      `${refusal}, so this consent opens nothing unless their role, their licence or the policy changes`,
    ]
  if (limits.refused.length > 0) return [refusal]
  return limits.isLimited ? ["the network's policy closes a part of what this consent allows"] : []
}

async function overrideWarnings(
  client: Client,
  at: PatientAccount,
  consent: Pick<StoredConsent, 'id' | 'terms'>,
): Promise<string[]> {
  const overrides = await findOverrides(client, at, consent)
  const nameOf = await namesIn(
    client,
    overrides.map(({ directive }) => directive.terms),
  )
  return overrides.map(({ directive: { id, terms }, extent }) => {
    const effect =
      extent === 'all'
        ? 'this consent opens nothing while an earlier refusal stands'
        : 'an earlier refusal still holds where it overlaps this consent'
    const lines = describeConsent(terms, { tags: at.tags, nameOf })
    return [`${effect} (directive ${toHex(id)}):`, ...lines].join('\n  ')
  })
}

async function olderRecordWarnings(
  client: Client,
  { patient: subject, account }: PatientAccount,
  terms: DirectiveTerms,
): Promise<string[]> {
  if (!needsNewerLabels(terms)) return []
  // A node that lags behind an import would count too few, or none.
  const asked = { subject, account, consistency: 'linearizable' } as const
  const records = await attempt(() => listRecords(client, asked), ONCE)
  const count =
    records instanceof SteleError
      ? undefined
      : records.filter(({ format, state }) => format === undefined && state === undefined).length
  if (count === 0) return []
  return [
    `records in the older format 1${count === undefined ? ', if there are any,' : ` (${counted(count, 'record')})`} lack the labels that this needs, so it keeps them closed whatever they hold; the hospital can label them with \`stele record repack\``,
  ]
}

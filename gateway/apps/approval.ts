/** Checks that a person's approval of a SMART application is still valid on the ledger. */
import { isApplicationConsent } from '../../client/portal/sharing/choices.ts'
import { isChartClosed } from '../../contracts/charts/read.ts'
import { heads } from '../../contracts/charts/tables.ts'
import { directives } from '../../contracts/consent/directives.ts'
import { accounts, certifiedValue } from '../../contracts/identity/accounts.ts'
import { lendersTo, personRowOf } from '../../contracts/identity/persons.ts'
import { resumptionsOf } from '../../contracts/identity/resumptions.ts'
import { policyJudge, type PolicySources } from '../../contracts/policy/judge.ts'
import { equalBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import { ROLES } from '../../primitives/calls/attributes.ts'
import { soleGrantee } from '../../primitives/calls/directives/directive-grantee.ts'
import { isInForce } from '../../primitives/calls/directives/directive-matcher.ts'
import { COARSE_CLASSES, CONFIDENTIALITIES } from '../../primitives/calls/labels.ts'
import type { Profile } from '../auth/accounts.ts'
import type { Actor } from '../core/acting.ts'

/**
 * A patient's account. If she herself approved, it comes with the key that proved it hers, and with
 * the id of her consent to the application.
 */
export type ApprovedChart = { readonly account: string } | (Actor & { readonly consent: string })

export interface Approval {
  readonly client: string
  readonly scope: string
  readonly owner: Actor
  /** The account that reads: the application's, or one that is linked to the clinician's. */
  readonly reader: { readonly account: string; readonly profile: Profile }
  /** The first gives the Patient's id. */
  readonly charts: readonly ApprovedChart[]
  readonly untilMs: number
  /**
   * How often each account had been resumed when it signed, so that a later suspension shows.
   * Release 0.3.0 stored no counts, and the ledger then had none.
   */
  readonly resumptions?: Readonly<Record<string, number>>
}

interface LedgerSources extends PolicySources {
  readonly protocol: number
  readonly members: readonly number[]
}

/**
 * Returns the charts for which the approval is still valid. Returns undefined if the approval
 * itself has ended, which it also does with its first chart.
 */
export function upheldCharts(
  sources: LedgerSources,
  approval: Approval,
): ApprovedChart[] | undefined {
  const { owner, reader, charts, untilMs } = approval
  // No check is skipped, so that one round of proofs fetches the rows of all.
  const validCharts = charts.filter((chart) =>
    [
      isNeitherErasedNorClosed(sources, chart),
      !('key' in chart) || isApprovingKeyValid(sources, chart, approval),
      !('consent' in chart) || hasConsent(sources, chart, reader.account),
    ].every(Boolean),
  )
  const conditions = [
    sources.timeMs < untilMs,
    // The first chart must be among the valid ones.
    validCharts[0] === charts[0],
    isApprovingKeyValid(sources, owner, approval),
    reader.profile.kind === 'clinician'
      ? isValidStandIn(sources, approval)
      : isNeitherErasedNorClosed(sources, owner),
  ]
  return conditions.every(Boolean) ? validCharts : undefined
}

function isNeitherErasedNorClosed(
  { reader, protocol }: LedgerSources,
  { account }: ApprovedChart,
): boolean {
  const id = fromHex(account)
  return !isChartClosed(reader, protocol, id) && reader.get(heads, id)?.erased !== true
}

/** Whether the account has kept the key that approved, and has not been suspended since. */
function isApprovingKeyValid(
  { reader }: LedgerSources,
  { account, key }: Actor,
  { resumptions }: Approval,
): boolean {
  const found = reader.get(accounts, fromHex(account))
  if (resumptionsOf(reader, fromHex(account)) !== (resumptions?.[account] ?? 0)) return false
  return found?.suspended === false && found.signKeys.some((each) => toHex(each.key) === key)
}

/** Whether the account's consent is in force, names only this application, and is not narrowed. */
function hasConsent(
  { reader, timeMs }: LedgerSources,
  { account, consent }: Readonly<Record<'account' | 'consent', string>>,
  application: string,
): boolean {
  const found = reader.get(directives, fromHex(consent))
  if (found?.state !== 'live' || toHex(found.patient) !== account) return false
  const grantee = soleGrantee(found.terms)
  const isForIt = grantee !== undefined && toHex(grantee) === application
  // The consent must cover the whole chart. Outside a narrowed root rule it would refuse nothing,
  // and the patient's other consents would decide.
  const { filters, actions } = found.terms.rules[0]!
  const isWhole = filters.length === 0 && actions.includes('query') && actions.includes('read')
  return isForIt && isWhole && isApplicationConsent(found.terms) && isInForce(found.terms, timeMs)
}

/**
 * Whether the stand-in, the linked account under which a clinician's applications read, has her
 * consents, refusals and role, and no more rights.
 */
function isValidStandIn(sources: LedgerSources, approval: Approval): boolean {
  const { reader, timeMs } = sources
  const clinicianAccount = fromHex(approval.owner.account)
  const standInAccount = fromHex(approval.reader.account)
  const clinician = personRowOf(sources, clinicianAccount)
  const standIn = personRowOf(sources, standInAccount)
  const accountsBindingStandIn = new Set(
    [standInAccount, ...standIn.links.map(({ account }) => account)].map(toHex),
  )
  const { member } = reader.get(accounts, clinicianAccount)!
  const roles = [clinicianAccount, standInAccount].map((id) =>
    certifiedValue(reader, id, 'role', member, timeMs),
  )
  const usesHerConsents = lendersTo(sources, standInAccount, standIn).some((each) =>
    equalBytes(each, clinicianAccount),
  )
  if (!usesHerConsents) return false
  // It must be linked to all her other accounts, so that the refusals which name them bind it.
  const isBoundByHerRefusals = clinician.links.every(({ account }) =>
    accountsBindingStandIn.has(toHex(account)),
  )
  const haveApprovedRole = roles.every((role) => role === ROLES[approval.reader.profile.role!])
  return (
    isBoundByHerRefusals &&
    haveApprovedRole &&
    isWithinPolicyOf(sources, clinicianAccount, standInAccount)
  )
}

/**
 * Whether the network's policy allows the linked account nothing that it denies the clinician. It
 * judges each account by its own licence, specialty and other attributes.
 */
function isWithinPolicyOf(
  sources: LedgerSources,
  clinicianAccount: Uint8Array,
  standInAccount: Uint8Array,
): boolean {
  const uses = sources.members.flatMap((custodian) =>
    (['query', 'read'] as const).map((action) => ({ custodian, action, emergency: false })),
  )
  return uses.every((use) => {
    const [clinician, standIn] = [clinicianAccount, standInAccount].map((requester) =>
      policyJudge(sources, { ...use, requester, purpose: 'TREAT' }),
    )
    return COARSE_CLASSES.every((coarse) =>
      CONFIDENTIALITIES.every(
        (level) => clinician!.on(coarse, level).allowed || !standIn!.on(coarse, level).allowed,
      ),
    )
  })
}

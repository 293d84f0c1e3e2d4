/** The directives in `stele consent list`, each in sentences. */
import type { StoredConsent } from '../../../client/directives/stored.ts'
import { learnMeanings } from '../../../client/directives/meanings.ts'
import {
  isCurrent,
  isLimiting,
  storedConsents,
  storedDirectives,
} from '../../../client/directives/stored.ts'
import { describeConsent } from '../../../client/directives/sentences.ts'
import type { Client } from '../../../client/create-client.ts'
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import { counted } from '../../support/text/chart-text.ts'
import type { AccountsOptions, ConsentAccount } from '../../support/consent-accounts.ts'
import { namesIn, policyWarnings, statusOf } from './consent-text.ts'
import { noteHiddenConsents } from './limited-note.ts'
import { print, printJson, say } from '../../support/output.ts'
import { hospitalName } from '../../support/patient-accounts.ts'

export interface ListOptions extends AccountsOptions {
  readonly directives?: boolean
}

/**
 * Scripts take each item of `--json` for a permission, and some revoke them all. So directives,
 * which may be refusals, are in it only with `--directives`.
 */
export async function printDirectives(
  client: Client,
  accounts: readonly ConsentAccount[],
  { json, directives: isAlone, allHospitals }: ListOptions,
): Promise<void> {
  const lists = await Promise.all(accounts.map((at) => storedDirectives(client, at)))
  await noteHiddenConsents(client, accounts)
  if (json === true && isAlone !== true) {
    const count = lists.flat().filter(({ status }) => status === 'active').length
    if (count > 0) say(`note: ${counted(count, 'directive')} not shown; add --directives`)
    return
  }
  for (const [i, at] of accounts.entries()) await learnMeanings(client, at, lists[i]!)
  const nameOf = await namesIn(
    client,
    lists.flat().map(({ terms }) => terms),
  )
  const hospitals = await Promise.all(accounts.map(({ member }) => hospitalName(client, member)))
  const rows = accounts.flatMap(({ tags, patient, relation }, i) =>
    lists[i]!.map((each) => ({
      ...each,
      state: statusOf(each, client.nowMs()),
      byRepresentative: !equalBytes(each.author, patient),
      meaning: describeConsent(each.terms, { tags, nameOf }),
      ...(allHospitals === true && { relation, hospital: hospitals[i]! }),
    })),
  )
  if (json === true) return printJson(rows)
  if (rows.length === 0 && isAlone === true) print('no directives')
  for (const [i, { id, state, hospital, byRepresentative, carried, meaning }] of rows.entries()) {
    const limits = isLimiting(rows[i]!, client.nowMs()) && 'its limits still hold'
    const facts = [
      state,
      limits,
      hospital,
      carried && 'carried over from your earlier account',
      byRepresentative && 'signed by a representative',
    ].filter(Boolean)
    const advice = adviceOn(rows[i]!, client.nowMs())
    const gap = i > 0 || isAlone !== true ? '\n' : ''
    print(
      gap + [`directive ${toHex(id)} (${facts.join(', ')})`, ...meaning, ...advice].join('\n  '),
    )
  }
}

/** What she can do about a carried directive that still holds. */
function adviceOn(directive: StoredConsent, nowMs: number): string[] {
  const { id, carried, keepsLimits } = directive
  const holds = isCurrent(directive, nowMs) || isLimiting(directive, nowMs)
  if (carried === undefined || !holds) return []
  const lines: string[] = []
  if (keepsLimits) lines.push('Only what it refuses holds. It gives no access of its own.')
  if (carried === 'widened')
    lines.push(
      'The hospital no longer knows which records you meant, so this closes more, and a limit on storing may not hold.',
      'Please choose again with `stele consent deny`, and then lift this one.',
    )
  const command = keepsLimits ? 'lift-limits' : 'revoke'
  return [...lines, `To lift it: stele consent ${command} ${toHex(id)}`]
}

/** Warns of each current consent that has ended, or that the policy refuses in whole or in part. */
export async function warnOfPolicy(
  client: Client,
  accounts: readonly ConsentAccount[],
): Promise<void> {
  for (const at of accounts) {
    const current = (await storedConsents(client, at)).filter((each) =>
      isCurrent(each, client.nowMs()),
    )
    for (const { id, terms, ended } of current) {
      const warnings = ended
        ? [await describeEnding(client, ended)]
        : await policyWarnings(client, at, terms)
      for (const warning of warnings) say(`warning: consent ${toHex(id).slice(0, 12)}: ${warning}`)
    }
  }
}

async function describeEnding(
  client: Client,
  { member, successor }: NonNullable<StoredConsent['ended']>,
): Promise<string> {
  const ending = `it has ended, because ${await hospitalName(client, member)} has left the network`
  if (successor === null) return ending
  const name = await hospitalName(client, successor)
  return `${ending}; to share with its successor ${name}, use the portal or \`stele consent grant --member ${successor}\``
}

/** `stele wallet review`: a patient checks what the account's earlier keys set up. */
import { InvalidArgumentError } from 'commander'
import type { Command } from 'commander'
import { revokeConsent } from '../../../client/actions/consent.ts'
import { liftLimits } from '../../../client/actions/directives.ts'
import type { FamilyOutcome } from '../../../client/actions/family/family-everywhere.ts'
import {
  confirmKeyChange,
  removeAccountKey,
  reviewKeyChange,
} from '../../../client/actions/family/key-review.ts'
import type { KeyReview, LiftedRefusal } from '../../../client/actions/family/key-review.ts'
import { ensureDirective } from '../../../client/actions/patient-consents.ts'
import { attempt, ownAccounts } from '../../../client/charts/own-accounts.ts'
import type { Client } from '../../../client/create-client.ts'
import { describeConsent } from '../../../client/directives/sentences.ts'
import { hasEffect, storedDirectives } from '../../../client/directives/stored.ts'
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import type { DirectiveTerms } from '../../../primitives/calls/directives/directives.ts'
import { SteleError } from '../../../primitives/error.ts'
import { timeText } from '../../support/text/audit-text.ts'
import { personOptions } from '../../support/options/network-options.ts'
import type { PersonOptions } from '../../support/command-options.ts'
import { ownAccountsOf } from '../../support/consent-accounts.ts'
import type { ConsentAccount } from '../../support/consent-accounts.ts'
import { report, withWallet } from '../../support/options/family-options.ts'
import { shortId } from '../../support/text/family-text.ts'
import { plain, say } from '../../support/output.ts'
import { usage } from '../../support/usage.ts'
import { namesIn } from '../consent/consent-text.ts'

interface ReviewOptions extends PersonOptions {
  readonly since?: number
  readonly remove?: readonly string[]
  readonly restore?: readonly string[]
  readonly confirm?: boolean
}

const HELP = `
Examples:
  stele wallet review
  stele wallet review --remove 3fa9c1d2 --restore 77be02aa0c41@1 --confirm

Run it after a recovery, a hand-over or a theft. After a theft, your earlier consents are paused
until you confirm. See docs/staff/family.md.`

/** The ledger does not show these choices, so the review cannot list them. */
const BEFORE_CONFIRMING = `also check in the portal: the limits on your genome, your study opt-outs, trials and devices
then: stele wallet review [--remove ID...] [--restore ID@VERSION...] --confirm`

export function registerReview(wallet: Command): void {
  personOptions(wallet.command('review'))
    .description('check what a lost or stolen key may have set up, at all your hospitals')
    .option(
      '--since <date>',
      'list refusals lifted since YYYY-MM-DD (default: 90 days before the keys changed)',
      day,
    )
    .option(
      '--remove <id...>',
      'end these listed consents, refusals or limits, and remove these keys',
    )
    .option('--restore <id@version...>', 'write these lifted refusals again')
    .option('--confirm', 'end the review; every consent that is left counts again')
    .addHelpText('after', HELP)
    .action(review)
}

function day(text: string): number {
  const ms = /^\d{4}-\d\d-\d\d$/.test(text) ? Date.parse(text) : NaN
  if (Number.isNaN(ms)) throw new InvalidArgumentError('Expected a date as YYYY-MM-DD.')
  return ms
}

interface Reviewed {
  readonly at: ConsentAccount
  readonly found: KeyReview | SteleError
}

const labelOf = ({ id, version }: LiftedRefusal): string => `${shortId(id)}@${version}`

/** A revocation alone would keep a thief's limits, which can close her chart even to break-glass. */
async function removeConsent(client: Client, at: ConsentAccount, id: Uint8Array): Promise<void> {
  const signed = { account: at.account }
  await revokeConsent(client, id, signed)
  const left = await storedDirectives(client, at)
  if (left.some((each) => each.keepsLimits && equalBytes(each.id, id)))
    await liftLimits(client, id, signed)
}

/** One change for each id. A mistyped id stops the command before anything is sent or confirmed. */
function plan(
  client: Client,
  all: readonly Reviewed[],
  options: ReviewOptions,
): (() => Promise<unknown>)[] {
  const items = all.flatMap(({ at, found }) => {
    if (found instanceof SteleError) return []
    const signed = { account: at.account }
    return [
      ...[...found.consents, ...found.stopped].map(({ id }) => ({
        id,
        version: undefined,
        send: () => removeConsent(client, at, id),
      })),
      ...found.otherKeys.map((key) => ({
        id: key.value,
        version: undefined,
        send: () => removeAccountKey(client, key, signed),
      })),
      ...found.lifted.map(({ id, version, terms }) => ({
        id,
        version: String(version),
        send: () => ensureDirective(client, at, terms),
      })),
    ]
  })
  const find = (text: string, isRefusal: boolean): (() => Promise<unknown>) => {
    const [prefix = '', asked] = text.toLowerCase().split('@')
    const matches = items.filter(
      ({ id, version }) =>
        (version !== undefined) === isRefusal &&
        toHex(id).startsWith(prefix) &&
        (asked === undefined || asked === version),
    )
    if (prefix.length >= 6 && matches.length === 1) return matches[0]!.send
    const kind = isRefusal ? 'lifted refusal' : 'consent or key'
    throw usage(
      `"${plain(text)}" must name one ${kind} that \`stele wallet review\` lists, with at least 6 digits`,
    )
  }
  const { remove = [], restore = [] } = options
  return [...restore.map((text) => find(text, true)), ...remove.map((text) => find(text, false))]
}

function review(options: ReviewOptions, command: Command): Promise<void> {
  return withWallet(command, async ({ client, wallet, only }) => {
    const patients = await ownAccounts(client, wallet, {})
    const accounts = ownAccountsOf(wallet)
      .filter(({ relation }) => patients.some((each) => each.relation === relation))
      .filter(({ relation }) => only === undefined || relation === only)
    const read = (): Promise<Reviewed[]> =>
      Promise.all(
        accounts.map(async (at) => ({
          at,
          found: await attempt(() => reviewKeyChange(client, at, { sinceMs: options.since }), {}),
        })),
      )
    let all = await read()
    const changes = plan(client, all, options)
    for (const send of changes) await send()
    if (changes.length > 0) all = await read()

    const outcomes: FamilyOutcome<Described>[] = []
    for (const { at, found } of all) {
      const value =
        found instanceof SteleError
          ? found
          : await attempt(
              async () =>
                describe(client, at, options.confirm ? await confirmed(client, at, found) : found),
              {},
            )
      const place = { member: at.member, account: at.patient }
      outcomes.push(value instanceof SteleError ? { ...place, error: value } : { ...place, value })
    }
    await report(client, outcomes, { ...options, field: 'review' }, reviewText)
    if (outcomes.some((each) => !each.error && each.value.change?.confirmed === false))
      say(BEFORE_CONFIRMING)
  })
}

async function confirmed(
  client: Client,
  { account }: ConsentAccount,
  found: KeyReview,
): Promise<KeyReview> {
  const { change } = found
  if (change === null || change.confirmed) return found
  await confirmKeyChange(client, change, { account })
  return { ...found, change: { ...change, confirmed: true, pausedUpTo: null } }
}

type Meant<T> = T & { readonly meaning: readonly string[] }

interface Described extends KeyReview {
  readonly consents: readonly Meant<KeyReview['consents'][number]>[]
  readonly stopped: Described['consents']
  readonly lifted: readonly Meant<LiftedRefusal>[]
}

async function describe(
  client: Client,
  { tags }: ConsentAccount,
  found: KeyReview,
): Promise<Described> {
  const nameOf = await namesIn(
    client,
    [...found.consents, ...found.stopped, ...found.lifted].map(({ terms }) => terms),
  )
  const meant = <T extends { terms: DirectiveTerms }>(each: T): Meant<T> => ({
    ...each,
    meaning: describeConsent(each.terms, { tags, nameOf }),
  })
  return {
    ...found,
    consents: found.consents.map(meant),
    stopped: found.stopped.map(meant),
    lifted: found.lifted.map(meant),
  }
}

function headline({ change }: KeyReview): string {
  if (change === null) return 'no change of keys is on record'
  const what = `keys changed ${timeText(Number(change.timeMs))} (${change.cause})`
  if (change.confirmed) return `${what}; you have confirmed it`
  return change.pausedUpTo === null
    ? `${what}; your consents and refusals still count`
    : `${what}; your earlier consents are PAUSED until you confirm, and your refusals hold`
}

function reviewText(found: Described): string {
  const { change, consents, lifted, otherKeys, answers } = found
  const people = (label: string, ids: readonly Uint8Array[] = [], advice: string): string[] =>
    ids.length === 0 ? [] : [`${label}: ${ids.map(shortId).join(', ')} (${advice})`]
  const indented = (lines: readonly string[]): string[] => lines.map((line) => `  ${line}`)
  return [
    headline(found),
    ...(found.incomplete ? ['incomplete: old answers to identity claims could not be read'] : []),
    ...people('ended guardians', change?.guardians, 'name yours again: stele guardian name'),
    ...people(
      'ended representatives',
      change?.representatives,
      'appoint yours again: stele representative appoint',
    ),
    ...people('guardians', found.guardians, 'to change: stele guardian name'),
    ...people('representatives', found.representatives, 'to end: stele representative dismiss'),
    ...consents.flatMap(({ id, terms, meaning }) => [
      `${hasEffect(terms, 'permit') ? 'consent' : 'refusal'} ${shortId(id)}`,
      ...indented(meaning),
    ]),
    ...found.stopped.flatMap(({ id, meaning }) => [
      `stopped consent ${shortId(id)}, whose limits still hold`,
      ...indented(meaning),
    ]),
    ...lifted.flatMap((each) => [
      `refusal ${labelOf(each)}, lifted or changed ${timeText(each.liftedMs)}`,
      ...indented(each.meaning),
    ]),
    ...otherKeys.map(({ kind, value }) => `${kind} key ${shortId(value)}, not of this wallet`),
    ...answers.map(
      ({ claim, claimant, answer }) =>
        `identity claim ${shortId(claim)} of member ${claimant}: ${answer} (to change: stele identity confirm or dispute)`,
    ),
  ].join('\n')
}

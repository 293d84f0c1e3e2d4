/** `stele identity review`: the queue of enrolments and identifiers that were stopped, and of erasures that reach a merged account. */
import type { Command } from 'commander'
import { signDecision } from '../../../custodian-api/messages/reviews.ts'
import { REVIEW_ID_BYTES } from '../../../custodian-api/patients/identity-reviews.ts'
import type { Review, ReviewDecision } from '../../../custodian-api/patients/identity-reviews.ts'
import type { Institution } from '../../../institution/core/institution.ts'
import { REASON_TEXT } from '../../../institution/enrolment/identity-review.ts'
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { hexBytes, openDesk } from '../../support/command-options.ts'
import { institutionOptions } from '../../support/options/network-options.ts'
import { collectDisputesOrWarn } from './identity-checks.ts'
import { EXIT, print, printJson } from '../../support/output.ts'
import { identityText } from '../../support/options/patient-options.ts'

interface Options {
  readonly config: string
  readonly rpc: readonly string[]
  readonly json?: boolean
}

const LIST_HELP = `
Examples:
  stele identity review list --config city-hospital/custodian.yaml
  stele identity review list --all --json

Compare each case with the person's documents, and with \`stele identity patient --account ID\`.`

const APPROVE_HELP = `
Examples:
  stele identity review approve 3fa85c01d2e7 --config city-hospital/custodian.yaml

Then repeat the command that was stopped. An approval covers one card or account, with exactly the
identifiers listed. It merges no accounts.

For an account that is merged with an erased one, an approval erases it too, after the usual delay.`

const REJECT_HELP = `
Examples:
  stele identity review reject 3fa85c01d2e7 --config city-hospital/custodian.yaml

The command that was stopped stays refused. An account that exists already is not changed: suspend
it with \`stele identity suspend\`.

For an account that is merged with an erased one, a rejection undoes the merge and opens it again.`

export function registerReview(identity: Command): void {
  const review = identity
    .command('review')
    .description('decide on doubtful enrolments, and on accounts merged with an erased one')
    .addHelpText('after', LIST_HELP)
  institutionOptions(review.command('list'))
    .description('list the reviews that wait for a decision')
    .option('--all', 'also list those that are decided')
    .addHelpText('after', LIST_HELP)
    .action(list)
  const decision = (name: string, status: ReviewDecision): Command =>
    institutionOptions(review.command(name))
      .argument('<review>', 'its id, from `stele identity review list`', hexBytes(REVIEW_ID_BYTES))
      .action((id: Uint8Array, options: Options) => decide(id, status, options))
  decision('approve', 'approved')
    .description('accept that the person is who they say')
    .addHelpText('after', APPROVE_HELP)
  decision('reject', 'rejected')
    .description('refuse the identity')
    .addHelpText('after', REJECT_HELP)
}

async function list(options: Options & { readonly all?: boolean }): Promise<void> {
  const institution = await openDesk(options)
  try {
    if (!(await collectDisputesOrWarn(institution))) process.exitCode = EXIT.incomplete
    const all = [
      ...(await institution.custodian.reviews('list', {})),
      ...(await institution.custodian.erasureReviews({})),
    ]
    const reviews = all.filter(({ status }) => options.all === true || status === 'pending')
    if (options.json === true) printJson({ reviews: reviews.map(reviewJson) })
    else print(reviews.map(reviewText).join('\n\n') || 'nothing to review')
  } finally {
    await institution.close()
  }
}

async function sendDecision(
  { client, custodian }: Institution,
  id: Uint8Array,
  status: ReviewDecision,
): Promise<Review | null> {
  const isOfErasure = (await custodian.erasureReviews({})).some((each) => equalBytes(each.id, id))
  return isOfErasure
    ? custodian.decideErasureReview(signDecision(client.signer().signer, { id, status }))
    : custodian.reviews('decide', { id, status })
}

async function decide(id: Uint8Array, status: ReviewDecision, options: Options): Promise<void> {
  const institution = await openDesk(options)
  const review = await sendDecision(institution, id, status).finally(() => institution.close())
  if (review === null) {
    const details = { review: toHex(id) }
    throw new SteleError({
      code: 'REVIEW_UNKNOWN',
      message: 'there is no such review, or it is settled',
      details,
    })
  }
  if (options.json === true) printJson(reviewJson(review))
  else print(`review ${toHex(id)} ${status}${nextStepAfter(review)}`)
}

function nextStepAfter({ status, reason, account }: Review): string {
  if (reason === 'erased-merge')
    return status === 'approved'
      ? '; the records from before the erasure go after the delay, see `stele erasure list`'
      : '; the merge is undone, and the account is open again'
  if (status === 'approved')
    return reason === 'disputed' || (reason === 'deceased-elsewhere' && account !== null)
      ? ''
      : '; repeat the command that was stopped'
  return account === null || reason === 'duplicate' || reason === 'deceased'
    ? ''
    : `; the account still works until you run \`stele identity suspend --account ${toHex(account)}\``
}

function reviewJson(review: Review): object {
  const { id, status, reason, account, others, identity, openedMs, decidedMs } = review
  const times = {
    openedMs: Number(openedMs),
    decidedMs: decidedMs === null ? null : Number(decidedMs),
  }
  return { id, status, reason, account, otherAccounts: others, identity, ...times }
}

function reviewText({ id, status, reason, account, others, identity, openedMs }: Review): string {
  const lines = [
    REASON_TEXT[reason],
    account === null ? 'not enrolled' : `account ${toHex(account)}`,
    ...others.map((other) => `other account ${toHex(other)}`),
    ...identityText(identity).split('\n'),
  ]
  if (reason === 'erased-merge' && status === 'pending')
    lines.push(
      'Was the merge right? Check it in your registration system.',
      `  same person, erase this account too: stele identity review approve ${toHex(id)}`,
      `  another person, undo the merge:      stele identity review reject ${toHex(id)}`,
    )
  const opened = new Date(Number(openedMs)).toISOString().slice(0, 16).replace('T', ' ')
  return [`${toHex(id)}  ${status}  ${opened} UTC`, ...lines.map((line) => `  ${line}`)].join('\n')
}

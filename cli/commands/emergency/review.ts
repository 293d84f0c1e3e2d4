/** `stele emergency reviews` and `review`: a privacy officer's queue, and the outcome. */
import { Argument, InvalidArgumentError } from 'commander'
import type { Command } from 'commander'
import {
  listEmergencies,
  listEmergencyReviews,
  reviewEmergency,
} from '../../../client/actions/emergency/emergency-reviews.ts'
import type {
  PendingReview,
  ReviewQueue,
} from '../../../client/actions/emergency/emergency-reviews.ts'
import type { Client } from '../../../client/create-client.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { REVIEW_OUTCOMES } from '../../../primitives/calls/emergency.ts'
import type { ReviewOutcome } from '../../../primitives/calls/emergency.ts'
import { gapText, timeText } from '../../support/text/audit-text.ts'
import { openPerson } from '../../support/command-options.ts'
import { personOptions } from '../../support/options/network-options.ts'
import type { PersonOptions } from '../../support/command-options.ts'
import { short, spanText } from './emergency-text.ts'
import { noticeWarnings } from '../../support/text/notice-text.ts'
import { bad, plain, print, printJson, say, suggest } from '../../support/output.ts'
import { onlyMatch, prefixOf } from '../../support/names/references.ts'

const HELP = `
A privacy officer has an auditor's account or the certified role privacy-officer. A use of
break-glass that has no review after 72 hours blocks that clinician's next one.

Examples:
  stele emergency reviews --as weber
  stele emergency review 3fa91c justified --as weber`

const FLAGGED = 'Reads during an outage that the choices known afterwards would have refused:'

const WITHOUT_REASON = {
  sealed: "sealed to the patient and the listed auditors of the patient's institution",
  'no-request': 'none; the clinician has not asked for any record',
  missing: 'the details were not delivered, or do not match the ledger',
  unavailable: 'the audit trail could not be read',
  stated: '',
}

export function registerEmergencyReview(emergency: Command): void {
  personOptions(emergency.command('reviews'))
    .description("list the uses of break-glass that wait for your institution's review")
    .addHelpText('after', HELP)
    .action(list)
  personOptions(emergency.command('review'))
    .description('record whether a use of break-glass was justified; this cannot be changed')
    .argument('<emergency>', 'its id, or the first digits', idPrefix)
    .addArgument(
      new Argument('<outcome>', 'unjustified also ends the access').choices(REVIEW_OUTCOMES),
    )
    .addHelpText('after', HELP)
    .action(review)
}

function idPrefix(text: string): string {
  const prefix = prefixOf(text)
  if (prefix !== undefined) return prefix
  throw new InvalidArgumentError('Expected an id of 64 digits in hex, or at least its first 4.')
}

function reviewText(pending: PendingReview, nowMs: number): string {
  const { id, subject, sinceMs, untilMs, reviewDueMs, reviews, reasons } = pending
  const due = pending.overdue
    ? bad(`overdue since ${timeText(reviewDueMs)}; the clinician is blocked`)
    : reviews.length > 0
      ? `optional; the other institution found it ${reviews[0]!.outcome}`
      : `${timeText(reviewDueMs)}, in ${spanText(reviewDueMs - nowMs)}`
  const access = `${pending.full ? 'whole chart' : 'summary'}, ${nowMs < untilMs ? 'still open' : 'ended'}`
  const stated = reasons.map((each) => JSON.stringify(plain(each)))
  return [
    `${short(id)}  ${timeText(sinceMs)}  ${plain(pending.clinicianName)}`,
    `  patient  ${toHex(subject)}`,
    `  access   ${access}`,
    ...(pending.reportedMs === undefined
      ? []
      : [`  outage   used during a network outage, and reported ${timeText(pending.reportedMs)}`]),
    ...(stated.length > 0 ? stated : [WITHOUT_REASON[pending.reasonState]]).map(
      (each) => `  reason   ${each}`,
    ),
    `  due      ${due}`,
    ...(pending.disputed ? ['  most nodes do not list this emergency; it may be very new'] : []),
  ].join('\n')
}

function flaggedText(reads: ReviewQueue['flagged'][number]): string {
  const { firstMs, lastMs, requests, requesterName, subject } = reads
  const count = requests.length === 1 ? '' : `, ${requests.length} reads until ${timeText(lastMs)}`
  return [
    `${timeText(firstMs)}  ${plain(requesterName)}${count}`,
    `  → stele access explain ${short(requests[0]!)} --subject ${toHex(subject)}`,
  ].join('\n')
}

async function list(options: PersonOptions): Promise<void> {
  const { client } = await openPerson(options)
  try {
    const queue = await listEmergencyReviews(client)
    const { emergencies, flagged } = queue
    for (const line of [...noticeWarnings(queue), ...queue.gaps.map(gapText)]) say(line)
    if (options.json === true) {
      if (flagged.length > 0) say('note: `stele notices --json` has the flagged reads of an outage')
      return printJson(emergencies)
    }
    if (flagged.length > 0) print(`${FLAGGED}\n\n${flagged.map(flaggedText).join('\n')}\n`)
    if (emergencies.length === 0) return print('no reviews wait for this account')
    print(emergencies.map((each) => reviewText(each, client.nowMs())).join('\n\n'))
    suggest('record the outcome with `stele emergency review ID justified|unjustified`')
  } finally {
    await client.transport.close()
  }
}

async function idOf(client: Client, prefix: string): Promise<Uint8Array> {
  if (prefix.length === 64) return fromHex(prefix)
  const matches = (await listEmergencies(client)).emergencies
    .map(({ id, sinceMs }) => ({ id: toHex(id), label: timeText(sinceMs) }))
    .filter(({ id }) => id.startsWith(prefix))
  const hint = '`stele emergency reviews` shows the ids'
  return fromHex(onlyMatch({ kind: 'emergency', text: prefix }, matches, hint).id)
}

async function review(
  prefix: string,
  outcome: ReviewOutcome,
  options: PersonOptions,
): Promise<void> {
  const { client } = await openPerson(options)
  try {
    const emergency = await idOf(client, prefix)
    const { height } = await reviewEmergency(client, { emergency, outcome })
    if (options.json === true) printJson({ emergency, outcome, height })
    else print(`emergency ${short(emergency)} is recorded as ${outcome}, in block ${height}`)
  } finally {
    await client.transport.close()
  }
}

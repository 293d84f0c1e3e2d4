/** Commands that recall a lot, and that list recalls for staff and for patients. */
import type { Command } from 'commander'
import { listOwnRecalls, listRecalls, recallLot } from '../client/index.ts'
import type { OwnRecall, Recall, RecallNotice } from '../client/index.ts'
import {
  ownAccounts,
  withPortal,
  type OpenPortal,
  type PortalOptions,
} from '../../../cli/support/open-portal.ts'
import { EXIT, explain, plain, say, table } from '../../../cli/support/output.ts'
import { isPatient, memberNames, show, withExamples } from './support.ts'
import type { Namer } from './support.ts'

export function registerRecalls(drug: Command): void {
  const recall = drug
    .command('recall')
    .description('recall a lot for good, as its manufacturer or a regulator, and list its holders')
    .argument('<gtin>', "the product's GTIN")
    .argument('<lot>', 'the lot number')
    .requiredOption('--reason <text>', 'what holders and patients read')
  withExamples(
    recall,
    "recall 09521004000014 LOT-A --reason 'glass in some vials' --as lindqvist",
  ).action((gtin: string, lot: string, options: PortalOptions & { reason: string }) =>
    withPortal(options, async (portal) => {
      const made = await recallLot(portal.client, portal.at, { gtin, lot, reason: options.reason })
      show(options, made, recallText(made, await memberNames(portal)))
    }),
  )

  const recalls = drug
    .command('recalls')
    .description("a patient's recalled medicines; for staff, all recalls and whom to call")
  withExamples(recalls, 'recalls --as ana', 'recalls --as adler').action((options: PortalOptions) =>
    withPortal(options, async (portal) => {
      if (await isPatient(portal)) return showOwn(portal, options)
      const answer = await listRecalls(portal.client, portal.at)
      const nameOf = await memberNames(portal)
      const texts = answer.recalls.map((each) => recallText(each, nameOf))
      show(options, answer, texts.join('\n\n') || 'no lot is recalled')
    }),
  )
}

/** One pharmacy's failure must not hide a recall at another. */
async function showOwn(portal: OpenPortal, options: PortalOptions): Promise<void> {
  const recalls: (OwnRecall & { member: number })[] = []
  const unread: number[] = []
  const nameOf = await memberNames(portal).catch(() => (member: number) => `member ${member}`)
  for (const { client, at } of ownAccounts(portal)) {
    try {
      const answer = await listOwnRecalls(client, at)
      recalls.push(...answer.recalls.map((each) => ({ ...each, member: at.member })))
    } catch (error) {
      say(`could not check at ${nameOf(at.member)}: ${explain(error)}`)
      unread.push(at.member)
      process.exitCode = EXIT.incomplete
    }
  }
  const texts = recalls.map(
    (each) =>
      `${noticeText(each)}\nserial ${each.serial}; call ${nameOf(each.member)} before your next dose`,
  )
  const none = unread.length > 0 ? 'no recall found so far' : 'none of your medicines is recalled'
  show(options, { recalls, unread }, texts.join('\n\n') || none)
}

const noticeText = ({ gtin, name, lot, reason }: RecallNotice): string =>
  plain(`${name ?? gtin}, lot ${lot ?? '(unavailable)'}, is recalled: ${reason ?? '(unavailable)'}`)

function recallText(recall: Recall, nameOf: Namer): string {
  const holders = recall.holders.map(({ member, held, outgoing, incoming }) =>
    [nameOf(member), held, outgoing, incoming].map(String),
  )
  const patients = (recall.patients ?? []).map(({ name, identifiers, account }) => [
    name ?? '',
    identifiers.join(', ') || account,
  ])
  return [
    noticeText(recall),
    holders.length > 0
      ? table([['holder', 'held', 'outgoing', 'incoming'], ...holders])
      : 'no stock',
    ...(patients.length > 0 ? [table([['patient to call', 'identifiers'], ...patients])] : []),
  ].join('\n')
}

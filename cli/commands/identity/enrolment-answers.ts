/** `stele identity confirm` and `dispute`: is another institution's enrolment the patient's own? */
import type { Command } from 'commander'
import { answerClaim } from '../../../client/actions/find-patient.ts'
import type { ClaimAnswer } from '../../../client/actions/find-patient.ts'
import { listNotices } from '../../../client/actions/family/notices.ts'
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import { personOptions } from '../../support/options/network-options.ts'
import type { PersonOptions } from '../../support/command-options.ts'
import { plain, print, printJson } from '../../support/output.ts'
import { hospitalName, openWholeWallet } from '../../support/patient-accounts.ts'
import { onlyMatch, prefixOf, Reference } from '../../support/names/references.ts'

const HELP = `
Examples:
  stele identity confirm 3fa85c01d2e7 --as ana
  stele identity dispute 3fa85c01d2e7 --wallet ana.json

\`stele notices\` tells you when another institution enrols someone under your identifier. A dispute
goes to that institution for review. Neither answer gives anyone access. A later answer
replaces the earlier one.`

export function registerEnrolmentAnswers(parent: Command, { hidden = false } = {}): void {
  const add = (name: string, description: string, answer: ClaimAnswer['answer']): Command =>
    personOptions(parent.command(name, { hidden }))
      .description(description)
      .argument('<claim>', 'its id or id prefix, from `stele notices`')
      .addHelpText('after', HELP)
      .action((text: string, options: PersonOptions) => run(text, answer, options))
  add('confirm', 'say that the person whom another institution enrolled is you', 'confirmed')
  add('dispute', 'say that it was someone else', 'disputed')
}

async function run(
  text: string,
  answer: ClaimAnswer['answer'],
  options: PersonOptions,
): Promise<void> {
  const { client, wallet } = await openWholeWallet(options)
  try {
    const prefix = prefixOf(text)
    const { notices } = await listNotices(client, { wallet, sinceMs: 0 })
    const matches = notices.flatMap(({ kind, event, account }) =>
      kind === 'search.claimed' && prefix !== undefined && toHex(event.claim).startsWith(prefix)
        ? [{ ...event, account, id: toHex(event.claim), label: `member ${event.claimant}` }]
        : [],
    )
    const hint = '`stele notices` lists yours; to dispute a bill, use `stele claim contest`'
    const { claim, claimant, account } = onlyMatch(new Reference('claim', text), matches, hint)
    const { index } = wallet.relations.find(
      (each) => each.account !== undefined && equalBytes(wallet.account(each.index).id, account),
    )!
    const { height } = await answerClaim(
      client,
      { claim, answer },
      { account: wallet.account(index) },
    )
    if (options.json === true) return printJson({ claim, answer, height })
    const name = plain(await hospitalName(client, claimant))
    print(`${answer} the enrolment at ${name} (block ${height})`)
  } finally {
    await client.transport.close()
  }
}

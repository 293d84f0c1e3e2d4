/** `stele patient`: finds a patient, erases everything of an account, and shows the state of erasures. */
import type { Command } from 'commander'
import { erasePatient, listErasures } from '../../../client/actions/erasure/erase.ts'
import { explainErasures } from '../../../client/links/follow-ups.ts'
import { mergedAccounts } from '../../../client/actions/merges.ts'
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import {
  confirmErasure,
  ERASURE_DELAY_HELP,
  erasureOptions,
  requireWayToConfirm,
  withActor,
} from '../../support/options/erasure-options.ts'
import type { Actor, ErasureOptions } from '../../support/options/erasure-options.ts'
import { countOf, reportErasures } from '../../support/text/erasure-report.ts'
import { registerFind } from './patient-find.ts'
import { registerMerges } from './patient-merge.ts'
import { eraseMergedAccounts, type MergedErasure } from '../../../client/portal/erase-merged.ts'

export function register(program: Command): void {
  const patient = program
    .command('patient')
    .description("find a patient by identifier, merge two, or erase a patient's data")
    .addHelpText(
      'after',
      `
Examples:
  stele patient find 'https://hospital.example/mrn|4711' --wallet rao.json --reason referral
  stele patient erase --wallet ana.json
  stele patient erasures --wallet ana.json

To erase single records, use \`stele record erase\`.`,
    )
  registerFind(patient)
  registerMerges(patient)
  erasureOptions(
    patient
      .command('erase')
      .description("erase everything of a patient's account at every member; this cannot be undone")
      .option('--yes', 'do not ask for confirmation'),
  )
    .addHelpText(
      'after',
      `
Examples:
  stele patient erase --wallet ana.json --relation 1
  stele patient erase --config city-hospital/custodian.yaml --subject HEX --yes --wait 60

A patient has one account at each institution, and this erases one. The account takes no new records.
Merged accounts of the same wallet are erased with it, and others once staff confirm the merge.
With --wallet it also revokes the account's consents and removes its tag key from the wallet.
The custodian need not be running. Repeating the command is safe.
${ERASURE_DELAY_HELP}`,
    )
    .action(erase)
  erasureOptions(
    patient
      .command('erasures')
      .description("list an account's erasures, and which members have confirmed each"),
  )
    .addHelpText(
      'after',
      `
Examples:
  stele patient erasures --wallet ana.json
  stele patient erasures --config city-hospital/custodian.yaml --subject HEX --wait 60 --json`,
    )
    .action((options: ErasureOptions, command: Command) =>
      withActor(command, async (actor) =>
        reportErasures(
          actor,
          await explainErasures(actor.client, {
            subject: actor.subject,
            accounts: actor.accounts ?? [],
          }),
          options,
        ),
      ),
    )
}

async function erase(options: ErasureOptions, command: Command): Promise<void> {
  requireWayToConfirm(options)
  await withActor(command, async (actor) => {
    const { client, subject, person } = actor
    const account = `account ${toHex(subject)}`
    if (options.yes !== true) {
      await listErasures(client, { subject }) // Asks nobody to confirm what would then be refused.
      await confirmErasure(
        `This erases every record of ${account}, and who the patient is. The account takes no new records. The erasure also reaches merged accounts.`,
      )
    }
    const { accounts } = await mergedAccounts(client, subject)
    const others = accounts.map(toHex).filter((id) => id !== toHex(subject))
    const { isNew, erasures, revoked } = await erasePatient(client, { subject })
    // An erasure that waits may be undone, and the records then need the tag key.
    const isFinal = erasures.some(({ waiting }) => !waiting)
    if (isFinal) await person?.eraseTagKey()
    const merged = await eraseMerged(actor)
    const first = isNew ? `Erased everything of ${account}.` : `Already erased: ${account}.`
    const left = describeMerged(actor, merged, others)
    const text = [first, ...aftermath(actor, revoked.length, isFinal, merged), ...left].join('\n')
    const fields = {
      isNew,
      revoked,
      ...(merged.undecided.length > 0 && { undecided: merged.undecided }),
      ...(others.length > 0 && { merged: others }),
    }
    await reportErasures(actor, erasures, options, { text, fields })
  })
}

async function eraseMerged({
  client,
  subject,
  person,
  accounts = [],
}: Actor): Promise<MergedErasure> {
  const merged = await eraseMergedAccounts(client, subject, accounts)
  for (const {
    account: { id },
  } of merged.erased.filter(({ isFinal }) => isFinal)) {
    const relation = person?.wallet.relations.find(
      ({ account }) => account && equalBytes(account, id),
    )
    if (relation) await person?.eraseTagKey(relation.index)
  }
  return merged
}

function describeMerged(
  { person }: Actor,
  merged: MergedErasure,
  others: readonly string[],
): string[] {
  const { erased, undecided, areClosed } = merged
  const reached = [...undecided, ...erased.map(({ account }) => toHex(account.id))]
  const state = areClosed ? 'is closed to everyone, but not erased yet' : 'is not erased yet'
  const next = person
    ? 'The hospital is asked to confirm that it is yours, and then erases it.'
    : 'Confirm that it is the same person: see `stele identity review list`.'
  return [
    ...erased.map(
      ({ account, isFinal }) =>
        `Also erased your merged account ${toHex(account.id)}.${isFinal ? '' : ' That erasure waits before it is final.'}`,
    ),
    ...undecided.map((id) => `The merged account ${id} ${state}. ${next}`),
    ...others
      .filter((id) => !reached.includes(id))
      .map((id) => `This erasure does not reach the merged account ${id}.`),
  ]
}

function aftermath(
  { person }: Actor,
  revoked: number,
  isFinal: boolean,
  { erased }: MergedErasure,
): string[] {
  if (person === undefined) {
    return [
      "The patient's consents stay on the ledger and open nothing. The patient's wallet still has the tag key.",
    ]
  }
  const tagKey = isFinal
    ? 'The tag key is gone from the wallet, but not from copies of it.'
    : 'The wallet keeps its tag key while the erasure waits. Repeat the command afterwards.'
  const others = person.wallet.relations
    .filter(({ index, account, tagKey }) => index !== person.relation && account && tagKey)
    .filter(({ account }) => !erased.some((each) => equalBytes(each.account.id, account!)))
    .map(({ index }) => `--relation ${index}`)
  return [
    `Revoked ${countOf(revoked, 'consent')}. ${tagKey}`,
    ...(others.length === 0 ? [] : [`Your other accounts are not erased: ${others.join(', ')}.`]),
  ]
}

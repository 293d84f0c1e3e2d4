/** The claim commands of providers' and payers' staff. Their gateway does the work. */
import { InvalidArgumentError, Option, type Command } from 'commander'
import { claimsOffice, CLAIM_UPLOAD_BYTES_MAX } from '../client/index.ts'
import type { Bill, ClaimsOffice, Submission } from '../client/index.ts'
import { markedEncoding } from '../../../host/text.ts'
import { counted } from '../../../cli/support/text/chart-text.ts'
import { portalOptions, withPortal, type PortalOptions } from '../../../cli/support/open-portal.ts'
import { EXIT, plain, print, printJson, say } from '../../../cli/support/output.ts'
import { memberNumber } from '../../../cli/support/names/references.ts'
import { usage } from '../../../cli/support/usage.ts'
import { parseCharge } from '../interop/values.ts'
import { bytesOf } from './check.ts'
import { billText, debtLines, listText, waitsForReview } from './text.ts'

export function claimId(text: string): string {
  if (/^[0-9a-f]{6,64}$/i.test(text)) return text.toLowerCase()
  throw new InvalidArgumentError('Give the id of a claim, or its first 6 or more digits.')
}

function lineNumber(text: string): number {
  if (/^[1-9]\d{0,8}$/.test(text)) return Number(text)
  throw new InvalidArgumentError('Give the number of a line, from `stele claim show`.')
}

function cents(text: string): number {
  if (/^\d{1,12}(?:\.\d\d?)?$/.test(text)) return parseCharge(text, { field: 'the amount' })
  throw new InvalidArgumentError('Give an amount like 224.50.')
}

/** Ends the command as incomplete if the claim has no decision yet, and says how to go on. */
function checkDecided(bill: Bill): Bill {
  if (!waitsForReview(bill)) return bill
  process.exitCode = EXIT.incomplete
  const review = `stele claim review ${bill.id.slice(0, 12)} --line N --allow AMOUNT`
  say(`no decision yet: answer each open line with \`${review}\`, or add its modifier to the plan`)
  return bill
}

export const add = (claim: Command, name: string, description: string, example: string): Command =>
  portalOptions(claim.command(name).description(description)).addHelpText(
    'after',
    `\nExamples:\n  stele claim ${name} ${example}\n\nIt is safe to repeat. See docs/add-ons/claims.md.`,
  )

const withOffice = <T>(
  options: PortalOptions,
  work: (office: ClaimsOffice) => Promise<T>,
): Promise<T> => withPortal(options, ({ client, at }) => work(claimsOffice(client, at)))

export function registerStaff(claim: Command): void {
  /** A command on one claim, which prints the claim afterwards. */
  const step = <O>(
    [name, description, example]: readonly [string, string, string],
    act: (office: ClaimsOffice, id: string, options: O) => Promise<Bill>,
  ): Command =>
    add(claim, name, description, `7c41d09be2aa ${example}`)
      .argument('<claim>', 'its id or id prefix', claimId)
      .action((id: string, options: PortalOptions & O) =>
        withPortal(options, async ({ client, at }) => {
          const bill = await act(claimsOffice(client, at), id, options)
          return options.json === true ? printJson(bill) : print(await billText(client, bill))
        }),
      )

  claim.commandsGroup("A provider's clerks and administrators:")
  add(
    claim,
    'submit',
    'send the claims, replacements and voids of a file to a payer',
    'examples/claims/ana.837 --as adler',
  )
    .argument('<file>', 'X12 837P or 837I, or FHIR Claim, at most 1 MiB')
    .option('--payer <member>', 'by name or number (default: the only payer)', memberNumber)
    .option(
      '--patient <number>',
      "record number (default: found by the claim's name and date of birth)",
    )
    .action(submit)
  step(['withdraw', 'cancel a claim that has no decision yet', '--as adler'], (office, id) =>
    office.withdraw(id),
  )

  claim.commandsGroup("A payer's staff with the role payer or administrator:")
  add(
    claim,
    'plan',
    'load the fee schedule, rules and members',
    'examples/claims/plan.yaml --as diaz',
  )
    .argument('<file>', 'plan file; it replaces the earlier one')
    .action(async (path: string, options: PortalOptions) => {
      const bytes = await bytesOf(path, CLAIM_UPLOAD_BYTES_MAX)
      const text = new TextDecoder(markedEncoding(bytes) ?? 'utf-8').decode(bytes)
      const plan = await withOffice(options, (office) => office.setPlan(text))
      if (options.json === true) return printJson(plan)
      print(
        `loaded a plan with ${counted(plan.fees, 'fee')} and ${counted(plan.members, 'member')}`,
      )
    })
  step(['adjudicate', 'check the records, and decide each line', '--as diaz'], (office, id) =>
    office.adjudicate(id).then(checkDecided),
  )
  step<{ line: number; allow?: number; deny?: boolean }>(
    ['review', 'decide a line that waits for a person', '--line 1 --allow 224.00 --as diaz'],
    async (office, id, { line, allow, deny }) => {
      if (allow === undefined && deny !== true)
        throw usage('give --allow with an amount, or --deny')
      return checkDecided(await office.review(id, { line, allowed: allow ?? null }))
    },
  )
    .requiredOption('--line <number>', 'the line', lineNumber)
    .option('--allow <amount>', "the line's price, including the patient's share", cents)
    .addOption(new Option('--deny', 'pay nothing for the line').conflicts('allow'))
  step<{ elsewhere?: boolean; amount?: number }>(
    ['pay', 'pay an adjudicated claim in coins', '--as diaz'],
    (office, id, { elsewhere, amount }) => office.pay(id, { inCoins: elsewhere !== true, amount }),
  )
    .option('--elsewhere', 'move no coins, and mark it as settled outside the ledger')
    .option('--amount <amount>', 'what is paid; --elsewhere needs it after a deduction', cents)
  step<{ answer: string }>(
    ['resolve', "answer a patient's dispute", '--answer uphold --as diaz'],
    (office, id, { answer }) => office.resolve(id, { upheld: answer === 'uphold' }),
  ).addOption(
    new Option('--answer <word>', 'uphold cancels a claim that is not paid')
      .choices(['uphold', 'reject'])
      .makeOptionMandatory(),
  )

  claim.commandsGroup('Providers and payers:')
  add(claim, 'list', "list your institution's claims, 100 at a time", '--as adler')
    .addOption(new Option('--before <n>', 'continue an earlier list').argParser(Number))
    .action(async (options: PortalOptions & { before?: number }) => {
      const { before } = options
      const { page, debts } = await withPortal(options, async ({ client, at }) => {
        const page = await claimsOffice(client, at).list(before ? { before } : {})
        return { page, debts: await debtLines(client, page.claims) }
      })
      if (options.json === true) return printJson(page)
      print([listText(page.claims), ...debts].join('\n'))
      if (page.next !== null) say(`for older claims, add --before ${page.next}`)
    })
  step<{ elsewhere?: boolean; amount: number }>(
    ['refund', "pay an overpayment back, in the provider's coins", '--amount 30.00 --as adler'],
    (office, id, { elsewhere, amount }) =>
      office.refund(id, { inCoins: elsewhere !== true, amount }),
  )
    .requiredOption(
      '--amount <amount>',
      'what is paid back: `to refund` in `stele claim show`',
      cents,
    )
    .option('--elsewhere', 'as the payer: confirm that the money came back outside the ledger')
  step(['show', 'show a claim with its lines', '--as adler'], (office, id) => office.show(id))
  add(
    claim,
    'remittance',
    'print the decision as a ClaimResponse or an 835',
    '7c41d09be2aa --format x12 --as adler',
  )
    .argument('<claim>', 'its id or id prefix', claimId)
    .addOption(
      new Option('--format <name>', 'file format').choices(['fhir', 'x12']).default('fhir'),
    )
    .action(async (id: string, options: PortalOptions & { format: 'fhir' | 'x12' }) => {
      const { format, json } = options
      const text = await withOffice(options, (office) => office.remittance(id, format))
      return json === true ? printJson({ format, text }) : print(text.trimEnd())
    })
}

async function submit(
  path: string,
  options: PortalOptions & { payer?: number; patient?: string },
): Promise<void> {
  const file = await bytesOf(path, CLAIM_UPLOAD_BYTES_MAX)
  // A member's name has become a number once the portal is open.
  const results = await withOffice(options, (office) =>
    office.submit(file, { payer: options.payer, patient: options.patient }),
  )
  if (results.some((result) => 'error' in result)) process.exitCode = EXIT.failure
  if (options.json === true) return printJson({ results })
  for (const result of results) print(plain(`${result.number} ${submissionText(result)}`))
}

function submissionText(result: Submission): string {
  if ('error' in result) return `refused: ${result.error.code}: ${result.error.message}`
  const { claim, isNew, use } = result
  const id = claim.id.slice(0, 12)
  if (use === 'void')
    return isNew ? `voided claim ${id}` : `voids claim ${id}, which was ${claim.state} before`
  if (!isNew) return `was sent before, and is ${claim.state}, as claim ${id}`
  if (claim.replaces)
    return `replaces claim ${claim.replaces.slice(0, 12)}, and is submitted as claim ${id}`
  if (use === 'replacement')
    return `is linked to no original, so the payer will review it; submitted as claim ${id}`
  return `submitted as claim ${id}`
}

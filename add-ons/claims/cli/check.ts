/** `stele claim check`: previews a claim or remittance file without a node. */
import type { Command } from 'commander'
import { readInput } from '../../../host/input-file.ts'
import { markedEncoding } from '../../../host/text.ts'
import type { Adjustment, Claim, ClaimLine, Days, Remittance } from '../interop/model.ts'
import type { Plan } from '../interop/plan.ts'
import { preview, type Previewed } from '../interop/preview.ts'
import { formatCents } from '../interop/values.ts'
import { SteleError } from '../../../primitives/error.ts'
import { counted } from '../../../cli/support/text/chart-text.ts'
import { print, printJson, say, table } from '../../../cli/support/output.ts'

const HELP = `
Examples:
  stele claim check examples/claims/visit.837
  stele claim check examples/claims/visit.json --plan examples/claims/plan.yaml
  stele claim check remittance.835 --json

Nothing is stored or sent. In JSON, amounts are whole cents. See docs/add-ons/claims.md#claim-formats.`

const ASSUMPTION =
  'This preview assumes that the chart has a visit for each line, that the patient is alive, and that no claim outside this file was paid.'

interface Options {
  readonly plan?: string
  readonly json?: boolean
}

export function registerClaimCheck(claim: Command): void {
  claim
    .command('check')
    .description('check and preview a claim or remittance file; needs no node')
    .argument(
      '<file>',
      'X12 837P, 837I or 835, FHIR Claim or ClaimResponse, or - for standard input',
    )
    .option('--plan <file>', "also preview the adjudication by a payer's plan")
    .option('--json', 'print the result as JSON')
    .addHelpText('after', HELP)
    .action(run)
}

async function run(path: string, options: Options): Promise<void> {
  const { readClaimFile, CLAIM_FILE_BYTES_MAX } = await import('../interop/read.ts')
  const file = readClaimFile(await bytesOf(path, CLAIM_FILE_BYTES_MAX))
  const priced =
    options.plan === undefined ? undefined : preview(file.claims, await planAt(options.plan))
  const adjudications = priced?.adjudications
  const warnings = [...file.warnings, ...(priced?.warnings ?? [])]
  if (options.json === true) {
    for (const warning of priced?.warnings ?? []) say(`warning: ${warning}`)
    return printJson({ ...file, warnings, adjudications })
  }
  const claims = file.claims.map((claim, index) => claimText(claim, adjudications?.[index]))
  print([...claims, ...file.remittances.map(remittanceText)].join('\n\n'))
  for (const warning of warnings) say(`warning: ${warning}`)
  if (adjudications?.length) say(ASSUMPTION)
}

export async function bytesOf(path: string, bytesMax: number): Promise<Uint8Array> {
  const input = await readInput(path, bytesMax)
  if ('bytes' in input) return input.bytes
  const details = { file: path, rule: input.rule }
  throw new SteleError({ code: 'INPUT_UNREADABLE', message: 'the file cannot be used', details })
}

async function planAt(path: string): Promise<Plan> {
  const { readPlan, PLAN_LENGTH_MAX } = await import('../institution/plan.ts')
  const bytes = await bytesOf(path, PLAN_LENGTH_MAX)
  return readPlan(new TextDecoder(markedEncoding(bytes) ?? 'utf-8').decode(bytes))
}

const adjustmentsText = (adjustments: readonly Adjustment[]): string =>
  adjustments.map(({ group, code, amount }) => `${group}-${code} ${formatCents(amount)}`).join(', ')

const daysText = ({ date, endDate }: Days): string =>
  date === endDate ? date : `${date} to ${endDate}`

function codeText({ code, modifiers, revenueCode = code }: ClaimLine): string {
  const procedure = [code, ...modifiers].join('-')
  return revenueCode === code ? procedure : `${revenueCode} ${procedure}`
}

function outcomeText({ outcome, paid, patientShare, replacedBy }: Previewed): string {
  if (replacedBy !== undefined) return `reversed by claim ${replacedBy} of this file`
  if (outcome === 'reversed') return 'nothing is paid'
  if (outcome === 'review') return 'waits for review: nothing is paid until every line has a price'
  return `${outcome}: the plan pays ${formatCents(paid)}, the patient ${formatCents(patientShare)}`
}

function claimText(claim: Claim, adjudication: Previewed | undefined): string {
  const { provider, payer, lines, institutional } = claim
  const facts = [
    [claim.use, claim.number],
    ['provider', provider.name || provider.id],
    ['payer', payer.name || payer.id || 'not stated'],
    ['member', claim.memberId || 'not stated'],
    ...(institutional ? [['statement', daysText(institutional)]] : []),
    ['records', claim.records.join(', ') || 'none cited, so the visit is found by its date'],
    ['total', `${formatCents(claim.total)} ${claim.currency} in ${counted(lines.length, 'line')}`],
  ]
  const heading = ['LINE', 'DATE', 'CODE', 'UNITS', 'CHARGE']
  if (adjudication !== undefined) {
    const { replaces } = adjudication
    if (replaces !== undefined)
      facts.push([claim.use === 'void' ? 'voids' : 'replaces', `claim ${replaces} of this file`])
    facts.push(['outcome', outcomeText(adjudication)])
    heading.push('PAID', 'ADJUSTMENTS', 'REASON')
  }
  const rows = lines.map((line, index) => {
    const units = `${line.units}${line.inMinutes ? ' min' : ''}`
    const row = [`${line.number}`, daysText(line), codeText(line), units, formatCents(line.charge)]
    const decision = adjudication?.lines[index]
    if (decision === undefined) return row
    return [
      ...row,
      formatCents(decision.paid),
      adjustmentsText(decision.adjustments),
      decision.question?.text ?? decision.reason,
    ]
  })
  return `${table(facts)}\n\n${table([heading, ...rows])}`
}

function remittanceText({ payer, payee, total, claims, providerAdjustments }: Remittance): string {
  const rows = claims.map((claim) => [
    claim.number,
    claim.status,
    claim.charge === undefined ? '' : formatCents(claim.charge),
    formatCents(claim.paid),
    formatCents(claim.patientShare),
    adjustmentsText([claim, ...claim.lines].flatMap(({ adjustments }) => adjustments)),
  ])
  const facts = [
    ['remittance', `${formatCents(total)} for ${counted(claims.length, 'claim')}`],
    ['payer', payer.name || payer.id],
    ['payee', payee.name || payee.id],
    ...providerAdjustments.map(({ code, amount }) => [
      'withheld',
      `${formatCents(amount)} ${code}`,
    ]),
  ]
  return `${table(facts)}\n\n${table([['CLAIM', 'STATUS', 'CHARGE', 'PAID', 'PATIENT', 'ADJUSTMENTS'], ...rows])}`
}

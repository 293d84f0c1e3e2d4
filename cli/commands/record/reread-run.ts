/** Takes `stele record reread` through its patients, and reports. It loads both converters. */
import { loadCustodianConfig } from '../../../custodian-api/config/config.ts'
import { openKeyReader } from '../../../custodian/stores/read-keys.ts'
import { LEFT_REASONS } from '../../../custodian/updates/reread/corrections.ts'
import {
  rereadPatient,
  type Reread,
  type Rereading,
} from '../../../custodian/updates/reread/reread.ts'
import { confirmMove, finishMoves } from '../../../custodian/updates/reread/stored-moves.ts'
import { otherAccounts } from '../../../institution/charts/merged-charts.ts'
import { IMPORTER } from '../../../institution/charts/record-lookup.ts'
import { canPack } from '../../../institution/charts/stored-chart.ts'
import { openInstitution } from '../../../institution/core/institution.ts'
import { requirePatient, requireTagKey } from '../../../institution/enrolment/identity-check.ts'
import { ImportRun, PATIENTS_AT_ONCE } from '../../../institution/writes/import-run.ts'
import type { Conversion } from '../../../interop/conversion.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { errorCode } from '../../../primitives/error.ts'
import { operatorPassphrase } from '../../support/command-options.ts'
import { countOf } from '../../support/text/erasure-report.ts'
import { labellerOf, type ImportOptions } from '../../support/options/import-options.ts'
import { EXIT, print, printJson, say, table } from '../../support/output.ts'
import { usage } from '../../support/usage.ts'

const PROGRESS_STEP = 100
const WRITER = { source: IMPORTER, by: { writer: 'stele record reread' }, indexSoon: true }

export interface RereadOptions
  extends ImportOptions, Partial<Record<'all' | 'yes' | 'json', boolean>> {
  readonly subject?: Uint8Array
  readonly sender?: string
  readonly client?: ReadonlyMap<string, string>
  readonly config: string
  readonly rpc: readonly string[]
}

export async function reread(options: RereadOptions): Promise<void> {
  const { subject, sender, all, yes = false, client: clients = new Map() } = options
  if ([subject, sender, all].filter(Boolean).length !== 1)
    throw usage('give one of --subject, --sender and --all')
  const labeller = await labellerOf(options)
  const config = loadCustodianConfig(options.config)
  const passphrase = await operatorPassphrase(config)
  const keys = await openKeyReader(config, passphrase)
  const desk = await openInstitution(config, passphrase, options.rpc)
  const parts = { ...desk, clients, packs: keys.packs, signal: new AbortController().signal }
  try {
    await canPack(desk.client, { isRequired: true })
    if (subject) {
      requirePatient(desk.client, subject)
      await requireTagKey(desk.custodian, subject)
    }
    const subjects: Uint8Array[] = []
    for await (const each of subject ? [subject] : keys.subjects()) subjects.push(each)
    await rereadAll(subjects, options, (account) => ({
      parts,
      labeller,
      subject: account,
      isPreview: !yes,
      run: new ImportRun(parts, WRITER),
    }))
  } finally {
    await desk.close()
  }
}

async function rereadAll(
  subjects: readonly Uint8Array[],
  { sender, yes: applied = false, json = false }: RereadOptions,
  jobOf: (subject: Uint8Array) => Rereading,
): Promise<void> {
  const sum = { applied, patients: 0, originals: 0, changes: 0, moves: 0, left: 0, failed: 0 }
  const moves: { job: Rereading; conversion: Conversion }[] = []
  const seen = new Set<string>()
  const warn = (subject: Uint8Array, warning: string): void =>
    json ? printJson({ subject, warning }) : say(`warning: account ${toHex(subject)}: ${warning}`)
  const passOver = (subject: Uint8Array, error: unknown): void => {
    const code = errorCode(error) ?? ''
    // The custodian also has tag keys of patients whose chart another institution keeps.
    if (code === 'RPC_NOT_FOUND' && subjects.length > 1) return
    if (!/^(?:IMPORT|FHIR|USAGE)_/.test(code)) throw error
    sum.failed++
    process.exitCode = EXIT.incomplete
    warn(subject, `not finished: ${(error as Error).message} (${code})`)
  }

  async function visit(subject: Uint8Array, only?: string): Promise<void> {
    const job = { ...jobOf(subject), sender: only }
    const [patient] = [subject, ...(await otherAccounts(job.parts, subject))].map(toHex).sort()
    if (seen.has(patient!)) return
    seen.add(patient!)
    const { changes, left, originals } = await rereadPatient(job)
    if (originals.length + left.length === 0) return void seen.delete(patient!)
    if (job.run.skipped.directory > 0) warn(subject, 'the institution chart took no new providers')
    sum.patients++
    sum.originals += originals.length
    sum.changes += changes.length
    sum.left += left.length
    if (changes.length + left.length > 0) {
      if (json) printJson({ subject, applied, changes, left })
      else print(`Account ${toHex(subject)}\n${tableOf({ changes, left })}\n`)
    }
    for (const original of originals.filter((each) => each.conversion.moves?.length)) {
      const conversion = await confirmMove(job, original.conversion)
      if (conversion) moves.push({ job: jobOf(original.chart.scope.subject), conversion })
      else warn(subject, 'an A45 was not carried out; send it again for review on the feed page')
    }
  }

  let done = 0
  await forEachBounded(subjects, PATIENTS_AT_ONCE, async (subject) => {
    await visit(subject, sender).catch((error: unknown) => passOver(subject, error))
    if (++done % PROGRESS_STEP === 0 && !json) say(`${done} of ${subjects.length} accounts read`)
  })
  // A visit is corrected before it moves, because only excerpts of its originals go with it.
  for (const { conversion } of moves)
    for (const { account } of conversion.moves!)
      await visit(account!).catch((error: unknown) => passOver(account!, error))
  // The newest goes first, so that a visit passes through no chart that it has left again.
  const timeOf = ({ patient }: Conversion): number => Date.parse(patient?.time ?? '') || 0
  for (const { job, conversion } of moves.sort(
    (a, b) => timeOf(b.conversion) - timeOf(a.conversion),
  )) {
    const { subject } = job
    const found = await finishMoves(job, conversion).catch((error: unknown) =>
      passOver(subject, error),
    )
    for (const { from, records, isCancelled, warnings } of found ?? []) {
      for (const warning of warnings) warn(subject, warning)
      if (isCancelled) warn(subject, `a visit that was cancelled in account ${from} stays there`)
      else if (json) printJson({ subject, applied, move: { from, records } })
      else
        print(
          `Account ${toHex(subject)} gets a visit with ${countOf(records, 'record')} from ${from}`,
        )
      if (!isCancelled) sum.moves++
    }
  }

  if (sender && sum.patients + sum.failed === 0)
    throw usage(
      'no original of this sender can be read; check its name on the feed page, or try --all',
    )
  if (json) return say(JSON.stringify(sum))
  const work = `${countOf(sum.changes, 'new version')} and ${countOf(sum.moves, 'moved visit')}`
  say(
    `Read ${countOf(sum.originals, 'original')} of ${countOf(sum.patients, 'patient')}, and left ${countOf(sum.left, 'record')} alone.`,
  )
  if (sum.changes + sum.moves === 0) say('Nothing to change.')
  else say(applied ? `Stored ${work}.` : `Nothing was changed. To store ${work}, add --yes.`)
}

function tableOf({ changes, left }: Pick<Reread, 'changes' | 'left'>): string {
  const rows = changes.map(({ record, type, action, elements, status: { from, to } }) => {
    const status = from === to ? '' : `(${from || 'new'} to ${to})`
    return [record ?? '-', type, action, `${elements.join(', ')} ${status}`.trim()]
  })
  for (const { record, type, reason } of left)
    rows.push([record ?? '-', type, 'leave', LEFT_REASONS[reason]])
  return table([['RECORD', 'TYPE', 'ACTION', 'DETAILS'], ...rows])
}

/** `stele record repack`: moves format 1 records into packs, whose keys the members share. */
import type { Command } from 'commander'
import { openKeyReader } from '../../../custodian/stores/read-keys.ts'
import { requirePatient, requireTagKey } from '../../../institution/enrolment/identity-check.ts'
import { openInstitution } from '../../../institution/core/institution.ts'
import { LEFT_REASONS, repackChart } from '../../../custodian/repack/repack.ts'
import type { LeftReason, RepackParts } from '../../../custodian/repack/repack.ts'
import { canPack } from '../../../institution/charts/stored-chart.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { retry } from '../../../institution/core/retry.ts'
import { errorCode } from '../../../primitives/error.ts'
import { operatorPassphrase } from '../../support/command-options.ts'
import { institutionOptions } from '../../support/options/network-options.ts'
import { countOf } from '../../support/text/erasure-report.ts'
import {
  importOptions,
  labellerOf,
  type ImportOptions,
} from '../../support/options/import-options.ts'
import { flushOrWarn } from '../../support/flush-index.ts'
import { print, printJson, say, table } from '../../support/output.ts'
import { accountId } from '../../support/names/references.ts'
import { usage } from '../../support/usage.ts'

const PROGRESS_STEP = 100

interface RepackOptions extends ImportOptions {
  readonly subject?: Uint8Array
  readonly all?: boolean
  readonly config: string
  readonly rpc: readonly string[]
  readonly json?: boolean
}

interface Summary {
  repacked: number
  raised: number
  readonly left: {
    readonly subject: string
    readonly record: string
    readonly reason: LeftReason
  }[]
  /** With `--all`: the accounts that were passed over, each with its error code. */
  readonly passedOver: { readonly subject: string; readonly code: string }[]
}

export function registerRepack(record: Command): void {
  const command = record
    .command('repack')
    .description(
      'move format 1 records into packs, so that they open without the custodian and survive its loss',
    )
    .option('--subject <patient>', "the patient's name, identifier or account id", accountId)
    .option('--all', 'every patient of this custodian')
  institutionOptions(importOptions(command))
    .addHelpText(
      'after',
      `
Examples:
  stele record repack --config city-hospital/custodian.yaml --subject HEX
  stele record repack --config city-hospital/custodian.yaml --all

Run it on the custodian's machine, as its user, while it is running: it reads the key store. Each
record keeps its id and gets a new version with full labels. Its level may rise but never falls, so
give the --label-list and --unreadable that you import with. Running it again continues where it
stopped. With --json, each record is one line on standard output, and the summary is one line on
standard error.`,
    )
    .action(repack)
}

async function repack(options: RepackOptions): Promise<void> {
  const { subject, json = false } = options
  if ((subject === undefined) === (options.all !== true)) {
    throw usage('give either --subject or --all')
  }
  const labeller = await labellerOf(options)
  // Only here: checking a configuration loads many modules.
  const { loadCustodianConfig } = await import('../../../custodian-api/config/config.ts')
  const config = loadCustodianConfig(options.config)
  const passphrase = await operatorPassphrase(config)
  const institution = await openInstitution(config, passphrase, options.rpc)
  const summary: Summary = { repacked: 0, raised: 0, left: [], passedOver: [] }
  try {
    await canPack(institution.client, { isRequired: true })
    const keys = await openKeyReader(config, passphrase)
    if (subject !== undefined) {
      requirePatient(institution.client, subject)
      await requireTagKey(institution.custodian, subject)
    }
    const subjects: Uint8Array[] = []
    for await (const each of subject === undefined ? keys.subjects() : [subject])
      subjects.push(each)
    for (const [at, each] of subjects.entries()) {
      const place = subjects.length > 1 ? `account ${at + 1} of ${subjects.length}: ` : ''
      await repackOne({ ...institution, keys, labeller }, each, summary, { place, json }).catch(
        (error: unknown) => {
          // The custodian also has tag keys of patients whose chart another institution keeps.
          const code = errorCode(error) ?? ''
          if (
            subject !== undefined ||
            !['RPC_NOT_FOUND', 'IMPORT_CHART_FULL', 'IMPORT_RESOURCE_TOO_LARGE'].includes(code)
          )
            throw error
          summary.passedOver.push({ subject: toHex(each), code })
        },
      )
    }
    if (summary.repacked > 0) await flushOrWarn(institution)
  } catch (error) {
    if (summary.repacked > 0)
      say(
        `${countOf(summary.repacked, 'record')} repacked before the failure; run the same command again for the rest`,
      )
    throw error
  } finally {
    await institution.close()
  }
  if (json) say(JSON.stringify(summary))
  else report(summary)
}

async function repackOne(
  parts: RepackParts,
  subject: Uint8Array,
  summary: Summary,
  { place, json }: { readonly place: string; readonly json: boolean },
): Promise<void> {
  const { repacked, raised, left } = await repackChart(parts, subject, {
    onProgress(read, total) {
      if (!json && read % PROGRESS_STEP === 0) say(`${place}${read} of ${total} records read`)
    },
    onStored({ record, version, height }, confidentiality) {
      summary.repacked++
      if (json) printJson({ subject, record, version, height, confidentiality })
    },
  })
  if (repacked > 0) await retry(parts.client, () => parts.custodian.backUp(subject))
  summary.raised += raised
  for (const each of left) summary.left.push({ subject: toHex(subject), ...each })
  if (!json && place !== '' && repacked > 0) say(`${place}${countOf(repacked, 'record')} repacked`)
}

function report({ repacked, raised, left, passedOver }: Summary): void {
  const higher = raised > 0 ? `, ${raised} at a higher level than before` : ''
  print(`${countOf(repacked, 'record')} repacked${higher}`)
  if (left.length > 0) {
    const rows = left.map(({ subject, record, reason }) => [subject, record, LEFT_REASONS[reason]])
    print(`\nLeft in format 1: ${left.length}\n${table([['ACCOUNT', 'RECORD', 'WHY'], ...rows])}`)
  }
  for (const { subject, code } of passedOver) {
    const why = code === 'RPC_NOT_FOUND' ? 'this institution does not keep its chart' : code
    say(`warning: account ${subject} was not repacked: ${why}`)
  }
}

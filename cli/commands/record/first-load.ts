/** `stele record put --first-load`: runs the load, and shows its progress and result. */
import { homedir } from 'node:os'
import { join } from 'node:path'
import {
  erasedPatients,
  proveKeeper,
  createProvenState,
} from '../../../custodian/erasure/proven-erasures.ts'
import { readTombstone } from '../../../custodian/tombstones/sealed-blocks.ts'
import type { Institution } from '../../../institution/core/institution.ts'
import { firstLoad } from '../../../institution/load/first-load.ts'
import { progressText, remainingText } from '../../../institution/load/store-parts.ts'
import { IMPORTER } from '../../../institution/charts/record-lookup.ts'
import { groupLines } from '../../../interop/fhir/import/warnings.ts'
import { SteleError } from '../../../primitives/error.ts'
import { institutionPassphrase } from '../../support/command-options.ts'
import { labellingOf, type ImportOptions } from '../../support/options/import-options.ts'
import { outageNotice } from './outage-notice.ts'
import { EXIT, explain, plain, print, printJson, say, table } from '../../support/output.ts'

const PROGRESS_MS = 10_000
const DOUBLED_WARNING =
  'warning: this load stores records that their charts have from another source. If they come ' +
  'from the same system, stop it with Ctrl-C, and give the same --source as before.'
const COUNTS = {
  patients: 'patients loaded',
  enrolled: 'patients enrolled',
  stored: 'records stored',
  closed: 'of them closed to an ordinary consent',
  doubled: 'of them stored twice, because the chart has them from another source',
  alreadyStored: 'already stored',
  withdrawn: 'withdrawn earlier and not stored again',
  erased: 'erased earlier and not stored again',
  refused: 'left out, because the patient forbids their collection',
  withoutPatient: 'left out, because they belong to no single patient',
  relabelled: 'of earlier imports closed, because they cite sensitive data',
  stillOpen: 'format 1 records that should be closed; run `stele record repack`',
  skipped: 'patients or other parts skipped; correct them and load them again',
}

interface Options extends ImportOptions {
  readonly config: string
  readonly rpc: readonly string[]
  readonly source?: string
  readonly threads?: number
  readonly withoutErased?: boolean
  readonly json?: boolean
}

/** An erasure by release 0.3.0 or earlier left no tombstone, so only the operator can keep her out. */
async function requireNoneErased({ client, member }: Institution): Promise<void> {
  const state = createProvenState(client, {})
  for await (const patient of erasedPatients(state)) {
    if ((await proveKeeper(state, patient)) !== member) continue
    if ((await readTombstone(client, patient))?.sealed.length) continue
    const message =
      'patients were erased here by an earlier release, and an older export would bring them back; take them out of it, and add --without-erased'
    throw new SteleError({ code: 'USAGE_CHOICE', message })
  }
}

export async function putFirstLoad(
  desk: Institution,
  paths: readonly string[],
  options: Options,
): Promise<void> {
  const { config, rpc, threads, json, source: value = IMPORTER.value } = options
  if (options.withoutErased !== true) await requireNoneErased(desk)
  const startedMs = performance.now()
  let shownMs = startedMs
  const noticeOutage = outageNotice(desk.client.transport)
  let isStoring = false
  let hasWarnedOfDoubled = false
  const show = (text: string, isDue = false): void => {
    if (!isDue && performance.now() < shownMs + PROGRESS_MS) return
    shownMs = performance.now()
    say(text)
  }
  const home = process.env['XDG_STATE_HOME'] || join(homedir(), '.local', 'state')
  const { counts, warningGroups } = await firstLoad(desk, paths, {
    config,
    rpc,
    threads,
    passphrase: institutionPassphrase(options),
    source: { ...IMPORTER, value },
    labelling: await labellingOf(options),
    stateDirectory: join(home, 'stele', 'loads'),
    onRead(bytes, total) {
      const left = remainingText(((performance.now() - startedMs) * (total - bytes)) / bytes)
      if (bytes === total) say('sorting by patient')
      else show(`reading: ${Math.round(bytes / 2 ** 20)} MiB${left}`)
    },
    onProgress(progress) {
      const verb = !isStoring && progress.done > 0 ? 'resuming' : 'storing'
      show(`${verb}: ${progressText(progress)}`, !isStoring)
      isStoring = true
      void noticeOutage()
    },
    onDoubled() {
      if (!hasWarnedOfDoubled && !json) say(DOUBLED_WARNING)
      hasWarnedOfDoubled = true
    },
    onSkipped(skipped) {
      const { file, line, patient = 'this line and all of its patient' } = skipped
      if (json) printJson(skipped)
      else print(plain(`${file}:${line}: skipped ${patient}: ${explain(new SteleError(skipped))}`))
    },
  }).catch((error: unknown) => {
    if (isStoring) say('the load has stopped; run the same command again to continue it')
    throw error
  })
  const all = Object.entries(COUNTS).map(([name, text]) => ({
    name,
    text,
    count: counts[name] ?? 0,
  }))
  if (json)
    say(
      JSON.stringify({
        ...Object.fromEntries(all.map(({ name, count }) => [name, count])),
        warningGroups,
      }),
    )
  else {
    const shown = all.filter(({ name, count }) => count > 0 || name === 'stored')
    print(table(shown.map(({ count, text }) => [String(count), text])))
    for (const line of warningGroups.flatMap(groupLines)) say(plain(`warning: ${line}`))
  }
  if (counts['skipped']) process.exitCode = EXIT.incomplete
}

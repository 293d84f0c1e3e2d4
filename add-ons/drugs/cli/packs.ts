/** Commands that capture events, and that verify, trace, dispense and report single packs. */
import type { Command } from 'commander'
import { captureEvents, dispenseDrug, reportClone } from '../client/index.ts'
import { traceDrug, verifyDrug, verifyOwnDrug } from '../client/index.ts'
import type { TracedEvent, Verification } from '../client/index.ts'
import {
  ownAccounts,
  PATIENT,
  patientOf,
  withPortal,
  type PortalOptions,
} from '../../../cli/support/open-portal.ts'
import { EXIT, plain, say, table } from '../../../cli/support/output.ts'
import { readEpcisFile } from './hash.ts'
import { CODE, isPatient, memberNames, SAMPLE_CODE } from './support.ts'
import { show, withExamples } from './support.ts'

const REASONS: Record<NonNullable<Verification['reason']>, string> = {
  'no serial': 'the code has no serial number',
  'no separator': 'the scanner may have dropped a separator; type the code with its brackets',
  'other lot': 'this serial number belongs to another lot',
  'other expiry': 'this serial number has another expiry date',
  reported: 'a copy of this code has been reported',
  destroyed: 'the pack with this code was destroyed',
  elsewhere: 'another institution has the pack with this code; see `stele drug report`',
}

const REPORTED = `warning: ${REASONS.reported}; inspect the pack`

export function registerPacks(drug: Command): void {
  const capture = drug
    .command('capture')
    .description("record your institution's EPCIS events; a repeat records only what is missing")
    .argument('<file>', 'EPCIS 1.2 or 2.0 in XML or JSON-LD, or - for standard input')
    .option('--patient <patient>', `who got the packs that the file dispenses: ${PATIENT}`)
  withExamples(capture, 'capture examples/drugs/1-manufacturer.jsonld --as lindqvist').action(
    runCapture,
  )

  const verify = drug
    .command('verify')
    .description('genuine, unknown, duplicate, already dispensed, expired or recalled')
    .argument('<code>', CODE)
    .option('--remote', 'for staff who do not have the pack in hand')
    .addHelpText('after', '\nThe exit code is 0 for a genuine pack, and 4 for any other.')
  withExamples(verify, `verify ${SAMPLE_CODE} --as ana`).action(runVerify)

  const trace = drug
    .command('trace')
    .description("list a pack's or container's events, from its commission to now")
    .argument('<code>', CODE)
  withExamples(trace, `trace ${SAMPLE_CODE} --as adler`).action(runTrace)

  const dispense = drug
    .command('dispense')
    .description('verify a pack and record that a patient got it; only your gateway learns who')
    .argument('<code>', CODE)
    .argument('<patient>', PATIENT)
  withExamples(dispense, `dispense ${SAMPLE_CODE} MRN-1001 --as adler`).action(
    (code: string, who: string, options: PortalOptions) =>
      withPortal(options, async (portal) => {
        const patient = patientOf(who, portal, options)
        const answer = await dispenseDrug(portal.client, portal.at, { code, patient })
        show(options, answer, answer.isNew ? 'dispensed' : 'the patient has this pack already')
        if (answer.isReported) say(REPORTED)
      }),
  )

  const report = drug
    .command('report')
    .description('report a copied code for good: its holder is warned, and others see a duplicate')
    .argument('<code>', CODE)
  withExamples(report, `report ${SAMPLE_CODE} --as rao`).action(
    (code: string, options: PortalOptions) =>
      withPortal(options, async ({ client, at }) => {
        await reportClone(client, at, { code })
        show(options, { isReported: true }, 'reported')
      }),
  )
}

async function runCapture(
  file: string,
  options: PortalOptions & { patient?: string },
): Promise<void> {
  const { decodeDocument } = await import('../interop/epcis/document.ts')
  const document = decodeDocument(await readEpcisFile(file))
  // A file that is no valid EPCIS is refused before the wallet opens.
  ;(await import('../interop/epcis/read.ts')).readEpcis(document)
  const { isUnfinished: _, ...result } = await withPortal(options, (portal) => {
    const patient = options.patient && patientOf(options.patient, portal, options)
    return captureEvents(portal.client, portal.at, { document, ...(patient && { patient }) })
  })
  const { recorded, known, skipped } = result
  show(
    options,
    result,
    `events: ${recorded} recorded, ${known} known already, ${skipped.length} skipped`,
  )
  for (const { event, reason } of skipped) say(`skipped event ${event}: ${plain(reason)}`)
  if (skipped.length > 0) process.exitCode = EXIT.incomplete
}

async function runVerify(code: string, options: PortalOptions & { remote?: true }): Promise<void> {
  const answer = await withPortal(options, async (portal) =>
    (await isPatient(portal))
      ? verifyOwnDrug(ownAccounts(portal), code)
      : verifyDrug(portal.client, portal.at, { code, isRemote: options.remote === true }),
  )
  const { verdict, reason, name, expiry, isFlagged, isYours, isReported } = answer
  const lines = [
    reason ? `${verdict}: ${REASONS[reason]}` : verdict,
    name && plain(name),
    expiry && `expires ${expiry}`,
    isYours && 'your pharmacy gave this pack to you',
    isReported && reason !== 'reported' && REPORTED,
    isFlagged && 'warning: it was stored or shipped outside its temperature range',
  ]
  show(options, answer, lines.filter(Boolean).join('\n'))
  if (verdict !== 'genuine') process.exitCode = EXIT.verificationFailed
}

function runTrace(code: string, options: PortalOptions): Promise<void> {
  return withPortal(options, async (portal) => {
    const trace = await traceDrug(portal.client, portal.at, { code })
    const nameOf = await memberNames(portal)
    const rowOf = ({ timeMs, step, depth, parties = [], site, access }: TracedEvent): string[] => [
      new Date(timeMs).toISOString(),
      depth > 0 ? `${step} (container)` : step,
      parties.map(nameOf).join(', '),
      access === 'read' ? (site ?? '') : `(${access})`,
    ]
    const { state, units, flaggedUnits, events } = trace
    const flags = flaggedUnits > 0 ? `; ${flaggedUnits} had a temperature excursion` : ''
    const rows = table([['time', 'step', 'parties', 'site'], ...events.map(rowOf)])
    show(options, trace, `${rows}\n\nnow ${state}; units: ${units}${flags}`)
  })
}

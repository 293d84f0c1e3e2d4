import type { Command } from 'commander'
import { toHex } from '../../../primitives/bytes.ts'
import { collect, hexBytes, openDesk } from '../../support/command-options.ts'
import { institutionOptions } from '../../support/options/network-options.ts'
import { print, printJson } from '../../support/output.ts'
import { readWhole } from '../../../host/files.ts'

interface Desk { readonly config: string; readonly rpc: readonly string[]; readonly json?: boolean }
interface OverlapOptions extends Desk { readonly document: readonly string[]; readonly kept: readonly string[]; readonly out: string }
interface CompareOptions extends Desk { readonly document: string; readonly earlier: readonly string[]; readonly part: readonly string[] }

const path = collect((text: string) => text)
/** What members need besides the document of a release to hold it against earlier ones. */
export const comparing = (command: Command): Command => command
  .option('--earlier <file>', 'document of an earlier release about the same people, repeatable', path, [])
  .option('--part <file>', 'a contributor\'s file from `stele dataset overlap`, repeatable', path, [])

/** Holding releases of the same persons against one another. */
export function registerOverlap(dataset: Command): void {
  institutionOptions(dataset.command('overlap').description('as a contributor: record a commitment to how your people are grouped in a submitted release and in earlier ones')
    .argument('<release>', 'id of the submitted release', hexBytes(32)).requiredOption('--document <file>', 'document of this release and of each earlier one, repeatable', path)
    .requiredOption('--kept <file>', 'your file from `stele dataset select --kept-out` or `stele study export` for each of these releases, repeatable', path)
    .requiredOption('--out <file>', 'file to write and send to all members')).action(giveParts)
  comparing(institutionOptions(dataset.command('compare').description('as the author: record how a release overlaps earlier ones; if together they single someone out, the recipient\'s budget is charged')
    .argument('<release>', 'id of the submitted release', hexBytes(32)).requiredOption('--document <file>', 'the release document'))).action(compare)
}

async function giveParts(release: Uint8Array, options: OverlapOptions): Promise<void> {
  const [{ readForm, writeForm }, { giveOverlapParts, overlapPartsFile, placesFile, PLACES_ENDING, readDocuments }, { keptFile }, { refuseTaken }] = await Promise.all([import('../../../datasets/federated/files.ts'), import('../../../datasets/federated/overlaps.ts'), import('../../../datasets/federated/selection.ts'), import('../../../datasets/anonymize/new-file.ts')])
  await refuseTaken(options.out)
  const places = await Promise.all(options.kept.filter((each) => each.endsWith(PLACES_ENDING)).map((each) => readForm(each, placesFile, 'a file from `stele study export`')))
  const kept = await Promise.all(options.kept.filter((each) => !each.endsWith(PLACES_ENDING)).map((each) => readForm(each, keptFile, 'a file from `stele dataset select --kept-out`')))
  const documents = await readDocuments(options.document)
  const desk = await openDesk(options)
  try {
    const parts = await giveOverlapParts(desk.client, desk.member, release, { documents, kept, places }, (made) => writeForm(options.out, overlapPartsFile, [...made]))
    if (options.json === true) printJson({ overlaps: parts.map(({ earlier, cells }) => ({ earlier: toHex(earlier), cells: cells.length })) })
    else print(parts.length === 0 ? 'nothing to record: you contributed to no earlier release, or an earlier run of this command already recorded your overlaps' : `${parts.length} overlaps recorded; send ${options.out} to all members, with the files of any earlier runs for this release`)
  } finally {
    await desk.close()
  }
}

async function compare(release: Uint8Array, options: CompareOptions): Promise<void> {
  const { claimOverlaps, readOverlapFiles } = await import('../../../datasets/federated/overlaps.ts')
  const files = await readOverlapFiles(options)
  const document = await readWhole(options.document)
  const desk = await openDesk(options)
  try {
    const { compared, charged } = await claimOverlaps(desk.client, release, document, files)
    if (options.json === true) printJson({ compared: compared.map(({ earlier, figures }) => ({ earlier: toHex(earlier), ...figures })), charged })
    else {
      for (const { earlier, figures } of compared) print(`compared with ${toHex(earlier).slice(0, 16)}…: ${figures.common} people in both, ${figures.refines ? 'classes refined' : 'regrouped'}; smallest group that shares both classes: ${figures.smallestIntersection}, that left a class: ${figures.smallestLeft}, that joined one: ${figures.smallestJoined}${figures.exposes ? '; the people who left or joined are more alike than the policy allows' : ''}`)
      print(charged === 0 ? 'no budget was charged' : `charged ε = ${charged / 1_000_000} to the recipient's budget: together, the releases single out a group that is smaller than k or too uniform`)
    }
  } finally {
    await desk.close()
  }
}

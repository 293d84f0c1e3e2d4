import { tableOfRows, sealRows } from '../../../contracts/anonymization/originals.ts'
import { JointContribution, releaseHash } from '../../../contracts/anonymization/kernel/index.ts'
import { definitionSchema, releaseSchema } from '../../../contracts/anonymization/release-format.ts'
import { releaseForm } from '../../../contracts/anonymization/release-forms.ts'
import { selections } from '../../../contracts/anonymization/tables.ts'
import { equalBytes } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { refuseTaken } from '../../../datasets/anonymize/new-file.ts'
import { openDesk } from '../../support/command-options.ts'
import { print, printJson, say } from '../../support/output.ts'
import { systemRandom } from '../../../host/system.ts'
import type { DeskOptions } from './dataset-define.ts'
import { readForm, writeForm } from '../../../datasets/federated/files.ts'
import { openLine } from '../../../datasets/federated/joint-channel.ts'
import { jointMessage } from '../../../datasets/federated/joint-messages.ts'
import { runJoint } from '../../../datasets/federated/joint-session.ts'
import { readRows } from './dataset-publish.ts'
import { remoteState } from '../../../datasets/remote-state.ts'
import { cellsOfRows, demandWithinLevel } from '../../../datasets/federated/table-level.ts'
import { createLabeller } from '../../../interop/labels/labeller.ts'
import { closeSelections, openRequest } from '../../../datasets/federated/steps.ts'

export interface JointOptions extends DeskOptions { readonly dataset: string; readonly rows: string; readonly waitS: number; readonly out: string }

/** `stele dataset joint`: every contributor runs it at the same time; each gets the same release, and sees no row of another. */
export async function joint(options: JointOptions): Promise<void> {
  await refuseTaken(options.out)
  const form = await readForm(options.dataset, definitionSchema, 'the definition of a data set')
  const [own] = await readRows([options.rows])
  const desk = await openDesk(options)
  try {
    const state = remoteState(desk.client)
    const { terms, stored, definition } = await openRequest(state, own!.request, form)
    const selected = await state.read((reader) => reader.get(selections, own!.request, desk.member))
    const differs = (rule: string): SteleError => new SteleError({ code: 'DATASET_DIFFERS', message: 'this institution cannot take part with these files', details: { member: desk.member, rule } })
    if (terms.mode !== 'joint') throw differs('a data set of mode joint')
    if (selected === undefined || !equalBytes(sealRows(own!.rows).root, selected.original)) throw differs('the rows that this institution selected')
    demandWithinLevel(stored, cellsOfRows(own!.columns, own!.rows), createLabeller())
    const contribution = new JointContribution(tableOfRows([own!])!, definition, terms.siteFloor)
    const { contributors, persons } = await closeSelections(desk.client, own!.request)
    say(`members ${contributors.join(', ')} are computing the release and selection is closed; waiting for the others`)
    const release = await runJoint({
      line: await openLine(desk.client, state, own!.request, desk.member, jointMessage), contributors, contribution, definition, persons, random: systemRandom, waitMs: options.waitS * 1_000,
      onRound: (round, questions) => say(`round ${round + 1}: ${questions} counts`),
    })
    await writeForm(options.out, releaseSchema, releaseForm(release))
    if (options.json === true) printJson({ hash: releaseHash(release), rows: release.rowCount, classes: release.metrics.classCount, smallestClass: release.metrics.smallestClass })
    else print(`${release.rowCount} rows in ${release.metrics.classCount} classes of at least ${release.metrics.smallestClass}; hash ${releaseHash(release)}\nnext    the author: stele dataset release --joint ${options.out} …; the others: stele dataset verify … --joint ${options.out}`)
  } finally {
    await desk.close()
  }
}

/** The files that a researcher downloads. They name no patient and no account. */
import type { StudyFile, StudyStatus } from '../client/study-types.ts'
import { readDocument } from '../../../contracts/anonymization/document.ts'
import { releaseOfForm } from '../../../contracts/anonymization/release-forms.ts'
import { findModel, modelFiles } from '../datasets/models/model-files.ts'
import { modelReport } from '../datasets/models/report/page.ts'
import { studyError } from '../datasets/errors.ts'
import { seriesCsv } from '../datasets/series.ts'
import { tableFiles, type TableFormat } from '../datasets/table-files.ts'
import { toHex, utf8Bytes } from '../../../primitives/bytes.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { fromBase64, studyFiles } from './stores.ts'

export async function resultFiles(
  context: GatewayContext,
  status: StudyStatus,
  { format, table: number }: { readonly format: TableFormat; readonly table?: number },
): Promise<StudyFile[]> {
  const { id, study, siteNames, tables, series, message } = status
  if (study.model !== undefined)
    return [...modelFiles(status, format, number), modelReport(status, findModel(status, number))]
  if (series !== undefined && format !== 'csv')
    throw studyError('STUDY_NO_RESULT', 'a series comes as CSV only')
  if (series !== undefined && series.weeks.length > 0)
    return [
      {
        name: `${study.name}-${series.weeks.length}-weeks.csv`,
        bytes: utf8Bytes(seriesCsv(study, series)),
      },
    ]
  const table = tables[(number ?? tables.length) - 1]
  if (table === undefined) {
    const reason = tables.length > 0 ? `The newest table is ${tables.length}.` : message
    throw studyError('STUDY_NO_RESULT', `there is no such result yet. ${reason}`)
  }
  const stored = await (await studyFiles(context, 'document')).get(table.release)
  const { request, release, selections } = readDocument(fromBase64(stored!))
  return tableFiles(format, releaseOfForm(release), {
    study,
    siteNames,
    table,
    findings: await (await studyFiles(context, 'findings')).get(table.release),
    chain: toHex(context.institution.client.chain.id),
    dataset: id,
    request: toHex(request),
    sites: selections.map(({ member, persons }) => ({ member, patients: persons.length })),
  })
}

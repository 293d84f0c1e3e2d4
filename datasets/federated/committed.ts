import { sealSelection } from '../../contracts/anonymization/document.ts'
import { sealRows } from '../../contracts/anonymization/originals.ts'
import type { RowsFile } from '../../contracts/anonymization/originals.ts'
import { releaseRequests, selections } from '../../contracts/anonymization/tables.ts'
import { equalBytes } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import type { RemoteState } from '../remote-state.ts'
import type { SelectionFile } from './selection.ts'

/** A file of one contributor, opened: how many persons or rows it holds, and their salted root. */
interface Opened<T> { readonly file: T; readonly count: number; readonly root: Uint8Array }

/** The selections of a request, by member, each as its contributor committed to it. Throws `DATASET_DIFFERS` naming the first contributor whose file is not there or another one. */
export function committedSelections(state: RemoteState, request: Uint8Array, files: readonly SelectionFile[]): Promise<SelectionFile[]> {
  return committed(state, request, files, 'selection', (file) => ({ file, count: file.persons.length, root: sealSelection(file.persons).root }))
}

/** The rows behind them, likewise, each file's in the order of their leaves. A release made or judged by other rows would be blamed on its author. */
export function committedRows(state: RemoteState, request: Uint8Array, files: readonly RowsFile[]): Promise<RowsFile[]> {
  return committed(state, request, files, 'original', (file) => {
    const { rows, root } = sealRows(file.rows)
    return { file: { ...file, rows }, count: rows.length, root }
  })
}

async function committed<T extends { readonly request: Uint8Array; readonly member: number }>(state: RemoteState, request: Uint8Array, files: readonly T[], commitment: 'selection' | 'original', open: (file: T) => Opened<T>): Promise<T[]> {
  const what = commitment === 'selection' ? 'selection' : 'rows'
  const differs = (member: number, rule: string): SteleError => new SteleError({ code: 'DATASET_DIFFERS', message: 'a file does not match the commitment of its institution', details: { member, file: what, rule } })
  const stranger = files.find((file) => !equalBytes(file.request, request))
  if (stranger !== undefined) throw differs(stranger.member, 'files of one request')
  const stands = await state.read((reader) => reader.get(releaseRequests, request)!.contributors.map((member) => ({ member, ...reader.get(selections, request, member)! })))
  const other = files.find(({ member }) => !stands.some((each) => each.member === member))
  if (other !== undefined) throw differs(other.member, 'files only from institutions that have selected')
  return stands.map((each) => {
    const [own, ...more] = files.filter(({ member }) => member === each.member)
    if (own === undefined || more.length > 0) throw differs(each.member, 'one file of every contributor')
    const { file, count, root } = open(own)
    if (count !== each.persons || !equalBytes(root, each[commitment])) throw differs(each.member, 'the file matches the count and root on the ledger')
    return file
  })
}

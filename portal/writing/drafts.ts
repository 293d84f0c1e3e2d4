/** What was typed or chosen but not saved. It outlives a screen, and for staff also a lock. */
import { addDocument, DOCUMENT_LIMITS as LIMITS, errorCode } from 'stele/portal'
import type { AddedDocument, DocumentKind, NamedPatient } from 'stele/portal'
import type { Network } from '../app/network.ts'
import type { OwnAccount } from '../app/session.ts'
import { text } from '../text/writing.ts'
import { UserError } from '../ui/states.tsx'

export interface DocumentDraft {
  /** The same for each try, so that a lost answer does not lead to a second copy. */
  readonly id: string
  readonly kind: DocumentKind
  readonly title: string
  readonly date: string
  readonly body: string
  readonly files: readonly File[]
}

export interface StaffDraft extends DocumentDraft {
  readonly patient: NamedPatient
  readonly changedMs: number
  /** The names of files that were attached before a lock or a reload, which does not keep files. */
  readonly lostFiles: readonly string[]
}

export function newDraft(kind: DocumentKind): DocumentDraft {
  return { id: crypto.randomUUID(), kind, title: '', date: '', body: '', files: [] }
}

export const isTyped = ({ kind }: DocumentDraft): boolean => kind === 'note' || kind === 'letter'

export function explain(error: unknown): never {
  const words = (text.problems as Record<string, string>)[errorCode(error) ?? '']
  throw words === undefined ? error : new UserError(words, { cause: error })
}

export async function saveDraft(
  network: Network,
  { client, member }: OwnAccount,
  patient: string,
  draft: DocumentDraft,
): Promise<AddedDocument> {
  const { id, kind, title, files: chosen } = draft
  const [body, date] = isTyped(draft) ? [draft.body, ''] : ['', draft.date]
  if (title.trim() === '') throw new UserError(text.needsTitle)
  if (body.trim() === '' && chosen.length === 0) throw new UserError(text.needsContent)
  if (date && !(date >= '1900' && Date.parse(`${date}T00:00`) <= Date.now()))
    throw new UserError(text.futureDate)
  const bytes = chosen.reduce((sum, { size }) => sum + size, 0)
  if (chosen.length > LIMITS.filesMax || bytes > LIMITS.bytesMax)
    throw new UserError(text.problems.GATEWAY_TOO_LARGE)
  const files = await Promise.all(
    chosen.map(async (file) => new Uint8Array(await file.arrayBuffer())),
  ).catch((cause: unknown) => Promise.reject(new UserError(text.unreadableFile, { cause })))
  const document = { id, patient, kind, title, text: body, files, ...(date && { date }) }
  return addDocument(client, network.institution(member), document).catch(explain)
}

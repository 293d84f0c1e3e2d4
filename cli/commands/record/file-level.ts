/** Labels a PDF that is stored as a file, as it would be labelled inside a FHIR resource. */
import { buffer } from 'node:stream/consumers'
import type { Input } from '../../../host/large-input.ts'
import { isPdf, PDF_BYTES_MAX } from '../../../interop/labels/pdf-text.ts'
import type { Verdict } from '../../../interop/labels/verdict.ts'
import { labellerOf, type ImportOptions } from '../../support/options/import-options.ts'

/** Undefined for any other file. */
export async function judgePdf(
  { content, size }: Input,
  options: ImportOptions,
): Promise<Verdict | undefined> {
  const isSmall = content instanceof Uint8Array
  for await (const start of isSmall ? [content] : content) {
    if (!isPdf(start)) break
    const labeller = await labellerOf(options)
    // An attachment without data counts as unreadable.
    const bytes =
      size > PDF_BYTES_MAX ? undefined : isSmall ? Buffer.from(content) : await buffer(content)
    const attachment = {
      contentType: 'application/pdf',
      url: 'file',
      data: bytes?.toString('base64'),
    }
    return labeller.judge('DocumentReference', { content: [{ attachment }] })
  }
  return undefined
}

// Messages and documents that fill every field, and the means to convert them with any release.
// test/interop/released-forms.test.ts holds them against what each release made of them. So change
// no source. Add one under a new name, and run test/interop/generate-released-forms.ts.
import { hash } from 'node:crypto'
import { join } from 'node:path'
import type { convertCcda } from '../../../interop/ccda/convert.ts'
import type { convertMessage } from '../../../interop/hl7v2/convert.ts'
import type { Resource } from '../../../interop/updates/view.ts'
import { fillDocuments } from './filled-document.ts'
import { fillMessages } from './filled-messages.ts'
import type { IsSent } from './filled-segments.ts'

/** The commit of each release whose forms the tombstones are asked about. */
export const COMMITS = { '0.6.0': 'da58f9de7', '0.5.0': '664b2f58', '0.4.0': 'bb52f782' } as const

/** The file with what a release made of each source. */
export const formsFileOf = (commit: string): string =>
  join(import.meta.dirname, '../../compat', commit, 'forms.json.gz')

/** A converter reads some fields only if others are empty, so each source also comes in halves. */
const HALF_COUNT = 4

const fill = (isSent: IsSent): [string, string][] => [
  ...fillMessages(isSent),
  ...fillDocuments(isSent),
]

/** Fills one half of the fields. Halves 0 and 1 make a whole, as do 2 and 3. */
function fillHalf(half: number): [string, string][] {
  const isSent: IsSent = (part) => hash('sha256', (half >> 1) + part, 'buffer')[0]! % 2 === half % 2
  return fill(isSent).map(([name, text]) => [`${name}, half ${half}`, text])
}

/** The text of each source, by its name. */
export const FILLED_SOURCES: ReadonlyMap<string, string> = new Map([
  ...fill(() => true),
  ...Array.from({ length: HALF_COUNT }, (_, half) => fillHalf(half)).flat(),
])

export interface Converters {
  readonly convertCcda: typeof convertCcda
  readonly convertMessage: typeof convertMessage
}

/** What a release made of a source, and a digest of the text that it was given. */
export interface Converted {
  readonly digest: string
  readonly resources: Resource[]
}

/** Converts a source with the converters of any release. */
export function convertSource(text: string, converters: Converters): Converted {
  const bytes = Buffer.from(text)
  const { bundle } = text.startsWith('MSH')
    ? converters.convertMessage(bytes).conversions[0]!
    : converters.convertCcda(bytes)
  const { entry } = JSON.parse(Buffer.from(bundle).toString(), shortenFile)
  return { digest: hash('sha256', bytes), resources: entry.map(({ resource }) => resource) }
}

/** Replaces the content of an attachment, which may be the whole source, with its digest. */
const shortenFile = (name: string, value: unknown): unknown =>
  name === 'data' && typeof value === 'string' ? hash('sha256', value) : value

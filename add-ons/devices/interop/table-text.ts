/** Reads the records of a CSV file that is held in memory. */
import { guessDialect } from '../../../interop/csv/dialect.ts'
import { CSV_LIMITS } from '../../../interop/csv/limits.ts'
import { RecordParser } from '../../../interop/csv/record-parser.ts'
import { TableDecoder } from '../../../interop/table/encoding.ts'
import { readWhole } from './whole-file.ts'

/** Throws `WEARABLE_TOO_LARGE` and `CSV_NOT_TEXT`. */
export async function readText(
  chunks: AsyncIterable<Uint8Array>,
  bytesMax: number,
): Promise<string> {
  const bytes = await readWhole(chunks, bytesMax)
  return new TableDecoder(bytes).decode(bytes, { isLast: true })
}

/** The line `header` shows the separator. Throws `CSV_*`. */
export function forEachRecord(
  text: string,
  header: string,
  take: (cells: string[], line: number) => void,
): void {
  const { delimiter } = guessDialect(header)
  const parser = new RecordParser(take, { delimiter, trim: delimiter !== '\t' }, CSV_LIMITS)
  parser.allowInnerQuotes().feed(text)
  parser.finish()
}

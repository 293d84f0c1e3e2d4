/** csv-parse for browsers, reached as `#csv`. This build brings its own streams and Buffer. */
import { Parser } from 'csv-parse/browser/esm'

export { CsvError, Parser } from 'csv-parse/browser/esm'

/** The build does not export its Buffer, but keeps each separator in one. */
const [separator] = new Parser({}).options.delimiter as unknown as [Uint8Array]
const LibraryBuffer = separator.constructor as unknown as { from(text: string): Uint8Array }

export const bufferOf = (text: string): Uint8Array => LibraryBuffer.from(text)

/** csv-parse for Node, reached as `#csv`. */
export { CsvError, Parser } from 'csv-parse'

export const bufferOf = (text: string): Uint8Array => Buffer.from(text)

/** What the readers of CSV files and of workbooks both take. */
import type { ReadOptions } from './options.ts'

export type OnRecord = (cells: string[], line: number) => void

export interface RecordOptions extends ReadOptions {
  /** Column names that the file should hold. They help to find its separator or sheet. */
  readonly names: readonly string[]
  /** The separator that is taken whenever it splits the lines evenly. */
  readonly usualDelimiter?: string
}

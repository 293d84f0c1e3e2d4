/** What an import tells its operator without stopping. */

export interface ImportWarning {
  readonly kind:
    | 'birth-date'
    | 'converted'
    | 'deleted'
    | 'duplicate'
    | 'incomplete'
    | 'left-out'
    | 'merged'
    | 'more-pages'
    | 'no-resource'
    | 'replaced'
    | 'skipped-file'
    | 'source-error'
    | 'source-notice'
    | 'unmapped'
  readonly message: string
  readonly file?: string
  readonly line?: number
  /** Position in its bundle of an entry that holds nothing to store. */
  readonly entry?: number
  /** For `deleted`: what the source deleted, as its request names it. */
  readonly reference?: string
}

export type Warn = (warning: ImportWarning) => void

const LISTED_PER_KIND = 20
const TEXT_LENGTH_MAX = 400

/** One line of text, with the place first. */
export function warningText({ file, line, message }: ImportWarning): string {
  const text = message.length > TEXT_LENGTH_MAX ? `${message.slice(0, TEXT_LENGTH_MAX)}…` : message
  if (file === undefined) return text
  return `${file}${line === undefined || line === 1 ? '' : `:${line}`}: ${text}`
}

/** Keeps the first warnings of each kind and counts the rest, so memory stays bounded. */
export class WarningList {
  readonly #listed: ImportWarning[] = []
  readonly #counts = new Map<ImportWarning['kind'], number>()

  readonly add: Warn = (warning) => {
    const count = (this.#counts.get(warning.kind) ?? 0) + 1
    this.#counts.set(warning.kind, count)
    if (count <= LISTED_PER_KIND) this.#listed.push(warning)
  }

  list(): ImportWarning[] {
    const more = [...this.#counts].filter(([, count]) => count > LISTED_PER_KIND)
    return [
      ...this.#listed,
      ...more.map(([kind, count]) => ({
        kind,
        message: `${count - LISTED_PER_KIND} more warnings of the kind "${kind}" are not listed`,
      })),
    ]
  }
}

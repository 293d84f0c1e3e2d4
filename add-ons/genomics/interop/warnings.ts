/** Collects the warnings about a VCF file, one for each topic. */
import { LineFault } from '../../../interop/genomes/errors.ts'

const TOPICS_MAX = 20

/** Reports a fault in a part of the file that Stele does not store. */
export type Tolerate = (topic: string, cause: string) => void

export class Warnings {
  readonly #topics = new Map<string, { readonly text: string; more: number }>()
  #unlisted = 0

  add(topic: string, line: number, text: string): void {
    const known = this.#topics.get(topic)
    if (known !== undefined) known.more++
    else if (this.#topics.size === TOPICS_MAX) this.#unlisted++
    else this.#topics.set(topic, { text: `line ${line}: ${text}`, more: 0 })
  }

  list(): string[] {
    const listed = [...this.#topics.values()].map(({ text, more }) =>
      more === 0 ? text : `${text} (and ${more} more like it)`,
    )
    return this.#unlisted === 0 ? listed : [...listed, `${this.#unlisted} more warnings`]
  }
}

/** Runs a check, and reports its fault in place of throwing it. */
export function tolerating(tolerate: Tolerate, topic: string, check: () => void): void {
  try {
    check()
  } catch (error) {
    if (!(error instanceof LineFault)) throw error
    tolerate(topic, error.message)
  }
}

/** Keeps what is known of each resource of an import outside the heap, until it is asked for. */
import type { StayCopy } from '../../labels/stay-copy.ts'
import type { Reason, Unjudged } from '../../labels/verdict.ts'
import type { Description } from './describe.ts'
import { Column } from './hash-index.ts'
import type { Naming } from './names.ts'
import type { SourcePosition } from './source.ts'

/** Bytes that are written once and read by position. `ScratchStore` in host/ keeps them on disk. */
export interface Spool {
  append(bytes: Uint8Array): number
  read(position: number, length: number): Uint8Array
}

export function memorySpool(): Spool {
  const parts: Uint8Array[] = []
  return {
    append(bytes) {
      parts.push(bytes)
      return parts.length - 1
    },
    read: (position) => parts[position]!,
  }
}

/** The facts about a resource that planning and a preview need. */
export interface Head extends SourcePosition {
  readonly type: string
  readonly id?: string
  readonly entry: number
  readonly key: string
  readonly citedAs: readonly string[]
  /** The names that it cites. Kept here only for a resource that names no patient. */
  readonly cites?: readonly string[]
  readonly reasons?: readonly Reason[]
  readonly unjudged?: readonly Unjudged[]
  readonly awaited?: readonly { readonly name: string; readonly path: string }[]
  /** Names under which the sender's own labels stand, and their packed level. */
  readonly labelled?: { readonly names: readonly string[]; readonly level: number }
  readonly versionId?: string
  readonly changedMs?: number
  /** How a repetition of its name in the same bundle is meant, if the bundle says so. */
  readonly order?: 'newest-first' | 'oldest-first' | 'converted'
  /** A hash of its main code and date, which a correction seldom changes. */
  readonly gist: number
  /** An Encounter's copy for studies. Read it through `Decisions.stayCopyOf`, which can rule it out. */
  readonly stayCopy?: StayCopy
  /** The JSON text of a converted resource, if the plan is to show it. */
  readonly converted?: string
}

/** The further facts that are needed to store the resource. */
export interface Body {
  readonly description: Description
  readonly naming: Naming
  readonly cites: readonly string[]
}

/** Spools up to three parts for each row: its head, its body and its bytes. A preview keeps only heads. */
export class ResourceStore {
  readonly #spool: Spool
  readonly #positions = new Column(Float64Array)
  readonly #lengths = new Column()
  readonly #partCount: number
  readonly #decoder = new TextDecoder()

  constructor(spool: Spool, keepsBodies: boolean) {
    this.#spool = spool
    this.#partCount = keepsBodies ? 3 : 1
  }

  add(head: Head, body: Body, bytes: Uint8Array): void {
    this.#append(Buffer.from(JSON.stringify(head)))
    if (this.#partCount === 1) return
    this.#append(Buffer.from(JSON.stringify(body)))
    this.#append(bytes)
  }

  head(row: number): Head {
    return JSON.parse(this.#decoder.decode(this.#read(row, 0))) as Head
  }

  body(row: number): Body {
    return JSON.parse(this.#decoder.decode(this.#read(row, 1))) as Body
  }

  /** The resource's bytes, copied into a plain array as the callers of `readBundle` expect. */
  bytes(row: number): Uint8Array {
    return new Uint8Array(this.#read(row, 2))
  }

  #append(bytes: Uint8Array): void {
    this.#positions.push(this.#spool.append(bytes))
    this.#lengths.push(bytes.length)
  }

  #read(row: number, part: number): Uint8Array {
    if (part >= this.#partCount) throw new Error('a plan made for a preview holds no resources')
    const at = row * this.#partCount + part
    return this.#spool.read(this.#positions.get(at), this.#lengths.get(at))
  }
}

/**
 * Chooses by the clock among the consecutive certificates in one file.
 *
 * The file starts with an ordinary chain. Any further certificate with the same key, issuer and
 * names is a renewal of the first one, and shares its intermediates.
 */
import { X509Certificate } from 'node:crypto'
import { DAY_MS } from '../primitives/time.ts'

/** A caller's clock may be behind, so a certificate is first used this long after its start. */
export const CLOCK_MARGIN_MS = DAY_MS

/** One certificate of a series. */
export interface DatedChain {
  /** PEM texts: the certificate, then the intermediates. */
  readonly chain: readonly string[]
  readonly startMs: number
  readonly endMs: number
}

const isRenewal = (first: X509Certificate, other: X509Certificate): boolean =>
  other.subject === first.subject &&
  other.issuer === first.issuer &&
  other.subjectAltName === first.subjectAltName &&
  other.publicKey.equals(first.publicKey)

export class CertificateSeries {
  /** Sorted by their ends. */
  readonly #all: readonly DatedChain[]

  /** `blocks` are the file's PEM certificates, at least one. */
  constructor(blocks: readonly string[]) {
    const certificates = blocks.map((block) => new X509Certificate(block))
    const leaves = certificates.filter((each) => isRenewal(certificates[0]!, each))
    const intermediates = certificates.filter((each) => !leaves.includes(each))
    this.#all = leaves
      .map((leaf) => ({
        chain: [leaf, ...intermediates].map(String),
        startMs: leaf.validFromDate.getTime(),
        endMs: leaf.validToDate.getTime(),
      }))
      .sort((a, b) => a.endMs - b.endMs)
  }

  /** The certificate to present now. If none is valid, the last to expire, or else the first. */
  current(): DatedChain {
    const nowMs = Date.now()
    const started = this.#all.filter(({ startMs }) => startMs <= nowMs)
    const valid = started.filter(({ endMs }) => nowMs <= endMs)
    const pastMargin = valid.findLast(({ startMs }) => startMs + CLOCK_MARGIN_MS <= nowMs)
    return pastMargin ?? started.at(-1) ?? this.#all[0]!
  }

  /** The last certificate that follows the current one without a gap. */
  last(): DatedChain {
    let last = this.current()
    for (const each of this.#all)
      if (each.startMs <= last.endMs && each.endMs > last.endMs) last = each
    return last
  }

  hasExpired(): boolean {
    return this.current().endMs < Date.now()
  }

  /** Returns a getter of what `build` makes of the current chain. It builds again after a change. */
  follow<T>(build: (cert: string) => T): () => T {
    let builtFrom = this.current()
    let built = build(builtFrom.chain.join(''))
    return () => {
      const current = this.current()
      if (current !== builtFrom) {
        built = build(current.chain.join(''))
        builtFrom = current
      }
      return built
    }
  }

  /** The text of a file with this series, the current chain first. */
  toString(): string {
    const current = this.current()
    const others = this.#all.filter((each) => each !== current).map(({ chain }) => chain[0])
    return [...current.chain, ...others].join('')
  }

  /** The PEM chain of every certificate. */
  chains(): string[] {
    return this.#all.map(({ chain }) => chain.join(''))
  }
}

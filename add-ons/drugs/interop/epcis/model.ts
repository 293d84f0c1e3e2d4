/** What drug tracing reads from an EPCIS event, with the identifiers in one form. */

/** One pack of a medicine. The GTIN has 14 digits. */
export type Unit = { readonly gtin: string; readonly serial: string }

/** A logistic unit, such as a pallet. The SSCC has 18 digits. */
export type LogisticUnit = { readonly sscc: string }

/** A unit or a container. A case can have a serialised GTIN, so only its history tells it from a unit. */
export type Item = Unit | LogisticUnit

/** The 13 digits of a GLN. The extension, which names a place within a site, is left out. */
export type Gln = string

/** The source or the destination of a transfer. */
export type Parties = {
  readonly owner?: Gln
  readonly possessor?: Gln
  readonly location?: Gln
}

/** `type` is the CBV's bare word, such as `po` for a purchase order, or else the URI as given. */
export type BusinessTransaction = { readonly type?: string; readonly id: string }

/** The lowest and highest temperature of one sensor report, in tenths of a degree Celsius. */
export type Temperature = { readonly min: number; readonly max: number; readonly timeMs: number }

export type EventFacts = {
  /** The CBV 2.0 event hash: 32 bytes. */
  readonly hash: Uint8Array
  /** The hash as `ni:///sha-256;…?ver=CBV2.0`. */
  readonly id: string
  /** JSON text of the event with its context. `readEpcis` reads it back to the same event. */
  readonly source: string
  readonly timeMs: number
  /** The GLN of `bizLocation`, or else of `readPoint`. */
  readonly site?: Gln
  readonly transactions: readonly BusinessTransaction[]
  readonly temperatures: readonly Temperature[]
}

export type EventStep =
  | {
      readonly step: 'commission'
      /** Units have a lot and an expiry date. An event that commissions only SSCCs needs neither. */
      readonly items: readonly Item[]
      readonly lot?: string
      /** YYYY-MM-DD. */
      readonly expiry?: string
    }
  | {
      /** An unpack with no items empties the container. */
      readonly step: 'pack' | 'unpack'
      readonly container: Item
      readonly items: readonly Item[]
    }
  | {
      /** A ship event names at least one destination. Any other party may be absent. */
      readonly step: 'ship' | 'receive'
      readonly items: readonly Item[]
      readonly from: Parties
      readonly to: Parties
    }
  | { readonly step: 'dispense' | 'destroy' | 'observe'; readonly items: readonly Item[] }
  /** A valid event that drug tracing does not use. `reason` says why, and quotes no input. */
  | { readonly step: 'other'; readonly reason: string }

export type TraceEvent = EventFacts & EventStep

export type Step = EventStep['step']

/** Holds a chart that may be only partly read, and tells its screens when more of it has loaded. */
import { useLayoutEffect, useState } from 'preact/hooks'
import { toHex, type ChartResource, type MergedChart } from 'stele'
import type { ChartPart, OpenedChart } from 'stele/summary'
import { withFirstPart, type PartOptions } from './first-part.ts'
import type { ShownChart } from './gaps.tsx'
import { loadPage } from './load-page.ts'
import type { LoadOptions, Rest } from './load-types.ts'

interface Source<T> {
  readonly opened: OpenedChart
  /** Describes what `opened` has now. */
  describe(): T
}

export class HeldChart<T extends ShownChart = ShownChart> {
  #shown: T
  /** Dropped once the chart is whole, so that only `#shown` has its records. */
  #source: Source<T> | undefined
  readonly #closing = new AbortController()
  readonly #listeners = new Set<() => void>()

  /** Holds a chart of which nothing more can be loaded. */
  constructor(shown: T) {
    this.#shown = shown
  }

  /** `describe` turns what has been read into what the screens show. */
  static of<Chart extends MergedChart, T extends ShownChart>(
    opened: OpenedChart<Chart>,
    describe: (chart: Chart) => T,
  ): HeldChart<T> {
    const held = new HeldChart(describe(opened.chart))
    held.take(opened, describe)
    return held
  }

  /**
   * As `of`, but it resolves as soon as a first part can be shown, which `describePart` completes.
   * If the reading fails after that, the chart drops its records and has an `error`.
   */
  static opening<Chart extends MergedChart>(
    open: (options: PartOptions & { signal: AbortSignal }) => Promise<OpenedChart<Chart>>,
    describe: (chart: Chart) => ShownChart,
    describePart = (part: ShownChart): ShownChart => part,
  ): Promise<HeldChart> {
    const nothing = { resources: [], missing: [], failed: [], loadedMs: Date.now() }
    const held = new HeldChart<ShownChart>(nothing)
    const { signal } = held.#closing
    return new Promise((resolve, reject) => {
      function onPart(part: ShownChart): void {
        if (!signal.aborted) held.#show(describePart(part))
        resolve(held)
      }
      withFirstPart((options) => open({ ...options, signal }), onPart)
        .then((opened) => {
          if (!signal.aborted) held.take(opened, describe)
          resolve(held)
        })
        .catch((error: unknown) => {
          held.#show({ ...nothing, error })
          reject(error)
        })
    })
  }

  get shown(): T {
    return this.#shown
  }

  /** Reads the rest, if there is any. */
  async whole(options?: LoadOptions): Promise<T> {
    await this.#shown.rest?.loadAll(options)
    return this.#shown
  }

  /** Drops an account whose consent has ended. No load brings it back. */
  forgetAccount(subject: Uint8Array): void {
    const id = toHex(subject)
    this.#source?.opened.forget(subject)
    if (this.#source) this.#update()
    else this.#keepOnly((each) => toHex(each.subject) !== id)
  }

  /** Drops erased records from a chart that is whole. */
  forgetRecords(gone: readonly Pick<ChartResource, 'record'>[]): void {
    const ids = new Set(gone.map(({ record }) => toHex(record)))
    this.#keepOnly((each) => !ids.has(toHex(each.record)))
  }

  /** Stops the loads that are under way, and refuses further ones. */
  close(): void {
    this.#closing.abort()
  }

  /** Calls `listener` after each change, until the returned function is called. */
  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** Shows what `opened` has now. Call it after a load that did not go through this chart. */
  take<Chart extends MergedChart>(opened: OpenedChart<Chart>, describe: (chart: Chart) => T): void {
    this.#source = { opened, describe: () => describe(opened.chart) }
    this.#update()
  }

  #keepOnly(isKept: (resource: ChartResource) => boolean): void {
    this.#show({ ...this.#shown, resources: this.#shown.resources.filter(isKept) })
  }

  #show(shown: T): void {
    this.#shown = shown
    for (const listener of this.#listeners) listener()
  }

  #update(): void {
    if (this.#source === undefined) return
    const { opened, describe } = this.#source
    // The screen's time is that of the opening, since the summary is no newer.
    const shown = { ...describe(), loadedMs: this.#shown.loadedMs }
    if (opened.isWhole) this.#source = undefined
    this.#show(opened.isWhole ? shown : { ...shown, rest: this.#rest })
  }

  readonly #rest: Rest = {
    sinceMs: (part) => this.#source?.opened.loadedSinceMs(part) ?? -Infinity,
    loadMore: (part, options) => this.#load(part, options),
    loadAll: (options) => this.#load(undefined, options),
  }

  async #load(part: ChartPart | undefined, asked: LoadOptions = {}): Promise<void> {
    const signal = AbortSignal.any([this.#closing.signal, ...(asked.signal ? [asked.signal] : [])])
    signal.throwIfAborted()
    const opened = this.#source?.opened
    if (opened === undefined) return
    let count = 0
    function keep(resource: ChartResource): ChartResource {
      count++
      asked.onCount?.(count)
      return resource
    }
    const options = { partial: true, signal, keep }
    const before = opened.chart
    try {
      await (part ? loadPage(opened, part, options) : opened.loadAll(options))
    } catch (error) {
      // An account that is now denied has lost its records.
      if (opened.chart !== before && !this.#closing.signal.aborted) this.#update()
      throw error
    }
    this.#closing.signal.throwIfAborted()
    this.#update()
  }
}

/** Returns what a held chart has now, and draws the component again when that changes. */
export function useShown<T extends ShownChart>(held: HeldChart<T>): T
export function useShown<T extends ShownChart>(held: HeldChart<T> | undefined): T | undefined
export function useShown<T extends ShownChart>(held: HeldChart<T> | undefined): T | undefined {
  const [, redraw] = useState({})
  useLayoutEffect(() => held?.subscribe(() => redraw({})), [held])
  return held?.shown
}

// A chart in memory, to which the update rules apply messages and documents.
import { convertCcda } from '../../../interop/ccda/convert.ts'
import { parseWithDecimals } from '../../../interop/fhir/decimals.ts'
import { convertMessage } from '../../../interop/hl7v2/convert.ts'
import type { Senders } from '../../../interop/senders.ts'
import { applyUpdate } from '../../../interop/updates/apply.ts'
import { keysOf, isFoundByKey } from '../../../interop/updates/keys.ts'
import type { ChartView, Resource, Update } from '../../../interop/updates/view.ts'

export class MemoryChart implements ChartView {
  /** How many resources the rules have read. */
  reads = 0
  readonly records = new Map<
    string,
    { text: string; type: string; keys: string[]; before?: string }
  >()
  readonly #senders: Senders

  constructor(senders: Senders = []) {
    this.#senders = senders
  }

  store(resources: readonly Resource[]): void {
    for (const each of resources) {
      const type = String(each.resourceType)
      const text = JSON.stringify(each)
      const last = this.records.get(`${type}/${each.id}`)
      const now = JSON.parse(text)
      const keys = [
        ...new Set([...keysOf(now), ...(last?.keys ?? []).filter((key) => isFoundByKey(now, key))]),
      ]
      this.records.delete(`${type}/${each.id}`)
      this.records.set(`${type}/${each.id}`, { text, type, keys, before: last?.text })
    }
  }

  /** Returns the last input's update. */
  async send(...inputs: string[]): Promise<Update> {
    let update: Update
    for (const input of inputs) {
      const conversion = input.startsWith('MSH')
        ? convertMessage(Buffer.from(input), this.#senders).conversions[0]
        : convertCcda(Buffer.from(input), this.#senders)
      update = await applyUpdate(conversion, this)
      this.store(update.resources)
    }
    return update
  }

  list(type: string) {
    return this.#ofType(type).map(({ text }) => JSON.parse(text))
  }

  async get(reference: string) {
    return this.records.has(reference) ? this.#read(this.records.get(reference)) : undefined
  }

  async previous(reference: string) {
    const text = this.records.get(reference)?.before
    return text && this.#read({ text })
  }

  async find(type: string, key: string, limit = Infinity) {
    const found = this.#ofType(type).filter(({ keys }) => keys.includes(key))
    return found.slice(-limit).map((each) => this.#read(each))
  }

  async all(type: string) {
    return this.#ofType(type).map((each) => this.#read(each))
  }

  #ofType(type: string) {
    return [...this.records.values()].filter((each) => each.type === type)
  }

  #read({ text }): Resource {
    this.reads++
    return parseWithDecimals(text) as Resource
  }
}

// A chart on the real contracts, with the importer's labels and the custodian's marks for current items.
import assert from 'node:assert/strict'
import { parseDescriptor } from '../../../client/packs/descriptor.ts'
import { divideLabels } from '../../../client/packs/plan-packs.ts'
import { authorityFor } from '../../../contracts/access/authority.ts'
import { readChart, readRows } from '../../../contracts/charts/read.ts'
import { sourcesAt } from '../../../contracts/index.ts'
import { planMarks } from '../../../custodian/links/plan-marks.ts'
import { resourceEntry, taggerOf } from '../../../institution/charts/resource-entry.ts'
import { createLabeller } from '../../../interop/labels/labeller.ts'
import { toHex, utf8Bytes } from '../../../primitives/bytes.ts'
import { createTagDictionary } from '../../../privacy/tags.ts'
import { ConsentWorld } from './consent-world.ts'
import { chartsOfCommand } from '../inputs/tangled-export.ts'

const tagKey = new Uint8Array(32).fill(3)
const tagOf = taggerOf(createTagDictionary(tagKey))
const labeller = createLabeller()

/** The entries that an import makes of one patient's resources. */
export async function labelled(resources) {
  const body = utf8Bytes(resources.map((each) => JSON.stringify(each)).join('\n'))
  const [chart] = (await chartsOfCommand(body, labeller)).values()
  return chart.map((resource) => ({
    ...resourceEntry(resource, { tagOf, resolve: () => undefined }),
    id: resource.id,
  }))
}

export class MarkedChart extends ConsentWorld {
  stored = new Map()

  labels(...given) {
    return { ...super.labels(...given), kinds: ['type', 'instance'] }
  }

  get log() {
    const { reader, revision, patient } = this
    const rows = readRows(reader, patient.account, 0, revision)
    return { head: { revision }, rows, chart: readChart(reader, patient.account) }
  }

  write(entries) {
    const records = entries.map((each) => ({ ...each, record: this.recordId(each.id) }))
    for (const each of records) this.stored.set(toHex(each.record.subarray(0, 16)), each)
    for (const part of divideLabels(records)) assert.equal(this.store(part), 'OK')
  }

  erase(id) {
    const args = { subject: this.patient.account, records: [this.recordId(id)] }
    assert.equal(this.send(this.patient, 'charts', 'erase', args).code, 'OK')
  }

  /** Returns how many calls it took. */
  async mark({ nowMs = Number(this.timeMs), since = 0n, unreadable = [] } = {}) {
    const open = (entries) =>
      entries.flatMap((entry) => {
        assert.equal(entry.state, 'live')
        const { id, descriptor, content } = this.stored.get(toHex(entry.key))
        if (unreadable.includes(id)) return []
        return {
          entry,
          descriptor: parseDescriptor(descriptor),
          content: async () => content,
          raw: { isInline: true },
        }
      })
    const { calls } = await planMarks([{ log: this.log, tagKey, open }], {
      since,
      nowMs,
      erased: [],
      refusedIn: () => async () => new Set(),
    })
    for (const { subject, records } of calls) {
      const args = { subject, revision: this.revision, labels: this.labels(records) }
      assert.equal(this.send(this.hospital, 'charts', 'relabel', args).code, 'OK')
    }
    return calls.length
  }

  /** What a new emergency opens at its first or second step. */
  opened(step) {
    const { account: subject } = this.patient
    const doctor = this.staff(`doctor ${this.height}`)
    const { id: emergency } = this.send(doctor, 'emergency', 'declare', { subject })
    if (step === 2) this.send(doctor, 'emergency', 'extend', { emergency })
    const use = { purpose: 'BTG', capacity: 'emergency', action: 'read', part: 'body' }
    const { groundFor } = authorityFor(sourcesAt(this.reader, this.timeMs), {
      ...use,
      subject,
      requester: doctor.account,
    })
    return this.log.chart.entries.filter(groundFor).map(({ key }) => this.stored.get(toHex(key)))
  }
}

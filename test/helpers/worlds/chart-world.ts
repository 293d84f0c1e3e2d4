// A chain in memory at the newest protocol, with a patient, a physician and packs whose receipts are real.
import { ROLES, storageReceiptBytes } from '../../../primitives/calls/index.ts'
import { openedEvent } from '../../../primitives/calls/charts/chart-requests.ts'
import { shareReceiptBytes } from '../../../primitives/calls/charts/charts.ts'
import { linkTag, originalMark } from '../../../primitives/calls/charts/link-tags.ts'
import { firstHalf, idInChart } from '../../../primitives/calls/charts/pack-labels.ts'
import { decode } from '../../../primitives/codec.ts'
import { DEFAULT_PARAMETERS } from '../../../primitives/genesis.ts'
import { NEWEST_PROTOCOL } from '../../../primitives/protocol.ts'
import { packLabelsOf } from '../../../client/packs/plan-packs.ts'
import { isMovable, originsOf } from '../../../contracts/charts/placement.ts'
import { readChart, readRows } from '../../../contracts/charts/read.ts'
import { heads } from '../../../contracts/charts/tables.ts'
import { NO_PROGRESS } from '../../../contracts/charts/volumes/chart-index.ts'
import { progress } from '../../../contracts/charts/volumes/tables.ts'
import { readerOf, sourcesAt } from '../../../contracts/index.ts'
import { writerOf } from '../../../contracts/runtime/table.ts'
import { findVolume } from '../../../node/charts/find-volume.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { bytes32, ContractWorld, decisionOf, signerOf, tagOf } from '../contract-world.ts'

export const DAY_MS = 86_400_000n

export class ChartWorld extends ContractWorld {
  readonly hospital = this.institution(1)
  readonly patient = this.enroll(1, 'patient', 'patient')
  readonly doctor = this.enroll(2, 'clinician', 'doctor')
  #count = 0

  constructor(genesis = {}) {
    super(4, DEFAULT_PARAMETERS, NEWEST_PROTOCOL, genesis)
    this.certify(2, this.doctor.account, 'role', ROLES.physician, this.timeMs + 365n * DAY_MS)
  }

  get reader() {
    return readerOf(this.state)
  }

  get revision() {
    return this.reader.get(heads, this.patient.account)?.revision ?? 0
  }

  fresh(length = 32) {
    return bytes32(`fresh ${++this.#count}`).subarray(0, length)
  }

  recordId(name, subject = this.patient.account) {
    return idInChart(subject, bytes32(`record ${name}`).subarray(0, 16))
  }

  /**
   * An entry is a name, or `{ name, record, tags, class, confidentiality, internal }`. For links,
   * `made` and `cites` list the names of other entries, and `is` may be 'file' or 'drug'.
   */
  labels(entries, subject = this.patient.account) {
    const full = entries.map((each) => {
      const {
        name,
        tags = [],
        made = [],
        cites = [],
        is,
        ...rest
      } = typeof each === 'string' ? { name: each } : each
      const defaults = { class: 'clinical', confidentiality: 'N', summary: false, internal: false }
      const keyOf = (other) => firstHalf(this.recordId(other))
      const all = [
        ...tags.map((tag) => (tag instanceof Uint8Array ? tag : tagOf(tag))),
        ...(made.length > 0
          ? [originalMark(made.length, made.map(keyOf)), ...made.map(keyOf)]
          : []),
        ...cites.map((other) => linkTag('citation', keyOf(other))),
        ...(is ? [linkTag(is, keyOf(name))] : []),
      ]
      return { ...defaults, record: this.recordId(name, subject), tags: all, ...rest }
    })
    return packLabelsOf(full, ['type'], { bytes: (length) => this.fresh(length) })
  }

  dealing(pack, number, nodes = [1, 2, 3], threshold = 3) {
    const holders = nodes.map((node) => {
      const root = this.fresh()
      const message = shareReceiptBytes(this.chain, pack, { number, threshold }, root)
      return { node, root, signature: signerOf(`node ${node}`).sign(message) }
    })
    return { number, threshold, holders }
  }

  /** The entries take the slots 0, 1, 2 and so on. */
  packArgs(entries, changes = {}) {
    const subject = changes.subject ?? this.patient.account
    const pack = changes.pack ?? idInChart(subject, this.fresh(16))
    const blob = { blob: this.fresh(), size: 1000n }
    const message = storageReceiptBytes(this.chain, pack, 1, [blob])
    return {
      subject,
      pack,
      ...blob,
      revision: this.reader.get(heads, subject)?.revision ?? 0,
      import: { id: this.fresh(16), part: 0, last: true },
      root: this.fresh(),
      files: [],
      slots: entries.map((_, i) => i),
      labels: this.labels(entries, subject),
      originals: [],
      receipts: [1, 2, 3].map((node) => ({
        node,
        signature: signerOf(`node ${node}`).sign(message),
      })),
      dealing: this.dealing(pack, 1),
      ...changes,
    }
  }

  store(entries, changes = {}) {
    return this.call(this.hospital, 'charts', 'registerPack', this.packArgs(entries, changes)).code
  }

  /** A plan for the packs at `positions`, by default all that can move. Slots descend from 511. */
  planArgs(positions, subject = this.patient.account) {
    const log = readRows(this.reader, subject, 0, this.reader.get(heads, subject)?.revision ?? 0)
    positions ??= log.flatMap(({ change }, at) =>
      change.kind === 'pack' && isMovable(this.reader, change.value) ? [at] : [],
    )
    const slots = positions.flatMap((at) => log[at].change.value.slots).map((_, i) => 511 - i)
    return { subject, pack: idInChart(subject, this.fresh(16)), positions, slots }
  }

  activationArgs(pack) {
    const { root, blob, size, receipts, dealing } = this.packArgs(['any'], { pack })
    return { pack, root, blob, size, receipts, dealing, mac: this.fresh() }
  }

  /** Plans and activates. Returns the new pack, or undefined if fewer than two packs can move. */
  compact(positions, subject = this.patient.account) {
    const plan = this.planArgs(positions, subject)
    if (plan.positions.length < 2) return undefined
    const steps = { planCompaction: plan, activateCompaction: this.activationArgs(plan.pack) }
    for (const [name, args] of Object.entries(steps)) {
      const { code } = this.call(this.hospital, 'charts', name, args)
      if (code !== 'OK') throw new Error(code)
    }
    return plan.pack
  }

  grant(changes = {}) {
    const transaction = this.transaction(this.patient, 'consent', 'grant', {
      seq: ++this.patient.seq,
      grantee: { kind: 'account', value: this.doctor.account },
      from: this.timeMs,
      until: this.timeMs + 30n * DAY_MS,
      requires: [],
      classes: [],
      confidentialityMax: 'N',
      purposes: ['TREAT'],
      actions: ['query', 'read'],
      ...changes,
    })
    const { code } = this.run(transaction)
    if (code !== 'OK') throw new Error(code)
    return transaction.id
  }

  revoke(consent) {
    return this.call(this.patient, 'consent', 'revoke', { seq: ++this.patient.seq, consent }).code
  }

  requestArgs({ selection = {}, ...changes } = {}) {
    return {
      subject: this.patient.account,
      selection: { classes: [], keys: [], changedAfter: 0n, after: null, ...selection },
      part: 'body',
      action: 'read',
      purpose: 'TREAT',
      localPurpose: null,
      capacity: 'self',
      readerKey: this.fresh(),
      detailsHash: this.fresh(),
      ...changes,
    }
  }

  /** A request for the chart, or for its `volume`. */
  ask(actor = this.doctor, { volume, ...changes } = {}) {
    const request = this.requestArgs(changes)
    return this.#outcome(
      volume === undefined
        ? this.call(actor, 'access', 'requestChart', request)
        : this.call(actor, 'access', 'requestVolume', { request, volume }),
    )
  }

  /** The volumes that a node would name to the reader. */
  *volumesFor(actor = this.doctor, changes = {}) {
    const asked = { ...this.requestArgs(changes), requester: actor.account }
    for (let after; ;) {
      const { status, volume } = findVolume(sourcesAt(this.reader, this.timeMs), asked, after)
      if (volume === null) return
      if (status === 'found') yield fromHex(volume)
      after = volume
    }
  }

  /** The outcome of each page of a request. */
  *pages(actor = this.doctor, changes = {}) {
    for (let after = null; ;) {
      const page = this.ask(actor, { ...changes, selection: { ...changes.selection, after } })
      yield page
      if (!page.opened.more) return
      const { pack, slots } = page.opened.packs.at(-1)
      after = { pack, slot: slots.at(-1) }
    }
  }

  /** The pages of all volumes. */
  walk(actor = this.doctor, changes = {}) {
    const pagesOf = (volume) => this.pages(actor, { ...changes, volume })
    return [...this.volumesFor(actor, changes).flatMap(pagesOf)]
  }

  /** Gives the chart small volumes, as `advanceIndex` does on a development network. */
  divide(volumeBytes = 4096, subject = this.patient.account) {
    writerOf(this.state).put(progress, [subject], { ...NO_PROGRESS, volumeBytes })
  }

  /** A request for one record. */
  askOne(record, changes = {}, actor = this.doctor) {
    const asked = { subject: this.patient.account, record, version: 0, sections: [0, 1] }
    const use = {
      action: 'read',
      purpose: 'TREAT',
      readerKey: this.fresh(),
      detailsHash: this.fresh(),
    }
    return this.#outcome(this.call(actor, 'access', 'request', { ...asked, ...use, ...changes }))
  }

  #outcome(receipt) {
    const decision = decisionOf(receipt)
    const opened = receipt.events[1] && decode(openedEvent, receipt.events[1].data)
    const slots = new Set(
      opened?.packs
        .flatMap((each) => each.slots.map(originsOf(this.reader, each.pack).of))
        .map(({ position, slot }) => `${position} ${slot}`),
    )
    const all = readChart(this.reader, decision.subject).entries
    const entries = all.filter(({ position, slot }) => slots.has(`${position} ${slot}`))
    return { receipt, decision, opened, entries }
  }

  /** Which of `names` an outcome opened. It fails if the outcome opened anything else. */
  named({ entries, decision }, names) {
    const byKey = new Map(
      names.map((name) => [String(this.recordId(name, decision.subject).subarray(0, 16)), name]),
    )
    return entries.map(({ key }) => byKey.get(String(key)) ?? 'an entry of another name')
  }
}

// A consent world whose first hospital has a search index on the ledger.
import { handleKeys, indexes } from '../../../contracts/search/tables.ts'
import { concatBytes } from '../../../primitives/bytes.ts'
import { storageReceiptBytes } from '../../../primitives/calls/index.ts'
import { SEARCH_FIELDS } from '../../../primitives/calls/policy.ts'
import {
  INDEX_FIELDS,
  keyReceiptBytes,
  searchedEvent,
  segmentRecord,
} from '../../../primitives/calls/search.ts'
import { decode } from '../../../primitives/codec.ts'
import { sealHandle } from '../../../privacy/search/handle.ts'
import { ConsentWorld } from './consent-world.ts'
import { bytes32, signerOf } from '../contract-world.ts'

/** A repeatable source of bytes. */
export function seededBytes(seed) {
  let count = 0
  const blocks = (length) => Array.from({ length: length / 32 + 1 }, () => bytes32(seed + count++))
  return { bytes: (length) => concatBytes(...blocks(length)).slice(0, length) }
}

const signedBy = (nodes, message) =>
  nodes.map((node) => ({ node, signature: signerOf(`node ${node}`).sign(message) }))

export class SearchWorld extends ConsentWorld {
  constructor(genesis) {
    super(genesis)
    this.deal()
    this.publish()
  }

  get index() {
    return this.reader.get(indexes, 1)
  }

  deal({ key = 'first', nodes = [1, 2, 3], threshold = 3, withNames = false } = {}) {
    const commitments = (withNames ? INDEX_FIELDS : SEARCH_FIELDS).map((field) =>
      Array.from({ length: threshold }, (_, i) => (i === 0 ? bytes32(key + field) : this.fresh())),
    )
    const dealing = { number: (this.index?.dealing.number ?? 0) + 1, threshold, commitments }
    const receipts = signedBy(nodes, keyReceiptBytes(this.chain, 1, dealing))
    const args = { dealing, receipts, handleKey: this.fresh() }
    return this.send(this.hospital, 'search', withNames ? 'dealWithNames' : 'deal', args).code
  }

  stored(id = this.fresh(16), { nodes = [1, 2, 3], size = 100n } = {}) {
    const blob = { blob: this.fresh(), size }
    const message = storageReceiptBytes(this.chain, segmentRecord(1, id), 1, [blob])
    return { id, ...blob, receipts: signedBy(nodes, message) }
  }

  publish({ retires = [], nodes, revision = this.index.revision } = {}) {
    const segment = this.stored(undefined, { nodes })
    return this.send(this.hospital, 'search', 'publish', { revision, segment, retires }).code
  }

  /** The `searched` event, or the code of a failure. */
  search(actor = this.doctor, changes = {}, call = 'request') {
    const { dealing, segments } = this.index
    const { code, events } = this.call(actor, 'search', call, {
      kind: 'records',
      purpose: 'TREAT',
      targets: [{ member: 1, dealing: dealing.number, segments: [...segments] }],
      fields: ['code'],
      dated: false,
      blinded: this.fresh(),
      ...changes,
    })
    return code === 'OK' ? decode(searchedEvent, events[0].data) : code
  }

  searchByName(actor = this.doctor, changes = {}) {
    const lookup = { kind: 'emergency', purpose: 'BTG', fields: ['identifier'] }
    return this.search(actor, { ...lookup, ...changes }, 'requestByName')
  }

  searchPatientByName(actor = this.doctor, changes = {}) {
    const lookup = { kind: 'patient', fields: ['identifier'] }
    return this.search(actor, { ...lookup, ...changes }, 'requestPatientByName')
  }

  /** What a node would return for these records, had it skipped the consent check. */
  handle({ search }, names, subject = this.patient.account) {
    const keys = names.map((name) => this.recordId(name, subject).subarray(0, 16))
    const handle = sealHandle(this.reader.get(handleKeys, 1), search, { subject, keys })
    return { search, member: 1, handle }
  }
}

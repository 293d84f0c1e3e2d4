// Reads each input that it is sent, and answers `read` or the code of a typed refusal.
// Any other error ends the worker.
import assert from 'node:assert/strict'
import { parentPort } from 'node:worker_threads'
import { FrameReader } from '../../../gateway/mllp/frames.ts'
import { convertCcda, looksLikeCcda } from '../../../interop/ccda/convert.ts'
import { readValues } from '../../../interop/fhir/import/json-values.ts'
import { BUNDLE_LIMITS, unpack } from '../../../interop/fhir/import/source.ts'
import { buildAck, readHeader } from '../../../interop/hl7v2/ack.ts'
import { convertFile } from '../../../interop/hl7v2/convert.ts'
import { readTable } from '../../../interop/table/reader.ts'
import { SteleError } from '../../../primitives/error.ts'
import { x12 } from './x12.ts'
import { GENOME_AND_DRUG_READERS } from './genome-and-drug-readers.ts'

const FRAME_BYTES_MAX = 1000
const EXPECTATIONS = ['published', 'generalised', 'decimal', 'age', 'period', 'postcode', 'text']

const textOf = (bytes) => Buffer.from(bytes).toString()
const checkBundle = ({ bundle }) => assert.equal(JSON.parse(textOf(bundle)).resourceType, 'Bundle')

/** Seed 0 gives one chunk, and others at most 200. */
async function* chunksOf(bytes, seed) {
  const size = seed === 0 ? bytes.length : Math.ceil(bytes.length / 200) + (seed % 50)
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size)
}

const SENDERS = [
  { facility: 'Birchfield', timeZone: 'Europe/Berlin' },
  { processingIds: ['P', 'T'] },
]

async function hl7v2(bytes) {
  const ack = textOf(buildAck(readHeader(bytes), { code: 'AE' }))
  assert.match(ack, /^MSH\P{Cc}+\rMSA\|AE\|[^|\p{Cc}]*\r$/u)
  for (const conversion of convertFile(bytes, SENDERS)) checkBundle(conversion)
}

async function ccda(bytes) {
  looksLikeCcda(bytes)
  checkBundle(convertCcda(bytes))
}

async function mllp(bytes, seed) {
  const reader = new FrameReader(FRAME_BYTES_MAX)
  const frames = []
  for await (const chunk of chunksOf(bytes, seed)) {
    for (const frame of reader.read(chunk)) frames.push(frame)
  }
  const ended = bytes.toString('latin1').split('\x1c').slice(0, -1)
  assert.equal(frames.length, ended.length)
  for (const [at, text] of ended.entries()) {
    const sent = text.slice(text.indexOf('\x0b') + 1)
    assert.equal(frames[at].bytes.toString('latin1'), sent.slice(0, FRAME_BYTES_MAX))
    assert.equal(frames[at].isTooLarge, sent.length > FRAME_BYTES_MAX)
  }
}

async function json(bytes, seed) {
  for await (const value of readValues(chunksOf(bytes, seed), 'input', BUNDLE_LIMITS)) {
    for (const resource of unpack(value, () => {}, BUNDLE_LIMITS)) {
      assert.deepEqual(JSON.parse(textOf(resource.bytes)), resource.json)
    }
  }
}

async function table(bytes, seed) {
  const request = { columns: [], other: () => EXPECTATIONS[seed % EXPECTATIONS.length] }
  const options = seed % 3 === 0 ? {} : { invalid: 'missing' }
  const { columns, reading } = await readTable(chunksOf(bytes, seed), request, options)
  for (const { valueAt } of columns) {
    for (let row = 0; row < reading.rows; row++) assert.equal(typeof valueAt(row), 'string')
  }
}

const PARSERS = {
  hl7v2: [hl7v2, /^HL7_/],
  ...GENOME_AND_DRUG_READERS,
  mllp: [mllp, /^MLLP_/],
  x12: [x12, /^CLAIM_/],
  ccda: [ccda, /^CCDA_/],
  json: [json, /^FHIR_/],
  csv: [table, /^(?:CSV|TABLE)_/],
  xlsx: [table, /^(?:CSV|TABLE)_/],
}

async function outcomeOf({ format, bytes, seed }) {
  const [parse, codes] = PARSERS[format]
  try {
    await parse(Buffer.from(bytes.buffer), seed)
    return 'read'
  } catch (error) {
    if (error instanceof SteleError && codes.test(error.code)) return error.code
    throw error
  }
}

parentPort.on('message', async (input) => parentPort.postMessage(await outcomeOf(input)))

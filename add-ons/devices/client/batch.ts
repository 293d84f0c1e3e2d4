/** A device's signed batch of points, and the proof of one point (docs/reference/add-ons/devices.md). */
import { concatBytes, fromHex, toHex, u32Bytes } from '../../../primitives/bytes.ts'
import { u64Bytes, utf8Bytes } from '../../../primitives/bytes.ts'
import { domainBytes, hash } from '../../../primitives/hash.ts'
import {
  isMeasure,
  isPlausible,
  MEASURES,
  type Measure,
} from '../../../primitives/terminology/measures.ts'
import { inclusionPath, leafHash, merkleRoot, verifyInclusion } from '../../../primitives/merkle.ts'
import { verify, type Signer } from '../../../primitives/signature.ts'
import { deviceError } from './errors.ts'

export const BATCH_LIMITS = {
  pointsMax: 10_000,
  sourceCharsMax: 200,
  /** How far a device's clock may be ahead. */
  aheadMs: 5 * 60_000,
} as const

export type Reading = readonly [startMs: number, endMs: number, value: number]

/** The network and the institution that a batch is for. */
export interface Destination {
  readonly chain: string
  readonly member: number
}

/** Points of one measure from one source. Bytes are in hex. */
export interface Batch {
  readonly key: string
  readonly measure: Measure
  readonly source: string
  /** Random and secret. The salts of the points derive from it. */
  readonly seed: string
  readonly points: readonly Reading[]
  readonly signature: string
}

/** Shows one point, and of the others only their number. */
export interface PointProof extends Destination, Pick<Batch, 'key' | 'measure' | 'signature'> {
  readonly point: Reading
  readonly index: number
  readonly count: number
  readonly salt: string
  readonly path: readonly string[]
  readonly root: string
  readonly sourceHash: string
}

type Unsigned = Omit<Batch, 'signature'>
type Head = Omit<PointProof, 'signature' | 'point' | 'index' | 'salt' | 'path'>

const SOURCE_INDEX = 0xffff_ffff
const float = new DataView(new ArrayBuffer(8))

const saltOf = (seed: Uint8Array, index: number): Uint8Array =>
  hash('device-salt', seed, u32Bytes(index))

function leafOf(salt: Uint8Array, [startMs, endMs, value]: Reading): Uint8Array {
  // JSON does not keep the sign of zero.
  float.setFloat64(0, value === 0 ? 0 : value)
  return concatBytes(salt, u64Bytes(startMs), u64Bytes(endMs), new Uint8Array(float.buffer))
}

function leavesOf({ seed, points }: Unsigned): Uint8Array[] {
  const bytes = fromHex(seed)
  return points.map((point, index) => leafOf(saltOf(bytes, index), point))
}

function headOf({ chain, member }: Destination, batch: Unsigned): Head {
  const { key, measure, seed, source, points } = batch
  const sourceHash = hash('device-salt', fromHex(seed), u32Bytes(SOURCE_INDEX), utf8Bytes(source))
  const root = toHex(merkleRoot(leavesOf(batch)))
  return { chain, member, key, measure, count: points.length, root, sourceHash: toHex(sourceHash) }
}

const signedBytes = ({ chain, member, key, count, root, sourceHash, measure }: Head): Uint8Array =>
  domainBytes(
    'device-batch',
    fromHex(chain),
    u32Bytes(member),
    fromHex(key),
    u32Bytes(count),
    fromHex(root),
    fromHex(sourceHash),
    utf8Bytes(measure),
  )

/** A secret that only the holder of the key can derive. Ed25519 signatures are deterministic. */
export const secretOfSigner = (signer: Signer, about: string): Uint8Array =>
  hash('device-seed', signer.sign(domainBytes('device-seed', utf8Bytes(about))))

/** The same points give the same batch, so a repetition is recognised. */
export function signBatch(
  signer: Signer,
  to: Destination,
  { measure, source, points }: Pick<Batch, 'measure' | 'source' | 'points'>,
): Batch {
  const seed = toHex(secretOfSigner(signer, JSON.stringify([measure, source, points])))
  const batch = { key: toHex(signer.publicKey), measure, source, seed, points }
  return { ...batch, signature: toHex(signer.sign(signedBytes(headOf(to, batch)))) }
}

export const isBatchSigned = (to: Destination, batch: Batch): boolean =>
  verify(fromHex(batch.key), signedBytes(headOf(to, batch)), fromHex(batch.signature))

const isTime = (ms: unknown): boolean =>
  Number.isSafeInteger(ms) && (ms as number) >= 0 && (ms as number) <= 8.64e15

export const isReading = (point: unknown): point is Reading =>
  Array.isArray(point) &&
  point.length === 3 &&
  isTime(point[0]) &&
  isTime(point[1]) &&
  Number.isFinite(point[2])

/** Why a point is refused, or undefined. */
export function pointFault(measure: Measure, point: unknown, nowMs: number): string | undefined {
  if (!isReading(point)) return 'must be [start, end, value], with times in whole ms since 1970'
  const [startMs, endMs, value] = point
  if (endMs < startMs) return 'ends before it starts'
  if (endMs > nowMs + BATCH_LIMITS.aheadMs) return 'is in the future'
  const { min, max, unit } = MEASURES[measure]
  return isPlausible(measure, value) ? undefined : `must be from ${min} to ${max} ${unit}`
}

export function provePoint(to: Destination, batch: Batch, index: number): PointProof {
  return {
    ...headOf(to, batch),
    signature: batch.signature,
    point: batch.points[index]!,
    index,
    salt: toHex(saltOf(fromHex(batch.seed), index)),
    path: inclusionPath(index, leavesOf(batch)).map(toHex),
  }
}

const isHex = (value: unknown, bytes = 32): boolean =>
  typeof value === 'string' && value.length === 2 * bytes && /^[0-9a-f]*$/.test(value)
const isU32 = (value: unknown): boolean => typeof value === 'number' && value >>> 0 === value

/** Needs no network. The caller decides whether it trusts `key`. Throws `DEVICE_PROOF_INVALID`. */
export function verifyPointProof(json: unknown): PointProof {
  const proof = (json ?? {}) as PointProof
  const { chain, key, salt, root, sourceHash, path, index, count, point, measure } = proof
  const isWellFormed =
    Array.isArray(path) &&
    [chain, key, salt, root, sourceHash, ...path].every((each) => isHex(each)) &&
    isHex(proof.signature, 64) &&
    [proof.member, index, count].every(isU32) &&
    typeof measure === 'string' &&
    isMeasure(measure) &&
    isReading(point)
  if (!isWellFormed) throw deviceError('DEVICE_PROOF_INVALID', 'this is not the proof of a point')
  const leaf = leafHash(leafOf(fromHex(salt), point))
  if (!verifyInclusion(index, count, leaf, proof.path.map(fromHex), fromHex(root)))
    throw deviceError('DEVICE_PROOF_INVALID', 'the point is not in the batch')
  if (!verify(fromHex(key), signedBytes(proof), fromHex(proof.signature)))
    throw deviceError('DEVICE_PROOF_INVALID', 'the device did not sign the batch')
  return proof
}

/**
 * The format in which a leaving member's gateway passes one account's data to the successor's. A
 * batch of parcels is encrypted to a key that the successor's gateway holds only in memory.
 */
import { Type, type Static } from 'typebox'
import { Value } from 'typebox/value'
import { MAIL_LANGUAGES, parseMailAddress } from '../../../client/portal/mail-terms.ts'
import { COPY_LIMITS } from '../../../client/portal/wallet-copies.ts'
import { HELPER_ROLES } from '../../../client/portal/family/terms.ts'
import { fromHex, utf8Bytes } from '../../../primitives/bytes.ts'
import { open, seal, type SealContext, type SealKeyPair } from '../../../privacy/seal.ts'
import { badRequest } from '../../core/refusal.ts'
import { hex32 } from '../../core/schemas.ts'

/** A batch is sent once it has this size. With one more parcel, it still fits a proxy's usual limit. */
export const BATCH = { bytes: 384 * 1024, sealedBytesMax: 2 * 1024 * 1024 } as const

/** The method name under which the successor signs its key. No node or gateway has such a method. */
export const KEY_METHOD = 'handover key'

const hexText = (bytesMax: number) =>
  Type.String({ pattern: '^[0-9a-f]+$', maxLength: 2 * bytesMax })
const line = Type.String({ maxLength: 1024 })
const whole = Type.Integer({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER })
const date = Type.String({ pattern: '^\\d{4}', maxLength: 32 })
const publicKey = hexText(128)

const copySchema = Type.Object({
  id: hex32,
  copy: hexText(COPY_LIMITS.bytesMax + 28),
  codeBox: hexText(128),
  version: whole,
  sealedFor: Type.Integer({ minimum: 0, maximum: 0xffff_ffff }),
  key: Type.Optional(publicKey),
})

const mailbox = Type.Object({
  address: Type.Refine(line, (address) => parseMailAddress(address) === address),
  language: Type.Enum([...MAIL_LANGUAGES]),
  portal: whole,
})

const appointmentSchema = Type.Object({
  name: line,
  keys: Type.Object({ signKey: publicKey, sealKey: publicKey }),
  terms: Type.Object({
    account: hex32,
    birthDate: date,
    patient: Type.Object({ name: line, birthDate: date }),
    grounds: Type.Object({
      relationship: Type.Enum(['parent', 'legal']),
      proof: line,
      level: Type.Enum(['N', 'R', 'V']),
      forAdulthood: Type.Optional(Type.Boolean()),
      invitedBy: Type.Object({ account: hex32, name: line }),
      invitedMs: whole,
    }),
  }),
  format: Type.Optional(Type.Literal(2)),
  schedule: Type.Object({ limitAge: whole, fallAdvanceMs: whole, endAdvanceMs: whole }),
  /** When its holder was given notice of its end. */
  noticedMs: Type.Optional(whole),
})

const helperSchema = Type.Object({
  /** The key of his invitation in the store. */
  key: hex32,
  account: hex32,
  role: Type.Enum([...HELPER_ROLES]),
  untilMs: whole,
  answer: Type.Optional(publicKey),
  answeredMs: Type.Optional(whole),
  holder: Type.Optional(Type.Object({ name: line, birthDate: Type.Optional(date) })),
})

/** The schema of each kind of value in a parcel. */
export const PARTS = {
  copy: copySchema,
  mail: Type.Object({
    id: line,
    mailbox: Type.Union([mailbox, Type.Null()]),
    chosenMs: whole,
    key: publicKey,
    news: Type.Optional(Type.Object({ isOn: Type.Boolean(), chosenMs: whole })),
  }),
  formerAddress: Type.Object({ mailbox, key: publicKey }),
  name: Type.Object({ helper: hex32, name: line }),
  appointment: appointmentSchema,
  helper: helperSchema,
}

const parcelSchema = Type.Object({
  account: hex32,
  /** What the successor can use as soon as it has custody. */
  own: Type.Object({
    copy: Type.Optional(PARTS.copy),
    mail: Type.Optional(PARTS.mail),
    formerAddresses: Type.Array(PARTS.formerAddress),
    names: Type.Array(PARTS.name),
  }),
  /** What it can store only once its custodian has the patient's tag key. */
  family: Type.Object({
    appointments: Type.Array(PARTS.appointment),
    helpers: Type.Array(PARTS.helper),
  }),
})
export type Parcel = Static<typeof parcelSchema>

/** What a batch is bound to. `proposal` is in hex. */
export interface BatchContext {
  readonly chain: Uint8Array
  readonly proposal: string
}

const sealContext = ({ chain, proposal }: BatchContext, readerKey: Uint8Array): SealContext => ({
  kind: 'note',
  chain,
  request: fromHex(proposal),
  record: new Uint8Array(32),
  version: 1,
  section: 0,
  readerKey,
})

/** Encrypts parcels to base64. */
export async function sealBatch(
  context: BatchContext,
  key: Uint8Array,
  parcels: readonly Parcel[],
): Promise<string> {
  const json = utf8Bytes(JSON.stringify(parcels))
  const sealed = await seal(key, sealContext(context, key), json, BATCH.sealedBytesMax)
  return Buffer.from(sealed).toString('base64')
}

/** Decrypts and checks a batch, and drops unknown fields. Throws `GATEWAY_BAD_REQUEST`. */
export async function openBatch(
  context: BatchContext,
  { publicKey: key, secretKey }: SealKeyPair,
  sealed: string,
): Promise<Parcel[]> {
  let parcels: unknown
  try {
    const bytes = new Uint8Array(Buffer.from(sealed, 'base64'))
    const json = await open(secretKey, sealContext(context, key), bytes, BATCH.sealedBytesMax)
    parcels = JSON.parse(new TextDecoder().decode(json))
  } catch {
    throw badRequest('the batch does not open; call departure_open for the present key')
  }
  const schema = Type.Array(parcelSchema)
  if (Value.Check(schema, parcels)) return Value.Clean(schema, parcels) as Parcel[]
  const [fault] = Value.Errors(schema, parcels)
  throw badRequest(`the batch is malformed at ${fault?.instancePath}`)
}

/** A guest repeats its whole position until the reply changes, so either side may restart. */
import { equalBytes } from '../../../primitives/bytes.ts'
import {
  array,
  boolean,
  encode,
  fixedBytes,
  optional,
  struct,
  text,
  u32,
  variant,
  type Infer,
} from '../../../primitives/codec.ts'
import { genesisMember, genesisSchema, type GenesisMember } from '../../../primitives/genesis.ts'

export const numbersSchema = struct({ member: u32, node: u32 })
export type Numbers = Infer<typeof numbersSchema>

const peer = struct({
  member: u32,
  node: u32,
  name: text({ max: 64 }),
  transportKey: fixedBytes(32),
  addresses: array(text({ max: 256 }), { max: 8 }),
})

/** `roster` lists the present nodes of a running network. */
export const offerSchema = struct({
  roster: optional(struct({ height: u32, nodes: array(peer, { max: 128 }) })),
  genesis: genesisSchema,
})
export type Offer = Infer<typeof offerSchema>

/** `confirmed` is the chain id, once a person has compared the fingerprint. */
export const requestSchema = struct({
  card: genesisMember,
  confirmed: optional(fixedBytes(32)),
  isDone: boolean,
})
export type Request = Infer<typeof requestSchema>

export const replySchema = variant({
  /** Asks for a card with these numbers. */
  numbers: numbersSchema,
  waiting: text({ max: 8192 }),
  offer: offerSchema,
  agreed: offerSchema,
  refused: text({ max: 8192 }),
})
export type Reply = Infer<typeof replySchema>

export const numbersOf = ({ member, nodes }: GenesisMember): Numbers => ({
  member,
  node: nodes[0]!.node,
})

export const isSameCard = (a: GenesisMember, b: GenesisMember): boolean =>
  equalBytes(encode(genesisMember, a), encode(genesisMember, b))
